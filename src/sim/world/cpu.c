/* cpu.c - CPU starvation: a set of nodes shares one processor.
 *
 * Every event of a starved node adds a fixed cost to the processor's backlog. A node that wakes up
 * waits for the backlog to drain, and then handles all its events in one batch. The delay therefore
 * grows with the work that the protocol causes, as it does on an overloaded host. A starved node
 * counts as healthy, so a FAIL mark on it is a false failure, unless one wait has lasted for a
 * whole node timeout. A TLS handshake costs CPU time at both ends, also on a node that is not
 * starved.
 */
#include "sim_int.h"

/* Starvation ends only when the backlog has drained, so the rest of the scenario waits for that. */
void cpu_recover(struct hs_sim *s)
{
    int64_t backlog_us = (s->cpu_free_at - s->now + MS - 1) / MS * MS; /* runs end on whole ms */

    for (uint32_t i = 0; i < s->n; i++)
        if (s->nodes[i].event_cost_us != 0)
            return;
    if (backlog_us <= 0)
        return;
    s->postponed_us += backlog_us;
    s->end_at += backlog_us;
    s->cpu_free_at = s->now;
}

/* "starve SET by TIME" */
bool cpu_starve(struct hs_sim *s, const struct words *w, uint8_t *set)
{
    int64_t cost_us;

    if (w->n < 4 || !words_time(w->w[w->n - 1], &cost_us) || !sets_read(s, w->w + 1, w->n - 3, set))
        return false;
    for (uint32_t i = 0; i < s->n; i++)
        if (set[i] != 0)
            s->nodes[i].event_cost_us = cost_us;
    cpu_recover(s);
    return true;
}

/* Charges an event that has become due. The node may have to wait for the processor afterwards. */
void cpu_charge(struct hs_sim *s, struct event *e)
{
    struct node *n = &s->nodes[e->node];
    int64_t cost_us = n->event_cost_us + (e->type == EV_UP ? s->opts.handshake_us : 0);

    if (cost_us == 0 || e->is_charged)
        return;
    e->is_charged = true;
    if (n->event_cost_us == 0) { /* a processor of its own */
        n->paused_until = (n->paused_until > s->now ? n->paused_until : s->now) + cost_us;
        return;
    }
    s->cpu_free_at = (s->cpu_free_at > s->now ? s->cpu_free_at : s->now) + cost_us;
    if (n->paused_until >= s->now)
        return;
    n->paused_until = s->cpu_free_at;
    if (n->paused_until - s->now >= (int64_t)s->opts.node_timeout_ms * MS)
        checks_sick_until(s, e->node, n->paused_until);
}
