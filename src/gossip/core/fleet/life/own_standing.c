/* own_standing.c - this process's standing in its fleet. hs_rights_of() says what each allows.
 *
 * The standing follows from what the process has experienced, and never from why a seed has failed.
 * A member cannot tell a stale seed from its own wrong key, nor a proxy from a peer.
 *
 * - A process becomes a member with its first link, or by founding the fleet. A planned restart
 *   hands that on. Only a leave or a reset ends it.
 * - A process founds the fleet when its wait for a list ends (list.c), if it remembers no member,
 *   and is among its own seeds or has none. Any other process stays unjoined.
 * - A member is cut off if it keeps silent members in service, or if at least half of its members
 *   are silent. That outlasts service-hold-time and the reaping of the silent members, unless this
 *   member has a side of its own by then. A member without a link is also cut off if it was
 *   removed, or has had no list for 10 s.
 */
#include "fleet/fleet_calls.h"

#include <hearsay/core_asks.h>

enum { START_MS = 10000 }; /* a member of a healthy fleet has joined or founded a list by then */

static bool may_follow(enum hs_own_standing from, enum hs_own_standing to)
{
    if (to == HS_OWN_STARTING)
        return from == HS_OWN_LEFT;
    if (to == HS_OWN_UNJOINED)
        return from == HS_OWN_STARTING;
    return to != HS_OWN_CUT_OFF || from == HS_OWN_MEMBER;
}

/* The oldest suspicion dates the loss of contact, which is then rather too early than too late. */
static int64_t last_contact_at(const struct hs_core *c)
{
    const struct fleet *f = &c->fleet;

    return f->suspects_n > 0 ? past_of(c, f->suspects[0])->lost_at : f->list.started_at;
}

/* Both ends of a time apart are reported, so that a subscriber of +missed alone drops what it has
 * stored in between. */
void fleet_set_standing(struct hs_core *c, enum hs_own_standing standing)
{
    struct fleet *f = &c->fleet;
    bool was_apart = hs_rights_of(f->standing).is_apart;

    if (standing == f->standing)
        return;
    HS_ASSERT(may_follow(f->standing, standing));
    f->standing = standing;
    core_changed(c);
    if (hs_rights_of(standing).is_apart == was_apart)
        return;
    f->contact_at = last_contact_at(c);
    core_tree_cut_off(c, !was_apart);
    core_tree_may_have_missed(c, NIL16);
}

/* A list that the process has made by itself would deny every service, so it needs the table. */
static bool has_joined(const struct hs_core *c)
{
    const struct fleet *f = &c->fleet;

    return f->joined_at >= f->list.started_at &&
           (f->list.table_at != 0 || !core_list_is_complete(c));
}

static bool has_founded(const struct hs_core *c)
{
    return core_list_is_complete(c) && c->contacts.n == 0 &&
           (!c->conf.has_seeds || c->fleet.join.has_found_itself);
}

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

static bool is_cut_off(const struct hs_core *c)
{
    const struct fleet *f = &c->fleet;

    if (f->counts[MEMBER_KEPT] > 0 || is_half_silent(c))
        return true;
    if (c->own.life != HS_LIFE_JOINING)
        return false;
    if (f->was_removed || (f->was_apart && c->contacts.n > 0))
        return true;
    return !fleet_knows_audience(c) && c->now.mono.ms >= f->list.started_at + START_MS;
}

/* A process that stops keeps its standing. Without seeds, a reset gives a new fleet of one. */
void fleet_follow_leave(struct hs_core *c)
{
    struct fleet *f = &c->fleet;

    if (c->own.life == HS_LIFE_LEFT && !f->is_stopping) {
        fleet_set_standing(c, f->is_reset && !c->conf.has_seeds ? HS_OWN_MEMBER : HS_OWN_LEFT);
    } else if (c->own.life == HS_LIFE_JOINING && f->standing == HS_OWN_LEFT) {
        f->list.started_at = c->now.mono.ms;
        fleet_set_standing(c, HS_OWN_STARTING);
    }
}

void fleet_review_standing(struct hs_core *c)
{
    const struct fleet *f = &c->fleet;

    if (core_is_departing(c) || f->standing == HS_OWN_LEFT)
        return;
    if (f->standing == HS_OWN_MEMBER || f->standing == HS_OWN_CUT_OFF)
        fleet_set_standing(c, is_cut_off(c) ? HS_OWN_CUT_OFF : HS_OWN_MEMBER);
    else if (has_joined(c) || has_founded(c))
        fleet_set_standing(c, HS_OWN_MEMBER);
    else if (fleet_is_due(c, f->list.started_at + START_MS))
        fleet_set_standing(c, HS_OWN_UNJOINED);
}

enum hs_own_standing hs_core_standing(const struct hs_core *c)
{
    return c->fleet.standing;
}

/* A checkpoint lacks the members that have joined during the downtime. */
bool fleet_knows_audience(const struct hs_core *c)
{
    const struct fleet *f = &c->fleet;

    return c->list.cut_until == 0 && hs_rights_of(f->standing).asks && core_list_is_complete(c) &&
           !f->restart.is_catching_up;
}

/* Members that start together found a list later, but know each other from their first tables. No
 * table comes from members that are all suspected. */
bool fleet_expects_audience(const struct hs_core *c)
{
    const struct fleet *f = &c->fleet;

    if (f->list.table_at != 0 || hs_rights_of(f->standing).is_apart || fleet_knows_audience(c))
        return false;
    return c->now.mono.ms < f->list.started_at + START_MS &&
           (c->members.n == 1 || fleet_trusted_n(c) > 1);
}
