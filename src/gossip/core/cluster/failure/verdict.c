/* verdict.c - failure detection: from PFAIL to FAIL.
 *
 * PFAIL is a local suspicion. It becomes FAIL once a majority of the voters report the node. FAIL
 * is broadcast, because gossip would spread it too slowly for a prompt failover.
 */
#include "cluster/calls.h"

/* As in Redis, a master stays FAIL for this many node timeouts, so that a failover can finish. */
#define FAIL_UNDO_TIMEOUTS 2

enum {
    COLLECTORS = 3,    /* voters that gather the reports on a node; one may fail or disagree */
    REPORT_PARTS = 16, /* ranges of the ID order, each with its own collectors */
};
_Static_assert((int)COLLECTORS *(int)REPORT_PARTS < (int)PING_QUEUE_MAX,
               "a tick has room for all of them");

/* Whether the node is responsive and its reports count, so that it can collect failure reports. */
static bool can_take_reports(const struct hs_core *c, uint16_t ix)
{
    int64_t pinged_at = c->hot[ix].ping_sent;

    if (is_overlay(c, ix))
        return is_reporter(c, ix) && core_mesh_is_alive(c, ix);
    return ix != SELF && is_reporter(c, ix) && !has_flag(c, ix, HS_NODE_PFAIL | HS_NODE_FAIL) &&
           cold_of(c, ix)->link_state == LINK_UP &&
           (pinged_at == 0 || c->now.mono.ms - pinged_at < core_turn_ms(c));
}

/* Picks the voters that collect all reports about a suspect, and returns their number. With digests
 * or a sparse mesh, gossip alone would gather a quorum too slowly. Every voter picks the same
 * collectors: the first healthy voters in the suspect's range of the ID order. */
static uint32_t collectors_of(const struct hs_core *c, uint16_t suspect,
                              uint16_t picked[COLLECTORS])
{
    uint32_t part = c->members.n / REPORT_PARTS + 1, n = 0;
    uint32_t at = core_member_rank(c, suspect) / part * part;

    for (uint32_t k = 0; k < c->members.n && n < COLLECTORS; k++, at++) {
        uint16_t ix = c->members.nodes[at % c->members.n];
        if (can_take_reports(c, ix))
            picked[n++] = ix;
    }
    return n;
}

/* Whether this node follows Redis: random gossip carries each report to every voter, and each
 * arriving report triggers the quorum check. */
static bool gossip_gathers_reports(const struct hs_core *c)
{
    return !c->mesh.is_sparse && !core_digests(c) && !is_slotless(c);
}

/* Queues a PING to each direct collector; overlay members get the tally. False if the queue is
 * full. */
bool core_report_to_voters(struct hs_core *c, uint16_t suspect)
{
    uint16_t picked[COLLECTORS];

    if (!core_reports_on(c, suspect) || !has_direct_members(c) ||
        (gossip_gathers_reports(c) && !was_refused(c, suspect)))
        return true;
    for (uint32_t k = 0, n = collectors_of(c, suspect, picked); k < n; k++)
        if (!is_overlay(c, picked[k]) && !core_queue_ping(c, picked[k], PING_QUEUE_MAX))
            return false;
    return true;
}

void core_set_pfail(struct hs_core *c, uint16_t ix, int64_t silent_since)
{
    HS_ASSERT(!has_flag(c, ix, HS_NODE_PFAIL | HS_NODE_FAIL | HS_NODE_MYSELF));
    core_node_flags(c, ix, HS_NODE_PFAIL, 0);
    edit_past(c, ix)->pfail_at = c->now.mono.ms;
    COUNT(c, pfail);
    core_note(c, HS_NOTE_PFAIL, ix, HS_NIL, c->now.mono.ms - silent_since);
    c->state.is_due = true;
    core_want_save(c);
}

/* Sets PFAIL from this node's own observation, and reports it. */
void core_mark_pfail(struct hs_core *c, uint16_t ix)
{
    core_set_pfail(c, ix, c->hot[ix].ping_sent);
    core_mesh_pfail(c, ix);
    c->counters[COUNT_judges_late] += !core_report_to_voters(c, ix); /* see repeat_report() */
    /* In these cases, no further report may arrive to trigger the quorum check. */
    if (!gossip_gathers_reports(c) || (c->state.size == 1 && is_voter(c, SELF)))
        core_fail_if_majority(c, ix);
}

/* Whether to send local PFAIL flags to this peer. Redis up to 7.4 counts reports from masters
 * without slots, so partitioned watch-only nodes could fail a healthy master. A master without
 * slots therefore sends PFAIL only to hearsayd peers. No server counts reports from replicas. */
bool core_gossips_pfail(const struct hs_core *c, uint16_t to)
{
    return !i_am_master(c) || cold_of(c, SELF)->slots_n > 0 ||
           (to != NIL16 &&
            (cold_of(c, to)->peer == PEER_HEARSAY || (is_slotless(c) && cold_of(c, to)->confirms)));
}

/* `by` is the sender of the FAIL message, or NIL16 if this node counted the quorum. */
void core_mark_fail(struct hs_core *c, uint16_t ix, uint16_t by, uint32_t reports)
{
    HS_ASSERT(ix != SELF && !has_flag(c, ix, HS_NODE_FAIL));
    if (has_flag(c, ix, HS_NODE_PFAIL)) {
        hs_histogram_add(&c->histograms[HS_CORE_AGREE_MS],
                         (uint64_t)(c->now.mono.ms - past_of(c, ix)->pfail_at));
    }
    core_node_flags(c, ix, HS_NODE_FAIL, HS_NODE_PFAIL);
    edit_past(c, ix)->fail_at = c->now.mono.ms;
    edit_past(c, ix)->failed_by = (uint16_t)((by == NIL16 ? SELF : by) + 1);
    edit_past(c, by == NIL16 ? SELF : by)->is_referenced = true;
    edit_past(c, ix)->failed_slotless = is_slotless(c);
    core_mesh_raise(c, ix, HS_MESH_FAIL);
    COUNT(c, fail);
    core_note(c, HS_NOTE_FAIL, ix, by == NIL16 ? HS_NIL : by, reports);
    c->state.is_due = true;
    core_want_save(c);
}

/* How many other voters report the node, by gossip or in its tally. */
uint32_t core_reports_n(struct hs_core *c, uint16_t ix)
{
    uint32_t gossiped_n = core_report_count(c, ix); /* first, because it expires reports */

    return gossiped_n + core_tally_count(c, ix);
}

/* After a partition without a majority, the sides' old suspicions add up to a quorum. A node that
 * was in a minority therefore first gets time to reconnect. The overlay holds its reports instead.
 */
static int64_t reconnects_until(const struct hs_core *c, uint16_t ix)
{
    if (is_slotless(c) || is_overlay(c, ix))
        return core_cut_off_until(c);
    return c->state.minority_at != 0 ? c->state.minority_at + c->conf.node_timeout_ms : 0;
}

/* The earliest time to declare FAIL. After a local stall, reports may be stale and their
 * withdrawals unread. A crashed member is exempt after a short stall, because a mass failure
 * causes such stalls. */
int64_t core_verdict_at(const struct hs_core *c, uint16_t ix)
{
    if (core_is_refused(c, ix) && !core_was_absent(c))
        return 0;
    return later(core_stall_guard_until(c, ix, past_of(c, ix)->pfail_at),
                 core_is_refused(c, ix) ? 0 : reconnects_until(c, ix));
}

/* The quorum for FAIL. Uses state.size, which changes only at the end of a step, so that reports
 * from before the first voter existed cannot count as votes. */
static uint32_t reports_needed(const struct hs_core *c, uint16_t ix)
{
    if (c->state.size > 0)
        return c->state.size / 2 + 1;
    return core_slotless_covers(c, ix) ? c->slotless.quorum : UINT32_MAX;
}

/* Whether gossip names the node as a master, but neither a header, a record nor nodes.conf has told
 * its slots. Gossip carries no epoch. Only a voter trusts its file, because a new node may have
 * saved a partial map. */
static bool has_unknown_slots(const struct hs_core *c, uint16_t ix)
{
    const struct cold *n = cold_of(c, ix);

    if (ix == SELF || (is_voter(c, SELF) && past_of(c, ix)->was_saved))
        return false;
    return has_flag(c, ix, HS_NODE_MASTER) && n->slots_n == 0 && n->config_epoch == 0 &&
           !n->confirms && !n->needs_voters &&
           !(is_overlay(c, ix) && c->mesh.entries[ix].record_len > 0);
}

/* Whether the votes remain a majority if every master with unknown slots turns out to be a voter. A
 * new node would otherwise take the few voters that it knows for all voters. */
static bool outweighs_unknown_voters(const struct hs_core *c, uint32_t votes)
{
    uint32_t voters_n = c->state.size;

    if (voters_n == 0 || c->slots.assigned_n == HS_SLOTS)
        return true;
    for (uint32_t i = 0; i < c->members.n; i++)
        voters_n += has_unknown_slots(c, c->members.nodes[i]);
    return votes > voters_n / 2;
}

/* Whether this node counts as a reporter. A non-voter must have probed a mesh member itself. */
static bool has_own_report(const struct hs_core *c, uint16_t ix)
{
    return is_voter(c, SELF) ||
           (is_slotless(c) && (!is_overlay(c, ix) || c->mesh.entries[ix].is_observed));
}

/* PFAIL becomes FAIL if a majority of the voters reports it, or enough members of a cluster without
 * slots do. FAIL is broadcast. */
void core_fail_if_majority(struct hs_core *c, uint16_t ix)
{
    if (!has_flag(c, ix, HS_NODE_PFAIL) || has_flag(c, ix, HS_NODE_FAIL))
        return; /* reports matter only while the node is PFAIL locally too */
    core_slotless_survey(c);
    uint32_t needed = reports_needed(c, ix);

    if (c->now.mono.ms < core_verdict_at(c, ix))
        return;
    if (core_report_count(c, ix) + core_tally_size(c, ix) + 1 < needed)
        return; /* avoids counting the tally, which is O(members) */
    uint32_t votes = core_reports_n(c, ix) + has_own_report(c, ix);

    if (votes < needed || !outweighs_unknown_voters(c, votes))
        return;
    core_mark_fail(c, ix, NIL16, votes);
    c->fails.last_at = c->now.mono.ms;
    if (!c->details[ix].fail_queued && has_direct_members(c)) {
        c->details[ix].fail_queued = true;
        c->fails.queue[(c->fails.queue_head + c->fails.queue_n++) % c->opts.nodes_max] = ix;
    }
}

/* Whether this node decided the FAIL, and under the quorum rule that applies now. */
static bool is_failed_by_us(const struct hs_core *c, uint16_t ix)
{
    return has_flag(c, ix, HS_NODE_FAIL) && past_of(c, ix)->failed_by == SELF + 1 &&
           past_of(c, ix)->failed_slotless == is_slotless(c);
}

bool core_has_fails_to_send(const struct hs_core *c)
{
    return c->fails.batch_n > 0 || c->fails.queue_n > 0;
}

/* Whether this tick slice has budget left for a batch of FAIL messages. */
bool core_may_send_fails(const struct hs_core *c)
{
    uint32_t together = c->fails.batch_n > 0                ? c->fails.batch_n
                        : c->fails.queue_n < FAIL_BATCH_MAX ? c->fails.queue_n
                                                            : FAIL_BATCH_MAX;

    return c->tick.slice_fails_n + together <= SLICE_FAILS_MAX;
}

static void begin_fail_batch(struct hs_core *c)
{
    while (c->fails.batch_n < FAIL_BATCH_MAX && c->fails.queue_n > 0) {
        uint16_t ix = c->fails.queue[c->fails.queue_head];
        c->fails.queue_head = (c->fails.queue_head + 1) % c->opts.nodes_max;
        c->fails.queue_n--;
        c->details[ix].fail_queued = false;
        c->fails.batch[c->fails.batch_n++] = ix;
    }
    c->fails.batch_to = 1;
}

/* Resumes the batch at the receiver where the previous slice stopped. */
static void send_fail_batch(struct hs_core *c)
{
    uint16_t about[FAIL_BATCH_MAX];
    uint32_t n = 0;

    for (uint32_t i = 0; i < c->fails.batch_n; i++)
        if (is_failed_by_us(c, c->fails.batch[i])) /* FAIL may have been cleared since */
            about[n++] = c->fails.batch[i];
    if (n > 0) {
        uint32_t max = SLICE_FAILS_MAX - c->tick.slice_fails_n;
        c->tick.slice_fails_n += core_send_fails(c, about, n, &c->fails.batch_to, max);
    }
    if (n == 0 || c->fails.batch_to >= c->nodes_hi)
        c->fails.batch_n = 0;
}

/* Broadcasts queued FAIL messages, rate-limited per tick slice so that a mass failure does not
 * delay PONGs. Each receiver gets a whole batch at once, which costs a single send. Only ticks call
 * this function, so the core's caller can apply backpressure by delaying ticks. */
void core_broadcast_fails(struct hs_core *c)
{
    while (core_has_fails_to_send(c) && core_may_send_fails(c) && core_can_broadcast(c) &&
           core_can_ping(c)) {
        if (c->fails.batch_n == 0)
            begin_fail_batch(c);
        send_fail_batch(c);
    }
}

/* Whether this node declared the master FAIL within the last node timeout, and it still has slots.
 * Resending such a FAIL is safe, because other nodes keep the flag longer anyway. */
static bool is_recent_fail(const struct hs_core *c, uint16_t ix)
{
    return is_failed_by_us(c, ix) && cold_of(c, ix)->slots_n > 0 &&
           c->now.mono.ms - past_of(c, ix)->fail_at <= c->conf.node_timeout_ms;
}

/* Resends recent FAILs to a newly connected node, which may have missed the broadcast. Gossip is
 * too slow: a replica would not start its election, or a voter would refuse its vote and delay the
 * failover by four node timeouts. Sends at most one batch, with the node's own master first. */
void core_resend_recent_fails(struct hs_core *c, uint16_t ix)
{
    uint16_t about[FAIL_BATCH_MAX], at = ix, master = cold_of(c, ix)->master;
    uint32_t n = 0;

    if (c->fails.last_at == 0 || c->now.mono.ms - c->fails.last_at > c->conf.node_timeout_ms ||
        has_flag(c, ix, HS_NODE_HANDSHAKE) || is_overlay(c, ix))
        return;
    if (master != NIL16 && is_recent_fail(c, master))
        about[n++] = master;
    for (uint16_t i = 1; i < c->nodes_hi && n < FAIL_BATCH_MAX; i++)
        if (i != master && is_recent_fail(c, i))
            about[n++] = i;
    if (n > 0)
        core_send_fails(c, about, n, &at, n);
}

/* Whether the node has been FAIL for a node timeout, with no sign of recovery. A peer that still
 * gossips PFAIL must then have missed the FAIL message. */
bool core_is_long_failed(const struct hs_core *c, uint16_t ix)
{
    int64_t before = c->now.mono.ms - c->conf.node_timeout_ms;

    return has_flag(c, ix, HS_NODE_FAIL) && past_of(c, ix)->fail_at <= before &&
           past_of(c, ix)->reported_healthy_at <= before &&
           c->hot[ix].pong_received <= past_of(c, ix)->fail_at;
}

/* Resends FAIL for nodes that ix still gossips as PFAIL. ix may be their replica, and cannot reach
 * a quorum itself, because the others have stopped reporting. Waits until the link is a node
 * timeout old, because our own flags may be stale after a partition. */
void core_resend_old_fails(struct hs_core *c, uint16_t ix, const uint16_t *about, uint32_t n)
{
    uint16_t at = ix;

    if (core_gets_broadcasts(c, ix) &&
        c->now.mono.ms - cold_of(c, ix)->link_up_at >= c->conf.node_timeout_ms) {
        core_send_fails(c, about, n, &at, n);
        COUNT(c, retold);
    }
}

/* The earliest time to clear FAIL. A master with slots keeps the flag while an election may be
 * running, unless it got the slots after the verdict. */
int64_t core_fail_held_until(const struct hs_core *c, uint16_t ix)
{
    int64_t undo_ms = (int64_t)c->conf.node_timeout_ms * FAIL_UNDO_TIMEOUTS;

    return is_voter(c, ix) && !past_of(c, ix)->failed_slotless
               ? past_of(c, ix)->fail_at + undo_ms + 1
               : 0;
}

/* Called for a direct PONG or a newer record. Clears PFAIL immediately, and FAIL after its hold
 * time. An overlay member must first refute its FAIL, so that all nodes clear the flag. */
void core_clear_failure(struct hs_core *c, uint16_t ix)
{

    if (has_flag(c, ix, HS_NODE_PFAIL)) {
        core_node_flags(c, ix, 0, HS_NODE_PFAIL);
        c->mesh.is_review_due = true; /* the next mesh scan withdraws this node's report */
        COUNT(c, pfail_cleared);
        core_note(c, HS_NOTE_PFAIL_CLEARED, ix, HS_NIL, 0);
    } else if (has_flag(c, ix, HS_NODE_FAIL)) {
        if (c->now.mono.ms < core_fail_held_until(c, ix) ||
            (is_overlay(c, ix) && c->mesh.entries[ix].status == HS_MESH_FAIL))
            return;
        core_mesh_fail_cleared(c, ix);
        core_node_flags(c, ix, 0, HS_NODE_FAIL);
        COUNT(c, fail_cleared);
        core_note(c, HS_NOTE_FAIL_CLEARED, ix, HS_NIL, is_voter(c, ix));
    } else {
        return;
    }
    c->state.is_due = true;
    core_want_save(c);
}

/* Downgrades an old FAIL to PFAIL when a voter sees the node as healthy and no report remains.
 * Applies only on a master without slots, whose gossiped FAIL Redis would count as a report. */
void core_fail_to_pfail(struct hs_core *c, uint16_t ix, uint16_t by)
{
    int64_t undo_ms = (int64_t)c->conf.node_timeout_ms * FAIL_UNDO_TIMEOUTS;

    if (core_gossips_pfail(c, NIL16) || !is_voter(c, by) || is_overlay(c, ix) ||
        c->now.mono.ms - past_of(c, ix)->fail_at <= undo_ms || core_report_count(c, ix) > 0)
        return;
    core_node_flags(c, ix, HS_NODE_PFAIL, HS_NODE_FAIL);
    edit_past(c, ix)->pfail_at = c->now.mono.ms;
    COUNT(c, fail_cleared);
    core_note(c, HS_NOTE_FAIL_CLEARED, ix, HS_NIL, is_voter(c, ix));
    c->state.is_due = true;
    core_want_save(c);
}
