/* guard_io.h - the thread that holds a guard's connections.
 *
 * The guard thread keeps a command connection to each server and guard, and a silent connection to
 * each master. It feeds what they show to hs_guard_step() and carries out the resulting actions.
 * Other guards ask over the client port, and are answered on the thread that holds their
 * connection.
 *
 * Threads: hs_guard_io_run() on its own thread; everything else from any thread. One lock protects
 *          the guard's state. It is never held during I/O.
 * Errors:  events, log lines and counters. Nothing here stops the node.
 * Bounds:  five connections for each node, each with 4 KiB to send and 16 KiB for a reply (8 MiB
 *          for CLUSTER NODES). Connections and polls are paced for the whole cluster.
 */
#ifndef HEARSAY_GUARD_IO_H
#define HEARSAY_GUARD_IO_H

#include "hearsay/channel.h"
#include "hearsay/guard.h"
#include "hearsay/resp.h"
#include "hearsay/sync.h"

struct hs_monitor;
struct hs_guard_io;
struct hs_tls;
struct hs_events;

struct hs_guard_io_conf {
    struct hs_snapshot *snapshot; /* holds a struct hs_published */
    /* Both NULL without `monitor`. With it, the servers come from `monitored` and the guards from
     * `snapshot`. */
    struct hs_snapshot *monitored;
    struct hs_monitor *monitor;
    uint32_t reader; /* the guard thread's reader number in both snapshots */
    uint32_t nodes_max;
    struct hs_tls *tls;      /* NULL without TLS */
    struct hs_events *watch; /* receives the guard's events */
    const char *state_file;  /* persists an operator's pause; must outlive the thread */
    /* Whether a command of INFO commandstats changes data. */
    bool (*is_write)(struct hs_arg command);
    /* Called on the guard thread when hs_guard_io_switched() has a result. May be NULL. */
    void (*switched)(void *ctx);
    void *switched_ctx;
    /* Passes lease requests to the agent in this process. NULL if there is no agent. */
    hs_channel_witness *witness;
    void *witness_ctx;
};

/* NULL: no memory, or no descriptors. */
struct hs_guard_io *hs_guard_io_create(const struct hs_guard_io_conf *conf);
void hs_guard_io_destroy(struct hs_guard_io *p);
/* Runs the guard thread until hs_guard_io_stop(). */
void hs_guard_io_run(struct hs_guard_io *p);
/* The thread waits for its last save at most until the deadline. */
void hs_guard_io_stop(struct hs_guard_io *p, hs_mono deadline);
/* Begins shutdown. Returns how many ms (under 1000) the other threads must keep running. */
long hs_guard_io_leave(struct hs_guard_io *p);
/* The monitored topology has changed: the guard thread reads the snapshot at once. */
void hs_guard_io_changed(struct hs_guard_io *p);

/* Answers another guard's question, given as the arguments of a command. False: it is invalid. */
bool hs_guard_io_ask(struct hs_guard_io *p, const struct hs_arg *args, size_t args_n,
                     char text[HS_CHANNEL_TEXT_LEN]);
/* Like hs_guard_io_ask(), for a question that arrived as one line, signed by `asker`. */
bool hs_guard_io_ask_signed(struct hs_guard_io *p, const struct hs_node_id *asker,
                            struct hs_arg line, char text[HS_CHANNEL_TEXT_LEN]);

/* Answers an authenticated lease request. False: this guard is turned off, or has no `monitor`. */
bool hs_guard_io_lease(struct hs_guard_io *p, const struct hs_lease_request *q,
                       struct hs_lease_reply *out);
/* The errno of the last attempt to write the promises file; 0 if it succeeded. */
int hs_guard_io_promises_error(struct hs_guard_io *p);

/* Whether that node's last answer said that it is not a guard. That stays true while it is down. */
bool hs_guard_io_is_no_guard(struct hs_guard_io *p, const struct hs_node_id *id);

/* An address of `join` has answered: a server there may receive the credentials. */
void hs_guard_io_seed(struct hs_guard_io *p, const char *ip, uint16_t port);
/* Tests the permission to fail over again on each replica, soon. The test counts as an error in
 * the replica's statistics, so it runs only on request and at most every 20 s. */
void hs_guard_io_recheck(struct hs_guard_io *p);
/* The errno of the last attempt to write the state file; 0 if it succeeded. */
int hs_guard_io_save_error(const struct hs_guard_io *p);

/* Pauses failovers at an operator's request. seconds = 0 ends the pause. */
void hs_guard_io_pause(struct hs_guard_io *p, uint32_t seconds, const char *reason);

/* An operator's switchover: the master changes places with `replica`, or with its best replica if
 * that is NULL. False while another switchover runs. Fetch the result once; until the switchover
 * has ended, hs_guard_io_switched() is false. */
enum { HS_GUARD_IO_SWITCHED_LEN = 384 };
bool hs_guard_io_switch(struct hs_guard_io *p, const struct hs_node_id *master,
                        const struct hs_node_id *replica);
bool hs_guard_io_switched(struct hs_guard_io *p, bool *ok, char text[HS_GUARD_IO_SWITCHED_LEN]);

/* A master that this guard has proven to be gone, and that has not answered since. It
 * stays listed after its replica was promoted, until it answers or leaves the cluster. */
struct hs_guard_io_crash {
    struct hs_node_id id;
    int64_t at_ms; /* Unix ms of the first sign of the crash */
    enum hs_guard_evidence evidence;
};
enum { HS_GUARD_IO_CRASHES_MAX = 64 }; /* when full, the oldest entry is evicted */
/* Writes the recorded crashes, oldest first, and returns their number. */
uint32_t hs_guard_io_crashes(struct hs_guard_io *p,
                             struct hs_guard_io_crash out[HS_GUARD_IO_CRASHES_MAX]);

/* A failover that this guard ordered, or that another guard reported as ended. */
struct hs_guard_io_order {
    struct hs_node_id guard, master, replica;
    int64_t at_ms; /* Unix ms when the failover ended */
};
enum { HS_GUARD_IO_ORDERS_MAX = 16 }; /* when full, the oldest entry is evicted */
/* Writes the recorded failovers, newest first, and returns their number. */
uint32_t hs_guard_io_orders(struct hs_guard_io *p,
                            struct hs_guard_io_order out[HS_GUARD_IO_ORDERS_MAX]);

/* Whether some server refuses this guard's user, or is outside guard-auth-networks. */
bool hs_guard_io_lacks_access(const struct hs_guard_io *p);

/* The last server that rejected this guard's user, and its error; "" for none. */
enum { HS_GUARD_IO_REFUSAL_LEN = 192 };
void hs_guard_io_refusal(struct hs_guard_io *p, char *buf, size_t n);

/* Describes how the guards are spread over zones. Returns false if the text is a warning. */
enum { HS_GUARD_IO_ZONES_LEN = 512 };
bool hs_guard_io_zones(struct hs_guard_io *p, char text[HS_GUARD_IO_ZONES_LEN]);

/* Locks the guard's state for reading. The guard thread blocks until hs_guard_io_end(). */
const struct hs_guard *hs_guard_io_begin(struct hs_guard_io *p);
void hs_guard_io_end(struct hs_guard_io *p);

/* Why the command connection to a node does not work, if the guard thread knows. */
enum hs_guard_io_link {
    HS_GUARD_IO_LINK_OK,
    HS_GUARD_IO_LINK_HANGS_UP,   /* the node closes plain connections without a reply */
    HS_GUARD_IO_LINK_TLS_FAILED, /* the node closes TLS connections without a reply */
    HS_GUARD_IO_LINK_OTHER_KEY,  /* the peer guard has a different requirepass */
    HS_GUARD_IO_LINK_UNSIGNED,   /* the peer guard has refused HELLO for another reason */
    /* With the following, no connection is attempted. */
    HS_GUARD_IO_LINK_FOREIGN,    /* the monitor found another node at its address */
    HS_GUARD_IO_LINK_NO_ADDRESS, /* another node answered at its address on the bus */
    HS_GUARD_IO_LINK_NEEDS_TLS,  /* the node is TLS-only, and this guard has no certificates */
};

/* Whether a server may receive guard-auth-user and guard-auth-pass. */
enum hs_guard_io_access {
    HS_GUARD_IO_ACCESS_OK,
    HS_GUARD_IO_ACCESS_UNLISTED, /* no authenticated server lists this server in a shard */
    HS_GUARD_IO_ACCESS_OUTSIDE,  /* the address is outside guard-auth-networks */
};

enum hs_guard_io_permission { HS_GUARD_IO_UNTRIED, HS_GUARD_IO_GRANTED, HS_GUARD_IO_REFUSED };

enum { HS_GUARD_IO_ERROR_LEN = 160 };  /* longer errors are cut */
enum { HS_GUARD_IO_FAILED_DIALS = 3 }; /* fewer failures may be packet loss or a guard stall */

/* From a server's last INFO. */
struct hs_guard_io_replication {
    bool is_known, is_replica, link_up, is_syncing, is_loading;
    int64_t offset;
    int64_t heard_s;       /* time since a replica's last traffic from its master, or -1 */
    int64_t good_replicas; /* min_slaves_good_slaves; valid with needs_replicas */
    int64_t stuck_ms;      /* how long a replica's offset has been stuck behind its master's */
};

/* Slots for which a master keeps redirecting clients to a server that does not accept them. */
struct hs_guard_io_dead_end {
    uint32_t slots_n; /* 0: none; otherwise the other fields describe one of the slots */
    uint16_t slot;
    bool is_migrating; /* the redirect is ASK, not MOVED */
    struct hs_node_id target;
};

/* What the guard thread knows about a node, beyond what the guard keeps. */
struct hs_guard_io_server {
    enum hs_guard_io_link link;
    enum hs_guard_io_access access;
    enum hs_guard_io_permission config, listing, users; /* CONFIG GET, CLUSTER NODES, ACL LIST */
    bool is_no_guard;  /* the node last answered that it is not a guard */
    bool is_unwatched; /* a master that answers, but has no idle connection yet */
    bool is_mistaken;  /* another node of any cluster answered at its address */
    bool is_hearsayd;
    bool is_proxied;           /* the server listens on a different port than it announces */
    bool needs_replicas;       /* INFO shows that min-replicas-to-write is on */
    bool refuses_new_tls;      /* a new TLS connection failed, although an older one still works */
    bool refuses_connections;  /* the last new connection was refused */
    uint32_t failed_dials_n;   /* new connections in a row that were neither accepted nor refused */
    bool answers_oom;          /* the server's count of OOM replies has just grown */
    bool has_nothing_to_evict; /* no key is eligible under the server's maxmemory-policy */
    bool has_no_replicas;      /* a master whose INFO lists no connected replica */
    /* The error that ordinary commands get, such as BUSY or MISCONF; "" if they succeed. */
    char error[HS_GUARD_IO_ERROR_LEN];
    char admission_error[HS_GUARD_IO_ERROR_LEN]; /* why the last connection was rejected */
    struct hs_guard_io_replication replication;
    struct hs_guard_io_dead_end dead_end;
    uint16_t source_port; /* local port of the command connection, or 0 */
    struct hs_guard_health health;
    bool has_settings; /* the following fields were read */
    bool is_diskless, has_aof, has_memcheck, flushes_before_load;
    uint32_t diskless_delay_s, diskless_replicas_max;
    struct hs_guard_settings settings;
};

/* Whether a full sync may wipe replicas before a failover. A 1 s delay can end at the next tick. */
static inline bool hs_guard_io_syncs_at_once(const struct hs_guard_io_server *s)
{
    return !s->is_diskless || s->diskless_delay_s < 2 || s->diskless_replicas_max > 0;
}
/* Call only between hs_guard_io_begin() and hs_guard_io_end(). */
const struct hs_guard_io_server *hs_guard_io_server(const struct hs_guard_io *p, hs_ix node);
/* Names the settings in which master and replica differ, or "". Needs hs_guard_io_begin(). */
enum { HS_GUARD_IO_DIFFERENCE_LEN = 160 }; /* a longer list ends with "..." */
void hs_guard_io_difference(const struct hs_guard_io *p, hs_ix master,
                            const struct hs_guard_forecast *f,
                            char out[HS_GUARD_IO_DIFFERENCE_LEN]);

/* The values in status replies and metrics: counters first, then gauges. */
enum hs_guard_io_value {
    HS_GUARD_IO_TOLD,     /* replicas that were told to take over */
    HS_GUARD_IO_REPLACED, /* replicas that won the election after a failover order */
    HS_GUARD_IO_LOST,
    HS_GUARD_IO_WOULD,    /* failovers withheld in observe mode */
    HS_GUARD_IO_HOLDS,    /* crashes for which no failover was started */
    HS_GUARD_IO_SWITCHED, /* completed switchovers */
    HS_GUARD_IO_NOT_SWITCHED,
    HS_GUARD_IO_DIALS,
    HS_GUARD_IO_QUESTIONS,      /* requests sent to servers and guards */
    HS_GUARD_IO_FULL,           /* requests dropped because a queue was full */
    HS_GUARD_IO_DIALS_DEFERRED, /* probes of a suspect that the cluster-wide limit postponed */
    HS_GUARD_IO_LEASE_REQUESTS, /* lease requests answered */
    HS_GUARD_IO_REVOKED,        /* masters whose lease was revoked */
    HS_GUARD_IO_EXITS_REPORTED, /* crashes that an agent's report proved */
    HS_GUARD_IO_COUNTERS,
    HS_GUARD_IO_DENIED = HS_GUARD_IO_COUNTERS, /* servers that refuse this guard's user */
    HS_GUARD_IO_GUARDS_KNOWN,                  /* includes this guard */
    HS_GUARD_IO_GUARDS_UP,
    HS_GUARD_IO_GUARDS_NEEDED, /* the size of the quorum */
    HS_GUARD_IO_QUORUM,        /* 1 if a quorum of the guards answers */
    HS_GUARD_IO_VOTERS_KNOWN,
    HS_GUARD_IO_VOTERS_UP,
    HS_GUARD_IO_SHARDS,
    HS_GUARD_IO_SHARDS_BARE, /* shards without an eligible replica */
    HS_GUARD_IO_PAUSED_S,
    HS_GUARD_IO_ACTED, /* failovers of the last minute, of all guards */
    HS_GUARD_IO_READY, /* 1 if this guard could order a failover now */
    HS_GUARD_IO_MASTERS_LEASED,
    HS_GUARD_IO_SERVERS_WITH_AGENT,
    HS_GUARD_IO_VALUES,
};
/* "told", "guards_known", ... */
const char *hs_guard_io_value_name(uint32_t i);
void hs_guard_io_values(struct hs_guard_io *p, uint64_t values[HS_GUARD_IO_VALUES]);

#endif
