/* random_gaps.c - a randomized scenario in which a small fleet's publishers are lost.
 *
 * Planned changes come first, and must raise no alarm. Then publishers crash behind partitions, are
 * reverted and are cloned. Each fault is judged before the next, whose reports would excuse it.
 */
#include "random.h"

enum {
    FORMED_MS = 10000,
    REAP_MS = 30000,
    SAVED_MS = 50,      /* a first message is unknown to the disk before then */
    SETTLED_MS = 16000, /* a member is back, and has heard all news */
    MERGED_MS = 45000,  /* two sides that have reaped each other have met again */
};

static void pass(struct writer *w, uint32_t min_ms, uint32_t spread_ms)
{
    w->at_ms += min_ms + writer_below(w, spread_ms);
    writer_put(w, "at %ums ", w->at_ms);
}

static void publish(struct writer *w, uint32_t member)
{
    writer_put(w, "publish %u from %u\n", 1 + writer_below(w, 20), member);
}

/* The last member has never published, so even its crash is no loss. */
static void put_planned(struct writer *w)
{
    uint32_t last = w->nodes - 1;

    writer_put(w, "at %ums publish 1 from 0-%u\n", w->at_ms, writer_below(w, last));
    for (uint32_t left = writer_below(w, 5); left > 0; left--) {
        uint32_t member = writer_below(w, last), kind = writer_below(w, 4);
        pass(w, 500, 1000);
        publish(w, member);
        pass(w, 0, 100);
        if (kind < 2) {
            writer_put(w, "upgrade %u for %ums\n", member, 1 + writer_below(w, 1500));
        } else {
            writer_put(w, "%s %u\n", kind == 2 ? "leave" : "kill", kind == 2 ? member : last);
            pass(w, 1000, 4000);
            writer_put(w, "heal\n");
        }
        w->at_ms += 3000;
    }
    pass(w, 5000, 1);
    writer_put(w, "expect no alarms\n");
}

static void put_crash(struct writer *w, uint32_t member)
{
    if (writer_below(w, 4) > 0)
        writer_put(w, "partition %u\n", member);
    publish(w, member);
    pass(w, SAVED_MS, writer_below(w, 2) == 0 ? 500 : 15000);
    publish(w, member);
    pass(w, 0, 3);
    writer_put(w, "%s %u\n", writer_below(w, 2) == 0 ? "kill" : "unplug", member);
    pass(w, 1, writer_below(w, 2) == 0 ? 500 : 15000);
    writer_put(w, "heal\n");
}

static void put_partition(struct writer *w, uint32_t member)
{
    writer_put(w, "partition %u-%u\n", member, member + writer_below(w, w->nodes - member - 1));
    for (uint32_t k = 0; k < 2; k++) {
        pass(w, 1, 2 * REAP_MS);
        publish(w, writer_below(w, w->nodes));
    }
    pass(w, 1, 2 * REAP_MS);
    writer_put(w, "heal\n");
    w->at_ms += MERGED_MS;
}

/* The last host becomes the clone, which may have the original's address for a moment. */
static void put_snapshot(struct writer *w, uint32_t member, bool forks)
{
    uint32_t host = forks ? w->nodes - 1 : member;

    writer_put(w, "snapshot %u\n", member);
    for (uint32_t left = writer_below(w, 3); left > 0; left--) {
        pass(w, 1, 2000);
        publish(w, member);
    }
    pass(w, 500, 5000);
    if (forks)
        writer_put(w, "fork %u to %u\n", member, host);
    else
        writer_put(w, "revert %u\n", member);
    for (uint32_t left = writer_below(w, 4); left > 0; left--) {
        publish(w, writer_below(w, 2) == 0 ? member : host);
        pass(w, 0, 2000);
    }
    publish(w, host);
}

void random_gaps_scenario(struct writer *w, uint64_t seed)
{
    w->nodes = 3 + writer_below(w, seed % 8 == 0 ? 24 : 8);
    w->at_ms = FORMED_MS;
    writer_put(w, "nodes %u\nfleet %ums\ntimeout 3s\nseed %llu\nzones %u\n", w->nodes, REAP_MS,
               (unsigned long long)seed & INT64_MAX / 128, (uint32_t)(1 + seed % 3));
    put_planned(w);
    for (uint32_t left = 1 + writer_below(w, 3); left > 0; left--) {
        uint32_t member = writer_below(w, w->nodes - 1), kind = writer_below(w, 6);
        if (kind < 3)
            put_crash(w, member);
        else if (kind == 3)
            put_partition(w, member);
        else
            put_snapshot(w, member, kind == 5 && left == 1);
        pass(w, SETTLED_MS, 1);
        writer_put(w, "expect informed to all\nexpect no cut-offs\n");
    }
    writer_put(w, "expect listed within 60s\n");
}
