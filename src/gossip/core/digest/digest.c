/* digest.c - a digest: what hearsayds send each other about all members at once.
 *
 * A gossip entry spends 104 bytes on saying that a node answered a moment ago, so a
 * message has entries for a tenth of the cluster, and large clusters live on thousands of
 * messages. Two nodes with the same members (members.c) need no names: four bytes for each,
 * in the order of ids, say how long ago it last sent a PONG, and which header it sent then.
 * With a digest in every message a node gets fresh PONG times of all members every second,
 * and has to ping hardly anybody itself.
 *
 * The header is given as a fingerprint of 16 bits. A receiver that has another one does not
 * take the PONG time, and pings the node itself: so a role, epoch or claim that it missed
 * arrives.
 *
 * PFAIL nodes, and a few others, are gossip entries as ever. A peer whose header has no
 * members hash gets gossip alone: stock servers never see a digest.
 */
#include "core_int.h"

enum { FULL_GOSSIP_MAX = 4 }; /* messages with all their gossip, in a tick */

/* For a peer whose header has that members hash; 0 for none. */
enum gossip_mode core_gossip_mode(const struct hs_core *c, uint64_t members_hash)
{
    if (!core_digests(c) || members_hash == 0)
        return GOSSIP_FULL;
    return members_hash == c->members.hash ? GOSSIP_WITH_DIGEST : GOSSIP_MEMBERS_DIFFER;
}

/* An unknown sender gets what the protocol wants, unless it knows all our members. It
 * counts itself among them, and we do not. */
enum gossip_mode core_gossip_mode_stranger(const struct hs_core *c, const struct message *m)
{
    uint64_t members_hash = m->members_hash;
    uint64_t without_it = members_hash - core_id_hash(0, m->sender);

    return core_digests(c) && members_hash != 0 && without_it == c->members.hash ? GOSSIP_SHORT
                                                                                 : GOSSIP_FULL;
}

/* When a large cluster forms, or a node of it is back, thousands of connections begin at
 * once. If the first PING on each, and its PONG, had all their gossip, a node of 5,000 would
 * be sent 200 MB that say the same. So the first ones are short; and other hearsayds, which
 * do not need gossip to learn that we are healthy, get full gossip only so many times in a
 * tick. */
enum gossip_mode core_limit_full_gossip(struct hs_core *c, enum gossip_mode mode, bool is_short)
{
    if (!core_digests(c) || (mode == GOSSIP_FULL && !is_short))
        return mode;
    if (is_short && mode != GOSSIP_MEMBERS_DIFFER)
        return GOSSIP_SHORT;
    if (c->full_gossip.at != c->now.mono.ms / TICK_MS) {
        c->full_gossip.at = c->now.mono.ms / TICK_MS;
        c->full_gossip.n = 0;
    }
    if (c->full_gossip.n == FULL_GOSSIP_MAX) {
        COUNT(c, pings_short);
        return GOSSIP_SHORT;
    }
    c->full_gossip.n++;
    return mode;
}

static bool is_healthy(const struct hs_core *c, uint16_t ix)
{
    return !has_flag(c, ix, HS_NODE_PFAIL | HS_NODE_FAIL | HS_NODE_NOADDR | HS_NODE_MYSELF);
}

/* Writes the extension: hs_wire_ext_digest_len() bytes. */
void core_digest_put(const struct hs_core *c, uint8_t *dst)
{
    uint32_t wall_s = (uint32_t)(c->now.wall.ms / 1000);
    uint8_t *entries = hs_wire_put_ext_digest(dst, wall_s, (uint16_t)c->members.n);

    for (struct run r = {0}; r.rank + r.n < c->members.n;) {
        r = core_next_run(c, r);
        uint8_t *entry = entries + r.rank * HS_DIGEST_ENTRY_LEN;
        if (!core_digest_put_run(entry, c->cache.summaries + r.pos, r.n, wall_s))
            continue;
        for (uint32_t k = 0; k < r.n; k++)
            if (c->cache.summaries[r.pos + k].expected_flags == 0 &&
                !is_healthy(c, c->members.nodes[r.rank + k]))
                hs_put16(entry + k * HS_DIGEST_ENTRY_LEN, AGE_NONE);
    }
}
