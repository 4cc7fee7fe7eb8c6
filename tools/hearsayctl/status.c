/* status.c - the status command: a verdict, a few counts, and a table that fits on one screen. */
#include "health.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

enum { ROWS_SHOWN = 16 };

static const char *const verdict_names[] = {"healthy", "degraded", "down", "unknown"};
static const enum colour verdict_colours[] = {GREEN, YELLOW, RED, RED};
static const enum colour state_colours[NODE_STATES] = {GREEN, YELLOW, YELLOW, RED, RED};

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

static void print_counts(const struct cluster *c, const struct health *h)
{
    say(PLAIN, "Nodes:    %u (%u master%s, %u replica%s", c->nodes_n, h->masters,
        plural(h->masters), h->replicas, plural(h->replicas));
    if (h->spares > 0)
        say(PLAIN, ", %u without slots", h->spares);
    say(PLAIN, ")");
    for (int state = NODE_STATES - 1; state > NODE_OK; state--) {
        if (h->states[state] > 0) {
            say(PLAIN, ", ");
            say(state_colours[state], "%u %s", h->states[state], node_state_names[state]);
        }
    }
    say_end();
}

static void print_header(const struct server *s, const struct cluster *c, const struct health *h)
{
    say(PLAIN, "Cluster:  ");
    say(verdict_colours[h->verdict], "%s", verdict_names[h->verdict]);
    say_line(PLAIN, " (%s)", h->summary);
    if (c->nodes_n > 0)
        print_counts(c, h);
    if (c->guard.is_present)
        print_guards(c);
    say_line(PLAIN, "Seen by:  %s%s", s->address, c->monitors ? " (monitor mode)" : "");
    for (uint32_t i = 0; i < c->problems_n; i++)
        say_line(YELLOW, "Warning:  %s", c->problems[i]);
    if (h->bare_shards > 0)
        say_line(YELLOW, "Warning:  %u of %u shard%s no working replica", h->bare_shards,
                 h->masters,
                 h->bare_shards > 1 ? "s have"
                 : h->masters > 1   ? "s has"
                                    : " has");
    if (c->open_slots > 0)
        say_line(PLAIN, "Note:     %" PRId64 " slot migration%s in progress", c->open_slots,
                 plural((size_t)c->open_slots));
    if (h->slots_assigned == 0 && !c->monitors && !c->is_watch_only && c->hash[0] != '\0')
        say_line(PLAIN, "Note:     'hearsayctl create' assigns slots and replicas");
}

static void add_row(struct table *t, const struct row *r, bool is_stale)
{
    const struct node *n = r->node;
    table_add(t, PLAIN, "%.*s", SHORT_ID, n->id);
    table_add(t, PLAIN, "%s", n->name);
    table_add(t, PLAIN, "%s", n->address);
    table_add(t, PLAIN, "%s", n->is_replica ? "replica" : "master");
    table_add(t, is_stale ? PLAIN : state_colours[n->state], "%s%s", is_stale ? "was " : "",
              node_state_names[n->state]);
    if (n->ranges_n == 1)
        table_add(t, PLAIN, "%u-%u", n->ranges[0].first, n->ranges[0].last);
    else if (n->ranges_n > 1)
        table_add(t, PLAIN, "%u in %u ranges", n->slots_n, n->ranges_n);
    else
        table_add(t, PLAIN, "%s", n->is_replica ? "" : "none");
    table_add(t, PLAIN, "%s", r->master != n ? r->master->address : "");
    table_add(t, PLAIN, "%s", n->zone);
    table_add(t, PLAIN, "%s", n->hostname);
}

static void print_nodes(const struct cluster *c, const struct health *h, bool all)
{
    struct table t;
    uint32_t shown = all || c->nodes_n <= ROWS_SHOWN + 2 ? c->nodes_n : ROWS_SHOWN, unwell = 0;
    table_init(&t, WORDS("NODE", "NAME", "ADDRESS", "ROLE", "STATE", "SLOTS", "REPLICA OF", "ZONE",
                         "HOSTNAME"));
    for (uint32_t i = 0; i < shown; i++)
        add_row(&t, &h->rows[i], h->verdict == UNKNOWN);
    say_end();
    table_print(&t);
    for (uint32_t i = shown; i < c->nodes_n; i++)
        unwell += h->rows[i].node->state != NODE_OK;
    if (shown < c->nodes_n)
        say_line(PLAIN, "... and %u more nodes, %u with problems. Use --all to list them.",
                 c->nodes_n - shown, unwell);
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
    json_number("epoch", n->epoch);
    json_open("slots", '[');
    for (uint32_t i = 0; i < n->ranges_n; i++) {
        json_open(NULL, '[');
        json_number(NULL, n->ranges[i].first);
        json_number(NULL, n->ranges[i].last);
        json_close(']');
    }
    json_close(']');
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
    json_close('}');
}

static void json_status(const struct cluster *c, const struct health *h)
{
    static const char *const states[] = {"ok", "fail", "unknown"};
    json_open(NULL, '{');
    json_bool("ok", h->verdict == HEALTHY);
    json_string("health", verdict_names[h->verdict]);
    json_string("summary", h->summary);
    json_string("state", states[c->state]);
    json_bool("monitored", c->monitors);
    json_number("epoch", c->epoch);
    json_number("masters", h->masters);
    json_number("replicas", h->replicas);
    json_number("slots_assigned", h->slots_assigned);
    json_number("slots_served", h->slots_served);
    json_number("shards_without_replica", h->bare_shards);
    json_guards(c);
    json_open("warnings", '[');
    for (uint32_t i = 0; i < c->problems_n; i++)
        json_string(NULL, c->problems[i]);
    json_close(']');
    json_open("nodes", '[');
    for (uint32_t i = 0; i < c->nodes_n; i++)
        json_node(h->rows[i].node);
    json_close(']');
    json_close('}');
}

enum exit_status run_status(const struct options *o)
{
    struct server s;
    struct cluster c;
    struct health h;
    server_open(&s, o, NULL, 0);
    cluster_fetch(&c, &s);
    server_close(&s);
    health_assess(&h, &c);
    if (output_is_json()) {
        json_status(&c, &h);
    } else {
        print_header(&s, &c, &h);
        if (c.nodes_n > 0)
            print_nodes(&c, &h, o->all);
    }
    free(h.rows);
    cluster_free(&c);
    return h.verdict == HEALTHY ? EXIT_OK : EXIT_REFUSED;
}
