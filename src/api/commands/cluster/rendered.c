/* rendered.c - CLUSTER NODES, SLOTS and SHARDS, formatted once per reactor, form
 * (protocol, TLS and family of the reader) and published version, and sent from there to whoever
 * asks. In a large cluster, the renderer does the formatting (listing.h).
 *
 * A reply is not copied: the connection refers to the rendering until the kernel
 * has taken its last byte. So a newer version does not overwrite the older one but
 * supersedes it, and what slow readers cost is the versions they have not read.
 *
 * Bounds: a client holds no more than its output buffer may have; all together
 * PINNED_MAX bytes of superseded renderings per reactor. At that the oldest go: the
 * clients that have still not read them are closed, and counted. */
#include "long_reply.h"
#include "session/listing.h"

enum { PINNED_MAX = 64 << 20 }; /* the most one client may leave unread */

static struct rendering *of_shared(struct hs_shared *s)
{
    return (struct rendering *)(void *)s;
}

static void set_pinned(struct reactor *r, uint64_t bytes)
{
    atomic_store_explicit(&r->pinned_bytes, bytes, memory_order_relaxed);
}

static void drop_text(struct rendering *x)
{
    if (x->lender == NULL)
        hs_buffer_free(&x->text);
    commands_long_reply_release(x->lender);
    x->lender = NULL;
    x->text = (struct hs_buffer){0};
}

static void destroy(struct rendering *x)
{
    drop_text(x);
    hs_free(x);
}

static void take_out(struct reactor *r, struct rendering *x)
{
    struct rendering **at = &r->oldest;
    while (*at != x)
        at = &(*at)->newer;
    *at = x->newer;
    x->is_superseded = false;
    commands_charge(r, -(int64_t)x->text.n);
    set_pinned(r, r->pinned_bytes - x->text.max);
}

/* Nobody has a reference any more. */
static void gone(struct hs_shared *s)
{
    struct rendering *x = of_shared(s);
    if (x->is_superseded)
        take_out(x->reactor, x);
    destroy(x);
}

static struct rendering *create(struct reactor *r)
{
    struct rendering *x = hs_alloc(sizeof(*x));
    if (x == NULL)
        return NULL;
    x->shared = (struct hs_shared){.refs = 1, .last = gone};
    x->reactor = r;
    return x;
}

static void supersede(struct rendering *x)
{
    struct reactor *r = x->reactor;
    struct rendering **end = &r->oldest;
    while (*end != NULL)
        end = &(*end)->newer;
    *end = x;
    x->is_superseded = true;
    commands_charge(r, (int64_t)x->text.n);
    set_pinned(r, r->pinned_bytes + x->text.max);
    hs_shared_release(&x->shared);
}

static void cut_oldest(struct hs_commands *a, struct reactor *r)
{
    while (r->oldest != NULL && r->pinned_bytes > PINNED_MAX) {
        struct rendering *x = r->oldest;
        uint32_t n = hs_client_cut(*a->conf.net, (uint32_t)(r - a->reactors), &x->shared);
        atomic_fetch_add_explicit(&r->readers_cut, n, memory_order_relaxed);
        take_out(r, x); /* it goes with the last of them */
    }
}

/* One to format anew, which nobody is being sent; NULL if there is no memory. */
static struct rendering *renew(struct hs_commands *a, struct reactor *r, struct rendering **place)
{
    if (*place != NULL && (*place)->shared.refs > 1) {
        supersede(*place);
        *place = NULL;
        cut_oldest(a, r);
    }
    if (*place == NULL)
        *place = create(r);
    if (*place != NULL && (*place)->lender != NULL)
        drop_text(*place);
    if (*place != NULL)
        (*place)->text.n = 0;
    return *place;
}

static const char *put_nodes(const struct listing *l)
{
    struct hs_buffer plain = {0};
    bool ok = commands_nodes_text(&plain, l->view->topo, l->to);
    if (ok)
        hs_resp_verbatim(l->out, plain.p, plain.n);
    hs_buffer_free(&plain);
    return ok ? NULL : HS_RENDER_NO_MEMORY;
}

static const char *put_slots(const struct listing *l)
{
    return commands_slots_reply(l->out, l->view->topo, l->to) ? NULL : HS_RENDER_NO_MEMORY;
}

static const char *put_shards(const struct listing *l)
{
    return commands_shards_reply(l->out, l->view->topo, l->to) ? NULL : HS_RENDER_NO_MEMORY;
}

static bool is_current(const struct rendering *x, uint64_t version)
{
    return x != NULL && x->text.n > 0 && x->version >= version;
}

/* Makes the text that was just written the rendering of that version. */
static void finish(struct rendering *x, uint64_t version)
{
    if (x->text.failed)
        x->text.n = 0;
    x->text.failed = false;
    x->shared.bytes = x->text.p;
    x->shared.len = (uint32_t)x->text.n;
    x->version = version;
    atomic_fetch_add_explicit(&x->reactor->renders, 1, memory_order_relaxed);
}

static void send_cached(struct session *s, size_t limit)
{
    struct rendering *x = *s->rendered;
    if (x == NULL || x->text.n == 0)
        commands_error(s, "ERR out of memory");
    else if (commands_reply_fits(s, x->text.n, limit) && s->reply == REPLY_ON)
        hs_outbuf_share(s->out, &x->shared);
}

static void send_rendered(struct session *s, const struct hs_rendered *text, uint64_t version,
                          size_t limit)
{
    if (!is_current(*s->rendered, version) && renew(s->admin, s->reactor, s->rendered) != NULL) {
        struct rendering *x = *s->rendered;
        drop_text(x);
        x->lender = commands_long_reply(s->admin, s->rendered_form, text, version);
        if (x->lender != NULL)
            x->text = x->lender->text;
        finish(x, version);
    }
    send_cached(s, limit);
}

/* A range of slots costs about as much as a node. */
static bool is_long(const struct hs_topo *t)
{
    size_t items_n = t->nodes_n;
    for (uint32_t slot = 1; slot < HS_SLOTS && items_n <= HS_RENDER_INLINE_MAX; slot++)
        items_n += t->owner[slot] != t->owner[slot - 1];
    return items_n > HS_RENDER_INLINE_MAX;
}

static void reply(struct call *c, enum render what, listing_put *put)
{
    struct listing l = commands_listing_of(c);
    int form = (c->out->proto < 3 ? 0 : 1) + (l.to.tls ? 2 : 0) + (l.to.ipv6 ? 4 : 0);
    struct rendering **place = c->s->rendered = &c->s->reactor->rendered[what][form];
    c->s->rendered_form = what * RENDER_FORMS + (uint32_t)form;
    bool is_cached = is_current(*place, c->view->version);
    if (!is_cached && is_long(c->view->topo)) {
        commands_list_later(c, put, FROM_NODES, send_rendered);
        return;
    }
    if (!is_cached && renew(c->a, c->s->reactor, place) != NULL) {
        struct hs_resp_sink sink = commands_text_sink(&(*place)->text, c->out->proto);
        l.out = &sink;
        if (put(&l) != NULL)
            (*place)->text.failed = true;
        finish(*place, c->view->version);
    }
    send_cached(c->s, commands_reply_limit(&c->view->conf));
}

void commands_cluster_nodes(struct call *c)
{
    reply(c, RENDER_NODES, put_nodes);
}

void commands_cluster_slots(struct call *c)
{
    reply(c, RENDER_SLOTS, put_slots);
}

void commands_cluster_shards(struct call *c)
{
    reply(c, RENDER_SHARDS, put_shards);
}

void commands_rendered_fini(struct reactor *r)
{
    for (int what = 0; what < RENDERS; what++)
        for (int form = 0; form < RENDER_FORMS; form++)
            if (r->rendered[what][form] != NULL)
                hs_shared_release(&r->rendered[what][form]->shared);
    HS_ASSERT(r->oldest == NULL); /* no client is left that holds one */
}
