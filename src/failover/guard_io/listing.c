/* listing.c - a server's CLUSTER NODES: who the server is, and where it disagrees with the view. */
#include "guard_io_int.h"

static void doubt(struct hs_guard_listing *l, hs_ix node, unsigned flags, uint64_t open_slots)
{
    uint32_t i = 0;
    if (flags == 0)
        return;
    while (i < l->doubts_n && l->doubts[i].node != node)
        i++;
    if (i == HS_GUARD_DOUBTS_MAX) {
        l->is_partial = true;
        return;
    }
    l->doubts_n += i == l->doubts_n;
    l->doubts[i].node = node;
    l->doubts[i].flags |= flags;
    l->doubts[i].open_slots += open_slots;
}

static unsigned link_doubts(const struct hs_nodes_line *line)
{
    if ((line->flags & HS_NODE_MYSELF) != 0)
        return 0;
    if (!line->is_connected || (line->flags & (HS_NODE_PFAIL | HS_NODE_NOADDR)) != 0)
        return HS_GUARD_DOUBT_LINK;
    return line->ping_sent_ms != 0 ? HS_GUARD_DOUBT_PING : 0;
}

static unsigned role_doubts(const struct hs_guard *g, const struct hs_guard_node *replica,
                            const struct hs_nodes_line *line)
{
    bool agrees = (line->flags & HS_NODE_SLAVE) != 0 && line->has_master &&
                  hs_guard_find(g, &line->master) == replica->master;
    return agrees ? 0 : HS_GUARD_DOUBT_ROLE;
}

static unsigned replicas_doubts(const struct hs_guard *g, hs_ix source, hs_ix ix,
                                const struct hs_nodes_line *line)
{
    const struct hs_guard_node *n = hs_guard_node(g, ix);
    if (ix == source)
        return role_doubts(g, n, line);
    if (n->kind != HS_GUARD_MASTER)
        return 0;
    bool is_outdated = line->config_epoch < n->epoch || line->slots_n != n->slots_n;
    return link_doubts(line) |
           (ix == hs_guard_node(g, source)->master && is_outdated ? HS_GUARD_DOUBT_SLOTS : 0);
}

static unsigned voters_doubts(const struct hs_guard *g, hs_ix ix, const struct hs_nodes_line *line)
{
    const struct hs_guard_node *n = hs_guard_node(g, ix);
    if (n->kind == HS_GUARD_REPLICA)
        return link_doubts(line) | role_doubts(g, n, line);
    return n->kind == HS_GUARD_MASTER && line->config_epoch > n->epoch ? HS_GUARD_DOUBT_SLOTS : 0;
}

/* A running replica that the view has in another role, or not at all, may be new to its master. */
static void doubt_master(const struct hs_guard *g, hs_ix ix, const struct hs_nodes_line *line,
                         struct hs_guard_listing *out)
{
    bool is_replica =
        line->has_master && (line->flags & (HS_NODE_SLAVE | HS_NODE_FAIL)) == HS_NODE_SLAVE;
    hs_ix master = is_replica ? hs_guard_find(g, &line->master) : HS_NIL;
    const struct hs_guard_node *n = ix != HS_NIL ? hs_guard_node(g, ix) : NULL;
    if (master != HS_NIL && (n == NULL || n->kind != HS_GUARD_REPLICA || n->master != master))
        doubt(out, master, HS_GUARD_DOUBT_REPLICAS, 0);
}

static uint64_t hash_marker(uint16_t slot, enum hs_slots_kind kind)
{
    uint8_t marker[] = {(uint8_t)slot, (uint8_t)(slot >> 8), (uint8_t)kind};
    return hs_hash(marker, sizeof(marker));
}

static void take_open_slots(const struct hs_guard *g, struct hs_nodes_line *self,
                            struct hs_guard_listing *out)
{
    for (struct hs_nodes_slots slots; hs_nodes_next_slots(self, &slots);) {
        if (slots.kind == HS_SLOTS_OWNED)
            continue;
        hs_ix peer = hs_guard_find(g, &slots.peer);
        bool exports = slots.kind == HS_SLOTS_MIGRATING;
        out->open_slots += hash_marker(slots.first, slots.kind);
        out->is_exporting |= exports;
        if (peer != HS_NIL)
            doubt(out, peer, HS_GUARD_DOUBT_MIGRATION,
                  hash_marker(slots.first, exports ? HS_SLOTS_IMPORTING : HS_SLOTS_MIGRATING));
    }
}

static void compare(struct hs_guard_io *p, hs_ix source, const struct hs_reply *r,
                    struct hs_guard_listing *out)
{
    const struct hs_guard *g = p->guard;
    bool is_replica = hs_guard_node(g, source)->kind == HS_GUARD_REPLICA;
    struct hs_nodes_reader nodes = {.rest = hs_text_lines(r)};
    p->listings_n++;
    for (struct hs_nodes_line line; hs_nodes_next(&nodes, &line);) {
        hs_ix ix = hs_guard_find(g, &line.id);
        out->slots_n += line.slots_n;
        for (struct hs_nodes_slots s; hs_nodes_next_slots(&line, &s) && s.kind == HS_SLOTS_OWNED;)
            out->owners += hs_hash((uint64_t[]){s.first, s.last, hs_hash(line.id.hex, HS_ID_LEN)},
                                   3 * sizeof(uint64_t));
        doubt_master(g, ix, &line, out);
        /* An unknown master without slots may be anybody's replica by now. */
        unsigned role = line.flags & (HS_NODE_MASTER | HS_NODE_FAIL | HS_NODE_NOADDR);
        if (ix == HS_NIL && line.slots_n == 0 && role == HS_NODE_MASTER)
            doubt(out, source, HS_GUARD_DOUBT_NEWCOMER, 0);
        if (ix == HS_NIL)
            continue;
        p->lanes[ix].listed_in = p->listings_n;
        out->linked_n += hs_guard_node(g, ix)->kind == HS_GUARD_MASTER &&
                         link_doubts(&line) != HS_GUARD_DOUBT_LINK;
        doubt(out, ix,
              is_replica ? replicas_doubts(g, source, ix, &line) : voters_doubts(g, ix, &line), 0);
    }
    /* The server has forgotten these nodes, or has not met them yet. */
    for (hs_ix ix = 0; ix < hs_guard_nodes(g); ix++)
        if (p->lanes[ix].listed_in != p->listings_n &&
            hs_guard_node(g, ix)->kind == (is_replica ? HS_GUARD_MASTER : HS_GUARD_REPLICA))
            doubt(out, ix, HS_GUARD_DOUBT_LINK | HS_GUARD_DOUBT_ROLE, 0);
}

void guard_io_listing_reply(struct hs_guard_io *p, struct conn *c, const struct hs_reply *r)
{
    struct lane *l = &p->lanes[c->node];
    struct hs_nodes_line self;
    if (hs_reply_is_denial(r)) {
        guard_io_permission_refused(p, &l->listing);
        if (l->kind != HS_GUARD_OTHER) /* any host can join the bus without slots */
            p->trust.is_listing_refused |= !l->wrong_user && !hs_reply_starts(r, "NOAUTH");
        l->is_mistaken = false;
        l->status.dead_end.slots_n = 0;
    }
    if (!hs_nodes_self(hs_text_lines(r), &self))
        return;
    l->listing.state = HS_GUARD_IO_GRANTED;
    l->is_mistaken = hs_guard_find(p->guard, &self.id) != c->node;
    if (l->is_mistaken) {
        guard_io_close_all(p, l);
        guard_io_emit(p, c->node, HS_GUARD_EV_LOST);
        guard_io_relocate(p, c->node);
        return;
    }
    guard_io_trust_listing(p, c->node, r, &self);
    guard_io_redirects_listing(p, c->node, r, &self);
    l->status.settings.knows_no_failover = true;
    l->status.settings.no_failover = (self.flags & HS_NODE_NOFAILOVER) != 0;
    l->info.has_listing = true;
    l->info.listing = (struct hs_guard_listing){0};
    take_open_slots(p->guard, &self, &l->info.listing);
    compare(p, c->node, r, &l->info.listing);
}
