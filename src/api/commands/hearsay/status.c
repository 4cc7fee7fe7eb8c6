/* status.c - HEARSAY STATUS: everything that hearsayctl needs, from one consistent snapshot.
 *
 * With `monitor` the reply describes the monitored cluster. STATUS MYSELF always describes the
 * node's own cluster and lists only the node itself, so that asking every member stays linear. */
#include "commands_int.h"

#include "hearsay/monitor.h"

#include <inttypes.h>

enum {
    STALE_MS = 5000, /* the owner publishes at least once a second */
    NODE_FIELDS = 14,
    REPORT_PAIRS = 16,
};

struct report {
    const struct hs_published *view;  /* the cluster that is described */
    struct hs_monitor_status monitor; /* zero without `monitor` */
    struct hs_guard_io_crash crashes[HS_GUARD_IO_CRASHES_MAX];
    uint32_t crashes_n;
    struct ranges ranges;
    bool is_stale;
};

static void put_text(struct hs_resp_sink *out, const char *key, const char *value)
{
    hs_resp_bulk_str(out, key);
    hs_resp_bulk_str(out, value);
}

static void put_number(struct hs_resp_sink *out, const char *key, uint64_t value)
{
    hs_resp_bulk_str(out, key);
    hs_resp_int(out, (int64_t)value);
}

/* A broken link shows long before the node timeout raises a flag. */
static bool is_unreachable(const struct report *r, const struct hs_topo_node *n)
{
    const struct hs_topo *t = r->view->topo;
    if (t->is_monitored)
        return n->link_to_ms == 0 || n->is_foreign;
    return n->ping_sent_ms != 0 &&
           (!hs_topo_is_connected(n) ||
            t->taken_ms - n->ping_sent_ms > (int64_t)r->view->conf.node_timeout_ms / 2);
}

static const char *node_state(const struct report *r, const struct hs_topo_node *n)
{
    if ((n->flags & HS_NODE_FAIL) != 0)
        return "fail";
    for (uint32_t i = 0; i < r->crashes_n; i++)
        if (memcmp(r->crashes[i].id.hex, n->id.hex, HS_ID_LEN) == 0)
            return "crashed";
    if ((n->flags & HS_NODE_PFAIL) != 0)
        return "pfail";
    if ((n->flags & HS_NODE_MYSELF) != 0)
        return "ok";
    return (n->flags & HS_NODE_NOADDR) != 0 || is_unreachable(r, n) ? "unreachable" : "ok";
}

static void put_slots(struct hs_resp_sink *out, const struct ranges *r, uint32_t node)
{
    size_t n = 0;
    for (int32_t i = r->head[node]; i >= 0; i = r->v[i].next)
        n += 2;
    hs_resp_array(out, n);
    for (int32_t i = r->head[node]; i >= 0; i = r->v[i].next) {
        hs_resp_int(out, r->v[i].first);
        hs_resp_int(out, r->v[i].last);
    }
}

static void put_node(struct hs_resp_sink *out, const struct report *r, uint32_t ix)
{
    const struct hs_topo *t = r->view->topo;
    const struct hs_topo_node *n = &t->nodes[ix];
    hs_resp_array(out, NODE_FIELDS);
    hs_resp_bulk(out, n->id.hex, HS_ID_LEN);
    hs_resp_bulk_str(out, n->ip);
    hs_resp_int(out, n->port);
    hs_resp_int(out, n->tls_port);
    hs_resp_bulk_str(out, n->hostname);
    hs_resp_bulk_str(out, n->zone);
    hs_resp_bulk_str(out, (n->flags & HS_NODE_SLAVE) != 0 ? "replica" : "master");
    if (n->master != HS_TOPO_NONE)
        hs_resp_bulk(out, t->nodes[n->master].id.hex, HS_ID_LEN);
    else
        hs_resp_bulk_str(out, "");
    hs_resp_bulk_str(out, node_state(r, n));
    hs_resp_int(out, (int64_t)hs_topo_epoch(t, ix));
    put_slots(out, &r->ranges, ix);
    hs_resp_bulk_str(out, n->nodename);
    hs_resp_int(out, n->cport);
    hs_resp_int(out, n->repl_offset);
}

static void put_nodes(struct hs_resp_sink *out, const struct report *r, bool only_myself)
{
    const struct hs_topo *t = r->view->topo;
    uint32_t known = 0;
    for (uint32_t i = 0; i < t->nodes_n; i++)
        known += (t->nodes[i].flags & HS_NODE_HANDSHAKE) == 0;
    put_number(out, "known", known);
    put_number(out, "handshakes", t->nodes_n - known);
    hs_resp_bulk_str(out, "nodes");
    hs_resp_array(out, only_myself ? 1 : known);
    for (uint32_t i = 0; i < (only_myself ? 1 : t->nodes_n); i++)
        if ((t->nodes[i].flags & HS_NODE_HANDSHAKE) == 0)
            put_node(out, r, i);
}

static void put_problems(struct hs_resp_sink *out, const struct report *r)
{
    hs_resp_bulk_str(out, "problems");
    hs_resp_array(out, r->monitor.problems_n);
    for (uint32_t i = 0; i < r->monitor.problems_n; i++)
        hs_resp_bulk_str(out, r->monitor.problems[i].text);
}

static void put_guard(struct call *c)
{
    uint64_t v[HS_GUARD_IO_VALUES];
    hs_resp_bulk_str(c->out, "guard");
    if (c->a->conf.guard_io == NULL) {
        hs_resp_null(c->out);
        return;
    }
    hs_guard_io_values(c->a->conf.guard_io, v);
    hs_resp_map(c->out, 5);
    put_text(c->out, "mode", c->view->conf.guard == HS_GUARD_YES ? "yes" : "observe");
    put_number(c->out, "ready", v[HS_GUARD_IO_READY]);
    put_number(c->out, "up", v[HS_GUARD_IO_GUARDS_UP]);
    put_number(c->out, "known", v[HS_GUARD_IO_GUARDS_KNOWN]);
    put_number(c->out, "paused-s", v[HS_GUARD_IO_PAUSED_S]);
}

static void put_report(struct call *c, const struct report *r, bool only_myself)
{
    const struct hs_topo *t = r->view->topo;
    struct hs_resp_sink *out = c->out;
    char hash[17];
    snprintf(hash, sizeof(hash), "%016" PRIx64, hs_topo_hash(t));
    hs_resp_map(out, REPORT_PAIRS);
    put_text(out, "state", r->is_stale ? "unknown" : t->ok ? "ok" : "fail");
    put_number(out, "monitors", c->a->conf.monitor != NULL);
    put_number(out, "watch-only", hs_conf_watches_only(&c->view->conf));
    put_number(out, "port", c->view->conf.port);
    put_number(out, "tls-port", c->view->conf.tls_port);
    put_number(out, "bus-port", hs_conf_bus_port(&c->view->conf));
    put_number(out, "epoch", t->current_epoch);
    put_text(out, "hash", hash);
    put_number(out, "open-slots", (uint64_t)t->migrating_n + t->importing_n);
    put_number(out, "events-oldest", hs_events_oldest(c->a->conf.watch));
    put_number(out, "events-newest", hs_events_newest(c->a->conf.watch));
    put_problems(out, r);
    put_guard(c);
    put_nodes(out, r, only_myself);
}

static void add_monitor(struct report *r, struct hs_monitor *monitor)
{
    hs_monitor_status(monitor, &r->monitor);
    r->is_stale = r->monitor.state != HS_MONITOR_FOLLOWING ||
                  (r->monitor.problems_n > 0 && r->monitor.problems[0].is_blocking);
}

void commands_hearsay_status(struct call *c)
{
    bool only_myself = c->argc == 3 && commands_arg_is(&c->argv[2], "myself");
    if (c->argc > 2 && !only_myself) {
        commands_sub_syntax(c);
        return;
    }
    struct hs_snapshot *monitored = only_myself ? NULL : c->a->conf.monitored;
    struct report r = {.view = c->view,
                       .is_stale = hs_clock().mono.ms - c->view->published_ms > STALE_MS};
    if (c->a->conf.guard_io != NULL)
        r.crashes_n = hs_guard_io_crashes(c->a->conf.guard_io, r.crashes);
    if (monitored != NULL) {
        add_monitor(&r, c->a->conf.monitor);
        r.view = hs_snapshot_begin(monitored, c->s->info.reactor);
    }
    if (commands_ranges_init(&r.ranges, r.view->topo)) {
        put_report(c, &r, only_myself);
        commands_ranges_fini(&r.ranges);
    } else {
        commands_error(c->s, "ERR out of memory");
    }
    if (monitored != NULL)
        hs_snapshot_end(monitored, c->s->info.reactor);
}
