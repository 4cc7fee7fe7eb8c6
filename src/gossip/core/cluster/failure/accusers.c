/* accusers.c - lists the voters that report a node as failing, by gossip or in a tally. */
#include "cluster/calls.h"

/* Lists the sender of FAIL as a reporter, even if its own report has not arrived. */
static void show_judge(const struct hs_core *c, uint32_t ix, struct hs_topo_node *n)
{
    const struct past *past = past_of(c, ix);
    uint16_t failed_by = (uint16_t)(past->failed_by - 1);
    int64_t for_s = (c->now.mono.ms - past->fail_at) / 1000;

    if (past->failed_by <= SELF + 1 || !is_reporter(c, failed_by) ||
        n->accusers_n == HS_TOPO_ACCUSERS)
        return;
    for (uint32_t k = 0; k < n->accusers_n; k++)
        if (n->accusers[k].node == failed_by)
            return;
    n->accusers[n->accusers_n++] =
        (struct hs_topo_accuser){failed_by, for_s < UINT16_MAX ? (uint16_t)for_s : UINT16_MAX};
}

/* Adds the reporters from the tally, which does not record the age of a report. */
static void show_tally(const struct hs_core *c, uint16_t ix, struct hs_topo_node *n)
{
    uint32_t rank = 0;

    for (uint16_t by;
         n->accusers_n < HS_TOPO_ACCUSERS && (by = core_tally_next(c, ix, &rank)) != NIL16;)
        n->accusers[n->accusers_n++] = (struct hs_topo_accuser){by, UINT16_MAX};
}

/* Examines at most *looks report stamps, and lowers that number. */
void core_show_accusers(const struct hs_core *c, uint16_t ix, struct hs_topo_node *n,
                        uint32_t *looks)
{
    if (n->reports_n == 0 && !has_flag(c, ix, HS_NODE_FAIL))
        return;
    n->accusers_n = core_report_names(c, ix, n->accusers, looks);
    show_tally(c, ix, n);
    if (has_flag(c, ix, HS_NODE_FAIL))
        show_judge(c, ix, n);
}

/* Reports relayed by the sparse mesh have no timestamps, so they get their round's start time. */
uint32_t core_accusers(const struct hs_core *c, uint16_t ix, struct hs_now now,
                       struct hs_accuser *out, uint32_t max)
{
    uint32_t n = core_report_accusers(c, ix, now, out, max), rank = 0;

    for (uint16_t by; (by = core_tally_next(c, ix, &rank)) != NIL16; n++) {
        int64_t at_ms = core_tally_of(c, ix, TALLY_REPORTS)->opened_at + c->wall_ahead_ms;
        if (n < max)
            out[n] = (struct hs_accuser){.id = c->hot[by].id, .since_ms = at_ms, .last_ms = at_ms};
    }
    return n;
}
