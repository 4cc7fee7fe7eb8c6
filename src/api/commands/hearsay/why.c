/* why.c - HEARSAY WHY: the state of one node, explained.
 *
 * Everything but a node's failure reporters is in the published view; the owner is asked for
 * those. With `monitor`, WHY looks in the monitored cluster first and then among the guards. */
#include "links.h"

#include <inttypes.h>

enum { SILENT_MS = 1000 };

struct question {
    const struct hs_topo *topo;
    const struct hs_topo_node *node;
    struct hs_status_report *health;
    struct hs_health_node is;
    const struct hs_links *links;
    struct hs_link_test test;
    int64_t now_ms, timeout_ms;
    uint32_t others_n, ours, needed; /* who accuses it: other voters, we as one */
};

static bool is_voter(const struct hs_topo_node *n)
{
    return (n->flags & HS_NODE_MASTER) != 0 && n->slots_n > 0;
}

static uint32_t missing(const struct question *q)
{
    uint32_t have = q->others_n + q->ours;
    return have < q->needed ? q->needed - have : 0;
}

static void explain_fail(const struct question *q, struct hs_buffer *t)
{
    const struct hs_topo_node *node = q->node;
    int64_t left_ms = node->fail_ms + 2 * q->timeout_ms - q->now_ms;
    bool answers = node->ping_sent_ms == 0 && node->heard_to_ms > node->fail_ms;
    if (q->topo->is_monitored)
        hs_buffer_printf(t, "FAIL: a majority of the masters agreed that the node is down. The "
                            "servers clear the flag after it answers again");
    else if (node->has_left)
        hs_buffer_printf(t, "the member has left on purpose, which is not a failure. It stays "
                            "listed until it is reaped, and a restart joins it again");
    else if (q->topo->is_fleet)
        hs_buffer_printf(t, "FAIL stays until the member announces that it is alive. %s",
                         node->steady_ms != 0
                             ? "The member is unstable, and has failed again while held down"
                             : "Its observers could not reach it");
    else if (answers && is_voter(node) && left_ms > 0)
        hs_buffer_printf(t,
                         "FAIL stays for %" PRId64
                         " ms more although the node answers: it is a master with slots, and a "
                         "failover may be in progress",
                         left_ms);
    else if (answers)
        hs_buffer_printf(t, "FAIL is cleared with the node's next answer");
    else
        hs_buffer_printf(t, "FAIL stays: %s. The flag is cleared when the node answers a ping",
                         node->link_to_ms == 0 ? "no connection to the node can be made"
                                               : "the node is connected but does not answer");
}

static void explain_pfail(const struct question *q, struct hs_buffer *t)
{
    if (q->topo->is_monitored)
        hs_buffer_printf(t,
                         "suspected (PFAIL): the node does not answer the servers' pings. FAIL "
                         "needs reports from %u of the %u masters with slots",
                         q->needed, q->topo->size);
    else if (q->topo->is_unhealthy)
        hs_buffer_printf(t, "suspected here, not FAIL: this node misses many replies, so it "
                            "reports nobody");
    else if (missing(q) > 0 && q->topo->confirmations != 0)
        hs_buffer_printf(t, "suspected here, not FAIL: %u more members must fail to reach it",
                         missing(q));
    else if (missing(q) > 0)
        hs_buffer_printf(t,
                         "suspected here, not FAIL: %u more of the %u masters with slots must "
                         "report it within two node timeouts",
                         missing(q), q->topo->size);
    else
        hs_buffer_printf(
            t, "suspected here; the quorum is reached, so FAIL follows with the next report");
}

static int64_t silence_ms(const struct question *q)
{
    return q->node->ping_sent_ms != 0 ? hs_max(0, q->now_ms - q->node->ping_sent_ms) : 0;
}

static void explain_silence(const struct question *q, struct hs_buffer *t)
{
    if (silence_ms(q) > q->timeout_ms)
        hs_buffer_printf(t,
                         "the node has not answered for %" PRId64
                         " ms. Suspicion is overdue: other traffic of the node, or a delay of "
                         "this node, postpones it",
                         silence_ms(q));
    else
        hs_buffer_printf(t,
                         "not suspected yet: the node has not answered for %" PRId64
                         " ms, and is suspected after %" PRId64 " ms",
                         silence_ms(q), q->timeout_ms);
}

static void explain_ok(const struct question *q, struct hs_buffer *t)
{
    if ((q->node->flags & HS_NODE_MYSELF) != 0)
        hs_buffer_printf(t, "this is the node that you are connected to");
    else if (q->others_n > 0)
        hs_buffer_printf(
            t, "not suspected here: the node is reachable, although %u others report it as failing",
            q->others_n);
    else if (silence_ms(q) >= SILENT_MS)
        explain_silence(q, t);
    else
        hs_buffer_printf(t, "%s: there are no failure reports",
                         why_has_faults(q->topo, q->node, &q->health->report) ? "up" : "healthy");
}

/* The worst problem of the node; NULL if it works. */
static const struct hs_health_problem *problem_of(const struct question *q)
{
    const struct hs_health_report *r = &q->health->report;
    for (const struct hs_health_problem *p = r->problems; p < r->problems + r->problems_n; p++)
        if (p->subject == q->node &&
            (hs_health_severity(p->code) <= HS_HEALTH_IMPAIRED || p->code == HS_HEALTH_TOLERATED ||
             q->topo != q->health->facts.topo))
            return p;
    return NULL;
}

static bool is_stale(const struct question *q)
{
    return q->health->report.is_stale && q->topo->is_monitored;
}

/* The report's evidence, and then what the cluster's flags say or will say. */
static void explain(const struct question *q, struct hs_buffer *t)
{
    const struct hs_health_problem *p = problem_of(q);
    enum hs_health_state state = q->is.state;
    if (is_stale(q))
        hs_buffer_printf(t,
                         "the view of the cluster is stale: the last answer of a server is %" PRId64
                         " ms old%s",
                         q->health->monitor.age_ms, state == HS_HEALTH_NODE_UNKNOWN ? "" : "; ");
    if (q->is.crash != NULL)
        hs_buffer_printf(t, "%s, and %s; ",
                         q->is.crash->proof == HS_HEALTH_GIVEN_UP
                             ? "lost: it is unreachable, its process may still run"
                         : q->is.crash->proof == HS_HEALTH_FENCED
                             ? "lost: it is unreachable, the guards revoked its lease"
                             : "crashed: this guard saw its process exit",
                         q->node->slots_n > 0 ? "its slots are not served" : "it was replaced");
    if ((q->node->flags & HS_NODE_FAIL) != 0)
        explain_fail(q, t);
    else if (q->node->is_unstable && p != NULL)
        hs_buffer_printf(t, "%s", p->evidence);
    else if ((q->node->flags & HS_NODE_PFAIL) != 0)
        explain_pfail(q, t);
    else if (state == HS_HEALTH_NODE_CRASHED)
        hs_buffer_printf(t, "the servers flag it after the node timeout of %" PRId64 " ms",
                         q->timeout_ms);
    else if (state == HS_HEALTH_NODE_UNREACHABLE && silence_ms(q) >= SILENT_MS)
        explain_silence(q, t);
    else if (state == HS_HEALTH_NODE_UNREACHABLE)
        hs_buffer_printf(t, "not suspected yet: %s. The node timeout is %" PRId64 " ms",
                         p != NULL ? p->evidence : "the node has no working bus link",
                         q->timeout_ms);
    else if (state != HS_HEALTH_NODE_UNKNOWN && p != NULL)
        hs_buffer_printf(t, "%s", p->evidence);
    else if (state != HS_HEALTH_NODE_UNKNOWN)
        explain_ok(q, t);
    why_services(t, q->topo, (uint32_t)(q->node - q->topo->nodes));
}

static void put_accuser(struct hs_resp_sink *out, const struct question *q,
                        const struct hs_accuser *a)
{
    uint16_t ix = hs_topo_find(q->topo, &a->id);
    hs_resp_map(out, 4);
    report_id(out, "node", &a->id);
    report_text(out, "name", ix != HS_TOPO_NONE ? q->topo->nodes[ix].nodename : "");
    links_put_ago(out, "since-ms", a->since_ms, q->now_ms);
    links_put_ago(out, "last-ms", a->last_ms, q->now_ms);
}

static const char *cluster_state(const struct question *q)
{
    if (is_stale(q))
        return "unknown";
    return q->topo->ok ? "ok" : "fail";
}

enum { SWITCH_PAIRS = 2 };

/* Of the last failover of its shard that it had a part in. */
static void put_switch(struct hs_resp_sink *out, struct hs_events *w, const struct hs_node_id *id,
                       int64_t now_ms)
{
    struct hs_events_switch s = {.no_master_ms = -1};
    bool found = w != NULL && hs_events_last_switch(w, id, &s);
    links_put_ago(out, "switched-ms", found ? s.at_ms : 0, now_ms);
    hs_resp_bulk_str(out, "no-master-ms");
    if (s.no_master_ms >= 0)
        hs_resp_int(out, s.no_master_ms);
    else
        hs_resp_null(out);
}

/* Another guard is not part of the monitored cluster, so the report has no state for it. */
static struct hs_health_node assess(struct hs_status_report *h, const struct hs_topo *t,
                                    uint16_t ix)
{
    struct hs_health_facts own = {.topo = t, .node_timeout_ms = h->facts.node_timeout_ms};
    h->facts.focus = &t->nodes[ix];
    hs_health_assess(&h->facts, h->report.nodes, &h->report);
    return t == h->facts.topo ? hs_health_entry(&h->facts, &h->report, ix)
                              : hs_health_node(&own, ix);
}

static void put_why(struct hs_resp_sink *out, const struct question *q, const struct hs_accuser *v,
                    uint32_t v_n, struct hs_events *w)
{
    const uint16_t down = HS_NODE_PFAIL | HS_NODE_FAIL;
    const struct hs_topo_node *n = q->node;
    struct hs_buffer why = {0};
    explain(q, &why);
    hs_resp_map(out, 3 + 9 + 2 + SWITCH_PAIRS + 3 + LINK_TEST_PAIRS + (size_t)q->topo->is_fleet);
    links_put_node(out, n);
    report_text(out, "role", (n->flags & HS_NODE_SLAVE) != 0 ? "replica" : "master");
    report_text(out, "state", hs_health_state_label(q->is.state));
    hs_resp_bulk_str(out, "why");
    hs_resp_bulk(out, why.failed ? "" : why.p, why.failed ? 0 : why.n);
    hs_buffer_free(&why);
    links_put_ago(out, "pfail-since-ms", (n->flags & down) != 0 ? n->pfail_ms : 0, q->now_ms);
    links_put_ago(out, "fail-since-ms", (n->flags & HS_NODE_FAIL) != 0 ? n->fail_ms : 0, q->now_ms);
    report_number(out, "voters", q->topo->size);
    report_number(out, "quorum", q->needed);
    report_number(out, "accusations", q->others_n + q->ours);
    report_number(out, "missing", (n->flags & HS_NODE_FAIL) != 0 ? 0 : missing(q));
    hs_resp_bulk_str(out, "accusers");
    hs_resp_array(out, v_n);
    for (uint32_t i = 0; i < v_n; i++)
        put_accuser(out, q, &v[i]);
    hs_resp_bulk_str(out, "link");
    hs_resp_map(out, LINK_PAIRS);
    links_put(out, q->links, n, q->now_ms, q->timeout_ms);
    put_switch(out, w, &n->id, hs_clock().wall.ms);
    links_put_ago(out, "crashed-ms", q->is.crash != NULL ? q->is.crash->at_ms : 0,
                  hs_clock().wall.ms);
    report_text(out, "cluster-state", cluster_state(q));
    report_problems(out, &q->health->report, n);
    links_put_test(out, &q->test);
    if (q->topo->is_fleet)
        report_text(out, "release", hs_self_report_of(n).release);
}

static void test_link(struct question *q, const struct hs_commands_conf *conf, bool is_requested)
{
    const struct hs_topo_node *n = q->node;
    bool is_ok = q->is.state == HS_HEALTH_NODE_OK;
    if ((n->flags & HS_NODE_NOADDR) != 0)
        q->test = (struct hs_link_test){
            .cause = "other-node",
            .evidence =
                "the node has lost its address, as when a node with another ID answers there",
            .remedy = "If the node has lost its nodes.conf, run CLUSTER FORGET for this ID, and "
                      "CLUSTER MEET for its address"};
    else if (conf->test_link != NULL && (is_requested || !is_ok) && !n->has_left &&
             !n->is_restarting && (n->flags & HS_NODE_MYSELF) == 0)
        q->test = conf->test_link(conf->test_link_ctx, q->health->own, n, !is_ok);
}

static void answer(struct hs_resp_sink *out, struct session *s, struct commands_request *r,
                   bool tests)
{
    const uint16_t down = HS_NODE_PFAIL | HS_NODE_FAIL;
    struct hs_snapshot *snapshot = s->admin->conf.snapshot;
    const struct hs_published *view = hs_snapshot_begin(snapshot, s->info.reactor);
    const struct hs_topo *t = view->topo;
    uint16_t ix = hs_topo_find(t, &r->base.cmd.id);
    /* Only a whole report counts the other members that have the problems of this record. */
    bool needs_whole = ix != HS_TOPO_NONE && hs_self_report_of(&t->nodes[ix]).problems[0] != '\0';
    struct hs_status_report *h = ix == HS_TOPO_NONE ? NULL
                                 : needs_whole      ? report_begin(s, view)
                                                    : report_begin_own(s, view);
    if (ix == HS_TOPO_NONE) {
        commands_error(s, "ERR Unknown node %s", r->text);
    } else if (h != NULL) {
        const struct hs_topo_node *n = &t->nodes[ix];
        struct question q = {
            .topo = t,
            .node = n,
            .links = s->admin->conf.links,
            .health = h,
            .is = assess(h, t, ix),
            .now_ms = t->taken_ms,
            .timeout_ms = view->conf.node_timeout_ms,
            .others_n = (uint32_t)r->base.number,
            .ours = (n->flags & down) != 0 && (t->confirmations != 0 || is_voter(&t->nodes[0])),
            .needed = hs_topo_quorum(t),
        };
        uint32_t told = q.others_n < r->base.accusers_max ? q.others_n : r->base.accusers_max;
        test_link(&q, &s->admin->conf, tests);
        put_why(out, &q, r->base.accusers, told, s->admin->conf.watch);
        hs_status_end(h);
    }
    hs_snapshot_end(snapshot, s->info.reactor);
}

static void answer_why(struct hs_resp_sink *out, struct session *s, struct commands_request *r)
{
    answer(out, s, r, false);
}

static void answer_test(struct hs_resp_sink *out, struct session *s, struct commands_request *r)
{
    answer(out, s, r, true);
}

static bool has_host_name(const struct hs_topo_node *n, const struct hs_arg *a)
{
    char name[HS_HOSTNAME_MAX + 8];
    int len =
        snprintf(name, sizeof(name), "%s:%u", n->hostname, n->port != 0 ? n->port : n->tls_port);
    return n->hostname[0] != '\0' && (size_t)len == a->n && a->n < sizeof(name) &&
           memcmp(a->p, name, a->n) == 0;
}

/* By ID, by ip:port with or without the bus port, or by hostname:port. A node that has lost its
 * address is skipped, because another may have it now. */
static uint16_t find_node(const struct hs_topo *t, const struct hs_arg *a)
{
    char address[HS_IP_LEN + 16];
    uint16_t found = commands_arg_node(t, a);
    for (uint16_t i = 0; i < t->nodes_n && found == HS_TOPO_NONE; i++) {
        const struct hs_topo_node *n = &t->nodes[i];
        size_t len = links_address(n, address, sizeof(address));
        bool has_address = a->n <= len && memcmp(a->p, address, a->n) == 0 &&
                           (address[a->n] == '@' || address[a->n] == '\0');
        if ((n->flags & HS_NODE_NOADDR) == 0 && (has_address || has_host_name(n, a)))
            found = i;
    }
    return found;
}

/* False: the monitored cluster has no such node. */
static bool why_monitored(struct call *c)
{
    struct hs_status_report *h = report_begin(c->s, c->view);
    if (h == NULL)
        return true;
    const struct hs_topo *t = h->facts.topo;
    uint16_t ix = find_node(t, &c->argv[2]);
    if (ix != HS_TOPO_NONE) {
        struct question q = {
            .topo = t,
            .node = &t->nodes[ix],
            .health = h,
            .is = assess(h, t, ix),
            .now_ms = t->taken_ms,
            .timeout_ms = h->facts.node_timeout_ms,
            .others_n = t->nodes[ix].reports_n,
            .needed = hs_topo_quorum(t),
        };
        put_why(c->out, &q, NULL, 0, c->a->conf.watch);
    }
    hs_status_end(h);
    return ix != HS_TOPO_NONE;
}

void commands_hearsay_why(struct call *c)
{
    if (c->argc > 4 || (c->argc == 4 && !commands_arg_is(&c->argv[3], "test"))) {
        commands_error(c->s, "ERR wrong number of arguments for 'hearsay|why' command");
        return;
    }
    if (c->a->conf.monitored != NULL && why_monitored(c))
        return;
    const struct hs_topo *t = c->view->topo;
    uint16_t ix = find_node(t, &c->argv[2]);
    char id[64];
    if (ix == HS_TOPO_NONE) {
        commands_error(c->s, "ERR Unknown node %s", commands_arg_text(&c->argv[2], id, sizeof(id)));
        return;
    }
    struct hs_accuser *accusers = hs_alloc_raw(t->nodes_n * sizeof(*accusers));
    struct commands_request *r = accusers != NULL ? commands_request_new(c, HS_REQ_ACCUSERS) : NULL;
    if (r == NULL) {
        if (accusers == NULL)
            commands_error(c->s, "ERR out of memory");
        hs_free(accusers);
        return;
    }
    r->base.accusers = accusers;
    r->base.accusers_max = t->nodes_n;
    r->base.cmd.id = t->nodes[ix].id;
    commands_arg_text(&c->argv[2], r->text, sizeof(r->text));
    r->answer = c->argc == 4 ? answer_test : answer_why;
}
