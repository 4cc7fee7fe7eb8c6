/* details.c - gives a node its own `cold` and `past` for as long as it needs them.
 *
 * A fleet member exchanges frames with a few members. All other members have the same `cold` and
 * `past`, so they share one copy of each. Each pool has a place for every node, and cannot run out.
 */
#include "table/table.h"

/* A member that this node knows only from a record without slots, master or epoch. */
static const struct cold plain = {.master = NIL16, .peer = PEER_HEARSAY, .ext_level = EXT_FULL};

void core_details_init(struct hs_core *c)
{
    memcpy(&c->colds[SHARED_PLACE], &plain, sizeof(plain));
}

static uint16_t take(struct pool *p)
{
    return p->free_n > 0 ? p->free[--p->free_n] : ++p->taken_n;
}

static void give_back(struct pool *p, uint16_t *place)
{
    if (*place != SHARED_PLACE)
        p->free[p->free_n++] = *place;
    *place = SHARED_PLACE;
}

void core_cold_unshare(struct hs_core *c, uint32_t ix)
{
    c->details[ix].cold = take(&c->cold_pool);
    memcpy(&c->colds[c->details[ix].cold], &c->colds[SHARED_PLACE], sizeof(struct cold));
}

void core_past_unshare(struct hs_core *c, uint32_t ix)
{
    c->details[ix].past = take(&c->past_pool);
    memset(&c->pasts[c->details[ix].past], 0, sizeof(struct past));
}

static bool is_equal(const void *a, const void *b, size_t len)
{
    return memcmp(a, b, len) == 0;
}

/* Gives up each of the node's copies that equals the shared copy. */
void core_details_share(struct hs_core *c, uint16_t ix)
{
    if (!core_has_own_details(c, ix))
        return;
    if (is_equal(cold_of(c, ix), &c->colds[SHARED_PLACE], sizeof(struct cold)))
        give_back(&c->cold_pool, &c->details[ix].cold);
    if (is_equal(past_of(c, ix), &c->pasts[SHARED_PLACE], sizeof(struct past)))
        give_back(&c->past_pool, &c->details[ix].past);
    if (!core_has_own_details(c, ix))
        core_node_changed(c, ix); /* snapshots no longer refresh its link times */
}

/* Discards the node's own copies. */
void core_details_remove(struct hs_core *c, uint16_t ix)
{
    give_back(&c->cold_pool, &c->details[ix].cold);
    give_back(&c->past_pool, &c->details[ix].past);
}

void core_details_check(const struct hs_core *c)
{
    static const struct past none;
    uint32_t colds_n = 0, pasts_n = 0;

    for (uint32_t ix = 0; ix < c->nodes_hi; ix++) {
        const struct details *d = &c->details[ix];
        colds_n += d->cold != SHARED_PLACE;
        pasts_n += d->past != SHARED_PLACE;
        HS_ASSERT(is_used(c, ix) || (d->cold == SHARED_PLACE && d->past == SHARED_PLACE));
    }
    HS_ASSERT(colds_n + c->cold_pool.free_n == c->cold_pool.taken_n);
    HS_ASSERT(pasts_n + c->past_pool.free_n == c->past_pool.taken_n);
    HS_ASSERT(is_equal(&c->colds[SHARED_PLACE], &plain, sizeof(plain)));
    HS_ASSERT(is_equal(&c->pasts[SHARED_PLACE], &none, sizeof(none)));
}
