/* outcome.c - compares the target's final view of the cluster with what the peers did. */
#include "bench.h"

/* Only the main thread counts BAD_END, so the first worker's counter still has one writer. */
static void expect(struct bench *b, const char *what, uint64_t is, uint64_t expected)
{
    if (is != expected) {
        fault(&b->workers[0], BAD_END, "%s: %llu, expected %llu", what, (unsigned long long)is,
              (unsigned long long)expected);
    }
}

static void expect_info(struct bench *b, const char *info, const char *name, uint64_t expected)
{
    expect(b, name, (uint64_t)info_number(info, name), expected);
}

static void check_crashed(struct bench *b, struct result *r)
{
    int64_t last = atomic_load(&b->last_fail_ns);
    bool has_majority = b->o->mode == MODE_STORM && !b->o->silent;
    struct members m;

    (void)target_members(&b->target, &m);
    r->killed_n = b->world.killed_n;
    r->told_n = count_sum(b, N_FAILS);
    r->last_fail_s = last == 0 ? 0 : (double)(last - atomic_load(&b->killed_at_ns)) / 1e9;
    r->failed_n = m.failed_n;
    r->suspected_n = m.suspected_n;
    expect(b, "nodes marked FAIL", r->failed_n, has_majority ? r->killed_n : 0);
    expect(b, "nodes suspected", r->suspected_n, has_majority ? 0 : r->killed_n);
}

void outcome_check(struct bench *b, struct result *r)
{
    if (b->world.killed_n > 0)
        check_crashed(b, r);
    const char *info = TARGET_CALL(&b->target, "CLUSTER", "INFO");
    if (info == NULL) {
        fault(&b->workers[0], BAD_END, "the final CLUSTER INFO failed: %s", b->target.error);
        return;
    }
    expect_info(b, info, "cluster_known_nodes", (uint64_t)b->o->peers + 1);
    expect_info(b, info, "cluster_slots_assigned", HS_SLOTS);
    if (b->world.killed_n == 0)
        expect_info(b, info, "cluster_slots_ok", HS_SLOTS);
}
