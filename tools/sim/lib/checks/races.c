/* races.c - recognises slot moves that raced with a new config epoch.
 *
 * The Redis Cluster protocol takes no vote on a slot move. A node that takes a new epoch without
 * knowing of a move, in a failover or an epoch collision, can therefore undo the move or leave the
 * slot in dispute (docs/reference/limitations.md). This file marks the slots that such a race
 * touched. A failed expectation counts as that limit only if the run had a fault or a manual
 * failover, and every wrong slot is marked and still has an owner.
 */
#include "sim_int.h"

uint32_t races_shard(const struct hs_sim *s, const struct hs_topo_node *n)
{
    uint32_t i = 0;
    while (i < s->n && memcmp(s->nodes[i].shard_id, n->shard_id, HS_ID_LEN) != 0)
        i++;
    return i + 1;
}

static uint32_t owner_shard(const struct hs_sim *s, const struct hs_topo *t, uint32_t slot)
{
    return t->owner[slot] == HS_TOPO_NONE ? 0 : races_shard(s, &t->nodes[t->owner[slot]]);
}

/* The shard to which the operator last tried to move a slot, or 0. */
static uint32_t last_target(const struct given *g)
{
    return g->perhaps != 0 ? g->perhaps : g->to;
}

void races_election_won(struct hs_sim *s, uint32_t winner)
{
    if (s->mover.token == 0)
        return;
    uint32_t shard = races_shard(s, &view_of(s, winner)->nodes[0]);
    for (uint32_t i = 0; i < s->n; i++) {
        const struct hs_topo *t = s->nodes[i].running ? view_of(s, i) : NULL;
        for (uint32_t slot = 0; t != NULL && slot < HS_SLOTS; slot++) {
            struct given *g = &s->given[slot];
            uint32_t to = last_target(g);
            uint32_t seen = to == 0 ? 0 : owner_shard(s, t, slot);
            if (seen != to && (shard == to || shard == seen))
                g->has_raced = true;
        }
    }
}

void races_epoch_taken(struct hs_sim *s, uint32_t node)
{
    if (s->mover.token == 0)
        return;
    const struct hs_topo *t = view_of(s, node);
    uint32_t shard = races_shard(s, &t->nodes[0]);
    for (uint32_t slot = 0; slot < HS_SLOTS; slot++)
        if (t->owner[slot] == 0 && last_target(&s->given[slot]) != 0)
            s->given[slot].has_raced |= last_target(&s->given[slot]) != shard;
}

/* Whether another master of this node's shard serves slots. */
static bool is_replaced(struct hs_sim *s, uint32_t node)
{
    uint32_t shard = races_shard(s, &view_of(s, node)->nodes[0]);
    for (uint32_t i = 0; i < s->n; i++) {
        const struct hs_topo_node *n = s->nodes[i].running ? &view_of(s, i)->nodes[0] : NULL;
        if (i != node && n != NULL && n->slots_n > 0 && races_shard(s, n) == shard)
            return true;
    }
    return false;
}

/* The target takes a new epoch. That epoch cannot beat an epoch that the target has not heard of,
 * and it applies to all slots that a replaced target still claims. */
void races_slot_given(struct hs_sim *s, uint32_t slot, uint32_t source, uint32_t target)
{
    if (s->nodes[source].running) {
        uint64_t source_epoch = view_of(s, source)->nodes[0].config_epoch;
        bool is_unknown = source_epoch > view_of(s, target)->current_epoch;
        s->given[slot].has_raced |= is_unknown || is_replaced(s, source);
    }
    if (!is_replaced(s, target))
        return;
    const struct hs_topo *t = view_of(s, target);
    for (uint32_t k = 0; k < HS_SLOTS; k++)
        s->given[k].has_raced |= k == slot || t->owner[k] == 0;
}

/* A node has accepted ADDSLOTS, which ends an earlier assignment of these slots. */
void races_slots_added(struct hs_sim *s, uint32_t node, const struct hs_slot_range *range)
{
    uint32_t shard = races_shard(s, &view_of(s, node)->nodes[0]);

    for (uint32_t slot = range->first; slot <= range->last; slot++)
        if (s->given[slot].to != 0)
            s->given[slot] = (struct given){.to = shard};
}

/* The first slot that no node claims. HS_NIL if there is none, or if a dead node may own it. */
uint32_t races_lost_slot(struct hs_sim *s)
{
    uint8_t claimed[HS_SLOTS_BYTES] = {0};

    for (uint32_t i = 0; i < s->n; i++) {
        if (!s->nodes[i].running)
            return HS_NIL;
        const struct hs_topo *t = view_of(s, i);
        for (uint32_t slot = 0; t->nodes[0].slots_n > 0 && slot < HS_SLOTS; slot++)
            if (t->owner[slot] == 0)
                hs_slot_set(claimed, slot);
    }
    for (uint32_t slot = 0; slot < HS_SLOTS; slot++)
        if (!hs_slot_test(claimed, slot))
            return slot;
    return HS_NIL;
}

/* The rates are those of docs/reference/limitations.md. The margin for chance is one run and
 * three standard deviations. */
bool hs_sim_limit_is_rare(enum hs_sim_limit limit, uint64_t hits_n, uint64_t runs_n)
{
    double expected = (double)runs_n * (limit == HS_SIM_MOVE_RACED ? 0.004 : 0.0001);
    double excess = (double)hits_n - 1 - expected;

    return excess <= 0 || excess * excess <= 9 * expected;
}

/* Marks the slots that a running node sees with an owner that is not the expected owner. */
static void find_wrong(struct hs_sim *s, uint32_t *owners, bool *wrong)
{
    bool is_first = true;
    for (uint32_t i = 0; i < s->n; i++) {
        const struct hs_topo *t = s->nodes[i].running ? view_of(s, i) : NULL;
        for (uint32_t slot = 0; t != NULL && slot < HS_SLOTS; slot++) {
            uint16_t owner = t->owner[slot];
            uint32_t node = owner == HS_TOPO_NONE ? HS_NIL : ids_find(s, &t->nodes[owner].id);
            if (is_first)
                owners[slot] = node;
            wrong[slot] |= node != owners[slot] || node == HS_NIL ||
                           !moves_may_own(&s->given[slot], owner_shard(s, t, slot));
        }
        is_first &= t == NULL;
    }
}

bool races_explain(struct hs_sim *s)
{
    uint32_t wrong_n = 0, raced_n = 0;
    if (s->mover.token == 0 || !s->had_faults || races_lost_slot(s) != HS_NIL)
        return false;
    struct {
        uint32_t owners[HS_SLOTS];
        bool wrong[HS_SLOTS];
    } *found = must(hs_alloc(sizeof(*found)));
    find_wrong(s, found->owners, found->wrong);
    for (uint32_t slot = 0; slot < HS_SLOTS; slot++) {
        wrong_n += found->wrong[slot];
        raced_n += found->wrong[slot] && s->given[slot].has_raced;
    }
    hs_free(found);
    return wrong_n > 0 && raced_n == wrong_n;
}
