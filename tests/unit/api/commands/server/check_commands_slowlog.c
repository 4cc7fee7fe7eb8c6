/* SLOWLOG: what is kept, for how long, and what of it is shown. */
/* test: group=waiting load=50 jobs=quick,asan */
#include "commands_fake.h"

#include <unistd.h>

#define WHO "$14\r\n127.0.0.1:5000\r\n$0\r\n\r\n"

static void keep(int64_t slower_us, int64_t max_len)
{
    fake.view.conf.slowlog_slower_us = slower_us;
    fake.view.conf.slowlog_max_len = max_len;
}

/* The arguments, address and name of an entry, 0 for the newest; its id too. */
static const char *entry(int n, int *id)
{
    const char *at = fake_run("slowlog get -1");
    for (; n >= 0; n--) {
        at = strstr(at + 1, "\n*6\r\n");
        ck_assert_msg(at != NULL, "%d entries are missing in %s", n + 1, fake.out.p);
    }
    ck_assert_int_eq(sscanf(at, "\n*6\r\n:%d\r\n", id), 1);
    for (int line = 0; line < 4; line++)
        at = strchr(at + 1, '\n');
    return at + 1;
}

#define ck_entry(n, expected_id, text) \
    do { \
        int id; \
        const char *got = entry(n, &id); \
        ck_assert_int_eq(id, expected_id); \
        ck_assert_msg(strncmp(got, text WHO, strlen(text WHO)) == 0, "%s", got); \
    } while (0)

TEST(slow_commands_are_kept_newest_first)
{
    fake_run("ping");
    ck_reply("slowlog len", ":0\r\n");
    keep(0, 128);
    fake_run("echo a");
    fake_run("select 1"); /* an error took its time too */
    fake_run("get k");    /* refused before it ran */
    fake_run("echo");
    keep(1000000, 128);
    ck_reply("slowlog len", ":2\r\n");
    ck_entry(0, 1, "*2\r\n$6\r\nselect\r\n$1\r\n1\r\n");
    ck_entry(1, 0, "*2\r\n$4\r\necho\r\n$1\r\na\r\n");
    ck_assert_int_eq(strncmp(fake_run("slowlog get 1"), "*1\r\n*6\r\n:1\r\n", 12), 0);
    ck_reply("slowlog get 0", "*0\r\n");
    ck_reply("slowlog reset", "+OK\r\n");
    ck_reply("slowlog get", "*0\r\n");
}

TEST(the_oldest_give_way)
{
    keep(0, 3);
    for (int i = 0; i < 5; i++)
        fake_run("ping");
    keep(-1, 3);
    ck_reply("slowlog len", ":3\r\n");
    ck_entry(0, 4, "*1\r\n$4\r\nping\r\n");
    ck_entry(2, 2, "*1\r\n$4\r\nping\r\n");
    keep(0, 0);
    fake_run("ping");
    ck_reply("slowlog len", ":3\r\n");
    keep(0, 1);
    fake_run("ping");
    keep(-1, 1);
    ck_reply("slowlog len", ":1\r\n");
}

/* What the owner does for it takes at least 30 ms. */
static void run_slowly(const char *line)
{
    fake.hold = true;
    fake_run(line);
    usleep(30000);
    fake.ops.reply(fake.session, fake.held, &fake.out);
    fake.hold = false;
}

TEST(time_with_the_owner_counts_but_not_that_of_messages)
{
    keep(60000000, 128);
    run_slowly("cluster saveconfig");
    keep(20000, 128);
    run_slowly("publish c m");
    ck_reply("slowlog len", ":0\r\n");
    run_slowly("cluster bumpepoch");
    ck_reply("slowlog len", ":1\r\n");
    ck_entry(0, 0, "*2\r\n$7\r\ncluster\r\n$9\r\nbumpepoch\r\n");
}

TEST(commands_of_a_transaction_are_kept_one_by_one)
{
    keep(0, 128);
    fake_run("multi");
    fake_run("echo a");
    fake_run("cluster bumpepoch");
    fake_run("exec");
    keep(-1, 128);
    ck_reply("slowlog len", ":3\r\n");
    ck_entry(0, 2, "*2\r\n$7\r\ncluster\r\n$9\r\nbumpepoch\r\n");
    ck_entry(1, 1, "*2\r\n$4\r\necho\r\n$1\r\na\r\n");
    ck_entry(2, 0, "*1\r\n$5\r\nmulti\r\n");
}

#define HIDDEN "$10\r\n(redacted)\r\n"

TEST(passwords_are_not_shown)
{
    static const struct {
        const char *line, *shown;
    } lines[] = {
        {"auth default x", "*3\r\n$4\r\nauth\r\n" HIDDEN HIDDEN WHO},
        {"hello 2 auth default x", "*5\r\n$5\r\nhello\r\n$1\r\n2\r\n$4\r\nauth\r\n" HIDDEN HIDDEN},
        {"config set requirepass x timeout 1",
         "*6\r\n$6\r\nconfig\r\n$3\r\nset\r\n$11\r\nrequirepass\r\n" HIDDEN
         "$7\r\ntimeout\r\n$1\r\n1\r\n"},
        {"config set metrics-password x",
         "*4\r\n$6\r\nconfig\r\n$3\r\nset\r\n$16\r\nmetrics-password\r\n" HIDDEN},
        {"acl setuser u on >x", "*5\r\n$3\r\nacl\r\n$7\r\nsetuser\r\n" HIDDEN HIDDEN HIDDEN},
    };
    int id;
    for (size_t i = 0; i < sizeof(lines) / sizeof(lines[0]); i++) {
        keep(0, 128);
        fake_run(lines[i].line);
        keep(-1, 128);
        const char *got = entry(0, &id);
        ck_assert_msg(strncmp(got, lines[i].shown, strlen(lines[i].shown)) == 0, "%s", got);
    }
}

TEST(long_commands_are_cut)
{
    char line[512] = "client list id";
    int id;
    keep(0, 128);
    for (int i = 0; i < 30; i++)
        strcat(line, " 1");
    fake_run(line);
    snprintf(line, sizeof(line), "echo %0130d", 1);
    fake_run(line);
    keep(-1, 128);
    const char *got = entry(1, &id);
    ck_assert_int_eq(strncmp(got, "*32\r\n", 5), 0);
    ck_assert_ptr_nonnull(strstr(got, "$1\r\n1\r\n$22\r\n... (2 more arguments)\r\n" WHO));
    got = entry(0, &id);
    ck_assert_ptr_nonnull(strstr(got, "\r\n$146\r\n00"));
    ck_assert_ptr_nonnull(strstr(got, "00... (2 more bytes)\r\n" WHO));
}

TEST(a_count_is_a_number_from_minus_one_on)
{
    static const char error[] = "-ERR count should be greater than or equal to -1\r\n";
    ck_reply("slowlog get -2", error);
    ck_reply("slowlog get x", error);
    ck_assert_ptr_nonnull(strstr(fake_run("slowlog get 1 2"), "Try SLOWLOG HELP."));
}

FIXTURE(.setup = fake_setup, .teardown = fake_teardown);
