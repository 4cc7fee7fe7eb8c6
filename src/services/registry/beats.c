/* beats.c - what the registry knows about each check apart from its definition.
 *
 * A beat belongs to one target, and ends when its check gets another target. The field "result=" of
 * a definition is only the first result of a new beat, and the registry then blanks that field.
 */
#include "registry_int.h"

struct hs_beat *hs_beats_find(struct hs_beats *all, const char *check_id)
{
    uint64_t hash = hs_hash(check_id, strlen(check_id));
    for (struct hs_beat *b = all->v; b < all->v + all->n; b++)
        if (b->check == hash)
            return b;
    return NULL;
}

void beats_copy(struct hs_beats *to, const struct hs_beats *from)
{
    to->n = from->n;
    memcpy(to->v, from->v, from->n * sizeof(from->v[0]));
}

struct hs_beat *beats_find_target(struct hs_beats *all, uint64_t target)
{
    for (struct hs_beat *b = all->v; b < all->v + all->n; b++)
        if (b->target == target)
            return b;
    return NULL;
}

/* A start trusts no result of a probe, and a report only for the rest of its TTL. Versions without
 * the file of reports saved no times, so the TTLs of their registrations count from this start. */
static void resume(struct hs_registry *r, struct hs_beat *b, bool is_registered, int64_t now)
{
    const struct hs_beat *saved = beats_find_target(&r->saved, b->target);
    if (b->ttl_ms == 0) {
        b->result = HS_CHECK_PENDING;
    } else if (saved != NULL) {
        b->at = saved->at;
        if (b->result != HS_CHECK_FAILED) /* 1.10.0 may have stored a later failure in result= */
            b->result =
                now - b->at < b->ttl_ms + r->ttl_extra_ms ? saved->result : HS_CHECK_EXPIRED;
    } else if (r->has_lost_reports || (is_registered && r->has_saved)) {
        b->result = HS_CHECK_EXPIRED;
    }
}

bool beats_renew(struct hs_registry *r, struct hs_fields all, const char *registered)
{
    struct hs_beats next;
    int64_t now = hs_clock().mono.ms;
    bool has_new_ttl = false;
    next.n = 0;
    for (struct hs_fields rest = all, section; hs_fields_shift(&rest, "service=", &section);) {
        struct hs_fields instance;
        if (!sections_is_attachment(section) ||
            !sections_find_instance(all, hs_fields_get(section, "id=", ""), &instance))
            instance = section;
        for (struct hs_fields check; hs_fields_shift(&section, "check=", &check);) {
            const char *id = hs_fields_get(check, "check=", "");
            uint64_t target = sections_target(instance, check);
            const struct hs_beat *old = beats_find_target(&r->beats, target);
            HS_ASSERT(next.n < HS_CHECKS_MAX);
            struct hs_beat *b = &next.v[next.n++];
            uint16_t first = (uint16_t)hs_fields_number(check, "result=", HS_CHECK_PENDING);
            *b = old != NULL ? *old
                             : (struct hs_beat){.check = hs_hash(id, strlen(id)),
                                                .target = target,
                                                .result = first,
                                                .at = now};
            b->ttl_ms = hs_fields_ms(check, "ttl=", 0);
            if (old == NULL && !r->has_started)
                resume(r, b, check.p >= registered, now);
            has_new_ttl = has_new_ttl || (b->ttl_ms != 0 && (old == NULL || !r->has_started));
        }
    }
    beats_copy(&r->beats, &next);
    return has_new_ttl;
}

void beats_blank_results(struct hs_field_buffer *fields)
{
    for (char *p = fields->p; p < fields->p + fields->n; p += strlen(p) + 1)
        if (strncmp(p, "result=", strlen("result=")) == 0 &&
            strlen(p) == strlen("result=") + HS_RESULT_DIGITS)
            snprintf(p + strlen("result="), HS_RESULT_DIGITS + 1, "%03d", HS_CHECK_PENDING);
}

void beats_touch(struct hs_registry *r, struct hs_beat *b)
{
    b->at = hs_clock().mono.ms;
    if (b->ttl_ms != 0 && !r->has_new_times) {
        r->has_new_times = true;
        registry_wake(r);
    }
}

static void note_registration(struct hs_beat *b, int64_t now)
{
    b->registered_at = now;
    b->has_passed = false;
    b->doubted_until = 0;
    b->is_contested = false;
}

void beats_restart(struct hs_registry *r, const char *instance_id, struct hs_fields checks)
{
    int64_t now = hs_clock().mono.ms;
    for (const char *id; (id = hs_fields_next(&checks, "check=")) != NULL;) {
        struct hs_beat *b = hs_beats_find(&r->beats, id);
        HS_ASSERT(b != NULL);
        note_registration(b, now);
        beats_touch(r, b);
    }
    if (instance_id == NULL ||
        !sections_find_instance(hs_fields_of(&r->registered), instance_id, &checks))
        return;
    for (const char *id; (id = hs_fields_next(&checks, "check=")) != NULL;)
        note_registration(hs_beats_find(&r->beats, id), now);
}

/* The thread of the checks may not have seen the latest report yet. */
bool beats_is_failing(const struct hs_beat *b)
{
    return b->failing_at != 0 && (b->ttl_ms == 0 || hs_services_is_critical(b->result));
}

/* A failure without a time, as at the start, ranks after the others. A TTL check without any report
 * is critical too, and ranks last. */
int64_t beats_eviction_rank(struct hs_beats *all, struct hs_fields instance)
{
    int64_t rank = INT64_MAX;
    for (const char *id; (id = hs_fields_next(&instance, "check=")) != NULL;) {
        const struct hs_beat *b = hs_beats_find(all, id);
        HS_ASSERT(b != NULL);
        if (beats_is_failing(b))
            rank = hs_min(rank, b->failing_at);
        else if (b->ttl_ms != 0 && hs_services_is_critical(b->result))
            rank = hs_min(rank, INT64_MAX / 4);
        else if (b->ttl_ms != 0 && b->result == HS_CHECK_PENDING)
            rank = hs_min(rank, INT64_MAX / 2 + b->at);
    }
    return rank;
}
