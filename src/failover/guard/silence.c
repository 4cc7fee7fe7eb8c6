/* silence.c - how long a master has been silent, for guard-silent-after.
 *
 * The regular poll notices silence up to two seconds late. With guard-silent-after, the guard pings
 * the masters more often, and counts from the first PING that was not answered.
 */
#include "guard_int.h"

enum {
    PINGS = 10, /* per guard-silent-after, which bounds the error to a tenth */
    PING_MIN_MS = 50,
    PING_MAX_MS = 500,
    PING_COST_MS = 1,    /* per server, so that a large cluster is pinged less often */
    ATTEMPTS_MS = 800,   /* the connection attempts that prove silence take 600 ms */
    ACQUITTED_MS = 1000, /* more frequent attempts would fill a busy master's listen queue */
};

static void suspect_if_overdue(struct hs_guard *g, hs_ix ix, int64_t interval_ms)
{
    const struct node *n = &g->nodes[ix];
    int64_t patience_ms =
        hs_max(interval_ms, (int64_t)g->conf.silent_after_ms - ATTEMPTS_MS - interval_ms);
    if (g->now - n->master.unanswered_at >= patience_ms && !n->is_failed &&
        g->now - n->master.acquitted_at >= ACQUITTED_MS)
        guard_suspect(g, ix);
}

/* A large cluster takes several steps per round. */
void guard_watch_silence(struct hs_guard *g)
{
    if (g->conf.silent_after_ms == 0)
        return;
    int64_t interval_ms = hs_max(hs_min(g->conf.silent_after_ms / PINGS, PING_MAX_MS),
                                 hs_max(PING_MIN_MS, (int64_t)g->members_n * PING_COST_MS));
    if (g->now >= g->next_watch_at) {
        for (; g->watch_cursor < g->nodes_n && has_room(g, HS_GUARD_ACTIONS_MAX / 2);
             g->watch_cursor++) {
            struct node *n = guard_node(g, g->watch_cursor, HS_GUARD_MASTER);
            if (n == NULL || n->contact != CONTACT_UP)
                continue;
            if (n->master.unanswered_at != NEVER && !is_stalled(g)) {
                suspect_if_overdue(g, g->watch_cursor, interval_ms);
                continue;
            }
            n->master.unanswered_at = g->now;
            guard_act(g, HS_GUARD_ACT_PING, g->watch_cursor);
        }
        if (g->watch_cursor >= g->nodes_n) {
            g->watch_cursor = 0;
            g->next_watch_at = g->now + interval_ms;
        }
    }
    wake_at(g, g->next_watch_at);
}

bool guard_is_silent_too_long(struct hs_guard *g, const struct node *master)
{
    int64_t due_at = master->suspect.outage_at + g->conf.silent_after_ms;
    if (g->now < due_at)
        wake_at(g, due_at);
    return g->conf.silent_after_ms != 0 && g->now >= due_at;
}
