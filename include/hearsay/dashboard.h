/* dashboard.h - renders a topology as JSON, and provides the web page that displays it. No I/O.
 *
 * Threads: any; nothing is shared.
 * Memory and errors: as in buffer.h.
 */
#ifndef HEARSAY_DASHBOARD_H
#define HEARSAY_DASHBOARD_H

#include "hearsay/base.h"
#include "hearsay/buffer.h"
#include "hearsay/definitions.h"
#include "hearsay/health.h"
#include "hearsay/topo.h"

/* ---- JSON ---- */

/* Rendering options, and facts that the topology does not contain. */
struct hs_dashboard_about {
    uint64_t events; /* the topology reflects all events up to this seq */
    int64_t node_timeout_ms;
    const struct hs_node_id *only;         /* render only this node and its shard; NULL: all */
    const struct hs_health_facts *facts;   /* health facts of the same topology, or NULL */
    const struct hs_health_report *report; /* assessment of `facts`; NULL if that is NULL */
    const struct hs_topo_node *self;       /* the serving node; NULL in a recording */
    int64_t uptime_ms;
    int64_t now_ms;     /* Unix ms */
    bool without_links; /* omit links and offsets, for large clusters */
    bool still;         /* omit volatile fields: times, versions, links */
};

/* Writes the keys listed in docs/reference/events.md. Untrusted strings are escaped, so that the
 * output is valid JSON and safe to embed in HTML. */
void hs_dashboard_put_cluster(struct hs_buffer *out, const struct hs_topo *t,
                              const struct hs_dashboard_about *about);
/* An array of the instances of the service `name`, or of all services if name is NULL. The
 * instances have all `tags`, which are NUL-terminated. for_prometheus selects the http_sd format.
 */
void hs_dashboard_put_services(struct hs_buffer *out, const struct hs_topo *t, const char *name,
                               struct hs_fields tags, bool for_prometheus);
/* Writes an event as a JSON object: its name, its time and the fields of its line. */
void hs_dashboard_put_event(struct hs_buffer *out, const char *name, int64_t at_ms,
                            const char *line);

/* ---- the page ---- */

struct hs_dashboard_file {
    const char *type; /* for Content-Type */
    const char *p;
    size_t n;
};

/* Looks up an embedded file, such as "/" or "/page.css". False if there is none. */
bool hs_dashboard_file(const char *path, struct hs_dashboard_file *out);

/* ---- recordings: topology changes for playback without a server ---- */

struct hs_dashboard_recording {
    struct hs_buffer moments, last;
    uint32_t nodes_n;
};

/* Appends the changes since the last call. Recording stops at 64 MiB. */
void hs_dashboard_recording_take(struct hs_dashboard_recording *f, const struct hs_topo *t,
                                 int64_t at_ms);
/* Writes a self-contained page that embeds the recording, followed by the HTML in `more`. */
void hs_dashboard_put_recording(struct hs_buffer *out, const struct hs_dashboard_recording *f,
                                const char *more, size_t more_n);

#endif
