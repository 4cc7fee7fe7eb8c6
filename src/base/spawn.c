/* spawn.c - starting a program of somebody else's.
 */
#include "base_int.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <spawn.h>
#include <unistd.h>

#define NOWHERE "/dev/null"
#define PATH "PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"

static int set_actions(posix_spawn_file_actions_t *a, int out)
{
    int err = posix_spawn_file_actions_addopen(a, STDIN_FILENO, NOWHERE, O_RDONLY, 0);
    if (err == 0 && out >= 0)
        err = posix_spawn_file_actions_adddup2(a, out, STDOUT_FILENO);
    else if (err == 0)
        err = posix_spawn_file_actions_addopen(a, STDOUT_FILENO, NOWHERE, O_WRONLY, 0);
    if (err == 0)
        err = posix_spawn_file_actions_addopen(a, STDERR_FILENO, NOWHERE, O_WRONLY, 0);
    if (err == 0)
        err = posix_spawn_file_actions_addclosefrom_np(a, STDERR_FILENO + 1);
    return err;
}

static int set_attributes(posix_spawnattr_t *a)
{
    sigset_t none, all;
    sigemptyset(&none);
    sigfillset(&all);
    int err = posix_spawnattr_setpgroup(a, 0);
    if (err == 0)
        err = posix_spawnattr_setsigmask(a, &none);
    if (err == 0)
        err = posix_spawnattr_setsigdefault(a, &all);
    if (err == 0)
        err = posix_spawnattr_setflags(a, POSIX_SPAWN_SETPGROUP | POSIX_SPAWN_SETSIGMASK |
                                              POSIX_SPAWN_SETSIGDEF);
    return err;
}

int hs_spawn(pid_t *pid, int out, const char *const argv[])
{
    char path[] = PATH;
    char *env[] = {path, NULL};
    posix_spawn_file_actions_t actions;
    posix_spawnattr_t attributes;
    if (posix_spawn_file_actions_init(&actions) != 0)
        return -ENOMEM;
    int err = posix_spawnattr_init(&attributes);
    if (err == 0) {
        err = set_actions(&actions, out);
        if (err == 0)
            err = set_attributes(&attributes);
        base_allow_huge_pages(true);
        if (err == 0) /* it takes them as char *, and leaves them alone */
            err = posix_spawn(pid, argv[0], &actions, &attributes, (char *const *)(uintptr_t)argv,
                              env);
        base_allow_huge_pages(false);
        posix_spawnattr_destroy(&attributes);
    }
    posix_spawn_file_actions_destroy(&actions);
    return -err;
}
