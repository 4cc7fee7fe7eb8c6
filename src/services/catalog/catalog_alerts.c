/* catalog_alerts.c - counts each member's checks that do not pass.
 *
 * Most members have none, so a list of failing checks need not read their instances.
 */
#include "catalog_edits.h"

#include "hearsay/self_report.h"

#include <string.h>

bool hs_catalog_reports_check(const struct hs_topo_node *n)
{
    return hs_self_report_counts(n) && hs_self_report_has(n, "host-check-fails");
}

/* The passing checks of a member that is held down can be shown as critical. */
static void count_result(struct hs_alerts *a, uint16_t result, bool is_held_down)
{
    if (hs_services_is_warning(result))
        a->warning_n++;
    else if (is_held_down || (result != HS_CHECK_PASSED && !hs_services_is_damped(result)))
        a->critical_n++;
}

static struct hs_alerts alerts_of(const struct hs_topo *t, uint32_t node)
{
    const struct hs_topo_node *n = &t->nodes[node];
    const struct hs_listing *l = hs_topo_listing(t, node);
    bool is_held_down = catalog_member_standing(n) == HS_STANDING_HELD_DOWN;
    struct hs_alerts a = {.critical_n = (uint16_t)(!hs_catalog_is_in_service(n) + n->is_drained)};
    struct hs_service s;
    if (l == NULL) {
        if (hs_topo_services(n)[0] == '\0' && hs_catalog_reports_check(n))
            a.critical_n++;
        for (const char *at = hs_topo_services(n); hs_services_next(&at, &s);)
            count_result(&a, s.result, is_held_down);
        return a;
    }
    for (uint32_t i = 0; i < l->definitions->checks_n; i++)
        count_result(&a, l->results[i], is_held_down);
    for (uint32_t i = 0; i < l->definitions->n; i++)
        a.critical_n += l->definitions->v[i].is_in_maintenance;
    return a;
}

bool catalog_count_alerts(const struct update *u, struct hs_topo_changes changes)
{
    struct hs_catalog *c = u->catalog;
    if (u->after->nodes_n > c->alerts_max) {
        struct hs_alerts *more = hs_alloc(u->after->nodes_max * sizeof(*more));
        if (more == NULL)
            return false;
        if (c->alerts_max > 0)
            memcpy(more, c->alerts, c->alerts_max * sizeof(*more));
        hs_free(c->alerts);
        c->alerts = more;
        c->alerts_max = u->after->nodes_max;
    }
    for (uint32_t i = 0; i < changes.n; i++) {
        uint32_t node = hs_topo_changed(changes, i);
        if (node < u->after->nodes_n)
            c->alerts[node] = alerts_of(u->after, node);
    }
    return true;
}
