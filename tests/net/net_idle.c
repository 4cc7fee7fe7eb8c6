/* The idle timeout expires while a client has unread replies. */
/* test: group=alone jobs=nightly,asan */
#include "net_toy.h"

#include <sys/syscall.h>

enum { REPLY_BYTES = 900000 };

static char buf[REPLY_BYTES];
static int slow;
static _Atomic int skipped_s;

/* Replaces the C library's function, so that a test can skip minutes. */
int clock_gettime(clockid_t clock_id, struct timespec *tp)
{
    int result = (int)syscall(SYS_clock_gettime, clock_id, tp);

    if (result == 0)
        tp->tv_sec += skipped_s;
    return result;
}

static void setup(void)
{
    fix_conf();
    toy_clients();
    net_conf.tune.clients_max = 4;
    fix_create();
    client_port = fix_free_port();
    fix_listen(HS_LISTEN_CLIENT, "127.0.0.1", client_port);
    fix_start();
    slow = peer_connect(client_port);
    ck_assert_int_eq(setsockopt(slow, SOL_SOCKET, SO_RCVBUF, &(int){65536}, sizeof(int)), 0);
}

static void teardown(void)
{
    close(slow);
    fix_stop();
}

/* An idle client's close shows that the reactor has also reviewed the slow client. */
static void outlast_timeout(void)
{
    int idle = peer_connect(client_port);

    say(idle, "echo connected\n");
    expect(idle, "connected\n");
    ck_assert_int_eq(recv(idle, buf, 1, 0), 0);
    close(idle);
}

static void stall_on(const char *request)
{
    say(slow, request);
    ck_assert_int_eq(recv(slow, buf, 1, MSG_PEEK), 1);
    net_conf.tune.client_timeout_s = 1;
    hs_net_tune(net, &net_conf.tune);
    fix_play_ms(500); /* the socket fills */
    outlast_timeout();
}

TEST(a_reply_in_the_node_outlives_the_timeout)
{
    stall_on("big 900000\n");
    ck_assert(peer_read(slow, buf, REPLY_BYTES));
    ck_assert_int_eq(recv(slow, buf, 1, 0), 0);
}

TEST(a_reply_in_the_socket_outlives_the_timeout)
{
    stall_on("big 160000\n");
    ck_assert(peer_read(slow, buf, 160000));
    ck_assert_int_eq(recv(slow, buf, 1, 0), 0);
}

TEST(a_client_is_closed_five_minutes_after_its_last_progress)
{
    stall_on("big 900000\n");
    skipped_s += 200;
    outlast_timeout();
    ck_assert(peer_read(slow, buf, REPLY_BYTES / 2));
    outlast_timeout();
    skipped_s += 280;
    outlast_timeout();
    ck_assert_uint_eq(fix_count("clients_idle"), 4);
    skipped_s += 20;
    outlast_timeout();
    ck_assert_uint_eq(fix_count("clients_idle"), 6);
}

TEST(a_full_node_grants_no_further_time)
{
    stall_on("big 900000\n");
    ck_assert_uint_eq(fix_count("clients_idle"), 1);
    net_conf.tune.clients_max = 1;
    hs_net_tune(net, &net_conf.tune);
    FIX_UNTIL(fix_count("clients_idle") == 2);
}

FIXTURE(.setup = setup, .teardown = teardown, .timeout_s = 120);
