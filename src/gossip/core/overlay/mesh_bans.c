/* mesh_bans.c - sends bans and tombstones to neighbours.
 *
 * One bit per neighbour and blacklist entry says that the entry has to be sent. A mass FORGET
 * therefore costs each link one item per member.
 */
#include "overlay/overlay.h"

enum { FRAME_BANS_MAX = 64 }; /* each may cause a log note at the receiver */

uint32_t core_owed_bans_stride(const struct hs_core_opts *opts)
{
    return core_blacklist_max(opts) / 8 + 1;
}

static uint8_t *owed_of(const struct hs_core *c, const struct neighbour *n)
{
    return c->mesh.owed_bans + (size_t)(n - c->mesh.neighbours) * core_owed_bans_stride(&c->opts);
}

/* `n` may be NULL. */
void core_owe_ban(struct hs_core *c, struct neighbour *n, const struct blacklisted *b)
{
    uint32_t k = (uint32_t)(b - c->blacklist.v);

    if (n == NULL)
        return;
    owed_of(c, n)[k / 8] |= (uint8_t)(1U << k % 8);
    n->owes_bans = c->mesh.routine.is_due = true;
}

void core_owe_ban_all(struct hs_core *c, const struct blacklisted *b)
{
    for (uint32_t i = 0; i < c->mesh.neighbours_hi; i++)
        if (c->mesh.neighbours[i].node != SELF)
            core_owe_ban(c, &c->mesh.neighbours[i], b);
}

void core_owe_no_bans(struct hs_core *c, struct neighbour *n)
{
    if (n->owes_bans)
        memset(owed_of(c, n), 0, core_owed_bans_stride(&c->opts));
    n->owes_bans = false;
}

static uint32_t put_ban(struct hs_core *c, const struct blacklisted *b, uint8_t *dst)
{
    struct hs_item item = {
        .type = HS_ITEM_FORGET, .id = (const uint8_t *)b->id.hex, .number = core_ban_left_s(c, b)};
    uint32_t len = item.number > 0 ? hs_wire_put_item(dst, &item) : 0;

    return len + c->above->put_tombstone(c, b, dst + len);
}

/* Writes some of the entries that the neighbour is owed, and returns their length. */
uint32_t core_mesh_put_bans(struct hs_core *c, struct neighbour *n, uint8_t *dst)
{
    uint8_t *owed = owed_of(c, n);
    uint32_t len = 0, put_n = 0;

    for (uint32_t k = 0; n->owes_bans && k < c->blacklist.n; k++) {
        if ((owed[k / 8] >> k % 8 & 1) == 0)
            continue;
        if (put_n == FRAME_BANS_MAX)
            return len;
        uint32_t ban_len = put_ban(c, &c->blacklist.v[k], dst + len);
        owed[k / 8] &= (uint8_t) ~(1U << k % 8);
        len += ban_len;
        put_n += ban_len > 0;
    }
    n->owes_bans = false;
    return len;
}
