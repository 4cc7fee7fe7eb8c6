/* blacklist.c - remembers forgotten nodes (docs/internals/mesh.md, "Forgotten members").
 *
 * A ban keeps gossip from adding a node again for a time. The entry then stays as a tombstone,
 * which rejects the versions of the node's mesh entry that predate the ban.
 */
#include "overlay/overlay.h"

/* Each relay rounds a ban down to seconds, so other nodes' bans can outlast the local ban. */
enum { RELAY_ROUNDING_MS = 10000 };

/* The position in ID order at which the ID is, or would be inserted. */
static uint32_t rank_of(const struct blacklist *l, const void *id)
{
    uint32_t low = 0, high = l->n;

    while (low < high) {
        uint32_t middle = (low + high) / 2;
        if (memcmp(l->v[l->by_id[middle]].id.hex, id, HS_ID_LEN) < 0)
            low = middle + 1;
        else
            high = middle;
    }
    return low;
}

/* NULL if the node was never forgotten. */
struct blacklisted *core_blacklist_find(const struct hs_core *c, const void *id)
{
    const struct blacklist *l = &c->blacklist;
    uint32_t rank = rank_of(l, id);
    struct blacklisted *b = rank < l->n ? &l->v[l->by_id[rank]] : NULL;

    return b != NULL && memcmp(b->id.hex, id, HS_ID_LEN) == 0 ? b : NULL;
}

static struct blacklisted *soonest_over(const struct blacklist *l)
{
    struct blacklisted *b = &l->v[0];

    for (uint32_t i = 1; i < l->n; i++)
        b = l->v[i].until < b->until ? &l->v[i] : b;
    return b;
}

/* Finds or adds the node's entry. A full table evicts the entry whose ban ends first. */
static struct blacklisted *entry_for(struct hs_core *c, const void *id)
{
    struct blacklist *l = &c->blacklist;
    struct blacklisted *b = core_blacklist_find(c, id);
    uint32_t rank;

    if (b != NULL)
        return b;
    if (l->n < core_blacklist_max(&c->opts)) {
        b = &l->v[l->n];
    } else {
        b = soonest_over(l);
        c->counters[COUNT_blacklist_full] += b->until > c->now.mono.ms;
        rank = rank_of(l, b->id.hex);
        memmove(&l->by_id[rank], &l->by_id[rank + 1], (--l->n - rank) * sizeof(*l->by_id));
    }
    rank = rank_of(l, id);
    memmove(&l->by_id[rank + 1], &l->by_id[rank], (l->n++ - rank) * sizeof(*l->by_id));
    l->by_id[rank] = (uint16_t)(b - l->v);
    *b = (struct blacklisted){0};
    memcpy(b->id.hex, id, HS_ID_LEN);
    return b;
}

/* Records that the versions of the node's entry up to `version` are obsolete. */
struct blacklisted *core_tombstone_add(struct hs_core *c, const void *id, uint64_t version)
{
    struct blacklisted *b = entry_for(c, id);

    b->version = version > b->version ? version : b->version;
    return b;
}

void core_blacklist_add(struct hs_core *c, const void *id, int64_t ttl_ms)
{
    uint16_t ix = core_index_find(c, id);
    struct blacklisted *b = core_tombstone_add(
        c, id, c->mesh.is_sparse && ix != NIL16 ? c->mesh.entries[ix].version : 0);

    b->until = c->now.mono.ms + ttl_ms;
    b->lifted_until = 0;
    c->blacklist.until = later(c->blacklist.until, b->until);
    core_owe_ban_all(c, b);
    core_hurry_all(c);
}

bool core_blacklisted(const struct hs_core *c, const void *id)
{
    const struct blacklisted *b = core_blacklist_find(c, id);

    return b != NULL && b->until > c->now.mono.ms;
}

/* An operator has met the node. If it was forgotten recently, this node keeps it against all bans
 * that have begun so far. The other nodes add it when their bans end. */
void core_blacklist_lift(struct hs_core *c, const void *id)
{
    struct blacklisted *b = core_blacklist_find(c, id);

    if (b != NULL && b->until != 0 && c->now.mono.ms < b->until + RELAY_ROUNDING_MS)
        b->lifted_until = later(b->until, c->now.mono.ms + (int64_t)c->conf.blacklist_ttl_s * 1000);
}

/* Whether a MEET overrides a ban of the node that has ttl_ms left. */
bool core_blacklist_is_lifted(const struct hs_core *c, const void *id, int64_t ttl_ms)
{
    const struct blacklisted *b = core_blacklist_find(c, id);

    return b != NULL && c->now.mono.ms + ttl_ms <= b->lifted_until;
}
