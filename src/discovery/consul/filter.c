/* filter.c - which members and instances match the parameters of a query. */
#include "bodies.h"

#include "hearsay/selection.h"
#include "hearsay/tags.h"

struct filter filter_of(const struct hs_topo *t, const struct query *q)
{
    struct filter f = {.topo = t,
                       .key = q->key,
                       .has_node_meta = hs_fields_get(q->key, "node-meta=", NULL) != NULL};
    struct hs_fields rest = q->key;
    for (const char *tag;
         f.tag_keys_n < FILTER_KEYS_MAX && (tag = hs_fields_next(&rest, "tag=")) != NULL;)
        f.tag_keys[f.tag_keys_n++] = hs_tag_key(tag, strlen(tag));
    return f;
}

bool filter_takes_node(const struct filter *f, uint32_t node)
{
    struct hs_fields rest = f->key;
    for (const char *pair;
         f->has_node_meta && (pair = hs_fields_next(&rest, "node-meta=")) != NULL;) {
        size_t n = strcspn(pair, ":");
        const char *value = pair + n + (pair[n] == ':');
        if (!hs_tags_have(hs_topo_tags(&f->topo->nodes[node]),
                          &(struct hs_tag){pair, value, n, strlen(value)}))
            return false;
    }
    return true;
}

bool filter_may_take(const struct filter *f, const struct hs_instance *in)
{
    for (uint32_t i = 0; i < f->tag_keys_n; i++)
        if (!hs_instance_may_have_tag(in, f->tag_keys[i]))
            return false;
    return true;
}

bool filter_takes(const void *filter, const struct hs_instance *in)
{
    const struct filter *f = filter;
    struct hs_fields rest = f->key;
    if (!filter_may_take(f, in))
        return false;
    for (const char *tag; f->tag_keys_n > 0 && (tag = hs_fields_next(&rest, "tag=")) != NULL;)
        if (!hs_instance_has_tag(f->topo, in, tag, strlen(tag)))
            return false;
    return filter_takes_node(f, in->node);
}
