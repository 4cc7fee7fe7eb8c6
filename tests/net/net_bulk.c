/* Pub/sub is sent and delivered in portions, so that no loop iteration delays a heartbeat. */
/* test: group=alone jobs=nightly,asan,tsan */
#include "net_toy.h"

enum { LINKS = 60, ENTRY = 16 * 1024, CONTROL = 100, TURN_MAX = 512 * 1024 };

/* The reactor's own until it has stopped. */
static uint64_t first_bytes, last_bytes, turn_bytes_max;
static uint32_t delivered_n, turn_delivered_max;

static void watch_turn(void *ctx, uint32_t reactor)
{
    uint64_t bytes = fix_count("bytes_out");

    first_bytes = first_bytes == 0 ? bytes : first_bytes;
    turn_bytes_max = bytes - last_bytes > turn_bytes_max ? bytes - last_bytes : turn_bytes_max;
    last_bytes = bytes;
    turn_delivered_max = delivered_n > turn_delivered_max ? delivered_n : turn_delivered_max;
    delivered_n = 0;
    fix_hold_up(ctx, reactor);
}

TEST(a_control_message_leaves_before_a_broadcast_that_was_queued_first)
{
    static uint8_t bytes[ENTRY];
    struct hs_conn_id links[LINKS];
    int fds[LINKS];

    net_ops.turn = watch_turn;
    fix_create();
    fix_start();
    for (uint32_t i = 0; i < LINKS; i++) {
        fds[i] = peer_connect(bus_port);
        FIX_UNTIL(seen.up_n == i + 1);
        links[i] = seen.last_up;
    }
    struct hs_chunk *chunk = fix_chunk();
    fix_hold();
    for (uint32_t i = 0; i < LINKS - 1; i++)
        fix_send(links[i], bytes, ENTRY, false, chunk);
    fix_send(links[LINKS - 1], bytes, CONTROL, true, chunk);
    fix_let_go();
    for (uint32_t i = 0; i < LINKS; i++)
        ck_assert(peer_read(fds[i], bytes, i < LINKS - 1 ? ENTRY : CONTROL));
    fix_hold(); /* the last sends have been counted */
    fix_let_go();
    for (uint32_t i = 0; i < LINKS; i++)
        close(fds[i]);
    fix_stop();
    ck_assert_uint_eq(first_bytes % ENTRY, CONTROL);
    ck_assert_uint_le(turn_bytes_max, TURN_MAX);
}

static bool deliver_quickly(void *ctx, uint32_t reactor, struct hs_delivery *series, uint32_t n,
                            int32_t *steps_n)
{
    (void)ctx, (void)reactor, (void)steps_n;
    delivered_n += n;
    return hs_client_push(net, first_id, series->message.message, series->message.message_len);
}

/* Takes at least 0.1 ms, as a message for a few thousand subscribers does. */
static bool deliver_slowly(void *ctx, uint32_t reactor, struct hs_delivery *series, uint32_t n,
                           int32_t *steps_n)
{
    usleep(100);
    *steps_n = 0;
    return deliver_quickly(ctx, reactor, series, n, steps_n);
}

TEST(messages_reach_a_subscriber_in_order_and_in_slices_of_half_a_millisecond)
{
    enum { N = 250 };
    uint8_t got[N];

    toy_clients();
    net_ops.turn = watch_turn;
    net_ops.deliver = deliver_slowly;
    fix_create();
    client_port = fix_free_port();
    fix_listen(HS_LISTEN_CLIENT, "127.0.0.1", client_port);
    fix_start();
    int fd = peer_connect(client_port);
    say(fd, "echo ready\n");
    expect(fd, "ready\n");
    fix_hold();
    fix_deliver(N, 1);
    fix_let_go();
    ck_assert(peer_read(fd, got, N));
    for (uint32_t i = 0; i < N; i++)
        ck_assert_uint_eq(got[i], i);
    close(fd);
    fix_stop();
    ck_assert_uint_le(turn_delivered_max, 5);
}

TEST(an_iteration_delivers_one_portion_of_100_kib)
{
    enum { N = 30, BODY = 10 * 1024 };
    static uint8_t got[N * BODY];

    toy_clients();
    net_ops.turn = watch_turn;
    net_ops.deliver = deliver_quickly;
    fix_create();
    client_port = fix_free_port();
    fix_listen(HS_LISTEN_CLIENT, "127.0.0.1", client_port);
    fix_start();
    int fd = peer_connect(client_port);
    say(fd, "echo ready\n");
    expect(fd, "ready\n");
    fix_deliver(N, BODY);
    ck_assert(peer_read(fd, got, sizeof(got)));
    close(fd);
    fix_stop();
    ck_assert_uint_eq(turn_delivered_max, 10);
}

FIXTURE(.setup = fix_conf, .timeout_s = 120);
