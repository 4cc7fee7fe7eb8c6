/* lists.c - selects and orders the members, instances and checks of each read. */
#include "bodies.h"

#include "hearsay/renderer.h"
#include "hearsay/selection.h"

#include <microhttpd.h>
#include <stdlib.h>
#include <strings.h>

struct output {
    const struct source *from;
    struct hs_fields key;
    struct filter filter;
    const char *name;
    enum check_status status; /* of the wanted checks */
    struct hs_buffer text;
    bool is_near;
};

/* ---- one service ---- */

static void put_instance(struct output *o, enum endpoint endpoint, uint32_t node,
                         const struct hs_description *about, enum hs_instance_state state)
{
    struct check_list checks = {.out = &o->text, .from = o->from, .node = node};
    if (endpoint == CATALOG_SERVICE) {
        object_put_catalog_entry(&o->text, o->from, node, &about->definition);
    } else if (endpoint == HEALTH_CHECKS) {
        check_list_add(&checks, about, OF_INSTANCE);
    } else {
        hs_json_open(&o->text, NULL, '{');
        object_put_node(&o->text, "Node", o->from, node);
        object_put_service(&o->text, "Service", &about->definition, OF_CATALOG);
        hs_json_open(&o->text, "Checks", '[');
        check_list_add_node(&checks, state != HS_INSTANCE_DOWN);
        check_list_add(&checks, about, OF_INSTANCE | OF_MEMBER);
        hs_json_close(&o->text, ']');
        hs_json_close(&o->text, '}');
    }
}

enum place { PLACE_OWN, PLACE_ZONE, PLACE_FAR, PLACE_KEPT };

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
    struct hs_selection s = hs_select(&(struct hs_query){.topo = t,
                                                         .service = hs_catalog_find(t, o->name),
                                                         .filter = filter_takes,
                                                         .ctx = &o->filter});
    bool only_passing = hs_fields_number(o->key, "passing=", 0) == 1;
    struct hs_description about;
    enum place last = s.n > 0 && s.query.service->kept_n > 0 ? PLACE_KEPT : PLACE_FAR;
    for (enum place place = o->is_near ? PLACE_OWN : PLACE_FAR; place <= last; place++) {
        for (uint32_t i = 0; i < s.n && !o->text.failed; i++) {
            const struct hs_instance *in = &s.v[i];
            if (o->filter.tag_keys.n == 0 && place == PLACE_FAR)
                hs_catalog_read_ahead(t, s.v, s.n, i);
            if (!filter_takes(&o->filter, in) ||
                (in->standing == HS_STANDING_KEPT ? PLACE_KEPT : place_of(o, in->node)) != place)
                continue;
            enum hs_instance_state state = hs_selection_state(&s, in);
            /* As in Consul, a client that asks for passing instances gets no warning. */
            bool passes = state == HS_INSTANCE_PASSING && in->standing != HS_STANDING_WARNING;
            if ((only_passing && !passes) ||
                (state == HS_INSTANCE_DOWN && hs_catalog_is_replaced(t, in->node)))
                continue;
            hs_catalog_describe(t, in->node, in->index, &about);
            put_instance(o, endpoint, in->node, &about, state);
        }
    }
}

/* ---- members ---- */

static bool is_listed(const struct hs_topo_node *n)
{
    return !n->has_left && (n->flags & HS_NODE_HANDSHAKE) == 0;
}

/* An upper bound for the member's checks with a status that does not pass. */
static uint32_t alerts_of(const struct hs_topo *t, uint32_t node, enum check_status status)
{
    const struct hs_alerts *a = &t->catalog->alerts[node];
    return status == CHECK_WARNING ? a->warning_n : a->critical_n;
}

/* A member that is held down counts as alive while one of its instances is in rotation. The checks
 * of its other instances then have to fail. */
static void put_checks_of_node(struct output *o, uint32_t node)
{
    const struct hs_topo *t = o->from->topo;
    struct check_list checks = {
        .out = &o->text, .from = o->from, .node = node, .wanted = o->status};
    struct hs_description about;
    struct hs_service s;
    bool is_alive = hs_catalog_is_in_service(&t->nodes[node]);
    for (uint32_t i = 0; !is_alive && hs_catalog_instance_at(t, node, i, &s); i++)
        is_alive = hs_catalog_state(t, &t->nodes[node], &s) != HS_INSTANCE_DOWN;
    bool shows_node =
        o->status == CHECK_ANY || o->status == (is_alive ? CHECK_PASSING : CHECK_CRITICAL);
    /* An instance without a check shows only in this digest. */
    for (uint32_t i = 0; shows_node && hs_catalog_describe(t, node, i, &about); i++)
        checks.instances += object_hash_of(&about.definition);
    check_list_add_node(&checks, is_alive);
    if (!hs_catalog_instance_at(t, node, 0, &s))
        check_list_add_own(&checks);
    for (uint32_t i = 0; hs_catalog_describe(t, node, i, &about); i++) {
        enum hs_instance_state state = hs_catalog_state(t, &t->nodes[node], &about.service);
        unsigned shown = state == HS_INSTANCE_DOWN && is_alive ? AS_HELD_DOWN : 0U;
        check_list_add(&checks, &about, OF_INSTANCE | (i == 0 ? OF_MEMBER : 0U) | shown);
    }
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
    o->text.failed = o->text.failed || sorted == NULL;
    if (sorted == NULL)
        return;
    for (uint32_t i = 0; i < t->nodes_n; i++)
        if ((o->status < CHECK_WARNING || i == 0 || alerts_of(t, i, o->status) > 0) &&
            (is_listed(&t->nodes[i]) || (endpoint == AGENT_MEMBERS && t->nodes[i].has_left)) &&
            filter_takes_node(&o->filter, i))
            sorted[n++] = &t->nodes[i];
    qsort(sorted, n, sizeof(struct hs_topo_node *), compare_nodes);
    for (enum place place = PLACE_OWN; place <= PLACE_FAR; place++) {
        for (size_t i = 0; i < n && !o->text.failed; i++) {
            uint32_t node = (uint32_t)(sorted[i] - t->nodes);
            if (place_of(o, node) != place)
                continue;
            if (endpoint == CATALOG_NODES)
                object_put_node(&o->text, NULL, o->from, node);
            else if (endpoint == AGENT_MEMBERS)
                object_put_member(&o->text, NULL, o->from, node);
            else
                put_checks_of_node(o, node);
        }
    }
    hs_free(sorted);
}

/* HS_NIL if no member has the name in the path. */
static uint32_t find_node(const struct output *o)
{
    const struct hs_topo *t = o->from->topo;
    char buf[HS_NODE_NAME_SIZE];
    uint32_t n;
    const struct hs_instance *v =
        hs_catalog_resolve(t, o->name, strlen(o->name), &n, &(bool){false});
    for (uint32_t i = 0; i < n; i++)
        if (is_listed(&t->nodes[v[i].node]) &&
            strcasecmp(object_node_name(o->from, v[i].node, buf), o->name) == 0)
            return v[i].node;
    return HS_NIL;
}

/* ---- the endpoints ---- */

/* The answering member stands in for the leader. */
static void put_own_address(struct output *o)
{
    char text[HS_ENDPOINT_TEXT_LEN];
    hs_endpoint_text(hs_catalog_address(o->from->topo, 0), o->from->topo->nodes[0].cport, text);
    object_put_text(&o->text, NULL, text);
}

static void put_node_with_services(struct output *o)
{
    uint32_t node = find_node(o);
    if (node == HS_NIL) {
        hs_json_string(&o->text, NULL, NULL);
        return;
    }
    hs_json_open(&o->text, NULL, '{');
    object_put_node(&o->text, "Node", o->from, node);
    object_put_services(&o->text, "Services", o->from, node, OF_CATALOG);
    hs_json_close(&o->text, '}');
}

static void put_list(struct output *o, enum endpoint endpoint)
{
    uint32_t node = endpoint == HEALTH_NODE ? find_node(o) : HS_NIL;
    hs_json_open(&o->text, NULL, '[');
    if (endpoint <= CATALOG_SERVICE)
        put_instances(o, endpoint);
    else if (endpoint == STATUS_PEERS)
        put_own_address(o);
    else if (endpoint == CATALOG_DATACENTERS)
        object_put_text(&o->text, NULL, hs_conf_datacenter(o->from->conf));
    else if (endpoint != HEALTH_NODE && hs_fields_number(o->key, "wan=", 0) == 0)
        put_nodes(o, endpoint);
    else if (node != HS_NIL)
        put_checks_of_node(o, node);
    hs_json_close(&o->text, ']');
}

struct body lists_render(const struct source *from, const struct query *q, struct hs_quota *quota)
{
    struct output o = {.from = from,
                       .text.quota = quota,
                       .key = q->key,
                       .filter = filter_of(from->topo, q),
                       .name = hs_fields_get(q->key, "name=", ""),
                       .status = check_status_of(q),
                       .is_near = hs_fields_number(q->key, "near=", 0) == 1};
    struct body body = {.status = MHD_HTTP_OK, .is_json = true};
    if (from->registry != NULL)
        body.own_checks = hs_registry_member_version(from->registry);
    if (q->endpoint >= AGENT_SERVICES && q->endpoint <= AGENT_HEALTH_NAME)
        local_put(&o.text, from, q, &body);
    else if (q->endpoint == CATALOG_SERVICES)
        tag_lists_put(&o.text, from, &o.filter);
    else if (q->endpoint == CATALOG_NODE)
        put_node_with_services(&o);
    else if (q->endpoint == AGENT_SELF)
        object_put_self(&o.text, from);
    else if (q->endpoint == STATUS_LEADER)
        put_own_address(&o);
    else
        put_list(&o, q->endpoint);
    if (o.text.failed)
        hs_buffer_free(&o.text);
    body.text = o.text.p;
    body.n = o.text.n;
    return body;
}

bool lists_is_long(const struct query *q, const struct hs_topo *t)
{
    struct filter f = filter_of(t, q);
    enum check_status status = check_status_of(q);
    size_t items_n = 0;
    if (q->endpoint <= CATALOG_SERVICE) {
        const struct hs_catalog_service *s = hs_catalog_find(t, hs_fields_get(q->key, "name=", ""));
        if (s == NULL || s->instances.n <= HS_RENDER_INLINE_MAX)
            return false;
        for (uint32_t i = 0; i < s->instances.n && items_n <= HS_RENDER_INLINE_MAX; i++)
            items_n += hs_instance_may_have_tags(&s->instances.v[i], &f.tag_keys);
    } else if (status >= CHECK_WARNING) {
        for (uint32_t i = 0; i < t->nodes_n; i++)
            items_n += alerts_of(t, i, status);
    } else {
        if (q->endpoint == HEALTH_STATE || q->endpoint == CATALOG_SERVICES)
            items_n = tag_lists_work(NULL, &f, HS_RENDER_INLINE_MAX);
        if (q->endpoint == HEALTH_STATE || q->endpoint == CATALOG_NODES ||
            q->endpoint == AGENT_MEMBERS)
            for (uint32_t i = 0; i < t->nodes_n && items_n <= HS_RENDER_INLINE_MAX; i++)
                items_n += filter_takes_node(&f, i);
    }
    return items_n > HS_RENDER_INLINE_MAX;
}
