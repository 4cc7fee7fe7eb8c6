/* pause.c - an operator's pause, which the guards copy from each other.
 *
 * The pause with the highest number applies, and RESUME is a pause of length zero. The number is
 * the wall-clock time of the command, or the highest known number plus one. The latest command
 * therefore wins, even if it was sent to a partitioned guard.
 *
 * A guard's remaining time is never too short, because a restart subtracts only a downtime that the
 * guard knows. Of two remaining times for one number, the shorter time is therefore the better one.
 * A file without the boot's clock is dated by the wall clock, so a guard accepts a shorter time
 * only for a while after it has got the pause from its file or from another guard.
 */
#include "guard_int.h"

enum { SETTLE_MS = 10000 }; /* several MEETs with every guard */

bool guard_is_paused(const struct hs_guard *g)
{
    return g->now < g->pause_ends_at;
}

void guard_pause_get(const struct hs_guard *g, struct hs_guard_pause *out)
{
    *out = g->pause;
    out->left_ms = hs_max(g->pause_ends_at - g->now, 0);
}

static void set(struct hs_guard *g, const struct hs_guard_pause *p)
{
    bool was_paused = guard_is_paused(g);
    g->pause = *p;
    g->pause_ends_at = p->left_ms > 0 ? g->now + p->left_ms : NEVER;
    if (p->left_ms > 0)
        guard_note(g, HS_GUARD_NOTE_PAUSE, HS_NIL, HS_GUARD_PAUSED);
    else if (was_paused)
        guard_note(g, HS_GUARD_NOTE_RESUME, HS_NIL, HS_GUARD_FREE);
}

void guard_pause_merge(struct hs_guard *g, const struct hs_guard_pause *p)
{
    if (p->number > g->pause.number) {
        set(g, p);
        g->pause_settles_at = g->now + SETTLE_MS;
    } else if (p->number == g->pause.number && g->now < g->pause_settles_at) {
        g->pause_ends_at = hs_min(g->pause_ends_at, g->now + p->left_ms);
        g->pause_settles_at = hs_min(g->pause_settles_at, g->now + SETTLE_MS);
    }
}

void guard_pause_event(struct hs_guard *g, const struct hs_guard_pause *p, bool is_restored)
{
    struct hs_guard_pause next = *p;
    next.number = p->number > g->pause.number ? p->number : g->pause.number + 1;
    set(g, &next);
    g->pause_settles_at = is_restored ? INT64_MAX : NEVER;
    g->next_meet_at = g->now; /* MEET carries the pause to the other guards */
}

void guard_pause_expire(struct hs_guard *g)
{
    if (g->pause_ends_at == NEVER || guard_is_paused(g))
        return;
    g->pause_ends_at = NEVER;
    guard_note(g, HS_GUARD_NOTE_RESUME, HS_NIL, HS_GUARD_FREE);
}
