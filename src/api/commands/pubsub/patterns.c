/* patterns.c - a hash table of patterns by anchor, and the search in that table.
 *
 * A search hashes the channel from both ends, and takes one bucket for each length that some anchor
 * has. The search then merges the matches of those buckets by age.
 *
 * The table grows by linear hashing: each new pattern splits at most one bucket, so a burst of
 * PSUBSCRIBE never stops to rehash all patterns. The table never shrinks.
 */
#include "commands_int.h"

enum {
    BUCKETS_FIRST = 16,
    COMPARED_MAX = 8, /* lists of this length count as equally long */
};

struct anchor {
    uint64_t hash;
    uint32_t n; /* 0: the pattern has a wildcard at this end */
};

/* ---- anchors ---- */

static void extend(struct anchor *a, uint8_t byte)
{
    a->hash = (a->hash ^ a->hash >> 32 ^ byte) * UINT64_C(0x9e3779b97f4a7c15);
    a->n++;
}

static struct anchor empty_anchor(const struct patterns *p, enum pattern_end end)
{
    return (struct anchor){.hash = end == PATTERN_PREFIX ? p->seed : ~p->seed};
}

static struct anchor prefix_of(const struct patterns *p, const struct topic *t)
{
    struct anchor a = empty_anchor(p, PATTERN_PREFIX);

    for (const char *at = t->name, *end = at + t->n; at < end && a.n < ANCHOR_MAX;) {
        int byte = commands_glob_literal(&at, end);
        if (byte < 0)
            break;
        extend(&a, (uint8_t)byte);
    }
    return a;
}

/* Classes and escapes can only be read forwards, but a suffix is hashed backwards. */
static struct anchor suffix_of(const struct patterns *p, const struct topic *t)
{
    struct anchor a = empty_anchor(p, PATTERN_SUFFIX);
    uint8_t last[ANCHOR_MAX];
    uint32_t n = 0;

    for (const char *at = t->name, *end = at + t->n; at < end;) {
        int byte = commands_glob_literal(&at, end);
        if (byte < 0)
            n = 0;
        else
            last[n++ % ANCHOR_MAX] = (uint8_t)byte;
    }
    while (n > 0 && a.n < ANCHOR_MAX)
        extend(&a, last[--n % ANCHOR_MAX]);
    return a;
}

static enum pattern_end end_of(const struct topic *t)
{
    return t->is_by_suffix ? PATTERN_SUFFIX : PATTERN_PREFIX;
}

static struct anchor anchor_of(const struct patterns *p, const struct topic *t)
{
    return t->is_by_suffix ? suffix_of(p, t) : prefix_of(p, t);
}

/* ---- lists, in which the first pattern's `prev` is the last pattern ---- */

static void append(struct topic **list, struct topic *t)
{
    struct topic *first = *list != NULL ? *list : t;

    t->next = NULL;
    t->prev = *list != NULL ? first->prev : t;
    *(*list != NULL ? &first->prev->next : list) = t;
    first->prev = t;
}

static void take_out(struct topic **list, const struct topic *t)
{
    (t->next != NULL ? t->next : *list)->prev = t->prev;
    *(t == *list ? list : &t->prev->next) = t->next;
}

static bool is_shorter(const struct topic *a, const struct topic *b)
{
    for (int i = 1; i < COMPARED_MAX && a != NULL && b != NULL; i++) {
        a = a->next;
        b = b->next;
    }
    return a == NULL && b != NULL;
}

/* ---- the table ---- */

/* A bucket that is not in use yet is still a part of its twin in the lower half. */
static struct topic **bucket_of(const struct patterns *p, struct anchor a)
{
    uint32_t ix = (uint32_t)(a.hash >> 32) & (p->buckets_max - 1);

    return &p->buckets[ix < p->buckets_n ? ix : ix - p->buckets_max / 2];
}

static bool grow(struct patterns *p)
{
    uint32_t max = p->buckets == NULL ? BUCKETS_FIRST : 2 * p->buckets_max;
    struct topic **buckets = hs_alloc(max * sizeof(struct topic *));

    if (buckets == NULL)
        return false;
    if (p->buckets == NULL)
        p->buckets_n = max;
    else
        memcpy(buckets, p->buckets, p->buckets_n * sizeof(struct topic *));
    hs_free(p->buckets);
    p->buckets = buckets;
    p->buckets_max = max;
    return true;
}

/* A table that cannot grow any more only gets slower. */
static void split_bucket(struct patterns *p)
{
    if (p->buckets_n == p->buckets_max && !grow(p))
        return;
    struct topic **twin = &p->buckets[p->buckets_n++ - p->buckets_max / 2], *t = *twin;

    *twin = NULL;
    for (struct topic *next; t != NULL; t = next) {
        next = t->next;
        append(bucket_of(p, anchor_of(p, t)), t);
    }
}

static uint32_t *initial_count(struct patterns *p, const struct topic *t)
{
    const char *at = t->name;
    int byte = t->n > 0 ? commands_glob_literal(&at, at + t->n) : -1;

    return byte < 0 ? &p->any_initial_n : &p->initials[byte % HS_CHANNEL_INITIALS];
}

void patterns_fini(struct patterns *p)
{
    HS_ASSERT(p->anchored_n[PATTERN_PREFIX] + p->anchored_n[PATTERN_SUFFIX] == 0);
    HS_ASSERT(p->unanchored == NULL);
    hs_free(p->buckets);
}

/* A pattern with two anchors joins the shorter list. Patterns that share one end are thus told
 * apart by the other end. */
bool patterns_add(struct patterns *p, struct topic *t)
{
    if (p->buckets == NULL && !grow(p))
        return false;
    if (p->anchored_n[PATTERN_PREFIX] + p->anchored_n[PATTERN_SUFFIX] >= p->buckets_n)
        split_bucket(p);
    struct anchor prefix = prefix_of(p, t), suffix = suffix_of(p, t);

    t->rank = p->added_n++;
    t->is_by_suffix =
        suffix.n > 0 && (prefix.n == 0 || is_shorter(*bucket_of(p, suffix), *bucket_of(p, prefix)));
    struct anchor a = t->is_by_suffix ? suffix : prefix;

    append(a.n > 0 ? bucket_of(p, a) : &p->unanchored, t);
    (*initial_count(p, t))++;
    if (a.n > 0) {
        p->anchored_n[end_of(t)]++;
        p->lengths[end_of(t)][a.n - 1]++;
    }
    return true;
}

void patterns_remove(struct patterns *p, struct topic *t)
{
    struct anchor a = anchor_of(p, t);

    take_out(a.n > 0 ? bucket_of(p, a) : &p->unanchored, t);
    (*initial_count(p, t))--;
    if (a.n > 0) {
        p->anchored_n[end_of(t)]--;
        p->lengths[end_of(t)][a.n - 1]--;
    }
}

/* ---- searching ---- */

static void add_place(struct pattern_search *s, struct topic *t)
{
    if (t != NULL)
        s->places[s->n++] = t;
}

/* Stops at the longest anchor, which ends the count of anchors. */
static void add_buckets(const struct patterns *p, enum pattern_end end,
                        const struct hs_arg *channel, struct pattern_search *s)
{
    struct anchor a = empty_anchor(p, end);

    for (uint32_t longer_n = p->anchored_n[end]; longer_n > 0 && a.n < channel->n;) {
        uint32_t anchors_n = p->lengths[end][a.n];

        extend(&a, (uint8_t)channel->p[end == PATTERN_PREFIX ? a.n : channel->n - 1 - a.n]);
        if (anchors_n > 0)
            add_place(s, *bucket_of(p, a));
        longer_n -= anchors_n;
    }
}

void patterns_search(const struct patterns *p, const struct hs_arg *channel,
                     struct pattern_search *s)
{
    patterns_end_search(s);
    add_place(s, p->unanchored);
    add_buckets(p, PATTERN_PREFIX, channel, s);
    add_buckets(p, PATTERN_SUFFIX, channel, s);
}

static void advance(struct pattern_search *s, uint32_t ix)
{
    struct topic *next = s->places[ix]->next;

    s->places[ix] = next != NULL ? next : s->places[--s->n];
}

/* Two anchors of the channel can lead to the same bucket, so several places may hold the match. */
static struct topic *take_oldest(struct pattern_search *s)
{
    struct topic *oldest = s->places[0];

    for (uint32_t ix = 1; ix < s->n; ix++)
        oldest = s->places[ix]->rank < oldest->rank ? s->places[ix] : oldest;
    for (uint32_t ix = s->n; ix-- > 0;)
        if (s->places[ix] == oldest)
            s->places[ix] = s->places[--s->n];
    s->matched_n = s->n;
    add_place(s, oldest->next);
    return oldest;
}

struct topic *patterns_next(struct pattern_search *s, const struct hs_arg *channel,
                            int32_t *steps_n)
{
    for (; s->matched_n < s->n; (*steps_n)--) {
        const struct topic *t = s->places[s->matched_n];

        if (*steps_n <= 0)
            return NULL;
        if (commands_glob(&(struct hs_arg){.p = t->name, .n = t->n}, channel, false))
            s->matched_n++;
        else
            advance(s, s->matched_n);
    }
    return s->n > 0 ? take_oldest(s) : NULL;
}
