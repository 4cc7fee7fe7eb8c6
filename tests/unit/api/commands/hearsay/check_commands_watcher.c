/* A node that only watches, and who asks it for slots, replicas or data. */
/* test: group=waiting load=50 jobs=quick,asan */
#include "commands_fake.h"

#define A "aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa"
#define B "bbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbb"

#define SLOTS \
    "-ERR This node only watches the cluster and keeps no data (cluster-watch-only yes): give " \
    "its slots to a master that has data"

TEST(a_watcher_takes_no_slots_and_no_master)
{
    static const char *const refused[] = {
        "cluster addslots 5",
        "cluster addslotsrange 5 6",
        "cluster setslot 5 importing " B,
        "cluster setslot 5 node " A,
    };
    static const char *const taken[] = {
        "cluster delslots 5",        "cluster delslotsrange 5 6",
        "cluster setslot 5 node " B, "cluster setslot 5 migrating " B,
        "cluster setslot 5 stable",  "cluster forget " B,
    };
    fake.view.conf.watch_only = true;
    for (size_t i = 0; i < sizeof(refused) / sizeof(refused[0]); i++)
        ck_line(refused[i], SLOTS);
    ck_line("cluster replicate " B, "-ERR This node only watches the cluster and keeps no data "
                                    "(cluster-watch-only yes): make a node with data a replica");
    ck_assert_uint_eq(fake.requests_n, 0);
    for (size_t i = 0; i < sizeof(taken) / sizeof(taken[0]); i++)
        ck_line(taken[i], "+OK");
}

TEST(a_guard_is_a_watcher)
{
    fake.view.conf.guard = HS_GUARD_OBSERVE;
    ck_assert_ptr_nonnull(strstr(fake_run("cluster addslots 5"), "(it is a guard)"));
}

/* What redis-cli --cluster reads before it looks for masters. */
TEST(a_watcher_calls_itself_nobodys_replica_unless_it_has_slots)
{
    fake.view.conf.watch_only = true;
    ck_assert_ptr_nonnull(strstr(fake_run("cluster nodes"), " myself,master - "));
    fake.topo->owner[1] = fake.topo->owner[300] = HS_TOPO_NONE;
    fake.topo->nodes[0].slots_n = 0;
    fake.view.version++;
    const char *reply = fake_run("cluster nodes");
    ck_assert_ptr_nonnull(strstr(reply, " myself,slave,disconnected,nofailover - "));
    ck_assert_ptr_nonnull(strstr(reply, B " 127.0.0.1:7001@17001 master - "));
    fake.view.conf.monitor_n = 1; /* no server's client sees the guards' own cluster */
    fake.view.version++;
    ck_assert_ptr_nonnull(strstr(fake_run("cluster nodes"), " myself,master - "));
}

TEST(a_watcher_sends_a_script_without_keys_to_a_master)
{
    ck_line("eval return 0", "-ERR hearsay keeps no data");
    fake.view.conf.watch_only = true;
    const char *reply = fake_run("eval return 0");
    ck_assert_int_eq(strncmp(reply, "-MOVED ", 7), 0);
    ck_assert_ptr_null(strstr(reply, ":7000"));
}

TEST(who_wants_a_file_only_gets_one_without_keys)
{
    static const char rdb[] = "$18\r\nREDIS0006\xff\0\0\0\0\0\0\0"; /* and one more zero */
    fake_run("sync");                                               /* redis-cli --cluster backup */
    ck_assert_uint_eq(fake.out.n, sizeof(rdb));
    ck_assert_mem_eq(fake.out.p, rdb, sizeof(rdb));
    ck_assert_int_eq(strncmp(fake_run("psync ? -1"), "-NOMASTERLINK ", 14), 0);
    ck_reply("replconf listening-port 7009 capa eof", "+OK\r\n");
    ck_assert_int_eq(strncmp(fake_run("sync"), "-NOMASTERLINK ", 14), 0);
    ck_reply("replconf rdb-only 1", "+OK\r\n"); /* redis-cli --rdb */
    fake_run("sync");
    ck_assert_uint_eq(fake.out.n, sizeof(rdb));
    fake_run("psync ? -1");
    ck_assert_int_eq(strncmp(fake.out.p, "+FULLRESYNC ", 12), 0);
    ck_assert_mem_eq(fake.out.p + fake.out.n - sizeof(rdb), rdb, sizeof(rdb));
    ck_reply("replconf rdb-only 0", "+OK\r\n");
    ck_assert_int_eq(fake_run("sync")[0], '-');
}

FIXTURE(.setup = fake_setup, .teardown = fake_teardown);
