/* node_names.c - the one name of a member in the Consul API and in DNS.
 *
 * Clients key nodes by name, and append ".node.hearsay" to reach them. A member whose name is not
 * unique, or is no DNS name, therefore gets a long name: its name, a hyphen and a prefix of its ID.
 * The long name resolves even while the member needs none, so a client's copy stays valid.
 */
#include "hearsay/catalog.h"

#include <stdio.h>
#include <string.h>
#include <strings.h>

enum {
    LABEL_MAX = 63,
    DNS_NAME_MAX = 253 - (sizeof(".node.hearsay") - 1),
    SUFFIX_LEN = 1 + HS_CATALOG_ID_LEN,
};

static bool is_dns_name(const char *name)
{
    for (const char *label = name;; label++) {
        size_t n = strcspn(label, ".");
        if (n == 0 || n > LABEL_MAX)
            return false;
        label += n;
        if (*label == '\0')
            return label - name <= DNS_NAME_MAX;
    }
}

/* If the whole name does not fit, the characters of its first label that do fit stand for it. */
static size_t put_long_name(const struct hs_topo_node *n, char buf[HS_NODE_NAME_SIZE])
{
    const char *name = n->nodename;
    snprintf(buf, HS_NODE_NAME_SIZE, "%s-%.*s", name, HS_CATALOG_ID_LEN, n->id.hex);
    if (name[0] != '\0' && is_dns_name(buf))
        return strlen(buf);
    size_t stem_n = 0,
           stem_max = (size_t)hs_min((int64_t)strcspn(name, "."), LABEL_MAX - SUFFIX_LEN);
    for (size_t len; (len = hs_utf8_len(name + stem_n, stem_max - stem_n)) > 0;)
        stem_n += len;
    return (size_t)snprintf(buf, HS_NODE_NAME_SIZE, "%.*s%s%.*s", (int)stem_n, name,
                            stem_n > 0 ? "-" : "", HS_CATALOG_ID_LEN, n->id.hex);
}

const char *hs_catalog_node_name(const struct hs_topo *t, uint32_t node, bool has_namesakes,
                                 char buf[HS_NODE_NAME_SIZE])
{
    const struct hs_topo_node *n = &t->nodes[node];
    if (is_dns_name(n->nodename) && !(has_namesakes && hs_catalog_has_namesake(t, node)))
        return n->nodename;
    put_long_name(n, buf);
    return buf;
}

const struct hs_instance *hs_catalog_resolve(const struct hs_topo *t, const char *name,
                                             size_t name_n, uint32_t *n, bool *exists)
{
    char buf[HS_NODE_NAME_SIZE];
    const struct hs_instance *v = hs_catalog_members(t, name, name_n, n, exists);
    if (*n > 0 || name_n < SUFFIX_LEN || name[name_n - SUFFIX_LEN] != '-')
        return v;
    uint32_t ids_n;
    const struct hs_instance *ids = hs_catalog_members(t, name + name_n - HS_CATALOG_ID_LEN,
                                                       HS_CATALOG_ID_LEN, &ids_n, &(bool){false});
    for (uint32_t i = 0; i < ids_n; i++) {
        size_t long_n = put_long_name(&t->nodes[ids[i].node], buf);
        if (long_n < name_n || strncasecmp(buf + long_n - name_n, name, name_n) != 0)
            continue;
        *exists = *exists || long_n == name_n || buf[long_n - name_n - 1] == '.';
        if (long_n == name_n) {
            *n = 1;
            return &ids[i];
        }
    }
    return v;
}
