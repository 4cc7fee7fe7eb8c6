/* cluster_state.c - computes cluster_state. The state is "fail" if a majority of the voters is
 * unreachable, or if full coverage is required and a slot has no working owner. A master's
 * state is also "fail" while its store may be behind a replica's (comparison.c). */
#include "cluster/calls.h"

/* As in Redis, a restarted master waits this long, because its saved slots may be stale. */
#define WRITABLE_DELAY_MS 2000

/* As in Redis, a master that rejoins the majority waits for updates. The wait is the node timeout,
 * clamped to this range. */
#define REJOIN_DELAY_MS_MIN 500
#define REJOIN_DELAY_MS_MAX 5000

enum { REASON_SLOTS, REASON_MINORITY, REASON_STORE };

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

/* Whether this node is in a minority partition, or has only just rejoined the majority. */
bool core_is_cut_off(const struct hs_core *c)
{
    return c->voters_n > 0 && (!sees_majority(c) || is_rejoining(c));
}

/* Whether this process recently stalled long enough for peers to mark it FAIL. Their messages may
 * still be unread when a command arrives. */
bool core_was_absent(const struct hs_core *c)
{
    return c->pause.absent_until != 0 &&
           c->now.mono.ms - c->pause.absent_until < (int64_t)c->conf.node_timeout_ms / 2;
}

/* Whether an unreachable majority may have promoted a replica of this node. This node must then not
 * bump its epoch without a vote: it would win its slots back, and the new master's writes would be
 * lost. Redis has no such check. */
bool core_may_be_replaced(const struct hs_core *c)
{
    if (core_was_absent(c))
        return cold_of(c, SELF)->replicas_n > 0;
    for (uint16_t i = 1; i < c->nodes_hi && core_is_cut_off(c); i++)
        if (is_used(c, i) && cold_of(c, i)->master == SELF &&
            (cold_of(c, i)->link_state != LINK_UP || has_flag(c, i, HS_NODE_PFAIL | HS_NODE_FAIL)))
            return true;
    return false;
}

/* Whether a replica of this node is being promoted. A new epoch would undo that promotion. */
bool core_is_switching_over(const struct hs_core *c)
{
    int64_t at = c->succession.challenged_at;

    return c->manual.end_at != 0 || (at != 0 && c->now.mono.ms - at < c->conf.node_timeout_ms);
}

/* Whether a replica may have been promoted without this master having stepped down yet. */
bool core_may_have_successor(const struct hs_core *c)
{
    return core_is_switching_over(c) || core_may_be_replaced(c);
}

/* Whether this node has only just started, so that its saved view of the cluster may be stale. */
bool core_is_starting(const struct hs_core *c)
{
    return !c->state.ok && c->now.mono.ms - c->state.started_at < WRITABLE_DELAY_MS;
}

void core_state_update(struct hs_core *c)
{
    int64_t now = c->now.mono.ms;
    bool covered = c->slots.assigned_n == HS_SLOTS && c->slots.failed_n == 0;
    bool majority = sees_majority(c);
    bool is_held = c->comparison.hold != HS_HOLD_NONE;
    bool ok;

    c->state.is_due = false;
    /* Redis keeps the size at 0 or 1 during the start-up delay, so one report could be a quorum. */
    if (c->state.size != c->voters_n) {
        if (c->state.size == 0)
            core_reports_reset(c); /* reports from the slotless phase may be from non-voters */
        c->state.size = c->voters_n;
        if (c->state.size == 0)
            core_sync_withheld(c);
        core_changed(c);
    }
    if (i_am_master(c) && core_is_starting(c))
        return;
    /* Unlike Redis, a cluster without voters is no minority. A new cluster is therefore ready as
     * soon as its slots are assigned. */
    if (!majority && c->voters_n > 0)
        c->state.minority_at = now;
    ok = majority && (covered || !c->conf.require_full_coverage) && !is_held;
    if (ok == c->state.ok || (ok && i_am_master(c) && is_rejoining(c)))
        return;
    c->state.ok = ok;
    c->survey_at = 0; /* replica migration depends on the state */
    core_note(c, ok ? HS_NOTE_STATE_OK : HS_NOTE_STATE_FAIL, HS_NIL, HS_NIL,
              is_held    ? REASON_STORE
              : majority ? REASON_SLOTS
                         : REASON_MINORITY);
    core_changed(c);
}
