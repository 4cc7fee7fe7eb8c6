/* recv_ping.c - handles PING, PONG and MEET: handshake, address, liveness, role, slots, gossip. */
#include "cluster/calls.h"

/* Takes this node's IP address from the local end of an inbound link: on every MEET, and once after
 * start-up, because the address in nodes.conf may be stale. */
static void learn_own_address(struct hs_core *c, struct hs_link l, const struct message *m)
{
    const char *local = c->local_ips[core_link(c, l)->local];

    if (c->conf.announce_ip[0] != '\0' || (m->type != HS_MSG_MEET && c->own_ip_learned) ||
        core_link(c, l)->outbound || local[0] == '\0')
        return;
    c->own_ip_learned = true;
    struct address mine = core_known_address(c, SELF);

    if (memcmp(mine.ip, local, HS_IP_LEN) == 0)
        return;
    core_node_address(c, SELF, local, mine.port, mine.pport, c->conf.cport);
    core_note(c, HS_NOTE_OWN_ADDRESS, SELF, HS_NIL, 0);
    core_want_save(c);
}

/* Starts a handshake with an unknown sender after its MEET, or if an earlier handshake failed on
 * this side only. */
static void meet(struct hs_core *c, struct hs_link l, const struct message *m)
{
    struct address a;

    core_address_of(c, l, m, &a);
    if (a.cport != 0 && !core_is_departing(c) &&
        (m->type == HS_MSG_MEET ||
         (!core_blacklisted(c, m->sender) &&
          (core_is_contact(c, m->sender) || core_handshake_failed_before(c, a.ip, a.cport)))))
        core_handshake_start(c, a.ip, a.port, a.cport, 0);
}

/* Handles the reply that reveals a handshake node's ID. Returns true if the node was removed. */
static bool finish_handshake(struct hs_core *c, struct hs_link l, uint16_t node, uint16_t sender,
                             const struct message *m)
{
    const uint8_t *id = m->sender;
    uint16_t role = m->flags & (HS_NODE_MASTER | HS_NODE_SLAVE);

    if (sender != NIL16 || memcmp(id, c->hot[SELF].id.hex, HS_ID_LEN) == 0) {
        /* The handshake entry duplicates a known node, whose address may have changed. */
        if (sender != NIL16 && sender != node)
            core_address_heard(c, l, sender, m);
        core_node_remove(c, node);
        return true;
    }
    if (!hs_wire_id_valid(id)) {
        COUNT(c, id_mismatch);
        core_node_remove(c, node);
        return true;
    }
    core_node_rename(c, node, id);
    core_node_flags(c, node, one_role(role), HS_NODE_HANDSHAKE | HS_NODE_MEET);
    edit_cold(c, node)->data_received[true] = c->now.mono.ms;
    core_note(c, HS_NOTE_HANDSHAKE_DONE, node, HS_NIL, 0);
    core_want_save(c);
    if (c->members.n > 2 && (!c->mesh.is_sparse || c->stock_n > 0 ||
                             !core_link(c, l)->reads_mesh)) /* tell the others */
        core_introduce(c);
    return false;
}

/* Another ID answers at this node's address. Clears the address but, unlike Redis, keeps the PONG
 * timeout running: a dead master whose address was reused must still become FAIL. */
void core_wrong_id(struct hs_core *c, uint16_t node)
{
    COUNT(c, id_mismatch);
    core_note(c, HS_NOTE_ID_MISMATCH, node, HS_NIL, 0);
    if (c->hot[node].ping_sent == 0)
        c->hot[node].ping_sent = c->now.mono.ms;
    core_node_flags(c, node, HS_NODE_NOADDR, 0);
    core_node_address(c, node, "", 0, 0, 0);
    core_close_outbound(c, node, 0);
    core_want_save(c);
    core_address_lost(c, node);
    core_entry_doubt(c, node);
}

/* Completes any handshake on the outbound link. Returns true if the message must be dropped. */
static bool check_identity(struct hs_core *c, struct hs_link l, uint16_t node, uint16_t *sender,
                           const struct message *m)
{
    if (has_flag(c, node, HS_NODE_HANDSHAKE)) {
        if (finish_handshake(c, l, node, *sender, m))
            return true;
        /* Redis waits for the next message to read slots and gossip, which can take minutes. */
        *sender = node;
        core_recv_header(c, l, node, m);
        core_reschedule(c, node);
        return false;
    }
    core_node_flags(c, node, 0, HS_NODE_MEET);
    return false;
}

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

/* Applies a member's PING, PONG or MEET, in the same order as Redis. */
static void read_sender(struct hs_core *c, struct hs_link l, uint16_t ix, const struct message *m)
{
    bool on_our_link = core_link(c, l)->outbound;
    bool was_replica = has_flag(c, ix, HS_NODE_SLAVE);
    uint16_t flags = m->flags;

    if (!on_our_link || cold_of(c, ix)->standing != STANDING_SAVED) /* a reset node also replies */
        core_set_standing(c, ix, STANDING_HEARD);
    core_mesh_header(c, l, ix, m);
    core_meeting_read(c, ix, m);
    bool is_sparse_peer = c->mesh.is_sparse && hs_wire_marks(m->view->frame).mesh == HS_MESH_SPARSE;
    bool has_record = c->mesh.is_sparse && c->mesh.entries[ix].record_len > 0;

    if (!has_record)
        core_node_flags(c, ix, flags & HS_NODE_NOFAILOVER, (uint16_t)(HS_NODE_NOFAILOVER & ~flags));
    if (m->type == HS_MSG_PING && !on_our_link)
        core_address_heard(c, l, ix, m);
    if (m->type == HS_MSG_PONG && on_our_link) {
        core_answered(c, ix);
        core_probe(c, ix);
        core_roll_read(c, m);
        if (core_handover_answered(c, ix, m))
            core_finish_released_imports(c, ix, m->slots);
        core_link(c, l)->was_greeted = false;
        core_mesh_greet(c, ix);
        core_address_answered(c, l, ix, m);
    }
    if (m->epochs_refused)
        return; /* the role and the slots cannot be trusted without valid epochs */
    /* The sender's gossip is ignored from now on, so it could never withdraw its reports. */
    if ((has_record || is_sparse_peer) && m->view->gossip_n > 0)
        core_reports_by(c, ix);
    core_resume_if_promoted(c, ix, m); /* a replica's record has no slots */
    if (has_record)
        return; /* a header has no version, so it could undo a newer record */
    core_recv_role(c, ix, m);
    core_claim_check(c, ix, was_replica && has_flag(c, ix, HS_NODE_MASTER), m);
    if (i_am_master(c) && has_flag(c, ix, HS_NODE_MASTER))
        core_epoch_collision(c, ix, m->config_epoch);
    if (is_sparse_peer) {
        core_node_peer(c, ix, PEER_HEARSAY);
    } else {
        core_digest_header(c, ix, m);
        core_gossip_read(c, ix, m);
    }
    core_ext_read(c, ix, m);
    core_tags_read_header(c, l, ix, m);
    if (m->view->ext_n > 0)
        core_read_life(c, ix, m);
}

void core_recv_ping(struct hs_core *c, struct hs_link l, uint16_t sender, const struct message *m)
{
    struct link *link = core_link(c, l);

    if (m->type == HS_MSG_PING && sender == NIL16 && hs_wire_id_is_anonymous(m->sender)) {
        /* `join` uses this probe to distinguish a data server from a hearsayd. The probe may come
         * over loopback, so it must not set our own address. */
        core_pong(c, l, NIL16, m);
        return;
    }
    core_tree_read_header(c, link, m->view->frame);
    link->has_header = true;
    link->reads_mesh = hs_wire_marks(m->view->frame).mesh != HS_MESH_NONE;
    if (sender != NIL16 && hs_wire_marks(m->view->frame).mesh == HS_MESH_SPARSE)
        core_mesh_start(c, false); /* before replying: see core_mesh_header() */
    if (sender != NIL16 && m->type == HS_MSG_MEET)
        c->mesh.must_refute = true; /* the sender may have forgotten this node's current record */
    if (m->type != HS_MSG_PONG) {
        learn_own_address(c, l, m);
        if (sender == NIL16 && !link->outbound &&
            memcmp(m->sender, c->hot[SELF].id.hex, HS_ID_LEN) != 0)
            meet(c, l, m);
        core_pong(c, l, sender, m);
    }
    if (link->outbound && check_identity(c, l, link->node, &sender, m))
        return;
    if (link->owes_marks && sender != NIL16)
        core_ping_with_marks(c, sender); /* before read_sender() sends the first mesh frame */
    if (sender != NIL16 && !has_flag(c, sender, HS_NODE_HANDSHAKE))
        read_sender(c, l, sender, m);
    else
        COUNT(c, unknown_sender);
    if (m->type == HS_MSG_PING && has_direct_members(c) &&
        core_gossip_mode(c, m->members_hash) == GOSSIP_WITH_DIGEST)
        core_turn_hasten(c);
}
