/* What one client publishes at once: in how many steps, who counts as a receiver of
 * what, and what makes it wait without holding up anything else. */
/* test: group=waiting load=50 jobs=quick,asan,tsan */
#include "owner_world.h"

enum { MESSAGES_MAX = 40 };

static struct hs_publish messages[MESSAGES_MAX];
static struct hs_receivers receivers[MESSAGES_MAX];
static uint8_t text[20000];
static uint32_t send_len; /* of what a step sends; nobody looks at the bytes */

static void send_one(const struct hs_event *ev, struct hs_actions *out)
{
    if (ev->type != HS_EV_COMMAND || ev->cmd->type != HS_CMD_PUBLISH)
        return;
    struct hs_action *a = add(out, HS_ACT_SEND);
    a->send.link = (struct hs_link){1, 1};
    a->send.len = send_len;
    a->send.messages_n = ev->cmd->publish.n;
}

/* So many messages, each so long with its channel. */
static struct hs_request publish(uint32_t n, uint32_t len)
{
    struct hs_request req = {.kind = HS_REQ_PUBLISH, .conn = {1, 1}, .receivers = receivers};
    for (uint32_t i = 0; i < n; i++)
        messages[i] = (struct hs_publish){
            .channel = text, .message = text, .channel_len = 1, .message_len = len - 1};
    req.cmd.type = HS_CMD_PUBLISH;
    req.cmd.publish.v = messages;
    req.cmd.publish.n = n;
    return req;
}

static void ask(struct hs_request *req)
{
    struct hs_in in = {.kind = HS_IN_REQUEST, .request.conn = {1, 1}, .request.ptr = req};
    if (req->kind == HS_REQ_PUBLISH)
        for (uint32_t i = 0; i < req->cmd.publish.n; i++)
            receivers[i] = (struct hs_receivers){.of = req};
    give(&in);
}

static struct hs_out get_kind(enum hs_out_kind kind)
{
    struct hs_out out;
    do
        out = get();
    while (out.kind == HS_OUT_CHANGED);
    ck_assert_int_eq(out.kind, kind);
    return out;
}

static void ck_answer(const struct hs_request *req)
{
    struct hs_out out = get_kind(HS_OUT_REPLY);
    ck_assert_ptr_eq(out.reply.request, req);
}

/* So many of its messages, the last ones, were not sent since the owner stops. */
static void ck_refused(const struct hs_request *req, uint32_t left)
{
    ck_assert_int_eq(req->err, HS_CMD_ERR_STOPPING);
    ck_assert_int_eq(req->number, left);
}

/* The owner has looked at all it was given before, and answers others meanwhile. */
static void ck_owner_goes_on(void)
{
    struct hs_request other = {.kind = HS_REQ_SLEEP, .conn = {1, 2}};
    ask(&other);
    ck_answer(&other);
}

static void let_go(void)
{
    hs_wake_post(&owner_wake);
}

TEST(a_batch_goes_out_in_few_steps_and_has_one_answer)
{
    begin(send_one);
    struct hs_request req = publish(MESSAGES_MAX, 10);
    send_len = 100;
    ask(&req);
    for (uint32_t left = MESSAGES_MAX; left > 0;) {
        struct hs_out sent = get_kind(HS_OUT_SEND);
        uint32_t n = sent.send.messages; /* as many as a chunk has room for */
        ck_assert(n == left || (n < left && n >= MESSAGES_MAX / 2));
        give_back(&sent);
        left -= n;
    }
    ck_answer(&req);
    end();
    ck_assert_uint_eq(req.cmd.publish.n, 0);
    ck_assert_uint_eq(owner->counters[HS_OWNER_PUBLISHES_HELD], 0);
    ck_assert_uint_eq(owner_chunks_out(&owner->chunks), 0);
}

TEST(a_batch_waits_while_the_cluster_is_behind)
{
    atomic_store(&cluster_is_behind, true);
    begin(NULL);
    struct hs_request req = publish(3, 10);
    ask(&req);
    ck_owner_goes_on();
    ck_assert_uint_eq(req.cmd.publish.n, 3);
    atomic_store(&cluster_is_behind, false);
    let_go();
    ck_answer(&req);
    end();
    ck_assert_uint_eq(owner->counters[HS_OWNER_PUBLISHES_HELD], 3);
}

TEST(receivers_are_counted_for_each_message_and_all_are_waited_for)
{
    atomic_store(&has_subscribers, true);
    begin(NULL);
    struct hs_request earlier = publish(1, 10), req = publish(3, 10);
    ask(&earlier);
    struct hs_out unfinished = get_kind(HS_OUT_DELIVER);
    ask(&req);
    struct hs_out batch = get_kind(HS_OUT_DELIVER);
    ck_assert_ptr_null(batch.deliver.reply); /* a reactor keeps only one delegated reply */
    give_back(&unfinished);
    ck_assert_uint_eq(batch.deliver.n, 3);
    for (uint32_t i = 0; i < 3; i++) {
        ck_owner_goes_on();
        deliver_entry(&batch, i, 10 + i);
    }
    ck_answer(&req);
    for (uint32_t i = 0; i < 3; i++)
        ck_assert_uint_eq(receivers[i].n, 10 + i);
    end();
}

/* Each time, of what it had been given. */
TEST(a_batch_of_which_a_part_waits_is_answered_when_that_is_delivered)
{
    atomic_store(&has_subscribers, true);
    begin(send_one);
    struct hs_request req = publish(3, 20000); /* a chunk has room for one */
    send_len = OWNER_PUBSUB_BYTES;
    ask(&req);
    struct hs_out parts[3];
    for (uint64_t i = 1; i <= 3; i++) {
        struct hs_out sent = get_kind(HS_OUT_SEND), delivered = get_kind(HS_OUT_DELIVER);
        ck_assert_uint_eq(delivered.deliver.n, 1);
        ck_assert_ptr_null(delivered.deliver.reply);
        give_back(&sent);
        parts[i - 1] = delivered;
        if (i == 1)
            give_back(&delivered);
        ck_owner_goes_on();
        atomic_fetch_add(&flow.taken, sent.send.len);
        let_go();
    }
    give_back(&parts[1]);
    give_back(&parts[2]);
    ck_answer(&req);
    end();
    for (int i = 0; i < 3; i++)
        ck_assert_uint_eq(receivers[i].n, 3);
}

TEST(publishes_wait_until_a_reactor_has_taken_what_it_was_given)
{
    begin(send_one);
    struct hs_request first = publish(1, 10), second = first;
    send_len = OWNER_PUBSUB_BYTES;
    ask(&first);
    struct hs_out sent = get_kind(HS_OUT_SEND);
    ck_answer(&first);
    ask(&second);
    ck_owner_goes_on();
    atomic_store(&flow.taken, OWNER_PUBSUB_BYTES);
    let_go();
    give_back(&sent);
    sent = get_kind(HS_OUT_SEND);
    ck_answer(&second);
    give_back(&sent);
    end();
    ck_assert_uint_eq(owner->counters[HS_OWNER_PUBLISHES_HELD], 1);
}

TEST(publishes_wait_while_more_than_half_of_the_links_are_behind)
{
    static const struct {
        uint32_t links, behind;
        bool held;
    } cases[] = {{0, 0, false}, {1, 1, true}, {2, 1, false}, {3, 1, false}, {3, 2, true}};
    begin(send_one);
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        struct hs_request req = publish(2, 10);
        atomic_store(&flow.links, cases[i].links);
        atomic_store(&flow.behind, cases[i].behind);
        ask(&req);
        if (cases[i].held) {
            ck_owner_goes_on();
            atomic_store(&flow.behind, 0);
            let_go();
        }
        struct hs_out sent = get_kind(HS_OUT_SEND);
        give_back(&sent);
        ck_answer(&req);
    }
    end();
    ck_assert_uint_eq(owner->counters[HS_OWNER_PUBLISHES_HELD], 2 * 2);
}

TEST(a_reactor_takes_publishes_until_so_many_entries_wait)
{
    enum { BIG = 8192 };
    static struct hs_out slots[BIG];
    static struct hs_out_ring ring;
    struct owner_port p;
    struct hs_out out = {.send = {.kind = HS_OUT_SEND, .control = true}};
    hs_out_ring_init(&ring, slots, BIG);
    owner_port_init(&p, (struct hs_port){.out = &ring, .flow = &flow, .lent_max = 2 * BIG}, 1);
    for (uint32_t i = 0; i < OWNER_PUBSUB_N; i++) {
        ck_assert(owner_port_takes_pubsub(&p));
        ck_assert(owner_port_push(&p, &out));
    }
    ck_assert(!owner_port_takes_pubsub(&p));
    ck_assert(hs_out_ring_pop(&ring, &out));
    ck_assert(owner_port_takes_pubsub(&p));
    owner_port_fini(&p);
}

/* The reactor has handed all of it back, and the owner is still in the same turn:
 * there has to be room for everything that is not taken yet. */
TEST(what_has_not_come_back_is_bounded_however_fast_a_reactor_is)
{
    enum { LENT = 64, ROOM = 256 };
    static struct hs_out slots[ROOM];
    static struct hs_out_ring ring;
    struct owner_port p;
    struct hs_out out = {.kind = HS_OUT_SEND}, any;
    hs_out_ring_init(&ring, slots, ROOM);
    owner_port_init(&p, (struct hs_port){.out = &ring, .flow = &flow, .lent_max = LENT}, 1);
    for (uint32_t i = 0; i < LENT; i++) {
        ck_assert_int_eq(owner_port_takes_pubsub(&p), i < LENT / 8 * 5);
        ck_assert(owner_port_push(&p, &out));
        ck_assert(hs_out_ring_pop(&ring, &any));
    }
    ck_assert(!owner_port_push(&p, &out));
    out = (struct hs_out){.send = {.kind = HS_OUT_SEND, .control = true}};
    ck_assert(!owner_port_push(&p, &out));
    out = (struct hs_out){.kind = HS_OUT_CLOSE};
    ck_assert(owner_port_push(&p, &out)); /* has nothing to come back */
    out = (struct hs_out){.kind = HS_OUT_DIAL};
    ck_assert(!owner_port_push(&p, &out));
    owner_port_took_back(&p);
    ck_assert(owner_port_push(&p, &out));
    owner_port_fini(&p);
}

/* The first message is with a reactor when the owner stops, the second still waits. */
TEST(what_waits_at_the_end_is_answered_with_what_was_delivered_and_what_was_not)
{
    atomic_store(&has_subscribers, true);
    begin(send_one);
    struct hs_request req = publish(2, 20000); /* a chunk has room for one */
    send_len = OWNER_PUBSUB_BYTES;
    ask(&req);
    struct hs_out sent = get_kind(HS_OUT_SEND), delivered = get_kind(HS_OUT_DELIVER);
    ck_owner_goes_on();
    hs_owner_stop(owner);
    usleep(20000); /* a reactor that was told to stop would have closed the client by now */
    give_back(&delivered);
    ck_answer(&req);
    get_kind(HS_OUT_STOP);
    give_back(&sent);
    pthread_join(thread, NULL);
    ck_assert_uint_eq(steps[HS_EV_COMMAND], 1);
    ck_assert_uint_eq(receivers[0].n, 3);
    ck_refused(&req, 1);
}

TEST(batches_that_wait_at_the_end_are_answered_too)
{
    static struct hs_request reqs[3];
    begin(send_one);
    atomic_store(&flow.links, 1);
    atomic_store(&flow.behind, 1);
    for (int i = 0; i < 3; i++)
        reqs[i] = publish(2, 10); /* all before the first is the owner's: they share messages */
    for (int i = 0; i < 3; i++)
        ask(&reqs[i]);
    ck_owner_goes_on();
    hs_owner_stop(owner);
    for (int i = 0; i < 3; i++) {
        ck_answer(&reqs[i]);
        ck_refused(&reqs[i], 2);
    }
    get_kind(HS_OUT_STOP);
    pthread_join(thread, NULL);
    ck_assert_uint_eq(steps[HS_EV_COMMAND], 0);
}

FIXTURE(.setup = setup, .teardown = teardown);
