/* healing.c - dials members that this node misses, which heals partitions (rules 9 and 11).
 *
 * Samples of the whole table reach every missing member in the end. A small side has few members
 * that sample, and its table may hold mostly dead members. That side therefore also dials its
 * suspects: the other side of a split gets no verdict.
 */
#include "fleet/fleet_calls.h"

enum {
    SAMPLES = 2, /* so each missing member gets two dials per beat from the fleet */
    ISOLATED_SAMPLES = 3,
    BACKOFF_MAX = 10,
    SPLIT_DIALS = 8, /* per beat, from all members of the small side together */
};

/* Most members that stay down never return, so they are dialled less and less often. */
static bool is_worth_dialling(struct hs_core *c, uint16_t ix)
{
    enum member_state state = c->fleet.members[ix].state;
    int64_t timeouts = (c->now.mono.ms - past_of(c, ix)->absent_at) / c->conf.node_timeout_ms;

    if (state == MEMBER_UNKNOWN || state == MEMBER_LEFT)
        return false;
    if (!fleet_has_working_link(c))
        return true;
    return fleet_is_missing(c, ix) &&
           hs_prng_below(&c->prng, (uint32_t)sooner(later(timeouts, 0) + 1, BACKOFF_MAX)) == 0;
}

static void dial_samples(struct hs_core *c)
{
    for (uint32_t k = fleet_has_working_link(c) ? SAMPLES : ISOLATED_SAMPLES; k > 0; k--) {
        uint16_t ix = c->members.nodes[hs_prng_below(&c->prng, c->members.n)];
        if (is_worth_dialling(c, ix))
            fleet_want(c, ix, TICK_MS);
    }
}

/* The newest losses are the last suspects, and the most likely to run. Every second dial favours
 * them with a further draw. */
static void dial_across_split(struct hs_core *c)
{
    const struct fleet *f = &c->fleet;

    if (!f->is_split || f->suspects_n == 0)
        return;
    for (uint32_t k = 0, side_n = fleet_trusted_n(c); k < SPLIT_DIALS; k++) {
        if (hs_prng_below(&c->prng, side_n) != 0)
            continue;
        uint32_t newest_n =
            f->suspects_n - (k % 2 == 0 ? hs_prng_below(&c->prng, f->suspects_n) : 0);
        uint16_t ix = f->suspects[f->suspects_n - 1 - hs_prng_below(&c->prng, newest_n)];

        if (fleet_is_missing(c, ix))
            fleet_want(c, ix, TICK_MS);
    }
}

static void test_doubts(struct hs_core *c)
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
        fleet_ask_again(c, ix); /* only a reply ends a doubt; a neighbour that talks is not asked */
    }
}

void fleet_healing_beat(struct hs_core *c)
{
    dial_samples(c);
    dial_across_split(c);
    test_doubts(c);
}
