/* rows_fleet.c - metrics of a fleet's members, and of their services. */
#include "rows.h"

#include "hearsay/dashboard_view.h"

static void put_passing(struct hs_buffer *t, const struct metrics_row *row,
                        const struct metrics_now *now)
{
    const struct hs_topo *topo = now->cluster->topo;
    uint32_t n;
    const struct hs_catalog_service *const *all = hs_catalog_select(topo, NULL, &n);
    for (uint32_t i = 0; topo->has_list && i < n; i++)
        hs_buffer_printf(t, "%s{name=\"%s\"} %u\n", row->name, all[i]->name,
                         hs_catalog_passing(all[i]));
    for (uint32_t i = 0; topo->has_list && i < topo->outages.n; i++)
        hs_buffer_printf(t, "%s{name=\"%s\"} 0\n", row->name, topo->outages.services[i]);
}

/* Only fleet members have these series, so an alert can tell them from other nodes. */
static void put_members(struct hs_buffer *t, const struct metrics_row *row,
                        const struct metrics_now *now)
{
    const struct hs_topo *topo = now->cluster->topo;
    uint32_t counts[HS_VIEW_STATES + 1] = {0};
    for (uint32_t i = 0; topo->is_fleet && i < topo->nodes_n; i++)
        counts[hs_view_state(&topo->nodes[i], &now->health->report.nodes[i])]++;
    for (enum hs_view_state state = 0; topo->is_fleet && state < HS_VIEW_STATES; state++)
        hs_buffer_printf(t, "%s{state=\"%s\"} %u\n", row->name, hs_view_state_name(state),
                         counts[state]);
}

static void put_restarting(struct hs_buffer *t, const struct metrics_row *row,
                           const struct metrics_now *now)
{
    const struct hs_topo *topo = now->cluster->topo;
    uint32_t n = 0;
    for (uint32_t i = 0; i < topo->nodes_n; i++)
        n += topo->nodes[i].is_restarting;
    if (topo->is_fleet)
        hs_buffer_printf(t, "%s %u\n", row->name, n);
}

static void put_tolerance(struct hs_buffer *t, const struct metrics_row *row,
                          const struct metrics_now *now)
{
    if (now->cluster->topo->is_fleet)
        hs_buffer_printf(t, "%s %u\n", row->name, now->health->report.tolerated_max);
}

static void put_census(struct hs_buffer *t, const struct metrics_row *row,
                       const struct hs_census *c)
{
    for (uint32_t i = 0; i < c->n; i++)
        hs_buffer_printf(t, "%s{%s=\"%s\"} %u\n", row->name, row->where, c->groups[i].word,
                         c->groups[i].members_n);
    if (c->others_n > 0)
        hs_buffer_printf(t, "%s{%s=\"other\"} %u\n", row->name, row->where, c->others_n);
}

static void put_releases(struct hs_buffer *t, const struct metrics_row *row,
                         const struct metrics_now *now)
{
    put_census(t, row, &now->health->report.census.releases);
}

static void put_problems(struct hs_buffer *t, const struct metrics_row *row,
                         const struct metrics_now *now)
{
    put_census(t, row, &now->health->report.census.problems);
}

static void put_drained(struct hs_buffer *t, const struct metrics_row *row,
                        const struct metrics_now *now)
{
    if (now->cluster->topo->is_fleet)
        hs_buffer_printf(t, "%s %u\n", row->name, now->health->report.census.drained_n);
}

static const struct metrics_row rows[] = {
    FAMILY(GAUGE, "hearsay_fleet_members_by_release", put_releases, "release",
           "Members that are up, by their release. Only in a fleet."),
    FAMILY(GAUGE, "hearsay_fleet_members_by_problem", put_problems, "code",
           "Members that are up and report this problem of their own. Only in a fleet, and only "
           "codes that some member reports."),
    FAMILY(GAUGE, "hearsay_fleet_drained_members", put_drained, "",
           "Members that are up and drained. Only in a fleet."),
    FAMILY(GAUGE, "hearsay_fleet_members", put_members, "state",
           "Members by state: ok, suspected, unstable, failed or left. Only in a fleet."),
    FAMILY(GAUGE, "hearsay_fleet_restarting_members", put_restarting, "",
           "Members within the grace of a planned restart. They count as ok. Only in a fleet."),
    FAMILY(GAUGE, "hearsay_fleet_tolerate_failed", put_tolerance, "",
           "The number of members that fleet-tolerate-failed allows to be down. Only in a fleet."),
    FAMILY(GAUGE, "hearsay_service_passing_instances", put_passing, "name",
           "Passing instances of each service in the cluster."),
};

const struct metrics_rows metrics_rows_fleet = ROWS(rows);
