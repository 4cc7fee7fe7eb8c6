/* liveness.c - whether a node works, from the cluster's flags and from what the guard and the
 * monitor know. The flags alone lag behind a crash by a node timeout. */
#include "hearsay/commands.h"

#include <string.h>

enum { VIEW_AGE_MAX_MS = 10000 }; /* even if the monitor's thread is stalled and cannot say so */

void hs_commands_evidence(struct hs_monitor *monitor, struct hs_guard_io *guard_io,
                          struct hs_commands_evidence *out)
{
    *out = (struct hs_commands_evidence){.is_stale = false};
    if (guard_io != NULL)
        out->crashes_n = hs_guard_io_crashes(guard_io, out->crashes);
    if (monitor == NULL)
        return;
    const struct hs_monitor_status *m = &out->monitor;
    hs_monitor_status(monitor, &out->monitor);
    out->is_stale = m->state != HS_MONITOR_FOLLOWING || m->age_ms > VIEW_AGE_MAX_MS ||
                    (m->problems_n > 0 && m->problems[0].is_blocking);
}

int64_t hs_commands_crashed_at(const struct hs_commands_evidence *e, const struct hs_node_id *id)
{
    for (uint32_t i = 0; i < e->crashes_n; i++)
        if (memcmp(e->crashes[i].id.hex, id->hex, HS_ID_LEN) == 0)
            return e->crashes[i].at_ms;
    return 0;
}

enum hs_commands_liveness hs_commands_liveness(const struct hs_commands_evidence *e,
                                               const struct hs_topo *t,
                                               const struct hs_topo_node *n)
{
    if ((n->flags & HS_NODE_FAIL) != 0)
        return HS_COMMANDS_NODE_FAIL;
    if ((n->flags & HS_NODE_PFAIL) != 0)
        return HS_COMMANDS_NODE_PFAIL;
    if (hs_commands_crashed_at(e, &n->id) != 0)
        return HS_COMMANDS_NODE_CRASHED;
    if (!t->is_monitored)
        return HS_COMMANDS_NODE_OK;
    if (e->is_stale)
        return HS_COMMANDS_NODE_UNKNOWN;
    return n->link_to_ms == 0 ? HS_COMMANDS_NODE_DISCONNECTED : HS_COMMANDS_NODE_OK;
}

const char *hs_commands_liveness_name(enum hs_commands_liveness l)
{
    static const char *const names[HS_COMMANDS_LIVENESSES] = {
        [HS_COMMANDS_NODE_FAIL] = "fail",
        [HS_COMMANDS_NODE_PFAIL] = "pfail",
        [HS_COMMANDS_NODE_CRASHED] = "crashed",
        [HS_COMMANDS_NODE_UNKNOWN] = "unknown",
        [HS_COMMANDS_NODE_DISCONNECTED] = "disconnected",
        [HS_COMMANDS_NODE_OK] = "ok",
    };
    HS_ASSERT(l < HS_COMMANDS_LIVENESSES);
    return names[l];
}
