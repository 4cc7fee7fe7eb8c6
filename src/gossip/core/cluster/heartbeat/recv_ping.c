/* recv_ping.c - handles PING, PONG and MEET. Start at core_recv_ping(), at the end.
 *
 * The three messages have the same contents: a header that describes the sender, gossip about other
 * nodes, and extensions. A PING or a MEET asks for a PONG. Only a PONG on this node's own outbound
 * link proves that the sender is alive. identity.c has the handshake with an unknown sender.
 */
#include "cluster/calls.h"

/* ---- Redis's steps ---- */

/* Handles a PONG or a mesh heartbeat reply that arrived on the outbound link. */
void core_answered(struct hs_core *c, uint16_t ix)
{
    core_mesh_answered(c, ix);
    if (c->hot[ix].ping_sent != 0 && !cold_of(c, ix)->has_inbound)
        core_link_bind_waiting(c, ix); /* O(links), so only for a solicited reply */
    int64_t ms = core_node_answered(c, ix);

    if (ms >= 0)
        core_pong_took(c, ms);
    core_clear_failure(c, ix);
    core_reschedule(c, ix); /* cancel the PONG timeout */
}

static void read_pong(struct hs_core *c, struct hs_link l, uint16_t ix, const struct message *m)
{
    core_answered(c, ix);
    core_probe(c, ix);
    core_roll_read(c, m);
    if (core_handover_answered(c, ix, m))
        core_finish_released_imports(c, ix, m->slots);
    core_link(c, l)->was_greeted = false;
    core_mesh_greet(c, ix); /* the link works, so a sparse mesh may use it too */
    core_address_answered(c, l, ix, m);
}

/* A PING shows where the sender is, and a PONG that it is alive. */
static void read_liveness(struct hs_core *c, struct hs_link l, uint16_t ix, const struct message *m)
{
    bool on_our_link = core_link(c, l)->outbound;

    if (m->type == HS_MSG_PING && !on_our_link)
        core_address_heard(c, l, ix, m);
    if (m->type == HS_MSG_PONG && on_our_link)
        read_pong(c, l, ix, m);
}

static void read_flags(struct hs_core *c, uint16_t ix, const struct message *m)
{
    core_node_flags(c, ix, m->flags & HS_NODE_NOFAILOVER,
                    (uint16_t)(HS_NODE_NOFAILOVER & ~m->flags));
}

/* The higher config epoch wins a slot, so two masters must not share an epoch. */
static void read_role_and_slots(struct hs_core *c, uint16_t ix, bool was_replica,
                                const struct message *m)
{
    core_resume_if_promoted(c, ix, m);
    core_recv_role(c, ix, m);
    core_claim_check(c, ix, was_replica && has_flag(c, ix, HS_NODE_MASTER), m);
    if (i_am_master(c) && has_flag(c, ix, HS_NODE_MASTER))
        core_epoch_collision(c, ix, m->config_epoch);
}

static void read_gossip(struct hs_core *c, uint16_t ix, const struct message *m)
{
    core_digest_header(c, ix, m);
    core_gossip_read(c, ix, m);
}

static void read_extensions(struct hs_core *c, struct hs_link l, uint16_t ix,
                            const struct message *m)
{
    core_ext_read(c, ix, m);
    core_tags_read_header(c, l, ix, m);
    if (m->view->ext_n > 0)
        core_read_life(c, ix, m);
}

/* Applies a member's message, in the same order as Redis. */
static void read_as_redis(struct hs_core *c, struct hs_link l, uint16_t ix, const struct message *m)
{
    bool was_replica = has_flag(c, ix, HS_NODE_SLAVE);

    read_flags(c, ix, m);
    read_liveness(c, l, ix, m);
    if (m->epochs_refused)
        return; /* the role and the slots cannot be trusted without valid epochs */
    read_role_and_slots(c, ix, was_replica, m);
    read_gossip(c, ix, m);
    read_extensions(c, l, ix, m);
}

/* ---- the sparse mesh, where versioned records replace gossip (docs/internals/mesh.md) ---- */

/* Reads the marks that hearsay puts into the header's reserved bytes. */
static void read_mesh_marks(struct hs_core *c, struct link *link, uint16_t sender,
                            const struct message *m)
{
    uint8_t mark = hs_wire_marks(m->view->frame).mesh;

    core_tree_read_header(c, link, m->view->frame);
    link->has_header = true;
    link->reads_mesh = mark != HS_MESH_NONE;
    if (sender != NIL16 && mark == HS_MESH_SPARSE)
        core_mesh_start(c, false); /* before replying: see core_mesh_header() */
    if (sender != NIL16 && m->type == HS_MSG_MEET)
        c->mesh.must_refute = true; /* the sender may have forgotten this node's current record */
}

static bool is_mesh_peer(const struct hs_core *c, uint16_t ix, const struct message *m)
{
    return c->mesh.is_sparse && (c->mesh.entries[ix].record_len > 0 ||
                                 hs_wire_marks(m->view->frame).mesh == HS_MESH_SPARSE);
}

/* A header has no version, so it could undo a newer record. It counts only until a record exists.
 */
static void read_as_mesh(struct hs_core *c, struct hs_link l, uint16_t ix, const struct message *m)
{
    bool was_replica = has_flag(c, ix, HS_NODE_SLAVE);
    bool has_record = c->mesh.entries[ix].record_len > 0;

    if (!has_record)
        read_flags(c, ix, m);
    read_liveness(c, l, ix, m);
    if (m->epochs_refused)
        return;
    /* The sender's gossip is ignored from now on, so it could never withdraw its reports. */
    if (m->view->gossip_n > 0)
        core_reports_by(c, ix);
    if (has_record) {
        core_resume_if_promoted(c, ix, m); /* a replica's record has no slots */
        return;
    }
    read_role_and_slots(c, ix, was_replica, m);
    core_node_peer(c, ix, PEER_HEARSAY);
    read_extensions(c, l, ix, m);
}

/* ---- a message arrives ---- */

static void reply(struct hs_core *c, struct hs_link l, uint16_t sender, const struct message *m)
{
    core_learn_own_address(c, l, m);
    if (sender == NIL16 && !core_link(c, l)->outbound &&
        memcmp(m->sender, c->hot[SELF].id.hex, HS_ID_LEN) != 0)
        core_meet_sender(c, l, m);
    core_pong(c, l, sender, m);
}

static void read_member(struct hs_core *c, struct hs_link l, uint16_t ix, const struct message *m)
{
    /* A node that was reset also replies. */
    if (!core_link(c, l)->outbound || cold_of(c, ix)->standing != STANDING_SAVED)
        core_set_standing(c, ix, STANDING_HEARD);
    core_mesh_header(c, l, ix, m);
    core_meeting_read(c, ix, m);
    if (is_mesh_peer(c, ix, m))
        read_as_mesh(c, l, ix, m);
    else
        read_as_redis(c, l, ix, m);
}

/* `sender` is NIL16 for a node that is not in the table. */
void core_recv_ping(struct hs_core *c, struct hs_link l, uint16_t sender, const struct message *m)
{
    struct link *link = core_link(c, l);

    if (m->type == HS_MSG_PING && sender == NIL16 && hs_wire_id_is_anonymous(m->sender)) {
        /* `join` uses this probe to distinguish a data server from a hearsayd. The probe may come
         * over loopback, so it must not set our own address. */
        core_pong(c, l, NIL16, m);
        return;
    }
    read_mesh_marks(c, link, sender, m);
    if (m->type != HS_MSG_PONG)
        reply(c, l, sender, m);
    if (link->outbound && core_check_identity(c, l, link->node, &sender, m))
        return;
    if (link->owes_marks && sender != NIL16)
        core_ping_with_marks(c, sender); /* before read_member() sends the first mesh frame */
    if (sender != NIL16 && !has_flag(c, sender, HS_NODE_HANDSHAKE))
        read_member(c, l, sender, m);
    else
        COUNT(c, unknown_sender);
    if (m->type == HS_MSG_PING && has_direct_members(c) &&
        core_gossip_mode(c, m->members_hash) == GOSSIP_WITH_DIGEST)
        core_turn_hasten(c);
}
