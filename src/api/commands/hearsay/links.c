/* links.c - HEARSAY LINKS: the bus links to each peer. */
#include "links.h"

void links_put_ago(struct hs_resp_sink *out, const char *key, int64_t at_ms, int64_t now_ms)
{
    hs_resp_bulk_str(out, key);
    if (at_ms == 0)
        hs_resp_null(out);
    else
        hs_resp_int(out, at_ms < now_ms ? now_ms - at_ms : 0);
}

size_t links_address(const struct hs_topo_node *n, char *buf, size_t cap)
{
    return (size_t)snprintf(buf, cap, "%s:%u@%u", n->ip, n->port != 0 ? n->port : n->tls_port,
                            n->cport);
}

void links_put_node(struct hs_resp_sink *out, const struct hs_topo_node *n)
{
    char address[HS_IP_LEN + 16];
    report_id(out, "node", &n->id);
    report_text(out, "name", n->nodename);
    links_address(n, address, sizeof(address));
    report_text(out, "address", address);
}

static void put_rtt(struct hs_resp_sink *out, const char *key, const struct hs_topo_node *n,
                    double ms)
{
    hs_resp_bulk_str(out, key);
    if (n->has_rtt)
        hs_resp_double(out, ms);
    else
        hs_resp_null(out);
}

void links_put(struct hs_resp_sink *out, const struct hs_topo_node *n, int64_t now_ms,
               int64_t timeout_ms)
{
    static const char *const one_way[] = {
        [HS_ONE_WAY_NO] = "no", [HS_ONE_WAY_TO] = "to", [HS_ONE_WAY_FROM] = "from"};
    links_put_ago(out, "to-up-ms", n->link_to_ms, now_ms);
    links_put_ago(out, "from-up-ms", n->link_from_ms, now_ms);
    links_put_ago(out, "heard-to-ms", n->heard_to_ms, now_ms);
    links_put_ago(out, "heard-from-ms", n->heard_from_ms, now_ms);
    links_put_ago(out, "unanswered-ms", n->ping_sent_ms, now_ms);
    put_rtt(out, "rtt-ms", n, n->rtt_ms);
    put_rtt(out, "rtt-min-ms", n, n->rtt_min_ms);
    put_rtt(out, "rtt-smoothed-ms", n, (double)n->rtt_smooth_8 / 8);
    report_text(out, "one-way", one_way[hs_topo_one_way(n, now_ms, timeout_ms)]);
}

static const char *put_links(const struct listing *l)
{
    const struct hs_topo *t = l->view->topo;
    size_t n = 0;
    for (uint32_t i = 1; i < t->nodes_n; i++)
        n += (t->nodes[i].flags & HS_NODE_HANDSHAKE) == 0;
    hs_resp_array(l->out, n);
    for (uint32_t i = 1; i < t->nodes_n; i++) {
        if ((t->nodes[i].flags & HS_NODE_HANDSHAKE) != 0)
            continue;
        hs_resp_map(l->out, 3 + LINK_PAIRS);
        links_put_node(l->out, &t->nodes[i]);
        links_put(l->out, &t->nodes[i], t->taken_ms, l->view->conf.node_timeout_ms);
    }
    return NULL;
}

void commands_hearsay_links(struct call *c)
{
    commands_list(c, c->view->topo->nodes_n, put_links);
}
