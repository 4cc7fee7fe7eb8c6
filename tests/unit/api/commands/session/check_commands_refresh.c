/* Commands wait for the owner if the view is published on demand and outdated. */
/* test: group=waiting load=50 jobs=quick,asan */
#include "commands_fake.h"

#define MYID "$40\r\naaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa\r\n"

TEST(a_current_view_is_used_at_once)
{
    fake.view.refresh_at_ms = hs_clock().mono.ms + 3600000;
    ck_reply("CLUSTER MYID", MYID);
    ck_assert_uint_eq(fake.requests_n, 0);
}

/* The view stays outdated here, as it may on a starved machine. */
TEST(each_command_waits_once_and_is_answered_in_order)
{
    fake.view.refresh_at_ms = 1;
    ck_reply("CLUSTER MYID\nPING\nCLUSTER MYID", MYID "+PONG\r\n" MYID);
    ck_assert_uint_eq(fake.requests_n, 2);
    ck_assert_int_eq(fake.kind, HS_REQ_REFRESH);
}

TEST(a_refresh_is_no_reply)
{
    fake.view.refresh_at_ms = 1;
    fake.err = HS_CMD_ERR_STOPPING;
    ck_reply("CLIENT REPLY SKIP\nECHO skipped\nCLUSTER MYID", MYID);
    ck_reply("MULTI\nCLUSTER MYID\nEXEC", "+OK\r\n+QUEUED\r\n*1\r\n" MYID);
}

FIXTURE(.setup = fake_setup, .teardown = fake_teardown);
