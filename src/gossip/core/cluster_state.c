/* cluster_state.c - is the cluster fit for use, as seen from here?
 *
 * Fail if a slot has no working owner (under full coverage), or if we cannot
 * see a majority of the voters: then we may be the part that is cut off.
 */
#include "core_int.h"

/* A master that restarts would otherwise answer with yesterday's slots before
 * it hears of today's. Reference behaviour. */
#define WRITABLE_DELAY_MS 2000

/* A master back in the majority waits, so that the majority's news reach it
 * first: a node timeout, within these. Reference behaviour. */
#define REJOIN_DELAY_MS_MIN 500
#define REJOIN_DELAY_MS_MAX 5000

enum { REASON_SLOTS, REASON_MINORITY };

static int64_t rejoin_delay_ms(const struct hs_core *c)
{
    int64_t t = c->conf.node_timeout_ms;

    return t < REJOIN_DELAY_MS_MIN   ? REJOIN_DELAY_MS_MIN
           : t > REJOIN_DELAY_MS_MAX ? REJOIN_DELAY_MS_MAX
                                     : t;
}

static bool sees_majority(const struct hs_core *c)
{
    return c->voters_n - c->voters_down_n >= c->voters_n / 2 + 1 && !c->mesh.is_cut_off;
}

static bool is_rejoining(const struct hs_core *c)
{
    return c->state.minority_at != 0 && c->now.mono.ms - c->state.minority_at < rejoin_delay_ms(c);
}

/* May a majority of the voters have decided what we have not heard of yet? */
bool core_is_cut_off(const struct hs_core *c)
{
    return c->voters_n > 0 && (!sees_majority(c) || is_rejoining(c));
}

/* Whether this process was recently stalled for so long that the others may have failed it. Their
 * messages wait in its sockets, and a command can be read first. */
bool core_was_absent(const struct hs_core *c)
{
    return c->pause.absent_until != 0 &&
           c->now.mono.ms - c->pause.absent_until < (int64_t)c->conf.node_timeout_ms / 2;
}

/* Whether an unreachable majority may have promoted one of our replicas. This node must then take
 * no epoch without a vote: that epoch would win all its slots back, and lose the successor's
 * writes. Redis has no such check. */
bool core_may_be_replaced(const struct hs_core *c)
{
    if (core_was_absent(c))
        return c->cold[SELF].replicas_n > 0;
    for (uint16_t i = 1; i < c->nodes_hi && core_is_cut_off(c); i++)
        if (is_used(c, i) && c->cold[i].master == SELF &&
            (c->cold[i].link_state != LINK_UP || has_flag(c, i, HS_NODE_PFAIL | HS_NODE_FAIL)))
            return true;
    return false;
}

/* Whether this node may not have heard yet what happened before it started. */
bool core_is_starting(const struct hs_core *c)
{
    return !c->state.ok && c->now.mono.ms - c->state.started_at < WRITABLE_DELAY_MS;
}

void core_state_update(struct hs_core *c)
{
    int64_t now = c->now.mono.ms;
    bool covered = c->slots.assigned_n == HS_SLOTS && c->slots.failed_n == 0;
    bool majority = sees_majority(c);
    bool ok;

    c->state.is_due = false;
    /* Stock servers leave the size at its initial 0 or 1 during the delay below,
     * which would let one report be a quorum. */
    if (c->state.size != c->voters_n) {
        if (c->state.size == 0)
            core_reports_reset(c); /* they may be confirmations of members that are no voters */
        c->state.size = c->voters_n;
        core_changed(c);
    }
    if (i_am_master(c) && core_is_starting(c))
        return;
    /* Without any voter there is no majority to have lost, and no news to wait for: a cluster
     * that gets its slots is ready when they are known. Stock servers wait here, too. */
    if (!majority && c->voters_n > 0)
        c->state.minority_at = now;
    ok = majority && (covered || !c->conf.require_full_coverage);
    if (ok == c->state.ok || (ok && i_am_master(c) && is_rejoining(c)))
        return;
    c->state.ok = ok;
    c->survey_at = 0; /* replicas migrate while it is ok */
    core_note(c, ok ? HS_NOTE_STATE_OK : HS_NOTE_STATE_FAIL, HS_NIL, HS_NIL,
              majority ? REASON_SLOTS : REASON_MINORITY);
    core_changed(c);
}
