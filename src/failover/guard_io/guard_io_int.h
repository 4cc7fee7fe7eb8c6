/* guard_io_int.h - what the files of this module share.
 *
 * Each node has a lane: a command connection and, for a master, a silent connection and its
 * successor. What the connections show becomes an event in a queue. The queue is drained into
 * the guard, whose actions use the lanes again.
 */
#ifndef HEARSAY_GUARD_IO_INT_H
#define HEARSAY_GUARD_IO_INT_H

#include "conn.h"
#include "digest.h"
#include "messages.h"
#include "redirects.h"

#include "hearsay/conf.h"
#include "hearsay/guard_io.h"
#include "hearsay/ledger.h"
#include "hearsay/saved_file.h"

#include <stdatomic.h>
#include <string.h>
#include <sys/types.h>

enum {
    GUARD_IO_EVENTS_MAX = 4096, /* what is beyond is lost, counted */
    GUARD_IO_FENCES_MAX = 4,    /* runs of the script at one time; one more is for later */
    GUARD_IO_QUIET_MS = 1000,   /* without an answer */
    GUARD_IO_CARE_MS = 50,      /* between walks over all lanes */
    GUARD_IO_PACE = 50,         /* a second: polls of all nodes, and silent connections renewed */
    GUARD_IO_RENEW_MS = 1000,   /* between those of one master, or more if there are many */
    GUARD_IO_DIALS_MAX = 64,    /* connections for questions in one walk */
    GUARD_IO_DIAL_MS = 1000,    /* for a connection to stand */
    GUARD_IO_TRY_MS = 300,      /* for one that is only tried */
    GUARD_IO_HOLD_MS = 40,    /* a trial connection stays open, to see whether a proxy closes it */
    GUARD_IO_GONE_MS = 3000,  /* for a question to be acknowledged, as kernels of the busy do */
    GUARD_IO_TELL_MS = 1000,  /* what was told has been read by then */
    GUARD_IO_STANDS_MS = 100, /* a silent one counts when it has lasted so long */
    GUARD_IO_ORDER_MS = 800,  /* an operator's order holds for so long; servers then give it up
                              after 5 s, before the guard does */
};

enum trial_class { TRIAL_STALLED, TRIAL_CLOSED, TRIAL_CLASSES }; /* by the idle connection */

enum { SWITCH_FREE, SWITCH_RUNS, SWITCH_OVER }; /* an operator's switchover */

struct permission { /* to run an optional command on one server */
    enum hs_guard_io_permission state;
    int64_t retry_at, retry_ms;
};

struct lane {
    bool is_used;
    bool is_foreign, is_failed; /* as the snapshot says */
    uint32_t life;
    enum hs_guard_kind kind; /* by which the connection for questions was opened, */
    uint32_t users_n;        /* as who, */
    char ip[HS_IP_LEN];      /* and to where */
    uint16_t port;
    struct conn *ask, *silent, *fresh, *tries[2], *admission;
    int64_t ask_at, silent_at, poll_at, again_at, settings_at; /* next */
    int64_t admission_at;
    int64_t stuck_at; /* since when a replica's offset is stuck behind its master's, or 0 */
    struct redirects redirects;
    int64_t ooms_n, oom_at; /* its count of OOM replies, or -1; when that last grew, or 0 */
    int64_t trial_wanted_at, tried_at;
    enum trial_class trial_class;
    bool is_leased;      /* as last reported in an event */
    int64_t named_since; /* `since` of the connection whose port is in status.source_port */
    struct hs_guard_info info;
    struct hs_guard_io_server status;         /* other threads see it after guard_io_publish() */
    struct permission config, listing, users; /* CONFIG GET, CLUSTER NODES and ACL LIST */
    uint32_t values[SETTINGS_MAX];            /* hashes of its settings; under the lock */
    uint32_t min_replicas, max_lag_s;
    enum hs_guard_disk disk;
    bool never_saves, ignores_rdb_error, syncs_each_write, suspends_syncs;
    bool is_read_only;      /* replica-read-only */
    uint64_t listed_in;     /* the last listing that had this node */
    bool is_mistaken;       /* another node answered at its address */
    uint32_t bus_dials_n;   /* since it last had a silent connection */
    char bus_ip[HS_IP_LEN]; /* where its bus port is, if not at its address */
    uint32_t rechecks_n;    /* that it has served */
    int64_t recheck_at;
    bool is_trusted, may_log_in;  /* may_log_in: when the command connection was opened */
    struct hs_guard_node trusted; /* the address that is trusted */
    int64_t withheld_at;          /* when status.access changed */
    bool denied, wrong_user;
    bool no_right;    /* it gives its INFO, and would take no order */
    bool old_user;    /* the same: it would not let this user in again */
    bool was_refused; /* the connection for questions, by a dead one's host */
};

enum { GUARD_IO_SEEDS_MAX = 64 }; /* a further address of `join` replaces the oldest */

struct trust {
    struct address seeds[GUARD_IO_SEEDS_MAX]; /* under the lock */
    uint32_t seeds_n;
    bool is_stale;           /* the lanes' access has to be assessed again */
    bool was_member;         /* the first view, from nodes.conf, had slots */
    bool has_all_slots;      /* the current view */
    bool has_reply;          /* from a trusted server */
    bool is_listing_refused; /* by a server that accepted the credentials */
    bool is_settled;         /* trust on first use is over */
    uint32_t unlisted_n;
    int64_t waiting_since; /* for some master to be listed; 0 if all are */
    int64_t list_at, list_ms;
    hs_ix source; /* of the last listing */
};

struct saved {              /* what the last save began with */
    uint64_t pause, memory; /* their version numbers */
    bool is_paused;
    uint32_t guards_n;
    struct hs_node_id guards[HS_GUARDS_MAX];
};

struct fence {    /* a run of the script */
    pid_t pid;    /* 0: none */
    bool is_over; /* it has said its word, or was killed */
    int fd;
    hs_ix node;
    uint32_t life;
    int64_t since;
};

struct event { /* with what it points to */
    struct hs_guard_event e;
    union {
        struct hs_guard_info info;
        struct hs_guard_answer answer;
        struct hs_lease_reply reply;
    };
};

struct hs_guard_io {
    struct hs_guard_io_conf conf;
    struct hs_lock *lock; /* of guard */
    struct hs_guard *guard;
    struct hs_guard_actions actions;
    struct hs_guard_actions others; /* of steps on other threads, under the lock */
    struct hs_wake wake;
    int epoll;
    atomic_bool stop, off; /* off: the directive says no, for now */
    int64_t now;
    int64_t decided;         /* when the actions at hand were */
    bool is_late;            /* of those: an order was not given */
    struct hs_conf settings; /* of the last view */
    uint64_t settings_n, view_version, guards_version, servers_version;
    atomic_bool has_changed; /* the monitored topology */
    uint32_t users_n;        /* how often they named another user or password */
    struct lane *lanes;
    struct setting setting_names[SETTINGS_MAX]; /* under the lock */
    struct hs_guard_io_server *servers;         /* under the lock */
    LIST_HEAD(, conn) due; /* not up yet, only told something, or closed; newest first */
    struct event *events;
    uint32_t events_first, events_n;
    int64_t care_at, reap_at, cover_at;
    int64_t refresh_at;               /* of the monitor, after a crash; 0: none is due */
    uint32_t trials_n[TRIAL_CLASSES]; /* masters that share each budget of connections */
    struct hs_ledger *ledger;         /* NULL without `monitor`; used under the lock */
    struct fence fences[GUARD_IO_FENCES_MAX];
    char refusal[HS_GUARD_IO_REFUSAL_LEN]; /* of our user, by a server; under the lock */
    atomic_int switchover;                 /* SWITCH_*; OVER: until a client heard of it, */
    bool has_switched;                     /* and how it ended */
    char switched[HS_GUARD_IO_SWITCHED_LEN];
    char switch_refusal[200]; /* what its replica said */
    hs_ix clock_of;           /* its replica, until it has said its time; or HS_NIL */
    int64_t clock_asked;
    bool runs_out;                 /* the order: who reads it later does not follow it */
    uint32_t servers_n, masters_n; /* of the last walk: they set the pace */
    uint64_t listings_n;
    struct hs_node_id self;
    struct trust trust;
    struct hs_saved_file file;
    struct saved saved;
    hs_mono deadline; /* of the stop; written before `stop` */
    atomic_int save_error;
    _Atomic uint32_t rechecks_n;                               /* calls of hs_guard_io_recheck() */
    struct hs_guard_io_crash crashes[HS_GUARD_IO_CRASHES_MAX]; /* changed under the lock */
    uint32_t crashes_n;
    struct hs_guard_io_order orders[HS_GUARD_IO_ORDERS_MAX]; /* under the lock */
    uint32_t orders_n;
    _Atomic uint64_t counters[HS_GUARD_IO_COUNTERS];
    _Atomic uint32_t outside; /* servers outside guard-auth-networks */
    _Atomic uint32_t denied;  /* servers, as of the last walk */
};

#define GUARD_IO_COUNT(p, name) \
    ((void)atomic_fetch_add_explicit(&(p)->counters[HS_GUARD_IO_##name], 1, memory_order_relaxed))

/* Between two turns of each of so many nodes. */
static inline int64_t guard_io_pace_ms(uint32_t nodes, int64_t least_ms)
{
    return hs_max((int64_t)nodes * 1000 / GUARD_IO_PACE, least_ms);
}

static inline bool guard_io_is_server(enum hs_guard_kind kind)
{
    return kind == HS_GUARD_MASTER || kind == HS_GUARD_REPLICA;
}

/* The nodes that get server commands and the servers' credentials. */
static inline bool guard_io_is_asked(enum hs_guard_kind kind)
{
    return guard_io_is_server(kind) || kind == HS_GUARD_SPARE;
}

/* ---- view.c ---- */
/* Takes over the newest view: who is a member, and the settings. */
void guard_io_look(struct hs_guard_io *p);

/* ---- conn.c ---- */
/* NULL: it could not even begin; *refused if the kernel said so at once. */
struct conn *guard_io_dial(struct hs_guard_io *p, enum use use, hs_ix node, uint16_t port, bool tls,
                           bool *refused);
void guard_io_close(struct hs_guard_io *p, struct conn *c);
void guard_io_close_all(struct hs_guard_io *p, struct lane *l);
/* Sends what it can; false: the connection is of no use any more. */
bool guard_io_flush(struct hs_guard_io *p, struct conn *c);
/* It is still to come up, to be read by the other end, or to be freed. */
void guard_io_set_due(struct hs_guard_io *p, struct conn *c, bool due);

/* ---- conn_events.c ---- */
void guard_io_ready(struct hs_guard_io *p, struct conn *c);
/* Frees what was closed, and gives up what takes too long. */
void guard_io_reap(struct hs_guard_io *p);

/* ---- peer_conns.c ---- */
/* After a new view: clears the lanes whose place now belongs to another node. */
void guard_io_reset_lanes(struct hs_guard_io *p);
/* Replaces a replica's command connection, or a master's that is down or stuck. False if the
 * current one is kept. */
bool guard_io_reconnect(struct hs_guard_io *p, hs_ix node);
void guard_io_care(struct hs_guard_io *p);
/* No connections, for as long as this is no guard. */
void guard_io_rest(struct hs_guard_io *p);
void guard_io_try(struct hs_guard_io *p, hs_ix node);

/* ---- port_checks.c ---- */
/* Whether the node's ports may be tried now. If not, the guard repeats its request. */
bool guard_io_trials_allow(struct hs_guard_io *p, hs_ix node);
void guard_io_trials_classify(struct hs_guard_io *p, hs_ix node, enum trial_class class);
void guard_io_trials_count(struct hs_guard_io *p);

/* ---- admission.c ---- */
/* Opens a new connection to the server if one is due. */
void guard_io_admission_care(struct hs_guard_io *p, hs_ix node);

/* ---- leases.c ---- */
/* Restores the promises. False: out of memory. */
bool guard_io_leases_open(struct hs_guard_io *p);
/* Starts or collects a save. True: promises were confirmed, so the guard needs a step. */
bool guard_io_leases_save(struct hs_guard_io *p);
void guard_io_leases_watch(struct hs_guard_io *p);
void guard_io_lease_send(struct hs_guard_io *p, const struct hs_guard_action *a);
void guard_io_lease_reply(struct hs_guard_io *p, struct conn *c, const struct hs_reply *r);

/* ---- send.c ---- */
/* Takes and returns the result of a function that queues a request on the session. */
bool guard_io_count_request(struct hs_guard_io *p, struct conn *c, bool is_queued);
/* Queues a command. False if too many are unanswered. */
bool guard_io_send(struct hs_guard_io *p, struct conn *c, enum asked what, const char *const *words,
                   size_t n);
bool guard_io_send_args(struct hs_guard_io *p, struct conn *c, const struct hs_session_request *q,
                        const struct hs_arg *args, size_t n);
/* Queues a request to a guard or an agent, signed if there is a key. */
void guard_io_send_request(struct hs_guard_io *p, struct conn *c,
                           const struct hs_session_request *q, struct hs_arg text);
/* Sends what is queued, and ends the connection if that fails. */
void guard_io_push(struct hs_guard_io *p, struct conn *c);
/* NULL unless the node's command connection is established. */
struct conn *guard_io_command_conn(const struct hs_guard_io *p, hs_ix node);

/* ---- settings.c ---- */
void guard_io_permission_refused(const struct hs_guard_io *p, struct permission *m);
/* Queues CLUSTER NODES, unless the server has refused it recently. */
bool guard_io_listing_request(struct hs_guard_io *p, struct conn *c);
/* Queues CONFIG GET, unless the server has refused it recently. */
void guard_io_settings_request(struct hs_guard_io *p, struct conn *c);
void guard_io_settings_reply(struct hs_guard_io *p, struct conn *c, const struct hs_reply *r,
                             bool is_last);

/* ---- users.c ---- */
/* Queues ACL LIST, unless the server has refused it recently. */
void guard_io_users_request(struct hs_guard_io *p, struct conn *c);
uint32_t guard_io_parse_users(const struct hs_reply *r, struct hs_guard_settings *s);
void guard_io_users_reply(struct hs_guard_io *p, struct conn *c, const struct hs_reply *r);

/* ---- listing.c ---- */
void guard_io_listing_reply(struct hs_guard_io *p, struct conn *c, const struct hs_reply *r);

/* ---- requests.c ---- */
/* What is asked first on a new connection. */
void guard_io_greet(struct hs_guard_io *p, struct conn *c);
/* HS_GUARD_ACT_INFO or HS_GUARD_ACT_DATA. */
void guard_io_inquire(struct hs_guard_io *p, const struct hs_guard_action *a);
/* The test of ASKED_RIGHT, or else a PING. Does nothing while the last one is unanswered. */
void guard_io_ask_once(struct hs_guard_io *p, hs_ix node, enum asked what);
/* What changes seldom: whether its user still is one, and whether it serves. */
void guard_io_ask_again(struct hs_guard_io *p, hs_ix node);
/* False if the replica has no connection. It may have died with its master, which is no refusal. */
bool guard_io_order(struct hs_guard_io *p, hs_ix replica);
void guard_io_switch(struct hs_guard_io *p, hs_ix replica);
void guard_io_got_clock(struct hs_guard_io *p, hs_ix replica, const struct hs_reply *r);
/* Gives up a replica that does not say its time. */
void guard_io_look_at_clock(struct hs_guard_io *p);

/* ---- actions.c ---- */
/* One step of the guard. Its actions wait for guard_io_act_all(). */
void guard_io_decide(struct hs_guard_io *p, const struct hs_guard_event *e);
void guard_io_act_all(struct hs_guard_io *p);
void guard_io_act(struct hs_guard_io *p, const struct hs_guard_action *a);

/* ---- bus_fail.c ---- */
void guard_io_fail(struct hs_guard_io *p, hs_ix master);

/* ---- fence_script.c ---- */
void guard_io_fence(struct hs_guard_io *p, hs_ix node);
void guard_io_look_at_fences(struct hs_guard_io *p);
void guard_io_end_fences(struct hs_guard_io *p);

/* ---- replies.c ---- */
void guard_io_reply(struct hs_guard_io *p, struct conn *c, const struct hs_session_request *q,
                    const struct hs_reply *r);

/* ---- guard_client.c ---- */
/* Whether requests can be sent. If not, queues the handshake. */
bool guard_io_open_channel(struct hs_guard_io *p, struct conn *c);
void guard_io_ask_guard(struct hs_guard_io *p, const struct hs_guard_action *a);
void guard_io_got_hello(struct hs_guard_io *p, struct conn *c, const struct hs_reply *r);
void guard_io_got_answer(struct hs_guard_io *p, struct conn *c, const struct hs_session_request *q,
                         const struct hs_reply *r);

/* ---- trust.c ---- */
enum hs_guard_io_access guard_io_access(const struct hs_guard_io *p, hs_ix node);
/* Brings each lane's status.access up to date, and asks for evidence where it is missing. */
void guard_io_trust_update(struct hs_guard_io *p);
/* A server's reply to CLUSTER NODES, with its own line; and to INFO replication. */
void guard_io_trust_listing(struct hs_guard_io *p, hs_ix source, const struct hs_reply *r,
                            const struct hs_nodes_line *self);
void guard_io_trust_info(struct hs_guard_io *p, hs_ix source, const struct info_extra *x);

/* ---- switchover.c ---- */
/* The replica does not take an operator's order, or was not given it. */
void guard_io_refused(struct hs_guard_io *p, hs_ix replica, const char *why);
void guard_io_note_switched(struct hs_guard_io *p, const struct hs_guard_action *a);

/* ---- log_lines.c ---- */
struct who { /* "-" for nobody */
    char id[HS_ID_LEN + 1], address[HS_IP_LEN + 8];
};
struct who guard_io_who(const struct hs_guard_io *p, hs_ix node);
void guard_io_note(struct hs_guard_io *p, const struct hs_guard_action *a);
/* A master has gained or lost its lease. */
void guard_io_note_cover(struct hs_guard_io *p, hs_ix master, const struct hs_guard_cover *c);
/* So many servers refuse our user now: a line when that begins, and one when it is over. */
void guard_io_note_denied(struct hs_guard_io *p, uint32_t servers);

/* ---- crashes.c ---- */
void guard_io_crash_add(struct hs_guard_io *p, const struct hs_guard_action *dead);
/* The node has answered. */
void guard_io_crash_remove(struct hs_guard_io *p, hs_ix node);
/* Drops the nodes that have left the cluster. */
void guard_io_crash_prune(struct hs_guard_io *p);
/* From any thread. */
void guard_io_order_add(struct hs_guard_io *p, const struct hs_node_id *guard,
                        const struct hs_node_id *master, const struct hs_node_id *replica);

/* ---- state_file.c: what outlives the process ---- */
void guard_io_state_load(struct hs_guard_io *p);
/* Starts a save if the state has changed. Never waits. */
void guard_io_state_save(struct hs_guard_io *p);
/* At shutdown: waits a bounded time until the state is on disk. */
void guard_io_state_flush(struct hs_guard_io *p, hs_mono deadline);

/* ---- events.c ---- */
/* Makes the lane's status visible to other threads. */
void guard_io_publish(struct hs_guard_io *p, hs_ix node);
/* Asks the monitor, if there is one, to poll this server now; HS_NIL for several servers. */
void guard_io_refresh(struct hs_guard_io *p, hs_ix node);
/* Asks the monitor, if there is one, to resolve the name of this server again. */
void guard_io_relocate(struct hs_guard_io *p, hs_ix node);
void guard_io_tell(struct hs_guard_io *p, const struct event *e);
void guard_io_emit(struct hs_guard_io *p, hs_ix node, enum hs_guard_event_type type);
void guard_io_tried(struct hs_guard_io *p, hs_ix node, bool bus, enum hs_guard_tried how);
/* Records the result of a new connection. `first` is its first reply, or NULL. */
void guard_io_admission(struct hs_guard_io *p, struct conn *c, const struct hs_reply *first,
                        bool is_refused);
/* A connection ended; refused: by the kernel of its host. */
void guard_io_ended(struct hs_guard_io *p, struct conn *c, bool refused);

#endif
