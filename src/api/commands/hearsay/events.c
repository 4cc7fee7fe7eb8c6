/* events.c - what the event thread tells, to those clients of this node who listen:
 * to channels named after events, or by HEARSAY EVENTS.
 *
 * The event thread wakes the reactors; each takes from the journal what it has not
 * delivered yet, on its own thread. Such channels belong to this node alone:
 * nothing on them goes over the bus, nobody else may publish on them, and a
 * message from a peer that says it is on one is not delivered. Who listens to all
 * channels wants the application's messages, which other servers send alone: a
 * pattern gets events only if it names them. Who comes later asks for the last ones.
 */
#include "commands_int.h"

enum { LAST_N = 20 }; /* as many as fit on a screen, unless told otherwise */

/* With few subscriptions, a reactor reads the whole journal at once, before it is overwritten. */
enum { SLICED_FROM = 16, SLICE_NS = 1000000 };

static void deliver(struct reactor *r, const char *name, const char *text)
{
    char channel[sizeof(EVENTS_PREFIX) + 32];
    int n = snprintf(channel, sizeof(channel), EVENTS_PREFIX "%s", name);
    HS_ASSERT(n > 0 && (size_t)n < sizeof(channel));
    struct hs_publish p = {
        .channel = (const uint8_t *)channel,
        .message = (const uint8_t *)text,
        .channel_len = (uint32_t)n,
        .message_len = (uint32_t)strlen(text),
    };
    commands_deliver_event(r, NULL, &p);
    p.channel = (const uint8_t *)name;
    p.channel_len = (uint32_t)strlen(name);
    const struct topic *t = r->channels.kinds[TOPIC_EVENTS].first;
    for (; t != NULL; t = t->next)
        if (commands_events_include(t, name))
            commands_deliver_event(r, t, &p);
}

static void report_lost(struct reactor *r, uint64_t n)
{
    char text[64];

    atomic_fetch_add_explicit(&r->events_lost, n, memory_order_relaxed);
    snprintf(text, sizeof(text), "n=%llu", (unsigned long long)n);
    deliver(r, hs_events_row(HS_EVENTS_LOST)->name, text);
}

bool commands_events_deliver(struct reactor *r, uint32_t reached)
{
    struct hs_events *journal = r->admin->conf.watch;
    struct notice *next = &r->order.event;

    if (r->channels.n == 0) {
        commands_events_catch_up(r->admin, r);
        return true;
    }
    if (r->events_seen == hs_events_newest(journal) ||
        (next->waits && !hs_position_has_reached(reached, next->position)))
        return true;
    struct hs_events_entry event;
    int64_t until_ns = hs_clock_ns() + SLICE_NS;

    for (uint64_t seq = r->events_seen, lost = 0; hs_events_next(journal, &seq, &event, &lost);
         lost = 0) {
        *next = (struct notice){!hs_position_has_reached(reached, event.position), event.position};
        if (next->waits)
            break;
        r->events_seen = seq;
        if (lost > 0)
            report_lost(r, lost);
        deliver(r, hs_events_row(event.kind)->name, event.text);
        if (r->channels.n > SLICED_FROM && hs_clock_ns() >= until_ns)
            return false;
    }
    return true;
}

/* ---- HEARSAY EVENTS LAST [n]: what happened before, for people ---- */

static void put_line(struct hs_buffer *t, const struct hs_events_entry *e)
{
    char at[HS_WALL_TEXT_LEN];
    hs_wall_text((hs_wall){e->at_ms}, at);
    hs_buffer_printf(t, "%s %s %s\r\n", at, hs_events_row(e->kind)->name, e->text);
}

static void last(struct call *c)
{
    struct hs_events *w = c->a->conf.watch;
    struct hs_events_entry event;
    struct hs_buffer t = {0};
    int64_t n = LAST_N;
    if (c->argc == 4 && (!commands_arg_int(&c->argv[3], &n) || n < 1 || n > HS_JOURNAL_MAX)) {
        commands_error(c->s, "ERR the count for LAST must be between 1 and %d", HS_JOURNAL_MAX);
        return;
    }
    uint64_t newest = hs_events_newest(w), seq = hs_events_oldest(w), lost = 0;
    if (newest > seq + (uint64_t)n)
        seq = newest - (uint64_t)n;
    while (seq < newest && hs_events_next(w, &seq, &event, &lost))
        put_line(&t, &event);
    if (t.failed)
        commands_error(c->s, "ERR out of memory");
    else
        hs_resp_verbatim(c->out, t.p, t.n);
    hs_buffer_free(&t);
}

/* ---- HEARSAY EVENTS ON [pattern ...] | OFF ---- */

void commands_events_off(struct session *s)
{
    while (s->listening.kinds[TOPIC_EVENTS].first != NULL)
        commands_unsubscribe(s, s->listening.kinds[TOPIC_EVENTS].first);
}

static bool join(struct call *c, struct hs_buffer *patterns)
{
    for (size_t i = 3; i < c->argc; i++) {
        if (c->argv[i].n == 0 || memchr(c->argv[i].p, ' ', c->argv[i].n) != NULL) {
            commands_error(c->s, "ERR an event pattern must not be empty or contain spaces");
            return false;
        }
        if (i > 3)
            hs_buffer_put(patterns, " ", 1);
        hs_buffer_put(patterns, c->argv[i].p, c->argv[i].n);
    }
    if (c->argc == 3)
        hs_buffer_put(patterns, "*", 1);
    if (patterns->failed)
        commands_error(c->s, "ERR out of memory");
    return !patterns->failed;
}

void commands_hearsay_events(struct call *c)
{
    if (commands_arg_is(&c->argv[2], "off") && c->argc == 3) {
        commands_events_off(c->s);
        commands_ok(c);
        return;
    }
    if (commands_arg_is(&c->argv[2], "last") && c->argc <= 4) {
        last(c);
        return;
    }
    if (!commands_arg_is(&c->argv[2], "on")) {
        commands_sub_syntax(c);
        return;
    }
    if (c->s->sink.proto != 3) {
        commands_error(
            c->s,
            "ERR HEARSAY EVENTS ON needs RESP3: send HELLO 3 first, or PSUBSCRIBE " EVENTS_PREFIX
            "*");
        return;
    }
    struct hs_buffer patterns = {0};
    if (join(c, &patterns)) {
        commands_events_off(c->s);
        struct hs_arg name = {.p = patterns.p, .n = patterns.n};
        if (commands_subscribe(c, TOPIC_EVENTS, &name))
            commands_ok(c);
    }
    hs_buffer_free(&patterns);
}
