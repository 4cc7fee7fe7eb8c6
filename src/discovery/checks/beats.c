/* beats.c - the times that the registry keeps for each check: of its last report, of its last
 * registration, and since when it fails. */
#include "checks_int.h"

struct beat *beats_find(struct registry *r, const char *check_id)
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
            const struct beat *old = beats_find(r, id);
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
        struct beat *b = beats_find(r, id);
        HS_ASSERT(b != NULL);
        b->at = b->registered_at = now;
    }
    if (instance_id == NULL ||
        !sections_find_instance(hs_fields_of(&r->registered), instance_id, &checks))
        return;
    for (const char *id; (id = hs_fields_next(&checks, "check=")) != NULL;)
        beats_find(r, id)->registered_at = now;
}

static bool has_ttl(struct hs_fields check)
{
    return hs_fields_get(check, "ttl=", NULL) != NULL;
}

/* The thread of the checks may not have seen the latest report yet. */
bool beats_is_failing(const struct beat *b, struct hs_fields check)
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
        const struct beat *b = beats_find(r, hs_fields_get(check, "check=", ""));
        HS_ASSERT(b != NULL);
        if (beats_is_failing(b, check))
            rank = hs_min(rank, b->failing_at);
        else if (has_ttl(check) && hs_fields_number(check, "result=", 0) == HS_CHECK_PENDING)
            rank = hs_min(rank, INT64_MAX / 2 + b->at);
    }
    return rank;
}
