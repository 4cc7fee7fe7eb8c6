/* text.c - a view as the text of the state file, and zones from a reply to CLUSTER SHARDS. */
#include "view.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

enum {
    LINE_LEN = 2 * HS_ID_LEN + HS_IP_LEN + 80, /* without slots */
    RANGE_LEN = 12,
    ZONE_LEN = 256,
};

/* Chains each node's slot ranges: first[node] is its lowest range, next[slot] the one after. */
struct ranges {
    uint16_t first[HS_TOPO_NONE], next[HS_SLOTS];
};

static uint32_t chain_ranges(const struct hs_topo *t, struct ranges *r)
{
    uint32_t n = 0;
    memset(r->first, 0xff, t->nodes_n * sizeof(r->first[0]));
    for (uint32_t slot = HS_SLOTS; slot-- > 0;) {
        uint16_t owner = t->owner[slot];
        if (owner == HS_TOPO_NONE || (slot > 0 && t->owner[slot - 1] == owner))
            continue;
        r->next[slot] = r->first[owner];
        r->first[owner] = (uint16_t)slot;
        n++;
    }
    return n;
}

static size_t write_node(const struct hs_topo *t, uint32_t ix, const struct ranges *r, char *out,
                         size_t max)
{
    const struct hs_topo_node *n = &t->nodes[ix];
    bool has_master = n->master != HS_TOPO_NONE;
    size_t len = (size_t)snprintf(
        out, max, "%.*s %s:%u@%u %s %.*s 0 0 %" PRIu64 " disconnected", HS_ID_LEN, n->id.hex, n->ip,
        (unsigned)n->port, (unsigned)n->cport, (n->flags & HS_NODE_SLAVE) != 0 ? "slave" : "master",
        HS_ID_LEN, has_master ? t->nodes[n->master].id.hex : "-", n->config_epoch);
    for (uint32_t first = r->first[ix]; first != HS_TOPO_NONE; first = r->next[first]) {
        uint32_t last = first;
        while (last + 1 < HS_SLOTS && t->owner[last + 1] == ix)
            last++;
        len += (size_t)snprintf(out + len, max - len, " %" PRIu32 "-%" PRIu32, first, last);
    }
    out[len++] = '\n';
    return len;
}

char *view_text(const struct view *v, const char *header, size_t *n)
{
    const struct hs_topo *t = v->topo;
    struct ranges *r = hs_reserve(sizeof(*r));
    if (r == NULL)
        return NULL;
    size_t max =
        strlen(header) + (size_t)t->nodes_n * LINE_LEN + (size_t)chain_ranges(t, r) * RANGE_LEN + 1;
    char *text = hs_alloc(max);
    if (text != NULL) {
        *n = (size_t)snprintf(text, max, "%s", header);
        for (uint32_t i = 0; i < t->nodes_n; i++)
            *n += write_node(t, i, r, text + *n, max - *n);
        HS_ASSERT(*n < max);
    }
    hs_free(r);
    return text;
}

/* The value of a key in a flat array of keys and values. */
static bool field(struct hs_reply pairs, const char *key, struct hs_reply *value)
{
    struct hs_reply name;
    while (hs_reply_shift(&pairs, &name) && hs_reply_shift(&pairs, value))
        if (hs_reply_equals(&name, key))
            return true;
    return false;
}

static void add_zone(struct view *v, struct hs_reply node)
{
    struct hs_reply id_text, zone_text;
    struct hs_node_id id;
    char zone[ZONE_LEN];
    if (!field(node, "id", &id_text) || id_text.n != HS_ID_LEN ||
        !field(node, "availability-zone", &zone_text) || zone_text.n >= sizeof(zone))
        return;
    memcpy(id.hex, id_text.text, HS_ID_LEN);
    memcpy(zone, zone_text.text, zone_text.n);
    zone[zone_text.n] = '\0';
    if (!hs_wire_nodename_valid(zone) || v->topo->nodes_n == v->topo->nodes_max ||
        view_find(v, &id) != HS_TOPO_NONE)
        return;
    const char *copy = hs_topo_string(v->topo, zone);
    HS_ASSERT(copy != NULL); /* the string area is as large as the reply */
    view_add(v, &id)->zone = copy;
}

struct view *view_zones(struct hs_reply shards, uint32_t nodes_max)
{
    struct hs_reply shard, nodes, node;
    struct view *v = view_create(nodes_max, 0, (uint32_t)shards.n);
    while (v != NULL && hs_reply_shift(&shards, &shard)) {
        if (!field(shard, "nodes", &nodes))
            continue;
        while (hs_reply_shift(&nodes, &node))
            add_zone(v, node);
    }
    return v;
}
