/* A message between a client, the core, and the reactors that have subscribers. */
/* test: group=waiting load=50 jobs=quick,asan,tsan */
#include "owner_world.h"

static struct hs_publish message = {.channel = (const uint8_t *)"chan",
                                    .message = (const uint8_t *)"hello",
                                    .channel_len = 4,
                                    .message_len = 5};

static void send_one(const struct hs_event *ev, struct hs_actions *out)
{
    if (ev->type != HS_EV_COMMAND || ev->cmd->type != HS_CMD_PUBLISH)
        return;
    add_send(out, 1, 100);
    out->v[0].send.control = false;
}

static struct hs_receivers receivers;

static struct hs_request publish(void)
{
    struct hs_request req = {.kind = HS_REQ_PUBLISH, .conn = {1, 1}, .receivers = &receivers};
    req.cmd.type = HS_CMD_PUBLISH;
    req.cmd.publish.v = &message;
    req.cmd.publish.n = 1;
    return req;
}

static void ask(struct hs_request *req)
{
    receivers = (struct hs_receivers){.of = req};
    struct hs_in in = {.kind = HS_IN_REQUEST, .request.conn = {1, 1}, .request.ptr = req};
    give(&in);
}

TEST(without_subscribers_a_publish_is_sent_and_answered_with_none)
{
    begin(send_one);
    struct hs_request req = publish();
    ask(&req);
    struct hs_out sent = get(), answer = get();
    ck_assert_int_eq(sent.kind, HS_OUT_SEND);
    ck_assert(!sent.send.control);
    ck_assert_int_eq(answer.kind, HS_OUT_REPLY);
    ck_assert_ptr_eq(answer.reply.request, &req);
    ck_assert_uint_eq(receivers.n, 0);
    give_back(&sent);
    end();
    ck_assert_uint_eq(owner_chunks_out(&owner->chunks), 0);
}

TEST(an_idle_reactor_gets_the_reply_with_the_delivery)
{
    atomic_store(&has_subscribers, true);
    begin(NULL);
    struct hs_request req = publish();
    ask(&req);
    struct hs_out out;
    do
        out = get();
    while (out.kind == HS_OUT_CHANGED);
    ck_assert_int_eq(out.kind, HS_OUT_DELIVER);
    ck_assert_mem_eq(&entry_of(&out, 0)->message, &message, sizeof(message));
    const struct hs_delegated_reply *reply = out.deliver.reply;
    ck_assert(reply->request == &req && reply->receivers == &receivers);
    ck_assert(reply->first == out.deliver.first && reply->n == 1);
    ck_assert_uint_eq(out.deliver.wakes_owner, 0);
    give_back(&out);
    hs_owner_stop(owner);
    do
        out = get();
    while (out.kind == HS_OUT_CHANGED);
    ck_assert_int_eq(out.kind, HS_OUT_STOP); /* the owner sends no second reply */
    pthread_join(thread, NULL);
    ck_assert_uint_eq(receivers.n, 0);
}

static void deliver_frame(const struct hs_event *ev, struct hs_actions *out)
{
    if (ev->type == HS_EV_RECV)
        add(out, HS_ACT_DELIVER)->deliver.sharded = true;
}

TEST(a_message_of_a_peer_is_copied_for_the_reactors_and_its_frame_goes_back)
{
    uint8_t bytes[256];
    atomic_store(&has_subscribers, true);
    begin(deliver_frame);
    struct hs_in in = frame_in();
    uint32_t len = hs_wire_build_publish(bytes, HS_MSG_PUBLISHSHARD, &message, true);
    ck_assert_int_eq(hs_wire_check(bytes, len, &in.frame.view), HS_WIRE_OK);
    give(&in);
    wait_for(&steps[HS_EV_RECV], 1);
    struct hs_out out;
    do
        out = get();
    while (out.kind == HS_OUT_CHANGED);
    ck_assert_int_eq(out.kind, HS_OUT_DELIVER);
    ck_assert(entry_of(&out, 0)->is_sharded);
    ck_assert_uint_eq(out.deliver.wakes_owner, 0);
    memset(bytes, 0, sizeof(bytes));
    ck_assert_int_eq(memcmp(entry_of(&out, 0)->message.channel, "chanhello", 9), 0);
    give_back(&out);
    ck_assert_ptr_eq(get_frame(), in.frame.memory);
    end();
}

TEST(a_full_delivery_log_loses_messages_and_takes_no_chunk)
{
    enum { LEN = 1000000, FITTING = HS_DELIVERIES_BYTES / LEN };
    static uint8_t text[LEN], bytes[LEN + 256];
    struct hs_view view;
    message.message = text;
    message.message_len = LEN;
    atomic_store(&has_subscribers, true);
    uint32_t len = hs_wire_build_publish(bytes, HS_MSG_PUBLISH, &message, true);
    ck_assert_int_eq(hs_wire_check(bytes, len, &view), HS_WIRE_OK);
    for (uint32_t i = 0; i <= FITTING; i++) {
        ck_assert_uint_eq(owner->counters[HS_OWNER_PUBLISHES_LOST], 0);
        ck_assert_int_eq(owner_can_deliver(owner), i <= FITTING / 2);
        owner_deliver_frame(owner, &view, &(struct step_result){.deliver = &(struct hs_action){0}},
                            NULL);
    }
    owner_deliveries_announce(owner);
    ck_assert(flow.is_log_filling);
    ck_assert_uint_eq(owner->counters[HS_OWNER_PUBLISHES_LOST], 1);
    ck_assert_uint_eq(hs_out_ring_size(&out_ring), 1);
    ck_assert_uint_eq(owner->ports[0].lent_n + owner_chunks_out(&owner->chunks), 0);
}

TEST(a_large_message_has_a_chunk_of_its_own_that_goes_with_it)
{
    enum { LARGE = HS_PUBLISH_MAX - 4 };
    message.message = calloc(1, LARGE);
    message.message_len = LARGE;
    begin(send_one);
    struct hs_request req = publish();
    ask(&req);
    struct hs_out sent = get(), answer = get();
    ck_assert_int_eq(answer.kind, HS_OUT_REPLY);
    ck_assert_uint_gt(sent.send.chunk->size, LARGE);
    give_back(&sent);
    end();
    ck_assert_uint_eq(owner->chunks.large_n, 0);
    free((void *)(uintptr_t)message.message);
}

TEST(publishes_wait_when_half_of_the_chunks_are_out_and_control_does_not)
{
    struct owner_chunks p;
    ck_assert(owner_chunks_init(&p, STEP_BYTES));
    struct hs_chunk *c;
    uint32_t n = 0;
    while ((c = owner_chunks_take_for_publish(&p, p.size)) != NULL) {
        owner_chunks_filled(c, p.size);
        c->refs++;
        n++;
    }
    ck_assert_uint_ge(n, p.max / 2);
    ck_assert_uint_le(n, p.max / 2 + 1);
    ck_assert_ptr_nonnull(owner_chunks_take(&p, p.size));
    owner_chunks_fini(&p);
}

FIXTURE(.setup = setup, .teardown = teardown);
