/* epochs.c - takes a new config epoch without a vote: after a collision, or by an explicit bump. */
#include "cluster/calls.h"

static void new_epoch(struct hs_core *c)
{
    edit_cold(c, SELF)->config_epoch = ++c->current_epoch;
    core_want_sync(c);
}

/* A master that this node has replaced counts too, as it may have become a replica unnoticed. */
static bool has_shard_peer(const struct hs_core *c)
{
    bool has_peer = cold_of(c, SELF)->replicas_n > 0;

    for (uint32_t k = 0; k < c->members.n && !has_peer; k++)
        has_peer = c->members.nodes[k] != SELF && core_same_shard(c, c->members.nodes[k], SELF);
    return has_peer;
}

/* Resolves equal config epochs, which cannot decide slot conflicts: the master with the smaller ID
 * takes a new epoch. A watch-only node does not, because it has no slots and could invalidate a
 * running election. Returns false if the collision must wait so as not to undo a failover. */
bool core_epoch_collision(struct hs_core *c, uint16_t sender, uint64_t epoch)
{
    if (epoch != cold_of(c, SELF)->config_epoch ||
        (c->conf.watch_only && cold_of(c, SELF)->slots_n == 0) ||
        memcmp(c->hot[SELF].id.hex, c->hot[sender].id.hex, HS_ID_LEN) > 0)
        return true;
    if (is_voter(c, SELF) &&
        (core_may_have_successor(c) || (core_is_starting(c) && has_shard_peer(c))))
        return false;
    /* In a sparse mesh all masters collide at once, and would all take the same next epoch. */
    if (c->mesh.is_sparse)
        c->current_epoch += hs_prng_below(&c->prng, 4 * c->members.n);
    new_epoch(c);
    COUNT(c, collisions);
    core_note(c, HS_NOTE_EPOCH_COLLISION, HS_NIL, sender, (int64_t)c->current_epoch);
    /* Peers rank this node's slot claim by this epoch. Masters without slots stay quiet, because a
     * cluster that forms without distinct epochs has hundreds of collisions. */
    if (cold_of(c, SELF)->slots_n > 0)
        core_announce(c, false);
    return true;
}

static uint64_t largest_epoch(const struct hs_core *c)
{
    uint64_t max = c->current_epoch;

    for (uint16_t i = 0; i < c->nodes_hi; i++)
        if (is_used(c, i) && cold_of(c, i)->config_epoch > max)
            max = cold_of(c, i)->config_epoch;
    return max;
}

/* Takes a new config epoch unless this node has the highest. Returns whether the epoch changed. */
bool core_epoch_bump(struct hs_core *c)
{
    if (cold_of(c, SELF)->config_epoch != 0 && cold_of(c, SELF)->config_epoch == largest_epoch(c))
        return false;
    new_epoch(c);
    core_note(c, HS_NOTE_EPOCH_BUMPED, HS_NIL, HS_NIL, (int64_t)c->current_epoch);
    return true;
}
