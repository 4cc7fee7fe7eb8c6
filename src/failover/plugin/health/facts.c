/* facts.c - collects what the monitor, the guard and the agent know, for one health report.
 *
 * The guard's knowledge is copied under its lock, so the guard does not wait for any formatting.
 */
#include "facts.h"

#include "hearsay/failover.h"

#include <string.h>

/* The facts, and the memory that they point to. */
struct gathered {
    struct failover_facts facts;
    const struct hs_topo *topo; /* of the servers */
    struct hs_health_guard guard;
    struct hs_health_agent agent;
    struct hs_health_server *servers;
    struct hs_health_member *members;
    struct hs_health_peer *peers;
    struct hs_health_crash crashes[HS_GUARD_IO_CRASHES_MAX];
    struct hs_health_failover failovers[HS_GUARD_IO_ORDERS_MAX];
};

static bool has_same_role(const struct hs_guard_node *known, const struct hs_topo_node *n)
{
    return known->kind == (n->slots_n > 0 ? HS_GUARD_MASTER : HS_GUARD_REPLICA);
}

static void copy_server(struct hs_guard_io *p, const struct hs_guard *g, hs_ix ix,
                        const struct hs_topo *t, struct hs_health_server *s)
{
    enum { CLUSTERDOWN_MS = 25000 }; /* the error counter is read at least every ten seconds */
    hs_ix survivor = hs_guard_survivor(g, ix);
    s->is_watched = true;
    s->answers = hs_guard_answers(g, ix);
    s->is_empty = hs_guard_is_empty(g, ix);
    s->refused_ms = hs_guard_refused_ms(g, ix);
    s->has_refused = s->refused_ms < CLUSTERDOWN_MS;
    s->survivor =
        survivor != HS_NIL ? hs_topo_find(t, &hs_guard_node(g, survivor)->id) : HS_TOPO_NONE;
    if (hs_guard_node(g, ix)->kind == HS_GUARD_MASTER) {
        struct hs_guard_forecast f = hs_guard_forecast(g, ix);
        s->hold = f.hold;
        s->wait_ms = f.wait_ms;
        hs_guard_io_difference(p, ix, &f, s->difference);
    }
    s->divergence = hs_guard_divergence(g, ix);
    hs_guard_cover(g, ix, &s->cover);
    s->io = *hs_guard_io_server(p, ix);
}

static void copy_members(struct gathered *h, struct hs_guard_io *p, const struct hs_guard *g,
                         const struct hs_topo *own)
{
    struct hs_guard_peer peers[HS_GUARDS_MAX];
    uint32_t peers_n = hs_guard_peers(g, peers);
    bool has_voters = h->guard.state.voters_up > h->guard.state.voters / 2;
    for (uint32_t i = 0; i < own->nodes_n; i++) {
        hs_ix ix = hs_guard_find(g, &own->nodes[i].id);
        struct hs_health_member m = {
            .node = &own->nodes[i],
            .is_self = i == 0,
            .is_guard = i == 0,
            .peer = {.node = ix, .up = i == 0, .acts = h->guard.mode == HS_GUARD_YES},
            .link = ix != HS_NIL ? hs_guard_io_server(p, ix)->link : HS_GUARD_IO_LINK_OK,
        };
        m.peer.is_hindered = m.is_self && (!has_voters || hs_guard_io_lacks_access(p));
        for (uint32_t k = 0; k < peers_n; k++) {
            if (peers[k].node == ix) {
                m.is_guard = true;
                m.peer = peers[k];
            }
        }
        bool is_unproven =
            m.link == HS_GUARD_IO_LINK_OTHER_KEY || m.link == HS_GUARD_IO_LINK_UNSIGNED;
        if (m.is_guard || is_unproven || (h->topo != own && ix != HS_NIL))
            h->members[h->guard.members_n++] = m;
    }
}

static void count_agent(struct gathered *h, hs_ix agent, bool has_reported)
{
    for (uint32_t i = 0; i < h->guard.members_n && agent != HS_NIL; i++) {
        if (h->members[i].peer.node == agent) {
            h->members[i].servers_n++;
            h->members[i].reported_n += has_reported;
            return;
        }
    }
}

static void copy_guard(struct gathered *h, struct hs_guard_io *p, const struct hs_topo *own)
{
    const struct hs_topo *t = h->topo;
    const struct hs_guard *g = hs_guard_io_begin(p);
    hs_guard_state(g, hs_clock().mono, &h->guard.state);
    copy_members(h, p, g, own);
    for (uint32_t i = 0; i < t->nodes_n; i++) {
        hs_ix ix = hs_guard_find(g, &t->nodes[i].id);
        if (ix == HS_NIL || !has_same_role(hs_guard_node(g, ix), &t->nodes[i]))
            continue;
        copy_server(p, g, ix, t, &h->servers[i]);
        count_agent(h, hs_guard_last_agent(g, ix), h->servers[i].cover.agent != HS_NIL);
    }
    hs_guard_io_end(p);
}

static const char *error_text(int err)
{
    return err != 0 ? strerror(err) : NULL;
}

static bool add_guard(struct gathered *h, struct hs_guard_io *p, const struct hs_published *own)
{
    struct hs_health_guard *g = &h->guard;
    g->servers = h->servers = hs_alloc((h->topo->nodes_n + 1) * sizeof(*h->servers));
    g->members = h->members = hs_alloc(own->topo->nodes_n * sizeof(*h->members));
    h->peers = hs_alloc(own->topo->nodes_n * sizeof(*h->peers));
    if (h->servers == NULL || h->members == NULL || h->peers == NULL)
        return false;
    g->mode = own->conf.guard;
    g->has_key = own->conf.requirepass[0] != '\0';
    g->shares_key = strcmp(own->conf.requirepass, own->conf.guard_auth_pass) == 0;
    g->is_spread = hs_guard_io_zones(p, g->zones);
    g->save_error = error_text(hs_guard_io_save_error(p));
    g->promises_error = error_text(hs_guard_io_promises_error(p));
    hs_guard_io_refusal(p, g->refusal, sizeof(g->refusal));
    hs_guard_io_values(p, g->values);
    copy_guard(h, p, own->topo);
    h->facts.guard = g;
    return true;
}

static void add_agent(struct gathered *h, struct hs_agent *agent)
{
    uint64_t values[HS_AGENT_VALUES];
    hs_agent_values(agent, values);
    h->agent.guards_up = (uint32_t)values[HS_AGENT_GUARDS_UP];
    h->agent.servers_n = hs_agent_servers(agent, h->agent.servers);
    h->facts.agent = &h->agent;
}

static const char *member_role(const struct hs_health_member *m)
{
    if (!m->is_guard)
        return m->servers_n > 0 ? "agent" : "member";
    if (m->peer.up && !m->peer.acts)
        return m->servers_n > 0 ? "observer+agent" : "observer";
    return m->servers_n > 0 ? "guard+agent" : "guard";
}

static const char *member_state(const struct hs_health_member *m)
{
    if (m->is_guard)
        return !m->peer.up ? "down" : m->peer.is_hindered ? "hindered" : "ok";
    if (m->servers_n > 0)
        return m->reported_n > 0 ? "ok" : "down";
    return hs_topo_is_connected(m->node) ? "ok" : "down";
}

static void show_guards(struct gathered *h, struct hs_guard_io *p)
{
    const struct hs_health_guard *g = &h->guard;
    struct hs_guard_io_order orders[HS_GUARD_IO_ORDERS_MAX];
    uint32_t orders_n = hs_guard_io_orders(p, orders);
    for (uint32_t i = 0; i < orders_n; i++) {
        const struct hs_guard_io_order *o = &orders[i];
        h->failovers[i] = (struct hs_health_failover){o->guard, o->master, o->replica, o->at_ms};
    }
    for (uint32_t i = 0; i < g->members_n; i++) {
        const struct hs_health_member *m = &g->members[i];
        h->peers[i] = (struct hs_health_peer){m->node, member_role(m), member_state(m),
                                              m->servers_n, m->is_guard};
    }
    h->facts.shown = (struct hs_health_guards){
        .acts = g->mode == HS_GUARD_YES,
        .is_ready = g->values[HS_GUARD_IO_READY] != 0,
        .known_n = g->state.guards,
        .up_n = g->state.guards_up,
        .paused_s = (int64_t)g->values[HS_GUARD_IO_PAUSED_S],
        .peers = h->peers,
        .peers_n = g->members_n,
        .failovers = h->failovers,
        .failovers_n = orders_n,
    };
}

static void add_crashes(struct gathered *h, struct hs_guard_io *p, struct hs_health_facts *f)
{
    struct hs_guard_io_crash crashes[HS_GUARD_IO_CRASHES_MAX];
    f->crashes = h->crashes;
    f->crashes_n = hs_guard_io_crashes(p, crashes);
    for (uint32_t i = 0; i < f->crashes_n; i++) {
        enum hs_guard_evidence e = crashes[i].evidence;
        enum hs_health_proof proof = e == HS_GUARD_BY_SILENCE      ? HS_HEALTH_GIVEN_UP
                                     : e == HS_GUARD_BY_REVOCATION ? HS_HEALTH_FENCED
                                                                   : HS_HEALTH_EXITED;
        h->crashes[i] = (struct hs_health_crash){crashes[i].id, crashes[i].at_ms, proof};
    }
}

/* The status comes first, because the monitor publishes before it reports. */
static void add_monitor(struct hs_status_report *to, uint32_t reader)
{
    hs_monitor_status(hs_failover.monitor, &to->monitor);
    to->facts.monitor = &to->monitor;
    to->cluster = hs_published_keep(hs_snapshot_begin(hs_failover.monitored, reader));
    hs_snapshot_end(hs_failover.monitored, reader);
}

static void release(void *gathered)
{
    struct gathered *h = gathered;
    hs_free(h->servers);
    hs_free(h->members);
    hs_free(h->peers);
    hs_free(h);
}

bool hs_failover_gather(struct hs_status_report *to, uint32_t reader)
{
    struct hs_guard_io *guard = hs_failover.guard;
    if (hs_failover.monitor != NULL)
        add_monitor(to, reader);
    if (guard == NULL && hs_failover.agent == NULL)
        return true;
    struct gathered *h = hs_alloc(sizeof(*h));
    if (h == NULL)
        return false;
    h->topo = to->cluster->topo;
    if (hs_failover.agent != NULL)
        add_agent(h, hs_failover.agent);
    if (guard != NULL) {
        if (!add_guard(h, guard, to->own)) {
            release(h);
            return false;
        }
        show_guards(h, guard);
        add_crashes(h, guard, &to->facts);
    }
    h->facts.extension.release = release;
    failover_extend(&to->facts, &h->facts);
    return true;
}
