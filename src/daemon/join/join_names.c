/* join_names.c - resolves the names in `join`, each on a thread of its own.
 *
 * A name server that does not answer therefore delays neither another seed nor the exit.
 *
 * A round has room for JOIN_SEEDS_MAX addresses. Beyond that, the families of all names get equal
 * shares, and each share moves on through its addresses. No dead name, family or host can then hide
 * a working seed.
 */
#include "join_int.h"

#include <netdb.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum {
    FAMILIES = 2,
    SHARE_MS = 10000, /* a change of seeds restarts the 5 s after which a lone seed founds a list */
};

static int compare(const void *a, const void *b)
{
    int order = hs_lookup_is_ipv6(a) - hs_lookup_is_ipv6(b);
    return order != 0 ? order : strcmp(a, b);
}

static void adopt(struct join *j, struct join_name *l, struct hs_addresses found)
{
    /* A name server may rotate its answers, which must not look like a change. */
    if (found.n > 0)
        qsort(found.ips, found.n, sizeof(*found.ips), compare);
    hs_free(l->latest.ips);
    l->latest = found;
    for (l->ipv4_n = 0; l->ipv4_n < found.n && !hs_lookup_is_ipv6(found.ips[l->ipv4_n]);)
        l->ipv4_n++;
    if (!l->has_answer)
        l->first_ix[0] = l->first_ix[1] = hs_prng_below(&j->prng, UINT32_MAX);
    l->has_answer = true;
}

void join_names_look_up(struct join *j)
{
    for (uint32_t i = 0; i < j->d->conf.join_n; i++) {
        const char *name = j->d->conf.join[i].name;
        struct join_name *l = &j->names[i];
        if (l->lookup == NULL &&
            (hs_wire_ip_valid(name) || (l->lookup = hs_lookup_begin(name)) == NULL))
            adopt(j, l, hs_lookup_now(name));
    }
}

static void add_seed(struct join *j, const struct hs_conf_host *host, const char *ip, uint8_t group)
{
    HS_ASSERT(j->seeds_n < JOIN_SEEDS_MAX);
    struct seed *s = &j->seeds[j->seeds_n++];
    *s = (struct seed){.name = host->name, .port = host->port, .verdict = JOIN_SILENT};
    snprintf(s->ip, sizeof(s->ip), "%s", ip);
    s->group = group;
    s->cport = host->bus_port != 0 || host->port > UINT16_MAX - HS_BUS_PORT_OFFSET
                   ? host->bus_port
                   : (uint16_t)(host->port + HS_BUS_PORT_OFFSET);
}

static uint32_t addresses_n(const struct join *j, uint32_t group)
{
    const struct join_name *l = &j->names[group / FAMILIES];
    return group % FAMILIES == 0 ? l->ipv4_n : l->latest.n - l->ipv4_n;
}

/* The most addresses that every group can contribute. */
static uint32_t largest_share(const struct join *j)
{
    for (uint32_t share = JOIN_SEEDS_MAX;; share--) {
        int64_t total = 0;
        for (uint32_t group = 0; group < j->d->conf.join_n * FAMILIES; group++)
            total += hs_min(addresses_n(j, group), share);
        if (total <= JOIN_SEEDS_MAX)
            return share;
    }
}

static void add_seeds(struct join *j)
{
    uint32_t share = largest_share(j);
    int64_t now = hs_clock().mono.ms;
    bool moves = now >= j->shares_move_at;
    uint8_t groups_n = 0;
    j->seeds_n = 0;
    j->shares_move_at = moves ? now + SHARE_MS : j->shares_move_at;
    for (uint32_t group = 0; group < j->d->conf.join_n * FAMILIES; group++) {
        struct join_name *l = &j->names[group / FAMILIES];
        uint32_t n = addresses_n(j, group), family = group % FAMILIES;
        if (n == 0)
            continue;
        if (n > share)
            join_report(&j->reports, HS_LOG_NOTICE, j->d->conf.join[group / FAMILIES].name,
                        "join has over 128 addresses, so those of this name take turns");
        l->first_ix[family] += moves ? share : 0;
        uint64_t first_ix = n > share ? l->first_ix[family] : 0;
        char(*ips)[HS_IP_LEN] = l->latest.ips + (size_t)family * l->ipv4_n;
        for (uint32_t k = 0; k < n && k < share; k++)
            add_seed(j, &j->d->conf.join[group / FAMILIES], ips[(first_ix + k) % n], groups_n);
        groups_n++;
    }
}

bool join_names_collect(struct join *j)
{
    char text[JOIN_WHY_LEN];
    bool is_complete = true;
    j->reports.warning[0] = '\0';
    for (uint32_t i = 0; i < j->d->conf.join_n; i++) {
        struct join_name *l = &j->names[i];
        struct hs_addresses found;
        if (hs_lookup_collect(&l->lookup, &found))
            adopt(j, l, found);
        is_complete = is_complete && l->has_answer && l->lookup == NULL;
        if (l->latest.error != 0) {
            snprintf(text, sizeof(text), "cannot resolve the name: %s",
                     gai_strerror(l->latest.error));
            join_report(&j->reports, HS_LOG_WARNING, j->d->conf.join[i].name, text);
        }
    }
    add_seeds(j);
    return is_complete;
}

void join_names_release(struct join *j)
{
    for (uint32_t i = 0; i < j->d->conf.join_n; i++) {
        hs_lookup_release(j->names[i].lookup);
        hs_free(j->names[i].latest.ips);
    }
}
