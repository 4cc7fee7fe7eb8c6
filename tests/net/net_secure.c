/* TLS handshakes on sockets: who gives way when there are too many, and what there
 * is of a client before it has one. Also frames that span several records. */
/* test: group=alone jobs=nightly,asan,tsan-nightly */
#include "hs_certs.h"
#include "net_toy.h"

#include "hearsay/conf.h"
#include "hearsay/handshake_order.h"
#include "hearsay/tls.h"

static char dir[64];
static struct hs_tls *tls;
static int listener; /* the kernel takes our dials there, and nobody ever speaks */
static uint16_t silent_port;

static void listen_silently(void)
{
    struct sockaddr_in a = {.sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    socklen_t len = sizeof(a);

    listener = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    ck_assert_int_eq(bind(listener, (struct sockaddr *)&a, sizeof(a)), 0);
    ck_assert_int_eq(listen(listener, 16), 0);
    ck_assert_int_eq(getsockname(listener, (struct sockaddr *)&a, &len), 0);
    silent_port = ntohs(a.sin_port);
}

static void setup(void)
{
    static struct hs_conf conf = {.tls_cluster = true};
    char why[256];

    snprintf(dir, sizeof(dir), "/tmp/net_secure.XXXXXX");
    ck_assert_ptr_nonnull(mkdtemp(dir));
    certs_write(dir);
    snprintf(conf.tls_cert_file, sizeof(conf.tls_cert_file), "%s/node.crt", dir);
    snprintf(conf.tls_key_file, sizeof(conf.tls_key_file), "%s/node.key", dir);
    snprintf(conf.tls_ca_cert_file, sizeof(conf.tls_ca_cert_file), "%s/ca.crt", dir);
    struct hs_tls_keys *keys = hs_tls_load(&conf, why, sizeof(why));
    ck_assert_msg(keys != NULL, "%s", why);
    tls = hs_tls_create();
    hs_tls_adopt(tls, keys);
    listen_silently();
    fix_conf();
    net_conf.tls = tls;
    net_conf.bus_tls = true;
    net_conf.tune.dial_timeout_ms = 10000;
    hs_log_set_level(HS_LOG_NOTHING);
}

static void teardown(void)
{
    char command[128];

    close(listener);
    hs_tls_destroy(tls);
    snprintf(command, sizeof(command), "rm -r %s", dir);
    ck_assert_int_eq(system(command), 0);
}

static void start(void)
{
    fix_create();
    fix_start();
}

/* A dial whose handshake has begun: our first flight has left. */
static void dial_silence(uint32_t dial)
{
    uint64_t before = fix_count("bytes_out");

    fix_dial(0, "127.0.0.1", silent_port, dial);
    FIX_UNTIL(fix_count("bytes_out") > before);
}

static void crowd(int *fds, uint32_t n)
{
    uint32_t accepted_n = seen.accepted_n;

    for (uint32_t i = 0; i < n; i++)
        fds[i] = peer_connect(bus_port);
    FIX_UNTIL(seen.accepted_n == accepted_n + n);
}

TEST(for_want_of_places_strangers_give_way_and_what_we_dial_does_not)
{
    enum { PLACES = 16, INBOUND = PLACES - PLACES / 4, MORE = 8 };
    int fds[INBOUND + MORE];

    net_conf.conns_max = PLACES;
    net_conf.client_places = 0;
    start();
    dial_silence(1);
    crowd(fds, INBOUND);
    for (uint32_t i = 0; i < MORE; i++) {
        crowd(fds + INBOUND + i, 1);
        FIX_UNTIL(fix_count("conns_silent") == i + 1);
        FIX_UNTIL(fix_count("buses_now") == INBOUND + 1); /* who gave way has left his place */
    }
    ck_assert_uint_eq(seen.dial_failed_n, 0);
    for (uint32_t i = 0; i < INBOUND + MORE; i++)
        close(fds[i]);
    fix_stop();
}

TEST(among_too_many_handshakes_the_same)
{
    enum { SHAKES = 256, OLD_MS = 1000 };
    int fds[SHAKES];

    net_conf.conns_max = 4 * SHAKES;
    net_conf.client_places = 0;
    start();
    dial_silence(1);
    int64_t from_ms = hs_clock().mono.ms;
    crowd(fds, SHAKES - 1);
    FIX_UNTIL(fix_count("buses_now") == SHAKES);
    dial_silence(2); /* at once, however young the strangers are */
    ck_assert_uint_eq(fix_count("tls_evicted"), 1);
    crowd(fds, 1); /* but one stranger does not make room for another so soon */
    FIX_UNTIL(fix_count("tls_evicted") + fix_count("tls_refused") == 2);
    if (hs_clock().mono.ms - from_ms < OLD_MS) /* if not, the machine made them old */
        ck_assert_uint_eq(fix_count("tls_refused"), 1);
    ck_assert_uint_eq(seen.dial_failed_n, 0);
    for (uint32_t i = 0; i < SHAKES - 1; i++)
        close(fds[i]);
    fix_stop();
}

TEST(the_handshakes_of_clients_give_way_to_a_link)
{
    enum { SHAKES = 256 };
    int fds[SHAKES + 1];

    net_conf.conns_max = 4 * SHAKES;
    net_conf.client_places = net_conf.tune.clients_max = SHAKES;
    fix_create();
    client_port = fix_free_port();
    fix_listen(HS_LISTEN_CLIENT_TLS, "127.0.0.1", client_port);
    fix_start();
    for (uint32_t i = 0; i < SHAKES; i++)
        fds[i] = peer_connect(client_port);
    FIX_UNTIL(fix_count("clients_now") == SHAKES);
    crowd(fds + SHAKES, 1);
    FIX_UNTIL(fix_count("tls_evicted") + fix_count("tls_refused") == 1);
    ck_assert_uint_eq(fix_count("tls_refused"), 0);
    for (uint32_t i = 0; i <= SHAKES; i++)
        close(fds[i]);
    fix_stop();
}

TEST(a_handshake_that_was_silent_for_a_second_gives_way_to_a_newcomer)
{
    enum { SHAKES = 256, OLD_MS = 1000 };
    int fds[SHAKES + 1];

    net_conf.conns_max = 4 * SHAKES;
    net_conf.client_places = 0;
    start();
    crowd(fds, SHAKES);
    FIX_UNTIL(fix_count("buses_now") == SHAKES);
    fix_play_ms(OLD_MS + 10);
    crowd(fds + SHAKES, 1);
    FIX_UNTIL(fix_count("tls_evicted") + fix_count("tls_refused") == 1);
    ck_assert_uint_eq(fix_count("tls_evicted"), 1);
    for (uint32_t i = 0; i <= SHAKES; i++)
        close(fds[i]);
    fix_stop();
}

static int64_t stall_ms;

/* The reactor stalls once, after its first steps. */
static void stall_after_steps(void *ctx, uint32_t reactor)
{
    fix_hold_up(ctx, reactor);
    if (stall_ms == 0 || fix_count("bytes_in") == 0)
        return;
    usleep((useconds_t)stall_ms * 1000);
    stall_ms = 0;
}

static uint32_t answered_n(const int *fds, uint32_t n)
{
    uint32_t found_n = 0;
    char byte;

    for (uint32_t i = 0; i < n; i++)
        found_n += recv(fds[i], &byte, 1, MSG_PEEK | MSG_DONTWAIT) == 1;
    return found_n;
}

/* 0: a burst only queues. 1: the reactor is too slow for the burst. */
TEST(handshakes_that_cannot_start_in_time_are_shed, .loops = 2)
{
    enum { BURST = 40 }; /* an iteration takes steps for only a millisecond */
    struct hs_tls_session *client = hs_tls_open(tls, HS_TLS_BUS_OUT);
    size_t hello_n;
    int fds[BURST];

    ck_assert_int_eq(hs_tls_handshake(client, NULL, 0, &hello_n), HS_TLS_MORE);
    const uint8_t *hello = hs_tls_flight(client, &hello_n);

    net_conf.conns_max = 4 * BURST;
    net_conf.client_places = 0;
    net_ops.turn = stall_after_steps;
    stall_ms = _i == 0 ? 10 : HS_HANDSHAKE_START_MS + 10;
    start();
    crowd(fds, BURST);
    FIX_UNTIL(fix_count("buses_now") == BURST);
    fix_hold();
    for (int i = 0; i < BURST; i++)
        peer_write(fds[i], hello, hello_n);
    hs_tls_close(client);
    fix_let_go();
    fix_play_ms(_i * HS_HANDSHAKE_START_MS);
    FIX_UNTIL(answered_n(fds, BURST) + fix_count("tls_refused") == BURST);
    ck_assert_int_eq(fix_count("tls_refused") > 0, _i == 1);
    for (int i = 0; i < BURST; i++)
        close(fds[i]);
    fix_stop();
}

TEST(the_owner_learns_that_a_peer_accepted_and_did_not_finish_the_handshake)
{
    start();
    dial_silence(7);
    FIX_UNTIL(seen.securing_n == 1);
    ck_assert_uint_eq(seen.last_dial, 7);
    close(accept(listener, NULL, NULL));
    FIX_UNTIL(seen.dial_failed_n == 1);
    ck_assert_int_eq(seen.last_outcome, HS_DIAL_SHED);
    fix_dial(0, "127.0.0.1", fix_free_port(), 8);
    FIX_UNTIL(seen.dial_failed_n == 2);
    ck_assert_int_eq(seen.last_outcome, HS_DIAL_REFUSED);
    ck_assert_uint_eq(seen.securing_n, 1);
    fix_stop();
}

TEST(links_are_probed_with_tls_as_without)
{
    int fds[2];

    net_conf.tune.link_keepalive_s = 30;
    start();
    dial_silence(1);
    fds[0] = accept(listener, NULL, NULL);
    crowd(fds + 1, 1);
    FIX_UNTIL(fix_count("buses_now") == 2);
    for (int i = 0; i < 2; i++) {
        int far = fix_far_end(fds[i]);
        ck_assert_int_eq(fix_tcp_option(far, TCP_KEEPIDLE), 30);
        ck_assert_int_eq(fix_tcp_option(far, TCP_USER_TIMEOUT), 60000);
        close(fds[i]);
    }
    fix_stop();
}

/* It is on the lists of those that have something to be sent, without being anybody's. */
TEST(slow_readers_are_looked_for_past_a_client_in_its_handshake)
{
    toy_clients();
    block_renew();
    hs_shared_retain(&block->shared);
    block_renew();
    fix_create();
    client_port = fix_free_port();
    fix_listen(HS_LISTEN_CLIENT, "127.0.0.1", client_port);
    uint16_t tls_port = fix_free_port(); /* one that is taken already is not free */
    fix_listen(HS_LISTEN_CLIENT_TLS, "127.0.0.1", tls_port);
    fix_start();
    int fd = peer_connect(client_port), shaking = peer_connect(tls_port);
    FIX_UNTIL(fix_count("clients_now") == 2);
    say(fd, "hold\n");
    FIX_UNTIL(atomic_load(&holding));
    peer_write(shaking, "\x16", 1);
    say(fd, "cut\n");
    atomic_store(&holding, false);
    expect(fd, "cut\n");
    ck_assert_int_eq(atomic_load(&cut_n), 0);
    close(shaking);
    close(fd);
    fix_stop();
    hs_shared_release(&block->shared);
    hs_shared_release(&block_before->shared);
}

enum { LONG_FRAME = 900 * 1024 };
static const uint32_t lengths[] = {32,
                                   HS_TLS_RECORD_MAX,
                                   2 * HS_TLS_RECORD_MAX - 1,
                                   2 * HS_TLS_RECORD_MAX,
                                   2 * HS_TLS_RECORD_MAX + 1,
                                   65537,
                                   250000,
                                   262144,
                                   LONG_FRAME};
enum { LENGTHS = sizeof(lengths) / sizeof(lengths[0]) };
static uint8_t frame_bytes[LONG_FRAME];
static struct hs_conn_id receiver;

static void note_receiver(struct hs_in *in)
{
    receiver = in->frame.conn;
    fix_give_back(in);
}

static void compare_frame(struct hs_in *in)
{
    uint32_t i = seen.frames_n - 1;

    ck_assert_uint_eq(in->frame.view.len, peer_frame(frame_bytes, lengths[i % LENGTHS], i));
    ck_assert(memcmp(in->frame.view.frame, frame_bytes, in->frame.view.len) == 0);
    fix_give_back(in);
}

/* The second case uses a link of a broadcast tree. Single frames start a record, and the queued
 * frames after them start anywhere. A backlog makes the slab grow frames by copying. */
TEST(long_frames_arrive_whole_and_mostly_without_a_copy, .loops = 2)
{
    uint32_t first_len = _i == 0 ? peer_frame(frame_bytes, 32, 0) : HS_TREE_HDR_LEN;

    start();
    fix_dial(0, "127.0.0.1", bus_port, 1);
    FIX_UNTIL(seen.up_n == 2);
    if (_i == 1)
        hs_wire_finish_tree(frame_bytes, 0, 0, first_len);
    on_frame = note_receiver;
    fix_send(seen.last_up, frame_bytes, first_len, true, fix_chunk());
    FIX_UNTIL(seen.frames_n == 1);
    seen.frames_n = 0;
    on_frame = compare_frame;
    for (uint32_t i = 0; i < 4 * LENGTHS; i++) {
        struct hs_chunk *chunk = fix_chunk();
        fix_send(receiver, frame_bytes, peer_frame(frame_bytes, lengths[i % LENGTHS], i), false,
                 chunk);
        if (i >= LENGTHS)
            continue;
        FIX_UNTIL(seen.frames_n == i + 1);
        ck_assert_uint_le(fix_count("bytes_copied"), (i + 1) * UINT64_C(2) * HS_TLS_RECORD_MAX);
    }
    FIX_UNTIL(seen.frames_n == 4 * LENGTHS);
    fix_stop();
}

FIXTURE(.setup = setup, .teardown = teardown, .timeout_s = 120);
