/* owner_checks.c - the conditions that the owner thread has found (owner/troubles.c). */
#include "events_int.h"

#include <string.h>

enum { DENIED_MS = 10000 }; /* a refused node tries again within this time */

static const struct hs_topo_node *find(const struct look *k, const struct hs_node_id *id)
{
    uint16_t ix = hs_topo_find(k->new, id);

    return ix != HS_TOPO_NONE ? &k->new->nodes[ix] : NULL;
}

/* The slowest peer can change, so only `key` distinguishes two conditions of one kind. */
static void found_delay(struct hs_events *w, const struct look *k, enum hs_condition_kind kind,
                        enum hs_cause cause, const struct hs_topo_node *n, uint64_t key)
{
    events_found(w, k,
                 &(struct finding){.facts = {.kind = kind, .cause = cause}, .node = n, .key = key});
}

static void check_broadcasts(struct hs_events *w, const struct look *k)
{
    const struct hs_troubles *t = &k->troubles;
    const struct hs_topo_node *self = &k->new->nodes[0];
    const struct hs_topo_node *awaited = t->publishers_wait ? find(k, &t->awaited) : NULL;
    const struct hs_topo_node *lagging = t->peer_lags ? find(k, &t->lagging) : NULL;

    if (awaited != NULL)
        found_delay(w, k, HS_CONDITION_PUBLISHERS_WAIT,
                    t->awaits_relay ? HS_CAUSE_SLOW_SUBTREE : HS_CAUSE_SLOW_PEER, awaited, 0);
    else if (t->publishers_wait)
        found_delay(w, k, HS_CONDITION_PUBLISHERS_WAIT, HS_CAUSE_FULL_QUEUES, self, 0);
    if (lagging != NULL)
        found_delay(w, k, HS_CONDITION_DELIVERIES_LAG, HS_CAUSE_LATE_PEER, lagging, 0);
    if (t->subscribers_lag)
        found_delay(w, k, HS_CONDITION_DELIVERIES_LAG, HS_CAUSE_LATE_SUBSCRIBERS, self, 1);
}

void events_check_troubles(struct hs_events *w, const struct look *k)
{
    const struct hs_troubles *t = &k->troubles;

    check_broadcasts(w, k);
    if (t->is_unreached) {
        struct finding f = {
            .facts = {.kind = HS_CONDITION_BUS_UNREACHED, .value = k->new->nodes[0].cport}};
        memcpy(f.facts.address, k->new->nodes[0].ip, HS_IP_LEN);
        events_found(w, k, &f);
    }
    if (t->denied_ms != 0 && k->now.mono.ms - t->denied_ms < DENIED_MS) {
        struct finding f = {.facts.kind = HS_CONDITION_BUS_DENIED};
        memcpy(f.facts.address, t->denied_ip, HS_IP_LEN);
        events_found(w, k, &f);
    }
}
