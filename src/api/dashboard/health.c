/* health.c - the health report, and what the monitor and the guard know, as JSON. */
#include "dashboard_int.h"

static void put_id(struct hs_dashboard_text *out, const char *key, const struct hs_node_id *id)
{
    json_key(out, key);
    json_id(out, id);
}

static void put_problem(struct hs_dashboard_text *out, const struct hs_health_report *r,
                        const struct hs_health_problem *p)
{
    json_open(out, '{');
    json_put_text(out, "code", hs_health_code_name(p->code));
    json_put_text(out, "severity", hs_health_severity_name(hs_health_severity(p->code)));
    json_put_text(out, "title", hs_health_title(p->code));
    put_id(out, "node", p->subject != NULL ? &p->subject->id : NULL);
    json_put_text(out, "evidence", p->evidence);
    json_put_text(out, "remedy", p->remedy);
    json_put_number(out, "count", r->counts[p->code]);
    json_close(out, '}');
}

static void put_report(struct hs_dashboard_text *out, const struct hs_health_report *r)
{
    json_key(out, "health");
    json_open(out, '{');
    json_put_text(out, "verdict", hs_health_verdict_name(r->verdict));
    json_put_text(out, "scope", hs_health_scope_name(r->scope));
    json_put_text(out, "summary", r->summary);
    json_put_number(out, "slots_served", r->slots_served);
    json_put_number(out, "masters", r->masters_n);
    json_put_number(out, "masters_up", r->masters_up);
    json_key(out, "problems");
    json_open(out, '[');
    for (uint32_t i = 0; i < r->problems_n; i++)
        put_problem(out, r, &r->problems[i]);
    json_close(out, ']');
    json_close(out, '}');
}

static void put_monitor(struct hs_dashboard_text *out, const struct hs_monitor_status *m,
                        bool is_stale)
{
    json_key(out, "monitor");
    json_open(out, '{');
    json_put_text(out, "state", hs_monitor_state_name(m->state));
    json_put_bool(out, "stale", is_stale);
    if (m->age_ms >= 0)
        json_put_number(out, "age_ms", m->age_ms);
    json_key(out, "problems");
    json_open(out, '[');
    for (uint32_t i = 0; i < m->problems_n; i++)
        json_str(out, m->problems[i].text);
    json_close(out, ']');
    json_close(out, '}');
}

static void put_member(struct hs_dashboard_text *out, const struct hs_health_peer *m)
{
    json_open(out, '{');
    put_id(out, "id", &m->node->id);
    json_put_text(out, "name", m->node->nodename);
    json_put_address(out, m->node);
    json_put_text(out, "role", m->role);
    json_put_text(out, "state", m->state);
    json_put_number(out, "servers", m->servers_n);
    json_close(out, '}');
}

static void put_failover(struct hs_dashboard_text *out, const struct hs_health_failover *o)
{
    json_open(out, '{');
    put_id(out, "guard", &o->guard);
    put_id(out, "master", &o->master);
    put_id(out, "replica", &o->replica);
    json_put_number(out, "at_ms", o->at_ms);
    json_close(out, '}');
}

static void put_guards(struct hs_dashboard_text *out, const struct hs_health_guards *g)
{
    json_key(out, "guards");
    json_open(out, '{');
    json_put_number(out, "known", g->known_n);
    json_put_number(out, "up", g->up_n);
    json_put_number(out, "paused_s", g->paused_s);
    json_put_bool(out, "can_act", g->is_ready);
    json_key(out, "members");
    json_open(out, '[');
    for (uint32_t i = 0; i < g->peers_n; i++)
        put_member(out, &g->peers[i]);
    json_close(out, ']');
    json_key(out, "failovers");
    json_open(out, '[');
    for (uint32_t i = 0; i < g->failovers_n; i++)
        put_failover(out, &g->failovers[i]);
    json_close(out, ']');
    json_close(out, '}');
}

void dashboard_put_health(struct hs_dashboard_text *out, const struct hs_dashboard_about *about)
{
    const char *name = about->facts->cluster_name;
    put_report(out, about->report);
    if (name != NULL && name[0] != '\0')
        json_put_text(out, "cluster_name", name);
    if (about->facts->monitor != NULL)
        put_monitor(out, about->facts->monitor, about->report->is_stale);
    if (about->facts->guards != NULL)
        put_guards(out, about->facts->guards);
}

static bool is_guard(const struct hs_health_facts *f, uint16_t ix)
{
    for (uint32_t i = 0; f->guards != NULL && f->monitor == NULL && i < f->guards->peers_n; i++)
        if (f->guards->peers[i].node == &f->topo->nodes[ix])
            return f->guards->peers[i].is_guard;
    return false;
}

void dashboard_put_node_health(struct hs_dashboard_text *out,
                               const struct hs_dashboard_about *about, uint16_t ix)
{
    const struct hs_health_node *h = &about->report->nodes[ix];
    json_put_text(out, "health", hs_health_state_name(h->state));
    if (h->replication != HS_HEALTH_UNREPORTED)
        json_put_text(out, "replication", hs_health_replication_name(h->replication));
    if (h->lag >= 0)
        json_put_number(out, "lag_bytes", h->lag);
    if (h->crash != NULL && h->crash->proof != HS_HEALTH_GIVEN_UP)
        json_put_number(
            out, h->crash->proof == HS_HEALTH_FENCED ? "fenced_since_ms" : "crashed_since_ms",
            about->now_ms > h->crash->at_ms ? about->now_ms - h->crash->at_ms : 0);
    if (is_guard(about->facts, ix))
        json_put_bool(out, "guard", true);
    if (h->lease != NULL) {
        json_put_text(out, "lease", h->lease);
        json_put_text(out, "lease_text", h->lease_text);
    }
}
