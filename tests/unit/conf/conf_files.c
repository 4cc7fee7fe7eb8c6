/* conf_files.c - see conf_files.h. */
#include "conf_files.h"

#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

struct hs_conf conf;
struct hs_conf_result result;
char dir[] = "/tmp/check_conf_XXXXXX";
char path[PATH_MAX];

const char *file(const char *name, const char *text)
{
    snprintf(path, PATH_MAX, "%s/%s", dir, name);
    FILE *f = fopen(path, "w");
    ck_assert_ptr_nonnull(f);
    fputs(text, f);
    fclose(f);
    return path;
}

void conf_files_setup(void)
{
    ck_assert_ptr_nonnull(mkdtemp(dir));
}

void conf_files_teardown(void)
{
    static const char *const names[] = {"main.conf", "other.conf", "users.acl"};
    for (int i = 0; i < 3; i++) {
        snprintf(path, PATH_MAX, "%s/%s", dir, names[i]);
        unlink(path);
    }
    rmdir(dir);
}

int load(int argc, char **argv)
{
    return hs_conf_load(&conf, argc, argv, &result);
}

void assert_why(const char *words)
{
    ck_assert_msg(strstr(result.why, words) != NULL, "'%s' does not say '%s'", result.why, words);
}

void assert_warning(uint32_t i, const char *words)
{
    const char *text = i < result.warnings_n ? result.warnings[i] : "no such warning";
    ck_assert_msg(strstr(text, words) != NULL, "'%s' does not say '%s'", text, words);
}
