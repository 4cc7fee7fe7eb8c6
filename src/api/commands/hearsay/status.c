/* status.c - HEARSAY STATUS: everything that hearsayctl needs, from one consistent snapshot.
 *
 * With `monitor` the reply describes the monitored cluster. STATUS MYSELF always describes the
 * node's own cluster and lists only the node itself, so that asking every member stays linear.
 * STATUS BRIEF leaves out most members of a fleet (status_nodes.c). */
#include "report.h"

#include <inttypes.h>

enum { NODE_FIELDS = 18, STATUS_PAIRS = 20 + REPORT_PAIRS };

struct report {
    const struct hs_topo *topo; /* the cluster that is described */
    const struct hs_status_report *health;
    struct hs_owned_ranges ranges;
    bool only_myself;
    bool *is_listed; /* for each node; NULL for all nodes */
};

static void put_slots(struct hs_resp_sink *out, const struct hs_owned_ranges *r, uint32_t node)
{
    const struct hs_owned_range *first = r->of_node != NULL ? r->of_node[node] : NULL;
    size_t n = 0;
    for (const struct hs_owned_range *s = first; s != NULL; s = s->next)
        n += 2;
    hs_resp_array(out, n);
    for (const struct hs_owned_range *s = first; s != NULL; s = s->next) {
        hs_resp_int(out, s->first);
        hs_resp_int(out, s->last);
    }
}

static void put_node(struct hs_resp_sink *out, const struct report *r, uint32_t ix)
{
    const struct hs_topo *t = r->topo;
    const struct hs_topo_node *n = &t->nodes[ix];
    struct hs_health_node h = r->only_myself
                                  ? (struct hs_health_node){.lag = -1}
                                  : hs_health_entry(&r->health->facts, &r->health->report, ix);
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
    hs_resp_bulk_str(out, hs_health_state_name(h.state));
    hs_resp_int(out, (int64_t)hs_topo_epoch(t, ix));
    put_slots(out, &r->ranges, ix);
    hs_resp_bulk_str(out, n->nodename);
    hs_resp_int(out, n->cport);
    hs_resp_int(out, n->repl_offset);
    hs_resp_bulk_str(out, hs_health_replication_name(h.replication));
    hs_resp_int(out, h.lag);
    hs_resp_int(out, n->is_unstable && h.state == HS_HEALTH_NODE_PFAIL);
    hs_resp_int(out, n->is_restarting);
}

static bool lists(const struct report *r, uint32_t ix)
{
    return (r->is_listed == NULL || r->is_listed[ix]) &&
           (r->topo->nodes[ix].flags & HS_NODE_HANDSHAKE) == 0;
}

static void put_nodes(struct hs_resp_sink *out, const struct report *r)
{
    const struct hs_topo *t = r->topo;
    uint32_t known = hs_topo_known(t), end = r->only_myself ? 1 : t->nodes_n, listed_n = 0;
    for (uint32_t i = 0; i < end; i++)
        listed_n += lists(r, i);
    report_number(out, "known", known);
    report_number(out, "handshakes", t->nodes_n - known);
    hs_resp_bulk_str(out, "nodes");
    hs_resp_array(out, listed_n);
    for (uint32_t i = 0; i < end; i++)
        if (lists(r, i))
            put_node(out, r, i);
}

/* The monitor's problems alone, which `hearsayctl status --json` shows as `warnings`. */
static void put_problems(struct hs_resp_sink *out, const struct hs_monitor_status *m)
{
    hs_resp_bulk_str(out, "problems");
    hs_resp_array(out, m->problems_n);
    for (uint32_t i = 0; i < m->problems_n; i++)
        hs_resp_bulk_str(out, m->problems[i].text);
}

static void put_guard(struct hs_resp_sink *out, const struct hs_health_guards *g)
{
    hs_resp_bulk_str(out, "guard");
    if (g == NULL) {
        hs_resp_null(out);
        return;
    }
    hs_resp_map(out, 5);
    report_text(out, "mode", g->acts ? "yes" : "observe");
    report_number(out, "ready", g->is_ready);
    report_number(out, "up", g->up_n);
    report_number(out, "known", g->known_n);
    report_number(out, "paused-s", g->paused_s);
}

static void put_status(const struct listing *l, const struct report *r)
{
    const struct hs_status_report *h = r->health;
    const struct hs_topo *t = r->topo;
    struct hs_resp_sink *out = l->out;
    bool is_stale = t == h->facts.topo ? h->report.verdict == HS_HEALTH_UNKNOWN
                                       : h->report.counts[HS_HEALTH_OWNER_STALLED] > 0;
    char hash[17];
    snprintf(hash, sizeof(hash), "%016" PRIx64, hs_topo_hash(t));
    hs_resp_map(out, STATUS_PAIRS + (t->is_fleet ? 7U : 0U));
    report_text(out, "state", is_stale ? "unknown" : t->ok ? "ok" : "fail");
    report_number(out, "monitors", l->a->conf.monitored != NULL);
    report_number(out, "watch-only", hs_conf_watches_only(&l->view->conf));
    report_number(out, "port", l->view->conf.port);
    report_number(out, "tls-port", l->view->conf.tls_port);
    report_number(out, "bus-port", hs_conf_bus_port(&l->view->conf));
    report_number(out, "epoch", (int64_t)t->current_epoch);
    report_text(out, "hash", hash);
    report_number(out, "open-slots", (int64_t)t->migrating_n + t->importing_n);
    report_number(out, "events-oldest", (int64_t)hs_events_oldest(l->a->conf.watch));
    report_number(out, "events-newest", (int64_t)hs_events_newest(l->a->conf.watch));
    put_problems(out, &h->monitor);
    put_guard(out, h->facts.guards);
    report_put(out, h);
    if (t->is_fleet) {
        static const char *const lives[HS_LIVES] = {"member", "joining", "draining", "leaving",
                                                    "left"};
        static const char *const sources[] = {[HS_ADDRESS_NONE] = "none",
                                              [HS_ADDRESS_ANNOUNCED] = "announced",
                                              [HS_ADDRESS_BOUND] = "bind",
                                              [HS_ADDRESS_ROUTED] = "route",
                                              [HS_ADDRESS_LINKED] = "link"};
        report_text(out, "fleet", l->view->conf.cluster_name);
        report_text(out, "life", lives[t->life]);
        report_text(out, "ip", t->nodes[0].ip);
        report_text(out, "ip-source", sources[t->address_source]);
    }
    report_number(out, "has-list", l->view->topo->has_list);
    report_number(out, "drained", l->view->topo->nodes[0].is_drained);
    put_nodes(out, r);
    /* Programs read the fields by position, so a new field goes to the end. */
    report_number(out, "outdated-members", l->view->topo->outdated_n);
    report_text(out, "load-state", hs_load_state_name(l->view->load_state));
    if (t->is_fleet) {
        report_number(out, "record-version", (int64_t)t->record_version);
        report_number(out, "confirmed-version", (int64_t)t->confirmed_version);
        report_number(out, "tolerate-failed", h->report.tolerated_max);
    }
}

static const char *put_reply(const struct listing *l)
{
    bool only_myself = l->argc == 3;
    struct status_brief brief;
    bool has_brief = status_brief_read(l, &brief);
    struct hs_status_report *h = only_myself || has_brief
                                     ? hs_status_begin_brief(l->a->conf.status, l->view, l->reader)
                                     : hs_status_begin(l->a->conf.status, l->view, l->reader);
    if (h == NULL)
        return HS_RENDER_NO_MEMORY;
    struct report r = {.topo = only_myself ? l->view->topo : h->facts.topo,
                       .health = h,
                       .only_myself = only_myself};
    bool is_brief = r.topo->is_fleet && has_brief;
    if (is_brief && (r.is_listed = hs_alloc(r.topo->nodes_n * sizeof(bool))) != NULL)
        status_brief_choose(&brief, r.topo, r.is_listed);
    bool has_memory =
        (!is_brief || r.is_listed != NULL) && (hs_topo_has_index(r.topo) /* and so no slots */ ||
                                               hs_owned_ranges_init(&r.ranges, r.topo));
    if (has_memory) {
        put_status(l, &r);
        hs_owned_ranges_fini(&r.ranges);
    }
    hs_free(r.is_listed);
    hs_status_end(h);
    return has_memory ? NULL : HS_RENDER_NO_MEMORY;
}

void commands_hearsay_status(struct call *c)
{
    struct listing l = commands_listing_of(c);
    struct status_brief brief;
    bool is_brief = status_brief_read(&l, &brief);
    if (is_brief && c->view->topo->is_fleet && c->a->conf.monitored == NULL)
        commands_list(c, status_brief_size(&brief, c->view->topo), put_reply, FROM_CATALOG);
    else if (is_brief || c->argc == 2)
        commands_list(c, hs_status_cluster_size(c->a->conf.status, c->view, c->s->info.reactor),
                      put_reply, FROM_CATALOG);
    else if (c->argc == 3 && commands_arg_is(&c->argv[2], "myself"))
        commands_list(c, 1, put_reply, FROM_CATALOG);
    else
        commands_sub_syntax(c);
}
