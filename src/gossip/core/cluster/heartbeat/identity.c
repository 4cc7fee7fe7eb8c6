/* identity.c - what a heartbeat tells about who is who: addresses, handshakes and IDs. */
#include "cluster/calls.h"

/* Takes this node's IP address from the local end of an inbound link: on every MEET, and once after
 * start-up, because the address in nodes.conf may be stale. */
void core_learn_own_address(struct hs_core *c, struct hs_link l, const struct message *m)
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
void core_meet_sender(struct hs_core *c, struct hs_link l, const struct message *m)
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
bool core_check_identity(struct hs_core *c, struct hs_link l, uint16_t node, uint16_t *sender,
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
