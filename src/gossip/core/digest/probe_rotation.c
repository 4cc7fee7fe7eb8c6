/* probe_rotation.c - the PINGs that are due to nobody, but keep news flowing and find silent nodes.
 *
 * Stock servers ping a random node once a second. Hearsayds take turns: each pings the one
 * that comes so many places after itself in the order of ids, another number in each turn. So
 * every node is pinged once in a turn, however large the cluster is, and by another one every
 * time: none depends on a few that may be down with it or in its zone.
 *
 * With a short node timeout turns are shorter. If a PONG is not there by the next turn, and
 * usually is sooner, it is overdue: all voters are told, and ping that node at once. What they
 * then hold it for depends on their own PINGs alone.
 */
#include "core_int.h"

enum {
    DIGEST_MS = 1000,
    RANDOM_PICKS = 5,
};

static uint16_t random_oldest_pong(struct hs_core *c)
{
    uint16_t best = NIL16;

    for (int i = 0; i < RANDOM_PICKS; i++) {
        uint16_t ix = c->cache.nodes[hs_prng_below(&c->prng, c->nodes_n)];
        if (core_can_ping_node(c, ix) && (best == NIL16 || pong_at(c, ix) < pong_at(c, best)))
            best = ix;
    }
    return best;
}

/* How many places after itself the node comes that each pings, so many turns from now. The
 * number comes from the wall clock, so that all have the same. Where clocks differ some nodes
 * are pinged twice in a turn, and others in the next one. */
static uint32_t places_in(const struct hs_core *c, int64_t turns)
{
    uint64_t turn = (uint64_t)(c->now.wall.ms / core_turn_ms(c) + turns);

    return (uint32_t)((turn * UINT64_C(0x9e3779b97f4a7c15) >> 32) % (c->members.n - 1) + 1);
}

static uint16_t whose_turn(const struct hs_core *c)
{
    return c->members.nodes[(core_member_rank(c, SELF) + places_in(c, 0)) % c->members.n];
}

/* Has the node of the last turn not answered, or not been connected to since its links ended? */
static bool is_awaited(const struct hs_core *c)
{
    const struct turn *t = &c->turn;
    const struct hot *n = &c->hot[t->ix];

    if (t->ix == SELF || n->gen != t->gen || has_flag(c, t->ix, HS_NODE_PFAIL | HS_NODE_FAIL))
        return false;
    return (n->ping_sent != 0 && n->ping_sent <= t->at) || links_ended(c, t->ix);
}

/* Twice as long as usual, for this node or for all lately. On long paths and busy machines no
 * PONG is there by the next turn, and to tell all voters each time would make them busier. Who
 * has just stood still has not read the PONGs that came meanwhile. */
static bool is_overdue(const struct hs_core *c)
{
    const struct turn *t = &c->turn;

    if (c->now.mono.ms - c->pause.resumed_at <= 2 * core_turn_ms(c))
        return false;
    int64_t usual_ms = later(c->cold[t->ix].rtt_min_ms, t->pong_smooth / 8);
    int64_t max_ms = (int64_t)c->conf.node_timeout_ms / 2;

    return links_ended(c, t->ix) ||
           c->now.mono.ms - c->hot[t->ix].ping_sent > sooner(2 * usual_ms, max_ms);
}

/* Most of those who ask a node in the next turns would tell all voters again, who have pinged it
 * already. So they are told, too; if it is still silent then, somebody tells once more. Whoever
 * had an answer since knows that this is another silence, which nobody was told of. */
static void report_overdue(struct hs_core *c, uint16_t ix)
{
    const struct overdue *o = &c->overdue[ix % OVERDUE_MAX];
    uint32_t rank = core_member_rank(c, ix), n = c->members.n;
    uint16_t watchers[WATCHERS];

    if (o->ix == ix && o->told_at >= c->hot[ix].pong_received &&
        4 * (c->now.mono.ms - o->told_at) < 3 * (int64_t)c->conf.node_timeout_ms)
        return;
    for (int k = 0; k < WATCHERS; k++) /* some have not begun this turn yet */
        watchers[k] = c->members.nodes[(rank + n - places_in(c, k)) % n];
    core_report_overdue(c, ix, watchers);
}

/* A PONG came after so long. */
void core_pong_took(struct hs_core *c, int64_t ms)
{
    int64_t max_ms = (int64_t)c->conf.node_timeout_ms / 2; /* its node was down meanwhile */

    c->turn.pong_smooth += sooner(ms, max_ms) - c->turn.pong_smooth / 8;
}

/* When the next turn is due: at the same moment of each, or a whole turn after the last one if
 * that was early and its node has not answered yet. */
int64_t core_turn_at(const struct hs_core *c)
{
    int64_t due = c->tick.random_ping_at;

    if (c->turn.is_early)
        return c->now.mono.ms;
    return is_awaited(c) ? sooner(due, c->turn.taken_at + core_turn_ms(c)) : due;
}

/* A PING has come in, of our own kind, with the same members. To be woken again for our own one
 * costs more than both, so it leaves with the answer if its turn has begun by the wall clock.
 * Only when nothing was new for a node timeout: PINGs spread over the turn take news further. */
void core_turn_hasten(struct hs_core *c)
{
    int64_t turn_ms = core_turn_ms(c), left_ms = c->tick.random_ping_at - c->now.mono.ms;

    bool is_quiet = c->version == c->turn.version &&
                    c->now.mono.ms - c->turn.changed_at > (int64_t)c->conf.node_timeout_ms;

    if (is_quiet && c->now.wall.ms % turn_ms + left_ms < turn_ms && !is_awaited(c) &&
        c->now.mono.ms >= c->wheel.at + TICK_MS)
        c->turn.is_early = true;
}

/* One turn in a second has a digest, the others want a PONG only. Stock servers get one PING a
 * second, whatever the node timeout. */
void core_random_ping(struct hs_core *c)
{
    bool with_digest = c->tick.random_ping_at >= c->turn.digest_at;
    uint16_t ix = core_digests(c) && c->members.n > 1 ? whose_turn(c) : SELF;

    if (is_awaited(c) && is_overdue(c))
        report_overdue(c, c->turn.ix);
    else if (is_awaited(c) && !with_digest)
        return; /* this turn is for that node, too */
    c->turn.ix = c->cold[ix].peer == PEER_HEARSAY && !is_overlay(c, ix) ? ix : SELF;
    c->turn.gen = c->hot[ix].gen;
    c->turn.at = c->now.mono.ms;
    if (with_digest) {
        c->turn.digest_at = later(c->turn.digest_at + DIGEST_MS, c->tick.random_ping_at);
        c->ping_queue.discovery_n -= c->ping_queue.discovery_n > 0;
        ix = core_can_ping_node(c, ix) ? ix : random_oldest_pong(c);
        if (ix != NIL16 && core_can_ping(c))
            core_ping(c, ix, HS_MSG_PING);
    } else if (c->turn.ix != SELF && core_can_ping_node(c, ix) && core_can_ping(c)) {
        core_ping_short(c, ix);
    }
}

/* Without a connection the PING leaves as soon as there is one, and its PONG is awaited from now
 * on, or a host that swallows connections would never fail. */
void core_await_pong(struct hs_core *c, uint16_t ix)
{
    c->hot[ix].ping_sent = c->now.mono.ms;
    core_cache_sync(c, ix);
    core_reschedule(c, ix);
}

/* A peer says that the PONG of ix is overdue to it. */
void core_ping_overdue(struct hs_core *c, uint16_t ix)
{
    const uint16_t done = HS_NODE_HANDSHAKE | HS_NODE_PFAIL | HS_NODE_FAIL;

    c->overdue[ix % OVERDUE_MAX] = (struct overdue){.ix = ix, .told_at = c->now.mono.ms};
    if (is_overlay(c, ix)) {
        core_mesh_raise(c, ix, HS_MESH_SUSPECT);
        return;
    }
    if (!is_reporter(c, SELF) || c->hot[ix].ping_sent != 0 || has_flag(c, ix, done))
        return;
    if (c->cold[ix].link_state != LINK_UP)
        core_await_pong(c, ix);
    else if (core_can_ping(c))
        core_ping_short(c, ix);
}
