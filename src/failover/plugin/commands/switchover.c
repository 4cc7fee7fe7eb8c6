/* switchover.c - HEARSAY GUARD SWITCHOVER: a master hands over to a replica, before its
 * host is taken down.
 *
 * The guard does it and the client waits, as it would for the owner. It is answered in a turn of
 * its reactor, which the guard wakes.
 */
#include "handlers.h"

#include "hearsay/guard.h"

static bool is_at(const struct hs_guard_node *n, uint16_t port, const struct hs_arg *a)
{
    char address[HS_IP_LEN + 8];
    int len = snprintf(address, sizeof(address), "%s:%u", n->ip, (unsigned)port);
    return port != 0 && a->n == (size_t)len && memcmp(a->p, address, a->n) == 0;
}

/* By its id or its address. Where a dead node has been, a living node may be. */
static hs_ix find(const struct hs_guard *g, const struct hs_arg *a, enum hs_guard_kind wanted)
{
    hs_ix found = HS_NIL;
    for (hs_ix ix = 0; ix < hs_guard_nodes(g); ix++) {
        const struct hs_guard_node *n = hs_guard_node(g, ix);
        bool is_named = n->kind != HS_GUARD_NOBODY &&
                        ((a->n == HS_ID_LEN && memcmp(a->p, n->id.hex, HS_ID_LEN) == 0) ||
                         is_at(n, n->port, a) || is_at(n, n->tls_port, a));
        if (is_named && (found == HS_NIL || n->kind == wanted))
            found = ix;
    }
    return found;
}

/* False after an error reply. */
static bool find_master(struct hs_call *c, struct hs_node_id *id)
{
    char name[HS_IP_LEN + 8];
    struct hs_guard_node node = {.kind = HS_GUARD_NOBODY}, master = node;
    const struct hs_guard *g = hs_guard_io_begin(hs_failover.guard);
    hs_ix ix = find(g, &c->argv[3], HS_GUARD_MASTER);
    if (ix != HS_NIL)
        node = *hs_guard_node(g, ix);
    if (node.kind == HS_GUARD_REPLICA && node.master != HS_NIL)
        master = *hs_guard_node(g, node.master);
    hs_guard_io_end(hs_failover.guard);
    hs_call_text(c, 3, name, sizeof(name));
    *id = node.id;
    if (node.kind == HS_GUARD_MASTER)
        return true;
    if (master.kind != HS_GUARD_NOBODY)
        hs_call_error(c, "ERR %s is a replica already; its master is %s:%u", name, master.ip,
                      (unsigned)(master.port != 0 ? master.port : master.tls_port));
    else if (ix != HS_NIL)
        hs_call_error(c, "ERR %s is not a master with slots", name);
    else
        hs_call_error(
            c, "ERR unknown master '%s': use a node id or an ip:port that HEARSAY GUARD lists",
            name);
    return false;
}

/* False after an error reply. */
static bool find_replica(struct hs_call *c, const struct hs_node_id *master, struct hs_node_id *id)
{
    char name[HS_IP_LEN + 8];
    const struct hs_guard *g = hs_guard_io_begin(hs_failover.guard);
    hs_ix ix = find(g, &c->argv[5], HS_GUARD_REPLICA);
    bool is_replica = ix != HS_NIL && hs_guard_node(g, ix)->kind == HS_GUARD_REPLICA &&
                      hs_guard_node(g, ix)->master == hs_guard_find(g, master);
    if (is_replica)
        *id = hs_guard_node(g, ix)->id;
    hs_guard_io_end(hs_failover.guard);
    if (!is_replica)
        hs_call_error(c, "ERR %s is not a replica of that master",
                      hs_call_text(c, 5, name, sizeof(name)));
    return is_replica;
}

static bool has_ended(bool *ok, char text[HS_CALL_RESULT_LEN])
{
    _Static_assert((int)HS_GUARD_IO_SWITCHED_LEN <= (int)HS_CALL_RESULT_LEN, "the result fits");
    return hs_guard_io_switched(hs_failover.guard, ok, text);
}

void failover_switchover(struct hs_call *c)
{
    struct hs_node_id master, replica;
    bool is_chosen = c->argc == 6;
    if (!find_master(c, &master) || (is_chosen && !find_replica(c, &master, &replica)))
        return;
    if (hs_call_defer(c, has_ended) &&
        !hs_guard_io_switch(hs_failover.guard, &master, is_chosen ? &replica : NULL))
        hs_call_error(c, "ERR this guard is busy with another switchover");
}
