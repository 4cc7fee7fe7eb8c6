/* own_part.c - this member's confirmation, and the replies of its subscribers.
 *
 * A reply can arrive before the number of subscribers is known. It then waits for the confirmation.
 *
 * All subscribers get the same ID, so only the connection tells two repliers apart. A connection's
 * further replies may be repeats, or may speak for other subscribers. They wait as spares, and take
 * only the places that are still free shortly before the timeout.
 */
#include "asks_int.h"

enum {
    RETURN_PART = 4,    /* spares get this last part of the timeout to reach the asker */
    UNDER_WAY_MS = 500, /* relays may still hold a reply of this age */
};

/* The number of items that this member will have in the end. */
static uint64_t expected_n(const struct ask *ask)
{
    return 1 + (uint64_t)(ask->mark.wants_replies ? ask->own.subscribers_n : 0);
}

bool own_is_awaited(const struct ask *ask)
{
    return ask->own.told_n < expected_n(ask);
}

/* Passes on the items that are new in this round. */
void own_tell(struct hs_asks *a, struct ask *ask)
{
    struct own_part *own = &ask->own;
    struct hs_ask_item item = hs_core_own_item(a->conf.core);

    while (own->is_handed && own_is_awaited(ask) && own->told_n <= values_count(&own->replies)) {
        const struct hs_ask_value *reply =
            own->told_n == 0 ? NULL : values_at(&own->replies, own->told_n - 1);

        item.number = reply == NULL ? own->subscribers_n : own->told_n - 1;
        item.value = own->is_lost ? HS_ASK_SKIPPED : HS_ASK_CONFIRMED;
        own->told_n++;
        (ask->tally != NULL ? tally_add : relay_add)(a, ask, &item, reply);
    }
}

/* Answers a reminder: a notice tells how many items the asker should have, and all items follow. */
void own_repeat(struct hs_asks *a, struct ask *ask)
{
    struct own_part *own = &ask->own;
    struct hs_ask_item notice = hs_core_own_item(a->conf.core);
    bool is_under_way = own->told_n > 1 && a->now_ms - own->replied_at < UNDER_WAY_MS;

    notice.key = ~notice.key;
    notice.number = is_under_way ? 1 : own->told_n;
    notice.value = HS_ASK_CONFIRMED;
    relay_add(a, ask, &notice, NULL);
    own->told_n = 0;
    own_tell(a, ask);
}

static bool take_reply(struct hs_asks *a, struct ask *ask, const struct hs_ask_value *value)
{
    if (!values_append(budget_of(a, ask), &ask->own.replies, value))
        return false;
    ask->own.replied_at = a->now_ms;
    own_tell(a, ask);
    return true;
}

/* Gives the free places to the spares when that is due. Returns that time, or INT64_MAX. */
int64_t own_advance(struct hs_asks *a, struct ask *ask)
{
    struct values *spares = &ask->own.spares;
    int64_t due_ms = ask->ends_at - ask->mark.timeout_ms / RETURN_PART;

    if (values_count(spares) == 0)
        return INT64_MAX;
    if (a->now_ms < due_ms)
        return due_ms;
    for (uint32_t i = 0; i < values_count(spares) && own_is_awaited(ask); i++)
        take_reply(a, ask, values_at(spares, i));
    values_free(budget_of(a, ask), spares);
    return INT64_MAX;
}

void hs_asks_handed(struct hs_asks *a, hs_mono now, const struct hs_ask_id *id,
                    uint32_t subscribers_n, bool is_lost)
{
    a->now_ms = now.ms;
    struct ask *ask = table_find(a, id);

    if (ask == NULL)
        return;
    ask->own.is_handed = true;
    ask->own.is_lost = is_lost;
    ask->own.subscribers_n = is_lost ? 0 : subscribers_n;
    own_tell(a, ask);
}

static bool awaits_reply(const struct hs_asks *a, const struct ask *ask, const uint8_t *token)
{
    return ask->mark.wants_replies && a->now_ms < ask->ends_at &&
           memcmp(ask->token, token, HS_ASK_TOKEN_LEN) == 0 &&
           (!ask->own.is_handed || values_count(&ask->own.replies) < ask->own.subscribers_n);
}

/* Remembers the connection. Beyond HS_ASK_RESULT_VALUES_MAX connections, every reply is a first. */
static bool has_replied(struct hs_asks *a, struct ask *ask, uint64_t replier)
{
    uint32_t known_n = values_count(&ask->own.repliers);

    return values_intern(budget_of(a, ask), &ask->own.repliers,
                         &(struct hs_ask_value){.hash = replier}, 0) < known_n;
}

static bool keep_spare(struct hs_asks *a, struct ask *ask, const struct hs_ask_value *value)
{
    struct own_part *own = &ask->own;

    if (own->is_handed &&
        values_count(&own->replies) + values_count(&own->spares) >= own->subscribers_n)
        return false;
    return values_append(budget_of(a, ask), &own->spares, value);
}

bool hs_asks_reply(struct hs_asks *a, hs_mono now, const uint8_t token[HS_ASK_TOKEN_LEN],
                   uint64_t replier, const uint8_t *value, uint32_t len)
{
    HS_ASSERT(len <= HS_ASK_VALUE_MAX);
    a->now_ms = now.ms;
    table_make_room(a, 0);
    struct ask *ask = TAILQ_FIRST(&a->active);

    while (ask != NULL && !awaits_reply(a, ask, token))
        ask = TAILQ_NEXT(ask, in_active);
    if (ask == NULL || value == NULL)
        return ask != NULL;
    struct hs_ask_value reply = {value, hs_hash(value, len), len};

    return has_replied(a, ask, replier) ? keep_spare(a, ask, &reply) : take_reply(a, ask, &reply);
}
