/* http.h - the HTTP server: /metrics, /healthz, /readyz, /api/cluster, /api/events, the dashboard.
 *
 * The server reads only snapshots, counters and the event journal. It never waits for the owner.
 *
 * Threads: hs_http_run() needs its own thread, which is a snapshot reader.
 * Bounds:  128 connections of 256 KiB each, 32 event streams, and 10 s without progress
 *          (src/api/http/limits.c). A short response is cached for 100 ms, or 10 times its render
 *          time. Long listings have the limit of renderer.h.
 * Errors:  negative errno.
 */
#ifndef HEARSAY_HTTP_H
#define HEARSAY_HTTP_H

#include "hearsay/base.h"
#include "hearsay/commands.h"
#include "hearsay/events.h"
#include "hearsay/reactor.h"
#include "hearsay/sync.h"
#include "hearsay/tls.h"

#include <stdio.h>

struct hs_http;

struct hs_http_conf {
    const struct hs_conf *conf;   /* start-up values; must outlive the server */
    struct hs_snapshot *snapshot; /* holds a struct hs_published */
    uint32_t reader;              /* the HTTP thread's snapshot reader index */
    uint32_t render_reader;       /* that of the thread that renders large replies */
    int fd;                       /* the listening socket */
    const struct hs_net *net;
    struct hs_commands *admin; /* for its counters */
    struct hs_status *status;
    struct hs_tls *tls; /* NULL without TLS */
    struct hs_events *watch;
};

/* Takes over conf->fd on success. On failure, returns NULL and sets *err to a negative errno. */
struct hs_http *hs_http_create(const struct hs_http_conf *conf, int *err);
/* Prepares to serve. Returns 0 or a negative errno, and logs certificate errors. */
int hs_http_start(struct hs_http *m);
/* Serves requests until any thread calls hs_http_stop(). */
void hs_http_run(struct hs_http *m);
void hs_http_stop(struct hs_http *m);
/* Wakes the event streams after events were added. Any thread. */
void hs_http_told(struct hs_http *m);
/* With metrics-tls, reloads the certificate and key that the snapshot names. Any thread. */
void hs_http_renew(struct hs_http *m);
void hs_http_destroy(struct hs_http *m);

/* Lists every series of the metric table, for tools/metrics-page. */
void hs_http_print_metrics_page(FILE *out);

#endif
