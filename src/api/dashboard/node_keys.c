/* node_keys.c - a node's ID, address and tags as JSON. */
#include "dashboard_int.h"

#include "hearsay/tags.h"

void dashboard_put_id(struct hs_buffer *out, const char *key, const struct hs_node_id *id)
{
    if (id != NULL)
        hs_json_text(out, key, id->hex, HS_ID_LEN);
    else
        hs_json_string(out, key, NULL);
}

void dashboard_put_address(struct hs_buffer *out, const struct hs_topo_node *n)
{
    char address[HS_IP_LEN + 16];
    snprintf(address, sizeof(address), "%s:%u@%u", n->ip, n->port != 0 ? n->port : n->tls_port,
             n->cport);
    hs_json_string(out, "address", address);
}

void dashboard_put_tags(struct hs_buffer *out, const struct hs_topo_node *n)
{
    struct hs_tag tag;
    char key[HS_TAGS_BYTES_MAX + 1];
    hs_json_open(out, "tags", '{');
    for (const char *at = hs_topo_tags(n); hs_tags_next(&at, &tag);) {
        snprintf(key, sizeof(key), "%.*s", (int)tag.key_n, tag.key);
        hs_json_text(out, key, tag.value, tag.value_n);
    }
    hs_json_close(out, '}');
}
