/* service_lists.c - /api/services and /api/prometheus-sd. */
#include "server.h"

#include "hearsay/catalog.h"

#include <string.h>

struct question {
    char name[HS_SERVICE_NAME_SIZE];
    bool is_named, for_prometheus;
    size_t tags_n;
    char tags[HS_INSTANCE_LABELS_MAX]; /* each with its NUL; only tags_n bytes are arguments */
};

_Static_assert(sizeof(struct question) <= HTTP_LISTING_ARGS_MAX, "fits into an order");

/* After an error, Prometheus keeps its targets. An empty list would remove them. */
static const char *put_services(struct hs_buffer *out, const struct http_source *from,
                                const void *args)
{
    const struct question *q = args;
    if (hs_published_is_stale(from->view, hs_clock().mono))
        return "this node's member list is out of date: its owner thread has stalled";
    if (!hs_catalog_can_answer(from->view->topo, q->is_named ? q->name : NULL))
        return HS_CATALOG_NO_LIST;
    hs_dashboard_put_services(out, from->view->topo, q->is_named ? q->name : NULL,
                              (struct hs_fields){q->tags, q->tags + q->tags_n}, q->for_prometheus);
    return NULL;
}

/* Stops with tags_n beyond the buffer if the tags do not fit. */
static enum MHD_Result add_tag(void *question, enum MHD_ValueKind kind, const char *key,
                               const char *value)
{
    struct question *q = question;
    (void)kind;
    if (strcmp(key, "tag") != 0 || value == NULL || value[0] == '\0')
        return MHD_YES;
    size_t at = q->tags_n;
    q->tags_n += strlen(value) + 1;
    if (q->tags_n > sizeof(q->tags))
        return MHD_NO;
    memcpy(q->tags + at, value, q->tags_n - at);
    return MHD_YES;
}

size_t http_count_instances(const struct hs_http *m, const char *name, struct hs_fields tags)
{
    const struct hs_published *view = hs_snapshot_begin(m->conf.snapshot, m->conf.reader);
    struct hs_tag_keys keys = hs_tag_keys_of(tags);
    uint32_t n;
    const struct hs_catalog_service *const *all = hs_catalog_select(view->topo, name, &n);
    size_t instances_n = hs_catalog_work(all, n, &keys, HS_RENDER_INLINE_MAX);
    hs_snapshot_end(m->conf.snapshot, m->conf.reader);
    return instances_n;
}

enum MHD_Result http_answer_services(struct hs_http *m, struct MHD_Connection *c,
                                     bool for_prometheus)
{
    const char *name = MHD_lookup_connection_value(c, MHD_GET_ARGUMENT_KIND, "service");
    struct question q;
    memset(&q, 0, offsetof(struct question, tags));
    q.is_named = name != NULL;
    q.for_prometheus = for_prometheus;
    if (name != NULL && strlen(name) < sizeof(q.name))
        memcpy(q.name, name, strlen(name));
    MHD_get_connection_values(c, MHD_GET_ARGUMENT_KIND, add_tag, &q);
    if (q.tags_n > sizeof(q.tags))
        return http_answer_text(c, MHD_HTTP_BAD_REQUEST,
                                "the values of tag= exceed an instance's limit of 4 KiB", NULL,
                                NULL);
    size_t items_n = http_count_instances(m, name, (struct hs_fields){q.tags, q.tags + q.tags_n});
    return http_answer_listing(m, c, items_n, put_services, &q,
                               offsetof(struct question, tags) + q.tags_n);
}
