/* status.c - the status command: a verdict, a few counts, and a table that fits on one screen. */
#include "rows.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum { ROWS_SHOWN = 16, PROBLEMS_SHOWN = 6 };
enum { ROWS_MAX = ROWS_SHOWN + 2 }; /* a table of this length is not cut */

static const enum colour verdict_colours[] = {GREEN, YELLOW, RED, RED};
static const enum colour state_colours[NODE_STATES] = {GREEN,  RED, YELLOW, PLAIN,
                                                       YELLOW, RED, RED,    PLAIN};

static void print_guards(const struct cluster *c)
{
    say(PLAIN, "Guards:   %" PRId64 " of %" PRId64 " reachable, ", c->guard.up, c->guard.known);
    if (c->guard.paused_s > 0)
        say_line(YELLOW, "paused for another %s", duration_text(c->guard.paused_s * 1000));
    else if (!c->guard.acts)
        say_line(YELLOW, "observing only");
    else if (!c->guard.is_ready)
        say_line(YELLOW, "not ready (run 'hearsayctl check')");
    else
        say_line(GREEN, "ready");
}

static bool has_slots(const struct cluster *c)
{
    return strcmp(c->report.scope, hs_health_scope_name(HS_HEALTH_SLOTS)) == 0;
}

static void print_counts(const struct cluster *c, const struct rows *h)
{
    say(PLAIN, "Nodes:    %u", c->nodes_n + c->omitted_n);
    if (has_slots(c)) {
        say(PLAIN, " (%u master%s, %u replica%s", h->masters, plural(h->masters), h->replicas,
            plural(h->replicas));
        if (h->spares > 0)
            say(PLAIN, ", %u without slots", h->spares);
        say(PLAIN, ")");
    }
    for (int state = NODE_STATES - 1; state > NODE_OK; state--) {
        if (h->states[state] > 0) {
            say(PLAIN, ", ");
            say(state_colours[state], "%u %s", h->states[state], node_state_names[state]);
        }
        if (state == NODE_PFAIL && h->unstable > 0)
            say(YELLOW, " (%u unstable)", h->unstable);
    }
    say_end();
}

static void print_problem(const struct problem *p, enum colour colour, const char *label)
{
    say(colour, "%-10s%s", label, p->evidence);
    report_say_remedy(colour, p->remedy);
}

/* A guard has much advice, which the check command lists. The summary counts the tolerated members.
 * A CPU limit is always shown, because it may be the cause of all other problems. Beyond the limit,
 * only repeats of a code are hidden, so that many failed members conceal no other fault. */
static void print_problems(const struct cluster *c, bool all)
{
    uint32_t shown = 0, more = 0, advice = 0;
    for (uint32_t i = 0; i < c->report.problems_n; i++) {
        const struct problem *p = &c->report.problems[i];
        bool is_tolerated = strcmp(p->code, hs_health_code_name(HS_HEALTH_TOLERATED)) == 0;
        bool may_hide = !all && strcmp(p->code, hs_health_code_name(HS_HEALTH_CPU_THROTTLED)) != 0;
        bool is_repeat = i > 0 && strcmp(p->code, p[-1].code) == 0 &&
                         strcmp(p->code, hs_health_code_name(HS_HEALTH_MEMBER_PROBLEM)) != 0;
        if (may_hide && p->severity == HS_HEALTH_ADVICE && c->guard.is_present)
            advice++;
        else if (may_hide && shown++ >= PROBLEMS_SHOWN && is_repeat)
            more += !is_tolerated;
        else if (is_tolerated)
            print_problem(p, PLAIN, "Notice:");
        else if (p->severity == HS_HEALTH_OUTAGE)
            print_problem(p, RED, "Problem:");
        else
            print_problem(p, YELLOW, "Warning:");
    }
    if (more > 0)
        say_line(YELLOW, "Warning:  there are more problems. Use --all to list them.");
    if (advice > 0)
        say_line(PLAIN, "Note:     'hearsayctl check' has %u recommendation%s", advice,
                 plural(advice));
}

static void print_address(const struct cluster *c)
{
    static const char *const reasons[][2] = {
        {"announced", "set by cluster-announce-ip"},
        {"bind", "the specific address in bind"},
        {"route", "this host's source address towards the seeds or members"},
        {"link", "this host's end of a link to another member"},
        {"none", "no usable address is known now"}};
    for (size_t i = 0; i < sizeof(reasons) / sizeof(reasons[0]); i++)
        if (strcmp(c->ip_source, reasons[i][0]) == 0)
            say_line(PLAIN, "Address:  %s (%s)", c->ip[0] != '\0' ? c->ip : "-", reasons[i][1]);
}

static void print_header(const struct server *s, const struct cluster *c, const struct rows *h,
                         bool all)
{
    const struct report *r = &c->report;
    bool is_agent = strcmp(r->scope, hs_health_scope_name(HS_HEALTH_HOST)) == 0;
    say(PLAIN, is_agent ? "Agent:    " : "Cluster:  ");
    say(verdict_colours[r->verdict], "%s", hs_health_verdict_name(r->verdict));
    say_line(PLAIN, " (%s)", r->summary);
    if (c->nodes_n > 0)
        print_counts(c, h);
    if (c->guard.is_present)
        print_guards(c);
    say_line(PLAIN, "Seen by:  %s%s", s->address, c->monitors ? " (monitor mode)" : "");
    if (c->is_fleet && c->nodes[0].name[0] != '\0')
        say_line(PLAIN, "Fleet:    %s, as the member %s", c->fleet, c->nodes[0].name);
    else if (c->is_fleet)
        say_line(PLAIN, "Fleet:    %s", c->fleet);
    print_address(c);
    if (c->load_state[0] != '\0' && strcmp(c->load_state, "normal") != 0)
        say_line(YELLOW, "Load:     %s (this node has recently waited for CPU time)",
                 c->load_state);
    peers_print_failover(c, "Failover: ", NULL);
    print_problems(c, all);
    if (c->lacks_list && !c->is_fleet && !c->monitors && !is_agent &&
        r->verdict == HS_HEALTH_HEALTHY)
        say_line(YELLOW, "Note:     this node has not received the member list yet, so the verdict "
                         "covers only the nodes that it knows");
    if (c->is_drained)
        say_line(PLAIN,
                 "Note:     this node is drained: its services get no traffic until 'undrain'");
    if (c->open_slots > 0)
        say_line(PLAIN, "Note:     %" PRId64 " slot migration%s in progress", c->open_slots,
                 plural((size_t)c->open_slots));
}

static bool has_lag(const struct node *n)
{
    return n->replication[0] != '\0' && n->lag >= 0;
}

static void add_replication(struct table *t, const struct node *n)
{
    static const char *const units[] = {"B", "KiB", "MiB", "GiB", "TiB"};
    int64_t lag = n->lag;
    size_t unit = 0;
    for (; lag >= 10000 && unit + 1 < sizeof(units) / sizeof(units[0]); unit++)
        lag /= 1024;
    table_add(t, strcmp(n->replication, "streaming") == 0 ? GREEN : RED, "%s", n->replication);
    if (has_lag(n))
        table_add(t, PLAIN, "%" PRId64 " %s", lag, units[unit]);
    else
        table_add(t, PLAIN, "%s", "");
}

/* An IPv6 address gets brackets here, but keeps its released form in JSON. n may be NULL. */
static void add_address(struct table *t, const struct node *n)
{
    if (n != NULL && strchr(n->ip, ':') != NULL)
        table_add(t, PLAIN, "[%s]:%u", n->ip, n->port);
    else
        table_add(t, PLAIN, "%s", n != NULL ? n->address : "");
}

static void add_row(struct table *t, const struct cluster *c, const struct row *r)
{
    const struct node *n = r->node;
    bool is_stale = c->report.verdict == HS_HEALTH_UNKNOWN && n->state != NODE_UNKNOWN;
    table_add(t, PLAIN, "%.*s", SHORT_ID, n->id);
    table_add(t, PLAIN, "%s", n->name);
    add_address(t, n);
    table_add(t, PLAIN, "%s", n->is_replica ? "replica" : has_slots(c) ? "master" : "member");
    table_add(t, is_stale ? PLAIN : state_colours[n->state], "%s%s", is_stale ? "was " : "",
              node_state_names[n->state]);
    if (n->ranges_n == 1)
        table_add(t, PLAIN, "%u-%u", n->ranges[0].first, n->ranges[0].last);
    else if (n->ranges_n > 1)
        table_add(t, PLAIN, "%u in %u ranges", n->slots_n, n->ranges_n);
    else
        table_add(t, PLAIN, "%s", n->is_replica || !has_slots(c) ? "" : "none");
    add_address(t, r->master != n ? r->master : NULL);
    add_replication(t, n);
    table_add(t, PLAIN, "%s", n->zone);
    table_add(t, PLAIN, "%s", n->hostname);
    table_add(t, YELLOW, "%s", n->is_unstable ? "unstable" : n->is_restarting ? "restarting" : "");
}

static void print_nodes(const struct cluster *c, const struct rows *h, bool all)
{
    struct table t;
    uint32_t total = c->nodes_n + c->omitted_n, unwell = 0;
    uint32_t shown = (uint32_t)hs_min(c->nodes_n, all || total <= ROWS_MAX ? total : ROWS_SHOWN);
    table_init(&t, WORDS("NODE", "NAME", "ADDRESS", "ROLE", "STATE", "SLOTS", "REPLICA OF",
                         "REPLICATION", "LAG", "ZONE", "HOSTNAME", "NOTE"));
    for (uint32_t i = 0; i < shown; i++)
        add_row(&t, c, &h->v[i]);
    say_end();
    table_print(&t);
    for (uint32_t i = shown; i < c->nodes_n; i++)
        unwell += h->v[i].node->state != NODE_OK && h->v[i].node->state != NODE_LEFT;
    if (shown < total)
        say_line(PLAIN, "... and %u more nodes, %u with problems. Use --all to list them.",
                 total - shown, unwell);
}

static const char *or_null(const char *text)
{
    return text[0] != '\0' ? text : NULL;
}

static void json_node(const struct node *n)
{
    json_open(NULL, '{');
    json_string("id", n->id);
    json_string("name", or_null(n->name));
    json_string("address", n->address);
    json_string("hostname", or_null(n->hostname));
    json_string("zone", or_null(n->zone));
    json_string("role", n->is_replica ? "replica" : "master");
    json_string("master", or_null(n->master_id));
    json_string("state", node_state_names[n->state]);
    json_string("replication", or_null(n->replication));
    if (has_lag(n))
        json_number("lag_bytes", n->lag);
    else
        json_string("lag_bytes", NULL);
    json_number("epoch", n->epoch);
    json_open("slots", '[');
    for (uint32_t i = 0; i < n->ranges_n; i++) {
        json_open(NULL, '[');
        json_number(NULL, n->ranges[i].first);
        json_number(NULL, n->ranges[i].last);
        json_close(']');
    }
    json_close(']');
    if (n->is_unstable)
        json_bool("unstable", true);
    if (n->is_restarting)
        json_bool("restarting", true);
    json_close('}');
}

static void json_guards(const struct cluster *c)
{
    if (!c->guard.is_present) {
        json_string("guards", NULL);
        return;
    }
    json_open("guards", '{');
    json_string("mode", c->guard.acts ? "yes" : "observe");
    json_bool("ready", c->guard.is_ready);
    json_number("reachable", c->guard.up);
    json_number("known", c->guard.known);
    json_number("paused_s", c->guard.paused_s);
    peers_json(&c->report);
    json_close('}');
}

static void json_status(const struct cluster *c, const struct rows *h)
{
    static const char *const states[] = {"ok", "fail", "unknown"};
    json_open(NULL, '{');
    json_bool("ok", c->report.verdict == HS_HEALTH_HEALTHY);
    json_string("health", hs_health_verdict_name(c->report.verdict));
    json_string("scope", c->report.scope);
    json_string("summary", c->report.summary);
    json_string("state", states[c->state]);
    json_bool("monitored", c->monitors);
    json_bool("drained", c->is_drained);
    if (c->ip_source[0] != '\0') {
        json_string("ip", c->ip);
        json_string("ip_source", c->ip_source);
    }
    if (c->is_fleet)
        json_string("fleet", c->fleet);
    json_number("epoch", c->epoch);
    json_number("masters", h->masters);
    json_number("replicas", h->replicas);
    json_number("slots_assigned", h->slots_assigned);
    json_number("slots_served", c->report.slots_served);
    json_number("shards_without_replica", c->report.bare_shards);
    json_guards(c);
    report_json_problems(&c->report);
    json_open("warnings", '[');
    for (uint32_t i = 0; i < c->problems_n; i++)
        json_string(NULL, c->problems[i]);
    json_close(']');
    json_open("nodes", '[');
    for (uint32_t i = 0; i < c->nodes_n; i++)
        json_node(h->v[i].node);
    json_close(']');
    json_string("load_state", or_null(c->load_state));
    json_close('}');
}

enum exit_status run_status(const struct options *o)
{
    struct server s;
    struct cluster c;
    struct rows h;
    server_open(&s, o, NULL, 0);
    if (o->all || output_is_json())
        cluster_fetch(&c, &s);
    else
        cluster_fetch_part(&c, &s, ROWS_MAX, NULL, 0);
    server_close(&s);
    if (!c.report.is_present)
        cluster_assess(&c);
    rows_arrange(&h, &c);
    if (output_is_json()) {
        json_status(&c, &h);
    } else {
        print_header(&s, &c, &h, o->all);
        if (c.nodes_n > 0)
            print_nodes(&c, &h, o->all);
        if (c.report.peers_n > 0)
            peers_print(&c.report, o->all);
    }
    free(h.v);
    cluster_free(&c);
    return c.report.verdict == HS_HEALTH_HEALTHY ? EXIT_OK : EXIT_REFUSED;
}
