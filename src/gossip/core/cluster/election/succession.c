/* succession.c - keeps a won election won.
 *
 * A master takes the epoch for an import without a vote. That epoch covers all its slots, so it
 * would win the shard back from a successor. A master that knows of a possible successor therefore
 * takes no such epoch. FORCE, TAKEOVER and a failover do not ask the master first, so the successor
 * also treats its predecessor's claims as the shard's claims until the predecessor has stepped
 * down.
 */
#include "cluster/calls.h"

static bool is_predecessor(const struct hs_core *c, uint16_t ix)
{
    return c->succession.promoted_at != 0 && c->succession.predecessor == ix &&
           c->succession.predecessor_gen == c->hot[ix].gen;
}

static bool is_new_master(const struct hs_core *c)
{
    return c->now.mono.ms - c->succession.promoted_at < c->conf.node_timeout_ms;
}

/* Whether this node has just replaced `ix`, which has not stepped down yet. */
bool core_has_just_replaced(const struct hs_core *c, uint16_t ix)
{
    return is_predecessor(c, ix) && is_new_master(c);
}

/* This node has just taken over the slots of `old`. */
void core_succession_begin(struct hs_core *c, uint16_t old)
{
    c->succession = (struct succession){
        .promoted_at = c->now.mono.ms, .predecessor = old, .predecessor_gen = c->hot[old].gen};
    core_succession_defend(c, old, cold_of(c, old)->config_epoch);
}

/* Reads a node's role from its header or vote request, before the node table changes. */
void core_succession_read(struct hs_core *c, uint16_t ix, bool is_master, const uint8_t *slots)
{
    static const uint8_t none[HS_SLOTS_BYTES];
    bool was_our_replica = cold_of(c, ix)->master == SELF;

    if (!was_our_replica && !is_predecessor(c, ix))
        return;
    bool claims = is_master && memcmp(slots, none, sizeof(none)) != 0;

    if (was_our_replica && claims)
        c->succession.challenged_at = c->now.mono.ms;
    /* A predecessor without slots may be about to finish its shard's first import. */
    if (is_predecessor(c, ix) && !claims && (!is_master || !is_new_master(c)))
        c->succession.promoted_at = 0;
}

/* Another node requests votes, so that node is a replica. */
void core_succession_request(struct hs_core *c, uint16_t ix)
{
    if (cold_of(c, ix)->master == SELF)
        c->succession.challenged_at = c->now.mono.ms;
    if (is_predecessor(c, ix))
        c->succession.promoted_at = 0;
}

/* Raises this node's epoch above that of its predecessor's claim. An equal epoch cannot come from a
 * later election. A higher epoch can, but only after this node has been silent for a node timeout.
 */
void core_succession_defend(struct hs_core *c, uint16_t ix, uint64_t epoch)
{
    uint64_t own = cold_of(c, SELF)->config_epoch;

    if (!is_predecessor(c, ix) || epoch < own || core_may_have_successor(c) ||
        (epoch > own && !is_new_master(c)))
        return;
    c->current_epoch++; /* Redis answers an equal epoch with the next epoch */
    core_epoch_bump(c);
    core_announce(c, true);
}

/* Takes the slots that the predecessor imported too late for this node to inherit them. */
void core_succession_adopt(struct hs_core *c, uint16_t ix)
{
    if (!is_predecessor(c, ix) || cold_of(c, ix)->slots_n == 0 ||
        cold_of(c, ix)->config_epoch >= cold_of(c, SELF)->config_epoch)
        return;
    core_handover_inherit(c, ix);
    core_want_sync(c);
    core_announce(c, true);
}
