/* renders.c - long lists are written by the renderer (renderer.h).
 *
 * The server's thread thus keeps taking the reports of TTL checks, and holds no snapshot for long.
 * A topic has at most one rendering under way, which all of its requests wait for.
 */
#include "consul_int.h"

/* The arguments of a rendering. */
struct order {
    struct edition edition; /* set by the renderer */
    enum endpoint endpoint;
    size_t key_n;
    char key[];
};

bool renders_has_list(const struct query *q, const struct hs_topo *t)
{
    return hs_catalog_can_answer(
        t, q->endpoint <= CATALOG_SERVICE ? hs_fields_get(q->key, "name=", "") : NULL);
}

static struct tag_memo *memo_of(struct hs_consul *s, const struct order *o)
{
    uint64_t query = hs_catalog_hash(0, o->key, o->key_n);
    struct tag_memo *memo = &s->tag_memos[query % TAG_MEMOS];
    if (memo->query != query)
        tag_memo_free(memo);
    memo->query = query;
    return memo;
}

/* A copy holds the snapshot for about as long as reading the tags of three instances per member. */
static bool needs_copy(const struct query *q, const struct hs_topo *t, const struct tag_memo *memo)
{
    struct filter f = filter_of(t, q);
    size_t work_max = 3 * (size_t)t->nodes_n;
    return t->has_list && (memo == NULL || tag_lists_work(memo, &f, work_max) > work_max);
}

/* On the renderer's thread. */
static struct hs_rendered render(void *server, void *args, struct hs_quota *quota)
{
    struct hs_consul *s = server;
    struct order *o = args;
    struct query q = {.endpoint = o->endpoint, .key = {o->key, o->key + o->key_n}};
    struct tag_memo *memo = q.endpoint == CATALOG_SERVICES ? memo_of(s, o) : NULL;
    uint32_t reader = s->reader + 1;
    const struct hs_published *view = hs_published_keep(hs_published_begin(s->snapshot, reader));
    hs_snapshot_end(s->snapshot, reader);
    if (needs_copy(&q, view->topo, memo))
        view = hs_published_detach(view);
    struct hs_rendered text = {.error = view == NULL ? HS_RENDER_NO_MEMORY : HS_CATALOG_NO_LIST};
    if (view != NULL && renders_has_list(&q, view->topo)) {
        struct source from = {view->topo, &view->conf, hs_catalog_namesakes(view->topo),
                              s->node.registry, memo};
        struct body body = lists_render(&from, &q, quota);
        text = (struct hs_rendered){.text = body.text,
                                    .n = body.n,
                                    .error = body.text == NULL ? HS_RENDER_NO_MEMORY : NULL};
        o->edition = edition_of(&q, view, from.namesakes, &body);
    }
    hs_published_drop(view);
    return text;
}

static void wake(void *server)
{
    struct hs_consul *s = server;
    atomic_store(&s->has_renderings, true);
    hs_wake_force(&s->wake);
}

bool renders_init(struct hs_consul *s)
{
    s->renderer = hs_renderer_create(
        &(struct hs_renderer_conf){.name = "render-consul", .wake = wake, .ctx = s});
    return s->renderer != NULL;
}

void renders_fini(struct hs_consul *s)
{
    hs_renderer_destroy(s->renderer);
    for (size_t i = 0; i < TAG_MEMOS; i++)
        tag_memo_free(&s->tag_memos[i]);
}

bool renders_start(struct hs_consul *s, struct topic *t)
{
    size_t key_n = (size_t)(t->query.key.end - t->query.key.p);
    struct order *o = t->next_text == NULL ? hs_alloc(sizeof(*o) + key_n) : NULL;
    if (o == NULL)
        return t->next_text != NULL;
    o->endpoint = t->query.endpoint;
    o->key_n = key_n;
    memcpy(o->key, t->key, key_n);
    topics_retire(&s->topics, t); /* its memory may be needed for the new text */
    t->next_text = hs_rendering_start(s->renderer, render, o, sizeof(*o) + key_n);
    hs_free(o);
    return t->next_text != NULL;
}

void renders_collect(struct hs_consul *s, struct topic *t)
{
    struct hs_rendering *x = t->next_text;
    const struct hs_rendered *text = x != NULL ? hs_rendering_result(x) : NULL;
    if (text == NULL)
        return;
    const struct order *o = hs_rendering_args(x);
    t->next_text = NULL;
    if (text->is_at_limit)
        clients_count(s, HS_CONSUL_REPLIES);
    if (text->error != NULL || !topics_install_rendering(&s->topics, t, x, o->edition)) {
        t->failures_n++;
        snprintf(t->error, sizeof(t->error), "%s",
                 text->error != NULL ? text->error : HS_RENDER_NO_MEMORY);
    }
    hs_rendering_drop(x);
}
