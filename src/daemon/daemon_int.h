/* daemon_int.h - what the files of the program share.
 *
 * Start-up either ends with everything in struct daemon built, or with an exit
 * code and one sentence that says what happened and what to do.
 */
#ifndef HEARSAY_DAEMON_INT_H
#define HEARSAY_DAEMON_INT_H

#include "status/reviews.h"

#include "hearsay/commands.h"
#include "hearsay/conf.h"
#include "hearsay/cpu_limit.h"
#include "hearsay/events.h"
#include "hearsay/file.h"
#include "hearsay/host.h"
#include "hearsay/http.h"
#include "hearsay/keyring.h"
#include "hearsay/owner.h"
#include "hearsay/plugin.h"
#include "hearsay/reactor.h"
#include "hearsay/store.h"
#include "hearsay/tls.h"

#include <pthread.h>
#include <sched.h>
#include <semaphore.h>
#include <stdatomic.h>
#include <sys/stat.h>

enum { /* exit codes */
       DAEMON_OK = HS_EXIT_OK,
       DAEMON_BAD_CONF = HS_EXIT_BAD_CONF,
       DAEMON_REFUSED = HS_EXIT_REFUSED, /* by the environment */
       DAEMON_BROKEN = 3,                /* an invariant */
};

/* The log of a node that runs in the background without `logfile`; it is in `dir`. */
#define DAEMON_OWN_LOG "hearsayd.log"

enum { DAEMON_WHY_SIZE = 2 * HS_PATH_MAX };
enum { DAEMON_CONNS_SPARE = 64 }; /* places of each reactor: handshakes, strangers */

/* A guard or an agent. */
static inline bool is_beside_servers(const struct hs_conf *c)
{
    return c->guard != HS_GUARD_NO || hs_conf_is_outside(c);
}

struct daemon_file { /* that this process created, and removes at exit */
    bool is_ours;
    struct stat stat;
};

/* More than all addresses of the client, TLS, DNS, Consul and metrics ports. */
enum { DAEMON_INHERITED_MAX = 128, DAEMON_SOCKET_NAME_SIZE = 256 };
_Static_assert(2 * HS_BIND_MAX + 3 * HS_DNS_BIND_MAX + 1 <= DAEMON_INHERITED_MAX, "all fit");

struct daemon_inherited { /* from systemd, and not taken over yet */
    int fd;
    char name[DAEMON_SOCKET_NAME_SIZE];
};

enum { DAEMON_PORTS_MAX = DAEMON_INHERITED_MAX + HS_BIND_MAX }; /* with the bus */

struct daemon_port {
    int fd;
    ino_t inode; /* tells the socket from a later descriptor with its number */
};

/* The longest stop. systemd's unit and the Helm chart each allow at least 5 s more. */
enum { DAEMON_STOP_MS = 20000 };

enum daemon_stop { DAEMON_ENDS, DAEMON_TERMINATES /* SIGTERM */, DAEMON_RESTARTS /* SIGUSR2 */ };

#define DAEMON_RINGS_ADVICE \
    "; if its rings exceed the locked memory limit, raise 'ulimit -l' or LimitMEMLOCK, or use " \
    "fewer 'reactors'"

struct daemon {
    struct hs_server server; /* first: the part that plug-ins see */
    struct hs_conf conf;
    struct hs_conf_source source; /* after the start, only under hs_store_hold_tasks() */
    struct hs_conf_result loaded;
    struct reloads *reloads;              /* NULL before the first reload */
    struct hs_tag_layers ordered_tags[2]; /* lent to the owner thread */
    uint32_t tag_orders_n;
    int reload_fd;                  /* see reload_socket.c; -1 if there is none */
    uint32_t reactors_n, conns_max; /* conns_max: of one reactor */
    int parent_fd;                  /* daemonized: who waits for our start, or -1 */
    char executable[HS_REAL_PATH_MAX];
    char net_offers[512]; /* what hs_net_probe() found */
    bool epoll;           /* and so it is not io_uring */

    struct hs_topo *boot; /* until the owner has copied it; these two stay: */
    struct hs_node_id boot_id;
    uint32_t boot_nodes_n;
    bool is_fresh; /* there was no nodes.conf */
    struct hs_store *store;
    struct hs_snapshot *snapshot;
    struct hs_snapshot *monitored; /* NULL without `monitor` */
    struct hs_events *watch;
    struct hs_script *script; /* NULL: none is configured */
    struct hs_status *status;
    struct self_report self_report;
    struct knock knock;
    struct hs_commands *admin;
    struct hs_wake owner_wake;
    bool has_owner_wake;
    struct hs_tls *tls; /* NULL without TLS */
    struct hs_cpu_throttling throttling;
    struct daemon_loads loads;
    atomic_int owner_tid;       /* 0 with an inline reactor, whose load includes the owner */
    struct hs_keyring *keyring; /* NULL without cluster-key-file */
    struct hs_net *net;
    struct hs_links *links;
    struct link_tests *link_tests;
    int64_t status_due_ms;
    char status_line[HS_HEALTH_TEXT_LEN + 48]; /* as systemd shows it */
    struct hs_owner *owner;
    struct hs_http *metrics; /* NULL: metrics-port is 0 */
    off_t own_log_from; /* where this run begins in DAEMON_OWN_LOG; -1 if that file is not used */
    bool skips_pidfile, skips_unixsocket; /* another process uses them */
    struct daemon_file pidfile, unixsocket;

    struct hs_thread owner_thread, store_thread, events_thread, script_thread, metrics_thread,
        join_thread, reactor_threads[HS_REACTORS_MAX];
    sem_t owner_stopped;      /* the owner's thread goes on if it also runs the reactor */
    struct hs_wake join_wake; /* while the thread runs */
    uint32_t join_reader;     /* which of the view's it is */
    atomic_bool join_stop;
    struct hs_seed seed_lists[2][HS_SEEDS_MAX]; /* the owner may still be reading the older list */
    struct hs_seed candidate_lists[2][HS_HOST_CANDIDATES_MAX]; /* likewise */
    char bound_ips[HS_BIND_MAX][HS_IP_LEN]; /* on which the bus listens, wildcards included */
    uint32_t bound_n;
    int64_t watchdog_seen_ms; /* the owner's tick at the last beat */
    bool watchdog_alive;
    struct daemon_inherited inherited[DAEMON_INHERITED_MAX];
    uint32_t inherited_n;
    char stored[DAEMON_INHERITED_MAX][DAEMON_SOCKET_NAME_SIZE]; /* in use, and in systemd's store */
    uint32_t stored_n;
    bool defers_clients; /* they wait at inherited sockets until this member can answer */
    int64_t started_ms, extends_ms; /* mono; the second is the next message of readiness.c */
    struct daemon_port ports[DAEMON_PORTS_MAX]; /* that systemd does not keep */
    uint32_t ports_n;
    enum daemon_stop stop;
    hs_mono deadline;    /* of the stop's steps */
    uint32_t grace_ms;   /* of the planned restart that this process announces, or 0 */
    bool has_checkpoint; /* the file had contents at the start */
    struct hs_save *checkpoint_save;
    atomic_bool has_shutdown; /* a client has sent SHUTDOWN */
    int dir_fd;               /* carries the lock of stop_lock.c */
};

/* Each thread that reads a snapshot needs a reader number of its own. The reactors have the first
 * numbers. */
enum daemon_reader {
    READER_EVENTS,
    READER_HTTP,
    READER_JOIN,
    READER_MAIN,
    READER_STORE,
    READER_RENDER_CLIENTS,
    READER_RENDER_HTTP,
    READER_PLUGINS, /* the first of theirs */
};

static inline uint32_t daemon_reader(const struct daemon *d, enum daemon_reader thread)
{
    return d->reactors_n + (uint32_t)thread;
}

#define daemon_fail(d, ...) hs_server_fail(&(d)->server, __VA_ARGS__)

/* options.c: true if there is nothing to run: something else was asked for, or
 * the configuration is wrong. Then *code is how to exit. */
bool daemon_options(struct daemon *d, int argc, char **argv, int *code);
void daemon_count_reactors(struct daemon *d);

/* log_file.c. Both return an exit code; the check creates no file. */
int daemon_open_log(struct daemon *d);
int daemon_check_log(const struct daemon *d);
/* For the parent of a daemon: prints what the start-up has written to DAEMON_OWN_LOG. */
void daemon_show_own_log(const struct daemon *d);

/* environ.c: in this order. Each returns an exit code. */
int daemon_enter_dir(struct daemon *d);
int daemon_detach(struct daemon *d);
/* For d->reactors_n. Lowers what nobody asked for to what the limit allows. */
int daemon_raise_fd_limit(struct daemon *d);
/* The limit of open files that lowers no setting, in a cluster of `nodes` nodes. */
uint64_t daemon_fds_needed(const struct daemon *d, uint32_t nodes);
/* What the limit of open files leaves for plug-ins goes to d->server. */
void daemon_count_optional_fds(struct daemon *d);
void daemon_write_pidfile(struct daemon *d);

/* process/reload_socket.c. Returns a descriptor, or -1. */
int daemon_reload_listen(void);
void daemon_reload_for_callers(struct daemon *d);
/* hearsayd --reload. Returns the exit code. */
int daemon_ask_for_reload(pid_t pid);

/* process/memory_limits.c */
int daemon_check_stack(const struct daemon *d);
/* Call after the tables are built, and before the threads start. */
int daemon_check_address_space(const struct daemon *d);
/* Tells whoever waits for our start how it went. */
void daemon_report(struct daemon *d, int code);

/* identity.c: NULL without memory or entropy. */
struct hs_topo *daemon_fresh_topo(void);

/* wiring.c */
int daemon_build(struct daemon *d);
void daemon_demolish(struct daemon *d);
/* The pid file and the socket. */
void daemon_remove_files(struct daemon *d);

/* plugins.c */
void daemon_plugins_explain_drain(const char *reason);
#define DAEMON_EACH_PLUGIN(p) \
    for (const struct hs_plugin *const *each = hs_plugins, *(p); ((p) = *each) != NULL; each++)
/* Before the configuration is read. */
void daemon_plugins_register(struct daemon *d);
struct hs_plugin_needs daemon_plugins_needs(const struct daemon *d);
int daemon_plugins_start(struct daemon *d, enum hs_start_step step);
void daemon_plugins_stop(struct daemon *d, enum hs_stop_step step);
void daemon_tell_address(void *unused);
void daemon_tell_seed(const struct daemon *d, const char *ip, uint16_t port);
bool daemon_may_forget(const struct daemon *d, const struct hs_node_id *id);

/* edits.c. Applies the edited live directives and users, and notes the outcome. */
void daemon_apply_edits(struct daemon *d, const struct hs_conf_files *disk,
                        struct hs_status_reload *outcome);

/* rewrite.c */
bool daemon_rewrite(void *daemon, char why[HS_WHY_MAX]);

/* tls_files.c */
/* Takes ownership of the keys. `when` completes the log line. */
void daemon_adopt_keys(struct hs_tls *tls, struct hs_tls_keys *k, const char *when);
/* Loads what TLS needs, if it is asked for. */
int daemon_load_keys(struct daemon *d);
int daemon_check_keys(const struct daemon *d); /* for --check-config */
int64_t daemon_review_keys(struct daemon *d);  /* returns the mono ms of the next call */
/* Reads the same files again. On false, sets `why`, and the old keys stay in use. */
bool daemon_reload_keys(struct daemon *d, char *why, size_t why_n);

/* shared_keys.c. Each does nothing without cluster-key-file. */
int daemon_load_keyring(struct daemon *d);
bool daemon_reload_keyring(struct daemon *d, char *why, size_t why_n);
/* Tells the members which keys this node has. */
void daemon_announce_keys(struct daemon *d);

/* tags.c: applies the edits of the tags since the last run to d->boot. */
void daemon_configure_tags(struct daemon *d);
/* tags.c: applies the edits since the last reload. `lines` are the tags of the `tag` lines. */
void daemon_reload_tags(struct daemon *d, const char *lines, struct hs_status_reload *outcome);
/* reload.c: everything that SIGHUP does. */
struct hs_status_reload daemon_reload(struct daemon *d);

/* stop_lock.c */
/* Call before opening the state file. */
void daemon_await_predecessor(struct daemon *d);
/* Call before anything shows the stop to other processes. */
void daemon_lock_stop(const struct daemon *d);

/* orders.c */
/* False if the owner thread is stalled. */
bool daemon_order(struct daemon *d, const struct hs_cmd *cmd);
/* Waits until the owner has finished with hs_owner_order_conf(). False if it is stalled. */
bool daemon_await_conf_order(struct daemon *d);
/* Waits until a fleet member has announced its leave or its restart. */
void daemon_leave(struct daemon *d);

/* duplicate_id.c: refuses to be a node that runs elsewhere. */
int daemon_check_twin(const struct daemon *d);
/* Leaves the socket and the pid file alone if a running process uses them. */
int daemon_check_shared_files(struct daemon *d);
void daemon_own_file(struct daemon_file *f, const char *path);

/* listen.c */
int daemon_listen(struct daemon *d);
/* The last port. Releases the inherited sockets that nobody has taken. */
int daemon_listen_last(struct daemon *d);
int daemon_open_port(struct daemon *d, struct hs_listening l);

/* kept_sockets.c */
/* Before the process forks, or opens any file that it keeps. */
void daemon_sockets_inherit(struct daemon *d);
/* Like hs_socket_listen(). A kept socket comes from the previous process, or goes to systemd. */
int daemon_socket(struct daemon *d, const struct hs_listening *l, bool is_kept);
/* Closes the inherited sockets that this process does not need, also in systemd. */
void daemon_sockets_release(struct daemon *d);
/* After a failed start: empties the store, so that clients are refused instead of waiting. */
void daemon_sockets_abandon(struct daemon *d);
/* Closes the ports just before an exit that a thread in the kernel may delay. Any thread. */
void daemon_sockets_close(const struct daemon *d);

/* readiness.c. Both return an exit code. */
int daemon_serve_clients(struct daemon *d);
void daemon_announce_founding(const struct daemon *d);
/* Sets *due_ms to the mono time of the next call, or to INT64_MAX. */
int daemon_readiness_review(struct daemon *d, int64_t *due_ms);

/* privileges.c: before there are threads, which would keep theirs. */
void daemon_drop_privileges(const struct daemon *d);

/* sandbox.c: before there are threads, and after privileges were dropped. */
void daemon_enter_sandbox(const struct daemon *d);

/* threads.c */
uint32_t daemon_cpus(cpu_set_t *set);
int daemon_start_threads(struct daemon *d);
int daemon_start_metrics(struct daemon *d);

/* stop.c: everything from a request to stop, or a failed start, to the exit with `code`. */
void daemon_stop(struct daemon *d, int code);

/* join.c: `reader` of the published view is its own. Stop it before the other threads. */
int daemon_join_start(struct daemon *d, uint32_t reader);
void daemon_join_stop(struct daemon *d);
/* Refuses `monitor` with the nodes.conf of a cluster member. Returns an exit code. */
int daemon_join_check(const struct daemon *d);
/* own_address.c: the source address of connections on the bus, or "" for any. */
const char *daemon_source_address(const struct daemon *d);
/* For a node without `join` that needs other nodes. */
void daemon_join_warn(const struct daemon *d);

/* signals.c */
void daemon_signals_init(void);
/* Call first. A reload or a restart then waits for the start, which SIGTERM can still interrupt. */
void daemon_signals_defer(void);
/* Until a signal or a client asks for a stop. Answers SIGHUP itself, and feeds
 * the watchdog. Returns an exit code. */
int daemon_signals_wait(struct daemon *d);
/* From any thread: ends daemon_signals_wait(). */
void daemon_signals_stop(void *daemon);
/* From here a second SIGINT ends the process at once. */
void daemon_signals_last(void);

/* supervise.c */
bool daemon_has_systemd(const struct hs_conf *c);
/* Whether the listening sockets go to systemd's descriptor store. */
bool daemon_keeps_sockets(const struct hs_conf *c);
void daemon_supervise_store(int fd, const char *name);
void daemon_supervise_unstore(const char *name);
/* For Upstart, which stops the process and so cannot wait until a member answers. */
void daemon_supervise_started(const struct hs_conf *c);
/* Extends systemd's time limit for the start. */
void daemon_supervise_status(const char *line, bool becomes_ready);
void daemon_supervise_waiting(const struct hs_conf *c, uint32_t further_ms);
void daemon_supervise_stopping(const struct hs_conf *c);
/* A watchdog that would kill a healthy node is refused. */
int daemon_check_watchdog(const struct daemon *d);
/* How often systemd's watchdog is to be fed; 0: there is none. */
uint32_t daemon_watchdog_ms(const struct hs_conf *c);
/* Feeds it if the owner has ticked since the last time. */
void daemon_watchdog_beat(struct daemon *d);

/* missed.c */
void daemon_tell_missed(void *events, const char *publisher, uint64_t n);

/* explain.c. False: out of memory. */
bool daemon_explain(struct daemon *d);

/* worst_case.c */
struct daemon_listings {
    uint32_t ports_n;               /* with a renderer; 0 if all listings are short */
    double reply_bytes, copy_bytes; /* the longest listing, and a renderer's copy of the snapshot */
};
struct daemon_listings daemon_listings(const struct daemon *d);
struct hs_sheet;
/* Returns the worst case in MiB, or infinity. */
double daemon_explain_worst_case(struct hs_sheet *s, const struct daemon *d);

/* ---- checkpoint_file.c ---- */

/* Sets *r if the file has a recent checkpoint. The caller frees the result after reading *r. */
void *daemon_checkpoint_load(struct daemon *d, struct hs_checkpoint_reader *r);
/* Call once the start has succeeded, so that a failed start leaves the checkpoint for the next. */
void daemon_checkpoint_discard(struct daemon *d);
/* Call when the owner has stopped. Only a planned restart writes the file. */
void daemon_checkpoint_save(struct daemon *d);

/* link_test/pool.c. NULL if out of memory. */
struct link_tests *daemon_link_tests_create(const struct daemon *d);
void daemon_link_tests_destroy(struct link_tests *all);
/* See test_link in struct hs_commands_conf. */
struct hs_link_test daemon_test_link(void *tests, const struct hs_published *view,
                                     const struct hs_topo_node *peer, bool pings);

/* status_line.c: gives systemd the summary of the health report, if that has changed. */
enum status_phase { STATUS_WAITS, STATUS_BECOMES_READY, STATUS_RUNS };
void daemon_status_review(struct daemon *d, enum status_phase phase);

#endif
