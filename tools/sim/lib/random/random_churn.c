/* random_churn.c - a randomized scenario for a fleet of 2 to 100 hosts.
 *
 * The troubles overlap, and stalls and partitions can outlast the reap time.
 */
#include "random.h"

enum { CALM_MS = 75000 }; /* two of the longest pauses of `join`, and time for the news */

/* Mostly one host, sometimes a few, and rarely most of the fleet. */
static void put_hosts(struct writer *w)
{
    uint32_t size = writer_below(w, 8), first = writer_below(w, w->nodes);
    uint32_t last = first + writer_below(w, size < 4 ? 1 : size < 7 ? 4 : w->nodes);

    writer_put(w, " %u-%u", first, last < w->nodes ? last : w->nodes - 1);
}

static void reuse_address(struct writer *w)
{
    uint32_t from = writer_below(w, w->nodes), to = writer_below(w, w->nodes);

    writer_put(w, "kill %u", to);
    if (from >= FLEET_SEEDS && to >= FLEET_SEEDS && from != to)
        writer_put(w, "\nrestart %u\nkill %u\nmove %u to %u", to, to, from, to);
}

static void trouble(struct writer *w, uint32_t reap_ms)
{
    static const char *const verbs[] = {"kill",    "unplug", "leave",    "leave",   "restart",
                                        "restart", "wipe",   "replace",  "replace", "restore",
                                        "backup",  "break",  "partition"};
    enum { VERBS = sizeof(verbs) / sizeof(verbs[0]) };
    uint32_t kind = writer_below(w, VERBS + 4);

    writer_put(w, "at %ums ", w->at_ms);
    if (kind < VERBS) {
        writer_put(w, "%s", verbs[kind]);
        put_hosts(w);
    } else if (kind == VERBS) {
        writer_put(w, "clone %u to", writer_below(w, w->nodes));
        put_hosts(w);
    } else if (kind == VERBS + 1) {
        uint32_t ms = 1 + writer_below(w, 3 * reap_ms);
        writer_put(w, "pause");
        put_hosts(w);
        writer_put(w, " for %ums", ms);
        w->paused_ms = w->at_ms + ms > w->paused_ms ? w->at_ms + ms : w->paused_ms;
    } else if (kind == VERBS + 2) {
        reuse_address(w);
    } else {
        writer_put(w, "heal network");
    }
    writer_put(w, "\n");
}

void random_churn_scenario(struct writer *w, uint64_t seed)
{
    uint32_t size = writer_below(w, 32), reap_ms = 10000 + writer_below(w, 30000);

    w->nodes = size == 0 ? 60 + writer_below(w, 41) : 2 + writer_below(w, size < 16 ? 8 : 24);
    w->at_ms = 10000;
    writer_put(w, "nodes %u\nfleet %ums\ntimeout 3s\nseed %llu\nat 9s backup all\n", w->nodes,
               reap_ms, (unsigned long long)seed & INT64_MAX / 128);
    for (uint32_t n = 4 + writer_below(w, 20); n > 0; n--) {
        uint32_t pace = writer_below(w, 8);
        trouble(w, reap_ms);
        w->at_ms += 50 + writer_below(w, pace < 3 ? 500 : pace < 7 ? 8000 : 2 * reap_ms);
    }
    w->at_ms = w->paused_ms > w->at_ms ? w->paused_ms : w->at_ms;
    writer_put(w, "at %ums heal network\nrestart 0\n", w->at_ms); /* a split heals through a seed */
    writer_put(w, "at %ums expect listed\n", w->at_ms + CALM_MS);
    writer_put(w, "at %ums expect reaped\n", w->at_ms + CALM_MS + reap_ms);
}
