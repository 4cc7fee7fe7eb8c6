/* view.c - who is a member, and as what: taken from each published view.
 */
#include "guard_int.h"

static void drop(struct hs_guard *g, hs_ix ix)
{
    guard_clear(g, ix);
    guard_peer_gone(g, ix);
    guard_node_remove(g, ix);
}

static enum hs_guard_kind kind_of(const struct hs_topo_node *n)
{
    if ((n->flags & HS_NODE_MYSELF) != 0)
        return HS_GUARD_SELF;
    /* A replica may be known before its master is. */
    if (n->master != HS_TOPO_NONE || (n->flags & HS_NODE_SLAVE) != 0)
        return HS_GUARD_REPLICA;
    return n->slots_n > 0 ? HS_GUARD_MASTER : HS_GUARD_OTHER;
}

/* A master that lost its place a moment ago was voted about: voters would refuse. */
static void change_kind(struct hs_guard *g, hs_ix ix, enum hs_guard_kind kind)
{
    struct node *n = &g->nodes[ix];
    if (n->is.kind == HS_GUARD_MASTER) {
        guard_clear(g, ix);
        n->blocked = later(n->blocked, g->now + guard_block_ms(g));
    }
    if (kind == HS_GUARD_REPLICA) /* what it said of itself before was another role */
        n->replica_since = n->spoke ? g->now : 0;
    if (kind != HS_GUARD_OTHER)
        guard_peer_gone(g, ix);
    else if (!g->has_view)
        guard_peer_back(g, ix);
    n->info_at = n->gone = n->cut = n->reborn = 0;
    n->has_copy = false;
    n->offset = n->due_offset = 0;
    n->is.kind = kind;
    if (kind == HS_GUARD_SELF)
        g->self = ix;
}

static void update(struct hs_guard *g, const struct hs_topo_node *from, enum hs_guard_kind kind)
{
    if ((from->flags & HS_NODE_HANDSHAKE) != 0)
        return;
    hs_ix ix = hs_guard_find(g, &from->id);
    if (ix == HS_NIL)
        ix = guard_node_add(g, &from->id);
    if (ix == HS_NIL || g->nodes[ix].seen)
        return;
    struct node *n = &g->nodes[ix];
    n->spoke |= g->is_monitoring && g->members_n > 0;
    if (n->is.kind != kind)
        change_kind(g, ix, kind);
    n->seen = true;
    n->spoke = from->heard_to_ms != 0 || from->heard_from_ms != 0;
    n->is_failed = (from->flags & HS_NODE_FAIL) != 0;
    n->is.nofailover = (from->flags & HS_NODE_NOFAILOVER) != 0;
    memcpy(n->is.ip, from->ip, sizeof(n->is.ip));
    n->is.port = from->port;
    n->is.tls_port = from->tls_port;
    n->is.cport = from->cport;
    n->replicas = HS_NIL;
}

/* Its replicas go on with what they have when one of them takes the place of a master. */
static bool took_over(const struct hs_guard *g, hs_ix master, hs_ix old)
{
    return master != HS_NIL && old != HS_NIL && g->nodes[master].is.master == old &&
           g->nodes[old].is.kind != HS_GUARD_MASTER;
}

/* The first view names everybody before their masters can be looked up. */
static void find_masters(struct hs_guard *g, const struct hs_topo *t)
{
    for (uint32_t i = 0; i < t->nodes_n; i++) {
        const struct hs_topo_node *from = &t->nodes[i];
        hs_ix ix = hs_guard_find(g, &from->id);
        if (ix == HS_NIL || from->master == HS_TOPO_NONE)
            continue;
        struct node *n = &g->nodes[ix];
        hs_ix master = hs_guard_find(g, &t->nodes[from->master].id);
        n->has_copy &= master == n->is.master || took_over(g, master, n->is.master);
        if (n->is.master != HS_NIL && master != n->is.master)
            n->follows_since = g->now;
        n->is.master = master;
        n->has_copy |= guard_is_linked(g, n); /* it told us before others did */
        if (master == HS_NIL)
            continue;
        n->next_replica = g->nodes[master].replicas;
        g->nodes[master].replicas = ix;
    }
}

/* A former member guard may be in both topologies. Shards take precedence, then guards. */
static void update_monitored(struct hs_guard *g, const struct hs_topo *t,
                             const struct hs_topo *guards)
{
    for (uint32_t i = 0; i < t->nodes_n; i++)
        if (kind_of(&t->nodes[i]) != HS_GUARD_OTHER)
            update(g, &t->nodes[i], kind_of(&t->nodes[i]));
    for (uint32_t i = 0; i < guards->nodes_n; i++) {
        enum hs_guard_kind kind = kind_of(&guards->nodes[i]);
        if (kind == HS_GUARD_SELF || kind == HS_GUARD_OTHER)
            update(g, &guards->nodes[i], kind);
    }
    for (uint32_t i = 0; i < t->nodes_n; i++)
        update(g, &t->nodes[i], HS_GUARD_SPARE);
}

void guard_view(struct hs_guard *g, const struct hs_topo *t, const struct hs_topo *guards)
{
    g->is_monitoring = guards != NULL;
    if (g->is_monitoring)
        update_monitored(g, t, guards);
    for (uint32_t i = 0; i < t->nodes_n && !g->is_monitoring; i++)
        update(g, &t->nodes[i], kind_of(&t->nodes[i]));
    for (hs_ix ix = 0; ix < g->nodes_n; ix++) {
        if (!g->nodes[ix].seen && g->nodes[ix].is.kind != HS_GUARD_NOBODY)
            drop(g, ix);
        g->nodes[ix].seen = false;
    }
    g->members_n = t->nodes_n;
    find_masters(g, t);
    g->has_view = true;
}
