/* tick.c - timer-driven work: reconnects, PINGs and PFAIL.
 *
 * A tick visits only the nodes whose timers expire, which await a PONG or a connection. Healthy
 * nodes have no timer. A fast scan of the summaries finds those whose last PONG is too old.
 *
 * PINGs and dials are limited per tick and per slice (a tenth of a tick), and output bytes per
 * step. hs_core_next_tick() says when to resume. Without slices, a burst of PINGs would delay our
 * replies by milliseconds.
 */
#include "cluster/calls.h"

enum {
    TICK_PINGS_MIN = 16,
    TICK_SLICES = 10,
    SLICE_PINGS_MIN = 8,
    PASS_NODES = 256, /* the scan interval grows by a tick per this many nodes */
    PASS_PART = 16,   /* the scan interval is at most 1/16 of the ping interval */
};

/* Twice the average rate, so that all nodes can be pinged in half the ping interval. */
static uint32_t tick_pings_max(const struct hs_core *c)
{
    int64_t ticks = later(core_shortest_ping_after_ms(c) / TICK_MS, 1);
    uint32_t even = (uint32_t)(2 * (int64_t)c->nodes_n / ticks);

    return even < TICK_PINGS_MIN ? TICK_PINGS_MIN : even;
}

/* Any 100 ms overlap at most TICK_SLICES + 1 slices, and so have at most connects_max dials. */
static bool slice_is_full(const struct hs_core *c)
{
    uint32_t pings = tick_pings_max(c) / TICK_SLICES;
    uint32_t dials = c->opts.connects_max / (TICK_SLICES + 1);

    return c->tick.slice_pings_n >= (pings < SLICE_PINGS_MIN ? SLICE_PINGS_MIN : pings) ||
           c->tick.slice_dials_n >= (dials == 0 ? 1 : dials);
}

/* Whether this step has copied as many entries as the healthy region has. Ending the step lets the
 * caller freeze the cache, so that the remaining PINGs need no copying. */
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
    if (cold_of(c, ix)->link_state != LINK_UP) {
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
    if (cold_of(c, ix)->link_state == LINK_UP && c->now.mono.ms >= core_reconnect_at(c, ix)) {
        COUNT(c, links_reset);
        core_close_outbound(c, ix, c->now.mono.ms);
    }
    if (!has_flag(c, ix, HS_NODE_PFAIL | HS_NODE_FAIL) && c->now.mono.ms >= core_pfail_at(c, ix))
        core_mark_pfail(c, ix);
}

/* Handles a node whose timer has expired. */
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
        done = core_connect_due(c, ix) && ping_due(c, ix); /* no timeout before the dial */
    }
    if (done)
        core_reschedule(c, ix);
    else
        core_wheel_put_off(c, ix);
}

/* Runs the timers in one wheel slot. Returns false if a limit leaves some of them pending. */
static bool run_slot(struct hs_core *c, uint32_t slot)
{
    while (c->wheel.slots[slot] != NIL16) {
        if (step_is_full(c) || !core_can_broadcast(c))
            return false; /* leave room for a FAIL broadcast */
        look_at(c, core_wheel_take(c, slot));
    }
    return true;
}

/* When to scan next. Large clusters scan less often, because some node is always nearly due. */
static int64_t next_pass(const struct hs_core *c, int64_t first_due)
{
    int64_t pause = TICK_MS * (1 + c->nodes_n / PASS_NODES);

    pause = later(sooner(pause, core_shortest_ping_after_ms(c) / PASS_PART), TICK_MS);
    return later(first_due, c->wheel.at + pause);
}

/* Whether the node has not been dialled yet, so that its PONG timeout must not start. */
static bool was_not_tried(const struct hs_core *c, uint16_t ix)
{
    return cold_of(c, ix)->link_state == LINK_NONE && cold_of(c, ix)->dial_fails == 0;
}

/* Skips healthy nodes with a PONG after `since`, and lowers *first to their oldest PONG time. */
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

/* Scans for nodes whose last PONG is older than the ping interval, and pings them. Returns false if
 * a limit interrupts the scan, which then resumes at pass_pos. */
static bool run_pass(struct hs_core *c)
{
    bool may_skip =
        !core_majority_is_tight(c) && c->replaced_masters_n == 0; /* see core_last_pong_at() */
    int64_t shortest_ms = core_shortest_ping_after_ms(c), since = c->now.mono.ms - shortest_ms;
    /* A resumed pass has lost the deadlines of the nodes that it has visited: they may be due.  */
    int64_t first = c->tick.pass_pos == 0 ? c->now.mono.ms : since;

    if (c->now.mono.ms < c->tick.pass_at || !has_direct_members(c))
        return true;
    core_cache_sort(c); /* otherwise the first PING would reorder the cache during the scan */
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
        if (!ping_due(c, ix)) { /* the per-tick PING limit is reached */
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

/* Returns false if a limit leaves PINGs in the queue. */
static bool send_queued_pings(struct hs_core *c)
{
    while (c->ping_queue.n > 0) {
        uint16_t ix = c->ping_queue.nodes[c->ping_queue.n - 1];
        if (step_is_full(c))
            return false;
        c->ping_queue.n--;
        if (is_used(c, ix) && cold_of(c, ix)->link_state == LINK_UP) {
            c->tick.slice_pings_n++;
            core_ping_short(c, ix);
        }
    }
    return true;
}

/* Resends one random failure report, which could expire before the other voters add theirs. */
static void repeat_report(struct hs_core *c)
{
    if (c->cache.pfail_n > 0) {
        uint32_t pos = c->cache.healthy_n + hs_prng_below(&c->prng, c->cache.pfail_n);
        core_report_to_voters(c, c->cache.nodes[pos]);
    }
}

/* Advances the wheel to now. After a long stall, one full rotation covers all timers. */
static bool run_wheel(struct hs_core *c)
{
    int64_t now = c->now.mono.ms / TICK_MS * TICK_MS;

    if (now - c->wheel.at > (int64_t)WHEEL_SLOTS * TICK_MS)
        c->wheel.at = now - (int64_t)WHEEL_SLOTS * TICK_MS;
    while (c->wheel.at < now) {
        int64_t t = c->wheel.at + TICK_MS;
        uint32_t slot = (uint32_t)((uint64_t)(t / TICK_MS) % WHEEL_SLOTS);
        /* Advance first, so that timers set during run_slot() go into a later slot. */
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
    /* Scan during this wake-up, so that the scan needs no wake-up of its own. */
    if (c->turn.is_early)
        c->tick.pass_at = sooner(c->tick.pass_at, c->now.mono.ms);
    core_announce_due(c);
    core_slotless_survey(c);
    core_broadcast_fails(c);
    c->tick.is_behind = !run_wheel(c) || !run_pass(c) || !send_queued_pings(c);
    if (!c->tick.is_behind && has_direct_members(c) && c->now.mono.ms >= core_turn_at(c))
        take_turn(c);
    core_addresses(c);
    core_comparison_tick(c);
    core_withholding_tick(c);
    core_manual(c);
    core_election(c);
    core_migrate(c);
    core_roll_tick(c);
    core_meeting_tick(c);
    if (!c->state.ok)
        c->state.is_due = true; /* the start-up and rejoin delays have no timers */
}

/* Whether any activity needs polling on every tick. */
static bool is_busy(const struct hs_core *c)
{
    uint16_t master = cold_of(c, SELF)->master;

    /* A large cluster cannot afford to poll. Unassigned or failed slots recover only through an
     * event, and an election over the sparse mesh has its own timers. */
    bool is_uncovered =
        c->slots.assigned_n < HS_SLOTS || (c->mesh.is_sparse && c->slots.failed_n > 0);
    bool lacks_slots = core_mesh_is_enabled(c) && c->conf.require_full_coverage && is_uncovered &&
                       !core_is_cut_off(c);
    bool may_elect = master != NIL16 && has_flag(c, master, HS_NODE_FAIL) &&
                     (c->election.phase == ELECTION_NONE || !core_election_is_relayed(c));
    /* A cluster of guards and agents has no voter, so its state is never ok. */
    bool may_recover = !c->state.ok && !lacks_slots && c->voters_n > 0;
    bool compares = c->comparison.hold != HS_HOLD_NONE ||
                    (c->withholding.is_active && c->withholding.master == MASTER_IN_DOUBT);

    return may_recover || compares || c->ping_queue.n > 0 || c->manual.end_at != 0 ||
           c->second_addresses_n > 0 || may_elect;
}

/* The time of the next tick, if other parts need a tick at `others_at`. */
int64_t core_tick_at(const struct hs_core *c, int64_t others_at)
{
    int64_t at = has_direct_members(c) ? sooner(core_turn_at(c), c->tick.pass_at) : NEVER;

    at = sooner(at, core_migrate_at(c));

    at = sooner(at, core_announce_at(c));
    at = sooner(at, core_roll_at(c));
    at = sooner(at, core_meeting_at(c));
    at = is_busy(c) ? sooner(at, c->wheel.at + TICK_MS) : at;

    if ((core_has_fails_to_send(c) && core_may_send_fails(c)) ||
        (c->tick.is_behind && !slice_is_full(c)))
        return c->now.mono.ms;
    if (core_has_fails_to_send(c) || c->tick.is_behind)
        return later(c->tick.slice_end, c->now.mono.ms);
    at = core_wheel_next(c, later(at, c->wheel.at + TICK_MS));
    return sooner(sooner(at, others_at), later(core_election_at(c), c->now.mono.ms));
}
