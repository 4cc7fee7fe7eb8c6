/* gap.c - closes the subscribers that would not notice this member's own loss of messages.
 *
 * A close is the only sign of a gap that every Redis client knows. The gap has its place in the
 * delivery log, so a closed subscriber gets the messages before the gap, and none after it.
 */
#include "commands_int.h"

enum { QUIET_MS = 10000 }; /* between two log lines, because a slow member has many gaps */

static const char missed_channel[] = EVENTS_PREFIX "+missed";

static bool hears_missed(const struct topic *t, enum topic_kind kind)
{
    const struct hs_arg channel = {.p = missed_channel, .n = sizeof(missed_channel) - 1};
    const struct hs_arg name = {.p = t->name, .n = t->n};

    if (kind == TOPIC_EVENTS)
        return commands_events_include(t, hs_events_row(HS_EVENTS_MISSED)->name);
    if (kind == TOPIC_PATTERN)
        return commands_names_events(&name) && commands_glob(&name, &channel, false);
    return name.n == channel.n && memcmp(name.p, channel.p, name.n) == 0;
}

static bool would_not_notice(const struct session *s)
{
    static const enum topic_kind kinds[] = {TOPIC_CHANNEL, TOPIC_PATTERN, TOPIC_EVENTS};
    bool awaits_messages = false;

    for (size_t k = 0; k < sizeof(kinds) / sizeof(kinds[0]); k++) {
        const struct subscription *sub = s->listening.kinds[kinds[k]].first;
        for (; sub != NULL; sub = sub->mine_next) {
            if (hears_missed(sub->topic, kinds[k]))
                return false;
            awaits_messages |= commands_awaits_messages(kinds[k], sub->topic->name, sub->topic->n);
        }
    }
    return awaits_messages;
}

/* A session is judged only at its first subscription of a kind, because it may have thousands. */
void commands_close_at_gap(struct reactor *r)
{
    const struct subscription *sub = NULL;
    uint32_t closed_n = 0;

    while ((sub = channels_next_subscription(&r->channels, sub)) != NULL)
        if (sub->mine_prev == NULL && would_not_notice(sub->session))
            closed_n += hs_client_end_at_gap(*r->admin->conf.net, sub->session->info.conn);
    int64_t now_ms = hs_clock().mono.ms;

    if (closed_n == 0 || now_ms < r->gap_quiet_until)
        return;
    r->gap_quiet_until = now_ms + QUIET_MS;
    hs_log(HS_LOG_WARNING,
           "This member has lost messages, and has closed subscribers that do not listen for %s "
           "(%u on this reactor). They should reload their state.",
           missed_channel, closed_n);
}
