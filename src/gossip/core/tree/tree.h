/* tree.h - the state of the broadcast trees, and what their files offer each other.
 *
 * docs/internals/mesh.md has the design. A position is the number of the next message that a node
 * needs. A peer is a neighbour that takes part in the trees. Sets of peers are bit masks.
 */
#ifndef HEARSAY_CORE_TREE_H
#define HEARSAY_CORE_TREE_H

#include "core_int.h"

enum {
    PEERS_MAX = 16, /* a settled node has about six neighbours */
    NO_PEER = PEERS_MAX,
    MARKS = 4,                    /* in a publisher's window */
    BLOCK_BYTES = HS_FRAME_FLOOR, /* the longest run fits */
    BLOCK_RUNS = 2048,
    BLOCKS_MAX = 64,
    RETENTION_MS = 60000,     /* an older message is no longer worth delivering */
    REPAIR_MS = 200,          /* far above the time that a run needs to cross the cluster */
    SLACK_MAX_MS = 2000,      /* later timers mean a stall, which is over */
    ACK_BYTES = 256 * 1024,   /* of runs, after which a peer acknowledges */
    LINK_BYTES = 1024 * 1024, /* of unacknowledged runs, at which a link takes no more */
};

/* What we know about one peer in one stream. */
struct edge {
    uint64_t oldest, next;       /* it holds the messages from oldest up to, but not, next */
    uint64_t sent;               /* of a child: its position once our runs have arrived */
    uint64_t lows[HS_TREE_LOWS]; /* of a child: its last report */
    int64_t moved_at;            /* mono ms since when it is behind without progress */
};

/* The wait for announced messages (tree_parent.c). */
struct gap {
    uint64_t target; /* the announced position; the wait is over at or above it */
    int64_t since;   /* mono ms */
    uint8_t tries;   /* parents asked since we last kept up */
};

struct stream {
    uint64_t key, incarnation;
    uint64_t oldest, next;           /* as in struct edge, for this node */
    uint64_t highest;                /* position that a peer has announced */
    uint64_t runs_from, runs_end;    /* its runs have sequence numbers in this range */
    uint64_t marks[MARKS];           /* positions that end a part of the window, newest first */
    uint64_t reported[HS_TREE_LOWS]; /* to the parent */
    int64_t born_at, active_at;      /* mono ms of the first message, and of the last change */
    struct gap gap;
    uint32_t children;
    uint32_t served; /* peers that have a parent or an offer, so their announcements can wait */
    uint32_t chain;  /* the next stream in its hash bucket, plus 1 */
    uint8_t parent;
    bool asks_resend; /* in the next announcement to the parent */
    bool may_skip;    /* a gap before the parent's next run is a loss */
    struct edge edges[PEERS_MAX];
};

/* A frame in the repair buffer. */
struct stored_run {
    uint64_t end;      /* the position after it */
    uint64_t previous; /* the stream's runs_end before this run */
    uint32_t off, len; /* in tree.bytes */
    uint16_t stream, messages_n;
    uint32_t at; /* mono ms, truncated; at most RETENTION_MS before its block's last run */
};

struct block {
    uint64_t runs_end;
    int64_t opened_at; /* mono ms */
    uint32_t place;    /* in tree.bytes, in blocks */
    uint32_t used, runs_n;
};

struct tree_peer {
    struct hs_link link;
    uint64_t cursor;    /* the next run to consider for it */
    uint64_t waits_at;  /* tree.stored when in_flight reached ACK_BYTES */
    int64_t moved_at;   /* mono ms when in_flight last changed */
    uint32_t in_flight; /* bytes of runs that it has not acknowledged */
    uint32_t received;  /* bytes of runs that we have not acknowledged */
    uint16_t node;
    bool owes_reset;
};

struct tree {
    uint32_t open;     /* peers */
    uint32_t urgent;   /* peers that get a tree frame at the end of this step */
    uint32_t owed;     /* peers that are owed an announcement */
    uint32_t backlog;  /* peers that may have runs to get, and room for them */
    uint32_t turn;     /* the peer that got the last periodic announcement */
    bool has_ignored;  /* a frame of a neighbour that was no peer */
    int64_t tick_at;   /* mono ms; 0 while nothing is pending */
    int64_t joined_at; /* mono ms since when this node is owed every new stream */
    struct tree_peer peers[PEERS_MAX];

    uint32_t own;             /* the index of our stream, plus 1 */
    uint64_t incarnation_min; /* above all that earlier processes with our ID have used */
    bool is_own_shared;       /* another node may have a message of our stream */
    uint32_t unmarked;        /* bytes published since the last mark */
    uint32_t active_n;        /* streams with a message in the last second */

    uint32_t streams_n;
    uint64_t runs_from, runs_end; /* sequence numbers in the repair buffer */
    uint64_t stored;              /* bytes, ever */
    uint64_t places;              /* a bit for each block in use */
    uint32_t blocks_n;
    struct block blocks[BLOCKS_MAX]; /* oldest first */

    /* Set once. */
    uint32_t blocks_max, streams_max;
    uint32_t *buckets; /* streams_max of them: a stream's index plus 1 */
    uint32_t *owes;    /* by stream: the peers that are owed its announcement */
    struct stream *streams;
    struct stored_run *runs; /* a ring */
    uint8_t *bytes;
};

static inline uint32_t peer_bit(uint32_t peer)
{
    return 1U << peer;
}

/* Removes the first peer from a set that is not empty, and returns it. */
static inline uint32_t peers_pop(uint32_t *set)
{
    uint32_t peer = (uint32_t)__builtin_ctz(*set);

    *set &= *set - 1;
    return peer;
}

/* What a starved machine adds to a period. Round trips do not count, or a slow relay would make its
 * neighbours patient with it. */
static inline int64_t tree_slack_ms(const struct hs_core *c)
{
    return sooner(4 * c->mesh.late_ms, SLACK_MAX_MS);
}

static inline struct stream *own_stream(const struct tree *t)
{
    return t->own == 0 ? NULL : &t->streams[t->own - 1];
}

static inline struct stored_run *run_at(const struct tree *t, uint64_t seq)
{
    return &t->runs[seq & ((uint64_t)t->blocks_max * BLOCK_RUNS - 1)];
}

/* NULL if a newer stream has taken its place. */
static inline struct stream *stream_of_run(const struct tree *t, uint64_t seq)
{
    struct stream *s = &t->streams[run_at(t, seq)->stream];

    return seq >= s->runs_from ? s : NULL;
}

/* tree_buffer.c */
uint8_t *tree_buffer_append(struct hs_core *c, struct stream *s, uint32_t len, uint64_t end,
                            uint16_t messages_n);
void tree_buffer_expire(struct hs_core *c);
uint64_t tree_buffer_find(const struct tree *t, const struct stream *s, uint64_t position);

/* tree_streams.c */
struct stream *tree_stream_find(const struct tree *t, uint64_t key);
struct stream *tree_stream_start(struct hs_core *c, uint64_t key, uint64_t incarnation);
void tree_stream_skip(struct hs_core *c, struct stream *s, uint64_t position);
void tree_stream_advance(struct hs_core *c, struct stream *s, uint64_t position);
void tree_owe(struct hs_core *c, const struct stream *s, uint32_t peers);
void tree_owe_now(struct hs_core *c, const struct stream *s, uint32_t peers);
void tree_schedule(struct hs_core *c);

/* tree_parent.c */
void tree_parent_drop(struct hs_core *c, struct stream *s);
void tree_parent_offered(struct hs_core *c, struct stream *s, uint32_t peer);
bool tree_parent_review(struct hs_core *c, struct stream *s);

/* tree_peers.c */
uint32_t tree_peer_of(const struct tree *t, uint16_t node);
void tree_peer_reset(struct hs_core *c, uint32_t peer);

/* tree_pace.c */
void tree_pace_lows(const struct hs_core *c, const struct stream *s, uint64_t lows[HS_TREE_LOWS]);
void tree_pace_mark(struct stream *s);
bool tree_pace_published(struct tree *t, struct stream *s, uint32_t len);
bool tree_pace_report(struct hs_core *c, struct stream *s);

/* tree_publish.c */
void tree_own_heard(struct hs_core *c, const struct hs_announcement *a);

#endif
