/* handover.c - keeps an imported slot until its source has released the slot.
 *
 * The importing master takes an epoch above all epochs that it knows. Over the sparse mesh, news of
 * the source's latest epoch can take seconds, and the source's late claim would take the slot back.
 * The importer therefore pings the source on a direct link, and keeps its own epoch above the
 * source's epoch until a reply shows that the source no longer claims the slot. Every earlier claim
 * of the source then loses on every node, whenever it arrives. A direct member is pinged anyway.
 * The source's replicas must release the slot too, because a promoted replica claims what it knows.
 *
 * A late claim can also come from an earlier owner, or reach the importer after a restart, or reach
 * a replica that succeeds the importer. A shard's nodes therefore believe another shard's claim on
 * their slot only if a direct reply repeats the claim.
 */
#include "cluster/calls.h"

/* Limits the epoch bumps of two masters that were each told to import a slot from the other. */
enum { OUTBIDS_MAX = 16 };

static const uint8_t NO_SLOTS[HS_SLOTS_BYTES];

static bool is_asked(const struct hs_core *c, uint16_t ix)
{
    return is_overlay(c, ix) && c->mesh.entries[ix].is_source;
}

/* Links to the source of an import, and asks for its header. */
void core_handover_ask(struct hs_core *c, uint16_t source)
{
    if (!is_overlay(c, source))
        return;
    c->mesh.entries[source].is_source = true;
    c->mesh.is_review_due = true;
    if (cold_of(c, source)->link_state == LINK_UP && core_can_ping(c))
        core_ping_short(c, source); /* a new link starts with a PING anyway */
}

/* A record that may be outdated would take a slot or end an import, so its author must confirm the
 * record. */
void core_handover_verify(struct hs_core *c, uint16_t author)
{
    if (!is_asked(c, author))
        core_handover_ask(c, author);
}

/* A replica that has just been promoted is still in its former master's shard. */
static bool may_succeed(const struct hs_core *c, uint16_t ix, uint16_t master)
{
    return is_used(c, ix) && !has_flag(c, ix, HS_NODE_FAIL) &&
           (cold_of(c, ix)->master == master || core_same_shard(c, ix, master));
}

/* This node has just finished the import of `slot`. */
void core_handover_begin(struct hs_core *c, uint32_t slot, uint16_t source)
{
    HS_ASSERT(c->slots.owner[slot] == SELF);
    hs_slot_set(c->slots.unreleased, slot);
    c->slots.has_unreleased = true;
    c->mesh.outbids_n = 0;
    c->mesh.own_at = 0; /* publish now, so the replicas have the claim if this node crashes */
    for (uint16_t i = 1; i < c->nodes_hi; i++) {
        bool may_claim = i == source || may_succeed(c, i, source);
        if (may_claim)
            edit_past(c, i)->awaits_release = true;
        if (may_claim || is_asked(c, i)) /* replies in flight predate the import */
            core_handover_ask(c, i);
    }
}

/* Raises the local config epoch above the source's. False if this node must give up the slot. */
static bool outbid(struct hs_core *c, uint16_t source)
{
    if (cold_of(c, source)->config_epoch <= cold_of(c, SELF)->config_epoch ||
        core_is_switching_over(c))
        return true;
    if (is_overlay(c, source) && core_may_be_replaced(c))
        return true; /* the record may predate a partition, so the slot stays without a new epoch */
    if (!is_voter(c, SELF) || core_may_be_replaced(c) || c->mesh.outbids_n == OUTBIDS_MAX) {
        COUNT(c, mesh_outbids_refused);
        return false;
    }
    c->mesh.outbids_n++;
    core_epoch_bump(c);
    core_announce(c, false);
    return true;
}

/* Whether this node claims the slot, or would claim it after a promotion. */
static bool is_ours(const struct hs_core *c, uint32_t slot)
{
    uint16_t owner = c->slots.owner[slot];

    return owner == SELF || (owner != NIL16 && owner == cold_of(c, SELF)->master &&
                             !hs_slot_test(c->slots.abandoned, slot));
}

/* Whether this node awaits a release from the claimer, or from a master that it has replaced. */
static bool is_source_shard(const struct hs_core *c, uint16_t claimer)
{
    for (uint16_t i = 1; i < c->nodes_hi; i++)
        if (is_used(c, i) && past_of(c, i)->awaits_release &&
            (i == claimer || core_same_shard(c, i, claimer)))
            return true;
    return false;
}

/* Whether this node's shard keeps `slot` against a claim with a higher epoch. A slot that is being
 * moved to the claimer is not kept, and neither is a slot that a failover may have taken. */
bool core_handover_keeps(struct hs_core *c, uint32_t slot, uint16_t claimer)
{
    if (!is_ours(c, slot) || c->slots.migrating[slot] == claimer + 1)
        return false;
    if (hs_slot_test(c->slots.unreleased, slot) && is_source_shard(c, claimer))
        return outbid(c, claimer);
    if (!is_overlay(c, claimer) || hs_slot_test(c->slots.conceded, slot) ||
        core_same_shard(c, claimer, SELF) || has_flag(c, claimer, HS_NODE_PFAIL | HS_NODE_FAIL) ||
        core_is_cut_off(c))
        return false;
    core_handover_verify(c, claimer);
    return true;
}

/* Takes the slots of the master that this node replaces, except those that the master has released.
 * Their migration target's claim is still in flight, and this node's new epoch would override
 * it. */
void core_handover_inherit(struct hs_core *c, uint16_t old)
{
    if (is_overlay(c, old)) {
        for (uint32_t slot = 0; slot < HS_SLOTS; slot++)
            if (c->slots.owner[slot] == old && hs_slot_test(c->slots.abandoned, slot))
                core_slot_set(c, slot, NIL16);
        /* Reapply the old master's record: if its epoch is higher, it takes the slots back. */
        c->mesh.entries[old].is_unsettled = c->mesh.is_review_due = true;
    }
    core_slots_move(c, old, SELF);
}

/* Marks this shard's slots in `claimed` as given up. The next mesh scan reassigns them. */
static void concede(struct hs_core *c, const uint8_t *claimed)
{
    for (uint32_t slot = 0; slot < HS_SLOTS; slot++)
        if (is_ours(c, slot) && hs_slot_test(claimed, slot))
            hs_slot_set(c->slots.conceded, slot);
}

/* Returns whether the source's claim has none of the imported slots any more. */
static bool take_release(struct hs_core *c, uint16_t source, const uint8_t *claimed)
{
    for (uint32_t s = 0; s < HS_SLOTS; s += 64)
        if ((core_slots_word(claimed, s) & core_slots_word(c->slots.unreleased, s)) != 0)
            return false;
    edit_past(c, source)->awaits_release = false;
    for (uint16_t i = 1; i < c->nodes_hi; i++)
        if (is_used(c, i) && past_of(c, i)->awaits_release)
            return true;
    c->slots.has_unreleased = false;
    memset(c->slots.unreleased, 0, sizeof(c->slots.unreleased));
    return true;
}

/* A node of the source's shard has become our replica, so its later claims are a successor's. */
void core_handover_followed(struct hs_core *c, uint16_t ix)
{
    if (past_of(c, ix)->awaits_release)
        take_release(c, ix, NO_SLOTS);
}

/* Handles a PONG on the outbound link. Returns whether it answers the last PING, and so is newer
 * than the import, and comes from a mesh member that was asked about its slots. */
bool core_handover_answered(struct hs_core *c, uint16_t ix, const struct message *m)
{
    bool awaits_release = c->slots.has_unreleased && past_of(c, ix)->awaits_release;
    /* A source that has lost its last slot follows this node, and then lists this node's slots. */
    bool follows_us = memcmp(m->slaveof, c->hot[SELF].id.hex, HS_ID_LEN) == 0;
    const uint8_t *claimed = follows_us ? NO_SLOTS : m->slots;

    if (c->links[cold_of(c, ix)->outbound.ix].pings_n > 0)
        return false;
    if (awaits_release && is_asked(c, ix))
        outbid(c, ix);
    bool is_released = !awaits_release || take_release(c, ix, claimed);

    if (!is_asked(c, ix))
        return false;
    c->mesh.is_review_due = true; /* the next mesh scan asks again, or closes the link */
    c->mesh.entries[ix].is_source = !is_released;
    if (is_released)
        concede(c, claimed);
    return true;
}
