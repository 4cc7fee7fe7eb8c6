/* parse.c - a reply to CLUSTER NODES into a view.
 *
 * The first pass collects the IDs, so that the second can resolve references to later lines.
 */
#include "view.h"

#include "hearsay/server_text.h"

#include <stdio.h>
#include <string.h>

/* These functions return NULL, or what is wrong with the line. */

static const char *add_node(struct view *v, struct hs_nodes_line *line)
{
    bool is_self = (line->flags & HS_NODE_MYSELF) != 0;
    if (view_find(v, &line->id) != HS_TOPO_NONE)
        return "duplicate node ID";
    if (is_self && v->self != HS_TOPO_NONE)
        return "second 'myself' flag";
    if (v->topo->nodes_n == v->topo->nodes_max)
        return "more nodes than cluster-nodes-max allows";
    if (is_self)
        v->self = (uint16_t)v->topo->nodes_n;
    struct hs_topo_node *n = view_add(v, &line->id);
    n->flags = line->flags & (uint16_t)~HS_NODE_MYSELF;
    n->port = line->port;
    n->cport = line->cport;
    memcpy(n->ip, line->ip, strlen(line->ip) + 1);
    n->hostname = hs_topo_string(v->topo, line->hostname);
    HS_ASSERT(n->hostname != NULL); /* the string area is as large as the text */
    n->config_epoch = line->config_epoch;
    n->ping_sent_ms = line->ping_sent_ms;
    n->pong_received_ms = line->pong_received_ms;
    n->link_to_ms = line->is_connected;
    n->slots_n = (uint16_t)line->slots_n;
    return NULL;
}

static void add_open_slot(struct view *v, const struct hs_nodes_slots *item)
{
    struct hs_topo *t = v->topo;
    struct hs_topo_open open = {.slot = item->first, .node = view_find(v, &item->peer)};
    if (open.node == HS_TOPO_NONE)
        return;
    if (item->kind == HS_SLOTS_MIGRATING && t->migrating_n < t->open_max)
        t->migrating[t->migrating_n++] = open;
    if (item->kind == HS_SLOTS_IMPORTING && t->importing_n < t->open_max)
        t->importing[t->importing_n++] = open;
}

static const char *link_node(struct view *v, struct hs_nodes_line *line)
{
    uint16_t ix = view_find(v, &line->id);
    if (line->has_master && (line->flags & HS_NODE_SLAVE) != 0 && view_find(v, &line->master) != ix)
        v->topo->nodes[ix].master = view_find(v, &line->master);
    for (struct hs_nodes_slots item; hs_nodes_next_slots(line, &item);) {
        if (item.kind != HS_SLOTS_OWNED) {
            add_open_slot(v, &item);
            continue;
        }
        for (uint32_t slot = item.first; slot <= item.last; slot++) {
            if (v->topo->owner[slot] != HS_TOPO_NONE)
                return "invalid or duplicate slot range";
            v->topo->owner[slot] = ix;
        }
    }
    return NULL;
}

static bool each_line(struct view *v, struct hs_arg text,
                      const char *(*read)(struct view *v, struct hs_nodes_line *line),
                      char why[VIEW_WHY_LEN])
{
    struct hs_nodes_reader r = {.rest = text};
    for (struct hs_nodes_line line; hs_nodes_next(&r, &line);)
        if ((line.flags & HS_NODE_HANDSHAKE) == 0) /* the ID of a handshake is a placeholder */
            r.error = read(v, &line);
    if (r.error != NULL)
        snprintf(why, VIEW_WHY_LEN, "line %u: %s", r.line_n, r.error);
    return r.error == NULL;
}

/* How many parts the separator divides the text into, up to max. */
static uint32_t parts(struct hs_arg text, char separator, uint32_t max)
{
    uint32_t n = 0;
    for (; text.n > 0 && n < max; n++)
        hs_text_cut(&text, separator);
    return n;
}

struct view *view_parse(const char *text, size_t n, uint32_t nodes_max, char why[VIEW_WHY_LEN])
{
    HS_ASSERT(n < UINT32_MAX);
    HS_ASSERT(nodes_max < HS_TOPO_NONE);
    struct hs_arg all = {text, n};
    struct view *v =
        view_create(parts(all, '\n', nodes_max), parts(all, '[', HS_SLOTS), (uint32_t)n);
    snprintf(why, VIEW_WHY_LEN, "%s", v == NULL ? "out of memory" : "no nodes");
    if (v == NULL || !each_line(v, all, add_node, why) || !each_line(v, all, link_node, why) ||
        v->topo->nodes_n == 0) {
        view_destroy(v);
        return NULL;
    }
    view_finish(v);
    return v;
}
