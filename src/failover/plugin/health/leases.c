/* leases.c - which masters no lease protects against the loss of their host, and why.
 *
 * A missing lease is only advice: a crash still fails over, and the servers handle a lost host.
 * servers.c reports a lease that has expired.
 */
#include "rules.h"

const struct hs_guard_cover *failover_lease(const struct hs_health_guard *g,
                                            const struct hs_topo *t, uint32_t ix)
{
    if (!g->servers[ix].is_watched || t->nodes[ix].slots_n == 0)
        return NULL;
    bool has_agents = g->values[HS_GUARD_IO_SERVERS_WITH_AGENT] > 0;
    return has_agents || health_is_fenced(&g->servers[ix]) ? &g->servers[ix].cover : NULL;
}

static void add_unleased(struct assessment *a, uint32_t ix, const struct hs_guard_cover *c)
{
    const struct hs_topo_node *n = &a->topo->nodes[ix];
    bool is_held = c->cover == HS_LEASE_COVER_NO_FAILOVER;
    health_add_cause(a, HS_HEALTH_UNLEASED, n, "", "master %s has no lease: %s%s%s%s", ADDRESS(n),
                     c->cover == HS_LEASE_COVER_BROKEN ? hs_lease_flaw_text(c->state.flaw)
                                                       : hs_lease_cover_text(c->cover),
                     is_held ? " (" : "", is_held ? hs_guard_reason(c->hold)->text : "",
                     is_held ? ")" : "");
}

/* A lost guard raises the quorum of all guards for as long as any guard remembers it. */
static void judge_agreement(struct assessment *a)
{
    const struct hs_health_guard *g = a->guard;
    const struct hs_topo_node *lost = NULL;
    bool differs = false;
    for (const struct hs_health_member *m = g->members; m < g->members + g->members_n; m++) {
        if (!m->is_guard || m->is_self)
            continue;
        differs = differs || (m->peer.up && m->peer.guards_n != g->state.guards);
        lost = m->peer.up ? lost : m->node;
    }
    if (differs)
        health_add(a, HS_HEALTH_GUARDS_DISAGREE, NULL,
                   "the guards disagree on which guards exist, and a lost guard still counts "
                   "towards the quorum%s%.*s",
                   lost != NULL ? ". This guard gets no answer from " : "",
                   lost != NULL ? HS_ID_LEN : 0, lost != NULL ? lost->id.hex : "");
}

static void show_leases(struct assessment *a)
{
    for (uint32_t ix = 0; ix < a->topo->nodes_n; ix++) {
        const struct hs_guard_cover *c = failover_lease(a->guard, a->topo, ix);
        if (c == NULL)
            continue;
        a->report->nodes[ix].lease = hs_lease_cover_name(c->cover);
        a->report->nodes[ix].lease_text = hs_lease_cover_text(c->cover);
    }
}

void health_judge_leases(struct assessment *a)
{
    const struct hs_health_guard *g = a->guard;
    uint32_t sockets_n = 0;
    show_leases(a);
    if (a->facts->monitor == NULL || g->state.voters == 0)
        return;
    if (g->values[HS_GUARD_IO_SERVERS_WITH_AGENT] == 0) {
        health_add_cause(
            a, HS_HEALTH_GUARD_SETTING, NULL, "See agent-for",
            "no server has an agent, so a power loss or a partition takes the node timeout");
        return;
    }
    for (uint32_t ix = 0; ix < a->topo->nodes_n; ix++) {
        const struct hs_health_server *s = health_master(a, ix);
        if (s == NULL || health_is_fenced(s))
            continue;
        if (s->cover.cover == HS_LEASE_COVER_LEASED)
            sockets_n += s->cover.state.has_unix_socket;
        else
            add_unleased(a, ix, &s->cover);
    }
    judge_agreement(a);
    if (sockets_n > 0)
        health_add_cause(
            a, HS_HEALTH_SERVER_SETTING, NULL, "Connect writers over TCP",
            "the fence does not stop clients on a Unix socket, and %u leased master%s one",
            sockets_n, sockets_n == 1 ? " has" : "s have");
    if (g->promises_error != NULL)
        health_add_cause(
            a, HS_HEALTH_SAVE_FAILS, NULL, "",
            "this guard cannot revoke a lease, because it cannot write its promises file: %s",
            g->promises_error);
}
