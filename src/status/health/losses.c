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
    uint32_t ok_n = 0, failed_n = 0, suspected_n = 0;
    if (!t->is_fleet || a->facts->tolerate_failed.n == 0)
        return;
    for (uint32_t ix = 0; ix < t->nodes_n; ix++) {
        enum hs_health_state state = hs_health_node(a->facts, ix).state;
        if ((t->nodes[ix].flags & HS_NODE_HANDSHAKE) != 0 || state == HS_HEALTH_NODE_LEFT)
            continue;
        if (state == HS_HEALTH_NODE_OK)
            ok_n++;
        else if (state == HS_HEALTH_NODE_FAIL)
            failed_n++;
        else
            suspected_n++;
    }
    r->tolerated_max = hs_conf_share_of(a->facts->tolerate_failed, ok_n + failed_n + suspected_n);
    bool has_all_services = t->has_list && r->counts[HS_HEALTH_SERVICE_DOWN] == 0;
    /* No other member confirms a suspicion, so a node with many suspects may be cut off itself. */
    bool may_be_cut_off = t->kept_n > 0 || suspected_n > ok_n;
    a->tolerates_losses =
        failed_n + suspected_n <= r->tolerated_max && has_all_services && !may_be_cut_off;
}
