/* random_large.c - a randomized scenario for 66 to 600 nodes with the default sparse mesh.
 *
 * Each scenario has one kind of trouble. Liveness is checked while that trouble lasts. Master m has
 * the replicas m + masters and m + 2 * masters, and statements name their nodes, so that a
 * differential run hits the same nodes.
 */
#include "random.h"

enum {
    FIRST_MS = 10000,      /* by then the cluster has formed */
    MOVED_NODES_MAX = 200, /* each takes a statement */
};

struct cluster {
    uint32_t masters, timeout_ms;
};

/* Each of the first n masters has a successor after so many node timeouts, and time for an
 * election. */
static void expect_successors(struct writer *w, struct cluster c, uint32_t n, uint32_t timeouts)
{
    uint32_t within_ms = 5000 + timeouts * c.timeout_ms;

    for (uint32_t m = 0; m < n; m++)
        writer_put(w, "expect one master of %u,%u within %ums\n", m + c.masters, m + 2 * c.masters,
                   within_ms);
    w->at_ms += within_ms;
}

static void recover(struct writer *w, struct cluster c)
{
    writer_put(w, "at %ums heal\n", w->at_ms);
    writer_put(
        w,
        "at %ums expect agree\nexpect alike\nexpect ok\nexpect covered\nexpect no false failures\n"
        "expect sound\n",
        w->at_ms + 3000 + 4 * c.timeout_ms);
}

/* A few masters exchange a few slots in both directions, without any fault. */
static void slot_moves(struct writer *w, struct cluster c)
{
    uint32_t group = 3 + writer_below(w, 6), gap_ms = 20 + writer_below(w, 300);
    uint32_t first = writer_below(w, c.masters - group);

    compare_with_full_mesh(w);
    for (uint32_t k = 0; k < 60; k++) {
        uint32_t slot = (first + writer_below(w, group)) * HS_SLOTS / c.masters;
        slot += writer_below(w, 4);
        w->at_ms += 100 + writer_below(w, gap_ms); /* a move that is under way would be aborted */
        writer_put(w, "at %ums reshard %u-%u to %u in 10ms\n", w->at_ms, slot, slot,
                   first + writer_below(w, group));
    }
    writer_put(w, "at %ums expect settled\nexpect agree\nexpect alike\nexpect elections 0\n",
               w->at_ms + 20000);
}

/* One step of a slot move, a few milliseconds after the last step. */
static void setslot(struct writer *w, uint32_t on, uint32_t slot, const char *step, uint32_t node)
{
    w->at_ms += 10 + writer_below(w, 40);
    writer_put(w, "at %ums command %u setslot %u-%u %s %u\n", w->at_ms, on, slot, slot, step, node);
}

/* A few slots pass from master to master faster than their news. */
static void slot_chains(struct writer *w, struct cluster c)
{
    enum { SLOTS = 4, MOVES = 24 };
    uint32_t group = 3 + writer_below(w, 6), owners[SLOTS] = {0};

    for (uint32_t k = 0; k < 3; k++)
        writer_put(w, "at %ums slow %u by %ums\n", w->at_ms, k,
                   1 + writer_below(w, c.timeout_ms / 16));
    for (uint32_t k = 0; k < MOVES; k++) {
        uint32_t slot = writer_below(w, SLOTS), from = owners[slot];
        uint32_t to = (from + 1 + writer_below(w, group - 1)) % group;
        setslot(w, to, slot, "importing", from);
        setslot(w, from, slot, "migrating", to);
        setslot(w, to, slot, "node", to);
        setslot(w, from, slot, "node", to);
        owners[slot] = to;
    }
    w->at_ms += 5000 + c.timeout_ms;
    writer_put(w, "at %ums expect agree\nexpect elections 0\n", w->at_ms);
    for (uint32_t slot = 0; slot < SLOTS; slot++)
        writer_put(w, "expect owner %u %u\n", slot, owners[slot]);
}

/* All nodes share a slow CPU, some at three times the cost, while up to 40 % of the masters fail.
 */
static void starved_mass_failure(struct writer *w, struct cluster c)
{
    uint32_t cost_us = (20000 + writer_below(w, 100000)) / w->nodes * c.timeout_ms / 15000;
    uint32_t n = 1 + writer_below(w, c.masters * 2 / 5), slow_from = writer_below(w, w->nodes);

    writer_put(w, "at %ums starve all by %uus\nstarve %u-%u by %uus\n", w->at_ms, cost_us,
               slow_from, w->nodes - 1, 3 * cost_us);
    w->at_ms += 2 * c.timeout_ms;
    writer_put(w, "at %ums %s 0-%u\n", w->at_ms, writer_below(w, 3) == 0 ? "unplug" : "kill",
               n - 1);
    expect_successors(w, c, n, 10);
    recover(w, c);
}

/* Voters stall for a third of a node timeout, again and again: up to half of them while a master
 * is silent, and up to all while a master has crashed. */
static void stalling_voters(struct writer *w, struct cluster c)
{
    bool is_silent = writer_below(w, 2) == 0;
    uint32_t n = c.masters / 3 + writer_below(w, c.masters / (is_silent ? 2 : 1) - c.masters / 3),
             stall_ms = c.timeout_ms * 3 / 8;

    compare_with_full_mesh(w);
    writer_put(w, "at %ums every %ums pause 1-%u for %ums\n", w->at_ms, 2 * stall_ms, n, stall_ms);
    w->at_ms += writer_below(w, 4 * stall_ms);
    writer_put(w, "at %ums %s 0\n", w->at_ms, is_silent ? "unplug" : "kill");
    expect_successors(w, c, 1, is_silent ? 4 : 1);
    writer_put(w, "at %ums expect never failed 1-%u\n", w->at_ms, w->nodes - 1);
    writer_put(w, "expect outage of 0 accurate to %ums\n", 2 * c.timeout_ms);
}

/* A master keeps its paths to a few replicas of other shards, and loses all others. */
static void few_paths(struct writer *w, struct cluster c)
{
    uint32_t paths = 1 + writer_below(w, 3);

    compare_with_full_mesh(w);
    writer_put(w, "at %ums partition 0 | 1-%u\n", w->at_ms, w->nodes - 1 - paths);
    expect_successors(w, c, 1, 4);
    w->at_ms += 4 * c.timeout_ms;
    writer_put(w, "at %ums expect never failed 1-%u\n", w->at_ms, w->nodes - 1);
    recover(w, c);
}

/* All nodes restart at new addresses. Some time later, they all meet one node. */
static void new_addresses(struct writer *w, struct cluster c)
{
    w->at_ms += 60000; /* after every deferred save */
    writer_put(w, "at %ums kill all\n", w->at_ms);
    for (uint32_t i = 0; i < w->nodes; i++)
        writer_put(w, "move %u\n", i);
    w->at_ms += 2 * c.timeout_ms + writer_below(w, 2 * c.timeout_ms);
    writer_put(w, "at %ums command 1-%u meet 0\n", w->at_ms, w->nodes - 1);
    writer_put(w, "at %ums expect agree\nexpect ok\nexpect never failed all\n",
               w->at_ms + 8000 + 2 * c.timeout_ms);
}

void random_large_scenario(struct writer *w, uint64_t seed)
{
    static void (*const kinds[])(struct writer *, struct cluster) = {
        slot_moves, starved_mass_failure, stalling_voters, few_paths, new_addresses};
    static const uint32_t timeouts_ms[] = {2000, 5000, 15000};
    uint32_t size = writer_below(w, 32), kind = (uint32_t)(seed % 5);
    uint32_t masters_max = size == 0 && kind != 4 ? 200 : size < 12 ? MOVED_NODES_MAX / 3 : 30;
    struct cluster c = {.masters = 22 + writer_below(w, masters_max - 21)};

    c.timeout_ms = timeouts_ms[writer_below(w, 3)];
    w->nodes = 3 * c.masters;
    w->at_ms = FIRST_MS;
    writer_put(w, "nodes %u\nmasters %u\ntimeout %ums\nseed %llu\n", w->nodes, c.masters,
               c.timeout_ms, (unsigned long long)seed & INT64_MAX / 128);
    (seed % 10 == 5 ? slot_chains : kinds[kind])(w, c);
}
