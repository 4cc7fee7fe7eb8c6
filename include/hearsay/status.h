/* status.h - collects what this node's threads know, and has the health model (health.h) judge it.
 *
 * A thread that finds a problem enters it into the register, with hs_problem_observe(). RESP, HTTP
 * and systemd's status line all format the report that hs_status_begin() returns.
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
#include "hearsay/retry.h"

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

/* ---- the register of problems ---- */

enum { HS_STATUS_TEXT_LEN = 384 };

/* The outcome of the last SIGHUP. Both texts are "" if everything was applied. */
struct hs_status_reload {
    char error[HS_STATUS_TEXT_LEN]; /* the first error */
    char restart_for[256];          /* the changed directives that need a restart, as many as fit */
};

struct hs_observation {
    enum hs_health_code code;
    bool is_seen;
    bool is_over; /* it was seen, and has already ended, as a refusal has */
    int error;    /* this and the next as in struct hs_sighting */
    const char *remedy;
};

/* The result of one look at a problem of this node. It holds until the next call for that code.
 * The register applies the delays of problems.def, and formats the evidence only if is_seen. */
void hs_problem_observe(struct hs_status *s, struct hs_observation o, const char *evidence, ...)
    __attribute__((format(printf, 3, 4)));
/* Why the last round of `join` has failed, or "". A rule decides whether that is a problem. */
void hs_status_set_join_error(struct hs_status *s, const char *text);

/* Emits the events of this node's own problems, and writes the text for its record (self_report.h).
 * Call every 10 s, from one thread. */
void hs_status_review(struct hs_status *s, const struct hs_published *own, uint32_t reader,
                      const char *release, char text[HS_SELF_REPORT_SIZE]);

/* ---- the report ---- */

enum { HS_STATUS_SIGHTINGS_MAX = HS_RETRY_SERIES_MAX + 16 }; /* the least severe give way */

/* This node's facts at one moment, and the health report that follows from them. */
struct hs_status_report {
    struct hs_sighting sightings[HS_STATUS_SIGHTINGS_MAX];
    char join_error[HS_STATUS_TEXT_LEN];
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
/* The next three cost the same in a fleet of any size. Above HS_STATUS_SMALL_NODES members, their
 * reports are brief (health.h), so read a node's state with hs_health_entry(). */
enum { HS_STATUS_SMALL_NODES = 512, HS_STATUS_SURVEY_MS = 5000 };
/* For a caller that shows no advice. */
struct hs_status_report *hs_status_begin_verdict(struct hs_status *s,
                                                 const struct hs_published *own, uint32_t reader);
/* Has all problems. Those that need a survey come from the last whole report. If that is older than
 * HS_STATUS_SURVEY_MS, this report is whole. */
struct hs_status_report *hs_status_begin_brief(struct hs_status *s, const struct hs_published *own,
                                               uint32_t reader);
/* With hs_health_assess_own(). */
struct hs_status_report *hs_status_begin_own(struct hs_status *s, const struct hs_published *own,
                                             uint32_t reader);
void hs_status_end(struct hs_status_report *h);
/* The number of nodes that such a report would describe. */
uint32_t hs_status_cluster_size(const struct hs_status *s, const struct hs_published *own,
                                uint32_t reader);

#endif
