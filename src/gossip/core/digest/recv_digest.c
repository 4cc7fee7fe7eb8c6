/* recv_digest.c - a digest that a peer sent: when members last sent a PONG, and whose
 * header is no longer the one we have (digest.c).
 */
#include "core_int.h"

enum { CHANGED_PART = 4 }; /* of the ping queue is for members whose header changed */

/* Of the header of a PING or PONG, without what changes all the time; never 0. */
static uint16_t header_fingerprint(const struct message *m)
{
    uint64_t h = m->view->slots_hash ^ m->config_epoch * UINT64_C(0x9e3779b97f4a7c15);

    for (uint32_t i = 0; i < HS_ID_LEN; i += 8) {
        h = (h ^ hs_get64(m->slaveof + i)) * UINT64_C(0xd6e8feb86659fd93);
        h ^= h >> 32;
    }
    return (uint16_t)(h % UINT16_MAX + 1);
}

/* A PING, PONG or MEET of a member. If its members are not ours, one of us lacks somebody,
 * so we ping a random node for its gossip: with one message a second it takes a large
 * cluster long to know itself. */
void core_digest_header(struct hs_core *c, uint16_t ix, const struct message *m)
{
    uint64_t shown = m->members_hash;

    core_node_peer(c, ix, shown != 0 ? PEER_HEARSAY : PEER_STOCK);
    c->cache.summaries[c->hot[ix].cache_pos].header_fingerprint = header_fingerprint(m);
    if (core_gossip_mode(c, shown) == GOSSIP_MEMBERS_DIFFER)
        core_discover_members(c);
}

/* It sent somebody a PONG well after its last message to us, with another header than the
 * one we have: a message of its own was lost on the way to us, or overtaken, or the change is
 * one that is not broadcast, such as a slot that went. All nodes see that at about the same
 * time, so none pings again before a quarter of a node timeout. If the queue is full, the
 * next digest says it again. */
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

/* Nothing in here adds, removes or moves a node. */
void core_digest_read(struct hs_core *c, uint16_t sender, const struct message *m,
                      const struct hs_ext *ext)
{
    uint32_t wall_s = hs_get32(ext->data + HS_X_DIGEST_WALL), latest_s = core_latest_pong_s(c);
    const uint8_t *entries = ext->data + HS_X_DIGEST_ENTRIES;

    /* A member came or went: gossip says who. Or its clock is ahead, and the PONG times of a
     * node that has died would be believed, and passed on, for too long. */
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
