/* facts.c - collects what this node's threads know, and has the health model judge it.
 *
 * The guard's knowledge is copied under its lock, so the guard does not wait for any formatting.
 */
#include "commands_int.h"

#include <string.h>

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

static void copy_members(struct hs_commands_health *h, struct hs_guard_io *p,
                         const struct hs_guard *g, const struct hs_topo *own)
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
        if (m.is_guard || is_unproven || (h->facts.topo != own && ix != HS_NIL))
            h->members[h->guard.members_n++] = m;
    }
}

static void count_agent(struct hs_commands_health *h, hs_ix agent, bool has_reported)
{
    for (uint32_t i = 0; i < h->guard.members_n && agent != HS_NIL; i++) {
        if (h->members[i].peer.node == agent) {
            h->members[i].servers_n++;
            h->members[i].reported_n += has_reported;
            return;
        }
    }
}

static void copy_guard(struct hs_commands_health *h, struct hs_guard_io *p,
                       const struct hs_topo *own)
{
    const struct hs_topo *t = h->facts.topo;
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

static bool add_guard(struct hs_commands_health *h, struct hs_guard_io *p,
                      const struct hs_published *own)
{
    struct hs_health_guard *g = &h->guard;
    g->servers = h->servers = hs_alloc((h->facts.topo->nodes_n + 1) * sizeof(*h->servers));
    g->members = h->members = hs_alloc(own->topo->nodes_n * sizeof(*h->members));
    if (h->servers == NULL || h->members == NULL)
        return false;
    g->mode = own->conf.guard;
    g->has_key = own->conf.requirepass[0] != '\0';
    g->shares_key = strcmp(own->conf.requirepass, own->conf.guard_auth_pass) == 0;
    g->is_spread = hs_guard_io_zones(p, g->zones);
    g->save_error = error_text(hs_guard_io_save_error(p));
    g->promises_error = error_text(hs_guard_io_promises_error(p));
    hs_guard_io_refusal(p, g->refusal, sizeof(g->refusal));
    hs_guard_io_values(p, g->values);
    g->orders = h->orders;
    g->orders_n = hs_guard_io_orders(p, h->orders);
    copy_guard(h, p, own->topo);
    h->facts.crashes = h->crashes;
    h->facts.crashes_n = hs_guard_io_crashes(p, h->crashes);
    h->facts.guard = g;
    return true;
}

static void add_agent(struct hs_commands_health *h, struct hs_agent *agent)
{
    uint64_t values[HS_AGENT_VALUES];
    hs_agent_values(agent, values);
    h->agent.guards_up = (uint32_t)values[HS_AGENT_GUARDS_UP];
    h->agent.servers_n = hs_agent_servers(agent, h->agent.servers);
    h->facts.agent = &h->agent;
}

enum { JOIN_MS = 10000 }; /* a new cluster needs about half of this for its member list */

static void add_process(struct hs_commands_health *h, const struct hs_published *own)
{
    const struct hs_conf *c = &own->conf;
    int64_t now_ms = hs_clock().mono.ms;
    bool is_sidecar = c->announce_port != 0 && c->announce_port != c->port;
    h->facts = (struct hs_health_facts){
        .topo = h->cluster->topo,
        .cluster_name = h->cluster == own ? c->cluster_name : NULL,
        .node_timeout_ms = h->cluster->conf.node_timeout_ms,
        .tolerate_failed = c->tolerate_failed,
        .expects_slots = c->guard != HS_GUARD_NO || is_sidecar,
        .owes_list = (c->dns_port != 0 || own->topo->is_fleet) && h->cluster == own &&
                     own->topo->taken_ms - own->started_ms > JOIN_MS,
        .other_port = hs_conf_port_unlike_seed(c),
        .silent_ms = now_ms - own->published_ms,
        .save_waits_ms = own->save_waits_ms != 0 ? now_ms - own->save_waits_ms : 0,
        .save_file = c->cluster_config_file,
        .save_error = own->save_error[0] != '\0' ? own->save_error : NULL,
    };
}

struct hs_commands_health *hs_commands_health_begin(const struct hs_commands *a,
                                                    const struct hs_published *own, uint32_t reader)
{
    const struct hs_commands_conf *conf = &a->conf;
    struct hs_commands_health *h = hs_alloc(sizeof(*h));
    if (h == NULL)
        return NULL;
    if (conf->monitor != NULL) /* first, because the monitor publishes before it reports */
        hs_monitor_status(conf->monitor, &h->monitor);
    if (conf->monitored != NULL) {
        h->monitored = hs_published_keep(hs_snapshot_begin(conf->monitored, reader));
        hs_snapshot_end(conf->monitored, reader);
    }
    h->cluster = h->monitored != NULL ? h->monitored : own;
    add_process(h, own);
    hs_lock_take(a->join_lock);
    h->facts.join_error = memcpy(h->join_error, a->join_error, sizeof(h->join_error));
    h->facts.threads = a->threads;
    h->facts.throttling = memcpy(h->throttling, a->throttling, sizeof(h->throttling));
    h->reload = a->reload;
    hs_lock_release(a->join_lock);
    h->facts.failures_n = hs_retry_lasting(h->facts.failures);
    h->facts.reload_error = h->reload.error;
    h->facts.restart_for = h->reload.restart_for;
    if (conf->refusal != NULL)
        conf->refusal(conf->refusal_ctx, h->refusal, sizeof(h->refusal));
    h->facts.refusal = h->refusal;
    if (conf->dns != NULL && *conf->dns != NULL)
        hs_dns_describe_overflow(*conf->dns, h->dns_overflow, sizeof(h->dns_overflow));
    h->facts.dns_overflow = h->dns_overflow;
    int64_t end_s = conf->tls != NULL ? hs_tls_end_s(conf->tls) : 0;
    h->facts.has_certificate = end_s != 0;
    h->facts.certificate_left_s = end_s - hs_clock().wall.ms / 1000;
    h->facts.monitor = conf->monitor != NULL ? &h->monitor : NULL;
    if (conf->agent != NULL)
        add_agent(h, conf->agent);
    h->report.nodes = hs_alloc((h->facts.topo->nodes_n + 1) * sizeof(*h->report.nodes));
    if (h->report.nodes == NULL || (conf->guard_io != NULL && !add_guard(h, conf->guard_io, own))) {
        hs_commands_health_end(h);
        return NULL;
    }
    hs_health_assess(&h->facts, h->report.nodes, &h->report);
    return h;
}

uint32_t hs_commands_cluster_size(const struct hs_commands *a, const struct hs_published *own,
                                  uint32_t reader)
{
    if (a->conf.monitored == NULL)
        return own->topo->nodes_n;
    const struct hs_published *cluster = hs_snapshot_begin(a->conf.monitored, reader);
    uint32_t n = cluster->topo->nodes_n;
    hs_snapshot_end(a->conf.monitored, reader);
    return n;
}

void hs_commands_set_join_error(struct hs_commands *a, const char *text)
{
    hs_lock_take(a->join_lock);
    snprintf(a->join_error, sizeof(a->join_error), "%s", text);
    hs_lock_release(a->join_lock);
}

void hs_commands_set_throttling(struct hs_commands *a, const char *text)
{
    hs_lock_take(a->join_lock);
    snprintf(a->throttling, sizeof(a->throttling), "%s", text);
    hs_lock_release(a->join_lock);
}

void hs_commands_set_threads(struct hs_commands *a, const struct hs_health_threads *threads)
{
    hs_lock_take(a->join_lock);
    a->threads = *threads;
    hs_lock_release(a->join_lock);
}

void hs_commands_health_end(struct hs_commands_health *h)
{
    hs_published_drop(h->monitored);
    hs_free(h->report.nodes);
    hs_free(h->servers);
    hs_free(h->members);
    hs_free(h);
}
