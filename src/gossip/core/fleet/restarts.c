/* restarts.c - ends the grace of a member that has not returned from its planned restart.
 *
 * The announcement is a final record, so it spreads and is acknowledged like a leave, and earlier
 * versions take it for a leave. Each node ends the grace by itself, because the member's own record
 * proves that its process has ended.
 */
#include "fleet/fleet_calls.h"

/* The member's next record may wait unread while this node lags or has just stalled. */
static int64_t overdue_at(const struct hs_core *c, int64_t returns_by)
{
    return later(returns_by + core_delay_margin_ms(c), core_silence_guard_until(c, returns_by));
}

/* Scans the members when a grace may have ended, and at most once per tick. */
void fleet_review_graces(struct hs_core *c)
{
    struct fleet *f = &c->fleet;
    int64_t next_at = NEVER;

    if (f->counts[MEMBER_RESTARTING] == 0 || !fleet_is_due(c, overdue_at(c, f->graces_end_at)))
        return;
    for (uint16_t i = 1; i < c->nodes_hi; i++) {
        if (f->members[i].state != MEMBER_RESTARTING)
            continue;
        if (c->now.mono.ms >= overdue_at(c, past_of(c, i)->returns_by))
            fleet_end_grace(c, i);
        else
            next_at = sooner(next_at, past_of(c, i)->returns_by);
    }
    f->graces_end_at = later(next_at, c->now.mono.ms + TICK_MS);
    if (next_at != NEVER)
        fleet_is_due(c, overdue_at(c, f->graces_end_at));
}
