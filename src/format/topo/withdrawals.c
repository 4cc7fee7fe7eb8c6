/* withdrawals.c - separates the changes of a member's instances that may wait from those that may
 * not.
 *
 * A withdrawal never waits for the member's budget. If each withdrawal brought the member's other
 * changes along, each new instance would earn the next free record with its own withdrawal.
 */
#include "hearsay/offer.h"

#include <string.h>

/* DNS omits an instance with a warning, but clients of the Consul API may use that instance. */
enum presence { UNLISTED, WARNED, IN_RESERVE, LISTED };

static enum presence presence_of(const struct hs_listing *l, const struct hs_definition *d)
{
    uint16_t result = hs_definition_result(d, l->results);
    return result == HS_CHECK_PASSED        ? LISTED
           : hs_services_is_damped(result)  ? IN_RESERVE
           : hs_services_is_warning(result) ? WARNED
                                            : UNLISTED;
}

const struct hs_definition *hs_listing_find(const struct hs_listing *l,
                                            const struct hs_definition *d)
{
    const struct hs_definitions *all = l->definitions;
    for (const struct hs_definition *e = all->v; e < all->v + all->n; e++)
        if (e->port == d->port && strcmp(e->id, d->id) == 0 &&
            strcmp(hs_definition_key(e), hs_definition_key(d)) == 0 &&
            strcmp(e->address, d->address) == 0)
            return e;
    return NULL;
}

static bool only_gains_checks(const struct hs_definition *was, const struct hs_definition *now)
{
    return now->checks_n > was->checks_n ? hs_fields_start_with(now->fields, was->fields)
                                         : hs_fields_equal(now->fields, was->fields);
}

bool hs_listing_only_adds(const struct hs_listing *was, const struct hs_listing *now)
{
    const struct hs_definitions *all = was->definitions;
    for (const struct hs_definition *d = all->v; d < all->v + all->n; d++) {
        const struct hs_definition *e = hs_listing_find(now, d);
        if (e == NULL || !only_gains_checks(d, e))
            return false;
        for (uint32_t i = 0; i < d->checks_n; i++) {
            uint16_t old = was->results[d->first_check + i], new = now->results[e->first_check + i];
            if (new != old &&new != HS_CHECK_PASSED && old != HS_CHECK_PENDING)
                return false;
        }
    }
    return true;
}

static bool has_field(struct hs_fields f, const char *wanted)
{
    for (const char *field; (field = hs_fields_next(&f, "")) != NULL;)
        if (strcmp(field, wanted) == 0)
            return true;
    return false;
}

/* A tagged address counts too, because clients connect to that address. */
static bool is_lost_tag(const char *field, const struct hs_definition *current)
{
    return (strncmp(field, "tag=", strlen("tag=")) == 0 ||
            strncmp(field, "tagged.", strlen("tagged.")) == 0) &&
           !has_field(current->fields, field);
}

bool hs_listing_withdraws(const struct hs_listing *was, const struct hs_definition *d,
                          const struct hs_listing *now)
{
    const struct hs_definition *current = hs_listing_find(now, d);
    struct hs_fields f = d->fields;
    if (presence_of(was, d) == UNLISTED)
        return false;
    if (current == NULL || presence_of(now, current) < presence_of(was, d))
        return true;
    if (hs_fields_equal(current->fields, d->fields))
        return false;
    for (const char *field; (field = hs_fields_next(&f, "")) != NULL;)
        if (is_lost_tag(field, current))
            return true;
    return false;
}

struct remainder {
    struct hs_field_buffer fields;
    uint16_t results[2 * HS_CHECKS_MAX]; /* from both listings */
    uint32_t results_n;
};

static void begin(struct remainder *r)
{
    hs_fields_clear(&r->fields);
    r->results_n = 0;
}

static struct hs_listing *finish(const struct remainder *r)
{
    struct hs_definitions *d = hs_definitions_check_buffer(&r->fields) == NULL
                                   ? hs_definitions_create(hs_fields_of(&r->fields))
                                   : NULL;
    struct hs_listing *l = d != NULL ? hs_listing_create(d, r->results) : NULL;
    hs_definitions_drop(d);
    return l;
}

static void keep_results(struct remainder *r, const struct hs_listing *l,
                         const struct hs_definition *d)
{
    memcpy(r->results + r->results_n, l->results + d->first_check, d->checks_n * sizeof(uint16_t));
    r->results_n += d->checks_n;
}

/* Appends the instance `d` of `l`, without the tags that `current` lacks. */
static void keep(struct remainder *r, const struct hs_listing *l, const struct hs_definition *d,
                 const struct hs_definition *current)
{
    struct hs_fields f = d->fields;
    for (const char *field; (field = hs_fields_next(&f, "")) != NULL;)
        if (!is_lost_tag(field, current))
            hs_fields_append(&r->fields, (struct hs_fields){field, f.p});
    keep_results(r, l, d);
}

struct hs_listing *hs_listing_withdraw(struct hs_listing *was, const struct hs_listing *now)
{
    const struct hs_definitions *all = was->definitions;
    struct hs_listing *rest = NULL;
    bool has_lost = false;
    struct remainder r;
    begin(&r);
    for (const struct hs_definition *d = all->v; d < all->v + all->n; d++) {
        const struct hs_definition *current = hs_listing_find(now, d);
        enum presence before = presence_of(was, d);
        has_lost = has_lost || hs_listing_withdraws(was, d, now);
        if (current != NULL && presence_of(now, current) < before)
            keep(&r, now, current, d);
        else if (current != NULL)
            keep(&r, was, d, before == UNLISTED ? d : current);
    }
    if (!has_lost) {
        hs_listing_assign(&rest, was);
        return rest;
    }
    return finish(&r);
}

struct hs_listing *hs_listing_without(const struct hs_listing *l, uint64_t bits)
{
    struct remainder r;
    begin(&r);
    for (uint32_t i = 0; i < l->definitions->n; i++)
        if ((bits >> i & 1) == 0)
            keep(&r, l, &l->definitions->v[i], &l->definitions->v[i]);
    return finish(&r);
}

static const char *next_but_meta(struct hs_fields *f)
{
    const char *field;
    do
        field = hs_fields_next(f, "");
    while (field != NULL && strncmp(field, "meta.", strlen("meta.")) == 0);
    return field;
}

static bool are_equal_but_meta(struct hs_fields a, struct hs_fields b)
{
    for (const char *field; (field = next_but_meta(&a)) != NULL;) {
        const char *other = next_but_meta(&b);
        if (other == NULL || strcmp(field, other) != 0)
            return false;
    }
    return next_but_meta(&b) == NULL;
}

struct hs_listing *hs_listing_with_old_meta(const struct hs_listing *was,
                                            const struct hs_listing *now)
{
    const struct hs_definitions *all = now->definitions;
    struct remainder r;
    begin(&r);
    for (const struct hs_definition *d = all->v; d < all->v + all->n; d++) {
        const struct hs_definition *old = hs_listing_find(was, d);
        bool may_wait = old != NULL && presence_of(now, d) <= presence_of(was, old) &&
                        are_equal_but_meta(old->fields, d->fields);
        hs_fields_append(&r.fields, may_wait ? old->fields : d->fields);
        keep_results(&r, now, d);
    }
    return finish(&r);
}
