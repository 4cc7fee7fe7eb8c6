/* frames.c - the first look at a frame: its header, its sender, and the frames of the tree. */
#include "common/common.h"

/* Returns 0 for an epoch above EPOCH_MAX, so that it wins no slot or vote. */
uint64_t core_read_epoch(const uint8_t *p)
{
    uint64_t epoch = hs_get64(p);

    return epoch > EPOCH_MAX ? 0 : epoch;
}

/* Decodes a header. If either epoch exceeds EPOCH_MAX, both are rejected. */
struct message core_read_header(const struct hs_view *v)
{
    const uint8_t *p = v->frame;

    if ((v->marks & HS_VIEW_LIGHT) != 0)
        return (struct message){.view = v, .type = v->type};
    uint64_t current_epoch = hs_get64(p + HS_OFF_CURRENT_EPOCH);
    uint64_t config_epoch = hs_get64(p + HS_OFF_CONFIG_EPOCH);
    bool refused = current_epoch > EPOCH_MAX || config_epoch > EPOCH_MAX;
    return (struct message){
        .view = v,
        .sender = p + HS_OFF_SENDER,
        .slaveof = p + HS_OFF_SLAVEOF,
        .slots = p + HS_OFF_SLOTS,
        .current_epoch = refused ? 0 : current_epoch,
        .config_epoch = refused ? 0 : config_epoch,
        .members_hash = hs_get64(p + HS_OFF_MEMBERS),
        .repl_offset = (int64_t)hs_get64(p + HS_OFF_OFFSET),
        .type = v->type,
        .flags = hs_get16(p + HS_OFF_FLAGS),
        .mflags = p[HS_OFF_MFLAGS],
        .epochs_refused = refused,
    };
}

/* For statistics and DEBUG, a mesh frame counts as a PING if it asks for a reply, else as a PONG.
 */
static uint16_t counted_type(const struct hs_view *v)
{
    if (v->type != HS_MSG_MESH || (v->marks & HS_VIEW_LIGHT) == 0)
        return v->type;
    return hs_get64(v->frame + HS_OFF_MESH_FLAGS) & HS_MESH_WANTS_REPLY ? HS_MSG_PING : HS_MSG_PONG;
}

/* Closes a link as if the other end had. */
void core_drop_link(struct hs_core *c, struct hs_link l)
{
    core_link_down(c, l);
    core_act(c, HS_ACT_CLOSE)->close = l;
}

/* Counts the frame, and decodes its header. False if the link is gone, or DEBUG drops the frame. */
bool core_open_frame(struct hs_core *c, const struct hs_event *ev, struct message *m)
{
    const struct hs_view *v = ev->recv.msg;
    struct link *link = core_link(c, ev->recv.link);

    if (link == NULL) {
        COUNT(c, stale_links);
        return false;
    }
    uint16_t type = counted_type(v);
    if (type < HS_MSG_TYPES)
        c->received[type]++;
    if (core_is_filtered(c, type)) {
        COUNT(c, filtered);
        if (c->drop.closes_link)
            core_drop_link(c, ev->recv.link);
        return false;
    }
    if ((v->marks & HS_VIEW_LIGHT) == 0)
        core_marks_heard(c, link, v->frame, core_tags_stamp(c, SELF) != 0);
    *m = core_read_header(v);
    m->parsed = ev->recv.parsed;
    return true;
}

/* Whether a frame on an outbound link has an unexpected sender ID. Redis checks only PING, PONG and
 * MEET, after applying the epochs. We check every type first, including votes and FAIL. That is
 * compatible, because Redis sends only PONG on a link that it has accepted. */
bool core_has_wrong_id(struct hs_core *c, const struct link *link, const struct message *m)
{
    return link->outbound && !has_flag(c, link->node, HS_NODE_HANDSHAKE) &&
           (m->view->marks & HS_VIEW_LIGHT) == 0 &&
           memcmp(m->sender, c->hot[link->node].id.hex, HS_ID_LEN) != 0;
}

/* Returns the sender's index, or NIL16. As in Redis 7.0 and later, a bound link determines the
 * sender, whatever ID the frame has. An inbound link is bound to its first known sender. A light
 * frame has no ID, so an unbound link uses the ID of its previous frame. */
uint16_t core_sender_of(struct hs_core *c, struct hs_link l, const struct message *m)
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

/* Whether a peer of another cluster gets a bare PONG that names this cluster. That is for peers
 * with a cluster name, and for `join`. Redis would take it as acceptance. */
bool core_tells_name(const struct message *m)
{
    return m->type != HS_MSG_PONG && (hs_get32(m->view->frame + HS_OFF_CLUSTER_NAME) != 0 ||
                                      hs_wire_id_is_anonymous(m->sender));
}

/* Records the verdict on a PING, PONG or MEET. A named node reads nothing else on a link, and sends
 * no gossip, until a header has passed. */
void core_admit(struct hs_core *c, struct link *link, const struct message *m,
                enum admission admission)
{
    link->process = hs_get32(m->view->frame + HS_OFF_PROCESS);
    link->is_admitted = admission == ADMITTED;
    c->counters[COUNT_other_cluster] += admission == REFUSED_NAME || admission == REFUSED_KIND;
}

/* A banned node's PING is answered, so that the node learns of its removal. */
bool core_is_banned(const struct hs_core *c, const struct message *m)
{
    return core_blacklisted(c, m->sender) && m->type != HS_MSG_PING &&
           !core_blacklist_is_lifted(c, m->sender, 0);
}

/* Handles the frames of the overlay that concern no protocol. Returns true for a member's mesh
 * frame, which is left to the caller. Remembers a stranger's greeting, as its record may follow. */
bool core_recv_overlay(struct hs_core *c, uint16_t ix, const struct hs_event *ev)
{
    const struct hs_view *v = ev->recv.msg;
    struct link *link = core_link(c, ev->recv.link);
    bool is_member = ix != NIL16 && link->node == ix && !has_flag(c, ix, HS_NODE_HANDSHAKE);

    if (is_member && core_recv_definitions(c, ev))
        return false;
    if (!is_member || (v->type == HS_MSG_MESH ? !core_mesh_is_enabled(c) : c->mesh.tree == NULL)) {
        COUNT(c, unknown_sender);
        core_tree_ignored(c, v);
        if (v->type == HS_MSG_MESH && !link->outbound)
            link->was_greeted = (hs_get64(v->frame + HS_OFF_MESH_FLAGS) & HS_MESH_NEIGHBOUR) != 0;
        return false;
    }
    if (v->type == HS_MSG_MESH)
        return true;
    /* Broadcast frames always count, because a long message may be delaying the heartbeat. */
    edit_cold(c, ix)->data_received[link->outbound] = c->now.mono.ms;
    if (v->type == HS_MSG_RUN)
        core_recv_run(c, ix, ev);
    else if (v->type == HS_MSG_TREE)
        core_recv_tree(c, ix, ev);
    else if (v->type == HS_MSG_ASK)
        core_recv_ask(c, ix);
    else
        COUNT(c, unknown_type);
    return false;
}

void core_mark_header(const struct hs_core *c, uint8_t *header)
{
    hs_put32(header + HS_OFF_TAGS_STAMP, core_tags_stamp(c, SELF));
    core_tree_put_header(c, header);
    header[HS_OFF_MESH] = (uint8_t)core_mesh_mark(c);
}
