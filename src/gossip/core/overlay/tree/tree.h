/* tree.h - the state of the broadcast trees, and the functions that their files share.
 *
 * docs/internals/broadcast.md has the design. A stream is one publisher's numbered messages, and a
 * run is a frame with a batch of those messages. A position is the number of the next message that
 * a node needs. A peer is a member with which this node exchanges streams: a neighbour of the
 * sparse mesh, or a direct member that either side has chosen. Sets of peers are bit masks.
 *
 * Length: one state, which all files of the trees share.
 */
#ifndef HEARSAY_CORE_TREE_H
#define HEARSAY_CORE_TREE_H

#include "linger.h"
#include "overlay/overlay.h"

enum {
    PEERS_MAX = 16, /* a node in a stable mesh has about six neighbours */
    NO_PEER = PEERS_MAX,
    MARKS = 4,                    /* progress checkpoints per publisher's send window */
    BLOCK_BYTES = HS_FRAME_FLOOR, /* a repair buffer block fits the largest batch */
    BLOCK_RUNS = 2048,
    BLOCKS_MAX = HS_REPAIR_MIB,
    RETENTION_MS = 60000,           /* an older message is no longer worth delivering */
    PATIENCE_MS = RETENTION_MS / 2, /* the longest wait for a parent that is slow but not lost */
    REPAIR_MS = 200,                /* repair timeout; far above a broadcast's normal latency */
    ACTIVE_MS = 1000,               /* a stream is active for this long after a message */
    STANDBY_MS = 40, /* a standby's delay, after which a child usually has the message already */
    TREE_FRAME_BYTES = 16 * 1024, /* size limit of a tree frame: about 450 announcements */
    PATH_HOPS_MAX = 0xff,         /* the low bits of a path (tree_paths.c) */
    PATH_CROSSINGS_SHIFT = 28,    /* its high bits */
    SLACK_MAX_MS = 2000,          /* a longer timer delay is a stall, not overload */
    ACK_BYTES = 256 * 1024,       /* a peer acknowledges after receiving this many bytes */
    LINK_BYTES = 1024 * 1024,     /* sending on a link pauses at this many unacknowledged bytes */
    WINDOW_MAX = 1 << 20,         /* largest send window: 200 MB/s at a 5 ms round trip */
    STUCK_MS = 2000,              /* publishers stop waiting for a peer stalled this long */
    REMEMBER_MS = 3600 * 1000,    /* how long to keep a departed publisher's last position */
    PROCESS_TAGS = 1 << 16,       /* in a fleet, an incarnation's low bits name its process */
};

/* One peer's progress in one message stream, as far as this node knows. */
struct edge {
    uint64_t oldest, next;       /* the peer holds the messages in [oldest, next) */
    uint64_t sent;               /* children only: number of the next message to send */
    uint64_t adopted_at;         /* children only: number of the first message to send */
    uint64_t lows[HS_TREE_LOWS]; /* children only: lowest positions in the child's subtree */
    uint64_t key_sum;            /* children only: sum of ID hashes of nodes that reached lows[0] */
    int64_t moved_at;            /* monotonic ms when the peer last advanced or fell behind */
    uint32_t path;               /* the peer's path (tree_paths.c) */
};

/* Tracks messages that a peer has announced but that have not arrived (tree_parent.c). */
struct gap {
    uint64_t target;  /* the gap is closed once stream.next reaches this number */
    int64_t since;    /* monotonic ms when the wait began */
    int64_t asked_at; /* monotonic ms when the parent was chosen */
    int64_t alone_at; /* monotonic ms when the messages were overdue and no peer was ahead */
    int64_t calm_at;  /* monotonic ms before which a shorter path changes no parent */
    uint8_t tries;    /* repair requests since this node was last up to date */
};

/* Who had the messages that this node has lost, and whose losses it can witness (tree_witness.c).
 */
struct witness {
    uint64_t whole_from;            /* this node has had every message from this number on */
    uint64_t first, end;            /* a peer has had the messages in [first, end) */
    uint64_t lost_first, lost_end;  /* the last loss, unless it has counted as this node's own */
    int64_t lost_at;                /* monotonic ms */
    int64_t publisher_absent_until; /* monotonic ms */
    uint32_t owed;                  /* peers that need messages which this node has dropped */
};

enum stream_kind {
    STREAM_MESSAGES, /* of clients; only their loss is reported */
    STREAM_TICKETS,  /* requests for a large send window (tree_tickets.c) */
    STREAM_COUNTS,   /* the asks of counts (counts.h), which limit their own rate */
    STREAM_KINDS,
};

struct stream {
    uint64_t key, incarnation;
    uint64_t oldest, next;           /* this node holds the messages in [oldest, next) */
    uint64_t stable;                 /* every member has all messages below this number */
    uint64_t highest;                /* highest `next` that any peer has announced */
    uint64_t runs_from, runs_end;    /* range of tree.runs that holds this stream's batches */
    uint64_t marks[MARKS];           /* positions that trigger a progress report, newest first */
    uint64_t reported[HS_TREE_LOWS]; /* subtree positions last reported to the parent */
    int64_t born_at, active_at;      /* monotonic ms of the first message and the last change */
    int64_t kept_until;              /* before this monotonic ms, evict only if the table is full */
    uint64_t asked_for;     /* 1 + the missing message that all peers were last asked for */
    uint64_t missed_n;      /* lost messages that have not been reported yet */
    uint64_t ticket;        /* publisher's queue number for a large send window, or 0 */
    int64_t turn_at;        /* monotonic ms when the large window was granted or used, or 0 */
    uint64_t notice;        /* number of the last notice that a run is entering the zone, or 0 */
    int64_t noticed_at;     /* monotonic ms */
    uint64_t merged_in;     /* number of the shared report that has the last loss (tree_losses.c) */
    uint64_t weightless_at; /* value of tree.runs_end at which the stream has no weight left */
    int64_t counted_in;     /* activity.since of the last run */
    struct gap gap;
    struct witness witness;
    uint32_t owed;     /* peers for which an announcement is pending */
    uint32_t queued;   /* peers whose queues hold this table entry; includes `owed` */
    uint32_t heard;    /* peers that have announced the stream */
    uint32_t unknown;  /* peers that may have advanced or attached without telling this node */
    uint32_t attached; /* peers known to have a parent or to be the publisher */
    uint32_t children;
    uint32_t served;  /* peers that have or were offered a parent; announcing to them can wait */
    uint32_t told;    /* peers whose last full announcement still holds, apart from the position */
    uint32_t stale;   /* peers that missed so many bytes that they get a full announcement */
    uint32_t covered; /* peers that have chosen this node as their standby */
    uint32_t asked;   /* peers whose next announcement asks for a reply */
    uint32_t unnoticed;         /* peers that are owed the last notice */
    uint32_t unannounced_bytes; /* received since all peers were last owed an announcement */
    uint32_t path;              /* on which this node got the last message (tree_paths.c) */
    uint32_t chain;             /* 1 + index of the next stream in the hash bucket */
    uint8_t parent, standby;
    uint8_t kind;      /* enum stream_kind */
    bool is_listed;    /* the stream is in tree.listed */
    bool is_entering;  /* the stream is in tree.entering */
    bool was_heavy;    /* the stream was major at its last run (tree_activity.c) */
    bool is_repairing; /* the parent was late, so the peers may lack the next message too */
    bool owes_notice;  /* a run is awaited from another zone, and this zone has had no notice */
    bool asks_resend;  /* the next announcement asks the parent to retransmit */
    bool may_skip;     /* treat messages missing before the parent's next batch as lost */
    bool has_ended;    /* only the final position is kept, so lagging nodes can detect loss */
    struct hs_node_id publisher; /* all zeros until the publisher is removed from the cluster */
    struct edge edges[PEERS_MAX];
};

/* One batch of messages (a run), kept for forwarding and retransmission. */
struct stored_run {
    uint64_t end;      /* number of the batch's last message, plus 1 */
    uint64_t previous; /* 1 + sequence number of the same stream's previous batch */
    uint64_t hash;     /* of its messages, for tree_fingerprint.c */
    uint32_t off, len; /* the frame's location in tree.bytes */
    uint16_t stream, messages_n;
    uint32_t at; /* arrival, in truncated monotonic ms; a block spans at most RETENTION_MS */
};

struct block {
    uint64_t runs_end;
    int64_t opened_at; /* monotonic ms */
    uint32_t place;    /* the block starts at tree.bytes + place * BLOCK_BYTES */
    uint32_t used, runs_n;
};

struct tree_peer {
    struct hs_link link;
    struct hs_link chosen_on; /* link on which the peer last sent HS_TREE_WANTED */
    int64_t progress_at;      /* monotonic ms when the peer last advanced in any stream */
    int64_t awaited_at;       /* monotonic ms since when a reply from the peer is due, or 0 */
    int64_t received_at;      /* monotonic ms when message data last came from the peer */
    int64_t heard_at;         /* monotonic ms of the peer's last run or tree frame */
    uint64_t cursor;          /* next entry of tree.runs to consider sending to the peer */
    uint64_t waits_at;        /* value of tree.stored when in_flight reached ACK_BYTES */
    int64_t moved_at;         /* monotonic ms when in_flight last changed */
    int64_t due_at;           /* monotonic ms when the next frame is due; valid with tree.timed */
    int64_t introduces_at;    /* monotonic ms; valid with tree.unintroduced */
    uint64_t unknown_key;     /* of a brief announcement that this node could not apply, or 0 */
    uint32_t in_flight;       /* bytes sent to the peer and not yet acknowledged */
    uint32_t received;        /* bytes received from the peer and not yet acknowledged */
    uint16_t node;
    bool owes_reset, owes_digest;
    bool owes_receiving; /* set HS_TREE_RECEIVING in the next frame to the peer */
};

/* A stream that this node publishes. */
struct source_stream {
    uint64_t incarnation_min;   /* exceeds every incarnation of earlier processes with this ID */
    uint64_t first_incarnation; /* of the present stream, before any renaming */
    uint32_t place;             /* the stream's index plus 1; 0 before the first message */
    bool is_shared;             /* a message of this stream may have reached another node */
};

/* The slowest receiver of this node's messages, while it lags behind the rest (tree_pace.c). */
struct straggler {
    uint64_t position;
    uint64_t allowed; /* this node may publish up to this message number */
    int64_t since;    /* monotonic ms when the receiver reached `position` */
    bool is_too_slow;
};

/* The receivers of this node's messages, apart from stragglers (tree_catch_up.c). */
struct catch_up {
    uint64_t position;
    uint64_t allowed; /* limit of tree.published while the receivers catch up, and otherwise 0 */
};

/* The members for which the repair buffer keeps messages (tree_stable.c). */
struct receivers {
    uint64_t key_sum;
    uint64_t version;    /* the core's version at the last count, plus 1 */
    int64_t valid_until; /* monotonic ms when a failed member stops counting */
    uint32_t gone_n;     /* overlay members that no longer count */
};

/* The streams with a run in the present period, and in the period before (tree_activity.c). */
struct activity {
    int64_t since; /* monotonic ms when the present period began */
    uint32_t streams_n, earlier_n;
};

/* Which ends of the links between zones hear of minor streams in their zones (tree_supply.c). */
struct supply {
    uint32_t claimed;       /* peers that get HS_TREE_SUPPLIED */
    uint32_t told;          /* peers whose last frame from this node had HS_TREE_SUPPLIED */
    uint32_t supplied;      /* peers whose last frame had HS_TREE_SUPPLIED */
    uint32_t doubting;      /* peers that have withdrawn HS_TREE_SUPPLIED */
    int64_t unlinked_until; /* monotonic ms until which a closed link within the zone counts */
    int64_t doubts_until;   /* monotonic ms until which this node claims no supply */
};

/* The reports of lost messages (tree_losses.c). */
struct losses {
    uint64_t merged_n;    /* lost messages for the next shared report */
    uint64_t reports_n;   /* shared reports so far */
    int64_t due_at;       /* monotonic ms from which the next shared report may follow */
    int64_t named_until;  /* monotonic ms when named_n starts again */
    int64_t absent_until; /* monotonic ms until which this node's absence explains a loss */
    uint32_t named_n;     /* reports with a publisher */
    bool has_unknown;     /* a shared report of a possible loss is due */
    bool is_cut_off;
    bool has_own_gap; /* HS_ACT_OWN_GAP is due */
};

/* A digest of the streams' positions (tree_introduction.c). */
struct stream_digest {
    uint64_t idle;                        /* of the idle streams */
    uint64_t parts[HS_TREE_DIGEST_PARTS]; /* of all streams, by their keys */
    bool has_parts;
};

enum turn_state { TURN_NONE, TURN_QUEUED, TURN_HELD, TURN_ENDING };

/* This node's claim on a large send window, which publishers use in turn (tree_tickets.c). */
struct window_turn {
    enum turn_state state;
    uint64_t highest_ticket; /* highest queue number that any node has taken */
    uint64_t bytes_from;     /* value of tree.published when the window was granted */
    uint64_t last_mark;      /* release the window once the cluster reaches this position */
    int64_t needed_at;       /* monotonic ms when a PUBLISH last waited or crossed a checkpoint */
    uint32_t tickets_n;      /* other nodes that hold or await a large window */
    uint32_t ahead_n;        /* nodes ahead of this node in the queue */
    bool is_count_due;
};

struct tree {
    uint32_t reads_paths;   /* peers that have sent a tree frame on their current link */
    uint32_t remote;        /* peers in another zone, as of tree_peer_locate() */
    uint32_t unintroduced;  /* peers that may not know the idle streams */
    uint32_t chosen;        /* full-mesh members that this node selected as peers */
    uint32_t choosers;      /* full-mesh members that selected this node as a peer */
    uint32_t refusers;      /* peers whose last tree frame had HS_TREE_FULL */
    uint32_t open;          /* bit mask of the entries in use in `peers` */
    uint32_t urgent;        /* peers that get a tree frame at the end of this step */
    uint32_t owed;          /* peers for which a stream announcement is pending */
    uint32_t backlog;       /* peers that may have unsent batches and can accept more */
    uint32_t timed;         /* peers whose pending announcements have a deadline */
    uint32_t due;           /* peers that get their pending announcements at the end of this step */
    bool has_ignored;       /* a tree frame was dropped because its sender was not a peer */
    bool has_skipped;       /* the current frame needs HS_NOTE_EARLIER_SKIPPED */
    int64_t tick_at;        /* monotonic ms when the timer is due; 0 if not armed */
    int64_t lazy_at;        /* monotonic ms from which a tick sends all announcements, or 0 */
    int64_t joined_at;      /* monotonic ms when this node joined the cluster, or 0 */
    int64_t owed_from;      /* streams begun after this monotonic ms must arrive in full */
    int64_t parent_late_ms; /* how long parents recently sent a message after its announcement */
    int64_t faded_at;       /* monotonic ms when both last faded */
    int64_t changed_at;     /* monotonic ms of the last peer change while streams existed, or 0 */
    int64_t chosen_at;      /* monotonic ms when tree_choose_peers() last selected peers */
    bool is_choice_due;
    bool is_streaming; /* some member is known to have published a message */
    bool has_backlog;  /* delivery to local subscribers is behind (HS_CMD_BACKLOG) */
    bool is_flushing;  /* shutdown waits for peers to fetch messages (HS_CMD_FLUSH) */
    struct tree_peer peers[PEERS_MAX];

    struct source_stream sources[STREAM_KINDS];
    uint64_t published; /* total bytes that this node has published */
    uint64_t published_at_mark[MARKS];
    uint64_t confirmed;           /* some peer has this node's messages below this number */
    uint64_t load_at_mark[MARKS]; /* the runs of all streams until then (tree_pace.c) */
    struct receivers receivers;
    struct straggler straggler;
    struct catch_up catch_up;
    uint32_t stalled;  /* peers that have stopped taking this node's messages */
    uint64_t stalls_n; /* how often a peer has entered `stalled` */
    struct window_turn window;
    struct activity activity;
    struct supply supply;
    struct losses losses;

    struct linger publishing, relaying;
    int64_t batch_due_at;
    uint32_t batch_n, batch_bytes; /* of the messages that wait (tree_batch.c) */

    uint32_t streams_n, listed_n, entering_n;
    uint32_t queued_n[PEERS_MAX];
    uint32_t obsolete_ix;         /* where the search for an obsolete stream continues */
    uint64_t runs_from, runs_end; /* range of sequence numbers in use in `runs` */
    uint64_t stored;              /* total bytes ever added to the repair buffer */
    uint64_t places;              /* a bit for each block in use */
    uint32_t blocks_n;
    struct block blocks[BLOCKS_MAX]; /* oldest first */

    /* The fields below are set at start-up and survive a reset. */
    uint32_t blocks_max, streams_max;
    uint32_t *buckets;  /* hash table of streams_max entries: stream index + 1 */
    uint16_t *queues;   /* streams_max places per peer: indexes of streams with announcements */
    uint32_t *listed;   /* indexes of the streams that may have work (tree_owed.c) */
    uint16_t *entering; /* indexes of the streams whose parents may be in another zone */
    struct stream *streams;
    struct stored_run *runs; /* ring buffer, indexed by run_at() */
    uint8_t *bytes;
    struct hs_publish batch[HS_LINGER_MESSAGES];
    uint8_t batch_text[HS_LINGER_BYTES];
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
    return sooner(4 * c->delay.ms, SLACK_MAX_MS);
}

static inline struct stream *source_of(const struct tree *t, enum stream_kind kind)
{
    uint32_t place = t->sources[kind].place;

    return place == 0 ? NULL : &t->streams[place - 1];
}

static inline struct stream *own_stream(const struct tree *t)
{
    return source_of(t, STREAM_MESSAGES);
}

static inline bool is_own(const struct tree *t, const struct stream *s)
{
    return s == source_of(t, s->kind);
}

/* The ID hash that identifies a member's message stream. */
static inline uint64_t tree_key_of(const struct hs_core *c, uint16_t node)
{
    return hs_wire_id_hash(0, c->hot[node].id.hex);
}

/* Only in a fleet. */
static inline bool tree_is_of_process(uint64_t incarnation, uint32_t process)
{
    return process != 0 && incarnation % PROCESS_TAGS == process % PROCESS_TAGS;
}

/* The key of a member's stream of this kind. */
static inline uint64_t tree_key_for(uint64_t key, enum stream_kind kind)
{
    return kind == STREAM_TICKETS ? ~key : kind == STREAM_COUNTS ? key + HS_TREE_COUNTS_STEP : key;
}

/* The key of the stream's publisher. */
static inline uint64_t tree_origin_of(const struct stream *s)
{
    if (s->kind == STREAM_COUNTS)
        return s->key - HS_TREE_COUNTS_STEP;
    return s->kind == STREAM_TICKETS ? ~s->key : s->key;
}

/* Returns the node index of the stream's publisher, or NIL16 if the publisher is not a member. */
static inline uint16_t tree_publisher_of(const struct hs_core *c, const struct stream *s)
{
    for (uint32_t i = 0; i < c->members.n; i++)
        if (tree_key_of(c, c->members.nodes[i]) == tree_origin_of(s))
            return c->members.nodes[i];
    return NIL16;
}

/* The peers that get only the announcements that they need. A direct member's announcements
 * are its sign of life (tree_choice.c). */
static inline uint32_t tree_on_demand_peers(const struct tree *t)
{
    return t->reads_paths & ~(t->chosen | t->choosers);
}

/* The hops from the publisher, or from the member at which the stream entered this zone. */
static inline int64_t tree_path_hops(const struct stream *s)
{
    return (int64_t)(s->path & PATH_HOPS_MAX) - 1;
}

static inline bool tree_path_crosses(const struct stream *s)
{
    return s->path >> PATH_CROSSINGS_SHIFT != 0;
}

/* Whether the peer is in another zone. False for NO_PEER. */
static inline bool tree_is_remote(const struct tree *t, uint32_t peer)
{
    return (t->remote & peer_bit(peer)) != 0;
}

static inline bool tree_changed_within(const struct hs_core *c, int64_t ms)
{
    return c->mesh.tree->changed_at != 0 && c->now.mono.ms - c->mesh.tree->changed_at < ms;
}

static inline struct stored_run *run_at(const struct tree *t, uint64_t seq)
{
    return &t->runs[seq & ((uint64_t)t->blocks_max * BLOCK_RUNS - 1)];
}

static inline uint16_t *queue_of(const struct tree *t, uint32_t peer)
{
    return t->queues + (size_t)peer * t->streams_max;
}

/* The stream of a stored batch; NULL if the stream has ended or its table entry was reused. */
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
void tree_stream_skip(struct hs_core *c, struct stream *s, uint64_t position);
void tree_stream_advance(struct hs_core *c, struct stream *s, uint64_t position, uint32_t len);
void tree_report_if_abandoned(struct hs_core *c, const struct stream *s);

/* tree_losses.c */
void tree_stream_lose(struct hs_core *c, struct stream *s, uint64_t messages_n);
bool tree_report_missed(struct hs_core *c, struct stream *s);
bool tree_report_merged(struct hs_core *c);
void tree_report_gap(struct hs_core *c, struct stream *s);

/* tree_witness.c */
void tree_witness_begin(const struct hs_core *c, struct stream *s);
void tree_witness_skip(struct hs_core *c, struct stream *s, uint64_t position);
void tree_witness_offer(struct hs_core *c, struct stream *s, uint32_t peer, uint64_t position);
void tree_witness_read(struct hs_core *c, struct stream *s, uint32_t peer, uint64_t first);

/* tree_fingerprint.c */
void tree_fingerprint_add(struct tree *t, const uint8_t *frame);
bool tree_fingerprint(const struct hs_core *c, const struct stream *s, struct hs_announcement *a);
void tree_fingerprint_read(struct hs_core *c, const struct hs_announcement *about,
                           const struct hs_announcement *a);

/* tree_activity.c */
bool tree_is_major(const struct tree *t, const struct stream *s);
bool tree_has_many_streams(const struct tree *t);
bool tree_is_one_of_many(const struct tree *t, const struct stream *s);
void tree_activity_review(struct hs_core *c);
void tree_activity_count(struct hs_core *c, struct stream *s, uint32_t len);
int64_t tree_active_n(const struct tree *t);

/* tree_sparing.c */
uint32_t tree_sparing_peers(const struct tree *t, const struct stream *s);
bool tree_peer_is_suppressed(const struct hs_core *c, const struct stream *s, uint32_t peer);
uint32_t tree_awaited_peers(const struct hs_core *c, const struct stream *s, uint32_t peers);
uint32_t tree_heralded_peers(const struct hs_core *c, const struct stream *s);
uint32_t tree_listeners(const struct hs_core *c, const struct stream *s);

/* tree_supply.c */
uint8_t tree_supply_flag(struct tree *t, uint32_t peer);
void tree_supply_read(struct hs_core *c, uint32_t peer, bool is_supplied);
void tree_supply_forget(struct hs_core *c, uint32_t peer);
void tree_supply_unlinked(struct hs_core *c);
void tree_supply_review(struct hs_core *c);

/* tree_owed.c */
void tree_schedule(struct hs_core *c);
void tree_schedule_at(struct hs_core *c, int64_t at);
void tree_stream_list(struct hs_core *c, struct stream *s);
void tree_owe(struct hs_core *c, struct stream *s, uint32_t peers);
void tree_owe_soon(struct hs_core *c, struct stream *s, uint32_t peers);
void tree_owe_now(struct hs_core *c, struct stream *s, uint32_t peers);
void tree_owe_notice(struct hs_core *c, struct stream *s, uint32_t peers);
void tree_owe_position(struct hs_core *c, struct stream *s, uint32_t len, uint32_t listeners);
void tree_owed_hurry(struct tree *t, const struct stream *s);
int64_t tree_frames_at(const struct tree *t);
void tree_frames_tick(struct hs_core *c);

/* tree_announce.c */
void tree_announce(struct hs_core *c, uint32_t peer);

/* tree_introduction.c */
void tree_digest(struct hs_core *c, struct stream_digest *digest);
void tree_introduce(struct hs_core *c, uint32_t peer);
void tree_introduction_frame(struct hs_core *c, uint32_t peer);
void tree_introduction_digest(struct hs_core *c, uint32_t peer, const struct stream_digest *theirs);
void tree_introduction_tick(struct hs_core *c);

/* tree_paths.c */
uint32_t tree_descendants(const struct tree *t, const struct stream *s);
void tree_peer_locate(struct hs_core *c, uint32_t peer);
uint32_t tree_path_via(const struct hs_core *c, const struct stream *s, uint32_t peer);
bool tree_path_improves(const struct hs_core *c, const struct stream *s, uint32_t peer);
void tree_path_set(struct hs_core *c, struct stream *s, uint32_t path);
bool tree_standby_is_due(const struct tree *t, const struct stream *s);
void tree_standby_choose(struct hs_core *c, struct stream *s);

/* tree_crossing.c */
bool tree_crossing_is_busy(const struct hs_core *c, uint32_t peer);
bool tree_crosses_at_once(const struct hs_core *c, const struct stream *s);
int64_t tree_crossing_at(const struct hs_core *c, const struct stream *s);
bool tree_is_noticed(const struct hs_core *c, const struct stream *s);
void tree_notice_heard(struct hs_core *c, struct stream *s, uint64_t number, uint32_t from);
void tree_notify_zone(struct hs_core *c, struct stream *s);
void tree_crossing_list(struct tree *t, struct stream *s);
void tree_crossing_begins(struct hs_core *c, struct stream *s);
int64_t tree_late_notice_at(const struct tree *t, const struct stream *s);
bool tree_crossing_may_wait(const struct hs_core *c, const struct stream *s);
void tree_crossing_is_slow(struct hs_core *c, uint32_t peer);

/* tree_parent.c */
void tree_parent_drop(struct hs_core *c, struct stream *s);
void tree_parent_orphan_heard(struct hs_core *c, struct stream *s, uint32_t peer);
void tree_parent_offered(struct hs_core *c, struct stream *s, uint32_t peer);
void tree_parent_shorten(struct hs_core *c, struct stream *s, uint32_t peer);
void tree_parent_delivers(struct hs_core *c, struct stream *s, uint32_t peer, uint64_t end);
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
void tree_pace_advance(struct hs_core *c, struct stream *s);
bool tree_pace_published(struct hs_core *c, struct stream *s, uint32_t len);
void tree_pace_watch(struct hs_core *c);
bool tree_pace_has_spread(const struct hs_core *c, const struct stream *s, uint64_t position);
bool tree_pace_is_stuck(const struct hs_core *c, const struct stream *s, uint32_t peer);
bool tree_pace_report(struct hs_core *c, struct stream *s, bool is_tick);

/* tree_catch_up.c */
void tree_catch_up_watch(struct tree *t, const struct stream *s, uint64_t position,
                         uint64_t window);
bool tree_catch_up_allows(const struct tree *t, uint32_t len);

/* tree_stable.c */
const struct receivers *tree_receivers(const struct hs_core *c);
uint64_t tree_key_sum(const struct hs_core *c, const struct stream *s, uint64_t position);
void tree_stable_update(struct hs_core *c, struct stream *s);

/* tree_batch.c */
int64_t tree_batch_due_at(const struct hs_core *c);

/* tree_publish.c */
void tree_publish_now(struct hs_core *c, const struct hs_publish *messages, uint32_t n,
                      struct hs_ask_mark ask);
bool tree_may_be_echo(const struct hs_core *c, const struct stream *s);
enum stream_kind tree_own_kind(const struct hs_core *c, uint64_t key);
bool tree_own_heard(struct hs_core *c, const struct hs_announcement *a);
void tree_publish_count(struct hs_core *c, const struct hs_publish *message,
                        struct hs_ask_mark ask);
void tree_publish_ticket(struct hs_core *c, uint64_t ticket);

/* tree_asks.c */
void tree_ask_run(struct hs_core *c, const struct hs_view *v, uint32_t peer, bool is_new);
void tree_ask_refuse(struct hs_core *c, struct hs_link l);

/* tree_commands.c */
void tree_flush_ask(struct hs_core *c);

/* tree_tickets.c */
void tree_ticket_read(struct hs_core *c, struct stream *s, const struct hs_view *run);
void tree_ticket_wanted(struct hs_core *c, uint32_t len);
void tree_ticket_review(struct hs_core *c);

#endif
