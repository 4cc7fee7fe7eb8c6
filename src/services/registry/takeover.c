/* takeover.c - recognises a registration whose address and port have gone to another program.
 *
 * The probes of such an instance would pass again, and its name would lead to the wrong service.
 * One program may also offer several services on one port, and register them before it listens. An
 * instance is therefore abandoned only if a probe has failed after its start.
 *
 * A recent recovery is ambiguous. Another program may listen before it registers, or the same
 * server may have restarted to offer a further service. A removal is permanent, so a recovered
 * instance is abandoned only if its check allows an automatic removal.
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

/* No other program can bring back an instance that has a TTL check, or that is in maintenance. */
enum takeover_state takeover_judge(struct hs_beats *all, struct hs_fields instance, int64_t now)
{
    enum takeover_state state = TAKEOVER_OWNED;
    if (hs_fields_count(instance, "maintenance=") > 0)
        return TAKEOVER_OWNED;
    for (struct hs_fields check; hs_fields_shift(&instance, "check=", &check);) {
        const struct hs_beat *b = hs_beats_find(all, hs_fields_get(check, "check=", ""));
        HS_ASSERT(b != NULL);
        if (b->ttl_ms != 0)
            return TAKEOVER_OWNED;
        bool has_recovered = now < b->doubted_until;
        bool allows_removal = hs_fields_count(check, "deregister-after=") > 0;
        if (fails_after_start(b, now) || (has_recovered && allows_removal))
            state = TAKEOVER_ABANDONED;
        else if (has_recovered && state == TAKEOVER_OWNED)
            state = TAKEOVER_DOUBTFUL;
    }
    return state;
}

void takeover_contest(struct hs_beats *all, struct hs_fields instance)
{
    for (const char *id; (id = hs_fields_next(&instance, "check=")) != NULL;)
        hs_beats_find(all, id)->is_contested = true;
}

static bool is_contested(struct hs_beats *all, struct hs_fields instance)
{
    for (const char *id; (id = hs_fields_next(&instance, "check=")) != NULL;)
        if (hs_beats_find(all, id)->is_contested)
            return true;
    return false;
}

bool takeover_find_contest(struct hs_beats *all, struct hs_fields registered,
                           struct hs_fields *kept, struct hs_fields *newer)
{
    for (struct hs_fields rest = registered; hs_fields_shift(&rest, "service=", kept);) {
        if (!is_contested(all, *kept))
            continue;
        for (struct hs_fields others = registered; hs_fields_shift(&others, "service=", newer);)
            if (takeover_shares_endpoint(*kept, *newer) && !is_contested(all, *newer))
                return true;
    }
    return false;
}
