/* event_handler.c - `events -- COMMAND`: runs a program for each event, in order.
 *
 * An event has no zone or tags, and a member that was removed can no longer be looked up. This
 * process therefore keeps its own copy of the member list.
 */
#include "events.h"
#include "membership.h"
#include "program.h"
#include "session.h"

#include <inttypes.h>
#include <search.h>
#include <stdlib.h>
#include <string.h>

enum { TEXT_LEN = 272 };

struct member {
    char id[HS_ID_LEN + 1], name[TEXT_LEN], address[TEXT_LEN], zone[TEXT_LEN];
    bool has_joined; /* this process has seen its +node, or the member was there at the start */
    char *json;
};

struct handler {
    const struct options *options;
    struct session session;
    int64_t seq;   /* of the last event taken; 0 before the first reply */
    void *members; /* a tsearch() tree */
};

static int by_id(const void *a, const void *b)
{
    return strcmp(((const struct member *)a)->id, ((const struct member *)b)->id);
}

static struct member *find(const struct handler *h, const struct member *key)
{
    void *found = tfind(key, &h->members, by_id);
    return found != NULL ? *(struct member **)found : NULL;
}

static void copy_field(struct hs_reply map, const char *key, char *to, size_t size)
{
    struct hs_reply value = reply_field(map, key);
    reply_copy(&value, to, size);
}

static void store(struct handler *h, struct hs_reply reply)
{
    struct member key = {.has_joined = h->seq == 0};
    copy_field(reply, "id", key.id, sizeof(key.id));
    struct member *m = find(h, &key);
    if (m == NULL) {
        m = memcpy(allocate(1, sizeof(key)), &key, sizeof(key));
        if (tsearch(m, &h->members, by_id) == NULL)
            die(EXIT_CANNOT_ASK, "out of memory");
    }
    copy_field(reply, "name", m->name, sizeof(m->name));
    copy_field(reply, "address", m->address, sizeof(m->address));
    copy_field(reply, "zone", m->zone, sizeof(m->zone));
    json_capture();
    json_open(NULL, '{');
    member_json(reply, WORDS("id", "name", "address", "ip", "zone"));
    json_close('}');
    hs_free(m->json);
    m->json = json_captured();
}

static bool read_members(struct handler *h)
{
    struct hs_reply list, item;
    if (!session_call(&h->session, WORDS("HEARSAY", "MEMBERS"), &list))
        return false;
    while (hs_reply_shift(&list, &item))
        store(h, item);
    return true;
}

static void take_id(void *member, const char *key, const char *value)
{
    if (strcmp(key, "node") == 0)
        snprintf(((struct member *)member)->id, HS_ID_LEN + 1, "%s", value);
}

static void put_field(void *ctx, const char *key, const char *value)
{
    (void)ctx;
    json_string(key, value);
}

static void run(const struct options *o, const struct event *e, const struct member *m)
{
    char **argv = o->args + o->args_n - o->program_n;
    json_capture();
    json_open(NULL, '{');
    json_string("event", e->name);
    json_number("at_ms", e->at_ms);
    event_each_field(e, put_field, NULL);
    if (m != NULL)
        json_value("member", m->json);
    json_close('}');
    char *input = json_captured();
    setenv("HEARSAY_EVENT", e->name, 1);
    setenv("HEARSAY_MEMBER_NAME", m != NULL ? m->name : "", 1);
    setenv("HEARSAY_MEMBER_ADDRESS", m != NULL ? m->address : "", 1);
    setenv("HEARSAY_MEMBER_ZONE", m != NULL ? m->zone : "", 1);
    int status = program_run(argv, input);
    if (status < 0)
        die(EXIT_CANNOT_ASK, "cannot run '%s': %s", argv[0], strerror(-status));
    if (status != 0)
        fprintf(stderr, "hearsayctl: '%s' ended with status %d for %s\n", argv[0], status, e->name);
    hs_free(input);
}

static bool is(const struct event *e, enum hs_events_kind kind)
{
    return strcmp(e->name, hs_events_row(kind)->name) == 0;
}

/* A node that has restarted emits +node for members that had joined long before. */
static void take(struct handler *h, const struct event *e)
{
    struct member key = {0};
    event_each_field(e, take_id, &key);
    struct member *m = find(h, &key);
    bool is_join = m != NULL && is(e, HS_EVENTS_NODE);
    if (event_is_wanted(h->options, e->name) && !(is_join && m->has_joined))
        run(h->options, e, m);
    if (is_join)
        m->has_joined = true;
    if (m != NULL && is(e, HS_EVENTS_NODE_GONE)) {
        tdelete(m, &h->members, by_id);
        hs_free(m->json);
        free(m);
    }
}

static bool changes_members(const struct event *e)
{
    return is(e, HS_EVENTS_NODE) || is(e, HS_EVENTS_TAGS) || is(e, HS_EVENTS_NAME) ||
           is(e, HS_EVENTS_ADDRESS);
}

/* Continues with the oldest event that the node has. At the start, it skips all earlier events. */
static void find_position(struct handler *h)
{
    struct hs_reply status;
    if (!session_call(&h->session, WORDS("HEARSAY", "STATUS", "MYSELF"), &status))
        return;
    int64_t seq = reply_field(status, h->seq == 0 ? "events-newest" : "events-oldest").number;
    if (!read_members(h))
        return;
    struct event lost = {.name = "+lost", .text = "n=0", .at_ms = hs_clock().wall.ms};
    if (h->seq != 0) {
        fputs("hearsayctl: some events may be missing, because the node has restarted or has "
              "overwritten them\n",
              stderr);
        run(h->options, &lost, NULL); /* whatever the patterns are, a wanted event may be lost */
    }
    h->seq = seq;
}

/* The next call overwrites a reply, so the events are copied first. */
static void poll_events(struct handler *h)
{
    char since[24];
    struct hs_reply reply;
    snprintf(since, sizeof(since), "%" PRId64, h->seq);
    if (!session_call(&h->session, WORDS("HEARSAY", "TOPOLOGY", "SINCE", since), &reply))
        return;
    if (reply_field(reply, "full").number != 0) {
        find_position(h);
        return;
    }
    struct hs_reply changes = reply_field(reply, "changes");
    size_t n = 0, max = (size_t)hs_min(changes.number, HS_JOURNAL_MAX);
    struct event *events = allocate(max, sizeof(*events));
    bool is_list_stale = false;
    for (; n < max && event_shift(&changes, &events[n]); n++)
        is_list_stale |= changes_members(&events[n]);
    if (!is_list_stale || read_members(h)) {
        for (size_t i = 0; i < n; i++) {
            take(h, &events[i]);
            h->seq = events[i].seq;
        }
    }
    free(events);
}

_Noreturn void events_handle(const struct options *o)
{
    struct handler h = {.options = o, .session.options = o};
    program_prepare();
    for (;;) {
        (h.seq == 0 ? find_position : poll_events)(&h);
        sleep_ms(h.session.is_connected ? FOLLOW_MS : RECONNECT_MS);
    }
}
