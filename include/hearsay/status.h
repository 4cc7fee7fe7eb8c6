/* status.h - collects what this node's threads know, and has the health model (health.h) judge it.
 *
 * RESP, HTTP and systemd's status line all format the report that hs_status_begin() returns.
 *
 * Threads: any, unless a function says otherwise.
 * Memory:  the caller ends each report.
 */
#ifndef HEARSAY_STATUS_H
#define HEARSAY_STATUS_H

#include "hearsay/events.h"
#include "hearsay/file.h"
#include "hearsay/health.h"
#include "hearsay/published.h"

struct hs_status;

/* Each but `events` may be NULL. */
struct hs_status_conf {
    struct hs_snapshot *monitored; /* the monitored cluster */
    struct hs_tls *tls;
    struct hs_events *events;
    const struct hs_links *links;
    char (*bound_ips)[HS_IP_LEN]; /* where the bus listens; constant before the first report */
    const uint32_t *bound_n;
};

/* Returns NULL if out of memory. */
struct hs_status *hs_status_create(const struct hs_status_conf *conf);
void hs_status_destroy(struct hs_status *s);

/* ---- the facts that other threads report ---- */

enum { HS_STATUS_TEXT_LEN = 384 };

/* The outcome of the last SIGHUP. Both texts are "" if everything was applied. */
struct hs_status_reload {
    char error[HS_STATUS_TEXT_LEN]; /* the first error */
    char restart_for[256];          /* the changed directives that need a restart, as many as fit */
};

struct hs_status_reported {
    char join_error[HS_STATUS_TEXT_LEN]; /* why the last round of `join` has failed, or "" */
    char throttling[HS_STATUS_TEXT_LEN]; /* how a CPU limit has recently throttled, or "" */
    struct hs_health_threads threads;
    struct hs_status_reload reload;
    uint64_t refused_clients_n;
    int dial_error;
    int64_t script_ms; /* mono ms of the last refused script, or 0 */
};

void hs_status_set_join_error(struct hs_status *s, const char *text);
void hs_status_set_throttling(struct hs_status *s, const char *text);
void hs_status_set_threads(struct hs_status *s, const struct hs_health_threads *threads);
void hs_status_set_refused_clients(struct hs_status *s, uint64_t n);
void hs_status_note_script(struct hs_status *s);
void hs_status_set_dial_error(struct hs_status *s, int error);
void hs_status_set_reload(struct hs_status *s, const struct hs_status_reload *outcome);

/* ---- the report ---- */

/* This node's facts at one moment, and the health report that follows from them. */
struct hs_status_report {
    struct hs_status_reported reported;
    char file_loss[HS_FILE_LOSS_LEN], inbound_remedy[HS_HEALTH_REMEDY_LEN];
    const struct hs_published *own;
    const struct hs_published *cluster; /* the monitored cluster, or else the node's own */
    struct hs_health_facts facts;
    struct hs_health_report report;
    struct hs_monitor_status monitor; /* zero without `monitor` */
};

/* Adds a plug-in's facts with hs_health_extend(). May replace h->cluster with a kept snapshot,
 * which the report then owns. Runs on any thread, whose reader it gets. Returns false if out of
 * memory. */
typedef bool hs_status_gather(struct hs_status_report *h, uint32_t reader);
enum { HS_STATUS_SOURCES_MAX = 4 }; /* asserted */
/* Call before any thread starts. */
void hs_status_add_source(hs_status_gather *source);

/* `own` must stay valid until hs_status_end(). `reader` is the calling thread's. Returns NULL if
 * out of memory. */
struct hs_status_report *hs_status_begin(struct hs_status *s, const struct hs_published *own,
                                         uint32_t reader);
/* The same, with hs_health_assess_own(). */
struct hs_status_report *hs_status_begin_own(struct hs_status *s, const struct hs_published *own,
                                             uint32_t reader);
void hs_status_end(struct hs_status_report *h);
/* The number of nodes that such a report would describe. */
uint32_t hs_status_cluster_size(const struct hs_status *s, const struct hs_published *own,
                                uint32_t reader);

#endif
