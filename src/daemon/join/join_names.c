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
#include <sys/socket.h>

enum {
    FAMILIES = 2,
    SHARE_MS = 10000, /* a change of seeds restarts the 5 s after which a lone seed founds a list */
};

struct addresses {
    int err;                /* of getaddrinfo() */
    uint32_t n[FAMILIES];   /* IPv4 and IPv6 */
    char (*ips)[HS_IP_LEN]; /* in that order */
};

/* Shared with a detached thread, which may outlive the daemon's state. The last user frees it. */
struct lookup {
    atomic_int users_n;
    bool is_running; /* only for the join thread, like `latest` */
    char name[HS_HOST_LEN];
    struct addresses result, latest;
    uint64_t first_ix[FAMILIES]; /* where the share of each family starts */
};

static void release(struct lookup *l)
{
    if (l == NULL || atomic_fetch_sub(&l->users_n, 1) > 1)
        return;
    hs_free(l->result.ips);
    hs_free(l->latest.ips);
    hs_free(l);
}

static int compare(const void *a, const void *b)
{
    return strcmp(a, b);
}

static uint32_t put_family(const struct addrinfo *found, int family, char (*ips)[HS_IP_LEN])
{
    uint32_t n = 0;
    for (const struct addrinfo *a = found; a != NULL; a = a->ai_next)
        n += a->ai_family == family && getnameinfo(a->ai_addr, a->ai_addrlen, ips[n], HS_IP_LEN,
                                                   NULL, 0, NI_NUMERICHOST) == 0;
    /* A name server may rotate its answers, which must not look like a change. */
    qsort(ips, n, HS_IP_LEN, compare);
    return n;
}

static struct addresses addresses_of(const struct addrinfo *found)
{
    size_t n = 0;
    for (const struct addrinfo *a = found; a != NULL; a = a->ai_next)
        n++;
    struct addresses r = {.ips = hs_alloc(n * HS_IP_LEN)};
    if (r.ips == NULL)
        return (struct addresses){.err = EAI_MEMORY};
    r.n[0] = put_family(found, AF_INET, r.ips);
    r.n[1] = put_family(found, AF_INET6, r.ips + r.n[0]);
    return r;
}

static void *resolve(void *lookup)
{
    const struct addrinfo hints = {.ai_family = AF_UNSPEC, .ai_socktype = SOCK_STREAM};
    struct lookup *l = lookup;
    struct addrinfo *found = NULL;
    int err = getaddrinfo(l->name, NULL, &hints, &found);
    l->result = err == 0 ? addresses_of(found) : (struct addresses){.err = err};
    if (err == 0)
        freeaddrinfo(found);
    release(l);
    return NULL;
}

void join_names_look_up(struct join *j)
{
    for (uint32_t i = 0; i < j->d->conf.join_n; i++) {
        const char *name = j->d->conf.join[i].name;
        struct lookup *l = j->lookups[i];
        pthread_t thread;
        if (l == NULL && (l = j->lookups[i] = hs_reserve(sizeof(*l))) != NULL) {
            atomic_store(&l->users_n, 1);
            snprintf(l->name, sizeof(l->name), "%s", name);
            l->first_ix[0] = l->first_ix[1] = hs_prng_below(&j->prng, UINT32_MAX);
        }
        if (l == NULL || l->is_running)
            continue;
        l->is_running = true;
        atomic_fetch_add(&l->users_n, 1);
        if (!hs_wire_ip_valid(name) && pthread_create(&thread, NULL, resolve, l) == 0)
            pthread_detach(thread);
        else
            resolve(l);
    }
}

static void add_seed(struct join *j, const struct hs_conf_host *host, const char *ip, uint8_t group)
{
    HS_ASSERT(j->seeds_n < JOIN_SEEDS_MAX);
    struct seed *s = &j->seeds[j->seeds_n++];
    *s = (struct seed){.name = host->name, .port = host->port, .verdict = JOIN_SILENT};
    snprintf(s->ip, sizeof(s->ip), "%s", ip);
    s->group = group;
    s->cport = host->bus_port != 0 || host->port > UINT16_MAX - BUS_PORT_OFFSET
                   ? host->bus_port
                   : (uint16_t)(host->port + BUS_PORT_OFFSET);
}

static uint32_t addresses_n(const struct join *j, uint32_t group)
{
    const struct lookup *l = j->lookups[group / FAMILIES];
    return l != NULL ? l->latest.n[group % FAMILIES] : 0;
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
        struct lookup *l = j->lookups[group / FAMILIES];
        uint32_t n = addresses_n(j, group), family = group % FAMILIES;
        if (n == 0)
            continue;
        if (n > share)
            join_report(&j->reports, HS_LOG_NOTICE, l->name,
                        "join has over 128 addresses, so those of this name take turns");
        l->first_ix[family] += moves ? share : 0;
        uint64_t first_ix = n > share ? l->first_ix[family] : 0;
        char(*ips)[HS_IP_LEN] = l->latest.ips + family * l->latest.n[0];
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
        struct lookup *l = j->lookups[i];
        if (l != NULL && l->is_running && atomic_load(&l->users_n) == 1) {
            l->is_running = false;
            hs_free(l->latest.ips);
            l->latest = l->result;
            l->result.ips = NULL;
        }
        is_complete = is_complete && l != NULL && !l->is_running;
        if (l != NULL && l->latest.err != 0) {
            snprintf(text, sizeof(text), "cannot resolve the name: %s",
                     gai_strerror(l->latest.err));
            join_report(&j->reports, HS_LOG_WARNING, l->name, text);
        }
    }
    add_seeds(j);
    return is_complete;
}

void join_names_release(struct join *j)
{
    for (uint32_t i = 0; i < j->d->conf.join_n; i++)
        release(j->lookups[i]);
}
