/* fetcher.c - creates a fetcher, and runs its timed work. */
#include "fetcher_int.h"

struct hs_fetcher *hs_fetcher_create(const struct hs_fetcher_conf *conf)
{
    struct hs_fetcher *v = hs_reserve(sizeof(*v));
    if (v != NULL)
        v->conf = *conf;
    return v;
}

void hs_fetcher_destroy(struct hs_fetcher *v)
{
    if (v == NULL)
        return;
    listings_fini(&v->listings);
    hs_definitions_drop(v->own);
    fetching_fini(&v->store);
    hs_free(v);
}

bool hs_fetcher_advance(struct hs_fetcher *v, hs_mono now)
{
    uint32_t links_lost_n = hs_core_links_lost(v->conf.core);
    v->now_ms = now.ms;
    if (links_lost_n != v->links_lost_n)
        fetching_ask_again(v);
    v->links_lost_n = links_lost_n;
    fetching_advance(v);
    return listings_review(v);
}

int64_t hs_fetcher_due_ms(const struct hs_fetcher *v)
{
    int64_t due_ms = v->store.due_ms != 0 ? v->store.due_ms : INT64_MAX;
    return hs_min(due_ms, v->listings.backlogs != NULL ? v->listings.review_ms : INT64_MAX);
}

const struct hs_definitions *hs_fetcher_find(const struct hs_fetcher *v, uint64_t hash)
{
    return fetching_find(&v->store, hash);
}
