/* stranded.c - a shard whose data survives on a replica that nobody will promote.
 *
 * The servers refuse a replica that has not synced since it started, whose data is too old, or that
 * may not fail over. Only an operator can then decide to accept the data that is left.
 */
#include "guard_int.h"

enum { LOOK_MS = 1000, DEFAULT_VALIDITY_FACTOR = 10, DEFAULT_PING_PERIOD_S = 10 };

static int64_t validity_factor(const struct hs_guard_settings *s)
{
    return s->knows_validity ? s->validity_factor : DEFAULT_VALIDITY_FACTOR;
}

bool guard_is_stale(const struct hs_guard *g, const struct node *replica)
{
    const struct report *r = &replica->report;
    const struct hs_guard_settings *s = &r->settings;
    int64_t factor = validity_factor(s);
    int64_t ping_s = s->ping_period_s != 0 ? s->ping_period_s : DEFAULT_PING_PERIOD_S;
    int64_t timeout_ms = s->node_timeout_ms != 0 ? s->node_timeout_ms : g->node_timeout_ms;
    int64_t age_s = r->info.link_up ? r->info.heard_s : r->info.down_s;
    if (is_predecessor(replica) && replica->is.master != HS_NIL)
        age_s = (g->now - g->nodes[replica->is.master].master.promoted_at) / 1000;
    return factor != 0 && (age_s - ping_s) * 1000 > timeout_ms * hs_min(factor + 1, INT32_MAX);
}

static bool is_refused_by_servers(const struct hs_guard *g, const struct node *r)
{
    return r->replica.no_failover || guard_is_stale(g, r) ||
           (is_reloaded(r) && validity_factor(&r->report.settings) != 0);
}

/* A restart resets the offset, so the last offset on a working link shows which copy is later. A
 * copy with less than half of the other's keys has lost its data in the restart. */
static bool is_better_copy(const struct node *a, const struct node *b)
{
    int64_t a_keys = a->report.info.keys, b_keys = b->report.info.keys;
    if (a_keys < b_keys / 2 || b_keys < a_keys / 2 ||
        a->replica.keys_offset == b->replica.keys_offset)
        return a_keys > b_keys;
    return a->replica.keys_offset > b->replica.keys_offset;
}

hs_ix hs_guard_survivor(const struct hs_guard *g, hs_ix master)
{
    HS_ASSERT(master < g->nodes_n);
    const struct node *m = &g->nodes[master];
    bool is_down =
        m->is_failed || (m->crashed_at != NEVER && g->now - m->crashed_at >= GUARD_INVESTIGATE_MS);
    hs_ix best = HS_NIL;
    if (m->is.kind != HS_GUARD_MASTER || !is_down || m->contact == CONTACT_UP)
        return HS_NIL;
    for (hs_ix ix = m->replicas; ix != HS_NIL; ix = g->nodes[ix].replica.next) {
        const struct node *r = &g->nodes[ix];
        const struct hs_guard_info *i = &r->report.info;
        if (r->contact != CONTACT_UP || guard_has_moved(g, r))
            continue;
        if (r->report.info_at == NEVER || !i->is_replica || !is_refused_by_servers(g, r))
            return HS_NIL;
        if (!i->is_loading && i->keys > 0 && (best == HS_NIL || is_better_copy(r, &g->nodes[best])))
            best = ix;
    }
    return best;
}

void guard_report_stranded(struct hs_guard *g)
{
    if (g->now < g->next_stranded_at)
        return;
    g->next_stranded_at = g->now + LOOK_MS;
    for (hs_ix ix = 0; ix < g->nodes_n && has_room(g, 1); ix++) {
        struct master_role *m = &g->nodes[ix].master;
        hs_ix survivor = hs_guard_survivor(g, ix);
        if (survivor != HS_NIL && !m->is_stranded) {
            guard_note(g, HS_GUARD_NOTE_STRANDED, ix, HS_GUARD_FREE);
            g->out->v[g->out->n - 1].replica = survivor;
        }
        m->is_stranded = survivor != HS_NIL;
    }
}
