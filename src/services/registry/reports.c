/* reports.c - what results do to the registry: reports, expired TTLs and lasting failures. */
#include "registry_int.h"

enum { AWAIT_STEP_MS = 50 };

void hs_registry_note_pass(struct hs_registry *r, uint64_t target)
{
    hs_lock_take(r->lock);
    struct hs_beat *b = beats_find_target(&r->beats, target);
    if (b != NULL)
        b->has_passed = true;
    hs_lock_release(r->lock);
}

void hs_registry_note_failure(struct hs_registry *r, uint64_t target, int64_t failing_at)
{
    hs_lock_take(r->lock);
    struct hs_beat *b = beats_find_target(&r->beats, target);
    if (b != NULL)
        takeover_note_failure(b, failing_at, hs_clock().mono.ms);
    hs_lock_release(r->lock);
}

bool hs_registry_find_contest(struct hs_registry *r, struct hs_registry_contest *c)
{
    struct hs_fields kept, newer;
    hs_lock_take(r->lock);
    bool is_found = takeover_find_contest(&r->beats, hs_fields_of(&r->registered), &kept, &newer);
    if (is_found) {
        snprintf(c->kept, sizeof(c->kept), "%s", hs_fields_get(kept, "id=", ""));
        snprintf(c->newer, sizeof(c->newer), "%s", hs_fields_get(newer, "id=", ""));
    }
    hs_lock_release(r->lock);
    return is_found;
}

int64_t hs_registry_registered_at(struct hs_registry *r, uint64_t target)
{
    hs_lock_take(r->lock);
    const struct hs_beat *b = beats_find_target(&r->beats, target);
    int64_t at = b != NULL ? b->registered_at : 0;
    hs_lock_release(r->lock);
    return at;
}

bool hs_registry_reap(struct hs_registry *r, const char *id, uint64_t target, int64_t *failing_at)
{
    hs_lock_take(r->lock);
    const struct hs_beat *b = beats_find_target(&r->beats, target);
    bool is_renewed = b != NULL && b->registered_at > *failing_at;
    *failing_at = is_renewed ? b->registered_at : hs_clock().mono.ms;
    bool removes =
        b != NULL && !is_renewed && beats_is_failing(b) && registry_deregister(r, id).why == NULL;
    hs_lock_release(r->lock);
    return removes;
}

/* ---- TTL checks ---- */

static struct hs_registry_change set_result(struct hs_registry *r, struct hs_beat *b,
                                            uint16_t result)
{
    HS_ASSERT(result <= HS_CHECK_STATUS_MAX);
    if (b->result == result)
        return (struct hs_registry_change){.number = r->changes_n};
    b->result = result;
    return registry_changed(r, false, true);
}

struct hs_registry_change hs_registry_report(struct hs_registry *r, const char *check_id,
                                             uint16_t result)
{
    hs_lock_take(r->lock);
    struct hs_beat *b = hs_beats_find(&r->beats, check_id);
    struct hs_registry_change change =
        registry_refusal(b == NULL ? HS_NO_CHECK : "this check has no TTL", b == NULL);
    if (b != NULL && b->ttl_ms != 0) {
        beats_touch(r, b);
        change = set_result(r, b, result);
    }
    hs_lock_release(r->lock);
    return change;
}

void hs_registry_await_reports(struct hs_registry *r, int64_t ms, int64_t until)
{
    hs_lock_take(r->lock);
    r->ttl_extra_ms = ms;
    r->ttl_extra_until = until;
    hs_lock_release(r->lock);
}

int64_t hs_registry_expire(struct hs_registry *r, uint64_t target, int64_t now)
{
    int64_t at = INT64_MAX;
    hs_lock_take(r->lock);
    struct hs_beat *b = beats_find_target(&r->beats, target);
    if (b != NULL && now - b->at < b->ttl_ms)
        at = b->at + b->ttl_ms;
    else if (b != NULL && now < hs_min(b->at + b->ttl_ms + r->ttl_extra_ms, r->ttl_extra_until))
        at = now + AWAIT_STEP_MS;
    else if (b != NULL)
        set_result(r, b, HS_CHECK_EXPIRED);
    hs_lock_release(r->lock);
    return at;
}

/* ---- the reason of a drain ---- */

void hs_registry_explain_drain(struct hs_registry *r, const char *reason)
{
    char text[HS_DRAIN_REASON_SIZE];
    snprintf(text, sizeof(text), "%s", reason);
    hs_make_printable(text);
    hs_lock_take(r->lock);
    if (strcmp(r->drain_reason, text) != 0) {
        memcpy(r->drain_reason, text, sizeof(text));
        registry_changed(r, false, true);
    }
    hs_lock_release(r->lock);
}

const char *hs_registry_drain_reason(struct hs_registry *r, char reason[HS_DRAIN_REASON_SIZE])
{
    hs_lock_take(r->lock);
    memcpy(reason, r->drain_reason, HS_DRAIN_REASON_SIZE);
    hs_lock_release(r->lock);
    return reason;
}
