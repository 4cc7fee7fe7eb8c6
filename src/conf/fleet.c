/* fleet.c - the defaults that `fleet` changes, and the cluster's name on the bus. */
#include "conf_int.h"

#include <unistd.h>

/* An invalid value leaves the usual default in place. */
static void set_default(struct hs_conf *c, const struct hs_conf_result *r, const char *name,
                        const char *value)
{
    char why[128];
    if (r == NULL || !hs_conf_was_set(r, name))
        conf_value_set(c, &conf_table[hs_conf_find(name, strlen(name))], value, why, sizeof(why));
}

void conf_fleet_defaults(struct hs_conf *c, const char *fleet, const struct hs_conf_result *r)
{
    char host[HS_HOST_LEN] = "";
    if (fleet[0] == '\0')
        return;
    set_default(c, r, "cluster-name", fleet);
    set_default(c, r, "cluster-node-timeout", "3000");
    set_default(c, r, "reactors", "1");
    set_default(c, r, "cluster-nodes-max", "16384");
    set_default(c, r, "pubsub-count-scope", "fleet");
    if (gethostname(host, sizeof(host) - 1) == 0)
        set_default(c, r, "cluster-announce-human-nodename", host);
}

/* Folded FNV-1a with the lowest bit set. The bus carries the result, so the function must never
 * change. */
uint32_t hs_conf_name_hash(const struct hs_conf *c)
{
    uint64_t hash = hs_hash(c->cluster_name, strlen(c->cluster_name));
    return c->cluster_name[0] == '\0' ? 0 : (uint32_t)(hash ^ hash >> 32) | 1;
}
