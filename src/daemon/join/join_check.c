/* join_check.c - a former cluster member must not start as a monitor or agent under its old id.
 *
 * The servers would go on listing that id as a failed member, and the guard would count the
 * servers in its nodes.conf among its peers. */
#include "daemon_int.h"

int daemon_join_check(const struct daemon *d)
{
    const struct hs_topo *t = d->boot;
    bool is_member = false;
    for (uint32_t slot = 0; slot < HS_SLOTS; slot++)
        is_member = is_member || t->owner[slot] != HS_TOPO_NONE;
    for (uint32_t i = 0; i < t->nodes_n; i++)
        is_member = is_member || (t->nodes[i].flags & HS_NODE_SLAVE) != 0;
    if (hs_conf_is_fleet(&d->conf) && is_member)
        hs_log(HS_LOG_WARNING,
               "%s/%s has slots or replicas. A fleet member ignores them, and saves the file "
               "without them. A cluster with slots needs 'cluster-name' instead of 'fleet'.",
               d->conf.dir, d->conf.cluster_config_file);
    if (!hs_conf_is_outside(&d->conf) || !is_member)
        return DAEMON_OK;
    const char *file = d->conf.cluster_config_file;
    if (t->nodes[0].slots_n > 0 || (t->nodes[0].flags & HS_NODE_SLAVE) != 0)
        return daemon_fail(
            d, DAEMON_REFUSED,
            "%s/%s belongs to a master or a replica, but '%s' works from outside the cluster. "
            "Leave that file alone, and give this node a 'dir' of its own.",
            d->conf.dir, file, d->conf.monitor_n > 0 ? "monitor" : "agent-for");
    return daemon_fail(d, DAEMON_REFUSED,
                       "%s/%s makes this node a member of a cluster with slots, but '%s' "
                       "works from outside the cluster. Run CLUSTER FORGET %.*s on every server, "
                       "delete %s and %s.guard, and start again.",
                       d->conf.dir, file, d->conf.monitor_n > 0 ? "monitor" : "agent-for",
                       HS_ID_LEN, t->nodes[0].id.hex, file, file);
}

void daemon_join_warn(const struct daemon *d)
{
    if (d->boot_nodes_n > 1)
        return;
    if (d->conf.guard != HS_GUARD_NO && d->conf.monitor_n == 0)
        hs_log(HS_LOG_WARNING, "Guard: there is no cluster to guard. Set 'monitor' to the "
                               "address of one of its servers.");
    if (d->conf.agent_for_n > 0 && d->conf.guard == HS_GUARD_NO)
        hs_log(HS_LOG_WARNING, "Agent: no guard is known. Set 'join' to the guards' addresses.");
}
