/* losses.c - whether fleet-tolerate-failed covers the members that are down.
 *
 * Suspected and unstable members count like failed members. A lost host is suspected before it
 * fails, and the verdict must not change during those seconds.
 */
#include "health_int.h"

void health_judge_losses(struct assessment *a)
{
    const struct hs_topo *t = a->topo;
    struct hs_health_report *r = a->report;
    uint32_t failed_n = 0, suspected_n = 0;
    if (!t->is_fleet || a->facts->tolerate_failed.n == 0)
        return;
    uint32_t ok_n = hs_topo_count(t, HS_KIND_PLAIN);
    HS_EACH_NOTABLE (t, ix) {
        enum hs_health_state state = hs_health_node(a->facts, ix).state;
        if (state == HS_HEALTH_NODE_OK)
            ok_n++;
        else if (state == HS_HEALTH_NODE_FAIL)
            failed_n++;
        else
            suspected_n++;
    }
    r->tolerated_max = hs_conf_share_of(a->facts->tolerate_failed, ok_n + failed_n + suspected_n);
    /* No other member confirms a suspicion, so a node with many suspects may be cut off itself. */
    bool may_be_cut_off = t->kept_n > 0 || suspected_n > ok_n;
    a->tolerates_losses =
        failed_n + suspected_n <= r->tolerated_max && t->has_list && !may_be_cut_off;
}

/* A zone with fewer lost members says no more than their own problems. */
enum { ZONE_LOSSES_MIN = 3 };

static const char *zone_of(const struct hs_topo_node *n)
{
    return n->zone != NULL && !n->has_left && (n->flags & HS_NODE_HANDSHAKE) == 0 ? n->zone : "";
}

/* Only the zone that has most of the lost members is named. The Boyer-Moore vote finds it. */
void health_put_lost_zone(const struct assessment *a, struct hs_buffer *out)
{
    const struct hs_topo *t = a->topo;
    const char *zone = "";
    uint32_t lead_n = 0, all_lost_n = 0, lost_n = 0, members_n = 0;

    HS_EACH_NOTABLE (t, ix) {
        if (zone_of(&t->nodes[ix])[0] == '\0' || health_state(a, ix) == HS_HEALTH_NODE_OK)
            continue;
        zone = lead_n == 0 ? t->nodes[ix].zone : zone;
        lead_n = strcmp(t->nodes[ix].zone, zone) == 0 ? lead_n + 1 : lead_n - 1;
        all_lost_n++;
    }
    if (all_lost_n < ZONE_LOSSES_MIN)
        return;
    HS_EACH_NOTABLE (t, ix)
        lost_n +=
            strcmp(zone_of(&t->nodes[ix]), zone) == 0 && health_state(a, ix) != HS_HEALTH_NODE_OK;
    if (lost_n < ZONE_LOSSES_MIN || 2 * lost_n <= all_lost_n)
        return;
    for (uint32_t ix = 0; ix < t->nodes_n && members_n < 2 * lost_n; ix++)
        members_n += strcmp(zone_of(&t->nodes[ix]), zone) == 0;
    if (members_n < 2 * lost_n)
        hs_buffer_printf(out, "; the zone %.64s has lost %u of its %u members", zone, lost_n,
                         members_n);
}
