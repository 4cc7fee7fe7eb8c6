/* A series of messages reaches each subscriber once and in order, also across interruptions. */
/* test: group=compute jobs=quick,asan */
#include "commands_fake.h"

#define MESSAGE(text) "*3\r\n$7\r\nmessage\r\n$1\r\nc\r\n$1\r\n" text "\r\n"
#define PMESSAGE(text) "*4\r\n$8\r\npmessage\r\n$1\r\n*\r\n$1\r\nc\r\n$1\r\n" text "\r\n"

static struct hs_delivery series[2];

static void begin_series(void)
{
    for (int i = 0; i < 2; i++)
        series[i] = (struct hs_delivery){.message = {.channel = (const uint8_t *)"c",
                                                     .channel_len = 1,
                                                     .message = (const uint8_t *)&"12"[i],
                                                     .message_len = 1}};
    fake.out.n = 0;
    fake.log.end += 2;
}

static bool step(void)
{
    return fake.ops.deliver(fake.ops.ctx, 0, series, 2, &(int32_t){1});
}

static void end_series(uint32_t receivers_n)
{
    while (!step())
        ;
    ck_assert_uint_eq(series[0].receivers_n, receivers_n);
    ck_assert_uint_eq(series[1].receivers_n, receivers_n);
    ck_assert_int_eq(fake.charged, 0);
    hs_encoded_release(series[0].encoded);
    fake.log.reached += 2;
}

TEST(a_series_is_one_reference)
{
    fake_run("PSUBSCRIBE *");
    begin_series();
    end_series(1);
    ck_assert_str_eq(fake.out.p, PMESSAGE("1") PMESSAGE("2"));
    ck_assert_uint_eq(fake.pushes_n, 1);
}

TEST(a_client_with_two_matches_gets_both_pushes_before_the_next_message)
{
    fake_run("PSUBSCRIBE *");
    fake_run("SUBSCRIBE c");
    begin_series();
    end_series(2);
    ck_assert_str_eq(fake.out.p, MESSAGE("1") PMESSAGE("1") MESSAGE("2") PMESSAGE("2"));
}

#define UNSUBSCRIBED "*3\r\n$11\r\nunsubscribe\r\n$1\r\nc\r\n:1\r\n"
#define PSUBSCRIBED "*3\r\n$10\r\npsubscribe\r\n$1\r\n*\r\n:2\r\n"

TEST(a_pipeline_of_changes_waits_once_for_the_log)
{
    void *other = fake.session;

    fake.log = (struct hs_log_positions){UINT32_MAX, UINT32_MAX};
    fake_run("SUBSCRIBE c");
    fake_open();
    fake_run("SUBSCRIBE c");
    begin_series();
    ck_assert(!step());
    ck_reply("PSUBSCRIBE *\nUNSUBSCRIBE c\n", "");
    fake.ops.close(other);
    fake.log.end += 100; /* later messages do not extend the wait */
    end_series(2);
    fake.ops.settle(fake.ops.ctx, 0);
    fake_feed("", 0);
    ck_assert_str_eq(fake.out.p, MESSAGE("1") MESSAGE("2") PSUBSCRIBED UNSUBSCRIBED);
    ck_reply("PUNSUBSCRIBE", "");
    ck_assert_int_eq(fake.ops.settle(fake.ops.ctx, 0), HS_SETTLE_LATER);
}

TEST(later_passes_visit_only_the_clients_that_can_match_twice)
{
    void *others[10];
    uint32_t steps_n = 1;

    for (int i = 0; i < 10; i++) {
        fake_run("SUBSCRIBE c");
        others[i] = fake.session;
        fake_open();
    }
    fake_run("PSUBSCRIBE *");
    fake_run("SUBSCRIBE other");
    for (begin_series(); !step();)
        steps_n++;
    ck_assert_uint_eq(steps_n, 10 + 1 + 2); /* the channel, the pattern, and its client */
    ck_assert_uint_eq(series[1].receivers_n, 11);
    hs_encoded_release(series[0].encoded);
    for (int i = 0; i < 10; i++)
        fake.ops.close(others[i]);
}

/* Subscribes to further channels until an error, and returns their number. */
static uint32_t fill(uint32_t max)
{
    char line[32];
    uint32_t n = 0;

    do
        snprintf(line, sizeof(line), "SUBSCRIBE %016u", n);
    while (fake_run(line)[0] != '-' && ++n < max);
    return n;
}

TEST(subscriptions_beyond_the_limit_are_refused_but_each_client_has_an_allowance)
{
    void *first = fake.session;

    fake.view.conf.maxmemory_clients = 40 << 20;
    ck_assert_uint_eq(fill(UINT32_MAX), COMMANDS_SUBSCRIPTIONS_MAX);
    fake_open();
    void *second = fake.session;

    ck_assert_uint_gt(fill(UINT32_MAX), 49000);
    ck_assert_ptr_nonnull(strstr(fake.out.p, "maxmemory-clients (41943040 bytes)"));
    fake_open();
    ck_assert_uint_ge(fill(UINT32_MAX), 14);
    ck_assert_uint_eq(fake.admin->reactors[0].subscriptions_refused, 3);
    fake.ops.close(first);
    fake.ops.close(second);
}

TEST(the_subscriptions_of_a_closed_client_end_in_slices)
{
    uint32_t turns_n = 0;

    ck_assert_uint_eq(fill(10000), 10000);
    fake.ops.close(fake.session);
    fake.session = NULL;
    ck_assert_uint_eq(fake.wakes_n, 1);
    for (; fake.has_subscribers; turns_n++) {
        enum hs_settlement settlement = fake.ops.settle(fake.ops.ctx, 0);
        ck_assert_int_eq(settlement, fake.has_subscribers ? HS_SETTLE_AGAIN : HS_SETTLED);
    }
    ck_assert_uint_eq(turns_n, 5);
    ck_assert_uint_eq(fake.admin->subscriptions_bytes, 0);
}

FIXTURE(.setup = fake_setup, .teardown = fake_teardown);
