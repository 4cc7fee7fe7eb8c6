/* roll_call.c - finds the members in nodes.conf that a cluster without slots has removed since.
 *
 * The node asks its peers about each saved member that it has not heard. Only peers from the same
 * file are asked, because a newer peer may never have known the member.
 */
#include "cluster/calls.h"

enum {
    QUESTIONS = 8, /* queries per round, each to the next connected peer */
    QUESTION_MS = 250,
    START_PART = 3, /* start after 1/3 node timeout, when live members have answered */
};

void core_roll_start(struct hs_core *c)
{
    for (uint16_t i = 1; i < c->nodes_hi; i++)
        edit_past(c, i)->was_saved = true;
    if (!is_slotless(c))
        return;
    for (uint16_t i = 1; i < c->nodes_hi; i++)
        core_set_standing(c, i, STANDING_SAVED);
    c->roll.at = c->now.mono.ms + c->conf.node_timeout_ms / START_PART;
}

/* Counts the roll call answers in a direct PONG. */
void core_roll_read(struct hs_core *c, const struct message *m)
{
    const uint8_t *entry = NULL;

    for (uint32_t n = c->roll.saved_n == 0 ? 0 : hs_wire_roll_call(m->view, &entry); n > 0;
         n--, entry += HS_ROLL_ENTRY_LEN) {
        uint16_t ix = core_index_find(c, entry);
        if (ix == NIL16 || cold_of(c, ix)->standing != STANDING_SAVED)
            continue;
        if (entry[HS_ID_LEN] == HS_ROLL_LISTED)
            core_set_standing(c, ix, STANDING_UNHEARD);
        else if (entry[HS_ID_LEN] == HS_ROLL_UNKNOWN)
            edit_past(c, ix)->unknown_n++;
        else
            edit_past(c, ix)->saved_n++;
    }
}

static void ask_next_peer(struct hs_core *c)
{
    for (uint32_t n = 0; n < c->nodes_hi && core_can_ping(c); n++) {
        uint16_t ix = c->roll.peer = (uint16_t)((c->roll.peer + 1U) % c->nodes_hi);
        if (is_used(c, ix) && past_of(c, ix)->was_saved && cold_of(c, ix)->confirms &&
            cold_of(c, ix)->link_state == LINK_UP && c->hot[ix].ping_sent == 0) {
            core_ping_roll_call(c, ix);
            return;
        }
    }
}

/* A removed member stays a contact, so it is met again if it turns out to be alive. After a restart
 * of the whole cluster, all peers have a failed member only in their files. That member stays.
 * Returns whether any member was settled. */
static bool end_round(struct hs_core *c)
{
    uint32_t before_n = c->roll.saved_n;
    bool has_heard_most = 2 * before_n < c->members.n;

    for (uint16_t i = 1; i < c->nodes_hi; i++) {
        if (!is_used(c, i) || cold_of(c, i)->standing != STANDING_SAVED)
            continue;
        uint8_t unknown_n = past_of(c, i)->unknown_n, saved_n = past_of(c, i)->saved_n;
        edit_past(c, i)->unknown_n = 0;
        edit_past(c, i)->saved_n = 0;
        if (unknown_n > saved_n && i != cold_of(c, SELF)->master) {
            core_contact_add(c, i, false);
            core_note_id(c, HS_NOTE_GHOST, c->hot[i].id.hex, HS_NIL, 0);
            core_node_remove(c, i);
        } else if (unknown_n == 0 && saved_n > 0 && has_heard_most) {
            core_set_standing(c, i, STANDING_UNHEARD);
        }
    }
    return c->roll.saved_n < before_n;
}

int64_t core_roll_at(const struct hs_core *c)
{
    return c->roll.saved_n > 0 && is_slotless(c) ? c->roll.at : NEVER;
}

void core_roll_tick(struct hs_core *c)
{
    if (c->now.mono.ms < core_roll_at(c))
        return;
    c->roll.at = c->now.mono.ms + QUESTION_MS;
    if (c->roll.asked_n++ < QUESTIONS) {
        ask_next_peer(c);
        return;
    }
    c->roll.asked_n = 0;
    if (!end_round(c))
        c->roll.at += c->conf.node_timeout_ms;
}
