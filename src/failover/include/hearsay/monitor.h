/* monitor.h - follows a Redis or Valkey cluster without being a member of it.
 *
 * A thread polls a few servers with CLUSTER NODES, combines their views by config epoch, and
 * publishes the result as a second snapshot of struct hs_published. In that snapshot
 * topo->is_monitored is true, no node has HS_NODE_MYSELF, and nodes_n may be 0. Its conf is the
 * node's own, with the servers' node timeout; its counters are the node's own.
 *
 * Threads: hs_monitor_run() on its own thread; everything else from any thread. One lock guards
 *          the status and the refresh requests. It is never held during I/O.
 * Errors:  events, log lines, counters and the status. Nothing here stops the node.
 */
#ifndef HEARSAY_MONITOR_H
#define HEARSAY_MONITOR_H

#include "hearsay/base.h"
#include "hearsay/monitored.h"
#include "hearsay/sync.h"
#include "hearsay/wire.h"

struct hs_conf;
struct hs_monitor;
struct hs_tls;
struct hs_events;

struct hs_monitor_conf {
    const struct hs_conf *conf;    /* start-up values */
    struct hs_snapshot *snapshot;  /* this node's snapshot, read for its conf and counters */
    uint32_t reader;               /* the monitor's reader index in `snapshot` */
    struct hs_snapshot *monitored; /* the monitored cluster; only the monitor writes it */
    struct hs_tls *tls;            /* NULL without TLS */
    struct hs_events *watch;       /* receives events, and is woken after each publication */
    const char *state_file;        /* stores the last known cluster; must outlive the monitor */
    /* Called on the monitor thread after it has published a changed topology. May be NULL. */
    void (*changed)(void *ctx);
    void *changed_ctx;
};

/* Publishes an empty topology, so that readers never see NULL. NULL: no memory or descriptors. */
struct hs_monitor *hs_monitor_create(const struct hs_monitor_conf *conf);
void hs_monitor_destroy(struct hs_monitor *m);
/* Runs the monitor thread until hs_monitor_stop(). */
void hs_monitor_run(struct hs_monitor *m);
/* The thread waits for its last save at most until the deadline. */
void hs_monitor_stop(struct hs_monitor *m, hs_mono deadline);
/* Post this wake-up, instead of hs_events_wake(), after publishing this node's own snapshot. */
struct hs_wake *hs_monitor_wake(struct hs_monitor *m);

/* Polls this server now, or several servers if id is NULL. Call it when a server's role or epoch
 * differs from the snapshot. Never blocks; repeated calls are merged and rate-limited. */
void hs_monitor_refresh(struct hs_monitor *m, const struct hs_node_id *id);

/* Resolves this server's name again, because another node or nobody answers at its address. Never
 * blocks; a name is resolved at most once a second. */
void hs_monitor_relocate(struct hs_monitor *m, const struct hs_node_id *id);

void hs_monitor_status(struct hs_monitor *m, struct hs_monitor_status *out);

enum hs_monitor_counter {
    HS_MONITOR_POLLS,       /* CLUSTER NODES replies that were read */
    HS_MONITOR_POLL_ERRORS, /* polls that failed: connection, timeout, login or bad reply */
    HS_MONITOR_REFRESHES,   /* calls of hs_monitor_refresh() */
    HS_MONITOR_CHANGES,     /* publications that changed the topology */
    HS_MONITOR_FOREIGN,     /* replies that described another cluster */
    HS_MONITOR_RECREATED,   /* times the cluster was replaced by a new one */
    HS_MONITOR_SAVE_ERRORS, /* failed writes of the state file */
    HS_MONITOR_COUNTERS,
};

/* "polls", "poll_errors", ... */
const char *hs_monitor_counter_name(uint32_t i);
uint64_t hs_monitor_counter(const struct hs_monitor *m, uint32_t i);

#endif
