/* answers.c - the checker of service discovery: a node's answer is refused or true.
 *
 * An answer is true if it has every instance that has been passing and reachable for 10 s, at its
 * present address, and none that has been failing and reachable for as long. A member that is held
 * down may be missing. An instance counts as reachable while it accepts connections from every
 * host.
 */
#include "hearsay/catalog.h"
#include "sim_int.h"

static const int64_t GRACE_US = 10 * SECOND;

static bool is_settled(const struct hs_sim *s, uint32_t host)
{
    const struct node *n = &s->nodes[host];

    return n->running && n->fleet.is_configured && !n->fleet.is_leaving &&
           n->fleet.service != SERVICE_NONE && s->now - n->fleet.changed_at >= GRACE_US &&
           s->now - n->paused_until >= GRACE_US && s->now - n->fleet.blocked_at >= GRACE_US;
}

static void check_answer(struct hs_sim *s, uint32_t i)
{
    const struct hs_topo *t = view_of(s, i);

    for (uint32_t host = 0; t->has_list && host < s->n; host++) {
        const struct node *n = &s->nodes[host];
        if (!is_settled(s, host))
            continue;
        uint16_t ix = hs_topo_find(t, &n->id);
        const struct hs_topo_node *m = ix == HS_TOPO_NONE ? NULL : &t->nodes[ix];
        const char *services = m == NULL ? "" : hs_topo_services(m);
        struct hs_service web;
        bool is_listed = hs_services_next(&services, &web) && web.result == HS_CHECK_PASSED &&
                         (hs_catalog_is_in_service(m) || m->is_unstable) &&
                         addr_of_text(m->ip) == n->addr;

        if (is_listed != (n->fleet.service == SERVICE_PASSES))
            violation(s, i, "its answer %s instance of host %u",
                      is_listed ? "has the failing" : "omits the passing", host);
    }
}

void answers_check(struct hs_sim *s)
{
    if (s->nodes[0].fleet.service == SERVICE_NONE)
        return;
    for (uint32_t from = 0; from < s->n; from++)
        for (uint32_t to = 0; to < s->n; to++)
            if (from != to &&
                (net_blocked(s, from, to) || net_blocked(s, to, from) ||
                 net_amount(s, RULE_FIREWALL, from, to) != 0) &&
                s->nodes[from].running)
                s->nodes[to].fleet.blocked_at = s->now;
    uint64_t settled = 0;

    for (uint32_t i = 0; i < s->n; i++)
        settled = hs_wire_mix(settled, is_settled(s, i) ? i + 1 : 0);
    for (uint32_t i = 0; i < s->n; i++) {
        struct node *n = &s->nodes[i];
        if (!n->running || s->now <= n->paused_until)
            continue;
        uint64_t inputs = hs_wire_mix(settled, hs_core_version(n->core));

        if (inputs != n->fleet.checked)
            check_answer(s, i);
        n->fleet.checked = inputs;
    }
}
