/* header.c - builds the header that every full message starts with.
 *
 * Every message starts as a copy of c->hdr, which holds only durable state. While a change awaits
 * its save, messages keep the old header, so sending never waits for the disk.
 */
#include "table/table.h"

bool core_waits_for_disk(const struct hs_core *c)
{
    return c->saves.sync_wanted || c->saves.sync_seq > c->saves.done_seq;
}

/* Rebuilds the header even if a save is pending. CLUSTER RESET needs that, so that the old identity
 * is not sent again. Losing a reset in a crash is harmless. */
void core_hdr_build(struct hs_core *c)
{
    const uint16_t sent =
        HS_NODE_MYSELF | HS_NODE_MASTER | HS_NODE_SLAVE | HS_NODE_MIGRATE_TO | HS_NODE_NOFAILOVER;
    uint16_t master = cold_of(c, SELF)->master;
    uint8_t slots[HS_SLOTS_BYTES];

    c->hdr_due = false;
    c->mesh.is_own_due = true;
    c->mesh.own_epoch = cold_of(c, SELF)->config_epoch;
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
    if (c->hdr_due && !core_waits_for_disk(c))
        core_hdr_build(c);
}

/* The current epoch for outgoing headers. It does not advance while a synchronous save is pending
 * or an election holds its epoch back. An epoch learned from a peer needs no save. */
uint64_t core_epoch_to_send(struct hs_core *c)
{
    if (!core_waits_for_disk(c) && c->now.mono.ms >= c->election.held_until)
        c->sent_epoch = c->current_epoch;
    return c->sent_epoch;
}

uint8_t *core_msg_begin_without_slots(struct hs_core *c, uint32_t len_max, uint8_t mflags)
{
    uint8_t *p = c->out->bytes + c->out->bytes_n;

    HS_ASSERT(len_max <= core_bytes_left(c));
    core_hdr_refresh(c);
    memcpy(p, c->hdr, HS_OFF_SLOTS);
    memcpy(p + HS_OFF_SLAVEOF, c->hdr + HS_OFF_SLAVEOF, HS_HDR_LEN - HS_OFF_SLAVEOF);
    hs_put64(p + HS_OFF_CURRENT_EPOCH, core_epoch_to_send(c));
    p[HS_OFF_READS_FOLDED] = 1;
    p[HS_OFF_ABILITIES] |= is_slotless(c) ? HS_ABLE_SLOTLESS : 0;
    c->above->mark_header(c, p);
    hs_put64(p + HS_OFF_MEMBERS, core_members_hash(c));
    hs_put64(p + HS_OFF_OFFSET, (uint64_t)cold_of(c, SELF)->repl_offset);
    p[HS_OFF_MODE] = c->conf.is_monitor ? HS_MODE_MONITOR : HS_MODE_MEMBER;
    p[HS_OFF_STATE] = c->state.ok ? 0 : 1;
    p[HS_OFF_MFLAGS] = mflags;
    if (i_am_master(c) && c->manual.end_at != 0)
        p[HS_OFF_MFLAGS] |= HS_MFLAG_PAUSED;
    if (i_am_master(c) ? c->comparison.began_at != 0 : owes_offset(&c->withholding))
        p[HS_OFF_MFLAGS] |= HS_MFLAG_COMPARES;
    return p;
}

/* Starts a message with this node's header. Fold the marks if core_folds_marks() holds for the
 * receiver, and finish the message with core_msg_end(). */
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

    a->send.link = l;
    a->send.off = off;
    a->send.len = len;
    a->send.control = type != HS_MSG_PUBLISH && type != HS_MSG_PUBLISHSHARD;
    c->sent[type]++;
    return a;
}

/* Whether the step has room for one action per node, plus a margin. */
bool core_can_broadcast(const struct hs_core *c)
{
    return c->out->max - c->out->n >= c->nodes_n + 64;
}

/* Adds the cluster's name to a PING, PONG or MEET. An automatic MEET had no operator's command. */
void core_name_put(const struct hs_core *c, uint8_t *frame, bool is_automatic_meet)
{
    if (c->conf.cluster_name == 0)
        return;
    hs_put32(frame + HS_OFF_CLUSTER_NAME, c->conf.cluster_name);
    hs_put32(frame + HS_OFF_PROCESS, c->own.process);
    frame[HS_OFF_ABILITIES] |= (uint8_t)((c->conf.admits_unnamed ? HS_NAMED_ADMITS : 0) |
                                         (is_automatic_meet ? HS_NAMED_AUTOMATIC : 0) |
                                         (core_is_departing(c) ? HS_NAMED_LEFT : 0));
}
