/* parts.h - what single parts keep: the struct of each names its file.
 *
 * In this order: a message; nodes that are not, or no longer, as the node table has them; the
 * gossip cache and what gossip is made from; slots and the cluster's state; failure reports; time;
 * the disk; votes and elections.
 */
#ifndef HEARSAY_CORE_PARTS_H
#define HEARSAY_CORE_PARTS_H

#include "node.h"

/* A message that arrived, with its header decoded (recv_header.c). Of a light one only
 * `view` and `type` are set. */
struct message {
    const struct hs_view *view;              /* for what follows the header */
    const struct hs_parsed *parsed;          /* its gossip section, or NULL */
    const uint8_t *sender, *slaveof, *slots; /* in the frame */
    uint64_t current_epoch, config_epoch;    /* 0 if they were refused */
    uint64_t members_hash;
    int64_t repl_offset;
    uint16_t type, flags;
    uint8_t mflags;
    bool epochs_refused;
    bool is_relayed; /* it is an expanded record (mesh_records.c) */
};

/* As a message's header and connection tell it. */
struct address {
    char ip[HS_IP_LEN];
    uint16_t port, pport, cport;
};

/* Where a node's id was heard from beside the address we have: addresses.c. */
struct second_address {
    struct address address;
    uint16_t node;
    bool has_answered; /* the first one did, since asked_at */
    bool is_twin;      /* both connect to us: there are two processes */
    int64_t heard_at;  /* mono ms, from here */
    int64_t asked_at;  /* mono ms since when we wait for a sign from the first one; 0 not */
};

/* An id that is in nobody's place here but keeps sending: unknown_senders.c. */
struct stranger {
    struct hs_node_id id;
    char ip[HS_IP_LEN];
    int64_t first_at, last_at; /* mono ms */
    uint64_t frames_n;
};

/* Where a handshake got no answer: handshake.c. */
struct failed_handshake {
    char ip[HS_IP_LEN];
    uint16_t cport; /* 0 for none */
    int64_t at;     /* mono ms */
};

/* A forgotten node, which gossip may not bring back: blacklist.c. */
struct blacklisted {
    struct hs_node_id id;
    int64_t until;    /* mono ms */
    uint64_t version; /* of its entry in the sparse mesh when it was forgotten */
};

/* The copy of the gossip cache that our caller holds; see gossip_writer.c. */
struct frozen {
    uint8_t *bytes;       /* our slot bitmap, then the entries */
    uint32_t wanted_n;    /* entries of sections since then that were worth lending */
    bool has_unlinked;    /* see names_linked_only() */
    bool valid;           /* it says what the gossip cache says, but for times */
    int64_t at;           /* mono ms it was frozen */
    uint32_t copied_n;    /* entries copied one by one since then */
    uint32_t shared_from; /* the place of the last long window, */
    uint32_t shared_left; /* which so many more messages may have; */
    int64_t shared_at;    /* mono ms it was picked */
};

/* The gossip entry of each node, by its place (gossip_cache.c). */
struct cache {
    uint8_t *entries;            /* in wire form, but for pong_s */
    struct summary *summaries;   /* of the same places, */
    uint16_t *nodes;             /* whose they are, */
    uint64_t *tags;              /* and core_index_hash() of their ids: two that share one would
                                    share news of a PONG */
    uint32_t healthy_n, pfail_n; /* regions, in this order */
    struct frozen frozen;
};

/* All there is of a place of the gossip cache, to move it. */
struct place {
    uint8_t entry[HS_GOSSIP_LEN];
    uint64_t tag;
    struct summary summary;
    uint16_t ix;
};

/* How the gossip cache is kept in the order of ids (gossip_sort.c). */
struct order {
    uint16_t *places;    /* twice nodes_max, while they are sorted */
    uint32_t unsorted_n; /* changes of the first region since then */
    int64_t sorted_at;   /* mono ms */
};

/* From a node's id to its place in the gossip cache (node_index.c). */
struct index {
    uint32_t *slots; /* open addressing: fingerprint << 16 | place + 1 */
    uint32_t mask;
    uint64_t seed;
};

/* The others and ourselves, without handshakes (members.c). */
enum { NEWEST_MAX = 32 }; /* first in gossip to other hearsayds */
struct members {
    uint16_t *nodes; /* in the order of ids */
    uint32_t n;
    uint32_t newest_n; /* ever added; the last ones are in newest[] */
    uint64_t hash;
    uint16_t newest[NEWEST_MAX]; /* a ring; SELF for one that is gone */
};

/* How much gossip a message has (digest.c). */
enum gossip_mode {
    GOSSIP_FULL,           /* a tenth of the nodes, as stock servers */
    GOSSIP_WITH_DIGEST,    /* few nodes: the digest has the rest */
    GOSSIP_MEMBERS_DIFFER, /* the peer lacks members, or we do: full, the newest first */
    GOSSIP_SHORT,          /* three nodes */
    GOSSIP_NONE,           /* the peer gets entries of the sparse mesh instead */
};

/* Messages with all their gossip, in the tick `at`: core_limit_full_gossip(). */
struct full_gossip {
    int64_t at;
    uint32_t n;
};

/* A gossip section: entries that were copied, and then ranges of the frozen copy. */
enum { LENT_RANGES_MAX = 6 }; /* two windows, each cut by its region's end and by the receiver */
struct section {
    uint32_t copied_n, frozen_n;
    uint32_t ranges_n;
    struct {
        uint16_t pos, n;
    } ranges[LENT_RANGES_MAX];
};

/* Our own extensions, encoded, without forgotten nodes (ext.c). */
struct ext {
    uint16_t common_n, client_n; /* extensions in these parts */
    uint32_t hostname_len;       /* the first one's length, 0 if none */
    uint32_t common_len;         /* hostname, node name */
    uint32_t client_len;         /* Valkey's addresses, after the common ones */
    uint32_t shard_len;          /* shard id, last */
    uint8_t bytes[5 * (8 + 256) + 2 * 16 + 48];
};

/* roll_call.c */
struct roll_call {
    int64_t at;       /* mono ms of the next question */
    uint32_t saved_n; /* members with STANDING_SAVED */
    uint16_t peer;    /* that was asked last */
    uint16_t asked_n; /* in this round */
};

/* Which slot is whose (slots.c). */
struct slots {
    uint32_t migrating_n, importing_n, assigned_n;
    bool has_unreleased;          /* spares each PONG a look at struct past */
    uint32_t failed_n;            /* owned by FAIL nodes */
    uint16_t owner[HS_SLOTS];     /* node or NIL16 */
    uint16_t migrating[HS_SLOTS]; /* node + 1, 0 for none */
    uint16_t importing[HS_SLOTS];
    uint8_t abandoned[HS_SLOTS_BYTES]; /* the owner has stopped claiming it */
    uint8_t conceded[HS_SLOTS_BYTES];  /* ours, but claimed in a direct reply (handover.c) */
    uint8_t
        unreleased[HS_SLOTS_BYTES]; /* imported, and the source may still claim it (handover.c) */
};

/* Is the cluster fit for use (cluster_state.c)? */
struct state {
    bool ok;
    bool is_due;         /* to be computed at the end of this step */
    uint32_t size;       /* voters_n when it was last computed */
    int64_t started_at;  /* mono ms of init */
    int64_t minority_at; /* mono ms we last saw no majority; 0 never */
};

/* One suspect's accusers: a stamp per node, and counts per stamp, so that add,
 * drop and count cost the same however many there are. See reports.c. */
enum { STAMPS = 128 };
struct row {
    uint16_t suspect; /* or, when free, the next free row */
    uint16_t valid_n; /* reports */
    uint32_t bucket;  /* up to which expiry is done */
    uint32_t swept;   /* bucket of the last sweep */
    uint16_t stamped_n[STAMPS];
};

/* Failure reports (reports.c). */
struct reports {
    struct row *rows;
    uint16_t *accuser_no; /* of a node, + 1; 0 if it never accused anybody */
    uint16_t *accusers;   /* the node, or the next free number */
    uint8_t *stamps;      /* of a row's accusers, in squares */
    uint16_t *since;      /* the same shape: when the accuser began */
    uint32_t rows_max, rows_used, accusers_hi;
    uint32_t suspects_n; /* rows that are not free */
    uint16_t row_free, accuser_free;
};

/* FAIL messages that not every node was sent yet (verdict.c). */
enum { FAIL_BATCH_MAX = 16 }; /* that a node gets in one send */
struct fails {
    uint16_t *queue; /* nodes_max places */
    uint32_t queue_head, queue_n;
    uint16_t batch[FAIL_BATCH_MAX]; /* from the queue, and sent to the nodes before batch_to */
    uint16_t batch_n, batch_to;
    int64_t last_at; /* mono ms we last made a node FAIL; 0 never */
};

/* The last survey of a cluster without slots (slotless.c). */
struct slotless {
    int64_t survey_at;     /* mono ms of the next one */
    int64_t cut_off_until; /* mono ms before which we judge no silence */
    uint32_t quorum;
};

/* Did this process stand still, or those who read for it (core.c)? */
struct pause {
    int64_t next_tick_at; /* mono ms of the tick asked for after the last step */
    int64_t resumed_at;   /* mono ms of the end of the last pause */
    int64_t absent_until; /* mono ms of the end of the last one of a node timeout; 0 never */
    int64_t pfail_after;  /* mono ms; no PFAIL, no FAIL before */
    int64_t longest_ms;   /* of the pauses since the stall guard was last off */
    bool reads_late;      /* at the last tick: see notice_late_reads() */
};

/* The timer wheel (timer_wheel.c). */
enum { WHEEL_SLOTS = 512 };
struct wheel {
    struct wheel_place *places;      /* by node */
    int64_t at;                      /* mono ms, a multiple of TICK_MS, up to which it has turned */
    uint64_t bits[WHEEL_SLOTS / 64]; /* slots with somebody in them */
    uint16_t put_off; /* the last one that was, while it stands where it was put; NIL16 */
    uint16_t slots[WHEEL_SLOTS]; /* the first node of each, or NIL16 */
};

/* PINGs of this tick that are not due by time (ping_queue.c). */
enum { PING_QUEUE_MAX = 64 };
struct ping_queue {
    uint32_t n;
    uint32_t discovery_n; /* so far, to find members that we lack: core_discover_members() */
    uint16_t nodes[PING_QUEUE_MAX];
};

/* The last one to be pinged in its turn (probe_rotation.c). */
struct turn {
    uint16_t ix, gen;     /* SELF for nobody */
    int64_t at, taken_at; /* mono ms: of its PING, and of the last turn, that had one or not */
    int64_t digest_at;    /* mono ms of the next one with a digest */
    int64_t pong_smooth;  /* how long any PONG takes, in eighths of a ms */
    int64_t changed_at;   /* mono ms of the last turn that found a new version of the view, */
    uint64_t version;     /* which was this */
    bool is_early;        /* the next one is taken now */
};

/* A node whose PONG is overdue to others, in the place of its number modulo OVERDUE_MAX; a later
 * one takes it (probe_rotation.c). */
enum { OVERDUE_MAX = 256 };
struct overdue {
    uint16_t ix;
    int64_t told_at; /* mono ms */
};

/* What was done in this tick, and in this slice of it, against their bounds; and when what
 * is due by time goes on (tick.c). */
struct tick {
    int64_t random_ping_at; /* mono ms */
    int64_t pass_at;        /* mono ms before which no healthy node is due for a PING */
    uint32_t pings_n, dials_n;
    uint32_t slice_pings_n, slice_dials_n;
    uint32_t slice_fails_n; /* FAIL messages (verdict.c) */
    uint32_t copied_from;   /* gossip cache.frozen.copied_n as this step began */
    uint32_t pass_pos;      /* the place where the pass over all nodes goes on */
    int64_t slice_end;      /* mono ms */
    bool is_behind;         /* it stopped at a bound; go on soon */
};

/* A CLUSTER SAVECONFIG whose reply waits for a save. */
struct saveconfig {
    uint64_t token, seq;
};

/* What is saved, and what waits for it (saves.c). Saves are numbered: HS_EV_SAVED in core.h. */
enum { SAVECONFIGS_MAX = 64 }; /* one more is refused */
struct saves {
    uint64_t seq;             /* the last save that was asked for */
    uint64_t sync_seq;        /* the last that our header waits for */
    uint64_t done_seq;        /* on disk, with all before it */
    bool wanted, sync_wanted; /* at the end of this step */
    struct own_line {         /* this node in nodes.conf, as of the last save that was asked for */
        uint64_t config_epoch;
        uint32_t slots_ver;
        uint16_t master, flags;
    } own;
    uint32_t members_n; /* as of the last save that could not be deferred */
    uint32_t saveconfigs_n;
    struct saveconfig saveconfigs[SAVECONFIGS_MAX];
};

/* Our own header's change, for everybody to know (announce.c). */
struct announcement {
    uint64_t seq;      /* the save that has to be done first; 0 for none */
    int64_t next_at;   /* mono ms before which one that is not urgent waits */
    bool names_newest; /* somebody has joined since the last one */
    bool is_urgent;
    bool is_news_to_shard; /* our replicas have not been told yet */
};

/* A vote that waits for the save `seq`. */
struct vote_pending {
    uint64_t seq, epoch;
    uint16_t node, gen;
};

/* Our votes for others (recv_auth_request.c); they leave when they are on disk (saves.c). */
enum { VOTES_PENDING_MAX = 28 };
struct vote {
    uint64_t last_epoch;
    uint32_t pending_n;
    struct vote_pending pending[VOTES_PENDING_MAX];
};

/* How far our election is, as a replica whose master failed (election.c):
 *
 *     NONE -> PLANNED -> SAVING -> ASKED -> NONE, as master
 *
 *     SAVING          -> PLANNED  somebody asked in our epoch, or a later one
 *     ASKED           -> SAVING   others asked just after us: another epoch
 *     PLANNED         -> MISSED   its time is over
 *     SAVING, ASKED   -> LOST     its time is over
 *     any             -> PLANNED  after twice that time, if the master is still missed
 *     any             -> NONE     we follow another master, or are one
 */
enum election_phase {
    ELECTION_NONE,
    ELECTION_PLANNED, /* begins at `at` */
    ELECTION_MISSED,  /* we had not asked anybody */
    ELECTION_SAVING,  /* our epoch goes to the disk, with the save `save_seq` */
    ELECTION_ASKED,   /* votes are counted */
    ELECTION_LOST,
};

/* A candidate's first request follows its master's FAIL by these times, as in Redis. */
enum {
    ELECTION_DELAY_MS = 500,  /* lets FAIL reach the voters */
    ELECTION_JITTER_MS = 500, /* the largest random addition */
    ELECTION_RANK_MS = 1000,  /* for each better replica */
};

struct election {
    enum election_phase phase;
    bool has_shard_epoch; /* core_relayed_take_epoch() */
    bool is_forced;       /* an operator wants it */
    bool is_crowded;      /* votes may be lost: we retry at `ask_at` */
    int64_t at;           /* mono ms it begins or began */
    uint64_t epoch;
    uint64_t save_seq;
    int64_t held_until;   /* mono ms before which nobody hears of the epoch */
    uint64_t rival_epoch; /* the largest that somebody else asked for votes in */
    uint32_t votes_n, rank;
    uint32_t asks_n;          /* requests that were sent */
    int64_t sent_at;          /* mono ms of the last of them, */
    int64_t ask_at;           /* and before which there is no next one */
    int64_t shard_wait_until; /* mono ms until which another replica of the shard has its turn */
};

/* A failover that somebody asked for, as replica or as its master (manual_failover.c). */
struct manual {
    int64_t end_at;   /* mono ms it is given up; 0 for none */
    int64_t offset;   /* replica: the position to reach; -1 not known yet */
    uint16_t replica; /* master: who asked */
    bool can_start;
};

/* DEBUG: what is dropped on arrival (recv.c). */
struct drop {
    int64_t type; /* -1 none, -2 all */
    bool closes_link;
};

#endif
