/* random_scenario.c - a bad day made up from a seed.
 *
 * The result is a story like any other, so a run that fails can be read,
 * shortened line by line, and kept. Every bad day ends: at last all is healed,
 * and then the cluster has to be well within a bound. What seeds mean is kept
 * (tests/sim/seeds.txt): new draws come after all others.
 */
#include "random.h"

enum {
    NODES_MIN = 5,
    NODES_SPREAD = 11,
    FIRST_S = 20, /* by then the cluster has come to be */
    DAY_S = 40,
    FAULTS_MIN = 1,
    FAULTS_SPREAD = 10,
    /* Silence is a verdict after one or two node timeouts, an election takes a second or
     * two, and a lost one, of which there may be two, is repeated after four timeouts. */
    REPLACED_MS = 5000,
    REPLACED_TIMEOUTS = 10,
    /* A master with slots is held for failed for two timeouts after its verdict. */
    AGREE_MS = 3000,
    AGREE_TIMEOUTS = 4,
    LONG_TIMEOUT_MS = 15000,
    FROZEN_FROM = 1000000000,
    SPARSE_NODES_MIN = 9, /* a node has six neighbours, so a smaller mesh is hardly sparse */
    SPARSE_NODES_SPREAD = 14,
    SPARSE_FIRST_S = 8,
    SPARSE_DAY_S = 20,
    DELIVERED_MS = 1000,
    FIXED_MS = 3000, /* a few slots are open at most, and a fix takes milliseconds for each */
};

static const uint64_t CHURN_FROM = 30000000000000000, ANSWERS_FROM = 35800000000000000;
static const uint64_t BOOTS_FROM = 35980000000000000, TREE_FROM = 35880000000000000;
static const uint64_t OPERATORS_FROM = 36000000000000000, MAINTENANCE_FROM = 36020000000000000;
static const uint64_t SEEDS_FROM = 36010000000000000;
static const uint64_t UPGRADES_FROM = 35900000000000000, SHORTAGE_FROM = 35950000000000000;
static const uint64_t GRAY_FROM = 35000000000000000, HOSTS_FROM = 35500000000000000;
static const uint64_t RESHARDS_FROM = 10000000000000, SPARSE_FROM = 100000000000000,
                      LARGE_FROM = 1000000000000000, BROADCAST_FROM = 10000000000000000,
                      STREAMS_FROM = 20000000000000000;

static uint32_t later(uint32_t a, uint32_t b)
{
    return a > b ? a : b;
}

static uint32_t node(struct writer *w)
{
    return writer_below(w, w->nodes);
}

/* Two parts of the cluster, cut at some place. */
static void halves(struct writer *w, const char *verb, const char *between)
{
    uint32_t cut = writer_below(w, w->nodes - 1);
    uint32_t a = writer_below(w, 2);

    if (a == 0)
        writer_put(w, "%s 0-%u %s %u-%u", verb, cut, between, cut + 1, w->nodes - 1);
    else
        writer_put(w, "%s %u-%u %s 0-%u", verb, cut + 1, w->nodes - 1, between, cut);
}

/* What is drawn is drawn before the call that puts it down: the order in which a
 * compiler comes to arguments is its own. */
static void network(struct writer *w)
{
    uint32_t b;

    switch (writer_below(w, 7)) {
    case 0:
        halves(w, "partition", "|");
        break;
    case 1:
        halves(w, "cut", "->");
        break;
    case 2:
        writer_put(w, "partition %u", node(w));
        break;
    case 3:
        b = node(w);
        writer_put(w, "cut %u -> %u", node(w), b);
        break;
    case 4:
        b = 1 + writer_below(w, 2000);
        writer_put(w, "slow %u by %ums", node(w), b);
        break;
    case 5:
        b = 1 + writer_below(w, 30);
        writer_put(w, "flaky %u by %u%%", node(w), b);
        break;
    default:
        b = 20 +
            writer_below(
                w, 50); /* what is on its way stays slow: no day is to end with minutes of it */
        writer_put(w, "clog %u by %uKB/s", node(w), b);
        break;
    }
}

static void machine(struct writer *w)
{
    uint32_t amount;
    bool less;

    switch (writer_below(w, 7)) {
    case 0:
        amount = 100 + writer_below(w, 8000);
        writer_put(w, "pause %u for %ums", node(w), amount);
        w->paused_ms = later(w->paused_ms, w->at_ms + amount);
        break;
    case 1:
        amount = 1 + writer_below(w, 3000);
        writer_put(w, "slow disk %u %ums", node(w), amount);
        break;
    case 2:
        writer_put(w, "stick disk %u", node(w));
        break;
    case 3:
        less = writer_below(w, 2) == 0;
        amount = writer_below(w, 60000);
        writer_put(w, "clock %u jumps %ums%s", node(w), amount, less ? " back" : "");
        break;
    case 4:
        less = writer_below(w, 2) == 0;
        amount = writer_below(w, 20000);
        writer_put(w, "clock %u runs %u ppm%s", node(w), amount, less ? " slow" : "");
        break;
    case 5:
        writer_put(w, "slow disk all %ums", 1 + writer_below(w, 500));
        break;
    default:
        writer_put(w, "fix disk %u", node(w));
        break;
    }
}

static void death(struct writer *w)
{
    uint32_t place;

    switch (writer_below(w, 9)) {
    case 0:
    case 1:
        writer_put(w, "kill %u", node(w));
        break;
    case 2:
        writer_put(w, "unplug %u", node(w));
        break;
    case 3:
        writer_put(w, "restart %u", node(w));
        break;
    case 4:
        place = writer_below(w, w->nodes / 3);
        writer_put(w, "%s %s %u", writer_below(w, 2) == 0 ? "kill" : "unplug",
                   place < 3 ? "host" : "zone", place % 3);
        break;
    case 5:
        writer_put(w, "move %u", node(w));
        break;
    case 6:
        writer_put(w, "kill 1 master");
        break;
    case 7:
        writer_put(w, "kill %u masters", 2 + writer_below(w, 3));
        break;
    default:
        writer_put(w, "unplug %u%% of masters", 10 + writer_below(w, 60));
        break;
    }
}

static void fault(struct writer *w)
{
    bool forced;

    writer_put(w, "at %ums ", w->at_ms);
    switch (writer_below(w, 10)) {
    case 0:
    case 1:
    case 2:
        network(w);
        break;
    case 3:
    case 4:
        machine(w);
        break;
    case 5:
        forced = writer_below(w, 2) == 0;
        writer_put(w, "try %u failover%s", node(w), forced ? " force" : "");
        break;
    case 6:
        writer_put(w, "heal network");
        break;
    case 7:
        writer_put(w, "break %u", node(w));
        break;
    default:
        death(w);
        break;
    }
    writer_put(w, "\n");
}

/* A few slots, or, rarely for the time it takes, all that were a master's at first. */
static void reshard(struct writer *w, uint32_t masters)
{
    uint32_t share = writer_below(w, 40), first = writer_below(w, HS_SLOTS - 20),
             n = 1 + writer_below(w, 20);
    uint32_t to = node(w), ms = writer_below(w, 20000);

    if (share == 0) {
        share = first % masters;
        first = share * HS_SLOTS / masters;
        n = (share + 1) * HS_SLOTS / masters - first;
    }
    writer_put(w, "at %ums reshard %u-%u to master of %u in %ums\n", w->at_ms, first, first + n - 1,
               to, ms);
}

/* In two of three days the dead stay dead for a while when all else is well, so that
 * their replicas have to take over; in one of them another master has just died. Where a slot
 * went to a master that is dead now, who has not heard of that names the old owner: then the
 * views are compared only when all are back. */
static uint32_t leave_dead(struct writer *w, uint32_t heal_ms, uint32_t timeout_ms, bool reshards)
{
    uint32_t kind = writer_below(w, 3);

    if (kind == 0)
        return heal_ms;
    if (kind == 1)
        writer_put(w, "at %ums kill 1 master\n", heal_ms);
    writer_put(w, "at %ums heal network; fix disk all\n", heal_ms);
    heal_ms = later(heal_ms, w->paused_ms) + REPLACED_MS + REPLACED_TIMEOUTS * timeout_ms;
    if (!reshards)
        writer_put(w, "at %ums expect replaced\n", heal_ms);
    return heal_ms;
}

/* Half of the days have the default node timeout, in which silence and a process that has
 * ended are far apart. It is no draw: the others stay what they were. */
static bool is_long(uint64_t seed)
{
    return (0x1b >> (seed / 2 % 8) & 1) != 0;
}

/* Half of the days have gossip from a frozen gossip cache, as large clusters. What smaller seeds
 * mean is kept. */
static bool is_frozen(uint64_t seed)
{
    return seed >= FROZEN_FROM && seed / 16 % 2 == 1;
}

/* Ends every scenario: heals all faults, and expects a healthy cluster. */
static void recover(struct writer *w, uint32_t heal_ms, uint32_t timeout_ms, bool reshards)
{
    heal_ms = leave_dead(w, heal_ms, timeout_ms, reshards);
    writer_put(w, "at %ums heal\n", heal_ms);
    w->at_ms = later(heal_ms, w->paused_ms) + AGREE_MS + AGREE_TIMEOUTS * timeout_ms;
    if (reshards) {
        writer_put(w, "at %ums fix slots; expect settled within %ums\n", w->at_ms, FIXED_MS);
        w->at_ms += FIXED_MS;
    }
    writer_put(w, "at %ums expect agree\nexpect ok\nexpect covered\n", w->at_ms);
    writer_put(w, "%sexpect sound\n", w->may_fail_falsely ? "" : "expect no false failures\n");
}

/* What only matters to a sparse mesh. A third of these scenarios have other software too. */
static void sparse_event(struct writer *w, uint32_t timeout_ms, bool is_mixed)
{
    static const char *const software[] = {"auto", "auto", "full", "redis"};
    uint32_t kind = writer_below(w, is_mixed ? 6 : 4), which = node(w),
             amount = 1 + writer_below(w, timeout_ms);

    w->may_fail_falsely = w->may_fail_falsely || (kind == 0 && is_mixed);
    if (kind == 0)
        writer_put(w, "at %ums starve all by %uus\n", w->at_ms, 2 * amount);
    else if (kind < 4)
        writer_put(w, "at %ums publish %u from 3 nodes\n", w->at_ms, kind);
    else
        writer_put(w, "at %ums restart %u as %s\n", w->at_ms, which, software[amount % 4]);
}

static void sparse_story(struct writer *w, uint64_t seed)
{
    static const uint32_t timeouts_ms[] = {1000, 2000, 5000, LONG_TIMEOUT_MS};
    bool is_mixed = seed % 3 == 0, reshards = seed % 8 == 0;

    w->at_ms = SPARSE_FIRST_S * 1000;
    w->nodes = SPARSE_NODES_MIN + writer_below(w, SPARSE_NODES_SPREAD);
    uint32_t masters = 3 + writer_below(w, w->nodes / 2 - 1),
             timeout_ms = timeouts_ms[writer_below(w, 4)];
    uint32_t faults_n = FAULTS_MIN + writer_below(w, FAULTS_SPREAD), full = writer_below(w, 50);
    writer_put(w, "nodes %u\nmasters %u\ntimeout %ums\nseed %llu\nmesh 4\ndigests 1\n", w->nodes,
               masters, timeout_ms, (unsigned long long)seed & INT64_MAX / 128);
    if (is_mixed)
        writer_put(w, "full %u%%\nredis %u%%\n", full, writer_below(w, 30));
    for (uint32_t k = 0; k < faults_n; k++) {
        w->at_ms += writer_below(w, 2 * SPARSE_DAY_S * 1000 / faults_n);
        if (reshards && (k == 0 || writer_below(w, 2) == 0))
            reshard(w, masters);
        if (writer_below(w, 2) == 0)
            sparse_event(w, timeout_ms, is_mixed);
        fault(w);
    }
    w->at_ms += writer_below(w, 20000);
    writer_put(w, "at %ums starve all by 0us\n", w->at_ms);
    recover(w, w->at_ms, timeout_ms, reshards);
    writer_put(w, "publish 2 from all; expect delivered to all within %ums\n", DELIVERED_MS);
}

void hs_sim_random_story(uint64_t seed, char *out, size_t n)
{
    static const uint32_t timeouts_ms[] = {500, 1000, 2000, 5000};
    const struct {
        uint64_t from;
        void (*write)(struct writer *w, uint64_t seed);
    } subjects[] = {{MAINTENANCE_FROM, random_maintenance_scenario},
                    {SEEDS_FROM, random_seeds_scenario},
                    {OPERATORS_FROM, random_operators_scenario},
                    {BOOTS_FROM, random_boots_scenario},
                    {SHORTAGE_FROM, random_shortage_scenario},
                    {UPGRADES_FROM, random_upgrades_scenario},
                    {TREE_FROM, random_tree_scenario},
                    {ANSWERS_FROM, random_answers_scenario},
                    {HOSTS_FROM, random_hosts_scenario},
                    {GRAY_FROM, random_gray_scenario},
                    {CHURN_FROM, random_churn_scenario},
                    {STREAMS_FROM, random_streams_scenario},
                    {BROADCAST_FROM, random_broadcast_scenario},
                    {LARGE_FROM, random_large_scenario},
                    {SPARSE_FROM, sparse_story}};
    struct writer w = {.text = hs_buffer_fixed(out, n), .at_ms = FIRST_S * 1000};
    uint32_t timeout_ms, faults_n, masters;
    bool reshards = seed >= RESHARDS_FROM;

    hs_prng_seed(&w.prng, ~seed);
    for (size_t k = 0; k < sizeof(subjects) / sizeof(subjects[0]); k++) {
        if (seed >= subjects[k].from) {
            subjects[k].write(&w, seed);
            return;
        }
    }
    w.nodes = NODES_MIN + writer_below(&w, NODES_SPREAD);
    masters = 3 + writer_below(&w, w.nodes / 2 - 1);
    timeout_ms = timeouts_ms[writer_below(&w, 4)];
    timeout_ms = is_long(seed) ? LONG_TIMEOUT_MS : timeout_ms;
    writer_put(&w, "nodes %u\nmasters %u\ntimeout %ums\nseed %llu\n", w.nodes, masters, timeout_ms,
               (unsigned long long)seed & INT64_MAX / 128);
    if (seed % 2 == 1)
        writer_put(&w, "digests 1\n"); /* what large clusters do, in one that takes no time */
    if (is_frozen(seed))
        writer_put(&w, "frozen 1\n");
    faults_n = FAULTS_MIN + writer_below(&w, FAULTS_SPREAD);
    for (uint32_t k = 0; k < faults_n; k++) {
        w.at_ms += writer_below(&w, 2 * DAY_S * 1000 / faults_n);
        if (reshards && (k == 0 || writer_below(&w, 2) == 0))
            reshard(&w, masters);
        fault(&w);
    }
    recover(&w, w.at_ms + writer_below(&w, 20000), timeout_ms, reshards);
}
