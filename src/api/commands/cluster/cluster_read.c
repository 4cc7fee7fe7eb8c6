/* cluster_read.c - CLUSTER subcommands that only look, and that differ by their
 * arguments or are short; rendered.c has the others. */
#include "session/listing.h"

void commands_cluster_info(struct call *c)
{
    struct hs_buffer out = {0};
    commands_cluster_info_text(&out, c);
    if (out.failed)
        commands_error(c->s, "ERR out of memory");
    else
        hs_resp_verbatim(c->out, out.p, out.n);
    hs_buffer_free(&out);
}

static void put_link(const struct listing *l, const struct hs_topo_node *n, bool to)
{
    struct hs_conn_id id = {.ix = n->link_from.ix, .gen = n->link_from.gen};
    if (to)
        id = (struct hs_conn_id){.ix = n->link_to.ix, .gen = n->link_to.gen};
    int64_t unsent = (int64_t)hs_net_unsent(*l->a->conf.net, id);
    struct hs_resp_sink *out = l->out;
    hs_resp_map(out, 6);
    report_text(out, "direction", to ? "to" : "from");
    hs_resp_bulk_str(out, "node");
    hs_resp_bulk(out, n->id.hex, HS_ID_LEN);
    report_number(out, "create-time", to ? n->link_to_ms : n->link_from_ms);
    report_text(out, "events", unsent > 0 ? "rw" : "r");
    report_number(out, "send-buffer-allocated", unsent);
    report_number(out, "send-buffer-used", unsent);
}

static const char *put_links(const struct listing *l)
{
    const struct hs_topo *t = l->view->topo;
    hs_resp_array(l->out, hs_topo_links(t));
    for (uint32_t i = 0; i < t->nodes_n; i++) {
        if (t->nodes[i].link_to_ms != 0)
            put_link(l, &t->nodes[i], true);
        if (t->nodes[i].link_from_ms != 0)
            put_link(l, &t->nodes[i], false);
    }
    return NULL;
}

void commands_cluster_links(struct call *c)
{
    commands_list(c, hs_topo_links(c->view->topo), put_links, FROM_NODES);
}

static void put_replicas(struct call *c, uint16_t master, const struct hs_owned_ranges *r)
{
    const struct hs_topo *t = c->view->topo;
    struct hs_buffer line = {0};
    size_t n = 0;
    for (uint32_t i = 0; i < t->nodes_n; i++)
        n += t->nodes[i].master == master;
    hs_resp_array(c->out, n);
    for (uint32_t i = 0; i < t->nodes_n; i++) {
        if (t->nodes[i].master != master)
            continue;
        line.n = 0;
        commands_nodes_line(&line, t, i, r, commands_reader(c->s, c->view));
        hs_resp_bulk(c->out, line.p, line.n);
    }
    hs_buffer_free(&line);
}

void commands_cluster_replicas(struct call *c)
{
    const struct hs_topo *t = c->view->topo;
    uint16_t master = commands_arg_node(t, &c->argv[2]);
    char id[64];
    struct hs_owned_ranges r;
    if (master == HS_TOPO_NONE) {
        commands_error(c->s, "ERR Unknown node %s", commands_arg_text(&c->argv[2], id, sizeof(id)));
        return;
    }
    if ((t->nodes[master].flags & HS_NODE_SLAVE) != 0) {
        commands_error(c->s, "ERR The specified node is not a master");
        return;
    }
    if (!hs_owned_ranges_init(&r, t)) {
        commands_error(c->s, "ERR out of memory");
        return;
    }
    put_replicas(c, master, &r);
    hs_owned_ranges_fini(&r);
}

void commands_cluster_myid(struct call *c)
{
    hs_resp_bulk(c->out, c->view->topo->nodes[0].id.hex, HS_ID_LEN);
}

void commands_cluster_myshardid(struct call *c)
{
    hs_resp_bulk(c->out, c->view->topo->nodes[0].shard_id, HS_ID_LEN);
}

void commands_cluster_keyslot(struct call *c)
{
    hs_resp_int(c->out, commands_key_slot(c->argv[2].p, c->argv[2].n));
}

void commands_cluster_countkeysinslot(struct call *c)
{
    int64_t slot;
    if (!commands_call_int(c, &c->argv[2], &slot))
        return;
    if (slot < 0 || slot >= HS_SLOTS)
        commands_error(c->s, "ERR Invalid slot");
    else
        hs_resp_int(c->out, 0);
}

void commands_cluster_getkeysinslot(struct call *c)
{
    int64_t slot;
    int64_t keys;
    if (!commands_call_int(c, &c->argv[2], &slot) || !commands_call_int(c, &c->argv[3], &keys))
        return;
    if (slot < 0 || slot >= HS_SLOTS || keys < 0)
        commands_error(c->s, "ERR Invalid slot or number of keys");
    else
        hs_resp_array(c->out, 0);
}
