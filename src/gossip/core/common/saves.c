/* saves.c - requests saves, and sends the replies that wait for them. */
#include "common/common.h"

/* A replica counts its master's slots and epoch as its own, because it may have to inherit them. */
static bool own_line_changed(struct hs_core *c)
{
    const struct cold *self = cold_of(c, SELF);
    const struct cold *owner = self->master == NIL16 ? self : cold_of(c, self->master);
    struct own_line now = {owner->config_epoch, owner->slots_ver, self->master, c->hot[SELF].flags};
    bool changed = memcmp(&now, &c->saves.own, sizeof(now)) != 0;

    c->saves.own = now;
    return changed;
}

/* A node that restarts without its peers ignores them until the next MEET. So a node that is
 * joining saves its members whenever their number has doubled. */
static bool is_joining(const struct hs_core *c)
{
    return c->members.n >= 2 * c->saves.members_n && c->saves.members_n < c->saves.members_enough;
}

/* Requests one save for all changes of this step. Gossip about other nodes can be learned again
 * after a crash, so a save of only such changes may be deferred. */
void core_save(struct hs_core *c, bool is_command)
{
    struct hs_action *a;

    if (!c->saves.wanted)
        return;
    a = core_act(c, HS_ACT_SAVE);
    a->save.seq = ++c->saves.seq;
    a->save.sync = c->saves.sync_wanted;
    a->save.is_deferrable =
        !own_line_changed(c) && !is_command && c->announcement.seq != a->save.seq && !is_joining(c);
    if (!a->save.is_deferrable)
        c->saves.members_n = c->members.n;
    COUNT(c, saves);
    if (c->saves.sync_wanted) {
        COUNT(c, saves_sync);
        c->saves.sync_seq = c->saves.seq;
    }
    c->saves.wanted = false;
    c->saves.sync_wanted = false;
}

static void answer_saveconfigs(struct hs_core *c)
{
    uint32_t kept = 0;

    for (uint32_t i = 0; i < c->saves.saveconfigs_n; i++)
        if (c->saves.saveconfigs[i].seq > c->saves.done_seq)
            c->saves.saveconfigs[kept++] = c->saves.saveconfigs[i];
        else
            core_reply(c, c->saves.saveconfigs[i].token, HS_CMD_OK, 0);
    c->saves.saveconfigs_n = kept;
}

void core_save_failed(struct hs_core *c)
{
    for (uint32_t i = 0; i < c->saves.saveconfigs_n; i++)
        core_reply(c, c->saves.saveconfigs[i].token, HS_CMD_ERR_NOT_SAVED, 0);
    c->saves.saveconfigs_n = 0;
}

/* Sends the replies that waited for the saves up to `seq`. False if those were known to be done. */
bool core_saved(struct hs_core *c, uint64_t seq)
{
    HS_ASSERT(seq <= c->saves.seq);
    if (seq <= c->saves.done_seq)
        return false;
    c->saves.done_seq = seq;
    core_hdr_refresh(c);
    answer_saveconfigs(c);
    return true;
}
