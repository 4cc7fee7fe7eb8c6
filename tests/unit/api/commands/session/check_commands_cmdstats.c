/* INFO commandstats, and what counts as refused, failed and run. */
/* test: group=waiting load=50 jobs=quick,asan */
#include "commands_fake.h"

static void ck_stat(const char *cmd, unsigned calls, unsigned rejected, unsigned failed)
{
    char head[128];
    char tail[128];
    snprintf(head, sizeof(head), "\r\ncmdstat_%s:calls=%u,usec=", cmd, calls);
    snprintf(tail, sizeof(tail), ",rejected_calls=%u,failed_calls=%u\r\n", rejected, failed);
    const char *at = strstr(fake_run("info commandstats"), head);
    ck_assert_msg(at != NULL, "%s is not in %s", head, fake.out.p);
    at = strstr(at, ",rejected_calls=");
    ck_assert_msg(at != NULL && strncmp(at, tail, strlen(tail)) == 0, "%s: %.60s", tail, at);
}

TEST(commands_that_run_are_counted_with_their_time)
{
    ck_assert_ptr_null(strstr(fake_run("info commandstats"), "cmdstat_"));
    fake_run("ping");
    fake_run("ping");
    fake_run("cluster myid");
    ck_stat("ping", 2, 0, 0);
    ck_stat("cluster|myid", 1, 0, 0);
    ck_assert_ptr_null(strstr(fake_run("info commandstats"), "cmdstat_cluster:"));
    ck_assert_ptr_null(strstr(fake_run("info"), "# Commandstats"));
    ck_assert_ptr_nonnull(strstr(fake_run("info all"), "# Commandstats"));
}

TEST(what_is_refused_before_it_runs_is_rejected)
{
    fake_run("echo");
    fake_run("cluster myid x");
    fake_run("cluster");
    fake_run("get k");       /* its slot is nobody's */
    fake_run("set {m95} 1"); /* moved */
    ck_stat("echo", 0, 1, 0);
    ck_stat("cluster|myid", 0, 1, 0);
    ck_stat("cluster", 0, 1, 0);
    ck_stat("get", 0, 1, 0);
    ck_stat("set", 0, 1, 0);
    fake_run("nosuch");
    fake_run("cluster nosuch");
    ck_stat("cluster", 0, 1, 0);
}

TEST(what_runs_into_an_error_has_failed)
{
    fake_run("select 1");
    ck_stat("select", 1, 0, 1);
    fake.err = HS_CMD_ERR_EPOCH_SET; /* the owner's answer counts too */
    fake_run("cluster set-config-epoch 5");
    fake.err = HS_CMD_OK;
    fake_run("cluster saveconfig");
    ck_stat("cluster|set-config-epoch", 1, 0, 1);
    ck_stat("cluster|saveconfig", 1, 0, 0);
    memset(fake.topo->owner, 0, sizeof(fake.topo->owner));
    fake_run("get k");
    ck_stat("get", 1, 0, 1);
}

TEST(a_queued_command_counts_when_exec_runs_it)
{
    fake_run("multi");
    fake_run("echo a");
    fake_run("echo");
    fake_run("discard");
    ck_stat("echo", 0, 1, 0);
    fake_run("multi");
    fake_run("echo a");
    fake_run("exec");
    ck_stat("echo", 1, 1, 0);
    ck_stat("exec", 1, 0, 0);
}

TEST(resetstat_forgets_them)
{
    fake_run("ping");
    fake_run("config resetstat");
    ck_assert_ptr_null(strstr(fake_run("info commandstats"), "cmdstat_ping"));
    ck_reply("latency histogram ping", "*0\r\n");
}

#define CALLS(name_n, name, calls) \
    "$" name_n "\r\n" name "\r\n*4\r\n$5\r\ncalls\r\n:" calls "\r\n$14\r\nhistogram_usec\r\n"

TEST(times_are_shown_as_a_histogram)
{
    static const uint64_t ping_ns[] = {1, 1031, 1032, 66047, 66048, 3600ull * 1000000000};
    static const char calls_of_both[] = "*4\r\n" CALLS(
        "4", "ping", "6") "*10\r\n:1\r\n:2\r\n:2\r\n:3\r\n:66\r\n:4\r\n:132\r\n:5\r\n"
                          ":1082130\r\n:6\r\n" CALLS("12", "cluster|myid",
                                                     "1") "*2\r\n:8\r\n:1\r\n";
    const struct hs_arg names[] = {{"ping", 4}, {"cluster", 7}, {"myid", 4}};
    struct call c = {
        .s = fake.session, .top = commands_find(&names[0]), .cmd = commands_find(&names[0])};
    for (size_t i = 0; i < sizeof(ping_ns) / sizeof(ping_ns[0]); i++)
        commands_cmdstats_ran(&c, ping_ns[i], false);
    c.top = commands_find(&names[1]);
    c.cmd = commands_find_sub(c.top, &names[2]);
    commands_cmdstats_ran(&c, 5000, false);
    ck_reply("latency histogram ping nosuch cluster", calls_of_both);
    ck_assert_int_eq(strncmp(fake_run("latency histogram"), "*6\r\n", 4), 0); /* and itself */
    ck_assert_int_eq(strncmp(fake_run("latency histogram cluster|myid"), "*2\r\n", 4), 0);
    ck_reply("latency histogram cluster|nodes echo", "*0\r\n");
}

FIXTURE(.setup = fake_setup, .teardown = fake_teardown);
