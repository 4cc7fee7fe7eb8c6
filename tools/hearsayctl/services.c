/* services.c - the commands services, drain and undrain. */
#include "membership.h"
#include "receipt.h"
#include "standing.h"

#include "hearsay/selection.h"

#include <inttypes.h>

#define COLUMNS "SERVICE", "ID", "MEMBER", "ADDRESS", "PORT", "STATE", "ERROR"

enum { LONG_LIST_MS = 30000 }; /* the list of a large fleet has over 100 MiB */

/* The fields of an instance, in the order of the reply. */
enum {
    SERVICE,
    MEMBER,
    ID,
    ADDRESS,
    PORT,
    STATE,
    ERROR,
    TAGS,
    INSTANCE,
    SERVICE_TAGS,
    META,
    REASON,
    OTHER_ZONE,
    CHECK,
    ZONE,
    WEIGHT,
    FIELDS
};
static const char *const keys[FIELDS] = {
    "service",  "member",       "id",   "address", "port",       "state", "error", "tags",
    "instance", "service_tags", "meta", "reason",  "other-zone", "check", "zone",  "weight"};

/* False at the end of the list. */
static bool shift_instance(struct hs_reply *list, struct hs_reply f[FIELDS])
{
    struct hs_reply instance;
    if (!hs_reply_shift(list, &instance))
        return false;
    reply_fields(instance, keys, FIELDS, f);
    return true;
}

static void fields_json(const struct hs_reply *f)
{
    struct hs_reply tags = f[SERVICE_TAGS], tag;
    for (int i = SERVICE; i <= ERROR; i++)
        if (i != PORT)
            json_text(keys[i], f[i].text, f[i].n);
    pairs_json("tags", f[TAGS]);
    json_number("port", f[PORT].number);
    json_text("instance", f[INSTANCE].text, f[INSTANCE].n);
    json_open("service_tags", '[');
    while (hs_reply_shift(&tags, &tag))
        json_text(NULL, tag.text, tag.n);
    json_close(']');
    pairs_json("meta", f[META]);
    if (f[ZONE].n > 0)
        json_text("zone", f[ZONE].text, f[ZONE].n);
    json_number("weight", f[WEIGHT].type == HS_REPLY_NIL ? 1 : f[WEIGHT].number);
}

void services_chosen_json(struct hs_reply list)
{
    json_open(NULL, '[');
    for (struct hs_reply f[FIELDS]; shift_instance(&list, f);) {
        if (!hs_reply_equals(&f[STATE], "passing") || f[OTHER_ZONE].number != 0)
            continue;
        json_open(NULL, '{');
        fields_json(f);
        json_close('}');
    }
    json_close(']');
}

static void json_instances(struct hs_reply list)
{
    json_open("instances", '[');
    for (struct hs_reply f[FIELDS]; shift_instance(&list, f);) {
        json_open(NULL, '{');
        fields_json(f);
        if (f[REASON].n > 0)
            json_text("reason", f[REASON].text, f[REASON].n);
        if (f[CHECK].n > 0)
            json_text("check", f[CHECK].text, f[CHECK].n);
        json_close('}');
    }
    json_close(']');
}

/* Whether an instance has tags, or an ID other than its name. */
static bool needs_details(struct hs_reply list)
{
    for (struct hs_reply f[FIELDS]; shift_instance(&list, f);)
        if (f[SERVICE_TAGS].number > 0 || f[INSTANCE].n != f[SERVICE].n ||
            memcmp(f[INSTANCE].text, f[SERVICE].text, f[SERVICE].n) != 0)
            return true;
    return false;
}

/* The JSON output has the tags whole. */
static void add_tags(struct table *t, struct hs_reply tags)
{
    enum { TAGS_SHOWN = 60 };
    char text[TAGS_SHOWN + sizeof("...")];
    struct hs_buffer b = hs_buffer_fixed(text, TAGS_SHOWN + 1);
    for (struct hs_reply tag; !b.failed && hs_reply_shift(&tags, &tag);) {
        size_t quotes_n = memchr(tag.text, ',', tag.n) != NULL;
        hs_buffer_put(&b, ",", b.n > 0);
        hs_buffer_put(&b, "\"", quotes_n);
        hs_buffer_put(&b, tag.text, tag.n);
        hs_buffer_put(&b, "\"", quotes_n);
    }
    memcpy(text + b.n, "...", sizeof("..."));
    table_add_text(t, PLAIN, text, b.failed ? sizeof(text) - 1 : b.n);
}

static void add_or_dash(struct table *t, struct hs_reply field)
{
    table_add_text(t, PLAIN, field.n > 0 ? field.text : "-", field.n > 0 ? field.n : 1);
}

static void add_row(struct table *t, const struct hs_reply *f, bool has_details)
{
    enum colour colour = hs_reply_equals(&f[STATE], "passing")   ? GREEN
                         : hs_reply_equals(&f[STATE], "drained") ? YELLOW
                                                                 : RED;
    bool is_ready = hs_reply_equals(&f[REASON], hs_reason_name(HS_REASON_READY));
    table_add_text(t, PLAIN, f[SERVICE].text, f[SERVICE].n);
    table_add_text(t, PLAIN, f[ID].text, f[ID].n < SHORT_ID ? f[ID].n : SHORT_ID);
    add_or_dash(t, f[MEMBER]);
    add_or_dash(t, f[ADDRESS]);
    table_add_text(t, PLAIN, f[PORT].text, f[PORT].n);
    table_add_text(t, colour, f[STATE].text, f[STATE].n);
    table_add_text(t, PLAIN, f[ERROR].text, f[ERROR].n);
    if (has_details) {
        table_add_text(t, PLAIN, f[INSTANCE].text, f[INSTANCE].n);
        add_tags(t, f[SERVICE_TAGS]);
    }
    /* These columns are left out while they are empty. */
    table_add_text(t, PLAIN, f[REASON].text, is_ready ? 0 : f[REASON].n);
    table_add_text(t, PLAIN, f[CHECK].text, f[CHECK].n);
    table_add_text(t, PLAIN, f[ZONE].text, f[ZONE].n);
    table_add_text(t, PLAIN, f[WEIGHT].text, f[WEIGHT].n);
}

static void print_instances(struct hs_reply list)
{
    struct table t;
    bool has_details = needs_details(list);
    if (has_details)
        table_init(&t, WORDS(COLUMNS, "INSTANCE", "TAGS", "REASON", "CHECK", "ZONE", "WEIGHT"));
    else
        table_init(&t, WORDS(COLUMNS, "REASON", "CHECK", "ZONE", "WEIGHT"));
    for (struct hs_reply f[FIELDS]; shift_instance(&list, f);)
        add_row(&t, f, has_details);
    table_print(&t);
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

static bool has_filter(const struct options *o)
{
    return o->tags_n > 0 || o->state != NULL || o->member != NULL || o->zone != NULL;
}

size_t services_request(const struct options *o, const char *words[SERVICES_WORDS_MAX])
{
    size_t n = 0;
    words[n++] = "HEARSAY";
    words[n++] = "SERVICES";
    if (o->args_n > 0 || has_filter(o) || o->summary)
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
    if (o->zone != NULL) {
        words[n++] = "ZONE";
        words[n++] = o->zone;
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
    } else if (has_filter(o)) {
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
