/* gossip_writer.c - the gossip section of a message, copied from the gossip cache (gossip_cache.c).
 *
 * A section is a window of the gossip cache's first region at a random place, so that every
 * node has the same chance, and all of the second.
 *
 * While our caller holds a frozen copy of both regions and of our slot bitmap, those bytes are
 * not copied: the message becomes an outline that names them (hearsay/prefilter.h). A frozen copy
 * is valid until an entry, its place or our header changes. Its times, which count in seconds, may
 * be frozen_ms() behind.
 */
#include "core_int.h"

enum {
    ENTRIES_MIN = 3,
    FROZEN_MS_MIN = 200, /* a frozen copy is used so long, */
    FROZEN_MS_MAX = 1000,
    FROZEN_TIMEOUT_PART = 16, /* or for this part of a node timeout, if that is between them */
    FROZEN_MIN = 32, /* entries; fewer are copied sooner than sent from elsewhere, by default */
    LONG_MIN = 64,   /* entries of a window whose gossip cache does not stay in a cache */
    SHARED_MAX = 32, /* messages in a row that have the same long window, */
    SHARED_MS = 50,  /* within less than a tick: a peer's next PING gets another */
};

struct window {
    uint32_t base, of; /* the region it moves in */
    uint32_t from, n;  /* entries wanted, wrapping inside the region */
    uint32_t skip;     /* a position to leave out */
};

/* n entries from `from` on, as they have to be on the wire. */
static void copy(const struct hs_core *c, uint8_t *dst, uint32_t from, uint32_t n)
{
    memcpy(dst, cache_at(c, from), (size_t)n * HS_GOSSIP_LEN);
    for (uint32_t i = 0; i < n; i++)
        hs_put32(dst + (size_t)i * HS_GOSSIP_LEN + HS_G_PONG_RECEIVED,
                 c->cache.summaries[from + i].pong_s);
}

/* Adds a window to the section at dst: as ranges of the frozen copy if it is lent. */
static void add_window(struct hs_core *c, uint8_t *dst, struct section *s, const struct window *w,
                       bool lent)
{
    uint32_t end = w->base + w->of, from = w->from;

    for (uint32_t done = 0, run; done < w->n; done += run) {
        bool meets_skip;
        run = end - from > w->n - done ? w->n - done : end - from;
        meets_skip = w->skip >= from && w->skip < from + run;
        run = meets_skip ? w->skip - from : run;
        if (!lent) {
            copy(c, dst + (size_t)s->copied_n * HS_GOSSIP_LEN, from, run);
            s->copied_n += run;
        } else if (run > 0) {
            HS_ASSERT(s->ranges_n < LENT_RANGES_MAX);
            s->ranges[s->ranges_n].pos = (uint16_t)from;
            s->ranges[s->ranges_n++].n = (uint16_t)run;
            s->frozen_n += run;
        }
        from += run + (meets_skip ? 1 : 0);
        from = from >= end ? w->base : from;
    }
}

/* Picks per section: a tenth of the nodes, at least 3. */
static uint32_t full_entries(const struct hs_core *c)
{
    return c->nodes_n / 10 < ENTRIES_MIN ? ENTRIES_MIN : c->nodes_n / 10;
}

/* With a digest, gossip is only needed for addresses. */
static uint32_t few_entries(const struct hs_core *c)
{
    return c->nodes_n / 100 < ENTRIES_MIN ? ENTRIES_MIN : c->nodes_n / 100;
}

static uint32_t frozen_min(const struct hs_core *c)
{
    return c->opts.frozen_min == 0 ? FROZEN_MIN : c->opts.frozen_min;
}

static int64_t frozen_ms(const struct hs_core *c)
{
    int64_t ms = c->conf.node_timeout_ms / FROZEN_TIMEOUT_PART;

    return later(sooner(ms, FROZEN_MS_MAX), FROZEN_MS_MIN);
}

static bool can_use_frozen(const struct hs_core *c)
{
    return c->cache.frozen.valid && c->now.mono.ms - c->cache.frozen.at < frozen_ms(c);
}

/* How many places after its first one that position is; for windows at the beginning. */
static uint32_t places_on(struct window w, uint32_t pos)
{
    return (pos < w.from ? pos + w.of : pos) - w.from;
}

/* Is whom it is for among those n? The window then goes on for one more. */
static bool meets_skip(struct window w)
{
    return w.skip < w.of && places_on(w, w.skip) < w.n;
}

static bool is_in(struct window w, uint32_t pos)
{
    return pos < w.of && places_on(w, pos) < w.n + (meets_skip(w) ? 1 : 0);
}

/* Failed nodes without slots are in no section, so who joined after they died would never
 * have the same members as we. One of them, or NIL16. */
static uint16_t pick_failed(struct hs_core *c, uint32_t skip)
{
    uint32_t others = c->cache.healthy_n + c->cache.pfail_n;
    uint32_t pos = others + hs_prng_below(&c->prng, c->nodes_n - others); /* we are there, too */
    uint16_t ix = c->cache.nodes[pos];
    bool is_hidden = has_flag(c, ix, HS_NODE_MYSELF | HS_NODE_HANDSHAKE | HS_NODE_NOADDR);

    return pos == skip || is_hidden ? NIL16 : ix;
}

/* Entries that another hearsayd may lack, n at most: a failed node, and the newest members.
 * Few nodes know those, and by chance alone a large cluster would need half a minute to
 * learn of them. What is in the window is in the section anyway. */
static uint32_t copy_newcomers(struct hs_core *c, uint8_t *dst, uint32_t n, struct window w,
                               enum gossip_mode mode)
{
    const uint16_t hidden =
        HS_NODE_MYSELF | HS_NODE_HANDSHAKE | HS_NODE_NOADDR | HS_NODE_PFAIL | HS_NODE_FAIL;
    uint16_t failed = mode == GOSSIP_MEMBERS_DIFFER && n > 0 ? pick_failed(c, w.skip) : NIL16;
    uint32_t copied = 0;

    if (failed != NIL16) {
        copy(c, dst, c->hot[failed].cache_pos, 1);
        copied = 1;
    }
    for (uint32_t i = 1; i <= NEWEST_MAX && i <= c->members.newest_n && copied < n; i++) {
        uint16_t ix = c->members.newest[(c->members.newest_n - i) % NEWEST_MAX];
        uint32_t pos = c->hot[ix].cache_pos;
        if (ix != failed && pos != w.skip && !has_flag(c, ix, hidden) && !is_in(w, pos)) {
            copy(c, dst + (size_t)copied * HS_GOSSIP_LEN, pos, 1);
            copied++;
        }
    }
    return copied;
}

/* redis-cli --cluster del-node sends no FORGET to a watch-only member, which would then gossip the
 * deleted node back into the cluster. That node has no slots, and no link to us. */
static bool names_linked_only(const struct hs_core *c)
{
    return c->conf.watch_only && c->voters_n > 0 && c->cold[SELF].slots_n == 0;
}

static bool is_linked(const struct hs_core *c, uint16_t ix)
{
    return c->cold[ix].has_inbound || c->cold[ix].slots_n > 0;
}

/* Applies that rule to the n entries at dst. Returns how many are left. */
static uint32_t drop_unlinked(struct hs_core *c, uint8_t *dst, uint32_t n)
{
    uint32_t kept = 0;

    if (!names_linked_only(c))
        return n;
    for (uint32_t i = 0; i < n; i++) {
        const uint8_t *g = dst + (size_t)i * HS_GOSSIP_LEN;
        if (is_linked(c, core_index_find(c, g)))
            memmove(dst + (size_t)kept++ * HS_GOSSIP_LEN, g, HS_GOSSIP_LEN);
    }
    return kept;
}

/* Writes up to NEWEST_MAX entries, and returns how many. */
uint32_t core_cache_newest(struct hs_core *c, uint8_t *dst)
{
    struct window none = {.skip = UINT32_MAX};

    return drop_unlinked(c, dst, copy_newcomers(c, dst, NEWEST_MAX, none, GOSSIP_SHORT));
}

/* A quarter of the section is for them. */
static uint32_t newcomers_wanted(uint32_t picks, enum gossip_mode mode)
{
    uint32_t n = mode == GOSSIP_FULL ? 0 : (picks + 3) / 4;

    return n > NEWEST_MAX ? NEWEST_MAX : n;
}

static uint32_t entries_of(const struct hs_core *c, enum gossip_mode mode)
{
    switch (mode) {
    case GOSSIP_WITH_DIGEST:
        return few_entries(c);
    case GOSSIP_SHORT:
        return ENTRIES_MIN;
    default:
        return full_entries(c);
    }
}

/* Where a window of n picks begins. The kernel copies a long one faster if it has just
 * done so for another peer, and to each of them it is as random as one of its own. */
static uint32_t pick_from(struct hs_core *c, uint32_t n)
{
    struct frozen *f = &c->cache.frozen;

    if (n < LONG_MIN || !can_use_frozen(c))
        return n > 0 ? hs_prng_below(&c->prng, c->cache.healthy_n) : 0;
    if (f->shared_left == 0 || c->now.mono.ms - f->shared_at >= SHARED_MS) {
        f->shared_from = hs_prng_below(&c->prng, c->cache.healthy_n);
        f->shared_at = c->now.mono.ms;
        f->shared_left = SHARED_MAX;
    }
    f->shared_left--;
    return f->shared_from;
}

/* Writes a gossip section for `except`: as many picks as the mode wants, then all PFAIL nodes,
 * entries_max in all. Picks that are lent from the caller's frozen copy are not written. */
struct section core_cache_section(struct hs_core *c, uint8_t *dst, uint32_t entries_max,
                                  uint16_t except, enum gossip_mode mode)
{
    core_cache_sort(c);
    uint32_t skip = except == NIL16 ? UINT32_MAX : c->hot[except].cache_pos;
    uint32_t fresh = c->cache.healthy_n - (skip < c->cache.healthy_n ? 1 : 0);
    uint32_t suspects = core_gossips_pfail(c, except) ? c->cache.pfail_n : 0;
    uint32_t picks = entries_of(c, mode);
    struct section s = {0};

    if (suspects > 0 && skip >= c->cache.healthy_n && skip < c->cache.healthy_n + c->cache.pfail_n)
        suspects--;
    picks = picks > entries_max ? entries_max : picks;
    uint32_t missing = newcomers_wanted(picks, mode);
    picks = picks - missing > fresh ? fresh : picks - missing;
    struct window w = {.of = c->cache.healthy_n, .n = picks, .skip = skip};
    w.from = pick_from(c, picks);
    s.copied_n = missing == 0 ? 0 : copy_newcomers(c, dst, missing, w, mode);
    entries_max -= s.copied_n;
    suspects = suspects > entries_max - picks ? entries_max - picks : suspects;
    bool wanted = picks + suspects >= frozen_min(c), lends = wanted && can_use_frozen(c);
    bool lends_picks = lends && !(names_linked_only(c) && c->cache.frozen.has_unlinked);
    add_window(c, dst, &s, &w, lends_picks);
    s.copied_n = drop_unlinked(c, dst, s.copied_n);
    c->cache.frozen.copied_n += lends ? 0 : picks;
    c->cache.frozen.wanted_n += wanted ? picks + suspects : 0;
    if (suspects > 0) {
        uint32_t from = c->cache.healthy_n + hs_prng_below(&c->prng, c->cache.pfail_n);
        add_window(c, dst, &s,
                   &(struct window){c->cache.healthy_n, c->cache.pfail_n, from, suspects, skip},
                   lends);
    }
    return s;
}

/* The outline and the rest of the message move into the gap that the slot bitmap leaves. Replies
 * then follow each other closely, which spares the owner most cache misses of its stores. */
struct hs_outline *core_cache_outline(struct hs_core *c, uint8_t *p, uint32_t *len,
                                      const struct section *s)
{
    uint8_t *slots = p + HS_OFF_SLOTS, *frozen = c->cache.frozen.bytes;
    uint32_t rest_len = *len - HS_OFF_SLAVEOF;
    uint32_t before_len = HS_HDR_LEN - HS_OFF_SLAVEOF + s->copied_n * HS_GOSSIP_LEN;

    if (s->frozen_n == 0) {
        memcpy(slots, c->hdr + HS_OFF_SLOTS, HS_SLOTS_BYTES);
        return NULL;
    }
    struct hs_outline *o = (void *)(slots + -(uintptr_t)slots % _Alignof(struct hs_outline));
    uint8_t *rest = memmove(o + 1, p + HS_OFF_SLAVEOF, rest_len);
    *len = (uint32_t)(rest - p) + rest_len;
    o->pieces_n = 0;
    hs_prefilter_outline_add(o, p, HS_OFF_SLOTS);
    hs_prefilter_outline_add(o, frozen, HS_SLOTS_BYTES);
    hs_prefilter_outline_add(o, rest, before_len);
    for (uint32_t i = 0; i < s->ranges_n; i++) {
        hs_prefilter_outline_add(o,
                                 frozen + HS_SLOTS_BYTES + (size_t)s->ranges[i].pos * HS_GOSSIP_LEN,
                                 (size_t)s->ranges[i].n * HS_GOSSIP_LEN);
    }
    hs_prefilter_outline_add(o, rest + before_len, rest_len - before_len);
    return o;
}
_Static_assert(LENT_RANGES_MAX + 4 <= HS_OUTLINE_PIECES, "an outline has room for every piece");

/* ---- the frozen copy ---- */

uint32_t hs_core_cache_max(const struct hs_core_opts *opts)
{
    return HS_SLOTS_BYTES + opts->nodes_max * HS_GOSSIP_LEN;
}

/* Sections have wanted as many entries since the last copy as a new one costs. A copy is renewed
 * before it is too old: a tick may then have PINGs for dozens of nodes, and would copy for each. */
bool hs_core_cache_due(const struct hs_core *c)
{
    const struct frozen *f = &c->cache.frozen;

    return f->wanted_n > 0 && f->wanted_n >= c->cache.healthy_n + c->cache.pfail_n &&
           (!f->valid || c->now.mono.ms - f->at >= frozen_ms(c) / 2);
}

uint32_t hs_core_cache_freeze(struct hs_core *c, uint8_t *to)
{
    uint32_t n = c->cache.healthy_n + c->cache.pfail_n;
    bool has_unlinked = !names_linked_only(c); /* not looked at: as if there were */

    core_cache_sort(c);
    memcpy(to, c->hdr + HS_OFF_SLOTS, HS_SLOTS_BYTES);
    copy(c, to + HS_SLOTS_BYTES, 0, n);
    for (uint32_t pos = 0; pos < c->cache.healthy_n && !has_unlinked; pos++)
        has_unlinked = !is_linked(c, c->cache.nodes[pos]);
    c->cache.frozen = (struct frozen){
        .bytes = to, .has_unlinked = has_unlinked, .valid = true, .at = c->now.mono.ms};
    return HS_SLOTS_BYTES + n * HS_GOSSIP_LEN;
}
