/* lookup.h - resolves a host name, directly or in a job (job.h). Each caller keeps its own cache.
 *
 * Threads: a look-up belongs to the thread that began it.
 * Memory:  the receiver of a struct hs_addresses frees `ips` with hs_free().
 */
#ifndef HEARSAY_LOOKUP_H
#define HEARSAY_LOOKUP_H

#include "hearsay/base.h"

#include <string.h>

enum { HS_LOOKUP_IP_LEN = 46 }; /* INET6_ADDRSTRLEN */

struct hs_addresses {
    int error; /* 0, or a code for gai_strerror() */
    uint32_t n;
    char (*ips)[HS_LOOKUP_IP_LEN]; /* all numeric addresses, in the resolver's order */
};

static inline bool hs_lookup_is_ipv6(const char *ip)
{
    return strchr(ip, ':') != NULL;
}

/* Blocks, unless the name is a numeric address. */
struct hs_addresses hs_lookup_now(const char *name);

struct hs_lookup;

/* Copies the name. Returns NULL without memory or a thread. */
struct hs_lookup *hs_lookup_begin(const char *name);
/* True once, when the look-up has ended: *out is set, and *l becomes NULL. *l may be NULL. */
bool hs_lookup_collect(struct hs_lookup **l, struct hs_addresses *out);
/* Abandons a look-up without waiting. NULL is allowed. */
void hs_lookup_release(struct hs_lookup *l);

#endif
