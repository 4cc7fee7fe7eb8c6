/* What a reload and a rewrite do with each combination of an edit and a command. */
/* test: group=compute jobs=quick,asan */
#include "conf_node.h"

#include <fcntl.h>
#include <stdio.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

static void write_main(const char *lines)
{
    char text[1024];
    snprintf(text, sizeof(text), "hz 1\n%sinclude %s/other.conf\naclfile %s/users.acl\n", lines,
             dir, dir);
    file("main.conf", text);
}

static void start(const char *main_lines, const char *included, const char *acl)
{
    write_main(main_lines);
    file("other.conf", included);
    file("users.acl", acl);
    ck_assert_msg(node_start(NULL, NULL), "%s", node_why);
}

/* 0 is the default, for which the file has no line. */
static void write_timeout(bool is_included, int value)
{
    char line[32] = "";
    if (value != 0)
        snprintf(line, sizeof(line), "timeout %d\n", value);
    write_main(is_included ? "" : line);
    file("other.conf", is_included ? line : "");
}

TEST(each_combination_of_read_edited_and_running_value, .loops = 108)
{
    int read = _i % 3, edited = _i / 3 % 3, running = _i / 9 % 3;
    bool is_included = _i / 27 % 2, rewrites = _i / 54;
    uint32_t expected = (uint32_t)(edited != read ? edited : running);
    file("users.acl", "");
    write_timeout(is_included, read);
    ck_assert(node_start(NULL, NULL));
    conf.timeout_s = (uint32_t)running;
    write_timeout(is_included, edited);
    bool is_saved = rewrites && node_rewrite();
    ck_assert(is_saved == (rewrites && (edited == read || running == read || edited == running)));
    for (int i = 0; i < 2; i++) {
        ck_assert(node_reload());
        ck_assert_uint_eq(conf.timeout_s, expected);
    }
    ck_assert(node_start(NULL, NULL));
    ck_assert_uint_eq(conf.timeout_s, is_saved ? expected : (uint32_t)edited);
}

TEST(a_rewrite_keeps_an_edit_that_waits_for_a_restart)
{
    start("join 127.0.0.1:1\nmaxclients 50\nrequirepass old\n", "", "");
    write_main("join 127.0.0.1:1 127.0.0.1:2\nmaxclients 60\n");
    for (int i = 0; i < 2; i++) {
        node_set("timeout", i == 0 ? "5" : "6");
        ck_assert_msg(node_rewrite(), "%s", node_why);
        ck_assert(node_reload());
        ck_assert_ptr_nonnull(strstr(node_waits, "join "));
        ck_assert(!node_admits("default", "other"));
    }
    ck_assert(node_start(NULL, NULL));
    ck_assert_str_eq(node_get("join"), "127.0.0.1:1 127.0.0.1:2");
    ck_assert(conf.maxclients == 60 && conf.timeout_s == 6 && conf.requirepass[0] == '\0');
}

/* A named pipe gives the old text to the first reading, and has the new file behind it. */
TEST(an_edit_during_a_rewrite_is_not_overridden)
{
    start("", "timeout 1\n", "");
    const char *included = file("other.conf", "");
    ck_assert(unlink(included) == 0 && mkfifo(included, 0600) == 0);
    pid_t editor = fork();
    if (editor == 0) {
        int fd = open(included, O_WRONLY | O_CLOEXEC);
        unlink(included);
        file("other.conf", "timeout 2\n");
        _exit(dprintf(fd, "timeout 1\n") < 0);
    }
    ck_assert(!node_rewrite());
    ck_assert_int_eq(waitpid(editor, NULL, 0), editor);
    ck_assert(node_rewrite() && node_reload());
    ck_assert_uint_eq(conf.timeout_s, 2);
}

TEST(a_file_without_directives_or_with_another_fleet_is_refused, .loops = 4)
{
    static const char *const texts[] = {"", "# fleet one\n\n", "bind ::1\n", "fleet two\n"};
    file("main.conf", "fleet one\nbind ::1\n");
    ck_assert(node_start(NULL, NULL));
    file("main.conf", texts[_i]);
    ck_assert(!node_reload());
    ck_assert_ptr_nonnull(strstr(node_why, _i < 2 ? "has no directive" : "'fleet' has changed"));
    ck_assert(!node_rewrite());
    ck_assert_str_eq(node_file("main.conf"), texts[_i]);
}

TEST(a_file_that_was_always_empty_is_no_fault)
{
    file("main.conf", "");
    ck_assert(node_start("--timeout", "5"));
    ck_assert(node_reload() && node_rewrite());
    file("main.conf", "");
    ck_assert(!node_reload());
}

TEST(a_deleted_user_that_an_option_includes_fails_the_rewrite)
{
    file("main.conf", "");
    ck_assert(node_start("--include", file("other.conf", "user app on >p\n")));
    hs_user_drop(&conf, "app", 3);
    ck_assert(!node_rewrite());
    ck_assert_ptr_nonnull(strstr(node_why, "'user app' would return"));
}

TEST(the_default_users_password_stays_in_its_file_in_either_form)
{
    start("", "requirepass old\n", "");
    node_set_user("default", "-debug");
    ck_assert(!node_rewrite());
    start("", "", "user default on >old ~* &* +@all\n");
    node_set("requirepass", "new");
    ck_assert(!node_rewrite());
    file("users.acl", "user default on >new ~* &* +@all\n");
    ck_assert_msg(node_rewrite(), "%s", node_why);
    ck_assert_ptr_null(strstr(node_file("main.conf"), "requirepass"));
}

TEST(an_edit_of_requirepass_restores_no_password_of_the_default_user)
{
    start("requirepass a\nuser default on >old +@all\n", "", "");
    node_set_user("default", "resetpass >new");
    write_main("requirepass b\nuser default on >old +@all\n");
    ck_assert(node_reload());
    ck_assert(!node_admits("default", "old") && node_admits("default", "new"));
    start("requirepass old\n", "", "");
    node_set_user("default", "-debug");
    write_main("requirepass new\n");
    ck_assert(!node_rewrite());
}

FIXTURE(.setup = conf_files_setup, .teardown = conf_files_teardown);
