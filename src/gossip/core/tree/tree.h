/* tree.h - the state of the broadcast trees, and the functions that their files share.
 *
 * docs/internals/broadcast.md has the design. A position is the number of the next message that a
 * node needs. A peer is a member with which this node exchanges streams: a neighbour of the sparse
 * mesh, or a direct member that either side has chosen. Sets of peers are bit masks.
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
    BLOCKS_MAX = HS_REPAIR_MIB,
    RETENTION_MS = 60000,      /* an older message is no longer worth delivering */
    REPAIR_MS = 200,           /* far above the time that a run needs to cross the cluster */
    SLACK_MAX_MS = 2000,       /* a longer timer delay is a stall, not overload */
    ACK_BYTES = 256 * 1024,    /* of runs, after which a peer acknowledges */
    LINK_BYTES = 1024 * 1024,  /* of unacknowledged runs, at which a link takes no more */
    WINDOW_MAX = 1 << 20,      /* 200 MB/s at a round trip of 5 ms through the tree */
    STUCK_MS = 2000,           /* without progress, after which nobody waits for a peer */
    REMEMBER_MS = 3600 * 1000, /* the last position of a publisher that has restarted or left */
};

/* What we know about one peer in one stream. */
struct edge {
    uint64_t oldest, next;       /* the peer holds the messages in [oldest, next) */
    uint64_t sent;               /* of a child: its position once our runs have arrived */
    uint64_t lows[HS_TREE_LOWS]; /* of a child: its last report */
    uint64_t key_sum;            /* of a child: the nodes that have reached lows[0] */
    int64_t moved_at;            /* mono ms since when it is behind without progress */
};

/* The wait for announced messages (tree_parent.c). */
struct gap {
    uint64_t target;  /* the announced position; the wait is over at or above it */
    int64_t since;    /* mono ms */
    int64_t asked_at; /* mono ms when the parent was chosen */
    bool was_flowing; /* the previous parent was still sending when it was replaced */
    uint8_t tries;    /* parents asked since we last kept up */
};

struct stream {
    uint64_t key, incarnation;
    uint64_t oldest, next;           /* as in struct edge, for this node */
    uint64_t stable;                 /* position that every member is known to have reached */
    uint64_t highest;                /* position that a peer has announced */
    uint64_t runs_from, runs_end;    /* its runs have sequence numbers in this range */
    uint64_t marks[MARKS];           /* positions that end a part of the window, newest first */
    uint64_t reported[HS_TREE_LOWS]; /* to the parent */
    int64_t born_at, active_at;      /* mono ms of the first message, and of the last change */
    int64_t kept_until;              /* mono ms before which only a full table forgets the stream */
    uint64_t missed_n;               /* skipped messages that no note has reported yet */
    uint64_t ticket;                 /* the last message of a ticket stream; 0 for none */
    int64_t turn_at; /* mono ms since when that ticket has its turn; 0 while it waits */
    struct gap gap;
    uint32_t heard;    /* peers that have announced the stream */
    uint32_t attached; /* heard peers that have a parent, or are the publisher */
    uint32_t children;
    uint32_t served; /* peers that have a parent or an offer, so their announcements can wait */
    uint32_t chain;  /* the next stream in its hash bucket, plus 1 */
    uint8_t parent;
    bool asks_resend; /* in the next announcement to the parent */
    bool may_skip;    /* a gap before the parent's next run is a loss */
    bool has_tickets; /* instead of clients' messages (tree_tickets.c) */
    bool has_ended;   /* only its last position is kept, for nodes that have not reached it */
    struct hs_node_id publisher; /* once that member has been removed; zeros before */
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
    struct hs_link chosen_on; /* where its last HS_TREE_WANTED came, if it is in tree.choosers */
    int64_t progress_at;      /* mono ms when it last announced a higher position in any stream */
    int64_t awaited_at;       /* mono ms since when it owes us a tree frame; 0 if it does not */
    int64_t received_at;      /* mono ms when a run or a part of a frame last arrived */
    uint64_t cursor;          /* the next run to consider for it */
    uint64_t waits_at;        /* tree.stored when in_flight reached ACK_BYTES */
    int64_t moved_at;         /* mono ms when in_flight last changed */
    uint32_t in_flight;       /* bytes of runs that it has not acknowledged */
    uint32_t received;        /* bytes of runs that we have not acknowledged */
    uint16_t node;
    bool owes_reset;
    bool owes_receiving; /* HS_TREE_RECEIVING */
};

/* One of the two streams that this node publishes. */
struct source_stream {
    uint64_t incarnation_min; /* above all that earlier processes with our ID have used */
    uint32_t place;           /* the stream's index plus 1; 0 before the first message */
    bool is_shared;           /* another node may have one of its messages */
};

/* The slowest node of our stream, while that node is behind the rest (tree_pace.c). */
struct straggler {
    uint64_t position;
    uint64_t allowed; /* our position up to which its progress lets us publish */
    int64_t since;    /* mono ms when it reached `position` */
    bool is_too_slow;
};

enum turn_state { TURN_NONE, TURN_QUEUED, TURN_HELD, TURN_ENDING };

/* This node's turn with a large window (tree_tickets.c). */
struct window_turn {
    enum turn_state state;
    uint64_t highest_ticket; /* that any node has drawn */
    uint64_t bytes_from;     /* tree.published when the turn began */
    uint64_t last_mark;      /* of an ending turn: the position that the cluster has to reach */
    int64_t needed_at;  /* mono ms when a PUBLISH last waited, or filled a part of the window */
    uint32_t tickets_n; /* of other nodes, as of the last count */
    uint32_t ahead_n;   /* tickets that precede ours */
    bool is_count_due;
};

struct tree {
    uint32_t modern;    /* peers with HS_ABLE_STREAMS */
    uint32_t chosen;    /* direct members that we want as peers */
    uint32_t choosers;  /* direct members that want us as a peer */
    uint32_t open;      /* peers */
    uint32_t urgent;    /* peers that get a tree frame at the end of this step */
    uint32_t owed;      /* peers that are owed an announcement */
    uint32_t backlog;   /* peers that may have runs to get, and room for them */
    uint32_t turn;      /* the peer that got the last periodic announcement */
    bool has_ignored;   /* a frame of a neighbour that was no peer */
    int64_t tick_at;    /* mono ms; 0 while nothing is pending */
    int64_t joined_at;  /* mono ms since when this node is a member; 0 before */
    int64_t owed_from;  /* mono ms; we are owed the whole of a stream that began since */
    int64_t late_ms;    /* how late the timer ran recently */
    int64_t changed_at; /* mono ms when a peer last came or went while streams existed; or 0 */
    int64_t chosen_at;  /* mono ms of the last choice among the direct members */
    bool is_choice_due;
    bool is_streaming; /* this node or another member knows a stream */
    bool has_backlog;  /* HS_CMD_BACKLOG */
    bool is_flushing;  /* HS_CMD_FLUSH */
    struct tree_peer peers[PEERS_MAX];

    struct source_stream sources[2]; /* by has_tickets */
    uint64_t published;              /* bytes of our runs, ever */
    uint64_t published_at_mark[MARKS];
    uint64_t confirmed;        /* the highest position in our stream that a peer has announced */
    uint64_t evicted_missed_n; /* stream.missed_n of forgotten streams */
    uint64_t members_sum, summed_version; /* the keys of all members, as of this core version + 1 */
    struct straggler straggler;
    struct window_turn window;
    uint32_t active_n; /* streams with a message in the last second */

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

/* Extends timeouts on an overloaded host. Round-trip times do not count, because a slow relay would
 * then delay its own replacement. */
static inline int64_t tree_slack_ms(const struct hs_core *c)
{
    return sooner(4 * c->mesh.tree->late_ms, SLACK_MAX_MS);
}

static inline struct stream *source_of(const struct tree *t, bool has_tickets)
{
    uint32_t place = t->sources[has_tickets].place;

    return place == 0 ? NULL : &t->streams[place - 1];
}

static inline struct stream *own_stream(const struct tree *t)
{
    return source_of(t, false);
}

static inline bool is_own(const struct tree *t, const struct stream *s)
{
    return s == source_of(t, s->has_tickets);
}

/* The key of a member's stream. Its ticket stream has the complement. */
static inline uint64_t tree_key_of(const struct hs_core *c, uint16_t node)
{
    return core_id_hash(0, c->hot[node].id.hex);
}

/* The peers that may hear of the stream. */
static inline uint32_t tree_audience(const struct tree *t, const struct stream *s)
{
    return s->has_tickets || s->has_ended ? t->modern : t->open;
}

static inline bool tree_changed_within(const struct hs_core *c, int64_t ms)
{
    return c->mesh.tree->changed_at != 0 && c->now.mono.ms - c->mesh.tree->changed_at < ms;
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
uint64_t tree_buffer_position_at(const struct hs_core *c, const struct stream *s, int64_t at);

/* tree_streams.c */
struct stream *tree_stream_find(const struct tree *t, uint64_t key);
struct stream *tree_stream_start(struct hs_core *c, uint64_t key, uint64_t incarnation);
struct stream *tree_stream_find_exact(const struct tree *t, uint64_t key, uint64_t incarnation);
struct stream *tree_stream_add(struct hs_core *c, uint64_t key, uint64_t incarnation);
void tree_stream_end(struct hs_core *c, struct stream *s);
bool tree_report_missed(struct hs_core *c, struct stream *s);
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
uint32_t tree_peer_open(struct hs_core *c, uint16_t node, struct hs_link link);
void tree_peer_review(struct hs_core *c, uint32_t peer);

/* tree_header.c */
bool tree_may_have_reader(const struct hs_core *c);

/* tree_choice.c */
bool tree_choose_peers(struct hs_core *c);

/* tree_pace.c */
void tree_pace_lows(const struct hs_core *c, const struct stream *s, uint64_t lows[HS_TREE_LOWS]);
void tree_pace_mark(struct stream *s);
bool tree_pace_published(struct hs_core *c, struct stream *s, uint32_t len);
void tree_pace_watch(struct hs_core *c);
bool tree_pace_has_spread(const struct hs_core *c, const struct stream *s, uint64_t position);
bool tree_pace_is_stuck(const struct hs_core *c, const struct stream *s, uint32_t peer);
bool tree_pace_report(struct hs_core *c, struct stream *s, bool is_tick);

/* tree_stable.c */
uint64_t tree_key_sum(const struct hs_core *c, const struct stream *s, uint64_t position);
void tree_stable_update(struct hs_core *c, struct stream *s);

/* tree_publish.c */
bool tree_own_heard(struct hs_core *c, const struct hs_announcement *a);
void tree_publish_ticket(struct hs_core *c, uint64_t ticket);

/* tree_tickets.c */
void tree_ticket_read(struct hs_core *c, struct stream *s, const struct hs_view *run);
void tree_ticket_wanted(struct hs_core *c, uint32_t len);
void tree_ticket_review(struct hs_core *c);

#endif
