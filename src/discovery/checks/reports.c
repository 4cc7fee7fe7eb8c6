/* reports.c - what results do to the registry: reports, expired TTLs and lasting failures.
 *
 * The result of a TTL check is one of its fields, so a registered result is saved with the rest.
 */
#include "checks_int.h"

void reports_note(struct hs_checks *k, const char *check_id, int64_t failing_at)
{
    hs_lock_take(k->registry.lock);
    struct beat *b = beats_find(&k->registry, check_id);
    if (b != NULL)
        b->failing_at = failing_at;
    hs_lock_release(k->registry.lock);
}

bool reports_reap(struct hs_checks *k, const char *id, const char *check_id, int64_t *failing_at)
{
    struct registry *r = &k->registry;
    struct hs_fields instance, check;
    hs_lock_take(r->lock);
    const struct beat *b = beats_find(r, check_id);
    bool is_renewed = b != NULL && b->registered_at > *failing_at;
    *failing_at = is_renewed ? b->registered_at : hs_clock().mono.ms;
    bool removes = b != NULL && !is_renewed &&
                   sections_find_instance(hs_fields_of(&r->registered), id, &instance) &&
                   sections_find_check(instance, check_id, &check) && beats_is_failing(b, check) &&
                   registry_deregister(k, id).why == NULL;
    hs_lock_release(r->lock);
    return removes;
}

/* ---- TTL checks ---- */

/* Returns the buffer that has the check, or NULL. */
static struct hs_field_buffer *find_check(struct registry *r, const char *id,
                                          struct hs_fields *check)
{
    return sections_find_check(hs_fields_of(&r->registered), id, check)   ? &r->registered
           : sections_find_check(hs_fields_of(&r->configured), id, check) ? &r->configured
                                                                          : NULL;
}

/* A result has a fixed width, so it changes in place. */
static struct hs_checks_change set_result(struct hs_checks *k, struct hs_field_buffer *b,
                                          struct hs_fields check, uint16_t result)
{
    HS_ASSERT(result <= HS_CHECK_STATUS_MAX);
    if (hs_fields_number(check, "result=", -1) == result)
        return (struct hs_checks_change){.number = k->registry.changes_n};
    snprintf(b->p + (hs_fields_get(check, "result=", NULL) - b->p), HS_RESULT_DIGITS + 1, "%03u",
             result % (HS_CHECK_STATUS_MAX + 1U));
    return registry_changed(k, b == &k->registry.registered);
}

struct hs_checks_change hs_checks_report(struct hs_checks *k, const char *check_id, uint16_t result)
{
    struct registry *r = &k->registry;
    struct hs_fields check;
    hs_lock_take(r->lock);
    struct hs_field_buffer *b = find_check(r, check_id, &check);
    struct hs_checks_change change =
        registry_refusal(b == NULL ? NO_CHECK : "this check has no TTL", b == NULL);
    if (b != NULL && hs_fields_count(check, "ttl=") > 0) {
        beats_find(r, check_id)->at = hs_clock().mono.ms;
        change = set_result(k, b, check, result);
    }
    hs_lock_release(r->lock);
    return change;
}

int64_t reports_expire(struct hs_checks *k, const char *check_id, int64_t ttl_ms, int64_t now)
{
    struct registry *r = &k->registry;
    struct hs_fields check;
    int64_t at = now + ttl_ms;
    hs_lock_take(r->lock);
    struct hs_field_buffer *b = find_check(r, check_id, &check);
    if (b != NULL && hs_fields_ms(check, "ttl=", 0) == ttl_ms) {
        int64_t expires_at = beats_find(r, check_id)->at + ttl_ms;
        if (now >= expires_at)
            set_result(k, b, check, HS_CHECK_EXPIRED);
        else
            at = expires_at;
    }
    hs_lock_release(r->lock);
    return at;
}
