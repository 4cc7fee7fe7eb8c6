/* The command line of hearsay-bench: what is taken, and what is refused. */
/* test: group=waiting load=50 jobs=quick,asan */
#include "bench.h"

#include <stdlib.h>

#include "hs_test.h"

enum { ARGS_MAX = 10 };

/* The exit status, or -1 if it is to be run. */
static int parse(const char *const *args, struct options *o)
{
    static char words[ARGS_MAX][64];
    char *argv[ARGS_MAX] = {words[0]};
    int argc = 1, status = -1;

    unsetenv("REDISCLI_AUTH");
    for (; args[argc - 1] != NULL; argc++) {
        ck_assert_int_lt(argc, ARGS_MAX);
        snprintf(words[argc], sizeof(words[argc]), "%s", args[argc - 1]);
        argv[argc] = words[argc];
    }
    return options_parse(o, argc, argv, &status) ? -1 : status;
}

TEST(values_have_bounds)
{
    static const struct {
        const char *args[ARGS_MAX];
        int status;
    } CASES[] = {
        {{"--target", "127.0.0.1:7000", NULL}, -1},
        {{"--target", "localhost:7000", NULL}, -1},
        {{"--target", "node.example:7000", NULL}, -1},
        {{"--target", "node.example", NULL}, 2},
        {{"--target", ":7000", NULL}, 2},
        {{"--target", "[]:7000", NULL}, 2},
        {{"--target", "localhost:65536", NULL}, 2},
        {{"--target", "localhost:7000", "flood", NULL}, 2},
        {{"--target", "localhost:7000", "--suspect", "10", NULL}, 2},
        {{"--target", "localhost:7000", "--mode", "flood", "--suspect", "50%", NULL}, -1},
        {{"--target", "localhost:7000", "--mode", "flood", "--suspect", "51", NULL}, 2},
        {{"--target", "localhost:7000", "--user", "bench", NULL}, 2},
        {{"--target", "localhost:7000", "--user", "bench", "-a", "secret", NULL}, -1},
        {{"--target", "localhost:7000", "-a", NULL}, 2},
        {{"--target", "localhost:7000", "--peer-type", "hearsayd", NULL}, -1},
        {{"--target", "localhost:7000", "--peer-type", "serf", NULL}, 2},
        {{"--target", "localhost:7000", "--peer-type", "hearsayd", "--mode", "storm", NULL}, 2},
        {{"--target", "localhost:7000", "--cacert", "ca.crt", NULL}, 2},
        {{"--target", "localhost:7000", "--cacert", "ca.crt", "--tls", NULL}, -1},
        {{"--target", "localhost:7000", "--duration", "nans", NULL}, 2},
        {{"--target", "127.0.0.1:7000", "--peers", "2", NULL}, -1},
        {{"--target", "127.0.0.1:7000", "--peers", "1", NULL}, 2},
        {{"--target", "127.0.0.1:7000", "--peers", NULL}, 2},
        {{"--target", "127.0.0.1:7000", "--mode", "join", NULL}, -1},
        {{"--target", "127.0.0.1:7000", "--mode", "leave", NULL}, 2},
        {{"--target", "127.0.0.1:7000", "--duration", "500ms", NULL}, -1},
        {{"--target", "127.0.0.1:7000", "--duration", "1x", NULL}, 2},
        {{"--target", "127.0.0.1", "7000", "--node-timeout", "15s", NULL}, -1},
        {{"--target", "127.0.0.1:7000", "--node-timeout", "0", NULL}, 2},
        {{"--target", "127.0.0.1:7000", "--duration", "25h", NULL}, 2},
        {{"--target", "127.0.0.1:7000", "--pass-file", "/nonexistent", NULL}, 2},
        {{"--target", "a:1,b:2", NULL}, 2},
        {{"--compare", "a", NULL}, 2},
        {{"--compare", "a", "b", NULL}, -1},
        {{"--bla", "3", NULL}, 2},
        {{NULL}, 2},
        {{"-h", NULL}, 0},
    };

    for (size_t i = 0; i < sizeof(CASES) / sizeof(CASES[0]); i++) {
        struct options o;
        ck_assert_int_eq(parse(CASES[i].args, &o), CASES[i].status);
    }
}

TEST(a_mode_says_what_the_command_line_does_not)
{
    struct options o;

    ck_assert_int_eq(
        parse((const char *[]){"--target", "127.0.0.9:7001", "--mode", "flood", NULL}, &o), -1);
    ck_assert_str_eq(o.host, "127.0.0.9");
    ck_assert_uint_eq(o.port, 7001);
    ck_assert_uint_eq(o.links, 64);
    ck_assert_uint_eq(o.window, 4);
}

TEST(an_ipv6_address_loses_its_brackets)
{
    struct options o;

    ck_assert_int_eq(parse((const char *[]){"--target", "[fd00::2]:7001", NULL}, &o), -1);
    ck_assert_str_eq(o.host, "fd00::2");
    ck_assert_uint_eq(o.port, 7001);
}

TEST(a_url_gives_what_no_option_gives)
{
    struct options o;

    ck_assert_int_eq(parse((const char *[]){"--user", "me", "--target", "rediss://u:p@db:1",
                                            "--node-timeout", "2000", NULL},
                           &o),
                     -1);
    ck_assert_str_eq(o.user, "me");
    ck_assert_str_eq(o.password, "p");
    ck_assert(o.use_tls);
    ck_assert_uint_eq(o.node_timeout_ms, 2000);
}

TEST(a_ramp_of_changes_has_ten_queries_within_its_deadline)
{
    static const struct {
        const char *within;
        double queries;
    } CASES[] = {{"1ms", 10000}, {"30ms", 334}, {"100ms", 100}, {"1min", 100}};

    for (size_t i = 0; i < sizeof(CASES) / sizeof(CASES[0]); i++) {
        const char *args[] = {"--target", "db:1",     "--mode",        "fleet", "--ramp",
                              "churn",    "--within", CASES[i].within, NULL};
        struct options o;

        ck_assert_int_eq(parse(args, &o), -1);
        ck_assert_double_eq(o.queries, CASES[i].queries);
        ck_assert(mode_times_changes(&o));
    }
}

TEST(the_linger_has_the_unit_and_the_limit_of_the_directive)
{
    static const struct {
        const char *text;
        int ms; /* -1: refused */
    } CASES[] = {{"0", 0}, {"5", 5},   {"5ms", 5},   {"100", 100}, {"0.1s", 100}, {"101", -1},
                 {"", -1}, {"-1", -1}, {"soon", -1}, {"2.5", -1},  {"1s", -1}};
    struct options o;

    for (size_t i = 0; i < sizeof(CASES) / sizeof(CASES[0]); i++) {
        int status = parse(
            (const char *[]){"--target", "db:1", "--broadcast-linger", CASES[i].text, NULL}, &o);
        ck_assert_int_eq(status == -1 ? (int)o.linger_ms : -1, CASES[i].ms);
    }
    ck_assert_int_eq(parse((const char *[]){"--target", "db:1", NULL}, &o), -1);
    ck_assert_uint_eq(o.linger_ms, 0);
}

TEST(every_emulated_member_can_publish)
{
    static const struct {
        const char *mode, *publishers;
        int status;
    } CASES[] = {{"fleet", "5000", -1},
                 {"fleet", "5001", 2},
                 {"broadcast", "1000", -1},
                 {"broadcast", "1001", 2}};

    for (size_t i = 0; i < sizeof(CASES) / sizeof(CASES[0]); i++) {
        const char *args[] = {"--target", "db:1", "--mode",       CASES[i].mode,
                              "--nodes",  "5000", "--publishers", CASES[i].publishers,
                              NULL};
        struct options o;

        ck_assert_int_eq(parse(args, &o), CASES[i].status);
    }
}
