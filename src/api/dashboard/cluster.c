/* cluster.c - a view as one JSON object, node by node.
 *
 * Times are ages in milliseconds, as in HEARSAY LINKS.
 */
#include "dashboard_int.h"

#include "hearsay/link_facts.h"
#include "hearsay/node_line.h"

#include <stdio.h>
#include <string.h>

struct view {
    const struct hs_topo *topo;
    const struct hs_dashboard_about *about;
    uint16_t top; /* the master whose shard is shown; HS_TOPO_NONE: all are */
    bool without_services;
};

static uint16_t master_of(const struct hs_topo *t, uint16_t node)
{
    uint16_t master = t->nodes[node].master;
    return master == HS_TOPO_NONE ? node : master;
}

static bool is_shown(const struct view *v, uint16_t node)
{
    if ((v->topo->nodes[node].flags & HS_NODE_HANDSHAKE) != 0)
        return false;
    return v->about->only == NULL || (v->top != HS_TOPO_NONE && master_of(v->topo, node) == v->top);
}

/* Writes null if the event has not happened. */
static void put_ago(struct hs_buffer *out, const struct view *v, const char *key, int64_t at_ms)
{
    int64_t now_ms = v->topo->taken_ms;
    hs_json_key(out, key);
    if (at_ms == 0)
        hs_buffer_put(out, "null", 4);
    else
        hs_json_int(out, NULL, at_ms < now_ms ? now_ms - at_ms : 0);
}

static void put_flags(struct hs_buffer *out, uint16_t flags)
{
    hs_json_open(out, "flags", '[');
    flags &= (uint16_t)~HS_NODE_HANDSHAKE;
    for (const char *word; (word = hs_node_flags_shift(&flags)) != NULL;)
        hs_json_string(out, NULL, word);
    hs_json_close(out, ']');
}

static void put_kernel_facts(struct hs_buffer *out, struct hs_link_facts f)
{
    if (f.error != NULL) {
        hs_json_string(out, "last_error", f.error);
        hs_json_int(out, "last_error_ms", f.error_age_ms);
    }
    if (!f.is_open)
        return;
    hs_json_key(out, "tcp_rtt_ms");
    hs_buffer_printf(out, "%.3f", f.rtt_us / 1e3);
    hs_json_key(out, "retransmitted_percent");
    hs_buffer_printf(out, "%.2f", 100 * hs_link_retransmitted(&f));
    hs_json_int(out, "unsent_bytes", (int64_t)f.unsent_bytes);
    hs_json_string(out, "congestion_control", f.congestion_control);
}

static void put_link(struct hs_buffer *out, const struct view *v, const struct hs_topo_node *n)
{
    static const char *const one_way[] = {
        [HS_ONE_WAY_NO] = "no", [HS_ONE_WAY_TO] = "to", [HS_ONE_WAY_FROM] = "from"};
    const struct hs_links *links = v->about->facts != NULL ? v->about->facts->links : NULL;
    hs_json_open(out, "link", '{');
    put_ago(out, v, "to_up_ms", n->link_to_ms);
    put_ago(out, v, "from_up_ms", n->link_from_ms);
    put_ago(out, v, "heard_to_ms", n->heard_to_ms);
    put_ago(out, v, "heard_from_ms", n->heard_from_ms);
    put_ago(out, v, "unanswered_ms", n->ping_sent_ms);
    if (n->has_rtt) {
        hs_json_int(out, "rtt_ms", n->rtt_ms);
        hs_json_int(out, "rtt_min_ms", n->rtt_min_ms);
        hs_json_key(out, "rtt_smoothed_ms");
        hs_buffer_printf(out, "%.3f", (double)n->rtt_smooth_8 / 8);
    }
    hs_json_string(
        out, "one_way",
        one_way[hs_links_one_way(links, n, v->topo->taken_ms, v->about->node_timeout_ms)]);
    put_kernel_facts(out, hs_links_read(links, n));
    hs_json_close(out, '}');
}

/* The nodes that report this node as silent, including the serving node, and since when. */
static void put_doubts(struct hs_buffer *out, const struct view *v, const struct hs_topo_node *n)
{
    const uint16_t down = HS_NODE_PFAIL | HS_NODE_FAIL;
    if ((n->flags & down) != 0 && !v->about->still)
        put_ago(out, v, "pfail_since_ms", n->pfail_ms);
    if ((n->flags & HS_NODE_FAIL) != 0 && !v->about->still)
        put_ago(out, v, "fail_since_ms", n->fail_ms);
    if (n->reports_n == 0 && n->accusers_n == 0)
        return;
    hs_json_int(out, "reports", n->reports_n);
    hs_json_open(out, "accusers", '[');
    for (uint32_t i = 0; i < n->accusers_n; i++) {
        const struct hs_topo_accuser *a = &n->accusers[i];
        hs_json_open(out, NULL, '{');
        dashboard_put_id(out, "node", &v->topo->nodes[a->node].id);
        if (a->for_s != UINT16_MAX && !v->about->still)
            hs_json_int(out, "since_ms", (int64_t)a->for_s * 1000);
        hs_json_close(out, '}');
    }
    hs_json_close(out, ']');
}

static void put_node_keys(struct hs_buffer *out, const struct view *v, uint16_t ix)
{
    const struct hs_topo_node *n = &v->topo->nodes[ix];
    dashboard_put_id(out, "id", &n->id);
    hs_json_string(out, "name", n->nodename);
    hs_json_string(out, "hostname", n->hostname);
    hs_json_string(out, "zone", n->zone);
    dashboard_put_address(out, n);
    hs_json_text(out, "shard", n->shard_id, n->shard_id[0] == '\0' ? 0 : HS_ID_LEN);
    hs_json_string(out, "role", (n->flags & HS_NODE_SLAVE) != 0 ? "replica" : "master");
    dashboard_put_id(out, "master",
                     n->master == HS_TOPO_NONE ? NULL : &v->topo->nodes[n->master].id);
    hs_json_int(out, "slots", n->slots_n);
    put_flags(out, n->flags);
    if (hs_topo_tags(n)[0] != '\0')
        dashboard_put_tags(out, n);
    if (!v->without_services)
        dashboard_put_node_services(out, v->topo, n);
    hs_json_int(out, "epoch", (int64_t)hs_topo_epoch(v->topo, ix));
    put_doubts(out, v, n);
    if (v->topo->is_monitored && n->link_to_ms == 0)
        hs_json_bool(out, "disconnected", true);
    if (v->about->report != NULL && !v->about->still)
        dashboard_put_node_health(out, v->about, ix);
    if (!v->about->still && !v->about->without_links) {
        hs_json_int(out, "offset", n->repl_offset);
        if ((n->flags & HS_NODE_MYSELF) == 0 && !v->topo->is_monitored)
            put_link(out, v, n);
    }
}

static void put_node(struct hs_buffer *out, const struct view *v, uint16_t ix)
{
    if (out->n > 0 && out->p[out->n - 1] == '}')
        hs_buffer_put(out, ",", 1);
    hs_buffer_put(out, "\n", 1); /* one node per line, for people and for recording.c */
    hs_json_open(out, NULL, '{');
    put_node_keys(out, v, ix);
    hs_json_close(out, '}');
}

void dashboard_put_node_keys(struct hs_buffer *out, const struct hs_topo *t,
                             const struct hs_dashboard_about *about, uint16_t ix)
{
    put_node_keys(out, &(struct view){.topo = t, .about = about, .without_services = true}, ix);
}

/* The slot ranges, as [first, last, owner's ID]. */
static void put_slots(struct hs_buffer *out, const struct view *v)
{
    const struct hs_topo *t = v->topo;
    struct hs_owned_ranges r;
    if (!hs_owned_ranges_init(&r, t)) {
        out->failed = true;
        return;
    }
    hs_json_open(out, "slots", '[');
    for (const struct hs_owned_range *s = r.v; s < r.v + r.n; s++) {
        if (!is_shown(v, s->node))
            continue;
        hs_json_open(out, NULL, '[');
        hs_json_int(out, NULL, s->first);
        hs_json_int(out, NULL, s->last);
        dashboard_put_id(out, NULL, &t->nodes[s->node].id);
        hs_json_close(out, ']');
    }
    hs_json_close(out, ']');
    hs_owned_ranges_fini(&r);
}

static void put_open_slots(struct hs_buffer *out, const struct view *v, const char *key,
                           const struct hs_topo_open *open, uint32_t n)
{
    hs_json_open(out, key, '[');
    for (uint32_t i = 0; i < n; i++) {
        hs_json_open(out, NULL, '[');
        hs_json_int(out, NULL, open[i].slot);
        dashboard_put_id(out, NULL, &v->topo->nodes[open[i].node].id);
        hs_json_close(out, ']');
    }
    hs_json_close(out, ']');
}

/* The worst loss of one host or zone: the whole shards that would go, named by their masters, and
 * the masters that a quorum would lack. */
static void put_crowd(struct hs_buffer *out, const struct hs_topo *t, const char *key,
                      enum hs_topo_places by)
{
    struct hs_topo_crowd crowd;
    hs_topo_crowd(t, by, &crowd);
    hs_json_open(out, key, '{');
    hs_json_int(out, "shards", crowd.shards_n);
    hs_json_open(out, "first", '[');
    for (uint32_t i = 0; i < crowd.shards_n && i < HS_TOPO_CROWD_SHOWN; i++)
        dashboard_put_id(out, NULL, &t->nodes[crowd.shards[i]].id);
    hs_json_close(out, ']');
    hs_json_int(out, "masters", crowd.masters_n);
    dashboard_put_id(out, "master", crowd.masters_n == 0 ? NULL : &t->nodes[crowd.master].id);
    hs_json_close(out, '}');
}

static void put_self(struct hs_buffer *out, const struct hs_dashboard_about *about)
{
    hs_json_open(out, "self", '{');
    dashboard_put_id(out, "id", &about->self->id);
    hs_json_string(out, "name", about->self->nodename);
    dashboard_put_address(out, about->self);
    hs_json_string(out, "version", HS_VERSION);
    hs_json_int(out, "uptime_ms", about->uptime_ms);
    hs_json_close(out, '}');
}

static struct view view_of(const struct hs_topo *t, const struct hs_dashboard_about *about)
{
    uint16_t only = about->only == NULL ? HS_TOPO_NONE : hs_topo_find(t, about->only);
    return (struct view){
        .topo = t, .about = about, .top = only != HS_TOPO_NONE ? master_of(t, only) : HS_TOPO_NONE};
}

void dashboard_put_cluster_keys(struct hs_buffer *out, const struct hs_topo *t,
                                const struct hs_dashboard_about *about)
{
    const struct view v = view_of(t, about);
    if (!about->still) {
        hs_json_int(out, "version", (int64_t)t->version);
        hs_json_int(out, "events", (int64_t)about->events);
        hs_json_int(out, "taken_ms", t->taken_ms);
    }
    if (about->self != NULL)
        put_self(out, about);
    if (about->report != NULL)
        dashboard_put_health(out, about);
    bool is_stale = about->report != NULL && about->report->is_stale;
    hs_json_string(out, "state", t->ok && !is_stale ? "ok" : "fail");
    hs_json_int(out, "epoch", (int64_t)t->current_epoch);
    hs_json_int(out, "node_timeout_ms", about->node_timeout_ms);
    hs_json_int(out, "voters", t->size);
    hs_json_int(out, "quorum", hs_topo_quorum(t));
    put_slots(out, &v);
    put_open_slots(out, &v, "migrating", t->migrating, t->migrating_n);
    put_open_slots(out, &v, "importing", t->importing, t->importing_n);
}

void hs_dashboard_put_cluster(struct hs_buffer *out, const struct hs_topo *t,
                              const struct hs_dashboard_about *about)
{
    const struct view v = view_of(t, about);
    hs_json_open(out, NULL, '{');
    dashboard_put_cluster_keys(out, t, about);
    if (!about->still && about->only == NULL) {
        put_crowd(out, t, "one_host", HS_TOPO_HOSTS);
        put_crowd(out, t, "one_zone", HS_TOPO_ZONES);
    }
    hs_json_open(out, "nodes", '[');
    for (uint16_t i = 0; i < t->nodes_n; i++)
        if (is_shown(&v, i))
            put_node(out, &v, i);
    hs_buffer_put(out, "\n", 1);
    hs_json_close(out, ']');
    hs_json_close(out, '}');
    hs_buffer_put(out, "\n", 1);
}
