/* asks.c - connects the asks module with the links, the subscribers and the waiting clients. */
#include "owner_int.h"

#include "hearsay/core_asks.h"

/* The frame counts as pub/sub, so it is dropped if the link is behind. */
static void send_frame(void *ctx, struct hs_link link, const uint8_t *frame, uint32_t len)
{
    struct hs_owner *o = ctx;
    struct hs_out out = {
        .send = {.kind = HS_OUT_SEND, .conn = {.ix = link.ix, .gen = link.gen}, .len = len}};

    if (!owner_chunks_copy(&o->chunks, frame, &out.send))
        return;
    if (owner_port_push(&o->ports[hs_net_reactor_of(o->net, out.send.conn)], &out))
        out.send.chunk->refs++;
    else
        owner_chunks_unused(&o->chunks, out.send.chunk);
}

static void end_wait(struct hs_owner *o, struct hs_request *req, bool is_complete)
{
    o->counters[HS_OWNER_COUNTS_INCOMPLETE] += req->is_count && !is_complete;
    req->waits--;
    if (req->cmd.publish.n == 0 && req->waits == 0)
        owner_answer(o, req);
}

static void finish(void *ctx, void *tag, struct hs_ask_result *result)
{
    struct hs_owner *o = ctx;
    struct hs_receivers *to = tag;
    size_t size = result != NULL ? result->size : 0;
    bool is_complete = result != NULL && result->confirmed_n == result->members_n &&
                       result->unasked_n == 0 && !to->lacked_list;

    for (struct hs_receivers *next, *sharer = to->next_sharer; sharer != NULL; sharer = next) {
        next = sharer->next_sharer; /* an answered request belongs to its reactor */
        if (result != NULL)
            sharer->n =
                (uint32_t)hs_max(sharer->n, hs_min((int64_t)result->subscribers_n, UINT32_MAX));
        end_wait(o, sharer->of, is_complete);
    }
    o->results_size += size;
    to->of->results_size += size;
    to->result = result;
    end_wait(o, to->of, is_complete);
}

static bool is_abandoned(const void *tag, bool is_full)
{
    const struct hs_receivers *to = tag;

    while (to != NULL && owner_ask_is_abandoned(to->of, is_full))
        to = to->next_sharer;
    return to == NULL;
}

bool owner_asks_create(struct hs_owner *o)
{
    o->asks = hs_asks_create(
        &(struct hs_asks_conf){o->core, send_frame, finish, o, is_abandoned, &o->results_size});
    return o->asks != NULL;
}

struct ask_delivery *owner_ask_delivery_begin(const struct hs_ask_id *id, struct hs_ask_mark mark)
{
    struct ask_delivery *h = hs_alloc_raw(sizeof(*h));

    if (h != NULL)
        *h = (struct ask_delivery){.id = *id, .waits = 1, .wants_replies = mark.wants_replies};
    return h;
}

struct ask_delivery *owner_ask_start(struct hs_owner *o, struct hs_request *req)
{
    req->waits++;
    req->receivers->lacked_list = !hs_core_knows_audience(o->core);
    o->admission.started_ms = o->now.mono.ms;
    if (req->is_count)
        owner_ask_share_count(o, req);
    struct hs_ask_id id = hs_asks_start(o->asks, o->now.mono, &req->cmd, req->receivers);

    return owner_ask_delivery_begin(&id, req->cmd.publish.ask);
}

void owner_ask_delivery_end(struct hs_owner *o, struct ask_delivery *h)
{
    if (h == NULL || --h->waits > 0)
        return;
    count_pace_note_asker(&o->admission.pace, o->now.mono, h->id.key);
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
