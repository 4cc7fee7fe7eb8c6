/* Commands on keys: which keys, which slot, and where the client is sent. */
/* test: group=waiting load=50 jobs=quick,asan */
#include "commands_fake.h"

/* Keys whose slots the fake topology gives meaning to. */
static char own[16], theirs[16], unbound[16], theirs2[16];

static void find_key(char *key, uint16_t first, uint16_t last, int from)
{
    for (int i = from;; i++) {
        snprintf(key, 16, "k%d", i);
        uint16_t slot = commands_key_slot(key, strlen(key));
        if (slot >= first && slot <= last)
            return;
    }
}

static const char *run(const char *fmt, ...) __attribute__((format(printf, 1, 2)));

static const char *run(const char *fmt, ...)
{
    static char line[256];
    va_list ap;
    va_start(ap, fmt);
    vsnprintf(line, sizeof(line), fmt, ap);
    va_end(ap);
    return fake_run(line);
}

static void keys(void)
{
    find_key(own, 1, 1, 0);
    find_key(theirs, 100, 199, 0);
    find_key(theirs2, 100, 199, atoi(theirs + 1) + 1);
    find_key(unbound, 400, 16000, 0);
}

TEST(key_slots_are_the_published_ones)
{
    ck_assert_uint_eq(commands_key_slot("123456789", 9), 0x31c3);
    ck_assert_uint_eq(commands_key_slot("", 0), 0);
    ck_assert_uint_eq(commands_key_slot("{user}.a", 8), commands_key_slot("user", 4));
    ck_assert_uint_eq(commands_key_slot("a{}{user}", 9),
                      0x3fff & commands_key_slot("a{}{user}", 9));
    ck_assert_uint_ne(commands_key_slot("a{}{user}", 9), commands_key_slot("user", 4));
    ck_assert_uint_eq(commands_key_slot("{{x}y", 5), commands_key_slot("{x", 2));
    ck_reply("cluster keyslot foo", ":12182\r\n");
}

TEST(own_slots_hold_no_data)
{
    keys();
    ck_assert_str_eq(run("get %s", own), "-ERR hearsay keeps no data\r\n");
}

TEST(others_slots_are_redirected)
{
    char expected[64];
    keys();
    snprintf(expected, sizeof(expected), "-MOVED %u 127.0.0.1:7001\r\n",
             commands_key_slot(theirs, strlen(theirs)));
    ck_assert_str_eq(run("get %s", theirs), expected);
    ck_assert_str_eq(run("SET %s v", theirs), expected);
    fake.view.conf.endpoint_type = HS_ENDPOINT_HOSTNAME;
    ck_assert_ptr_nonnull(strstr(run("get %s", theirs), " ?:7001\r\n"));
    fake.view.conf.endpoint_type = HS_ENDPOINT_UNKNOWN;
    ck_assert_ptr_nonnull(strstr(run("get %s", theirs), " :7001\r\n"));
}

TEST(nobody_is_redirected_to_an_address_that_is_not_known)
{
    keys();
    fake.topo->nodes[1].port = 0;
    ck_assert_str_eq(run("get %s", theirs),
                     "-CLUSTERDOWN Hash slot not served: its node has no known address\r\n");
    fake.topo->nodes[1].port = 7001;
    fake.topo->nodes[1].ip[0] = '\0';
    ck_assert_int_eq(strncmp(run("get %s", theirs), "-CLUSTERDOWN", 12), 0);
    fake.topo->migrating[0] = (struct hs_topo_open){.slot = 1, .node = 1};
    fake.topo->migrating_n = 1;
    ck_assert_int_eq(strncmp(run("get %s", own), "-CLUSTERDOWN", 12), 0);
}

TEST(refusals_come_in_the_stock_order)
{
    keys();
    fake.topo->ok = false;
    ck_assert_str_eq(run("mget %s %s", own, unbound),
                     "-CROSSSLOT Keys in request don't hash to the same slot\r\n");
    ck_assert_str_eq(run("mget %s %s", unbound, own), "-CLUSTERDOWN Hash slot not served\r\n");
    ck_assert_str_eq(run("get %s", unbound), "-CLUSTERDOWN Hash slot not served\r\n");
    ck_assert_str_eq(run("get %s", theirs), "-CLUSTERDOWN The cluster is down\r\n");
    fake.view.conf.allow_reads_when_down = true;
    ck_assert_int_eq(strncmp(run("get %s", theirs), "-MOVED", 6), 0);
    ck_assert_str_eq(run("set %s v", theirs),
                     "-CLUSTERDOWN The cluster is down and only accepts read commands\r\n");
}

TEST(a_migrating_slot_asks)
{
    keys();
    fake.topo->migrating[0] = (struct hs_topo_open){.slot = 1, .node = 1};
    fake.topo->migrating_n = 1;
    ck_assert_str_eq(run("get %s", own), "-ASK 1 127.0.0.1:7001\r\n");
}

TEST(asking_opens_an_importing_slot_for_one_command)
{
    keys();
    uint16_t slot = commands_key_slot(theirs, strlen(theirs));
    fake.topo->importing[0] = (struct hs_topo_open){.slot = slot, .node = 1};
    fake.topo->importing_n = 1;
    ck_assert_int_eq(strncmp(run("get %s", theirs), "-MOVED", 6), 0);
    fake_run("asking");
    ck_assert_str_eq(run("get %s", theirs), "-ERR hearsay keeps no data\r\n");
    ck_assert_int_eq(strncmp(run("get %s", theirs), "-MOVED", 6), 0);
    fake_run("asking");
    ck_assert_str_eq(run("mget {%s}1 {%s}2", theirs, theirs),
                     "-TRYAGAIN Multiple keys request during rehashing of slot\r\n");
}

TEST(a_replica_serves_reads_only_after_readonly)
{
    keys();
    fake.topo->nodes[0].flags = HS_NODE_MYSELF | HS_NODE_SLAVE;
    fake.topo->nodes[0].master = 1;
    ck_assert_int_eq(strncmp(run("get %s", theirs), "-MOVED", 6), 0);
    fake_run("readonly");
    ck_assert_str_eq(run("get %s", theirs), "-ERR hearsay keeps no data\r\n");
    ck_assert_int_eq(strncmp(run("set %s v", theirs), "-MOVED", 6), 0);
    fake_run("readwrite");
    ck_assert_int_eq(strncmp(run("get %s", theirs), "-MOVED", 6), 0);
}

static const struct {
    const char *line, *reply;
} getkeys[] = {
    {"get a", "*1\r\n$1\r\na\r\n"},
    {"mset a 1 b 2", "*2\r\n$1\r\na\r\n$1\r\nb\r\n"},
    {"bitop and d a b", "*3\r\n$1\r\nd\r\n$1\r\na\r\n$1\r\nb\r\n"},
    {"blpop a b 0", "*2\r\n$1\r\na\r\n$1\r\nb\r\n"},
    {"eval s 2 a b c", "*2\r\n$1\r\na\r\n$1\r\nb\r\n"},
    {"eval s 0", "*0\r\n"},
    {"eval s 9 a", "-ERR Invalid arguments specified for command\r\n"},
    {"eval s x a", "-ERR Invalid arguments specified for command\r\n"},
    {"zunionstore d 2 a b weights 1 2", "*3\r\n$1\r\nd\r\n$1\r\na\r\n$1\r\nb\r\n"},
    {"zunion 1 a", "*1\r\n$1\r\na\r\n"},
    {"blmpop 0 2 a b left", "*2\r\n$1\r\na\r\n$1\r\nb\r\n"},
    {"xread count 2 streams a b 0 0", "*2\r\n$1\r\na\r\n$1\r\nb\r\n"},
    {"xread count 2 streams a b 0", "-ERR Invalid arguments specified for command\r\n"},
    {"xreadgroup group g c streams a 0", "*1\r\n$1\r\na\r\n"},
    {"sort a by x store d", "*2\r\n$1\r\na\r\n$1\r\nd\r\n"},
    {"georadius a 1 1 1 m storedist d", "*2\r\n$1\r\na\r\n$1\r\nd\r\n"},
    {"object encoding a", "*1\r\n$1\r\na\r\n"},
    {"xgroup create a g 0", "*1\r\n$1\r\na\r\n"},
    {"xinfo stream a full", "*1\r\n$1\r\na\r\n"},
    {"memory usage a", "*1\r\n$1\r\na\r\n"},
    {"memory stats", "-ERR The command has no key arguments\r\n"},
    {"object nosuch a", "-ERR Invalid command specified\r\n"},
    {"lmovem a b left right count 2 obo", "*2\r\n$1\r\na\r\n$1\r\nb\r\n"},
    {"blmovem a b left right 0", "*2\r\n$1\r\na\r\n$1\r\nb\r\n"},
    {"sunioncard 2 a b limit 1", "*2\r\n$1\r\na\r\n$1\r\nb\r\n"},
    {"sdiffcard 1 a", "*1\r\n$1\r\na\r\n"},
    {"himport set a u 1 2", "*1\r\n$1\r\na\r\n"},
    {"ts.nrange 2 a b - +", "*2\r\n$1\r\na\r\n$1\r\nb\r\n"},
    {"ts.read a 0", "*1\r\n$1\r\na\r\n"},
    {"msetex 2 a 1 b 2 ex 9", "*2\r\n$1\r\na\r\n$1\r\nb\r\n"},
    {"msetex 2 a 1 b", "-ERR Invalid arguments specified for command\r\n"},
    {"json.mset a $ 1 b $ 2", "*2\r\n$1\r\na\r\n$1\r\nb\r\n"},
    {"json.mget a b $", "*2\r\n$1\r\na\r\n$1\r\nb\r\n"},
    {"ping a", "-ERR The command has no key arguments\r\n"},
    {"get", "-ERR Invalid number of arguments specified for command\r\n"},
    {"nosuch a", "-ERR Invalid command specified\r\n"},
};

TEST(keys_are_found_among_arguments, .loops = ROWS(getkeys))
{
    ck_assert_str_eq(run("command getkeys %s", getkeys[_i].line), getkeys[_i].reply);
}

TEST(bad_key_counts_are_syntax_errors)
{
    ck_reply("eval s 3 a b", "-ERR syntax error\r\n");
    ck_reply("eval s 99999999999 a", "-ERR syntax error\r\n");
    ck_reply("xread streams a", "-ERR wrong number of arguments for 'xread' command\r\n");
}

TEST(commands_without_data_have_fixed_answers)
{
    ck_reply("migrate h 1 k 0 100", "+NOKEY\r\n");
    ck_reply("wait 1 0", ":0\r\n");
    ck_reply("cluster flushslot 5 async", "+OK\r\n");
    ck_reply("cluster flushslot 16384", "-ERR Invalid or out of range slot\r\n");
    ck_reply("cluster getslotmigrations", "*0\r\n");
    ck_reply("cluster cancelslotmigrations", "+OK\r\n");
    ck_assert_ptr_nonnull(strstr(fake_run("cluster migrateslots slotsrange 1 2 node x"),
                                 "-ERR hearsay keeps no data, so it cannot migrate slots"));
    ck_reply("keys *", "*0\r\n");
    ck_reply("scan 0", "*2\r\n$1\r\n0\r\n*0\r\n");
    ck_reply("flushall", "+OK\r\n");
    ck_reply("flushdb async", "+OK\r\n");
    ck_reply("dbsize", ":0\r\n");
    ck_reply("function list", "*0\r\n");
    ck_reply("function restore x replace", "+OK\r\n");
    ck_reply("function flush", "+OK\r\n");
    ck_reply("function delete l", "+OK\r\n");
}

FIXTURE(.setup = fake_setup, .teardown = fake_teardown);
