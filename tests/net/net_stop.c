/* A connection ends, by a stop or a half-close, with a backlog that its socket cannot take. */
/* test: group=alone jobs=nightly,asan */
#include "net_toy.h"

static char buf[900000];
static int slow, idle;

static void setup(void)
{
    fix_conf();
    toy_clients();
    net_conf.tune.clients_max = 2; /* leaves 256 KiB for backlogs */
    fix_create();
    client_port = fix_free_port();
    fix_listen(HS_LISTEN_CLIENT, "127.0.0.1", client_port);
    fix_start();
    slow = peer_connect(client_port);
    idle = peer_connect(client_port);
    ck_assert_int_eq(setsockopt(slow, SOL_SOCKET, SO_RCVBUF, &(int){65536}, sizeof(int)), 0);
    say(idle, "echo connected\n");
    expect(idle, "connected\n");
}

static void teardown(void)
{
    close(slow);
    close(idle);
    fix_stop();
}

static void request_backlog(void)
{
    say(slow, "big 900000\n");
    ck_assert_int_eq(recv(slow, buf, 1, MSG_PEEK), 1);
}

/* The idle client's close shows that the reactor has begun its stop. */
static void begin_stop(void)
{
    fix_push(0, &(struct hs_out){.kind = HS_OUT_STOP});
    ck_assert(!peer_read(idle, buf, 1));
}

TEST(a_client_that_stays_stalled_keeps_the_output_in_its_socket)
{
    size_t read_n = 0;
    ssize_t n;

    request_backlog();
    begin_stop();
    FIX_UNTIL(fix_count("closed") == 2);
    while ((n = recv(slow, buf, sizeof(buf), 0)) > 0)
        read_n += (size_t)n;
    ck_assert_int_eq(n, 0);
    ck_assert_uint_eq(read_n, fix_count("bytes_out") - strlen("connected\n"));
    ck_assert_uint_lt(read_n, sizeof(buf));
}

TEST(a_client_that_resumes_at_the_stop_gets_its_backlog)
{
    request_backlog();
    fix_play_ms(1100);
    begin_stop();
    ck_assert(peer_read(slow, buf, sizeof(buf)));
}

/* The client always has a backlog, but is only about 150 ms behind. */
TEST(a_busy_client_that_keeps_up_gets_time_for_its_backlog)
{
    request_backlog();
    for (int i = 0; i < 30; i++) {
        uint64_t in_n = fix_count("bytes_in");
        ck_assert(peer_read(slow, buf, 300000));
        say(slow, "big 300000\n");
        FIX_UNTIL(fix_count("bytes_in") > in_n);
        fix_play_ms(50);
    }
    begin_stop();
    ck_assert(peer_read(slow, buf, sizeof(buf)));
}

TEST(a_client_that_has_half_closed_may_read_later_than_links_may_stall)
{
    net_conf.tune.stall_timeout_ms = 50;
    hs_net_tune(net, &net_conf.tune);
    request_backlog();
    ck_assert_int_eq(shutdown(slow, SHUT_WR), 0);
    fix_play_ms(500);
    ck_assert(peer_read(slow, buf, sizeof(buf)));
    ck_assert(!peer_read(slow, buf, 1));
}

FIXTURE(.setup = setup, .teardown = teardown, .timeout_s = 120);
