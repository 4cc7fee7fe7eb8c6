/* differential.c - runs a scenario again with a full mesh, and compares the outcomes.
 *
 * The full mesh is the reference. The sparse mesh must replace every master that the reference
 * replaces, and must end with every slot in the same shard. The replies of the last `expect alike`
 * must also be the same.
 */
#include "sim_int.h"

/* Whether this master was replaced, and then stayed in trouble for as long as the sparse mesh may
 * need in addition: a refuted suspicion costs it one more node timeout, and a stall two. */
static bool had_to_be_replaced(const struct hs_sim *s, uint32_t i)
{
    const struct node *n = &s->nodes[i];
    int64_t trouble_until = n->sick > 0 ? s->now : n->well_at;

    return n->replaced_at != 0 &&
           trouble_until - n->replaced_at > 3 * (int64_t)s->opts.node_timeout_ms * MS;
}

/* The shard of the running node that claims each slot; 0 for none. */
static void find_shards(struct hs_sim *s, uint32_t *shards)
{
    for (uint32_t i = 0; i < s->n; i++) {
        const struct hs_topo *t = s->nodes[i].running ? view_of(s, i) : NULL;
        if (t == NULL || t->nodes[0].slots_n == 0)
            continue;
        uint32_t shard = races_shard(s, &t->nodes[0]);
        for (uint32_t slot = 0; slot < HS_SLOTS; slot++)
            shards[slot] = t->owner[slot] == 0 ? shard : shards[slot];
    }
}

static void compare(struct hs_sim *s, struct hs_sim *full)
{
    uint32_t *shards = must(hs_alloc(2 * sizeof(*shards) * HS_SLOTS));

    for (uint32_t i = 0; i < s->n; i++)
        if (had_to_be_replaced(full, i) && s->nodes[i].replaced_at == 0)
            violation(s, i, "is replaced only in a full mesh");
    find_shards(s, shards);
    find_shards(full, shards + HS_SLOTS);
    for (uint32_t slot = 0; slot < HS_SLOTS; slot++)
        if (shards[HS_SLOTS + slot] != 0 && shards[slot] != shards[HS_SLOTS + slot])
            violation(s, HS_NIL, "slot %u ends in the shard of node %u only in a full mesh", slot,
                      shards[HS_SLOTS + slot] - 1);
    hs_free(shards);
    if (s->replies != NULL && full->replies != NULL)
        replies_compare(s, full);
}

bool hs_sim_compare(struct hs_sim *s, const char *story)
{
    struct hs_sim_opts opts = s->opts;

    if (s->failed || !opts.is_differential)
        return !s->failed;
    opts.full_percent = 100 - opts.redis_percent;
    opts.trace = opts.notes = NULL;
    struct hs_sim *full = hs_sim_create(&opts);

    HS_ASSERT(full != NULL);
    if (hs_sim_story(full, story) && hs_sim_run(full)) {
        compare(s, full);
    } else {
        s->failed = true;
        snprintf(s->error, sizeof(s->error), "with a full mesh, %.400s", full->error);
    }
    hs_sim_destroy(full);
    return !s->failed;
}
