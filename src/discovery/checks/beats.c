/* beats.c - the times that the registry keeps for each check: of its last report, of its last
 * registration, and since when it fails.
 *
 * The result of a TTL check is one of its fields, so a registered result is saved with the rest.
 */
#include "checks_int.h"

static struct beat *find_beat(struct registry *r, const char *check_id)
{
    uint64_t hash = hs_hash(check_id, strlen(check_id));
    for (struct beat *b = r->beats; b < r->beats + r->beats_n; b++)
        if (b->check == hash)
            return b;
    return NULL;
}

void beats_renew(struct registry *r)
{
    struct beat beats[HS_CHECKS_MAX];
    struct hs_fields parts[] = {hs_fields_of(&r->configured), hs_fields_of(&r->registered)};
    uint32_t n = 0;
    for (size_t i = 0; i < sizeof(parts) / sizeof(parts[0]); i++) {
        for (const char *id; (id = hs_fields_next(&parts[i], "check=")) != NULL;) {
            const struct beat *old = find_beat(r, id);
            struct beat fresh = {.check = hs_hash(id, strlen(id)), .at = hs_clock().mono.ms};
            HS_ASSERT(n < HS_CHECKS_MAX);
            beats[n++] = old != NULL ? *old : fresh;
        }
    }
    memcpy(r->beats, beats, n * sizeof(beats[0]));
    r->beats_n = n;
}

void beats_restart(struct registry *r, const char *instance_id, struct hs_fields checks)
{
    int64_t now = hs_clock().mono.ms;
    for (const char *id; (id = hs_fields_next(&checks, "check=")) != NULL;) {
        struct beat *b = find_beat(r, id);
        HS_ASSERT(b != NULL);
        b->at = b->registered_at = now;
    }
    if (instance_id == NULL ||
        !sections_find_instance(hs_fields_of(&r->registered), instance_id, &checks))
        return;
    for (const char *id; (id = hs_fields_next(&checks, "check=")) != NULL;)
        find_beat(r, id)->registered_at = now;
}

static bool has_ttl(struct hs_fields check)
{
    return hs_fields_get(check, "ttl=", NULL) != NULL;
}

/* The thread of the checks may not have seen the latest report yet. */
static bool is_failing(const struct beat *b, struct hs_fields check)
{
    return b->failing_at != 0 &&
           (!has_ttl(check) ||
            damping_is_critical((uint16_t)hs_fields_number(check, "result=", 0)));
}

/* A TTL check without any report is critical too, but ranks after every real failure. */
int64_t beats_eviction_rank(struct registry *r, struct hs_fields instance)
{
    int64_t rank = INT64_MAX;
    for (struct hs_fields check; hs_fields_shift(&instance, "check=", &check);) {
        const struct beat *b = find_beat(r, hs_fields_get(check, "check=", ""));
        HS_ASSERT(b != NULL);
        if (is_failing(b, check))
            rank = hs_min(rank, b->failing_at);
        else if (has_ttl(check) && hs_fields_number(check, "result=", 0) == HS_CHECK_PENDING)
            rank = hs_min(rank, INT64_MAX / 2 + b->at);
    }
    return rank;
}

void beats_note(struct hs_checks *k, const char *check_id, int64_t failing_at)
{
    hs_lock_take(k->registry.lock);
    struct beat *b = find_beat(&k->registry, check_id);
    if (b != NULL)
        b->failing_at = failing_at;
    hs_lock_release(k->registry.lock);
}

bool beats_reap(struct hs_checks *k, const char *id, const char *check_id, int64_t *failing_at)
{
    struct registry *r = &k->registry;
    struct hs_fields instance, check;
    hs_lock_take(r->lock);
    const struct beat *b = find_beat(r, check_id);
    bool is_renewed = b != NULL && b->registered_at > *failing_at;
    *failing_at = is_renewed ? b->registered_at : hs_clock().mono.ms;
    bool removes = b != NULL && !is_renewed &&
                   sections_find_instance(hs_fields_of(&r->registered), id, &instance) &&
                   sections_find_check(instance, check_id, &check) && is_failing(b, check) &&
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
    if (b != NULL && has_ttl(check)) {
        find_beat(r, check_id)->at = hs_clock().mono.ms;
        change = set_result(k, b, check, result);
    }
    hs_lock_release(r->lock);
    return change;
}

int64_t beats_expire(struct hs_checks *k, const char *check_id, int64_t ttl_ms, int64_t now)
{
    struct registry *r = &k->registry;
    struct hs_fields check;
    int64_t at = now + ttl_ms;
    hs_lock_take(r->lock);
    struct hs_field_buffer *b = find_check(r, check_id, &check);
    if (b != NULL && hs_fields_ms(check, "ttl=", 0) == ttl_ms) {
        int64_t expires_at = find_beat(r, check_id)->at + ttl_ms;
        if (now >= expires_at)
            set_result(k, b, check, HS_CHECK_EXPIRED);
        else
            at = expires_at;
    }
    hs_lock_release(r->lock);
    return at;
}
