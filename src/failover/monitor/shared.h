/* shared.h - the part of the monitor that other threads use. */
#ifndef HEARSAY_MONITOR_SHARED_H
#define HEARSAY_MONITOR_SHARED_H

#include "hearsay/monitor.h"

enum { REFRESHES_MAX = 64 }; /* further requests become one for any server */

enum { RELOCATIONS_MAX = 64 }; /* further requests are dropped, and the guard repeats them */

struct refreshes {
    struct hs_node_id lost[RELOCATIONS_MAX]; /* not found at their addresses */
    uint32_t lost_n;
    struct hs_node_id ids[REFRESHES_MAX];
    uint32_t ids_n;
    bool any;
};

struct shared {
    struct hs_wake wake;
    _Atomic uint64_t counters[HS_MONITOR_COUNTERS];
    struct hs_lock *lock; /* of the fields below */
    struct refreshes refreshes;
    struct hs_monitor_status status;
    int64_t answered_at; /* monotonic ms of the newest view; 0 for none */
};

#endif
