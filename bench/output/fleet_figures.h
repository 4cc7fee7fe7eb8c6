/* fleet_figures.h - the parts of a result that only a fleet has. */
#ifndef HEARSAY_BENCH_FLEET_FIGURES_H
#define HEARSAY_BENCH_FLEET_FIGURES_H

#include "histogram.h"

#include <stdbool.h>
#include <stdint.h>

enum { RAMP_STEPS_MAX = 64 }; /* twice what a ramp from a rate of 1 to any limit needs */

/* What made a load miss. A later cause casts doubt on the earlier causes. */
enum limit { LIMIT_NONE, LIMIT_TARGET, LIMIT_TOOL, LIMIT_MACHINE };

struct fleet_result {
    double rest_s, rest_cores; /* a period without changes and messages, and its CPU use */
    double reply_p50_us, reply_p99_us, heartbeat_p50_us, heartbeat_p99_us, heartbeat_max_us;
    double change_late_p99_us, lag_p99_us; /* the tool's own delay: of changes, and of all loads */
    double worst_p99_us; /* of the load, the heartbeats and the tool's own delay */
    enum limit limit;    /* LIMIT_NONE: the load has kept --within */
    double watcher_p50_us, watcher_p99_us;
    uint64_t timed_n, watcher_replies_n, watcher_lags_n;
    uint64_t dropped_n; /* DNS replies for which the tool's own socket had no room */
    uint32_t node_timeout_ms, links_n;
    uint32_t stalls_n, stall_max_ms; /* silences of the emulated members, in the whole run */
    bool has_dns;
    struct histogram_copy replies;
};

struct relay_result {
    uint64_t relayed_n;              /* measured messages that have reached every child */
    uint64_t lost_n, out_of_order_n; /* deliveries, in the whole run */
    uint32_t children_n;
    double p50_us, p99_us, max_us;
    struct histogram_copy latency;
    struct histogram_copy subscribed; /* the latency to the subscribers on the target */
};

struct ramp_step {
    uint32_t rate;
    enum limit limit; /* LIMIT_NONE: the step has held */
    double p99_us, cpu_cores;
};

struct ramp_result {
    uint32_t highest_rate, steps_n;
    enum limit limited_by;
    struct ramp_step steps[RAMP_STEPS_MAX];
};

#endif
