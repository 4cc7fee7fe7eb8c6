/* returns.c - remembers which members have recently returned from FAIL.
 *
 * The journal cannot serve, because a large fleet fills the journal within seconds.
 */
#include "events_int.h"

void events_note_return(struct hs_events *w, const struct hs_node_id *id, hs_mono now)
{
    struct returns *r = &w->returns;
    hs_lock_take(w->journal.lock);
    r->v[r->n % HS_EVENTS_RETURNS_MAX].id = *id;
    r->v[r->n % HS_EVENTS_RETURNS_MAX].at = now;
    r->n++;
    hs_lock_release(w->journal.lock);
}

uint32_t hs_events_returns(struct hs_events *w, hs_mono now,
                           struct hs_node_id out[HS_EVENTS_RETURNS_MAX])
{
    const struct returns *r = &w->returns;
    uint32_t n = 0;
    hs_lock_take(w->journal.lock);
    for (uint64_t i = 0; i < r->n && i < HS_EVENTS_RETURNS_MAX; i++)
        if (now.ms - r->v[i].at.ms < HS_EVENTS_RETURNS_MS)
            out[n++] = r->v[i].id;
    hs_lock_release(w->journal.lock);
    return n;
}
