/* The life of bus links: dialing, closing from either side, names that are stale. */
/* test: group=alone jobs=nightly,asan,tsan */
#include "net_fixture.h"

#include <linux/filter.h>
#include <stdio.h>

static uint8_t frame[4096];

static void setup(void)
{
    fix_conf();
    net_conf.tune.dial_timeout_ms = 10000;
    net_conf.frame_bytes_max = 64 << 20;
    fix_create();
    fix_start();
}

static void teardown(void)
{
    fix_stop();
}

static int listen_peer(uint16_t *port, int backlog)
{
    struct sockaddr_in a = {.sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    socklen_t len = sizeof(a);
    int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);

    ck_assert_int_eq(bind(fd, (struct sockaddr *)&a, sizeof(a)), 0);
    ck_assert_int_eq(listen(fd, backlog), 0);
    ck_assert_int_eq(getsockname(fd, (struct sockaddr *)&a, &len), 0);
    *port = ntohs(a.sin_port);
    return fd;
}

static int connect_and_wait(void)
{
    uint32_t up_n = seen.up_n;
    int fd = peer_connect(bus_port);

    FIX_UNTIL(seen.up_n == up_n + 1);
    return fd;
}

static void close_link(struct hs_conn_id id)
{
    struct hs_out out = {.close = {.kind = HS_OUT_CLOSE, .conn = id}};

    fix_push(hs_net_reactor_of(net, id), &out);
}

TEST(a_dial_that_is_answered_is_up_with_its_number)
{
    uint16_t port;
    int listener = listen_peer(&port, 8);

    fix_dial(0, "127.0.0.1", port, 77);
    FIX_UNTIL(seen.up_n == 1);
    ck_assert(seen.last_outbound);
    ck_assert_uint_eq(seen.last_dial, 77);
    int fd = accept(listener, NULL, NULL);
    fix_send(seen.last_up, "hello", 5, false, fix_chunk());
    FIX_UNTIL(chunks[0].refs == chunks[0].done && chunks[1].refs == chunks[1].done);
    ck_assert(peer_read(fd, frame, 5));
    ck_assert_mem_eq(frame, "hello", 5);
    close(fd);
    close(listener);
    FIX_UNTIL(seen.down_n == 1);
}

TEST(a_refused_dial_fails_once_with_the_reason)
{
    fix_dial(0, "127.0.0.1", fix_free_port(), 5);
    FIX_UNTIL(seen.dial_failed_n == 1);
    ck_assert_uint_eq(seen.last_dial, 5);
    ck_assert_int_eq(seen.last_number, ECONNREFUSED);
    fix_play_ms(50);
    ck_assert_uint_eq(seen.dial_failed_n, 1);
    ck_assert_uint_eq(seen.up_n, 0);
}

TEST(an_address_that_is_none_fails_the_dial)
{
    static const char *const BAD[] = {"", "?", "localhost", "1.2.3", "1.2.3.4.5", "::g"};

    for (uint32_t i = 0; i < sizeof(BAD) / sizeof(BAD[0]); i++) {
        fix_dial(0, BAD[i], 7000, i);
        FIX_UNTIL(seen.dial_failed_n == i + 1);
        ck_assert_int_eq(seen.last_number, EINVAL);
    }
}

TEST(a_dial_nobody_answers_times_out)
{
    uint16_t port;
    int listener = listen_peer(&port, 0), filler[4];
    struct sockaddr_in a = {
        .sin_family = AF_INET, .sin_port = htons(port), .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};

    for (int i = 0; i < 4; i++) { /* a full backlog drops every further SYN */
        filler[i] = socket(AF_INET, SOCK_STREAM | SOCK_NONBLOCK, 0);
        (void)connect(filler[i], (struct sockaddr *)&a, sizeof(a));
    }
    struct hs_net_tune tune = net_conf.tune;
    tune.dial_timeout_ms = 300;
    hs_net_tune(net, &tune);
    int64_t before = hs_clock().mono.ms;
    fix_dial(0, "127.0.0.1", port, 9);
    FIX_UNTIL(seen.dial_failed_n == 1);
    ck_assert_int_eq(seen.last_number, ETIMEDOUT);
    ck_assert_int_ge(hs_clock().mono.ms - before, 299); /* and no two minutes, as the kernel */
    for (int i = 0; i < 4; i++)
        close(filler[i]);
    close(listener);
}

TEST(a_link_that_the_owner_closes_is_down_once_and_the_peer_sees_it)
{
    int fd = connect_and_wait();

    close_link(seen.last_up);
    close_link(seen.last_up);
    FIX_UNTIL(seen.down_n == 1);
    ck_assert(!peer_read(fd, frame, 1));
    fix_play_ms(50);
    ck_assert_uint_eq(seen.down_n, 1);
    close(fd);
}

TEST(a_reset_by_the_peer_is_down_with_its_reason)
{
    int fd = connect_and_wait();

    peer_reset(fd);
    FIX_UNTIL(seen.down_n == 1);
    ck_assert_int_eq(seen.last_number, ECONNRESET);
}

static void set_keepalive(uint32_t link_s)
{
    struct hs_net_tune tune = net_conf.tune;

    tune.link_keepalive_s = link_s;
    hs_net_tune(net, &tune);
}

TEST(new_links_are_probed_as_their_own_setting_says_not_as_clients)
{
    static const struct {
        uint32_t asked_s;
        int idle_s, interval_s, end_ms;
    } CASES[] = {
        {1, 1, 1, 4000},
        {5, 5, 1, 8000},
        {30, 30, 10, 60000},
        {4294968, 32767, 10922, 65533000}, /* the kernel takes no more */
    };
    uint16_t port;
    int listener = listen_peer(&port, 8);

    for (uint32_t i = 0; i < sizeof(CASES) / sizeof(CASES[0]); i++) {
        set_keepalive(CASES[i].asked_s);
        int fds[2] = {connect_and_wait()};
        fix_dial(0, "127.0.0.1", port, i);
        FIX_UNTIL(seen.up_n == 2 * (i + 1));
        fds[1] = accept(listener, NULL, NULL);
        for (int j = 0; j < 2; j++) {
            int far = fix_far_end(fds[j]), on = 0;
            socklen_t len = sizeof(on);
            ck_assert_int_eq(getsockopt(far, SOL_SOCKET, SO_KEEPALIVE, &on, &len), 0);
            ck_assert_int_eq(on, 1);
            ck_assert_int_eq(fix_tcp_option(far, TCP_KEEPIDLE), CASES[i].idle_s);
            ck_assert_int_eq(fix_tcp_option(far, TCP_KEEPINTVL), CASES[i].interval_s);
            ck_assert_int_eq(fix_tcp_option(far, TCP_KEEPCNT), 3);
            ck_assert_int_eq(fix_tcp_option(far, TCP_USER_TIMEOUT), CASES[i].end_ms);
            close(fds[j]);
        }
        FIX_UNTIL(seen.down_n == 2 * (i + 1));
    }
    close(listener);
}

/* Whatever arrives is dropped before TCP sees it, so nothing is acknowledged. Without
 * privileges, as in containers, some kernels refuse it. */
static bool vanish(int fd)
{
    struct sock_filter drop = BPF_STMT(BPF_RET | BPF_K, 0);
    struct sock_fprog program = {.len = 1, .filter = &drop};

    return setsockopt(fd, SOL_SOCKET, SO_ATTACH_FILTER, &program, sizeof(program)) == 0;
}

static bool may_vanish(void)
{
    int fd = socket(AF_INET, SOCK_STREAM, 0);
    bool may = vanish(fd) || errno != EPERM;

    close(fd);
    return may;
}

TEST(a_link_to_a_host_that_vanished_ends_whether_it_is_idle_or_not,
     .skip = may_vanish() ? NULL : "this user may attach no filter")
{
    for (int busy = 0; busy < 2; busy++) {
        set_keepalive(1);
        int fd = connect_and_wait();
        ck_assert(vanish(fd));
        if (busy)
            fix_send(seen.last_up, "lost", 4, false, fix_chunk());
        FIX_UNTIL(seen.down_n == (uint32_t)busy + 1);
        ck_assert_int_eq(seen.last_number, ETIMEDOUT);
        peer_reset(fd);
    }
}

TEST(what_was_sent_before_a_close_arrives_before_it)
{
    int fd = connect_and_wait();

    for (uint32_t i = 0; i < 20; i++)
        peer_write(fd, frame, peer_frame(frame, 1000, i));
    close(fd);
    FIX_UNTIL(seen.down_n == 1);
    ck_assert_uint_eq(seen.frames_n, 20);
}

TEST(a_stale_name_reaches_nobody_and_its_chunk_comes_back)
{
    int old = connect_and_wait();
    struct hs_conn_id stale = seen.last_up;

    close(old);
    FIX_UNTIL(seen.down_n == 1);
    int fd = connect_and_wait();
    ck_assert_uint_eq(seen.last_up.ix, stale.ix); /* the same place */
    ck_assert_uint_ne(seen.last_up.gen, stale.gen);
    struct hs_chunk *chunk = fix_chunk();
    fix_send(stale, "wrong", 5, false, chunk);
    close_link(stale);
    fix_send(seen.last_up, "right", 5, false, chunk);
    FIX_UNTIL(chunk->done == 2);
    ck_assert(peer_read(fd, frame, 5));
    ck_assert_mem_eq(frame, "right", 5);
    ck_assert_uint_eq(fix_count("sends_stale"), 1);
    close(fd);
}

TEST(closing_from_both_sides_at_once_ends_each_link_once)
{
    enum { ROUNDS_N = 200 };

    for (uint32_t i = 0; i < ROUNDS_N; i++) {
        int fd = connect_and_wait();
        struct hs_conn_id id = seen.last_up;
        peer_write(fd, frame, peer_frame(frame, 500, i));
        fix_send(id, frame, 500, false, fix_chunk());
        if (i % 3 != 0)
            close_link(id);
        if (i % 2 == 0)
            peer_reset(fd);
        else
            close(fd);
        if (i % 5 == 0)
            fix_send(id, frame, 500, true, fix_chunk());
        FIX_UNTIL(seen.down_n == i + 1);
        ck_assert_uint_eq(seen.last_down.ix, id.ix);
        ck_assert_uint_eq(seen.last_down.gen, id.gen);
    }
}

TEST(an_owner_that_stands_still_misses_nothing)
{
    enum { LINKS_N = 20, FRAMES_N = 6000 /* more than `in` holds */ };
    int fds[LINKS_N];

    for (int i = 0; i < LINKS_N; i++)
        fds[i] = connect_and_wait();
    for (uint32_t i = 0; i < FRAMES_N; i++)
        peer_write(fds[0], frame, peer_frame(frame, 40, i));
    FIX_STAND_STILL_UNTIL(fix_count("parked") > 0);
    for (int i = 0; i < LINKS_N; i++)
        close(fds[i]);
    usleep(100000); /* so that most of the ends are seen before their frames are taken */
    ck_assert_uint_lt(fix_count("frames"), FRAMES_N);
    FIX_UNTIL(seen.down_n == LINKS_N);
    ck_assert_uint_eq(seen.frames_n, FRAMES_N);
}

TEST(a_stop_while_links_are_busy_ends_them_all)
{
    int fds[20];

    for (uint32_t i = 0; i < 20; i++) {
        fds[i] = connect_and_wait();
        peer_write(fds[i], frame, peer_frame(frame, 2000, i) - i % 2 * 100);
        fix_send(seen.last_up, frame, 2000, false, fix_chunk());
    }
    fix_dial(0, "127.0.0.1", fix_free_port(), 1);
    for (uint32_t i = 0; i < 20; i += 3)
        close(fds[i]); /* teardown stops the reactor and counts */
}

FIXTURE(.setup = setup, .teardown = teardown, .timeout_s = 120);
