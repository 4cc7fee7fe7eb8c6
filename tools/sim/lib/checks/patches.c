/* patches.c - the checker of a fleet's snapshots: a patch misses no change.
 *
 * One node publishes after each of its steps, and the result must show what a complete snapshot
 * shows. Any change that lacks a call of core_node_changed() fails here.
 */
#include "sim_int.h"

enum { NODES_MAX = 300 };

static bool is_same(const struct hs_topo_node *a, const struct hs_topo_node *b)
{
    return a->flags == b->flags && hs_topo_member_state(a) == hs_topo_member_state(b) &&
           a->is_kept == b->is_kept && a->is_unstable == b->is_unstable &&
           a->is_throttled == b->is_throttled && a->is_drained == b->is_drained &&
           a->is_restarting == b->is_restarting && a->crashes_n == b->crashes_n &&
           a->port == b->port && a->cport == b->cport && a->config_epoch == b->config_epoch &&
           a->fail_ms == b->fail_ms && a->pfail_ms == b->pfail_ms &&
           memcmp(&a->keys, &b->keys, sizeof(a->keys)) == 0 && strcmp(a->ip, b->ip) == 0 &&
           strcmp(a->nodename, b->nodename) == 0 && strcmp(a->hostname, b->hostname) == 0 &&
           strcmp(a->zone, b->zone) == 0 &&
           strcmp(hs_topo_self_report(a), hs_topo_self_report(b)) == 0 &&
           strcmp(hs_topo_tags(a), hs_topo_tags(b)) == 0 &&
           strcmp(hs_topo_services(a), hs_topo_services(b)) == 0;
}

static bool has_node(const struct hs_topo *t, const struct hs_topo_node *wanted)
{
    uint16_t ix = hs_topo_find(t, &wanted->id);

    for (uint32_t k = 0; ix != HS_TOPO_NONE && k < t->nodes[ix].accusers_n; k++)
        HS_ASSERT(t->nodes[ix].accusers[k].node < t->nodes_n);
    return ix != HS_TOPO_NONE && is_same(&t->nodes[ix], wanted);
}

void patches_check(struct hs_sim *s, uint32_t i)
{
    if (s->opts.reap_after_ms == 0 || s->opts.nodes > NODES_MAX)
        return;
    if (!s->nodes[s->patched_node].running)
        s->patched_node = i;
    if (i != s->patched_node || !snapshots_publish(s, i))
        return;
    const struct hs_topo *seen = s->nodes[i].snapshots.seen;
    const struct hs_topo *whole = view_of(s, i);

    for (uint32_t k = 0; k < whole->nodes_n; k++) {
        if (seen->nodes_n != whole->nodes_n || !has_node(seen, &whole->nodes[k])) {
            violation(s, i, "its snapshot misses a change of %.12s", whole->nodes[k].id.hex);
            return;
        }
    }
}
