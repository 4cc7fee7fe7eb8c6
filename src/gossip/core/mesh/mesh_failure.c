/* mesh_failure.c - failure detection in the overlay (rules 18 to 24).
 *
 *     alive -> suspect, gone   a member that links to it misses a reply, or is refused
 *     suspect, gone -> fail    a collector holds the reports of a majority of the voters
 *     any -> alive             the member writes a newer record
 *
 * A suspicion only makes the voters look. PFAIL and FAIL keep their meaning (verdict.c).
 */
#include "core_int.h"

enum { REPEAT_PART = 4 }; /* of a node timeout, after which reports are sent again */

/* A newer record has arrived. FAIL is left to the review, because a status may follow. */
void core_mesh_refuted(struct hs_core *c, uint16_t ix, enum hs_mesh_status was)
{
    struct entry *e = &c->mesh.entries[ix];

    if (was == HS_MESH_ALIVE && !has_flag(c, ix, HS_NODE_PFAIL) && c->cold[ix].dial_fails == 0)
        return;
    if (was == HS_MESH_SUSPECT && e->strikes > 0) /* we were too impatient */
        core_mesh_delayed(c, core_mesh_patience_ms(c) / 4, false);
    e->is_reported = false;
    core_reports_about(c, ix);
    if (has_flag(c, ix, HS_NODE_PFAIL))
        core_clear_failure(c, ix);
    c->hot[ix].ping_sent = 0;
    c->cold[ix].dial_fails = 0;
    c->cold[ix].reconnect_at = sooner(c->cold[ix].reconnect_at, c->now.mono.ms);

    core_cache_sync(c, ix);
    core_reschedule(c, ix);
}

/* True if the moment has come; otherwise the review runs again then. */
static bool is_due(const struct hs_core *c, struct review *r, int64_t at)
{
    if (c->now.mono.ms < at)
        r->next_at = sooner(r->next_at, at);
    return c->now.mono.ms >= at;
}

/* Whether the lack of a reply would be a suspicion. A collector that has accepted our connection is
 * left to its ring neighbours, and a TLS handshake has its own time limit (rule 31). */
bool core_mesh_awaits_reply(const struct hs_core *c, uint16_t ix)
{
    uint32_t wants = c->mesh.entries[ix].wants;
    bool is_securing = c->cold[ix].link_state == LINK_SECURING && c->cold[ix].dial_fails == 0;

    return wants != 0 && c->hot[ix].ping_sent != 0 && !is_securing &&
           (wants != WANT_COLLECTOR || c->cold[ix].link_state != LINK_UP);
}

static void judge_alive(struct hs_core *c, uint16_t ix, struct review *r)
{
    struct entry *e = &c->mesh.entries[ix];

    if (core_mesh_awaits_reply(c, ix) && is_due(c, r, core_mesh_overdue_at(c, ix))) {
        if (e->strikes < UINT8_MAX)
            e->strikes++;
        COUNT(c, mesh_suspicions);
        core_mesh_raise(c, ix, HS_MESH_SUSPECT);
    } else if (e->version != 0 && has_flag(c, ix, HS_NODE_FAIL) &&
               is_due(c, r, core_fail_held_until(c, ix))) {
        core_clear_failure(c, ix);
    }
}

/* Whether this voter probes the suspect now (rules 19 and 20). */
static bool probes(struct hs_core *c, uint16_t ix, struct review *r)
{
    const struct entry *e = &c->mesh.entries[ix];
    int64_t wait_ms = core_mesh_patience_ms(c);

    if (e->wants != 0 && c->hot[ix].ping_sent != 0)
        return true;
    if (e->status == HS_MESH_GONE && c->conf.restart_timeout_ms != 0)
        wait_ms = sooner(c->conf.restart_timeout_ms, later(wait_ms, c->conf.node_timeout_ms / 2));
    if (!is_due(c, r, e->since + wait_ms))
        return false;
    if (r->probes_max == 0) {
        r->next_at = sooner(r->next_at, later(c->mesh.probes_at, c->now.mono.ms));
        return false;
    }
    r->probes_max--;
    COUNT(c, mesh_probes);
    return true;
}

static bool judge_suspect(struct hs_core *c, uint16_t ix, struct review *r)
{
    struct entry *e = &c->mesh.entries[ix];
    int64_t timeout_at = later(e->since + c->conf.node_timeout_ms, c->pause.pfail_after);

    if (has_flag(c, ix, HS_NODE_FAIL)) {
        /* The verdict was never lifted here, and voters with this flag make no report. */
        if (is_due(c, r, timeout_at))
            core_mesh_raise(c, ix, HS_MESH_FAIL);
        return false;
    }
    if (is_voter(c, SELF)) {
        if (has_flag(c, ix, HS_NODE_PFAIL) && !e->is_observed) /* from before we were a voter */
            core_clear_failure(c, ix);
        return !has_flag(c, ix, HS_NODE_PFAIL) && probes(c, ix, r);
    }
    if (!has_flag(c, ix, HS_NODE_PFAIL) && is_due(c, r, timeout_at)) {
        e->is_observed = false;
        core_set_pfail(c, ix, e->since);
    }
    return false;
}

/* An old verdict about a direct member counts only if our own link agrees. */
static void judge_failed(struct hs_core *c, uint16_t ix, struct review *r)
{
    struct entry *e = &c->mesh.entries[ix];
    uint16_t judge = c->past[ix].failed_by;

    if (!e->is_fail_due || has_flag(c, ix, HS_NODE_FAIL)) {
        e->is_fail_due = false;
        return;
    }
    if (!is_due(c, r, e->since + 2 * core_mesh_patience_ms(c)) ||
        (!e->is_overlay && c->cold[ix].link_state == LINK_UP && !has_flag(c, ix, HS_NODE_PFAIL)))
        return;
    e->is_fail_due = false;
    core_mark_fail(c, ix, judge == 0 ? ix : (uint16_t)(judge - 1), 0);
}

static bool is_ours_to_report(const struct hs_core *c, uint16_t ix)
{
    return c->mesh.entries[ix].is_observed && has_flag(c, ix, HS_NODE_PFAIL) && is_voter(c, SELF);
}

/* Does what is due for one member. Returns whether this node, as a voter, probes it. */
bool core_mesh_judge(struct hs_core *c, uint16_t ix, struct review *r)
{
    struct entry *e = &c->mesh.entries[ix];
    bool is_probed = false;

    if (e->wants == 0 && !e->is_reported && core_mesh_is_alive(c, ix))
        return false; /* nearly every member */
    if (e->status == HS_MESH_ALIVE && e->is_overlay)
        judge_alive(c, ix, r);
    if (e->status == HS_MESH_FAIL)
        judge_failed(c, ix, r);
    else if (e->status != HS_MESH_ALIVE && e->is_overlay)
        is_probed = judge_suspect(c, ix, r);
    if (e->is_reported && has_flag(c, ix, HS_NODE_FAIL))
        e->is_reported = false;
    r->reports_n += e->is_reported || is_ours_to_report(c, ix);
    r->suspect_voters_n += !core_mesh_is_alive(c, ix) && is_voter(c, ix);
    return is_probed;
}

/* Rule 24: PFAIL comes too late for a node that finds the other side step by step. */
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
        lacks_majority && is_due(c, r, m->majority_suspect_at + c->conf.node_timeout_ms / 2);
    c->state.is_due = c->state.is_due || is_cut_off != m->is_cut_off;
    m->is_cut_off = is_cut_off;
}

/* ---- reports ---- */

void core_mesh_pick_collectors(struct hs_core *c)
{
    for (uint16_t i = 1; i < c->nodes_hi; i++) {
        uint16_t picked[COLLECTORS];
        if (!c->mesh.entries[i].is_reported && !is_ours_to_report(c, i))
            continue;
        for (uint32_t n = core_collectors_of(c, i, picked); n > 0; n--)
            c->mesh.entries[picked[n - 1]].collects = true;
        if (!has_direct_members(c))
            return; /* all suspects have the same collectors */
    }
}

/* One frame, from a random member on: a later round sends what does not fit. */
static bool send_reports(struct hs_core *c, struct hs_link l)
{
    uint8_t *frame = core_mesh_frame(c);
    uint32_t len = HS_MESH_HDR_LEN, from = hs_prng_below(&c->prng, c->nodes_hi);

    for (uint32_t k = 0; frame != NULL && k < c->nodes_hi && len + HS_IP_LEN * 2 < MESH_FRAME_MAX;
         k++) {
        uint16_t ix = (uint16_t)((from + k) % c->nodes_hi);
        struct entry *e = &c->mesh.entries[ix];
        struct hs_item item = {.type = HS_ITEM_REPORT};
        item.small = is_ours_to_report(c, ix);
        if (item.small == 0 && !e->is_reported)
            continue;
        item.id = (const uint8_t *)c->hot[ix].id.hex;
        item.number = e->version;
        len += hs_wire_put_item(frame + len, &item);
        e->is_reported = true;
    }
    if (frame != NULL)
        core_mesh_send(c, l, 0, len);
    return frame != NULL;
}

static bool has_withdrawals(const struct hs_core *c)
{
    for (uint16_t i = 1; i < c->nodes_hi; i++)
        if (c->mesh.entries[i].is_reported && !is_ours_to_report(c, i))
            return true;
    return false;
}

/* Sends our reports to each collector that has not had them in this round. */
void core_mesh_report(struct hs_core *c, struct review *r)
{
    struct mesh *m = &c->mesh;
    bool withdraws = has_withdrawals(c);

    if (c->now.mono.ms >= m->reports_at || withdraws) {
        core_next_reports_round(m);
        m->reports_at = c->now.mono.ms + c->conf.node_timeout_ms / REPEAT_PART;
    }
    r->next_at = sooner(r->next_at, m->reports_at);
    for (uint16_t i = 1; i < c->nodes_hi; i++) {
        struct entry *e = &m->entries[i];
        const struct cold *n = &c->cold[i];
        if (!e->collects || !e->is_overlay || e->told == m->reports_round ||
            n->link_state != LINK_UP || !c->links[n->outbound.ix].reads_mesh)
            continue;
        if (send_reports(c, n->outbound))
            e->told = m->reports_round;
        else
            m->is_review_due = true;
    }
    for (uint16_t i = 1; withdraws && i < c->nodes_hi; i++)
        if (m->entries[i].is_reported && !is_ours_to_report(c, i))
            m->entries[i].is_reported = false;
}
