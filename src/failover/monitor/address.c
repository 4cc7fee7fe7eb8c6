/* address.c - where a member is, and whether that is certain. */
#include "monitor_int.h"

#include <string.h>

bool address_is_vouched(const struct hs_monitor *m, const struct hs_topo_node *n)
{
    bool has_views = false;
    for (uint32_t i = 0; i < m->sources_n && !has_views; i++)
        has_views = m->sources[i].is_ours;
    return has_views && n->link_to_ms != 0 && (n->flags & VIEW_DOWN) == 0;
}

void address_resolve(struct hs_monitor *m, const struct hs_topo_node *n, char ip[HS_IP_LEN])
{
    struct addresses found;
    int64_t max_age_ms = address_is_vouched(m, n) ? RESOLVER_FRESH_MS : RESOLVER_URGENT_MS;
    resolver_get(&m->resolver, n->ip, max_age_ms, m->now.mono, &found);
    memset(ip, 0, HS_IP_LEN);
    if (found.n > 0)
        memcpy(ip, found.ips[0], strlen(found.ips[0]));
}

void address_doubt(struct hs_monitor *m, const struct hs_node_id *id)
{
    struct addresses found;
    uint16_t ix = view_find(m->known, id);
    if (ix != HS_TOPO_NONE)
        resolver_get(&m->resolver, m->known->topo->nodes[ix].ip, RESOLVER_URGENT_MS, m->now.mono,
                     &found);
}
