/* digest_runs.c - encodes and compares digest entries with SIMD, four members at a time.
 *
 * The callers handle the few members that need more than a new PONG time.
 */
#include "cluster/calls.h"

enum { FOUR = 4 };

typedef uint32_t four __attribute__((vector_size(FOUR * sizeof(uint32_t))));

static four load(const void *from)
{
    four v;

    memcpy(&v, from, sizeof(v));
    return v;
}

static void store(void *to, four v)
{
    memcpy(to, &v, sizeof(v));
}

/* A vector comparison sets all bits of each lane in which it is true. */
static four is_zero(four v)
{
    return (four)(v == 0);
}

static four is_later(four a, four b)
{
    return (four)(a > b);
}

static four choose(four where, four a, four b)
{
    return (where & a) | (~where & b);
}

static bool any(four where)
{
    return (where[0] | where[1] | where[2] | where[3]) != 0;
}

static four swap_halves(four v)
{
    return v << 16 | v >> 16;
}

/* Converts four entries to or from host byte order, in which the age is the high half. */
static four entries(four v)
{
    const four low_bytes = {0x00ff00ff, 0x00ff00ff, 0x00ff00ff, 0x00ff00ff};

    return __BYTE_ORDER__ == __ORDER_BIG_ENDIAN__
               ? v
               : swap_halves((v & low_bytes) << 8 | (v >> 8 & low_bytes));
}

/* Four transposed summaries. `rest` holds header_fingerprint and expected_flags. */
struct summaries {
    four pong_s, rest;
};

static struct summaries load_briefs(const struct summary *b)
{
    four first = load(b), second = load(b + 2);

    return (struct summaries){.pong_s = __builtin_shufflevector(first, second, 0, 2, 4, 6),
                              .rest = __builtin_shufflevector(first, second, 1, 3, 5, 7)};
}

static void store_briefs(struct summary *b, struct summaries v)
{
    store(b, __builtin_shufflevector(v.pong_s, v.rest, 0, 4, 1, 5));
    store(b + 2, __builtin_shufflevector(v.pong_s, v.rest, 2, 6, 3, 7));
}

static four fingerprints(struct summaries v)
{
    return (__BYTE_ORDER__ == __ORDER_BIG_ENDIAN__ ? v.rest >> 16 : v.rest) & 0xffff;
}

static four is_unusual(struct summaries v)
{
    return is_zero(__BYTE_ORDER__ == __ORDER_BIG_ENDIAN__ ? v.rest << 16 : v.rest >> 16);
}

/* The tail of a run, padded to four lanes with copies of its first element. */
struct last {
    struct summary summaries[FOUR];
    uint8_t entries[FOUR * HS_DIGEST_ENTRY_LEN];
};

static struct last fill_up(const uint8_t *entry, const struct summary *b, uint32_t n)
{
    struct last l;

    for (uint32_t k = 0; k < FOUR; k++) {
        uint32_t from = k < n ? k : 0;
        l.summaries[k] = b[from];
        memcpy(l.entries + (size_t)k * HS_DIGEST_ENTRY_LEN,
               entry + (size_t)from * HS_DIGEST_ENTRY_LEN, HS_DIGEST_ENTRY_LEN);
    }
    return l;
}

/* ---- writing ---- */

static inline four put_four(uint8_t *entry, const struct summary *b, four wall_s)
{
    const four oldest = (four){0} + AGE_NONE;
    struct summaries v = load_briefs(b);
    four age_s = wall_s - v.pong_s;

    age_s = choose(is_later(v.pong_s, wall_s), (four){0}, age_s); /* the clock went back */
    age_s = choose(is_later(age_s, oldest), oldest, age_s);
    store(entry, entries(age_s << 16 | fingerprints(v)));
    return is_unusual(v);
}

bool core_digest_put_run(uint8_t *entry, const struct summary *b, uint32_t n, uint32_t wall_s)
{
    four now_s = (four){0} + wall_s, unusual = {0};

    for (; n >= FOUR; n -= FOUR, b += FOUR, entry += FOUR * HS_DIGEST_ENTRY_LEN)
        unusual |= put_four(entry, b, now_s);
    if (n > 0) {
        struct last l = fill_up(entry, b, n);
        unusual |= put_four(l.entries, l.summaries, now_s);
        memcpy(entry, l.entries, (size_t)n * HS_DIGEST_ENTRY_LEN);
    }
    return any(unusual);
}

/* ---- reading ---- */

struct seen {
    four unusual, changed;
};

static inline void take_four(const uint8_t *entry, struct summary *b, four wall_s,
                             struct seen *seen)
{
    struct summaries v = load_briefs(b);
    four e = entries(load(entry)), age_s = e >> 16, pong_s = wall_s - age_s;
    four unusual = is_unusual(v), same = is_zero((e & 0xffff) ^ fingerprints(v));
    four newer = is_later(pong_s, v.pong_s) & ~is_later(pong_s, wall_s) &
                 ~is_zero(age_s ^ AGE_NONE) & ~is_zero(e & 0xffff) & ~unusual;

    v.pong_s = choose(newer & same, pong_s, v.pong_s);
    store_briefs(b, v);
    seen->unusual |= unusual;
    seen->changed |= newer & ~same;
}

uint32_t core_digest_read_run(const uint8_t *entry, struct summary *b, uint32_t n, uint32_t wall_s)
{
    struct seen seen = {0};
    four now_s = (four){0} + wall_s;

    for (; n >= FOUR; n -= FOUR, b += FOUR, entry += FOUR * HS_DIGEST_ENTRY_LEN)
        take_four(entry, b, now_s, &seen);
    if (n > 0) {
        struct last l = fill_up(entry, b, n);
        take_four(l.entries, l.summaries, now_s, &seen);
        memcpy(b, l.summaries, n * sizeof(*b));
    }
    return (any(seen.unusual) ? UNUSUAL : 0U) | (any(seen.changed) ? CHANGED : 0U);
}

/* ---- runs ---- */

enum { RUN_MAX = 64, STEP = 32 };

struct run core_next_run(const struct hs_core *c, struct run r)
{
    uint32_t left = c->members.n - (r.rank + r.n);
    const uint16_t *members = c->members.nodes + r.rank + r.n,
                   *cache = c->cache.nodes + r.pos + r.n;
    uint32_t max = c->nodes_n - (r.pos + r.n), n = 0;

    max = max < left ? max : left;
    max = max < RUN_MAX ? max : RUN_MAX;
    while (n + STEP <= max && memcmp(members + n, cache + n, STEP * sizeof(*members)) == 0)
        n += STEP;
    while (n < max && members[n] == cache[n])
        n++;
    r = (struct run){.rank = r.rank + r.n, .pos = r.pos + r.n, .n = n};
    if (n == 0) { /* the cache is out of ID order here */
        r.pos = c->hot[*members].cache_pos;
        r.n = 1;
    }
    return r;
}
