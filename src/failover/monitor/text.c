/* text.c - a view as the text of the state file, and zones from a reply to CLUSTER SHARDS. */
#include "view.h"

#include "hearsay/node_line.h"

#include <inttypes.h>
#include <string.h>

enum { ZONE_LEN = 256 };

static void put_node(struct hs_buffer *out, const struct hs_topo *t, uint32_t ix,
                     const struct hs_owned_ranges *r)
{
    const struct hs_topo_node *n = &t->nodes[ix];
    bool has_master = n->master != HS_TOPO_NONE;
    hs_buffer_printf(out, "%.*s %s:%u@%u %s %.*s 0 0 %" PRIu64 " disconnected", HS_ID_LEN,
                     n->id.hex, n->ip, (unsigned)n->port, (unsigned)n->cport,
                     (n->flags & HS_NODE_SLAVE) != 0 ? "slave" : "master", HS_ID_LEN,
                     has_master ? t->nodes[n->master].id.hex : "-", n->config_epoch);
    /* Unlike CLUSTER NODES, this file gives a single slot as a range too. */
    for (const struct hs_owned_range *s = r->of_node[ix]; s != NULL; s = s->next)
        hs_buffer_printf(out, " %u-%u", s->first, s->last);
    hs_buffer_puts(out, "\n");
}

void view_text(const struct view *v, struct hs_buffer *out)
{
    struct hs_owned_ranges r;
    if (!hs_owned_ranges_init(&r, v->topo)) {
        out->failed = true;
        return;
    }
    for (uint32_t i = 0; i < v->topo->nodes_n; i++)
        put_node(out, v->topo, i, &r);
    hs_owned_ranges_fini(&r);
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
