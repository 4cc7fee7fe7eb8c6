/* standing.c - tracks the evidence that a member of a slotless cluster still exists.
 *
 * This file also writes the questions and answers of the roll call (roll_call.c).
 */
#include "table/table.h"

void core_set_standing(struct hs_core *c, uint16_t ix, enum standing standing)
{
    struct cold *n = edit_cold(c, ix);

    if (n->standing == standing)
        return;
    c->roll.saved_n += (uint32_t)(standing == STANDING_SAVED) - (n->standing == STANDING_SAVED);
    n->standing = standing & STANDING_MASK;
    core_cache_sync(c, ix);
    core_node_changed(c, ix);
}

/* Updates the cached gossip entries of saved members, after is_slotless() may have changed. */
void core_sync_withheld(struct hs_core *c)
{
    for (uint16_t i = 1; i < c->nodes_hi && c->roll.saved_n > 0; i++)
        if (is_used(c, i) && cold_of(c, i)->standing == STANDING_SAVED)
            core_cache_sync(c, i);
}

/* The next two functions return the length of the extension, or 0 if they write none. */
uint32_t core_roll_put_questions(const struct hs_core *c, uint8_t *dst)
{
    uint8_t *entry = dst + HS_X_DATA;
    uint32_t n = 0;

    for (uint16_t i = 1; i < c->nodes_hi && n < HS_ROLL_IDS_MAX; i++) {
        if (!is_used(c, i) || cold_of(c, i)->standing != STANDING_SAVED)
            continue;
        memcpy(entry, c->hot[i].id.hex, HS_ID_LEN);
        entry[HS_ID_LEN] = HS_ROLL_ASKED;
        entry += HS_ROLL_ENTRY_LEN;
        n++;
    }
    return n == 0 ? 0 : hs_wire_finish_roll_call(dst, n);
}

uint32_t core_roll_put_answers(struct hs_core *c, const struct hs_view *ping, uint8_t *dst)
{
    const uint8_t *asked = NULL;
    uint32_t n = hs_wire_roll_call(ping, &asked);

    for (size_t i = 0; i < n; i++) {
        uint8_t *entry = dst + HS_X_DATA + i * HS_ROLL_ENTRY_LEN;
        memcpy(entry, asked + i * HS_ROLL_ENTRY_LEN, HS_ID_LEN);
        uint16_t ix = core_index_find(c, entry);
        entry[HS_ID_LEN] = ix == NIL16               ? HS_ROLL_UNKNOWN
                           : core_is_withheld(c, ix) ? HS_ROLL_SAVED
                                                     : HS_ROLL_LISTED;
    }
    return n == 0 ? 0 : hs_wire_finish_roll_call(dst, n);
}
