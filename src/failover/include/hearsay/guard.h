/* guard.h - decides whether a master has crashed and which replica to promote:
 * step(state, event, now) -> actions.
 *
 * Every guard runs one instance. The caller feeds it what the connections show, and performs the
 * actions. A master is replaced only when its process is known to have exited or lost its data,
 * or when its lease has been revoked, and only with every proof of proofs.c. See
 * docs/internals/guard.md.
 *
 * Pure: no clock, no entropy, no allocation, no I/O.
 * Threads: the caller serializes all calls.
 * Bounds:  nodes_max nodes and HS_GUARDS_MAX other guards. A step emits at most
 *          HS_GUARD_ACTIONS_MAX actions; the remaining work is due in the next step.
 *
 * Length: the events, actions and status types of one state machine belong together.
 */
#ifndef HEARSAY_GUARD_H
#define HEARSAY_GUARD_H

#include "hearsay/base.h"
#include "hearsay/guard_reasons.h"
#include "hearsay/lease.h"
#include "hearsay/topo.h"

enum {
    HS_GUARDS_MAX = 16, /* further guards are ignored */
    HS_GUARD_ACTIONS_MAX = 256,
    HS_GUARD_REASON_LEN = 128, /* the reason text of a pause */
    HS_GUARD_ZONE_LEN = 256,
    HS_GUARD_ORDER_MS = 200, /* a failover command older than this must not be sent */
};

enum { HS_GUARD_GRACE_MS = 8000 }; /* the default of guard-restart-grace */

struct hs_guard_conf {
    bool acts;       /* false: observe only, and never start a failover */
    uint32_t quorum; /* guards that must agree; 0: a majority of the known guards */
    uint32_t silent_after_ms;
    uint32_t restart_grace_ms; /* time for a crashed master with persistence to restart */
    uint32_t block_ms;         /* minimum time between two failovers of the same node */
    uint32_t failovers_max;    /* failover limit per minute, for the whole cluster */
    uint32_t node_timeout_ms;
    bool has_fence;               /* a fence script is configured */
    char zone[HS_GUARD_ZONE_LEN]; /* "" if not configured */
};

struct hs_guard;
size_t hs_guard_size(uint32_t nodes_max);
/* Builds a guard in hs_guard_size() bytes of zeroed memory, aligned as by hs_alloc(). */
struct hs_guard *hs_guard_init(void *memory, uint32_t nodes_max, const struct hs_guard_conf *conf,
                               hs_mono now);
/* Restores a peer guard that was known before a restart. Call before the first EV_VIEW. */
void hs_guard_know(struct hs_guard *g, const struct hs_node_id *id);

enum { HS_GUARD_ELECTIONS_MAX = 64 }; /* further nodes are forgotten in a restart */

/* The waiting periods that follow recent elections. */
struct hs_guard_elections {
    uint64_t epoch; /* the highest config epoch; 0: unknown */
    uint32_t n;
    struct hs_guard_election {
        struct hs_node_id id;
        int64_t blocked_ms, barred_ms; /* time until the node may be replaced; may be a candidate */
    } v[HS_GUARD_ELECTIONS_MAX];
};

void hs_guard_elections(const struct hs_guard *g, struct hs_guard_elections *out);
/* Restores the elections saved by this guard's previous process. Call before the first EV_VIEW. */
void hs_guard_recall(struct hs_guard *g, const struct hs_guard_elections *e);

/* The largest number of keys, clients or bytes in a report. No address space is that large, and a
 * sum of several such numbers cannot overflow. */
#define HS_GUARD_SIZE_MAX (INT64_C(1) << 60)

/* The sum of two counters, which stops at the limits of their type. */
static inline int64_t hs_guard_sum(int64_t a, int64_t b)
{
    int64_t sum;
    return !__builtin_add_overflow(a, b, &sum) ? sum : b > 0 ? INT64_MAX : INT64_MIN;
}

/* What is known against a replica's copy. Every kind after DOUBTED is a proof. */
enum hs_guard_damage_kind {
    HS_GUARD_INTACT,
    HS_GUARD_DOUBTED,    /* it rejected a command, possibly one without a key */
    HS_GUARD_REPORTED,   /* another guard has one of the following proofs */
    HS_GUARD_EVICTED,    /* it evicted keys by itself */
    HS_GUARD_REJECTED,   /* it rejected a write */
    HS_GUARD_LACKS_KEYS, /* it had fewer keys than its master at the same offset */
    HS_GUARD_DAMAGE_KINDS,
};

/* A replica's damage, and the facts that distinguish a later full sync from a partial sync. */
struct hs_guard_damage {
    enum hs_guard_damage_kind kind;
    bool is_linked; /* the replica's link has not been seen down since `link` was taken */
    struct hs_guard_link {
        uint64_t run, history, master_run; /* as in struct hs_guard_info */
        int64_t full_n, partial_n;         /* the syncs that the master had granted */
    } link;
};

enum { HS_GUARD_DAMAGED_MAX = 256 }; /* a restart forgets further replicas, doubted ones first */

struct hs_guard_damaged {
    uint32_t n;
    struct hs_guard_damaged_node {
        struct hs_node_id id;
        struct hs_guard_damage damage;
    } v[HS_GUARD_DAMAGED_MAX];
};

void hs_guard_damaged(const struct hs_guard *g, struct hs_guard_damaged *out);
/* Restores the list saved by this guard's previous process. Call before the first EV_VIEW. */
void hs_guard_recall_damage(struct hs_guard *g, const struct hs_guard_damaged *d);
/* Changes with every election and with the list of damage, and not with the passing of time. */
uint64_t hs_guard_memory_version(const struct hs_guard *g);

/* ---- nodes, by an index that is stable while they are in the view ---- */

enum hs_guard_kind {
    HS_GUARD_NOBODY,  /* a free index */
    HS_GUARD_SELF,    /* this guard */
    HS_GUARD_MASTER,  /* a master with slots: a voter that the guard watches */
    HS_GUARD_REPLICA, /* a candidate for promotion */
    HS_GUARD_OTHER,   /* a node without slots, possibly a guard */
    HS_GUARD_SPARE,   /* a monitored master without slots: never a guard, and no voter */
};

struct hs_guard_node {
    struct hs_node_id id;
    enum hs_guard_kind kind;
    char ip[HS_IP_LEN];
    uint16_t port, tls_port, cport;
    hs_ix master;    /* a replica's master, or HS_NIL */
    uint32_t life;   /* changes when another node takes this index */
    bool nofailover; /* the nofailover flag in the view */
    uint16_t slots_n;
    uint64_t epoch; /* a master's config epoch */
};

uint32_t hs_guard_nodes(const struct hs_guard *g); /* indexes in use are below this */
const struct hs_guard_node *hs_guard_node(const struct hs_guard *g, hs_ix ix);
hs_ix hs_guard_find(const struct hs_guard *g, const struct hs_node_id *id); /* or HS_NIL */

/* ---- what guards ask each other ---- */

enum hs_guard_verb {
    HS_GUARD_MEET,    /* discovery and heartbeat */
    HS_GUARD_GRANT,   /* asks the peer to confirm a master's crash and allow a failover */
    HS_GUARD_DONE,    /* the failover has ended: free the lease and block the master */
    HS_GUARD_RELEASE, /* free the lease; with a master: retry its lost election later */
    HS_GUARD_VERBS,
};

enum hs_guard_word {
    HS_GUARD_WORD_OK,     /* the reply to every verb except GRANT */
    HS_GUARD_WORD_AGREE,  /* the master is dead, and the asker has the lease */
    HS_GUARD_WORD_UNSURE, /* not known yet; ask again */
    HS_GUARD_WORD_ALIVE,  /* the master has shown a sign of life */
    HS_GUARD_WORD_TAKEN,  /* another guard has the lease */
    HS_GUARD_WORD_HOLD,   /* paused, blocked or rate-limited; reply to MEET: wrong cluster */
    HS_GUARD_WORDS,
};

/* An operator's pause of failovers. Among the guards, the pause with the highest number wins. */
struct hs_guard_pause {
    uint64_t number;
    int64_t left_ms; /* remaining time; 0 if not paused */
    char reason[HS_GUARD_REASON_LEN];
};

struct hs_guard_question {
    enum hs_guard_verb verb;
    /* Zeros where there is none. In MEET, `replica` is a replica that has diverged. */
    struct hs_node_id asker, master, replica;
    struct hs_guard_pause pause;
};

struct hs_guard_answer {
    enum hs_guard_word word;
    struct hs_node_id id;
    bool acts;
    uint32_t guards;           /* guards known to the sender, including itself */
    bool is_hindered;          /* MEET: the sender cannot reach the masters, or may not fail over */
    uint32_t restart_grace_ms; /* not valid if is_hindered */
    struct hs_guard_pause pause;
    char zone[HS_GUARD_ZONE_LEN];
};

/* ---- events ---- */

enum { HS_GUARD_LOGINS_MAX = 32 }; /* longer lists are compared by their hash and length */

/* An enabled ACL user that may run some command, with one of its passwords. */
struct hs_guard_login {
    uint32_t user, password; /* hashes; password 0: nopass */
    bool has_keys;           /* the user may access at least one key */
};

/* A server's own settings. 0 means that the guard could not read the setting. */
struct hs_guard_settings {
    bool knows_no_failover, no_failover; /* cluster-replica-no-failover */
    bool only_master_deletes; /* read-only replica that does not flush before a full sync */
    bool replica_evicts;      /* replica-ignore-maxmemory no */
    bool stores_syncs;        /* repl-diskless-load disabled: a full sync replaces the snapshot */
    bool syncs_always;        /* appendfsync always, and also during a rewrite */
    bool knows_validity;
    uint32_t validity_factor;    /* cluster-replica-validity-factor; 0 disables the check */
    uint32_t ping_period_s;      /* repl-ping-replica-period */
    uint32_t priority;           /* cluster-replica-priority; lower is preferred */
    uint32_t min_replicas;       /* min-replicas-to-write; 0 if min-replicas-max-lag is 0 */
    uint32_t node_timeout_ms;    /* cluster-node-timeout */
    uint32_t manual_failover_ms; /* cluster-manual-failover-timeout */
    uint32_t databases;          /* cluster-databases */
    uint64_t login;              /* hash of masteruser, and of masterauth if that was read */
    uint64_t digest;             /* hash of all settings that must be equal within a shard */
    uint64_t acl;                /* hash of all ACL users and their rules */
    uint64_t acl_order;          /* hash of the order in which rules grant and revoke commands */
    uint64_t users;              /* hash of all logins */
    uint32_t users_n;            /* number of logins */
    struct hs_guard_login logins[HS_GUARD_LOGINS_MAX];
};

/* Whether a replica with a disk error could write its nodes.conf when the guard asked it to. */
enum hs_guard_disk { HS_GUARD_DISK_UNTESTED, HS_GUARD_DISK_WORKS, HS_GUARD_DISK_FAILS };

/* The replicated commands that have failed on a replica. */
struct hs_guard_rejections {
    int64_t errors_n;             /* unexpected_error_replies */
    int64_t slots_n, functions_n; /* failed_calls of CLUSTER SETSLOT, and of FUNCTION */
    int64_t n;                    /* the errors that may have been other commands than SETSLOT */
    int64_t writes_n;             /* those that concerned neither a slot nor a function */
};

/* A server's snapshots. */
struct hs_guard_saves {
    int64_t ended_s;   /* rdb_last_save_time, which a start also sets; 0: not reported */
    int64_t age_s;     /* at least the time since that save began */
    bool is_own;       /* this process has made that save */
    bool is_running;   /* a child is saving */
    int64_t removed_n; /* expiries and evictions, which enter the stream but are no changes */
};

/* A server's AOF. All zeros if it has none. */
struct hs_guard_aof {
    int64_t bytes, base_bytes; /* its size, and the part of it that the last rewrite made */
    int64_t buffered_bytes;    /* of writes that have not reached the file */
    bool is_rewriting;
};

/* A server's capacity to serve as a master, from the complete INFO. */
struct hs_guard_health {
    bool is_known;
    bool has_disk_error; /* the last save, AOF write or AOF rewrite failed */
    bool refuses_writes; /* MISCONF, CLIENT PAUSE, or a shutdown under way */
    bool is_volatile;    /* the server is known to have neither an AOF nor save points */
    bool has_aof, evicts;
    enum hs_guard_disk disk;
    struct hs_guard_saves saves;
    struct hs_guard_aof aof;
    uint64_t policy;            /* hash of maxmemory-policy */
    int64_t memory, memory_max; /* bytes that count toward maxmemory; that limit, or 0 */
    int64_t host_memory;        /* total_system_memory; 0: not reported */
    int64_t evicted_n;          /* evicted_keys */
    bool had_evicted;           /* in an earlier report of this process */
    int64_t clients, clients_max;
    int64_t links;        /* replicas and bus links, which count toward maxclients too */
    bool refuses_clients; /* the guard's last new connection was not admitted */
    struct hs_guard_rejections rejections;
    int64_t full_syncs_n, partial_syncs_n; /* granted to replicas */
    int64_t functions_n, arch_bits;
    bool has_changed;      /* this process has made changes that expiry does not explain */
    bool has_written;      /* a client of this process has changed data */
    int64_t own_changes_n; /* unsaved changes in the last report before any write command */
    bool has_expiry;       /* some key or hash field has a time to live */
    /* Bounds of the server's clock minus the guard's monotonic clock. Both 0: not reported. */
    int64_t clock_min_ms, clock_max_ms;
    uint64_t modules;        /* hash of the names and versions of the loaded modules */
    uint32_t hz;             /* 0: not reported */
    bool hides_snapshot_age; /* a master restores no replication offset (Redis 6.2) */
    bool syncs_at_once;      /* a full sync starts too soon to save the replicas' data */
    uint32_t sync_delay_s;   /* repl-diskless-sync-delay; 0: unknown */
};

enum { HS_GUARD_DOUBTS_MAX = 16 };

enum hs_guard_doubt_flag {
    HS_GUARD_DOUBT_LINK = 1,  /* the server has no working link to the node */
    HS_GUARD_DOUBT_PING = 2,  /* a PING to the node is pending */
    HS_GUARD_DOUBT_ROLE = 4,  /* the server does not list this replica under its master */
    HS_GUARD_DOUBT_SLOTS = 8, /* this master's slots are older at a replica, or newer at a voter */
    HS_GUARD_DOUBT_MIGRATION = 16, /* the server migrates a slot to or from the node */
    HS_GUARD_DOUBT_REPLICAS = 32,  /* it lists a replica of this master that the view lacks */
    HS_GUARD_DOUBT_NEWCOMER = 64,  /* on the server itself: it lists an unknown empty master */
};

/* Where a server's CLUSTER NODES differs from the view in a way that matters to an election. A
 * replica is compared on masters and on itself, and a master on replicas and on slots. */
struct hs_guard_listing {
    uint64_t open_slots; /* hash of the migrating and importing slots; 0: none */
    uint64_t owners;     /* hash of the owner of every slot; 0: unknown */
    bool is_exporting;   /* the server is the source of a migration */
    bool is_partial;     /* more differences exist than `doubts` holds */
    uint32_t slots_n;    /* slots that have an owner */
    uint32_t linked_n;   /* masters to which the server has a bus link */
    uint32_t doubts_n;
    struct hs_guard_doubt {
        hs_ix node;
        unsigned flags;
        uint64_t open_slots; /* MIGRATION: those slots' share of the node's own open_slots */
    } doubts[HS_GUARD_DOUBTS_MAX];
};

/* The parsed reply to INFO. */
struct hs_guard_info {
    bool is_replica, link_up, is_syncing, was_synced;
    int64_t offset;            /* replication offset */
    int64_t heard_s;           /* replica: time since the last traffic from its master, or -1 */
    int64_t up_s;              /* process uptime; -1: not reported */
    uint64_t run;              /* hash of run_id; 0: not reported */
    int64_t down_s;            /* replica: replication link downtime; -1 if up or never up */
    int64_t keys;              /* -1: not reported */
    int64_t expiring;          /* keys with a time to live; valid with `keys` */
    int64_t changes;           /* data changes since start, including loading; -1: not reported */
    int64_t downs;             /* number of CLUSTERDOWN replies; -1: not reported */
    bool restarts_a_vote;      /* a second FAILOVER restarts the election (Valkey 8.1+) */
    bool is_hearsayd;          /* a hearsayd node has data only if it reports an offset */
    char master_ip[HS_IP_LEN]; /* replicas only */
    uint16_t master_port;      /* 0: not reported */
    uint64_t history;          /* hash of master_replid; 0: not reported */
    uint64_t former_history;   /* hash of master_replid2 */
    int64_t former_offset;     /* where the server left that stream; negative if there is none */
    int64_t writes;            /* unsaved changes, or 0 if all are expiries; valid as `changes` */
    bool is_loading;           /* loading:1; valid whenever `changes` is */
    int64_t unloaded_bytes;    /* of the file that is loading; valid as `changes`; -1: unknown */
    bool needs_replicas;       /* min_slaves_good_slaves is present: min-replicas-to-write is on */
    int64_t good_replicas;     /* the value of min_slaves_good_slaves */
    uint32_t confirming_n;     /* master: replicas that have acknowledged data recently */
    uint32_t attached_n; /* the same, and those that sync, stall or have had nothing to confirm */
    int64_t read_offset; /* slave_read_repl_offset; 0: not reported */
    bool has_settings;   /* the settings were requested together with this reply */
    struct hs_guard_settings settings;
    struct hs_guard_health health; /* valid whenever `keys` is */
    uint64_t version;              /* hash of the server's product and version; 0: unknown */
    bool is_valkey;
    bool knows_migrations; /* the server replicates CLUSTER SETSLOT (Valkey 8.0+) */
    bool keeps_acl_order;  /* ACL LIST shows the rules as they were given (Redis 7.2+, Valkey) */
    bool has_listing;      /* CLUSTER NODES was read together with this reply */
    struct hs_guard_listing listing;
};

enum hs_guard_tried {
    HS_GUARD_ACCEPTED,
    HS_GUARD_REFUSED,    /* ECONNREFUSED */
    HS_GUARD_UNANSWERED, /* a timeout or another error */
    HS_GUARD_CLOSED,     /* accepted, then closed by the peer before either side sent a byte */
    HS_GUARD_DISPLACED,  /* not attempted: another node has answered at that address */
};

enum hs_guard_event_type {
    HS_GUARD_EV_TICK,
    HS_GUARD_EV_VIEW,    /* topo; in monitor mode also guards */
    HS_GUARD_EV_CONF,    /* conf */
    HS_GUARD_EV_STANDS,  /* node: an idle connection is established */
    HS_GUARD_EV_ENDED,   /* node: the peer closed the idle connection; ok: by FIN, not RST */
    HS_GUARD_EV_LOST,    /* node: the command connection closed */
    HS_GUARD_EV_TRIED,   /* node, bus, tried: the result of a connection attempt */
    HS_GUARD_EV_ALIVE,   /* node: the server sent any reply */
    HS_GUARD_EV_UNFIT,   /* node: the server replied with an error such as BUSY or LOADING */
    HS_GUARD_EV_QUIET,   /* node: the server has not answered for a second */
    HS_GUARD_EV_INFO,    /* node, info */
    HS_GUARD_EV_DENIED,  /* node: the server answers, but denies this guard INFO */
    HS_GUARD_EV_ASKED,   /* question: from another guard; the step fills in `answer` */
    HS_GUARD_EV_ANSWER,  /* node, verb, master: a guard's answer */
    HS_GUARD_EV_NOGUARD, /* node: the peer is not a guard */
    HS_GUARD_EV_ORDERED, /* node, ok: the replica's reply to CLUSTER FAILOVER FORCE */
    HS_GUARD_EV_LATE,    /* node: FAILOVER was not sent: too late, or no connection */
    HS_GUARD_EV_FENCED,  /* node, ok: the host is confirmed to be off */
    HS_GUARD_EV_PAUSE,   /* pause, numbered by Unix ms: left_ms 0 ends it; ok: read from disk */
    HS_GUARD_EV_SWITCH,  /* id, replica: an operator wants a replica in this master's place */
    HS_GUARD_EV_REFUSED, /* node: the replica refused or never received the switchover */
    HS_GUARD_EV_REQUEST, /* request, from an agent or a guard; reply is filled in; no actions */
    HS_GUARD_EV_REPLY,   /* reply: the response to an HS_GUARD_ACT_LEASE request */
};

struct hs_guard_event {
    enum hs_guard_event_type type;
    hs_ix node;
    const struct hs_topo *topo;   /* the servers' cluster */
    const struct hs_topo *guards; /* the guards' own cluster; NULL if guards are members */
    const struct hs_guard_conf *conf;
    const struct hs_guard_info *info;
    const struct hs_guard_question *question;
    struct hs_guard_answer *answer;
    const struct hs_guard_pause *pause;
    const struct hs_node_id *id;
    const struct hs_node_id *replica; /* NULL: the best replica */
    const struct hs_lease_request *request;
    struct hs_lease_reply *reply;
    enum hs_guard_verb verb;
    hs_ix master;
    enum hs_guard_tried tried;
    bool bus, ok;
    bool fails_tls; /* LOST: the connection used TLS, and ended before its first reply */
};

/* ---- actions ---- */

/* What proves that a master must be replaced. */
enum hs_guard_evidence {
    HS_GUARD_BY_CRASH,      /* this guard saw the process exit */
    HS_GUARD_BY_AGENT,      /* the agent reported the exit */
    HS_GUARD_BY_LOST_DATA,  /* the master runs again, without its data */
    HS_GUARD_BY_REVOCATION, /* the master may still run behind its fence */
    HS_GUARD_BY_SILENCE,    /* guard-silent-after or the fence script; the master may still run */
};

enum hs_guard_note {
    HS_GUARD_NOTE_DEAD,     /* master: its process has exited */
    HS_GUARD_NOTE_EMPTY,    /* the master restarted without data that a replica still has */
    HS_GUARD_NOTE_TOLD,     /* `replica` got the failover order; an observer only reports it */
    HS_GUARD_NOTE_REPLACED, /* `replica` has become the master */
    HS_GUARD_NOTE_LOST,     /* the election was not won in time */
    HS_GUARD_NOTE_HELD,     /* hold: why no replica is promoted */
    HS_GUARD_NOTE_BACK,     /* the master was back before anything was done */
    HS_GUARD_NOTE_PAUSE,    /* a pause began or changed */
    HS_GUARD_NOTE_RESUME,
    HS_GUARD_NOTE_ZONES,     /* the result of hs_guard_zones() changed */
    HS_GUARD_NOTE_SWITCHING, /* master, replica: the switchover was ordered */
    HS_GUARD_NOTE_SWITCHED,  /* the result of each EV_SWITCH; hold: why it failed */
    HS_GUARD_NOTE_STRANDED,  /* master, replica: see hs_guard_survivor() */
    HS_GUARD_NOTES,
};

enum hs_guard_action_type {
    HS_GUARD_ACT_TRY,   /* node: try new connections to its client and bus ports */
    HS_GUARD_ACT_INFO,  /* node: ask it for INFO */
    HS_GUARD_ACT_DATA,  /* node: ask for INFO, including data statistics */
    HS_GUARD_ACT_PING,  /* node */
    HS_GUARD_ACT_ASK,   /* node: a guard; verb, master, replica */
    HS_GUARD_ACT_ORDER, /* node: send this replica CLUSTER FAILOVER FORCE */
    HS_GUARD_ACT_FAIL,  /* master: send FAIL on the bus; only in member mode */
    HS_GUARD_ACT_FENCE, /* node: ask the fence script whether the node's host is off */
    HS_GUARD_ACT_NOTE,
    HS_GUARD_ACT_SWITCH, /* node: send this replica CLUSTER FAILOVER */
    HS_GUARD_ACT_LEASE,  /* node: a guard or an agent: send it hs_guard_lease_request() */
};

struct hs_guard_action {
    enum hs_guard_action_type type;
    hs_ix node, master, replica;
    enum hs_guard_verb verb;
    bool is_for_witness; /* LEASE: for the node's agent, which may be this guard's own node */
    enum hs_guard_note note;
    enum hs_guard_hold hold;
    bool acts; /* false: this guard only observes */
    enum hs_guard_evidence evidence;
    bool is_unasked;    /* the guard began this switchover itself */
    bool with_settings; /* INFO, DATA: read the server's settings in the same round trip */
    bool with_listing;  /* DATA: read the server's CLUSTER NODES too, as with_settings does */
    bool reconnect;     /* INFO, DATA: replace a connection that is down or unanswered */
    uint32_t guards_n;  /* guards that agree */
    /* Time from the first sign of the crash until the crash was proven, until enough guards agreed,
     * until the failover command was sent, and until now. */
    int64_t known_ms, agreed_ms, told_ms, after_ms;
};

struct hs_guard_actions {
    struct hs_guard_action v[HS_GUARD_ACTIONS_MAX];
    uint32_t n;
};

/* Empties `out` first. */
void hs_guard_step(struct hs_guard *g, const struct hs_guard_event *e, hs_mono now,
                   struct hs_guard_actions *out);
/* When the next TICK is due. */
hs_mono hs_guard_due(const struct hs_guard *g);
/* The process is about to stop, and its successor could not release this guard's revocations. If
 * the result is true, the guard needs HS_GUARD_LEAVE_MS of further steps to release them. */
enum { HS_GUARD_LEAVE_MS = 300 }; /* time for three release attempts and a save */
bool hs_guard_leave(struct hs_guard *g);

/* Fills in the IDs of this guard, the master and the replica, and the current pause. */
void hs_guard_question(const struct hs_guard *g, hs_ix master, hs_ix replica,
                       struct hs_guard_question *out);

/* Builds an ACT_LEASE's request. Only EV_REQUEST and EV_ASKED steps may run before this call. */
void hs_guard_lease_request(const struct hs_guard *g, const struct hs_guard_action *a,
                            struct hs_lease_request *out);
/* Call once, before the first step, with a number that differs from one process to the next. */
void hs_guard_seed(struct hs_guard *g, uint64_t seed);
/* The guard's lease grantor, for saving and restoring. TICK after hs_lease_grantor_saved(). */
struct hs_lease_grantor *hs_guard_grantor(struct hs_guard *g);

/* ---- state for status displays ---- */

/* A server's agent and lease status. `cover`, `hold` and `lease_ms` apply to masters only. */
struct hs_guard_cover {
    hs_ix agent; /* HS_NIL if no agent has reported recently */
    struct hs_lease_server state;
    enum hs_lease_cover cover;
    enum hs_guard_hold hold;
    uint32_t lease_ms, reopen_ms;   /* valid while the master has a lease */
    int64_t closed_ms, opens_in_ms; /* expired lease: time fenced so far, and time left */
};
void hs_guard_cover(const struct hs_guard *g, hs_ix ix, struct hs_guard_cover *out);

struct hs_guard_state {
    struct hs_guard_conf conf;
    uint32_t guards, guards_up, quorum; /* all three counts include this guard */
    uint32_t voters, voters_up;
    struct hs_guard_pause pause;
    bool is_stalled;
    uint32_t acted; /* failovers ordered in the last minute, in the whole cluster */
};

void hs_guard_state(const struct hs_guard *g, hs_mono now, struct hs_guard_state *out);

/* How the guards are spread over zones. */
enum hs_guard_zoning {
    HS_GUARD_ZONES_FINE,
    HS_GUARD_ZONES_UNSAID,  /* some guards have no configured zone */
    HS_GUARD_ZONES_CROWDED, /* one zone has a majority of the guards */
};

struct hs_guard_zones {
    enum hs_guard_zoning verdict;
    uint32_t unsaid, crowd; /* number of guards without a zone, and in the largest zone */
    char fullest[HS_GUARD_ZONE_LEN];
};

void hs_guard_zones(const struct hs_guard *g, struct hs_guard_zones *out);

/* Another guard. hs_guard_peers() lists all known guards, and returns their number. */
struct hs_guard_peer {
    hs_ix node;
    bool up, acts, is_hindered;
    uint32_t guards_n;         /* the number of guards that the peer knows */
    uint32_t restart_grace_ms; /* not valid if is_hindered */
};
uint32_t hs_guard_peers(const struct hs_guard *g, struct hs_guard_peer out[HS_GUARDS_MAX]);

/* The replica that would be promoted if this master's host were lost, or HS_NIL with the reason.
 * The proofs are those of a failover. The state of the guards themselves is not considered. */
hs_ix hs_guard_candidate(const struct hs_guard *g, hs_ix master, enum hs_guard_hold *why);

/* What the guards would do if a master's process exited now. */
struct hs_guard_forecast {
    enum hs_guard_hold hold; /* hs_guard_reason() gives the outcome */
    hs_ix replica;           /* the candidate, or HS_NIL */
    const char *difference;  /* static; "" unless the hold is HS_GUARD_DIFFERS */
    int64_t wait_ms;         /* the delay, if the outcome is HS_GUARD_WAIT */
};

struct hs_guard_forecast hs_guard_forecast(const struct hs_guard *g, hs_ix master);

/* How a replica's data is known to differ from its master's. */
struct hs_guard_divergence {
    int64_t missing_n; /* lower bound of the keys the replica lacks; negative for extra keys */
    enum hs_guard_damage_kind damage; /* since its last full sync */
};

struct hs_guard_divergence hs_guard_divergence(const struct hs_guard *g, hs_ix replica);
/* Whether a switchover is running. EV_SWITCH is ignored meanwhile. */
bool hs_guard_is_switching(const struct hs_guard *g);
/* The replica that has data of this failed master, if neither guards nor servers will promote any
 * replica. Otherwise HS_NIL. */
hs_ix hs_guard_survivor(const struct hs_guard *g, hs_ix master);
/* Whether that master has restarted without data that a replica still has. */
bool hs_guard_is_empty(const struct hs_guard *g, hs_ix ix);
/* Whether the server has answered this guard within the last second. */
bool hs_guard_answers(const struct hs_guard *g, hs_ix ix);
/* Whether that is the node's address, with its plain port or its TLS port. */
bool hs_guard_is_at(const struct hs_guard_node *n, const char *ip, uint16_t port);
/* The time since that server's count of CLUSTERDOWN replies last grew; huge if it never did. */
int64_t hs_guard_refused_ms(const struct hs_guard *g, hs_ix ix);
/* The agent that reported on that server last, however long ago; or HS_NIL. */
hs_ix hs_guard_last_agent(const struct hs_guard *g, hs_ix ix);
/* Whether that node is a guard. */
bool hs_guard_is_guard(const struct hs_guard *g, hs_ix ix);

#endif
