/* sandbox.c - forbids the running process to execute programs, and to write outside its
 * directories.
 *
 * Landlock, the kernel's sandbox for unprivileged programs, applies to this thread and the threads
 * that it starts. The rules name directories, because nodes.conf and the configuration are replaced
 * by renaming, and a log is rotated. Reading is not restricted, because certificates may be
 * anywhere.
 */
#include "daemon_int.h"

#include <errno.h>
#include <fcntl.h>
#include <libgen.h>
#include <limits.h>
#include <linux/landlock.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/syscall.h>
#include <unistd.h>

enum { OPEN_FLAGS = O_PATH | O_CLOEXEC };

static const uint64_t OWN_FILES =
    LANDLOCK_ACCESS_FS_WRITE_FILE | LANDLOCK_ACCESS_FS_REMOVE_FILE | LANDLOCK_ACCESS_FS_MAKE_REG;
static const uint64_t ALL =
    LANDLOCK_ACCESS_FS_EXECUTE | LANDLOCK_ACCESS_FS_WRITE_FILE | LANDLOCK_ACCESS_FS_REMOVE_DIR |
    LANDLOCK_ACCESS_FS_REMOVE_FILE | LANDLOCK_ACCESS_FS_MAKE_CHAR | LANDLOCK_ACCESS_FS_MAKE_DIR |
    LANDLOCK_ACCESS_FS_MAKE_REG | LANDLOCK_ACCESS_FS_MAKE_SOCK | LANDLOCK_ACCESS_FS_MAKE_FIFO |
    LANDLOCK_ACCESS_FS_MAKE_BLOCK | LANDLOCK_ACCESS_FS_MAKE_SYM;

/* 0, or a negative errno. */
static int allow(int ruleset, const char *path, uint64_t access)
{
    struct landlock_path_beneath_attr rule = {.allowed_access = access};
    rule.parent_fd = open(path, OPEN_FLAGS);
    if (rule.parent_fd < 0)
        return -errno;
    long rc = syscall(SYS_landlock_add_rule, ruleset, LANDLOCK_RULE_PATH_BENEATH, &rule, 0);
    int err = rc == 0 ? 0 : -errno;
    close(rule.parent_fd);
    return err;
}

/* What is not there needs no leave. What cannot be allowed for another reason is no
 * reason to do without the rest: the node cannot write there, and says so. */
static void allow_other(int ruleset, const char *path, uint64_t access)
{
    int err = allow(ruleset, path, access);
    if (err != 0 && err != -ENOENT && err != -ENOTDIR)
        hs_log(HS_LOG_WARNING,
               "The sandbox cannot allow writes in '%s': %s. Correct the directive that "
               "names it, or set 'sandbox no'.",
               path, strerror(-err));
}

static void allow_around(int ruleset, const char *path)
{
    char copy[PATH_MAX];
    snprintf(copy, sizeof(copy), "%s", path);
    allow_other(ruleset, dirname(copy), OWN_FILES);
}

/* Where the file is, and where it really is if that is a link. */
static void allow_file(int ruleset, const char *path)
{
    char target[PATH_MAX];
    if (path[0] == '\0')
        return;
    allow_around(ruleset, path);
    if (realpath(path, target) != NULL)
        allow_around(ruleset, target);
}

/* Without dir there would be no nodes.conf: only that is worth more than a sandbox. */
static int allow_all(int ruleset, const struct daemon *d)
{
    const char *files[] = {d->conf.cluster_config_file, d->conf.logfile, d->conf.pidfile,
                           d->conf.unixsocket, d->loaded.file};
    int err = allow(ruleset, ".", OWN_FILES);
    if (err != 0) {
        hs_log(HS_LOG_WARNING, "'dir' %s cannot be sandboxed: %s.", d->conf.dir, strerror(-err));
        return err;
    }
    allow_other(ruleset, "/dev/null", LANDLOCK_ACCESS_FS_WRITE_FILE);
    for (size_t i = 0; i < sizeof(files) / sizeof(files[0]); i++)
        allow_file(ruleset, files[i]);
    return 0;
}

static int enter(const struct daemon *d)
{
    struct landlock_ruleset_attr attr = {.handled_access_fs = ALL};
    int ruleset =
        (int)syscall(SYS_landlock_create_ruleset, &attr, sizeof(attr.handled_access_fs), 0);
    if (ruleset < 0)
        return -errno;
    int err = allow_all(ruleset, d);
    if (err == 0 && syscall(SYS_landlock_restrict_self, ruleset, 0) != 0)
        err = -errno;
    close(ruleset);
    return err;
}

void daemon_enter_sandbox(const struct daemon *d)
{
    if (!d->conf.sandbox)
        return;
    if (d->script != NULL || d->conf.guard_fence_script[0] != '\0') {
        hs_log(HS_LOG_NOTICE, "No sandbox: the sandbox would prevent %s from running.",
               d->script != NULL ? "notification-script" : "guard-fence-script");
        return;
    }
    int err = enter(d);
    if (err != 0)
        hs_log(
            HS_LOG_NOTICE,
            "No sandbox: %s. The node runs without it. Set 'sandbox no' to silence this message.",
            err == -ENOSYS || err == -EOPNOTSUPP ? "this kernel has no Landlock" : strerror(-err));
}
