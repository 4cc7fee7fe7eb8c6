/* check_guard_io_info.c - the text of INFO. */
/* test: group=waiting load=50 jobs=quick,asan */
#include "guard_io_int.h"
#include "hs_test.h"

#include <stdio.h>
#include <string.h>

static struct info_extra extra;

static bool is_set(struct hs_arg command)
{
    return hs_text_is(command, "set");
}

static bool is_readable(const char *text, struct hs_guard_info *i)
{
    struct hs_reply reply = {.type = HS_REPLY_BULK, .text = text, .n = strlen(text)};
    return guard_io_parse_info(&reply, is_set, i, &extra);
}

static void parse(const char *text, struct hs_guard_info *i)
{
    ck_assert_msg(is_readable(text, i), "%s", extra.unreadable);
}

#define MASTER "role:master\r\nmaster_repl_offset:1\r\n"
#define REPLICA "role:slave\r\nslave_repl_offset:1\r\n"

static struct hs_guard_info info(const char *text)
{
    struct hs_guard_info i = {.up_s = -1, .keys = -1, .changes = -1, .downs = -1};
    parse(text, &i);
    return i;
}

TEST(an_empty_replica_is_told_from_a_full_one)
{
    struct hs_guard_info never = info("# Replication\r\nrole:slave\r\nmaster_link_status:down\r\n"
                                      "master_sync_in_progress:1\r\nslave_repl_offset:1\r\n"
                                      "master_link_down_since_seconds:-1\r\n");
    struct hs_guard_info full = info("# Replication\r\nrole:slave\r\nmaster_link_status:down\r\n"
                                     "slave_repl_offset:77\r\nmaster_link_down_since_seconds:0");
    ck_assert(never.is_replica && !never.was_synced && never.is_syncing);
    ck_assert(full.is_replica && full.was_synced && !full.is_syncing && !full.link_up);
    ck_assert_int_eq(full.offset, 77);
}

/* A replica's own counter goes on while it copies nothing. */
TEST(what_a_master_has_written_compares_with_what_its_replica_has)
{
    struct hs_guard_info master = info("# Replication\r\nrole:master\r\nmaster_repl_offset:78\r\n");
    struct hs_guard_info replica = info("# Replication\r\nrole:slave\r\nslave_repl_offset:77\r\n"
                                        "master_repl_offset:99\r\n");
    ck_assert_int_eq(master.offset, 78);
    ck_assert_int_eq(replica.offset, 77);
}

TEST(a_server_says_how_many_clients_it_refused_for_a_cluster_that_is_down)
{
    struct hs_guard_info some = info("# Errorstats\r\nerrorstat_ASK:count=3\r\n"
                                     "errorstat_CLUSTERDOWN:count=41\r\nerrorstat_ERR:count=7\r\n");
    ck_assert_int_eq(some.downs, 41);
    ck_assert_int_eq(info("# Errorstats\r\n").downs, 0);
    ck_assert_int_eq(info("# Replication\r\n" MASTER).downs, -1);
}

TEST(a_replica_says_whom_it_follows)
{
    struct hs_guard_info i = info("# Replication\r\n" REPLICA "master_host:10.0.0.12\r\n"
                                  "master_port:6379\r\nmaster_link_status:up\r\n");
    ck_assert_str_eq(i.master_ip, "10.0.0.12");
    ck_assert_uint_eq(i.master_port, 6379);
    parse("# Replication\r\n" MASTER, &i);
    ck_assert_uint_eq(i.master_port, 0);
}

TEST(a_process_that_began_with_nothing_is_told_from_others)
{
    static const struct {
        const char *text;
        int64_t keys, changes;
    } rows[] = {
        {"# Server\r\nrun_id:1e7c\r\n", -1, -1},
        {"# Keyspace\r\n", 0, -1},
        {"# Keyspace\r\ndb0:keys=5,expires=0,avg_ttl=0\r\ndb3:keys=2,expires=1\r\n", 7, -1},
        {"# Persistence\r\nloading:0\r\nasync_loading:0\r\nrdb_changes_since_last_save:0\r\n"
         "rdb_last_save_time:1797735\r\nrdb_last_load_keys_loaded:0\r\n",
         -1, 0},
        {"# Persistence\r\nloading:1\r\nrdb_changes_since_last_save:0\r\n", -1, 1},
        {"# Persistence\r\nloading:0\r\nrdb_changes_since_last_save:2\r\n", -1, 2},
        {"# Persistence\r\nrdb_last_load_keys_expired:3\r\nrdb_last_load_keys_loaded:4", -1, 7},
    };
    for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
        struct hs_guard_info found = info(rows[i].text);
        ck_assert_msg(found.keys == rows[i].keys && found.changes == rows[i].changes, "%s",
                      rows[i].text);
    }
    const char *huge =
        "# Persistence\r\nrdb_changes_since_last_save:9223372036854775807\r\nloading:1";
    ck_assert_int_gt(info(huge).changes, 0);
    ck_assert(info("# Server\r\nrun_id:1e7c\r\n").run != info("# Server\r\nrun_id:1e7d\r\n").run);
    ck_assert_uint_eq(info(MASTER).run, 0);
}

TEST(versions_that_begin_an_election_anew_are_known)
{
    static const struct {
        const char *text;
        bool again;
    } rows[] = {{"# Server\r\nredis_version:7.0.15\r\n", false},
                {"# Server\r\nredis_version:8.0.2\r\n", false},
                {"# Server\r\nredis_version:7.2.4\r\nvalkey_version:8.0.9\r\n", false},
                {"# Server\r\nredis_version:7.2.4\r\nvalkey_version:8.1.1\r\n", true},
                {"# Server\r\nredis_version:7.2.4\r\nvalkey_version:9.0.0\r\n", true},
                {"# Server\r\nvalkey_version:10.0\r\n", true}};
    for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++)
        ck_assert_msg(info(rows[i].text).restarts_a_vote == rows[i].again, "%s", rows[i].text);
}

TEST(a_hearsayd_is_known_by_its_name)
{
    ck_assert(info("# Server\r\nhearsay_version:1.0.0\r\n").is_hearsayd);
    ck_assert(!info("# Server\r\nserver_name:valkey\r\n").is_hearsayd);
    ck_assert(!info("# Server\r\nredis_version:7.0.15\r\n").is_hearsayd);
}

TEST(a_master_reports_its_replicas_its_history_and_min_replicas)
{
    struct hs_guard_info i = info("# Replication\r\n" MASTER "min_slaves_good_slaves:1\r\n"
                                  "slave0:ip=10.0.0.2,port=6380,state=online\r\nslave1:port=1\r\n"
                                  "slave2:ip=::1,port=7\r\nmaster_replid:ab\r\n");
    ck_assert(i.needs_replicas && i.history != 0);
    ck_assert_uint_eq(extra.replicas_n, 2);
    ck_assert_str_eq(extra.replicas[0].ip, "10.0.0.2");
    ck_assert_uint_eq(extra.replicas[0].port, 6380);
    ck_assert_str_eq(extra.replicas[1].ip, "::1");
    uint64_t history = i.history;
    parse("# Replication\r\n" MASTER "master_replid:ac\r\n", &i);
    ck_assert(!i.needs_replicas && i.history != history);
    i = info("# Persistence\r\nloading:1\r\nrdb_changes_since_last_save:5\r\n");
    ck_assert(i.is_loading && i.writes == 5);
}

TEST(versions_limits_and_acknowledgements_are_read)
{
    ck_assert_uint_ne(info("# Server\r\nredis_version:8.0.2\r\n").version,
                      info("# Server\r\nredis_version:8.0.3\r\n").version);
    ck_assert_uint_ne(info("# Server\r\nredis_version:8.0.2\r\n").version,
                      info("# Server\r\nvalkey_version:8.0.2\r\n").version);
    ck_assert_int_eq(
        info("# Server\r\nunexpected_error_replies:3\r\n# Commandstats\r\n").health.rejections.n,
        3);
    ck_assert_int_eq(info("# Server\r\ncluster_connections:10\r\n").health.links, 10);
    struct hs_guard_info i =
        info("# Server\r\n# Memory\r\nused_memory:900\r\nmaxmemory:1000\r\n"
             "maxmemory_policy:allkeys-lru\r\nmem_not_counted_for_evict:100\r\n"
             "# Replication\r\n" MASTER "slave0:ip=a,port=1,offset=9,lag=2\r\n"
             "slave1:ip=a,port=2,offset=9,lag=3\r\nslave2:ip=a,port=3,offset=0,lag=0\r\n"
             "module:name=lua,ver=1\r\n");
    ck_assert(i.health.is_known && i.health.evicts);
    ck_assert_int_eq(i.health.memory, 800);
    ck_assert_uint_eq(i.confirming_n, 1);
    ck_assert_uint_eq(i.attached_n, 3);
    ck_assert_uint_eq(info("slave0:state=online,offset=0,lag=1\r\n").attached_n, 1);
    ck_assert_uint_eq(info("slave0:state=online,offset=0,lag=9\r\n").attached_n, 0);
    ck_assert_uint_ne(info("module:name=search,ver=1\r\n").health.modules,
                      info("module:name=search,ver=2\r\n").health.modules);
}

TEST(a_syncing_replica_is_attached_once_and_a_backup_is_not)
{
    ck_assert_uint_eq(info("slave0:port=1,state=wait_bgsave,offset=0,lag=0\r\n").attached_n, 1);
    ck_assert_uint_eq(info("slave0:port=0,state=wait_bgsave,offset=0,lag=0\r\n").attached_n, 0);
    ck_assert_uint_eq(info("slave0:port=1,state=wait_bgsave,offset=0,lag=0,type=rdb-channel\r\n"
                           "slave1:port=1,state=bg_transfer,offset=0,lag=0,type=main-channel\r\n")
                          .attached_n,
                      1);
}

TEST(a_former_stream_ends_one_byte_before_the_second_offset)
{
    struct hs_guard_info i =
        info(MASTER "master_replid:a\r\nmaster_replid2:a\r\nsecond_repl_offset:51\r\n");
    ck_assert_uint_eq(i.former_history, i.history);
    ck_assert_int_eq(i.former_offset, 50);
    ck_assert_int_lt(info(MASTER "second_repl_offset:-1\r\n").former_offset, 0);
}

#define ERRORS(n) "# Server\r\nvalkey_version:8.1.1\r\nunexpected_error_replies:" #n "\r\n"
#define FAILED(command, n) "# Commandstats\r\ncmdstat_" command ":calls=9,failed_calls=" #n "\r\n"

TEST(rejected_commands_count_by_what_they_concern, .loops = 5)
{
    static const struct {
        const char *text;
        int64_t rejected_n, writes_n;
    } rows[] = {
        {ERRORS(3) FAILED("hset", 3), 3, 3},
        {ERRORS(3) FAILED("cluster|setslot", 3), 0, 0},
        {ERRORS(3) FAILED("cluster|setslot", 2), 1, 1},
        {ERRORS(3) FAILED("cluster|setslot", 4), 3, 0}, /* clients have sent some */
        {ERRORS(3) FAILED("function|load", 3), 3, 0},
    };
    struct hs_guard_info i = info(ERRORS(0));
    parse(rows[_i].text, &i);
    parse(ERRORS(3), &i);
    ck_assert_int_eq(i.health.rejections.n, rows[_i].rejected_n);
    ck_assert_int_eq(i.health.rejections.writes_n, rows[_i].writes_n);
    parse(ERRORS(0) "# Commandstats\r\n", &i);
    ck_assert(i.health.rejections.n == 0 && i.health.rejections.writes_n == 0);
}

TEST(earlier_failures_of_clients_explain_no_rejection, .loops = 2)
{
    struct hs_guard_info i =
        info(_i ? ERRORS(0) FAILED("function|load", 1) : ERRORS(0) FAILED("cluster|setslot", 1));
    parse(ERRORS(0), &i);
    parse(_i ? ERRORS(1) FAILED("function|load", 1) : ERRORS(1) FAILED("cluster|setslot", 1), &i);
    ck_assert(i.health.rejections.n == 1 && i.health.rejections.writes_n == 1);
    parse(_i ? ERRORS(2) FAILED("function|load", 2) : ERRORS(2) FAILED("cluster|setslot", 2), &i);
    ck_assert_int_eq(i.health.rejections.n, _i ? 2 : 1);
    ck_assert_int_eq(i.health.rejections.writes_n, 1);
}

TEST(failures_count_from_zero_after_a_reset_or_a_restart, .loops = 2)
{
    struct hs_guard_info i = info(ERRORS(0) FAILED("cluster|setslot", 2));
    parse(_i ? ERRORS(2) "run_id:1e7c\r\n" FAILED("cluster|setslot", 2)
             : ERRORS(1) FAILED("cluster|setslot", 1),
          &i);
    ck_assert(i.health.rejections.n == 0 && i.health.rejections.writes_n == 0);
}

/* Guards ask for Commandstats only once their view has the server as a replica. */
TEST(errors_count_unless_a_report_as_a_master_had_them, .loops = 2)
{
    struct hs_guard_info i = info(_i ? ERRORS(2) REPLICA : ERRORS(2) MASTER);
    parse(ERRORS(2) REPLICA FAILED("hset", 2), &i);
    ck_assert_int_eq(i.health.rejections.writes_n, _i ? 2 : 0);
}

TEST(a_reset_of_the_statistics_does_not_hide_that_a_server_evicts)
{
    struct hs_guard_info i = info("# Server\r\nevicted_keys:7\r\n");
    parse("# Server\r\nevicted_keys:0\r\n", &i);
    parse("# Server\r\nevicted_keys:0\r\n", &i);
    ck_assert(i.health.had_evicted);
    parse("# Server\r\nrun_id:1e7c\r\nevicted_keys:0\r\n", &i);
    ck_assert(!i.health.had_evicted);
}

TEST(the_clock_expiry_and_failed_rewrites_are_read)
{
    ck_assert(
        info(
            "# Server\r\nserver_time_usec:1798507200123456\r\ndb0:keys=1,expires=0,subexpiry=1\r\n")
            .health.has_expiry);
    ck_assert_int_eq(extra.clock_ms, 1798507200123);
    ck_assert(info("db0:keys=1,expires=0,keys_with_volatile_items=1\r\n").health.has_expiry);
    ck_assert(!info("db0:keys=1,expires=0,subexpiry=0\r\n").health.has_expiry);
    info("# Server\r\n# Persistence\r\naof_enabled:1\r\naof_last_bgrewrite_status:err\r\n");
    ck_assert(extra.has_rewrite_error);
    ck_assert(info("# Server\r\nshutdown_in_milliseconds:9000\r\n").health.refuses_writes);
}

TEST(redis_6_needs_no_command_statistics)
{
    struct hs_guard_info i =
        info("# Server\r\nredis_version:6.2.14\r\nunexpected_error_replies:2\r\n" REPLICA);
    ck_assert_int_eq(i.health.rejections.writes_n, 2);
    ck_assert_uint_eq(extra.redis_version, 602);
}

TEST(offsets_and_counters_keep_their_full_range)
{
    struct hs_guard_info i =
        info("# Server\r\nevicted_keys:9223372036854775807\r\n"
             "maxmemory:18446744073709551615\r\nuptime_in_seconds:-5\r\nrole:slave\r\n"
             "slave_repl_offset:9223372036854775806\r\n"
             "slave_read_repl_offset:9223372036854775807\r\n"
             "second_repl_offset:2000000000000002\r\n");
    ck_assert_int_eq(i.offset, INT64_MAX - 1);
    ck_assert_int_eq(i.read_offset, INT64_MAX);
    ck_assert_int_eq(i.former_offset, 2000000000000001);
    ck_assert_int_eq(i.health.evicted_n, INT64_MAX);
    ck_assert_int_eq(i.health.memory_max, HS_GUARD_SIZE_MAX);
    ck_assert_int_eq(i.up_s, -5);
}

TEST(a_number_that_cannot_be_read_changes_nothing)
{
    static const struct {
        const char *text, *field;
    } rows[] = {
        {"role:slave\r\nslave_repl_offset:9223372036854775808\r\n", "slave_repl_offset"},
        {"role:slave\r\nslave_repl_offset:-7\r\n", "slave_repl_offset"},
        {"role:master\r\nmaster_repl_offset:2e15\r\n", "master_repl_offset"},
        {"role:master\r\n", "master_repl_offset"},
        {MASTER "slave0:ip=a,port=1,offset=x,lag=0\r\n", "offset"},
        {REPLICA "master_port:65536\r\n", "master_port"},
        {REPLICA "master_link_down_since_seconds:9223372036854775807",
         "master_link_down_since_seconds"},
        {"# Server\r\nmaxmemory:1gb\r\n", "maxmemory"},
        {"# Server\r\nunexpected_error_replies:-\r\n", "unexpected_error_replies"},
        {"# Keyspace\r\ndb0:keys=1152921504606846976\r\ndb1:keys=1\r\n", "keys"},
    };
    for (size_t row = 0; row < sizeof(rows) / sizeof(rows[0]); row++) {
        struct hs_guard_info i = {.offset = 77, .keys = 5};
        ck_assert_msg(!is_readable(rows[row].text, &i), "%s", rows[row].text);
        ck_assert_str_eq(extra.unreadable, rows[row].field);
        ck_assert(i.offset == 77 && i.keys == 5 && !i.is_replica);
    }
}
