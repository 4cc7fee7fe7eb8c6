/* join_address.c - collects what the kernel knows about this host, for the choice of a fleet
 * member's address (host.h), and passes that choice to the core. */
#include "join_int.h"

#include "hearsay/retry.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

enum {
    CHECK_MS = 5000, /* bounds the time to notice that an address has left the host, or is back */
    AWAIT_MS = 1000,
};

static uint32_t find_routes(const struct hs_seed *peers, uint32_t n, struct hs_host_route *routes)
{
    uint32_t routes_n = 0;
    for (uint32_t i = 0; i < n; i++) {
        memcpy(routes[routes_n].peer, peers[i].ip, HS_IP_LEN);
        routes_n += hs_address_towards(peers[i].ip, routes[routes_n].source);
    }
    return routes_n;
}

/* False after a passing failure. A sandbox that forbids netlink leaves the choice to the routes. */
static bool read_host(struct join *j)
{
    int err = -hs_host_read(&j->host);
    bool is_forbidden = err == EAFNOSUPPORT || err == EPROTONOSUPPORT || err == EPERM ||
                        err == EACCES || err == EOPNOTSUPP;
    if (is_forbidden)
        join_report(&j->reports, HS_LOG_NOTICE, "address",
                    "netlink sockets are forbidden, so this member cannot tell a floating address "
                    "from its host's own. With systemd, add AF_NETLINK to RestrictAddressFamilies");
    if (j->host.omitted_n > 0)
        join_report(&j->reports, HS_LOG_NOTICE, "address",
                    "only 1024 addresses of each family on this host are compared by age");
    if (err != 0 && !is_forbidden)
        hs_retry_note("read the addresses of this host", err);
    return err == 0 || is_forbidden;
}

static bool have_same_ips(const struct hs_seed *a, const struct hs_seed *b, size_t n)
{
    for (size_t i = 0; i < n; i++)
        if (strcmp(a[i].ip, b[i].ip) != 0)
            return false;
    return true;
}

/* New candidates alone go with an empty proposal. The owner has taken every command but the last,
 * so it has finished with the other list. */
static void update_core(struct join *j, const struct hs_host_facts *f,
                        const struct hs_host_choice *c)
{
    const char *ips[HS_HOST_CANDIDATES_MAX];
    struct hs_seed list[HS_HOST_CANDIDATES_MAX] = {0};
    struct hs_cmd cmd = {.type = HS_CMD_ADDRESS,
                         .address.source = c->source,
                         .address.is_proposal = c->action != HS_HOST_TAKE,
                         .address.candidates_n = hs_host_candidates(&j->addresses, f, ips)};
    for (uint32_t i = 0; i < cmd.address.candidates_n; i++)
        snprintf(list[i].ip, HS_IP_LEN, "%s", ips[i]);
    if (c->action != HS_HOST_KEEP) {
        memcpy(cmd.address.ip, c->ip, HS_IP_LEN);
        memcpy(cmd.address.routed_ip, c->routed, HS_IP_LEN);
    } else if (have_same_ips(list, j->d->candidate_lists[j->candidate_list_ix],
                             sizeof(list) / sizeof(list[0]))) {
        return;
    }
    j->candidate_list_ix ^= 1;
    cmd.address.candidates =
        memcpy(j->d->candidate_lists[j->candidate_list_ix], list, sizeof(list));
    join_order(j, &cmd);
}

int64_t join_address_review(struct join *j, const struct join_address *a)
{
    const struct daemon *d = j->d;
    const char *bound[sizeof(d->bound_ips) / sizeof(d->bound_ips[0])];
    struct hs_host_route seeds[JOIN_SEEDS_MAX], members[JOIN_PEERS_MAX];
    struct hs_host_facts f = {
        .now_ms = hs_clock().mono.ms,
        .host = &j->host,
        .bound = bound,
        .bind_source =
            hs_address_is_local(d->conf.bind_source_addr) ? d->conf.bind_source_addr : "",
        .seeds = seeds,
        .seeds_n = find_routes(a->seeds, j->seeds_n, seeds),
        .members = members,
        .members_n = find_routes(a->peers, a->peers_n, members),
        .has_new_seeds = a->has_new_seeds,
        .current = a->ip,
        .current_source = a->ip[0] != '\0' ? a->source : HS_ADDRESS_NONE,
        .has_current = hs_address_is_local(a->ip),
    };
    for (uint32_t i = 0; i < d->bound_n; i++)
        if (hs_address_is_wildcard(d->bound_ips[i]) || hs_address_is_local(d->bound_ips[i]))
            bound[f.bound_n++] = d->bound_ips[i];
    if (!read_host(j) && f.has_current)
        return AWAIT_MS;
    struct hs_host_choice c = hs_host_step(&j->addresses, &f);
    update_core(j, &f, &c);
    return j->addresses.awaited[0] != '\0' && !j->addresses.is_proposed ? AWAIT_MS : CHECK_MS;
}
