/* view_reports.c - who reports a node as failing: its observers in a fleet, or else the voters. */
#include "view.h"

void core_show_reports(const struct hs_core *c, uint16_t ix, const uint16_t *place,
                       struct hs_topo_node *n, uint32_t *looks)
{
    n->accusers_n = 0;
    if (core_fleet_covers(c, ix)) {
        core_fleet_show_reports(c, ix, n);
    } else {
        n->reports_n = core_report_peek(c, ix) + core_tally_peek(c, ix);
        core_show_accusers(c, ix, n, looks);
    }
    for (uint32_t k = 0; k < n->accusers_n; k++)
        n->accusers[k].node = place[n->accusers[k].node];
}

uint32_t hs_core_accusers(const struct hs_core *c, const struct hs_node_id *suspect,
                          struct hs_now now, struct hs_accuser *out, uint32_t max)
{
    uint16_t ix = core_index_find(c, suspect->hex);
    struct hs_topo_node n = {0};

    if (ix == NIL16)
        return 0;
    if (!core_fleet_covers(c, ix))
        return core_accusers(c, ix, now, out, max);
    core_fleet_show_reports(c, ix, &n);
    /* A report has no time of its own. A verdict ends the suspicion, and follows its reports. */
    int64_t at_ms = later(past_of(c, ix)->suspect_at, past_of(c, ix)->fail_at) + c->wall_ahead_ms;

    for (uint32_t k = 0; k < n.accusers_n && k < max; k++)
        out[k] = (struct hs_accuser){
            .id = c->hot[n.accusers[k].node].id, .since_ms = at_ms, .last_ms = at_ms};
    return n.accusers_n;
}
