/* invitations.c - lets at most one cluster with slots take over empty seeds.
 *
 * An invitation is an automatic MEET from a stranger that knows slots. Two clusters may invite two
 * connected seeds at once. A seed therefore tells its members first, and accepts one later
 * invitation. Of two invited seeds, the lower ID goes ahead.
 */
#include "cluster/calls.h"

enum {
    INVITATION_MS = 60000, /* an invitation's lifetime; longer than a round of `join` */
    NOTICE_MS = 2000,      /* time for the members to hear of an invitation */
};

bool core_invitation_accept(struct hs_core *c, const struct message *m)
{
    struct own *f = &c->own;
    int64_t now = c->now.mono.ms;

    if ((hs_wire_marks(m->view->frame).abilities & HS_ABLE_SLOTLESS) != 0 ||
        core_index_find(c, m->sender) != NIL16)
        return true;
    if (now < f->deferred_until)
        return false;
    if (now >= f->invited_until) {
        if (!is_slotless(c))
            return true;
        f->invited_until = now + INVITATION_MS;
        f->accepts_at = now + (c->nodes_n > 1 ? NOTICE_MS : 0);
        f->inviter.hex[0] = '\0';
        c->mesh.must_refute = true;
        core_announce(c, true);
        core_want_save(c);
    }
    if (now >= f->accepts_at && f->inviter.hex[0] == '\0' && is_slotless(c))
        memcpy(f->inviter.hex, m->sender, HS_ID_LEN);
    return memcmp(f->inviter.hex, m->sender, HS_ID_LEN) == 0;
}

/* Another member was invited. This node defers unless it was invited too and has the lower ID. */
static void invitation_heard(struct hs_core *c, uint16_t ix)
{
    struct own *f = &c->own;

    if (c->now.mono.ms >= f->invited_until ||
        memcmp(&c->hot[ix].id, &c->hot[SELF].id, HS_ID_LEN) < 0)
        f->deferred_until = c->now.mono.ms + INVITATION_MS;
}

/* Reads the key IDs and the invitation from a member's header or record. */
void core_read_life(struct hs_core *c, uint16_t ix, const struct message *m)
{
    if (c->conf.cluster_name == 0 && !c->conf.has_key)
        return;
    struct hs_life_ext life = hs_wire_life(m->view);

    core_node_keys(c, ix, &life.keys);
    if (life.is_invited && is_slotless(c))
        invitation_heard(c, ix);
}
