/* host.h - the addresses of this host, and the one among them that a fleet member announces.
 *
 * Only hs_host_read() does I/O. The other functions are pure.
 *
 * Threads: the caller owns every struct, and nothing is allocated.
 */
#ifndef HEARSAY_HOST_H
#define HEARSAY_HOST_H

#include "hearsay/topo.h"

enum {
    HS_HOST_ADDRESSES_MAX =
        1024,                   /* per family; further addresses are used as the routes give them */
    HS_HOST_USED_MAX = 8,       /* remembered addresses; the newest makes room */
    HS_HOST_CANDIDATES_MAX = 8, /* networks; a member does not fall back to a newer network */
    HS_HOST_STEADY_MS = 10000,  /* a better address must last this long before it is proposed */
};

struct hs_host_address {
    char ip[HS_IP_LEN];
    uint8_t prefix_n; /* bits */
    bool is_temporary, is_deprecated;
    uint32_t interface;
    uint32_t created_cs; /* hundredths of a second since the host's start */
};

/* Of two addresses with the same creation time, the older comes first. */
struct hs_host_addresses {
    uint32_t n, ipv6_n, omitted_n;
    struct hs_host_address v[2 * HS_HOST_ADDRESSES_MAX];
};

/* Asks the kernel for the usable addresses that other hosts may reach. Returns 0, or a negative
 * errno with an empty list. */
int hs_host_read(struct hs_host_addresses *out);

/* What the member knows about its earlier addresses. Starts as zeros. */
struct hs_host_memory {
    struct hs_host_used {
        char ip[HS_IP_LEN];
        uint32_t created_cs; /* when first used, so an address that returns keeps its age */
    } used[HS_HOST_USED_MAX];
    uint32_t used_n;
    char preferred[HS_IP_LEN]; /* at the last step */
    char ignored[HS_IP_LEN];   /* preferred only because the seeds have changed */
    char awaited[HS_IP_LEN];   /* a better address, which is proposed once it is steady */
    uint32_t awaited_created_cs;
    int64_t awaited_at;
    bool is_proposed; /* at the last step */
};

/* The source address that the routing table gives for a peer. */
struct hs_host_route {
    char peer[HS_IP_LEN], source[HS_IP_LEN];
};

struct hs_host_facts {
    int64_t now_ms;
    const struct hs_host_addresses *host; /* empty if the kernel cannot be asked */
    const char *const *bound; /* the wildcards in `bind`, and its addresses that the host has */
    uint32_t bound_n;
    const char *bind_source; /* bind-source-addr if the host has it, or "" */
    const struct hs_host_route *seeds, *members;
    uint32_t seeds_n, members_n;
    bool has_new_seeds;  /* since the last step */
    const char *current; /* the member's address, or "" */
    enum hs_address_source current_source;
    bool has_current; /* the host has that address */
};

enum hs_host_action {
    HS_HOST_KEEP,
    HS_HOST_TAKE,    /* the member lacks a usable address; `ip` is empty if the host has none */
    HS_HOST_PROPOSE, /* the member's address still works, but `ip` is better; "" withdraws that */
};

struct hs_host_choice {
    enum hs_host_action action;
    enum hs_address_source source;
    char ip[HS_IP_LEN];
    char routed[HS_IP_LEN]; /* the address from which connections start instead of `ip`, if any */
};

/* Call every few seconds, and more often while an awaited address is not proposed yet. */
struct hs_host_choice hs_host_step(struct hs_host_memory *m, const struct hs_host_facts *f);
/* The addresses to which a member may fall back if nobody reaches its choice: the oldest stable
 * address of each network, oldest first. Returns their number. They point into f->host. */
uint32_t hs_host_candidates(const struct hs_host_memory *m, const struct hs_host_facts *f,
                            const char *ips[HS_HOST_CANDIDATES_MAX]);

#endif
