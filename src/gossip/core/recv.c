/* recv.c - identifies the sender of a frame, and dispatches the frame by type. */
#include "core_int.h"

/* Whether a frame on an outbound link has an unexpected sender ID. Redis checks only PING, PONG and
 * MEET, after applying the epochs. We check every type first, including votes and FAIL. That is
 * compatible, because Redis sends only PONG on a link that it has accepted. */
static bool has_wrong_id(struct hs_core *c, const struct link *link, const struct message *m)
{
    return link->outbound && !has_flag(c, link->node, HS_NODE_HANDSHAKE) &&
           (m->view->marks & HS_VIEW_LIGHT) == 0 &&
           memcmp(m->sender, c->hot[link->node].id.hex, HS_ID_LEN) != 0;
}

/* Returns the sender's index, or NIL16. As in Redis 7.0 and later, a bound link determines the
 * sender, whatever ID the frame has. An inbound link is bound to its first known sender. A light
 * frame has no ID, so an unbound link uses the ID of its previous frame. */
static uint16_t sender_of(struct hs_core *c, struct hs_link l, const struct message *m)
{
    const struct link *link = core_link(c, l);
    bool light = (m->view->marks & HS_VIEW_LIGHT) != 0;
    const uint8_t *id = light ? core_link_last_sender(c, link) : m->sender;
    uint16_t ix = link->node;

    if (ix != NIL16 && !has_flag(c, ix, HS_NODE_HANDSHAKE))
        return ix;
    if (id == NULL || !hs_wire_id_valid(id))
        return NIL16;
    ix = core_index_find(c, id);
    if (ix != NIL16 && ix != SELF && !link->outbound && !has_flag(c, ix, HS_NODE_HANDSHAKE)) {
        core_link_bind(c, l, ix);
        return ix;
    }
    if (!light)
        core_link_set_last_sender(c, l, id);
    return ix == SELF ? NIL16 : ix; /* this node's ID: a MEET to itself, or a clone */
}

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
    if (is_fleet(c) && m->type != HS_MSG_PUBLISH) {
        COUNT(c, unknown_type);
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

/* Closes a link as if the other end had. */
static void drop_link(struct hs_core *c, struct hs_link l)
{
    core_link_down(c, l);
    core_act(c, HS_ACT_CLOSE)->close = l;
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

static void wrong_id(struct hs_core *c, uint16_t ix, const struct message *m)
{
    if (core_fleet_covers(c, ix))
        core_fleet_wrong_id(c, ix, m);
    else
        core_wrong_id(c, ix);
}

/* The cluster's heartbeats serve a fleet only from CLUSTER MEET to the peer's first record. */
static bool is_fleet_hello(struct hs_core *c, const struct link *link, uint16_t sender,
                           const struct message *m)
{
    if (!is_fleet(c) || m->type > HS_MSG_MEET)
        return false;
    if (link->outbound)
        return is_join_attempt(c, link->node) || core_fleet_covers(c, link->node);
    return hs_wire_marks(m->view->frame).mesh != HS_MESH_NONE &&
           (sender == NIL16 || core_fleet_covers(c, sender));
}

/* Refuses frames from another cluster. Peers with a cluster name, and `join`, get a bare PONG that
 * names this cluster. Others get none: Redis would take it as acceptance. */
static bool is_refused(struct hs_core *c, struct hs_link l, const struct message *m)
{
    struct link *link = core_link(c, l);
    enum admission admission = core_name_admits(c, link, m);

    if (admission == ADMITTED || m->type > HS_MSG_MEET)
        return admission != ADMITTED;
    if (link->outbound && is_join_attempt(c, link->node))
        core_fleet_attempt_failed(c, link->node, HS_DIAL_REFUSED);
    else if (link->outbound && has_flag(c, link->node, HS_NODE_HANDSHAKE))
        core_node_remove(c, link->node);
    else if (link->outbound)
        wrong_id(c, link->node, m);
    else if (admission == REFUSED_NAME && m->type != HS_MSG_PONG &&
             (hs_get32(m->view->frame + HS_OFF_CLUSTER_NAME) != 0 ||
              hs_wire_id_is_anonymous(m->sender)))
        core_pong(c, l, NIL16, m);
    return true;
}

/* Dispatches a mesh or tree frame. Remembers a non-member's greeting, as its record may follow. */
static void recv_overlay(struct hs_core *c, uint16_t ix, const struct hs_event *ev)
{
    const struct hs_view *v = ev->recv.msg;
    struct link *link = core_link(c, ev->recv.link);

    if (is_fleet(c) && v->type == HS_MSG_MESH && (ix == NIL16 || link->node != ix))
        ix = core_recv_introduction(c, ev);
    bool is_member = ix != NIL16 && link->node == ix && !has_flag(c, ix, HS_NODE_HANDSHAKE);

    if (is_member && core_recv_definitions(c, ev))
        return;
    if (!is_member || (v->type == HS_MSG_MESH ? !core_mesh_is_enabled(c) : c->mesh.tree == NULL)) {
        COUNT(c, unknown_sender);
        core_tree_ignored(c, v);
        if (v->type == HS_MSG_MESH && !link->outbound)
            link->was_greeted = (hs_get64(v->frame + HS_OFF_MESH_FLAGS) & HS_MESH_NEIGHBOUR) != 0;
        return;
    }
    if (v->type == HS_MSG_MESH)
        core_mesh_start(c, false);
    /* Broadcast frames always count, because a long message may be delaying the heartbeat. */
    if (v->type != HS_MSG_MESH || !link->outbound || is_fleet(c) || !core_is_deaf(c, ix))
        edit_cold(c, ix)->data_received[link->outbound] = c->now.mono.ms;
    if (v->type == HS_MSG_MESH)
        core_recv_mesh(c, ix, ev);
    else if (v->type == HS_MSG_RUN)
        core_recv_run(c, ix, ev);
    else if (v->type == HS_MSG_TREE)
        core_recv_tree(c, ix, ev);
    else if (v->type == HS_MSG_ASK)
        core_recv_ask(c, ix);
    else
        COUNT(c, unknown_type);
}

/* For statistics and DEBUG, a mesh frame counts as a PING if it asks for a reply, else as a PONG.
 */
static uint16_t counted_type(const struct hs_view *v)
{
    if (v->type != HS_MSG_MESH || (v->marks & HS_VIEW_LIGHT) == 0)
        return v->type;
    return hs_get64(v->frame + HS_OFF_MESH_FLAGS) & HS_MESH_WANTS_REPLY ? HS_MSG_PING : HS_MSG_PONG;
}

/* A node that joins a fleet is no stranger, unless it is banned or has this node's ID. */
static bool is_joiner(struct hs_core *c, struct hs_link l, const struct message *m)
{
    bool has_own_id = memcmp(m->sender, c->hot[SELF].id.hex, HS_ID_LEN) == 0;

    return is_fleet_hello(c, core_link(c, l), NIL16, m) && !core_blacklisted(c, m->sender) &&
           (!has_own_id || core_link(c, l)->process == c->own.process);
}

static void recv_full(struct hs_core *c, struct hs_link l, uint16_t ix, const struct message *m)
{
    if (ix != NIL16) {
        edit_cold(c, ix)->data_received[core_link(c, l)->outbound] = c->now.mono.ms;
        core_reconnect_now(c, ix);
        core_recv_header(c, l, ix, m);
    } else if (!is_joiner(c, l, m)) {
        core_stranger(c, l, m);
    }
    if (is_fleet_hello(c, core_link(c, l), ix, m))
        core_fleet_read_hello(c, l, ix, m);
    else
        dispatch(c, l, ix, m);
}

/* Whatever a header says, its sender is a master without slots to a fleet member. */
static void drop_role(struct message *m)
{
    static const uint8_t none[HS_SLOTS_BYTES];

    m->slots = m->slaveof = none;
    m->flags = (uint16_t)((m->flags & ~HS_NODE_SLAVE) | HS_NODE_MASTER);
}

void core_recv(struct hs_core *c, const struct hs_event *ev)
{
    const struct hs_view *v = ev->recv.msg;
    struct hs_link l = ev->recv.link;
    uint16_t ix;

    if (core_link(c, l) == NULL) {
        COUNT(c, stale_links);
        return;
    }
    uint16_t type = counted_type(v);
    if (type < HS_MSG_TYPES)
        c->received[type]++;
    if (core_is_filtered(c, type)) {
        COUNT(c, filtered);
        if (c->drop.closes_link)
            drop_link(c, l);
        return;
    }
    if ((v->marks & HS_VIEW_LIGHT) == 0)
        core_marks_heard(c, core_link(c, l), v->frame, core_tags_stamp(c, SELF) != 0);
    struct message m = core_read_header(v);
    m.parsed = ev->recv.parsed;
    if (is_fleet(c))
        drop_role(&m);
    if (has_wrong_id(c, core_link(c, l), &m)) {
        wrong_id(c, core_link(c, l)->node, &m);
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
    ix = sender_of(c, l, &m);
    if ((v->marks & HS_VIEW_LIGHT) != 0 && hs_wire_is_overlay(v->type)) {
        recv_overlay(c, ix, ev);
        return;
    }
    if ((v->marks & HS_VIEW_LIGHT) != 0) {
        if (ix == NIL16 || has_flag(c, ix, HS_NODE_HANDSHAKE)) {
            COUNT(c, light_unbound);
            drop_link(c, l);
            return;
        }
        edit_cold(c, ix)->data_received[core_link(c, l)->outbound] = c->now.mono.ms;
        core_recv_publish(c, &m);
        return;
    }
    recv_full(c, l, ix, &m);
}
