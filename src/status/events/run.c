/* run.c - a run of the notification script: its start, its end, and how it is killed.
 */
#include "script_int.h"

#include <signal.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

int run_start(struct run *r, const char *path, const char *name, const char *text)
{
    int err = hs_spawn(&r->pid, -1, (const char *const[]){path, name, text, NULL});
    if (err != 0)
        return err;
    /* Without a pidfd (none left) the end is found by asking now and then. */
    r->fd = (int)syscall(SYS_pidfd_open, r->pid, 0);
    return 0;
}

bool run_ended(struct run *r, int *code)
{
    int status = 0;
    pid_t pid = waitpid(r->pid, &status, WNOHANG);
    if (pid == 0)
        return false;
    *code = pid == r->pid && WIFEXITED(status) ? WEXITSTATUS(status) : -1;
    if (r->fd >= 0)
        close(r->fd);
    r->fd = -1;
    return true;
}

void run_kill(const struct run *r)
{
    kill(-r->pid, SIGKILL);
}
