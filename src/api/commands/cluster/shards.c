/* shards.c - CLUSTER SHARDS: nodes grouped by the shard id of their master, since
 * a replica of a 7.0 master cannot have learned one from it, or by the master itself.
 *
 * Sorting the nodes by shard id and then by their own finds the groups in one go;
 * groups come in the order of their first node. So all nodes give them in one order. */
#include "commands_int.h"

#include <stdlib.h>

struct member {
    const struct hs_topo_node *node;
    const char *shard;
    uint32_t ix;
    const char *leader; /* the id of the first node of its shard */
};

static int by_id(const struct member *x, const struct member *y)
{
    return memcmp(x->node->id.hex, y->node->id.hex, HS_ID_LEN);
}

static int by_shard(const void *a, const void *b)
{
    const struct member *x = a;
    const struct member *y = b;
    int order = memcmp(x->shard, y->shard, HS_ID_LEN);
    return order != 0 ? order : by_id(x, y);
}

static int by_leader(const void *a, const void *b)
{
    const struct member *x = a;
    const struct member *y = b;
    int order = memcmp(x->leader, y->leader, HS_ID_LEN);
    return order != 0 ? order : by_id(x, y);
}

/* Stock servers call a replica with offset 0 loading: it has nothing of its master's
 * data yet. But where the master's offset is 0 too there is nothing to have, and
 * that is how a replica of ours stays under a master of ours. */
static const char *health(const struct hs_topo *t, const struct hs_topo_node *n)
{
    if ((n->flags & HS_NODE_FAIL) != 0)
        return "fail";
    bool is_empty = (n->flags & HS_NODE_SLAVE) != 0 && n->repl_offset == 0;
    bool is_master_empty = n->master != HS_TOPO_NONE && t->nodes[n->master].repl_offset == 0;
    return is_empty && !is_master_empty ? "loading" : "online";
}

static void put_node(struct hs_resp_sink *out, const struct hs_topo *t,
                     const struct hs_topo_node *n, struct reader to)
{
    const char *endpoint = commands_topo_endpoint(n, to);
    size_t pairs = 6;
    uint16_t port = commands_topo_port(n, false), tls_port = commands_topo_port(n, true);
    pairs += port != 0;
    pairs += tls_port != 0;
    pairs += n->hostname[0] != '\0';
    pairs += n->zone[0] != '\0';
    hs_resp_map(out, pairs);
    hs_resp_bulk_str(out, "id");
    hs_resp_bulk(out, n->id.hex, HS_ID_LEN);
    if (port != 0)
        report_number(out, "port", port);
    if (tls_port != 0)
        report_number(out, "tls-port", tls_port);
    report_text(out, "ip", commands_topo_ip(n, to));
    report_text(out, "endpoint", endpoint != NULL ? endpoint : "");
    if (n->hostname[0] != '\0')
        report_text(out, "hostname", n->hostname);
    report_text(out, "role", (n->flags & HS_NODE_SLAVE) != 0 ? "replica" : "master");
    report_number(out, "replication-offset", n->repl_offset);
    report_text(out, "health", health(t, n));
    if (n->zone[0] != '\0')
        report_text(out, "availability-zone", n->zone);
}

/* The master a node stands under, or itself. */
static uint32_t root(const struct hs_topo *t, uint32_t node)
{
    for (uint32_t depth = 0; depth < t->nodes_n && t->nodes[node].master != HS_TOPO_NONE; depth++)
        node = t->nodes[node].master;
    return node;
}

/* The slots of whoever of the shard has some: a failed master may stand before the
 * one that took its place. */
static void put_slots(struct hs_resp_sink *out, const struct member *m, uint32_t members_n,
                      const struct hs_owned_ranges *r)
{
    size_t n = 0;
    for (uint32_t k = 0; k < members_n; k++)
        for (const struct hs_owned_range *s = r->of_node[m[k].ix]; s != NULL; s = s->next)
            n += 2;
    hs_resp_bulk_str(out, "slots");
    hs_resp_array(out, n);
    for (uint32_t k = 0; k < members_n; k++)
        for (const struct hs_owned_range *s = r->of_node[m[k].ix]; s != NULL; s = s->next) {
            hs_resp_int(out, s->first);
            hs_resp_int(out, s->last);
        }
}

/* What tells one shard from another. Masters before 7.2 have no shard id, and no two
 * of them are one shard. */
static const char *shard_of(const struct hs_topo *t, uint32_t ix)
{
    const struct hs_topo_node *master = &t->nodes[root(t, ix)];
    return master->shard_id[0] != '\0' ? master->shard_id : master->id.hex;
}

/* Members in the order of the reply; nodes in handshake have no shard yet. */
static uint32_t collect(struct member *m, const struct hs_topo *t, uint32_t *shards)
{
    uint32_t n = 0;
    *shards = 0;
    for (uint32_t i = 0; i < t->nodes_n; i++)
        if ((t->nodes[i].flags & HS_NODE_HANDSHAKE) == 0)
            m[n++] = (struct member){.node = &t->nodes[i], .shard = shard_of(t, i), .ix = i};
    if (n == 0)
        return 0;
    qsort(m, n, sizeof(*m), by_shard);
    for (uint32_t i = 0; i < n; i++) {
        bool same = i > 0 && memcmp(m[i].shard, m[i - 1].shard, HS_ID_LEN) == 0;
        m[i].leader = same ? m[i - 1].leader : m[i].node->id.hex;
        *shards += !same;
    }
    qsort(m, n, sizeof(*m), by_leader);
    return n;
}

bool commands_shards_reply(struct hs_resp_sink *out, const struct hs_topo *t, struct reader to)
{
    struct hs_owned_ranges ranges;
    struct member *m = hs_alloc((t->nodes_n + 1) * sizeof(*m));
    if (m == NULL || !hs_owned_ranges_init(&ranges, t)) {
        hs_free(m);
        return false;
    }
    uint32_t shards;
    uint32_t n = collect(m, t, &shards);
    hs_resp_array(out, shards);
    for (uint32_t i = 0; i < n;) {
        uint32_t end = i;
        while (end < n && m[end].leader == m[i].leader)
            end++;
        hs_resp_map(out, 2);
        put_slots(out, m + i, end - i, &ranges);
        hs_resp_bulk_str(out, "nodes");
        hs_resp_array(out, end - i);
        for (; i < end; i++)
            put_node(out, t, m[i].node, to);
    }
    hs_owned_ranges_fini(&ranges);
    hs_free(m);
    return true;
}
