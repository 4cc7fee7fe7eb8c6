/* fetcher_int.h - the fetcher's state. listings.c gives the members of a topology their instances,
 * and fetching.c fetches what listings.c asks for. All times are mono ms.
 */
#ifndef HEARSAY_FETCHER_INT_H
#define HEARSAY_FETCHER_INT_H

#include "hearsay/fetcher.h"

enum { BUCKETS = 4096 }; /* of a hash table; the largest fleet has four entries in each */

struct request;
struct backlog;

/* An entry stays in the store while it has waiters. */
struct stored {
    uint64_t hash;
    struct hs_definitions *definitions; /* NULL until they arrive */
    struct request *request;            /* NULL once the entry is in the list `held` */
    uint32_t waiters_n;                 /* summaries in the members' backlogs */
    int64_t used_ms;
    struct stored *next, *in_bucket;
};

struct store {
    struct stored *buckets[BUCKETS]; /* by hash */
    struct stored *wanted, *wanted_last, *held;
    size_t bytes;
    uint32_t wanted_n;
    uint64_t refused_n;
    int64_t due_ms, swept_ms; /* due_ms is 0 if nothing is due */
    struct hs_field_buffer scratch;
};

/* The wait for the instances of the first member list. */
enum first_list { FIRST_LIST_MISSING, FIRST_LIST_FETCHING, FIRST_LIST_COMPLETE };

struct listings {
    struct backlog *buckets[BUCKETS]; /* by member */
    struct backlog *backlogs;
    int64_t review_ms;
    uint32_t outdated_n;
    enum first_list first_list;
    uint32_t unlisted_min;           /* the fewest members without instances during the wait */
    int64_t started_ms, progress_ms; /* of the wait; when unlisted_min last fell */
};

struct hs_fetcher {
    struct hs_fetcher_conf conf;
    int64_t now_ms;
    uint32_t links_lost_n; /* the last value of hs_core_links_lost() */
    bool is_restored;      /* from a checkpoint */
    struct store store;
    struct listings listings;
    struct hs_definitions *own; /* of this node's instances, or NULL */
};

/* ---- fetching.c ---- */

void fetching_fini(struct store *s);
/* Stores the definitions, and restarts the time for which they stay. `d` may be NULL. */
void fetching_add(struct hs_fetcher *v, struct hs_definitions *d);
/* NULL unless the definitions have arrived. */
struct hs_definitions *fetching_find(const struct store *s, uint64_t hash);
/* Finds the entry, or requests it. NULL at the limit, or if out of memory. */
struct stored *fetching_want(struct hs_fetcher *v, uint64_t hash, const struct hs_node_id *member);
/* Directs the entry's request, if it has one, to a member that can answer. `base` is the hash of
 * the definitions that the member is listed with, or 0. */
void fetching_redirect(struct hs_fetcher *v, struct stored *e, const struct hs_node_id *member,
                       uint64_t base);
/* Makes the next topology look at the member again. Runs a step, so the caller needs room. */
void fetching_revisit(struct hs_fetcher *v, const struct hs_node_id *member);
/* Repeats the first attempts that await their replies. Their timeouts keep running. */
void fetching_ask_again(struct hs_fetcher *v);
void fetching_advance(struct hs_fetcher *v);

/* ---- listings.c ---- */

void listings_fini(struct listings *l);
/* Lists the member with this summary until newer definitions arrive. */
void listings_restore(struct hs_fetcher *v, const struct hs_node_id *member,
                      const struct hs_services_summary *s);
/* Returns whether a new topology is due. */
bool listings_review(struct hs_fetcher *v);

#endif
