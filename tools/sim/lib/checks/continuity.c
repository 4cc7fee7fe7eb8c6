/* continuity.c - checks that a member answers and alerts after a planned restart as it would have
 * without the restart.
 *
 * The new process's first topology must equal the old process's last topology. From then on, the
 * ordinary promises cover every member that the process reaches. This file covers the others: no
 * news can cross a partition, so the answers about the far side must not change.
 */
#include "sim_int.h"

#define SETTLED_US (15 * SECOND) /* after which a member has noticed any change of the network */

static bool has_same_instances(const struct hs_topo *a, uint32_t in_a, const struct hs_topo *b,
                               uint32_t in_b)
{
    struct hs_service x, y;

    for (uint32_t i = 0;; i++) {
        bool has_x = hs_catalog_instance_at(a, in_a, i, &x);
        bool has_y = hs_catalog_instance_at(b, in_b, i, &y);

        if (!has_x || !has_y)
            return has_x == has_y;
        if (!is(x.name, y.name) || x.port != y.port || x.result != y.result)
            return false;
    }
}

static bool is_same_member(const struct hs_topo_node *a, const struct hs_topo_node *b)
{
    return hs_topo_member_state(a) == hs_topo_member_state(b) && a->is_kept == b->is_kept &&
           a->is_restarting == b->is_restarting && a->is_unstable == b->is_unstable &&
           a->is_drained == b->is_drained && is(a->ip, b->ip) &&
           is(hs_topo_tags(a), hs_topo_tags(b));
}

static bool has_outage(const struct hs_topo *t, const char *service)
{
    for (uint32_t k = 0; k < t->outages.n; k++)
        if (is(t->outages.services[k], service))
            return true;
    return false;
}

void continuity_started(struct hs_sim *s, uint32_t i, bool is_restored)
{
    const struct planned_restart *r = &s->nodes[i].fleet.restart;
    const struct hs_topo *old = r->last_view, *t = s->nodes[i].snapshots.seen;
    bool may_reap = 2 * (s->now - r->announced_at) >= s->opts.reap_after_ms * MS;

    if (may_reap || (!is_restored && s->now >= r->announced_at + GRACE_US))
        return;
    for (uint32_t was = 1; was < old->nodes_n; was++) {
        const struct hs_topo_node *n = &old->nodes[was];
        uint16_t node = hs_topo_find(t, &n->id);

        if ((n->flags & HS_NODE_HANDSHAKE) == 0 &&
            (node == HS_TOPO_NONE || !is_same_member(n, &t->nodes[node]) ||
             !has_same_instances(old, was, t, node)))
            violation(s, i, "continuous: its restart has changed its view of host %u",
                      fleet_id_of(s, &n->id)->node);
    }
    for (uint32_t k = 0; k < old->outages.n; k++)
        if (!has_outage(t, old->outages.services[k]))
            violation(s, i, "continuous: its restart has ended the outage of %s",
                      old->outages.services[k]);
    if (old->nodes[0].steady_ms > t->taken_ms + SECOND / MS && !t->nodes[0].is_unstable)
        violation(s, i, "continuous: its restart has ended its hold");
}

/* A paused or restarting member returns by itself. */
static bool is_near(const struct hs_sim *s, uint32_t i, uint32_t host)
{
    return !net_blocked(s, i, host) &&
           (s->nodes[host].running || s->nodes[host].fleet.is_restarting);
}

/* Whether the members that were lost with that member, or later, outnumber the near side. If not, a
 * process that never restarts stops keeping the member too. So does a process that pauses during
 * the loss, and therefore sees two smaller losses. */
static bool is_lost_with_most(struct hs_sim *s, uint32_t i, const struct hs_topo *old,
                              const struct hs_node_id *id)
{
    int64_t lost_at = reach_of(s, i, reach_member(s, id)).since;
    uint32_t near_n = 0, far_n = 0;

    for (uint32_t host = 0; host < s->n; host++)
        near_n += host == i || is_near(s, i, host);
    for (const struct hs_topo_node *n = old->nodes + 1; n < old->nodes + old->nodes_n; n++)
        far_n += n->is_kept && !is_near(s, i, fleet_id_of(s, &n->id)->node) &&
                 reach_of(s, i, reach_member(s, &n->id)).since >= lost_at;
    return far_n > near_n && s->nodes[i].fleet.restart.woke_at <= lost_at;
}

/* A member becomes kept within SETTLED_US of the suspicion from which service-hold-time counts. */
static void check_far_side(struct hs_sim *s, uint32_t i, const struct hs_topo *old)
{
    const struct hs_topo *t = s->nodes[i].snapshots.seen;
    int64_t kept_from_ms = clocks_now(s, i).wall.ms - s->conf.keep_ms + SETTLED_US / MS;

    for (const struct hs_topo_node *n = old->nodes + 1; n < old->nodes + old->nodes_n; n++) {
        if (!n->is_kept || n->pfail_ms <= kept_from_ms)
            continue;
        uint32_t host = fleet_id_of(s, &n->id)->node;
        uint16_t node = hs_topo_find(t, &n->id);

        if (net_blocked(s, i, host) && node != HS_TOPO_NONE &&
            !hs_catalog_is_in_service(&t->nodes[node]) && is_lost_with_most(s, i, old, &n->id))
            violation(s, i, "continuous: it has stopped keeping host %u after its restart", host);
    }
}

void continuity_check(struct hs_sim *s, uint32_t i)
{
    const struct fleet_host *h = &s->nodes[i].fleet;
    const struct planned_restart *r = &h->restart;
    const struct hs_topo *old = r->last_view;

    if (old == NULL || !old->has_list || h->knows_since == h->started_at || r->troubled_at != 0)
        return;
    if (!s->nodes[i].snapshots.seen->has_list && s->now > h->started_at + WORKS_US)
        violation(s, i, "continuous: it has given no answer since its restart");
    if (s->healed_at + SETTLED_US <= r->announced_at)
        check_far_side(s, i, old);
}
