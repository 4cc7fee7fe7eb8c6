/* own_life.c - this node's state in the life cycle, and what it tells the members about it. */
#include "core_int.h"

void core_life_event(struct hs_core *c, enum life_event event)
{
    struct fleet *f = &c->fleet;
    enum hs_life next = life_next(f->life, event);

    if (c->conf.cluster_name == 0 || next == f->life)
        return;
    if (next == HS_LIFE_LEAVING || f->life == HS_LIFE_LEFT) {
        c->mesh.must_refute = true;
        c->mesh.own_at = c->now.mono.ms;
    }
    if (next == HS_LIFE_MEMBER) {
        f->joined_at = c->now.mono.ms;
        f->was_removed = f->is_rejected = false;
    }
    if (next == HS_LIFE_JOINING)
        f->dial_at = f->dial_pause_ms = 0;
    f->life = next;
    core_changed(c);
}

/* Writes the extension, at most HS_EXT_LIFE_MAX bytes, and returns its length. */
uint32_t core_life_put(const struct hs_core *c, uint8_t *dst)
{
    return hs_wire_put_ext_life(
        dst, &(struct hs_life_ext){
                 .reap_after_ms = c->conf.reap_after_ms,
                 .process = c->fleet.process,
                 .cluster_name = c->conf.cluster_name,
                 .has_left = is_fleet(c) && core_is_departing(c),
                 .is_invited = is_slotless(c) && c->now.mono.ms < c->fleet.invited_until,
                 .keys = c->past[SELF].keys,
             });
}

/* Completes the header of a PING, PONG or MEET. `to` is NIL16 for a non-member, SELF for all. */
void core_name_put(const struct hs_core *c, uint8_t *frame, uint16_t type, uint16_t to)
{
    const struct fleet *f = &c->fleet;

    if (c->conf.cluster_name == 0)
        return;
    hs_put32(frame + HS_OFF_CLUSTER_NAME, c->conf.cluster_name);
    hs_put32(frame + HS_OFF_PROCESS, f->process);
    if (c->conf.admits_unnamed)
        frame[HS_OFF_ABILITIES] |= HS_NAMED_ADMITS;
    if (type == HS_MSG_MEET &&
        (c->past[to].meet != MEET_BY_OPERATOR || !has_flag(c, to, HS_NODE_MEET)))
        frame[HS_OFF_ABILITIES] |= HS_NAMED_AUTOMATIC;
    /* A node that has just joined may not have the whole list yet. */
    if (to == NIL16 && is_fleet(c) && f->life == HS_LIFE_MEMBER &&
        c->now.mono.ms - f->joined_at >= c->conf.node_timeout_ms)
        frame[HS_OFF_ABILITIES] |= HS_NAMED_UNLISTED;
    if (core_is_departing(c))
        frame[HS_OFF_ABILITIES] |= HS_NAMED_LEFT;
}
