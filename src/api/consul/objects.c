/* objects.c - members, instances and checks as Consul's JSON objects.
 *
 * Nothing here depends on time or on the answering member, so equal catalogs give equal replies.
 */
#include "consul_int.h"

#include "hearsay/tags.h"

/* Clients key nodes by name, so a member without a unique name also gets a prefix of its ID. */
const char *object_node_name(const struct source *from, uint32_t node, char buf[NODE_NAME_SIZE])
{
    const struct hs_topo_node *n = &from->topo->nodes[node];
    if (n->nodename[0] != '\0' &&
        (from->namesakes == 0 || !hs_catalog_has_namesake(from->topo, node)))
        return n->nodename;
    snprintf(buf, NODE_NAME_SIZE, "%s%s%.*s", n->nodename, n->nodename[0] != '\0' ? "-" : "",
             HS_CATALOG_ID_LEN, n->id.hex);
    return buf;
}

static json_t *uuid_of(const struct hs_topo_node *n)
{
    const char *p = n->id.hex;
    return json_sprintf("%.8s-%.4s-%.4s-%.4s-%.12s", p, p + 8, p + 12, p + 16, p + 20);
}

/* Returns the container, or frees it and returns NULL after a failed call of Jansson. */
static json_t *unless_failed(json_t *container, int failures)
{
    if (failures == 0)
        return container;
    json_decref(container);
    return NULL;
}

static json_t *node_meta(const struct hs_topo_node *n)
{
    json_t *meta = json_object();
    struct hs_tag tag;
    int failures = 0;
    for (const char *at = hs_topo_tags(n); hs_tags_next(&at, &tag);)
        failures +=
            json_object_setn_new(meta, tag.key, tag.key_n, json_stringn(tag.value, tag.value_n));
    return unless_failed(meta, failures);
}

static json_t *node_with(const struct source *from, uint32_t node, const char *meta_key)
{
    const struct hs_topo_node *n = &from->topo->nodes[node];
    const char *address = hs_catalog_address(from->topo, node);
    char name[NODE_NAME_SIZE];
    return json_pack("{so ss ss ss s{ss ss} so}", "ID", uuid_of(n), "Node",
                     object_node_name(from, node, name), "Address", address, "Datacenter",
                     hs_conf_datacenter(from->conf), "TaggedAddresses", "lan", address, "wan",
                     address, meta_key, node_meta(n));
}

json_t *object_node(const struct source *from, uint32_t node)
{
    return node_with(from, node, "Meta");
}

json_t *object_tags(const struct hs_definition *d)
{
    json_t *tags = json_array();
    struct hs_fields f = d->fields;
    int failures = 0;
    for (const char *tag; (tag = hs_fields_next(&f, "tag=")) != NULL;)
        failures += json_array_append_new(tags, json_string(tag));
    return unless_failed(tags, failures);
}

static json_t *meta_of(const struct hs_definition *d)
{
    json_t *meta = json_object();
    struct hs_fields f = d->fields;
    int failures = 0;
    for (const char *pair; (pair = hs_fields_next(&f, "meta.")) != NULL;) {
        size_t n = strcspn(pair, "=");
        failures += json_object_setn_new(meta, pair, n, json_string(pair + n + 1));
    }
    return unless_failed(meta, failures);
}

static json_t *weights_of(const struct hs_definition *d)
{
    return json_pack("{si si}", "Passing", (int)hs_fields_number(d->fields, "weight-passing=", 1),
                     "Warning", (int)hs_fields_number(d->fields, "weight-warning=", 1));
}

json_t *object_service(const struct hs_definition *d)
{
    return json_pack("{ss ss so ss so si so sb}", "ID", d->id, "Service", d->name, "Tags",
                     object_tags(d), "Address", d->address, "Meta", meta_of(d), "Port", d->port,
                     "Weights", weights_of(d), "EnableTagOverride", false);
}

json_t *object_catalog_entry(const struct source *from, uint32_t node,
                             const struct hs_definition *d)
{
    json_t *entry = node_with(from, node, "NodeMeta");
    json_t *service = json_pack("{ss ss so ss so si so sb}", "ServiceID", d->id, "ServiceName",
                                d->name, "ServiceTags", object_tags(d), "ServiceAddress",
                                d->address, "ServiceMeta", meta_of(d), "ServicePort", d->port,
                                "ServiceWeights", weights_of(d), "ServiceEnableTagOverride", false);
    return unless_failed(entry, json_object_update_new(entry, service));
}

json_t *object_self(const struct source *from)
{
    const struct hs_topo_node *n = &from->topo->nodes[0];
    char buf[NODE_NAME_SIZE];
    const char *name = object_node_name(from, 0, buf);
    return json_pack("{s{ss ss so sb ss} s{ss ss si si s{ss}} so s{}}", "Config", "Datacenter",
                     hs_conf_datacenter(from->conf), "NodeName", name, "NodeID", uuid_of(n),
                     "Server", false, "Version", HS_VERSION, "Member", "Name", name, "Addr",
                     hs_catalog_address(from->topo, 0), "Port", n->cport, "Status", 1, "Tags", "dc",
                     hs_conf_datacenter(from->conf), "Meta", node_meta(n), "DebugConfig");
}

struct check {
    const char *id, *name, *notes, *status, *output;
};

/* `d` is NULL for a check of the member itself. */
static bool add_check(json_t *checks, const char *node, const struct hs_definition *d,
                      struct check c)
{
    return json_array_append_new(
               checks, json_pack("{ss ss ss ss ss ss ss ss so}", "Node", node, "CheckID", c.id,
                                 "Name", c.name, "Status", c.status, "Notes", c.notes, "Output",
                                 c.output, "ServiceID", d != NULL ? d->id : "", "ServiceName",
                                 d != NULL ? d->name : "", "ServiceTags",
                                 d != NULL ? object_tags(d) : json_array())) == 0;
}

bool object_add_node_checks(json_t *checks, const struct source *from, uint32_t node, bool is_alive)
{
    char buf[NODE_NAME_SIZE];
    const char *name = object_node_name(from, node, buf);
    struct check state = {"serfHealth", "Serf Health Status", "", is_alive ? "passing" : "critical",
                          is_alive ? "Agent alive and reachable" : "Agent not live or unreachable"};
    struct check drain = {"_node_maintenance", "Node Maintenance Mode", "The member is drained",
                          "critical", ""};
    return add_check(checks, name, NULL, state) &&
           (!from->topo->nodes[node].is_drained || add_check(checks, name, NULL, drain));
}

static const char *status_of(uint16_t result)
{
    return result == HS_CHECK_PASSED        ? "passing"
           : hs_services_is_warning(result) ? "warning"
                                            : "critical";
}

bool object_add_checks(json_t *checks, const struct source *from, uint32_t node,
                       const struct hs_description *about)
{
    const struct hs_definition *d = &about->definition;
    char buf[NODE_NAME_SIZE], text[HS_INSTANCE_ID_SIZE + 32], error[HS_CHECK_ERROR_SIZE];
    const char *name = object_node_name(from, node, buf);
    const uint16_t *result = about->results;
    snprintf(text, sizeof(text), "Service '%s' check", d->name);
    for (struct hs_fields rest = d->fields, f; hs_fields_shift(&rest, "check=", &f); result++) {
        struct check c = {hs_fields_get(f, "check=", ""), hs_fields_get(f, "check-name=", text),
                          hs_fields_get(f, "check-notes=", ""), status_of(*result),
                          hs_services_error(*result, error)};
        if (!add_check(checks, name, d, c))
            return false;
    }
    snprintf(text, sizeof(text), "_service_maintenance:%s", d->id);
    return d->maintenance == NULL || add_check(checks, name, d,
                                               (struct check){text, "Service Maintenance Mode",
                                                              d->maintenance, "critical", ""});
}
