/* actions.c - appends actions, log notes and command replies to the output of a step. */
#include "table/table.h"

struct hs_action *core_act(struct hs_core *c, enum hs_action_type type)
{
    struct hs_actions *out = c->out;

    HS_ASSERT(out->n < out->max);
    struct hs_action *a = &out->v[out->n++];
    *a = (struct hs_action){.type = (uint8_t)type};
    return a;
}

static struct hs_action *note(struct hs_core *c, enum hs_note what, hs_ix other, int64_t number)
{
    /* State changes bypass the limit: a step has at most one, and it is never logged again. */
    bool is_state = what == HS_NOTE_STATE_OK || what == HS_NOTE_STATE_FAIL;
    struct hs_action *a;

    if (c->notes_n >= NOTES_MAX && !is_state) {
        COUNT(c, notes_dropped);
        return NULL;
    }
    c->notes_n++;
    a = core_act(c, HS_ACT_NOTE);
    a->note.what = (uint8_t)what;
    a->note.node = HS_NIL;
    a->note.other = other;
    a->note.number = number;
    return a;
}

void core_note_id(struct hs_core *c, enum hs_note what, const void *id, hs_ix other, int64_t number)
{
    struct hs_action *a = note(c, what, other, number);

    if (a != NULL)
        memcpy(a->note.id.hex, id, HS_ID_LEN);
}

/* Returns the action so that the caller can add fields, or NULL beyond NOTES_MAX. */
struct hs_action *core_note(struct hs_core *c, enum hs_note what, hs_ix node, hs_ix other,
                            int64_t number)
{
    struct hs_action *a = note(c, what, other, number);

    if (a != NULL && node != HS_NIL) {
        a->note.node = node;
        a->note.id = c->hot[node].id;
    }
    return a;
}

void core_reply(struct hs_core *c, uint64_t token, enum hs_cmd_err err, int64_t number)
{
    struct hs_action *a = core_act(c, HS_ACT_REPLY);

    a->reply.token = token;
    a->reply.err = (uint16_t)err;
    a->reply.number = number;
}

/* A client waits, so the save is urgent: the store would otherwise delay it to merge later ones. */
bool core_reply_when_saved(struct hs_core *c, uint64_t token)
{
    bool has_client = token != 0;

    if (has_client && c->saves.saveconfigs_n == SAVECONFIGS_MAX)
        return false;
    core_want_save(c);
    c->saves.sync_wanted = true;
    if (has_client)
        c->saves.saveconfigs[c->saves.saveconfigs_n++] =
            (struct saveconfig){.token = token, .seq = c->saves.seq + 1};
    return true;
}
