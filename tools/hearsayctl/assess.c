/* assess.c - runs the health model here, for a server that sends no report of its own. */
#include "rows.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* The server's view is second-hand, like a monitor's. */
static struct hs_topo *topology_of(const struct cluster *c, struct hs_health_crash *crashes,
                                   uint32_t *crashes_n)
{
    struct rows rows;
    struct hs_topo *t = hs_topo_create(c->nodes_n + 1, 0, 0);
    if (t == NULL)
        die(EXIT_CANNOT_ASK, "out of memory");
    rows_arrange(&rows, c);
    t->is_monitored = true;
    t->ok = c->state == CLUSTER_OK;
    t->nodes_n = c->nodes_n;
    t->slots_assigned = rows.slots_assigned;
    for (uint32_t i = 0; i < c->nodes_n; i++) {
        const struct node *from = rows.v[i].node, *master = rows.v[i].master;
        struct hs_topo_node *n = &t->nodes[from - c->nodes];
        memcpy(n->id.hex, from->id, HS_ID_LEN);
        memcpy(n->ip, from->ip, sizeof(n->ip));
        n->port = from->port;
        n->zone = from->zone;
        n->slots_n = (uint16_t)from->slots_n;
        n->master = master != from ? (uint16_t)(master - c->nodes) : HS_TOPO_NONE;
        n->flags = from->is_replica ? HS_NODE_SLAVE : HS_NODE_MASTER;
        n->flags |= from->state == NODE_FAIL ? HS_NODE_FAIL : 0;
        n->flags |= from->state == NODE_PFAIL ? HS_NODE_PFAIL : 0;
        n->link_to_ms = from->state == NODE_OK;
        t->slots_fail += from->state == NODE_FAIL ? from->slots_n : 0;
        if (from->state == NODE_CRASHED)
            crashes[(*crashes_n)++].id = n->id;
    }
    free(rows.v);
    return t;
}

static void copy_report(struct report *to, const struct hs_health_report *from)
{
    *to = (struct report){.verdict = from->verdict,
                          .slots_served = from->slots_served,
                          .bare_shards = from->bare_n,
                          .problems = allocate(from->problems_n, sizeof(*to->problems)),
                          .problems_n = from->problems_n};
    snprintf(to->scope, sizeof(to->scope), "%s", hs_health_scope_name(from->scope));
    snprintf(to->summary, sizeof(to->summary), "%s", from->summary);
    for (uint32_t i = 0; i < from->problems_n; i++) {
        const struct hs_health_problem *p = &from->problems[i];
        struct problem *q = &to->problems[i];
        snprintf(q->code, sizeof(q->code), "%s", hs_health_code_name(p->code));
        snprintf(q->evidence, sizeof(q->evidence), "%s", p->evidence);
        snprintf(q->remedy, sizeof(q->remedy), "%s", p->remedy);
        if (p->subject != NULL)
            memcpy(q->node, p->subject->id.hex, HS_ID_LEN);
        q->severity = hs_health_severity(p->code);
        q->count = from->counts[p->code];
    }
}

void cluster_assess(struct cluster *c)
{
    bool is_stale = c->state == CLUSTER_UNKNOWN || c->nodes_n == 0;
    struct hs_monitor_status monitor = {.state = is_stale ? HS_MONITOR_LOST : HS_MONITOR_FOLLOWING,
                                        .problems_n = c->problems_n};
    struct hs_health_crash *crashes = allocate(c->nodes_n, sizeof(*crashes));
    struct hs_health_node *nodes = allocate(c->nodes_n, sizeof(*nodes));
    struct hs_health_report *report = allocate(1, sizeof(*report));
    struct hs_health_facts facts = {.monitor = &monitor, .crashes = crashes};
    struct hs_topo *t = topology_of(c, crashes, &facts.crashes_n);
    for (uint32_t i = 0; i < c->problems_n; i++) {
        memcpy(monitor.problems[i].text, c->problems[i], sizeof(c->problems[i]));
        monitor.problems[i].is_blocking = is_stale;
    }
    facts.topo = t;
    hs_health_assess(&facts, nodes, report);
    copy_report(&c->report, report);
    hs_topo_destroy(t);
    free(report);
    free(nodes);
    free(crashes);
}
