/* mesh_tally.c - failure reports in the overlay (rules 21 to 23).
 *
 * A tally is the set of nodes whose own probe of one member has failed. Neighbours merge their
 * tallies, so every node can count the voters, and a report needs no connection of its own. A set
 * only grows. To withdraw or renew its report, a node opens a higher round, which starts empty.
 *
 * A set is a bitmap over the members in the order of their IDs. Two neighbours with different
 * members exchange lists of IDs instead.
 */
#include "core_int.h"

uint32_t core_tally_stride(const struct hs_core_opts *opts)
{
    return (opts->nodes_max / 64 + 1) * 8;
}

static struct tally *tally_of(const struct hs_core *c, uint16_t ix)
{
    uint16_t place = c->mesh.is_sparse ? c->mesh.entries[ix].tally : 0;

    return place == 0 ? NULL : &c->mesh.tallies[place - 1];
}

static uint8_t *bits_of(const struct hs_core *c, const struct tally *t)
{
    return c->mesh.tally_bits + (size_t)(t - c->mesh.tallies) * core_tally_stride(&c->opts);
}

static uint32_t bitmap_len(const struct hs_core *c)
{
    return (c->members.n + 7) / 8;
}

static bool has_bit(const uint8_t *bits, uint32_t rank)
{
    return (bits[rank / 8] >> rank % 8 & 1) != 0;
}

static void put_bit(uint8_t *bits, uint32_t rank, bool is_set)
{
    bits[rank / 8] = (uint8_t)((bits[rank / 8] & ~(1U << rank % 8)) | (uint32_t)is_set << rank % 8);
}

static int64_t lifetime_ms(const struct hs_core *c)
{
    return 2 * (int64_t)c->conf.node_timeout_ms + core_mesh_slack_ms(c);
}

static struct tally *open_round(struct hs_core *c, uint16_t ix, uint64_t round)
{
    struct mesh *m = &c->mesh;

    if (m->entries[ix].tally == 0)
        m->entries[ix].tally = (uint16_t)++m->tallies_n;
    struct tally *t = tally_of(c, ix);

    *t = (struct tally){.opened_at = c->now.mono.ms, .round = round, .node = ix};
    memset(bits_of(c, t), 0, core_tally_stride(&c->opts));
    return t;
}

void core_tally_drop(struct hs_core *c, uint16_t ix)
{
    struct tally *t = tally_of(c, ix);

    if (t == NULL)
        return;
    const struct tally *last = &c->mesh.tallies[--c->mesh.tallies_n];

    memmove(bits_of(c, t), bits_of(c, last), core_tally_stride(&c->opts));
    *t = *last;
    c->mesh.entries[t->node].tally = c->mesh.entries[ix].tally;
    c->mesh.entries[ix].tally = 0;
}

/* A member has just been added at `rank`, or removed from there. */
void core_tallies_shift(struct hs_core *c, uint32_t rank, bool is_added)
{
    uint32_t n = c->members.n;

    for (uint32_t i = 0; i < c->mesh.tallies_n; i++) {
        uint8_t *bits = bits_of(c, &c->mesh.tallies[i]);
        for (uint32_t k = n - 1; is_added && k > rank; k--)
            put_bit(bits, k, has_bit(bits, k - 1));
        for (uint32_t k = rank; !is_added && k < n; k++)
            put_bit(bits, k, has_bit(bits, k + 1));
        put_bit(bits, is_added ? rank : n, false);
    }
}

static void spread(struct hs_core *c, uint16_t ix)
{
    core_owe_all(c, ix, OWES_TALLY);
    core_hurry_all(c);
}

/* ---- counting ---- */

/* The next voter from *rank on that reports the member, other than this node and the voters whose
 * report came by gossip. NIL16 after the last. */
uint16_t core_tally_next(const struct hs_core *c, uint16_t ix, uint32_t *rank)
{
    const struct tally *t = tally_of(c, ix);

    if (t == NULL || c->now.mono.ms - t->opened_at >= lifetime_ms(c))
        return NIL16;
    for (const uint8_t *bits = bits_of(c, t); *rank < c->members.n;) {
        uint16_t by = c->members.nodes[*rank];
        if (has_bit(bits, (*rank)++) && by != SELF && is_reporter(c, by) &&
            !core_report_has(c, ix, by))
            return by;
    }
    return NIL16;
}

uint32_t core_tally_count(const struct hs_core *c, uint16_t ix)
{
    uint32_t n = 0, rank = 0;

    while (core_tally_next(c, ix, &rank) != NIL16)
        n++;
    return n;
}

/* For snapshots, which cannot afford a count: without gossiped reports, the number of nodes that
 * were voters when their reports arrived. */
uint32_t core_tally_peek(const struct hs_core *c, uint16_t ix)
{
    if (tally_of(c, ix) == NULL)
        return 0;
    return c->hot[ix].row == NIL16 ? tally_of(c, ix)->voters_n : core_tally_count(c, ix);
}

/* How many nodes have reported the member in this round, voters or not. */
uint32_t core_tally_size(const struct hs_core *c, uint16_t ix)
{
    return tally_of(c, ix) == NULL ? 0 : tally_of(c, ix)->bits_n;
}

/* Adds, renews or withdraws our own report. A verdict closes the tally. */
void core_tally_review(struct hs_core *c, uint16_t ix, enum report report, struct review *r)
{
    struct tally *t = tally_of(c, ix);

    if (t != NULL && core_review_is_due(c, r, t->opened_at + lifetime_ms(c))) {
        core_tally_drop(c, ix);
        t = NULL;
    }
    if (c->mesh.entries[ix].status == HS_MESH_FAIL || (t == NULL && report != REPORT_OPENS))
        return;
    bool is_stale = t == NULL || (report == REPORT_NONE && has_bit(bits_of(c, t), r->own_rank));

    if (!is_stale && report == REPORT_OPENS)
        is_stale =
            core_review_is_due(c, r, t->opened_at + lifetime_ms(c) - c->conf.node_timeout_ms / 2);
    if (is_stale) {
        t = open_round(c, ix, t == NULL ? 1 : t->round + 1);
        spread(c, ix);
    }
    if (report >= REPORT_JOINS && !has_bit(bits_of(c, t), r->own_rank)) {
        put_bit(bits_of(c, t), r->own_rank, true);
        t->bits_n++;
        spread(c, ix);
    }
}

/* ---- the wire ---- */

/* Writes the tally, if it is open. Of a long list, it writes a window at a random position. */
uint32_t core_tally_put(struct hs_core *c, uint16_t ix, bool lists_ids, uint8_t *dst)
{
    const struct tally *t = tally_of(c, ix);
    uint8_t ids[HS_TALLY_IDS_MAX * HS_ID_LEN];

    if (t == NULL || c->mesh.entries[ix].status == HS_MESH_FAIL)
        return 0;
    struct hs_item item = {.type = HS_ITEM_TALLY,
                           .id = (const uint8_t *)c->hot[ix].id.hex,
                           .number = t->round,
                           .small = lists_ids ? HS_TALLY_IDS : HS_TALLY_BITMAP,
                           .age_ms = (uint32_t)sooner(c->now.mono.ms - t->opened_at, UINT32_MAX),
                           .data = lists_ids ? ids : bits_of(c, t),
                           .data_len = lists_ids ? 0 : bitmap_len(c)};
    uint32_t from = lists_ids ? hs_prng_below(&c->prng, c->members.n) : 0;

    for (uint32_t k = 0; lists_ids && k < c->members.n && item.data_len < sizeof(ids); k++) {
        uint32_t rank = (from + k) % c->members.n;
        if (has_bit(bits_of(c, t), rank)) {
            memcpy(ids + item.data_len, c->hot[c->members.nodes[rank]].id.hex, HS_ID_LEN);
            item.data_len += HS_ID_LEN;
        }
    }
    return hs_wire_put_item(dst, &item);
}

/* The item's set as a bitmap over our members; NULL if it is a bitmap over other members. */
static const uint8_t *read_set(const struct hs_core *c, const struct hs_item *item,
                               bool has_our_members, uint8_t room[HS_NODES_MAX / 8])
{
    memset(room, 0, (bitmap_len(c) + 7) & ~7U);
    if (item->small == HS_TALLY_BITMAP) {
        uint32_t len = bitmap_len(c), last_n = (c->members.n - 1) % 8 + 1;
        bool fits = item->data_len == len && item->data[len - 1] >> last_n == 0;
        return has_our_members && fits ? memcpy(room, item->data, len) : NULL;
    }
    for (uint32_t off = 0; off < item->data_len; off += HS_ID_LEN) {
        uint16_t by = core_index_find(c, item->data + off);
        if (by != NIL16 && c->mesh.entries[by].key != 0)
            put_bit(room, core_member_rank(c, by), true);
    }
    return room;
}

/* Adds a set to the tally. Returns whether the tally has a report that the set lacks. */
static bool merge(struct hs_core *c, struct tally *t, const uint8_t *set)
{
    uint8_t *bits = bits_of(c, t);
    uint64_t lacked = 0;

    for (uint32_t rank = 0; rank < c->members.n; rank += 64) {
        uint64_t ours = core_slots_word(bits, rank), theirs = core_slots_word(set, rank);
        lacked |= ours & ~theirs;
        for (uint64_t added = theirs & ~ours; added != 0; added &= added - 1) {
            uint32_t k = rank + (uint32_t)__builtin_ctzll(added);
            put_bit(bits, k, true);
            t->bits_n++;
            t->voters_n += c->members.nodes[k] != SELF && is_reporter(c, c->members.nodes[k]);
        }
    }
    return lacked != 0;
}

/* `from` may be NULL. A neighbour with an older round, or an unreadable set, is sent our tally.
 * Returns the member if it has gained a report, and otherwise NIL16. */
uint16_t core_tally_read(struct hs_core *c, struct neighbour *from, const struct hs_item *item,
                         bool has_our_members)
{
    uint16_t ix = core_index_find(c, item->id);
    uint8_t room[HS_NODES_MAX / 8];

    if (ix == NIL16 || ix == SELF || c->mesh.entries[ix].key == 0 ||
        c->mesh.entries[ix].status == HS_MESH_FAIL || item->age_ms >= lifetime_ms(c))
        return NIL16;
    struct tally *t = tally_of(c, ix);
    const uint8_t *set = read_set(c, item, has_our_members, room);
    bool is_new = t == NULL || item->number > t->round;

    if (is_new)
        t = open_round(c, ix, item->number);
    if (item->number == t->round)
        t->opened_at = sooner(t->opened_at, c->now.mono.ms - item->age_ms);
    if (item->number < t->round || set == NULL) {
        core_owe(c, from, ix, OWES_TALLY);
        core_hurry(c, from);
        c->mesh.is_review_due = true;
        return NIL16;
    }
    uint32_t had_n = t->bits_n;
    bool knows_more = merge(c, t, set);

    if (is_new || t->bits_n > had_n) {
        spread(c, ix);
        c->mesh.is_review_due = c->mesh.is_review_due || had_n == 0;
    }
    if (!knows_more)
        core_owe_no_more(c, from, ix, OWES_TALLY);
    return t->bits_n > had_n ? ix : NIL16;
}

/* Called after each frame of a neighbour, with the hash of its members. While a join spreads, the
 * members differ only briefly. Lists are long, so they are used only after a beat. */
void core_tally_compare_members(struct hs_core *c, struct neighbour *n, uint64_t members)
{
    if (members == core_mesh_members(c))
        n->differs_at = 0;
    else if (n->differs_at == 0)
        n->differs_at = c->now.mono.ms;
    bool lists_ids = n->differs_at != 0 && c->now.mono.ms - n->differs_at >= core_mesh_beat_ms(c);

    if (members == n->members && lists_ids == n->lists_ids)
        return;
    n->members = members;
    n->lists_ids = lists_ids;
    for (uint32_t i = 0; i < c->mesh.tallies_n; i++) {
        core_owe(c, n, c->mesh.tallies[i].node, OWES_TALLY);
        core_hurry(c, n);
    }
}
