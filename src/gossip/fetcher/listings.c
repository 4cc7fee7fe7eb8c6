/* listings.c - gives each member of a topology its instances, with the results of their checks.
 *
 * A summary's results fit only the definitions that the summary names. A member that changes faster
 * than its definitions arrive therefore has a backlog of summaries. The member is listed with the
 * newest summary whose definitions have arrived, so its results are late by one fetch at most.
 *
 * A new instance is never listed without its tags, because a tag may demand authentication.
 */
#include "fetcher_int.h"

#include <string.h>

enum {
    /* In a full backlog, a new summary replaces the last. The older summaries thus survive until
     * their definitions arrive, however often the member changes. */
    BACKLOG_MAX = 8,
    REPLACED_MS = 10000, /* the member has dropped replaced definitions after this time */
    OUTDATED_MS = 3000,  /* several rounds of requests, after which a list says what it lacks */
    REVIEW_MS = 500,
    STALLED_MS = 5000, /* without progress, after which a first list is given as it is */
};

struct waiting {
    struct waiting *next; /* newer */
    struct stored *entry;
    int64_t since_ms;
    uint32_t n;
    uint16_t results[];
};

struct backlog {
    struct hs_node_id member;
    struct backlog *next, *in_bucket;
    struct waiting *oldest; /* NULL if the backlog is over, or if a request was refused */
    int64_t since_ms;       /* when the member's listing became outdated */
    uint64_t listed_hash;   /* of the definitions in the member's listing, or 0 without one */
    bool is_over, is_reachable;
    bool is_inherited; /* the listing may be as old as the checkpoint */
};

/* ---- backlogs ---- */

/* The link that refers to the member's backlog, or else the end of its bucket. */
static struct backlog **place_of(struct listings *l, const struct hs_node_id *member)
{
    struct backlog **at = &l->buckets[hs_wire_id_hash(0, member->hex) % BUCKETS];
    while (*at != NULL && memcmp(&(*at)->member, member, HS_ID_LEN) != 0)
        at = &(*at)->in_bucket;
    return at;
}

static void drop(struct waiting **at)
{
    struct waiting *w = *at;
    *at = w->next;
    w->entry->waiters_n--;
    hs_free(w);
}

/* The next review frees the backlog. */
static void end(struct backlog *b)
{
    while (b->oldest != NULL)
        drop(&b->oldest);
    b->is_over = true;
    b->is_inherited = false;
}

void listings_fini(struct listings *l)
{
    for (struct backlog *b = l->backlogs, *next; b != NULL; b = next) {
        next = b->next;
        end(b);
        hs_free(b);
    }
}

/* NULL: no memory. */
static struct backlog *begin(struct hs_fetcher *v, const struct hs_node_id *member)
{
    struct listings *l = &v->listings;
    struct backlog **at = place_of(l, member), *b = *at;
    if (b == NULL) {
        if ((b = hs_alloc(sizeof(*b))) == NULL)
            return NULL;
        *b = (struct backlog){.member = *member, .next = l->backlogs, .is_over = true};
        l->backlogs = *at = b;
    }
    if (b->is_over)
        b->since_ms = v->now_ms;
    b->is_over = false;
    return b;
}

/* Appends the member's newest summary, and requests its definitions. False if out of memory. */
static bool append(struct hs_fetcher *v, struct backlog *b, const struct hs_services_summary *s)
{
    struct waiting **at = &b->oldest;
    struct waiting *w = hs_alloc(sizeof(*w) + s->n * sizeof(s->results[0]));
    if (w == NULL)
        return false;
    w->since_ms = v->now_ms;
    w->n = s->n;
    memcpy(w->results, s->results, s->n * sizeof(s->results[0]));
    for (uint32_t n = 1; *at != NULL;) {
        struct waiting *old = *at;
        bool has_expired = old->next != NULL && v->now_ms - old->next->since_ms >= REPLACED_MS;
        if (old->entry->hash == s->hash || n == BACKLOG_MAX || has_expired) {
            drop(at);
        } else {
            at = &old->next;
            n++;
        }
    }
    if ((w->entry = fetching_want(v, s->hash, &b->member)) == NULL) {
        hs_free(w);
        return true;
    }
    w->entry->waiters_n++;
    *at = w;
    if (b->is_reachable)
        fetching_redirect(v, w->entry, &b->member, b->listed_hash);
    return true;
}

void listings_restore(struct hs_fetcher *v, const struct hs_node_id *member,
                      const struct hs_services_summary *s)
{
    struct backlog *b = begin(v, member);
    if (b == NULL || !append(v, b, s))
        v->store.refused_n++;
}

/* Drops the summaries before the newest whose definitions have arrived, and returns that summary.
 */
static struct waiting *newest_arrived(struct backlog *b)
{
    struct waiting *found = NULL;
    for (struct waiting *w = b->oldest; w != NULL; w = w->next)
        if (w->entry->definitions != NULL && w->entry->definitions->checks_n == w->n)
            found = w;
    while (found != NULL && b->oldest != found)
        drop(&b->oldest);
    return found;
}

/* ---- the listings of a topology ---- */

/* NULL if out of memory, or if the list repeats an instance. */
static struct hs_listing *listing_of_plain(const char *list)
{
    struct hs_field_buffer fields;
    uint16_t results[HS_SERVICES_MAX];
    struct hs_service s;
    hs_fields_clear(&fields);
    hs_definitions_put_plain(&fields, list);
    for (uint32_t i = 0; hs_services_next(&list, &s); i++)
        results[i] = s.result;
    struct hs_definitions *d = hs_definitions_check_buffer(&fields) == NULL
                                   ? hs_definitions_create(hs_fields_of(&fields))
                                   : NULL;
    struct hs_listing *l = d != NULL ? hs_listing_create(d, results) : NULL;
    hs_definitions_drop(d);
    return l;
}

/* Until any newer definitions arrive, a member keeps the instances of the last topology. */
static void keep_last(const struct hs_topo *seen, struct hs_topo *t, uint32_t node)
{
    const struct hs_node_id *id = &t->nodes[node].id;
    uint32_t was = seen == NULL || node >= seen->nodes_n               ? HS_TOPO_NONE
                   : memcmp(&seen->nodes[node].id, id, HS_ID_LEN) == 0 ? node
                                                                       : hs_topo_find(seen, id);
    hs_listing_assign(&t->listings[node], was != HS_TOPO_NONE ? hs_topo_listing(seen, was) : NULL);
    const char *plain = was != HS_TOPO_NONE ? hs_topo_services(&seen->nodes[was]) : "";
    if (t->listings[node] == NULL && plain[0] != '\0' && !hs_services_is_summary(plain))
        t->listings[node] = listing_of_plain(plain);
}

static bool list(struct hs_listing **place, struct hs_definitions *d, const uint16_t *results)
{
    const struct hs_listing *old = *place;
    if (old != NULL && old->definitions == d &&
        memcmp(old->results, results, d->checks_n * sizeof(results[0])) == 0)
        return true;
    hs_listing_drop(*place);
    *place = hs_listing_create(d, results);
    return *place != NULL;
}

static bool attach_late(struct hs_fetcher *v, const struct hs_topo *seen, struct hs_topo *t,
                        uint32_t node, const struct hs_services_summary *summary)
{
    const struct hs_topo_node *n = &t->nodes[node];
    struct backlog *b = begin(v, &n->id);
    if (b == NULL)
        return false;
    b->is_reachable = hs_topo_member_state(n) == HS_MEMBER_OK || n->is_unstable;
    struct waiting *w = newest_arrived(b);
    b->is_inherited = (v->is_restored && v->listings.first_list == FIRST_LIST_MISSING) ||
                      (b->is_inherited && w == NULL);
    if (w == NULL) {
        keep_last(seen, t, node);
    } else {
        if (!list(&t->listings[node], w->entry->definitions, w->results))
            return false;
        drop(&b->oldest);
        b->since_ms = b->oldest != NULL ? b->oldest->since_ms : v->now_ms;
    }
    b->listed_hash = t->listings[node] != NULL ? t->listings[node]->definitions->hash : 0;
    return append(v, b, summary);
}

static bool attach(struct hs_fetcher *v, const struct hs_topo *seen, struct hs_topo *t,
                   uint32_t node)
{
    struct hs_services_summary summary;
    struct hs_definitions *d = NULL;
    if (node < t->nodes_n &&
        hs_services_read_summary(hs_topo_services(&t->nodes[node]), &summary)) {
        if (t->listings == NULL && !hs_catalog_add_listings(t))
            return false;
        d = fetching_find(&v->store, summary.hash);
        if (d == NULL || d->checks_n != summary.n)
            return attach_late(v, seen, t, node, &summary);
    }
    struct backlog *b = node < t->nodes_n ? *place_of(&v->listings, &t->nodes[node].id) : NULL;
    if (b != NULL)
        end(b);
    if (d != NULL)
        return list(&t->listings[node], d, summary.results);
    if (t->listings != NULL && node < t->nodes_max)
        hs_listing_assign(&t->listings[node], NULL);
    return true;
}

static bool copy_listings(const struct hs_topo *seen, struct hs_topo *t, bool follows)
{
    struct hs_topo_changes changes = {NULL, t->nodes_max};
    if (follows && seen->is_patch && t->listings != NULL)
        changes = (struct hs_topo_changes){seen->changed, seen->changed_n};
    if (seen != NULL && seen->listings != NULL && t->listings == NULL &&
        !hs_catalog_add_listings(t))
        return false;
    for (uint32_t k = 0; t->listings != NULL && k < changes.n; k++) {
        uint32_t i = hs_topo_changed(changes, k);
        struct hs_listing *l = seen != NULL && i < seen->nodes_n ? hs_topo_listing(seen, i) : NULL;
        if (i < t->nodes_max && t->listings[i] != l)
            hs_listing_assign(&t->listings[i], l);
    }
    return true;
}

bool hs_fetcher_attach(struct hs_fetcher *v, hs_mono now, const struct hs_topo *seen,
                       struct hs_topo *t, bool follows)
{
    struct hs_topo_changes changes = hs_topo_changes(seen, t);
    v->now_ms = now.ms;
    if (!copy_listings(seen, t, follows))
        return false;
    for (uint32_t i = 0; (t->has_services || t->listings != NULL) && i < changes.n; i++)
        if (!attach(v, seen, t, hs_topo_changed(changes, i)))
            return false;
    t->outdated_n = v->listings.outdated_n;
    return true;
}

/* ---- what a list lacks ---- */

/* Only a member's first instances count as progress, so a busy member cannot prolong the wait. */
void hs_fetcher_await_first(struct hs_fetcher *v, struct hs_topo *t, uint32_t wait_ms)
{
    struct listings *l = &v->listings;
    uint32_t unlisted_n = 0;
    bool has_fleets_list = t->has_list && hs_rights_of(t->standing).denies;
    if (!has_fleets_list)
        l->first_list = FIRST_LIST_MISSING;
    if (!has_fleets_list || l->first_list == FIRST_LIST_COMPLETE)
        return;
    for (const struct backlog *b = l->backlogs; b != NULL; b = b->next)
        unlisted_n += !b->is_over && b->is_reachable && (b->listed_hash == 0 || b->is_inherited);
    if (l->first_list == FIRST_LIST_MISSING)
        l->started_ms = v->now_ms;
    if (l->first_list == FIRST_LIST_MISSING || unlisted_n < l->unlisted_min) {
        l->unlisted_min = unlisted_n;
        l->progress_ms = v->now_ms;
    }
    t->has_list = unlisted_n == 0 || v->now_ms - l->progress_ms >= STALLED_MS ||
                  v->now_ms - l->started_ms >= hs_max(wait_ms, STALLED_MS);
    l->first_list = t->has_list ? FIRST_LIST_COMPLETE : FIRST_LIST_FETCHING;
}

/* A topology does not show the removal of a member, nor a request that was refused. */
static void review_backlog(struct hs_fetcher *v, struct backlog *b)
{
    if (!hs_core_has_member(v->conf.core, &b->member))
        end(b);
    else if (!b->is_over && b->oldest == NULL && v->conf.may_step(v->conf.ctx))
        fetching_revisit(v, &b->member);
}

bool listings_review(struct hs_fetcher *v)
{
    struct listings *l = &v->listings;
    uint32_t was_n = l->outdated_n;
    if (l->backlogs == NULL || v->now_ms < l->review_ms)
        return false;
    l->review_ms = v->now_ms + REVIEW_MS;
    l->outdated_n = 0;
    for (struct backlog **at = &l->backlogs, *b; (b = *at) != NULL;) {
        review_backlog(v, b);
        if (b->is_over) {
            *at = b->next;
            *place_of(l, &b->member) = b->in_bucket;
            hs_free(b);
            continue;
        }
        l->outdated_n += b->is_reachable && v->now_ms - b->since_ms >= OUTDATED_MS;
        at = &b->next;
    }
    return l->outdated_n != was_n || l->first_list == FIRST_LIST_FETCHING;
}
