/* program.c - starts the programs of the commands watch, events and answer. */
#include "program.h"

#include "output.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <spawn.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <unistd.h>

void program_prepare(void)
{
    if (fcntl(STDIN_FILENO, F_GETFD) < 0) /* a connection must not get that descriptor */
        dup2(STDERR_FILENO, STDIN_FILENO);
    signal(SIGCHLD, SIG_DFL);
}

/* The input is a file in memory, so the program need not read it. */
int program_start(pid_t *pid, char **argv, const char *input, size_t n, int output)
{
    posix_spawn_file_actions_t files;
    posix_spawnattr_t attributes;
    sigset_t set;
    int fd = memfd_create("input", 0);
    if (fd < 0 || pwrite(fd, input, n, 0) != (ssize_t)n || dup2(fd, STDIN_FILENO) < 0)
        die(EXIT_CANNOT_ASK, "cannot store the program's input: %s", strerror(errno));
    close(fd);
    posix_spawn_file_actions_init(&files);
    if (output != STDOUT_FILENO)
        posix_spawn_file_actions_adddup2(&files, output, STDOUT_FILENO);
    posix_spawnattr_init(&attributes);
    sigemptyset(&set);
    posix_spawnattr_setsigmask(&attributes, &set);
    sigaddset(&set, SIGPIPE);
    posix_spawnattr_setsigdefault(&attributes, &set);
    posix_spawnattr_setflags(&attributes, POSIX_SPAWN_SETSIGMASK | POSIX_SPAWN_SETSIGDEF);
    int err = posix_spawnp(pid, argv[0], &files, &attributes, argv, environ);
    posix_spawnattr_destroy(&attributes);
    posix_spawn_file_actions_destroy(&files);
    return err;
}

static sigset_t waited_signals(void)
{
    sigset_t set;
    sigemptyset(&set);
    sigaddset(&set, SIGINT);
    sigaddset(&set, SIGTERM);
    sigaddset(&set, SIGCHLD);
    return set;
}

/* Returns the exit status. A signal to stop is passed on, and ends this process after the run. */
static int await_handler(pid_t pid, const sigset_t *signals)
{
    int status = 0, stop = 0;
    while (waitpid(pid, &status, WNOHANG) == 0) {
        int received = sigwaitinfo(signals, NULL);
        if (received == SIGINT || received == SIGTERM)
            kill(pid, stop = received);
    }
    if (stop != 0)
        raise(stop);
    return WIFEXITED(status) ? WEXITSTATUS(status) : 128 + WTERMSIG(status);
}

int program_run(char **argv, const char *input)
{
    sigset_t signals = waited_signals();
    pid_t pid;
    sigprocmask(SIG_BLOCK, &signals, NULL);
    int err = program_start(&pid, argv, input, strlen(input), STDOUT_FILENO);
    int status = err != 0 ? -err : await_handler(pid, &signals);
    sigprocmask(SIG_UNBLOCK, &signals, NULL);
    return status;
}
