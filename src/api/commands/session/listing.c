/* listing.c - decides where a listing is written, and sends what the renderer has written.
 *
 * The renderer's text is sent by reference, and counts against the renderer's limit instead of
 * maxmemory-clients.
 */
#include "listing.h"

enum { ITEM_BYTES_MAX = 32 << 10 }; /* of an instance with the most and shortest tags, in RESP */

/* The arguments of a rendering. Equal bytes give equal replies. */
struct order {
    listing_put *put;
    struct reader to;
    struct hs_zone_memory zone_memory;
    int proto;
    enum listing_source from;
    uint64_t version; /* set by the renderer: of the snapshot that the text shows */
    size_t argc;
    size_t lengths[]; /* followed by the bytes of the arguments */
};

/* A rendering that a client waits for, and then reads. */
struct delivery {
    struct hs_shared shared; /* first: what net gives back */
    LIST_ENTRY(delivery) link;
    struct hs_rendering *rendering;
    struct session *session; /* only while it waits, like the following fields */
    struct commands_request *request;
    listing_send *send;
    size_t order_n, limit, hard_limit;
};

/* ---- limits ---- */

static size_t or_unlimited(uint64_t limit)
{
    return limit != 0 ? limit : SIZE_MAX;
}

size_t commands_reply_limit(const struct hs_conf *conf)
{
    size_t hard = or_unlimited(conf->outbuf[HS_LIMIT_NORMAL].hard);
    size_t all = or_unlimited(conf->maxmemory_clients);
    return hard < all ? hard : all;
}

bool commands_reply_fits(struct session *s, size_t n, size_t limit)
{
    if (n <= limit)
        return true;
    atomic_fetch_add_explicit(&s->reactor->replies_refused, 1, memory_order_relaxed);
    commands_error(s,
                   "ERR the reply of %zu bytes exceeds the limit of %zu bytes. Raise "
                   "client-output-buffer-limit or maxmemory-clients, whichever has that value",
                   n, limit);
    return false;
}

/* ---- the renderer's thread ---- */

static struct hs_rendered render(void *commands, void *args, struct hs_quota *quota)
{
    const struct hs_commands *a = commands;
    struct order *o = args;
    struct hs_buffer text = {.quota = quota};
    struct hs_resp_sink out = commands_text_sink(&text, o->proto);
    struct hs_arg *argv = hs_alloc(o->argc * sizeof(*argv));
    const struct hs_published *view =
        hs_published_take(a->conf.snapshot, a->conf.render_reader, o->from == FROM_CATALOG);
    const char *error = HS_RENDER_NO_MEMORY, *at = (const char *)(o->lengths + o->argc);
    if (argv != NULL && view != NULL) {
        for (size_t i = 0; i < o->argc; at += o->lengths[i++])
            argv[i] = (struct hs_arg){.p = at, .n = o->lengths[i]};
        o->version = view->version;
        error = o->put(&(struct listing){a, view, a->conf.render_reader, argv, o->argc, o->to,
                                         &o->zone_memory, &out});
    }
    hs_published_drop(view);
    hs_free(argv);
    return (struct hs_rendered){
        .text = text.p, .n = text.n, .error = text.failed ? HS_RENDER_NO_MEMORY : error};
}

static void wake_reactors(void *commands)
{
    struct hs_commands *a = commands;
    for (uint32_t r = 0; r < a->conf.reactors; r++) {
        atomic_store(&a->reactors[r].has_renderings, true);
        hs_net_wake(*a->conf.net, r);
    }
}

bool commands_listings_init(struct hs_commands *a)
{
    a->renderer = hs_renderer_create(
        &(struct hs_renderer_conf){.name = "render-clients", .wake = wake_reactors, .ctx = a});
    return a->renderer != NULL;
}

/* ---- sending ---- */

static void destroy(struct hs_shared *shared)
{
    struct delivery *d = (struct delivery *)(void *)shared;
    LIST_REMOVE(d, link);
    hs_rendering_drop(d->rendering);
    hs_free(d);
}

static void send_by_reference(struct session *s, struct delivery *d, const struct hs_rendered *text)
{
    d->shared.bytes = text->text;
    d->shared.len = (uint32_t)text->n;
    if (commands_reply_fits(s, text->n, d->hard_limit) && s->reply == REPLY_ON)
        hs_outbuf_share(s->out, &d->shared);
}

static void answer(struct hs_resp_sink *out, struct session *s, struct commands_request *r)
{
    struct delivery *d = s->delivery;
    const struct hs_rendered *text = hs_rendering_result(d->rendering);
    const struct order *o = hs_rendering_args(d->rendering);
    (void)out, (void)r;
    atomic_fetch_add_explicit(&s->reactor->replies_refused, text->is_at_limit,
                              memory_order_relaxed);
    if (text->error != NULL)
        commands_error(s, "ERR %s", text->error);
    else if (d->send != NULL)
        d->send(s, text, o->version, d->limit);
    else
        send_by_reference(s, d, text);
    commands_listing_forget(s);
}

void commands_listing_forget(struct session *s)
{
    struct delivery *d = s->delivery;
    if (d == NULL)
        return;
    if (d->request != NULL)
        commands_request_free(d->request);
    s->delivery = NULL;
    d->session = NULL;
    hs_shared_release(&d->shared);
}

size_t commands_listing_bytes(const struct session *s)
{
    return s->delivery != NULL ? s->delivery->order_n : 0;
}

static void serve(struct hs_commands *a, uint32_t reactor, struct delivery *d)
{
    struct commands_request *r = d->request;
    if (d->session != NULL && hs_rendering_result(d->rendering) != NULL) {
        d->request = NULL; /* net drops the request of a client that is closing */
        hs_client_answer(*a->conf.net, r->base.conn, r);
        if (d->session != NULL)
            commands_listing_forget(d->session);
    } else if (d->session == NULL && hs_rendering_is_overdue(d->rendering)) {
        atomic_fetch_add_explicit(&a->reactors[reactor].readers_cut,
                                  hs_client_cut(*a->conf.net, reactor, &d->shared),
                                  memory_order_relaxed);
    }
}

/* An answer lets its client run further commands, which can end any delivery. The references keep
 * this walk's place in the list. New deliveries go to the head, and wait for the next wake-up. */
void commands_listings_turn(struct hs_commands *a, uint32_t reactor)
{
    struct reactor *r = &a->reactors[reactor];
    if (!atomic_load_explicit(&r->has_renderings, memory_order_relaxed) ||
        !atomic_exchange(&r->has_renderings, false))
        return;
    struct delivery *d = LIST_FIRST(&r->deliveries);
    if (d != NULL)
        hs_shared_retain(&d->shared);
    while (d != NULL) {
        serve(a, reactor, d);
        struct delivery *next = LIST_NEXT(d, link);
        if (next != NULL)
            hs_shared_retain(&next->shared);
        hs_shared_release(&d->shared);
        d = next;
    }
}

/* ---- starting ---- */

struct listing commands_listing_of(struct call *c)
{
    return (struct listing){c->a,
                            c->view,
                            c->s->info.reactor,
                            c->argv,
                            c->argc,
                            commands_reader(c->s, c->view),
                            &c->s->zone_memory,
                            c->out};
}

static struct hs_rendering *start(struct call *c, listing_put *put, enum listing_source from,
                                  size_t *order_n)
{
    struct reader to = commands_reader(c->s, c->view);
    *order_n = sizeof(struct order) + c->argc * sizeof(size_t);
    for (size_t i = 0; i < c->argc; i++)
        *order_n += c->argv[i].n;
    struct order *o = hs_alloc(*order_n);
    if (o == NULL)
        return NULL;
    char *at = (char *)(o->lengths + c->argc);
    o->put = put;
    o->from = from;
    o->to.type = to.type; /* one by one, so that the padding stays zero */
    o->to.tls = to.tls;
    o->to.ipv6 = to.ipv6;
    o->to.from_watcher = to.from_watcher;
    o->zone_memory.query = c->s->zone_memory.query;
    o->zone_memory.digest = c->s->zone_memory.digest;
    o->zone_memory.returns_ms = c->s->zone_memory.returns_ms;
    o->zone_memory.is_short = c->s->zone_memory.is_short;
    o->proto = c->out->proto;
    o->argc = c->argc;
    for (size_t i = 0; i < c->argc; at += c->argv[i++].n)
        memcpy(at, c->argv[i].p, o->lengths[i] = c->argv[i].n);
    struct hs_rendering *x = hs_rendering_start(c->a->renderer, render, o, *order_n);
    hs_free(o);
    return x;
}

void commands_list_later(struct call *c, listing_put *put, enum listing_source from,
                         listing_send *send)
{
    struct delivery *d = hs_alloc(sizeof(*d));
    if (d == NULL || (d->rendering = start(c, put, from, &d->order_n)) == NULL) {
        hs_free(d);
        commands_error(c->s, "ERR out of memory");
        return;
    }
    d->shared = (struct hs_shared){.refs = 1, .last = destroy, .has_own_limit = true};
    d->session = c->s;
    d->send = send;
    d->limit = commands_reply_limit(&c->view->conf);
    d->hard_limit = or_unlimited(c->view->conf.outbuf[HS_LIMIT_NORMAL].hard);
    LIST_INSERT_HEAD(&c->s->reactor->deliveries, d, link);
    c->s->delivery = d;
    if ((d->request = commands_request_new(c, HS_REQ_REFRESH)) != NULL)
        d->request->answer = answer;
    else
        commands_listing_forget(c->s);
}

static void count_bytes(void *total, const void *p, size_t n)
{
    (void)p;
    *(size_t *)total += n;
}

/* Only a listing that could exceed a limit is measured first. */
static bool fits(struct call *c, size_t items_n, listing_put *put)
{
    size_t n = 0, limit = commands_reply_limit(&c->view->conf);
    if (items_n * ITEM_BYTES_MAX <= limit)
        return true;
    struct listing l = commands_listing_of(c);
    l.out = &(struct hs_resp_sink){.put = count_bytes, .ctx = &n, .proto = c->out->proto};
    put(&l);
    return commands_reply_fits(c->s, n, limit);
}

void commands_list(struct call *c, size_t items_n, listing_put *put, enum listing_source from)
{
    if (items_n > HS_RENDER_INLINE_MAX) {
        commands_list_later(c, put, from, NULL);
        return;
    }
    struct listing l = commands_listing_of(c);
    const char *error = fits(c, items_n, put) ? put(&l) : NULL;
    if (error != NULL)
        commands_error(c->s, "ERR %s", error);
}
