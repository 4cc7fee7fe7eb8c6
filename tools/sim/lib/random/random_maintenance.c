/* random_maintenance.c - a randomized scenario in which several operators work at once.
 *
 * Slots move while a shard changes its master, replicas restart, and a replica is removed and met
 * again. The timing aims at the races. Master m has the replicas m + masters and m + 2 * masters.
 * Only the last shard loses a replica, and no slot moves to or from that shard. In some scenarios,
 * the target's shard has no slots yet, or the source's shard gives its last slots away.
 */
#include "random.h"

enum {
    FIRST_MS = 15000, /* by then the cluster has formed */
    DRAIN_MS = 9000,
    BAN_MS = 60000,
    NEWS_MS = 3000,       /* for news that needs no timeout */
    SWITCHOVER_MS = 5000, /* the time limit of CLUSTER FAILOVER */
    SLOTS_MAX = 30,
};

enum subject { SOME_SLOTS, FIRST_SLOTS, LAST_SLOTS };

struct work {
    enum subject subject;
    uint32_t masters, timeout_ms;
    uint32_t source, target;
    uint32_t span_ms; /* roughly how long the slots move */
    uint32_t ends_ms; /* by then all work has taken effect */
};

static uint32_t during_reshard(struct writer *w, const struct work *k)
{
    return w->at_ms + writer_below(w, k->span_ms);
}

static void lasts_until(struct work *k, uint32_t ms)
{
    k->ends_ms = ms > k->ends_ms ? ms : k->ends_ms;
}

/* Hands a master's slots to the last master, except for `kept_n` slots after its first one. */
static void drain(struct writer *w, const struct work *k, uint32_t master, uint32_t kept_n)
{
    uint32_t first = master * HS_SLOTS / k->masters,
             last = (master + 1) * HS_SLOTS / k->masters - 1;
    uint32_t heir = k->masters - 1;

    writer_put(w, "at %ums try all delslots %u-%u; try all delslots %u-%u\n", DRAIN_MS, first,
               first, first + 1 + kept_n, last);
    writer_put(w, "command %u addslots %u-%u; command %u addslots %u-%u\n", heir, first, first,
               heir, first + 1 + kept_n, last);
}

/* The target takes a new epoch for a slot only if another master has a higher epoch. */
static void reshard(struct writer *w, struct work *k)
{
    uint32_t first = k->source * HS_SLOTS / k->masters + 1, n = 1 + writer_below(w, SLOTS_MAX);
    uint32_t keys_ms = writer_below(w, 2) == 0 ? 0 : writer_below(w, 1000);

    if (k->subject == FIRST_SLOTS)
        drain(w, k, k->target, 0);
    if (k->subject == LAST_SLOTS) {
        n = 1 + n % 2;
        drain(w, k, k->source, n);
    }
    k->span_ms = keys_ms + n * (k->masters + 10);
    writer_put(w, "at %ums command %u bumpepoch\n", w->at_ms - NEWS_MS, k->source);
    writer_put(w, "at %ums reshard %u-%u to %u in %ums\n", w->at_ms, first, first + n - 1,
               k->target, keys_ms);
}

/* Half of the commands come just before the first slot's new epoch. */
static void switchover(struct writer *w, struct work *k, uint32_t master)
{
    static const char *const kinds[] = {"", " force", " takeover"};
    const char *kind = kinds[writer_below(w, 3)];
    uint32_t at_ms =
        writer_below(w, 2) == 0 ? during_reshard(w, k) : w->at_ms - 20 + writer_below(w, 60);

    lasts_until(k, at_ms + SWITCHOVER_MS);
    if (k->subject ==
        LAST_SLOTS) { /* the replica follows the target, before or after its command */
        writer_put(w, "at %ums try %u failover%s\n", at_ms, master + k->masters, kind);
        return;
    }
    writer_put(w, "at %ums command %u failover%s\n", at_ms, master + k->masters, kind);
    writer_put(w, "expect master %u within %ums\n", master + k->masters, SWITCHOVER_MS);
}

/* The target is away for long enough to be replaced, and then returns. */
static void failover(struct writer *w, struct work *k)
{
    uint32_t at_ms = during_reshard(w, k), away_ms = 5000 + 3 * k->timeout_ms;

    if (writer_below(w, 2) == 0)
        writer_put(w, "at %ums pause %u for %ums\n", at_ms, k->target, away_ms);
    else
        writer_put(w, "at %ums kill %u\nat %ums restart %u\n", at_ms, k->target, at_ms + away_ms,
                   k->target);
    lasts_until(k, at_ms + away_ms + 2 * k->timeout_ms);
}

static void restarts(struct writer *w, const struct work *k)
{
    for (uint32_t left = writer_below(w, 4); left > 0; left--) {
        uint32_t node = 2 * k->masters + writer_below(w, k->masters - 1);
        writer_put(w, "at %ums restart %u\n", during_reshard(w, k), node);
    }
}

/* A replica is forgotten, and met again during its ban, from either side. The member that it met
 * may then restart, or the FORGET may be repeated. */
static void readded_replica(struct writer *w, struct work *k)
{
    uint32_t node = w->nodes - 1, member = 2 * k->masters + writer_below(w, k->masters - 1);
    uint32_t at_ms = w->at_ms - writer_below(w, NEWS_MS), upset = writer_below(w, 3);
    bool is_sender = writer_below(w, 2) == 0;

    writer_put(w, "at %ums try all forget %u; command %u reset\n", at_ms, node, node);
    at_ms = w->at_ms + k->span_ms + 1000 + writer_below(w, 5000);
    writer_put(w, "at %ums command %u meet %u\n", at_ms, is_sender ? node : member,
               is_sender ? member : node);
    at_ms += 1000 + writer_below(w, writer_below(w, 2) == 0 ? NEWS_MS : BAN_MS / 2);
    if (upset == 0)
        writer_put(w, "at %ums restart %u\n", at_ms, member);
    else if (upset == 1)
        writer_put(w, "at %ums try all forget %u\n", at_ms, node);
    lasts_until(k, at_ms + BAN_MS + 30000);
}

static void expect_one_master(struct writer *w, const struct work *k, uint32_t m)
{
    writer_put(w, "expect one master of %u,%u,%u\n", m, m + k->masters, m + 2 * k->masters);
}

void random_maintenance_scenario(struct writer *w, uint64_t seed)
{
    static const uint32_t timeouts_ms[] = {2000, 5000, 15000};
    uint32_t size = writer_below(w, 32), kind = writer_below(w, 8);
    struct work k = {.masters = size == 0 ? 22 : 5};

    k.masters += writer_below(w, 5);
    k.timeout_ms = timeouts_ms[writer_below(w, 3)];
    k.source = writer_below(w, k.masters - 1);
    k.target = (k.source + 1 + writer_below(w, k.masters - 2)) % (k.masters - 1);
    w->nodes = 3 * k.masters;
    w->at_ms = FIRST_MS + writer_below(w, 1000);
    writer_put(w, "nodes %u\nmasters %u\ntimeout %ums\nseed %llu\n%s", w->nodes, k.masters,
               k.timeout_ms, (unsigned long long)seed & INT64_MAX / 128,
               size % 2 == 1 ? "mesh 4\n" : "");
    k.subject = kind == 3 ? FIRST_SLOTS : kind == 4 ? LAST_SLOTS : SOME_SLOTS;
    reshard(w, &k);
    if (kind == 0)
        failover(w, &k);
    else
        switchover(w, &k, kind == 1 || kind == 4 ? k.source : k.target);
    if (kind == 2)
        switchover(w, &k, k.masters - 1);
    restarts(w, &k);
    if (writer_below(w, 2) == 0)
        readded_replica(w, &k);
    writer_put(w, "at %ums fix slots; expect settled within %ums\n", k.ends_ms + NEWS_MS, NEWS_MS);
    writer_put(w, "at %ums expect knows all %u\n", k.ends_ms + 2 * NEWS_MS, w->nodes);
    if (k.subject != LAST_SLOTS) {
        expect_one_master(w, &k, k.source);
        expect_one_master(w, &k, k.target);
    }
    writer_put(w, "expect agree\nexpect ok\nexpect covered\nexpect no false failures\n");
}
