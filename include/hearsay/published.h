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
#include "hearsay/core_load.h"
#include "hearsay/sync.h"
#include "hearsay/topo.h"

#include <stdatomic.h>

enum hs_owner_counter {
    HS_OWNER_BATCHES,
    HS_OWNER_STEPS,
    HS_OWNER_STEP_NS_MAX,
    HS_OWNER_IN_DEPTH_MAX, /* peak depth of a reactor's input ring */
    HS_OWNER_CHUNK_WAITS,  /* times no send buffer was free and events had to wait */
    HS_OWNER_OVERFLOWS,    /* links closed because their reactor's queue was full */
    HS_OWNER_REFUSALS,     /* new connections dropped because a reactor's queue was full */
    HS_OWNER_BUS_DENIED,   /* bus connections, dials and open links that bus-allow has excluded */
    HS_OWNER_PUBLICATIONS,
    HS_OWNER_PUBLISH_NS_MAX,
    HS_OWNER_NO_MEMORY,           /* snapshots or saves postponed for lack of memory */
    HS_OWNER_NOTES_DROPPED,       /* log lines dropped by the rate limit */
    HS_OWNER_CACHES_BUSY,         /* loop iterations with all frozen gossip caches in use */
    HS_OWNER_PUBLISHES_HELD,      /* client messages that waited for a chunk or a reactor */
    HS_OWNER_PUBLISHES_LOST,      /* messages dropped because a reactor's queue was full */
    HS_OWNER_DEFINITIONS_REFUSED, /* malformed, or beyond the limits of the store */
    HS_OWNER_ASKS,                /* this and the next five are struct hs_asks_counts */
    HS_OWNER_ASKS_INCOMPLETE,
    HS_OWNER_ASKS_TRUNCATED,
    HS_OWNER_ASK_REMINDERS,
    HS_OWNER_ASK_REPORTS,
    HS_OWNER_ASKS_EVICTED,
    HS_OWNER_COUNTS_INCOMPLETE,
    HS_OWNER_COUNTS_HELD,
    HS_OWNER_ASKS_REFUSED, /* at the limit of open asks, or held until the timeout */
    HS_OWNER_COUNTERS,
};

enum hs_owner_histogram {
    HS_OWNER_TURN_NS,   /* one loop iteration, excluding sleep */
    HS_OWNER_STEP_NS,   /* one core step, including its actions */
    HS_OWNER_IN_DEPTH,  /* depth of a reactor's input ring, per iteration */
    HS_OWNER_SETTLE_MS, /* duration of a burst of topology changes */
    HS_OWNER_HISTOGRAMS,
};

/* Lasting faults that only the owner sees. An ID of zero bytes names no node. */
struct hs_troubles {
    bool publishers_wait, subscribers_lag, peer_lags, is_unreached;
    bool awaits_relay;         /* the slow members are behind `awaited` in the broadcast tree */
    struct hs_node_id awaited; /* by the publishers */
    struct hs_node_id lagging;
    int64_t denied_ms; /* monotonic; when bus-allow last refused a connection, or 0 */
    char denied_ip[HS_IP_LEN];
    int64_t limited_ms; /* the same for cluster-links-per-address */
};

/* A snapshot is replaced as a whole, and is immutable while a reader holds it. */
struct hs_published {
    _Atomic uint32_t keepers; /* reference count */
    /* The monotonic time from which a client command must first send HS_REQ_REFRESH. The owner
     * moves it earlier when the state changes. 0: the owner republishes without a request. */
    _Atomic int64_t refresh_at_ms;
    _Atomic int64_t awaited_until_ms; /* see hs_published_begin(); 0 at first */
    struct hs_topo *topo;
    struct hs_conf conf;
    /* The fields from here on are plain values. */
    uint64_t conf_n; /* number of configuration changes */
    uint64_t core_counters[128];
    uint32_t core_counters_n;
    enum hs_load_state load_state;
    struct hs_troubles troubles;
    uint64_t owner_counters[HS_OWNER_COUNTERS];
    struct hs_histogram core_histograms[HS_CORE_HISTOGRAMS];
    struct hs_histogram owner_histograms[HS_OWNER_HISTOGRAMS];
    uint64_t save_failures;
    int64_t save_waits_ms; /* monotonic start of the pending save; 0 if none */
    int64_t published_ms;  /* monotonic */
    char save_error[128];
    int save_errno;
    bool is_drain_saved; /* a restart would find this node drained or not, as `topo` shows it */
    bool is_outdated;    /* a monitor repeats its last view, because it follows no cluster */
    int64_t started_ms;  /* Unix ms */
    hs_mono started_at;  /* for the uptime, which no step of the wall clock changes */
    uint64_t version;    /* increases with every publication, even if only times changed */
};

/* Whether the publishing thread has stalled, so that service discovery must not trust the snapshot.
 * That thread publishes every second while DNS or HTTP is served. */
static inline bool hs_published_is_stale(const struct hs_published *p, hs_mono now)
{
    return now.ms - p->published_ms > 5000;
}

/* Like hs_snapshot_begin(), but gives the publishing thread up to half a second to replace a stale
 * snapshot. After a pause of the whole process, a reader may run before that thread. Nobody waits
 * again for the same snapshot. */
const struct hs_published *hs_published_begin(struct hs_snapshot *s, uint32_t reader);

/* The destructor to pass to hs_snapshot_create(). */
void hs_published_destroy(void *p);
/* Takes a reference that outlives the read section. Call it inside the section. Drop the reference
 * soon, on any thread, because the owner must allocate another snapshot meanwhile. */
const struct hs_published *hs_published_keep(const struct hs_published *p);
void hs_published_drop(const struct hs_published *p); /* NULL is allowed */
/* Exchanges a reference for one that may be held for long. A fleet's snapshot is copied, because
 * the owner needs its memory back for the next patch. NULL, and p is dropped, if out of memory. */
const struct hs_published *hs_published_detach(const struct hs_published *p);
/* The current snapshot, detached. The catalog can be many times larger than the members. */
const struct hs_published *hs_published_take(struct hs_snapshot *s, uint32_t reader,
                                             bool with_catalog);

#endif
