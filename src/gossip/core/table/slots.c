/* slots.c - the table of slot owners.
 *
 * There is no bitmap per node, because a simulation of N nodes would hold N * N bitmaps. Bitmaps
 * are built on demand, which is rare because claims.c recognises unchanged claims by their hash.
 */
#include "table/table.h"

static void mine_changed(struct hs_core *c, uint16_t ix)
{
    if (ix == SELF || ix == cold_of(c, SELF)->master)
        c->hdr_due = true;
}

/* All changes of a slot's owner must go through here. NIL16 unassigns the slot. */
void core_slot_set(struct hs_core *c, uint32_t slot, uint16_t ix)
{
    uint16_t old = c->slots.owner[slot];

    HS_ASSERT(slot < HS_SLOTS);
    c->slots.abandoned[slot >> 3] = (uint8_t)(c->slots.abandoned[slot >> 3] & ~(1U << (slot & 7)));
    if (old == ix)
        return;
    c->slots.unreleased[slot >> 3] &= (uint8_t) ~(1U << (slot & 7));
    c->slots.conceded[slot >> 3] &= (uint8_t) ~(1U << (slot & 7));
    if (old != NIL16) {
        core_node_account(c, old, -1);
        edit_cold(c, old)->slots_n--;
        edit_cold(c, old)->slots_ver = ++c->slots.ver;
        core_node_account(c, old, 1);
        c->slots.assigned_n--;
        if (cold_of(c, old)->slots_n == 0)
            core_cache_move(c, old);
        mine_changed(c, old);
    }
    c->slots.owner[slot] = ix;
    if (ix != NIL16) {
        core_node_account(c, ix, -1);
        edit_cold(c, ix)->slots_n++;
        edit_cold(c, ix)->slots_ver = ++c->slots.ver;
        core_node_account(c, ix, 1);
        c->slots.assigned_n++;
        if (cold_of(c, ix)->slots_n == 1) {
            core_cache_move(c, ix);
            c->survey_at = 0; /* the new owner may need a replica */
            if (c->with_replicas_n > 0 && has_flag(c, ix, HS_NODE_MASTER))
                core_node_flags(c, ix, HS_NODE_MIGRATE_TO, 0);
        }
        mine_changed(c, ix);
    }
    c->mesh.is_review_due = true;
    c->state.is_due = true;
    core_want_save(c);
}

/* Unassigns all slots of the node. */
void core_slots_clear(struct hs_core *c, uint16_t ix)
{
    core_slots_move(c, ix, NIL16);
}

/* Reassigns all slots of `from`. A peer inherits the abandoned marks, because our UPDATE would
 * otherwise take those slots from their real owner. */
void core_slots_move(struct hs_core *c, uint16_t from, uint16_t to)
{
    for (uint32_t s = 0; s < HS_SLOTS && cold_of(c, from)->slots_n > 0; s++) {
        bool abandoned = hs_slot_test(c->slots.abandoned, s);
        if (c->slots.owner[s] != from)
            continue;
        core_slot_set(c, s, to);
        if (abandoned && to != NIL16 && to != SELF)
            hs_slot_set(c->slots.abandoned, s);
    }
}

typedef uint16_t owners8 __attribute__((vector_size(16)));

/* A bitmask of the node's slots in [s, s + 64), with fast paths for none and all. */
uint64_t core_slots_owned(const struct hs_core *c, uint16_t ix, uint32_t s)
{
    owners8 some = {0}, all = ~some, eight;
    uint64_t halves[2], word = 0;

    for (uint32_t k = 0; k < 64; k += 8) {
        memcpy(&eight, &c->slots.owner[s + k], sizeof(eight));
        some |= (owners8)(eight == ix);
        all &= (owners8)(eight == ix);
    }
    memcpy(halves, &some, sizeof(halves));
    if ((halves[0] | halves[1]) == 0)
        return 0;
    memcpy(halves, &all, sizeof(halves));
    if ((halves[0] & halves[1]) == UINT64_MAX)
        return UINT64_MAX;
    for (uint32_t k = 0; k < 64; k++)
        word |= (uint64_t)(c->slots.owner[s + k] == ix) << k;
    return word;
}

/* Builds the node's slot bitmap. claimed_only omits abandoned slots. */
void core_slots_bitmap(const struct hs_core *c, uint16_t ix, bool claimed_only, uint8_t *bitmap)
{
    memset(bitmap, 0, HS_SLOTS_BYTES);
    if (cold_of(c, ix)->slots_n == 0)
        return;
    for (uint32_t s = 0, left = cold_of(c, ix)->slots_n; left > 0; s += 64) {
        uint64_t word = core_slots_owned(c, ix, s);
        if (word == 0)
            continue;
        left -= (uint32_t)__builtin_popcountll(word);
        if (claimed_only)
            word &= ~core_slots_word(c->slots.abandoned, s);
        for (uint32_t k = 0; k < 8; k++)
            bitmap[s / 8 + k] = (uint8_t)(word >> 8 * k);
    }
}

static void set_open(uint16_t *marks, uint32_t *marks_n, uint32_t slot, uint16_t ix)
{
    *marks_n += (ix != NIL16 ? 1U : 0U) - (marks[slot] != 0 ? 1U : 0U);
    marks[slot] = ix == NIL16 ? 0 : (uint16_t)(ix + 1);
}

void core_set_migrating(struct hs_core *c, uint32_t slot, uint16_t ix)
{
    set_open(c->slots.migrating, &c->slots.migrating_n, slot, ix);
    core_want_save(c);
}

void core_set_importing(struct hs_core *c, uint32_t slot, uint16_t ix)
{
    set_open(c->slots.importing, &c->slots.importing_n, slot, ix);
    core_want_save(c);
}

/* Redirects migrations and imports from a replaced master to its successor. Cancels them if `to` is
 * NIL16 or this node. */
void core_marks_follow(struct hs_core *c, uint16_t from, uint16_t to)
{
    uint16_t new = to == SELF ? NIL16 : to;

    for (uint32_t s = 0; s < HS_SLOTS && c->slots.migrating_n + c->slots.importing_n > 0; s++) {
        if (c->slots.migrating[s] == from + 1)
            core_set_migrating(c, s, new);
        if (c->slots.importing[s] == from + 1)
            core_set_importing(c, s, new);
    }
}

void core_close_slots(struct hs_core *c)
{
    if (c->slots.migrating_n + c->slots.importing_n == 0)
        return;
    memset(c->slots.migrating, 0, sizeof(c->slots.migrating));
    memset(c->slots.importing, 0, sizeof(c->slots.importing));
    c->slots.migrating_n = 0;
    c->slots.importing_n = 0;
    core_want_save(c);
}
