/* random_broadcast.c - a randomized scenario in which nodes publish all the time.
 *
 * The first nodes publish and never fail. After each fault, and before it is healed, every node
 * that the publishers can reach must have every message.
 */
#include "random/random.h"

enum {
    PUBLISHERS = 3,
    FIRST_MS = 8000, /* by then the cluster has formed */
    FAULTS_MAX = 6,
    KINDS = 8,
    /* A node that has lost all its neighbours tries the next ones after a beat each. */
    REPAIRED_MS = 4000,
    REPAIRED_TIMEOUTS = 2,
};

/* The upper parts of this range of seeds are about full links, asks and many publishers, in a
 * fleet. */
static const uint64_t ZONES_FROM = 14000000000000000;
static const uint64_t ASKS_FROM = 15000000000000000;
static const uint64_t PUBLISHERS_FROM = 18000000000000000;
static const uint64_t RESTARTS_FROM = 19000000000000000;
static const uint64_t GAPS_FROM = 19900000000000000;

/* Does the fault to the nodes from `first` on. Returns how many of the nodes stay reachable. */
static uint32_t fault(struct writer *w, uint32_t first)
{
    uint32_t last = w->nodes - 1, amount = 1 + writer_below(w, 3000);

    writer_put(w, "at %ums ", w->at_ms);
    switch (writer_below(w, KINDS)) {
    case 0:
        writer_put(w, "kill %u-%u\n", first, last);
        return first;
    case 1:
        writer_put(w, "unplug %u-%u\n", first, last);
        return first;
    case 2:
        writer_put(w, "partition %u-%u\n", first, last);
        return first;
    case 3:
        writer_put(w, "cut 0-%u -> %u-%u\n", first - 1, first, last);
        return first;
    case 4:
        writer_put(w, "pause %u-%u for %ums\n", first, last, amount);
        return w->nodes;
    case 5:
        writer_put(w, "restart %u-%u\n", first, last);
        return w->nodes;
    case 6:
        writer_put(w, "flaky %u-%u by %u%%\n", first, last, 1 + amount % 10);
        return first;
    default:
        writer_put(w, "break 0-%u\n", amount % w->nodes);
        return w->nodes;
    }
}

static void put_scenario(struct writer *w, uint64_t seed)
{
    static const uint32_t timeouts_ms[] = {1000, 2000, 5000};
    uint32_t timeout_ms = timeouts_ms[writer_below(w, 3)];
    uint32_t within_ms = REPAIRED_MS + REPAIRED_TIMEOUTS * timeout_ms;
    uint32_t period_ms = 20 + writer_below(w, 300), faults_n = 1 + writer_below(w, FAULTS_MAX);

    w->nodes = 12 + writer_below(w, seed % 4 == 0 ? 90 : 24);
    w->at_ms = FIRST_MS;
    writer_put(w, "nodes %u\nmasters %u\ntimeout %ums\nseed %llu\nmesh 4\n", w->nodes, PUBLISHERS,
               timeout_ms, (unsigned long long)seed & INT64_MAX / 128);
    writer_put(w, "zones %u\n", (uint32_t)(1 + seed % 3));
    writer_put(w, "at %ums every %ums publish 2 from 0-%u\n", w->at_ms, period_ms, PUBLISHERS - 1);
    for (uint32_t k = 0; k < faults_n; k++) {
        w->at_ms += writer_below(w, 2000);
        writer_put(w, "at %ums survey from 0-1 for 2s\n", w->at_ms);
        uint32_t reachable_n = fault(w, w->nodes - 1 - writer_below(w, w->nodes / 2));
        w->at_ms += within_ms;
        writer_put(w, "at %ums expect complete to 0-%u\n", w->at_ms, reachable_n - 1);
        writer_put(w, "heal\n");
        w->at_ms += writer_below(w, 2) * within_ms + within_ms / 2;
    }
    writer_put(w, "at %ums expect complete to all\n", w->at_ms + within_ms);
}

void random_broadcast_scenario(struct writer *w, uint64_t seed)
{
    if (seed >= GAPS_FROM)
        random_gaps_scenario(w, seed);
    else if (seed >= RESTARTS_FROM)
        random_restarts_scenario(w, seed);
    else if (seed >= PUBLISHERS_FROM)
        random_publishers_scenario(w, seed);
    else if (seed >= ASKS_FROM)
        random_asks_scenario(w, seed);
    else if (seed >= ZONES_FROM)
        random_zones_scenario(w, seed);
    else
        put_scenario(w, seed);
}
