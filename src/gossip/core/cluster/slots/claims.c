/* claims.c - reconciles a peer's slot claims with the local slot table.
 *
 * Claims rarely change. Once a bitmap matches the table, its hash and the owner's slots_ver are
 * cached, so a repeated claim costs one comparison. Other claims are compared 64 slots at a
 * time. */
#include "cluster/calls.h"

struct claim {
    uint16_t by;
    uint16_t mine;      /* the master of the local shard, which may be this node */
    uint16_t new_owner; /* the claimer if it took slots from `mine`, else NIL16 */
    uint32_t taken_n;   /* slots reassigned to the claimer */
    uint32_t from_mine_n;
    uint32_t claimed_n; /* bits set */
};

/* A claim wins with a higher epoch, or if the slot is unowned or abandoned. A tie changes nothing
 * until core_epoch_collision() resolves it. */
static bool may_take(const struct hs_core *c, uint32_t slot, uint64_t epoch)
{
    uint16_t owner = c->slots.owner[slot];

    return owner == NIL16 || hs_slot_test(c->slots.abandoned, slot) ||
           cold_of(c, owner)->config_epoch < epoch;
}

/* Whether `by` may take a slot that this node imports. A claim from the source's shard is a
 * failover, and the import continues from the new master. A claim from another shard ends the
 * import, unless it may be a late record of an earlier owner. This follows Valkey 8. Without shard
 * IDs the slot stays with its source until SETSLOT, as in Redis. */
static bool import_allows(struct hs_core *c, uint16_t by, uint32_t slot)
{
    uint16_t source = (uint16_t)(c->slots.importing[slot] - 1);

    if (c->slots.importing[slot] == 0)
        return true;
    if (core_shard_of(c, by) == NULL || core_shard_of(c, source) == NULL)
        return false;
    if (source != by && (core_same_shard(c, source, by) || !is_overlay(c, by)))
        core_set_importing(c, slot, core_same_shard(c, source, by) ? by : NIL16);
    return true;
}

static void claim_slot(struct hs_core *c, struct claim *k, uint32_t slot, uint64_t epoch)
{
    uint16_t owner = c->slots.owner[slot];

    k->claimed_n++;
    if (owner == k->by) {
        c->slots.abandoned[slot >> 3] =
            (uint8_t)(c->slots.abandoned[slot >> 3] & ~(1U << (slot & 7)));
        return;
    }
    if (!may_take(c, slot, epoch) || core_handover_keeps(c, slot, k->by) ||
        !import_allows(c, k->by, slot))
        return;
    HS_ASSERT(k->by != SELF);
    if (owner != NIL16 && owner == k->mine) {
        k->new_owner = k->by;
        k->from_mine_n++;
    }
    if (c->slots.migrating[slot] != 0)
        core_set_migrating(c, slot, NIL16); /* this node no longer owns the slot */
    if (owner != NIL16 && is_overlay(c, owner))
        c->mesh.entries[owner].is_unsettled = true; /* the owner may regain the slot */
    core_slot_set(c, slot, k->by);
    k->taken_n++;
}

/* Whether the source of an import has stopped claiming the slot. */
static bool is_released(const struct hs_core *c, uint16_t source, uint32_t slot)
{
    return c->slots.importing[slot] == source + 1 && c->slots.owner[slot] == source &&
           hs_slot_test(c->slots.abandoned, slot) && i_am_master(c) &&
           has_flag(c, source, HS_NODE_LIGHT);
}

/* The claimer does not claim this slot. */
static void unclaimed_slot(struct hs_core *c, struct claim *k, uint32_t slot, uint64_t epoch)
{
    uint16_t target = (uint16_t)(c->slots.migrating[slot] - 1);

    if (c->slots.owner[slot] == k->by && !hs_slot_test(c->slots.abandoned, slot)) {
        hs_slot_set(c->slots.abandoned, slot); /* kept until somebody claims it */
        edit_cold(c, k->by)->slots_ver = ++c->slots.ver;
    }
    if (c->slots.migrating[slot] != 0 && target != k->by && core_same_shard(c, target, k->by) &&
        (cold_of(c, target)->config_epoch < epoch || !has_flag(c, target, HS_NODE_MASTER)))
        core_set_migrating(c, slot, k->by); /* the target was failed over */
    /* The source got SETSLOT NODE before this node. A Valkey 8 source expects the target to finish
     * the import by itself. With other sources, wait for the command. */
    if (!is_released(c, k->by, slot))
        return;
    if (is_overlay(c, k->by))
        core_handover_verify(c, k->by);
    else
        core_finish_import(c, slot);
}

/* Detects a Valkey 8 failover in our shard when the shard has no slots that could reveal it. */
static bool is_empty_shards_new_master(const struct hs_core *c, const struct claim *k,
                                       uint64_t epoch)
{
    return k->claimed_n == 0 && k->mine != NIL16 && k->mine != k->by &&
           cold_of(c, k->mine)->slots_n == 0 && core_epoch_of_master(c, SELF) < epoch &&
           has_flag(c, k->by, HS_NODE_LIGHT) && core_same_shard(c, k->by, SELF);
}

/* Replicates the claimer if it took this shard's last slot. With replica migration off, does so
 * only after a failover: the claimer is of this shard, or has exactly the slots taken from it. */
static void follow_slots(struct hs_core *c, const struct claim *k, uint64_t epoch)
{
    bool ours_moved = k->claimed_n == k->from_mine_n;

    if (is_empty_shards_new_master(c, k, epoch)) {
        core_follow(c, k->by);
        return;
    }
    if (k->new_owner != NIL16 && cold_of(c, k->mine)->slots_n == 0 &&
        (c->conf.allow_replica_migration || ours_moved || core_same_shard(c, k->by, SELF))) {
        core_follow(c, k->new_owner);
        return;
    }
    core_unchain(c);
}

struct overlap {
    uint32_t claimed_n, owned_n; /* claimed slots, and how many of them the node owns */
};

/* Reads the owner table only where the bitmap has bits set. */
static struct overlap overlap_with(const struct hs_core *c, uint16_t ix, const uint8_t *bitmap)
{
    struct overlap o = {0};

    for (uint32_t s = 0; s < HS_SLOTS; s += 64) {
        uint64_t claimed = core_slots_word(bitmap, s);
        if (claimed != 0) {
            o.claimed_n += (uint32_t)__builtin_popcountll(claimed);
            o.owned_n += (uint32_t)__builtin_popcountll(claimed & core_slots_owned(c, ix, s));
        }
    }
    return o;
}

/* Applies the claim of master `ix` with that epoch (a header's, or an UPDATE's). */
void core_claim(struct hs_core *c, uint16_t ix, uint64_t epoch, const uint8_t *bitmap)
{
    struct claim k = {
        .by = ix, .mine = i_am_master(c) ? SELF : cold_of(c, SELF)->master, .new_owner = NIL16};

    HS_ASSERT(is_used(c, ix));
    HS_ASSERT(!has_flag(c, ix, HS_NODE_HANDSHAKE));
    HS_ASSERT(epoch <= EPOCH_MAX);
    if (ix == SELF)
        return;
    COUNT(c, claims_walked);
    core_succession_defend(c, ix, epoch);
    bool owns_more = cold_of(c, ix)->slots_n > 0 &&
                     overlap_with(c, ix, bitmap).owned_n < cold_of(c, ix)->slots_n;
    for (uint32_t s = 0; s < HS_SLOTS; s += 64) {
        uint64_t claimed = core_slots_word(bitmap, s);
        uint64_t owned = owns_more || (claimed != 0 && cold_of(c, ix)->slots_n > 0)
                             ? core_slots_owned(c, ix, s)
                             : 0;
        if ((claimed | owned) == 0 && c->slots.migrating_n == 0)
            continue; /* the common case: nothing is claimed or owned here */
        uint64_t same = claimed & owned & ~core_slots_word(c->slots.abandoned, s);
        uint64_t of_interest = c->slots.migrating_n == 0 ? owned : UINT64_MAX;
        k.claimed_n += (uint32_t)__builtin_popcountll(same);
        for (uint64_t rest = claimed & ~same; rest != 0; rest &= rest - 1)
            claim_slot(c, &k, s + (uint32_t)__builtin_ctzll(rest), epoch);
        for (uint64_t rest = of_interest & ~claimed; rest != 0; rest &= rest - 1)
            unclaimed_slot(c, &k, s + (uint32_t)__builtin_ctzll(rest), epoch);
    }
    if (k.taken_n > 0) {
        c->counters[COUNT_slots_won] += k.taken_n;
        core_note(c, HS_NOTE_SLOTS_MOVED, ix, HS_NIL, k.taken_n);
    }
    core_succession_adopt(c, ix);
    follow_slots(c, &k, epoch);
}

/* Records for display that two masters claim a slot with the same epoch. NIL16 clears that. */
static void mark_split(struct hs_core *c, uint16_t ix, uint16_t with, uint32_t slot)
{
    if (with == NIL16 ? cold_of(c, ix)->is_split : past_of(c, ix)->split_with != with + 1) {
        struct past *n = edit_past(c, ix);
        n->split_with = with == NIL16 ? 0 : (uint16_t)(with + 1);
        edit_past(c, with == NIL16 ? SELF : with)->is_referenced = true;
        n->split_slot = (uint16_t)slot;
        edit_cold(c, ix)->is_split = with != NIL16;
        core_changed(c);
    }
}

/* The first slot of a bitmap from `s` on; HS_SLOTS if there is none. */
static uint32_t next_slot(const uint8_t *bitmap, uint32_t s)
{
    while (s < HS_SLOTS) {
        uint64_t word = core_slots_word(bitmap, s & ~63U) >> (s & 63);
        if (word != 0)
            return s + (uint32_t)__builtin_ctzll(word);
        s = (s & ~63U) + 64;
    }
    return HS_SLOTS;
}

/* Checks the claimed slots that have another owner. Sends an UPDATE about the first owner with a
 * higher epoch, and records a conflict at equal epochs. */
static void compare_owners(struct hs_core *c, uint16_t ix, const struct message *m)
{
    const uint8_t *bitmap = m->slots;
    uint64_t epoch = m->config_epoch;
    bool master = has_flag(c, ix, HS_NODE_MASTER);
    uint16_t split_with = NIL16;
    uint32_t split_slot = 0;

    for (uint32_t s = next_slot(bitmap, 0); s < HS_SLOTS; s = next_slot(bitmap, s + 1)) {
        uint16_t owner = c->slots.owner[s];
        if (owner == ix || owner == NIL16 || hs_slot_test(c->slots.abandoned, s))
            continue;
        if (cold_of(c, owner)->config_epoch > epoch) {
            core_send_update(c, ix, owner);
            break;
        }
        if (master && split_with == NIL16 && cold_of(c, owner)->config_epoch == epoch) {
            split_with = owner;
            split_slot = s;
        }
    }
    mark_split(c, ix, split_with, split_slot);
}

/* The node whose slots the sender's header lists: itself or its master. NIL16 if unknown. */
static uint16_t claimed_for(const struct hs_core *c, uint16_t ix)
{
    return has_flag(c, ix, HS_NODE_MASTER) ? ix : cold_of(c, ix)->master;
}

/* Whether the bitmap matches the slots of `owner` in our table. Caches a match. */
static bool is_known_claim(struct hs_core *c, uint16_t ix, uint16_t owner, const struct message *m)
{
    struct cold *n = edit_cold(c, ix);
    uint32_t ver = cold_of(c, owner)->slots_ver;
    struct overlap o;

    if (n->claim_hash == m->view->slots_hash && n->claim_ver == ver) {
        COUNT(c, claims_unchanged);
        return true;
    }
    o = overlap_with(c, owner, m->slots);
    if (o.claimed_n != cold_of(c, owner)->slots_n || o.owned_n != cold_of(c, owner)->slots_n)
        return false;
    if (owner == ix && cold_of(c, ix)->slots_n > 0) {
        core_claim(c, ix, m->config_epoch, m->slots);
        ver = cold_of(c, owner)->slots_ver; /* core_claim() may change it */
    }
    n->claim_hash = m->view->slots_hash;
    n->claim_ver = ver;
    return true;
}

/* Applies a header's slots, after its role. `promoted`: this header made the sender a master. */
void core_claim_check(struct hs_core *c, uint16_t ix, bool promoted, const struct message *m)
{
    uint16_t owner = claimed_for(c, ix);

    if (owner == NIL16)
        return;
    if (is_known_claim(c, ix, owner, m)) {
        mark_split(c, ix, NIL16, 0);
        if (!promoted)
            return;
    }
    if (has_flag(c, ix, HS_NODE_MASTER))
        core_claim(c, ix, m->config_epoch, m->slots);
    compare_owners(c, ix, m);
}

/* Takes over an imported slot, and bumps the config epoch so that the old owner's claim loses.
 * SETSLOT is refused while that could undo a failover, but a released slot needs an owner at once.
 */
void core_finish_import(struct hs_core *c, uint32_t slot)
{
    HS_ASSERT(i_am_master(c));
    HS_ASSERT(c->slots.importing[slot] != 0);
    if (!core_may_have_successor(c))
        core_epoch_bump(c);
    core_slot_set(c, slot, SELF);
    core_handover_begin(c, slot, (uint16_t)(c->slots.importing[slot] - 1));
    core_set_importing(c, slot, NIL16);
    core_announce(c, false);
    core_want_sync(c);
}

/* Finishes the imports of slots that the source has released. `bitmap` comes from a direct reply
 * newer than the imports; a relayed record could predate the source's own import. */
void core_finish_released_imports(struct hs_core *c, uint16_t source, const uint8_t *bitmap)
{
    for (uint32_t slot = 0; slot < HS_SLOTS && c->slots.importing_n > 0; slot++)
        if (is_released(c, source, slot) && !hs_slot_test(bitmap, slot))
            core_finish_import(c, slot);
}
