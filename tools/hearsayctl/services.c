/* services.c - the commands services, drain and undrain. */
#include "membership.h"
#include "receipt.h"
#include "standing.h"

#include "hearsay/selection.h"

#include <inttypes.h>

#define COLUMNS "SERVICE", "ID", "MEMBER", "ADDRESS", "PORT", "STATE", "ERROR"

enum { LONG_LIST_MS = 30000 }; /* the list of a large fleet has over 100 MiB */

bool instance_is_passing(struct hs_reply instance)
{
    struct hs_reply state = reply_field(instance, "state");
    return hs_reply_equals(&state, "passing");
}

static void definition_json(struct hs_reply instance)
{
    struct hs_reply id = reply_field(instance, "instance"), meta = reply_field(instance, "meta");
    struct hs_reply tags = reply_field(instance, "service_tags"), key, value;
    char name[HS_INSTANCE_ID_SIZE];
    json_text("instance", id.text, id.n);
    json_open("service_tags", '[');
    while (hs_reply_shift(&tags, &value))
        json_text(NULL, value.text, value.n);
    json_close(']');
    json_open("meta", '{');
    while (hs_reply_shift(&meta, &key) && hs_reply_shift(&meta, &value)) {
        reply_copy(&key, name, sizeof(name));
        json_text(name, value.text, value.n);
    }
    json_close('}');
}

/* Whether an instance has tags, or an ID other than its name. */
static bool needs_details(struct hs_reply list)
{
    char name[HS_SERVICE_NAME_SIZE];
    for (struct hs_reply instance; hs_reply_shift(&list, &instance);) {
        struct hs_reply id = reply_field(instance, "instance");
        struct hs_reply service = reply_field(instance, "service");
        reply_copy(&service, name, sizeof(name));
        if (reply_field(instance, "service_tags").number > 0 || !hs_reply_equals(&id, name))
            return true;
    }
    return false;
}

/* The JSON output has the tags whole. */
static void add_details(struct table *t, struct hs_reply instance)
{
    enum { TAGS_SHOWN = 60 };
    struct hs_reply id = reply_field(instance, "instance");
    struct hs_reply tags = reply_field(instance, "service_tags"), tag;
    char text[TAGS_SHOWN + 1] = "";
    size_t n = 0;
    while (n < sizeof(text) && hs_reply_shift(&tags, &tag)) {
        const char *quote = memchr(tag.text, ',', tag.n) != NULL ? "\"" : "";
        n += (size_t)snprintf(text + n, sizeof(text) - n, "%s%s%.*s%s", n > 0 ? "," : "", quote,
                              REPLY_TEXT(tag), quote);
    }
    hs_make_printable(text);
    table_add(t, PLAIN, "%.*s", REPLY_TEXT(id));
    table_add(t, PLAIN, "%s%s", text, n < sizeof(text) ? "" : "...");
}

static void fields_json(struct hs_reply instance)
{
    member_json(instance, WORDS("service", "member", "id", "address", "state", "error"));
    json_number("port", reply_field(instance, "port").number);
    definition_json(instance);
}

void instance_json(struct hs_reply instance)
{
    json_open(NULL, '{');
    fields_json(instance);
    json_close('}');
}

static void add_row(struct table *t, struct hs_reply instance)
{
    struct hs_reply service = reply_field(instance, "service"), id = reply_field(instance, "id");
    struct hs_reply name = reply_field(instance, "member"), ip = reply_field(instance, "address");
    struct hs_reply state = reply_field(instance, "state"), error = reply_field(instance, "error");
    enum colour colour = hs_reply_equals(&state, "drained") ? YELLOW : RED;
    table_add(t, PLAIN, "%.*s", REPLY_TEXT(service));
    table_add(t, PLAIN, "%.*s", id.n < SHORT_ID ? (int)id.n : SHORT_ID, id.text);
    table_add(t, PLAIN, "%.*s%s", REPLY_TEXT(name), name.n == 0 ? "-" : "");
    table_add(t, PLAIN, "%.*s%s", REPLY_TEXT(ip), ip.n == 0 ? "-" : "");
    table_add(t, PLAIN, "%" PRId64, reply_field(instance, "port").number);
    table_add(t, instance_is_passing(instance) ? GREEN : colour, "%.*s", REPLY_TEXT(state));
    table_add(t, PLAIN, "%.*s", REPLY_TEXT(error));
}

/* The column is left out while all instances are ready. */
static void add_reason(struct table *t, struct hs_reply instance)
{
    struct hs_reply reason = reply_field(instance, "reason");
    if (hs_reply_equals(&reason, hs_reason_name(HS_REASON_READY)))
        reason.n = 0;
    table_add(t, PLAIN, "%.*s", REPLY_TEXT(reason));
}

static void print_instances(struct hs_reply list)
{
    struct table t;
    bool has_details = needs_details(list);
    if (has_details)
        table_init(&t, WORDS(COLUMNS, "INSTANCE", "TAGS", "REASON"));
    else
        table_init(&t, WORDS(COLUMNS, "REASON"));
    for (struct hs_reply instance; hs_reply_shift(&list, &instance);) {
        add_row(&t, instance);
        if (has_details)
            add_details(&t, instance);
        add_reason(&t, instance);
    }
    table_print(&t);
}

static void json_instances(struct hs_reply list)
{
    json_open("instances", '[');
    for (struct hs_reply instance; hs_reply_shift(&list, &instance);) {
        struct hs_reply reason = reply_field(instance, "reason");
        json_open(NULL, '{');
        fields_json(instance);
        if (reason.n > 0)
            json_text("reason", reason.text, reason.n);
        json_close('}');
    }
    json_close(']');
}

/* ---- the summary ---- */

static const struct {
    const char *key;
    enum colour colour; /* of a number above 0 */
} counts[] = {
    {"instances", PLAIN}, {"passing", GREEN}, {"failing", RED}, {"drained", YELLOW}, {"down", RED}};

static void print_summary(struct hs_reply list)
{
    struct table t;
    table_init(&t, WORDS("SERVICE", "INSTANCES", "PASSING", "FAILING", "DRAINED", "DOWN"));
    for (struct hs_reply row; hs_reply_shift(&list, &row);) {
        struct hs_reply service = reply_field(row, "service");
        table_add(&t, reply_field(row, "passing").number > 0 ? PLAIN : RED, "%.*s",
                  REPLY_TEXT(service));
        for (size_t i = 0; i < sizeof(counts) / sizeof(counts[0]); i++) {
            int64_t n = reply_field(row, counts[i].key).number;
            table_add(&t, n > 0 ? counts[i].colour : PLAIN, "%" PRId64, n);
        }
    }
    table_print(&t);
}

static void json_summary(struct hs_reply list)
{
    json_open("services", '[');
    for (struct hs_reply row; hs_reply_shift(&list, &row);) {
        struct hs_reply service = reply_field(row, "service");
        json_open(NULL, '{');
        json_text("service", service.text, service.n);
        for (size_t i = 0; i < sizeof(counts) / sizeof(counts[0]); i++)
            json_number(counts[i].key, reply_field(row, counts[i].key).number);
        json_close('}');
    }
    json_close(']');
}

/* ---- the commands ---- */

size_t services_request(const struct options *o, const char *words[SERVICES_WORDS_MAX])
{
    size_t n = 0;
    words[n++] = "HEARSAY";
    words[n++] = "SERVICES";
    if (o->args_n > 0 || o->tags_n > 0 || o->state != NULL || o->summary || o->member != NULL)
        words[n++] = o->args_n > 0 ? o->args[0] : "*";
    for (uint32_t i = 0; i < o->tags_n; i++) {
        words[n++] = "TAG";
        words[n++] = o->tags[i];
    }
    if (o->state != NULL) {
        words[n++] = "STATE";
        words[n++] = o->state;
    }
    if (o->member != NULL) {
        words[n++] = "MEMBER";
        words[n++] = o->member;
    }
    if (o->summary)
        words[n++] = "SUMMARY";
    return n;
}

enum exit_status run_services(const struct options *o)
{
    const char *words[SERVICES_WORDS_MAX];
    struct server s;
    server_open(&s, o, NULL, 0);
    struct standing standing = standing_ask(&s);
    int64_t outdated_n = standing.outdated_n;
    bool ok = outdated_n == 0 && standing.not_joined[0] == '\0';
    if (standing.not_joined[0] != '\0')
        warn("%s: %s", s.address, standing.not_joined);
    if (outdated_n > 0)
        warn("the list may be incomplete, because %s lacks the newest instances of %" PRId64
             " member%s",
             s.address, outdated_n, outdated_n == 1 ? "" : "s");
    if (s.has_answered)
        s.remote.reply_ms += LONG_LIST_MS;
    struct hs_reply list = server_call(&s, words, services_request(o, words));
    if (output_is_json()) {
        json_open(NULL, '{');
        json_bool("ok", ok);
        if (!ok)
            json_bool("complete", false);
        (o->summary ? json_summary : json_instances)(list);
        json_close('}');
    } else if (list.number > 0) {
        (o->summary ? print_summary : print_instances)(list);
    } else if (o->tags_n > 0 || o->state != NULL) {
        say_line(PLAIN, "No instance matches");
    } else {
        say_line(PLAIN, "No member announces %s", o->args_n > 0 ? o->args[0] : "a service");
    }
    server_close(&s);
    return ok ? EXIT_OK : EXIT_REFUSED;
}

enum exit_status run_drain(const struct options *o)
{
    const char *name = o->command->name;
    struct server s;
    if (o->entries_n > 1)
        die(EXIT_CANNOT_ASK, "%s changes the node that it connects to, so give only one address",
            name);
    server_open(&s, o, NULL, 0);
    const char *words[] = {"HEARSAY", name, o->args[0]};
    server_call(&s, words, 2 + (size_t)o->args_n);
    return receipt_report(&s, strcmp(name, "drain") == 0
                                  ? "The node's services are out of rotation until 'undrain'"
                                  : "The node's passing services are back in rotation");
}
