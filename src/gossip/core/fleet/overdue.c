/* overdue.c - ends the wait for a verdict, and decides who is kept in service (rules 6 to 8).
 *
 * Call fleet_take_census() first, in the same step.
 */
#include "fleet/fleet_calls.h"

/* When to stop waiting for a verdict. */
static int64_t overdue_at(const struct hs_core *c, uint16_t ix, bool is_alone)
{
    const struct past *p = past_of(c, ix);
    int64_t timeout_ms = c->conf.node_timeout_ms, lag_ms = fleet_lag_margin_ms(c);
    bool is_split = p->split_at == c->now.mono.ms;
    bool is_pair = is_alone && c->fleet.suspects_n == 1;
    bool is_even_split = is_split && c->now.mono.ms >= p->keeps_until && !is_pair;
    bool is_untold = fleet_is_doubted(c, ix) && c->fleet.health.is_unhealthy;
    bool lacks_observers = is_split || is_untold || !is_slotless(c);

    if (c->fleet.members[ix].is_gone && (is_alone || is_split))
        return sooner(p->report_at, fleet_probe_at(c, ix)); /* a refusal needs no confirmation */
    if (is_even_split) /* one more silent member would put this node in the minority */
        return p->report_at + timeout_ms + lag_ms;
    if (lacks_observers)
        return p->report_at + lag_ms;
    return p->suspect_at + UNCONFIRMED_TIMEOUTS * timeout_ms + lag_ms;
}

static bool may_keep(const struct hs_core *c, uint16_t ix)
{
    const struct past *p = past_of(c, ix);

    return !c->fleet.members[ix].is_gone &&
           c->now.mono.ms < sooner(p->keeps_until, p->kept_from + c->conf.keep_ms);
}

static void review_suspect(struct hs_core *c, uint16_t ix, bool is_alone)
{
    const struct member *m = &c->fleet.members[ix];

    if (c->mesh.entries[ix].status == HS_MESH_FAIL) {
        if (fleet_is_due(c, fleet_verdict_at(c, ix)))
            fleet_member_event(c, ix, MEMBER_HAS_FAILED);
    } else if (m->reporters_n == QUORUM - 1 && fleet_quorum(c, ix) < QUORUM) {
        core_mesh_raise(c, ix, HS_MESH_FAIL);
    } else if (m->state == MEMBER_KEPT || fleet_is_due(c, overdue_at(c, ix, is_alone))) {
        fleet_member_event(c, ix, may_keep(c, ix) ? MEMBER_IS_OUT_OF_SIGHT : MEMBER_IS_OVERDUE);
    }
}

/* The period outlasts the time that a new suspect needs to become overdue. */
static void note_unjudged(struct hs_core *c)
{
    struct fleet *f = &c->fleet;
    int64_t now = c->now.mono.ms;

    if (f->counts[MEMBER_KEPT] + f->counts[MEMBER_SILENT] == 0)
        return;
    if (now >= f->unjudged_until)
        f->unjudged_since = now;
    f->unjudged_until = now + (UNCONFIRMED_TIMEOUTS + 2) * (int64_t)c->conf.node_timeout_ms;
}

void fleet_review_suspects(struct hs_core *c)
{
    struct fleet *f = &c->fleet;
    bool is_alone = fleet_trusted_n(c) == 1;

    for (uint32_t i = f->suspects_n; i-- > 0;)
        review_suspect(c, f->suspects[i], is_alone);
    note_unjudged(c);
}
