/* overdue.c - ends the wait for a verdict, and decides who is kept in service (rules 6 and 9).
 *
 * Call fleet_take_census() first, in the same step.
 */
#include "fleet/fleet_calls.h"

/* On a small side, a member may have had nobody to whom it could refute while this node restarted.
 */
static int64_t refutable_until(const struct hs_core *c, uint16_t ix)
{
    const struct restart *r = &c->fleet.restart;

    return past_of(c, ix)->suspect_at <= r->stopped_at ? r->resumed_at + c->conf.node_timeout_ms
                                                       : 0;
}

/* When to stop waiting for a verdict, or for the refutation of a sudden verdict. */
static int64_t overdue_at(const struct hs_core *c, uint16_t ix, bool is_alone)
{
    const struct past *p = past_of(c, ix);
    const struct entry *e = &c->mesh.entries[ix];
    bool is_gone = c->fleet.members[ix].is_gone, is_split = p->split_at == c->now.mono.ms;
    int64_t last_at = p->suspect_at + UNCONFIRMED_TIMEOUTS * (int64_t)c->conf.node_timeout_ms;
    bool is_pair = is_alone && c->fleet.suspects_n == 1;
    /* A suspicion that came before its verdict may have waited in a socket, so its age is unknown.
     */
    bool was_quick =
        e->since <= p->suspect_at && e->since - p->absent_at < 3 * core_mesh_beat_ms(c) / 2;

    if (e->status == HS_MESH_FAIL) /* observers need two beats to confirm a silence */
        return later(was_quick ? fleet_sudden_until(c, ix) : last_at, refutable_until(c, ix));
    if (is_gone && (is_alone || is_split)) /* a refusal needs no confirmation */
        return sooner(fleet_silent_at(c, ix), fleet_probe_at(c, ix));
    if (is_split && !is_pair && c->now.mono.ms >= p->keeps_until) /* it may yet become kept */
        return fleet_silent_at(c, ix) + c->conf.node_timeout_ms + core_delay_margin_ms(c);
    return (is_split ? fleet_silent_at(c, ix) : last_at) + core_delay_margin_ms(c);
}

static bool may_keep(const struct hs_core *c, uint16_t ix)
{
    const struct past *p = past_of(c, ix);

    return !c->fleet.members[ix].is_gone &&
           c->now.mono.ms < sooner(p->keeps_until, p->lost_at + c->conf.keep_ms);
}

static void review_suspect(struct hs_core *c, uint16_t ix, bool is_alone)
{
    const struct member *m = &c->fleet.members[ix];
    bool has_verdict = c->mesh.entries[ix].status == HS_MESH_FAIL;

    if ((has_verdict || m->is_gone) && fleet_verdict_awaits_witness(c, ix))
        return;
    if (!has_verdict && m->reporters_n == QUORUM - 1 && fleet_quorum(c, ix) < QUORUM)
        core_mesh_raise(c, ix, HS_MESH_FAIL);
    else if ((m->state == MEMBER_KEPT && !has_verdict) ||
             fleet_is_due(c, overdue_at(c, ix, is_alone)))
        fleet_member_event(c, ix,
                           has_verdict       ? MEMBER_HAS_FAILED
                           : may_keep(c, ix) ? MEMBER_IS_OUT_OF_SIGHT
                                             : MEMBER_IS_OVERDUE);
}

void fleet_review_suspects(struct hs_core *c)
{
    struct fleet *f = &c->fleet;
    bool is_alone = fleet_trusted_n(c) == 1;

    for (uint32_t i = f->suspects_n; i-- > 0;)
        review_suspect(c, f->suspects[i], is_alone);
}
