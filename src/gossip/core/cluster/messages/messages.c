/* messages.c - builds and sends the messages without gossip. */
#include "cluster/calls.h"

/* Whether the step's output has room for another PING, plus a reserve for mandatory messages. */
bool core_can_ping(const struct hs_core *c)
{
    uint32_t entries = core_gossip_entries(c) + c->cache.pfail_n;

    /* core_broadcast_fails() relies on this check to fit a whole FAIL batch. */
    _Static_assert(FAIL_BATCH_MAX * HS_FAIL_LEN <= HS_HDR_LEN + 2 * EXT_BYTES_MAX + HS_UPDATE_LEN,
                   "and a header of its own is left");
    return core_bytes_left(c) >=
           2 * (HS_HDR_LEN + EXT_BYTES_MAX) + HS_UPDATE_LEN + entries * HS_GOSSIP_LEN;
}

/* Overlay members get no broadcasts, because the sparse mesh relays changes to them. */
bool core_gets_broadcasts(const struct hs_core *c, uint16_t ix)
{
    return is_used(c, ix) && cold_of(c, ix)->link_state == LINK_UP &&
           !has_flag(c, ix, HS_NODE_HANDSHAKE) && !is_overlay(c, ix);
}

/* Other replicas of the shard defer once they see this node's vote request. Relayed over a busy
 * mesh, the request would arrive too late, and the votes would be split. */
static bool is_linked_sibling(const struct hs_core *c, uint16_t ix)
{
    return is_overlay(c, ix) && cold_of(c, ix)->link_state == LINK_UP &&
           cold_of(c, ix)->master == cold_of(c, SELF)->master;
}

/* Commits a message without gossip. One folded copy suits every peer. */
static uint32_t end_message(struct hs_core *c, uint32_t len)
{
    if (c->conf.cluster_name == 0)
        hs_wire_fold_marks(c->out->bytes + c->out->bytes_n);
    return core_msg_end(c, len);
}

static void send_one(struct hs_core *c, struct hs_link l, uint32_t len, uint16_t type)
{
    core_send(c, l, end_message(c, len), len, type);
}

/* Sends one frame to all connected direct members, and to the shard's other replicas. */
static void send_all(struct hs_core *c, uint32_t len, uint16_t type)
{
    uint32_t off = end_message(c, len);

    for (uint16_t i = 1; i < c->nodes_hi; i++)
        if (core_gets_broadcasts(c, i) || is_linked_sibling(c, i))
            core_send(c, cold_of(c, i)->outbound, off, len, type);
}

/* Sends FAIL about n nodes to each receiver from *to on, and advances *to. Stops at `max` messages
 * or a full output, and returns the number sent. In a slotless cluster, only members that follow
 * the slotless rule get the messages. */
uint32_t core_send_fails(struct hs_core *c, const uint16_t *about, uint32_t n, uint16_t *to,
                         uint32_t max)
{
    uint32_t off[FAIL_BATCH_MAX], sent = 0;

    HS_ASSERT(n <= FAIL_BATCH_MAX);
    for (uint32_t k = 0; k < n; k++) {
        uint32_t len = hs_wire_build_fail(core_msg_begin(c, HS_FAIL_LEN, 0), &c->hot[about[k]].id);
        off[k] = end_message(c, len);
    }
    for (; *to < c->nodes_hi && sent + n <= max && core_can_broadcast(c); ++*to) {
        if (!core_gets_broadcasts(c, *to) || (is_slotless(c) && !cold_of(c, *to)->confirms))
            continue;
        for (uint32_t k = 0; k < n; k++)
            core_send(c, cold_of(c, *to)->outbound, off[k], HS_FAIL_LEN, HS_MSG_FAIL);
        sent += n;
    }
    return sent;
}

/* Requests a vote from `to`, or from all nodes for NIL16. The header carries the saved election
 * epoch, not the current epoch, or votes for a later epoch would count towards this election. */
void core_send_auth_request(struct hs_core *c, uint64_t epoch, bool forced, uint16_t to)
{
    uint8_t *p = core_msg_begin(c, HS_HDR_LEN, forced ? HS_MFLAG_FORCEACK : 0);

    hs_put64(p + HS_OFF_CURRENT_EPOCH, epoch);
    uint32_t len = hs_wire_build_plain(p, HS_MSG_AUTH_REQUEST);
    if (to == NIL16)
        send_all(c, len, HS_MSG_AUTH_REQUEST);
    else
        send_one(c, cold_of(c, to)->outbound, len, HS_MSG_AUTH_REQUEST);
}

void core_send_mfstart(struct hs_core *c, uint16_t to)
{
    if (cold_of(c, to)->link_state == LINK_UP) {
        uint32_t len = hs_wire_build_plain(core_msg_begin(c, HS_HDR_LEN, 0), HS_MSG_MFSTART);
        send_one(c, cold_of(c, to)->outbound, len, HS_MSG_MFSTART);
    }
}

/* Sends `to` an UPDATE with the slots of `about`. Does nothing without an outbound link. */
void core_send_update(struct hs_core *c, uint16_t to, uint16_t about)
{
    uint8_t slots[HS_SLOTS_BYTES];
    uint32_t len;

    if (cold_of(c, to)->link_state != LINK_UP || (about == SELF && core_waits_for_disk(c)))
        return;
    if (is_overlay(c, to) && (about == SELF || is_overlay(c, about) || !core_can_ping(c)))
        return; /* the receiver gets the owner's record instead */
    core_slots_bitmap(c, about, true, slots);
    len = hs_wire_build_update(core_msg_begin(c, HS_UPDATE_LEN, 0), cold_of(c, about)->config_epoch,
                               &c->hot[about].id, slots);
    send_one(c, cold_of(c, to)->outbound, len, HS_MSG_UPDATE);
    COUNT(c, updates_sent);
    core_note(c, HS_NOTE_UPDATE_SENT, to, about, 0);
}

/* Sends AUTH_ACK with exactly the epoch of the saved vote. With a later epoch, the candidate could
 * count the vote in its next election while we vote for another candidate. Falls back to the
 * inbound link, because no other replica of the shard could use this vote. */
void core_send_vote(struct hs_core *c, uint16_t to, uint64_t epoch)
{
    const struct cold *n = cold_of(c, to);
    uint8_t *p;
    uint32_t len;

    if (n->link_state != LINK_UP && !n->has_inbound)
        return;
    p = core_msg_begin(c, HS_HDR_LEN, 0);
    hs_put64(p + HS_OFF_CURRENT_EPOCH, epoch);
    len = hs_wire_build_plain(p, HS_MSG_AUTH_ACK);
    send_one(c, n->link_state == LINK_UP ? n->outbound : n->inbound, len, HS_MSG_AUTH_ACK);
}
