/* bans.c - follows another node's CLUSTER FORGET, and keeps the forgotten node out. */
#include "common/common.h"

void core_forget_heard(struct hs_core *c, uint16_t sender, const uint8_t *id, uint64_t ttl_s)
{
    uint16_t ix = core_index_find(c, id);

    if (ix == NIL16 || ix == SELF || ix == sender || ix == cold_of(c, SELF)->master)
        return; /* never forget this node, its master, or the sender of the current message */
    ttl_s = ttl_s > 3600 ? 3600 : ttl_s; /* an hour bounds what a peer can impose */
    /* The message may have waited through a stall, and the node may have been added again. If the
     * ban is recent after all, the peers repeat it. */
    if (c->now.mono.ms < c->pause.pfail_after && c->pause.longest_ms >= 1000) {
        if (ttl_s <= (uint64_t)c->pause.longest_ms / 1000)
            return;
        ttl_s -= (uint64_t)c->pause.longest_ms / 1000;
    }
    if (core_blacklist_is_lifted(c, id, (int64_t)ttl_s * 1000))
        return;
    core_blacklist_add(c, id, (int64_t)ttl_s * 1000);
    core_note_id(c, HS_NOTE_FORGOTTEN, id, sender, (int64_t)ttl_s);
    core_node_remove(c, ix);
    c->state.is_due = true;
}

/* A direct member writes no newer version when it returns, so no tombstone covers its stub while it
 * has not failed. */
bool core_tombstone_covers(uint64_t version, bool has_failed, uint64_t tombstone)
{
    return version <= tombstone && (version % 2 == 0 || has_failed);
}

/* Whether CLUSTER FORGET has made a relayed entry obsolete. If so, tells the sender. `status` is
 * the entry's status item, or NULL. */
bool core_is_forgotten(struct hs_core *c, struct neighbour *from, const struct hs_item *item,
                       const struct hs_item *status)
{
    const struct blacklisted *b = core_blacklist_find(c, item->id);
    bool has_failed = status != NULL && status->small == HS_MESH_FAIL;

    if (b == NULL || (b->until <= c->now.mono.ms &&
                      !core_tombstone_covers(item->number, has_failed, b->version)))
        return false;
    core_owe_ban(c, from, b);
    return true;
}
