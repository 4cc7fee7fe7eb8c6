/* nodes_text.c - the text of CLUSTER NODES and CLUSTER INFO from a topology. Pure. */
#include "commands_int.h"

#include <inttypes.h>

/* A watch-only member's own flags. redis-cli --cluster skips a node that flags itself noaddr, fail
 * or disconnected, and counts it as an unreachable master unless it is a replica. Lettuce drops a
 * noaddr line and then rejects the whole cluster for lack of "myself", but ignores unknown flags.
 */
static const char watcher_flags[] = "myself,slave,disconnected,nofailover";

/* Slots on the move at the local node, both kinds merged by slot. */
static void put_open(struct hs_buffer *out, const struct hs_topo *t)
{
    uint32_t m = 0;
    uint32_t i = 0;
    while (m < t->migrating_n || i < t->importing_n) {
        bool out_first = i == t->importing_n ||
                         (m < t->migrating_n && t->migrating[m].slot <= t->importing[i].slot);
        const struct hs_topo_open *o = out_first ? &t->migrating[m++] : &t->importing[i++];
        if (o->node != HS_TOPO_NONE)
            hs_buffer_printf(out, " [%u-%c-%.*s]", o->slot, out_first ? '>' : '<', HS_ID_LEN,
                             t->nodes[o->node].id.hex);
    }
}

void commands_nodes_line(struct hs_buffer *out, const struct hs_topo *t, uint32_t node,
                         const struct hs_owned_ranges *r, struct reader to)
{
    const struct hs_topo_node *n = &t->nodes[node];
    bool myself = (n->flags & HS_NODE_MYSELF) != 0;
    hs_buffer_printf(out, "%.*s %s:%u@%u", HS_ID_LEN, n->id.hex, commands_topo_ip(n, to),
                     commands_topo_port(n, to.tls), n->cport);
    if (n->hostname[0] != '\0')
        hs_buffer_printf(out, ",%s", n->hostname);
    hs_buffer_put(out, " ", 1);
    if (myself && to.from_watcher && n->slots_n == 0)
        hs_buffer_printf(out, "%s", watcher_flags);
    else
        hs_node_flags_put(out, n->flags);
    if (n->master != HS_TOPO_NONE)
        hs_buffer_printf(out, " %.*s", HS_ID_LEN, t->nodes[n->master].id.hex);
    else
        hs_buffer_put(out, " -", 2);
    hs_buffer_printf(out, " %" PRIu64 " %" PRIu64 " %" PRIu64 " %s",
                     hs_topo_shown_ms(n->ping_sent_ms), hs_topo_shown_ms(n->pong_received_ms),
                     hs_topo_epoch(t, node),
                     hs_topo_is_connected(n) ? "connected" : "disconnected");
    hs_owned_ranges_put(out, r, node);
    if (myself)
        put_open(out, t);
}

bool commands_nodes_text(struct hs_buffer *out, const struct hs_topo *t, struct reader to)
{
    struct hs_owned_ranges r;
    if (!hs_owned_ranges_init(&r, t))
        return false;
    for (uint32_t i = 0; i < t->nodes_n; i++) {
        commands_nodes_line(out, t, i, &r, to);
        hs_buffer_put(out, "\n", 1);
    }
    hs_owned_ranges_fini(&r);
    return !out->failed;
}

/* One line per type that was seen, then the sum. */
static void put_messages(struct hs_buffer *out, const uint64_t *counts, const char *way)
{
    uint64_t sum = 0;
    for (uint16_t type = 0; type < HS_MSG_TYPES; type++) {
        sum += counts[type];
        if (counts[type] > 0)
            hs_buffer_printf(out, "cluster_stats_messages_%s_%s:%" PRIu64 "\r\n",
                             hs_wire_type_name(type), way, counts[type]);
    }
    hs_buffer_printf(out, "cluster_stats_messages_%s:%" PRIu64 "\r\n", way, sum);
}

void commands_cluster_info_text(struct hs_buffer *out, const struct call *c)
{
    const struct hs_topo *t = c->view->topo;
    hs_buffer_printf(out,
                     "cluster_state:%s\r\ncluster_slots_assigned:%u\r\ncluster_slots_ok:%u\r\n"
                     "cluster_slots_pfail:%u\r\ncluster_slots_fail:%u\r\n",
                     t->ok ? "ok" : "fail", t->slots_assigned, t->slots_ok, t->slots_pfail,
                     t->slots_fail);
    hs_buffer_printf(out,
                     "cluster_known_nodes:%u\r\ncluster_size:%u\r\n"
                     "cluster_current_epoch:%" PRIu64 "\r\ncluster_my_epoch:%" PRIu64 "\r\n",
                     t->nodes_n, t->size, t->current_epoch, hs_topo_epoch(t, 0));
    put_messages(out, t->sent, "sent");
    put_messages(out, t->received, "received");
    hs_buffer_printf(out, "total_cluster_links_buffer_limit_exceeded:%" PRIu64 "\r\n",
                     commands_net_counter(c, "links_over_limit"));
}
