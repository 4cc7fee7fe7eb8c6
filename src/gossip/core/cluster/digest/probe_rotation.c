/* probe_rotation.c - the periodic background PING, which spreads gossip and finds silent nodes.
 *
 * Redis pings one random node per second. hearsayd divides time into turns, which shrink with the
 * node timeout. In each turn, every node pings the member at the same offset after itself in ID
 * order. Every node is thus probed once per turn. The offset changes with each turn, so detection
 * never depends on a few probers that could fail together with their target.
 *
 * A PONG is overdue if it is unusually late and the next turn has begun. The prober then alerts all
 * voters, which ping the node immediately. Each voter decides on PFAIL from its own PING alone.
 *
 * Digests and the rotation apply between hearsayd nodes in a full mesh of at least
 * cluster-digest-nodes members. If clocks differ by more than one turn, detection takes a few
 * tenths of a second longer.
 */
#include "cluster/calls.h"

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

/* The offset from prober to target in ID order, `turns` turns from now. All nodes derive it from
 * the wall clock. With clock skew, some nodes are probed twice and others a turn later. */
static uint32_t places_in(const struct hs_core *c, int64_t turns)
{
    uint64_t turn = (uint64_t)(c->now.wall.ms / core_turn_ms(c) + turns);

    return (uint32_t)((turn * UINT64_C(0x9e3779b97f4a7c15) >> 32) % (c->members.n - 1) + 1);
}

static uint16_t whose_turn(const struct hs_core *c)
{
    return c->members.nodes[(core_member_rank(c, SELF) + places_in(c, 0)) % c->members.n];
}

/* Whether the last turn's target has not answered yet, or its links have closed. */
static bool is_awaited(const struct hs_core *c)
{
    const struct turn *t = &c->turn;
    const struct hot *n = &c->hot[t->ix];

    if (t->ix == SELF || n->gen != t->gen || has_flag(c, t->ix, HS_NODE_PFAIL | HS_NODE_FAIL))
        return false;
    return (n->ping_sent != 0 && n->ping_sent <= t->at) || links_ended(c, t->ix);
}

/* Whether the PONG has taken twice the usual round trip, of this node or of all nodes. A fixed
 * limit would flood the voters on slow networks. After a local stall, the PONG may be unread. */
static bool is_overdue(const struct hs_core *c)
{
    const struct turn *t = &c->turn;

    if (c->now.mono.ms - c->pause.resumed_at <= 2 * core_turn_ms(c))
        return false;
    int64_t usual_ms = later(cold_of(c, t->ix)->rtt_min_ms, t->pong_smooth / 8);
    int64_t max_ms = (int64_t)c->conf.node_timeout_ms / 2;

    return links_ended(c, t->ix) ||
           c->now.mono.ms - c->hot[t->ix].ping_sent > sooner(2 * usual_ms, max_ms);
}

/* Alerts the voters, and also the node's next probers, so that those do not repeat the alert. A
 * received alert suppresses a local one for 3/4 of a node timeout, or until the node answers. */
static void report_overdue(struct hs_core *c, uint16_t ix)
{
    const struct overdue *o = &c->overdue[ix % OVERDUE_MAX];
    uint32_t rank = core_member_rank(c, ix), n = c->members.n;
    uint16_t watchers[WATCHERS];

    if (o->ix == ix && o->told_at >= c->hot[ix].pong_received &&
        4 * (c->now.mono.ms - o->told_at) < 3 * (int64_t)c->conf.node_timeout_ms)
        return;
    for (int k = 0; k < WATCHERS; k++) /* start at this turn, which some nodes have not begun */
        watchers[k] = c->members.nodes[(rank + n - places_in(c, k)) % n];
    core_report_overdue(c, ix, watchers);
}

/* Adds a sample to the smoothed round-trip time over all nodes. */
void core_pong_took(struct hs_core *c, int64_t ms)
{
    int64_t max_ms = (int64_t)c->conf.node_timeout_ms / 2; /* longer samples are outages */

    c->turn.pong_smooth += sooner(ms, max_ms) - c->turn.pong_smooth / 8;
}

/* When the next probe is due; at most one interval after the last probe if that is unanswered. */
int64_t core_turn_at(const struct hs_core *c)
{
    int64_t due = c->tick.random_ping_at;

    if (c->turn.is_early)
        return c->now.mono.ms;
    return is_awaited(c) ? sooner(due, c->turn.taken_at + core_turn_ms(c)) : due;
}

/* Called for a PING from a hearsayd with the same members. Sends this interval's probe early, to
 * save a wake-up. Applies only after a node timeout without changes, because evenly spaced PINGs
 * spread changes faster. */
void core_turn_hasten(struct hs_core *c)
{
    int64_t turn_ms = core_turn_ms(c), left_ms = c->tick.random_ping_at - c->now.mono.ms;

    bool is_quiet = c->version == c->turn.version &&
                    c->now.mono.ms - c->turn.changed_at > (int64_t)c->conf.node_timeout_ms;

    if (is_quiet && c->now.wall.ms % turn_ms + left_ms < turn_ms && !is_awaited(c) &&
        c->now.mono.ms >= c->wheel.at + TICK_MS)
        c->turn.is_early = true;
}

/* Sends this turn's probe. One probe per second carries a digest, and only that probe may go to a
 * Redis or Valkey node. The other probes are short. */
void core_random_ping(struct hs_core *c)
{
    bool with_digest = c->tick.random_ping_at >= c->turn.digest_at;
    uint16_t ix = core_digests(c) && c->members.n > 1 ? whose_turn(c) : SELF;

    if (is_awaited(c) && is_overdue(c))
        report_overdue(c, c->turn.ix);
    else if (is_awaited(c) && !with_digest)
        return; /* keep waiting for the previous target */
    c->turn.ix = cold_of(c, ix)->peer == PEER_HEARSAY && !is_overlay(c, ix) ? ix : SELF;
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

/* Starts the PONG timeout before a link exists. Otherwise, a host that drops connection attempts
 * would never become PFAIL. */
void core_await_pong(struct hs_core *c, uint16_t ix)
{
    c->hot[ix].ping_sent = c->now.mono.ms;
    core_cache_sync(c, ix);
    core_reschedule(c, ix);
}

/* Handles a peer's alert that the PONG of ix is overdue. */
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
    if (cold_of(c, ix)->link_state != LINK_UP)
        core_await_pong(c, ix);
    else if (core_can_ping(c))
        core_ping_short(c, ix);
}
