/* routes.c - what is asked for, and what is answered. */
#include "server.h"

#include "hearsay/dashboard.h"

#include <string.h>
#include <strings.h>

enum {
    SHARED_MS = 100,  /* a rendering is reused for this long, */
    SHARED_TIMES = 10 /* or for this multiple of its duration */
};

/* ---- /metrics and /api/cluster: concurrent requests share a rendering ---- */

/* The response owns p from here on. */
static struct MHD_Response *response_of(char *p, size_t n, const char *type)
{
    struct MHD_Response *r = MHD_create_response_from_buffer_with_free_callback(n, p, hs_free);
    if (r == NULL) {
        hs_free(p);
        return NULL;
    }
    MHD_add_response_header(r, "Content-Type", type);
    http_guard_headers(r);
    return r;
}

static struct MHD_Response *render_metrics(struct hs_http *m)
{
    struct hs_buffer t = {0};
    if (!metrics_begin(&m->conf, &m->now))
        return NULL;
    m->now.http_refused = m->limits.refused;
    metrics_gather(&m->conf, &m->now);
    metrics_put_all(&t, m->ix, &m->now);
    metrics_end(&m->conf, &m->now);
    if (!t.failed)
        return response_of(t.p, t.n, "text/plain; version=0.0.4; charset=utf-8");
    hs_buffer_free(&t);
    return NULL;
}

struct cluster_question {
    struct hs_node_id node;
    bool has_node, without_links;
};

static const char *put_cluster(struct hs_buffer *out, const struct http_source *from,
                               const void *args)
{
    const struct cluster_question *q = args;
    struct hs_status_report *h = hs_status_begin(from->conf->status, from->view, from->reader);
    if (h == NULL)
        return HS_RENDER_NO_MEMORY;
    int64_t now_ms = hs_clock().wall.ms; /* after the views' own times */
    const struct hs_dashboard_about about = {
        .events = from->events,
        .node_timeout_ms = h->cluster->conf.node_timeout_ms,
        .only = q->has_node ? &q->node : NULL,
        .facts = &h->facts,
        .report = &h->report,
        .self = &from->view->topo->nodes[0],
        .uptime_ms = hs_clock().mono.ms - from->view->started_at.ms,
        .now_ms = now_ms,
        .without_links = q->without_links,
    };
    hs_dashboard_put_cluster(out, h->cluster->topo, &about);
    hs_status_end(h);
    return NULL;
}

static struct MHD_Response *render_view(struct hs_http *m, bool without_links)
{
    struct hs_rendered text = http_render_listing(
        m, put_cluster, &(struct cluster_question){.without_links = without_links});
    if (text.error == NULL)
        return http_json_response(text.text, text.n, hs_free, text.text);
    hs_free(text.text);
    return NULL;
}

static struct MHD_Response *render_cluster(struct hs_http *m)
{
    return render_view(m, false);
}

static struct MHD_Response *render_without_links(struct hs_http *m)
{
    return render_view(m, true);
}

static size_t count_nodes(const struct hs_http *m)
{
    const struct hs_published *view = hs_snapshot_begin(m->conf.snapshot, m->conf.reader);
    size_t n = hs_status_cluster_size(m->conf.status, view, m->conf.reader);
    hs_snapshot_end(m->conf.snapshot, m->conf.reader);
    return n;
}

/* A connection that is still being sent the old one keeps it alive. */
static enum MHD_Result answer_shared(struct hs_http *m, struct MHD_Connection *c, struct shared *s,
                                     struct MHD_Response *(*render)(struct hs_http *))
{
    int64_t now_ms = hs_clock().mono.ms;
    if (s->response == NULL || now_ms >= s->until_ms) {
        if (s->response != NULL)
            MHD_destroy_response(s->response);
        s->response = render(m);
        int64_t took_ms = hs_clock().mono.ms - now_ms;
        s->until_ms =
            now_ms + (took_ms * SHARED_TIMES > SHARED_MS ? took_ms * SHARED_TIMES : SHARED_MS);
    }
    return http_queue(c, MHD_HTTP_OK, s->response);
}

void metrics_forget(struct hs_http *m)
{
    struct shared *all[] = {&m->metrics, &m->cluster, &m->without_links};
    for (size_t i = 0; i < sizeof(all) / sizeof(all[0]); i++) {
        if (all[i]->response != NULL)
            MHD_destroy_response(all[i]->response);
        all[i]->response = NULL;
    }
}

/* With ?node=ID only that node and its shard, fresh: a panel that is open asks all the time.
 * With ?links=no all nodes, and a third of the text: what the page draws of thousands. */
static enum MHD_Result answer_cluster(struct hs_http *m, struct MHD_Connection *c)
{
    const char *node = MHD_lookup_connection_value(c, MHD_GET_ARGUMENT_KIND, "node");
    const char *links = MHD_lookup_connection_value(c, MHD_GET_ARGUMENT_KIND, "links");
    if (links != NULL && strcmp(links, "no") != 0)
        return http_answer_text(c, MHD_HTTP_BAD_REQUEST, "the only value of links= is no", NULL,
                                NULL);
    if (node != NULL && strlen(node) != HS_ID_LEN)
        return http_answer_text(c, MHD_HTTP_BAD_REQUEST, "node= must be a node ID of 40 characters",
                                NULL, NULL);
    struct cluster_question q = {.has_node = node != NULL, .without_links = links != NULL};
    size_t items_n =
        node != NULL ? 1 : count_nodes(m) + http_count_instances(m, NULL, (struct hs_fields){0});
    if (node != NULL)
        memcpy(q.node.hex, node, HS_ID_LEN);
    else if (items_n <= HS_RENDER_INLINE_MAX)
        return links == NULL ? answer_shared(m, c, &m->cluster, render_cluster)
                             : answer_shared(m, c, &m->without_links, render_without_links);
    return http_answer_listing(m, c, items_n, put_cluster, &q, sizeof(q));
}

/* ---- the others ---- */

static enum MHD_Result answer_verdict(struct hs_http *m, struct MHD_Connection *c,
                                      bool (*judge)(const struct hs_status_report *, char *,
                                                    size_t))
{
    char why[HS_HEALTH_TEXT_LEN + 64];
    const struct hs_published *view = hs_snapshot_begin(m->conf.snapshot, m->conf.reader);
    bool needs_members = judge == http_is_ready || !view->topo->is_fleet;
    struct hs_status_report *h = needs_members
                                     ? hs_status_begin_verdict(m->conf.status, view, m->conf.reader)
                                     : hs_status_begin_own(m->conf.status, view, m->conf.reader);
    bool has_memory = h != NULL, good = has_memory && judge(h, why, sizeof(why));
    if (has_memory)
        hs_status_end(h);
    hs_snapshot_end(m->conf.snapshot, m->conf.reader);
    if (!has_memory)
        return MHD_NO;
    return http_answer_text(c, good ? MHD_HTTP_OK : MHD_HTTP_SERVICE_UNAVAILABLE, why, NULL, NULL);
}

/* The page may load what this port serves, and nothing else may have a part in it. */
static const char *const policy =
    "default-src 'none'; script-src 'self'; style-src 'self'; connect-src 'self'; "
    "img-src 'self'; base-uri 'none'; form-action 'none'; frame-ancestors 'none'; "
    "require-trusted-types-for 'script'; trusted-types 'none'";

static enum MHD_Result answer_file(struct MHD_Connection *c, const struct hs_dashboard_file *f)
{
    /* The library takes what it is to leave alone as void *. */
    struct MHD_Response *r =
        MHD_create_response_from_buffer(f->n, (void *)(uintptr_t)f->p, MHD_RESPMEM_PERSISTENT);
    if (r == NULL)
        return MHD_NO;
    MHD_add_response_header(r, "Content-Type", f->type);
    MHD_add_response_header(r, "Content-Security-Policy", policy);
    MHD_add_response_header(r, "Cache-Control", "no-cache");
    http_guard_headers(r);
    return http_answer_once(c, r);
}

static enum MHD_Result answer_get(struct hs_http *m, struct MHD_Connection *c, const char *url,
                                  bool is_head)
{
    struct hs_dashboard_file file;
    if (strcmp(url, "/metrics") == 0)
        return answer_shared(m, c, &m->metrics, render_metrics);
    if (strcmp(url, "/healthz") == 0)
        return answer_verdict(m, c, http_is_healthy);
    if (strcmp(url, "/readyz") == 0)
        return answer_verdict(m, c, http_is_ready);
    if (strcmp(url, "/api/cluster") == 0)
        return answer_cluster(m, c);
    if (strcmp(url, "/api/services") == 0)
        return http_answer_services(m, c, false);
    if (strcmp(url, "/api/prometheus-sd") == 0)
        return http_answer_services(m, c, true);
    if (strcmp(url, "/api/view") == 0)
        return view_answer(m, c);
    if (strcmp(url, "/api/moment") == 0)
        return moment_answer(m, c);
    if (strcmp(url, "/api/events") == 0)
        return is_head ? stream_head(c) : stream_open(m, c);
    if (hs_dashboard_file(url, &file))
        return answer_file(c, &file);
    return http_answer_text(c, MHD_HTTP_NOT_FOUND,
                            "not found; the paths are /, /api/cluster, /api/events, /api/services, "
                            "/api/prometheus-sd, /metrics, /healthz and /readyz",
                            NULL, NULL);
}

/* A proxy may send the absolute form, "http://host/path", whose host overrides the Host header
 * (RFC 9112, 3.2.2). One that strips a path prefix may leave a doubled slash. */
static struct target target_of(struct MHD_Connection *c, const char *url, const char *version)
{
    struct target t = {.path = url,
                       .version = version,
                       .host = MHD_lookup_connection_value(c, MHD_HEADER_KIND, "Host")};
    if (strncasecmp(url, "http://", 7) == 0 || strncasecmp(url, "https://", 8) == 0) {
        t.host = strstr(url, "://") + 3;
        t.path = strchr(t.host, '/') != NULL ? strchr(t.host, '/') : "/";
    }
    while (t.path[0] == '/' && t.path[1] == '/')
        t.path++;
    t.is_probe = strcmp(t.path, "/healthz") == 0 || strcmp(t.path, "/readyz") == 0;
    return t;
}

enum MHD_Result http_answer(void *ctx, struct MHD_Connection *c, const char *url,
                            const char *method, const char *version, const char *body,
                            size_t *body_n, void **request)
{
    struct hs_http *m = ctx;
    const char *why;
    (void)body;
    if (*request == c) /* limits_check_url() has refused it */
        return MHD_NO;
    if (strcmp(method, "GET") != 0 && strcmp(method, "HEAD") != 0)
        return http_answer_text(c, MHD_HTTP_METHOD_NOT_ALLOWED, "only GET and HEAD are supported",
                                "Allow", "GET, HEAD");
    /* The first call comes before a body: whoever answers then has the connection
     * closed. A body is thrown away piece by piece. */
    bool is_first = *request == NULL;
    *request = m;
    if (is_first || *body_n > 0) {
        *body_n = 0;
        return MHD_YES;
    }
    enum MHD_Result result;
    if (listings_continue(m, c, &result))
        return result;
    struct target target = target_of(c, url, version);
    limits_touch(&m->limits, c, false);
    enum http_limit limit = limits_exceeded(&m->limits, c, target.is_probe);
    if (limit != HTTP_LIMITS)
        return limits_refuse(&m->limits, c, limit);
    unsigned refused = access_refused(m, c, &target, &why);
    if (refused == MHD_HTTP_UNAUTHORIZED)
        return http_answer_text(c, refused, why, "WWW-Authenticate",
                                "Basic realm=\"hearsay\", charset=\"UTF-8\"");
    if (refused != 0) {
        limits_log_forbidden(&m->limits, c, why);
        return http_answer_text(c, refused, why, NULL, NULL);
    }
    return answer_get(m, c, target.path, strcmp(method, "HEAD") == 0);
}
