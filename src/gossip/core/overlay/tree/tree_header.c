/* tree_header.c - advertises and detects support for tree broadcast in heartbeat headers. */
#include "tree.h"

/* Records when this node first knew another member, or a former member's address. All later
 * broadcasts must reach this node. */
void core_tree_join(struct hs_core *c)
{
    struct tree *t = c->mesh.tree;

    if (t != NULL && t->joined_at == 0 && (c->nodes_n > 1 || c->contacts.n > 0))
        t->joined_at = t->owed_from = c->now.mono.ms;
}

void core_tree_put_header(const struct hs_core *c, uint8_t *header)
{
    const struct tree *t = c->mesh.tree;

    if (t == NULL)
        return;
    int64_t member_ms = t->joined_at == 0 ? 0 : c->now.mono.ms - t->joined_at;

    header[HS_OFF_ABILITIES] |= HS_ABLE_STREAMS | (t->streams_n > 0 ? HS_ABLE_STREAMING : 0);
    header[HS_OFF_READS_ASKS] = 1;
    hs_put32(header + HS_OFF_MEMBER_MS, (uint32_t)sooner(member_ms, UINT32_MAX));
}

/* Reads a PING, PONG or MEET, before link->has_header is set. */
void core_tree_read_header(struct hs_core *c, struct link *link, const uint8_t *header)
{
    struct tree *t = c->mesh.tree;

    if (t == NULL)
        return;
    link->reads_streams = (hs_wire_marks(header).abilities & HS_ABLE_STREAMS) != 0;
    if (link->node != NIL16)
        edit_cold(c, link->node)->lacks_streams = !link->reads_streams;
    if (!link->reads_streams)
        return;
    link->joined_at = c->now.mono.ms - hs_wire_member_ms(header);
    t->is_streaming |= (hs_wire_marks(header).abilities & HS_ABLE_STREAMING) != 0;
    t->is_choice_due |= link->outbound && !link->has_header;
}

/* False if no other member supports tree broadcast: all are Redis or Valkey. */
bool tree_may_have_reader(const struct hs_core *c)
{
    if (c->mesh.tree->open != 0 || c->mesh.overlay_n > 0 ||
        (core_may_have_clones(c) && c->contacts.n > 0))
        return true;
    for (uint16_t i = 1; i < c->nodes_hi; i++)
        if (is_used(c, i) && !cold_of(c, i)->lacks_streams)
            return true;
    return false;
}

/* Whether to publish through the tree. Stays true after the first message, because a removed member
 * may return. Also true with a cluster name, because the node may be about to join. */
bool core_tree_has_readers(const struct hs_core *c)
{
    return c->mesh.tree != NULL &&
           (c->mesh.tree->published > 0 || c->conf.cluster_name != 0 || tree_may_have_reader(c));
}
