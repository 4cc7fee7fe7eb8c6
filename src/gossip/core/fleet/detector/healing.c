/* healing.c - dials members that this node misses, which heals partitions (rules 3 and 10).
 *
 * A node dials the missing members between itself and the trusted member before it in ID order.
 * Each side of a partition therefore dials every missing member once per round.
 */
#include "fleet/fleet_calls.h"

enum {
    ROUND_BEATS = 3, /* a dial of a silent host lasts about this long */
    DIALS_MAX = 32,  /* per beat; a longer list makes the round longer */
};

/* Each dial of an address that another node has taken costs a handshake. */
static bool is_worth_dialling(const struct hs_core *c, uint16_t ix)
{
    const struct member *m = &c->fleet.members[ix];

    return core_fleet_covers(c, ix) && m->state != MEMBER_LEFT &&
           !(m->is_displaced && fleet_is_shunned(c, ix)) &&
           (fleet_is_missing(c, ix) || fleet_may_have_returned(c, ix) ||
            !fleet_has_working_link(c));
}

static uint16_t predecessor(const struct hs_core *c, uint32_t rank, uint32_t k)
{
    return c->members.nodes[(rank + c->members.n - k) % c->members.n];
}

/* A restarted node that reaches nobody ends the inherited graces before it misses any member. */
static void dial_restarting_members(struct hs_core *c)
{
    const struct restart *r = &c->fleet.restart;

    if (!r->is_catching_up || r->resumed_at == 0 || fleet_has_working_link(c))
        return;
    for (uint32_t k = 0, dials_n = 0; k < c->members.n && dials_n < RINGS; k++) {
        uint16_t ix = c->members.nodes[(c->own.process + k) % c->members.n];
        if (fleet_may_have_returned(c, ix)) {
            fleet_want(c, ix, TICK_MS);
            dials_n++;
        }
    }
}

void fleet_healing_beat(struct hs_core *c)
{
    uint32_t rank = core_member_rank(c, SELF), gap_n = 0;

    while (gap_n + 1 < c->members.n && !fleet_is_trusted(c, predecessor(c, rank, gap_n + 1)))
        gap_n++;
    uint32_t round_beats = (uint32_t)later((gap_n + DIALS_MAX - 1) / DIALS_MAX, ROUND_BEATS);

    for (uint32_t k = 1 + c->mesh.beats_n % round_beats; k <= gap_n; k += round_beats)
        if (is_worth_dialling(c, predecessor(c, rank, k)))
            fleet_want(c, predecessor(c, rank, k), TICK_MS);
    dial_restarting_members(c);
}

/* Dials one doubted member per beat. */
void fleet_test_doubts(struct hs_core *c)
{
    const struct fleet *f = &c->fleet;

    for (uint32_t i = 0; i < f->suspects_n && !f->health.is_unhealthy; i++) {
        uint16_t ix = f->suspects[i];
        if (!fleet_is_doubted(c, ix))
            continue;
        if (f->members[ix].watch == 0) {
            fleet_want(c, ix, TICK_MS);
            break;
        }
        /* Only a reply ends a doubt, and a neighbour that talks gets no heartbeat. */
        fleet_repeat_heartbeat(c, ix);
    }
}
