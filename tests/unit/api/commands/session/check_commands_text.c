/* INFO cuts no line, however long. */
/* test: group=waiting load=50 jobs=quick,asan */
#include "commands_fake.h"

TEST(info_has_all_of_a_long_path)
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

FIXTURE(.setup = fake_setup, .teardown = fake_teardown);
