/* tree.h - the broadcast trees around the target (docs/internals/broadcast.md).
 *
 * Each stream reaches the target through one relay, which is the target's parent. Every other
 * neighbour is the target's child, so the target is as busy as a member can be in a real tree. The
 * sections below are in call order.
 */
#ifndef HEARSAY_BENCH_TREE_H
#define HEARSAY_BENCH_TREE_H

#include "fleet.h"
#include "subscribers/inbox.h"

enum { /* the limits of a real member */
       TREE_PEERS = 16,
       TREE_FRAME_BYTES = 16 << 10,
       ANNOUNCED_BYTES = 4096, /* of a stream, after which a peer gets the position */
       STREAM_IDLE_MS = 5000,
};

enum { RUN_MESSAGES = 1024 };

#define TREE_CHANNEL "bench"

enum child_state {
    CHILD_UNAWARE, /* the member has become a neighbour after the stream's first message */
    CHILD_DETACHED,
    CHILD_ATTACHED,
};

/* A peer's part in one stream. Only unannounced_bytes applies to the stream's relay. */
struct edge {
    enum child_state state;
    bool has_asked;
    uint32_t path;
    uint32_t unannounced_bytes;
    struct receipt receipt;
};

/* A neighbour of the target. A relay stays a peer while it has no link. */
struct tree_peer {
    struct edge *edges; /* by stream; NULL: the entry is free */
    uint32_t place, process;
    struct link *link; /* on which the peer sends, or NULL */
    bool has_paths;    /* the target has sent a tree frame */
    bool owes_reset, owes_digest, is_urgent;
    uint32_t in_flight, received;       /* bytes of runs that are not acknowledged yet */
    struct hs_ask_id target_streams[2]; /* the next message and the next count of the target */
    uint32_t frame_len;
    uint8_t frame[TREE_FRAME_BYTES]; /* the pending announcements */
};

struct tree {
    struct streams streams;
    struct tree_peer peers[TREE_PEERS]; /* the relays come first */
    uint32_t busy_from, busy_end;       /* the streams that may have messages under way */
    bool is_publishing;
    uint64_t planned_n; /* of the plan, at the last tick */
    int64_t routine_ns; /* when the routine announcements are due */
    uint64_t lost_n;    /* deliveries, without those that present peers still miss */
    uint64_t out_of_order_n;
    struct hs_publish batch[RUN_MESSAGES];
};

static inline bool is_relay_of(const struct fleet *f, const struct tree_peer *p, uint32_t ix)
{
    return p == &f->tree->peers[ix % f->relays_n];
}

/* Whether the peer's process has ended. The target may not know yet. */
static inline bool peer_is_down(const struct fleet *f, const struct tree_peer *p)
{
    const struct member *m = &f->roster.members[p->place];

    return m->fate != FATE_ALIVE || m->process != p->process;
}

/* A message starts with its number, or with an inbox_stamp if the target has subscribers. */
static inline size_t stamp_len(const struct fleet *f)
{
    return f->audience != NULL ? sizeof(struct inbox_stamp)
                               : (size_t)hs_min(f->o->payload_len, sizeof(uint64_t));
}

/* ---- tree_frames.c ---- */

/* Sends the pending announcements, and acknowledges the received runs. */
void peer_flush(struct fleet *f, struct tree_peer *p);
void peer_put(struct fleet *f, struct tree_peer *p, struct hs_announcement *a);
/* Queues a full announcement, of which the caller has set `next`, `path`, `flags` and the report.
 */
void peer_announce(struct fleet *f, struct tree_peer *p, uint32_t ix, struct hs_announcement a);
void peer_announce_digest(struct fleet *f, struct tree_peer *p);

/* ---- tree_parents.c: the publishers and their relays ---- */

void parent_announce(struct fleet *f, uint32_t ix, uint8_t flags);
void parent_read(struct fleet *f, uint32_t ix, const struct hs_announcement *a);
/* Publishes up to due_n messages, as far as the send window allows, and sends what is unsent.
 * Returns whether all is sent. */
bool parent_publish(struct fleet *f, uint32_t ix, uint64_t due_n);

/* ---- tree_children.c ---- */

void child_announce(struct fleet *f, struct tree_peer *p, uint32_t ix);
void child_read(struct fleet *f, struct tree_peer *p, uint32_t ix, const struct hs_announcement *a);
void child_read_run(struct fleet *f, struct tree_peer *p, const struct hs_view *v);

/* ---- tree_asks.c: the target's own stream ---- */

void asks_read_announcement(struct fleet *f, struct tree_peer *p, const struct hs_announcement *a);
void asks_read_run(struct fleet *f, struct tree_peer *p, const struct hs_view *v);

#endif
