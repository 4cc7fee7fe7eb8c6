/* families.c - metrics whose series depend on what there is: types, codes, names. */
#include "http_int.h"

#include <inttypes.h>

static void put_types(struct hs_buffer *t, const struct metrics_row *row, const uint64_t *counts)
{
    for (uint16_t type = 0; type < HS_MSG_TYPES; type++)
        hs_buffer_printf(t, "%s{type=\"%s\"} %" PRIu64 "\n", row->name, hs_wire_type_name(type),
                         counts[type]);
}

void metrics_put_messages_sent(struct hs_buffer *t, const struct metrics_row *row,
                               const struct metrics_now *now)
{
    put_types(t, row, now->view->topo->sent);
}

void metrics_put_messages_received(struct hs_buffer *t, const struct metrics_row *row,
                                   const struct metrics_now *now)
{
    put_types(t, row, now->view->topo->received);
}

void metrics_put_errors(struct hs_buffer *t, const struct metrics_row *row,
                        const struct metrics_now *now)
{
    for (uint32_t code = 0; code < HS_COMMANDS_ERROR_CODES; code++)
        hs_buffer_printf(t, "%s{code=\"%s\"} %" PRIu64 "\n", row->name,
                         hs_commands_error_code(code), now->errors[code]);
}

void metrics_put_http_refused(struct hs_buffer *t, const struct metrics_row *row,
                              const struct metrics_now *now)
{
    static const char *const names[HTTP_LIMITS] = {[LIMIT_LISTENERS] = "listeners",
                                                   [LIMIT_CONNECTIONS] = "connections",
                                                   [LIMIT_HEADERS] = "headers",
                                                   [LIMIT_REPLIES] = "replies"};
    for (uint32_t i = 0; i < HTTP_LIMITS; i++)
        hs_buffer_printf(t, "%s{limit=\"%s\"} %" PRIu64 "\n", row->name, names[i],
                         now->http_refused[i]);
}

void metrics_put_reactor_busy(struct hs_buffer *t, const struct metrics_row *row,
                              const struct metrics_now *now)
{
    for (uint32_t r = 0; r < now->reactors_n; r++)
        hs_buffer_printf(t, "%s{reactor=\"%u\"} %.3f\n", row->name, r,
                         (double)now->loads[r].busy_ns / 1e9);
}

void metrics_put_reactor_connections(struct hs_buffer *t, const struct metrics_row *row,
                                     const struct metrics_now *now)
{
    for (uint32_t r = 0; r < now->reactors_n; r++) {
        hs_buffer_printf(t, "%s{reactor=\"%u\",kind=\"bus\"} %" PRIu64 "\n", row->name, r,
                         now->loads[r].links_n);
        hs_buffer_printf(t, "%s{reactor=\"%u\",kind=\"client\"} %" PRIu64 "\n", row->name, r,
                         now->loads[r].clients_n);
    }
}

void metrics_put_build(struct hs_buffer *t, const struct metrics_row *row,
                       const struct metrics_now *now)
{
    (void)now;
    hs_buffer_printf(t, "%s{version=\"%s\"} 1\n", row->name, HS_VERSION);
}

static bool is_replica(const struct hs_topo *t)
{
    return (t->nodes[0].flags & HS_NODE_SLAVE) != 0;
}

void metrics_put_instance(struct hs_buffer *t, const struct metrics_row *row,
                          const struct metrics_now *now)
{
    hs_buffer_printf(t,
                     "%s{redis_mode=\"%s\",redis_version=\"%s\",role=\"%s\",tcp_port=\"%u\"} 1\n",
                     row->name, hs_commands_mode(now->view->topo), HS_COMMANDS_REDIS_VERSION,
                     is_replica(now->view->topo) ? "slave" : "master", now->view->conf.port);
}

void metrics_put_node(struct hs_buffer *t, const struct metrics_row *row,
                      const struct metrics_now *now)
{
    const struct hs_topo *topo = now->view->topo;
    const struct hs_topo_node *me = &topo->nodes[0];
    hs_buffer_printf(t, "%s{id=\"%.*s\",shard_id=\"%.*s\",role=\"%s\",nodename=\"", row->name,
                     HS_ID_LEN, me->id.hex, HS_ID_LEN, me->shard_id,
                     is_replica(topo) ? "replica" : "master");
    metrics_put_escaped(t, me->nodename);
    hs_buffer_printf(t, "\",hostname=\"");
    metrics_put_escaped(t, me->hostname);
    hs_buffer_printf(t, "\"} 1\n");
}

/* Each node is counted in one state. */
void metrics_put_nodes(struct hs_buffer *t, const struct metrics_row *row,
                       const struct metrics_now *now)
{
    uint32_t n[HS_HEALTH_STATES] = {0}, handshake = 0, noaddr = 0;
    const struct hs_topo *topo = now->cluster->topo;
    for (uint32_t i = 0; i < topo->nodes_n; i++) {
        const struct hs_topo_node *node = &topo->nodes[i];
        if ((node->flags & HS_NODE_HANDSHAKE) != 0)
            handshake++;
        else if ((node->flags & (HS_NODE_NOADDR | HS_NODE_PFAIL | HS_NODE_FAIL)) == HS_NODE_NOADDR)
            noaddr++;
        else
            n[now->health->report.nodes[i].state]++;
    }
    hs_buffer_printf(t, "%s{state=\"handshake\"} %u\n", row->name, handshake);
    hs_buffer_printf(t, "%s{state=\"noaddr\"} %u\n", row->name, noaddr);
    for (uint32_t l = 0; l < HS_HEALTH_STATES; l++)
        hs_buffer_printf(t, "%s{state=\"%s\"} %u\n", row->name,
                         hs_health_state_label((enum hs_health_state)l), n[l]);
}
