/* ask_callbacks.c - connects the asks module with the links and the waiting clients. */
#include "owner_int.h"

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

static void finish(void *ctx, void *tag, struct hs_ask_result *result)
{
    struct hs_owner *o = ctx;
    struct hs_receivers *to = tag;
    struct hs_request *req = to->of;
    size_t size = result != NULL ? result->size : 0;

    o->results_size += size;
    req->results_size += size;
    to->result = result;
    if (--req->waits == 0 && req->cmd.publish.n == 0)
        owner_answer(o, req);
}

static bool is_abandoned(const void *tag, bool is_full)
{
    return owner_ask_is_abandoned(((const struct hs_receivers *)tag)->of, is_full);
}

bool owner_asks_create(struct hs_owner *o)
{
    o->asks = hs_asks_create(&(struct hs_asks_conf){o->core, send_frame, finish, o, is_abandoned,
                                                    &o->results_size, owner_count_asked});
    return o->asks != NULL;
}
