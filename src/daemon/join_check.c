/* join_check.c - a former cluster member must not start as a monitor under its old id.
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
    if (d->conf.monitor_n == 0 || !is_member)
        return DAEMON_OK;
    const char *file = d->conf.cluster_config_file;
    return daemon_fail(d, DAEMON_REFUSED,
                       "%s/%s makes this node a member of a cluster with slots, but 'monitor' "
                       "works from outside the cluster. Run CLUSTER FORGET %.*s on every server, "
                       "delete %s and %s.guard, and start again.",
                       d->conf.dir, file, HS_ID_LEN, t->nodes[0].id.hex, file, file);
}
