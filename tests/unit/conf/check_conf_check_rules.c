/* Rules that span directives, and whose fault it is when one is broken. */
/* test: group=compute jobs=quick,asan */
#include "conf_files.h"
#include "hs_test.h"

#include <string.h>
#include <unistd.h>

static const struct {
    const char *option, *words; /* NULL: allowed */
} rules[] = {
    {"--port=55535", NULL},
    {"--port=55536", "the bus port would be 65536"},
    {"--port=0", "no client could connect"},
    {"--cluster-port=6379", "they must differ"},
    {"--cluster-enabled=no", "no standalone mode"},
    {"--tls-port=6380", "tls-port: TLS needs a certificate and its key, and tls-cert-file is not"},
    {"--tls-port=6379", "tls-port 6379 is the port too"},
    {"--tls-port=16379", "the bus port 16379 is the tls-port too"},
    {"--tls-cluster=yes",
     "tls-port 0: the bus port cannot be derived from it; set tls-port, or cluster-port"},
    {"--cluster-node-timeout=100", NULL},
    {"--cluster-node-timeout=99", "below 100 ms"},
    {"--cluster-ping-interval=15000", "must be below cluster-node-timeout"},
    {"--bind=", "bind is empty"},
    {"--dir=/nonexistent", "dir '/nonexistent': No such file"},
    {"--dir=/dev/null", "is not a directory"},
    {"--metrics-user=me", "metrics-user and metrics-password go together"},
    {"--metrics-tls=yes", "metrics-tls: TLS needs a certificate"},
    {"--guard-fence-script=fence", "guard-fence-script 'fence': give the whole path"},
    {"--agent-for=7000", "agent-for: without a key"},
    {"--agent-for=6379", "agent-for 6379: hearsayd itself would listen on that port"},
    {"--agent-fence=nftables", "agent-fence needs agent-for"},
    {"--notification-script=/bin/sh", NULL},
    {"--notification-script=sh", "give the whole path"},
    {"--notification-script=/nonexistent", "No such file"},
    {"--notification-script=/tmp", "is not a program"},
};

TEST(rules_between_directives_are_kept, .loops = ROWS(rules))
{
    char why[256] = "";
    ck_assert_int_eq(chdir(dir), 0);
    ck_assert_msg(LOAD((char *)rules[_i].option) == 0, "%s", result.why);
    int rc = hs_conf_check(&conf, &result, why, sizeof(why));
    ck_assert_int_eq(rc, rules[_i].words == NULL ? 0 : -1);
    if (rules[_i].words != NULL)
        ck_assert_msg(strstr(why, rules[_i].words) != NULL, "'%s'", why);
}

/* The last line that set the directive; the command line has none. */
static const struct {
    const char *text, *words;
} colliding[] = {
    {"port 7000\ncluster-enabled no\n", "main.conf:2: cluster-enabled no"},
    {"timeout 5\nport 60000\n", "main.conf:2: port 60000: the bus port would be 70000"},
    {"port 7000\ncluster-port 7000\n", "main.conf:2: cluster-port 7000 is the client port too"},
    {"cluster-port 6379\n", "main.conf:1: cluster-port 6379 is the client port too"},
    {"port 7000\ntls-port 7001\n",
     "main.conf:2: tls-port: TLS needs a certificate and its key, and "
     "tls-cert-file is not set"},
    {"tls-port 7001\ntls-cert-file /x\ntls-port 7002\n",
     "main.conf:3: tls-port: TLS needs a certificate and its key, and tls-key-file is not set"},
    {"guard yes\nagent-for 7000\n", "main.conf:2: agent-for works only with guards outside"},
    {"\n\ndir nowhere\n", "main.conf:3: dir '/tmp/check_conf_"},
};

TEST(a_rule_that_is_broken_names_the_line_that_broke_it, .loops = ROWS(colliding))
{
    char why[256] = "";
    ck_assert_int_eq(chdir(dir), 0);
    ck_assert_msg(LOAD((char *)file("main.conf", colliding[_i].text)) == 0, "%s", result.why);
    ck_assert_int_eq(hs_conf_check(&conf, &result, why, sizeof(why)), -1);
    ck_assert_msg(strstr(why, colliding[_i].words) != NULL, "'%s'", why);
}

TEST(what_the_command_line_overrides_is_no_line_of_the_file)
{
    char why[256] = "";
    char *main_conf = (char *)file("main.conf", "port 7000\n");
    ck_assert_int_eq(LOAD(main_conf, "--port", "60000"), 0);
    ck_assert_int_eq(hs_conf_check(&conf, &result, why, sizeof(why)), -1);
    ck_assert_msg(strncmp(why, "port 60000: ", 12) == 0, "'%s'", why);
}

TEST(without_a_client_port_a_socket_and_a_bus_port_do)
{
    char why[256];
    ck_assert_int_eq(chdir(dir), 0);
    ck_assert_int_eq(LOAD("--port", "0", "--unixsocket", "/tmp/x.sock"), 0);
    ck_assert_int_eq(hs_conf_check(&conf, &result, why, sizeof(why)), -1);
    ck_assert_ptr_nonnull(strstr(why, "set cluster-port"));
    ck_assert_int_eq(LOAD("--port", "0", "--unixsocket", "/tmp/x.sock", "--cluster-port", "17000"),
                     0);
    ck_assert_int_eq(hs_conf_check(&conf, &result, why, sizeof(why)), 0);
}

FIXTURE(.setup = conf_files_setup, .teardown = conf_files_teardown);
