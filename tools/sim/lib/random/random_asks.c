/* random_asks.c - a randomized scenario in which faults strike a fleet in the middle of asks.
 *
 * Surveys run all the time, and the checker judges each result. Every fault also follows a poll by
 * a few link delays. The members that the fault spares must confirm that poll.
 */
#include "random/random.h"

enum {
    FIRST_MS = 12000, /* by then the fleet has formed */
    POLL_MS = 20000,  /* enough to replace all neighbours of a member */
    HEALED_MS = 25000,
    FAULTS_MAX = 3,
    KINDS = 10,
};

static void put_fault(struct writer *w, uint32_t first)
{
    static const char *const verbs[] = {"kill", "unplug", "restart", "partition", "leave", "break"};
    uint32_t last = w->nodes - 1, kind = writer_below(w, KINDS), ms = 1 + writer_below(w, 8000);

    if (kind < sizeof(verbs) / sizeof(verbs[0]))
        writer_put(w, "%s %u-%u\n", verbs[kind], first, last);
    else if (kind == 6)
        writer_put(w, "pause %u-%u for %ums\n", first, last, ms);
    else if (kind == 7)
        writer_put(w, "cut %u-%u -> 0-%u\n", first, last, first - 1);
    else if (kind == 8)
        writer_put(w, "flaky %u-%u by %u%%\n", first, last, 1 + ms % 20);
    else
        writer_put(w, "restart %u-%u\n", first, last);
}

void random_asks_scenario(struct writer *w, uint64_t seed)
{
    uint32_t period_ms = 300 + writer_below(w, 3000), timeout_ms = 20 + writer_below(w, 4000);

    w->nodes = 8 + writer_below(w, seed % 16 == 0 ? 72 : 20);
    w->at_ms = FIRST_MS;
    writer_put(w, "nodes %u\nfleet 1h\ntimeout 3s\nseed %llu\nzones %u\n", w->nodes,
               (unsigned long long)seed & INT64_MAX / 128, (uint32_t)(1 + seed % 3));
    for (uint32_t left = 1 + writer_below(w, FAULTS_MAX); left > 0; left--) {
        uint32_t first = w->nodes - 1 - writer_below(w, w->nodes / 3), at_ms = w->at_ms + 2000;

        writer_put(w, "at %ums every %ums until %ums survey from 0,%u for %ums\n", w->at_ms,
                   period_ms, at_ms + 8000, w->nodes - 1, timeout_ms);
        writer_put(w, "at %ums poll from 1 for %ums\n", at_ms, POLL_MS);
        writer_put(w, "at %lluus ", 1000ULL * at_ms + writer_below(w, 4000));
        put_fault(w, first);
        w->at_ms = at_ms + POLL_MS + 100;
        writer_put(w, "at %ums expect verdict confirmed for 0-%u\n", w->at_ms, first - 1);
        writer_put(w, "at %ums heal\n", w->at_ms);
        w->at_ms += HEALED_MS;
    }
    writer_put(w, "at %ums expect listed within 60s\n", w->at_ms);
}
