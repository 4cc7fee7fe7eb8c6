/* check_client_session.c - requests, replies and the login, over a socket pair. */
/* test: group=waiting load=50 jobs=quick,asan */
#include "hs_test.h"

#include "hearsay/session.h"

#include <errno.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

static struct hs_session s;
static struct hs_session_request q;
static struct hs_reply reply;
static int fds[2];

static void setup(void)
{
    ck_assert_int_eq(socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0, fds), 0);
    hs_session_init(&s, 4096);
    s.transport.fd = fds[0];
    s.transport.state = HS_TRANSPORT_CONNECTING;
}

static void teardown(void)
{
    hs_session_close(&s);
    close(fds[1]);
}

/* Returns the kind of the request that the text answers. */
static int answer(const char *text)
{
    ck_assert_int_eq(hs_session_next(&s, &q, &reply), 0);
    ck_assert_int_eq(write(fds[1], text, strlen(text)), (ssize_t)strlen(text));
    ck_assert_int_eq(hs_session_next(&s, &q, &reply), 1);
    return q.kind;
}

TEST(replies_match_their_requests_up_to_the_limit)
{
    ck_assert_int_eq(answer("-ERR max number of clients reached\r\n"), HS_SESSION_UNASKED);
    for (int i = 0; i <= HS_SESSION_PENDING_MAX; i++)
        ck_assert_int_eq(HS_SESSION_ASK(&s, i, "PING"), i < HS_SESSION_PENDING_MAX);
    for (int i = 0; i < 2 * HS_SESSION_PENDING_MAX; i++) {
        ck_assert_int_eq(answer("+PONG\r\n"), i);
        ck_assert(!hs_session_is_pending(&s, i) && hs_session_is_pending(&s, i + 1));
        ck_assert(HS_SESSION_ASK(&s, i + HS_SESSION_PENDING_MAX, "PING"));
    }
    shutdown(fds[1], SHUT_WR);
    ck_assert_int_eq(hs_session_next(&s, &q, &reply), -ECONNRESET);
}

TEST(a_refused_login_explains_a_later_denial_without_the_password)
{
    char why[256];
    ck_assert(!hs_session_log_in(&s, 0, "", ""));
    ck_assert(hs_session_log_in(&s, 0, "", "secret") && HS_SESSION_ASK(&s, 1, "INFO"));
    answer("-ERR unknown command 'AUTH', with args beginning with: 'secret'\r\n");
    answer("-NOAUTH Authentication required.\r\n");
    ck_assert(hs_reply_is_denial(&reply) && !hs_reply_is_busy(&reply));
    ck_assert(hs_session_explain(&s, &reply, "INFO", "+info", why, sizeof(why)));
    ck_assert_ptr_nonnull(strstr(why, "the login was refused (ERR unknown command)"));
    ck_assert(hs_session_log_in(&s, 0, "guard", "secret"));
    answer("+OK\r\n");
    ck_assert_str_eq(s.login_error, "");
}

TEST(the_version_and_the_settings_are_read)
{
    answer("$22\r\nredis_version:7.0.15\r\n\r\n");
    ck_assert_uint_eq(hs_info_server(&reply).redis_version, 700);
    answer("*4\r\n+a\r\n$1\r\nb\r\n+b\r\n$2\r\nno\r\n");
    ck_assert(hs_text_is(hs_setting_find(&reply, "b"), "no"));
    ck_assert_uint_eq(hs_setting_find(&reply, "no").n, 0);
}

FIXTURE(.setup = setup, .teardown = teardown);
