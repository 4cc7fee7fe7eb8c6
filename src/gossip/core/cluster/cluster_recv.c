/* cluster_recv.c - identifies the sender of a frame, and dispatches the frame by type. */
#include "cluster/calls.h"

static void dispatch(struct hs_core *c, struct hs_link l, uint16_t ix, const struct message *m)
{
    if (m->type == HS_MSG_PING || m->type == HS_MSG_PONG || m->type == HS_MSG_MEET) {
        core_recv_ping(c, l, ix, m);
        return;
    }
    if (ix == NIL16 || has_flag(c, ix, HS_NODE_HANDSHAKE)) {
        COUNT(c, unknown_sender); /* everything else is for members only */
        core_note(c, HS_NOTE_BAD_SENDER, HS_NIL, HS_NIL, m->type);
        return;
    }
    switch (m->type) {
    case HS_MSG_FAIL:
        core_recv_fail(c, ix, m);
        break;
    case HS_MSG_UPDATE:
        core_recv_update(c, ix, m);
        break;
    case HS_MSG_PUBLISH:
    case HS_MSG_PUBLISHSHARD:
        core_recv_publish(c, m);
        break;
    case HS_MSG_AUTH_REQUEST:
        core_recv_auth_request(c, ix, m);
        break;
    case HS_MSG_MODULE:
        COUNT(c, module_ignored);
        break;
    case HS_MSG_AUTH_ACK:
        core_recv_auth_ack(c, ix, m);
        break;
    case HS_MSG_MFSTART:
        core_recv_mfstart(c, l, ix);
        break;
    default:
        COUNT(c, unknown_type);
        break;
    }
}

/* Monitors and cluster members ignore each other, so that no MEET and no stale address can make a
 * monitor a member. An anonymous PING is still answered: that is how `join` distinguishes them. */
static bool is_of_other_mode(const struct hs_core *c, const struct message *m)
{
    if ((m->view->marks & HS_VIEW_LIGHT) != 0)
        return false; /* a light frame's link is already bound to a member, or gets closed */
    return (m->view->frame[HS_OFF_MODE] == HS_MODE_MONITOR) != c->conf.is_monitor &&
           !(m->type == HS_MSG_PING && hs_wire_id_is_anonymous(m->sender));
}

/* Refuses frames from another cluster. */
static bool is_refused(struct hs_core *c, struct hs_link l, const struct message *m)
{
    struct link *link = core_link(c, l);

    if (m->type > HS_MSG_MEET)
        return !link->is_admitted;
    enum admission admission = cluster_judge_header(c, link, m);

    core_admit(c, link, m, admission);
    if (admission == ADMITTED)
        return false;
    if (link->outbound && has_flag(c, link->node, HS_NODE_HANDSHAKE))
        core_node_remove(c, link->node);
    else if (link->outbound)
        core_wrong_id(c, link->node);
    else if (admission == REFUSED_NAME && core_tells_name(m))
        core_pong(c, l, NIL16, m);
    return true;
}

static void recv_light(struct hs_core *c, uint16_t ix, const struct hs_event *ev,
                       const struct message *m)
{
    if (hs_wire_is_overlay(m->type)) {
        if (core_recv_overlay(c, ix, ev))
            cluster_recv_mesh(c, ix, ev);
    } else if (ix == NIL16 || has_flag(c, ix, HS_NODE_HANDSHAKE)) {
        COUNT(c, light_unbound);
        core_drop_link(c, ev->recv.link);
    } else {
        edit_cold(c, ix)->data_received[core_link(c, ev->recv.link)->outbound] = c->now.mono.ms;
        core_recv_publish(c, m);
    }
}

static void recv_full(struct hs_core *c, struct hs_link l, uint16_t ix, const struct message *m)
{
    if (ix == NIL16) {
        core_stranger(c, l, m);
    } else {
        edit_cold(c, ix)->data_received[core_link(c, l)->outbound] = c->now.mono.ms;
        core_reconnect_now(c, ix);
        core_recv_header(c, l, ix, m);
    }
    dispatch(c, l, ix, m);
}

void cluster_recv(struct hs_core *c, const struct hs_event *ev)
{
    struct hs_link l = ev->recv.link;
    struct message m;

    if (!core_open_frame(c, ev, &m))
        return;
    if (core_has_wrong_id(c, core_link(c, l), &m)) {
        core_wrong_id(c, core_link(c, l)->node);
        return;
    }
    if (is_of_other_mode(c, &m)) {
        COUNT(c, unknown_sender);
        core_stranger(c, l, &m);
        return;
    }
    if (is_refused(c, l, &m))
        return;
    if (core_address_refuses_twin(c, l, &m)) {
        if (m.type == HS_MSG_PING) /* the copy keeps its link, and sees that nobody connects back */
            core_pong(c, l, NIL16, &m);
        return;
    }
    uint16_t ix = core_sender_of(c, l, &m);

    if ((m.view->marks & HS_VIEW_LIGHT) != 0)
        recv_light(c, ix, ev, &m);
    else
        recv_full(c, l, ix, &m);
}
