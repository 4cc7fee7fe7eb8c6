/* lists.c - the body of each read. A long list is written one element at a time. */
#include "consul_int.h"

#include "hearsay/buffer.h"
#include "hearsay/selection.h"
#include "hearsay/tags.h"

#include <stdlib.h>
#include <strings.h>

struct output {
    const struct source *from;
    struct hs_fields key;
    const char *name;
    struct hs_buffer text;
    bool is_near, has_element, has_failed;
};

static void require(struct output *o, bool has_succeeded)
{
    o->has_failed = o->has_failed || !has_succeeded;
}

/* A callback of Jansson, which takes 0 for success. */
static int append(const char *p, size_t n, void *output)
{
    struct output *o = output;
    hs_buffer_put(&o->text, p, n);
    require(o, !o->text.failed);
    return o->has_failed ? -1 : 0;
}

/* Takes over the value, which is NULL after a failed allocation. */
static void put(struct output *o, json_t *value)
{
    if (o->has_element)
        append(",", 1, o);
    o->has_element = true;
    require(o, value != NULL &&
                   json_dump_callback(value, append, o, JSON_COMPACT | JSON_ENCODE_ANY) == 0);
    json_decref(value);
}

/* ---- filters ---- */

static bool has_node_meta(const struct output *o, uint32_t node)
{
    struct hs_fields f = o->key;
    for (const char *pair; (pair = hs_fields_next(&f, "node-meta=")) != NULL;) {
        size_t n = strcspn(pair, ":");
        const char *value = pair + n + (pair[n] == ':');
        if (!hs_tags_have(hs_topo_tags(&o->from->topo->nodes[node]),
                          &(struct hs_tag){pair, value, n, strlen(value)}))
            return false;
    }
    return true;
}

static bool is_wanted(const void *output, const struct hs_instance *in)
{
    const struct output *o = output;
    struct hs_fields f = o->key;
    for (const char *tag; (tag = hs_fields_next(&f, "tag=")) != NULL;)
        if (!hs_instance_has_tag(o->from->topo, in, tag, strlen(tag)))
            return false;
    return has_node_meta(o, in->node);
}

/* ---- one service ---- */

/* Takes over the array. `status` may be "any". */
static void put_checks(struct output *o, json_t *checks, const char *status)
{
    for (size_t i = 0; i < json_array_size(checks); i++) {
        json_t *check = json_array_get(checks, i);
        if (strcmp(status, "any") == 0 ||
            strcmp(json_string_value(json_object_get(check, "Status")), status) == 0)
            put(o, json_incref(check));
    }
    json_decref(checks);
}

static void put_instance(struct output *o, enum endpoint endpoint, uint32_t node,
                         const struct hs_description *about, enum hs_instance_state state)
{
    if (endpoint == CATALOG_SERVICE) {
        put(o, object_catalog_entry(o->from, node, &about->definition));
        return;
    }
    json_t *checks = json_array();
    if (endpoint == HEALTH_SERVICE)
        require(o, object_add_node_checks(checks, o->from, node, state != HS_INSTANCE_DOWN));
    require(o, object_add_checks(checks, o->from, node, about,
                                 OF_INSTANCE | (endpoint == HEALTH_SERVICE ? OF_MEMBER : 0U)));
    if (endpoint == HEALTH_CHECKS)
        put_checks(o, checks, "any");
    else
        put(o, json_pack("{so so so}", "Node", object_node(o->from, node), "Service",
                         object_listed_service(&about->definition), "Checks", checks));
}

enum place { PLACE_OWN, PLACE_ZONE, PLACE_FAR, PLACE_KEPT, PLACES };

/* With near=_agent, this member comes first, and then its zone. */
static enum place place_of(const struct output *o, uint32_t node)
{
    const struct hs_topo_node *nodes = o->from->topo->nodes;
    if (!o->is_near || strcmp(nodes[node].zone, nodes[0].zone) != 0)
        return PLACE_FAR;
    return node == 0 ? PLACE_OWN : PLACE_ZONE;
}

static void put_instances(struct output *o, enum endpoint endpoint)
{
    const struct hs_topo *t = o->from->topo;
    struct hs_selection s = hs_select(&(struct hs_query){
        .topo = t, .service = hs_catalog_find(t, o->name), .filter = is_wanted, .ctx = o});
    bool only_passing = hs_fields_number(o->key, "passing=", 0) == 1;
    struct hs_description about;
    for (enum place place = o->is_near ? PLACE_OWN : PLACE_FAR; place < PLACES; place++) {
        for (uint32_t i = 0; i < s.n && !o->has_failed; i++) {
            const struct hs_instance *in = &s.v[i];
            enum hs_instance_state state = hs_selection_state(&s, in);
            bool is_kept = in->standing == HS_STANDING_KEPT;
            if ((is_kept ? PLACE_KEPT : place_of(o, in->node)) != place || !is_wanted(o, in) ||
                (only_passing && state != HS_INSTANCE_PASSING) ||
                (state == HS_INSTANCE_DOWN && hs_catalog_is_replaced(t, in->node)))
                continue;
            hs_catalog_describe(t, in->node, in->index, &about);
            put_instance(o, endpoint, in->node, &about, state);
        }
    }
}

/* ---- all services ---- */

/* `sets` maps each name to an object whose keys are the tags. */
static void add_tags(struct output *o, json_t *sets, const struct hs_definition *d)
{
    struct hs_fields f = d->fields;
    if (json_object_get(sets, d->name) == NULL)
        require(o, json_object_set_new(sets, d->name, json_object()) == 0);
    for (const char *tag; (tag = hs_fields_next(&f, "tag=")) != NULL;)
        require(o, json_object_set_new(json_object_get(sets, d->name), tag, json_null()) == 0);
}

static json_t *services_with_tags(struct output *o)
{
    json_t *services = json_object();
    struct hs_description about;
    uint32_t n;
    const struct hs_catalog_service *const *all = hs_catalog_select(o->from->topo, NULL, &n);
    for (uint32_t i = 0; i < n; i++) {
        const struct hs_instances *list = &all[i]->instances;
        for (const struct hs_instance *in = list->v; in < list->v + list->n; in++)
            if (has_node_meta(o, in->node) &&
                hs_catalog_describe(o->from->topo, in->node, in->index, &about))
                add_tags(o, services, &about.definition);
    }
    for (void *it = json_object_iter(services); it != NULL;
         it = json_object_iter_next(services, it)) {
        json_t *set = json_object_iter_value(it), *tags = json_array();
        for (void *tag = json_object_iter(set); tag != NULL; tag = json_object_iter_next(set, tag))
            require(o, json_array_append_new(tags, json_string(json_object_iter_key(tag))) == 0);
        require(o, json_object_iter_set_new(services, it, tags) == 0);
    }
    return services;
}

/* ---- members ---- */

static bool is_listed(const struct hs_topo_node *n)
{
    return !n->has_left && (n->flags & HS_NODE_HANDSHAKE) == 0;
}

/* A member that is held down counts as alive while one of its instances is in rotation. The checks
 * of its other instances then have to fail. */
static json_t *checks_of_node(struct output *o, uint32_t node)
{
    const struct hs_topo *t = o->from->topo;
    json_t *checks = json_array();
    struct hs_description about;
    struct hs_service s;
    bool is_alive = hs_catalog_is_in_service(&t->nodes[node]);
    for (uint32_t i = 0; !is_alive && hs_catalog_instance_at(t, node, i, &s); i++)
        is_alive = hs_catalog_state(t, &t->nodes[node], &s) != HS_INSTANCE_DOWN;
    require(o, object_add_node_checks(checks, o->from, node, is_alive));
    for (uint32_t i = 0; hs_catalog_describe(t, node, i, &about); i++) {
        enum hs_instance_state state = hs_catalog_state(t, &t->nodes[node], &about.service);
        unsigned shown = state == HS_INSTANCE_DOWN && is_alive ? AS_HELD_DOWN : 0U;
        require(o, object_add_checks(checks, o->from, node, &about,
                                     OF_INSTANCE | (i == 0 ? OF_MEMBER : 0U) | shown));
    }
    return checks;
}

static int compare_nodes(const void *left, const void *right)
{
    const struct hs_topo_node *a = *(const struct hs_topo_node *const *)left;
    const struct hs_topo_node *b = *(const struct hs_topo_node *const *)right;
    int order = strcmp(a->nodename, b->nodename);
    return order != 0 ? order : memcmp(&a->id, &b->id, HS_ID_LEN);
}

static void put_nodes(struct output *o, enum endpoint endpoint)
{
    const struct hs_topo *t = o->from->topo;
    const struct hs_topo_node **sorted = hs_alloc_raw(t->nodes_n * sizeof(struct hs_topo_node *));
    size_t n = 0;
    require(o, sorted != NULL);
    if (sorted == NULL)
        return;
    for (uint32_t i = 0; i < t->nodes_n; i++)
        if ((is_listed(&t->nodes[i]) || (endpoint == AGENT_MEMBERS && t->nodes[i].has_left)) &&
            has_node_meta(o, i))
            sorted[n++] = &t->nodes[i];
    qsort(sorted, n, sizeof(struct hs_topo_node *), compare_nodes);
    for (enum place place = PLACE_OWN; place <= PLACE_FAR; place++) {
        for (size_t i = 0; i < n && !o->has_failed; i++) {
            uint32_t node = (uint32_t)(sorted[i] - t->nodes);
            if (place_of(o, node) != place)
                continue;
            if (endpoint == CATALOG_NODES)
                put(o, object_node(o->from, node));
            else if (endpoint == AGENT_MEMBERS)
                put(o, object_member(o->from, node));
            else
                put_checks(o, checks_of_node(o, node), o->name);
        }
    }
    hs_free(sorted);
}

/* HS_NIL if no member has the name in the path. */
static uint32_t find_node(const struct output *o)
{
    char buf[HS_NODE_NAME_SIZE];
    for (uint32_t i = 0; i < o->from->topo->nodes_n; i++)
        if (is_listed(&o->from->topo->nodes[i]) &&
            strcasecmp(object_node_name(o->from, i, buf), o->name) == 0)
            return i;
    return HS_NIL;
}

/* ---- the endpoints ---- */

/* The answering member stands in for the leader. */
static json_t *own_address(const struct output *o)
{
    char text[HS_ENDPOINT_TEXT_LEN];
    hs_endpoint_text(hs_catalog_address(o->from->topo, 0), o->from->topo->nodes[0].cport, text);
    return json_string(text);
}

static json_t *value_of(struct output *o, enum endpoint endpoint)
{
    uint32_t node = endpoint == CATALOG_NODE ? find_node(o) : HS_NIL;
    switch (endpoint) {
    case CATALOG_SERVICES:
        return services_with_tags(o);
    case CATALOG_NODE:
        return node == HS_NIL ? json_null()
                              : json_pack("{so so}", "Node", object_node(o->from, node), "Services",
                                          object_services(o->from, node, object_listed_service));
    case AGENT_SELF:
        return object_self(o->from);
    case STATUS_LEADER:
        return own_address(o);
    case STATUS_PEERS:
        return json_pack("[o]", own_address(o));
    default:
        HS_ASSERT(endpoint == CATALOG_DATACENTERS);
        return json_pack("[s]", hs_conf_datacenter(o->from->conf));
    }
}

static void put_list(struct output *o, enum endpoint endpoint)
{
    uint32_t node = endpoint == HEALTH_NODE ? find_node(o) : HS_NIL;
    append("[", 1, o);
    if (endpoint <= CATALOG_SERVICE)
        put_instances(o, endpoint);
    else if (endpoint != HEALTH_NODE && hs_fields_number(o->key, "wan=", 0) == 0)
        put_nodes(o, endpoint);
    else if (node != HS_NIL)
        put_checks(o, checks_of_node(o, node), "any");
    append("]", 1, o);
}

static void put_local(struct output *o, const struct query *q, struct body *body)
{
    json_t *value = local_value(o->from, q, &body->status);
    body->is_json = !json_is_string(value);
    if (body->is_json) {
        put(o, value);
        return;
    }
    append(json_string_value(value), json_string_length(value), o);
    json_decref(value);
}

struct body lists_render(const struct source *from, const struct query *q, struct hs_quota *quota)
{
    struct output o = {.from = from,
                       .text.quota = quota,
                       .key = q->key,
                       .name = hs_fields_get(q->key, "name=", ""),
                       .is_near = hs_fields_number(q->key, "near=", 0) == 1};
    struct body body = {.status = MHD_HTTP_OK, .is_json = true};
    if (q->endpoint <= HEALTH_NODE || q->endpoint == CATALOG_NODES || q->endpoint == AGENT_MEMBERS)
        put_list(&o, q->endpoint);
    else if (q->endpoint >= AGENT_SERVICES && q->endpoint <= AGENT_HEALTH_NAME)
        put_local(&o, q, &body);
    else
        put(&o, value_of(&o, q->endpoint));
    if (o.has_failed)
        hs_buffer_free(&o.text);
    body.text = o.text.p;
    body.n = o.text.n;
    return body;
}
