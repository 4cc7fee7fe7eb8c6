/* reports.c - what results do to the registry: reports, expired TTLs and lasting failures. */
#include "checks_int.h"

void reports_note(struct hs_checks *k, uint64_t target, int64_t failing_at)
{
    hs_lock_take(k->registry.lock);
    struct beat *b = beats_find_target(&k->registry.beats, target);
    if (b != NULL)
        b->failing_at = failing_at;
    hs_lock_release(k->registry.lock);
}

bool reports_reap(struct hs_checks *k, const char *id, uint64_t target, int64_t *failing_at)
{
    hs_lock_take(k->registry.lock);
    const struct beat *b = beats_find_target(&k->registry.beats, target);
    bool is_renewed = b != NULL && b->registered_at > *failing_at;
    *failing_at = is_renewed ? b->registered_at : hs_clock().mono.ms;
    bool removes =
        b != NULL && !is_renewed && beats_is_failing(b) && registry_deregister(k, id).why == NULL;
    hs_lock_release(k->registry.lock);
    return removes;
}

/* ---- TTL checks ---- */

/* Older versions read the result from the file of registrations, so both files get it. */
static struct hs_checks_change set_result(struct hs_checks *k, struct beat *b, uint16_t result)
{
    HS_ASSERT(result <= HS_CHECK_STATUS_MAX);
    if (b->result == result)
        return (struct hs_checks_change){.number = k->registry.changes_n};
    b->result = result;
    return registry_changed(k, k->registry.registered.n > 0, true);
}

struct hs_checks_change hs_checks_report(struct hs_checks *k, const char *check_id, uint16_t result)
{
    struct registry *r = &k->registry;
    hs_lock_take(r->lock);
    struct beat *b = beats_find(&r->beats, check_id);
    struct hs_checks_change change =
        registry_refusal(b == NULL ? NO_CHECK : "this check has no TTL", b == NULL);
    if (b != NULL && b->ttl_ms != 0) {
        beats_touch(k, b);
        change = set_result(k, b, result);
    }
    hs_lock_release(r->lock);
    return change;
}

int64_t reports_expire(struct hs_checks *k, uint64_t target, int64_t now)
{
    int64_t at = INT64_MAX;
    hs_lock_take(k->registry.lock);
    struct beat *b = beats_find_target(&k->registry.beats, target);
    if (b != NULL && now - b->at >= b->ttl_ms)
        set_result(k, b, HS_CHECK_EXPIRED);
    else if (b != NULL)
        at = b->at + b->ttl_ms;
    hs_lock_release(k->registry.lock);
    return at;
}

/* ---- the reason of a drain ---- */

void hs_checks_explain_drain(struct hs_checks *k, const char *reason)
{
    struct registry *r = &k->registry;
    char text[HS_DRAIN_REASON_SIZE];
    snprintf(text, sizeof(text), "%s", reason);
    hs_make_printable(text);
    hs_lock_take(r->lock);
    if (strcmp(r->drain_reason, text) != 0) {
        memcpy(r->drain_reason, text, sizeof(text));
        registry_changed(k, false, true);
    }
    hs_lock_release(r->lock);
}

const char *hs_checks_drain_reason(struct hs_checks *k, char reason[HS_DRAIN_REASON_SIZE])
{
    hs_lock_take(k->registry.lock);
    memcpy(reason, k->registry.drain_reason, HS_DRAIN_REASON_SIZE);
    hs_lock_release(k->registry.lock);
    return reason;
}
