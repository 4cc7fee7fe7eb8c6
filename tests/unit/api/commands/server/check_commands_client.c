/* CLIENT: names and what else a connection says of itself. */
/* test: group=waiting load=50 jobs=quick,asan */
#include "commands_fake.h"

/* "CLIENT SETNAME xxx" and so on, with a value of n characters. */
static const char *run_long(const char *command, int n)
{
    static char line[1024];
    int at = snprintf(line, sizeof(line), "%s ", command);
    memset(line + at, 'x', (size_t)n);
    line[at + n] = '\0';
    return fake_run(line);
}

TEST(names_have_a_length_and_the_refusal_says_so)
{
    static const char *const commands[] = {"client setname", "client setinfo lib-name",
                                           "client setinfo lib-ver", "hello 2 setname"};
    for (size_t i = 0; i < sizeof(commands) / sizeof(commands[0]); i++) {
        ck_assert_int_ne(run_long(commands[i], 255)[0], '-');
        const char *reply = run_long(commands[i], 256);
        ck_assert_msg(strstr(reply, "cannot be longer than 255 characters, this has 256") != NULL,
                      "%s: %s", commands[i], reply);
    }
    ck_reply("client setname \"\"", "+OK\r\n");
    ck_reply("client getname", "$-1\r\n");
}

TEST(tracking_is_off_until_it_is_asked_for)
{
    ck_reply("client getredir", ":-1\r\n");
    ck_reply("client trackinginfo", "*6\r\n$5\r\nflags\r\n*1\r\n$3\r\noff\r\n$8\r\nredirect\r\n"
                                    ":-1\r\n$8\r\nprefixes\r\n*0\r\n");
    ck_reply("client tracking on optin noloop", "+OK\r\n");
    ck_reply("client getredir", ":0\r\n");
    ck_assert_ptr_nonnull(strstr(fake_run("client info"), " flags=t "));
    ck_assert_ptr_nonnull(strstr(fake_run("client info"), " redir=0 "));
    fake_run("hello 3");
    ck_reply("client trackinginfo",
             "%3\r\n$5\r\nflags\r\n~3\r\n$2\r\non\r\n$5\r\noptin\r\n$6\r\nnoloop\r\n"
             "$8\r\nredirect\r\n:0\r\n$8\r\nprefixes\r\n*0\r\n");
    ck_reply("client caching yes", "+OK\r\n");
    fake_run("reset");
    ck_reply("client getredir", ":-1\r\n");
}

TEST(prefixes_are_kept_until_tracking_ends)
{
    ck_reply("client tracking on bcast prefix a prefix b", "+OK\r\n");
    ck_reply("client tracking on bcast prefix c", "+OK\r\n");
    ck_assert_ptr_nonnull(strstr(fake_run("client trackinginfo"),
                                 "prefixes\r\n*3\r\n$1\r\na\r\n$1\r\nb\r\n$1\r\nc\r\n"));
    ck_reply("client tracking off", "+OK\r\n");
    ck_assert_ptr_nonnull(strstr(fake_run("client trackinginfo"), "prefixes\r\n*0\r\n"));
}

#define OVERLAPS(a, what, b) \
    "-ERR Prefix '" a "' overlaps with " what " prefix '" b \
    "'. Prefixes for a single client must not overlap."

/* Asked of Redis 7.0 and 8.0 and Valkey 9.1. */
TEST(prefixes_may_not_overlap)
{
    ck_line("client tracking on bcast prefix foo prefix foobar",
            OVERLAPS("foo", "another provided", "foobar"));
    ck_line("client tracking on bcast prefix ab prefix c prefix ab",
            OVERLAPS("ab", "another provided", "ab"));
    ck_reply("client getredir", ":-1\r\n");
    ck_line("client tracking on bcast prefix foo prefix bar", "+OK");
    ck_line("client tracking on bcast prefix f", OVERLAPS("f", "an existing", "foo"));
    ck_line("client tracking on bcast prefix x prefix \"\"", OVERLAPS("x", "another provided", ""));
    ck_line("client tracking on bcast prefix \"\"", OVERLAPS("", "an existing", "bar"));
    ck_line("client tracking on bcast", "+OK"); /* all keys, said without a prefix */
    ck_line("client tracking on bcast", "+OK");
    ck_assert_ptr_nonnull(strstr(fake_run("client trackinginfo"),
                                 "prefixes\r\n*3\r\n$0\r\n\r\n$3\r\nbar\r\n$3\r\nfoo\r\n"));
}

/* From `first` to before `end`, in `len` digits: none begins another. */
static const char *track(int first, int end, int len)
{
    static char line[100000];
    int at = snprintf(line, sizeof(line), "client tracking on bcast");
    for (int i = first; i < end; i++)
        at += snprintf(line + at, sizeof(line) - (size_t)at, " prefix %0*d", len, i);
    return fake_run(line);
}

TEST(prefixes_have_a_bound)
{
    static const char refusal[] =
        "-ERR a client can have 1000 prefixes at most, and 64 kB of them\r\n";
    ck_assert_str_eq(track(0, 1001, 4), refusal);
    ck_assert_str_eq(track(0, 50, 1024), "+OK\r\n");
    ck_assert_str_eq(track(50, 65, 1024), refusal);
    ck_assert_str_eq(track(50, 64, 1024), "+OK\r\n");
    ck_reply("client tracking off", "+OK\r\n");
    ck_assert_str_eq(track(0, 1000, 4), "+OK\r\n");
    ck_reply("client tracking on bcast prefix x", refusal);
    ck_reply("client getredir", ":0\r\n"); /* the others stay */
}

/* As Redis 7.0 and Valkey 9.1 answer. */
static const struct {
    const char *line, *reply;
} answers[] = {
    {"client tracking maybe", "-ERR syntax error\r\n"},
    {"client tracking on redirect", "-ERR syntax error\r\n"},
    {"client tracking on redirect 999",
     "-ERR The client ID you want redirect to does not exist\r\n"},
    {"client tracking on redirect 1", "+OK\r\n"},
    {"client tracking on prefix a", "-ERR PREFIX option requires BCAST mode to be enabled\r\n"},
    {"client tracking on bcast optin", "-ERR OPTIN and OPTOUT are not compatible with BCAST\r\n"},
    {"client tracking on optin optout",
     "-ERR You can't specify both OPTIN mode and OPTOUT mode\r\n"},
    {"client tracking off", "+OK\r\n"},
    {"client caching yes", "-ERR CLIENT CACHING can be called only when the client is in tracking "
                           "mode with OPTIN or OPTOUT mode enabled\r\n"},
    {"client pause 10", "+OK\r\n"},
    {"client pause 10 write", "+OK\r\n"},
    {"client pause 10 foo", "-ERR CLIENT PAUSE mode must be WRITE or ALL\r\n"},
    {"client pause x", "-ERR timeout is not an integer or out of range\r\n"},
    {"client pause -1", "-ERR timeout is negative\r\n"},
    {"client unpause", "+OK\r\n"},
    {"client unblock 5", ":0\r\n"},
    {"client unblock 5 foo", "-ERR CLIENT UNBLOCK reason should be TIMEOUT or ERROR\r\n"},
    {"client capa redirect", "+OK\r\n"},
    {"script exists a b", "*2\r\n:0\r\n:0\r\n"},
    {"script flush", "+OK\r\n"},
    {"script flush sync", "+OK\r\n"},
    {"script flush foo", "-ERR SCRIPT FLUSH only support SYNC|ASYNC option\r\n"},
    {"script kill", "-NOTBUSY No scripts in execution right now.\r\n"},
    {"script load \"return 1\"", "$40\r\ne0e1f9fabfc9d4800c877a703b823ac0578ff8db\r\n"},
    {"script show x", "-NOSCRIPT No matching script.\r\n"},
    {"script debug no", "+OK\r\n"},
    {"function load \"#!lua name=x\\nreturn 1\"", "$1\r\nx\r\n"},
    {"function load replace \"#!lua name=lib\"", "$3\r\nlib\r\n"},
    {"function load foo", "-ERR Missing library metadata\r\n"},
    {"function load \"#!lua\\n name=x\"", "-ERR Library name was not given\r\n"},
    {"function kill", "-NOTBUSY No scripts in execution right now.\r\n"},
    {"memory purge", "+OK\r\n"},
    {"waitaof 0 0 0", "*2\r\n:0\r\n:0\r\n"},
};

TEST(clients_get_the_stock_servers_answers, .loops = ROWS(answers))
{
    ck_reply(answers[_i].line, answers[_i].reply);
}

FIXTURE(.setup = fake_setup, .teardown = fake_teardown);
