/* services.c - service instances as JSON: for the dashboard, for programs and for Prometheus. */
#include "dashboard_int.h"

#include "hearsay/catalog.h"
#include "hearsay/tags.h"

#include <ctype.h>
#include <string.h>

#define LABEL "__meta_hearsay_"

static const char *state_of(const struct hs_topo_node *n, const struct hs_service *s)
{
    return hs_catalog_state_name(hs_catalog_state(n, s));
}

static void put_service(struct hs_dashboard_text *out, const struct hs_topo_node *n,
                        const struct hs_service *s)
{
    char buf[HS_CHECK_ERROR_SIZE];
    json_put_text(out, "service", s->name);
    json_put_number(out, "port", s->port);
    json_put_text(out, "state", state_of(n, s));
    json_put_text(out, "error", hs_services_error(s->result, buf));
}

void dashboard_put_node_services(struct hs_dashboard_text *out, const struct hs_topo_node *n)
{
    const char *at = hs_topo_services(n);
    if (at[0] == '\0')
        return;
    json_key(out, "services");
    json_open(out, '[');
    for (struct hs_service s; hs_services_next(&at, &s);) {
        json_open(out, '{');
        put_service(out, n, &s);
        json_close(out, '}');
    }
    json_close(out, ']');
}

static void put_instance(struct hs_dashboard_text *out, const struct hs_topo *t,
                         const struct hs_instance *in)
{
    const struct hs_topo_node *n = &t->nodes[in->node];
    put_service(out, n, &in->service);
    json_put_text(out, "member", n->nodename);
    json_key(out, "id");
    json_id(out, &n->id);
    json_put_text(out, "address", hs_catalog_address(t, in->node));
    json_put_tags(out, n);
}

/* A label name has only letters, digits and underscores. If two keys give the same name, the value
 * of the later key is used. */
static void put_tag_labels(struct hs_dashboard_text *out, const char *tags)
{
    char labels[HS_TAGS_SIZE] = "", key[sizeof(LABEL "tag_") + HS_TAGS_BYTES_MAX];
    struct hs_tag tag;
    while (hs_tags_next(&tags, &tag)) {
        for (size_t i = 0; i < tag.key_n; i++)
            key[i] = (char)(isalnum((unsigned char)tag.key[i]) ? tag.key[i] : '_');
        tag.key = key;
        hs_tags_put(labels, &tag);
    }
    for (const char *at = labels; hs_tags_next(&at, &tag);) {
        snprintf(key, sizeof(key), LABEL "tag_%.*s", (int)tag.key_n, tag.key);
        json_key(out, key);
        json_text(out, tag.value, tag.value_n);
    }
}

/* Prometheus drops __meta labels after relabelling, so a new state starts no new series. */
static void put_target_group(struct hs_dashboard_text *out, const struct hs_topo *t,
                             const struct hs_instance *in)
{
    const struct hs_topo_node *n = &t->nodes[in->node];
    char target[HS_ENDPOINT_TEXT_LEN];
    hs_endpoint_text(hs_catalog_address(t, in->node), in->service.port, target);
    json_key(out, "targets");
    json_open(out, '[');
    if (hs_catalog_address(t, in->node)[0] != '\0')
        json_str(out, target);
    json_close(out, ']');
    json_key(out, "labels");
    json_open(out, '{');
    json_put_text(out, LABEL "service", in->service.name);
    json_put_text(out, LABEL "state", state_of(n, &in->service));
    json_put_text(out, LABEL "member", n->nodename);
    json_key(out, LABEL "id");
    json_id(out, &n->id);
    put_tag_labels(out, hs_topo_tags(n));
    json_close(out, '}');
}

void hs_dashboard_put_services(struct hs_dashboard_text *out, const struct hs_topo *t,
                               const char *name, bool for_prometheus)
{
    struct hs_catalog *catalog = hs_catalog_create(t, name);
    out->failed = out->failed || catalog == NULL;
    json_open(out, '[');
    for (uint32_t i = 0; catalog != NULL && i < catalog->n; i++) {
        json_open(out, '{');
        (for_prometheus ? put_target_group : put_instance)(out, t, &catalog->v[i]);
        json_close(out, '}');
    }
    hs_dashboard_put(out, "]\n", 2);
    hs_free(catalog);
}
