/* listings.c - JSON replies that grow with the cluster.
 *
 * A long listing goes to the renderer (renderer.h), so that probes and scrapes do not wait behind
 * it. Its connection is suspended meanwhile.
 */
#include "server.h"

#include <stdalign.h>
#include <string.h>

/* The arguments of a rendering. Equal bytes give equal replies. */
struct order {
    http_listing *put;
    alignas(max_align_t) char args[HTTP_LISTING_ARGS_MAX];
};

struct MHD_Response *http_json_response(char *text, size_t n, void (*release)(void *), void *owner)
{
    struct MHD_Response *r =
        MHD_create_response_from_buffer_with_free_callback_cls(n, text, release, owner);
    if (r == NULL) {
        release(owner);
        return NULL;
    }
    MHD_add_response_header(r, "Content-Type", "application/json");
    http_guard_headers(r);
    MHD_add_response_header(r, "Cache-Control", "no-store");
    return r;
}

enum MHD_Result http_answer_json(struct MHD_Connection *c, struct hs_buffer *t)
{
    if (!t->failed)
        return http_answer_once(c, http_json_response(t->p, t->n, hs_free, t->p));
    hs_buffer_free(t);
    return MHD_NO;
}

static struct hs_rendered write_text(struct http_source *from, http_listing *put, const void *args,
                                     struct hs_quota *quota)
{
    struct hs_buffer text = {.quota = quota};
    const char *error = from->view != NULL ? put(&text, from, args) : HS_RENDER_NO_MEMORY;
    hs_published_drop(from->view);
    return (struct hs_rendered){
        .text = text.p, .n = text.n, .error = text.failed ? HS_RENDER_NO_MEMORY : error};
}

struct hs_rendered http_render_listing(struct hs_http *m, http_listing *put, const void *args)
{
    struct http_source from = {&m->conf, hs_events_newest(m->conf.watch), NULL, m->conf.reader};
    from.view = hs_published_keep(hs_published_begin(m->conf.snapshot, from.reader));
    hs_snapshot_end(m->conf.snapshot, from.reader);
    return write_text(&from, put, args, NULL);
}

/* On the renderer's thread. */
static struct hs_rendered render(void *http, void *args, struct hs_quota *quota)
{
    const struct hs_http_conf *conf = &((const struct hs_http *)http)->conf;
    const struct order *o = args;
    struct http_source from = {conf, hs_events_newest(conf->watch), NULL, conf->render_reader};
    from.view = hs_published_take(conf->snapshot, from.reader, true);
    return write_text(&from, o->put, o->args, quota);
}

static void wake(void *http)
{
    hs_wake_force(&((struct hs_http *)http)->wake);
}

bool listings_init(struct hs_http *m)
{
    m->renderer = hs_renderer_create(
        &(struct hs_renderer_conf){.name = "render-http", .wake = wake, .ctx = m});
    return m->renderer != NULL;
}

/* ---- requests ---- */

static struct delivery *find(struct hs_http *m, const struct MHD_Connection *c)
{
    for (struct delivery *d = m->deliveries; d < m->deliveries + m->deliveries_n; d++)
        if (d->connection == c)
            return d;
    return NULL;
}

static enum MHD_Result answer_error(struct MHD_Connection *c, const char *error)
{
    return http_answer_text(c, MHD_HTTP_SERVICE_UNAVAILABLE, error, NULL, NULL);
}

enum MHD_Result http_answer_listing(struct hs_http *m, struct MHD_Connection *c, size_t items_n,
                                    http_listing *put, const void *args, size_t args_n)
{
    HS_ASSERT(args_n <= HTTP_LISTING_ARGS_MAX);
    if (items_n <= HS_RENDER_INLINE_MAX) {
        struct hs_rendered text = http_render_listing(m, put, args);
        if (text.error == NULL)
            return http_answer_once(c, http_json_response(text.text, text.n, hs_free, text.text));
        hs_free(text.text);
        return answer_error(c, text.error);
    }
    struct order o;
    memset(&o, 0, offsetof(struct order, args));
    o.put = put;
    memcpy(o.args, args, args_n);
    struct hs_rendering *x =
        hs_rendering_start(m->renderer, render, &o, offsetof(struct order, args) + args_n);
    if (x == NULL)
        return answer_error(c, HS_RENDER_NO_MEMORY);
    HS_ASSERT(m->deliveries_n < CONNECTIONS_MAX);
    m->deliveries[m->deliveries_n++] = (struct delivery){c, x, DELIVERY_WAITING};
    MHD_suspend_connection(c);
    return MHD_YES;
}

static void release(void *rendering)
{
    hs_rendering_drop(rendering);
}

bool listings_continue(struct hs_http *m, struct MHD_Connection *c, enum MHD_Result *result)
{
    struct delivery *d = find(m, c);
    if (d == NULL)
        return false;
    const struct hs_rendered *text = hs_rendering_result(d->rendering);
    if (text != NULL && text->is_at_limit)
        limits_count(&m->limits, c, LIMIT_REPLIES);
    if (text == NULL)
        *result = MHD_NO; /* the server stops */
    else if (text->error != NULL)
        *result = answer_error(c, text->error);
    else
        *result = http_answer_once(
            c, http_json_response(text->text, text->n, release, hs_rendering_keep(d->rendering)));
    return true;
}

void listings_end_request(void *http, struct MHD_Connection *c, void **request,
                          enum MHD_RequestTerminationCode code)
{
    struct hs_http *m = http;
    struct delivery *d = find(m, c);
    (void)request, (void)code;
    if (d == NULL)
        return;
    hs_rendering_drop(d->rendering);
    *d = m->deliveries[--m->deliveries_n];
}

void listings_go_on(struct hs_http *m, bool is_last)
{
    for (struct delivery *d = m->deliveries; d < m->deliveries + m->deliveries_n; d++) {
        if (d->state == DELIVERY_WAITING &&
            (is_last || hs_rendering_result(d->rendering) != NULL)) {
            d->state = DELIVERY_SENDING;
            MHD_resume_connection(d->connection);
        } else if (d->state == DELIVERY_SENDING && hs_rendering_is_overdue(d->rendering)) {
            d->state = DELIVERY_CUT;
            limits_count(&m->limits, d->connection, LIMIT_REPLIES);
            limits_disconnect(d->connection);
        }
    }
}
