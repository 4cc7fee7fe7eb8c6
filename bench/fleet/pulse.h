/* pulse.h - times the target's replies to heartbeats, on a thread and a link of their own.
 *
 * The members' thread also sends changes and judges answers, and its delays would count against
 * the target. The link belongs to a member that is no neighbour of the target, so it gets no news.
 */
#ifndef HEARSAY_BENCH_PULSE_H
#define HEARSAY_BENCH_PULSE_H

#include "bench.h"

struct pulse {
    /* Set before pulse_start(). */
    const struct target *target;
    const struct endpoints *endpoints;
    uint32_t place;
    uint8_t greeting[HS_HDR_LEN]; /* the member's PING */
    /* The members' thread may change these at any time. */
    _Atomic int64_t gap_ns;
    _Atomic uint64_t hash, members_hash; /* of the roster */
    atomic_bool is_measuring;
    /* Both count from the planned time of a heartbeat. */
    struct histogram replies, lateness;

    atomic_bool must_stop;
    bool is_running;
    pthread_t thread;
};

bool pulse_start(struct pulse *p);
/* A heartbeat that is still unanswered counts with its age. Does nothing unless the pulse runs. */
void pulse_stop(struct pulse *p);

#endif
