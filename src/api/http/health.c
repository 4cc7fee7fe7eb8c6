/* health.c - should this process be restarted, and does the cluster serve clients?
 *
 * /healthz fails only when a restart can help: the owner thread is stalled, or a save hangs. A
 * full disk is no reason, and neither is the state of the cluster. /readyz fails while the cluster
 * is down as seen from here, or while a monitor has no current view of it.
 */
#include "http_int.h"

#include <inttypes.h>

bool http_is_healthy(const struct metrics_now *now, char *why, size_t n)
{
    const struct hs_published *view = now->view;
    int64_t silent_ms = now->now.mono.ms - view->published_ms;
    if (silent_ms > OWNER_SILENT_MS) {
        snprintf(why, n, "the owner thread has published nothing for %" PRId64 " ms", silent_ms);
        return false;
    }
    int64_t waits_ms = view->save_waits_ms == 0 ? 0 : now->now.mono.ms - view->save_waits_ms;
    if (waits_ms > DISK_HANGS_MS) {
        snprintf(why, n, "a save of %s has been blocked for %" PRId64 " ms",
                 view->conf.cluster_config_file, waits_ms);
        return false;
    }
    snprintf(why, n, "ok%s%s", view->save_error[0] != 0 ? ", but the last save failed: " : "",
             view->save_error);
    return true;
}

bool http_is_ready(const struct metrics_now *now, char *why, size_t n)
{
    const struct hs_topo *t = now->cluster->topo;
    const struct hs_monitor_status *m = &now->evidence.monitor;
    if (!http_is_healthy(now, why, n))
        return false;
    if (now->evidence.is_stale) {
        snprintf(why, n, "no current view of the monitored cluster (%s)%s%s",
                 hs_monitor_state_name(m->state), m->problems_n > 0 ? ": " : "",
                 m->problems_n > 0 ? m->problems[0].text : "");
        return false;
    }
    if (t->ok) {
        snprintf(why, n, "ok, %u nodes known", t->nodes_n);
        return true;
    }
    if (t->nodes_n == 1 && !t->is_monitored && t->slots_assigned < HS_SLOTS)
        snprintf(why, n,
                 "cluster state is fail: this node knows no other (CLUSTER MEET), and %u "
                 "of %d slots have no owner",
                 HS_SLOTS - t->slots_assigned, HS_SLOTS);
    else if (t->slots_assigned < HS_SLOTS)
        snprintf(why, n, "cluster state is fail: %u of %d slots have no owner",
                 HS_SLOTS - t->slots_assigned, HS_SLOTS);
    else if (t->slots_fail > 0)
        snprintf(why, n, "cluster state is fail: the owners of %u slots are down", t->slots_fail);
    else
        snprintf(why, n,
                 "cluster state is fail: a majority of the %u masters is unreachable, or "
                 "was until a moment ago",
                 t->size);
    return false;
}
