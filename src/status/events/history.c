/* history.c - the recent crashes, failovers and returns, which later reports refer to.
 *
 * The journal cannot serve, because it has only text, and a large fleet fills it within seconds.
 * Each kind is a ring, which the journal's lock protects.
 */
#include "events_int.h"

#include <string.h>

static bool is_same(const struct hs_node_id *a, const struct hs_node_id *b)
{
    return memcmp(a->hex, b->hex, HS_ID_LEN) == 0;
}

/* Under the lock. A master has at most one entry. */
static struct crash *crash_of(struct history *h, const struct hs_node_id *id)
{
    for (uint64_t i = 0; i < h->crashes_n && i < EVENTS_FAILOVERS_MAX; i++)
        if (is_same(&h->crashes[i].master, id))
            return &h->crashes[i];
    return NULL;
}

void hs_events_note_crash(struct hs_events *w, const struct hs_node_id *master, int64_t known_ms)
{
    struct history *h = &w->history;
    hs_lock_take(w->journal.lock);
    struct crash *c = crash_of(h, master);
    if (c == NULL)
        c = &h->crashes[h->crashes_n++ % EVENTS_FAILOVERS_MAX];
    atomic_store(&h->crashed_ms, hs_clock().wall.ms);
    *c = (struct crash){*master, hs_clock().wall.ms - known_ms, .replaced_after_ms = -1};
    hs_lock_release(w->journal.lock);
}

void hs_events_note_replaced(struct hs_events *w, const struct hs_node_id *master, int64_t after_ms)
{
    hs_lock_take(w->journal.lock);
    struct crash *c = crash_of(&w->history, master);
    if (c != NULL && c->replaced_after_ms < 0)
        c->replaced_after_ms = after_ms;
    hs_lock_release(w->journal.lock);
}

void hs_events_note_alive(struct hs_events *w, const struct hs_node_id *id)
{
    hs_lock_take(w->journal.lock);
    struct crash *c = crash_of(&w->history, id);
    if (c != NULL)
        c->first_sign_ms = 0;
    hs_lock_release(w->journal.lock);
}

struct crash events_last_crash(struct hs_events *w, const struct hs_node_id *id)
{
    hs_lock_take(w->journal.lock);
    const struct crash *c = crash_of(&w->history, id);
    struct crash found = c != NULL ? *c : (struct crash){0};
    hs_lock_release(w->journal.lock);
    return found;
}

void hs_events_note_switch(struct hs_events *w, const struct hs_node_id *old,
                           const struct hs_node_id *new, int64_t no_master_ms)
{
    struct history *h = &w->history;
    hs_events_note_alive(w, new);
    hs_lock_take(w->journal.lock);
    h->switches[h->switches_n++ % EVENTS_FAILOVERS_MAX] =
        (struct hs_events_switch){*old, *new, hs_clock().wall.ms, no_master_ms};
    hs_lock_release(w->journal.lock);
}

bool hs_events_last_switch(struct hs_events *w, const struct hs_node_id *id,
                           struct hs_events_switch *out)
{
    const struct history *h = &w->history;
    bool found = false;
    hs_lock_take(w->journal.lock);
    for (uint64_t age = 1; age <= h->switches_n && age <= EVENTS_FAILOVERS_MAX && !found; age++) {
        const struct hs_events_switch *s =
            &h->switches[(h->switches_n - age) % EVENTS_FAILOVERS_MAX];
        found = is_same(&s->old, id) || is_same(&s->new, id);
        if (found)
            *out = *s;
    }
    hs_lock_release(w->journal.lock);
    return found;
}

void events_note_return(struct hs_events *w, const struct hs_node_id *id, hs_mono now)
{
    struct history *h = &w->history;
    hs_lock_take(w->journal.lock);
    h->returns[h->returns_n++ % HS_EVENTS_RETURNS_MAX] = (struct member_return){*id, now};
    hs_lock_release(w->journal.lock);
}

uint32_t hs_events_returns(struct hs_events *w, hs_mono now,
                           struct hs_node_id out[HS_EVENTS_RETURNS_MAX])
{
    const struct history *h = &w->history;
    uint32_t n = 0;
    hs_lock_take(w->journal.lock);
    for (uint64_t i = 0; i < h->returns_n && i < HS_EVENTS_RETURNS_MAX; i++)
        if (now.ms - h->returns[i].at.ms < HS_EVENTS_RETURNS_MS)
            out[n++] = h->returns[i].id;
    hs_lock_release(w->journal.lock);
    return n;
}
