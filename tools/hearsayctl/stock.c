/* stock.c - the view of a Redis or Valkey server, or of a hearsayd without HEARSAY STATUS. */
#include "cluster.h"

#include "hearsay/server_text.h"

#include <stdio.h>
#include <string.h>

static void add_node(struct cluster *c, const struct server *s, struct hs_nodes_line *line)
{
    struct node *n = &c->nodes[(line->flags & HS_NODE_MYSELF) != 0 ? 0 : c->nodes_n++];
    memcpy(n->id, line->id.hex, HS_ID_LEN);
    if (line->has_master)
        memcpy(n->master_id, line->master.hex, HS_ID_LEN);
    snprintf(n->ip, sizeof(n->ip), "%s", line->ip);
    snprintf(n->hostname, sizeof(n->hostname), "%s", line->hostname);
    node_set_address(n, s, line->port, 0);
    n->is_replica = (line->flags & HS_NODE_SLAVE) != 0;
    n->epoch = (int64_t)line->config_epoch;
    n->state = (line->flags & HS_NODE_FAIL) != 0    ? NODE_FAIL
               : (line->flags & HS_NODE_PFAIL) != 0 ? NODE_PFAIL
               : line->is_connected                 ? NODE_OK
                                                    : NODE_UNREACHABLE;
    c->epoch = n->epoch > c->epoch ? n->epoch : c->epoch;
    for (struct hs_nodes_slots item; hs_nodes_next_slots(line, &item);)
        if (item.kind == HS_SLOTS_OWNED)
            node_add_range(n, item.first, item.last);
        else
            c->open_slots++;
}

/* The server's own line becomes the first node. */
void stock_fetch(struct cluster *c, struct server *s)
{
    struct hs_nodes_line line;
    struct hs_reply reply = server_call(s, WORDS("CLUSTER", "INFO"));
    bool ok = hs_text_is(hs_info_find(hs_text_lines(&reply), "cluster_state"), "ok");
    reply = server_call(s, WORDS("CLUSTER", "NODES"));
    struct hs_nodes_reader all = {.rest = hs_text_lines(&reply)}, r = all;
    while (hs_nodes_next(&all, &line))
        continue;
    if (all.error != NULL || !hs_nodes_self(r.rest, &line))
        die(EXIT_CANNOT_ASK, "cannot parse CLUSTER NODES from %s, line %u: %s", s->address,
            all.line_n, all.error != NULL ? all.error : "no 'myself' flag");
    *c = (struct cluster){.state = ok ? CLUSTER_OK : CLUSTER_FAIL,
                          .nodes = allocate(all.line_n, sizeof(*c->nodes)),
                          .nodes_n = 1};
    while (hs_nodes_next(&r, &line))
        if ((line.flags & HS_NODE_HANDSHAKE) == 0)
            add_node(c, s, &line);
}
