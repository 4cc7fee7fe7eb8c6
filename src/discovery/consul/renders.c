/* renders.c - long lists are written by the renderer (renderer.h).
 *
 * The server's thread thus keeps taking the reports of TTL checks, and holds no snapshot for long.
 * A topic has at most one rendering under way, which all of its requests wait for.
 */
#include "consul_int.h"

enum { PACE = 3 }; /* a change renders a topic again after this multiple of its cost */

/* The arguments of a rendering. */
struct order {
    struct edition edition; /* set by the renderer, like cost_ms */
    int64_t cost_ms;
    enum endpoint endpoint;
    size_t key_n;
    char key[];
};

bool renders_is_long(const struct query *q, const struct hs_topo *t)
{
    size_t items_n = 0;
    uint32_t n = 0;
    const struct hs_catalog_service *const *services = NULL;
    if (q->endpoint <= CATALOG_SERVICE)
        services = hs_catalog_select(t, hs_fields_get(q->key, "name=", ""), &n);
    if (q->endpoint == HEALTH_STATE || q->endpoint == CATALOG_SERVICES)
        services = hs_catalog_select(t, NULL, &n);
    if (q->endpoint == HEALTH_STATE || q->endpoint == CATALOG_NODES || q->endpoint == AGENT_MEMBERS)
        items_n = t->nodes_n;
    for (uint32_t i = 0; i < n; i++)
        items_n += services[i]->instances.n;
    return items_n > HS_RENDER_INLINE_MAX;
}

/* On the renderer's thread. */
static struct hs_rendered render(void *server, void *args, struct hs_quota *quota)
{
    const struct hs_consul *s = server;
    struct order *o = args;
    struct query q = {.endpoint = o->endpoint, .key = {o->key, o->key + o->key_n}};
    int64_t cpu_ns = hs_clock_cpu_ns();
    const struct hs_published *view = hs_published_take(s->snapshot, s->node.render_reader);
    struct hs_rendered text = {.error = view == NULL ? HS_RENDER_NO_MEMORY : HS_CATALOG_NO_LIST};
    if (view != NULL && view->topo->has_list) {
        struct source from = {view->topo, &view->conf, hs_catalog_namesakes(view->topo),
                              s->node.registry};
        struct body body = lists_render(&from, &q, quota);
        text = (struct hs_rendered){.text = body.text,
                                    .n = body.n,
                                    .error = body.text == NULL ? HS_RENDER_NO_MEMORY : NULL};
        o->edition = edition_of(&q, view, from.namesakes, &body);
    }
    hs_published_drop(view);
    o->cost_ms = (hs_clock_cpu_ns() - cpu_ns) / 1000000;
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
    t->render_at_ms = hs_clock().mono.ms + PACE * o->cost_ms;
    if (text->is_at_limit)
        clients_count(s, HS_CONSUL_REPLIES);
    if (text->error != NULL || !topics_install_rendering(&s->topics, t, x, o->edition)) {
        t->failures_n++;
        snprintf(t->error, sizeof(t->error), "%s",
                 text->error != NULL ? text->error : HS_RENDER_NO_MEMORY);
    }
    hs_rendering_drop(x);
}
