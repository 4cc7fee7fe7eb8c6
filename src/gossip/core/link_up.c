/* link_up.c - registers a new inbound or outbound connection. */
#include "core_int.h"

static uint8_t intern_local_ip(struct hs_core *c, const char *ip)
{
    for (uint32_t i = 0; i < c->local_ips_n; i++)
        if (memcmp(c->local_ips[i], ip, HS_IP_LEN) == 0)
            return (uint8_t)i;
    if (c->local_ips_n == LOCAL_IPS_MAX)
        return 0; /* the table is full, so this link cannot set this node's address */
    memcpy(c->local_ips[c->local_ips_n], ip, HS_IP_LEN);
    return (uint8_t)c->local_ips_n++;
}

static void outbound_up(struct hs_core *c, struct hs_link l, struct hs_dial d)
{
    struct cold *n = &c->cold[d.node];

    HS_ASSERT(d.node < c->opts.nodes_max);
    if (n->dial_gen != d.gen || !is_dialling(c, d.node)) {
        COUNT(c, stale_links);
        core_close(c, l); /* the node is gone, or was given another address */
        return;
    }
    if (n->link_state == LINK_SECURING)
        core_mesh_secured(c, d.node);
    c->links[l.ix].node = d.node;
    n->outbound = l;
    n->link_state = LINK_UP;
    n->light_ok = false;
    core_node_peer(c, d.node, PEER_UNKNOWN); /* the peer's version may have changed */
    core_link_accepted(c, d.node);
    n->link_up_at = c->now.mono.ms;
    n->dial_fails = 0;
    core_cache_sync(c, d.node);
    core_cache_move(c, d.node);
    if (has_standing_link(c, d.node))
        core_node_changed(c, d.node);
    /* A fleet member that seems down from here may have removed this node, so send MEET again. */
    c->links[l.ix].owes_meet = core_is_contact_handshake(c, d.node) ||
                               (is_fleet(c) && has_flag(c, d.node, HS_NODE_PFAIL | HS_NODE_FAIL));
    core_ping(c, d.node, has_flag(c, d.node, HS_NODE_MEET) ? HS_MSG_MEET : HS_MSG_PING);
    core_resend_recent_fails(c, d.node);
    core_resend_auth_request(c, d.node);
    core_reschedule(c, d.node);
}

void core_link_up(struct hs_core *c, struct hs_link l, const struct hs_link_up *up)
{
    HS_ASSERT(l.ix < c->opts.links_max);
    struct link *link = &c->links[l.ix];

    HS_ASSERT(!link->up);
    *link = (struct link){.gen = l.gen,
                          .node = NIL16,
                          .up = true,
                          .is_admitted = c->conf.cluster_name == 0,
                          .outbound = up->outbound,
                          .local = intern_local_ip(c, up->local_ip)};
    memcpy(link->peer_ip, up->peer_ip, HS_IP_LEN);
    if (up->outbound)
        outbound_up(c, l, up->dial);
}
