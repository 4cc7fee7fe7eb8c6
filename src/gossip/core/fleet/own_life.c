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
