/* view_audience.c - lists the members from which an ask expects an answer (src/gossip/asks). */
#include "core_int.h"

#include <hearsay/core_asks.h>

static struct hs_ask_member describe(const struct hs_core *c, uint16_t ix)
{
    struct hs_ask_member m = {.id = c->hot[ix].id, .process = c->own.process};

    if (ix == SELF)
        return m;
    const struct entry *e = c->mesh.is_sparse ? &c->mesh.entries[ix] : NULL;
    bool has_record = e != NULL && e->record_len != 0;

    m.process = has_record ? e->process : 0;
    m.lacks_asks = !has_record && cold_of(c, ix)->lacks_streams;
    m.is_doubted =
        has_flag(c, ix, HS_NODE_PFAIL | HS_NODE_NOADDR) || c->protocol->is_unstable(c, ix);
    m.is_restarting = past_of(c, ix)->returns_by != 0;
    if (has_flag(c, ix, HS_NODE_FAIL))
        m.presence = past_of(c, ix)->has_left ? HS_PRESENCE_LEFT : HS_PRESENCE_FAILED;
    return m;
}

hs_ix hs_core_members_end(const struct hs_core *c)
{
    return c->nodes_hi;
}

struct hs_ask_member hs_core_member_at(const struct hs_core *c, hs_ix ix, const char **name)
{
    *name = "";
    if (ix >= c->nodes_hi || !is_used(c, ix) || has_flag(c, ix, HS_NODE_HANDSHAKE))
        return (struct hs_ask_member){.presence = HS_PRESENCE_LEFT};
    struct member_texts texts = core_texts_of(c, (uint16_t)ix);

    *name = texts.nodename[0] != '\0' ? texts.nodename : texts.hostname;
    return describe(c, (uint16_t)ix);
}

uint64_t hs_core_changes_n(const struct hs_core *c)
{
    return c->changes.n;
}

/* The journal omits what a direct member's headers change. */
hs_ix hs_core_changed_member(const struct hs_core *c, uint64_t entry)
{
    const struct changes *j = &c->changes;

    if (entry >= j->n || j->n - entry > CHANGES_MAX || !core_may_have_clones(c) ||
        has_direct_members(c))
        return HS_NIL;
    return j->nodes[entry % CHANGES_MAX];
}

struct hs_ask_member hs_core_member_with(const struct hs_core *c, const struct hs_node_id *id)
{
    uint16_t ix = core_index_find(c, id->hex);

    return ix != NIL16 ? describe(c, ix)
                       : (struct hs_ask_member){.id = *id, .presence = HS_PRESENCE_LEFT};
}
