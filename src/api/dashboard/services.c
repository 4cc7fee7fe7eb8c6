/* services.c - service instances as JSON: for the dashboard, for programs and for Prometheus. */
#include "dashboard_int.h"

#include "hearsay/selection.h"
#include "hearsay/tags.h"

#include <ctype.h>
#include <string.h>

#define LABEL "__meta_hearsay_"

static void put_service(struct hs_buffer *out, const char *name, uint16_t port,
                        enum hs_instance_state state, uint16_t result)
{
    char buf[HS_CHECK_ERROR_SIZE];
    hs_json_string(out, "service", name);
    hs_json_int(out, "port", port);
    hs_json_string(out, "state", hs_catalog_state_name(state));
    hs_json_string(out, "error", hs_services_error(result, buf));
}

/* Writes each pair of metadata as a key with the prefix. */
static void put_meta(struct hs_buffer *out, struct hs_fields f, const char *prefix)
{
    char key[HS_INSTANCE_ID_SIZE];
    for (const char *pair; (pair = hs_fields_next(&f, "meta.")) != NULL;) {
        size_t key_n = strcspn(pair, "=");
        snprintf(key, sizeof(key), "%s%.*s", prefix, (int)key_n, pair);
        for (char *p = key; prefix[0] != '\0' && (p = strchr(p, '-')) != NULL;)
            *p = '_'; /* a label has no hyphens */
        hs_json_string(out, key, pair + key_n + 1);
    }
}

static void put_definition(struct hs_buffer *out, const struct hs_definition *d)
{
    struct hs_fields tags = d->fields;
    hs_json_string(out, "instance", d->id);
    hs_json_open(out, "service_tags", '[');
    for (const char *tag; (tag = hs_fields_next(&tags, "tag=")) != NULL;)
        hs_json_string(out, NULL, tag);
    hs_json_close(out, ']');
    hs_json_open(out, "meta", '{');
    put_meta(out, d->fields, "");
    hs_json_close(out, '}');
}

/* A plain instance has no further keys here, which keeps the view of a large fleet small. */
void dashboard_put_node_services(struct hs_buffer *out, const struct hs_topo *t,
                                 const struct hs_topo_node *n)
{
    uint32_t node = (uint32_t)(n - t->nodes);
    const struct hs_listing *l = hs_topo_listing(t, node);
    struct hs_service s;
    if (hs_topo_services(n)[0] == '\0')
        return;
    hs_json_open(out, "services", '[');
    for (uint32_t i = 0; hs_catalog_instance_at(t, node, i, &s); i++) {
        hs_json_open(out, NULL, '{');
        put_service(out, s.name, s.port, hs_catalog_state(t, n, &s), s.result);
        if (l != NULL) {
            put_definition(out, &l->definitions->v[i]);
            hs_json_string(out, "address", l->definitions->v[i].address);
        }
        hs_json_close(out, '}');
    }
    hs_json_close(out, ']');
}

static void put_instance(struct hs_buffer *out, const struct hs_topo *t,
                         const struct hs_selection *s, const struct hs_instance *in)
{
    const struct hs_topo_node *n = &t->nodes[in->node];
    put_service(out, s->query.service->name, in->port, hs_selection_state(s, in), in->result);
    hs_json_string(out, "member", n->nodename);
    dashboard_put_id(out, "id", &n->id);
    hs_json_string(out, "address", hs_instance_address(t, in));
    dashboard_put_tags(out, n);
    struct hs_description about;
    hs_catalog_describe(t, in->node, in->index, &about);
    put_definition(out, &about.definition);
    hs_json_string(out, "reason", hs_reason_name(hs_selection_reason(s, in)));
}

static char label_char(char c)
{
    return isalnum((unsigned char)c) ? c : '_';
}

static bool shares_label(const char *tags, const struct hs_tag *tag)
{
    for (struct hs_tag other; hs_tags_next(&tags, &other);) {
        size_t i = 0;
        while (other.key_n == tag->key_n && i < tag->key_n &&
               label_char(other.key[i]) == label_char(tag->key[i]))
            i++;
        if (i == tag->key_n && other.key != tag->key)
            return true;
    }
    return false;
}

/* Keys that share a label also get a label each, with their punctuation in hexadecimal. */
static void put_exact_labels(struct hs_buffer *out, const char *tags)
{
    enum { KEY_SIZE = sizeof(LABEL "exact_tag_") + 3 * (size_t)HS_TAGS_BYTES_MAX };
    char key[KEY_SIZE];
    struct hs_tag tag;
    for (const char *at = tags; hs_tags_next(&at, &tag);) {
        if (!shares_label(tags, &tag))
            continue;
        size_t n = (size_t)snprintf(key, sizeof(key), LABEL "exact_tag_");
        for (size_t i = 0; i < tag.key_n; i++)
            n += (size_t)snprintf(key + n, sizeof(key) - n,
                                  isalnum((unsigned char)tag.key[i]) ? "%c" : "_%02x", tag.key[i]);
        hs_json_text(out, key, tag.value, tag.value_n);
    }
}

/* A label name has only letters, digits and underscores. If two keys give the same name, the value
 * of the later key is used. */
static void put_tag_labels(struct hs_buffer *out, const char *tags)
{
    char labels[HS_TAGS_SIZE] = "", key[sizeof(LABEL "tag_") + HS_TAGS_BYTES_MAX];
    struct hs_tag tag;
    for (const char *at = tags; hs_tags_next(&at, &tag);) {
        for (size_t i = 0; i < tag.key_n; i++)
            key[i] = label_char(tag.key[i]);
        tag.key = key;
        hs_tags_put(labels, &tag);
    }
    if (hs_tags_count(labels) < hs_tags_count(tags))
        put_exact_labels(out, tags);
    for (const char *at = labels; hs_tags_next(&at, &tag);) {
        snprintf(key, sizeof(key), LABEL "tag_%.*s", (int)tag.key_n, tag.key);
        hs_json_text(out, key, tag.value, tag.value_n);
    }
}

/* As in Prometheus's own discoveries, commas surround each tag, so that one pattern finds it. */
static void put_definition_labels(struct hs_buffer *out, const struct hs_definition *d)
{
    char joined[2 * HS_INSTANCE_LABELS_MAX + 2] = ",";
    size_t n = 1;
    struct hs_fields tags = d->fields;
    for (const char *tag; (tag = hs_fields_next(&tags, "tag=")) != NULL;)
        n += (size_t)snprintf(joined + n, sizeof(joined) - n, "%s,", tag);
    if (strcmp(d->id, d->name) != 0)
        hs_json_string(out, LABEL "instance", d->id);
    if (n > 1)
        hs_json_string(out, LABEL "service_tags", joined);
    put_meta(out, d->fields, LABEL "meta_");
}

/* Prometheus drops __meta labels after relabelling, so a new state starts no new series. */
static void put_target_group(struct hs_buffer *out, const struct hs_topo *t,
                             const struct hs_selection *s, const struct hs_instance *in)
{
    const struct hs_topo_node *n = &t->nodes[in->node];
    char target[HS_ENDPOINT_TEXT_LEN];
    hs_endpoint_text(hs_instance_address(t, in), in->port, target);
    hs_json_open(out, "targets", '[');
    if (hs_instance_address(t, in)[0] != '\0')
        hs_json_string(out, NULL, target);
    hs_json_close(out, ']');
    hs_json_open(out, "labels", '{');
    hs_json_string(out, LABEL "service", s->query.service->name);
    hs_json_string(out, LABEL "state", hs_catalog_state_name(hs_selection_state(s, in)));
    hs_json_string(out, LABEL "member", n->nodename);
    dashboard_put_id(out, LABEL "id", &n->id);
    put_tag_labels(out, hs_topo_tags(n));
    struct hs_description about;
    hs_catalog_describe(t, in->node, in->index, &about);
    put_definition_labels(out, &about.definition);
    hs_json_close(out, '}');
}

struct filter {
    const struct hs_topo *topo;
    struct hs_fields tags;
};

static bool has_tags(const void *filter, const struct hs_instance *in)
{
    const struct filter *f = filter;
    for (const char *tag = f->tags.p; tag != f->tags.end; tag += strlen(tag) + 1)
        if (!hs_instance_has_tag(f->topo, in, tag, strlen(tag)))
            return false;
    return true;
}

void hs_dashboard_put_services(struct hs_buffer *out, const struct hs_topo *t, const char *name,
                               struct hs_fields tags, bool for_prometheus)
{
    const struct filter f = {t, tags};
    uint32_t n;
    const struct hs_catalog_service *const *all = hs_catalog_select(t, name, &n);
    hs_json_open(out, NULL, '[');
    for (uint32_t i = 0; i < n; i++) {
        struct hs_selection s =
            hs_select(&(struct hs_query){.topo = t,
                                         .service = all[i],
                                         .filter = tags.p != tags.end ? has_tags : NULL,
                                         .ctx = &f});
        for (uint32_t k = 0; k < s.n && !out->failed; k++) {
            if (!has_tags(&f, &s.v[k]))
                continue;
            hs_json_open(out, NULL, '{');
            (for_prometheus ? put_target_group : put_instance)(out, t, &s, &s.v[k]);
            hs_json_close(out, '}');
        }
    }
    hs_buffer_put(out, "]\n", 2);
}
