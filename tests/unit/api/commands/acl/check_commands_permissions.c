/* Users with fewer rights than all: who may log in, which commands each may run, and what
 * becomes of connections when rights change. */
/* test: group=waiting load=50 jobs=quick,asan */
#include "commands_fake.h"
#include "hearsay/failover.h"

/* As docs/reference/access.md advises for who only looks. */
#define VIEWER "on >pw &* +@all -@dangerous -@write -publish -spublish +info +role"

static const char viewer_commands[] =
    "acl|cat acl|genpass acl|whoami asking auth client|caching client|capa client|getname "
    "client|getredir client|id client|info client|no-touch client|reply client|setinfo "
    "client|setname client|tracking client|trackinginfo cluster|countkeysinslot "
    "cluster|getkeysinslot cluster|info cluster|keyslot cluster|links cluster|myid "
    "cluster|myshardid cluster|nodes cluster|shards cluster|slot-stats cluster|slots "
    "command|count command|docs command|getkeys command|info command|list dbsize debug|help "
    "discard echo exec function|dump function|kill function|list function|stats "
    "hearsay|events hearsay|guard hearsay|links hearsay|members hearsay|services "
    "hearsay|status hearsay|topology hearsay|why "
    "hello info multi "
    "ping psubscribe pubsub|channels pubsub|numpat pubsub|numsub pubsub|shardchannels "
    "pubsub|shardnumsub punsubscribe quit randomkey readonly readwrite reset role scan "
    "script|debug script|exists script|flush script|kill script|load script|show select "
    "ssubscribe subscribe sunsubscribe time unsubscribe unwatch wait waitaof watch "
    "memory|doctor memory|malloc-stats memory|purge memory|stats ";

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

static void reopen(void)
{
    fake.ops.close(fake.session);
    fake_open();
}

/* ---- which commands ---- */

static bool may(const char *user, const struct commands_cmd *top, const struct commands_cmd *cmd,
                const char *third)
{
    char why[COMMANDS_DENIAL_LEN];
    const struct hs_arg argv[] = {
        {top->name, strlen(top->name)}, {cmd->name, strlen(cmd->name)}, {third, strlen(third)}};
    const struct commands_order o = {top, cmd, argv, third[0] != '\0' ? 3 : 2};
    return commands_user_may(&fake.view.conf, user, &o, why);
}

/* All that is not about keys: those are answered with a redirection, whoever asks. */
static void list_allowed(const char *user, char *to, size_t n)
{
    size_t used = 0;
    to[0] = '\0';
    for (size_t i = 0; i < commands_n(); i++) {
        const struct commands_cmd *top = commands_command(i);
        if (top->subs == NULL && top->run != commands_keys_run && may(user, top, top, ""))
            used += (size_t)snprintf(to + used, n - used, "%s ", top->name);
        for (const struct commands_cmd *s = top->subs; s != NULL && s->name != NULL; s++)
            if (s->run != commands_keys_run && s->run != commands_help && may(user, top, s, ""))
                used += (size_t)snprintf(to + used, n - used, "%s|%s ", top->name, s->name);
    }
}

/* Whoever adds a command sees here what a user may do with it who only looks, and decides. */
TEST(who_only_looks_may_run_these_commands_and_no_others)
{
    char allowed[8192];
    set_user("viewer", VIEWER);
    list_allowed("viewer", allowed, sizeof(allowed));
    ck_assert_str_eq(allowed, viewer_commands);
}

TEST(every_command_reads_or_changes)
{
    const struct hs_arg name = {"hearsay", 7};
    for (size_t i = 0; i < commands_n(); i++) {
        const struct commands_cmd *top = commands_command(i);
        ck_assert_msg((top->flags & READ) == 0 || (top->flags & (WRITE | ADMIN)) == 0, "%s",
                      top->name);
        for (const struct commands_cmd *s = top->subs; s != NULL && s->name != NULL; s++)
            ck_assert_msg((s->flags & READ) == 0 || (s->flags & (WRITE | ADMIN)) == 0, "%s|%s",
                          top->name, s->name);
    }
    for (const struct commands_cmd *s = commands_find(&name)->subs; s->name != NULL; s++)
        ck_assert_msg(s->run == commands_help || (s->flags & (READ | ADMIN)) != 0 ||
                          strcmp(s->name, "ask") == 0 || strcmp(s->name, "reply") == 0,
                      "HEARSAY %s is neither in @read nor in @admin", s->name);
}

TEST(asking_and_replying_follow_the_rules_for_publish)
{
    static const struct {
        const char *rules;
        bool may;
    } users[] = {{"+publish", true},
                 {"+@pubsub", true},
                 {"+@all -publish", false},
                 {"+hearsay", false},
                 {"+@all -hearsay", false},
                 {"+@read +@admin", false},
                 {"+hearsay|ask +hearsay|reply", true}};
    const struct hs_arg paths[] = {{"hearsay|ask", 11}, {"hearsay|reply", 13}};
    for (size_t i = 0; i < 2 * sizeof(users) / sizeof(users[0]); i++) {
        const struct commands_cmd *top, *cmd = commands_find_path(&paths[i % 2], &top);
        set_user("u", users[i / 2].rules);
        ck_assert_msg(may("u", top, cmd, "") == users[i / 2].may, "%s", users[i / 2].rules);
    }
}

TEST(a_guard_is_looked_at_by_readers_and_ordered_by_admins)
{
    const struct hs_arg path = {"hearsay|guard", 13};
    const struct commands_cmd *top, *guard = commands_find_path(&path, &top);
    static const char *const orders[] = {"pause", "resume", "switchover", "ask", "new-one"};
    set_user("reader", "on nopass +@read");
    set_user("viewer", VIEWER);
    set_user("admin", "on nopass +@admin");
    set_user("keeper", "on nopass +hearsay|guard");
    set_user("barred", "on nopass +@all -hearsay|guard");
    ck_assert(may("reader", top, guard, "") && may("reader", top, guard, "CHECK"));
    ck_assert(may("viewer", top, guard, "") && may("viewer", top, guard, "check"));
    ck_assert(!may("admin", top, guard, "") && !may("barred", top, guard, ""));
    for (size_t i = 0; i < sizeof(orders) / sizeof(orders[0]); i++) {
        ck_assert(!may("reader", top, guard, orders[i]) && !may("viewer", top, guard, orders[i]));
        ck_assert(may("admin", top, guard, orders[i]) && may("keeper", top, guard, orders[i]));
        ck_assert(!may("barred", top, guard, orders[i]));
    }
}

#define NOPERM(what) "-NOPERM User u has no permissions to " what "\r\n"

static const struct {
    const char *rules, *line, *reply;
} judged[] = {
    {"+ping", "ping", "+PONG\r\n"},
    {"+ping", "echo a", NOPERM("run the 'echo' command")},
    {"+@all -cluster|forget", "cluster forget x", NOPERM("run the 'cluster|forget' command")},
    {"+@all -cluster +cluster|keyslot", "cluster myid", NOPERM("run the 'cluster|myid' command")},
    {"+@all -cluster +cluster|keyslot", "CLUSTER KEYSLOT a", ":15495\r\n"},
    {"+cluster|keyslot -cluster", "cluster keyslot a", NOPERM("run the 'cluster|keyslot' command")},
    {"+select|0", "select 0", "+OK\r\n"},
    {"+select|0", "select 1", NOPERM("run the 'select' command")},
    {"+@connection -@dangerous", "client id", ":2\r\n"},
    {"+@connection -@dangerous", "client list", NOPERM("run the 'client|list' command")},
    {"-@all", "nosuch", "-ERR unknown command 'nosuch', with args beginning with: \r\n"},
    {"-@all", "echo", "-ERR wrong number of arguments for 'echo' command\r\n"},
    {"+@all &a*", "subscribe ab", "*3\r\n$9\r\nsubscribe\r\n$2\r\nab\r\n:1\r\n"},
    {"+@all &a*", "subscribe ab b", NOPERM("access the 'b' channel")},
    {"+@all &a*", "psubscribe a*", "*3\r\n$10\r\npsubscribe\r\n$2\r\na*\r\n:1\r\n"},
    {"+@all &a*", "psubscribe ab*", NOPERM("access the 'ab*' channel")},
    {"+@all &a*", "publish b a", NOPERM("access the 'b' channel")},
    {"+@all &a*", "publish a b", ":0\r\n"},
    {"-@all", "acl whoami", NOPERM("run the 'acl|whoami' command")},
    {"+@slow", "acl whoami", "$1\r\nu\r\n"},
};

TEST(the_last_rule_about_a_command_decides, .loops = ROWS(judged))
{
    char rules[128];
    snprintf(rules, sizeof(rules), "on >pw %s", judged[_i].rules);
    set_user("u", rules);
    reopen();
    ck_line("auth u pw", "+OK");
    ck_reply(judged[_i].line, judged[_i].reply);
}

/* Messages that follow one join it, past the way that other commands take. */
TEST(messages_that_are_published_together_are_judged_each)
{
    set_user("u", "on nopass +@all &a");
    ck_line("auth u x", "+OK");
    ck_reply("publish a 1\npublish a 2\npublish b 3\npublish a 4",
             ":0\r\n:1\r\n" NOPERM("access the 'b' channel") ":0\r\n");
    ck_assert_str_eq(fake.published, "a=1 a=2 |a=4 |");
}

/* ---- who logs in ---- */

#define WRONGPASS "-WRONGPASS invalid username-password pair or user is disabled."

TEST(a_user_logs_in_with_its_passwords_while_it_is_on)
{
    set_user("u", "on >pw >other +@all");
    set_user("off", "off nopass +@all");
    ck_line("auth u no", WRONGPASS);
    ck_line("auth off x", WRONGPASS);
    ck_line("auth nobody pw", WRONGPASS);
    ck_line("auth \"u on\" pw", WRONGPASS);
    ck_line("auth U pw", WRONGPASS);
    ck_reply("acl whoami", "$7\r\ndefault\r\n");
    ck_line("auth u other", "+OK");
    ck_assert_ptr_nonnull(strstr(fake_run("client info"), " user=u "));
    ck_assert_ptr_nonnull(strstr(fake_run("hello 2 auth default x"), "$6\r\nserver\r\n"));
    ck_line("auth u pw", "+OK");
    ck_reply("acl whoami", "$1\r\nu\r\n");
    ck_line("reset", "+RESET");
    ck_reply("acl whoami", "$7\r\ndefault\r\n");
}

TEST(without_the_default_user_everybody_has_to_say_a_name)
{
    static const struct hs_client_info far = {.peer = "10.0.0.9:5000", .local = "10.0.0.1:7000"};
    set_user("default", "off");
    set_user("u", "on >pw +@all");
    reopen();
    ck_line("ping", "-NOAUTH Authentication required.");
    ck_line("auth x", WRONGPASS);
    ck_line("auth u pw", "+OK");
    ck_line("ping", "+PONG");
    fake.view.conf.protected_mode = true; /* it is for those who need no password */
    void *session = fake.ops.open(fake.ops.ctx, &far, &fake.out);
    ck_assert_ptr_nonnull(session);
    fake.ops.close(session);
}

TEST(the_default_users_rules_override_requirepass_on_a_guard_too)
{
    fake.view.conf.guard = HS_GUARD_YES;
    strcpy(fake.view.conf.requirepass, "secret");
    set_user("default", "off");
    reopen();
    ck_line("auth secret", WRONGPASS);
    set_user("default", "on >secret +info");
    ck_line("auth secret", "+OK");
    ck_assert_int_eq(strncmp(fake_run("hearsay guard ask x"), "-NOPERM ", 8), 0);
    ck_assert_int_eq(strncmp(fake_run("info server"), "$", 1), 0);
}

/* ---- changes ---- */

/* What the owner does: the next command sees it. */
static void adopt(void)
{
    ck_assert_int_eq(fake.held->base.kind, HS_REQ_CONF);
    fake.view.conf = *fake.held->base.conf;
    fake.view.conf_n++;
    fake.out.n = 0;
    fake.ops.reply(fake.session, fake.held, &fake.out);
}

TEST(a_change_counts_from_the_next_command_on)
{
    set_user("u", "on nopass +@all");
    ck_line("auth u x", "+OK");
    ck_line("ping", "+PONG");
    fake.hold = true;
    fake_run("acl setuser u -ping off");
    adopt();
    ck_assert_str_eq(fake.out.p, "+OK\r\n");
    ck_line("ping", "-NOPERM User u has no permissions to run the 'ping' command");
    ck_reply("echo a", "$1\r\na\r\n"); /* who is switched off stays, as in stock servers */
    fake_run("acl deluser u nobody");
    adopt();
    ck_assert_str_eq(fake.out.p, ":1\r\n");
    ck_assert_str_eq(fake.view.conf.users, "");
    fake_run("ping");
    ck_assert_int_eq(fake.verdict, HS_CLIENT_CLOSE);
    ck_assert_uint_eq(fake.out.n, 0);
}

TEST(who_may_not_listen_any_more_is_disconnected)
{
    static const struct hs_client_info info = {
        .peer = "127.0.0.1:6000", .loopback = true, .conn = {.ix = 7}};
    static const char words[] = "auth u x\nsubscribe ab\n";
    void *request = NULL, *other = fake.ops.open(fake.ops.ctx, &info, &fake.out);
    set_user("u", "on nopass +@all &a*");
    fake.ops.feed(other, (const uint8_t *)words, strlen(words), FAKE_TIME_NS, &fake.out, &request);
    fake.hold = true;
    fake_run("acl setuser u +get &b");
    adopt();
    fake.ops.turn(fake.ops.ctx, 0);
    ck_assert_uint_eq(fake.killed_n, 0);
    fake_run("acl setuser u resetchannels &b");
    adopt();
    fake.ops.turn(fake.ops.ctx, 0);
    ck_assert_uint_eq(fake.killed_n, 1);
    ck_assert_uint_eq(fake.killed[0], 7);
    fake.ops.close(other);
}

static const struct {
    const char *line, *reply;
} refused[] = {
    {"acl setuser u +nosuch", "-ERR Error in ACL SETUSER modifier '+nosuch': Unknown command or "
                              "category name in ACL"},
    {"acl setuser u -@nosuch", "-ERR Error in ACL SETUSER modifier '-@nosuch': Unknown command or "
                               "category name in ACL"},
    {"acl setuser u -config|nosuch", "-ERR Error in ACL SETUSER modifier '-config|nosuch': Unknown "
                                     "command or category name in ACL"},
    {"acl setuser u -select|0", "-ERR Error in ACL SETUSER modifier '-select|0': Unknown command "
                                "or category name in ACL"},
    {"acl setuser u +config|get|x", "-ERR Error in ACL SETUSER modifier '+config|get|x': Allowing "
                                    "first-arg of a subcommand is not supported"},
    {"acl setuser \"a b\"", "-ERR Usernames can't contain spaces or null characters"},
    {"acl deluser u default", "-ERR The 'default' user cannot be removed"},
    {"acl dryrun nobody get k", "-ERR User 'nobody' not found"},
    {"acl dryrun default nosuch", "-ERR Command 'nosuch' not found"},
    {"acl dryrun default get", "-ERR wrong number of arguments for 'get' command"},
    {"acl genpass 0", "-ERR ACL GENPASS argument must be the number of bits for the output "
                      "password, a positive number up to 4096"},
    {"acl load", "-ERR users are in the configuration file here, not in one of their own: CONFIG "
                 "REWRITE writes them there"},
    {"client kill user nobody", "-ERR No such user 'nobody'"},
};

TEST(what_cannot_be_is_refused, .loops = ROWS(refused))
{
    ck_line(refused[_i].line, refused[_i].reply);
    ck_assert_uint_eq(fake.requests_n, 0);
}

TEST(users_are_shown)
{
    set_user("u", "on nopass ~k &c +@all -get (+get ~x)");
    ck_reply("acl users", "*2\r\n$7\r\ndefault\r\n$1\r\nu\r\n");
    ck_reply("acl list", "*2\r\n$34\r\nuser default on nopass ~* &* +@all\r\n"
                         "$57\r\nuser u on nopass ~k resetchannels &c +@all -get (+get ~x)\r\n");
    ck_reply("acl getuser u",
             "*12\r\n$5\r\nflags\r\n*2\r\n$2\r\non\r\n$6\r\nnopass\r\n$9\r\npasswords\r\n*0\r\n"
             "$8\r\ncommands\r\n$10\r\n+@all -get\r\n$4\r\nkeys\r\n$2\r\n~k\r\n"
             "$8\r\nchannels\r\n$2\r\n&c\r\n$9\r\nselectors\r\n*0\r\n");
    ck_line("acl dryrun u set k v", "+OK");
    ck_reply("acl dryrun u get k", "$50\r\nUser u has no permissions to run the 'get' command\r\n");
    ck_assert_int_eq(strncmp(fake_run("acl genpass 5"), "$2\r\n", 4), 0);
    ck_assert_int_eq(strncmp(fake_run("acl genpass"), "$64\r\n", 5), 0);
}

TEST(a_rule_in_a_file_that_names_nothing_known_is_a_warning)
{
    static struct hs_conf_result r = {.files = {"x.conf"}, .files_n = 1};
    set_user("a", "+save -bgsave +monitor -@json +ft.search +debug|object +commandlog|get +eval");
    hs_commands_check_users(&fake.view.conf, &r);
    ck_assert_msg(r.warnings_n == 0, "%s", r.warnings[0]);
    set_user("b", "+@all -clustr|forget");
    r.users[1] = (struct hs_conf_place){1, 7, true};
    hs_commands_check_users(&fake.view.conf, &r);
    ck_assert_uint_eq(r.warnings_n, 1);
    ck_assert_str_eq(r.warnings[0], "x.conf:7: user 'b': rule '-clustr|forget' has no effect: "
                                    "Unknown command or category name in ACL");
}

static void prepare(void)
{
    hs_commands_add(hs_failover_commands);
}

FIXTURE(.prepare = prepare, .setup = fake_setup, .teardown = fake_teardown);
