/* start.c - takes this node's saved state into a new core. */
#include "common/common.h"

static void take_names(struct hs_core *c, uint16_t ix, const struct hs_topo_node *from)
{
    struct names *n = &c->names[ix];
    const struct {
        char *dst;
        size_t max;
        const char *src;
        uint8_t bit;
    } texts[] = {{n->hostname, sizeof(n->hostname), from->hostname, NAME_HOST},
                 {n->nodename, sizeof(n->nodename), from->nodename, NAME_NODE},
                 {n->client_ipv4, sizeof(n->client_ipv4), from->client_ipv4, NAME_IPV4},
                 {n->client_ipv6, sizeof(n->client_ipv6), from->client_ipv6, NAME_IPV6},
                 {n->zone, sizeof(n->zone), from->zone, NAME_ZONE}};

    for (uint32_t i = 0; i < sizeof(texts) / sizeof(texts[0]); i++) {
        const char *s = texts[i].src == NULL ? "" : texts[i].src;
        for (size_t k = 0; s[k] != '\0' && k < texts[i].max - 1; k++) {
            texts[i].dst[k] = s[k];
            edit_cold(c, ix)->name_bits |= texts[i].bit;
        }
    }
    n->client_port = from->client_port;
    n->client_tls_port = from->client_tls_port;
    if (from->client_port != 0 || from->client_tls_port != 0)
        edit_cold(c, ix)->name_bits |= NAME_PORTS;
    if (from->shard_id[0] != '\0') {
        memcpy(c->shards[ix].hex, from->shard_id, HS_ID_LEN);
        edit_cold(c, ix)->name_bits |= NAME_SHARD;
    }
}

/* Adds a node from nodes.conf, with its timestamps reset to now. Keeps FAIL but, unlike Redis,
 * drops PFAIL. Otherwise, masters that restart together could fail a node before it can answer. */
void core_load_node(struct hs_core *c, const struct hs_topo_node *from)
{
    const uint16_t kept = HS_NODE_MASTER | HS_NODE_SLAVE | HS_NODE_FAIL | HS_NODE_MYSELF |
                          HS_NODE_NOADDR | HS_NODE_NOFAILOVER;
    bool no_address = from->ip[0] == '\0' || from->cport == 0;
    uint16_t flags = from->flags & kept;
    bool tls = c->conf.tls_cluster;
    uint16_t ix;

    if (no_address && (flags & HS_NODE_MYSELF) == 0)
        flags |= HS_NODE_NOADDR;
    ix = core_node_add(c, &from->id, flags);
    HS_ASSERT(ix != NIL16);
    core_node_address(c, ix, from->ip, tls ? from->tls_port : from->port,
                      tls ? from->port : from->tls_port, from->cport);
    take_names(c, ix, from);
    edit_cold(c, ix)->config_epoch = from->config_epoch;
    edit_past(c, ix)->pfail_at = c->now.mono.ms;
    edit_past(c, ix)->fail_at = c->now.mono.ms;
    if (ix != SELF) {
        bool waited_for = from->ping_sent_ms != 0 || (flags & HS_NODE_NOADDR) != 0;
        c->hot[ix].ping_sent = waited_for ? c->now.mono.ms : 0;
        c->hot[ix].pong_received = from->pong_received_ms == 0 ? 0 : c->now.mono.ms;
    }
    core_cache_sync(c, ix);
}

/* Call after the nodes are loaded. */
void core_load_self(struct hs_core *c, const struct hs_topo *boot)
{
    c->vote.last_epoch = boot->last_vote_epoch;
    c->current_epoch = boot->current_epoch;
    for (uint32_t i = 0; i < c->nodes_n; i++)
        if (cold_of(c, i)->config_epoch > c->current_epoch)
            c->current_epoch = cold_of(c, i)->config_epoch;
    c->sent_epoch = c->current_epoch;
    core_tree_join(c);
    core_tree_restore(c, &boot->last_stream);
    if (!has_flag(c, SELF, HS_NODE_SLAVE))
        core_node_flags(c, SELF, HS_NODE_MASTER, 0);
    core_node_flags(c, SELF, HS_NODE_MYSELF, HS_NODE_PFAIL | HS_NODE_FAIL | HS_NODE_NOADDR);
    if ((cold_of(c, SELF)->name_bits & NAME_SHARD) == 0) { /* Redis 7.0 saves no shard ID */
        struct hs_node_id shard;
        core_random_id(c, &shard);
        core_set_shard(c, SELF, shard.hex);
    }
    c->own.tag_layers = boot->tag_layers;
    core_tags_apply(c);
    core_services_set_drained(c, boot->nodes[0].is_drained);
    if (boot->nodes[0].self_report != NULL)
        core_self_report_set(c, boot->nodes[0].self_report);
}
