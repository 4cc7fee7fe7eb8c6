/* objects.c - members, instances and checks as Consul's JSON objects.
 *
 * Nothing here depends on time or on the answering member, so equal catalogs give equal replies.
 * Members share no counter, so a ModifyIndex is a hash of its object.
 */
#include "consul_int.h"

#include "hearsay/tags.h"

#include <stdlib.h>

/* What clients take for Consul's version. Nomad places a job with a service only from 1.8.0 on. A
 * higher level would invite requests for features that are refused. */
#define API_LEVEL "1.8.0"
#define REVISION "hearsay-" HS_VERSION

enum { SERF_ALIVE = 1, SERF_LEFT = 3, SERF_FAILED = 4 };

static uint64_t add_text(uint64_t hash, const char *text)
{
    return hs_wire_mix(hash, hs_hash(text, strlen(text)));
}

/* Never 0, which clients take for a missing index. Fits every client's integer type. */
static int modify_index(uint64_t hash)
{
    return 1 + (int)(hash % INT32_MAX);
}

const char *object_node_name(const struct source *from, uint32_t node, char buf[HS_NODE_NAME_SIZE])
{
    return hs_catalog_node_name(from->topo, node, from->namesakes != 0, buf);
}

static json_t *uuid_of(const struct hs_topo_node *n)
{
    const char *p = n->id.hex;
    return json_sprintf("%.8s-%.4s-%.4s-%.4s-%.12s", p, p + 8, p + 12, p + 16, p + 20);
}

json_t *object_unless_failed(json_t *container, int failures)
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
    return object_unless_failed(meta, failures);
}

/* `hash` covers whatever else the caller adds to the object. */
static json_t *node_with(const struct source *from, uint32_t node, const char *meta_key,
                         uint64_t hash)
{
    const struct hs_topo_node *n = &from->topo->nodes[node];
    char buf[HS_NODE_NAME_SIZE];
    const char *address = hs_catalog_address(from->topo, node);
    const char *name = object_node_name(from, node, buf);
    hash = hs_wire_mix(hash, hs_hash(&n->id, HS_ID_LEN));
    hash = add_text(add_text(add_text(hash, name), address), hs_topo_tags(n));
    return json_pack("{so ss ss ss s{ss ss} so si}", "ID", uuid_of(n), "Node", name, "Address",
                     address, "Datacenter", hs_conf_datacenter(from->conf), "TaggedAddresses",
                     "lan", address, "wan", address, meta_key, node_meta(n), "ModifyIndex",
                     modify_index(hash));
}

json_t *object_node(const struct source *from, uint32_t node)
{
    return node_with(from, node, "Meta", 0);
}

/* Leaves out the checks, and the maintenance that clients see as checks. */
static uint64_t hash_of(const struct hs_definition *d)
{
    uint64_t hash = 0;
    struct hs_fields f = d->fields;
    for (const char *field; (field = hs_fields_next(&f, "")) != NULL &&
                            strncmp(field, "check=", strlen("check=")) != 0;)
        if (strncmp(field, "maintenance=", strlen("maintenance=")) != 0 &&
            strncmp(field, HS_DRAIN_FIELD, strlen(HS_DRAIN_FIELD)) != 0)
            hash = add_text(hash, field);
    return hash;
}

json_t *object_tags(const struct hs_definition *d)
{
    json_t *tags = json_array();
    struct hs_fields f = d->fields;
    int failures = 0;
    for (const char *tag; (tag = hs_fields_next(&f, "tag=")) != NULL;)
        failures += json_array_append_new(tags, json_string(tag));
    return object_unless_failed(tags, failures);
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
    return object_unless_failed(meta, failures);
}

static json_t *weights_of(const struct hs_definition *d)
{
    return json_pack("{si si}", "Passing", (int)hs_fields_number(d->fields, "weight-passing=", 1),
                     "Warning", (int)hs_fields_number(d->fields, "weight-warning=", 1));
}

static bool overrides_tags(const struct hs_definition *d)
{
    return hs_fields_get(d->fields, "tag-override=", NULL) != NULL;
}

/* Takes over the object. As in Consul, an instance without tagged addresses lacks the key. */
static json_t *with_tagged_addresses(json_t *object, const char *key, const struct hs_definition *d)
{
    struct hs_fields f = d->fields;
    if (hs_fields_get(f, "tagged.", NULL) == NULL)
        return object;
    json_t *all = json_object();
    int failures = 0;
    for (const char *pair; (pair = hs_fields_next(&f, "tagged.")) != NULL;) {
        size_t n = strcspn(pair, "=");
        char *address;
        int port = (int)strtol(pair + n + 1, &address, 10);
        failures += json_object_setn_new(
            all, pair, n, json_pack("{ss si}", "Address", address + 1, "Port", port));
    }
    return object_unless_failed(object, failures + json_object_set_new(object, key, all));
}

json_t *object_service(const struct hs_definition *d)
{
    json_t *service =
        json_pack("{ss ss so ss so si so sb}", "ID", d->id, "Service", d->name, "Tags",
                  object_tags(d), "Address", d->address, "Meta", meta_of(d), "Port", d->port,
                  "Weights", weights_of(d), "EnableTagOverride", overrides_tags(d));
    return with_tagged_addresses(service, "TaggedAddresses", d);
}

json_t *object_listed_service(const struct hs_definition *d)
{
    json_t *service = object_service(d), *index = json_integer(modify_index(hash_of(d)));
    return object_unless_failed(service, json_object_set_new(service, "ModifyIndex", index));
}

json_t *object_services(const struct source *from, uint32_t node,
                        json_t *(*object)(const struct hs_definition *))
{
    json_t *services = json_object();
    struct hs_description about;
    int failures = 0;
    for (uint32_t i = 0; hs_catalog_describe(from->topo, node, i, &about); i++)
        failures += json_object_set_new(services, about.definition.id, object(&about.definition));
    return object_unless_failed(services, failures);
}

json_t *object_catalog_entry(const struct source *from, uint32_t node,
                             const struct hs_definition *d)
{
    json_t *entry = node_with(from, node, "NodeMeta", hash_of(d));
    json_t *service = json_pack(
        "{ss ss so ss so si so sb}", "ServiceID", d->id, "ServiceName", d->name, "ServiceTags",
        object_tags(d), "ServiceAddress", d->address, "ServiceMeta", meta_of(d), "ServicePort",
        d->port, "ServiceWeights", weights_of(d), "ServiceEnableTagOverride", overrides_tags(d));
    service = with_tagged_addresses(service, "ServiceTaggedAddresses", d);
    return object_unless_failed(entry, json_object_update_new(entry, service));
}

/* The consul command shows the tags `role`, `build` and `vsn` as Type, Build and Protocol. Typed
 * clients require the versions of Serf's protocols, which are those of Consul 1.7.3. */
json_t *object_member(const struct source *from, uint32_t node)
{
    const struct hs_topo_node *n = &from->topo->nodes[node];
    char name[HS_NODE_NAME_SIZE];
    bool is_alive = node == 0 || hs_catalog_is_in_service(n);
    int status = n->has_left ? SERF_LEFT : is_alive ? SERF_ALIVE : SERF_FAILED;
    return json_pack(
        "{ss ss si si s{ss so ss ss ss ss} si si si si si si}", "Name",
        object_node_name(from, node, name), "Addr", hs_catalog_address(from->topo, node), "Port",
        n->cport, "Status", status, "Tags", "dc", hs_conf_datacenter(from->conf), "id", uuid_of(n),
        "role", "node", "segment", "", "build", API_LEVEL ":hearsay", "vsn", "2", "ProtocolMin", 1,
        "ProtocolMax", 5, "ProtocolCur", 2, "DelegateMin", 2, "DelegateMax", 5, "DelegateCur", 4);
}

/* Nomad warns of each setting that it does not find. Consul writes -1 for a closed port. */
static json_t *settings_of(const struct hs_conf *conf)
{
    json_t *addresses = json_array();
    char ip[HS_IP_LEN], text[HS_ENDPOINT_TEXT_LEN];
    bool is_optional;
    int failures = 0;
    for (const char *at = conf->dns_bind;
         conf->dns_port != 0 && hs_conf_next_address(&at, ip, &is_optional);) {
        hs_endpoint_text(ip, conf->dns_port, text);
        failures += json_array_append_new(addresses, json_sprintf("udp://%s", text));
    }
    return json_pack("{sb si si si so}", "ConnectEnabled", false, "GRPCPort", -1, "GRPCTLSPort", -1,
                     "DNSPort", conf->dns_port != 0 ? conf->dns_port : -1, "DNSAddrs",
                     object_unless_failed(addresses, failures));
}

json_t *object_self(const struct source *from)
{
    const struct hs_topo_node *n = &from->topo->nodes[0];
    char name[HS_NODE_NAME_SIZE];
    return json_pack("{s{ss ss so sb ss ss} so so so s{ss} s{s{ss}}}", "Config", "Datacenter",
                     hs_conf_datacenter(from->conf), "NodeName", object_node_name(from, 0, name),
                     "NodeID", uuid_of(n), "Server", false, "Version", API_LEVEL, "Revision",
                     REVISION, "Member", object_member(from, 0), "Meta", node_meta(n),
                     "DebugConfig", settings_of(from->conf), "Hearsay", "Version", HS_VERSION,
                     "Stats", "build", "version", API_LEVEL);
}

struct check {
    const char *id, *name, *notes, *status, *output;
};

/* `d` is NULL for a check of the member itself. */
static bool add_check(json_t *checks, const char *node, const struct hs_definition *d,
                      struct check c)
{
    const char *texts[] = {c.id, c.name, c.notes, c.status, c.output};
    uint64_t hash = d != NULL ? hash_of(d) : 0;
    for (size_t i = 0; i < sizeof(texts) / sizeof(texts[0]); i++)
        hash = add_text(hash, texts[i]);
    return json_array_append_new(
               checks, json_pack("{ss ss ss ss ss ss ss ss so si}", "Node", node, "CheckID", c.id,
                                 "Name", c.name, "Status", c.status, "Notes", c.notes, "Output",
                                 c.output, "ServiceID", d != NULL ? d->id : "", "ServiceName",
                                 d != NULL ? d->name : "", "ServiceTags",
                                 d != NULL ? object_tags(d) : json_array(), "ModifyIndex",
                                 modify_index(hash))) == 0;
}

/* Only its instances announce a member's reason, so a member without any knows more than others. */
bool object_add_drain(json_t *checks, const struct source *from, uint32_t node)
{
    char name[HS_NODE_NAME_SIZE], own[HS_DRAIN_REASON_SIZE];
    struct hs_description about;
    const char *reason = "";
    if (!from->topo->nodes[node].is_drained)
        return true;
    if (node == 0 && from->registry != NULL)
        reason = hs_registry_drain_reason(from->registry, own);
    else if (hs_catalog_describe(from->topo, node, 0, &about))
        reason = hs_fields_get(about.definition.fields, HS_DRAIN_FIELD, "");
    return add_check(checks, object_node_name(from, node, name), NULL,
                     (struct check){"_node_maintenance", "Node Maintenance Mode",
                                    reason[0] != '\0' ? reason : "The member is drained",
                                    "critical", ""});
}

bool object_add_node_checks(json_t *checks, const struct source *from, uint32_t node, bool is_alive)
{
    char name[HS_NODE_NAME_SIZE];
    struct check state = {"serfHealth", "Serf Health Status", "", is_alive ? "passing" : "critical",
                          is_alive ? "Agent alive and reachable" : "Agent not live or unreachable"};
    return add_check(checks, object_node_name(from, node, name), NULL, state) &&
           object_add_drain(checks, from, node);
}

/* The last probe of a damped check has succeeded. Only the selection holds its instance back. */
static const char *status_of(uint16_t result)
{
    return result == HS_CHECK_PASSED || hs_services_is_damped(result) ? "passing"
           : hs_services_is_warning(result)                           ? "warning"
                                                                      : "critical";
}

/* `d` is NULL for a check of the member itself. */
static bool add_defined_check(json_t *checks, const char *node, const struct hs_definition *d,
                              struct hs_fields f, uint16_t result)
{
    char title[HS_SERVICE_NAME_SIZE + 32], error[HS_CHECK_ERROR_SIZE];
    const char *id = hs_fields_get(f, "member-check=", hs_fields_get(f, "check=", ""));
    if (d != NULL)
        snprintf(title, sizeof(title), "Service '%s' check", d->name);
    return add_check(checks, node, d,
                     (struct check){id, hs_fields_get(f, "check-name=", d != NULL ? title : id),
                                    hs_fields_get(f, "check-notes=", ""), status_of(result),
                                    hs_services_error(result, error)});
}

bool object_add_checks(json_t *checks, const struct source *from, uint32_t node,
                       const struct hs_description *about, unsigned owners)
{
    const struct hs_definition *d = &about->definition;
    char buf[HS_NODE_NAME_SIZE], id[HS_INSTANCE_ID_SIZE + 32];
    const char *name = object_node_name(from, node, buf);
    const uint16_t *result = about->results;
    for (struct hs_fields rest = d->fields, f; hs_fields_shift(&rest, "check=", &f); result++) {
        unsigned owner = hs_fields_get(f, "member-check=", NULL) != NULL ? OF_MEMBER : OF_INSTANCE;
        bool is_held = (owners & AS_HELD_DOWN) != 0 && owner == OF_INSTANCE &&
                       (*result == HS_CHECK_PASSED || hs_services_is_damped(*result));
        uint16_t shown = is_held ? HS_CHECK_UNREACHABLE : *result;
        if ((owners & owner) != 0 &&
            !add_defined_check(checks, name, owner == OF_INSTANCE ? d : NULL, f, shown))
            return false;
    }
    snprintf(id, sizeof(id), "_service_maintenance:%s", d->id);
    const char *reason = hs_fields_get(d->fields, "maintenance=", NULL);
    return reason == NULL ||
           add_check(checks, name, d,
                     (struct check){id, "Service Maintenance Mode", reason, "critical", ""});
}

bool object_add_own_member_checks(json_t *checks, const struct source *from,
                                  const struct hs_listing *l)
{
    char buf[HS_NODE_NAME_SIZE];
    const char *name = object_node_name(from, 0, buf);
    const uint16_t *result = l->results;
    for (struct hs_fields rest = l->definitions->v[0].fields, f;
         hs_fields_shift(&rest, "check=", &f); result++)
        if (!add_defined_check(checks, name, NULL, f, *result))
            return false;
    return true;
}
