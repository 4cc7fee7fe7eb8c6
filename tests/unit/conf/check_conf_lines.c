/* Configuration files as people and their editors leave them, and as servers newer than
 * us want them. */
/* test: group=compute jobs=quick,asan */
#include "conf_files.h"
#include "hs_test.h"

#include <stdio.h>
#include <string.h>

/* n bytes, NUL included. */
static char *bytes(const char *text, size_t n)
{
    FILE *f = fopen(file("main.conf", ""), "w");
    fwrite(text, 1, n, f);
    fclose(f);
    return path;
}

static const struct {
    const char *text;
    uint16_t port;
    const char *password;
} saved[] = {
    {"port 24110\nrequirepass secret\n", 24110, "secret"},
    {"port 24110\r\nrequirepass secret\r\n", 24110, "secret"},
    {"port 24110\rrequirepass secret\r", 24110, "secret"},
    {"port 24110\rrequirepass secret", 24110, "secret"},
    {"\xef\xbb\xbfport 24110\nrequirepass secret", 24110, "secret"},
    {"port\xc2\xa0"
     "24110\n\xc2\xa0requirepass secret\xc2\xa0\n",
     24110, "secret"},
    {"port 24110 # mine\nrequirepass secret # don't tell\n", 24110, "secret"},
    {"port 24110\t#mine\nrequirepass '#1 # 2'\n", 24110, "#1 # 2"},
    {"port 24110#\n", 0, "'port 24110#': argument couldn't be parsed"},
    {"port 24110\nrequirepass #secret\n", 24110, "#secret"},
    {"bind * -::* # all interfaces\nport 24110\nsave 60 1 # off\n", 24110, ""},
};

TEST(how_a_file_was_saved_does_not_change_what_it_says, .loops = ROWS(saved))
{
    int rc = LOAD((char *)file("main.conf", saved[_i].text));
    if (saved[_i].port == 0) {
        ck_assert_int_eq(rc, -1);
        assert_why(saved[_i].password);
        return;
    }
    ck_assert_msg(rc == 0, "%s", result.why);
    ck_assert_uint_eq(conf.port, saved[_i].port);
    ck_assert_str_eq(conf.requirepass, saved[_i].password);
    ck_assert_uint_eq(result.warnings_n, 0);
}

TEST(text_in_utf_16_loads)
{
    static const char little[] = "\xff\xfep\0o\0r\0t\0 \0001\0\n";
    static const char big[] = "\xfe\xff\0p\0o\0r\0t\0 \0001\0\n";
    static const char bare[] = "p\0o\0r\0t\0 \0001\0\n";
    ck_assert_int_eq(LOAD(bytes(little, sizeof(little))), 0);
    ck_assert_uint_eq(conf.port, 1);
    ck_assert_int_eq(LOAD(bytes(big, sizeof(big) - 1)), 0);
    ck_assert_uint_eq(conf.port, 1);
    ck_assert_int_eq(LOAD(bytes(bare, sizeof(bare))), 0);
    ck_assert_uint_eq(conf.port, 1);
}

TEST(a_directive_of_a_newer_server_is_warned_of_and_no_more)
{
    ck_assert_msg(LOAD((char *)file("main.conf", "port 24110\nhll-write-format dense\n"
                                                 "cluster-telepathy-interval 10\n"
                                                 "telemetry yes\n"),
                       "--search-min-stem-len", "4") == 0,
                  "%s", result.why);
    ck_assert_uint_eq(conf.port, 24110);
    ck_assert_uint_eq(result.warnings_n, 4);
    assert_warning(0, "main.conf:2: 'hll-write-format' is unknown and has no effect");
    assert_warning(1, "main.conf:3: 'cluster-telepathy-interval' is unknown");
    assert_warning(2, "main.conf:4: 'telemetry' is unknown");
    assert_warning(3, "command line: 'search-min-stem-len' is unknown");
}

/* What begins a line of a file that is no configuration, or was meant otherwise. */
static const char *const mistyped[][2] = {
    {"clustr-node-timeout", "cluster-node-timeout"},
    {"cluster-nod-timeuot", "cluster-node-timeout"},
    {"cluster_node_timeout", "cluster-node-timeout"},
    {"node-timeout", "cluster-node-timeout"},
    {"announce-ip", "cluster-announce-ip"},
    {"prot", "port"},
    {"dbfilenmae", "dbfilename"},
    {"maxmemroy", "maxmemory"},
    {"maxclient", "maxclients"},
    {"port:", "port"},
    {"port=24110", "port"},
    {"-port", "port"},
};

TEST(a_name_that_was_meant_otherwise_is_refused_with_the_nearest, .loops = ROWS(mistyped))
{
    char text[100];
    snprintf(text, sizeof(text), "\n%s 5\n", mistyped[_i][0]);
    ck_assert_int_eq(LOAD((char *)file("main.conf", text)), -1);
    assert_why("main.conf:2: unknown directive");
    snprintf(text, sizeof(text), "the nearest known name is '%s'", mistyped[_i][1]);
    assert_why(text);
}

/* One word alone is a newer server's only if the line looks like a directive. */
static const char *const foreign[] = {
    "server {",
    "worker_connections;",
    "listen 80;",
    "global",
    "port = 24110",
    "Dear reader, this is no configuration",
    "vars currentEpoch 1 lastVoteEpoch 0",
};

TEST(a_file_that_is_no_configuration_is_refused_at_its_first_line, .loops = ROWS(foreign))
{
    char text[100];
    snprintf(text, sizeof(text), "%s\n", foreign[_i]);
    ck_assert_int_eq(LOAD((char *)file("main.conf", text)), -1);
    assert_why("main.conf:1: ");
    ck_assert_int_eq(LOAD("--telemetry", "yes"), -1);
    assert_why("unknown directive 'telemetry' in 'telemetry yes'; hearsayd --help lists all");
}

TEST(a_line_that_may_be_a_password_is_not_quoted)
{
    static const char *const lines[] = {
        "9s3cret",   "requirepass=s3cret",   "guard-auth-pass:s3cret", "my s3cret pass phrase",
        "s3cret\"x", "requirepass=\"s3cret", "REDIS_PASSWORD=s3cret",  "export KEY=s3cret x",
    };
    for (size_t i = 0; i < sizeof(lines) / sizeof(lines[0]); i++) {
        ck_assert_int_eq(LOAD((char *)file("main.conf", lines[i])), -1);
        ck_assert_msg(strstr(result.why, "s3cret") == NULL, "%s", result.why);
    }
    ck_assert_int_eq(LOAD("--requirepass:s3cret"), -1);
    ck_assert_ptr_null(strstr(result.why, "s3cret"));
    ck_assert_int_eq(LOAD((char *)file("main.conf", "my-s3cret-phrase\n")), 0);
    assert_warning(0, "main.conf:1: this line is a single unknown word");
}

TEST(of_a_mistyped_password_nothing_is_shown)
{
    ck_assert_int_eq(LOAD((char *)file("main.conf", "requirepas secret\n")), -1);
    assert_why("unknown directive 'requirepas' in 'requirepas ...'");
    ck_assert_int_eq(LOAD("--requirepass secret more"), -1);
    assert_why("'requirepass ...': requirepass takes one value");
    ck_assert_int_eq(LOAD((char *)file("main.conf", "requirepass \"secret\n")), -1);
    assert_why("unbalanced quotes, or more than 256 words, after 'requirepass'");
    ck_assert_int_eq(LOAD("--guard-auth-pas secret"), -1);
    ck_assert_ptr_null(strstr(result.why, "secret"));
}

TEST(the_line_that_counts_no_more_is_named)
{
    char *main_conf = (char *)file("main.conf", "port 24110\nbind 127.0.0.1\nbind ::1\n"
                                                "timeout 5\ntimeout 5\n"
                                                "client-output-buffer-limit normal 1 1 1\n"
                                                "client-output-buffer-limit pubsub 1 1 1\n");
    ck_assert_int_eq(LOAD(main_conf, "--port", "24111"), 0);
    ck_assert_str_eq(conf.bind[0], "::1");
    ck_assert_uint_eq(conf.bind_n, 1);
    ck_assert_uint_eq(result.warnings_n, 1);
    assert_warning(0, "main.conf:2: this 'bind' has no effect: line 3 sets it again, and the last "
                      "line wins. List all values on one line");
}

TEST(an_option_and_its_value_may_be_one_word)
{
    ck_assert_msg(LOAD("--port 24110", "--dir /tmp", "--appendonly no", "--requirepass 'a b'",
                       "--bind 127.0.0.1", "::1") == 0,
                  "%s", result.why);
    ck_assert_uint_eq(conf.port, 24110);
    ck_assert_str_eq(conf.dir, "/tmp");
    ck_assert_str_eq(conf.requirepass, "a b");
    ck_assert_uint_eq(conf.bind_n, 2);
    ck_assert_str_eq(result.ignored, "appendonly");
    ck_assert_int_eq(LOAD("--requirepass 'a"), -1);
    assert_why("unbalanced quotes behind --requirepass");
}

TEST(a_file_behind_an_option_is_never_left_out)
{
    char *main_conf = (char *)file("main.conf", "requirepass secret\n");
    ck_assert_int_eq(LOAD("--appendonly", "yes", "/no/such/file"), -1);
    assert_why("'/no/such/file' follows --appendonly; a configuration file comes before");
    ck_assert_int_eq(LOAD("--save", "", main_conf), -1);
    assert_why("a configuration file comes before");
    ck_assert_int_eq(LOAD("--appendonly", "yes", "redis"), -1);
    assert_why("appendonly takes one value; a configuration file comes before");
    ck_assert_int_eq(LOAD("--protected-mode", "no", "redis"), -1);
    assert_why("protected-mode takes one value; a configuration file comes before");
    ck_assert_int_eq(LOAD("--bus-allow", "10.0.0.0/8", "fd00::/8"), 0);
    ck_assert_int_eq(LOAD("--save", "900", "1", "--loadmodule", "/a.so", "/b"), 0);
}

FIXTURE(.setup = conf_files_setup, .teardown = conf_files_teardown);
