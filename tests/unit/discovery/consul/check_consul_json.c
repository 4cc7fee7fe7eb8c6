/* Consul's JSON becomes fields, or an error that names the key. */
/* test: group=waiting load=50 jobs=quick,asan */
#include "hs_test.h"
#include "reader.h"

#include "hearsay/buffer.h"

/* Single quotes stand for double quotes. The outcome has '|' between fields. */
#define SERVICE(rest) "{'service': {'name': 'a', " rest "}}"
#define CHECK(rest) SERVICE("'check': {" rest "}")

static const struct {
    const char *json, *outcome;
} cases[] = {
    {SERVICE("'kind': 'typical', 'namespace': 'default', 'meta': []"), "service=a|id=a|port=0|"},
    {SERVICE("'namespace': 'b'"), "'namespace' is not supported"},
    {SERVICE("'connect': {'sidecar_service': {}}"), "'Connect' is not supported"},
    {SERVICE("'meta': [{'k': 'v'}], 'weights': {'passing': 3}"), "|meta.k=v|weight-passing=3|"},
    {SERVICE("'weights': {'pasing': 3}"), "'pasing' is not supported"},
    {SERVICE("'tagged_addresses': {'wan': {'address': 'b', 'port': 1}}"), "|tagged.wan=1 b|"},
    {SERVICE("'tagged_addresses': {'wan': 'b'}"), "'TaggedAddresses' must"},
    {SERVICE("'check': {'ttl': '1s'}, 'checks': [{'ttl': '2s'}]"), "|check=service:a:2|ttl=1000|"},
    {CHECK("'ttl': '3.333333333s'"), "|ttl=3334|"},
    {CHECK("'ttl': '2562047h47m16.854775807s'"), "|ttl=9223372036855|"},
    {CHECK("'ttl': '876000h'"), "|ttl=3153600000000|"},
    {CHECK("'ttl': 1e9"), "|ttl=1000|"},
    {CHECK("'ttl': '-1s'"), "'TTL' must be a duration"},
    {CHECK("'ttl': 1e300"), "'TTL' must be a duration"},
    {CHECK("'http': 'http://:1/', 'method': 'get', 'interval': '1s'"), "|method=GET|"},
    {CHECK("'http': 'https://b/', 'tls_skip_verify': 'true', 'interval': '1s'"),
     "'TLSSkipVerify' must be true or false"},
    {CHECK("'grpc': 'b:1/c', 'grpc_use_tls': true, 'interval': '1s', 'success_before_passing': 2, "
           "'failures_before_critical': 3"),
     "|grpc=b:1/c|interval=1000|timeout=10000|rise=2|fall=3|tls=yes|"},
    {"{'checks': [{'name': 'c', 'ttl': '1s'}]}", "service=|id=|check=c|"},
    {"{'check': {'name': 'c', 'args': ['b']}}", "check 'c': 'args' is not supported"},
    {"{'check': {'ttl': '1s'}}", "'Name' is needed"},
    {"{'check': {'name': 'c', 'service_id': 'b', 'ttl': '1s'}}", "'ServiceID' names no"},
    {"{'checks': [{'id': 'c', 'ttl': '1s'}, {'id': 'c', 'ttl': '1s'}]}",
     "'ID' is the ID of another"},
    {SERVICE("'port': 80.0"), "|port=80|"},
    {SERVICE("'port': 80.5"), "'Port' must be a whole number"},
    {CHECK("'tcp': ':1', 'interval': '49ms'"), "|interval=1000|"},
    {CHECK("'tcp': ':1', 'interval': '50ms'"), "|interval=50|"},
    {SERVICE("'Checks': [], 'checks': [{'ttl': '1s'}], 'CHECKS': []"), "|ttl=1000|"},
    {SERVICE("'Name': 'a'"), "service=a|"},
    {SERVICE("'check': {'ttl': '1s'}, 'Check': {'ttl': '2s'}"), "'check' occurs again"},
    {"{'service': {'name': 'a'}, 'Service': {'name': 'b'}}", "'service' occurs again"},
    {SERVICE("'tags': ['\xe9', '\xc3\xa9']"), "|tag=\xc3\xa9|tag=\xc3\xa9|"},
    {"{'services': [1]}", "'services' must be an object"},
    {"{'name': 'a', 'port': 1}", "a definition must stand within"},
};

static void replace(char *text, size_t n, char from, char to)
{
    for (char *p = text; (p = memchr(p, from, n - (size_t)(p - text))) != NULL;)
        *p++ = to;
}

static struct hs_buffer findings;

/* Keeps an ignored key, and a ! for a skipped part. */
static void note(void *ctx, enum hs_consul_finding kind, const char *key, const char *sentence)
{
    (void)ctx;
    ck_assert_ptr_eq(strstr(sentence, "file: "), sentence);
    hs_buffer_printf(&findings, "%s ", kind == HS_CONSUL_IGNORED ? key : "!");
}

static const char *note_meta(void *ctx, const char *key, const char *value)
{
    (void)ctx;
    hs_buffer_printf(&findings, "%s=%s ", key, value);
    return NULL;
}

static const struct dir_file file = {"file", &(struct hs_consul_dir_report){note, note_meta, NULL},
                                     NULL};

static const struct {
    bool is_loaded;
    const char *text, *findings;
} leftovers[] = {
    {true, "{'node_meta': [{'a': 'b', 'c': 1}], 'watches': [], 'server': false}",
     "a=b ! watches server "},
    {true, "{'service': {'name': 'a', 'token': 'secret'}}", "token "},
    {true, "{'service': {'name': 'a'}, 'service': {'name': 'b'}}", "! "},
    {false, "# service {}\n// check {}\n/* services = [] */", ""},
    {false, "encrypt = 'secret' service { name = 'a' } port = 1.5 server = true",
     "encrypt ! port server "},
    {false, "watches = [{ type = 'service', service = '}]' }]\n'checks' = []", "watches ! "},
    {false, "a = 'x\\' service {'\nb = <<-END\n service {\n END\nCheck {}", "a b ! "},
    {false, "service 'label' { port = 1 }\nnode_meta { a = 'b' }", "! node_meta "},
    {false, " {'encrypt': 'secret', 'a': {'check': 1}, 'Services': []}", "encrypt a ! "},
    {false, "a = 'unfinished\\", "a "},
};

TEST(whatever_is_not_loaded_is_named, .loops = ROWS(leftovers))
{
    static struct hs_field_buffer fields;
    char text[512];
    size_t n = (size_t)snprintf(text, sizeof(text), "%s", leftovers[_i].text);
    replace(text, n, '\'', '"');
    hs_fields_clear(&fields);
    hs_buffer_free(&findings);
    findings = (struct hs_buffer){0};
    if (leftovers[_i].is_loaded)
        ck_assert(service_dir_parse(&file, text, n, PASS_INSTANCES, &fields, &(struct refusal){0}));
    else
        foreign_file_scan(&file, text, n);
    ck_assert_str_eq(findings.n > 0 ? findings.p : "", leftovers[_i].findings);
}

TEST(a_definition_gives_its_fields_or_names_its_fault, .loops = ROWS(cases))
{
    static struct hs_field_buffer fields;
    char json[512];
    struct refusal r = {0};
    size_t n = (size_t)snprintf(json, sizeof(json), "%s", cases[_i].json);
    replace(json, n, '\'', '"');
    hs_fields_clear(&fields);
    bool ok = service_dir_parse(&file, json, n, PASS_INSTANCES, &fields, &r) &&
              service_dir_parse(&file, json, n, PASS_CHECKS, &fields, &r);
    replace(fields.p, fields.n, '\0', '|');
    fields.p[fields.n] = '\0';
    ck_assert_msg(strstr(ok ? fields.p : r.why, cases[_i].outcome) != NULL, "%s: %s %s", json,
                  fields.p, r.why);
}
