/* Text that grows: nothing is cut, however long a line is. */
/* test: group=waiting load=50 jobs=quick,asan */
#include "commands_fake.h"

START_TEST(a_line_is_whole_whatever_its_length)
{
    static char word[5001];
    for (size_t n = 900; n < sizeof(word); n += 41) {
        struct text t = {0};
        memset(word, 'x', n);
        word[n] = '\0';
        commands_text_printf(&t, "a%s%d", word, 1);
        commands_text_printf(&t, "%s", "");
        commands_text_printf(&t, "b%sc", word);
        ck_assert_uint_eq(t.n, 2 * n + 4);
        ck_assert(t.p[0] == 'a' && t.p[n + 1] == '1' && t.p[n + 2] == 'b' && t.p[t.n - 1] == 'c');
        ck_assert_uint_lt(t.n, t.cap);
        commands_text_free(&t);
    }
}
END_TEST

START_TEST(info_has_all_of_a_long_path)
{
    static char path[4000], line[sizeof(path) + 100];
    memset(path, 'p', sizeof(path) - 1);
    fake.admin->conf.config_file = fake.admin->conf.executable = path;
    const char *info = fake_run("info server");
    snprintf(line, sizeof(line), "\r\nexecutable:%s\r\n", path);
    ck_assert_ptr_nonnull(strstr(info, line));
    snprintf(line, sizeof(line), "\r\nconfig_file:%s\r\nio_threads_active:", path);
    ck_assert_ptr_nonnull(strstr(info, line));
}
END_TEST

int main(void)
{
    const TTest *const tests[] = {
        a_line_is_whole_whatever_its_length,
        info_has_all_of_a_long_path,
    };
    return hs_test_main(fake_suite("admin_text", tests, sizeof(tests) / sizeof(tests[0])));
}
