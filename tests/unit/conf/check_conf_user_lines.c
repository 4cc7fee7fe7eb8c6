/* ACL files: their syntax, their place, and their rank beside `user` lines. */
/* test: group=compute jobs=quick,asan */
#include "conf_files.h"

#include <string.h>

static bool has_password(const char *name, const char *password)
{
    struct hs_user u;
    char hash[HS_HASH_LEN];
    hs_conf_hash(password, strlen(password), hash);
    return hs_user_get(&conf, name, strlen(name), &u) &&
           strstr(u.part[HS_USER_PASSWORDS], hash) != NULL;
}

static const struct {
    const char *text, *password;
} files[] = {
    {"user app on >it's-long ~* &* +@all\n", "it's-long"},
    {"user app on >a\"b\" +ping\n", "a\"b\""},
    {"user app on >\"q\\x41\" +ping\n", "\"q\\x41\""},
    {"user app on >#x (+get ~x)\n", "#x"},
    {"user app on >p\xc2\xa0q\n", "p\xc2\xa0q"},
    {"user b off\r\n\r\nuser app on >it's\r\n", "it's"},
    {"\xef\xbb\xbfuser app on >it's", "it's"},
    {"# it's a comment\n\t user  app on >it's\t +ping \t\n", "it's"},
};

TEST(a_password_is_read_as_redis_reads_it, .loops = ROWS(files))
{
    char *acl = (char *)file("users.acl", files[_i].text);
    ck_assert_msg(LOAD("--aclfile", acl) == 0, "%s", result.why);
    ck_assert(has_password("app", files[_i].password));
    ck_assert_msg(LOAD("--include", acl) == 0, "%s", result.why);
    ck_assert(has_password("app", files[_i].password));
}

static const struct {
    const char *name, *text, *password;
} included[] = {
    {"other.conf", "user app on >\"pw\"\n", "pw"},
    {"users.acl", "user app on \">p w\"\n", "p w"},
    {"users.acl", "user app on >\"p w\"\n", "p w"},
    {"users.acl", "user \"app\" on >pw\n", "pw"},
    {"users.acl", "user app on >pw\t+ping\n", "pw"},
    {"users.acl", "user app on >pw # why\n", "pw"},
    {"users.acl", "user app on >\"pw\"\nport 7000\n", "pw"},
};

TEST(any_other_included_file_has_the_quotes_of_a_configuration, .loops = ROWS(included))
{
    ck_assert_int_eq(LOAD("--include", (char *)file(included[_i].name, included[_i].text)), 0);
    ck_assert(has_password("app", included[_i].password));
}

TEST(a_relative_path_starts_at_the_final_directory)
{
    file("users.acl", "user app on >pw\n");
    char *main_conf = (char *)file("main.conf", "dir /\naclfile users.acl\n");
    ck_assert_int_eq(LOAD(main_conf, "--dir", dir), 0);
    ck_assert(has_password("app", "pw"));
    ck_assert_int_eq(LOAD(main_conf), -1);
    assert_why(
        "main.conf:2: cannot read the aclfile '/users.acl': No such file or directory. Give");
    ck_assert_int_eq(LOAD(main_conf, "--aclfile", ""), 0);
}

TEST(the_configuration_wins_and_requirepass_stays)
{
    char *acl = (char *)file("users.acl", "user app on >file\nuser b on >file\nrole r +get\n");
    ck_assert_int_eq(LOAD("--user", "app", "on", ">line", "--aclfile", acl, "--requirepass", "r"),
                     0);
    ck_assert(has_password("app", "line") && !has_password("app", "file"));
    ck_assert(has_password("b", "file") && has_password("default", "r"));
    assert_warning(0, "users.acl:3: 'role' has no effect");
}

TEST(the_file_never_removes_the_need_for_a_password)
{
    char *acl = (char *)file("users.acl", "user app on >pw\nuser default on nopass +@all\n");
    ck_assert_int_eq(LOAD("--aclfile", acl, "--requirepass", "r"), -1);
    assert_why("users.acl:2: this 'user default' would override requirepass");
    ck_assert_int_eq(LOAD("--aclfile", acl), 0);
    ck_assert_int_eq(LOAD("--aclfile", acl, "--requirepass", "r", "--user", "default", "on", ">r"),
                     0);
    ck_assert(has_password("default", "r") && has_password("app", "pw"));
}

TEST(an_error_names_the_line_and_no_password)
{
    ck_assert_int_eq(LOAD("--aclfile", (char *)file("users.acl", "\nuser a \">top secret\"\n")),
                     -1);
    assert_why("users.acl:2: user 'a', rule 1: Syntax error");
    ck_assert_int_eq(LOAD("--aclfile", (char *)file("users.acl", "requirepass secret\n")), -1);
    assert_why("users.acl:1: write each line of an ACL file as 'user NAME RULES'");
    ck_assert_ptr_null(strstr(result.why, "secret"));
}

TEST(a_line_has_room_for_many_rules_and_a_limit)
{
    static char text[4 * HS_USER_LEN] = "user app on >pw";
    for (int i = 0; i < 300; i++)
        snprintf(text + strlen(text), 8, " ~k%d", i);
    ck_assert_int_eq(LOAD("--aclfile", (char *)file("users.acl", text)), 0);
    memset(text + strlen(text), 'x', (size_t)3 * HS_USER_LEN);
    ck_assert_int_eq(LOAD("--aclfile", (char *)file("users.acl", text)), -1);
    assert_why("users.acl:1: a line of more than");
}

FIXTURE(.setup = conf_files_setup, .teardown = conf_files_teardown);
