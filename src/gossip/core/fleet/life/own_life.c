/* own_life.c - this node's state in the life cycle. */
#include "fleet/fleet_calls.h"

void core_life_event(struct hs_core *c, enum life_event event)
{
    struct fleet *f = &c->fleet;
    enum hs_life next = life_next(c->own.life, event);

    if (next == c->own.life)
        return;
    if (next == HS_LIFE_LEAVING || c->own.life == HS_LIFE_LEFT) {
        c->mesh.must_refute = true;
        c->mesh.own_at = c->now.mono.ms;
    }
    if (next == HS_LIFE_MEMBER) {
        f->joined_at = c->now.mono.ms;
        c->own.has_joined = true;
        f->was_removed = f->is_rejected = false;
        f->join.untried_n = 0;
    }
    if (next == HS_LIFE_JOINING)
        f->join.contacts_at = f->join.contacts_pause_ms = f->join.round_pause_ms = 0;
    if (next == HS_LIFE_JOINING && f->join.round_at != NEVER)
        f->join.round_at = 0;
    fleet_review_soon(c);
    c->own.life = next;
    core_node_changed(c, SELF);
}
