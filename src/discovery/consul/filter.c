/* filter.c - which members and instances match the parameters of a query. */
#include "bodies.h"

#include "hearsay/selection.h"
#include "hearsay/tags.h"

#define FACT_PREFIX "hearsay-"

struct filter filter_of(const struct hs_topo *t, const struct query *q)
{
    struct filter f = {.topo = t,
                       .key = q->key,
                       .has_node_meta = hs_fields_get(q->key, "node-meta=", NULL) != NULL};
    struct hs_fields rest = q->key;
    for (const char *tag; (tag = hs_fields_next(&rest, "tag=")) != NULL;)
        hs_tag_keys_add(&f.tag_keys, tag, strlen(tag));
    return f;
}

static void add_fact(struct node_facts *out, const char *tags, const char *key, const char *value)
{
    struct hs_tag tag;
    if (value != NULL && value[0] != '\0' && !hs_tags_find(tags, key, strlen(key), &tag))
        out->v[out->n++] = (struct hs_tag){key, value, strlen(key), strlen(value)};
}

void filter_node_facts(const struct hs_topo *t, uint32_t node, struct node_facts *out)
{
    const struct hs_topo_node *n = &t->nodes[node];
    out->report = hs_self_report_of(n);
    out->n = 0;
    add_fact(out, hs_topo_tags(n), FACT_PREFIX "release", t->is_fleet ? out->report.release : NULL);
    add_fact(out, hs_topo_tags(n), FACT_PREFIX "zone", n->zone);
}

static bool has_meta(const struct hs_topo *t, uint32_t node, const struct hs_tag *wanted)
{
    struct node_facts facts;
    if (hs_tags_have(hs_topo_tags(&t->nodes[node]), wanted))
        return true;
    if (strncmp(wanted->key, FACT_PREFIX, strlen(FACT_PREFIX)) != 0)
        return false;
    filter_node_facts(t, node, &facts);
    for (const struct hs_tag *f = facts.v; f < facts.v + facts.n; f++)
        if (f->key_n == wanted->key_n && memcmp(f->key, wanted->key, f->key_n) == 0)
            return strcmp(f->value, wanted->value) == 0;
    return false;
}

bool filter_takes_node(const struct filter *f, uint32_t node)
{
    struct hs_fields rest = f->key;
    for (const char *pair;
         f->has_node_meta && (pair = hs_fields_next(&rest, "node-meta=")) != NULL;) {
        size_t n = strcspn(pair, ":");
        const char *value = pair + n + (pair[n] == ':');
        if (!has_meta(f->topo, node, &(struct hs_tag){pair, value, n, strlen(value)}))
            return false;
    }
    return true;
}

bool filter_takes(const void *filter, const struct hs_instance *in)
{
    const struct filter *f = filter;
    struct hs_fields rest = f->key;
    if (!hs_instance_may_have_tags(in, &f->tag_keys))
        return false;
    for (const char *tag; f->tag_keys.n > 0 && (tag = hs_fields_next(&rest, "tag=")) != NULL;)
        if (!hs_instance_has_tag(f->topo, in, tag, strlen(tag)))
            return false;
    return filter_takes_node(f, in->node);
}
