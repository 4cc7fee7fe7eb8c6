/* own_receipts.c - learns that another member has this node's record, from the usual heartbeats.
 *
 * A link keeps its frames in order, so the reply to a heartbeat confirms the record that was sent
 * before that heartbeat. An equal hash of all entries confirms the record too.
 */
#include "overlay/overlay.h"

/* Call before a heartbeat that wants a reply. The next reply answers the oldest such heartbeat. */
void core_receipt_expect(struct hs_core *c, struct neighbour *n)
{
    _Static_assert(SELF == 0, "the first bits of a neighbour's updates are this node's");
    if (n->receipt_version == 0 && (core_owed_of(c, n)[0] & OWES_RECORD) == 0)
        n->receipt_version = c->mesh.entries[SELF].version;
}

void core_receipt_read(struct hs_core *c, struct neighbour *n, bool is_reply, uint64_t hash)
{
    struct mesh *m = &c->mesh;
    uint64_t version = hash == m->hash ? m->entries[SELF].version
                       : is_reply      ? n->receipt_version
                                       : 0;

    n->receipt_version = is_reply ? 0 : n->receipt_version;
    if (version <= m->confirmed_version)
        return;
    m->confirmed_version = version;
    core_changed(c);
}
