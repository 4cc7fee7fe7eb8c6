/* link_up.c - registers a new inbound or outbound connection. */
#include "table/table.h"

#include "hearsay/core_diagnosis.h"

/* Returns an entry of the full table that no link uses, or 0. */
static uint32_t find_unused_ip(const struct hs_core *c)
{
    bool is_in_use[LOCAL_IPS_MAX] = {false};

    for (uint32_t i = 0; i < c->opts.links_max; i++)
        is_in_use[c->links[i].local] |= c->links[i].up;
    for (uint32_t i = 1; i < LOCAL_IPS_MAX; i++)
        if (!is_in_use[i])
            return i;
    return 0;
}

static uint8_t intern_local_ip(struct hs_core *c, const char *ip)
{
    for (uint32_t i = 0; i < c->local_ips_n; i++)
        if (memcmp(c->local_ips[i], ip, HS_IP_LEN) == 0)
            return (uint8_t)i;
    uint32_t ix = c->local_ips_n < LOCAL_IPS_MAX ? c->local_ips_n++ : find_unused_ip(c);

    if (ix != 0) /* otherwise this link cannot set or prove this node's address */
        memcpy(c->local_ips[ix], ip, HS_IP_LEN);
    return (uint8_t)ix;
}

/* Whether the outcome belongs to the node's current connection attempt. */
bool core_dial_is_current(const struct hs_core *c, struct hs_dial d)
{
    HS_ASSERT(d.node < c->opts.nodes_max);
    return c->details[d.node].dial_gen == d.gen && is_dialling(c, d.node);
}

/* Returns whether the link is the result of a current connection attempt. */
bool core_link_up(struct hs_core *c, struct hs_link l, const struct hs_link_up *up)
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
    if (!up->outbound)
        return false;
    if (core_dial_is_current(c, up->dial)) {
        core_marks_dialled(c, link, up->dial.node);
        return true;
    }
    COUNT(c, stale_links);
    core_close(c, l); /* the node is gone, or was given another address */
    return false;
}

static uint16_t node_of(const struct hs_core *c, const struct hs_event *ev)
{
    if (ev->type == HS_EV_DIAL_FAILED)
        return core_dial_is_current(c, ev->dial_failed.dial) ? ev->dial_failed.dial.node : NIL16;
    const struct link *l = &c->links[ev->link_down.ix];

    return l->up && l->gen == ev->link_down.gen ? l->node : NIL16;
}

struct hs_seed hs_core_peer_of(const struct hs_core *c, const struct hs_event *ev)
{
    uint16_t ix = node_of(c, ev);
    struct hs_seed peer = {0};

    if (ix != NIL16) {
        struct address a = core_known_address(c, ix);
        memcpy(peer.ip, a.ip, HS_IP_LEN);
        peer.cport = a.cport;
    }
    return peer;
}

uint32_t hs_core_links_max(const struct hs_core *c)
{
    return c->opts.links_max;
}

bool hs_core_link_at(const struct hs_core *c, uint32_t ix, struct hs_link *link,
                     struct hs_link_up *ends)
{
    HS_ASSERT(ix < c->opts.links_max);
    const struct link *l = &c->links[ix];

    if (!l->up)
        return false;
    *link = (struct hs_link){.ix = ix, .gen = l->gen};
    *ends = (struct hs_link_up){.outbound = l->outbound};
    memcpy(ends->peer_ip, l->peer_ip, HS_IP_LEN);
    memcpy(ends->local_ip, c->local_ips[l->local], HS_IP_LEN);
    return true;
}
