/* gossip_writer.c - builds a message's gossip section from the gossip cache.
 *
 * A section is a window at a random position of the healthy region, plus the whole PFAIL region.
 *
 * If the caller holds a frozen copy of those regions and of our slot bitmap, the message becomes an
 * outline: a scatter-gather list that points into the copy. The copy is valid until an entry, its
 * position or our header changes. Its timestamps may lag by frozen_ms().
 */
#include "cluster/calls.h"

enum {
    FROZEN_MS_MIN = 200,
    FROZEN_MS_MAX = 1000,
    FROZEN_TIMEOUT_PART = 16, /* a frozen copy lasts 1/16 node timeout, clamped as above */
    FROZEN_MIN = 32,          /* default frozen_min: fewer entries are cheaper to copy */
    LONG_MIN = 64,            /* window size at which the gossip cache outgrows the CPU cache */
    SHARED_MAX = 32,          /* consecutive messages that may share a long window */
    SHARED_MS = 50,           /* under a tick, so that a peer's next PING gets a new window */
};

struct window {
    uint32_t base, of; /* start and size of the region */
    uint32_t from, n;  /* start and size of the window, which wraps within the region */
    uint32_t skip;     /* a position to leave out */
};

/* Copies n cached entries, and fills in their PONG times. */
static void copy(const struct hs_core *c, uint8_t *dst, uint32_t from, uint32_t n)
{
    core_cache_copy(c, dst, from, n);
    for (uint32_t i = 0; i < n; i++)
        hs_put32(dst + (size_t)i * HS_GOSSIP_LEN + HS_G_PONG_RECEIVED,
                 c->cache.summaries[from + i].pong_s);
}

/* Adds a window of cache entries to the section: by reference if `lent`, else copied to dst. */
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

/* With a digest, gossip is only needed for addresses. */
static uint32_t few_entries(const struct hs_core *c)
{
    return c->nodes_n / 100 < GOSSIP_ENTRIES_MIN ? GOSSIP_ENTRIES_MIN : c->nodes_n / 100;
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

/* The wrapping distance from the window's start to pos. Requires w.base == 0. */
static uint32_t places_on(struct window w, uint32_t pos)
{
    return (pos < w.from ? pos + w.of : pos) - w.from;
}

/* Whether the window contains the receiver's own entry, and so extends by one position. */
static bool meets_skip(struct window w)
{
    return w.skip < w.of && places_on(w, w.skip) < w.n;
}

static bool is_in(struct window w, uint32_t pos)
{
    return pos < w.of && places_on(w, pos) < w.n + (meets_skip(w) ? 1 : 0);
}

/* Picks a random failed node without slots, or NIL16. Normal gossip omits such nodes, so a node
 * that joined later would never get the same member list. */
static uint16_t pick_failed(struct hs_core *c, uint32_t skip)
{
    uint32_t others = c->cache.healthy_n + c->cache.pfail_n;
    uint32_t pos = others + hs_prng_below(&c->prng, c->nodes_n - others); /* includes SELF */
    uint16_t ix = c->cache.nodes[pos];
    bool is_hidden = has_flag(c, ix, HS_NODE_MYSELF | HS_NODE_HANDSHAKE | HS_NODE_NOADDR);

    return pos == skip || is_hidden ? NIL16 : ix;
}

/* Writes up to n entries, outside the window, that a hearsayd peer may lack: a failed node and the
 * newest members. Random gossip would take half a minute to spread them in a large cluster. */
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
 * deleted node back into the cluster. That node has no slots, and no link to this node. */
static bool names_linked_only(const struct hs_core *c)
{
    return c->conf.watch_only && c->voters_n > 0 && cold_of(c, SELF)->slots_n == 0;
}

static bool is_linked(const struct hs_core *c, uint16_t ix)
{
    return cold_of(c, ix)->has_inbound || cold_of(c, ix)->slots_n > 0;
}

/* Filters the n entries at dst if names_linked_only() holds. Returns how many are left. */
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

/* Reserves a quarter of the section for copy_newcomers(). */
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
        return GOSSIP_ENTRIES_MIN;
    default:
        return core_gossip_entries(c);
    }
}

/* Picks the start of a window of n entries. Consecutive messages share a long window, so that the
 * kernel copies it from the CPU cache. Each peer still sees random windows. */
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

/* Writes a section of at most entries_max entries for the receiver `except`: random entries, then
 * all PFAIL nodes. Entries in the frozen copy are returned as ranges instead of being written. */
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

/* The frozen copy supplies the slot bitmap, so the outline and the rest of the message reuse the
 * bitmap's space. The compact output avoids most cache misses on writes. */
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

/* A new copy pays off once sections have used as many entries as the copy has. It is renewed at
 * half its lifetime, so that a burst of PINGs does not find it expired. */
bool hs_core_cache_due(const struct hs_core *c)
{
    const struct frozen *f = &c->cache.frozen;

    return f->wanted_n > 0 && f->wanted_n >= c->cache.healthy_n + c->cache.pfail_n &&
           (!f->valid || c->now.mono.ms - f->at >= frozen_ms(c) / 2);
}

uint32_t hs_core_cache_freeze(struct hs_core *c, uint8_t *to)
{
    uint32_t n = c->cache.healthy_n + c->cache.pfail_n;
    bool has_unlinked = !names_linked_only(c); /* true skips the scan, and is the safe value */

    core_cache_sort(c);
    memcpy(to, c->hdr + HS_OFF_SLOTS, HS_SLOTS_BYTES);
    copy(c, to + HS_SLOTS_BYTES, 0, n);
    for (uint32_t pos = 0; pos < c->cache.healthy_n && !has_unlinked; pos++)
        has_unlinked = !is_linked(c, c->cache.nodes[pos]);
    c->cache.frozen = (struct frozen){
        .bytes = to, .has_unlinked = has_unlinked, .valid = true, .at = c->now.mono.ms};
    return HS_SLOTS_BYTES + n * HS_GOSSIP_LEN;
}
