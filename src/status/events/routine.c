/* routine.c - the owner compares a fleet's routine changes itself.
 *
 * Waking the event thread costs more than comparing a few members that the owner has in its cache,
 * and a view that the thread skips would merge events. Routine changes begin no condition, so the
 * search for conditions keeps its idle pace.
 */
#include "events_int.h"

#include "hearsay/published.h"

#include <string.h>

static bool keeps_its_standing(const struct hs_topo_node *o, const struct hs_topo_node *n)
{
    return memcmp(&o->id, &n->id, HS_ID_LEN) == 0 && o->flags == n->flags &&
           o->has_left == n->has_left && o->cport == n->cport && strcmp(o->ip, n->ip) == 0;
}

/* Whether a patch has only routine changes: of tags, instances, drains and links. */
static bool is_routine(const struct look *k)
{
    struct hs_topo_changes changes = events_changes(k);
    if (changes.nodes == NULL || changes.n > EVENTS_ROUTINE_MAX ||
        k->old->nodes_n != k->new->nodes_n || k->old->clones_n != k->new->clones_n)
        return false;
    for (uint32_t c = 0; c < changes.n; c++) {
        uint32_t i = changes.nodes[c];
        if (i < k->new->nodes_n && !keeps_its_standing(&k->old->nodes[i], &k->new->nodes[i]))
            return false;
    }
    return true;
}

/* These facts of the owner begin or end a condition at once. */
static bool has_same_facts(const struct hs_published *a, const struct hs_published *b)
{
    const struct hs_troubles *x = &a->troubles, *y = &b->troubles;

    return a->conf_n == b->conf_n && strcmp(a->save_error, b->save_error) == 0 &&
           x->publishers_wait == y->publishers_wait && x->subscribers_lag == y->subscribers_lag &&
           x->peer_lags == y->peer_lags && x->is_unreached == y->is_unreached &&
           x->denied_ms == y->denied_ms && x->limited_ms == y->limited_ms;
}

bool hs_events_take_routine(struct hs_events *w, const struct hs_published *p)
{
    bool has_dashboard = p->conf.metrics_port != 0;

    if (has_dashboard)
        timeline_published(w->timeline, p->topo->taken_ms);
    if (!p->topo->is_patch || w->conf.monitored != NULL || !hs_lock_try(w->look_lock))
        return false;
    const struct look k = {
        .old = w->seen != NULL ? w->seen->topo : NULL,
        .new = p->topo,
        .now = hs_clock(),
        .timeout_ms = p->conf.node_timeout_ms,
        .has_dashboard = has_dashboard,
    };
    bool is_taken = k.old != NULL && has_same_facts(w->seen, p) && is_routine(&k);
    if (is_taken) {
        timeline_look(w, &k);
        events_tell_differences(w, &k);
        events_remember(w, p);
    }
    hs_lock_release(w->look_lock);
    events_wake_listeners(w);
    return is_taken;
}
