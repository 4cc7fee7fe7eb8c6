/* inbound.c - finds this node's own reason why peers cannot connect to its bus port.
 *
 * Several problems show that no connection arrives. Their remedy blames the firewall only if this
 * file knows no cause.
 */
#include "report_int.h"

#include "hearsay/self_report.h"

#include <stdio.h>
#include <string.h>

enum { RECENT_MS = 30000 }; /* a refused peer dials again sooner */

static bool is_ipv6(const char *ip)
{
    return strchr(ip, ':') != NULL;
}

/* Without `is_own`, `ip` is a peer's, and any address that this peer could reach will do. */
static bool listens(const struct hs_status_conf *conf, const char *ip, bool is_own)
{
    for (uint32_t i = 0; i < *conf->bound_n; i++) {
        const char *bound = conf->bound_ips[i];
        bool is_wildcard = hs_address_is_wildcard(bound);
        bool is_reached = !hs_wire_ip_is_loopback(bound) || hs_wire_ip_is_loopback(ip);
        if (is_ipv6(bound) == is_ipv6(ip) &&
            (is_own ? is_wildcard || strcmp(bound, ip) == 0 : is_reached))
            return true;
    }
    return false;
}

/* An announced address that is not on this host is translated on the way, so it proves nothing. */
static bool blames_bind(const struct hs_status_conf *conf, struct hs_status_report *h)
{
    const struct hs_topo *t = h->own->topo;
    const char *own = t->nodes[0].ip;
    if (hs_wire_ip_valid(own) && !listens(conf, own, true) && hs_address_is_local(own)) {
        snprintf(h->inbound_remedy, sizeof(h->inbound_remedy),
                 "This node announces %s, but does not listen there: add that address to 'bind'",
                 own);
        return true;
    }
    uint32_t ix = hs_topo_next_notable(t, 1);
    while (ix < t->nodes_n && t->nodes[ix].link_to_ms == 0)
        ix = hs_topo_next_notable(t, ix + 1);
    const struct hs_topo_node *peer = &t->nodes[ix];
    if (ix >= t->nodes_n || !hs_wire_ip_valid(peer->ip) || listens(conf, peer->ip, false))
        return false;
    snprintf(h->inbound_remedy, sizeof(h->inbound_remedy),
             "This node listens on no IPv%d address that %s can reach: add one to 'bind'",
             is_ipv6(peer->ip) ? 6 : 4, peer->ip);
    return true;
}

static bool is_recent(int64_t at_ms)
{
    return at_ms != 0 && hs_clock().mono.ms - at_ms < RECENT_MS;
}

bool report_inbound_remedy(const struct hs_status_conf *conf, struct hs_status_report *h)
{
    const struct hs_troubles *t = &h->own->troubles;
    char *text = h->inbound_remedy;
    if (conf->bound_n != NULL && blames_bind(conf, h))
        return true;
    if (is_recent(t->limited_ms))
        snprintf(
            text, sizeof(h->inbound_remedy),
            "This node refuses connections at its 'cluster-links-per-address': raise that limit");
    else if (is_recent(t->denied_ms))
        snprintf(text, sizeof(h->inbound_remedy),
                 "This node's 'bus-allow' refuses connections, most recently from %s: add the "
                 "members' addresses",
                 t->denied_ip);
    return text[0] != '\0';
}

const struct hs_topo_node *report_excluded_member(const struct hs_published *own)
{
    const struct hs_topo *t = own->topo;
    for (uint32_t i = 1; t->is_fleet && !own->conf.bus_allow.automatic && i < t->nodes_n; i++) {
        const struct hs_topo_node *n = &t->nodes[i];
        if (hs_self_report_counts(n) && n->ip[0] != '\0' &&
            !hs_conf_may_dial(&own->conf.bus_allow, n->ip))
            return n;
    }
    return NULL;
}
