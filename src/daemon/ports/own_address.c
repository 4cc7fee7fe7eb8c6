/* own_address.c - the source address of a fleet member's outgoing connections. */
#include "daemon_int.h"

#include "hearsay/lookup.h"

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
        if (hs_address_is_wildcard(ip) ||
            (is_network && has_network && hs_lookup_is_ipv6(ip) == hs_lookup_is_ipv6(found)))
            return "";
        if (found[0] == '\0' || (is_network && (!has_network || !hs_lookup_is_ipv6(ip))))
            found = ip;
    }
    return found;
}
