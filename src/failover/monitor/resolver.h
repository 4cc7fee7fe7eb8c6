/* resolver.h - a cache of host names that never waits for DNS.
 *
 * Asking for a name returns what is cached, and schedules a lookup if that is old. A failed lookup
 * keeps the old addresses, so a DNS outage does not disconnect the monitor.
 */
#ifndef HEARSAY_MONITOR_RESOLVER_H
#define HEARSAY_MONITOR_RESOLVER_H

#include "hearsay/conf.h"
#include "hearsay/lookup.h"

enum {
    RESOLVER_LOOKUPS_MAX = 8,  /* at one time; further names wait */
    RESOLVER_FRESH_MS = 30000, /* for a name whose server answers */
    RESOLVER_URGENT_MS = 1000, /* for a name whose server does not */
};

struct addresses {
    /* All addresses. The families alternate, IPv4 first, and ips[0] stays while it is valid. */
    char (*ips)[HS_IP_LEN];
    char numeric[HS_IP_LEN]; /* what `ips` points to if the host is no name */
    uint32_t n;
    int error; /* of the last lookup, for gai_strerror(); 0 for none */
};

struct resolver {
    struct name **names; /* sorted */
    uint32_t names_n, names_max;
    uint32_t wanted_n, cursor;
    struct lookup {
        struct hs_lookup *running; /* or NULL */
        struct name *name;
    } lookups[RESOLVER_LOOKUPS_MAX];
    hs_mono swept_at;
};

bool resolver_init(struct resolver *r, uint32_t names_max);
void resolver_fini(struct resolver *r);
/* Gives a numeric address, or what is known of a name: nothing at first, or if the cache is full.
 * The addresses are valid until the next resolver_step(). */
void resolver_get(struct resolver *r, const char *host, int64_t max_age_ms, hs_mono now,
                  struct addresses *out);
/* Collects finished lookups and starts new ones. True if an answer changed. */
bool resolver_step(struct resolver *r, hs_mono now);
/* Whether resolver_step() has work to wait for. */
bool resolver_is_busy(const struct resolver *r);

#endif
