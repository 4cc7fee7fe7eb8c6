/* view.c - applies a topology snapshot: which nodes exist, and in which role. */
#include "guard_int.h"

static void remove_node(struct hs_guard *g, hs_ix ix)
{
    guard_failover_forget(g, ix);
    guard_dismiss(g, ix);
    guard_peer_remove(g, ix);
    if (g->self == ix)
        g->self = HS_NIL;
    guard_lease_free(g, ix);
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

static void change_kind(struct hs_guard *g, hs_ix ix, enum hs_guard_kind kind)
{
    struct node *n = &g->nodes[ix];
    if (n->is.kind == HS_GUARD_MASTER) {
        /* The voters have just voted about this node, and would refuse to do so again. */
        guard_dismiss(g, ix);
        guard_block(g, n, guard_block_ms(g));
    }
    if (kind == HS_GUARD_REPLICA)
        n->replica.demoted_at = n->is_role_observed ? g->now : NEVER;
    if (n->is.kind == HS_GUARD_OTHER) /* it has refused only a request without a login */
        n->report.is_denied = false;
    if (kind != HS_GUARD_OTHER)
        guard_peer_remove(g, ix);
    else if (!g->has_view)
        guard_peer_restore(g, ix);
    if (kind == HS_GUARD_SELF) { /* at start, or after CLUSTER RESET HARD */
        guard_failover_forget(g, g->self);
        g->self = ix;
    }
    n->changed_at = g->now;
    n->replica.has_copy = false;
    n->replica.ceiling = -1;
    n->master.is_restart_pending = false;
    if (n->is.kind != HS_GUARD_SPARE || kind != HS_GUARD_MASTER) { /* a first slot is no new role */
        n->report.info_at = n->report.listing_at = NEVER;
        n->report.listing = (struct hs_guard_listing){0};
        n->master = guard_new_master_role;
    }
    if (n->is.kind == HS_GUARD_REPLICA && kind == HS_GUARD_MASTER) {
        guard_bar(g, n);
        n->master.promoted_at = g->now;
    }
    n->is.kind = kind;
}

/* If both topologies list a node, the first call for it wins. */
static void update_node(struct hs_guard *g, const struct hs_topo_node *from,
                        enum hs_guard_kind kind)
{
    if ((from->flags & HS_NODE_HANDSHAKE) != 0)
        return;
    hs_ix ix = hs_guard_find(g, &from->id);
    if (ix == HS_NIL)
        ix = guard_node_add(g, &from->id);
    if (ix == HS_NIL || (g->is_monitoring && g->nodes[ix].is_in_view))
        return;
    struct node *n = &g->nodes[ix];
    bool no_failover = (from->flags & HS_NODE_NOFAILOVER) != 0;
    /* A member learns a node's role from that node. A polled view has all roles at once. */
    if (g->is_monitoring)
        n->is_role_observed = g->members_n > 0;
    if (n->is.kind != kind)
        change_kind(g, ix, kind);
    n->is_role_observed = from->heard_to_ms != 0 || from->heard_from_ms != 0;
    n->is_in_view = true;
    n->is_failed = (from->flags & HS_NODE_FAIL) != 0;
    if (n->is.nofailover != no_failover)
        n->is.nofailover = n->replica.no_failover = no_failover;
    memcpy(n->is.ip, from->ip, sizeof(n->is.ip));
    n->is.port = from->port;
    n->is.tls_port = from->tls_port;
    n->is.cport = from->cport;
    if (kind == HS_GUARD_MASTER &&
        (n->is.epoch != from->config_epoch || n->is.slots_n != from->slots_n))
        n->changed_at = g->now;
    if (from->slots_n < n->is.slots_n)
        n->master.shed_at = g->now;
    n->is.epoch = from->config_epoch;
    n->is.slots_n = from->slots_n;
    n->replicas = HS_NIL;
}

/* A former member guard may be in both topologies. Shards take precedence, then guards. */
static void update_monitored(struct hs_guard *g, const struct hs_topo *servers,
                             const struct hs_topo *guards)
{
    for (uint32_t i = 0; i < servers->nodes_n; i++)
        if (kind_of(&servers->nodes[i]) != HS_GUARD_OTHER)
            update_node(g, &servers->nodes[i], kind_of(&servers->nodes[i]));
    for (uint32_t i = 0; i < guards->nodes_n; i++) {
        enum hs_guard_kind kind = kind_of(&guards->nodes[i]);
        if (kind == HS_GUARD_SELF || kind == HS_GUARD_OTHER)
            update_node(g, &guards->nodes[i], kind);
    }
    for (uint32_t i = 0; i < servers->nodes_n; i++)
        update_node(g, &servers->nodes[i], HS_GUARD_SPARE);
}

/* After a failover, the shard's other replicas keep their data. */
static bool took_over(const struct hs_guard *g, hs_ix master, hs_ix old)
{
    return master != HS_NIL && old != HS_NIL && g->nodes[master].is.master == old &&
           g->nodes[old].is.kind != HS_GUARD_MASTER;
}

/* A promoted node keeps its former master in `is.master`. */
static void link_replicas(struct hs_guard *g, const struct hs_topo *t)
{
    for (uint32_t i = 0; i < t->nodes_n; i++) {
        const struct hs_topo_node *from = &t->nodes[i];
        hs_ix ix = hs_guard_find(g, &from->id);
        if (ix == HS_NIL || from->master == HS_TOPO_NONE)
            continue;
        struct node *n = &g->nodes[ix];
        hs_ix master = hs_guard_find(g, &t->nodes[from->master].id);
        n->replica.has_copy &= master == n->is.master || took_over(g, master, n->is.master);
        if (n->is.master != HS_NIL && master != n->is.master)
            n->replica.moved_at = g->now;
        if (master != n->is.master) {
            bool is_accounted = master != HS_NIL && g->nodes[master].master.is_accounted;
            n->replica.ceiling = is_accounted ? g->nodes[master].report.info.offset : -1;
            n->changed_at = g->now;
        }
        n->is.master = master;
        n->replica.has_copy |= guard_has_synced(g, n); /* its INFO was ahead of the view */
        if (master == HS_NIL)
            continue;
        n->replica.was_master = g->nodes[master].master.promoted_at != NEVER &&
                                g->nodes[master].is.master == ix &&
                                n->replica.moved_at <= n->replica.demoted_at;
        n->replica.next = g->nodes[master].replicas;
        g->nodes[master].replicas = ix;
    }
}

void guard_view(struct hs_guard *g, const struct hs_topo *servers, const struct hs_topo *guards)
{
    g->is_monitoring = guards != NULL;
    if (g->is_monitoring)
        update_monitored(g, servers, guards);
    else
        for (uint32_t i = 0; i < servers->nodes_n; i++)
            update_node(g, &servers->nodes[i], kind_of(&servers->nodes[i]));
    for (hs_ix ix = 0; ix < g->nodes_n; ix++) {
        if (!g->nodes[ix].is_in_view && g->nodes[ix].is.kind != HS_GUARD_NOBODY)
            remove_node(g, ix);
        g->nodes[ix].is_in_view = false;
    }
    g->members_n = servers->nodes_n;
    link_replicas(g, servers);
    guard_update_node_timeout(g);
    guard_review_elections(g);
    g->has_view = true;
}
