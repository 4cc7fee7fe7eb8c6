/* random_streams.c - a randomized scenario for the guarantee of PUBLISH, in both meshes.
 *
 * An overload without faults must lose nothing. Then publishers stop cleanly and restart while
 * other nodes stall, crash or are cut off, and while the cluster grows. At the end, delivered plus
 * reported messages must equal the published ones on every node.
 */
#include "random.h"

enum {
    FORMED_MS = 15000,
    BURST_MS = 10000,
    BURSTERS_MAX = 60, /* more than fits into the simulator's repair buffer */
    STOPPED_MS = 2500,
    SETTLED_MS = 20000,
};

/* Chooses the size. Returns how many nodes form the cluster at first. */
static uint32_t choose_size(struct writer *w, uint64_t seed)
{
    if (seed % 16 == 0)
        w->nodes = 100 + writer_below(w, 101);
    else if (seed % 4 == 0)
        w->nodes = HS_MESH_NODES + writer_below(w, 8);
    else
        w->nodes = 3 + writer_below(w, seed % 4 == 1 ? 10 : 40);
    return w->nodes >= HS_MESH_NODES && w->nodes < 100 ? 50 : w->nodes - w->nodes / 8;
}

/* Node 0 publishes. Node 1 publishes too, and never fails, so that a stop can flush. */
static void put_traffic(struct writer *w)
{
    static const char *const verbs[] = {"publish", "publish", "flood", "burst"};

    for (uint32_t left = 1 + writer_below(w, 3); left > 0; left--) {
        const char *verb = verbs[writer_below(w, 4)];
        w->at_ms += writer_below(w, 2) == 0 ? writer_below(w, 20) : writer_below(w, 1500);
        writer_put(w, "at %ums %s %u from 0-1\n", w->at_ms, verb, 1 + writer_below(w, 30));
    }
    writer_put(w, "survey from 1 for 10s\n");
}

/* Returns for how long the fault lasts at least. */
static uint32_t put_fault(struct writer *w, uint32_t members_n)
{
    uint32_t first = 2 + writer_below(w, members_n - 2);
    uint32_t last = first + writer_below(w, (members_n - first + 3) / 4);
    uint32_t ms = 1 + writer_below(w, writer_below(w, 8) == 0 ? 70000 : 8000);

    writer_put(w, "at %ums ", w->at_ms);
    switch (writer_below(w, 6)) {
    case 0:
        writer_put(w, "partition %u-%u\n", first, last);
        break;
    case 1:
        writer_put(w, "cut 0 -> %u-%u\n", first, last);
        break;
    case 2:
        writer_put(w, "break 0-%u\n", last);
        break;
    case 3:
        writer_put(w, "stop %u-%u\n", first, last);
        break;
    default:
        writer_put(w, "pause %u-%u for %ums\n", first, last, ms);
    }
    return ms;
}

void random_streams_scenario(struct writer *w, uint64_t seed)
{
    static const uint32_t timeouts_ms[] = {2000, 5000, 15000};
    static const char *const meshes[] = {"",           "", "", "mesh 2\n", "mesh 8\nfull 30%\n",
                                         "full 100%\n"};
    uint32_t members_n = choose_size(w, seed), rounds_n = 1 + writer_below(w, 4);
    uint32_t timeout_ms = timeouts_ms[writer_below(w, 3)];

    writer_put(w, "nodes %u\nalone\ntimeout %ums\nseed %llu\n%s", w->nodes, timeout_ms,
               (unsigned long long)seed & INT64_MAX / 128,
               meshes[writer_below(w, seed % 4 == 0 ? 3 : 6)]);
    for (uint32_t i = 1; i < members_n; i += 10)
        writer_put(w, "at %ums command %u-%u meet 0\n", 10 * i, i,
                   i + 9 < members_n ? i + 9 : members_n - 1);
    writer_put(w, "at %ums burst 1 from 0-%u\n", FORMED_MS,
               writer_below(w, members_n < BURSTERS_MAX ? members_n : BURSTERS_MAX));
    w->at_ms = FORMED_MS + BURST_MS;
    writer_put(w, "at %ums expect balanced to all\nexpect complete to all\n", w->at_ms);
    for (uint32_t k = 0; k < rounds_n; k++) {
        put_traffic(w);
        uint32_t ms = put_fault(w, members_n);
        put_traffic(w);
        if (k == 0 && members_n < w->nodes)
            writer_put(w, "command %u-%u meet 1\n", members_n, w->nodes - 1);
        put_traffic(w);
        for (uint32_t stops_n = writer_below(w, 3); stops_n > 0; stops_n--) {
            w->at_ms += STOPPED_MS;
            writer_put(w, "stop 0\nat %ums restart 0\n", w->at_ms);
            put_traffic(w);
        }
        w->at_ms += ms;
        writer_put(w, "at %ums heal\n", w->at_ms);
        w->at_ms += writer_below(w, 5000);
    }
    w->at_ms += SETTLED_MS + timeout_ms;
    writer_put(w, "at %ums expect balanced to all\n", w->at_ms);
    writer_put(w, "heal\npublish 1 from 0-1\nexpect delivered to all within 2s\n");
}
