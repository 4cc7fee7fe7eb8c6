/* takeover.c - the older registrations at the address and port of a new registration.
 *
 * If another program has got that endpoint, the old probes pass again, and the old names lead to
 * the wrong service. One program may also offer several services on one port, and the node cannot
 * tell these situations apart. A registration is therefore removed only with
 * service-replace-on-reuse. Otherwise the node marks the instances in doubt, and `status` names
 * them.
 */
#include "registry_int.h"

/* What the probes say about the program at an endpoint. A higher value overrides a lower value. */
enum presence { PRESENCE_UNKNOWN, PRESENCE_INTERRUPTED, PRESENCE_STEADY };

bool takeover_shares_endpoint(struct hs_fields a, struct hs_fields b)
{
    return hs_fields_number(a, "port=", 0) != 0 &&
           hs_fields_number(a, "port=", 0) == hs_fields_number(b, "port=", 0) &&
           strcasecmp(hs_fields_get(a, "address=", ""), hs_fields_get(b, "address=", "")) == 0;
}

bool takeover_is_failing(struct hs_beats *all, struct hs_fields instance)
{
    for (const char *id; (id = hs_fields_next(&instance, "check=")) != NULL;)
        if (beats_is_failing(hs_beats_find(all, id)))
            return true;
    return false;
}

/* A program may register before it listens, so a failure before the first success is no outage. */
static bool has_outage(const struct hs_beat *b)
{
    return b->failing_at != 0 && (b->has_passed || b->registered_at == 0);
}

void takeover_note_failure(struct hs_beat *b, int64_t failing_at, int64_t now)
{
    if (failing_at == 0 && has_outage(b))
        b->doubted_until = now + TAKEOVER_DOUBT_MS;
    b->failing_at = failing_at;
}

static uint64_t hash_of(struct hs_fields instance)
{
    const char *id = hs_fields_get(instance, "id=", "");
    return hs_hash(id, strlen(id));
}

void takeover_note_departure(struct hs_beats *all, struct hs_fields registered,
                             struct hs_fields departing)
{
    for (struct hs_fields f; hs_fields_shift(&registered, "service=", &f);) {
        if (!takeover_shares_endpoint(f, departing))
            continue;
        for (const char *id; (id = hs_fields_next(&f, "check=")) != NULL;) {
            struct hs_beat *b = hs_beats_find(all, id);
            if (!b->is_contested)
                b->departed = hash_of(departing);
        }
    }
}

/* No other program can make a TTL check pass. An ID that returns belongs to the old program. */
static enum presence presence_of(struct hs_beats *all, struct hs_fields instance,
                                 struct hs_fields newer, int64_t now)
{
    bool is_interrupted = false, has_passed = false;
    for (const char *id; (id = hs_fields_next(&instance, "check=")) != NULL;) {
        const struct hs_beat *b = hs_beats_find(all, id);
        if (b->ttl_ms != 0 || b->departed == hash_of(newer))
            return PRESENCE_UNKNOWN;
        is_interrupted = is_interrupted || has_outage(b) || now < b->doubted_until;
        has_passed = has_passed || b->has_passed;
    }
    return is_interrupted ? PRESENCE_INTERRUPTED : has_passed ? PRESENCE_STEADY : PRESENCE_UNKNOWN;
}

static enum presence presence_at(struct hs_beats *all, struct hs_fields registered,
                                 struct hs_fields newer, int64_t now)
{
    enum presence most = PRESENCE_UNKNOWN;
    for (struct hs_fields f; hs_fields_shift(&registered, "service=", &f);) {
        enum presence p =
            takeover_shares_endpoint(f, newer) ? presence_of(all, f, newer, now) : PRESENCE_UNKNOWN;
        most = p > most ? p : most;
    }
    return most;
}

const char *takeover_contest(struct hs_beats *all, struct hs_fields registered,
                             struct hs_fields newer, int64_t now)
{
    const char *kept = NULL;
    if (presence_at(all, registered, newer, now) != PRESENCE_INTERRUPTED)
        return NULL;
    for (struct hs_fields f; hs_fields_shift(&registered, "service=", &f);) {
        if (!takeover_shares_endpoint(f, newer) ||
            presence_of(all, f, newer, now) != PRESENCE_INTERRUPTED)
            continue;
        kept = hs_fields_get(f, "id=", "");
        for (const char *id; (id = hs_fields_next(&f, "check=")) != NULL;)
            hs_beats_find(all, id)->is_contested = true;
    }
    return kept;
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
