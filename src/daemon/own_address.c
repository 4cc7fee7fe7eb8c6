/* own_address.c - chooses the address of this host that a fleet member puts into its record.
 *
 * A specific address in `bind` comes first, and then the source address towards the seeds. A
 * network address beats loopback, and IPv4 beats IPv6.
 */
#include "daemon_int.h"

#include <stdio.h>
#include <string.h>

static bool is_ipv6(const char *ip)
{
    return strchr(ip, ':') != NULL;
}

static bool is_wildcard(const char *ip)
{
    return ip[strspn(ip, "0.:")] == '\0';
}

static bool is_bound(const struct daemon *d, const char *ip, bool by_wildcard)
{
    for (uint32_t i = 0; i < d->bound_n; i++) {
        const char *bound = d->bound_ips[i];
        if (by_wildcard ? is_wildcard(bound) && is_ipv6(bound) == is_ipv6(ip)
                        : strcmp(bound, ip) == 0)
            return true;
    }
    return false;
}

/* The best address so far. */
struct choice {
    int rank;
    enum hs_address_source source;
    char ip[HS_IP_LEN];
};

/* Among equals, the first address wins. Other hosts cannot use a link-local address. */
static void consider(struct choice *best, const char *ip, enum hs_address_source source,
                     bool is_preferred)
{
    bool is_specific = source == HS_ADDRESS_BOUND;
    int rank =
        1 + 8 * !hs_wire_ip_is_loopback(ip) + 4 * is_specific + 2 * !is_ipv6(ip) + is_preferred;
    if (rank <= best->rank || is_wildcard(ip) || !hs_wire_ip_valid(ip) ||
        strncmp(ip, "fe80:", 5) == 0 || !hs_address_is_local(ip))
        return;
    *best = (struct choice){.rank = rank, .source = source};
    snprintf(best->ip, HS_IP_LEN, "%s", ip);
}

enum hs_address_source daemon_choose_address(const struct daemon *d, const struct hs_seed *peers,
                                             uint32_t n, char ip[HS_IP_LEN])
{
    const char *source = d->conf.bind_source_addr;
    struct choice best = {0};
    char routed[HS_IP_LEN];
    if (is_bound(d, source, false) || is_bound(d, source, true))
        consider(&best, source, HS_ADDRESS_BOUND, true);
    for (uint32_t i = 0; i < n; i++) {
        if (!hs_address_towards(peers[i].ip, routed))
            continue;
        if (is_bound(d, routed, false))
            consider(&best, routed, HS_ADDRESS_BOUND, true);
        else if (is_bound(d, routed, true))
            consider(&best, routed, HS_ADDRESS_ROUTED, false);
    }
    for (uint32_t i = 0; i < d->bound_n; i++)
        consider(&best, d->bound_ips[i], HS_ADDRESS_BOUND, false);
    memcpy(ip, best.ip, HS_IP_LEN);
    return best.source;
}

/* With a wildcard, or with several network addresses of one family, the routes decide. */
const char *daemon_source_address(const struct daemon *d)
{
    const char *found = "";
    if (d->conf.bind_source_addr[0] != '\0' || !hs_conf_is_fleet(&d->conf))
        return d->conf.bind_source_addr;
    for (uint32_t i = 0; i < d->bound_n; i++) {
        const char *ip = d->bound_ips[i];
        bool is_network = !hs_wire_ip_is_loopback(ip);
        bool has_network = found[0] != '\0' && !hs_wire_ip_is_loopback(found);
        if (is_wildcard(ip) || (is_network && has_network && is_ipv6(ip) == is_ipv6(found)))
            return "";
        if (found[0] == '\0' || (is_network && (!has_network || !is_ipv6(ip))))
            found = ip;
    }
    return found;
}
