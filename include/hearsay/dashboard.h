/* dashboard.h - the cluster for people who look at it: a view as JSON, and the page that draws it.
 *
 * All of it is bytes made of a struct hs_topo. Who serves them, a daemon over HTTP or a
 * simulator into a file, is not known here.
 *
 * Threads: any; nothing is shared.
 * Memory:  a text grows as it is written and is the caller's to free.
 * Errors:  a text for which there was no memory says so in `failed`, and what is written to
 *          it after that is dropped.
 */
#ifndef HEARSAY_DASHBOARD_H
#define HEARSAY_DASHBOARD_H

#include "hearsay/base.h"
#include "hearsay/health.h"
#include "hearsay/topo.h"

/* ---- text that grows ---- */

struct hs_dashboard_text {
    char *p; /* not terminated; NULL for none */
    size_t n, max;
    bool failed;
};

void hs_dashboard_put(struct hs_dashboard_text *out, const char *p, size_t n);
void hs_dashboard_printf(struct hs_dashboard_text *out, const char *fmt, ...)
    __attribute__((format(printf, 2, 3)));
void hs_dashboard_text_free(struct hs_dashboard_text *out);

/* ---- JSON ---- */

/* What the view itself does not contain. */
struct hs_dashboard_about {
    uint64_t events; /* the newest event that the view has, or an older one */
    int64_t node_timeout_ms;
    const struct hs_node_id *only;         /* this node and its shard; NULL: all */
    const struct hs_health_facts *facts;   /* about the same topology; or NULL */
    const struct hs_health_report *report; /* on those facts; NULL without them */
    const struct hs_topo_node *self;       /* the node that serves the page; NULL in a film */
    int64_t uptime_ms;
    int64_t now_ms;     /* Unix ms */
    bool without_links; /* nor offsets: nobody reads those of thousands */
    bool still;         /* without what moves by itself: times, versions, links */
};

/* docs/reference/events.md has every key.
 * Texts that nodes chose are JSON strings whatever their bytes
 * are, and nothing in them ends the element of an HTML page that this stands in. */
void hs_dashboard_put_cluster(struct hs_dashboard_text *out, const struct hs_topo *t,
                              const struct hs_dashboard_about *about);
/* One event as an object: its name, when, and the keys of its line. */
void hs_dashboard_put_event(struct hs_dashboard_text *out, const char *name, int64_t at_ms,
                            const char *line);

/* ---- the page ---- */

struct hs_dashboard_file {
    const char *type; /* for Content-Type */
    const char *p;
    size_t n;
};

/* Of the page itself ("/") and what it loads ("/page.css"). False: there is none. */
bool hs_dashboard_file(const char *path, struct hs_dashboard_file *out);

/* ---- a film: a view as it changes, for a page without a server ---- */

struct hs_dashboard_recording {
    struct hs_dashboard_text moments, last;
    uint32_t nodes_n;
};

/* What differs from the last time is kept; beyond 64 MiB nothing is. */
void hs_dashboard_recording_take(struct hs_dashboard_recording *f, const struct hs_topo *t,
                                 int64_t at_ms);
void hs_dashboard_recording_free(struct hs_dashboard_recording *f);
/* The page in one piece, with the film inside, and more HTML below the page. */
void hs_dashboard_put_recording(struct hs_dashboard_text *out,
                                const struct hs_dashboard_recording *f, const char *more,
                                size_t more_n);

#endif
