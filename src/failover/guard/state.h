/* state.h - the guard's state.
 *
 * There are three state machines: one suspect per master (suspect.c), one failover (failover.c)
 * and one switchover (switchover.c). docs/internals/guard.md has the diagrams.
 */
#ifndef HEARSAY_GUARD_STATE_H
#define HEARSAY_GUARD_STATE_H

#include "data_state.h"
#include "hearsay/guard.h"

#include <string.h>

/* Every `_at` field is a monotonic time in ms. NEVER is so far in the past that age comparisons
 * need no special case. */
#define NEVER (INT64_MIN / 4)

enum {
    GUARD_TICK_MS = 100,         /* the longest interval between two steps */
    GUARD_INVESTIGATE_MS = 3000, /* a saving child keeps its parent's sockets open for 2.3 s */
    GUARD_LAG_MS = 2000,         /* how far a replica may trail its master and stay eligible */
    GUARD_REPLY_MS = 30,         /* how long the evidence waits for a replica's INFO */
    GUARD_SLOW_REPLY_MS = 300,   /* how long a failover waits for a busy replica or guard */
    GUARD_ELECTION_MS = 2000,    /* an election that takes longer counts as lost */
    GUARD_VANISHED_MS = 400,     /* a link that is silent this long has had a TCP retransmission */
    GUARD_RETRY_TIMEOUTS = 4,    /* node timeouts until a Redis replica starts another election */
    GUARD_VOTER_START_MS = 2300, /* a restarted master waits 2 s and a timer tick before it votes */
    GUARD_ATTEMPTS = 2,          /* consecutive failures per port that count as evidence */
    GUARD_KEY_BYTES_MIN = 7,     /* of the replication stream, to create or delete one key */
    GUARD_PING_BYTES = 14,       /* which a master adds to that stream, by default every 10 s */
    GUARD_FLUSH_BYTES_MIN = 17,  /* FLUSHDB, which deletes any number of keys */
    GUARD_ACTS_MAX = 1024,       /* failovers remembered; also caps guard-max-failovers */
    GUARD_FAILOVER_ROOM = 2 * HS_GUARDS_MAX + 8, /* actions that one failover step can emit */
};

enum port { PORT_CLIENT, PORT_BUS, PORTS };

enum suspect_state {
    SUSPECT_NONE,
    SUSPECT_UNRESPONSIVE, /* a sign of trouble, but the idle connection has not closed */
    SUSPECT_UNREACHABLE,  /* proven: the host is fenced, or guard-silent-after has passed */
    SUSPECT_DISCONNECTED, /* the idle connection closed */
    SUSPECT_CRASHED,      /* proven: the process has exited */
    SUSPECT_RESTARTED,    /* a new process answers; its data is compared with the replicas' */
    SUSPECT_EMPTY,        /* proven: the new process lacks data that a replica has */
    SUSPECT_EXITED,       /* proven: the agent on its host has reported the exit */
    SUSPECT_REVOKED,      /* proven: its lease is revoked, so its port is closed to clients */
    SUSPECT_STATES,
};

/* The latest connection attempts to one port. */
struct attempts {
    uint8_t rejected_n;   /* consecutive attempts that were refused, or accepted and closed */
    uint8_t unanswered_n; /* consecutive attempts that timed out */
    bool was_closed;      /* the last attempt ended at a proxy or at another node */
};

struct fence {
    int64_t poll_began_at, next_poll_at; /* the poll of the other guards */
    uint32_t witnesses;                  /* bit per peer that cannot reach the master either */
    int64_t next_script_at;
    bool is_host_off; /* according to the fence script */
};

struct suspect {
    enum suspect_state state;
    hs_ix list_ix;         /* position in hs_guard.suspects */
    int64_t began_at;      /* the first sign of trouble */
    int64_t outage_at;     /* began_at, the first unanswered PING, or the last lease renewal */
    int64_t round_at;      /* only evidence gathered since then counts */
    int64_t proven_at;     /* entry into a proven state */
    int64_t confirmed_at;  /* when this round's evidence became complete */
    int64_t drain_at;      /* since when an agent's proof shows that the master takes no writes */
    int64_t fenced_offset; /* the first offset that it reported behind its fence, or -1 */
    int64_t accepting_at;  /* since when every connection attempt was accepted */
    int64_t next_probe_at, next_settings_at, next_failover_at;
    struct attempts ports[PORTS];
    struct fence fence;
    int64_t deferred_at; /* when a rescue last waited for a better copy */
    hs_ix better;        /* that copy */
    bool is_displaced;   /* another node answers at its address */
    enum hs_guard_hold hold;
    uint64_t holds_reported; /* a bit for each reason */
};

/* The state of the command connection. */
enum contact { CONTACT_DOWN, CONTACT_UP, CONTACT_QUIET };

/* What a node last reported about itself. */
struct report {
    struct hs_guard_info info;
    int64_t info_at, data_at; /* the last INFO; the last INFO with key counts */
    struct count count;
    struct hs_guard_settings settings;
    int64_t settings_at;
    struct hs_guard_listing listing;
    int64_t listing_at;
    uint64_t listed_history; /* its replication ID when a listing last confirmed its node ID */
    bool is_unfit;           /* its last reply was an error such as BUSY */
    bool is_denied;          /* it refuses INFO */
    int64_t downs;           /* its count of CLUSTERDOWN replies, or -1 */
    int64_t refused_at;      /* when that count last grew */
};

/* Valid while the node is a replica. */
struct replica_role {
    hs_ix next;                /* the next replica of the same master */
    int64_t demoted_at;        /* when it became a replica; NEVER if before this guard started */
    int64_t moved_at;          /* when it changed masters */
    int64_t steady_at;         /* since when its INFO shows that nothing arrives from its master */
    int64_t keys, keys_offset; /* its last key count with a working link, and the offset then */
    int64_t ceiling;           /* it has confirmed no write beyond this offset; -1: unknown */
    int64_t redialed_at, refused_at; /* a new connection after its master's crash; its refusal */
    bool was_master;                 /* it was demoted by the promotion of its current master */
    bool has_copy;                   /* it has completed a sync with this shard */
    bool was_syncing;                /* it began a full sync and has not been linked since */
    bool was_repaired;               /* this guard has seen its damage end */
    bool no_failover;                /* from its settings or from the view, whichever is newer */
    int64_t shed; /* keys that it dropped as a master, with a slot that moved away */
    struct gap gap;
    struct counters counters;
    struct hs_guard_damage damage;
};

/* Valid while the node is a master. */
struct master_role {
    int64_t closed_at;              /* when the idle connection last closed */
    bool is_idle_closed;            /* and nothing has contradicted that evidence since */
    bool is_close_orderly;          /* that close was a FIN, not a reset */
    int64_t unanswered_at;          /* the first PING since its last reply, or NEVER */
    bool is_restart_pending;        /* a new process whose data has not been judged yet */
    int64_t exited_at, started_at;  /* last sign of the old process; first sign of the new */
    int64_t last_offset, last_keys; /* in the last reports of the old process */
    int64_t last_writes;            /* which that process had not saved */
    bool relied_on_rescue;          /* it had no AOF, and its full syncs left time for a rescue */
    int64_t last_due_offset;        /* which its replicas had to have reached */
    uint64_t last_history;          /* its replication ID */
    uint64_t last_former_history;   /* the ID of the stream that it had loaded or followed */
    int64_t shed_at;                /* when the view last showed it with fewer slots */
    int64_t awaited_at;             /* when a doubt last delayed its failover */
    int64_t promoted_at;            /* NEVER if this guard did not see it */
    int64_t acquitted_at;           /* when an investigation last found it alive */
    bool is_outage_reported;        /* an event has said that it does not answer */
    int64_t offset, offset_at;      /* replication offset, sampled every GUARD_LAG_MS */
    int64_t due_offset, due_at;     /* the previous sample, which replicas must have reached */
    int64_t departed_offset; /* a replica that has left may have confirmed writes up to here */
    int64_t migrating_at;    /* when a slot to or from it was last opened or closed */
    int64_t bus_at;          /* when its bus port last accepted a connection */
    bool is_accounted;       /* replicas that answer sent all acknowledgements in its last INFO */
    bool awaits_retry;       /* its replica lost an election, and would follow another order */
    bool is_stranded;        /* an event has named its survivor */
    struct save_watch saves;
    struct snapshot_bounds last_save; /* of the old process */
    struct aof_watch aof, last_aof;   /* of this process, and of the old one */
};

/* The last report of the agent on a server's host. */
struct agent {
    struct hs_node_id id;
    struct hs_lease_server state;
    int64_t heard_at;
    bool is_leaving;
};

static inline bool agent_has_reported(const struct agent *a)
{
    return a->id.hex[0] != '\0';
}

struct node {
    struct hs_guard_node is;
    bool is_in_view;       /* scratch mark of guard_view() */
    bool is_role_observed; /* a later change of role is real, not a first impression */
    bool is_failed;        /* the servers have marked it FAIL */
    hs_ix replicas;        /* the first of its replicas */
    enum contact contact;
    bool fails_tls;       /* so its silence is no sign of load */
    int64_t answered_at;  /* its last reply */
    int64_t alive_at;     /* the last time its process is known to have run */
    int64_t returned_at;  /* its first reply after a possible restart */
    int64_t crashed_at;   /* first sign of a proven crash; NEVER once it runs again */
    int64_t met_at;       /* when it was last asked whether it is a guard */
    int64_t unblocked_at; /* no failover of this node before then */
    int64_t barred_until; /* it starts no election before then */
    int64_t changed_at;   /* its role, master or slots in the view */
    struct report report;
    struct agent agent;
    struct replica_role replica;
    struct master_role master;
    struct suspect suspect;
};

/* Another guard. */
struct peer {
    struct hs_guard_peer is;
    bool has_replied, has_granted; /* in the current failover */
    bool is_release_due;           /* it holds a lease for us that we no longer need */
    uint32_t foreign_n;            /* consecutive replies that it monitors another cluster */
    int64_t heard_at;
    char zone[HS_GUARD_ZONE_LEN];
};

enum failover_state {
    FAILOVER_IDLE,
    FAILOVER_REQUESTING, /* collecting leases, and fresh INFO from the candidate */
    FAILOVER_PROMOTING,  /* the candidate has the command; waiting for the election */
};

struct failover {
    enum failover_state state;
    hs_ix master, replica;
    int64_t suspected_at, proven_at; /* copied from the suspect, which may end earlier */
    int64_t began_at, asked_at, polled_at, ordered_at;
};

enum switchover_state {
    SWITCHOVER_IDLE,
    SWITCHOVER_PREPARING, /* waiting for a replica that has caught up */
    SWITCHOVER_PROMOTING, /* that replica has the command */
};

struct switchover {
    enum switchover_state state;
    struct hs_node_id master, replica;
    bool is_chosen; /* the operator has named the replica */
    int64_t began_at, polled_at, ordered_at;
    int64_t offset;  /* the master's first offset after began_at, or -1 */
    bool is_unasked; /* the guard began it itself, because the master's port is closed */
};

/* The one lease that this guard has granted, possibly to itself. */
struct lease {
    hs_ix holder; /* HS_NIL: none */
    hs_ix master;
    int64_t expires_at;
    int64_t freed_at; /* when the previous lease ended */
};

/* The revocation of one master's lease, and the order that relies on it. */
struct revocation {
    struct hs_lease_revoker revoker;
    struct hs_node_id replica; /* which was sent the order */
    int64_t void_at;           /* from when the order can no longer win; NEVER until it is taken */
    int64_t ordered_at, polled_at;
    uint32_t replies_n; /* since void_at, in which the replica was still a replica */
    /* The last attempt to connect to the master's client port since the lease expired. */
    enum { FENCE_UNTESTED, FENCE_ACCEPTS, FENCE_REFUSES } tested;
    int64_t switch_at; /* when to fall back on a switchover; INT64_MAX afterwards */
};

struct hs_guard {
    struct hs_guard_conf conf;
    int64_t node_timeout_ms; /* the servers' longest, or else conf.node_timeout_ms */
    int64_t now, due_at;
    int64_t ran_at;               /* the last step of the thread that reads the connections */
    int64_t trusted_at;           /* after a stall, the guard abstains until then */
    struct hs_guard_actions *out; /* of the current step */

    struct node *nodes;
    uint32_t nodes_max, nodes_n;
    hs_ix first_free; /* no lower index is free */
    hs_ix *buckets;   /* by node ID, with open addressing */
    uint32_t buckets_n;
    hs_ix self;
    bool has_view, is_monitoring;
    uint32_t members_n; /* of the servers' cluster */

    hs_ix *suspects;
    uint32_t suspects_n;
    int64_t last_close_at; /* of any master's idle connection */
    int64_t next_ping_at;  /* of the voters */
    hs_ix ping_cursor;     /* the next voter of the current round, or HS_NIL */

    int64_t next_watch_at; /* the next PING to all masters, with guard-silent-after */
    hs_ix watch_cursor;    /* the next master of that round */

    struct hs_lease_grantor *grantor;
    struct revocation revocations[HS_LEASE_PROMISES_MAX];
    uint32_t revocations_n;
    bool is_stopping; /* it releases its revocations, and starts no others */
    uint64_t run, attempts_n;
    int64_t next_expiry_at; /* no lease expires earlier */

    struct peer peers[HS_GUARDS_MAX];
    uint32_t peers_n;
    struct hs_node_id remembered[HS_GUARDS_MAX]; /* the peers before the last restart */
    uint32_t remembered_n;
    int64_t next_meet_at;
    hs_ix meet_cursor, damage_cursor;
    enum hs_guard_zoning zoning, zoning_reported;
    uint32_t zoning_rounds_n; /* consecutive rounds with the same zoning */

    struct failover failover;
    struct switchover switchover;
    struct lease lease;
    int64_t acts[GUARD_ACTS_MAX]; /* a ring with the times of the cluster's failovers */
    uint32_t acts_n;

    struct hs_guard_elections recalled; /* from before the last restart */
    int64_t recalled_at;
    struct hs_guard_damaged recalled_damage; /* of nodes that no view has had yet */
    bool has_masters;                        /* a view has had masters, so `recalled` is applied */
    uint64_t epoch, memory_version;
    int64_t next_stranded_at;

    struct hs_guard_pause pause;
    int64_t pause_ends_at;
    int64_t pause_settles_at; /* until then, another guard can shorten the pause */
};

static inline void wake_at(struct hs_guard *g, int64_t at)
{
    g->due_at = hs_min(g->due_at, at);
}

static inline bool is_stalled(const struct hs_guard *g)
{
    return g->now < g->trusted_at;
}

static inline bool has_room(const struct hs_guard *g, uint32_t n)
{
    return g->out->n + n <= HS_GUARD_ACTIONS_MAX;
}

static inline bool is_suspect(const struct node *n)
{
    return n->suspect.state != SUSPECT_NONE;
}

/* A running server without slots. To a member guard, its reply to INFO tells it from a guard. */
static inline bool is_spare(const struct node *n)
{
    bool is_server =
        n->report.is_denied || (n->report.info_at != NEVER && !n->report.info.is_hearsayd);
    return (n->is.kind == HS_GUARD_SPARE || (n->is.kind == HS_GUARD_OTHER && is_server)) &&
           n->contact == CONTACT_UP && !n->is_failed;
}

/* A former master that has not synced since. It has the shard's data as of its replacement. */
static inline bool is_predecessor(const struct node *replica)
{
    return replica->replica.was_master && !replica->replica.has_copy;
}

/* A replica that has not been linked since its own start. Its data comes from its files. */
static inline bool is_reloaded(const struct node *replica)
{
    return !replica->report.info.link_up && !replica->report.info.was_synced;
}

/* Such a master may still accept connections, or even answer. */
static inline bool is_proven_by_agent(const struct node *n)
{
    return n->suspect.state == SUSPECT_EXITED || n->suspect.state == SUSPECT_REVOKED;
}

/* The evidence justified a failover. guard_is_confirmed() says whether it still does. */
static inline bool is_proven(const struct node *n)
{
    enum suspect_state s = n->suspect.state;
    return s == SUSPECT_UNREACHABLE || s == SUSPECT_CRASHED || s == SUSPECT_EMPTY ||
           is_proven_by_agent(n);
}

static inline bool is_disconnected(const struct node *n)
{
    return n->suspect.state == SUSPECT_DISCONNECTED || n->suspect.state == SUSPECT_CRASHED;
}

/* Repeated connection attempts to both ports timed out. */
static inline bool is_silent(const struct node *n)
{
    return n->suspect.ports[PORT_CLIENT].unanswered_n == GUARD_ATTEMPTS &&
           n->suspect.ports[PORT_BUS].unanswered_n == GUARD_ATTEMPTS;
}

/* The master closed the idle connection with a FIN, and its address then went silent. */
static inline bool has_vanished(const struct node *n)
{
    return is_disconnected(n) && n->master.is_close_orderly && is_silent(n);
}

static inline bool is_restarted(const struct node *n)
{
    return n->suspect.state == SUSPECT_RESTARTED || n->suspect.state == SUSPECT_EMPTY;
}

#endif
