/* core.h - the gossip protocol as a function of (state, event, now).
 *
 * hs_core_step() takes one event and the current time, updates the state, and returns a list of
 * actions. It does no I/O, reads no clock, draws no entropy, allocates no memory and never blocks,
 * so the daemon (src/gossip/owner) and the simulator (src/sim) run the same code.
 *
 * This node's epochs, slot claims and votes must be on disk before a message depends on them. The
 * core therefore requests a save (HS_ACT_SAVE with sync), and keeps sending its old header until
 * HS_EV_SAVED arrives. Only then does it send the new header or the vote.
 *
 * Threads: a struct hs_core belongs to one thread at a time. There are no locks.
 * Errors:  invalid input from a peer is counted and ignored. A broken invariant asserts.
 * Memory:  the caller owns every object. Pointers in an event are borrowed for the call. Offsets in
 *          an action index the caller's hs_actions.
 * Length: one interface, which is mostly the lists of events, commands and actions.
 */
#ifndef HEARSAY_CORE_H
#define HEARSAY_CORE_H

#include "hearsay/base.h"
#include "hearsay/handshake_order.h"
#include "hearsay/offer.h"
#include "hearsay/topo.h"
#include "hearsay/wire.h"

struct hs_core;            /* src/gossip/core/state.h */
struct hs_prefilter_table; /* prefilter.h */

#define HS_NODES_MAX 16384   /* the largest table: a node is a 16-bit index */
#define HS_GOSSIP_PERCENT 10 /* fixed in Redis, and the default in Valkey */

/* A connection handle, assigned by the caller. The generation exposes stale handles. */
struct hs_link {
    uint32_t ix, gen;
};

/* Identifies a connection attempt. The event that reports the outcome carries it back. */
struct hs_dial {
    uint16_t node, gen;
};

/* Holds the member records of many cores in one process, so that equal records are stored once. */
struct hs_record_store {
    const uint8_t *bytes;
    /* Returns the offset in `bytes` of a lasting copy of the record. */
    uint32_t (*put)(struct hs_record_store *store, const uint8_t *record, uint32_t len);
};

/* Fixed at start; every bound in the core derives from these. */
struct hs_core_opts {
    uint32_t nodes_max;    /* 2..HS_NODES_MAX, the local node included */
    uint32_t links_max;    /* exclusive upper bound of hs_link.ix */
    uint32_t connects_max; /* connection attempts per tick; 256 suffices */
    uint32_t frozen_min;   /* fewest gossip entries to send without copying; 0: 32 */
    uint32_t mesh_nodes;   /* cluster size at which the sparse mesh starts; 0: never */
    /* Size of the pub/sub retransmission buffer: a power of two, 2 to 32. 0 selects 2 if the sparse
     * mesh is enabled; otherwise 0 sends each message directly, as Redis does. */
    uint32_t repair_mib;
    bool has_asks;                   /* the caller handles HS_ACT_ASK with asks.h */
    uint64_t seed;                   /* the core's only source of randomness */
    struct hs_record_store *records; /* outlives the core; NULL: the core stores its own records */
    /* Makes a part of the core's memory writable, or returns false. NULL: all is writable. */
    bool (*commit)(void *p, size_t n);
};

/* Settings that CONFIG SET may change. The names follow redis.conf. */
struct hs_core_conf {
    uint32_t node_timeout_ms;
    uint32_t ping_interval_ms;   /* 0: half the node timeout */
    uint32_t digest_nodes;       /* cluster size at which digests start; 0: never */
    uint32_t restart_timeout_ms; /* PFAIL after refusing connections this long; 0: off */
    uint32_t gossip_percent;     /* of the nodes, per gossip section; 0: HS_GOSSIP_PERCENT */
    uint32_t blacklist_ttl_s;
    uint32_t migration_barrier;
    uint32_t replica_validity_factor;
    bool require_full_coverage;
    bool replica_no_failover, no_failover_if_empty;
    bool allow_replica_migration;
    bool watch_only; /* this node never takes slots or a master */
    bool is_monitor; /* this node peers only with other monitors, never with the servers */
    bool tls_cluster;
    bool has_key;                   /* the bus uses TLS with a shared key */
    bool has_seeds;                 /* `join` is set */
    uint32_t keep_ms;               /* service-hold-time */
    uint32_t hold_down_ms;          /* fleet-hold-down */
    uint32_t linger_ms;             /* broadcast-linger */
    uint32_t gossip_interval_ms;    /* between two batches of news; 0: the default */
    uint32_t change_rate;           /* fleet-change-rate; 0 outside a fleet */
    bool admits_unnamed;            /* also accept peers that have no cluster name */
    uint32_t cluster_name;          /* hash of the name, or 0; constant, like reap_after_ms */
    uint32_t reap_after_ms;         /* delay before down members are removed; 0 outside a fleet */
    uint16_t port, tls_port, cport; /* as announced to others */
    char announce_ip[HS_IP_LEN];    /* "": peers use our source address */
    char hostname[HS_HOSTNAME_MAX + 1];
    char nodename[HS_HOSTNAME_MAX + 1];
    /* Announced in Valkey's extensions: separate addresses for clients, and the zone. */
    char client_ipv4[16], client_ipv6[HS_IP_LEN];
    uint16_t client_port, client_tls_port; /* 0: none */
    char zone[HS_HOSTNAME_MAX + 1];
};

/* ---- events: each type's comment starts with the fields that it uses ---- */

enum hs_event_type {
    HS_EV_TICK,        /* time passed; due at hs_core_next_tick() or later */
    HS_EV_LINK_UP,     /* link, up */
    HS_EV_LINK_DOWN,   /* link: gone, and everything queued on it is lost */
    HS_EV_DIAL_FAILED, /* dial: the connect failed */
    HS_EV_SECURING,    /* dial: connected; LINK_UP follows the TLS handshake */
    HS_EV_RECEIVING,   /* link: more bytes of an incomplete frame have arrived */
    HS_EV_RECV,        /* link, msg: one frame that passed hs_wire_check() */
    HS_EV_COMMAND,     /* cmd */
    HS_EV_SAVED,       /* saved_seq: that save and all before it are durable */
};

struct hs_link_up {
    bool outbound;
    struct hs_dial dial;      /* outbound only */
    char peer_ip[HS_IP_LEN];  /* numeric text */
    char local_ip[HS_IP_LEN]; /* the address of the local socket */
};

enum hs_cmd_type {
    HS_CMD_MEET,     /* ip, port, cport, is_automatic */
    HS_CMD_ADDSLOTS, /* ranges */
    HS_CMD_DELSLOTS, /* ranges */
    HS_CMD_FLUSHSLOTS,
    HS_CMD_SETSLOT_MIGRATING, /* slot, id */
    HS_CMD_SETSLOT_IMPORTING, /* slot, id */
    HS_CMD_SETSLOT_NODE,      /* slot, id */
    HS_CMD_SETSLOT_STABLE,    /* slot */
    HS_CMD_FORGET,            /* id */
    HS_CMD_REPLICATE,         /* id */
    HS_CMD_RESET,             /* hard, id (the new one, if hard), shard_id */
    HS_CMD_SAVECONFIG,
    HS_CMD_SET_CONFIG_EPOCH, /* epoch */
    HS_CMD_BUMPEPOCH,
    HS_CMD_COUNT_REPORTS, /* id */
    HS_CMD_FAILOVER,      /* failover */
    HS_CMD_OFFSET,        /* offset: the local data store's replication offset */
    HS_CMD_CONF,          /* conf */
    HS_CMD_RESETSTAT,
    HS_CMD_KILL_LINK,     /* id, kill_to, kill_from: a DEBUG command, like the next two */
    HS_CMD_DROP_FILTER,   /* dropped_type: a message type; -1 none, -2 all */
    HS_CMD_DROP_CLOSES,   /* closes_link: whether a dropped message also closes its link */
    HS_CMD_PUBLISH,       /* publish, publish_n > 0, sharded; replies with the receiver count */
    HS_CMD_TAGS_SET,      /* tags; TAGS_SET and TAGS_DEL reply after the save */
    HS_CMD_TAGS_DEL,      /* tags: the keys to delete; values are ignored */
    HS_CMD_PUBLISH_WAITS, /* waiting_bytes, which hs_core_may_publish() has just refused */
    HS_CMD_BACKLOG,       /* has_backlog: deliveries to local subscribers are piling up */
    HS_CMD_SAVE_FAILED,   /* commands that wait for the disk get HS_CMD_ERR_NOT_SAVED */
    HS_CMD_FLUSH,         /* the process is about to stop: see hs_core_is_flushed() */
    HS_CMD_LEAVE,         /* is_stopping. HS_NOTE_LEFT follows. */
    HS_CMD_RESTART,       /* grace_ms, leaves_after_grace */
    HS_CMD_KEYS,          /* keys: the shared keys that this node has loaded */
    HS_CMD_SERVICES,      /* offer, and the four fields after it; gets no reply */
    HS_CMD_DRAIN,         /* is_drained; the reply waits for the disk */
    HS_CMD_NO_SEED,       /* `join` has found that this node is its only seed */
    HS_CMD_SEEDS,         /* in a fleet: seeds; are_resolved: all names in `join` */
    /* In a fleet: ip, routed_ip, source; seeds: the host's candidates; is_proposal. */
    HS_CMD_ADDRESS,
    HS_CMD_TEST_PORT, /* ip: a fleet member invites its neighbours to connect there */
    /* These three have `definitions`, and the id of a member with that hash. They get no reply. */
    HS_CMD_DEFINITIONS_ASK,
    HS_CMD_DEFINITIONS_SEND,
    HS_CMD_DEFINITIONS_KNOWN, /* marks the member as changed; is_for_all: all members */
    HS_CMD_RESTORE,           /* the local store's data is intended, although replicas are ahead */
};

enum hs_failover { HS_FAILOVER_DEFAULT, HS_FAILOVER_FORCE, HS_FAILOVER_TAKEOVER };

struct hs_slot_range {
    uint16_t first, last; /* inclusive, first <= last < HS_SLOTS */
};

struct hs_seed {
    char ip[HS_IP_LEN];
    uint16_t port, cport;
};

enum { HS_DEFINITIONS_ATTEMPTS = 4 }; /* one round of requests, each to another kind of peer */

struct hs_definitions_message {
    uint64_t hash;
    uint32_t attempt;    /* ASK: below HS_DEFINITIONS_ATTEMPTS */
    struct hs_link link; /* SEND */
    const uint8_t *fields;
    uint32_t fields_n;
};

struct hs_cmd {
    enum hs_cmd_type type;
    uint64_t token; /* comes back in the reply */
    struct hs_node_id id;
    char shard_id[HS_ID_LEN];
    char ip[HS_IP_LEN];
    char routed_ip[HS_IP_LEN]; /* another address of the host, from which connections start */
    uint16_t port, cport;
    uint16_t slot;
    union { /* a command has at most one of these flags */
        bool hard, closes_link, has_backlog, is_stopping, leaves_after_grace;
        bool is_drained, are_resolved, is_proposal, is_for_all;
        bool has_value; /* of a subscriber's reply to an ask, which the owner handles */
    };
    bool kill_to, kill_from;
    bool is_automatic; /* no operator asked for the command */
    struct hs_key_ids keys;
    enum hs_failover failover;
    union { /* a command has at most one of these numbers */
        int64_t epoch, offset, dropped_type, waiting_bytes, grace_ms;
    };
    /* In the caller's order. If ranges_bad, the argument after the last range
     * was invalid: errors in the ranges before it are reported first. */
    const struct hs_slot_range *ranges;
    uint32_t ranges_n;
    bool ranges_bad;
    const struct hs_core_conf *conf;
    const char *tags; /* a valid set (tags.h) */
    const struct hs_offer *offer;
    const struct hs_definitions_message *definitions;
    const struct hs_publish *publish; /* each at most HS_PUBLISH_MAX */
    uint32_t publish_n;
    struct hs_ask_mark ask; /* PUBLISH of one unsharded message */
    const struct hs_seed *seeds;
    uint32_t seeds_n; /* at most HS_SEEDS_MAX */
    enum hs_address_source source;
    bool sharded;
};

/* Command results. The client port maps them to reply texts. */
enum hs_cmd_err {
    HS_CMD_OK,        /* number: an epoch or a count, depending on the command */
    HS_CMD_ERR_STILL, /* BUMPEPOCH changed nothing; number: the epoch */
    HS_CMD_ERR_UNKNOWN_NODE,
    HS_CMD_ERR_BAD_ADDRESS,
    HS_CMD_ERR_BAD_SLOT,
    HS_CMD_ERR_SLOT_BUSY,       /* number: slot */
    HS_CMD_ERR_SLOT_UNASSIGNED, /* number: slot */
    HS_CMD_ERR_SLOT_TWICE,      /* number: slot */
    HS_CMD_ERR_NOT_OWNER,       /* number: slot */
    HS_CMD_ERR_ALREADY_OWNER,   /* number: slot */
    HS_CMD_ERR_DONT_KNOW_NODE,
    HS_CMD_ERR_TARGET_NOT_MASTER,
    HS_CMD_ERR_NOT_MASTER, /* SETSLOT or RESTORE on a replica */
    HS_CMD_ERR_FORGET_MYSELF,
    HS_CMD_ERR_FORGET_MASTER,
    HS_CMD_ERR_REPLICATE_MYSELF,
    HS_CMD_ERR_REPLICATE_REPLICA,
    HS_CMD_ERR_NOT_EMPTY,  /* REPLICATE on a master with slots */
    HS_CMD_ERR_WATCH_ONLY, /* a watch-only node cannot take slots or a master */
    HS_CMD_ERR_EPOCH_KNOWN_NODES,
    HS_CMD_ERR_EPOCH_SET,
    HS_CMD_ERR_FAILOVER_ON_MASTER,
    HS_CMD_ERR_MASTER_UNKNOWN,
    HS_CMD_ERR_MASTER_DOWN,
    HS_CMD_ERR_NO_VOTERS,     /* FAILOVER where no master has slots */
    HS_CMD_ERR_TABLE_FULL,    /* MEET when nodes_max are known */
    HS_CMD_ERR_SAVES_WAITING, /* SAVECONFIG or TAGS: too many replies await a save */
    HS_CMD_ERR_CUT_OFF,       /* SETSLOT NODE, at a master that may have been replaced */
    HS_CMD_ERR_TAGS,          /* number: enum hs_tags_err */
    HS_CMD_ERR_NOT_SAVED,     /* SAVECONFIG or TAGS: a save has failed, and will be retried */
    HS_CMD_ERR_CONF_CHANGED,  /* owner thread: the configuration changed concurrently */
    HS_CMD_ERR_ASKS_FULL,     /* owner thread: too many open asks, or no memory for an ask */
    HS_CMD_ERR_ASK_HELD,      /* owner thread: backpressure has held an ask until its timeout */
    HS_CMD_ERR_NO_LIST,       /* owner thread: the audience of an ask is unknown */
    HS_CMD_ERR_NO_QUESTION,   /* owner thread: no ask awaits this reply */
    HS_CMD_ERR_STOPPING,      /* owner thread: shutting down; number: unpublished messages */
};

struct hs_event {
    enum hs_event_type type;
    struct hs_link link;
    struct hs_dial dial;
    bool refused;          /* DIAL_FAILED: ECONNREFUSED */
    uint8_t handshake_end; /* DIAL_FAILED: enum hs_handshake_end */
    bool is_rejected;      /* DIAL_FAILED: the TLS handshake failed */
    bool is_self;          /* DIAL_FAILED: the TLS handshake has reached this process */
    bool cannot_deliver;   /* RECV of HS_MSG_RUN: the core must refetch these messages later */
    bool caller_stores;    /* RECV of HS_MSG_RUN: the caller copies the frame on HS_ACT_STORE */
    uint32_t waited_ms;    /* RECV: how long the frame was queued */
    uint64_t saved_seq;
    int64_t deaf_ms; /* TICK: the longest time that input may have waited unread */
    const struct hs_link_up *up;
    const struct hs_view *msg;
    const struct hs_parsed *parsed; /* RECV: hs_prefilter_gossip() of msg, or NULL */
    const struct hs_cmd *cmd;
};

/* ---- actions: each type's comment starts with the fields that it uses ---- */

enum hs_action_type {
    HS_ACT_CONNECT, /* dial, ip, port: LINK_UP or DIAL_FAILED follows */
    HS_ACT_CLOSE,   /* link; the core ignores the LINK_DOWN that follows */
    HS_ACT_SEND,    /* link, off, len, control; actions may share bytes. Without control, number
                     * counts the pub/sub messages. If outline is set, it lists the pieces of the
                     * frame, which lie at off and in the lent gossip cache. */
    HS_ACT_SAVE,    /* seq, sync: write the topology, then report HS_EV_SAVED. Without sync, fsync
                     * is optional. With is_deferrable, the topology may be written seconds later,
                     * and sync applies only to hs_core_epochs(). */
    HS_ACT_REPLY,   /* token, err, number: a command's outcome */
    HS_ACT_DELIVER, /* sharded: pass the messages in the event's frame to our subscribers.
                     * number: leading messages to skip, because they were already delivered */
    HS_ACT_RELAY,   /* link, off, len: a run of `number` messages in hs_core_runs(), valid
                       until the next step or while its block is lent. The core repairs its loss. */
    HS_ACT_STORE,   /* off: where in hs_core_runs() the caller must copy the event's frame */
    HS_ACT_DEFINITIONS, /* a member has sent the event's frame, whose item is for the caller */
    HS_ACT_ASK,         /* the event's frame is HS_MSG_ASK, or a run with an ask that this step
                           delivers. number: the sender's index among the peers */
    HS_ACT_ASK_COPY,    /* the event's frame is a run with an ask that this node has passed */
    HS_ACT_NOTE,        /* note, node, other, number: something worth a log line */
};

enum hs_note {
    HS_NOTE_NODE_ADDED,     /* node; other: the gossip's sender, or HS_NIL for MEET */
    HS_NOTE_HANDSHAKE_DONE, /* node */
    HS_NOTE_HANDSHAKE_TIMEOUT,
    HS_NOTE_MEET_UNANSWERED, /* a MEET command timed out: IP at off, port; number: ms */
    HS_NOTE_PFAIL,           /* node */
    HS_NOTE_PFAIL_CLEARED,
    HS_NOTE_REPORTED,       /* node; other: the voter that reported its failure */
    HS_NOTE_REPORT_DROPPED, /* node; other: the voter that withdrew its report */
    HS_NOTE_FAIL,           /* node; other: FAIL's sender, HS_NIL if local; number: reports */
    HS_NOTE_FAIL_CLEARED,
    HS_NOTE_STATE_OK,
    HS_NOTE_STATE_FAIL,       /* number: 0 slots uncovered, 1 minority, 2 a store in doubt */
    HS_NOTE_ADDRESS_CHANGED,  /* node */
    HS_NOTE_ID_MISMATCH,      /* node: another id answered at its address */
    HS_NOTE_ROLE_MASTER,      /* node */
    HS_NOTE_ROLE_REPLICA,     /* node; other: its master */
    HS_NOTE_SLOTS_MOVED,      /* node: the new owner; number: how many */
    HS_NOTE_EPOCH_COLLISION,  /* number: this node's new epoch; other: the colliding master */
    HS_NOTE_EPOCH_BUMPED,     /* number: the new epoch */
    HS_NOTE_FORGOTTEN,        /* id; other: the sender, or HS_NIL for a command */
    HS_NOTE_TABLE_FULL,       /* id: a node that was not added */
    HS_NOTE_BAD_SENDER,       /* a frame that was ignored; number: its type */
    HS_NOTE_OWN_ADDRESS,      /* this node has learned its own IP address */
    HS_NOTE_VOTE_GRANTED,     /* node, number: epoch */
    HS_NOTE_VOTE_REFUSED,     /* node, number: enum hs_refusal */
    HS_NOTE_ELECTION_PLANNED, /* number: delay in ms; rank, offset */
    HS_NOTE_ELECTION_STARTED, /* number: epoch */
    HS_NOTE_ELECTION_EXPIRED,
    HS_NOTE_ELECTION_WON, /* number: epoch */
    HS_NOTE_MF_STARTED,   /* other: replica asking for manual failover; HS_NIL: a command */
    HS_NOTE_MF_ABORTED,
    HS_NOTE_STORE_BEHIND, /* number: the offset of this master's store */
    HS_NOTE_STORE_AHEAD,  /* node: the master that this node replaces; number: that node's offset */
    HS_NOTE_UPDATE_SENT,  /* node: the receiver; other: the slot owner */
    HS_NOTE_RESUMED,      /* number: ms that the process or its reads stalled */
    HS_NOTE_MISSED, /* id: the publisher, or zeros if unknown; number: messages. Never dropped */
    HS_NOTE_MEMBER_LEFT, /* node */
    HS_NOTE_REAPED,      /* id */
    HS_NOTE_LEFT,      /* this node has left; other and number: itself and its grace, to restart */
    HS_NOTE_UNLISTED,  /* the fleet has removed this node, which joins again */
    HS_NOTE_CLONED,    /* id: the new ID of this node */
    HS_NOTE_GHOST,     /* id: a member from nodes.conf that the cluster has removed */
    HS_NOTE_UNSTABLE,  /* node, which may be this node; number: seconds of its hold */
    HS_NOTE_THROTTLED, /* this node's changes begin to wait; number: fleet-change-rate */
    HS_NOTE_UNTHROTTLED,
    HS_NOTE_STEADY,          /* the hold of this node has ended */
    HS_NOTE_RESTARTS,        /* node; number: ms left of its grace */
    HS_NOTE_NOT_RESTARTED,   /* node: its grace has ended */
    HS_NOTE_EARLIER_SKIPPED, /* a stream was joined after messages that may postdate this start */
    HS_NOTES,
};

/* Why a vote was refused, in the order of the checks. */
enum hs_refusal {
    HS_REFUSAL_NONE,
    HS_REFUSAL_NOT_A_VOTER,
    HS_REFUSAL_OLD_EPOCH,
    HS_REFUSAL_VOTED_IN_EPOCH,
    HS_REFUSAL_NOT_A_REPLICA,
    HS_REFUSAL_MASTER_NOT_FAILED,
    HS_REFUSAL_VOTED_FOR_SHARD,
    HS_REFUSAL_SLOT_EPOCH,
    HS_REFUSAL_BUSY, /* too many votes wait for the disk */
    HS_REFUSALS,
};

struct hs_action {
    uint8_t type; /* enum hs_action_type */
    uint8_t note; /* enum hs_note */
    bool sync, sharded;
    bool is_backlog;    /* RELAY: the run is old, so the peer is catching up */
    bool is_deferrable; /* SAVE: only the two epochs and other nodes changed; see HS_ACT_SAVE */
    bool control;       /* SEND: overtakes queued pub/sub on the same link */
    uint16_t err;       /* enum hs_cmd_err */
    uint16_t port;
    struct hs_link link;
    struct hs_dial dial;
    uint32_t off, len; /* a range of hs_actions.bytes; for CONNECT, the IP address */
    union {
        struct hs_outline *outline; /* SEND: the frame as a scatter-gather list, or NULL */
        uint32_t rank;              /* ELECTION_PLANNED: this replica's rank */
    };
    hs_ix node, other; /* NOTE: the nodes concerned, or HS_NIL */
    union {
        uint64_t seq, token;
        int64_t offset; /* ELECTION_PLANNED: the replication offset */
    };
    int64_t number;
    struct hs_node_id id; /* NOTE: identifies a node that is not in the node table */
};

/* The output buffer of one step. hs_core_actions_max() entries and hs_core_bytes_max() bytes
 * suffice for any step. */
struct hs_actions {
    struct hs_action *v;
    uint32_t n, max;
    uint8_t *bytes;
    uint32_t bytes_n, bytes_max;
    uint64_t lent_blocks; /* set by the caller: bitmap of repair buffer blocks still in use */
};

uint32_t hs_core_actions_max(const struct hs_core_opts *opts);
/* The output bytes that the next step may need; at most hs_core_bytes_max(). */
uint32_t hs_core_bytes_need(const struct hs_core *c);
uint32_t hs_core_bytes_max(const struct hs_core_opts *opts);
/* The additional output bytes that HS_CMD_PUBLISH needs for each message. */
uint32_t hs_core_publish_need(const struct hs_core *c, const struct hs_publish *p);
/* False if an unsharded HS_CMD_PUBLISH with bodies of `len` bytes should wait, because the cluster
 * is behind. The caller then repeats HS_CMD_PUBLISH_WAITS. Only a step changes the answer. */
bool hs_core_may_publish(const struct hs_core *c, uint32_t len);
/* The pub/sub bytes that this node may have in flight. Split a batch that is longer. */
uint32_t hs_core_publish_window(const struct hs_core *c);
/* How often a peer has stopped taking this node's messages. */
uint64_t hs_core_publish_stalls(const struct hs_core *c);
/* Until this time, the caller should read links with runs only once per period (linger.h). */
hs_mono hs_core_busy_until(const struct hs_core *c);
/* Whether this node and the link's peer both have a zone, and those zones differ. */
bool hs_core_link_crosses_zones(const struct hs_core *c, struct hs_link l);
/* Whether other nodes hold all that this node has published. */
bool hs_core_is_flushed(const struct hs_core *c);
/* The final position of this node's pub/sub stream, for the last save before shutdown. */
struct hs_topo_stream hs_core_last_stream(const struct hs_core *c);

/* Whether the node is leaving its fleet. Its caller must then refuse PUBLISH. */
bool hs_core_is_leaving(const struct hs_core *c);
/* Pub/sub retransmission buffer: HS_FRAME_FLOOR-byte blocks, plus spares for blocks being sent. */
enum { HS_REPAIR_MIB = 32, HS_LENT_BLOCKS_MAX = 8 };
uint8_t *hs_core_runs(const struct hs_core *c);

/* ---- the lent gossip cache ----
 *
 * A gossip section is a range of the gossip cache. A caller with scatter-gather I/O can
 * periodically freeze an immutable copy of that cache, and SEND actions then point into the copy.
 * Without a recent copy, the core copies the entries into each message.
 */

/* The buffer size that hs_core_cache_freeze() needs. */
uint32_t hs_core_cache_max(const struct hs_core_opts *opts);
/* Whether a new copy would save more than it costs. */
bool hs_core_cache_due(const struct hs_core *c);
/* Copies the cache to `to` and returns the length. SENDs use this copy until the next call. */
uint32_t hs_core_cache_freeze(struct hs_core *c, uint8_t *to);

/* Publishes the table for hs_prefilter_gossip(). The core tolerates results from an old table. */
bool hs_core_table_due(const struct hs_core *c);
size_t hs_core_table_size(const struct hs_core *c);
void hs_core_table_write(struct hs_core *c, struct hs_prefilter_table *t);

/* ---- creating and running a core ---- */

size_t hs_core_size(const struct hs_core_opts *opts);

/* Builds a core in `mem`, which must be zeroed, 64-byte aligned and hs_core_size() long. `boot` is
 * the content of nodes.conf, with the local node first, and must fit nodes_max. A new node passes
 * only its ID and shard ID. To destroy the core, free the memory. Returns NULL if
 * opts->commit fails. */
struct hs_core *hs_core_init(void *mem, const struct hs_core_opts *opts,
                             const struct hs_core_conf *conf, const struct hs_topo *boot,
                             struct hs_now now);

/* Applies one event; *out is emptied first. Cost is linear in the message,
 * never in nodes_max. */
void hs_core_step(struct hs_core *c, const struct hs_event *ev, struct hs_now now,
                  struct hs_actions *out);

/* Prefetches the state for a frame that will be processed after `ahead` other events. Call it with
 * ahead = 2, 1 and 0 in turn. `frame` is NULL for a tick. Changes no state. */
void hs_core_expect(const struct hs_core *c, struct hs_link link, const uint8_t *frame,
                    uint32_t len, uint32_t ahead);

/* When the next HS_EV_TICK is due. A late tick is safe. */
hs_mono hs_core_next_tick(const struct hs_core *c);

/* ---- queries ---- */

/* Increases with every change of the topology, except timestamps and new inbound links. */
uint64_t hs_core_version(const struct hs_core *c);
bool hs_core_has_member(struct hs_core *c, const struct hs_node_id *id);
/* Counts the closed links to neighbours. A request for definitions may be lost with such a link. */
uint32_t hs_core_links_lost(const struct hs_core *c);

/* Whether this member of a large cluster has recently been short of CPU time. The caller should
 * then postpone the work that nothing waits for. */
bool hs_core_is_overloaded(const struct hs_core *c);

/* The time until which the caller may batch mesh updates, because this node would not relay them
 * earlier. They must be delivered before the next tick. Heartbeats never wait. */
hs_mono hs_core_news_at(const struct hs_core *c);

/* The vars line of nodes.conf. */
void hs_core_epochs(const struct hs_core *c, uint64_t *current, uint64_t *last_vote);

/* Takes a snapshot of the core. The caller allocates t with the sizes of hs_core_topo_need(). */
void hs_core_topo_need(const struct hs_core *c, uint32_t *nodes, uint32_t *open, uint32_t *strings);
void hs_core_topology(const struct hs_core *c, struct hs_now now, struct hs_topo *t);
/* Refreshes only the unversioned fields of t, at a fifth of the cost. This core must have filled t
 * at its current version. */
void hs_core_topology_again(const struct hs_core *c, struct hs_now now, struct hs_topo *t);

/* Where a fleet's nodes lie in its snapshots. Starts zeroed, and belongs to one core. */
struct hs_core_places {
    uint32_t n, refresh_ix;
    hs_mono refreshed_at;
    uint16_t place[HS_NODES_MAX]; /* by node; valid if `node` points back */
    uint16_t node[HS_NODES_MAX];  /* by place */
    uint8_t marks[HS_NODES_MAX];  /* by place */
};

/* Whether the next two functions apply: in a fleet without slots. */
bool hs_core_has_places(const struct hs_core *c);
/* Like hs_core_topology(), but nodes keep their places from the last call of either function. */
void hs_core_topology_placed(struct hs_core *c, struct hs_now now, struct hs_core_places *v,
                             struct hs_topo *t);
/* Updates t, which has the nodes of that last call, at a cost that depends on the changes. The
 * unversioned fields of other nodes may be a second old. Returns false if t lacks room or too much
 * has changed. The caller must then use hs_core_topology_placed(). */
bool hs_core_topology_patch(struct hs_core *c, struct hs_now now, struct hs_core_places *v,
                            struct hs_topo *t);

/* The topology to write to nodes.conf. A fleet member saves only itself and a few contacts. t has
 * room for hs_core_topo_need(), and for HS_CONTACTS_MAX further nodes. */
enum { HS_CONTACTS_MAX = 32 };
void hs_core_saved_topology(const struct hs_core *c, struct hs_now now, struct hs_topo *t);

/* The id of a node named in a note. */
const struct hs_node_id *hs_core_node_id(const struct hs_core *c, hs_ix node);

/* A node with a valid failure report about a suspect. */
struct hs_accuser {
    struct hs_node_id id;
    int64_t since_ms; /* first report: Unix ms, to the second; 0 if many hours ago */
    int64_t last_ms;  /* latest report: Unix ms, to 1/32 of the node timeout */
};

/* Returns how many nodes report the suspect, and writes up to `max` of them. O(nodes). */
uint32_t hs_core_accusers(const struct hs_core *c, const struct hs_node_id *suspect,
                          struct hs_now now, struct hs_accuser *out, uint32_t max);

/* Counters for metrics and tests, in the order of hs_core_counter_name(). */
uint32_t hs_core_counters(const struct hs_core *c, const uint64_t **values);
const char *hs_core_counter_name(uint32_t i);
uint32_t hs_core_counters_n(void);

enum hs_core_histogram {
    HS_CORE_PONG_MS,       /* time from a PING to its PONG */
    HS_CORE_AGREE_MS,      /* time from the local PFAIL to FAIL, whichever node decides */
    HS_CORE_CHANGE_AGE_MS, /* from the writing of a listed fleet member's record to its arrival */
    HS_CORE_HISTOGRAMS,
};
const struct hs_histogram *hs_core_histogram(const struct hs_core *c, enum hs_core_histogram which);

/* Asserts every invariant. For tests and the simulator. */
void hs_core_check(const struct hs_core *c);
/* Asserts that `copy` equals c's memory, apart from the prefilter's state. Changes `copy`. */
void hs_core_check_same(const struct hs_core *c, void *copy);

#endif
