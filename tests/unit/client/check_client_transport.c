/* check_client_transport.c - the states of a connection, and how it ends, on real sockets. */
/* test: group=waiting load=50 jobs=quick,asan */
#include "hs_test.h"

#include "hearsay/client.h"

#include <errno.h>
#include <netinet/in.h>
#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

static struct hs_transport conn;
static struct ssl_ctx_st *tls;
static int listener, server;
static uint16_t port;

static void setup(void)
{
    char why[HS_TLS_WHY_LEN];
    struct sockaddr_in at = {.sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    listener = socket(AF_INET, SOCK_STREAM, 0);
    ck_assert_int_eq(bind(listener, (struct sockaddr *)&at, sizeof(at)), 0);
    ck_assert_int_eq(listen(listener, 4), 0);
    ck_assert_int_eq(getsockname(listener, (struct sockaddr *)&at, &(socklen_t){sizeof(at)}), 0);
    port = ntohs(at.sin_port);
    tls = hs_remote_tls_create(&(struct hs_remote_tls_conf){.is_insecure = true}, why, sizeof(why));
    ck_assert_ptr_nonnull(tls);
    hs_transport_init(&conn, 64);
}

static void teardown(void)
{
    hs_transport_close(&conn);
    hs_remote_tls_destroy(tls);
    close(listener);
}

static bool is_ready(int timeout_ms)
{
    return poll(&(struct pollfd){conn.fd, hs_transport_events(&conn), 0}, 1, timeout_ms) == 1;
}

static void connect_with(struct hs_transport_conf to)
{
    to.ip = "127.0.0.1";
    to.port = port;
    ck_assert_int_eq(hs_transport_dial(&conn, &to), 0);
    ck_assert_int_eq(conn.state, HS_TRANSPORT_CONNECTING);
    ck_assert(is_ready(-1));
    ck_assert_int_eq(hs_transport_complete(&conn), 0);
    server = accept(listener, NULL, NULL);
    ck_assert_int_ge(server, 0);
}

TEST(a_command_that_is_queued_before_the_dial_is_sent_and_answered)
{
    char got[32] = "";
    struct hs_reply reply;
    hs_transport_args(&conn, &(struct hs_arg){"PING", 4}, 1);
    connect_with((struct hs_transport_conf){0});
    ck_assert_int_eq(conn.state, HS_TRANSPORT_OPEN);
    ck_assert_int_eq(hs_transport_flush(&conn), 0);
    ck_assert_int_gt(recv(server, got, sizeof(got) - 1, 0), 0);
    ck_assert_str_eq(got, "*1\r\n$4\r\nPING\r\n");
    ck_assert_int_eq(hs_transport_reply(&conn, &reply), 0);
    ck_assert_int_eq(send(server, "+PONG\r\n", 7, 0), 7);
    ck_assert(is_ready(-1));
    ck_assert_int_eq(hs_transport_reply(&conn, &reply), 1);
    hs_transport_disconnect(&conn);
    ck_assert_int_eq(conn.state, HS_TRANSPORT_CLOSED);
    ck_assert(hs_reply_equals(&reply, "PONG"));
}

/* A stalled server's kernel accepts the connection, and nobody answers the handshake. */
TEST(a_stalled_handshake_with_queued_commands_causes_no_wakeup)
{
    connect_with((struct hs_transport_conf){.tls_ctx = tls});
    hs_transport_args(&conn, &(struct hs_arg){"PING", 4}, 1);
    ck_assert_int_eq(hs_transport_flush(&conn), 0);
    ck_assert_int_eq(conn.state, HS_TRANSPORT_HANDSHAKING);
    ck_assert_uint_gt(conn.out_n, 0);
    ck_assert(!is_ready(0));
}

/* Firewalls send resets, so only a close is evidence of a crash. */
TEST(a_close_differs_from_a_reset, .loops = 2)
{
    char byte;
    connect_with((struct hs_transport_conf){0});
    setsockopt(server, SOL_SOCKET, SO_LINGER, &(struct linger){.l_onoff = _i},
               sizeof(struct linger));
    close(server);
    ck_assert(is_ready(-1));
    ck_assert_int_eq(hs_transport_read(&conn, &byte, 1), -ECONNRESET);
    ck_assert_int_eq(conn.has_fin, _i == 0);
}

TEST(a_reset_on_close_is_optional, .loops = 2)
{
    char byte;
    connect_with((struct hs_transport_conf){.resets_on_close = _i == 1});
    hs_transport_close(&conn);
    ck_assert_int_eq(recv(server, &byte, 1, 0), _i == 1 ? -1 : 0);
}

TEST(a_command_that_does_not_fit_is_not_queued)
{
    static const char text[HS_TRANSPORT_OUT_MAX];
    ck_assert(!hs_transport_args(&conn, &(struct hs_arg){text, sizeof(text)}, 1));
    ck_assert_uint_eq(conn.out_n, 0);
}

TEST(the_blocking_client_sends_more_than_one_buffer)
{
    static char sent[3 * HS_TRANSPORT_OUT_MAX + 1], got[sizeof(sent)];
    struct hs_remote r;
    for (size_t i = 0; i < sizeof(sent); i++)
        sent[i] = (char)(i % 127);
    struct hs_remote_conf conf = {
        .host = "127.0.0.1", .port = port, .connect_ms = 60000, .reply_ms = 60000, .reply_max = 64};
    ck_assert_int_eq(hs_remote_open(&r, &conf), 0);
    ck_assert_int_eq(hs_remote_write(&r, sent, sizeof(sent)), 0);
    server = accept(listener, NULL, NULL);
    ck_assert_int_eq(recv(server, got, sizeof(got), MSG_WAITALL), sizeof(got));
    ck_assert_mem_eq(got, sent, sizeof(sent));
    hs_remote_close(&r);
}

TEST(the_blocking_client_names_a_stalled_handshake)
{
    struct hs_remote r;
    struct hs_remote_conf conf = {
        .host = "127.0.0.1", .port = port, .tls = tls, .connect_ms = 50, .reply_max = 64};
    ck_assert_int_eq(hs_remote_open(&r, &conf), -ETIMEDOUT);
    ck_assert_str_eq(r.error, "the server did not complete the TLS handshake");
    ck_assert_int_eq(r.conn.state, HS_TRANSPORT_CLOSED);
}

FIXTURE(.setup = setup, .teardown = teardown);
