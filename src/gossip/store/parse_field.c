/* parse_field.c - what every part of the parser needs: a refusal, and a node by its id. */
#include "store_int.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

bool nodesconf_refuse(struct nodesconf *p, const char *fmt, ...)
{
    va_list ap;
    va_start(ap, fmt);
    vsnprintf(p->err->text, sizeof(p->err->text), fmt, ap);
    va_end(ap);
    for (char *c = p->err->text; *c != '\0'; c++)
        if (*c < ' ' || *c > '~')
            *c = '?'; /* it goes to a log and a terminal */
    p->err->line = p->line;
    return false;
}

uint16_t nodesconf_node(struct nodesconf *p, const struct hs_arg *id, const char *what)
{
    if (id->n != HS_ID_LEN || !hs_wire_id_valid((const uint8_t *)id->p)) {
        nodesconf_refuse(p, "%s '%.*s' is not a node id (40 characters of 0-9 and a-z)", what,
                         nodesconf_clip(id->n), id->p);
        return HS_TOPO_NONE;
    }
    struct hs_topo *t = p->t;
    uint32_t at = (uint32_t)(hs_hash(id->p, HS_ID_LEN) >> 32) & p->table_mask;
    for (; p->table[at] != 0; at = (at + 1) & p->table_mask) {
        uint16_t ix = (uint16_t)(p->table[at] - 1);
        if (memcmp(t->nodes[ix].id.hex, id->p, HS_ID_LEN) == 0)
            return ix;
    }
    if (t->nodes_n == t->nodes_max) {
        nodesconf_refuse(p, "more than %u nodes", (unsigned)t->nodes_max);
        return HS_TOPO_NONE;
    }
    struct hs_topo_node *node = &t->nodes[t->nodes_n];
    memcpy(node->id.hex, id->p, HS_ID_LEN);
    node->master = HS_TOPO_NONE;
    node->hostname = node->nodename = node->client_ipv4 = node->client_ipv6 = node->zone = "";
    p->table[at] = (uint16_t)++t->nodes_n;
    return (uint16_t)(t->nodes_n - 1);
}
