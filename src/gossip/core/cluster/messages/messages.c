/* messages.c - builds the common header, and the messages without gossip.
 *
 * Every message starts as a copy of c->hdr, which holds only durable state. While a change awaits
 * its save, messages keep the old header, so sending never waits for the disk.
 */
#include "core_int.h"

/* ---- the header ---- */

static bool waits_for_disk(const struct hs_core *c)
{
    return c->saves.sync_wanted || c->saves.sync_seq > c->saves.done_seq;
}

/* Rebuilds the header even if a save is pending. CLUSTER RESET needs that, so that the old identity
 * is not sent again. Losing a reset in a crash is harmless. */
void core_hdr_build(struct hs_core *c)
{
    const uint16_t sent =
        HS_NODE_MYSELF | HS_NODE_MASTER | HS_NODE_SLAVE | HS_NODE_MIGRATE_TO | HS_NODE_NOFAILOVER;
    uint16_t master = c->cold[SELF].master;
    uint8_t slots[HS_SLOTS_BYTES];

    c->hdr_due = false;
    c->mesh.is_own_due = true;
    c->mesh.own_epoch = c->cold[SELF].config_epoch;
    c->cache.frozen.valid = false; /* the frozen copy includes the slot bitmap */
    core_slots_bitmap(c, master == NIL16 ? SELF : master, false, slots);
    hs_wire_build_hdr(c->hdr, &(struct hs_hdr){
                                  .current_epoch = c->current_epoch,
                                  .config_epoch = core_epoch_of_master(c, SELF),
                                  .sender = c->hot[SELF].id,
                                  .slots = slots,
                                  .slaveof = master == NIL16 ? NULL : &c->hot[master].id,
                                  .myip = c->conf.announce_ip,
                                  .port = c->conf.tls_cluster ? c->conf.tls_port : c->conf.port,
                                  .pport = c->conf.tls_cluster ? c->conf.port : c->conf.tls_port,
                                  .cport = c->conf.cport,
                                  .flags = (uint16_t)((c->hot[SELF].flags & sent) | HS_NODE_LIGHT),
                              });
}

/* Rebuilds the header if it is outdated and the changes are on disk. */
void core_hdr_refresh(struct hs_core *c)
{
    if (c->hdr_due && !waits_for_disk(c))
        core_hdr_build(c);
}

/* The current epoch for outgoing headers. It does not advance while a synchronous save is pending
 * or an election holds its epoch back. An epoch learned from a peer needs no save. */
uint64_t core_epoch_to_send(struct hs_core *c)
{
    if (!waits_for_disk(c) && c->now.mono.ms >= c->election.held_until)
        c->sent_epoch = c->current_epoch;
    return c->sent_epoch;
}

/* ---- messages ---- */

uint8_t *core_msg_begin_without_slots(struct hs_core *c, uint32_t len_max, uint8_t mflags)
{
    uint8_t *p = c->out->bytes + c->out->bytes_n;

    HS_ASSERT(len_max <= core_bytes_left(c));
    core_hdr_refresh(c);
    memcpy(p, c->hdr, HS_OFF_SLOTS);
    memcpy(p + HS_OFF_SLAVEOF, c->hdr + HS_OFF_SLAVEOF, HS_HDR_LEN - HS_OFF_SLAVEOF);
    hs_put64(p + HS_OFF_CURRENT_EPOCH, core_epoch_to_send(c));
    hs_put32(p + HS_OFF_TAGS_STAMP, core_tags_stamp(c, SELF));
    p[HS_OFF_ABILITIES] |= is_slotless(c) ? HS_ABLE_SLOTLESS : 0;
    core_tree_put_header(c, p);
    p[HS_OFF_MESH] = (uint8_t)core_mesh_mark(c);
    hs_put64(p + HS_OFF_MEMBERS, core_members_hash(c));
    hs_put64(p + HS_OFF_OFFSET, (uint64_t)c->cold[SELF].repl_offset);
    p[HS_OFF_MODE] = c->conf.is_monitor ? HS_MODE_MONITOR : HS_MODE_MEMBER;
    p[HS_OFF_STATE] = c->state.ok ? 0 : 1;
    p[HS_OFF_MFLAGS] = mflags;
    if (i_am_master(c) && c->manual.end_at != 0)
        p[HS_OFF_MFLAGS] |= HS_MFLAG_PAUSED;
    return p;
}

/* Starts a message with this node's header. Finish the message with core_msg_end(). */
uint8_t *core_msg_begin(struct hs_core *c, uint32_t len_max, uint8_t mflags)
{
    uint8_t *p = core_msg_begin_without_slots(c, len_max, mflags);

    memcpy(p + HS_OFF_SLOTS, c->hdr + HS_OFF_SLOTS, HS_SLOTS_BYTES);
    return p;
}

/* Emits a SEND action for a frame in the step's output buffer. */
struct hs_action *core_send(struct hs_core *c, struct hs_link l, uint32_t off, uint32_t len,
                            uint16_t type)
{
    struct hs_action *a = core_act(c, HS_ACT_SEND);

    a->link = l;
    a->off = off;
    a->len = len;
    a->control = type != HS_MSG_PUBLISH && type != HS_MSG_PUBLISHSHARD;
    c->sent[type]++;
    return a;
}

/* Whether the step's output has room for another PING, plus a reserve for mandatory messages. */
bool core_can_ping(const struct hs_core *c)
{
    uint32_t entries = c->nodes_n / 10 + 3 + c->cache.pfail_n;

    /* core_broadcast_fails() relies on this check to fit a whole FAIL batch. */
    _Static_assert(FAIL_BATCH_MAX * HS_FAIL_LEN <= HS_HDR_LEN + 2 * EXT_BYTES_MAX + HS_UPDATE_LEN,
                   "and a header of its own is left");
    return core_bytes_left(c) >=
           2 * (HS_HDR_LEN + EXT_BYTES_MAX) + HS_UPDATE_LEN + entries * HS_GOSSIP_LEN;
}

/* Overlay members get no broadcasts, because the sparse mesh relays changes to them. */
bool core_gets_broadcasts(const struct hs_core *c, uint16_t ix)
{
    return is_used(c, ix) && c->cold[ix].link_state == LINK_UP &&
           !has_flag(c, ix, HS_NODE_HANDSHAKE) && !is_overlay(c, ix);
}

/* Whether the step has room for one action per node, plus a margin. */
bool core_can_broadcast(const struct hs_core *c)
{
    return c->out->max - c->out->n >= c->nodes_n + 64;
}

/* Other replicas of the shard defer once they see this node's vote request. Relayed over a busy
 * mesh, the request would arrive too late, and the votes would be split. */
static bool is_linked_sibling(const struct hs_core *c, uint16_t ix)
{
    return is_overlay(c, ix) && c->cold[ix].link_state == LINK_UP &&
           c->cold[ix].master == c->cold[SELF].master;
}

/* Sends one frame to all connected direct members, and to the shard's other replicas. */
static void send_all(struct hs_core *c, uint32_t len, uint16_t type)
{
    uint32_t off = core_msg_end(c, len);

    for (uint16_t i = 1; i < c->nodes_hi; i++)
        if (core_gets_broadcasts(c, i) || is_linked_sibling(c, i))
            core_send(c, c->cold[i].outbound, off, len, type);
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
        off[k] = core_msg_end(
            c, hs_wire_build_fail(core_msg_begin(c, HS_FAIL_LEN, 0), &c->hot[about[k]].id));
    }
    for (; *to < c->nodes_hi && sent + n <= max && core_can_broadcast(c); ++*to) {
        if (!core_gets_broadcasts(c, *to) || (is_slotless(c) && !c->cold[*to].confirms))
            continue;
        for (uint32_t k = 0; k < n; k++)
            core_send(c, c->cold[*to].outbound, off[k], HS_FAIL_LEN, HS_MSG_FAIL);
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
        core_send(c, c->cold[to].outbound, core_msg_end(c, len), len, HS_MSG_AUTH_REQUEST);
}

void core_send_mfstart(struct hs_core *c, uint16_t to)
{
    if (c->cold[to].link_state == LINK_UP) {
        uint32_t len = hs_wire_build_plain(core_msg_begin(c, HS_HDR_LEN, 0), HS_MSG_MFSTART);
        core_send(c, c->cold[to].outbound, core_msg_end(c, len), len, HS_MSG_MFSTART);
    }
}

/* Sends `to` an UPDATE with the slots of `about`. Does nothing without an outbound link. */
void core_send_update(struct hs_core *c, uint16_t to, uint16_t about)
{
    uint8_t slots[HS_SLOTS_BYTES];
    uint32_t len;

    if (c->cold[to].link_state != LINK_UP || (about == SELF && waits_for_disk(c)))
        return;
    if (is_overlay(c, to) && (about == SELF || is_overlay(c, about) || !core_can_ping(c)))
        return; /* the receiver gets the owner's record instead */
    core_slots_bitmap(c, about, true, slots);
    len = hs_wire_build_update(core_msg_begin(c, HS_UPDATE_LEN, 0), c->cold[about].config_epoch,
                               &c->hot[about].id, slots);
    core_send(c, c->cold[to].outbound, core_msg_end(c, len), len, HS_MSG_UPDATE);
    COUNT(c, updates_sent);
    core_note(c, HS_NOTE_UPDATE_SENT, to, about, 0);
}

/* Sends AUTH_ACK with exactly the epoch of the saved vote. With a later epoch, the candidate could
 * count the vote in its next election while we vote for another candidate. Falls back to the
 * inbound link, because no other replica of the shard could use this vote. */
void core_send_vote(struct hs_core *c, uint16_t to, uint64_t epoch)
{
    const struct cold *n = &c->cold[to];
    uint8_t *p;
    uint32_t len;

    if (n->link_state != LINK_UP && !n->has_inbound)
        return;
    p = core_msg_begin(c, HS_HDR_LEN, 0);
    hs_put64(p + HS_OFF_CURRENT_EPOCH, epoch);
    len = hs_wire_build_plain(p, HS_MSG_AUTH_ACK);
    core_send(c, n->link_state == LINK_UP ? n->outbound : n->inbound, core_msg_end(c, len), len,
              HS_MSG_AUTH_ACK);
}
