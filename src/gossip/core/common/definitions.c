/* definitions.c - carries requests for definitions, and their replies, between members.
 *
 * The core neither stores nor reads definitions: the caller does (src/gossip/fetcher). The
 * core chooses whom to ask. The first choice is the member that delivered the record, so the
 * requests of all members form a tree. The second choice is a member that delivered another copy,
 * because that member does not wait for this node. Either may be dead, so later attempts
 * go to any neighbour and then to the member itself.
 */
#include "common/common.h"

enum { LINK_MS = 2000 }; /* how long a link to the member is wanted for one request */

bool hs_core_has_member(struct hs_core *c, const struct hs_node_id *id)
{
    return core_index_find(c, id->hex) != NIL16;
}

uint32_t hs_core_links_lost(const struct hs_core *c)
{
    return c->mesh.links_lost_n;
}

static const struct hs_link *link_to(struct hs_core *c, uint16_t ix)
{
    const struct neighbour *n = c->mesh.is_sparse ? core_neighbour_of(c, ix) : NULL;

    if (n != NULL)
        return &n->link;
    return cold_of(c, ix)->link_state == LINK_UP && !core_expires(c, ix) ? &cold_of(c, ix)->outbound
                                                                         : NULL;
}

static const struct hs_link *link_to_sender(struct hs_core *c, uint16_t ix)
{
    return ix != SELF && is_used(c, ix) && core_neighbour_of(c, ix) != NULL ? link_to(c, ix) : NULL;
}

static const struct hs_link *random_neighbour(struct hs_core *c)
{
    const struct mesh *m = &c->mesh;
    uint32_t first = m->neighbours_hi > 0 ? hs_prng_below(&c->prng, m->neighbours_hi) : 0;

    for (uint32_t k = 0; k < m->neighbours_hi; k++) {
        const struct neighbour *n = &m->neighbours[(first + k) % m->neighbours_hi];
        if (n->node != SELF)
            return &n->link;
    }
    return NULL;
}

/* NULL if nobody can be asked now. */
static const struct hs_link *choose_link(struct hs_core *c, uint16_t ix, uint32_t attempt)
{
    const struct hs_link *direct = link_to(c, ix), *source = NULL;

    if (!c->mesh.is_sparse || (direct != NULL && attempt != 1))
        return direct;
    if (attempt == 0)
        source = link_to_sender(c, c->mesh.entries[ix].sender);
    if (source == NULL && attempt <= 1)
        source = link_to_sender(c, c->mesh.entries[ix].second_sender);
    if (attempt >= HS_DEFINITIONS_ATTEMPTS / 2 && core_mesh_is_alive(c, ix) &&
        !has_flag(c, ix, HS_NODE_NOADDR))
        c->above->want_link(c, ix, LINK_MS);
    return source != NULL ? source : random_neighbour(c);
}

static void send_item(struct hs_core *c, struct hs_link l, const struct hs_item *item)
{
    if (core_link(c, l) == NULL ||
        core_bytes_left(c) < HS_MESH_HDR_LEN + HS_ITEM_MAX + item->data_len + HS_HDR_LEN)
        return;
    uint8_t *frame = c->out->bytes + c->out->bytes_n;

    core_mesh_send(c, l, 0, HS_MESH_HDR_LEN + hs_wire_put_item(frame + HS_MESH_HDR_LEN, item));
}

void core_cmd_definitions(struct hs_core *c, const struct hs_cmd *cmd)
{
    const struct hs_definitions_message *m = cmd->definitions.message;
    uint16_t ix = core_index_find(c, cmd->definitions.id.hex);
    struct hs_item item = {.id = (const uint8_t *)cmd->definitions.id.hex,
                           .number = m->hash,
                           .data = m->fields,
                           .data_len = m->fields_n};

    if (cmd->type == HS_CMD_DEFINITIONS_SEND) {
        item.type = HS_ITEM_DEFINITIONS;
        send_item(c, m->link, &item);
        COUNT(c, definitions_sent);
    } else if (cmd->type == HS_CMD_DEFINITIONS_KNOWN) {
        if (cmd->definitions.is_for_all)
            core_all_nodes_changed(c);
        else if (ix != NIL16)
            core_node_changed(c, ix);
    } else if (ix != NIL16 && ix != SELF) {
        const struct hs_link *l = choose_link(c, ix, m->attempt);
        item.type = HS_ITEM_DEFINITIONS_WANTED;
        if (l != NULL)
            send_item(c, *l, &item);
        c->counters[COUNT_definitions_asked] += l != NULL;
    }
}

/* Such an item has a frame to itself. The frame has no other effect, as it may reach a full mesh.
 */
bool core_recv_definitions(struct hs_core *c, const struct hs_event *ev)
{
    uint32_t off = HS_MESH_HDR_LEN;
    struct hs_item item;

    if (ev->recv.msg->type != HS_MSG_MESH || !hs_wire_item_next(ev->recv.msg, &off, &item) ||
        (item.type != HS_ITEM_DEFINITIONS && item.type != HS_ITEM_DEFINITIONS_WANTED))
        return false;
    core_act(c, HS_ACT_DEFINITIONS);
    return true;
}
