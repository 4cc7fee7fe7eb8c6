/* INFO: what dashboards show of a server. */
/* test: group=waiting load=50 jobs=quick,asan */
#include "commands_fake.h"

#include <sys/resource.h>

static double field(const char *section, const char *name)
{
    char line[64];
    snprintf(line, sizeof(line), "info %s", section);
    const char *info = fake_run(line);
    snprintf(line, sizeof(line), "\n%s:", name);
    const char *at = strstr(info, line);
    ck_assert_msg(at != NULL, "%s is not in %s", name, info);
    return strtod(at + strlen(line), NULL);
}

TEST(rates_are_those_since_an_info_some_time_ago)
{
    for (int i = 0; i < 98; i++)
        fake_run("ping");
    fake.admin->samples[1].at_ms -= 10000;
    ck_assert_double_eq(field("stats", "instantaneous_ops_per_sec"), 10); /* 99 in 10 s */
    fake.admin->samples[0].at_ms += 9000;
    for (int i = 0; i < 100; i++) /* INFO again within a second begins no new time */
        ck_assert_double_ge(field("stats", "instantaneous_ops_per_sec"), 90);
    ck_assert_double_gt(field("stats", "instantaneous_input_kbps"), 0.5);
    fake_run("config resetstat");
    ck_assert_double_le(field("stats", "instantaneous_ops_per_sec"), 1); /* this INFO */
}

TEST(memory_is_told_to_people_too)
{
    double bytes = field("memory", "used_memory"), total = field("memory", "total_system_memory");
    ck_assert_double_gt(total, bytes);
    ck_assert_ptr_nonnull(strstr(fake.out.p, "\r\nmaxmemory:0\r\nmaxmemory_human:0B\r\n"));
    ck_assert_double_eq_tol(field("memory", "used_memory_human"),
                            field("memory", "used_memory") / (1024 * 1024), 0.5);
}

TEST(memory_is_current_while_no_descriptor_is_free)
{
    enum { BYTES = 16 << 20 };
    struct rlimit limit;
    double before = field("memory", "used_memory");
    char *block = hs_alloc(BYTES);

    for (size_t off = 0; off < BYTES; off += 1024)
        ((volatile char *)block)[off] = 1;
    getrlimit(RLIMIT_NOFILE, &limit);
    setrlimit(RLIMIT_NOFILE, &(struct rlimit){.rlim_cur = 0, .rlim_max = limit.rlim_max});
    double after = field("memory", "used_memory");
    setrlimit(RLIMIT_NOFILE, &limit);
    hs_free(block);
    ck_assert_double_gt(after, before + BYTES / 2.0);
}

TEST(latencystats_tells_how_long_most_calls_took)
{
    struct cmdstat *ping =
        &fake.admin->reactors[0]
             .stats[commands_command_ix(commands_find(&(struct hs_arg){.p = "ping", .n = 4}))];
    ping->times[0] = 500;
    ping->times[3] = 490;
    ping->times[10] = 10;
    ck_assert_ptr_nonnull(strstr(fake_run("info latencystats"),
                                 "\r\nlatency_percentiles_usec_ping:p50=1.031,p99=8.255,"
                                 "p99.9=1056.767\r\n"));
    ck_assert_ptr_null(strstr(fake_run("info"), "latency_percentiles"));
}

FIXTURE(.setup = fake_setup, .teardown = fake_teardown);
