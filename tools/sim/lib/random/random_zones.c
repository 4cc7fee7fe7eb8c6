/* random_zones.c - a randomized scenario in which bursts fill the links between a fleet's zones.
 *
 * The first burst meets no fault, so it must cross about once, and at the link's pace. Hosts then
 * fail or restart in the middle of further bursts, while tags change. The first hosts never fail.
 */
#include "random/random.h"

enum {
    FIRST_MS = 18000, /* by then the streams have their trees */
    STEADY_N = 12,
    PUBLISHERS_MAX = 4,
    MESSAGE_KB = 200,
    SLACK_MS = 3000, /* for the publishers' turns, and the last message's way */
    REPAIRED_MS = 15000,
    ROUNDS_MAX = 3,
};

struct load {
    uint32_t publishers_n, kb_s;
};

/* Returns the time that the link needs for one copy. */
static uint32_t put_burst(struct writer *w, struct load load)
{
    uint32_t n = 2 + writer_below(w, 20 / load.publishers_n);

    writer_put(w, "at %ums burst %u from 0-%u\n", w->at_ms, n, load.publishers_n - 1);
    return n * load.publishers_n * MESSAGE_KB * 1000 / load.kb_s;
}

static void put_round(struct writer *w, struct load load, uint32_t round)
{
    static const char *const verbs[] = {"kill", "unplug", "restart", "leave", "break"};
    uint32_t first = STEADY_N + writer_below(w, w->nodes - STEADY_N);
    uint32_t last = first + writer_below(w, (w->nodes - first + 1) / 2);
    uint32_t link_ms = put_burst(w, load), tagged = writer_below(w, STEADY_N);

    w->at_ms += writer_below(w, link_ms);
    writer_put(w, "at %ums %s %u-%u\n", w->at_ms,
               verbs[writer_below(w, sizeof(verbs) / sizeof(verbs[0]))], first, last);
    writer_put(w, "command %u tag round %u\n", tagged, round);
    w->at_ms += 3 * link_ms + REPAIRED_MS;
    writer_put(w, "at %ums expect complete to 0-%u\nexpect tagged %u round %u\nheal\n", w->at_ms,
               first - 1, tagged, round);
    w->at_ms += writer_below(w, REPAIRED_MS);
}

void random_zones_scenario(struct writer *w, uint64_t seed)
{
    struct load load = {.publishers_n = 1 + writer_below(w, PUBLISHERS_MAX)};
    uint32_t zones_n = 2 + writer_below(w, 3), queue_ms = writer_below(w, 300);
    uint32_t distance_ms = writer_below(w, 40);

    load.kb_s = 400U << writer_below(w, 6);
    w->nodes = STEADY_N + 6 + writer_below(w, seed % 8 == 0 ? 80 : 24);
    w->at_ms = FIRST_MS;
    writer_put(w, "nodes %u\nfleet 1h\ntimeout 3s\nseed %llu\nzones %u\n", w->nodes,
               (unsigned long long)seed & INT64_MAX / 128, zones_n);
    writer_put(w, "bottleneck %uKB/s\nqueue %ums\ndistance %ums\n", load.kb_s, queue_ms,
               distance_ms);
    writer_put(w, "at 12s every 500ms until 16s publish 1 from 0-%u\nat %ums measure\n",
               load.publishers_n - 1, w->at_ms);
    uint32_t link_ms = put_burst(w, load);

    w->at_ms += link_ms * 3 / 2 + SLACK_MS;
    writer_put(w, "at %ums expect complete to all\nexpect crossings below 2\n", w->at_ms);
    writer_put(w, "expect never failed all\n");
    for (uint32_t left = 1 + writer_below(w, ROUNDS_MAX); left > 0; left--)
        put_round(w, load, left);
    writer_put(w, "at %ums expect listed within 60s\nexpect tags agree within 60s\n", w->at_ms);
}
