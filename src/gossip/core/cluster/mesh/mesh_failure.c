/* mesh_failure.c - failure detection in the overlay (rules 18 to 24).
 *
 *     alive -> suspect, gone   a member that links to it misses a reply, or is refused
 *     suspect, gone -> fail    a node counts the reports of a majority of the voters
 *     any -> alive             the member writes a newer record
 *
 * A suspicion only makes the voters probe. PFAIL and FAIL keep their meaning (verdict.c).
 */
#include "cluster/calls.h"

/* Intervals in node timeouts. They bound the cost of a member that some nodes cannot reach. */
enum {
    RESUSPECT_TIMEOUTS = 2, /* wait before the same failed probe raises another suspicion */
    REPROBE_TIMEOUTS = 3,   /* wait after a member's reply before a peer's report causes a probe */
};
enum { WAITING_MAX = 8 }; /* limit on an overloaded voter's connected, unanswered probes */

/* A newer record shows the member alive. The next scan clears FAIL, as a status may follow. */
void core_mesh_refuted(struct hs_core *c, uint16_t ix, enum hs_mesh_status was)
{
    struct entry *e = &c->mesh.entries[ix];

    if (was == HS_MESH_ALIVE && !has_flag(c, ix, HS_NODE_PFAIL) && cold_of(c, ix)->dial_fails == 0)
        return;
    if (has_flag(c, ix, HS_NODE_PFAIL) && !(e->is_observed && e->is_unanswered))
        core_clear_failure(c, ix);
    /* Keep a running probe, or frequent new records would restart it before it can time out. */
    bool is_reported = was == HS_MESH_SUSPECT && core_tally_size(c, ix) > 0;

    if (!e->is_unanswered && !is_reported) {
        core_reports_about(c, ix);
        c->hot[ix].ping_sent = 0;
    }
    edit_cold(c, ix)->dial_fails = 0;
    edit_cold(c, ix)->reconnect_at = sooner(cold_of(c, ix)->reconnect_at, c->now.mono.ms);
    core_cache_sync(c, ix);
    core_reschedule(c, ix);
}

/* The earliest time at which a failed local probe may make an alive member suspect again. */
static int64_t may_suspect_at(const struct hs_core *c, uint16_t ix)
{
    const struct entry *e = &c->mesh.entries[ix];

    if (!e->is_unanswered)
        return 0;
    return c->mesh.majority_suspect_at != 0
               ? NEVER
               : e->since + RESUSPECT_TIMEOUTS * (int64_t)c->conf.node_timeout_ms;
}

/* When the lack of a reply makes the member suspect (rule 18). A TLS handshake has its own time
 * limit (rule 29). */
int64_t core_mesh_suspect_at(const struct hs_core *c, uint16_t ix)
{
    const struct entry *e = &c->mesh.entries[ix];
    bool is_securing =
        cold_of(c, ix)->link_state == LINK_SECURING && cold_of(c, ix)->dial_fails == 0;
    int64_t silent_since = later(c->hot[ix].ping_sent, last_data_received(c, ix));

    if (e->status != HS_MESH_ALIVE || e->wants == 0 || c->hot[ix].ping_sent == 0 || is_securing)
        return NEVER;
    int64_t at = silent_since + core_mesh_timeout_ms(c);

    return later(later(at, core_stall_guard_until(c, ix, silent_since)), may_suspect_at(c, ix));
}

/* Handles a refused connection. Ignores a member without a record, which may never have run. */
void core_mesh_refused(struct hs_core *c, uint16_t ix)
{
    struct entry *e = &c->mesh.entries[ix];

    if (e->version == 0 || c->conf.restart_timeout_ms == 0)
        return;
    if (e->status == HS_MESH_ALIVE) {
        if (c->now.mono.ms < may_suspect_at(c, ix))
            return;
        core_mesh_unanswered(c, ix);
    }
    core_mesh_raise(c, ix, HS_MESH_GONE);
}

/* How long a voter lets a suspected member prove itself alive before probing that member. */
static int64_t refutation_ms(const struct hs_core *c)
{
    return core_mesh_timeout_ms(c) * (hs_core_is_overloaded(c) ? 2 : 1);
}

/* Returns whether the member is being probed. A new probe does not start before `at`. */
static bool probes(struct hs_core *c, uint16_t ix, int64_t at, struct review *r)
{
    const struct entry *e = &c->mesh.entries[ix];

    if (e->wants != 0 && c->hot[ix].ping_sent != 0)
        return true;
    if (!core_review_is_due(c, r, at))
        return false;
    if (r->probes_max == 0) {
        r->next_at = sooner(r->next_at, later(c->mesh.probes_at, c->now.mono.ms));
        return false;
    }
    if (e->status != HS_MESH_GONE && hs_core_is_overloaded(c) && r->waiting_n++ >= WAITING_MAX) {
        COUNT(c, pings_delayed);
        return core_review_is_due(c, r, c->now.mono.ms + core_mesh_batch_ms(c));
    }
    r->probes_max--;
    COUNT(c, mesh_probes);
    return true;
}

static bool is_prober(const struct hs_core *c, uint16_t ix, struct review *r)
{
    return is_voter(c, SELF) || core_slotless_probes(c, ix, r);
}

/* Returns whether to probe an alive member, which perhaps only other nodes can reach (rule 22). */
static bool judge_alive(struct hs_core *c, uint16_t ix, struct review *r)
{
    struct entry *e = &c->mesh.entries[ix];
    int64_t answered_at = c->hot[ix].pong_received;

    if (core_review_is_due(c, r, core_mesh_suspect_at(c, ix))) {
        core_mesh_unanswered(c, ix);
        COUNT(c, mesh_suspicions);
        core_mesh_raise(c, ix, HS_MESH_SUSPECT);
    }
    if (e->is_unanswered)
        return true;
    if (e->version != 0 && has_flag(c, ix, HS_NODE_FAIL) &&
        core_review_is_due(c, r, core_fail_held_until(c, ix)))
        core_clear_failure(c, ix);
    if (core_tally_size(c, ix) == 0)
        return false;
    /* Frequent refutations must not keep postponing a slow voter's probe. */
    int64_t since = sooner(e->since, core_tally_of(c, ix, TALLY_REPORTS)->opened_at);

    return is_prober(c, ix, r) &&
           (answered_at == 0 ||
            core_review_is_due(
                c, r, answered_at + REPROBE_TIMEOUTS * (int64_t)c->conf.node_timeout_ms)) &&
           probes(c, ix, since + refutation_ms(c), r);
}

/* Handles a suspect or gone member, and returns whether to probe it (rules 19 and 20). */
static bool judge_suspect(struct hs_core *c, uint16_t ix, struct review *r)
{
    struct entry *e = &c->mesh.entries[ix];
    int64_t timeout_at =
        later(e->since + c->conf.node_timeout_ms, core_stall_guard_until(c, ix, e->since));
    int64_t wait_ms = refutation_ms(c);

    if (has_flag(c, ix, HS_NODE_FAIL)) {
        /* The FAIL flag was never cleared here, and voters with that flag send no report. */
        if (core_review_is_due(c, r, timeout_at))
            core_mesh_raise(c, ix, HS_MESH_FAIL);
        return false;
    }
    if (is_prober(c, ix, r)) {
        if (has_flag(c, ix, HS_NODE_PFAIL) && !e->is_observed) /* not set by a local probe */
            core_clear_failure(c, ix);
        if (e->status == HS_MESH_GONE && c->conf.restart_timeout_ms != 0)
            wait_ms =
                sooner(c->conf.restart_timeout_ms, later(wait_ms, c->conf.node_timeout_ms / 2));
        return !has_flag(c, ix, HS_NODE_PFAIL) && probes(c, ix, e->since + wait_ms, r);
    }
    if (!has_flag(c, ix, HS_NODE_PFAIL) && core_review_is_due(c, r, timeout_at)) {
        e->is_observed = false;
        core_set_pfail(c, ix, e->since);
    }
    return false;
}

/* Applies a FAIL that arrived late, unless the member has a working direct link to this node. An
 * overlay member that keeps talking may not have heard its verdict yet, and gets up to two node
 * timeouts more. */
static void judge_failed(struct hs_core *c, uint16_t ix, struct review *r)
{
    struct entry *e = &c->mesh.entries[ix];
    uint16_t judge = past_of(c, ix)->failed_by;

    if (!e->is_fail_due || has_flag(c, ix, HS_NODE_FAIL)) {
        e->is_fail_due = false;
        return;
    }
    int64_t heard_at =
        sooner(last_data_received(c, ix), e->since + 2 * (int64_t)c->conf.node_timeout_ms);

    if (!core_review_is_due(c, r, later(e->since, heard_at) + 2 * core_mesh_timeout_ms(c)) ||
        (!e->is_overlay && cold_of(c, ix)->link_state == LINK_UP &&
         !has_flag(c, ix, HS_NODE_PFAIL)))
        return;
    e->is_fail_due = false;
    core_mark_fail(c, ix, judge == 0 ? ix : (uint16_t)(judge - 1), 0);
}

/* Runs the failure detector for one member. Returns whether this node probes the member. */
bool core_mesh_judge(struct hs_core *c, uint16_t ix, struct review *r)
{
    struct entry *e = &c->mesh.entries[ix];
    bool is_probed = false;

    if (e->wants == 0 && e->tally[TALLY_REPORTS] == 0 && !e->is_unanswered &&
        core_mesh_is_alive(c, ix))
        return false; /* fast path for healthy members */
    if (e->status == HS_MESH_ALIVE && e->is_overlay)
        is_probed = judge_alive(c, ix, r);
    if (e->status == HS_MESH_FAIL)
        judge_failed(c, ix, r);
    else if (e->status != HS_MESH_ALIVE && e->is_overlay)
        is_probed = judge_suspect(c, ix, r);
    r->suspect_voters_n += (e->is_unanswered || !core_mesh_is_alive(c, ix)) && is_voter(c, ix);
    return is_probed;
}

/* Detects that this node is in a minority (rule 24). Suspicions count, because a partitioned
 * node reaches PFAIL for the other side only gradually. */
void core_mesh_count_majority(struct hs_core *c, struct review *r)
{
    struct mesh *m = &c->mesh;
    bool lacks_majority =
        c->voters_n > 0 && c->voters_n - r->suspect_voters_n < c->voters_n / 2 + 1;

    if (!lacks_majority)
        m->majority_suspect_at = 0;
    else if (m->majority_suspect_at == 0)
        m->majority_suspect_at = c->now.mono.ms;
    bool is_cut_off =
        lacks_majority &&
        core_review_is_due(c, r, m->majority_suspect_at + c->conf.node_timeout_ms / 2);
    c->state.is_due = c->state.is_due || is_cut_off != m->is_cut_off;
    if (m->is_cut_off)
        m->reports_at = c->now.mono.ms + c->conf.node_timeout_ms;
    m->is_cut_off = is_cut_off;
}

/* Updates this node's failure report (rule 21). A node without a majority may itself be cut off, so
 * it adds none. If the member is already FAIL here, it only joins rounds that others open. */
void core_mesh_report(struct hs_core *c, uint16_t ix, struct review *r)
{
    const struct entry *e = &c->mesh.entries[ix];
    enum report report = REPORT_NONE;

    if (has_flag(c, ix, HS_NODE_PFAIL) && (e->is_observed || !e->is_overlay))
        report = REPORT_OPENS;
    else if (has_flag(c, ix, HS_NODE_FAIL) && e->is_unanswered && c->hot[ix].ping_sent != 0)
        report = core_review_is_due(c, r, core_pfail_at(c, ix)) ? REPORT_JOINS : REPORT_HELD;
    int64_t at = e->status == HS_MESH_GONE ? 0 : later(c->mesh.reports_at, core_cut_off_until(c));

    if (report != REPORT_NONE &&
        (c->mesh.majority_suspect_at != 0 || !core_review_is_due(c, r, at)))
        report = REPORT_HELD;
    core_tally_review(c, ix, report, r);
    if (e->tally[TALLY_REPORTS] != 0 && core_review_is_due(c, r, core_verdict_at(c, ix)))
        core_fail_if_majority(c, ix);
}
