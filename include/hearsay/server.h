/* server.h - what the server offers to a plug-in (plugin.h).
 *
 * Threads: the main thread. Any thread may use the pointers once they are set.
 * Memory:  the server owns everything here, until after HS_STOP_CLOSE; `net` and `owner` end before
 *          that step.
 */
#ifndef HEARSAY_SERVER_H
#define HEARSAY_SERVER_H

#include "hearsay/commands.h"

#include <pthread.h>

enum hs_exit {
    HS_EXIT_OK,
    HS_EXIT_BAD_CONF,
    HS_EXIT_REFUSED, /* by the environment */
};

/* Starts zeroed. */
struct hs_thread {
    pthread_t id;
    bool is_started;
};

struct hs_server {
    const struct hs_conf *conf; /* as of the start */
    bool only_checks;           /* --check-config, which has no log */
    bool has_logfile;
    bool is_in_dir; /* relative paths begin at `dir`; only --explain runs without that */

    /* From HS_START_OPEN on. */
    struct hs_node_id id;
    struct hs_snapshot *snapshot;  /* holds a struct hs_published */
    struct hs_snapshot *monitored; /* for a plug-in to write; NULL without `monitor` */
    struct hs_events *events;
    struct hs_tls *tls; /* NULL without TLS */
    struct hs_net *net;
    uint32_t reactors_n;
    uint32_t next_reader, readers_n;
    uint64_t fds_max, optional_fds; /* the limit of open files, and what that limit leaves over */
    /* Like hs_socket_listen(), but systemd may keep the socket across a restart. */
    int (*listen)(struct hs_server *s, struct hs_listening l);

    /* From HS_START_LOAD on. */
    struct hs_owner *owner;
    bool has_queued_clients; /* they wait at sockets of the previous process */
    /* Like hs_owner_order(), but waits for room. False if the owner is stalled. Any thread. */
    bool (*order)(struct hs_server *s, const struct hs_cmd *cmd);

    /* From HS_STOP_FINISH on. */
    hs_mono deadline; /* of all waits for clients and disks in the current step of the stop */
    bool restarts;    /* this node has announced a planned restart */

    /* One plug-in may set each of these in HS_START_OPEN, and the last also in HS_START_LOAD. */
    struct hs_wake *on_snapshot; /* posted instead of hs_events_wake() */
    struct hs_wake *on_change;   /* posted for each snapshot with a change */
    bool has_instances;          /* the node is not ready until the owner has taken them */
    /* Tags from a plug-in's files; a reload may change them. The configuration's tags win. */
    char tags[HS_TAGS_SIZE];
};

/* Reserves n consecutive readers of those in hs_plugin_needs, and returns the first. */
uint32_t hs_server_readers(struct hs_server *s, uint32_t n);
/* Writes one sentence to standard error and to the log file. Returns `code`. */
int hs_server_fail(const struct hs_server *s, int code, const char *fmt, ...)
    __attribute__((format(printf, 3, 4)));
/* Logs an error of a reload. The health report shows the first. */
void hs_server_reload_failed(struct hs_status_reload *outcome, const char *effect, const char *why);
/* Returns an exit code. */
int hs_server_start_thread(const struct hs_server *s, struct hs_thread *thread, const char *name,
                           void *(*run)(void *), void *arg);
/* Does nothing unless the thread has started. The deadline of the stop bounds the wait, by ending
 * the process. */
void hs_server_join_thread(struct hs_thread *thread);
/* Whether an error of `listen` means that this host lacks the address, its family or its interface.
 * A leading '-' in a directive forgives that. */
bool hs_server_lacks_address(int err);

#endif
