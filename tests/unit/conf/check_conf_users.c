/* Users and their rules, from ACL's words and from files, and back into files. */
/* test: group=compute jobs=quick,asan */
#include "conf_files.h"

#include <stdio.h>
#include <string.h>

#define HASH_PW "#30c952fab122c3f9759f02a6d95c3758b246b4fee239957b2d4fee46e26170c4"
#define HASH_PASSWORD "#5e884898da28047151d0e56f8dc6292773603d0d6aabbdd62a11ef721d1542d8"

/* What a user of these rules is shown as; the expected texts are those of Valkey 9.1. */
static const struct {
    const char *rules, *text;
} valid[] = {
    {"", "off resetchannels -@all"},
    {"on nopass allkeys allchannels allcommands", "on nopass ~* &* +@all"},
    {"on >pw", "on " HASH_PW " resetchannels -@all"},
    {"ON " HASH_PW " >pw >password", "on " HASH_PW " " HASH_PASSWORD " resetchannels -@all"},
    {"nopass >pw", "off " HASH_PW " resetchannels -@all"},
    {">pw >password <pw", "off " HASH_PASSWORD " resetchannels -@all"},
    {">pw >password !30c952fab122c3f9759f02a6d95c3758b246b4fee239957b2d4fee46e26170c4",
     "off " HASH_PASSWORD " resetchannels -@all"},
    {">pw nopass", "off nopass resetchannels -@all"},
    {">pw resetpass", "off resetchannels -@all"},
    {"~k* %R~r* %W~w %RW~x &c* &d", "off ~k* %R~r* %W~w ~x resetchannels &c* &d -@all"},
    {"~k ~* &c allchannels", "off ~* &* -@all"},
    {"~k %RW~*", "off ~* resetchannels -@all"},
    {"~k resetkeys &c resetchannels", "off resetchannels -@all"},
    {"+@READ -get +cluster|nodes +config|get -config +get -@write +set",
     "off resetchannels -@all +@read +cluster|nodes -config +get -@write +set"},
    {"+@all -@admin +@all", "off resetchannels +@all"},
    {"+getex +get +getset -get", "off resetchannels -@all +getex +getset -get"},
    {"+@all -@dangerous (+get ~x &y) (+set ~z)",
     "off resetchannels +@all -@dangerous (+get ~x &y) (+set ~z)"},
    {"on nopass role=a,b", "on nopass role=a,b resetchannels -@all"},
    {"(+get ~x) clearselectors skip-sanitize-payload alldbs db=0",
     "off skip-sanitize-payload alldbs db=0 resetchannels -@all"},
    {"on >pw ~* &* +@all reset", "off resetchannels -@all"},
};

static const char *set_user(const char *name, const char *rules)
{
    struct hs_user u;
    hs_user_reset(&u);
    for (size_t n; *rules != '\0'; rules += n + (rules[n] == ' ')) {
        n = strcspn(rules, " ");
        const char *why = hs_user_rule(&u, rules, n);
        if (why != NULL)
            return why;
    }
    return hs_user_put(&conf, name, strlen(name), &u);
}

TEST(rules_are_shown_as_stock_servers_show_them, .loops = ROWS(valid))
{
    char line[512];
    hs_conf_defaults(&conf);
    ck_assert_ptr_null(set_user("u", valid[_i].rules));
    snprintf(line, sizeof(line), "u %s\n", valid[_i].text);
    ck_assert_str_eq(conf.users, line);
    /* And the text means the same. */
    ck_assert_ptr_null(set_user("u", valid[_i].text));
    ck_assert_str_eq(conf.users, line);
}

static const struct {
    const char *rules, *why;
} wrong[] = {
    {"bla", "Syntax error"},
    {"+", "Syntax error"},
    {"%~x", "Syntax error"},
    {"%RX~x", "Syntax error"},
    {"#abc", "The password hash must be exactly 64 characters"},
    {"<pw", "The password you are trying to remove from the user does not exist"},
    {"~* ~x", "Try 'resetkeys'"},
    {"&* &x", "Try 'resetchannels'"},
    {"(+get ~x", "Unmatched parenthesis in acl selector"},
};

TEST(a_wrong_rule_is_refused, .loops = ROWS(wrong))
{
    hs_conf_defaults(&conf);
    const char *why = set_user("u", wrong[_i].rules);
    ck_assert_ptr_nonnull(why);
    ck_assert_msg(strstr(why, wrong[_i].why) != NULL, "'%s' does not say '%s'", why, wrong[_i].why);
    ck_assert_str_eq(conf.users, "");
}

/* They would be other rules when the text is read again. */
TEST(a_rule_with_blanks_is_refused_where_it_means_something)
{
    static const char *const rules[] = {"db=0 bla", "(+get) +@all (+set)", "(+get  ~x)",
                                        "(a) b (c)"};
    for (size_t i = 0; i < sizeof(rules) / sizeof(rules[0]); i++) {
        struct hs_user u;
        hs_conf_defaults(&conf);
        hs_user_reset(&u);
        ck_assert_ptr_null(hs_user_rule(&u, rules[i], strlen(rules[i])));
        ck_assert_str_eq(hs_user_put(&conf, "u", 1, &u), "Syntax error");
        ck_assert_str_eq(conf.users, "");
    }
}

TEST(names_of_users_are_words)
{
    hs_conf_defaults(&conf);
    ck_assert_ptr_nonnull(strstr(set_user("a b", ""), "can't contain spaces"));
    ck_assert_ptr_nonnull(strstr(set_user("", ""), "1 to 127 characters"));
    ck_assert_ptr_null(set_user("ab", "on nopass"));
    ck_assert_ptr_null(hs_conf_user(&conf, "a", 1));
    ck_assert_ptr_null(hs_conf_user(&conf, "ab on", 5));
    ck_assert_ptr_nonnull(hs_conf_user(&conf, "ab", 2));
}

TEST(there_is_room_for_so_many_users_and_rules)
{
    char name[16], rule[HS_USER_PART_LEN];
    hs_conf_defaults(&conf);
    for (int i = 0; i < HS_USERS_MAX; i++) {
        snprintf(name, sizeof(name), "user%d", i);
        ck_assert_ptr_null(set_user(name, "on"));
    }
    ck_assert_ptr_nonnull(strstr(set_user("more", "on"), "room for 1024 users"));
    ck_assert_ptr_null(set_user("user5", "on nopass"));
    hs_user_drop(&conf, "user7", 5);
    ck_assert_ptr_null(set_user("more", "on"));

    char longer[HS_USER_PART_LEN + 2];
    memset(longer, '~', sizeof(longer) - 1);
    longer[sizeof(longer) - 1] = '\0';
    ck_assert_ptr_nonnull(strstr(set_user("user1", longer), "16383 characters"));
    memset(rule, 'x', sizeof(rule));
    rule[0] = '~';
    rule[sizeof(rule) - 1] = '\0';
    ck_assert_ptr_nonnull(strstr(set_user("user1", rule), "16383 characters"));
    rule[sizeof(rule) - 2] = '\0';
    int fit = 0;
    const char *why = NULL;
    while (why == NULL) {
        snprintf(name, sizeof(name), "user%d", 10 + fit++);
        why = set_user(name, rule);
    }
    ck_assert_ptr_nonnull(strstr(why, "131071 characters"));
    ck_assert_int_ge(fit, 5);
    ck_assert_uint_lt(strlen(conf.users), HS_USERS_LEN);
}

TEST(a_file_with_too_much_is_refused_with_the_line_the_bound_and_what_to_do)
{
    static char text[2 * HS_USERS_LEN];
    char *to = text;
    for (int i = 0; i <= HS_USERS_MAX; i++)
        to += sprintf(to, "user u%d on\n", i);
    ck_assert_int_eq(LOAD((char *)file("main.conf", text)), -1);
    assert_why("main.conf:1025: user 'u1024': there is room for 1024 users: delete one first");
    to = text + sprintf(text, "user u on");
    for (int i = 0; i < 1000; i++)
        to += sprintf(to, " ~key:pattern-%d", i);
    ck_assert_int_eq(LOAD("--aclfile", (char *)file("users.acl", text)), -1);
    assert_why("users.acl:1: user 'u', rule '~key:pattern-970': a user's commands take 16383 "
               "characters at most");
    to = text;
    for (int i = 0; i < 65; i++)
        to += sprintf(to, "user u%d ~%02000d\n", i, i);
    ck_assert_int_eq(LOAD((char *)file("main.conf", text)), -1);
    assert_why("main.conf:65: user 'u64': the names and rules of all users take 131071 characters");
}

TEST(long_lines_and_patterns_that_the_servers_accept_load)
{
    static char text[32768];
    char *to = text + sprintf(text, "user all on %%RW~* ~a %%R~b\nuser u on");
    for (int i = 0; i < 900; i++)
        to += sprintf(to, " ~key:pattern-%d", i);
    for (int i = 0; i < 200; i++)
        to += sprintf(to, " >password-%d", i);
    ck_assert_msg(LOAD("--aclfile", (char *)file("users.acl", text)) == 0, "%s", result.why);
    ck_assert(conf_has_user(&conf, "all on ~* resetchannels -@all\n"));
}

TEST(a_file_has_users_however_it_was_saved, .loops = 4)
{
    static const char *const saved[] = {
        "user bob on " HASH_PW " +@read\nport 7001\n",
        "\xef\xbb\xbfUSER bob on " HASH_PW " +@read # the dashboard's\r\nport 7001",
        "port 7001\r\tuser\302\240bob  on \">pw\" +@READ\r",
        "user bob off\nuser bob on '>pw' +@read # this one\nport 7001\n",
    };
    ck_assert_msg(LOAD((char *)file("main.conf", saved[_i])) == 0, "%s", result.why);
    ck_assert_str_eq(conf.users, "bob on " HASH_PW " resetchannels -@all +@read\n");
    ck_assert_uint_eq(conf.port, 7001);
    ck_assert_uint_eq(result.warnings_n, _i == 3);
    if (_i == 3)
        assert_warning(0,
                       "main.conf:1: this 'user bob' has no effect: line 2 defines the user again");
}

static const struct {
    const char *text, *words;
} broken[] = {
    {"port 1\nuser bob on >pw +@read bla\n", "main.conf:2: user 'bob', rule 4: Syntax error"},
    {"user bob #5E88\n", "main.conf:1: user 'bob', rule 1: The password hash must be"},
    {"user bob <secret\n", "main.conf:1: user 'bob', rule 1: The password you are"},
    {"user\n", "main.conf:1: user takes a name and rules"},
    {"user bob (+get\n", "main.conf:1: user 'bob': Unmatched parenthesis"},
    {"usr bob on\n", "the nearest known name is 'user'"},
};

TEST(a_wrong_line_is_named_without_its_password, .loops = ROWS(broken))
{
    ck_assert_int_eq(LOAD((char *)file("main.conf", broken[_i].text)), -1);
    assert_why(broken[_i].words);
}

TEST(the_default_user_has_requirepass_until_it_is_given_rules)
{
    char text[HS_USER_LEN], why[128];
    struct hs_user u;
    ck_assert_int_eq(LOAD("--requirepass", "pw"), 0);
    ck_assert_str_eq(conf.users, "");
    ck_assert(hs_user_get(&conf, "default", 7, &u));
    hs_user_text(&u, text);
    ck_assert_str_eq(text, "on " HASH_PW " ~* &* +@all");

    ck_assert_int_eq(LOAD("--user", "default", "on", ">password", "+@read", "--requirepass", "pw"),
                     0);
    ck_assert_str_eq(conf.users, "default on " HASH_PASSWORD " resetchannels -@all +@read\n");
    ck_assert_uint_eq(result.warnings_n, 1);
    ck_assert_ptr_nonnull(strstr(result.warnings[0], "'user default' overrides requirepass"));
    ck_assert_int_eq(LOAD("--user", "default", "on", "nopass", "--requirepass", "pw"), 0);
    ck_assert_ptr_nonnull(strstr(result.warnings[0], "clients need NO password"));
    ck_assert_int_eq(LOAD("--user", "default", "on", ">pw", "+@read", "--requirepass", "pw"), 0);
    ck_assert_uint_eq(result.warnings_n, 0);
    /* From then on CONFIG SET requirepass changes that user's, as in stock servers. */
    uint32_t i = hs_conf_find("requirepass", 11);
    ck_assert_int_eq(hs_conf_set(&conf, i, "pw", 2, why, sizeof(why)), 0);
    ck_assert_str_eq(conf.users, "default on " HASH_PW " resetchannels -@all +@read\n");
    ck_assert_int_eq(hs_conf_set(&conf, i, "", 0, why, sizeof(why)), 0);
    ck_assert_str_eq(conf.users, "default on nopass resetchannels -@all +@read\n");
}

TEST(guards_need_a_password_for_each_other)
{
    ck_assert_int_eq(LOAD("--guard", "yes", "--user", "default", "off"), 0);
    ck_assert_uint_eq(result.warnings_n, 1);
    assert_warning(0, "set the same requirepass on all guards");
    ck_assert_int_eq(LOAD("--guard", "yes", "--requirepass", "x", "--user", "default", "off"), 0);
    ck_assert_uint_eq(result.warnings_n, 0);
    ck_assert_int_eq(LOAD("--guard", "yes"), 0);
    ck_assert_uint_eq(result.warnings_n, 0);
}

/* ---- CONFIG REWRITE ---- */

static void check_rewritten(const char *text, const char *expected)
{
    static struct hs_conf_files disk;
    char *argv[] = {"hearsayd", (char *)file("main.conf", text)};
    size_t n = 0;
    ck_assert_int_eq(hs_conf_load(&disk.conf, 2, argv, &disk.loaded), 0);
    char *out = hs_conf_rewrite_text(&conf, &disk, text, strlen(text), &n, NULL, 0);
    ck_assert_ptr_nonnull(out);
    ck_assert_msg(n == strlen(expected) && memcmp(out, expected, n) == 0, "%.*s", (int)n, out);
    hs_free(out);
}

TEST(a_line_that_says_what_holds_is_kept)
{
    char *main_conf = (char *)file("main.conf", "user bob on >pw +@read # mine\nuser eve off\n");
    ck_assert_int_eq(LOAD(main_conf), 0);
    check_rewritten("user bob on >pw +@read # mine\nuser eve off\n",
                    "user bob on >pw +@read # mine\nuser eve off\n");
    ck_assert_ptr_null(set_user("bob", "on >password ~it's"));
    hs_user_drop(&conf, "eve", 3);
    ck_assert_ptr_null(set_user("ann", "on nopass"));
    check_rewritten("user bob on >pw +@read # mine\nport 6379\nuser eve off\nuser bob off\n",
                    "user bob on " HASH_PASSWORD " \"~it's\" resetchannels -@all # mine\n"
                    "port 6379\n\n# Generated by CONFIG REWRITE\n"
                    "user ann on nopass resetchannels -@all\n");
}

TEST(who_was_deleted_and_is_in_an_included_file_stays_out)
{
    char text[1200], expected[2400];
    file("other.conf", "user bob on >pw +@read\n");
    snprintf(text, sizeof(text), "include %s/other.conf\n", dir);
    snprintf(expected, sizeof(expected),
             "%s\n# Generated by CONFIG REWRITE\nuser bob off resetchannels -@all\n", text);
    hs_conf_defaults(&conf);
    check_rewritten(text, expected);
    ck_assert_int_eq(LOAD((char *)file("main.conf", expected)), 0);
    check_rewritten(expected, expected);
}

FIXTURE(.setup = conf_files_setup, .teardown = conf_files_teardown);
