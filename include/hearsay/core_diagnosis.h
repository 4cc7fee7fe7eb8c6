/* core_diagnosis.h - questions that only explain faults. No answer affects the protocol.
 * The rules of core.h for threads, errors and memory apply. An ID is valid until the next step.
 */
#ifndef HEARSAY_CORE_DIAGNOSIS_H
#define HEARSAY_CORE_DIAGNOSIS_H

#include "hearsay/core.h"

/* The peer's address for an HS_EV_LINK_DOWN or HS_EV_DIAL_FAILED that the core has not seen yet.
 * All zeros if unknown. */
struct hs_seed hs_core_peer_of(const struct hs_core *c, const struct hs_event *ev);

uint32_t hs_core_links_max(const struct hs_core *c);
/* Writes the link with this index, its direction and its addresses. False unless the link is up. */
bool hs_core_link_at(const struct hs_core *c, uint32_t ix, struct hs_link *link,
                     struct hs_link_up *ends);

/* The peer whose subtree is furthest behind with this node's messages, or NULL. Sets *is_relay if
 * the peer itself is ahead of that position. */
const struct hs_node_id *hs_core_slowest_peer(const struct hs_core *c, bool *is_relay);

/* A peer that has not confirmed messages which this node has had for `ms`, or NULL. */
const struct hs_node_id *hs_core_lagging_peer(const struct hs_core *c, int64_t ms);

enum { HS_RECEIVERS_MAX = 16 };

struct hs_receiver {
    const struct hs_node_id *id;
    struct hs_link link;
};

/* Lists the peers with unconfirmed messages, while any stream is active. Returns their number. */
uint32_t hs_core_receivers(const struct hs_core *c, struct hs_receiver out[HS_RECEIVERS_MAX]);

/* Whether a member has agreed to connect since the last HS_CMD_TEST_PORT. */
bool hs_core_port_is_tested(const struct hs_core *c);

#endif
