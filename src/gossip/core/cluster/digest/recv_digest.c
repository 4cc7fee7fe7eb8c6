/* recv_digest.c - applies a peer's digest (digest.c): PONG times and changed headers. */
#include "cluster/calls.h"

enum { CHANGED_PART = 4 }; /* changed members may fill 1/4 of the ping queue */

/* Hashes the sender's slots, config epoch and master. Never returns 0. */
static uint16_t header_fingerprint(const struct message *m)
{
    uint64_t h = m->view->slots_hash ^ m->config_epoch * UINT64_C(0x9e3779b97f4a7c15);

    for (uint32_t i = 0; i < HS_ID_LEN; i += 8) {
        h = (h ^ hs_get64(m->slaveof + i)) * UINT64_C(0xd6e8feb86659fd93);
        h ^= h >> 32;
    }
    return (uint16_t)(h % UINT16_MAX + 1);
}

/* Records a member's header fingerprint. If its members differ from ours, pings a random node for
 * gossip, because a large cluster converges slowly at one message per second. A header that names
 * an unknown master gets no fingerprint, so that no digest postpones the next PING. */
void core_digest_header(struct hs_core *c, uint16_t ix, const struct message *m)
{
    uint64_t shown = m->members_hash;
    bool is_applied = !has_flag(c, ix, HS_NODE_SLAVE) || cold_of(c, ix)->master != NIL16;

    core_node_peer(c, ix, shown != 0 ? PEER_HEARSAY : PEER_STOCK);
    c->cache.summaries[c->hot[ix].cache_pos].header_fingerprint =
        is_applied ? header_fingerprint(m) : 0;
    if (core_gossip_mode(c, shown) == GOSSIP_MEMBERS_DIFFER)
        core_discover_members(c);
}

/* Pings the members whose header has changed without our knowledge: a message was lost or
 * reordered, or the change was not broadcast. All nodes notice this together, so each waits for
 * half a ping interval after the member's last frame. If the queue is full, the next digest
 * retries. */
static void ping_changed(struct hs_core *c, struct run r, const uint8_t *entry, uint32_t wall_s)
{
    int64_t after_ms = core_ping_after_ms(c) / 2 + c->wall_ahead_ms;

    for (uint32_t k = 0; k < r.n; k++, entry += HS_DIGEST_ENTRY_LEN) {
        const struct summary *b = &c->cache.summaries[r.pos + k];
        uint32_t age_s = hs_get16(entry), fingerprint = hs_get16(entry + 2);
        uint16_t ix = c->members.nodes[r.rank + k];
        if (b->expected_flags == 0 || b->header_fingerprint == 0 || fingerprint == 0 ||
            fingerprint == b->header_fingerprint || age_s == AGE_NONE)
            continue;
        if ((int64_t)(wall_s - age_s) * 1000 > last_data_received(c, ix) + after_ms)
            core_queue_ping(c, ix, PING_QUEUE_MAX / CHANGED_PART);
    }
}

static void read_unusual(struct hs_core *c, uint16_t sender, struct run r, const uint8_t *entry,
                         uint32_t wall_s)
{
    for (uint32_t k = 0; k < r.n; k++, entry += HS_DIGEST_ENTRY_LEN) {
        uint16_t ix = c->members.nodes[r.rank + k], age_s = hs_get16(entry);
        const struct summary *b = &c->cache.summaries[r.pos + k];
        bool same = hs_get16(entry + 2) == b->header_fingerprint && b->header_fingerprint != 0;
        if (b->expected_flags == 0 && age_s != AGE_NONE && ix != SELF && ix != sender)
            core_reported_healthy(c, sender, ix, same ? wall_s - age_s : 0);
    }
}

/* Does not add, remove or reorder nodes, so cache positions stay valid throughout. */
void core_digest_read(struct hs_core *c, uint16_t sender, const struct message *m,
                      const struct hs_ext *ext)
{
    uint32_t wall_s = hs_get32(ext->data + HS_X_DIGEST_WALL), latest_s = core_latest_pong_s(c);
    const uint8_t *entries = ext->data + HS_X_DIGEST_ENTRIES;

    /* With different members, the entries cannot be matched to nodes. With a clock that runs ahead,
     * they would make a dead node look alive for too long. */
    if (m->members_hash != c->members.hash ||
        hs_get16(ext->data + HS_X_DIGEST_COUNT) != c->members.n || wall_s > latest_s) {
        COUNT(c, digests_unread);
        return;
    }
    COUNT(c, digests);
    for (struct run r = {0}; r.rank + r.n < c->members.n;) {
        r = core_next_run(c, r);
        const uint8_t *entry = entries + r.rank * HS_DIGEST_ENTRY_LEN;
        uint32_t others = core_digest_read_run(entry, c->cache.summaries + r.pos, r.n, wall_s);
        if ((others & UNUSUAL) != 0)
            read_unusual(c, sender, r, entry, wall_s);
        if ((others & CHANGED) != 0)
            ping_changed(c, r, entry, wall_s);
    }
}
