/* Configuration from files and arguments, as people have them. */
/* test: group=compute jobs=quick,asan */
#include "conf_files.h"
#include "hs_test.h"

#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

static const char redis_conf[] = "# Redis configuration file example.\n"
                                 "\n"
                                 "bind 127.0.0.1 -::1\n"
                                 "protected-mode no\n"
                                 "port 7005\r\n"
                                 "\ttcp-backlog 128\n"
                                 "requirepass \"two words\\x21\"\n"
                                 "save 3600 1 300 100\n"
                                 "save \"\"\n"
                                 "appendonly yes\n"
                                 "maxmemory 2gb\n"
                                 "client-output-buffer-limit replica 256mb 64mb 60\n"
                                 "cluster-enabled yes\n"
                                 "CLUSTER-CONFIG-FILE nodes-7005.conf\n"
                                 "cluster-slave-validity-factor 0\n"
                                 "cluster-link-sendbuf-limit 64mb\n"
                                 "logfile ''\n";

TEST(a_redis_conf_starts_us_unchanged)
{
    ck_assert_msg(LOAD((char *)file("main.conf", redis_conf)) == 0, "%s", result.why);
    ck_assert_uint_eq(conf.port, 7005);
    ck_assert_uint_eq(conf.bind_n, 2);
    ck_assert_str_eq(conf.bind[1], "-::1");
    ck_assert(!conf.protected_mode);
    ck_assert_uint_eq(conf.tcp_backlog, 128);
    ck_assert_str_eq(conf.requirepass, "two words!");
    ck_assert_str_eq(conf.cluster_config_file, "nodes-7005.conf");
    ck_assert_uint_eq(conf.replica_validity_factor, 0);
    ck_assert_uint_eq(conf.link_sendbuf_limit, 64 << 20);
    ck_assert_str_eq(result.ignored, "save appendonly maxmemory");
    ck_assert_int_eq(result.mode, HS_CONF_RUN);
    ck_assert_int_eq(result.file[0], '/');
}

TEST(the_command_line_wins_in_both_forms)
{
    char *main_conf = (char *)file("main.conf", redis_conf);
    ck_assert_int_eq(LOAD(main_conf, "--port", "7009", "--bind", "10.0.0.1", "::1",
                          "--loglevel=debug", "--requirepass", ""),
                     0);
    ck_assert_uint_eq(conf.port, 7009);
    ck_assert_uint_eq(conf.bind_n, 2);
    ck_assert_str_eq(conf.bind[0], "10.0.0.1");
    ck_assert_int_eq(conf.loglevel, HS_LOG_DEBUG);
    ck_assert_str_eq(conf.requirepass, "");
}

TEST(without_arguments_the_defaults_hold)
{
    char *argv[] = {"hearsayd"};
    char why[256];
    ck_assert_int_eq(load(1, argv), 0);
    ck_assert_uint_eq(conf.port, 6379);
    ck_assert_uint_eq(conf.node_timeout_ms, 15000);
    ck_assert_uint_eq(conf.nodes_max, 10000);
    ck_assert_str_eq(result.file, "");
    ck_assert_msg(chdir(dir) == 0 && hs_conf_check(&conf, &result, why, sizeof(why)) == 0, "%s",
                  why);
}

TEST(an_included_file_counts_from_where_it_stands)
{
    char text[PATH_MAX + 100];
    file("other.conf", "port 7001\ntimeout 5\n");
    snprintf(text, sizeof(text), "port 7000\ninclude %s/other.conf\ntimeout 6\n", dir);
    ck_assert_msg(LOAD((char *)file("main.conf", text)) == 0, "%s", result.why);
    ck_assert_uint_eq(conf.port, 7001);
    ck_assert_uint_eq(conf.timeout_s, 6);
    snprintf(text, sizeof(text), "include %s/*er.conf\ninclude %s/none*.conf\n", dir, dir);
    ck_assert_msg(LOAD((char *)file("main.conf", text)) == 0, "%s", result.why);
    ck_assert_uint_eq(conf.port, 7001);
}

TEST(files_that_include_each_other_are_refused)
{
    char text[PATH_MAX + 100];
    snprintf(text, sizeof(text), "\ninclude %s/main.conf\n", dir);
    ck_assert_int_eq(LOAD((char *)file("main.conf", text)), -1);
    assert_why("main.conf:2: include");
    assert_why("files deep");
}

static const struct {
    const char *text, *words;
} broken[] = {
    {"port 7000\nclustr-node-timeout 5000\n",
     "main.conf:2: unknown directive 'clustr-node-timeout' in 'clustr-node-timeout 5000'; the "
     "nearest known name is 'cluster-node-timeout'"},
    {"port\n", "main.conf:1: 'port ': port takes one value"},
    {"port 1 2\n", "'port 1 2': port takes one value"},
    {"bind\n", "bind takes at least one value"},
    {"port x\n",
     "'port x': argument couldn't be parsed into an integer (0-65535 port; default 6379)"},
    {"cluster-node-timeout 15x\n", "integer (1-2147483647 ms; default 15000); a duration may"},
    {"cluster-node-timeout 15 000\n", "takes one value"},
    {"monitor redis://guard:secret@a:1\n", "'monitor redis://***@a:1': address 1: put the URL's"},
    {"monitr redis://guard:secret@a:1\n", "in 'monitr redis://***@a:1'"},
    {"requirepass \"open\n", "main.conf:1: unbalanced quotes"},
    {"guard-auth-pass my secret\n", "'guard-auth-pass ...': guard-auth-pass takes one value"},
    {"metrics-password my secret\n", "'metrics-password ...': metrics-password takes one"},
    {"requirepass my secret\n", "'requirepass ...': requirepass takes one value"},
    {"\ninclude /nonexistent/x.conf\n", "main.conf:2: cannot open '/nonexistent/x.conf'"},
    {"prot \033[31m\n", "in 'prot ?[31m'"},
};

TEST(an_error_names_file_line_text_and_the_nearest_name, .loops = ROWS(broken))
{
    ck_assert_int_eq(LOAD((char *)file("main.conf", broken[_i].text)), -1);
    assert_why(broken[_i].words);
}

TEST(an_address_that_could_be_meant_otherwise_gets_a_warning)
{
    ck_assert_int_eq(LOAD("--join", "a:1,b", "c", "--cluster-node-timeout", "15", "s"), 0);
    ck_assert_uint_eq(result.warnings_n, 0);
    ck_assert_int_eq(LOAD("--join", "a", "7000", "--monitor", "b:1", "::1:7000"), 0);
    ck_assert_uint_eq(result.warnings_n, 2);
    ck_assert_ptr_nonnull(strstr(result.warnings[0], "'join' reads an address as a:7000"));
    ck_assert_ptr_nonnull(strstr(result.warnings[1], "as [::1:7000]:6379"));
}

TEST(who_relies_on_what_is_ignored_is_warned_once_with_its_place)
{
    char *main_conf = (char *)file("main.conf", "save 900 1\nRename-Command CONFIG \"\"\n"
                                                "role reader +@read\n"
                                                "cluster-manual-failover-timeout 20\n");
    ck_assert_msg(LOAD(main_conf, "--unixsocketgroup", "redis", "--acl-pubsub-default",
                       "allchannels", "--tls-auth-clients-user", "CN") == 0,
                  "%s", result.why);
    ck_assert_str_eq(result.ignored, "save");
    ck_assert_uint_eq(result.warnings_n, 6);
    assert_warning(0,
                   "main.conf:2: 'rename-command' has no effect here: commands keep their names");
    assert_warning(1, "main.conf:3: 'role' has no effect here: a role grants nothing");
    assert_warning(2, "main.conf:4: 'cluster-manual-failover-timeout' has no effect here");
    assert_warning(3, "command line: 'unixsocketgroup' has no effect here");
    assert_warning(4, "command line: 'acl-pubsub-default'");
    assert_warning(5, "command line: 'tls-auth-clients-user'");
}

TEST(a_password_that_does_not_fit_is_not_shown)
{
    char text[700] = "requirepass ";
    memset(text + 12, 's', 600);
    text[612] = '\n';
    ck_assert_int_eq(LOAD((char *)file("main.conf", text)), -1);
    assert_why("'requirepass ...': argument must be less than 513 characters");
}

TEST(a_file_with_a_nul_byte_is_no_text_file)
{
    FILE *f = fopen(file("main.conf", ""), "w");
    fwrite("port 1\nport 2\0 3\n", 1, 17, f);
    fclose(f);
    ck_assert_int_eq(LOAD((char *)path), -1);
    assert_why("main.conf:2: a NUL byte");
}

TEST(a_dash_reads_standard_input)
{
    ck_assert_ptr_nonnull(freopen(file("main.conf", "port 7003"), "r", stdin));
    ck_assert_int_eq(LOAD("-", "--timeout", "9"), 0);
    ck_assert_uint_eq(conf.port, 7003);
    ck_assert_uint_eq(conf.timeout_s, 9);
    ck_assert_str_eq(result.file, "");
}

TEST(an_endless_line_is_refused_and_a_long_ignored_one_is_not)
{
    static char text[20000];
    memset(text, 'a', 16000);
    memcpy(text, "save ", 5);
    ck_assert_msg(LOAD((char *)file("main.conf", text)) == 0, "%s", result.why);
    memset(text, 'a', sizeof(text) - 1);
    ck_assert_int_eq(LOAD((char *)file("main.conf", text)), -1);
    assert_why("a line of more than");
}

TEST(the_command_line_has_errors_of_its_own)
{
    ck_assert_int_eq(LOAD("--prot", "7000"), -1);
    assert_why("command line: unknown directive 'prot' in 'prot 7000'");
    ck_assert_int_eq(LOAD("/nonexistent.conf"), -1);
    assert_why("/nonexistent.conf: cannot open it: No such file or directory");
    ck_assert_int_eq(LOAD("7000"), -1);
    assert_why("a first argument without -- is read as a configuration file");
    ck_assert_int_eq(LOAD("--hlep"), -1);
    assert_why("the nearest known name is 'help'");
    ck_assert_int_eq(LOAD("-x"), -1);
    assert_why("'-x' is not an option");
    ck_assert_int_eq(LOAD("--explain"), -1);
    assert_why("--explain needs --nodes N");
    ck_assert_int_eq(LOAD("--explain", "--nodes", "1"), -1);
    assert_why("--nodes takes a number from 2");
    ck_assert_int_eq(LOAD("--nodes"), -1);
    ck_assert_int_eq(LOAD("--nodes", "1000"), -1); /* would start a server */
    assert_why("--nodes goes with --explain");
    ck_assert_int_eq(LOAD("--explain", "--nodes", "9", "--services=257"), -1);
    assert_why("--services takes a number from 0 to 256");
    ck_assert_int_eq(LOAD("--churn", "5"), -1);
    assert_why("go with --explain");
    ck_assert_int_eq(LOAD("--"), -1);
}

TEST(modes_are_told_apart)
{
    ck_assert_int_eq(LOAD("--help"), 0);
    ck_assert_int_eq(result.mode, HS_CONF_HELP);
    ck_assert_int_eq(LOAD("-v"), 0);
    ck_assert_int_eq(result.mode, HS_CONF_VERSION);
    ck_assert_int_eq(LOAD("--port", "1", "--check-config"), 0);
    ck_assert_int_eq(result.mode, HS_CONF_CHECK);
    ck_assert_int_eq(LOAD("--explain", "--nodes=1000"), 0);
    ck_assert_int_eq(result.mode, HS_CONF_EXPLAIN);
    ck_assert_uint_eq(result.explain_nodes, 1000);
}

TEST(an_announced_address_that_is_none_is_warned_of)
{
    char *main_conf = (char *)file("main.conf", "cluster-announce-ip bla\n");
    ck_assert_int_eq(LOAD(main_conf, "--cluster-announce-ip", "10.0.0.1"), 0);
    ck_assert_uint_eq(result.warnings_n, 1);
    assert_warning(0,
                   "main.conf:1: 'cluster-announce-ip bla' is not an IP address: hearsayd peers");
    ck_assert_int_eq(LOAD("--cluster-announce-ip", "::1"), 0);
    ck_assert_int_eq(LOAD("--cluster-announce-ip", ""), 0);
    ck_assert_uint_eq(result.warnings_n, 0);
}

TEST(a_cluster_has_one_database_here_whatever_a_file_says)
{
    ck_assert_int_eq(LOAD((char *)file("main.conf", "cluster-databases 16\n")), 0);
    ck_assert_uint_eq(conf.cluster_databases, 1);
    ck_assert_uint_eq(result.warnings_n, 1);
    assert_warning(0, "cluster-databases is 1 here");
    ck_assert_int_eq(LOAD("--cluster-databases", "1"), 0);
    ck_assert_uint_eq(result.warnings_n, 0);
}

TEST(a_guard_only_watches)
{
    ck_assert_int_eq(LOAD("--guard", "no"), 0);
    ck_assert(!hs_conf_watches_only(&conf));
    ck_assert_int_eq(LOAD("--guard", "observe"), 0);
    ck_assert(hs_conf_watches_only(&conf));
    ck_assert_int_eq(LOAD("--cluster-watch-only", "yes"), 0);
    ck_assert(hs_conf_watches_only(&conf));
}

FIXTURE(.setup = conf_files_setup, .teardown = conf_files_teardown);
