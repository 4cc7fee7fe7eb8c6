/* digest.c - writes digests, which give the liveness of all members in four bytes each.
 *
 * A gossip entry takes 104 bytes, so a message covers only a tenth of the cluster. Two hearsayd
 * nodes with the same members (members.c) can omit the IDs. A digest lists, in ID order, the age of
 * each member's last PONG and a 16-bit fingerprint of its header. A node thus gets fresh PONG times
 * for all members every second, and needs few PINGs of its own.
 *
 * If a fingerprint differs, the receiver ignores the PONG time and pings that member, to learn the
 * missed role, epoch or slots. PFAIL nodes still travel as gossip entries. Redis and Valkey send no
 * members hash, so they never get a digest.
 */
#include "cluster/calls.h"

enum { FULL_GOSSIP_MAX = 4 }; /* messages with a full gossip section per tick */

/* Chooses the gossip mode from the members hash in a peer's header, which is 0 if absent. */
enum gossip_mode core_gossip_mode(const struct hs_core *c, uint64_t members_hash)
{
    if (!core_digests(c) || members_hash == 0)
        return GOSSIP_FULL;
    return members_hash == c->members.hash ? GOSSIP_WITH_DIGEST : GOSSIP_MEMBERS_DIFFER;
}

/* An unknown sender gets full gossip, unless its member list is the local list plus itself. */
enum gossip_mode core_gossip_mode_stranger(const struct hs_core *c, const struct message *m)
{
    uint64_t members_hash = m->members_hash;
    uint64_t without_it = members_hash - hs_wire_id_hash(0, m->sender);

    return core_digests(c) && members_hash != 0 && without_it == c->members.hash ? GOSSIP_SHORT
                                                                                 : GOSSIP_FULL;
}

/* Limits gossip when thousands of links open at once. Full sections would send 200 MB of redundant
 * data to each of 5,000 nodes. A link's first messages are therefore short, and hearsayd peers,
 * which do not depend on gossip for liveness, get at most FULL_GOSSIP_MAX full sections per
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
