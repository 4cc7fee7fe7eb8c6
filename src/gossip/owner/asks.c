/* asks.c - tells the asks module of new asks, of their delivery to subscribers, and of replies. */
#include "owner_int.h"

struct ask_delivery *owner_ask_delivery_begin(const struct hs_ask_id *id, struct hs_ask_mark mark)
{
    struct ask_delivery *h = hs_alloc_raw(sizeof(*h));

    if (h != NULL)
        *h = (struct ask_delivery){
            .id = *id, .waits = 1, .wants_replies = mark.wants_replies, .is_count = mark.is_count};
    return h;
}

struct ask_delivery *owner_ask_start(struct hs_owner *o, struct hs_request *req)
{
    req->waits++;
    o->admission.started_ms = o->now.mono.ms;
    struct hs_ask_id id = hs_asks_start(o->asks, o->now.mono, &req->cmd, req->receivers);

    return owner_ask_delivery_begin(&id, req->cmd.publish.ask);
}

void owner_ask_delivery_end(struct hs_owner *o, struct ask_delivery *h)
{
    if (h == NULL || --h->waits > 0)
        return;
    count_pace_note_asker(&o->admission.counts.pace, o->now.mono,
                          h->id.key - (h->is_count ? HS_TREE_COUNTS_STEP : 0));
    hs_asks_handed(o->asks, o->now.mono, &h->id, h->receivers.n, h->is_lost);
    hs_free(h);
}

/* Without `hard`, the request has no value, and only tests the ID. */
void owner_ask_reply(struct hs_owner *o, struct hs_request *req)
{
    const struct hs_publish *p = req->cmd.publish.v;

    HS_ASSERT(p->channel_len == HS_ASK_TOKEN_LEN);
    if (!hs_asks_reply(o->asks, o->now.mono, p->channel,
                       req->cmd.publish.has_value ? p->message : NULL, p->message_len))
        req->err = HS_CMD_ERR_NO_QUESTION;
    owner_answer(o, req);
}

void owner_asks_advance(struct hs_owner *o)
{
    const struct hs_asks_counts *n = hs_asks_counts(o->asks);

    hs_asks_advance(o->asks, o->now.mono);
    o->counters[HS_OWNER_ASKS] = n->started;
    o->counters[HS_OWNER_ASKS_INCOMPLETE] = n->incomplete;
    o->counters[HS_OWNER_ASKS_TRUNCATED] = n->truncated;
    o->counters[HS_OWNER_ASK_REMINDERS] = n->reminders;
    o->counters[HS_OWNER_ASK_REPORTS] = n->reports;
    o->counters[HS_OWNER_ASKS_EVICTED] = n->evicted;
}
