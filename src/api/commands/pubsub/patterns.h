/* patterns.h - one reactor's index of patterns, by their literal ends.
 *
 * A pattern's anchor is its literal prefix or its literal suffix. A search tests only the patterns
 * whose anchor the channel has, the few that share their buckets, and those without an anchor.
 * The index links the caller's topics, and must not change during a search.
 */
#ifndef COMMANDS_PATTERNS_H
#define COMMANDS_PATTERNS_H

#include "hearsay/delivery.h"
#include "hearsay/resp.h"

struct topic;

enum pattern_end { PATTERN_PREFIX, PATTERN_SUFFIX, PATTERN_ENDS };

/* A longer anchor is cut to this length, which bounds the hashing for one message. */
enum { ANCHOR_MAX = 256 };

/* Starts zeroed, except for the seed. Each list has its oldest pattern first. */
struct patterns {
    uint64_t seed;
    uint64_t added_n;
    struct topic **buckets;
    uint32_t buckets_n, buckets_max; /* in use, and allocated */
    struct topic *unanchored;
    uint32_t anchored_n[PATTERN_ENDS];
    uint32_t lengths[PATTERN_ENDS][ANCHOR_MAX]; /* anchors, by their length less one */
    uint32_t initials[HS_CHANNEL_INITIALS];     /* patterns, by hs_channel_initial() */
    uint32_t any_initial_n;                     /* patterns without a literal prefix */
};

/* The places of a search in its lists. The first matched_n places are matches. */
struct pattern_search {
    uint32_t n, matched_n;
    struct topic *places[PATTERN_ENDS * ANCHOR_MAX + 1];
};

/* The index must be empty. */
void patterns_fini(struct patterns *p);
/* False: no memory. */
bool patterns_add(struct patterns *p, struct topic *t);
void patterns_remove(struct patterns *p, struct topic *t);

/* False if no pattern matches a channel with this hs_channel_hash(). */
static inline bool patterns_may_match(const struct patterns *p, uint16_t channel_hash)
{
    return channel_hash == 0 || p->any_initial_n > 0 ||
           p->initials[hs_channel_initial(channel_hash)] > 0;
}

void patterns_search(const struct patterns *p, const struct hs_arg *channel,
                     struct pattern_search *s);
/* Returns the next match, oldest first. Each test of a pattern takes one step. Returns NULL if the
 * search has ended, or if the steps ran out. */
struct topic *patterns_next(struct pattern_search *s, const struct hs_arg *channel,
                            int32_t *steps_n);

static inline void patterns_end_search(struct pattern_search *s)
{
    s->n = s->matched_n = 0;
}

static inline bool patterns_search_has_ended(const struct pattern_search *s)
{
    return s->n == 0;
}

#endif
