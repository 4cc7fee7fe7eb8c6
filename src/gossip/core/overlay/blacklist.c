/* blacklist.c - temporarily keeps gossip from adding forgotten nodes again. */
#include "overlay/overlay.h"

static struct blacklisted *find_blacklisted(struct hs_core *c, const void *id)
{
    for (uint32_t i = 0; i < c->blacklist_n; i++)
        if (memcmp(c->blacklist[i].id.hex, id, HS_ID_LEN) == 0)
            return &c->blacklist[i];
    return NULL;
}

static struct blacklisted *soonest_over(struct hs_core *c)
{
    struct blacklisted *b = &c->blacklist[0];

    for (uint32_t i = 1; i < c->blacklist_n; i++)
        b = c->blacklist[i].until < b->until ? &c->blacklist[i] : b;
    if (b->until > c->now.mono.ms)
        COUNT(c, blacklist_full);
    return b;
}

void core_blacklist_add(struct hs_core *c, const void *id, int64_t ttl_ms)
{
    struct blacklisted *b = find_blacklisted(c, id);

    if (b == NULL) {
        b = c->blacklist_n < BLACKLIST_MAX ? &c->blacklist[c->blacklist_n++] : soonest_over(c);
        memcpy(b->id.hex, id, HS_ID_LEN);
    }
    b->until = c->now.mono.ms + ttl_ms;
    uint16_t ix = core_index_find(c, id);
    b->version = c->mesh.is_sparse && ix != NIL16 ? c->mesh.entries[ix].version : 0;
    core_owe_bans(c);
}

bool core_blacklisted(struct hs_core *c, const void *id)
{
    const struct blacklisted *b = find_blacklisted(c, id);

    return b != NULL && b->until > c->now.mono.ms;
}

/* Whether the node was forgotten after it wrote this record version, even if the ban expired. */
bool core_blacklist_outlives(struct hs_core *c, const void *id, uint64_t version)
{
    const struct blacklisted *b = find_blacklisted(c, id);

    return b != NULL && b->version != 0 && version <= b->version;
}
