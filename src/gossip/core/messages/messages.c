/* messages.c - how every message begins, and the short ones whole.
 *
 * Messages are copies of one header that holds only what is durable. While a
 * change that must be on disk first waits for its save, c->hdr stays as it
 * was, so we look to others as if we had not changed yet, and nothing waits.
 * All begin in core_msg_begin(), so that none can leave with another header.
 */
#include "core_int.h"

/* ---- the header ---- */

static bool waits_for_disk(const struct hs_core *c)
{
    return c->saves.sync_wanted || c->saves.sync_seq > c->saves.done_seq;
}

/* Rebuilds the header, durable or not: who was reset must not be met as what it
 * was, and if a crash takes the reset back, nothing was promised. */
void core_hdr_build(struct hs_core *c)
{
    const uint16_t sent =
        HS_NODE_MYSELF | HS_NODE_MASTER | HS_NODE_SLAVE | HS_NODE_MIGRATE_TO | HS_NODE_NOFAILOVER;
    uint16_t master = c->cold[SELF].master;
    uint8_t slots[HS_SLOTS_BYTES];

    c->hdr_due = false;
    c->mesh.is_own_due = true;
    c->mesh.own_epoch = c->cold[SELF].config_epoch;
    c->cache.frozen.valid = false; /* it has the slot bitmap */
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

/* The same if something in it changed and all of it is durable. */
void core_hdr_refresh(struct hs_core *c)
{
    if (c->hdr_due && !waits_for_disk(c))
        core_hdr_build(c);
}

/* What others sent needs no save; what we sent is not taken back. */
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

/* Starts a message: our header, with what changes from one to the next. */
uint8_t *core_msg_begin(struct hs_core *c, uint32_t len_max, uint8_t mflags)
{
    uint8_t *p = core_msg_begin_without_slots(c, len_max, mflags);

    memcpy(p + HS_OFF_SLOTS, c->hdr + HS_OFF_SLOTS, HS_SLOTS_BYTES);
    return p;
}

/* One action for bytes that are (or were just) appended. */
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

/* Room for another PING in this step? Its own size, and what a step must
 * always be able to add after it. */
bool core_can_ping(const struct hs_core *c)
{
    uint32_t entries = c->nodes_n / 10 + 3 + c->cache.pfail_n;

    /* A batch of FAIL messages, sent before a tick asks for more. */
    _Static_assert(FAIL_BATCH_MAX * HS_FAIL_LEN <= HS_HDR_LEN + 2 * EXT_BYTES_MAX + HS_UPDATE_LEN,
                   "and a header of its own is left");
    return core_bytes_left(c) >=
           2 * (HS_HDR_LEN + EXT_BYTES_MAX) + HS_UPDATE_LEN + entries * HS_GOSSIP_LEN;
}

/* Does it get what is broadcast? Overlay members get entries instead. */
bool core_gets_broadcasts(const struct hs_core *c, uint16_t ix)
{
    return is_used(c, ix) && c->cold[ix].link_state == LINK_UP &&
           !has_flag(c, ix, HS_NODE_HANDSHAKE) && !is_overlay(c, ix);
}

/* Whether a step has room for an action about every node, and for small ones. */
bool core_can_broadcast(const struct hs_core *c)
{
    return c->out->max - c->out->n >= c->nodes_n + 64;
}

/* Another replica of our master holds back once it sees our request. Over a busy overlay it would
 * see the request too late, and split the votes. */
static bool is_linked_sibling(const struct hs_core *c, uint16_t ix)
{
    return is_overlay(c, ix) && c->cold[ix].link_state == LINK_UP &&
           c->cold[ix].master == c->cold[SELF].master;
}

/* The same bytes to every direct member that we are connected to, and to our fellow replicas. */
static void send_all(struct hs_core *c, uint32_t len, uint16_t type)
{
    uint32_t off = core_msg_end(c, len);

    for (uint16_t i = 1; i < c->nodes_hi; i++)
        if (core_gets_broadcasts(c, i) || is_linked_sibling(c, i))
            core_send(c, c->cold[i].outbound, off, len, type);
}

/* FAIL about each of n nodes to everybody from *to on, max messages at most, and
 * as long as there is room. Returns how many; *to is who is next. A verdict without voters goes
 * only to members that can tell it from a majority's. */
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

/* For the election of `epoch`, which is durable: exactly that one, or votes of
 * a later epoch would be spent on claims of this one. To that node, or NIL16 for all. */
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

/* Tells `to` who owns what `about` owns; lost if we have no connection. */
void core_send_update(struct hs_core *c, uint16_t to, uint16_t about)
{
    uint8_t slots[HS_SLOTS_BYTES];
    uint32_t len;

    if (c->cold[to].link_state != LINK_UP || (about == SELF && waits_for_disk(c)))
        return;
    if (is_overlay(c, to) && (about == SELF || is_overlay(c, about) || !core_can_ping(c)))
        return; /* it gets the owner's record */
    core_slots_bitmap(c, about, true, slots);
    len = hs_wire_build_update(core_msg_begin(c, HS_UPDATE_LEN, 0), c->cold[about].config_epoch,
                               &c->hot[about].id, slots);
    core_send(c, c->cold[to].outbound, core_msg_end(c, len), len, HS_MSG_UPDATE);
    COUNT(c, updates_sent);
    core_note(c, HS_NOTE_UPDATE_SENT, to, about, 0);
}

/* AUTH_ACK for the election of `epoch`: exactly that one, which is durable with
 * the vote. Had we heard of a later epoch meanwhile and said that one, the
 * candidate could count this vote in its next election, and we could give
 * another in the same epoch to somebody else. Without a connection of ours it
 * goes on theirs, on which they asked: nobody else of that shard can have it. */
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
