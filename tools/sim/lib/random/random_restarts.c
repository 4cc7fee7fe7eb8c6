/* random_restarts.c - a randomized scenario in which members restart while all members publish.
 *
 * The faults slow no receiver, so checks/waits.c lets no publisher wait. A wrong position shows
 * only in a stream that is longer than its publisher's window, so the load begins well before them.
 */
#include "random/random.h"

enum {
    FIRST_MS = 8000, /* by then the fleet has formed */
    WARM_MS = 12000,
    FAULTS_MAX = 8,
    SETTLED_MS = 20000,
};

static void put_fault(struct writer *w)
{
    static const char *const faults[] = {"restart", "kill", "unplug", "stop", "leave", "break"};
    enum { FAULTS = sizeof(faults) / sizeof(faults[0]) };
    uint32_t kind = writer_below(w, FAULTS + 2), member = writer_below(w, w->nodes);
    uint32_t down_ms = 1 + writer_below(w, 2000);

    if (kind < FAULTS)
        writer_put(w, "at %ums %s %u\nat %ums heal\n", w->at_ms, faults[kind], member,
                   w->at_ms + down_ms);
    else
        writer_put(w, "at %ums upgrade %u for %ums\n", w->at_ms, member, down_ms);
    w->at_ms += down_ms + writer_below(w, 3000);
}

void random_restarts_scenario(struct writer *w, uint64_t seed)
{
    uint32_t zones_n = 1 + writer_below(w, 3), period_ms = 40 + writer_below(w, 60);
    uint32_t distance_ms = writer_below(w, 3) == 0 ? writer_below(w, 40) : 0;

    w->nodes = 6 + writer_below(w, 36);
    writer_put(w, "nodes %u\nfleet 1h\ntimeout 3s\nseed %llu\nzones %u\ndistance %ums\n", w->nodes,
               (unsigned long long)seed & INT64_MAX / 128, zones_n, distance_ms);
    w->at_ms = FIRST_MS + WARM_MS;
    for (uint32_t left = 1 + writer_below(w, FAULTS_MAX); left > 0; left--)
        put_fault(w);
    w->at_ms += 3000;
    writer_put(w, "at %ums every %ums until %ums trickle %u from all\n", FIRST_MS, period_ms,
               w->at_ms, period_ms / 10);
    w->at_ms += 1000;
    writer_put(w, "at %ums heal\n", w->at_ms); /* a leave may have outlasted its own healing */
    writer_put(w, "at %ums publish 1 from all\n", w->at_ms + SETTLED_MS);
    writer_put(w, "expect delivered to all within 2s\n");
}
