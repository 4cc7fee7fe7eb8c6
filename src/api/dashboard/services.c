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

static void put_meta(struct hs_buffer *out, struct hs_fields f)
{
    char key[HS_INSTANCE_ID_SIZE];
    for (const char *pair; (pair = hs_fields_next(&f, "meta.")) != NULL;) {
        size_t key_n = strcspn(pair, "=");
        snprintf(key, sizeof(key), "%.*s", (int)key_n, pair);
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
    put_meta(out, d->fields);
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
    if (n->zone != NULL && n->zone[0] != '\0')
        hs_json_string(out, "zone", n->zone);
    hs_json_int(out, "weight", hs_fields_number(about.definition.fields, "weight-passing=", 1));
    hs_json_string(out, "reason", hs_reason_name(hs_selection_reason(s, in)));
}

/* The tags of a member, or else the metadata of an instance. */
struct pairs {
    const char *kind, *tags;
    struct hs_fields meta;
};

static bool next_pair(struct pairs *rest, struct hs_tag *out)
{
    if (rest->tags != NULL)
        return hs_tags_next(&rest->tags, out);
    const char *pair = hs_fields_next(&rest->meta, "meta.");
    if (pair == NULL)
        return false;
    size_t key_n = strcspn(pair, "=");
    *out = (struct hs_tag){pair, pair + key_n + 1, key_n, strlen(pair + key_n + 1)};
    return true;
}

static char label_char(char c)
{
    return isalnum((unsigned char)c) ? c : '_';
}

/* Whether another of the pairs has the same label. That needs punctuation in the key. */
static bool shares_label(struct pairs rest, const struct hs_tag *pair)
{
    size_t plain_n = 0;
    while (plain_n < pair->key_n && isalnum((unsigned char)pair->key[plain_n]))
        plain_n++;
    for (struct hs_tag other; plain_n < pair->key_n && next_pair(&rest, &other);) {
        size_t i = 0;
        while (other.key_n == pair->key_n && i < pair->key_n &&
               label_char(other.key[i]) == label_char(pair->key[i]))
            i++;
        if (i == pair->key_n && other.key != pair->key)
            return true;
    }
    return false;
}

/* An exact label has the key's punctuation in hexadecimal. */
static void put_label(struct hs_buffer *out, const char *kind, const struct hs_tag *pair,
                      bool is_exact)
{
    enum { KEY_SIZE = sizeof(LABEL "exact_meta_") + 3 * (size_t)HS_TAGS_BYTES_MAX };
    char key[KEY_SIZE];
    size_t n = (size_t)snprintf(key, sizeof(key), LABEL "%s%s_", is_exact ? "exact_" : "", kind);
    for (size_t i = 0; i < pair->key_n; i++)
        if (is_exact && !isalnum((unsigned char)pair->key[i]))
            n += (size_t)snprintf(key + n, sizeof(key) - n, "_%02x", pair->key[i]);
        else
            key[n++] = label_char(pair->key[i]);
    key[n] = '\0';
    hs_json_text(out, key, pair->value, pair->value_n);
}

/* A label name has only letters, digits and underscores. If keys give the same name, the last key
 * has that label, and each of them also gets an exact label. */
static void put_labels(struct hs_buffer *out, struct pairs all)
{
    struct pairs rest = all;
    for (struct hs_tag pair; next_pair(&rest, &pair);) {
        bool is_shared = shares_label(all, &pair);
        if (is_shared)
            put_label(out, all.kind, &pair, true);
        if (!is_shared || !shares_label(rest, &pair))
            put_label(out, all.kind, &pair, false);
    }
}

/* As in Prometheus's own discoveries, commas surround each tag, so that one pattern finds it. A
 * comma inside a tag becomes %2C, or its parts would pass for tags. */
static void put_definition_labels(struct hs_buffer *out, const struct hs_definition *d)
{
    char joined[4 * HS_INSTANCE_LABELS_MAX + 2] = ",", *end = joined + 1;
    struct hs_fields tags = d->fields;
    for (const char *tag; (tag = hs_fields_next(&tags, "tag=")) != NULL; *end++ = ',')
        for (; *tag != '\0'; tag++)
            end = *tag == ',' ? stpcpy(end, "%2C") : mempcpy(end, tag, 1);
    if (strcmp(d->id, d->name) != 0)
        hs_json_string(out, LABEL "instance", d->id);
    if (end > joined + 1)
        hs_json_string(out, LABEL "service_tags", joined);
    put_labels(out, (struct pairs){.kind = "meta", .meta = d->fields});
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
    put_labels(out, (struct pairs){.kind = "tag", .tags = hs_topo_tags(n)});
    struct hs_description about;
    hs_catalog_describe(t, in->node, in->index, &about);
    put_definition_labels(out, &about.definition);
    hs_json_close(out, '}');
}

struct filter {
    const struct hs_topo *topo;
    struct hs_fields tags;
    struct hs_tag_keys keys;
};

static bool has_tags(const void *filter, const struct hs_instance *in)
{
    const struct filter *f = filter;
    if (!hs_instance_may_have_tags(in, &f->keys))
        return false;
    for (const char *tag = f->tags.p; tag != f->tags.end; tag += strlen(tag) + 1)
        if (!hs_instance_has_tag(f->topo, in, tag, strlen(tag)))
            return false;
    return true;
}

void hs_dashboard_put_services(struct hs_buffer *out, const struct hs_topo *t, const char *name,
                               struct hs_fields tags, bool for_prometheus)
{
    const struct filter f = {t, tags, hs_tag_keys_of(tags)};
    uint32_t n;
    const struct hs_catalog_service *const *all = hs_catalog_select(t, name, &n);
    hs_json_open(out, NULL, '[');
    for (uint32_t i = 0; i < n; i++) {
        if (!hs_service_may_have_tags(all[i], &f.keys))
            continue;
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
