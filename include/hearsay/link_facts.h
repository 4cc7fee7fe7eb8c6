/* link_facts.h - what the kernel knows about the bus links to each peer.
 *
 * The table holds each link's descriptor. A reader queries the kernel itself, so links cost almost
 * nothing while nobody looks.
 *
 * Threads: a link's reactor registers the link, the owner records errors, and any thread reads.
 *          Nothing blocks. Each function accepts a NULL table, which knows nothing.
 * Bounds:  errors share HS_LINK_ERRORS_MAX places, chosen by address. The newer error stays.
 */
#ifndef HEARSAY_LINK_FACTS_H
#define HEARSAY_LINK_FACTS_H

#include "hearsay/base.h"
#include "hearsay/dial.h"
#include "hearsay/topo.h"

enum { HS_LINK_ERRORS_MAX = 8192 };

struct hs_links;

/* The inbound and the outbound link of one peer, together. */
struct hs_link_facts {
    bool is_open;     /* if not, only the error is set */
    bool is_draining; /* the outbound link has a backlog, and the peer's host acknowledges it */
    uint32_t rtt_us;  /* the higher one */
    uint64_t segments_n,
        repeats_n; /* sent and retransmitted, in about the last minute of traffic */
    uint64_t unsent_bytes;
    char congestion_control[16]; /* of the busier link */
    const char *error;           /* static; ended the last failed link or attempt. NULL for none */
    int64_t error_age_ms;        /* in whole seconds */
};

/* NULL if out of memory. */
struct hs_links *hs_links_create(uint32_t links_max);
void hs_links_destroy(struct hs_links *t);

void hs_links_open(struct hs_links *t, uint32_t ix, uint32_t gen, int fd);
/* Call before the descriptor is closed. */
void hs_links_close(struct hs_links *t, uint32_t ix);
/* Call before the link's first send in each period. The two newest periods count as recent, so a
 * loss is forgotten within a minute, even if the link then only carries pings. */
enum { HS_LINK_PERIOD_MS = 25000 };
void hs_links_begin_period(struct hs_links *t, uint32_t ix);
/* Records HS_IN_DIAL_FAILED, or HS_IN_DOWN as HS_DIAL_ERROR. An orderly end is ignored. */
void hs_links_fail(struct hs_links *t, const char *ip, uint16_t cport, enum hs_dial_outcome outcome,
                   int err);
/* A static text for people. */
const char *hs_links_error_text(enum hs_dial_outcome outcome, int err);

/* `peer` must be a node of this node's own cluster. Costs two system calls for each open link. */
struct hs_link_facts hs_links_read(const struct hs_links *t, const struct hs_topo_node *peer);
/* How long written bytes have recently waited for their acknowledgement, at least. Only the owner
 * may call this, and its calls are the samples. */
int64_t hs_links_delay_ms(struct hs_links *t, struct hs_topo_link id);
/* Like hs_topo_one_way(), but a link that is merely slow works. */
enum hs_one_way hs_links_one_way(const struct hs_links *t, const struct hs_topo_node *peer,
                                 int64_t now_ms, int64_t timeout_ms);

/* From 0 to 1. */
static inline double hs_link_retransmitted(const struct hs_link_facts *f)
{
    return f->repeats_n < f->segments_n ? (double)f->repeats_n / (double)f->segments_n
                                        : f->repeats_n > 0;
}

#endif
