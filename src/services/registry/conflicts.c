/* conflicts.c - fits the registrations beside a new configuration, which wins every conflict.
 *
 * A member must start without an operator, so no registration can make a configuration invalid. A
 * registered instance stays or goes as a whole: without one of its checks, it could pass while it
 * is dead.
 */
#include "registry_int.h"

#include <stdlib.h>

#define DROPPED "The configuration displaces the registered "

struct candidate {
    struct hs_fields fields;
    int64_t rank;     /* as of beats_eviction_rank() */
    uint32_t later_n; /* instances of the same service that were registered later */
    bool is_displaced;
};

/* Returns NULL, or takes back what follows the offset `start` and returns why it cannot stay. */
static const char *keep_if_valid(struct hs_registry *r, uint32_t start)
{
    const char *why = limits_check(r);
    if (why != NULL) {
        r->scratch.n = start;
        r->scratch.is_full = false;
    }
    return why;
}

/* A configured instance inherits the maintenance and the added checks of its ID. */
static void put_attachment(struct hs_registry *r, struct hs_fields section, const char *id)
{
    uint32_t start = r->scratch.n;
    sections_begin_attachment(&r->scratch, id, hs_fields_get(section, "maintenance=", NULL));
    const char *why = keep_if_valid(r, start);
    if (why != NULL) {
        hs_log(HS_LOG_WARNING, DROPPED "maintenance and checks of '%s': %s.", id, why);
        return;
    }
    for (struct hs_fields check; hs_fields_shift(&section, "check=", &check);) {
        uint32_t check_start = r->scratch.n;
        if (hs_fields_count(check, "added=") == 0)
            continue;
        hs_fields_append(&r->scratch, check);
        if ((why = keep_if_valid(r, check_start)) != NULL)
            hs_log(HS_LOG_WARNING, DROPPED "check %s: %s.", hs_fields_get(check, "check=", ""),
                   why);
    }
    sections_end(&r->scratch, start);
}

static int compare_places(const void *left, const void *right)
{
    const struct candidate *a = left, *b = right;
    return (a->fields.p > b->fields.p) - (a->fields.p < b->fields.p);
}

/* Among instances that are not critical, every service keeps its newest instances. */
static int compare_claims(const void *left, const void *right)
{
    const struct candidate *a = left, *b = right;
    if (a->rank != b->rank)
        return a->rank > b->rank ? -1 : 1;
    return a->later_n != b->later_n ? (int)a->later_n - (int)b->later_n : compare_places(b, a);
}

static void log_displaced(struct hs_fields instance, struct hs_fields configured, const char *why)
{
    const char *id = hs_fields_get(instance, "id=", ""), *check_id;
    while ((check_id = hs_fields_next(&instance, "check=")) != NULL)
        if (sections_find_check(configured, check_id, &(struct hs_fields){0}))
            break;
    if (check_id != NULL)
        hs_log(HS_LOG_WARNING, DROPPED "instance %s: both have a check with the ID %s.", id,
               check_id);
    else
        hs_log(HS_LOG_WARNING, DROPPED "instance %s: %s.", id, why);
}

static const char *put_instances(struct hs_registry *r, const struct candidate *v, size_t n)
{
    uint32_t start = r->scratch.n;
    for (size_t i = 0; i < n; i++)
        if (!v[i].is_displaced)
            hs_fields_append(&r->scratch, v[i].fields);
    return keep_if_valid(r, start);
}

/* Admits the instances in the order of their claims, and then restores their order. */
static void put_fitting(struct hs_registry *r, struct candidate *v, size_t n,
                        struct hs_fields configured)
{
    uint32_t start = r->scratch.n;
    for (size_t i = 0; i < n; i++) {
        v[i].rank = beats_eviction_rank(&r->beats, v[i].fields);
        for (size_t later = i + 1; later < n; later++)
            v[i].later_n += strcasecmp(v[i].fields.p, v[later].fields.p) == 0;
    }
    qsort(v, n, sizeof(v[0]), compare_claims);
    for (size_t i = 0; i < n; i++) {
        const char *why = put_instances(r, &v[i], 1);
        v[i].is_displaced = why != NULL;
        if (why != NULL)
            log_displaced(v[i].fields, configured, why);
    }
    qsort(v, n, sizeof(v[0]), compare_places);
    r->scratch.n = start;
    const char *why = put_instances(r, v, n);
    HS_ASSERT(why == NULL);
}

void conflicts_put_registered(struct hs_registry *r)
{
    struct hs_fields configured = hs_fields_of(&r->scratch), f;
    struct candidate v[HS_INSTANCES_MAX];
    size_t n = 0;
    for (struct hs_fields rest = hs_fields_of(&r->registered);
         hs_fields_shift(&rest, "service=", &f);) {
        const char *id = hs_fields_get(f, "id=", "");
        bool is_instance = hs_fields_get(f, "service=", "")[0] != '\0';
        if (id[0] == '\0' || sections_find_instance(configured, id, &(struct hs_fields){0})) {
            if (is_instance)
                hs_log(HS_LOG_WARNING, DROPPED "instance %s: both define that ID.", id);
            put_attachment(r, f, id);
        } else if (is_instance) { /* an attachment goes with its instance */
            HS_ASSERT(n < HS_INSTANCES_MAX);
            v[n++] = (struct candidate){.fields = f};
        }
    }
    if (put_instances(r, v, n) != NULL)
        put_fitting(r, v, n, configured);
}
