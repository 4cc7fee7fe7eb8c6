/* address_limit.c - the connection limit per IP address.
 *
 * All reactors share one table of counters for clients and one for links. Each IPv6 address has its
 * own limit, because in a data centre a /64 is a whole subnet. Addresses whose hashes collide share
 * a limit. Collisions are rare with 65,536 counters, and a random hash key prevents deliberate
 * ones.
 *
 * At the limit, new connections are closed and counted, and one per second is logged.
 */
#include "conn/conn.h"

#include <arpa/inet.h>
#include <inttypes.h>
#include <string.h>

/* Uses the PRNG's first output as a hash of its seed. */
static hs_ix slot_of(const struct hs_net *n, const char *ip, bool bus)
{
    uint64_t halves[2] = {0}, hash = n->address_key;
    struct hs_prng mix;

    if (inet_pton(AF_INET6, ip, halves) != 1)
        inet_pton(AF_INET, ip, halves);
    for (size_t i = 0; i < 2; i++) {
        hs_prng_seed(&mix, hash ^ halves[i]);
        hash = hs_prng_next(&mix);
    }
    return (hs_ix)(hash % ADDRESS_SLOTS) + (bus ? ADDRESS_SLOTS : 0);
}

static bool is_loopback(const char *ip)
{
    return strncmp(ip, "127.", 4) == 0 || strcmp(ip, "::1") == 0;
}

static void tell(struct hs_reactor *r, const char *ip, bool bus, uint32_t max)
{
    char more[48];

    if (net_may_log(r, bus ? &r->links_limit : &r->clients_limit, more, sizeof(more)))
        hs_log_with(HS_LOG_WARNING, &(struct hs_log_field){"peer", ip}, 1,
                    "Refused a %s from %s: this address has %" PRIu32 " already, the limit that "
                    "%s sets.%s",
                    bus ? "cluster bus connection" : "client", ip, max,
                    bus ? "cluster-links-per-address" : "maxclients-per-address", more);
}

enum address_result address_admit(struct hs_reactor *r, int fd, bool bus, hs_ix *slot)
{
    char ip[HS_IP_LEN];
    uint16_t port;
    struct hs_net_share share = bus ? NET_TUNE(r, links_per_ip) : NET_TUNE(r, clients_per_ip);

    *slot = HS_NIL;
    conn_address(fd, true, ip, sizeof(ip), &port);
    if (ip[0] == '\0')
        return ADDRESS_GONE;
    if (is_loopback(ip) && !share.loopback)
        return ADDRESS_OK;
    hs_ix at = slot_of(r->net, ip, bus);
    if (atomic_fetch_add(&r->net->address_counts[at], 1) < share.max) {
        *slot = at;
        return ADDRESS_OK;
    }
    address_release(r->net, at);
    count_add(r->counts, bus ? COUNT_links_per_ip : COUNT_clients_per_ip, 1);
    if (bus)
        atomic_store_explicit(&r->net->links_limited_ms, r->now_ms, memory_order_relaxed);
    tell(r, ip, bus, share.max);
    return ADDRESS_FULL;
}

int64_t hs_net_links_limited_ms(const struct hs_net *n)
{
    return atomic_load_explicit(&n->links_limited_ms, memory_order_relaxed);
}

void address_release(struct hs_net *n, hs_ix slot)
{
    if (slot != HS_NIL)
        atomic_fetch_sub(&n->address_counts[slot], 1);
}
