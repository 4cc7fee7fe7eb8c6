/* health.c - the health report, and what the monitor and the guard know, as JSON. */
#include "dashboard_int.h"

static void put_problem(struct hs_buffer *out, const struct hs_health_report *r,
                        const struct hs_health_problem *p)
{
    hs_json_open(out, NULL, '{');
    hs_json_string(out, "code", hs_health_code_name(p->code));
    hs_json_string(out, "severity", hs_health_severity_name(hs_health_severity(p->code)));
    hs_json_string(out, "title", hs_health_title(p->code));
    dashboard_put_id(out, "node", p->subject != NULL ? &p->subject->id : NULL);
    hs_json_string(out, "evidence", p->evidence);
    hs_json_string(out, "remedy", p->remedy);
    hs_json_int(out, "count", r->counts[p->code]);
    hs_json_close(out, '}');
}

static void put_report(struct hs_buffer *out, const struct hs_health_report *r)
{
    hs_json_open(out, "health", '{');
    hs_json_string(out, "verdict", hs_health_verdict_name(r->verdict));
    hs_json_string(out, "scope", hs_health_scope_name(r->scope));
    hs_json_string(out, "summary", r->summary);
    hs_json_int(out, "slots_served", r->slots_served);
    hs_json_int(out, "masters", r->masters_n);
    hs_json_int(out, "masters_up", r->masters_up);
    hs_json_open(out, "problems", '[');
    for (uint32_t i = 0; i < r->problems_n; i++)
        put_problem(out, r, &r->problems[i]);
    hs_json_close(out, ']');
    hs_json_close(out, '}');
}

static void put_monitor(struct hs_buffer *out, const struct hs_monitor_status *m, bool is_stale)
{
    hs_json_open(out, "monitor", '{');
    hs_json_string(out, "state", hs_monitor_state_name(m->state));
    hs_json_bool(out, "stale", is_stale);
    if (m->age_ms >= 0)
        hs_json_int(out, "age_ms", m->age_ms);
    hs_json_open(out, "problems", '[');
    for (uint32_t i = 0; i < m->problems_n; i++)
        hs_json_string(out, NULL, m->problems[i].text);
    hs_json_close(out, ']');
    hs_json_close(out, '}');
}

static void put_member(struct hs_buffer *out, const struct hs_health_peer *m)
{
    hs_json_open(out, NULL, '{');
    dashboard_put_id(out, "id", &m->node->id);
    hs_json_string(out, "name", m->node->nodename);
    dashboard_put_address(out, m->node);
    hs_json_string(out, "role", m->role);
    hs_json_string(out, "state", m->state);
    hs_json_int(out, "servers", m->servers_n);
    hs_json_close(out, '}');
}

static void put_failover(struct hs_buffer *out, const struct hs_health_failover *o)
{
    hs_json_open(out, NULL, '{');
    dashboard_put_id(out, "guard", &o->guard);
    dashboard_put_id(out, "master", &o->master);
    dashboard_put_id(out, "replica", &o->replica);
    hs_json_int(out, "at_ms", o->at_ms);
    hs_json_close(out, '}');
}

static void put_guards(struct hs_buffer *out, const struct hs_health_guards *g)
{
    hs_json_open(out, "guards", '{');
    hs_json_int(out, "known", g->known_n);
    hs_json_int(out, "up", g->up_n);
    hs_json_int(out, "paused_s", g->paused_s);
    hs_json_bool(out, "can_act", g->is_ready);
    hs_json_open(out, "members", '[');
    for (uint32_t i = 0; i < g->peers_n; i++)
        put_member(out, &g->peers[i]);
    hs_json_close(out, ']');
    hs_json_open(out, "failovers", '[');
    for (uint32_t i = 0; i < g->failovers_n; i++)
        put_failover(out, &g->failovers[i]);
    hs_json_close(out, ']');
    hs_json_close(out, '}');
}

void dashboard_put_health(struct hs_buffer *out, const struct hs_dashboard_about *about)
{
    const char *name = about->facts->cluster_name;
    put_report(out, about->report);
    if (name != NULL && name[0] != '\0')
        hs_json_string(out, "cluster_name", name);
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

void dashboard_put_node_health(struct hs_buffer *out, const struct hs_dashboard_about *about,
                               uint16_t ix)
{
    const struct hs_health_node *h = &about->report->nodes[ix];
    hs_json_string(out, "health", hs_health_state_name(h->state));
    if (h->replication != HS_HEALTH_UNREPORTED)
        hs_json_string(out, "replication", hs_health_replication_name(h->replication));
    if (h->lag >= 0)
        hs_json_int(out, "lag_bytes", h->lag);
    if (h->crash != NULL && h->crash->proof != HS_HEALTH_GIVEN_UP)
        hs_json_int(out,
                    h->crash->proof == HS_HEALTH_FENCED ? "fenced_since_ms" : "crashed_since_ms",
                    about->now_ms > h->crash->at_ms ? about->now_ms - h->crash->at_ms : 0);
    if (is_guard(about->facts, ix))
        hs_json_bool(out, "guard", true);
    if (h->lease != NULL) {
        hs_json_string(out, "lease", h->lease);
        hs_json_string(out, "lease_text", h->lease_text);
    }
}
