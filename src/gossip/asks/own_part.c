/* own_part.c - this member's confirmation, and the replies of its subscribers.
 *
 * A reply can arrive before the number of subscribers is known. It then waits for the confirmation.
 */
#include "asks_int.h"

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

bool hs_asks_reply(struct hs_asks *a, hs_mono now, const uint8_t token[HS_ASK_TOKEN_LEN],
                   const uint8_t *value, uint32_t len)
{
    HS_ASSERT(len <= HS_ASK_VALUE_MAX);
    a->now_ms = now.ms;
    table_make_room(a);
    struct ask *ask = TAILQ_FIRST(&a->active);

    while (ask != NULL && !awaits_reply(a, ask, token))
        ask = TAILQ_NEXT(ask, in_active);
    if (ask == NULL || value == NULL)
        return ask != NULL;
    if (!values_append(a, &ask->own.replies,
                       &(struct hs_ask_value){value, hs_hash(value, len), len}))
        return false;
    own_tell(a, ask);
    return true;
}
