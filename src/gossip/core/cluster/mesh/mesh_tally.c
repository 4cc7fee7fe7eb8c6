/* mesh_tally.c - failure reports and votes in the overlay (rules 21 to 23, and 25).
 *
 * A tally is the set of nodes that report a member, or that vote for it. Neighbours merge their
 * tallies, so neither needs a connection of its own, and a closed link loses nothing. A set only
 * grows. To withdraw or renew its report, a node opens a higher round, which starts empty.
 *
 * A set is a bitmap over the members in the order of their IDs. Two neighbours with different
 * members exchange lists of IDs instead.
 */
#include "cluster/calls.h"

uint32_t core_tally_stride(const struct hs_core_opts *opts)
{
    return (opts->nodes_max / 64 + 1) * 8;
}

struct tally *core_tally_of(const struct hs_core *c, uint16_t ix, enum tally_kind kind)
{
    uint16_t place = c->mesh.is_sparse ? c->mesh.entries[ix].tally[kind] : 0;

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

bool core_tally_has(const struct hs_core *c, const struct tally *t, uint32_t rank)
{
    return (bits_of(c, t)[rank / 8] >> rank % 8 & 1) != 0;
}

static void put_bit(uint8_t *bits, uint32_t rank, bool is_set)
{
    bits[rank / 8] = (uint8_t)((bits[rank / 8] & ~(1U << rank % 8)) | (uint32_t)is_set << rank % 8);
}

static int64_t lifetime_ms(const struct hs_core *c)
{
    return 2 * (int64_t)c->conf.node_timeout_ms + core_lag_margin_ms(c);
}

struct tally *core_tally_open(struct hs_core *c, uint16_t ix, enum tally_kind kind, uint64_t round)
{
    if (c->mesh.entries[ix].tally[kind] == 0)
        c->mesh.entries[ix].tally[kind] = (uint16_t)++c->mesh.tallies_n;
    struct tally *t = core_tally_of(c, ix, kind);

    *t = (struct tally){
        .opened_at = c->now.mono.ms, .round = round, .node = ix, .kind = (uint8_t)kind};
    memset(bits_of(c, t), 0, core_tally_stride(&c->opts));
    return t;
}

void core_tally_drop(struct hs_core *c, uint16_t ix, enum tally_kind kind)
{
    struct tally *t = core_tally_of(c, ix, kind);

    if (t == NULL)
        return;
    const struct tally *last = &c->mesh.tallies[--c->mesh.tallies_n];

    memmove(bits_of(c, t), bits_of(c, last), core_tally_stride(&c->opts));
    *t = *last;
    c->mesh.entries[t->node].tally[t->kind] = c->mesh.entries[ix].tally[kind];
    c->mesh.entries[ix].tally[kind] = 0;
}

/* Shifts all tally bitmaps after a member was inserted or removed at position `rank`. */
void core_tallies_shift(struct hs_core *c, uint32_t rank, bool is_added)
{
    uint32_t n = c->members.n;

    for (uint32_t i = 0; i < c->mesh.tallies_n; i++) {
        const struct tally *t = &c->mesh.tallies[i];
        uint8_t *bits = bits_of(c, t);
        for (uint32_t k = n - 1; is_added && k > rank; k--)
            put_bit(bits, k, core_tally_has(c, t, k - 1));
        for (uint32_t k = rank; !is_added && k < n; k++)
            put_bit(bits, k, core_tally_has(c, t, k + 1));
        put_bit(bits, is_added ? rank : n, false);
    }
}

static void spread(struct hs_core *c, const struct tally *t)
{
    core_owe_all(c, t->node, owes_tally(t->kind));
    core_hurry_all(c);
}

void core_tally_join(struct hs_core *c, struct tally *t, uint32_t rank)
{
    if (core_tally_has(c, t, rank))
        return;
    put_bit(bits_of(c, t), rank, true);
    t->bits_n++;
    spread(c, t);
}

/* ---- reports ---- */

/* The next voter from *rank on that reports the member, other than this node and the voters whose
 * report came by gossip. NIL16 after the last. */
uint16_t core_tally_next(const struct hs_core *c, uint16_t ix, uint32_t *rank)
{
    const struct tally *t = core_tally_of(c, ix, TALLY_REPORTS);

    if (t == NULL || c->now.mono.ms - t->opened_at >= lifetime_ms(c))
        return NIL16;
    while (*rank < c->members.n) {
        uint16_t by = c->members.nodes[*rank];
        if (core_tally_has(c, t, (*rank)++) && by != SELF && is_reporter(c, by) &&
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

/* A constant-time estimate for snapshots: the reporters that were voters when their reports
 * arrived. Gossiped reports are not included. */
uint32_t core_tally_peek(const struct hs_core *c, uint16_t ix)
{
    const struct tally *t = core_tally_of(c, ix, TALLY_REPORTS);

    return t != NULL && c->hot[ix].row == NIL16 ? t->voters_n : core_tally_count(c, ix);
}

/* How many nodes have reported the member in this round, voters or not. */
uint32_t core_tally_size(const struct hs_core *c, uint16_t ix)
{
    const struct tally *t = core_tally_of(c, ix, TALLY_REPORTS);

    return t == NULL ? 0 : t->bits_n;
}

/* Adds, renews or withdraws this node's failure report. The FAIL status closes the tally. */
void core_tally_review(struct hs_core *c, uint16_t ix, enum report report, struct review *r)
{
    struct tally *t = core_tally_of(c, ix, TALLY_REPORTS);

    if (t != NULL && core_review_is_due(c, r, t->opened_at + lifetime_ms(c))) {
        core_tally_drop(c, ix, TALLY_REPORTS);
        t = NULL;
    }
    if (c->mesh.entries[ix].status == HS_MESH_FAIL || (t == NULL && report != REPORT_OPENS))
        return;
    bool is_stale = t == NULL || (report == REPORT_NONE && core_tally_has(c, t, r->own_rank));

    if (!is_stale && report == REPORT_OPENS)
        is_stale =
            core_review_is_due(c, r, t->opened_at + lifetime_ms(c) - c->conf.node_timeout_ms / 2);
    if (is_stale) {
        t = core_tally_open(c, ix, TALLY_REPORTS, t == NULL ? 1 : t->round + 1);
        spread(c, t);
    }
    if (report >= REPORT_JOINS)
        core_tally_join(c, t, r->own_rank);
}

/* The local tally for the item's reports, at the higher round; NULL if the reports are stale. */
struct tally *core_tally_for_reports(struct hs_core *c, const struct hs_item *item)
{
    uint16_t ix = core_index_find(c, item->id);

    if (ix == NIL16 || ix == SELF || c->mesh.entries[ix].key == 0 ||
        c->mesh.entries[ix].status == HS_MESH_FAIL || item->age_ms >= lifetime_ms(c))
        return NULL;
    struct tally *t = core_tally_of(c, ix, TALLY_REPORTS);

    if (t == NULL || item->number > t->round) {
        t = core_tally_open(c, ix, TALLY_REPORTS, item->number);
        spread(c, t);
    }
    if (item->number == t->round)
        t->opened_at = sooner(t->opened_at, c->now.mono.ms - item->age_ms);
    c->mesh.is_review_due = c->mesh.is_review_due || t->bits_n == 0;
    return t;
}

/* ---- the wire ---- */

/* Encodes the tally, if open. An ID list that is too long is cut to a randomly placed window. */
uint32_t core_tally_put(struct hs_core *c, const struct tally *t, bool lists_ids, uint8_t *dst)
{
    uint8_t ids[HS_TALLY_IDS_MAX * HS_ID_LEN];

    if (t == NULL || (t->kind == TALLY_REPORTS && c->mesh.entries[t->node].status == HS_MESH_FAIL))
        return 0;
    struct hs_item item = {.type = t->kind == TALLY_VOTES ? HS_ITEM_VOTES : HS_ITEM_TALLY,
                           .id = (const uint8_t *)c->hot[t->node].id.hex,
                           .number = t->round,
                           .small = lists_ids ? HS_TALLY_IDS : HS_TALLY_BITMAP,
                           .age_ms = (uint32_t)sooner(c->now.mono.ms - t->opened_at, UINT32_MAX),
                           .data = lists_ids ? ids : bits_of(c, t),
                           .data_len = lists_ids ? 0 : bitmap_len(c)};
    uint32_t from = lists_ids ? hs_prng_below(&c->prng, c->members.n) : 0;

    for (uint32_t k = 0; lists_ids && k < c->members.n && item.data_len < sizeof(ids); k++) {
        uint32_t rank = (from + k) % c->members.n;
        if (core_tally_has(c, t, rank)) {
            memcpy(ids + item.data_len, c->hot[c->members.nodes[rank]].id.hex, HS_ID_LEN);
            item.data_len += HS_ID_LEN;
        }
    }
    return hs_wire_put_item(dst, &item);
}

/* The item's set as a bitmap over the local member list; NULL if its bitmap uses another list. */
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
        uint64_t added = theirs & ~ours;
        t->bits_n += (uint32_t)__builtin_popcountll(added);
        for (uint32_t k = rank / 8; added != 0 && k < rank / 8 + 8; k++)
            bits[k] |= set[k];
        for (; added != 0 && t->kind == TALLY_REPORTS; added &= added - 1) {
            uint16_t by = c->members.nodes[rank + (uint32_t)__builtin_ctzll(added)];
            t->voters_n += by != SELF && is_reporter(c, by);
        }
    }
    return lacked != 0;
}

/* `from` may be NULL. A neighbour with an older round, or an unreadable set, is sent our tally.
 * Returns how many nodes the tally has gained. */
uint32_t core_tally_read(struct hs_core *c, struct tally *t, struct neighbour *from,
                         const struct hs_item *item, uint64_t members)
{
    uint8_t room[HS_NODES_MAX / 8];
    const uint8_t *set = read_set(c, item, members == core_mesh_members(c), room);
    uint32_t had_n = t->bits_n;

    if (item->number != t->round || set == NULL) {
        core_owe(c, from, t->node, owes_tally(t->kind));
        core_hurry(c, from);
        return 0;
    }
    bool knows_more = merge(c, t, set);

    if (t->bits_n > had_n)
        spread(c, t);
    if (!knows_more)
        core_owe_no_more(c, from, t->node, owes_tally(t->kind));
    return t->bits_n - had_n;
}

/* Call after each frame of a neighbour, with its member list hash. The lists differ briefly during
 * a join, so tallies switch to the bulky ID form only after a heartbeat period. */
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
        core_owe(c, n, c->mesh.tallies[i].node, owes_tally(c->mesh.tallies[i].kind));
        core_hurry(c, n);
    }
}
