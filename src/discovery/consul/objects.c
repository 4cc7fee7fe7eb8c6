/* objects.c - members and instances as Consul's JSON objects.
 *
 * Nothing here depends on time or on the answering member, so equal catalogs give equal replies.
 * Members share no counter, so a ModifyIndex is a hash of its object.
 */
#include "bodies.h"

#include "hearsay/tags.h"

#include <arpa/inet.h>
#include <stdlib.h>

/* What clients take for Consul's version. Nomad places a job with a service only from 1.8.0 on. A
 * higher level would invite requests for features that are refused. */
#define API_LEVEL "1.8.0"
#define REVISION "hearsay-" HS_VERSION

enum { SERF_ALIVE = 1, SERF_LEFT = 3, SERF_FAILED = 4 };

void object_put_key(struct hs_buffer *out, const char *key, size_t n)
{
    hs_json_plain_text(out, key, n);
    hs_buffer_puts(out, ":");
}

uint64_t object_add_to_hash(uint64_t hash, const char *text)
{
    return hs_wire_mix(hash, hs_hash(text, strlen(text)));
}

/* Never 0, which clients take for a missing index. Fits every client's integer type. */
void object_put_index(struct hs_buffer *out, uint64_t hash)
{
    hs_json_uint(out, "ModifyIndex", 1 + hash % INT32_MAX);
}

/* ---- members ---- */

const char *object_node_name(const struct source *from, uint32_t node, char buf[HS_NODE_NAME_SIZE])
{
    return hs_catalog_node_name(from->topo, node, from->namesakes != 0, buf);
}

static void put_uuid(struct hs_buffer *out, const char *key, const struct hs_topo_node *n)
{
    char uuid[] = "xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx";
    const char *digit = n->id.hex;
    for (size_t i = 0; i < sizeof(uuid) - 1; i++)
        if (uuid[i] != '-')
            uuid[i] = *digit++;
    object_put_text(out, key, uuid);
}

static void put_meta_pair(struct hs_buffer *out, const struct hs_tag *tag)
{
    object_put_key(out, tag->key, tag->key_n);
    hs_json_plain_text(out, tag->value, tag->value_n);
}

/* Returns `hash`, mixed with the metadata. */
static uint64_t put_node_meta(struct hs_buffer *out, const char *key, const struct hs_topo *t,
                              uint32_t node, uint64_t hash)
{
    const char *tags = hs_topo_tags(&t->nodes[node]);
    struct node_facts facts;
    struct hs_tag tag;
    hash = object_add_to_hash(hash, tags);
    filter_node_facts(t, node, &facts);
    hs_json_open(out, key, '{');
    while (hs_tags_next(&tags, &tag))
        put_meta_pair(out, &tag);
    for (uint32_t i = 0; i < facts.n; i++) {
        put_meta_pair(out, &facts.v[i]);
        hash = object_add_to_hash(hash, facts.v[i].value);
    }
    hs_json_close(out, '}');
    return hash;
}

/* `hash` covers whatever else the caller adds to the object. */
static void put_node_keys(struct hs_buffer *out, const struct source *from, uint32_t node,
                          const char *meta_key, uint64_t hash)
{
    const struct hs_topo_node *n = &from->topo->nodes[node];
    char buf[HS_NODE_NAME_SIZE];
    const char *address = hs_catalog_address(from->topo, node);
    const char *name = object_node_name(from, node, buf);
    bool is_ipv6 = strchr(address, ':') != NULL;
    put_uuid(out, "ID", n);
    object_put_text(out, "Node", name);
    object_put_text(out, "Address", address);
    object_put_text(out, "Datacenter", hs_conf_datacenter(from->conf));
    hs_json_open(out, "TaggedAddresses", '{');
    object_put_text(out, "lan", address);
    object_put_text(out, is_ipv6 ? "lan_ipv6" : "lan_ipv4", address);
    object_put_text(out, "wan", address);
    object_put_text(out, is_ipv6 ? "wan_ipv6" : "wan_ipv4", address);
    hs_json_close(out, '}');
    hash = object_add_to_hash(hs_wire_mix(hash, hs_hash(&n->id, HS_ID_LEN)), name);
    object_put_index(
        out, put_node_meta(out, meta_key, from->topo, node, object_add_to_hash(hash, address)));
}

void object_put_node(struct hs_buffer *out, const char *key, const struct source *from,
                     uint32_t node)
{
    hs_json_open(out, key, '{');
    put_node_keys(out, from, node, "Meta", 0);
    hs_json_close(out, '}');
}

/* ---- instances ---- */

/* Most fields differ from the prefix in their first byte. */
static bool starts_with(const char *field, const char *prefix)
{
    return field[0] == prefix[0] && strncmp(field, prefix, strlen(prefix)) == 0;
}

/* Leaves out the checks, and the maintenance that clients see as checks. */
uint64_t object_hash_of(const struct hs_definition *d)
{
    uint64_t hash = 0;
    size_t n;
    for (const char *field = d->fields.p; field < d->fields.end && !starts_with(field, "check=");
         field += n + 1) {
        n = strlen(field);
        if (!starts_with(field, "maintenance=") && !starts_with(field, HS_DRAIN_FIELD))
            hash = hs_wire_mix(hash, hs_hash(field, n));
    }
    return hash;
}

void object_put_tags(struct hs_buffer *out, const char *key, struct hs_fields f)
{
    hs_json_open(out, key, '[');
    for (const char *tag; (tag = hs_fields_next(&f, "tag=")) != NULL;)
        object_put_text(out, NULL, tag);
    hs_json_close(out, ']');
}

static void put_meta(struct hs_buffer *out, const char *key, struct hs_fields f)
{
    hs_json_open(out, key, '{');
    for (const char *pair; (pair = hs_fields_next(&f, "meta.")) != NULL;) {
        size_t n = strcspn(pair, "=");
        object_put_key(out, pair, n);
        object_put_text(out, NULL, pair + n + 1);
    }
    hs_json_close(out, '}');
}

static void put_tagged_address(struct hs_buffer *out, const char *name, size_t name_n,
                               const char *address, int port)
{
    object_put_key(out, name, name_n);
    hs_json_open(out, NULL, '{');
    object_put_text(out, "Address", address);
    hs_json_int(out, "Port", port);
    hs_json_close(out, '}');
}

/* As in Consul, an instance's own IP address is the default for the two names of its family, and an
 * instance without tagged addresses lacks the key. */
static void put_tagged_addresses(struct hs_buffer *out, const char *key,
                                 const struct hs_definition *d)
{
    static const char *const defaults[][2] = {{"tagged.lan_ipv4=", "tagged.wan_ipv4="},
                                              {"tagged.lan_ipv6=", "tagged.wan_ipv6="}};
    struct hs_fields f = d->fields;
    bool is_ipv6 = strchr(d->address, ':') != NULL;
    bool is_ip = is_ipv6 || (d->address[0] != '\0' &&
                             inet_pton(AF_INET, d->address, &(struct in_addr){0}) == 1);
    if (!is_ip && hs_fields_get(f, "tagged.", NULL) == NULL)
        return;
    hs_json_open(out, key, '{');
    for (size_t i = 0; is_ip && i < 2; i++)
        if (hs_fields_get(f, defaults[is_ipv6][i], NULL) == NULL)
            put_tagged_address(out, defaults[is_ipv6][i] + strlen("tagged."), strlen("lan_ipv4"),
                               d->address, d->port);
    for (const char *pair; (pair = hs_fields_next(&f, "tagged.")) != NULL;) {
        size_t n = strcspn(pair, "=");
        char *address;
        int port = (int)strtol(pair + n + 1, &address, 10);
        put_tagged_address(out, pair, n, address + 1, port);
    }
    hs_json_close(out, '}');
}

struct service_keys {
    const char *id, *name, *tags, *address, *meta, *port, *weights, *override, *tagged;
};

static void put_service_keys(struct hs_buffer *out, const struct service_keys *keys,
                             const struct hs_definition *d)
{
    object_put_text(out, keys->id, d->id);
    object_put_text(out, keys->name, d->name);
    object_put_tags(out, keys->tags, d->fields);
    object_put_text(out, keys->address, d->address);
    put_meta(out, keys->meta, d->fields);
    hs_json_uint(out, keys->port, d->port);
    hs_json_open(out, keys->weights, '{');
    hs_json_int(out, "Passing", hs_fields_number(d->fields, "weight-passing=", 1));
    hs_json_int(out, "Warning", hs_fields_number(d->fields, "weight-warning=", 1));
    hs_json_close(out, '}');
    hs_json_bool(out, keys->override, hs_fields_get(d->fields, "tag-override=", NULL) != NULL);
    put_tagged_addresses(out, keys->tagged, d);
}

void object_put_service(struct hs_buffer *out, const char *key, const struct hs_definition *d,
                        enum object_view view)
{
    static const struct service_keys keys = {
        "ID",      "Service",           "Tags",           "Address", "Meta", "Port",
        "Weights", "EnableTagOverride", "TaggedAddresses"};
    hs_json_open(out, key, '{');
    put_service_keys(out, &keys, d);
    if (view == OF_CATALOG)
        object_put_index(out, object_hash_of(d));
    hs_json_close(out, '}');
}

void object_put_services(struct hs_buffer *out, const char *key, const struct source *from,
                         uint32_t node, enum object_view view)
{
    struct hs_description about;
    hs_json_open(out, key, '{');
    for (uint32_t i = 0; hs_catalog_describe(from->topo, node, i, &about); i++) {
        object_put_key(out, about.definition.id, strlen(about.definition.id));
        object_put_service(out, NULL, &about.definition, view);
    }
    hs_json_close(out, '}');
}

void object_put_catalog_entry(struct hs_buffer *out, const struct source *from, uint32_t node,
                              const struct hs_definition *d)
{
    static const struct service_keys keys = {"ServiceID",
                                             "ServiceName",
                                             "ServiceTags",
                                             "ServiceAddress",
                                             "ServiceMeta",
                                             "ServicePort",
                                             "ServiceWeights",
                                             "ServiceEnableTagOverride",
                                             "ServiceTaggedAddresses"};
    hs_json_open(out, NULL, '{');
    put_node_keys(out, from, node, "NodeMeta", object_hash_of(d));
    put_service_keys(out, &keys, d);
    hs_json_close(out, '}');
}

/* ---- agents ---- */

/* The consul command shows the tags `role`, `build` and `vsn` as Type, Build and Protocol. Typed
 * clients require the versions of Serf's protocols, which are those of Consul 1.7.3. */
void object_put_member(struct hs_buffer *out, const char *key, const struct source *from,
                       uint32_t node)
{
    const struct hs_topo_node *n = &from->topo->nodes[node];
    char name[HS_NODE_NAME_SIZE];
    bool is_alive = node == 0 || hs_catalog_is_in_service(n);
    hs_json_open(out, key, '{');
    object_put_text(out, "Name", object_node_name(from, node, name));
    object_put_text(out, "Addr", hs_catalog_address(from->topo, node));
    hs_json_uint(out, "Port", n->cport);
    hs_json_int(out, "Status", n->has_left ? SERF_LEFT : is_alive ? SERF_ALIVE : SERF_FAILED);
    hs_json_open(out, "Tags", '{');
    object_put_text(out, "dc", hs_conf_datacenter(from->conf));
    put_uuid(out, "id", n);
    object_put_text(out, "role", "node");
    object_put_text(out, "segment", "");
    object_put_text(out, "build", API_LEVEL ":hearsay");
    object_put_text(out, "vsn", "2");
    hs_json_close(out, '}');
    hs_json_int(out, "ProtocolMin", 1);
    hs_json_int(out, "ProtocolMax", 5);
    hs_json_int(out, "ProtocolCur", 2);
    hs_json_int(out, "DelegateMin", 2);
    hs_json_int(out, "DelegateMax", 5);
    hs_json_int(out, "DelegateCur", 4);
    hs_json_close(out, '}');
}

/* Nomad warns of each setting that it does not find. Consul writes -1 for a closed port. */
static void put_settings(struct hs_buffer *out, const char *key, const struct hs_conf *conf)
{
    char ip[HS_IP_LEN], url[sizeof("udp://") + HS_ENDPOINT_TEXT_LEN] = "udp://";
    bool is_optional;
    hs_json_open(out, key, '{');
    hs_json_bool(out, "ConnectEnabled", false);
    hs_json_int(out, "GRPCPort", -1);
    hs_json_int(out, "GRPCTLSPort", -1);
    hs_json_int(out, "DNSPort", conf->dns_port != 0 ? conf->dns_port : -1);
    hs_json_open(out, "DNSAddrs", '[');
    for (const char *at = conf->dns_bind;
         conf->dns_port != 0 && hs_conf_next_address(&at, ip, &is_optional);) {
        hs_endpoint_text(ip, conf->dns_port, url + strlen("udp://"));
        object_put_text(out, NULL, url);
    }
    hs_json_close(out, ']');
    hs_json_close(out, '}');
}

void object_put_self(struct hs_buffer *out, const struct source *from)
{
    const struct hs_topo_node *n = &from->topo->nodes[0];
    char name[HS_NODE_NAME_SIZE];
    hs_json_open(out, NULL, '{');
    hs_json_open(out, "Config", '{');
    object_put_text(out, "Datacenter", hs_conf_datacenter(from->conf));
    object_put_text(out, "NodeName", object_node_name(from, 0, name));
    put_uuid(out, "NodeID", n);
    hs_json_bool(out, "Server", false);
    object_put_text(out, "Version", API_LEVEL);
    object_put_text(out, "Revision", REVISION);
    hs_json_close(out, '}');
    object_put_member(out, "Member", from, 0);
    put_node_meta(out, "Meta", from->topo, 0, 0);
    put_settings(out, "DebugConfig", from->conf);
    hs_json_open(out, "Hearsay", '{');
    object_put_text(out, "Version", HS_VERSION);
    hs_json_close(out, '}');
    hs_json_open(out, "Stats", '{');
    hs_json_open(out, "build", '{');
    object_put_text(out, "version", API_LEVEL);
    hs_json_close(out, '}');
    hs_json_close(out, '}');
    hs_json_close(out, '}');
}
