/* takeover.c - recognises a registration whose address and port have gone to another program.
 *
 * The probes of such an instance would pass again, and its name would lead to the wrong service.
 * One program may also offer several services on one port, and register them before it listens. An
 * instance is therefore abandoned only if a probe has failed after its start. The new program
 * may listen before it registers, so a recent recovery proves nothing.
 */
#include "registry_int.h"

static bool fails_after_start(const struct hs_beat *b, int64_t now)
{
    return b->failing_at != 0 &&
           (b->has_passed || b->registered_at == 0 || now - b->registered_at >= TAKEOVER_START_MS);
}

void takeover_note_failure(struct hs_beat *b, int64_t failing_at, int64_t now)
{
    if (failing_at == 0 && fails_after_start(b, now))
        b->doubted_until = now + TAKEOVER_START_MS;
    b->failing_at = failing_at;
}

bool takeover_shares_endpoint(struct hs_fields a, struct hs_fields b)
{
    return hs_fields_number(a, "port=", 0) != 0 &&
           hs_fields_number(a, "port=", 0) == hs_fields_number(b, "port=", 0) &&
           strcasecmp(hs_fields_get(a, "address=", ""), hs_fields_get(b, "address=", "")) == 0;
}

/* No other program can make a TTL check pass, so an instance with such a check needs no removal. */
bool takeover_is_abandoned(struct hs_beats *all, struct hs_fields instance, int64_t now)
{
    bool has_failed = false;
    for (const char *id; (id = hs_fields_next(&instance, "check=")) != NULL;) {
        const struct hs_beat *b = hs_beats_find(all, id);
        HS_ASSERT(b != NULL);
        if (b->ttl_ms != 0)
            return false;
        has_failed = has_failed || fails_after_start(b, now) || now < b->doubted_until;
    }
    return has_failed;
}
