/* relay.c - a member merges its own items with those of the members below it, and reports upwards.
 *
 * In each round, a member reports to the peer from which it heard of that round first, so reports
 * form no cycle. Waiting only saves frames: an item that comes late is sent on its own.
 *
 * A member holds an item only briefly, so a silent child does not delay the other members for long.
 * Reports queue like runs, and are dropped if a link is behind. A relay forwards at most 4 MiB of
 * values per round, and cuts further values (values.c).
 */
#include "asks_int.h"

enum {
    /* Items wait for a silent peer for this part of the timeout, at each of up to 16 hops. */
    HOLD_PART = 32,
    HOLD_MS_MAX = 100,
};

void relay_clear(struct hs_asks *a, struct relay *r)
{
    values_free(&a->relay_budget, &r->values);
    buffer_free(&a->relay_budget, &r->items);
}

/* Without a link that reads asks, the items are dropped. The next reminder collects them again. */
static void send_report(struct hs_asks *a, struct ask *ask, bool is_last)
{
    struct relay *r = &ask->relay;
    struct hs_ask_header h = {.id = ask->id,
                              .round = ask->round,
                              .is_last = is_last,
                              .values_n = (uint16_t)values_count(&r->values)};
    uint32_t len = HS_ASK_HDR_LEN;

    for (uint32_t i = 0; i < h.values_n; i++)
        len += hs_wire_put_ask_value(a->frame + len, values_at(&r->values, i));
    HS_ASSERT(len + r->items.n <= sizeof(a->frame));
    if (r->items.n > 0)
        memcpy(a->frame + len, r->items.p, r->items.n);
    hs_wire_finish_ask(a->frame, &h, len + r->items.n);
    if (hs_core_link_is_up(a->conf.core, r->up))
        a->conf.send(a->conf.ctx, r->up, a->frame, len + r->items.n);
    r->forwarded_n += r->values.bytes_n;
    r->has_finished |= is_last;
    relay_clear(a, r);
}

static bool has_room(const struct relay *r, const struct hs_ask_value *value)
{
    uint32_t values_n = values_count(&r->values) + 1;
    uint32_t len =
        HS_ASK_HDR_LEN + values_n * HS_ASK_VALUE_HDR_LEN + r->values.bytes_n + r->items.n;

    return values_n <= HS_ASK_VALUES_MAX &&
           len + HS_ASK_ITEM_LEN + (value != NULL ? value->len : 0) <= REPORT_BYTES_MAX;
}

/* `value` is NULL unless the item is a reply. A relay forwards no more than a result can hold. */
void relay_add(struct hs_asks *a, struct ask *ask, const struct hs_ask_item *item,
               const struct hs_ask_value *value)
{
    struct relay *r = &ask->relay;
    struct hs_ask_item kept = *item;

    if (!has_room(r, value))
        send_report(a, ask, false);
    if (value != NULL) {
        kept.value = values_intern(&a->relay_budget, &r->values, value,
                                   HS_ASK_RESULT_BYTES_MAX - r->forwarded_n);
        if (kept.value == NO_VALUE)
            return;
    }
    r->held_at = r->items.n == 0 ? a->now_ms : r->held_at;
    uint8_t *dst = buffer_extend(&a->relay_budget, &r->items, HS_ASK_ITEM_LEN);

    if (dst != NULL)
        hs_wire_put_ask_item(dst, &kept);
}

static bool awaits_peers(const struct hs_asks *a, const struct ask *ask)
{
    const struct hs_core *c = a->conf.core;
    uint32_t peers = ask->round == 0 ? hs_core_ask_children(c, &ask->id)
                                     : hs_core_ask_peers(c) & ask->relay.reminded;

    return (peers & ~ask->relay.finished) != 0;
}

/* Returns when the held items are due, or INT64_MAX. */
int64_t relay_advance(struct hs_asks *a, struct ask *ask, bool awaits_self)
{
    struct relay *r = &ask->relay;
    int64_t due_ms = r->held_at + hs_min(ask->mark.timeout_ms / HOLD_PART, HOLD_MS_MAX);

    if (r->has_finished && r->items.n == 0)
        return INT64_MAX;
    if (r->has_finished || ((!awaits_self || r->is_self_unwanted) && !awaits_peers(a, ask)))
        send_report(a, ask, true);
    else if (r->items.n > 0 && a->now_ms >= due_ms)
        send_report(a, ask, false);
    return r->items.n > 0 ? due_ms : INT64_MAX;
}

/* Sends a reminder to those of the peers that read asks, and returns them. */
uint32_t relay_remind(struct hs_asks *a, const uint8_t *reminder, uint32_t peers)
{
    peers &= hs_core_ask_peers(a->conf.core);
    for (uint32_t left = peers; left != 0; left &= left - 1)
        a->conf.send(a->conf.ctx, hs_core_peer_link(a->conf.core, (uint32_t)__builtin_ctz(left)),
                     reminder, HS_ASK_REMINDER_LEN);
    return peers;
}

/* Tells a peer not to wait for this member in that round. */
void relay_decline(struct hs_asks *a, struct hs_link link, const struct hs_ask_header *h,
                   bool has_skipped)
{
    uint8_t frame[HS_ASK_HDR_LEN + HS_ASK_ITEM_LEN];
    uint32_t len = HS_ASK_HDR_LEN + (has_skipped ? HS_ASK_ITEM_LEN : 0);
    struct hs_ask_item item = hs_core_own_item(a->conf.core);

    item.value = HS_ASK_SKIPPED;
    hs_wire_put_ask_item(frame + HS_ASK_HDR_LEN, &item);
    hs_wire_finish_ask(
        frame, &(struct hs_ask_header){.id = h->id, .round = h->round, .is_last = true}, len);
    if (hs_core_link_is_up(a->conf.core, link))
        a->conf.send(a->conf.ctx, link, frame, len);
}
