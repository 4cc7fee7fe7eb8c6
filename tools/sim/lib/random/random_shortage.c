/* random_shortage.c - a randomized scenario for nodes with a key and little spare CPU time.
 *
 * One fault ends, and the cluster must then keep the promise of recovery. Three of four seeds draw
 * a fleet, and the others a sparse cluster with slots. Master m has the replicas m + masters and
 * m + 2 * masters.
 */
#include "random.h"

enum {
    FLEET_IDLE_US = 700, /* CPU time per second of an idle node */
    ZONES_IDLE_US = 900, /* a member also has links within its zone */
    SLOTS_IDLE_US = 1500,
    SPARE_FACTOR = 5,  /* the promise needs a limit of this many times the idle load */
    FAULT_MS = 40000,  /* by then the cluster has formed */
    RIGHT_MS = 60000,  /* after the fault, all lists are right */
    NORMAL_MS = 90000, /* after the fault, the load is normal */
    MEASURED_MS = 30000,
};

/* Mostly the least limit that the promise allows. */
static uint32_t put_limit(struct writer *w, uint32_t idle_us)
{
    static const uint32_t handshakes_us[] = {1000, 3000, 6000};
    uint32_t us = SPARE_FACTOR * idle_us;

    writer_put(w, "handshake %uus\n", handshakes_us[writer_below(w, 3)]);
    us += writer_below(w, 2) == 0 ? 0 : writer_below(w, 3 * us);
    writer_put(w, "at %ums limit all to %uus\n", FAULT_MS / 2, us);
    return us;
}

static uint32_t draw_duration_ms(struct writer *w)
{
    return 3000 + writer_below(w, writer_below(w, 4) == 0 ? 200000 : 40000);
}

/* Some or all nodes get between a twentieth and twice their idle need. Returns their number. */
static uint32_t put_shortage(struct writer *w, uint32_t idle_us, uint32_t limit_us)
{
    uint32_t n = writer_below(w, 2) == 0 ? w->nodes : 1 + writer_below(w, w->nodes);

    writer_put(w, "at %ums limit 0-%u to %uus\n", w->at_ms, n - 1,
               idle_us / 20 + writer_below(w, 2 * idle_us));
    w->at_ms += draw_duration_ms(w);
    writer_put(w, "at %ums limit all to %uus\n", w->at_ms, limit_us);
    return n;
}

static void expect_normal_load(struct writer *w, uint32_t idle_us)
{
    writer_put(w, "at %ums measure\n", w->at_ms + NORMAL_MS);
    writer_put(w, "at %ums expect load below %uus\n", w->at_ms + NORMAL_MS + MEASURED_MS,
               2 * idle_us);
}

static void fleet_scenario(struct writer *w, bool has_zones)
{
    enum { PARTITION, SHORTAGE, RESTARTS, KINDS };
    uint32_t kind = writer_below(w, KINDS), starved_n = 0;
    uint32_t idle_us = has_zones ? ZONES_IDLE_US : FLEET_IDLE_US;

    w->nodes = 4 + writer_below(w, writer_below(w, 4) == 0 ? 150 : 50);
    writer_put(w, "nodes %u\nfleet 1h\ntimeout 3s\n%s", w->nodes, has_zones ? "zones 3\n" : "");
    uint32_t limit_us = put_limit(w, idle_us), first = 1 + writer_below(w, w->nodes - 1);

    if (kind == PARTITION) {
        writer_put(w, "at %ums partition %u-%u\n", w->at_ms, first, w->nodes - 1);
        w->at_ms += draw_duration_ms(w);
        writer_put(w, "at %ums heal network\n", w->at_ms);
    } else if (kind == SHORTAGE) {
        starved_n = put_shortage(w, idle_us, limit_us);
    } else {
        first = (uint32_t)hs_max(first, (int64_t)w->nodes - 12);
        writer_put(w, "at %ums replace %u-%u\n", w->at_ms, first, w->nodes - 1);
    }
    writer_put(w, "at %ums expect listed\n", w->at_ms + RIGHT_MS);
    expect_normal_load(w, idle_us);
    writer_put(w, "expect listed\n");
    if (starved_n < w->nodes)
        writer_put(w, "expect no holds of %u-%u\n", starved_n, w->nodes - 1);
}

/* A partition keeps each shard together, so no failover is needed or possible. */
static void slots_scenario(struct writer *w)
{
    uint32_t masters = 22 + writer_below(w, 12), n = 1 + writer_below(w, masters / 2);
    bool is_partition = writer_below(w, 2) == 0;

    w->nodes = 3 * masters;
    writer_put(w, "nodes %u\nmasters %u\ntimeout 5s\n", w->nodes, masters);
    uint32_t limit_us = put_limit(w, SLOTS_IDLE_US);

    if (is_partition) {
        writer_put(w, "at %ums partition 0-%u,%u-%u,%u-%u\n", w->at_ms, n - 1, masters,
                   masters + n - 1, 2 * masters, 2 * masters + n - 1);
        w->at_ms += draw_duration_ms(w);
        writer_put(w, "at %ums heal network\n", w->at_ms);
    } else {
        put_shortage(w, SLOTS_IDLE_US, limit_us);
    }
    writer_put(w, "at %ums expect agree\nexpect ok\nexpect healthy all\n", w->at_ms + RIGHT_MS);
    expect_normal_load(w, SLOTS_IDLE_US);
    writer_put(w, "expect sound\n%s", is_partition ? "expect elections 0\n" : "");
}

void random_shortage_scenario(struct writer *w, uint64_t seed)
{
    w->at_ms = FAULT_MS;
    writer_put(w, "seed %llu\n", (unsigned long long)seed & INT64_MAX / 128);
    if (seed % 4 == 3)
        slots_scenario(w);
    else
        fleet_scenario(w, seed % 4 == 2);
}
