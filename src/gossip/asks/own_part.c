/* own_part.c - this member's confirmation, and the replies of its subscribers.
 *
 * A reply can arrive before the number of subscribers is known. It then waits for the confirmation.
 *
 * Each subscriber gets its own ID, so a repeated reply is recognized on any connection.
 */
#include "asks_int.h"

enum {
    EARLY_SUBSCRIBERS_MAX = 1 << 20, /* higher numbers are refused until the count is known */
    UNDER_WAY_MS = 500,              /* relays may still hold a reply of this age */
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

static bool awaits_reply(const struct hs_asks *a, const struct ask *ask, uint32_t subscriber)
{
    const struct own_part *own = &ask->own;

    return subscriber < (own->is_handed ? own->subscribers_n : EARLY_SUBSCRIBERS_MAX) &&
           ask->mark.wants_replies && a->now_ms < ask->ends_at &&
           (subscriber / 8 >= own->replied.n ||
            (own->replied.p[subscriber / 8] >> subscriber % 8 & 1) == 0);
}

/* Returns false if out of memory. */
static bool take_reply(struct hs_asks *a, struct ask *ask, uint32_t subscriber,
                       const uint8_t *value, uint32_t len)
{
    struct own_part *own = &ask->own;
    struct budget *budget = budget_of(a, ask);
    uint32_t off = subscriber / 8;

    if (off >= own->replied.n &&
        buffer_extend(budget, &own->replied, off + 1 - own->replied.n) == NULL)
        return false;
    if (!values_append(budget, &own->replies,
                       &(struct hs_ask_value){value, hs_hash(value, len), len}))
        return false;
    own->replied.p[off] |= (uint8_t)(1U << subscriber % 8);
    own->replied_at = a->now_ms;
    own_tell(a, ask);
    return true;
}

bool hs_asks_reply(struct hs_asks *a, hs_mono now, const uint8_t token[HS_ASK_TOKEN_LEN],
                   const uint8_t *value, uint32_t len)
{
    HS_ASSERT(len <= HS_ASK_VALUE_MAX);
    a->now_ms = now.ms;
    table_make_room(a);
    for (struct ask *ask = TAILQ_FIRST(&a->active); ask != NULL; ask = TAILQ_NEXT(ask, in_active)) {
        uint32_t subscriber = hs_wire_ask_token_subscriber(ask->token, token);
        if (awaits_reply(a, ask, subscriber))
            return value == NULL || take_reply(a, ask, subscriber, value, len);
    }
    return false;
}
