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

static void put_fraction(struct hs_resp_sink *out, const char *key, bool is_known, double value)
{
    hs_resp_bulk_str(out, key);
    if (is_known)
        hs_resp_double(out, value);
    else
        hs_resp_null(out);
}

static void put_integer(struct hs_resp_sink *out, const char *key, bool is_known, int64_t value)
{
    hs_resp_bulk_str(out, key);
    if (is_known)
        hs_resp_int(out, value);
    else
        hs_resp_null(out);
}

static void put_text(struct hs_resp_sink *out, const char *key, const char *text_or_null)
{
    hs_resp_bulk_str(out, key);
    if (text_or_null != NULL)
        hs_resp_bulk_str(out, text_or_null);
    else
        hs_resp_null(out);
}

static void put_kernel_facts(struct hs_resp_sink *out, struct hs_link_facts f)
{
    put_text(out, "last-error", f.error);
    put_integer(out, "last-error-ms", f.error != NULL, f.error_age_ms);
    put_fraction(out, "tcp-rtt-ms", f.is_open, f.rtt_us / 1e3);
    put_fraction(out, "retransmitted-percent", f.is_open,
                 (int)(hs_link_retransmitted(&f) * 1e4) / 1e2);
    put_integer(out, "unsent-bytes", f.is_open, (int64_t)f.unsent_bytes);
    put_text(out, "congestion-control", f.is_open ? f.congestion_control : NULL);
}

void links_put_test(struct hs_resp_sink *out, const struct hs_link_test *test)
{
    put_text(out, "cause", test->cause);
    put_text(out, "cause-evidence", test->cause != NULL ? test->evidence : NULL);
    put_text(out, "cause-remedy", test->remedy);
    links_put_ago(out, "tested-ms", test->ended_ms, hs_clock().mono.ms);
    report_number(out, "testing", test->is_pending);
}

void links_put(struct hs_resp_sink *out, const struct hs_links *links, const struct hs_topo_node *n,
               int64_t now_ms, int64_t timeout_ms)
{
    static const char *const one_way[] = {
        [HS_ONE_WAY_NO] = "no", [HS_ONE_WAY_TO] = "to", [HS_ONE_WAY_FROM] = "from"};
    links_put_ago(out, "to-up-ms", n->link_to_ms, now_ms);
    links_put_ago(out, "from-up-ms", n->link_from_ms, now_ms);
    links_put_ago(out, "heard-to-ms", n->heard_to_ms, now_ms);
    links_put_ago(out, "heard-from-ms", n->heard_from_ms, now_ms);
    links_put_ago(out, "unanswered-ms", n->ping_sent_ms, now_ms);
    put_fraction(out, "rtt-ms", n->has_rtt, n->rtt_ms);
    put_fraction(out, "rtt-min-ms", n->has_rtt, n->rtt_min_ms);
    put_fraction(out, "rtt-smoothed-ms", n->has_rtt, (double)n->rtt_smooth_8 / 8);
    report_text(out, "one-way", one_way[hs_links_one_way(links, n, now_ms, timeout_ms)]);
    put_kernel_facts(out, hs_links_read(links, n));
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
        links_put(l->out, l->a->conf.links, &t->nodes[i], t->taken_ms,
                  l->view->conf.node_timeout_ms);
    }
    return NULL;
}

void commands_hearsay_links(struct call *c)
{
    commands_list(c, c->view->topo->nodes_n, put_links, FROM_NODES);
}
