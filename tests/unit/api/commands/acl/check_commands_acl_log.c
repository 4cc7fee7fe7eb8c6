/* ACL LOG: what somebody was refused, how often, and who it was. */
/* test: group=waiting load=50 jobs=quick,asan */
#include "commands_fake.h"

static void set_user(const char *name, const char *rules)
{
    struct hs_user u;
    hs_user_reset(&u);
    for (size_t n; *rules != '\0'; rules += n + (rules[n] == ' ')) {
        n = strcspn(rules, " ");
        ck_assert_ptr_null(hs_user_rule(&u, rules, n));
    }
    ck_assert_ptr_null(hs_user_put(&fake.view.conf, name, strlen(name), &u));
    fake.view.conf_n++;
}

static void setup(void)
{
    fake_setup();
    set_user("u", "on >pw +ping +multi +exec +publish +subscribe +psubscribe &a*");
    set_user("admin", "on nopass ~* &* +@all");
}

/* Each entry as "count reason context object username", the newest first. */
static const char *kept(const char *line)
{
    static char text[8192];
    size_t n = 0;
    text[0] = '\0';
    fake_run("auth admin x");
    const char *at = fake_run(line);
    while ((at = strstr(at, "$5\r\ncount\r\n:")) != NULL) {
        char word[4][256];
        int count;
        int got = sscanf(at,
                         "$5\r\ncount\r\n:%d\r\n$6\r\nreason\r\n$%*d\r\n%255s\r\n"
                         "$7\r\ncontext\r\n$%*d\r\n%255s\r\n$6\r\nobject\r\n$%*d\r\n%255s\r\n"
                         "$8\r\nusername\r\n$%*d\r\n%255s",
                         &count, word[0], word[1], word[2], word[3]);
        ck_assert_msg(got == 5, "%s", at);
        n += (size_t)snprintf(text + n, sizeof(text) - n, "%d %s %s %s %s; ", count, word[0],
                              word[1], word[2], word[3]);
        at++;
    }
    return text;
}

TEST(logins_commands_and_channels_that_were_refused_are_kept)
{
    fake_run("AUTH u no");
    fake_run("auth u pw");
    fake_run("ConFig Set port 1");
    fake_run("echo a");
    fake_run("publish b x");
    fake_run("subscribe a1 b");
    fake_run("psubscribe a?");
    fake_run("get k"); /* not one of its commands */
    fake_run("nosuch");
    fake_run("ping a b c");
    fake_run("hello 2 auth nobody x");
    ck_assert_str_eq(kept("acl log"),
                     "1 auth toplevel hello nobody; 1 command toplevel get u; "
                     "1 channel toplevel a? u; 2 channel toplevel b u; 1 command toplevel echo u; "
                     "1 command toplevel config|set u; 1 auth toplevel AUTH u; ");
}

TEST(one_that_is_refused_again_is_counted_and_is_the_newest)
{
    fake_run("auth u no");
    fake_run("auth w no");
    fake_run("auth u no");
    ck_assert_str_eq(kept("acl log"), "2 auth toplevel auth u; 1 auth toplevel auth w; ");
}

TEST(a_transaction_is_told_apart)
{
    fake_run("auth u pw");
    fake_run("echo a");
    fake_run("multi");
    fake_run("echo a");
    fake_run("exec");
    fake_run("multi");
    fake_run("ping");
    set_user("u", "-@all +exec"); /* before EXEC runs it */
    fake_run("exec");
    ck_assert_str_eq(kept("acl log"), "1 command multi ping u; 1 command multi echo u; "
                                      "1 command toplevel echo u; ");
}

/* As if `user` had not logged in at that time. */
static void deny(const char *user, int64_t at_ms)
{
    const struct hs_arg argv[] = {{"auth", 4}, {user, strlen(user)}, {"x", 1}};
    struct session *s = fake.session;
    struct call c = {.s = s, .a = fake.admin, .argv = argv, .argc = 3, .view = &fake.view};
    commands_acl_denied(&c, COMMANDS_DENIED_AUTH, &argv[1], at_ms);
}

TEST(after_a_minute_it_is_another_entry)
{
    const int64_t now_ms = commands_now_ms();
    deny("a", now_ms - 200000);
    deny("a", now_ms - 140000);
    deny("a", now_ms - 79999);
    const char *reply = fake_run("acl log");
    const char *ids = strstr(reply, "$8\r\nentry-id\r\n:1\r\n");
    ck_assert_ptr_nonnull(ids);
    ck_assert_ptr_nonnull(strstr(ids, "$8\r\nentry-id\r\n:0\r\n"));
    char times[128];
    snprintf(times, sizeof(times),
             "$17\r\ntimestamp-created\r\n:%lld\r\n$22\r\ntimestamp-last-updated\r\n:%lld\r\n",
             (long long)now_ms - 200000, (long long)now_ms - 140000);
    ck_assert_ptr_nonnull(strstr(ids, times));
    ck_assert_ptr_nonnull(strstr(ids, "$11\r\nage-seconds\r\n$"));
    ck_assert_ptr_nonnull(strstr(ids, "$11\r\nclient-info\r\n"));
    ck_assert_ptr_nonnull(strstr(ids, " addr=127.0.0.1:5000 "));
}

TEST(the_oldest_give_way)
{
    char name[300];
    fake.view.conf.acllog_max_len = 3;
    for (int i = 0; i < 5; i++) {
        snprintf(name, sizeof(name), "n%d", i);
        deny(name, 0);
    }
    ck_assert_str_eq(kept("acl log 100"), "1 auth toplevel auth n4; 1 auth toplevel auth n3; "
                                          "1 auth toplevel auth n2; ");
    ck_assert_str_eq(kept("acl log 1"), "1 auth toplevel auth n4; ");
    ck_reply("acl log 0", "*0\r\n");
    ck_reply("acl log -1", "*0\r\n");
    ck_line("acl log x", "-ERR value is not an integer or out of range");
    ck_line("acl log reset", "+OK");
    ck_reply("acl log", "*0\r\n");
    memset(name, 'x', sizeof(name) - 1);
    name[sizeof(name) - 1] = '\0';
    deny(name, 0);
    ck_assert_ptr_nonnull(strstr(fake_run("acl log"), "xxx...\r\n"));
    fake.view.conf.acllog_max_len = 0;
    deny("a", 0);
    ck_assert_ptr_null(strstr(fake_run("acl log"), "$1\r\na\r\n"));
}

TEST(info_counts_them_whatever_is_kept)
{
    fake.view.conf.acllog_max_len = 0;
    fake_run("auth u no");
    fake_run("auth u no");
    fake_run("auth u pw");
    fake_run("echo a");
    fake_run("publish b x");
    fake_run("auth admin x");
    ck_assert_ptr_nonnull(strstr(fake_run("info stats"), "acl_access_denied_auth:2\r\n"
                                                         "acl_access_denied_cmd:1\r\n"
                                                         "acl_access_denied_key:0\r\n"
                                                         "acl_access_denied_channel:1\r\n"));
}

FIXTURE(.setup = setup, .teardown = fake_teardown);
