/* A client has its time: what it sent beyond that waits, and goes on where it was. */
/* test: group=waiting load=50 jobs=quick,asan */
#include "commands_fake.h"

enum { ONE_NS = 1 }; /* each command takes longer */

/* What one call answers. */
static const char *feed(const char *text, int64_t ns)
{
    void *request = NULL;
    fake.out.n = 0;
    fake.out.p[0] = '\0';
    fake.verdict =
        fake.ops.feed(fake.session, (const uint8_t *)text, strlen(text), ns, &fake.out, &request);
    if (fake.verdict == HS_CLIENT_WAIT)
        fake.held = request;
    return fake.out.p;
}

#define ck_feed(text, ns, reply, expected) \
    do { \
        ck_assert_str_eq(feed(text, ns), reply); \
        ck_assert_int_eq(fake.verdict, expected); \
    } while (0)

TEST(a_pipeline_is_interrupted_and_goes_on_in_order)
{
    ck_feed("echo 1\necho 2\necho 3\nec", ONE_NS, "$1\r\n1\r\n", HS_CLIENT_MORE);
    ck_feed("", ONE_NS, "$1\r\n2\r\n", HS_CLIENT_MORE);
    ck_feed("ho 4\n", ONE_NS, "$1\r\n3\r\n", HS_CLIENT_MORE);
    ck_feed("", ONE_NS, "$1\r\n4\r\n", HS_CLIENT_OK);
}

TEST(without_time_all_is_kept_and_nothing_begun)
{
    ck_feed("ec", 0, "", HS_CLIENT_OK);
    ck_feed("ho 1\n", 0, "", HS_CLIENT_MORE);
    ck_feed("echo 2\n", 0, "", HS_CLIENT_MORE);
    ck_feed("", FAKE_TIME_NS, "$1\r\n1\r\n$1\r\n2\r\n", HS_CLIENT_OK);
}

TEST(what_is_refused_or_queued_takes_its_time_too)
{
    ck_feed("get\nmulti\nping\ndiscard\n", ONE_NS,
            "-ERR wrong number of arguments for 'get' command\r\n", HS_CLIENT_MORE);
    ck_feed("", ONE_NS, "+OK\r\n", HS_CLIENT_MORE);
    ck_feed("", ONE_NS, "+QUEUED\r\n", HS_CLIENT_MORE);
    ck_feed("", ONE_NS, "+OK\r\n", HS_CLIENT_OK);
}

TEST(exec_is_interrupted_between_its_commands)
{
    feed("multi\necho 1\necho 2\n", FAKE_TIME_NS);
    ck_feed("exec\necho 3\n", ONE_NS, "*2\r\n", HS_CLIENT_AMID);
    ck_feed("", 0, "", HS_CLIENT_AMID);
    ck_feed("", ONE_NS, "$1\r\n1\r\n", HS_CLIENT_AMID);
    ck_feed("", ONE_NS, "$1\r\n2\r\n", HS_CLIENT_MORE);
    ck_feed("", ONE_NS, "$1\r\n3\r\n", HS_CLIENT_OK);
}

TEST(a_request_is_made_when_its_time_has_come)
{
    ck_feed("ping\ncluster bumpepoch\nping\n", ONE_NS, "+PONG\r\n", HS_CLIENT_MORE);
    ck_feed("", ONE_NS, "", HS_CLIENT_WAIT);
    fake_take(fake.held);
    ck_assert(fake.ops.reply(fake.session, fake.held, &fake.out));
    ck_feed("", ONE_NS, "+PONG\r\n", HS_CLIENT_OK);
}

TEST(what_comes_while_a_request_is_out_is_answered_behind_it)
{
    ck_feed("cluster bumpepoch\n", ONE_NS, "", HS_CLIENT_WAIT);
    ck_feed("ping\n*x\r\n", 0, "", HS_CLIENT_OK);
    fake_take(fake.held);
    ck_assert(fake.ops.reply(fake.session, fake.held, &fake.out));
    ck_feed("", FAKE_TIME_NS, "+PONG\r\n-ERR Protocol error: invalid multibulk length\r\n",
            HS_CLIENT_CLOSE);
}

FIXTURE(.setup = fake_setup, .teardown = fake_teardown);
