/* The table of directives: complete, consistent with --help, and its values go
 * in and out in the stock server's words.
 */
/* test: group=compute jobs=quick,asan */
#include "conf_int.h"
#include "hearsay/explain.h"
#include "hs_test.h"

#include <stdio.h>
#include <string.h>
#include <unistd.h>

static struct hs_conf conf;
static char why[256];

static void setup(void)
{
    hs_conf_defaults(&conf);
}

static uint32_t find(const char *name)
{
    uint32_t i = hs_conf_find(name, strlen(name));
    ck_assert_msg(i != HS_NIL, "%s", name);
    return i;
}

static int set(const char *name, const char *value)
{
    why[0] = '\0';
    return hs_conf_set(&conf, find(name), value, strlen(value), why, sizeof(why));
}

static const char *get(const char *name)
{
    static char buf[2048];
    ck_assert_uint_eq(hs_conf_get(&conf, find(name), buf, sizeof(buf)), strlen(buf));
    return buf;
}

TEST(every_row_is_found_by_its_names_and_has_a_sentence)
{
    for (uint32_t i = 0; i < hs_conf_count(); i++) {
        const struct conf_row *row = &conf_table[i];
        ck_assert_uint_eq(find(row->name), i);
        if (row->alias != NULL)
            ck_assert_uint_eq(find(row->alias), i);
        ck_assert_msg(!hs_conf_is_ignored(row->name, strlen(row->name)), "%s is ignored too",
                      row->name);
        ck_assert_int_gt((int)strlen(row->help), 10);
        ck_assert_int_eq(row->help[strlen(row->help) - 1], '.');
    }
    ck_assert_uint_eq(find("CLUSTER-Node-Timeout"), find("cluster-node-timeout"));
    ck_assert_uint_eq(hs_conf_find("cluster", 7), HS_NIL);
}

TEST(help_prints_every_directive)
{
    static char text[65536];
    FILE *f = tmpfile();
    int saved = dup(STDOUT_FILENO);
    dup2(fileno(f), STDOUT_FILENO);
    hs_conf_print_help();
    hs_conf_print_version();
    struct hs_sheet sheet = {0};
    hs_conf_explain(&sheet, &conf, 100, &(struct hs_conf_workload){0});
    conf.node_timeout_ms = 5000;
    hs_conf_explain(&sheet, &conf, 1000, &(struct hs_conf_workload){0});
    ck_assert(hs_sheet_print(&sheet));
    fflush(stdout);
    dup2(saved, STDOUT_FILENO);
    rewind(f);
    size_t n = fread(text, 1, sizeof(text) - 1, f);
    text[n] = '\0';
    fclose(f);
    for (uint32_t i = 0; i < hs_conf_count(); i++) {
        char name[100];
        snprintf(name, sizeof(name), "  --%s  [", conf_table[i].name);
        ck_assert_ptr_nonnull(strstr(text, name));
        char begins[60]; /* the text is wrapped after that */
        snprintf(begins, sizeof(begins), "%s", conf_table[i].help);
        ck_assert_ptr_nonnull(strstr(text, begins));
    }
    ck_assert_ptr_nonnull(strstr(text, "hearsayd " HS_VERSION));
    ck_assert_ptr_nonnull(strstr(text, "gossip entries per message   10\n"));
    /* 1 + 999 / 2.5 s, twice; 2256 + 100 * 104 + 48 bytes */
    ck_assert_ptr_nonnull(strstr(text, "messages sent per second     2.0 to 801.2,"));
    ck_assert_ptr_nonnull(strstr(text, "bytes sent per second        25408 to 10178445,"));
    ck_assert_ptr_nonnull(strstr(text, "    with hearsayd peers only   "));
    /* 15 s: 0.5 + 7.5 + 0.1 + 15 + 0.1 */
    ck_assert_ptr_nonnull(strstr(text, "at most 23.2 s\n"));
}

TEST(a_default_is_what_its_row_says_and_goes_around)
{
    for (uint32_t i = 0; i < hs_conf_count(); i++) {
        char first[2048], second[2048];
        hs_conf_get(&conf, i, first, sizeof(first));
        ck_assert_str_eq(first, conf_table[i].initial);
        ck_assert_int_eq(hs_conf_set(&conf, i, first, strlen(first), why, sizeof(why)), 0);
        hs_conf_get(&conf, i, second, sizeof(second));
        ck_assert_str_eq(first, second);
    }
}

TEST(numbers_keep_to_their_ranges_at_both_ends)
{
    for (uint32_t i = 0; i < hs_conf_count(); i++) {
        const struct conf_row *row = &conf_table[i];
        char text[32];
        if (row->kind != CONF_INT)
            continue;
        for (int d = -1; d <= 1; d++) {
            snprintf(text, sizeof(text), "%lld", (long long)row->min + d);
            ck_assert_int_eq(set(row->name, text), d < 0 ? -1 : 0);
            /* One more than the largest has no signed type. */
            snprintf(text, sizeof(text), "%llu",
                     (unsigned long long)row->max + (unsigned long long)d);
            ck_assert_int_eq(set(row->name, text), d > 0 && !conf_is_capped(row) ? -1 : 0);
        }
        ck_assert(conf_is_capped(row) || why[0] != '\0');
        snprintf(text, sizeof(text), "%lld", (long long)row->max);
        ck_assert_int_eq(set(row->name, text), 0);
        ck_assert_str_eq(get(row->name), text);
    }
}

#define NO_SHARE "argument must be a number up to 16384, or a percentage such as 1% or 0.25%"

static const struct {
    const char *name, *value, *got; /* NULL: refused, with words */
    const char *words;
} values[] = {
    {"protected-mode", "NO", "no", NULL},
    {"protected-mode", "1", NULL, "argument must be 'yes' or 'no'"},
    {"fleet-tolerate-failed", "16384", "16384", NULL},
    {"fleet-tolerate-failed", "100%", "100%", NULL},
    {"fleet-tolerate-failed", "0.5%", "0.5%", NULL},
    {"fleet-tolerate-failed", "12.05%", "12.05%", NULL},
    {"fleet-tolerate-failed", "16385", NULL, NO_SHARE},
    {"fleet-tolerate-failed", "100.01%", NULL, NO_SHARE},
    {"fleet-tolerate-failed", "0.001%", NULL, NO_SHARE},
    {"fleet-tolerate-failed", "1.5", NULL, NO_SHARE},
    {"fleet-tolerate-failed", "1.%", NULL, NO_SHARE},
    {"fleet-tolerate-failed", "-1", NULL, NO_SHARE},
    {"fleet-tolerate-failed", "%", NULL, NO_SHARE},
    {"cluster-node-timeout", "5000", "5000", NULL},
    {"cluster-node-timeout", "5s", "5000", NULL},
    {"cluster-node-timeout", "1.5M", "90000", NULL},
    {"cluster-node-timeout", "250ms", "250", NULL},
    {"cluster-node-timeout", "5x", NULL, "argument couldn't be parsed into an integer"},
    {"cluster-node-timeout", "1.5", NULL, "argument couldn't be parsed into an integer"},
    {"cluster-node-timeout", "30d", NULL, "between 1 and 2147483647"},
    {"cluster-node-timeout", "99999999999999999d", NULL, "couldn't be parsed"},
    {"cluster-blacklist-ttl", "2h", "7200", NULL},
    {"cluster-blacklist-ttl", "1500ms", NULL, "couldn't be parsed"},
    {"slowlog-log-slower-than", "10ms", "10000", NULL},
    {"maxclients", "5s", NULL, "couldn't be parsed"},
    {"guard-max-failovers", "2147483647", "1024", NULL},
    {"guard-block-period", "2147483647", "2000000", NULL},
    {"cluster-node-timeout", "", NULL, "argument couldn't be parsed into an integer"},
    {"bind", "fe80::1%eth0 -FEbf:0::1%2 fe8::1", "fe80::1%eth0 -FEbf:0::1%2 fe8::1", NULL},
    {"bind", "fe80::1", NULL, "a link-local address needs its interface, as in fe80::1%eth0"},
    {"bind", "-fe80::1%", NULL, "a link-local address needs its interface, as in fe80::1%eth0"},
    {"bind", "fe80::1%of-sixteen-bytes", NULL, "the name of an interface has at most 15 bytes"},
    {"bind", "10.0.0.1%eth0", NULL, "bind takes addresses, host names, '*' and '::*'"},
    {"bind", "host%eth0", NULL, "bind takes addresses, host names, '*' and '::*'"},
    {"port", "65536", NULL, "argument must be between 0 and 65535 inclusive"},
    {"port", "-1", NULL, "argument must be between 0 and 65535 inclusive"},
    {"port", "99999999999999999999", NULL, "argument couldn't be parsed into an integer"},
    {"cluster-link-sendbuf-limit", "1k", "1000", NULL},
    {"cluster-link-sendbuf-limit", "1KB", "1024", NULL},
    {"cluster-link-sendbuf-limit", "2mb", "2097152", NULL},
    {"cluster-link-sendbuf-limit", "3g", "3000000000", NULL},
    {"cluster-link-sendbuf-limit", "1gb", "1073741824", NULL},
    {"cluster-link-sendbuf-limit", "1tb", NULL, "argument must be a memory value"},
    {"cluster-link-sendbuf-limit", "9999999999gb", NULL, "argument must be a memory value"},
    {"cluster-link-sendbuf-limit", "-1", NULL, "argument must be a memory value"},
    {"unixsocketperm", "0755", "755", NULL},
    {"unixsocketperm", "8", NULL, "argument couldn't be parsed as an octal number"},
    {"unixsocketperm", "1000", NULL, "argument must be between 0 and 777 inclusive"},
    {"loglevel", "Debug", "debug", NULL},
    {"loglevel", "loud", NULL,
     "argument(s) must be one of the following: debug, verbose, notice, warning, nothing"},
    {"cluster-preferred-endpoint-type", "hostname", "hostname", NULL},
    {"supervised", "systemd", "systemd", NULL},
    {"syslog-facility", "local7", "local7", NULL},
    {"enable-debug-command", "local", "local", NULL},
    {"enable-debug-command", "yes", "yes", NULL},
    {"enable-debug-command", "maybe", NULL, "argument(s) must be one of"},
    {"bind", "  127.0.0.1   -::1 ", "127.0.0.1 -::1", NULL},
    {"bind", "", "", NULL},
    {"bind", "localhost -no.such", "localhost -no.such", NULL},
    {"client-output-buffer-limit", "pubsub 1kb 2 3",
     "normal 0 0 0 slave 268435456 67108864 60 pubsub 1024 2 3", NULL},
    {"client-output-buffer-limit", "replica 1 1 1  normal 5mb 0 0",
     "normal 5242880 0 0 slave 1 1 1 pubsub 33554432 8388608 60", NULL},
    {"client-output-buffer-limit", "pubsub 1 2", NULL, "Wrong number of arguments"},
    {"client-output-buffer-limit", "", NULL, "Wrong number of arguments"},
    {"client-output-buffer-limit", "pubsub 1 2 3 normal", NULL, "Wrong number of arguments"},
    {"client-output-buffer-limit", "nosuch 1 2 3", NULL, "Invalid client class"},
    {"client-output-buffer-limit", "pubsub -1 2 3", NULL, "Error in hard, soft"},
    {"client-output-buffer-limit", "pubsub 1 2 -3", NULL, "Error in hard, soft"},
    {"client-output-buffer-limit", "pubsub 1 2 3x", NULL, "Error in hard, soft"},
    {"bind", "local/host", NULL, "host names"},
    {"bind", "1.1.1.1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1", NULL, "Too many bind addresses"},
    {"join", "a:7000 b_1  10.0.0.1:1 ::1 [::2] [::3]:7001",
     "a:7000 b_1:6379 10.0.0.1:1 [::1]:6379 [::2]:6379 [::3]:7001", NULL},
    {"monitor", "a:7000 [::2]", "a:7000 [::2]:6379", NULL},
    {"agent-for", " 7000  65535", "7000 65535", NULL},
    {"agent-for", "7000,7001", "7000 7001", NULL},
    {"agent-for", "localhost:7000", NULL, "is not a port"},
    {"agent-for", "0", NULL, "is not a port"},
    {"agent-for", "7000 7001 7000", NULL, "'7000' is listed twice"},
    {"agent-for", "1 2 3 4 5 6 7 8 9 10 11 12 13 14 15 16 17", NULL, "more than 16 ports"},
    {"agent-fence", "iptables", NULL, "no, nftables"},
    {"agent-lease", "1s", "1000", NULL},
    {"cluster-mesh", "full", "full", NULL},
    {"join", "a b:65536", NULL, "address 2: the port must be a number from 1 to 65535"},
    {"join", "a:7000@17000,b:1 redis://c:2, d 3", "a:7000 b:1 c:2 d:3", NULL},
    {"join", "redis://user:secret@a", NULL, "guard-auth-pass"},
    {"join", "rediss://a", NULL, "tls-cluster"},
    {"join", "[fe80::1%eth0]:1", NULL, "link-local"},
    {"cluster-node-timeout", "1min30s", "90000", NULL},
    {"join", "a a a a a a a a a a a a a", NULL, "more than 12 servers"},
    {"guard", "observe", NULL, "restart it with 'guard observe' or 'guard yes'"},
    {"guard-zone", "eu west", NULL, "must not contain spaces"},
    {"availability-zone", "eu-west:1/1_a.2", "eu-west:1/1_a.2", NULL},
    {"availability-zone", "rack(1)", NULL, "a zone name may only contain"},
    {"availability-zone", "eu west", NULL, "a zone name may only contain"},
    {"guard-quorum", "100", NULL, "between 0 and 99"},
    {"io-backend", "poll", NULL, "auto, io_uring, epoll"},
    {"cluster-announce-hostname", "a.example-1.com", "a.example-1.com", NULL},
    {"cluster-announce-hostname", "a_b", NULL, "Hostnames may only contain"},
    {"cluster-announce-human-nodename", "n_1", "n_1", NULL},
    {"cluster-announce-human-nodename", "a b", NULL, "contained invalid character"},
    {"cluster-announce-ip", "10.0.0.1", "10.0.0.1", NULL},
    {"cluster-announce-ip", "10.0.0.1 ", NULL, "must be an address"},
    {"cluster-announce-client-ipv4", "nonsense", NULL, "Invalid IPv4"},
    {"cluster-config-file", "a/b", NULL, "can't be a path"},
    {"dir", "", NULL, "must not be empty"},
    {"syslog-ident", "0123456789012345678901234567890123456789012345678901234567890123", NULL,
     "less than 64 characters"},
    {"cluster-slave-no-failover", "yes", "yes", NULL},
};

TEST(a_value_is_taken_or_refused_in_stock_words, .loops = ROWS(values))
{
    char before[2048];
    snprintf(before, sizeof(before), "%s", get(values[_i].name));
    int rc = set(values[_i].name, values[_i].value);
    ck_assert_msg((rc == 0) == (values[_i].got != NULL), "%s %s: %s", values[_i].name,
                  values[_i].value, why);
    if (values[_i].got == NULL) {
        ck_assert_msg(strstr(why, values[_i].words) != NULL, "'%s'", why);
        ck_assert_str_eq(get(values[_i].name), before);
    } else {
        ck_assert_str_eq(get(values[_i].name), values[_i].got);
    }
}

TEST(a_value_with_a_nul_or_without_end_is_refused)
{
    static char huge[5000];
    memset(huge, 'a', sizeof(huge));
    ck_assert_int_eq(hs_conf_set(&conf, find("requirepass"), "a\0b", 3, why, sizeof(why)), -1);
    ck_assert_int_eq(hs_conf_set(&conf, find("requirepass"), huge, sizeof(huge), why, sizeof(why)),
                     -1);
    ck_assert_int_eq(hs_conf_set(&conf, find("requirepass"), huge, 512, why, sizeof(why)), 0);
    ck_assert_int_eq(hs_conf_set(&conf, find("requirepass"), huge, 513, why, sizeof(why)), -1);
}

TEST(what_decides_the_sockets_is_not_live_and_what_decides_failover_is)
{
    ck_assert(!hs_conf_is_live(find("port")));
    ck_assert(!hs_conf_is_live(find("cluster-nodes-max")));
    ck_assert(hs_conf_is_live(find("cluster-node-timeout")));
    ck_assert(hs_conf_is_live(find("cluster-replica-no-failover")));
}

static const char *nearest(const char *name)
{
    bool meant;
    return conf_nearest(name, false, &meant);
}

TEST(a_typing_mistake_leads_to_the_name_that_was_meant)
{
    ck_assert_str_eq(nearest("clustr-node-timeout"), "cluster-node-timeout");
    ck_assert_str_eq(nearest("prot"), "port");
    ck_assert_str_eq(nearest("apendonly"), "appendonly");
    ck_assert_str_eq(nearest("cluster-slave-no-failovr"), "cluster-slave-no-failover");
    ck_assert_ptr_nonnull(nearest(""));
}

FIXTURE(.setup = setup);
