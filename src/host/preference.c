/* preference.c - ranks the addresses that a fleet member could announce. Pure.
 *
 * A specific address in `bind` comes first, and then the route towards the seeds. That route only
 * selects a network. The kernel's source address there may be temporary or floating, so the host's
 * oldest stable address in the network takes its place.
 *
 * Within that order, a network address beats loopback, and IPv4 beats IPv6. A temporary IPv6
 * address is never chosen.
 *
 * The member reads up to 1,024 addresses of each family through netlink, and remembers the age of 8
 * lost addresses. If a sandbox forbids netlink, the member takes the kernel's source address, which
 * may be a floating address.
 */
#include "host_int.h"

#include "hearsay/lookup.h"

#include <arpa/inet.h>
#include <stdio.h>
#include <string.h>

enum { IPV4_BITS = 32, IPV6_BITS = 128, IPV6_NETWORK_BITS = 64 };

static bool is_single(const struct hs_host_address *a)
{
    return a->prefix_n == (hs_lookup_is_ipv6(a->ip) ? IPV6_BITS : IPV4_BITS);
}

const struct hs_host_address *host_find(const struct hs_host_addresses *host, const char *ip)
{
    for (uint32_t i = 0; i < host->n; i++)
        if (strcmp(host->v[i].ip, ip) == 0)
            return &host->v[i];
    return NULL;
}

bool host_has_usable_address(const struct hs_host_facts *f)
{
    const struct hs_host_address *a = host_find(f->host, f->current);
    bool is_temporary = a != NULL && a->is_temporary && f->current_source != HS_ADDRESS_BOUND;
    return f->has_current && f->current_source != HS_ADDRESS_NONE &&
           !hs_wire_ip_is_loopback(f->current) && !is_temporary;
}

static bool shares_prefix(const char *a, const char *b, unsigned bits_n)
{
    uint8_t x[sizeof(struct in6_addr)], y[sizeof(x)];
    int family = hs_lookup_is_ipv6(a) ? AF_INET6 : AF_INET;
    if (inet_pton(family, a, x) != 1 || inet_pton(family, b, y) != 1)
        return false;
    unsigned whole_n = bits_n / 8, rest_n = bits_n % 8;
    return memcmp(x, y, whole_n) == 0 &&
           (rest_n == 0 || (x[whole_n] ^ y[whole_n]) >> (8 - rest_n) == 0);
}

/* DHCPv6 assigns single addresses, whose network is still their first 64 bits. A single address on
 * another interface may be a floating address, but also the end of a tunnel. */
static bool can_stand_for(const struct hs_host_address *a, const struct hs_host_address *other,
                          enum host_reach reach)
{
    if (a->interface != other->interface)
        return reach == HOST_ANY_INTERFACE && is_single(other) &&
               shares_prefix(a->ip, other->ip, a->prefix_n);
    bool is_assigned_alone = hs_lookup_is_ipv6(a->ip) && is_single(a);
    return shares_prefix(a->ip, other->ip, is_assigned_alone ? IPV6_NETWORK_BITS : a->prefix_n);
}

/* A lower number is better. */
static uint64_t seniority(const struct hs_host_memory *m, const struct hs_host_address *a)
{
    uint32_t created_cs = a->created_cs, used_ix = 0;
    while (used_ix < m->used_n && strcmp(m->used[used_ix].ip, a->ip) != 0)
        used_ix++;
    if (used_ix < m->used_n && m->used[used_ix].created_cs < created_cs)
        created_cs = m->used[used_ix].created_cs;
    return (uint64_t)a->is_deprecated << 48 | (uint64_t)created_cs << 8 | used_ix;
}

const char *host_stable(const struct hs_host_memory *m, const struct hs_host_addresses *host,
                        const char *ip, enum host_reach reach)
{
    const struct hs_host_address *given = host_find(host, ip), *best = NULL;
    if (given == NULL)
        return ip;
    for (const struct hs_host_address *a = host->v; a < host->v + host->n; a++)
        if (!a->is_temporary && can_stand_for(a, given, reach) &&
            (best == NULL || seniority(m, a) < seniority(m, best)))
            best = a;
    return best != NULL ? best->ip : "";
}

static bool is_bound(const struct hs_host_facts *f, const char *ip, bool by_wildcard)
{
    for (uint32_t i = 0; i < f->bound_n; i++)
        if (by_wildcard ? hs_address_is_wildcard(f->bound[i]) &&
                              hs_lookup_is_ipv6(f->bound[i]) == hs_lookup_is_ipv6(ip)
                        : strcmp(f->bound[i], ip) == 0)
            return true;
    return false;
}

/* A single address that is newer than the member's address may be a floating address. */
static bool may_fall_back_to(const struct hs_host_memory *m, const struct hs_host_facts *f,
                             const struct hs_host_address *a, const struct hs_host_address *own)
{
    bool may_float = is_single(a) && own != NULL && seniority(m, a) > seniority(m, own);
    return !a->is_temporary && !may_float && is_bound(f, a->ip, true);
}

uint32_t hs_host_candidates(const struct hs_host_memory *m, const struct hs_host_facts *f,
                            const char *ips[HS_HOST_CANDIDATES_MAX])
{
    const struct hs_host_address *chosen[HS_HOST_CANDIDATES_MAX];
    const struct hs_host_address *own = host_find(f->host, f->current);
    uint32_t n = 0;
    for (; n < HS_HOST_CANDIDATES_MAX; n++) {
        const struct hs_host_address *best = NULL;
        for (const struct hs_host_address *a = f->host->v; a < f->host->v + f->host->n; a++) {
            bool is_better = (best == NULL || seniority(m, a) < seniority(m, best)) &&
                             may_fall_back_to(m, f, a, own);
            for (uint32_t i = 0; i < n && is_better; i++)
                is_better = !can_stand_for(chosen[i], a, HOST_ANY_INTERFACE);
            best = is_better ? a : best;
        }
        if (best == NULL)
            break;
        chosen[n] = best;
        ips[n] = best->ip;
    }
    return n;
}

struct candidate {
    const char *ip, *routed;
    enum hs_address_source source;
    bool is_source; /* of connections, by bind-source-addr or by a route */
    bool is_virtual;
};

/* 0 for an address that other hosts cannot use. */
static int rank(const struct candidate *c)
{
    if (hs_address_is_wildcard(c->ip) || !hs_wire_ip_valid(c->ip) ||
        strncmp(c->ip, "fe80:", 5) == 0)
        return 0;
    return 1 + 16 * !hs_wire_ip_is_loopback(c->ip) + 8 * (c->source == HS_ADDRESS_BOUND) +
           4 * !c->is_virtual + 2 * !hs_lookup_is_ipv6(c->ip) + c->is_source;
}

/* Among equals, the first address wins. */
static void consider(struct candidate *best, struct candidate c)
{
    if (rank(&c) > rank(best))
        *best = c;
}

/* Only a proposal, which needs a proof, may be on another interface than the route's source. A
 * route to this host itself shows no interface. */
static struct candidate by_route(const struct hs_host_memory *m, const struct hs_host_facts *f,
                                 const struct hs_host_route *r)
{
    if (is_bound(f, r->source, false))
        return (struct candidate){r->source, "", HS_ADDRESS_BOUND, true, false};
    if (!is_bound(f, r->source, true))
        return (struct candidate){"", "", HS_ADDRESS_NONE, false, false};
    const char *near = host_stable(m, f->host, r->source, HOST_SAME_INTERFACE);
    const char *ip = host_has_usable_address(f) || strcmp(r->source, r->peer) == 0
                         ? host_stable(m, f->host, r->source, HOST_ANY_INTERFACE)
                         : near;
    const struct hs_host_address *a = host_find(f->host, ip);
    bool is_virtual = strcmp(ip, r->peer) == 0 && a != NULL && is_single(a);
    bool stands_in = strcmp(ip, r->source) != 0 && strcmp(ip, near) == 0;
    return (struct candidate){ip, stands_in ? r->source : "", HS_ADDRESS_ROUTED, true, is_virtual};
}

struct hs_host_choice host_prefer(const struct hs_host_memory *m, const struct hs_host_facts *f,
                                  const struct hs_host_route *routes, uint32_t routes_n,
                                  bool *is_virtual)
{
    struct candidate best = {"", "", HS_ADDRESS_NONE, false, false};
    if (is_bound(f, f->bind_source, false) || is_bound(f, f->bind_source, true))
        consider(&best, (struct candidate){f->bind_source, "", HS_ADDRESS_BOUND, true, false});
    for (uint32_t i = 0; i < routes_n; i++)
        consider(&best, by_route(m, f, &routes[i]));
    for (uint32_t i = 0; i < f->bound_n; i++)
        consider(&best, (struct candidate){f->bound[i], "", HS_ADDRESS_BOUND, false, false});
    struct hs_host_choice choice = {.source = best.source};
    snprintf(choice.ip, HS_IP_LEN, "%s", best.ip);
    snprintf(choice.routed, HS_IP_LEN, "%s", best.routed);
    *is_virtual = best.is_virtual;
    return choice;
}
