/* CONFIG SET: what it accepts, what that changes, and whom it blames. */
/* test: group=waiting load=50 jobs=quick,asan */
#include "commands_fake.h"

#define FAILED(name, why) \
    "-ERR CONFIG SET failed (possibly related to argument '" name "') - " why "\r\n"

TEST(a_data_store_directive_is_accepted_and_changes_nothing)
{
    ck_reply("config set appendonly yes", "+OK\r\n");
    ck_reply("config set save \"\" maxmemory 100mb repl-timeout 5", "+OK\r\n");
    ck_reply("config get repl-timeout", "*0\r\n");
    ck_reply("config set AppendOnly yes loglevel verbose", "+OK\r\n");
    ck_reply("config set appendonlyx yes",
             "-ERR Unknown option or number of arguments for CONFIG SET - 'appendonlyx'\r\n");
    ck_reply("config set appendonly yes APPENDONLY no",
             FAILED("APPENDONLY", "duplicate parameter"));
    ck_reply("config set appendonly yes port 1", FAILED("port", "can't set immutable config"));
}

/* Tools look them up in the answer. */
TEST(what_holds_without_data_is_shown)
{
    ck_reply("config set maxmemory 100mb databases 16", "+OK\r\n");
    ck_reply("config get maxmemory", "*2\r\n$9\r\nmaxmemory\r\n$1\r\n0\r\n");
    ck_reply("config get Save timeout",
             "*4\r\n$7\r\ntimeout\r\n$1\r\n0\r\n$4\r\nSave\r\n$0\r\n\r\n");
    ck_reply("config get maxmem* data*",
             "*8\r\n$17\r\nmaxmemory-clients\r\n$9\r\n268435456\r\n"
             "$9\r\ndatabases\r\n$1\r\n1\r\n$9\r\nmaxmemory\r\n$1\r\n0\r\n"
             "$16\r\nmaxmemory-policy\r\n$10\r\nnoeviction\r\n");
    const char *name, *value;
    for (uint32_t i = 0; (name = hs_conf_fixed(i, &value)) != NULL; i++)
        ck_assert_msg(hs_conf_is_ignored(name, strlen(name)), "%s", name);
}

TEST(the_pair_that_breaks_the_whole_is_named)
{
    fake.view.conf.ping_interval_ms = 1000;
    fake.requests_n = 0;
    ck_reply("config set loglevel verbose cluster-node-timeout 1000 appendonly yes",
             FAILED("cluster-node-timeout",
                    "cluster-ping-interval 1000 must be below cluster-node-timeout 1000"));
    ck_reply("config set loglevel verbose maxclients 10001 cluster-node-timeout 3000",
             FAILED("maxclients", "maxclients can be at most 10000 until a restart, because its "
                                  "tables are sized at start-up"));
    ck_assert_uint_eq(fake.requests_n, 0);
    /* What is wrong only on the way is not wrong. */
    ck_reply("config set cluster-node-timeout 500 cluster-ping-interval 100", "+OK\r\n");
}

TEST(rewrite_is_asked_of_the_owner)
{
    fake.admin->conf.config_file = "/no/such/file";
    ck_reply("config rewrite", "+OK\r\n");
    ck_assert_int_eq(fake.kind, HS_REQ_REWRITE);
    fake.hold = true;
    fake_run("config rewrite");
    strcpy(fake.held->base.why, "no room");
    fake.held->base.number = -1;
    ck_assert(fake.ops.reply(fake.session, fake.held, &fake.out));
    ck_assert_str_eq(fake.out.p, "-ERR Rewriting config file: no room\r\n");
}

FIXTURE(.setup = fake_setup, .teardown = fake_teardown);
