/* health.c - /healthz and /readyz, from the health report.
 *
 * /healthz fails only when a restart can help: the owner thread is stalled, or a save hangs. A
 * full disk is no reason, and neither is the state of the cluster. A fleet member works without its
 * disk. /readyz also fails while the verdict is down or unknown, or a fleet member's standing
 * or its lack of a list forbids it.
 */
#include "http_int.h"

bool http_is_healthy(const struct hs_status_report *h, char *why, size_t n)
{
    const struct hs_health_report *r = &h->report;
    const char *error = h->facts.save_error;
    for (const struct hs_health_problem *p = r->problems; p < r->problems + r->problems_n; p++) {
        if (p->code == HS_HEALTH_OWNER_STALLED ||
            (p->code == HS_HEALTH_SAVE_HANGS && !h->facts.topo->is_fleet)) {
            snprintf(why, n, "%s", p->evidence);
            return false;
        }
    }
    snprintf(why, n, "ok%s%s", error != NULL ? ", but the last save failed: " : "",
             error != NULL ? error : "");
    return true;
}

bool http_is_ready(const struct hs_status_report *h, char *why, size_t n)
{
    const struct hs_health_report *r = &h->report;
    if (!http_is_healthy(h, why, n))
        return false;
    const struct hs_topo *t = h->facts.topo;
    bool is_ready = hs_rights_of(t->standing).is_ready && t->has_list && !t->is_rejoining;
    if (r->verdict <= HS_HEALTH_DEGRADED && t->is_fleet && !is_ready) {
        snprintf(why, n, "not ready: %s", r->summary);
        return false;
    }
    if (r->verdict == HS_HEALTH_HEALTHY)
        snprintf(why, n, "ok, %u nodes known", hs_topo_known(t));
    else if (r->verdict == HS_HEALTH_DEGRADED)
        snprintf(why, n, "ok, but degraded: %s", r->summary);
    else if (r->verdict == HS_HEALTH_DOWN)
        snprintf(why, n, "%s: %s",
                 t->was_admitted && t->life == HS_LIFE_JOINING ? "cut off"
                 : t->is_fleet                                 ? "not a member"
                 : t->ok                                       ? "the cluster is down"
                                                               : "cluster state is fail",
                 r->summary);
    else
        snprintf(why, n, "no current view of the monitored cluster (%s): %s",
                 hs_monitor_state_name(h->monitor.state), r->problems[0].evidence);
    return r->verdict <= HS_HEALTH_DEGRADED;
}
