/* report.c - a health report as RESP. */
#include "report.h"

static struct hs_status_report *or_error(struct session *s, struct hs_status_report *h)
{
    if (h == NULL)
        commands_error(s, "ERR out of memory");
    return h;
}

struct hs_status_report *report_begin(struct session *s, const struct hs_published *own)
{
    return or_error(s, hs_status_begin(s->admin->conf.status, own, s->info.reactor));
}

struct hs_status_report *report_begin_own(struct session *s, const struct hs_published *own)
{
    return or_error(s, hs_status_begin_own(s->admin->conf.status, own, s->info.reactor));
}

void report_problems(struct hs_resp_sink *out, const struct hs_health_report *r,
                     const struct hs_topo_node *subject)
{
    const struct hs_health_problem *end = r->problems + r->problems_n;
    size_t n = 0;
    for (const struct hs_health_problem *p = r->problems; p < end; p++)
        n += subject == NULL || p->subject == subject;
    hs_resp_bulk_str(out, "problems");
    hs_resp_array(out, n);
    for (const struct hs_health_problem *p = r->problems; p < end; p++) {
        if (subject != NULL && p->subject != subject)
            continue;
        hs_resp_map(out, 6);
        report_text(out, "code", hs_health_code_name(p->code));
        report_text(out, "severity", hs_health_severity_name(hs_health_severity(p->code)));
        report_id(out, "node", p->subject != NULL ? &p->subject->id : NULL);
        report_text(out, "evidence", p->evidence);
        report_text(out, "remedy", p->remedy);
        report_number(out, "count", r->counts[p->code]);
    }
}

static void put_health(struct hs_resp_sink *out, const struct hs_health_report *r)
{
    hs_resp_bulk_str(out, "health");
    hs_resp_map(out, 6);
    report_text(out, "verdict", hs_health_verdict_name(r->verdict));
    report_text(out, "scope", hs_health_scope_name(r->scope));
    report_text(out, "summary", r->summary);
    report_number(out, "slots-served", r->slots_served);
    report_number(out, "shards-without-replica", r->bare_n);
    report_problems(out, r, NULL);
}

static void put_member(struct hs_resp_sink *out, const struct hs_health_peer *m)
{
    hs_resp_map(out, 8);
    report_id(out, "node", &m->node->id);
    report_text(out, "name", m->node->nodename);
    report_text(out, "ip", m->node->ip);
    report_number(out, "port", m->node->port);
    report_number(out, "tls-port", m->node->tls_port);
    report_text(out, "role", m->role);
    report_text(out, "state", m->state);
    report_number(out, "servers", m->servers_n);
}

static void put_failover(struct hs_resp_sink *out, const struct hs_health_failover *o)
{
    int64_t ago_ms = hs_clock().wall.ms - o->at_ms;
    hs_resp_map(out, 4);
    report_id(out, "guard", &o->guard);
    report_id(out, "master", &o->master);
    report_id(out, "replica", &o->replica);
    report_number(out, "ago-ms", ago_ms > 0 ? ago_ms : 0);
}

void report_put(struct hs_resp_sink *out, const struct hs_status_report *h)
{
    static const struct hs_health_guards none;
    const struct hs_health_guards *g = h->facts.guards != NULL ? h->facts.guards : &none;
    put_health(out, &h->report);
    hs_resp_bulk_str(out, "members");
    hs_resp_array(out, g->peers_n);
    for (uint32_t i = 0; i < g->peers_n; i++)
        put_member(out, &g->peers[i]);
    hs_resp_bulk_str(out, "failovers");
    hs_resp_array(out, g->failovers_n);
    for (uint32_t i = 0; i < g->failovers_n; i++)
        put_failover(out, &g->failovers[i]);
}

void report_tags(struct hs_resp_sink *out, const struct hs_topo_node *n)
{
    const char *tags = hs_topo_tags(n);
    hs_resp_bulk_str(out, "tags");
    hs_resp_map(out, hs_tags_count(tags));
    for (struct hs_tag tag; hs_tags_next(&tags, &tag);) {
        hs_resp_bulk(out, tag.key, tag.key_n);
        hs_resp_bulk(out, tag.value, tag.value_n);
    }
}
