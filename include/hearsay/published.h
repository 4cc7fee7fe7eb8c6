/* published.h - the snapshot that the owner or the monitor publishes for all other threads.
 *
 * Threads: one thread fills a snapshot. Any thread may read it through hs_snapshot_begin().
 * Memory:  a snapshot is freed when its last reference is dropped.
 */
#ifndef HEARSAY_PUBLISHED_H
#define HEARSAY_PUBLISHED_H

#include "hearsay/base.h"
#include "hearsay/conf.h"
#include "hearsay/core.h"
#include "hearsay/topo.h"

#include <stdatomic.h>

/* What the owner counts about itself. */
enum hs_owner_counter {
    HS_OWNER_BATCHES,
    HS_OWNER_STEPS,
    HS_OWNER_STEP_NS_MAX,
    HS_OWNER_IN_DEPTH_MAX, /* entries found waiting in one reactor's ring */
    HS_OWNER_CHUNK_WAITS,  /* times no chunk was free and events had to wait */
    HS_OWNER_OVERFLOWS,    /* links closed because their reactor took no more */
    HS_OWNER_REFUSALS,     /* dials and accepted connections given up for that reason */
    HS_OWNER_BUS_DENIED,   /* bus connections from addresses that bus-allow does not name */
    HS_OWNER_PUBLICATIONS,
    HS_OWNER_PUBLISH_NS_MAX,
    HS_OWNER_NO_MEMORY,      /* copies for readers or the disk put off */
    HS_OWNER_NOTES_DROPPED,  /* log lines left out by their limit */
    HS_OWNER_CACHES_BUSY,    /* turns in which all frozen gossip caches were borrowed from */
    HS_OWNER_PUBLISHES_HELD, /* clients' messages that had to wait: for chunks, or for reactors */
    HS_OWNER_PUBLISHES_LOST, /* messages not handed to a reactor that took no more */
    HS_OWNER_COUNTERS,
};

/* What the owner measures. */
enum hs_owner_histogram {
    HS_OWNER_TURN_NS,   /* one turn of the loop, without its sleep */
    HS_OWNER_STEP_NS,   /* one event through the core, and what it asked for */
    HS_OWNER_IN_DEPTH,  /* entries found waiting in a reactor's ring, per turn */
    HS_OWNER_SETTLE_MS, /* from the first to the last change of a burst in the view */
    HS_OWNER_HISTOGRAMS,
};

/* What readers see: replaced as a whole, and not changed while anybody has it. */
struct hs_published {
    _Atomic uint32_t keepers; /* the snapshot, who called hs_published_keep(), the owner */
    /* Monotonic. From then on a client's command must be preceded by HS_REQ_REFRESH. The owner
     * moves it forward when the state changes. 0: the owner keeps the view current unasked. */
    _Atomic int64_t refresh_at_ms;
    struct hs_topo *topo;
    struct hs_conf conf;
    uint64_t conf_n; /* how often it was changed */
    uint64_t core_counters[128];
    uint32_t core_counters_n;
    uint64_t owner_counters[HS_OWNER_COUNTERS];
    struct hs_histogram core_histograms[HS_CORE_HISTOGRAMS];
    struct hs_histogram owner_histograms[HS_OWNER_HISTOGRAMS];
    uint64_t save_failures;
    int64_t save_waits_ms; /* monotonic: since when the disk is at the same save; 0: at none */
    int64_t published_ms;  /* monotonic */
    char save_error[128];
    int64_t started_ms; /* Unix ms */
    uint64_t version;   /* grows with every publication: times move without a change */
};

/* For hs_snapshot_create(). */
void hs_published_destroy(void *p);
/* A reader that needs a view for longer than its section keeps it, inside the section,
 * and drops it later, on any thread: soon, since it costs the owner another one. */
const struct hs_published *hs_published_keep(const struct hs_published *p);
void hs_published_drop(const struct hs_published *p); /* NULL is fine */

#endif
