/* recv_ask.c - receives the message of an ask, reports and reminders. */
#include "asks_int.h"

/* Returns false if this member has no memory to take part. */
static bool begin(struct hs_asks *a, const struct hs_event *ev, const struct hs_ask_id *id,
                  uint32_t sender)
{
    struct hs_ask_mark mark = hs_wire_ask_mark(ev->recv.msg->frame);
    struct hs_publish message;

    hs_wire_read_body(ev->recv.msg->frame + HS_RUN_HDR_LEN, &message);
    table_make_place(a, mark.is_count);
    struct ask *ask = table_add(a, id, mark, &message, NULL);

    if (ask == NULL) {
        a->forgotten_until = hs_max(a->forgotten_until, a->now_ms + mark.timeout_ms);
        a->counts.evicted++;
        return false;
    }
    ask->relay.up = ev->recv.link;
    ask->relay.finished = sender;
    return true;
}

static void read_items(struct hs_asks *a, struct ask *ask, const struct hs_view *v,
                       const struct hs_ask_header *h)
{
    uint32_t off = HS_ASK_HDR_LEN;
    struct hs_ask_value value;

    for (uint32_t i = 0; i < h->values_n; i++) {
        a->value_offs[i] = off;
        off += hs_wire_read_ask_value(v->frame + off, &value);
    }
    for (; off < v->len; off += HS_ASK_ITEM_LEN) {
        struct hs_ask_item item = hs_wire_ask_item(v->frame + off);
        bool is_reply = item.value < h->values_n;
        if (is_reply)
            hs_wire_read_ask_value(v->frame + a->value_offs[item.value], &value);
        if (ask->tally != NULL)
            reminders_read(a, ask, &item, h->round);
        (ask->tally != NULL ? tally_add : relay_add)(a, ask, &item, is_reply ? &value : NULL);
    }
}

static bool wants_self(const struct hs_asks *a, const struct hs_view *reminder)
{
    return hs_wire_ask_wants(reminder->frame + HS_ASK_HDR_LEN, hs_core_own_item(a->conf.core).key);
}

/* A reminder floods all links between the members that have the message, and so passes a dead
 * relay. Each peer answers with a last report, or with its own copy of the reminder. */
static void join_round(struct hs_asks *a, struct ask *ask, const struct hs_event *ev, uint8_t round,
                       uint32_t sender)
{
    struct relay *r = &ask->relay;

    ask->round = round;
    r->up = ev->recv.link;
    r->reminded = relay_remind(a, ev->recv.msg->frame, ~sender);
    r->finished = r->forwarded_n = 0;
    r->has_finished = false;
    r->is_self_unwanted = !wants_self(a, ev->recv.msg);
    if (!r->is_self_unwanted)
        own_repeat(a, ask);
}

static void read_frame(struct hs_asks *a, const struct hs_event *ev, uint32_t sender)
{
    struct hs_ask_header h = hs_wire_ask_header(ev->recv.msg);

    if (h.values_n > 0)
        table_make_room(a);
    struct ask *ask = table_find(a, &h.id);

    if (ask == NULL) {
        if (h.is_reminder)
            relay_decline(a, ev->recv.link, &h,
                          wants_self(a, ev->recv.msg) && a->now_ms >= a->forgotten_until &&
                              hs_core_has_passed(a->conf.core, &h.id));
        return;
    }
    table_activate(a, ask, true);
    a->counts.reports += ask->tally != NULL;
    if (!h.is_reminder)
        read_items(a, ask, ev->recv.msg, &h);
    else if (h.round > ask->round && ask->tally == NULL)
        join_round(a, ask, ev, h.round, sender);
    else if ((sender & hs_core_ask_peers(a->conf.core)) == 0)
        relay_decline(a, ev->recv.link, &h,
                      false); /* the sender gets no reminder from this member */
    if (h.round == ask->round && (h.is_reminder || h.is_last))
        ask->relay.finished |= sender;
}

bool hs_asks_receive(struct hs_asks *a, hs_mono now, const struct hs_event *ev,
                     const struct hs_action *action, struct hs_ask_id *id)
{
    uint32_t sender = 1U << action->ask_peer;
    struct hs_run run;

    a->now_ms = now.ms;
    if (ev->recv.msg->type == HS_MSG_ASK) {
        read_frame(a, ev, sender);
        return false;
    }
    hs_wire_run(ev->recv.msg, &run);
    *id = (struct hs_ask_id){run.key, run.incarnation, run.first};
    if (action->type == HS_ACT_ASK && begin(a, ev, id, sender))
        return true;
    relay_decline(a, ev->recv.link, &(struct hs_ask_header){.id = *id}, false);
    return false;
}
