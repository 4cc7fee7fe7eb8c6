/* recv_header.c - applies the common message header. */
#include "cluster/calls.h"

/* Repeats a pending PING after a peer's downgrade, because the peer may have dropped it. */
static void ping_again(struct hs_core *c, uint16_t ix)
{
    if (c->hot[ix].ping_sent != 0 && cold_of(c, ix)->link_state == LINK_UP && core_can_ping(c))
        core_ping(c, ix, HS_MSG_PING);
}

/* Updates the sender's feature support. A downgrade counts only on an inbound link, because the
 * outbound link may still deliver a reply from the previous process. */
static void learn_abilities(struct hs_core *c, struct hs_link l, uint16_t ix,
                            const struct message *m)
{
    enum ext_level shown, known = (enum ext_level)cold_of(c, ix)->ext_level;

    if (m->type != HS_MSG_PING && m->type != HS_MSG_PONG && m->type != HS_MSG_MEET)
        return;
    struct hs_marks marks = hs_wire_marks(m->view->frame);

    edit_cold(c, ix)->is_stock = !marks.is_hearsay;
    shown = core_ext_level(m);
    if (shown > known || (shown < known && !core_link(c, l)->outbound)) {
        edit_cold(c, ix)->ext_level = (uint8_t)shown;
        if (shown < known)
            ping_again(c, ix);
    }
    if ((m->flags & HS_NODE_LIGHT) != 0)
        core_node_flags(c, ix, HS_NODE_LIGHT, 0);
    else
        core_node_flags(c, ix, 0, HS_NODE_LIGHT);
}

static bool claims_master(const struct message *m)
{
    static const uint8_t none[HS_ID_LEN];

    return memcmp(m->slaveof, none, HS_ID_LEN) == 0;
}

static void read_comparison(struct hs_core *c, struct hs_link l, uint16_t ix,
                            const struct message *m)
{
    bool is_flagged = (m->mflags & HS_MFLAG_COMPARES) != 0 && !cold_of(c, ix)->is_stock;

    if (ix == cold_of(c, SELF)->master)
        core_withholding_header(c, is_flagged && claims_master(m));
    else if (memcmp(m->slaveof, c->hot[SELF].id.hex, HS_ID_LEN) == 0)
        core_comparison_header(c, ix, m->type == HS_MSG_PONG && core_link(c, l)->outbound,
                               is_flagged);
}

/* Applies the header fields that all message types share. */
void core_recv_header(struct hs_core *c, struct hs_link l, uint16_t ix, const struct message *m)
{
    c->counters[COUNT_epochs_refused] += m->epochs_refused;
    learn_abilities(c, l, ix, m);
    if (has_flag(c, ix, HS_NODE_HANDSHAKE))
        return;
    core_slotless_header(c, ix, m);
    if (m->current_epoch > c->current_epoch) {
        c->current_epoch = m->current_epoch;
        core_changed(c);
    }
    /* A replica's header carries its master's config epoch. */
    if (m->config_epoch > cold_of(c, ix)->config_epoch && claims_master(m))
        core_node_epoch(c, ix, m->config_epoch);
    if (core_node_offset(c, ix, m->repl_offset) && !is_overlay(c, ix))
        core_ask_if_crossed(c, ix);
    core_manual_offset(c, ix, m);
    read_comparison(c, l, ix, m);
}
