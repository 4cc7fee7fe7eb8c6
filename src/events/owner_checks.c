/* owner_checks.c - the conditions that the owner thread has found (owner/troubles.c). */
#include "events_int.h"

enum { DENIED_MS = 10000 }; /* a refused node tries again within this time */

static const struct hs_topo_node *find(const struct look *k, const struct hs_node_id *id)
{
    uint16_t ix = hs_topo_find(k->new, id);

    return ix != HS_TOPO_NONE ? &k->new->nodes[ix] : NULL;
}

/* The slowest peer can change, so only `key` distinguishes two conditions of one kind. */
static void found_delay(struct hs_events *w, const struct look *k, enum hs_events_kind kind,
                        const struct hs_topo_node *n, const char *why, const struct hs_node_id *key)
{
    struct line l;

    line_begin(&l, kind);
    line_node(&l, n);
    line_text(&l, "zone", n->zone != NULL ? n->zone : "");
    line_text(&l, "why", why);
    events_found(w, k, &l, key, NULL, 0);
}

static void check_broadcasts(struct hs_events *w, const struct look *k)
{
    const struct hs_troubles *t = &k->troubles;
    const struct hs_topo_node *self = &k->new->nodes[0];
    const struct hs_topo_node *awaited = t->publishers_wait ? find(k, &t->awaited) : NULL;
    const struct hs_topo_node *lagging = t->peer_lags ? find(k, &t->lagging) : NULL;

    if (awaited != NULL)
        found_delay(w, k, HS_EVENTS_PUBLISHERS_WAIT, awaited, t->awaits_relay ? "subtree" : "peer",
                    NULL);
    else if (t->publishers_wait)
        found_delay(w, k, HS_EVENTS_PUBLISHERS_WAIT, self, "queues", NULL);
    if (lagging != NULL)
        found_delay(w, k, HS_EVENTS_DELIVERIES_LAG, lagging, "peer", NULL);
    if (t->subscribers_lag)
        found_delay(w, k, HS_EVENTS_DELIVERIES_LAG, self, "subscribers", &self->id);
}

void events_check_troubles(struct hs_events *w, const struct look *k)
{
    const struct hs_troubles *t = &k->troubles;
    struct line l;

    check_broadcasts(w, k);
    if (t->is_unreached) {
        line_begin(&l, HS_EVENTS_BUS_UNREACHED);
        line_text(&l, "ip", k->new->nodes[0].ip);
        line_int(&l, "port", k->new->nodes[0].cport);
        events_found(w, k, &l, NULL, NULL, 0);
    }
    if (t->denied_ms != 0 && k->now.mono.ms - t->denied_ms < DENIED_MS) {
        line_begin(&l, HS_EVENTS_BUS_DENIED);
        line_text(&l, "ip", t->denied_ip);
        events_found(w, k, &l, NULL, NULL, DENIED_MS);
    }
}
