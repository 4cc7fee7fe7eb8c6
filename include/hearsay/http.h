/* http.h - what a node counts, how it is and what it sees, over HTTP: /metrics, /healthz,
 * /readyz, /api/cluster, /api/events, and a page for people.
 *
 * Reads what the owner published, what the reactors count and what the event thread told,
 * and nothing else: no lock that the owner takes, no question that anybody has to answer.
 *
 * Threads: hs_http_run() on one of its own; it is one more reader of the
 *          snapshot.
 * Bounds:  128 connections of 256 KiB each, 32 event streams, 10 s without progress; see
 *          src/api/http/limits.c. One rendering is shared by all requests within 100 ms, or
 *          within ten times what it took.
 * Errors:  negative errno.
 */
#ifndef HEARSAY_HTTP_H
#define HEARSAY_HTTP_H

#include "hearsay/agent.h"
#include "hearsay/base.h"
#include "hearsay/commands.h"
#include "hearsay/events.h"
#include "hearsay/guard_io.h"
#include "hearsay/net.h"
#include "hearsay/sync.h"
#include "hearsay/tls.h"

#include <stdio.h>

struct hs_http;

struct hs_http_conf {
    const struct hs_conf *conf;    /* as it was at start; outlives this */
    struct hs_snapshot *snapshot;  /* of struct hs_published */
    struct hs_snapshot *monitored; /* the monitored cluster; NULL without `monitor` */
    struct hs_monitor *monitor;    /* NULL without `monitor` */
    uint32_t reader;               /* which reader of it the thread is */
    const struct hs_net *net;
    struct hs_commands *admin;
    struct hs_tls *tls; /* NULL: none */
    struct hs_events *watch;
    struct hs_guard_io *guard_io; /* NULL: this is no guard */
    struct hs_agent *agent;       /* NULL: this is no agent */
};

/* Binds and listens. NULL with *err: a negative errno. */
struct hs_http *hs_http_create(const struct hs_http_conf *conf, int *err);
/* Gets ready to answer. 0, or a negative errno; what is wrong with its certificate is in the log.
 */
int hs_http_start(struct hs_http *m);
/* Answers, until hs_http_stop(), which any thread may call. */
void hs_http_run(struct hs_http *m);
void hs_http_stop(struct hs_http *m);
/* Events were added: listeners are to have them. Any thread. */
void hs_http_told(struct hs_http *m);
/* With metrics-tls: the files that the view names as certificate and key are read. Any thread. */
void hs_http_renew(struct hs_http *m);
/* NULL is fine. */
void hs_http_destroy(struct hs_http *m);

/* The page docs/reference/metrics.md: every metric there is, from the table that declares
 * them. */
void hs_http_print_metrics_page(FILE *out);

#endif
