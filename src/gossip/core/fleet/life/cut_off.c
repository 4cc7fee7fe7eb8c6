/* cut_off.c - decides whether this member may not hear half or more of its fleet.
 *
 * The state outlasts service-hold-time and the reaping of the silent members, unless this member
 * has a side of its own by then.
 *
 * A member is cut off if it keeps silent members in service, or if at least half of its members are
 * silent. A member without a link is also cut off if it was removed, is rejected, or has no list
 * after 10 s.
 */
#include "fleet/fleet_calls.h"

#include <hearsay/core_asks.h>

enum { START_MS = 10000 }; /* a member of a healthy fleet has joined or founded a list by then */

/* A refusal proves that a path works, so such a member is not silent. */
static bool is_half_silent(const struct hs_core *c)
{
    const struct fleet *f = &c->fleet;
    uint32_t silent_n = 0;

    for (uint32_t i = 0; f->counts[MEMBER_SILENT] > 0 && i < f->suspects_n; i++) {
        const struct member *m = &f->members[f->suspects[i]];
        silent_n += m->state == MEMBER_SILENT && !m->is_gone;
    }
    return silent_n > 0 && silent_n >= fleet_trusted_n(c);
}

/* Members that start together found a list later, but know each other from their first tables. No
 * table comes from members that are all suspected. */
bool hs_core_expects_audience(const struct hs_core *c)
{
    const struct fleet *f = &c->fleet;

    if (!is_fleet(c) || f->list.table_at != 0 || f->is_cut_off || hs_core_knows_audience(c))
        return false;
    return c->now.mono.ms < f->list.started_at + START_MS &&
           (c->members.n == 1 || fleet_trusted_n(c) > 1);
}

static bool is_cut_off(const struct hs_core *c)
{
    const struct fleet *f = &c->fleet;

    if (f->counts[MEMBER_KEPT] > 0 || is_half_silent(c))
        return true;
    if (c->own.life != HS_LIFE_JOINING || has_direct_members(c))
        return false;
    if (f->was_removed || f->join.is_rejected || (f->was_apart && c->contacts.n > 0))
        return true;
    return !hs_core_knows_audience(c) && c->now.mono.ms >= f->list.started_at + START_MS;
}

/* Both ends of the time are reported, so that a subscriber of +missed alone drops what it has
 * stored in between. */
void fleet_review_cut_off(struct hs_core *c)
{
    struct fleet *f = &c->fleet;

    if (core_is_departing(c) || f->is_cut_off == is_cut_off(c))
        return;
    f->is_cut_off = !f->is_cut_off;
    core_changed(c);
    core_tree_cut_off(c, f->is_cut_off);
    core_tree_may_have_missed(c, NIL16);
}
