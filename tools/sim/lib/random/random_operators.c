/* random_operators.c - a randomized scenario of an operator's work on a cluster with slots.
 *
 * Each scenario has one kind of work, while the stores write. Most clusters are small and turn
 * sparse early, and are compared with a full mesh. Master m has the replicas m + masters and
 * m + 2 * masters.
 */
#include "random.h"

enum {
    FIRST_MS = 15000, /* by then the cluster has formed */
    BAN_MS = 60000,
    NEWS_MS = 3000,       /* for news that needs no timeout */
    SWITCHOVER_MS = 5000, /* the time limit of CLUSTER FAILOVER */
};

struct cluster {
    uint32_t masters, timeout_ms;
};

static uint32_t some_replica(struct writer *w, struct cluster c)
{
    return c.masters + writer_below(w, 2 * c.masters);
}

/* Replicas drop their data for a full copy, or restart. Some copies outlast the scenario. */
static void full_copies(struct writer *w, struct cluster c)
{
    compare_with_full_mesh(w);
    for (uint32_t left = 1 + writer_below(w, 12); left > 0; left--) {
        uint32_t node = some_replica(w, c), kind = writer_below(w, 4);
        uint32_t ms = kind == 0 ? 3600000 : 1 + writer_below(w, 3000);
        w->at_ms += writer_below(w, 1500);
        if (kind == 1)
            writer_put(w, "at %ums %s %u\n", w->at_ms, ms % 2 == 0 ? "restart" : "break", node);
        writer_put(w, "at %ums empty %u for %ums\n", w->at_ms, node, ms);
    }
    w->at_ms += 4000 + NEWS_MS;
}

/* A host or a zone is drained: up to half of the shards switch over at once, or nearly so. */
static void switchovers(struct writer *w, struct cluster c)
{
    uint32_t n = 2 + writer_below(w, c.masters / 2 - 1), early_n = 1 + writer_below(w, n - 1);
    uint32_t gap_ms = writer_below(w, 2) == 0 ? 0 : writer_below(w, 200);

    compare_with_full_mesh(w);
    writer_put(w, "at %ums command %u-%u failover\n", w->at_ms, c.masters, c.masters + early_n - 1);
    writer_put(w, "at %ums command %u-%u failover\n", w->at_ms + gap_ms, c.masters + early_n,
               c.masters + n - 1);
    writer_put(w, "expect master %u-%u within %ums\n", c.masters, c.masters + n - 1, SWITCHOVER_MS);
    w->at_ms += SWITCHOVER_MS + NEWS_MS;
}

/* A controller forgets a lost master at any moment of its failover, and again afterwards. */
static void forgotten_master(struct writer *w, struct cluster c)
{
    uint32_t m = writer_below(w, c.masters), kind = writer_below(w, 4);
    bool is_silent = writer_below(w, 2) == 0;

    compare_with_full_mesh(w);
    writer_put(w, "at %ums %s %u\n", w->at_ms, is_silent ? "unplug" : "kill", m);
    w->at_ms += writer_below(w, 3000 + (is_silent ? 3 * c.timeout_ms / 2 : 0));
    if (kind == 0)
        writer_put(w, "at %ums try %u forget %u\n", w->at_ms, (m + 1) % c.masters, m);
    else
        writer_put(w, "at %ums try all forget %u\n", w->at_ms, m);
    uint32_t within_ms = BAN_MS + 20000 + 6 * c.timeout_ms;

    writer_put(w, "expect one master of %u,%u within %ums\n", m + c.masters, m + 2 * c.masters,
               within_ms);
    w->at_ms += within_ms + NEWS_MS;
    writer_put(w, "at %ums try all forget %u\n", w->at_ms, m);
    w->at_ms += NEWS_MS;
}

/* A replica moves to another shard, as with del-node and add-node of redis-cli. */
static void readded_replica(struct writer *w, struct cluster c)
{
    uint32_t node = some_replica(w, c), seed = writer_below(w, c.masters);
    uint32_t ends_ms = w->at_ms + BAN_MS;

    compare_with_full_mesh(w);
    writer_put(w, "at %ums try all forget %u; command %u reset\n", w->at_ms, node, node);
    w->at_ms += 1000 + writer_below(w, writer_below(w, 2) == 0 ? 5000 : BAN_MS + 10000);
    writer_put(w, "at %ums command %u meet %u\n", w->at_ms, node, seed);
    writer_put(w, "at %ums command %u replicate %u\n", w->at_ms + NEWS_MS, node, seed);
    w->at_ms = (w->at_ms > ends_ms ? w->at_ms : ends_ms) + 30000;
    writer_put(w, "at %ums expect knows all %u\n", w->at_ms, w->nodes);
}

/* Up to all replicas are stopped, and forgotten on one node. */
static void scale_in(struct writer *w, struct cluster c)
{
    uint32_t first = some_replica(w, c), last = w->nodes - 1;

    compare_with_full_mesh(w);
    first = w->nodes > DIFFERENTIAL_NODES_MAX ? c.masters : first;
    writer_put(w, "at %ums kill %u-%u\n", w->at_ms, first, last);
    w->at_ms += writer_below(w, 2 * c.timeout_ms);
    writer_put(w, "at %ums command %u forget %u-%u\n", w->at_ms, writer_below(w, c.masters), first,
               last);
    w->at_ms += BAN_MS + 20000;
    writer_put(w, "at %ums expect forgotten %u-%u\n", w->at_ms, first, last);
}

/* A node is away for the whole ban of another node, which may be its own master. Other replicas
 * restart before or after it returns. A full mesh would take the forgotten node back. */
static void missed_forget(struct writer *w, struct cluster c)
{
    uint32_t absent = w->nodes - 1, gone = writer_below(w, 2) == 0 ? absent - 1 : c.masters - 1;
    bool is_cut_off = writer_below(w, 2) == 0;
    uint32_t restarts_n = writer_below(w, c.masters < 20 ? c.masters : 20);
    uint32_t returns_after = writer_below(w, restarts_n + 1);

    writer_put(w, "at %ums %s %u; kill %u\n", w->at_ms, is_cut_off ? "partition" : "kill", absent,
               gone);
    w->at_ms += 5000 + 2 * c.timeout_ms;
    writer_put(w, "at %ums command 0 forget %u\n", w->at_ms, gone);
    w->at_ms += BAN_MS + 5000;
    for (uint32_t k = 0; k <= restarts_n; k++) {
        w->at_ms += 200 + writer_below(w, 2000);
        if (k == returns_after && is_cut_off)
            writer_put(w, "at %ums heal network\n", w->at_ms);
        else if (k == returns_after)
            writer_put(w, "at %ums restart %u\n", w->at_ms, absent);
        if (k < restarts_n)
            writer_put(w, "at %ums restart %u\n", w->at_ms, c.masters + k);
    }
    w->at_ms += 20000 + 4 * c.timeout_ms;
    writer_put(w, "at %ums expect forgotten %u\n", w->at_ms, gone);
}

void random_operators_scenario(struct writer *w, uint64_t seed)
{
    static void (*const kinds[])(struct writer *, struct cluster) = {
        full_copies, switchovers, forgotten_master, readded_replica, scale_in, missed_forget};
    static const uint32_t timeouts_ms[] = {2000, 5000, 15000};
    uint32_t size = writer_below(w, 32);
    struct cluster c = {.masters = size == 0 ? 130 : size < 4 ? 22 : 4};

    c.masters += writer_below(w, size < 4 ? 20 : 8);
    c.timeout_ms = timeouts_ms[writer_below(w, 3)];
    w->nodes = 3 * c.masters;
    w->at_ms = FIRST_MS + writer_below(w, 1000);
    writer_put(w, "nodes %u\nmasters %u\ntimeout %ums\nseed %llu\n", w->nodes, c.masters,
               c.timeout_ms, (unsigned long long)seed & INT64_MAX / 128);
    if (size >= 4)
        writer_put(w, "mesh 4\n%s", size % 2 == 0 ? "digests 1\n" : "");
    writer_put(w, "at 10s every 1s write all\n");
    kinds[seed % (sizeof(kinds) / sizeof(kinds[0]))](w, c);
    writer_put(w, "at %ums expect alike\nexpect ok\nexpect covered\nexpect no false failures\n",
               w->at_ms);
}
