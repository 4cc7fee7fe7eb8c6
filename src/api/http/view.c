/* view.c - /api/view: what the dashboard of a fleet shows, with the events since its last request.
 *
 * The dashboard asks about once a second. It takes its events from here and not from the stream,
 * because a large fleet has more events than anybody can read. A cluster with slots gets no view,
 * so its dashboard reads /api/cluster.
 */
#include "server.h"

#include "hearsay/json.h"

#include <inttypes.h>
#include <string.h>
#include <strings.h>

enum {
    SEARCH_MAX = 16 << 20, /* bytes for one request, which takes about 10 ms */
    NEW_EVENTS_MAX = 40,   /* of each group; the reply counts the older events as skipped */
    PAST_EVENTS_MAX = 200, /* the same for a first request */
};

/* A flood in one group of events does not displace the other groups. */
enum group { OF_CHOICE, OF_MEMBERS, OF_INSTANCES, GROUPS };

struct request {
    struct hs_view_query query;
    uint64_t since; /* the newest event that the dashboard has; 0 for none */
    bool recalls;   /* it also wants the older events of the chosen member or service */
    bool has_grid;  /* it draws every node, so it wants no view */
    const char *error;
};

static enum MHD_Result read_parameter(void *ctx, enum MHD_ValueKind kind, const char *key,
                                      const char *value)
{
    struct request *r = ctx;
    (void)kind;
    if (strcmp(key, "since") != 0)
        r->error = hs_view_query_set(&r->query, key, value);
    else if (value == NULL || sscanf(value, "%19" SCNu64, &r->since) != 1)
        r->error = "since= must be the number of an event";
    r->recalls = r->recalls || strcmp(key, "recall") == 0;
    r->has_grid = r->has_grid || strcmp(key, "grid") == 0;
    return r->error == NULL ? MHD_YES : MHD_NO;
}

/* ---- events ---- */

/* GROUPS if the dashboard has the event, or does not want it. */
static enum group group_of(const struct request *r, const struct hs_events_entry *e)
{
    const struct hs_view_query *q = &r->query;
    if (q->node != NULL ? hs_events_has(e, "node", q->node)
                        : q->service != NULL && hs_events_has(e, "service", q->service))
        return OF_CHOICE;
    if (e->seq <= r->since)
        return GROUPS;
    bool is_frequent = e->kind == HS_EVENTS_SERVICE || e->kind == HS_EVENTS_SERVICE_GONE ||
                       e->kind == HS_EVENTS_LINK || e->kind == HS_EVENTS_LINK_OVER;
    return is_frequent ? OF_INSTANCES : OF_MEMBERS;
}

/* Writes the newest events of each group up to the event `newest`, as [SEQ, EVENT]. */
static void put_events(struct hs_buffer *out, struct hs_events *w, const struct request *r,
                       uint64_t newest)
{
    struct hs_events_entry e;
    uint64_t first = hs_events_first(w), start = r->recalls || r->since < first ? first : r->since;
    uint64_t oldest = hs_events_oldest(w), lost = 0;
    uint64_t skipped_n = r->since >= first && oldest > r->since ? oldest - r->since : 0;
    uint32_t left[GROUPS + 1] = {0};
    for (uint64_t seq = start; hs_events_next(w, &seq, &e, &lost) && seq <= newest;)
        left[group_of(r, &e)]++;
    hs_json_open(out, "events", '[');
    for (uint64_t seq = start; hs_events_next(w, &seq, &e, &lost) && seq <= newest;) {
        enum group group = group_of(r, &e);
        bool wants_past = r->since == 0 || (r->recalls && group == OF_CHOICE);
        if (group == GROUPS)
            continue;
        if (left[group]-- > (wants_past ? PAST_EVENTS_MAX : NEW_EVENTS_MAX)) {
            skipped_n += seq > r->since;
            continue;
        }
        hs_json_open(out, NULL, '[');
        hs_json_uint(out, NULL, seq);
        hs_dashboard_put_event(out, hs_events_row(e.kind)->name, e.at_ms, e.text);
        hs_json_close(out, ']');
    }
    hs_json_close(out, ']');
    hs_json_uint(out, "skipped", skipped_n);
    hs_json_uint(out, "first", first);
}

/* ---- how to reach this node ---- */

static bool binds_any_of(const struct hs_conf *c, const char *a, const char *b)
{
    for (uint32_t i = 0; i < c->bind_n; i++) {
        const char *address = c->bind[i] + (c->bind[i][0] == '-');
        if (strcmp(address, a) == 0 || strcmp(address, b) == 0)
            return true;
    }
    return false;
}

/* The options with which a client on this host reaches this node, or "" if the dashboard cannot
 * know any. TLS needs the user's own certificates. */
static void find_client_options(const struct hs_conf *c, bool is_protected, char *out, size_t n)
{
    const char *first = c->bind[0] + (c->bind[0][0] == '-');
    bool has_ipv4_loopback = c->bind_n == 0 || binds_any_of(c, "*", "0.0.0.0") ||
                             binds_any_of(c, "127.0.0.1", "localhost");
    out[0] = '\0';
    if (c->port != 0 && has_ipv4_loopback)
        snprintf(out, n, "-p %u", c->port);
    else if (c->port != 0 && (binds_any_of(c, "::*", "::") || binds_any_of(c, "::1", "::1")))
        snprintf(out, n, "-h ::1 -p %u", c->port);
    else if (c->unixsocket[0] != '\0')
        snprintf(out, n, "-s %s", c->unixsocket);
    else if (c->port != 0 && (!is_protected || strncmp(first, "127.", 4) == 0))
        snprintf(out, n, "-h %s -p %u", first, c->port);
}

static void put_access(struct hs_buffer *out, const struct hs_conf *c)
{
    char options[HS_PATH_MAX + sizeof(c->bind[0])];
    bool has_password = c->requirepass[0] != '\0',
         is_protected = c->protected_mode && !has_password;
    find_client_options(c, is_protected, options, sizeof(options));
    hs_json_open(out, "access", '{');
    hs_json_bool(out, "protected", is_protected);
    hs_json_bool(out, "password", has_password);
    hs_json_string(out, "options", options);
    hs_json_string(out, "domain", c->dns_port != 0 ? c->dns_domain : "");
    hs_json_close(out, '}');
}

/* ---- the reply ---- */

/* False: the search needs another request. */
static bool put_view(struct hs_buffer *out, struct hs_http *m, const struct request *r,
                     uint64_t newest)
{
    const struct metrics_now *now = &m->now;
    const struct hs_published *own = now->view;
    const struct hs_dashboard_about about = {
        .events = newest,
        .node_timeout_ms = own->conf.node_timeout_ms,
        .facts = &now->health->facts,
        .report = &now->health->report,
        .self = &own->topo->nodes[0],
        .uptime_ms = now->now.mono.ms - own->started_at.ms,
        .now_ms = now->now.wall.ms,
    };
    const struct hs_view_source source = {
        .topo = own->topo,
        .about = &about,
        .cache = m->view_cache,
        .search_max = SEARCH_MAX,
        .prefers_zone = own->conf.service_prefer_zone,
        .now = now->now.mono,
    };
    hs_json_int(out, "age_ms", now->now.mono.ms - own->published_ms);
    hs_json_key(out, "view");
    if (hs_view_put(out, &source, &r->query))
        return true;
    hs_json_string(out, NULL, NULL);
    hs_json_bool(out, "searching", true);
    return false;
}

static void render(struct hs_buffer *out, struct hs_http *m, const struct request *r)
{
    uint64_t newest = hs_events_newest(m->conf.watch); /* before the view that has them */
    if (m->view_cache == NULL)
        m->view_cache = hs_view_cache_create();
    if (m->view_cache == NULL || !metrics_begin(&m->conf, &m->now)) {
        out->failed = true;
        return;
    }
    bool is_fleet = m->now.health->report.scope == HS_HEALTH_MEMBERSHIP && !r->has_grid;
    bool is_paged = m->now.cluster == m->now.view && (is_fleet || r->query.service != NULL);
    hs_json_open(out, NULL, '{');
    if (is_paged && put_view(out, m, r, newest))
        put_events(out, m->conf.watch, r, newest);
    put_access(out, &m->now.view->conf);
    hs_json_close(out, '}');
    hs_buffer_puts(out, "\n");
    metrics_end(&m->conf, &m->now);
}

enum MHD_Result view_answer(struct hs_http *m, struct MHD_Connection *c)
{
    struct request r = {.error = NULL};
    struct hs_buffer text = {.p = NULL};
    MHD_get_connection_values(c, MHD_GET_ARGUMENT_KIND, read_parameter, &r);
    if (r.error != NULL)
        return http_answer_text(c, MHD_HTTP_BAD_REQUEST, r.error, NULL, NULL);
    render(&text, m, &r);
    return http_answer_json(c, &text);
}
