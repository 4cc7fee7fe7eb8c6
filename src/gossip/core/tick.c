/* tick.c - what happens because time passed: connections, pings, PFAIL.
 *
 * Ten ticks a second, as the stock servers' cron; but only the nodes that the timer wheel
 * names are looked at: those that owe us an answer, or have no connection. A healthy node is
 * pinged only after nobody got a PONG of it for half a node timeout. Those are found by a
 * pass over the summaries, a nanosecond for each, when the oldest PONG may be that old.
 *
 * Three bounds spread the work: so many pings and so many connection attempts a
 * tick, the rest in the next one; so many of both a slice of a tick, the rest in the
 * next one; and so many bytes a step, the rest in a step at once. hs_core_next_tick()
 * says when to go on. Slices are there for the others' latency: each PING is a message
 * of its own and makes another one, and a hundred of both at once keep a PONG waiting
 * for milliseconds.
 */
#include "core_int.h"

enum {
    TICK_PINGS_MIN = 16,
    TICK_SLICES = 10,
    SLICE_PINGS_MIN = 8,
    PASS_NODES = 256, /* for each, a pass may be a tick later, */
    PASS_PART = 16,   /* and this part of the ping interval at most */
};

/* Twice what an even spread would need, so that a wave passes in half the
 * ping interval. */
static uint32_t tick_pings_max(const struct hs_core *c)
{
    int64_t ticks = later(core_shortest_ping_after_ms(c) / TICK_MS, 1);
    uint32_t even = (uint32_t)(2 * (int64_t)c->nodes_n / ticks);

    return even < TICK_PINGS_MIN ? TICK_PINGS_MIN : even;
}

/* A slice is never shorter than its time, so that 100 ms have parts of eleven
 * slices at most: no more than connects_max dials, wherever they begin. */
static bool slice_is_full(const struct hs_core *c)
{
    uint32_t pings = tick_pings_max(c) / TICK_SLICES;
    uint32_t dials = c->opts.connects_max / (TICK_SLICES + 1);

    return c->tick.slice_pings_n >= (pings < SLICE_PINGS_MIN ? SLICE_PINGS_MIN : pings) ||
           c->tick.slice_dials_n >= (dials == 0 ? 1 : dials);
}

/* This step has copied as much gossip as there is. Its caller makes a frozen copy before the
 * next one, and what is left goes out from there. */
static bool copied_much(const struct hs_core *c)
{
    return c->cache.frozen.at != 0 && c->cache.healthy_n > 0 &&
           c->cache.frozen.copied_n - c->tick.copied_from >= c->cache.healthy_n;
}

static bool step_is_full(const struct hs_core *c)
{
    return slice_is_full(c) || !core_can_ping(c) || copied_much(c);
}

static bool ping_due(struct hs_core *c, uint16_t ix)
{
    struct hot *n = &c->hot[ix];

    if (n->ping_sent != 0 ||
        c->now.mono.ms - core_last_pong_at(c, ix) <= core_node_ping_after_ms(c, ix))
        return true;
    if (c->cold[ix].link_state != LINK_UP) {
        core_await_pong(c, ix);
        return true;
    }
    if (c->tick.pings_n == tick_pings_max(c) || !core_can_ping(c)) {
        COUNT(c, pings_delayed);
        return false;
    }
    c->tick.pings_n++;
    c->tick.slice_pings_n++;
    core_ping(c, ix, HS_MSG_PING);
    return true;
}

static void silence_due(struct hs_core *c, uint16_t ix)
{
    if (c->hot[ix].ping_sent == 0)
        return;
    if (c->cold[ix].link_state == LINK_UP && c->now.mono.ms >= core_reconnect_at(c, ix)) {
        COUNT(c, links_reset);
        core_close_outbound(c, ix, c->now.mono.ms);
    }
    if (!has_flag(c, ix, HS_NODE_PFAIL | HS_NODE_FAIL) && c->now.mono.ms >= core_pfail_at(c, ix))
        core_mark_pfail(c, ix);
}

/* Everything that could be due for one node. */
static void look_at(struct hs_core *c, uint16_t ix)
{
    bool done;

    if (has_flag(c, ix, HS_NODE_HANDSHAKE)) {
        if (c->now.mono.ms >= core_handshake_ends_at(c, ix)) {
            core_handshake_give_up(c, ix);
            return;
        }
        done = core_connect_due(c, ix);
    } else {
        silence_due(c, ix);
        done = core_connect_due(c, ix) && ping_due(c, ix); /* not dialed: not waited for yet */
    }
    if (done)
        core_reschedule(c, ix);
    else
        core_wheel_put_off(c, ix);
}

/* The nodes of one slot of the wheel. False if the step's bound or the slice's
 * was reached; the rest stays where it is. */
static bool run_slot(struct hs_core *c, uint32_t slot)
{
    while (c->wheel.slots[slot] != NIL16) {
        if (step_is_full(c) || !core_can_broadcast(c))
            return false; /* a FAIL may have to go to every node */
        look_at(c, core_wheel_take(c, slot));
    }
    return true;
}

/* When the next pass may find a node. Large clusters are not passed in every tick: some node
 * is always nearly due there. */
static int64_t next_pass(const struct hs_core *c, int64_t first_due)
{
    int64_t pause = TICK_MS * (1 + c->nodes_n / PASS_NODES);

    pause = later(sooner(pause, core_shortest_ping_after_ms(c) / PASS_PART), TICK_MS);
    return later(first_due, c->wheel.at + pause);
}

/* The bound on connection attempts puts it off: it cannot be late with an answer yet. */
static bool was_not_tried(const struct hs_core *c, uint16_t ix)
{
    return c->cold[ix].link_state == LINK_NONE && c->cold[ix].dial_fails == 0;
}

/* Nearly all nodes: those with nothing unusual and a PONG since then. *first is the oldest of
 * these PONGs. */
static void skip_fresh(struct hs_core *c, int64_t since, int64_t *first)
{
    const struct summary *b = &c->cache.summaries[c->tick.pass_pos],
                         *end = c->cache.summaries + c->nodes_n;
    uint32_t since_s = (uint32_t)((since + c->wall_ahead_ms) / 1000 + 1), oldest_s = UINT32_MAX;

    for (; b < end && b->expected_flags != 0 && b->pong_s >= since_s; b++)
        oldest_s = b->pong_s < oldest_s ? b->pong_s : oldest_s;
    c->tick.pass_pos = (uint32_t)(b - c->cache.summaries);
    *first = sooner(*first, (int64_t)oldest_s * 1000 - c->wall_ahead_ms);
}

/* Pings healthy nodes, and those that were a moment ago, of which nobody got a PONG for half
 * a node timeout. False if a bound was reached: it goes on from there. */
static bool run_pass(struct hs_core *c)
{
    bool may_skip =
        !core_majority_is_tight(c) && c->replaced_masters_n == 0; /* see core_last_pong_at() */
    int64_t shortest_ms = core_shortest_ping_after_ms(c), since = c->now.mono.ms - shortest_ms;
    /* A resumed pass has lost the deadlines of the nodes that it has visited: they may be due.  */
    int64_t first = c->tick.pass_pos == 0 ? c->now.mono.ms : since;

    if (c->now.mono.ms < c->tick.pass_at || !has_direct_members(c))
        return true;
    core_cache_sort(c); /* or the first PING does, and moves who was not looked at yet */
    for (; c->tick.pass_pos < c->nodes_n; c->tick.pass_pos++) {
        if (may_skip)
            skip_fresh(c, since, &first);
        if (c->tick.pass_pos == c->nodes_n)
            break;
        uint16_t ix = c->cache.nodes[c->tick.pass_pos];
        if (ix == SELF || has_flag(c, ix, HS_NODE_HANDSHAKE | HS_NODE_NOADDR) ||
            was_not_tried(c, ix) || is_overlay(c, ix) || c->hot[ix].ping_sent != 0)
            continue;
        if (step_is_full(c))
            return false;
        if (!ping_due(c, ix)) { /* this tick has had its pings */
            c->tick.pass_at = c->wheel.at + TICK_MS;
            return true;
        }
        if (c->hot[ix].ping_sent == 0) {
            first = sooner(first,
                           core_last_pong_at(c, ix) + core_node_ping_after_ms(c, ix) - shortest_ms);
        }
    }
    c->tick.pass_pos = 0;
    c->tick.pass_at = next_pass(c, first + shortest_ms + 1);
    return true;
}

/* For failure reports, headers and gossip. False if a bound was reached. */
static bool send_queued_pings(struct hs_core *c)
{
    while (c->ping_queue.n > 0) {
        uint16_t ix = c->ping_queue.nodes[c->ping_queue.n - 1];
        if (step_is_full(c))
            return false;
        c->ping_queue.n--;
        if (is_used(c, ix) && c->cold[ix].link_state == LINK_UP) {
            c->tick.slice_pings_n++;
            core_ping_short(c, ix);
        }
    }
    return true;
}

/* Voters that lose a node one after the other report it at different times, and a
 * report is valid for two node timeouts. */
static void repeat_report(struct hs_core *c)
{
    if (c->cache.pfail_n > 0) {
        uint32_t pos = c->cache.healthy_n + hs_prng_below(&c->prng, c->cache.pfail_n);
        core_report_to_voters(c, c->cache.nodes[pos]);
    }
}

/* One tick of the wheel after the other, up to now. After a long absence the
 * wheel goes round once: every node is looked at. */
static bool run_wheel(struct hs_core *c)
{
    int64_t now = c->now.mono.ms / TICK_MS * TICK_MS;

    if (now - c->wheel.at > (int64_t)WHEEL_SLOTS * TICK_MS)
        c->wheel.at = now - (int64_t)WHEEL_SLOTS * TICK_MS;
    while (c->wheel.at < now) {
        int64_t t = c->wheel.at + TICK_MS;
        uint32_t slot = (uint32_t)((uint64_t)(t / TICK_MS) % WHEEL_SLOTS);
        /* While a slot runs, "the next tick" is the one after it. */
        c->wheel.at = t;
        if (!run_slot(c, slot)) {
            c->wheel.at = t - TICK_MS;
            return false;
        }
    }
    return true;
}

static void take_turn(struct hs_core *c)
{
    core_random_ping(c);
    repeat_report(c);
    c->turn.taken_at = c->now.mono.ms;
    if (c->turn.version != c->version)
        c->turn.changed_at = c->now.mono.ms;
    c->turn.version = c->version;
    c->turn.is_early = false;
    c->tick.random_ping_at = later(c->tick.random_ping_at + core_turn_ms(c), c->now.mono.ms);
}

void core_tick(struct hs_core *c)
{
    c->tick.copied_from = c->cache.frozen.copied_n;
    if (!c->tick.is_behind) {
        c->tick.pings_n = 0;
        c->tick.dials_n = 0;
    }
    if (c->now.mono.ms >= c->tick.slice_end) {
        c->tick.slice_pings_n = 0;
        c->tick.slice_dials_n = 0;
        c->tick.slice_fails_n = 0;
        c->tick.slice_end = c->now.mono.ms + TICK_MS / TICK_SLICES;
    }
    /* With fresher news the pass is due later, and needs no tick of its own. */
    if (c->turn.is_early)
        c->tick.pass_at = sooner(c->tick.pass_at, c->now.mono.ms);
    core_announce_due(c);
    core_slotless_survey(c);
    core_broadcast_fails(c);
    c->tick.is_behind = !run_wheel(c) || !run_pass(c) || !send_queued_pings(c);
    if (!c->tick.is_behind && has_direct_members(c) && c->now.mono.ms >= core_turn_at(c))
        take_turn(c);
    core_addresses(c);
    core_manual(c);
    core_election(c);
    core_migrate(c);
    core_roll_tick(c);
    core_mesh_tick(c);
    core_tree_tick(c);
    core_fleet_tick(c);
    if (!c->state.ok)
        c->state.is_due = true; /* delays end without an event of their own */
}

/* Is anything under way that is looked at in every tick? */
static bool is_busy(const struct hs_core *c)
{
    uint16_t master = c->cold[SELF].master;

    /* A large cluster cannot afford to poll. Unassigned and failed slots end with an event, and a
     * relayed election has timers of its own. */
    bool is_uncovered =
        c->slots.assigned_n < HS_SLOTS || (c->mesh.is_sparse && c->slots.failed_n > 0);
    bool lacks_slots = core_mesh_is_enabled(c) && c->conf.require_full_coverage && is_uncovered &&
                       !core_is_cut_off(c);
    bool may_elect = master != NIL16 && has_flag(c, master, HS_NODE_FAIL) &&
                     (c->election.phase == ELECTION_NONE || !core_election_is_relayed(c));
    /* A cluster of guards and agents has no voter, so its state is never ok. */
    bool may_recover = !c->state.ok && !lacks_slots && c->voters_n > 0;

    return may_recover || c->ping_queue.n > 0 || c->manual.end_at != 0 ||
           c->second_addresses_n > 0 || may_elect;
}

hs_mono hs_core_next_tick(const struct hs_core *c)
{
    int64_t at = has_direct_members(c) ? sooner(core_turn_at(c), c->tick.pass_at) : NEVER;

    at = sooner(at, core_migrate_at(c));

    at = sooner(at, core_announce_at(c));
    at = sooner(at, sooner(core_roll_at(c), core_fleet_tick_at(c)));
    at = is_busy(c) ? sooner(at, c->wheel.at + TICK_MS) : at;

    if ((core_has_fails_to_send(c) && core_may_send_fails(c)) ||
        (c->tick.is_behind && !slice_is_full(c)))
        return (hs_mono){c->now.mono.ms};
    if (core_has_fails_to_send(c) || c->tick.is_behind)
        return (hs_mono){later(c->tick.slice_end, c->now.mono.ms)};
    at = core_wheel_next(c, later(at, c->wheel.at + TICK_MS));
    at = sooner(at, core_mesh_tick_at(c));
    at = sooner(at, core_tree_tick_at(c));
    return (hs_mono){sooner(at, later(core_election_at(c), c->now.mono.ms))};
}
