/* members.c - the members command: the reply to HEARSAY MEMBERS as a table or as JSON. */
#include "membership.h"
#include "standing.h"

#include "hearsay/buffer.h"
#include "hearsay/definitions.h"
#include "hearsay/tags.h"

#include <stdlib.h>
#include <string.h>

enum { TAGS_TEXT_MAX = 2 * HS_TAGS_SIZE }; /* with quotes and escapes in every value */

struct member {
    char address[ADDRESS_LEN];
    struct hs_reply reply;
};

static struct hs_reply ask(struct server *s, const struct options *o, struct standing *standing)
{
    const char *words[2 + 3 * FILTERS_MAX + 4 * 2] = {"HEARSAY", "MEMBERS"};
    char *keys[FILTERS_MAX];
    size_t n = 2;
    for (uint32_t i = 0; i < o->tags_n; i++, n += 3) {
        words[n] = "TAG";
        words[n + 1] = keys[i] = tag_split(o->tags[i], &words[n + 2]);
    }
    const char *filters[][2] = {
        {"STATE", o->state}, {"RELEASE", o->release}, {"PROBLEM", o->problem}, {"ZONE", o->zone}};
    for (size_t i = 0; i < sizeof(filters) / sizeof(filters[0]); i++) {
        if (filters[i][1] != NULL) {
            words[n++] = filters[i][0];
            words[n++] = filters[i][1];
        }
    }
    server_open(s, o, NULL, 0);
    *standing = standing_ask(s);
    struct hs_reply reply = server_call(s, words, n);
    for (uint32_t i = 0; i < o->tags_n; i++)
        free(keys[i]);
    if (reply.type != HS_REPLY_ARRAY || reply.number > UINT16_MAX)
        die(EXIT_CANNOT_ASK, "%s sent a malformed reply to HEARSAY MEMBERS", s->address);
    standing_update(standing, reply);
    return reply;
}

static int by_address(const void *a, const void *b)
{
    return strverscmp(((const struct member *)a)->address, ((const struct member *)b)->address);
}

void pairs_json(const char *key, struct hs_reply map)
{
    char name[HS_TAGS_SIZE];
    _Static_assert((int)HS_TAGS_SIZE >= HS_INSTANCE_ID_SIZE, "the keys of metadata fit too");
    json_open(key, '{');
    for (struct hs_reply k, value; hs_reply_shift(&map, &k) && hs_reply_shift(&map, &value);) {
        reply_copy(&k, name, sizeof(name));
        json_text(name, value.text, value.n);
    }
    json_close('}');
}

static void print_self_report(struct hs_reply member)
{
    struct hs_reply release = reply_field(member, "release"),
                    drained = reply_field(member, "drained");
    struct hs_reply zone = reply_field(member, "zone"), problems = reply_field(member, "problems");
    if (zone.n > 0)
        json_text("zone", zone.text, zone.n);
    if (release.n == 0)
        return;
    json_text("release", release.text, release.n);
    json_open("problems", '[');
    for (struct hs_reply code; hs_reply_shift(&problems, &code);)
        json_text(NULL, code.text, code.n);
    json_close(']');
    if (drained.type != HS_REPLY_NIL) {
        json_bool("drained", true);
        json_text("drain_reason", drained.text, drained.n);
    }
}

void member_json(struct hs_reply reply, const char *const *fields, size_t fields_n)
{
    for (size_t i = 0; i < fields_n; i++) {
        struct hs_reply value = reply_field(reply, fields[i]);
        json_text(fields[i], value.text, value.n);
    }
    pairs_json("tags", reply_field(reply, "tags"));
}

static void print_json(const struct member *m)
{
    json_open(NULL, '{');
    member_json(m->reply, WORDS("address", "id", "name", "ip", "hostname", "role", "state"));
    if (reply_field(m->reply, "unstable").number != 0)
        json_bool("unstable", true);
    if (reply_field(m->reply, "restarting").number != 0)
        json_bool("restarting", true);
    print_self_report(m->reply);
    json_close('}');
}

static void tags_text(struct hs_reply tags, char text[TAGS_TEXT_MAX])
{
    struct hs_reply key, value;
    char plain[HS_TAGS_SIZE];
    text[0] = '\0';
    while (hs_reply_shift(&tags, &key) && hs_reply_shift(&tags, &value)) {
        size_t n = strlen(text);
        reply_copy(&value, plain, sizeof(plain));
        snprintf(text + n, TAGS_TEXT_MAX - n, "%s%.*s=%s", n > 0 ? " " : "", REPLY_TEXT(key),
                 quoted(plain));
    }
}

static void add_note(struct table *t, struct hs_reply member)
{
    struct hs_reply drained = reply_field(member, "drained"),
                    problems = reply_field(member, "problems");
    struct hs_buffer note = {0};
    if (reply_field(member, "unstable").number != 0)
        hs_buffer_puts(&note, ", unstable");
    else if (reply_field(member, "restarting").number != 0)
        hs_buffer_puts(&note, ", restarting");
    if (drained.type != HS_REPLY_NIL)
        hs_buffer_printf(&note, drained.n > 0 ? ", drained (%.*s)" : ", drained",
                         REPLY_TEXT(drained));
    for (struct hs_reply code; hs_reply_shift(&problems, &code);)
        hs_buffer_printf(&note, ", %.*s", REPLY_TEXT(code));
    table_add(t, YELLOW, "%s", note.n > 0 ? note.p + strlen(", ") : "");
    hs_buffer_free(&note);
}

static bool have_one_release(const struct member *members, size_t n)
{
    struct hs_reply first = reply_field(members[0].reply, "release");
    for (size_t i = 1; i < n; i++) {
        struct hs_reply release = reply_field(members[i].reply, "release");
        if (release.n != first.n || memcmp(release.text, first.text, first.n) != 0)
            return false;
    }
    return true;
}

static void add_row(struct table *t, const struct member *m, bool is_fleet, bool shows_release)
{
    struct hs_reply id = reply_field(m->reply, "id"), name = reply_field(m->reply, "name");
    struct hs_reply role = reply_field(m->reply, "role"), state = reply_field(m->reply, "state");
    enum colour colour = hs_reply_equals(&state, "ok")      ? GREEN
                         : hs_reply_equals(&state, "pfail") ? YELLOW
                         : hs_reply_equals(&state, "left")  ? PLAIN
                                                            : RED;
    char tags[TAGS_TEXT_MAX];
    tags_text(reply_field(m->reply, "tags"), tags);
    table_add(t, PLAIN, "%.*s", id.n < SHORT_ID ? (int)id.n : SHORT_ID, id.text);
    table_add(t, PLAIN, "%.*s", REPLY_TEXT(name));
    table_add(t, PLAIN, "%s", m->address);
    if (is_fleet)
        table_add(t, PLAIN, "member");
    else
        table_add(t, PLAIN, "%.*s", REPLY_TEXT(role));
    table_add(t, colour, "%.*s", REPLY_TEXT(state));
    table_add(t, PLAIN, "%s", tags);
    struct hs_reply release = reply_field(m->reply, "release");
    table_add(t, PLAIN, "%.*s", shows_release ? (int)release.n : 0, release.text);
    add_note(t, m->reply);
    struct hs_reply zone = reply_field(m->reply, "zone");
    table_add_text(t, PLAIN, zone.text, zone.n);
}

static void print_members(const struct member *members, size_t n, const struct standing *standing)
{
    static const char *const headings[] = {"ID",   "NAME",    "ADDRESS", "ROLE", "STATE",
                                           "TAGS", "RELEASE", "NOTE",    "ZONE"};
    struct table t;
    if (output_is_json()) {
        json_open(NULL, '{');
        json_bool("ok", standing_is_sound(standing));
        json_open("members", '[');
        for (size_t i = 0; i < n; i++)
            print_json(&members[i]);
        json_close(']');
        json_bool("complete", standing_is_sound(standing));
        json_close('}');
    } else if (n == 0) {
        say_line(PLAIN, "No member matches");
    } else {
        bool shows_release = !have_one_release(members, n);
        table_init(&t, headings, sizeof(headings) / sizeof(headings[0]));
        for (size_t i = 0; i < n; i++)
            add_row(&t, &members[i], standing->is_fleet, shows_release);
        table_print(&t);
    }
}

enum exit_status run_members(const struct options *o)
{
    struct server s;
    struct standing standing;
    struct hs_reply list = ask(&s, o, &standing), item;
    struct member *members = allocate((size_t)list.number, sizeof(*members));
    size_t n = 0;
    for (; hs_reply_shift(&list, &item); n++) {
        struct hs_reply address = reply_field(item, "address");
        members[n].reply = item;
        reply_copy(&address, members[n].address, ADDRESS_LEN);
    }
    qsort(members, n, sizeof(*members), by_address);
    print_members(members, n, &standing);
    standing_warn(&standing, &s);
    free(members);
    server_close(&s);
    return standing_is_sound(&standing) ? EXIT_OK : EXIT_REFUSED;
}
