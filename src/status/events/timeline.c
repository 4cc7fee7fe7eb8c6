/* timeline.c - which members this node has seen down, from when until when, and when it has
 * watched.
 *
 * An open interval has the index of its member in the topology. A closed interval moves to a ring,
 * which is therefore sorted by the intervals' ends. When the ring drops an interval, all earlier
 * times become unknown. A period in which this node did not watch is an interval without a member.
 */
#include "events_int.h"

#include "hearsay/health.h"

#include <stdio.h>
#include <string.h>

enum {
    PAUSE_MS = 3000,     /* between two snapshots, which the owner publishes once a second */
    SETTLE_MS = 2000,    /* after a start or a pause, until links and news have arrived */
    CLOCK_BACK_MS = 100, /* a smaller step of the clock confuses no reader */
};

struct timeline {
    struct hs_lock *lock;
    int64_t since_ms;     /* all earlier times are unknown; 0 before the first snapshot */
    int64_t published_ms; /* the time of the owner's last snapshot */
    int64_t unwatched_ms; /* the start of a period without a current view that lasts; or 0 */
    uint8_t *states;      /* enum hs_down_state, by index; a scan does not touch `open` */
    struct hs_down *open; /* by index */
    uint32_t open_max;    /* above the highest index that has ever been used */
    uint64_t closed_n;    /* ever */
    struct hs_down closed[HS_TIMELINE_MAX];
};

struct timeline *timeline_create(uint32_t nodes_max)
{
    struct timeline *t = hs_reserve(sizeof(*t));

    if (t == NULL)
        return NULL;
    t->lock = hs_lock_create();
    t->states = hs_reserve(nodes_max * sizeof(t->states[0]));
    t->open = hs_reserve(nodes_max * sizeof(t->open[0]));
    if (t->lock != NULL && t->states != NULL && t->open != NULL)
        return t;
    timeline_destroy(t);
    return NULL;
}

void timeline_destroy(struct timeline *t)
{
    if (t == NULL)
        return;
    hs_lock_destroy(t->lock);
    hs_free(t->states);
    hs_free(t->open);
    hs_free(t);
}

static void add_closed(struct timeline *t, const struct hs_down *interval, int64_t until_ms)
{
    struct hs_down *place = &t->closed[t->closed_n % HS_TIMELINE_MAX];

    if (t->closed_n++ >= HS_TIMELINE_MAX)
        t->since_ms = hs_max(t->since_ms, place->until_ms);
    *place = *interval;
    place->until_ms = until_ms;
}

static void add_unwatched(struct timeline *t, int64_t from_ms, int64_t until_ms)
{
    add_closed(t, &(struct hs_down){.from_ms = from_ms}, until_ms);
}

/* After a step back, the clock repeats some times, so what was seen at those times is forgotten. */
static void cut_at(struct timeline *t, int64_t now_ms)
{
    for (uint64_t i = 0; i < t->closed_n && i < HS_TIMELINE_MAX; i++)
        t->closed[i].until_ms = hs_min(t->closed[i].until_ms, now_ms);
    for (uint32_t ix = 0; ix < t->open_max; ix++)
        if (t->states[ix] != HS_DOWN_NO)
            t->open[ix].from_ms = hs_min(t->open[ix].from_ms, now_ms);
    t->since_ms = hs_min(t->since_ms, now_ms + SETTLE_MS);
    t->unwatched_ms = hs_min(t->unwatched_ms, now_ms);
    add_unwatched(t, now_ms, now_ms + SETTLE_MS);
}

void timeline_published(struct timeline *t, int64_t now_ms)
{
    hs_lock_take(t->lock);
    if (t->since_ms == 0)
        t->since_ms = now_ms + SETTLE_MS;
    else if (now_ms < t->published_ms - CLOCK_BACK_MS)
        cut_at(t, now_ms);
    else if (now_ms - t->published_ms > PAUSE_MS)
        add_unwatched(t, t->published_ms, now_ms + SETTLE_MS);
    t->published_ms = now_ms;
    hs_lock_release(t->lock);
}

/* A guard knows of a lost master up to a node timeout before the topology shows it. */
static bool has_just_crashed(struct hs_events *w, const struct look *k,
                             const struct hs_topo_node *n)
{
    if ((n->flags & HS_NODE_MASTER) == 0 ||
        k->new->taken_ms - atomic_load(&w->history.crashed_ms) >= k->timeout_ms)
        return false;
    return k->new->taken_ms - events_last_crash(w, &n->id).first_sign_ms < k->timeout_ms;
}

/* The state that the dashboard shows for the present. */
static enum hs_down_state state_of(struct hs_events *w, const struct look *k, uint32_t ix)
{
    const struct hs_topo_node *n = &k->new->nodes[ix];

    if (ix >= k->new->nodes_n || !is_member(n))
        return HS_DOWN_NO;
    const struct hs_health_facts facts = {.topo = k->new, .node_timeout_ms = k->timeout_ms};
    enum hs_health_state state = hs_health_node(&facts, ix).state;

    if (state == HS_HEALTH_NODE_FAIL || has_just_crashed(w, k, n))
        return HS_DOWN_FAILED;
    if (state == HS_HEALTH_NODE_OK || state == HS_HEALTH_NODE_LEFT)
        return HS_DOWN_NO;
    return n->is_unstable ? HS_DOWN_UNSTABLE : HS_DOWN_SUSPECTED;
}

static void update(struct timeline *t, const struct hs_topo *topo, uint32_t ix,
                   enum hs_down_state state)
{
    const struct hs_topo_node *n = &topo->nodes[ix];
    struct hs_down *open = &t->open[ix];

    if (state == t->states[ix] &&
        (state == HS_DOWN_NO || memcmp(&open->id, &n->id, sizeof(n->id)) == 0))
        return;
    if (t->states[ix] != HS_DOWN_NO)
        add_closed(t, open, topo->taken_ms);
    t->states[ix] = (uint8_t)state;
    if (state == HS_DOWN_NO)
        return;
    *open = (struct hs_down){.id = n->id, .state = state, .from_ms = topo->taken_ms};
    snprintf(open->name, sizeof(open->name), "%s", n->nodename);
    snprintf(open->zone, sizeof(open->zone), "%s", n->zone != NULL ? n->zone : "");
    line_node_address(n, open->address);
    t->open_max = (uint32_t)hs_max(t->open_max, ix + 1);
}

void timeline_look(struct hs_events *w, const struct look *k)
{
    struct timeline *t = w->timeline;
    const struct hs_topo *topo = k->new;
    struct hs_topo_changes changes = hs_topo_changes(k->old, topo);
    bool watches = !k->is_outdated && (!topo->is_fleet || (topo->has_list && !topo->is_rejoining));

    if (!k->has_dashboard)
        return;
    hs_lock_take(t->lock);
    for (uint32_t c = 0; c < changes.n; c++) {
        uint32_t ix = hs_topo_changed(changes, c);
        update(t, topo, ix, state_of(w, k, ix));
    }
    if (watches && t->unwatched_ms != 0)
        add_unwatched(t, t->unwatched_ms, topo->taken_ms);
    t->unwatched_ms = watches ? 0 : t->unwatched_ms != 0 ? t->unwatched_ms : topo->taken_ms;
    hs_lock_release(t->lock);
}

/* ---- one moment ---- */

static void add_to_moment(struct hs_moment *m, const struct hs_down *interval,
                          const struct hs_node_id *focus)
{
    bool is_focus = focus != NULL && memcmp(focus, &interval->id, sizeof(*focus)) == 0;

    m->counts[interval->state]++;
    if (is_focus)
        m->focus = *interval;
    if (m->down_n < HS_MOMENT_DOWN_MAX)
        m->down[m->down_n++] = *interval;
}

void hs_events_moment(struct hs_events *w, int64_t at_ms, const struct hs_node_id *focus,
                      struct hs_moment *out)
{
    const struct timeline *t = w->timeline;

    memset(out, 0, offsetof(struct hs_moment, down));
    hs_lock_take(t->lock);
    out->since_ms = t->since_ms;
    out->is_known = at_ms >= t->since_ms && at_ms - t->published_ms <= PAUSE_MS &&
                    (t->unwatched_ms == 0 || at_ms < t->unwatched_ms);
    for (uint64_t i = 0; i < t->closed_n && i < HS_TIMELINE_MAX; i++) {
        const struct hs_down *interval = &t->closed[i];
        if (at_ms < interval->from_ms || at_ms >= interval->until_ms)
            continue;
        if (interval->state == HS_DOWN_NO)
            out->is_known = false;
        else
            add_to_moment(out, interval, focus);
    }
    for (uint32_t ix = 0; ix < t->open_max; ix++)
        if (t->states[ix] != HS_DOWN_NO && at_ms >= t->open[ix].from_ms)
            add_to_moment(out, &t->open[ix], focus);
    hs_lock_release(t->lock);
}
