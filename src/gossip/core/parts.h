/* parts.h - the state of the core's subsystems, with the file that owns each struct. */
#ifndef HEARSAY_CORE_PARTS_H
#define HEARSAY_CORE_PARTS_H

#include "table/node.h"

/* A decoded header (recv_header.c). A light frame sets only `view` and `type`. */
struct message {
    const struct hs_view *view;              /* the whole frame */
    const struct hs_parsed *parsed;          /* the prefilter's result, or NULL */
    const uint8_t *sender, *slaveof, *slots; /* point into the frame */
    uint64_t current_epoch, config_epoch;    /* 0 if epochs_refused */
    uint64_t members_hash;
    int64_t repl_offset;
    uint16_t type, flags;
    uint8_t mflags;
    bool epochs_refused;
    bool is_relayed; /* the message was expanded from a mesh record (mesh_records.c) */
};

struct address {
    char ip[HS_IP_LEN];
    uint16_t port, pport, cport;
};

/* A second address from which a known node ID has sent frames (addresses.c). */
struct second_address {
    struct address address;
    uint16_t node;
    bool has_answered; /* the first address has answered since asked_at */
    bool is_twin;      /* both addresses connect to this node, so there are two processes */
    int64_t heard_at;  /* mono ms of the last frame from the second address */
    int64_t asked_at;  /* mono ms of the pending probe of the first address, or 0 */
};

/* A sender that is not a member (unknown_senders.c). */
struct stranger {
    struct hs_node_id id;
    char ip[HS_IP_LEN];
    int64_t first_at, last_at; /* mono ms */
    uint64_t frames_n;
};

/* The address of a handshake that timed out (handshake.c). */
struct failed_handshake {
    char ip[HS_IP_LEN];
    uint16_t cport; /* 0 for none */
    int64_t at;     /* mono ms */
};

/* A forgotten node, which gossip may not bring back: blacklist.c. */
struct blacklisted {
    struct hs_node_id id;
    int64_t until;        /* mono ms; 0 for a tombstone without a ban */
    int64_t lifted_until; /* mono ms; a MEET overrides the bans that end by then. 0 for none */
    uint64_t version;     /* version of the node's mesh entry when the node was forgotten */
};

struct blacklist {
    struct blacklisted *v; /* core_blacklist_max() entries */
    uint16_t *by_id;       /* indices into v, in ID order */
    int64_t until;         /* mono ms by which all bans have ended */
    uint32_t n;
    uint32_t ping_ix; /* the first entry that the next PING considers */
};

/* An immutable, caller-held copy of the gossip cache for zero-copy sends (gossip_writer.c). */
struct frozen {
    uint8_t *bytes;       /* this node's slot bitmap, then the entries */
    uint32_t wanted_n;    /* gossip entries that could have used the copy since it was made */
    bool has_unlinked;    /* see names_linked_only() */
    bool valid;           /* matches the gossip cache, except for timestamps */
    int64_t at;           /* mono ms the copy was made */
    uint32_t copied_n;    /* entries copied into messages since the freeze */
    uint32_t shared_from; /* start of the shared window: see pick_from() */
    uint32_t shared_left; /* messages that may still use the shared window */
    int64_t shared_at;    /* mono ms the shared window was picked */
};

/* Parallel arrays, indexed by cache position (gossip_cache.c). */
struct cache {
    uint8_t *entries; /* in wire format, without the PONG time */
    struct summary *summaries;
    uint16_t *nodes;             /* node indices */
    uint64_t *tags;              /* ID hashes; colliding nodes would share PONG times */
    uint32_t healthy_n, pfail_n; /* sizes of the cache's leading healthy and PFAIL regions */
    struct frozen frozen;
};

/* All data of one cache position, for moving an entry. */
struct place {
    uint8_t entry[HS_GOSSIP_LEN];
    uint64_t tag;
    struct summary summary;
    uint16_t ix;
};

/* The state of sorting the gossip cache (gossip_sort.c). */
struct order {
    uint16_t *places;    /* scratch space of 2 * nodes_max elements */
    uint32_t unsorted_n; /* changes to the healthy region since the last sort */
    int64_t sorted_at;   /* mono ms */
};

/* Maps a node ID to its gossip cache position (node_index.c). */
struct index {
    uint32_t *slots; /* open addressing: fingerprint << 16 | place + 1 */
    uint32_t mask;
    uint64_t seed;
};

/* All known nodes, including this node and excluding handshakes (members.c). */
enum { NEWEST_MAX = 32 }; /* the newest members get priority in gossip to hearsayd peers */
struct members {
    uint16_t *nodes; /* node indexes, sorted by node ID */
    uint32_t n;
    uint32_t newest_n; /* total ever added; the write cursor of newest[] */
    uint64_t hash;
    uint16_t newest[NEWEST_MAX]; /* a ring; SELF replaces a removed member */
};

/* How much gossip a message has (digest.c). */
enum gossip_mode {
    GOSSIP_FULL,           /* a tenth of the nodes, as in Redis */
    GOSSIP_WITH_DIGEST,    /* only a few gossip entries; a digest covers the other nodes */
    GOSSIP_MEMBERS_DIFFER, /* full size, with the newest members first */
    GOSSIP_SHORT,          /* three gossip entries */
    GOSSIP_NONE,           /* no gossip; the peer gets sparse mesh updates instead */
};

/* Counts the full gossip sections in tick number `at`, for core_limit_full_gossip(). */
struct full_gossip {
    int64_t at;
    uint32_t n;
};

/* A gossip section: entries that were copied, and then ranges of the frozen copy. */
enum { LENT_RANGES_MAX = 6 }; /* two windows, each split at the wrap and at the receiver */
struct section {
    uint32_t copied_n, frozen_n;
    uint32_t ranges_n;
    struct {
        uint16_t pos, n;
    } ranges[LENT_RANGES_MAX];
};

/* This node's extensions, encoded, without forgotten nodes (ext.c). */
struct ext {
    uint16_t common_n, client_n; /* extension counts of the common and client parts */
    uint32_t hostname_len;       /* 0 without a host name */
    uint32_t common_len;         /* bytes of the hostname and node name extensions */
    uint32_t client_len;         /* bytes of Valkey's client extensions, which come next */
    uint32_t shard_len;          /* bytes of the shard ID extension, which comes last */
    uint8_t bytes[3 * (8 + 256) + (8 + 16) + (8 + 48) + 2 * 16 + 48];
};

/* list_trust.c */
enum reach { REACHES_NONE, REACHES_FEW, REACHES_MOST };

struct list_trust {
    int64_t complete_at;        /* mono ms from which the member list counts as complete */
    enum reach reach;           /* how many of the expected members this node reaches */
    int64_t reach_at;           /* mono ms when `reach` last changed */
    int64_t grew_at, review_at; /* mono ms of the last new member, and of the next review */
    int64_t started_at;         /* mono ms when the wait began */
    int64_t peer_until;         /* mono ms until which a peer with a list counts as reachable */
    int64_t cut_until;          /* mono ms until which the table has lacked room, or 0 */
    uint32_t members_n;         /* member count at the last review */
};

/* The address of a former member. A contact is dialled, but never listed or relayed. */
struct contact {
    struct hs_node_id id;
    char ip[HS_IP_LEN];
    uint16_t port, cport;
    bool is_urgent;   /* dial this contact without the usual pause */
    bool is_awaited;  /* the member was alive when last seen, and its host has not refused since */
    int64_t added_at; /* mono ms */
};

struct contacts {
    uint32_t n;
    struct contact v[HS_CONTACTS_MAX]; /* the oldest first */
};

/* What a node with a cluster name tells its peers about itself. Times are mono ms. */
struct own {
    enum hs_life life;
    uint32_t process;  /* random ID of this process; see HS_OFF_PROCESS */
    uint16_t hold_s;   /* as in struct hs_life_ext */
    bool is_throttled; /* likewise, and so are the next two */
    bool leaves_after_grace;
    uint32_t grace_ms;
    int64_t invited_until, accepts_at, deferred_until; /* see invitations.c */
    enum hs_predecessor predecessor;
    bool has_joined;     /* so a member has heard of the predecessor */
    bool has_signed_off; /* the fleet has heard the final record, and so the end of the stream */
    uint32_t former_process; /* before this process found itself copied, or 0 */
    bool is_copied;          /* that finding is new; handled at the end of the step */
    struct hs_node_id inviter;
    char self_report[HS_HOSTNAME_MAX + 1]; /* self_report.h; the core does not read it */
    struct hs_tag_layers tag_layers;
};

/* roll_call.c */
struct roll_call {
    int64_t at;       /* mono ms of the next question */
    uint32_t saved_n; /* members with STANDING_SAVED */
    uint16_t peer;    /* the last peer asked */
    uint16_t asked_n; /* questions in this round */
};

/* Slot ownership and migrations (slots.c). */
struct slots {
    uint32_t migrating_n, importing_n, assigned_n;
    bool has_unreleased;      /* some node may have past.awaits_release set */
    uint32_t failed_n;        /* slots owned by FAIL nodes */
    uint32_t ver;             /* counts the changes, so that no two nodes get the same slots_ver */
    uint16_t owner[HS_SLOTS]; /* node or NIL16 */
    uint16_t migrating[HS_SLOTS]; /* node + 1, 0 for none */
    uint16_t importing[HS_SLOTS];
    uint8_t abandoned[HS_SLOTS_BYTES];  /* bitmap: slots that their owner no longer claims */
    uint8_t conceded[HS_SLOTS_BYTES];   /* bitmap: own slots that a reply claimed (handover.c) */
    uint8_t unreleased[HS_SLOTS_BYTES]; /* bitmap: imported slots the source may still claim */
};

/* The cluster state of CLUSTER INFO (cluster_state.c). */
struct state {
    bool ok;
    bool is_due;         /* recompute the state at the end of this step */
    uint32_t size;       /* voters_n when the state was last computed */
    int64_t started_at;  /* mono ms of init */
    int64_t minority_at; /* mono ms this node last lacked a majority; 0: never */
};

/* The counts of failure reports about one suspect, per time span (reports.c). */
enum { STAMPS = 128 };
struct row {
    uint16_t suspect; /* the reported node; in a free row, the next free row */
    uint16_t valid_n; /* unexpired reports */
    uint32_t bucket;  /* the time span in which reports were last expired */
    uint32_t swept;   /* the span of the last sweep */
    uint16_t stamped_n[STAMPS];
};

/* Failure reports (reports.c). */
struct reports {
    struct row *rows;
    uint16_t *accuser_no; /* by node: its accuser number + 1, or 0 */
    uint16_t *accusers;   /* by accuser number: the node, or the next free number */
    uint8_t *stamps;      /* time of the latest report, indexed by place_of() */
    uint16_t *since;      /* time of the first report, indexed by place_of() */
    uint32_t rows_max, rows_used, accusers_hi;
    uint32_t suspects_n; /* rows that are not free */
    uint16_t row_free, accuser_free;
};

/* Pending FAIL broadcasts (verdict.c). */
enum { FAIL_BATCH_MAX = 16 }; /* FAIL messages per receiver and send */
struct fails {
    uint16_t *queue; /* a ring of nodes_max elements */
    uint32_t queue_head, queue_n;
    uint16_t batch[FAIL_BATCH_MAX]; /* failed nodes; FAIL was sent to peers below batch_to */
    uint16_t batch_n, batch_to;
    int64_t last_at; /* mono ms this node last marked a node FAIL; 0: never */
};

/* The last survey of a cluster without slots (slotless.c). */
struct slotless {
    int64_t survey_at;     /* mono ms of the next survey */
    int64_t cut_off_until; /* mono ms before which silence cannot cause FAIL */
    int64_t keeps_until;   /* mono ms before which silent members stay in service */
    uint32_t quorum;
};

/* Stalls of this process or of its reactor threads (load/lateness.c). */
struct pause {
    int64_t next_tick_at; /* mono ms of the tick asked for after the last step */
    int64_t resumed_at;   /* mono ms of the end of the last pause */
    int64_t absent_until; /* mono ms the last stall of a node timeout or more ended, or 0 */
    int64_t pfail_after;  /* mono ms until which PFAIL and FAIL are suppressed after a stall */
    int64_t longest_ms;   /* the longest stall of the current suppression period */
    bool reads_late;      /* input was read late at the last tick */
};

/* The timer wheel (timer_wheel.c). */
enum { WHEEL_SLOTS = 512 };
struct wheel {
    struct wheel_place *places;      /* indexed by node */
    int64_t at;                      /* mono ms of the last processed tick */
    uint64_t bits[WHEEL_SLOTS / 64]; /* a bitmap of the non-empty slots */
    uint16_t put_off;                /* the last node deferred by core_wheel_put_off(), or NIL16 */
    uint16_t slots[WHEEL_SLOTS];     /* the first node in each slot's list, or NIL16 */
};

/* Extra PINGs for the next tick (ping_queue.c). */
enum { PING_QUEUE_MAX = 64 };
struct ping_queue {
    uint32_t n;
    uint32_t discovery_n; /* tokens used by core_discover_members() */
    uint16_t nodes[PING_QUEUE_MAX];
};

/* The state of the probe rotation (probe_rotation.c). */
struct turn {
    uint16_t ix, gen;     /* the last target, or SELF for none */
    int64_t at, taken_at; /* mono ms of the last probe, and of the last turn */
    int64_t digest_at;    /* mono ms of the next probe with a digest */
    int64_t pong_smooth;  /* smoothed round-trip time over all nodes, in 1/8 ms */
    int64_t changed_at;   /* mono ms of the last turn that saw a topology change */
    uint64_t version;     /* the topology version at the last turn */
    bool is_early;        /* take the next turn immediately */
};

/* A peer's alert that a node's PONG is overdue; direct-mapped by node index (probe_rotation.c). */
enum { OVERDUE_MAX = 256 };
struct overdue {
    uint16_t ix;
    uint16_t padding[3]; /* see hs_core_check_same() */
    int64_t told_at;     /* mono ms */
};

/* Work counters for the limits per tick and per slice, and where to resume (tick.c). */
struct tick {
    int64_t random_ping_at; /* mono ms */
    int64_t pass_at;        /* mono ms before which no healthy node is due for a PING */
    uint32_t pings_n, dials_n;
    uint32_t slice_pings_n, slice_dials_n;
    uint32_t slice_fails_n; /* FAIL messages (verdict.c) */
    uint32_t copied_from;   /* cache.frozen.copied_n at the start of this step */
    uint32_t pass_pos;      /* the cache position at which run_pass() resumes */
    int64_t slice_end;      /* mono ms */
    bool is_behind;         /* the tick stopped at a limit, and must resume soon */
};

/* A CLUSTER SAVECONFIG whose reply waits for a save. */
struct saveconfig {
    uint64_t token, seq;
};

/* The sequence numbers of saves, and the replies that wait for a save (saves.c). */
enum { SAVECONFIGS_MAX = 64 }; /* replies that may wait; further commands are refused */
struct saves {
    uint64_t seq;             /* the last save that was asked for */
    uint64_t sync_seq;        /* the save that a new header must wait for */
    uint64_t done_seq;        /* the last durable save */
    bool wanted, sync_wanted; /* request a save at the end of this step */
    struct own_line {         /* this node in nodes.conf, as of the last save that was asked for */
        uint64_t config_epoch;
        uint32_t slots_ver;
        uint16_t master, flags;
    } own;
    uint32_t members_n;      /* member count at the last save that could not be deferred */
    uint32_t members_enough; /* a restart gains nothing from more members in the file */
    uint32_t saveconfigs_n;
    struct saveconfig saveconfigs[SAVECONFIGS_MAX];
};

/* A pending broadcast of this node's header (announce.c). */
struct announcement {
    uint64_t seq;      /* the save that has to be done first; 0 for none */
    int64_t next_at;   /* mono ms of the earliest non-urgent broadcast */
    bool names_newest; /* a member has joined since the last broadcast */
    bool is_urgent;
    bool is_news_to_shard; /* this node's replicas have not been sent the change yet */
    bool has_unsaved;      /* a pending change may be broadcast without a save */
    uint32_t padding;      /* see hs_core_check_same() */
};

/* The DEBUG filter for incoming frames (common/frames.c). */
struct drop {
    int64_t type; /* -1 none, -2 all */
    bool closes_link;
};

#endif
