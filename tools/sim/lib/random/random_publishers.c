/* random_publishers.c - a randomized scenario in which all members of a fleet publish a little.
 *
 * The members publish in random turns while faults strike. No process may deliver a message twice
 * or out of order. At the end, each member must have delivered or reported every message.
 *
 * A publisher that crashes may lose its last messages unnoticed. The last third of the members may
 * crash, and those members publish only at calm times.
 */
#include "random/random.h"

enum {
    FIRST_MS = 12000, /* by then the fleet has formed */
    GROUPS = 8,
    FAULTS_MAX = 3,
    KINDS = 12,
    CALM_MS = 14000,  /* in which a healed fleet links up again, and repairs its streams */
    SPREAD_MS = 2500, /* in which a message passes a lost host */
    LONG_MS = 70000,  /* longer than a message is kept */
    SETTLED_MS = 30000,
};

/* The members before `end` take turns in groups, so that each publishes once per period. */
static void put_load(struct writer *w, uint32_t end, uint32_t period_ms, uint32_t for_ms)
{
    for (uint32_t g = 0; g < GROUPS; g++)
        writer_put(w, "at %ums every %ums until %ums publish 1 from %u-%u\n",
                   w->at_ms + g * period_ms / GROUPS, period_ms, w->at_ms + period_ms + for_ms,
                   g * end / GROUPS, (g + 1) * end / GROUPS - 1);
}

/* A range of the members from `first` on, or only every `step`th member of that range. With the
 * number of zones as the step, those members share a zone. */
static void put_victims(struct writer *w, uint32_t first, uint32_t step)
{
    uint32_t from = first + writer_below(w, w->nodes - first);
    uint32_t last = from + writer_below(w, w->nodes - from);

    if (writer_below(w, 2) == 0) {
        writer_put(w, "%u-%u", from, last);
        return;
    }
    writer_put(w, "%u", from);
    for (uint32_t i = from + step; i <= last; i += step)
        writer_put(w, ",%u", i);
}

static void put_fault(struct writer *w, uint32_t steady_n, uint32_t zones_n)
{
    static const char *const crashes[] = {"kill", "unplug", "unplug", "restart", "leave"};
    uint32_t kind = writer_below(w, KINDS), amount = 1 + writer_below(w, 6000);

    if (kind < sizeof(crashes) / sizeof(crashes[0])) {
        writer_put(w, "%s ", crashes[kind]);
        put_victims(w, steady_n, zones_n);
    } else if (kind == 5) {
        writer_put(w, "partition az %u", amount % zones_n);
    } else if (kind == 6) {
        writer_put(w, "cut az %u -> az %u", amount % zones_n, (amount + 1) % zones_n);
    } else if (kind < 9) {
        writer_put(w, "%s ", kind == 7 ? "partition" : "break");
        put_victims(w, 1, zones_n);
    } else if (kind == 9) {
        writer_put(w, "pause ");
        put_victims(w, 0, zones_n);
        writer_put(w, " for %ums", amount);
    } else if (kind == 10) {
        writer_put(w, "flaky ");
        put_victims(w, 0, zones_n);
        writer_put(w, " by %u%%", 1 + amount % 10);
    } else {
        writer_put(w, "upgrade %u for %ums", amount % w->nodes, amount % 2000);
    }
    writer_put(w, "\n");
}

static void put_round(struct writer *w, uint32_t zones_n, uint32_t period_ms, bool lingers)
{
    uint32_t steady_n = w->nodes - w->nodes / 3, load_ms = 500 + writer_below(w, 6000);
    uint32_t fault_ms = writer_below(w, 12) == 0 ? LONG_MS : 1 + writer_below(w, 12000);

    if (writer_below(w, 2) == 0) {
        writer_put(w, "at %ums publish 1 from %u-%u\n", w->at_ms, steady_n, w->nodes - 1);
        w->at_ms += SPREAD_MS;
    }
    if (writer_below(w, 4) == 0)
        writer_put(w, "at %ums every 30ms until %ums publish 1 from 0\n", w->at_ms,
                   w->at_ms + load_ms);
    if (lingers) /* two busy streams pause the reads of all relays */
        writer_put(w, "at %ums every 4ms until %ums publish 1 from 1-2\n", w->at_ms,
                   w->at_ms + load_ms);
    put_load(w, steady_n, period_ms, load_ms);
    w->at_ms += writer_below(w, load_ms);
    writer_put(w, "at %ums ", w->at_ms);
    put_fault(w, steady_n, zones_n);
    w->at_ms += fault_ms;
    writer_put(w, "at %ums heal\n", w->at_ms);
    w->at_ms += CALM_MS;
}

void random_publishers_scenario(struct writer *w, uint64_t seed)
{
    uint32_t zones_n = 2 + writer_below(w, 2), period_ms = 800 + writer_below(w, 3000);
    uint32_t distance_ms = writer_below(w, 3) == 0 ? writer_below(w, 40) : 0;
    bool lingers = seed % 3 == 0;

    w->nodes = 12 * zones_n + writer_below(w, seed % 16 == 0 ? 80 : 16);
    w->at_ms = FIRST_MS;
    writer_put(w, "nodes %u\nfleet 1h\ntimeout 3s\nseed %llu\nzones %u\ndistance %ums\n", w->nodes,
               (unsigned long long)seed & INT64_MAX / 128, zones_n, distance_ms);
    if (lingers)
        writer_put(w, "linger 5ms\n");
    for (uint32_t left = 1 + writer_below(w, FAULTS_MAX); left > 0; left--)
        put_round(w, zones_n, period_ms, lingers);
    writer_put(w, "at %ums heal\n", w->at_ms); /* a leave may have outlasted its round's healing */
    w->at_ms += SETTLED_MS;
    writer_put(w, "at %ums expect balanced to all\n", w->at_ms);
    writer_put(w, "heal\npublish 1 from all\nexpect delivered to all within 2s\n");
}
