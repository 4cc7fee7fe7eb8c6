/* program.c - starts the programs of the commands watch, events, answer and probe. */
#include "program.h"

#include "output.h"

#include "hearsay/base.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <spawn.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/signalfd.h>
#include <sys/wait.h>
#include <unistd.h>

void program_prepare(void)
{
    if (fcntl(STDIN_FILENO, F_GETFD) < 0) /* a connection must not get that descriptor */
        dup2(STDERR_FILENO, STDIN_FILENO);
    signal(SIGCHLD, SIG_DFL);
}

/* The input is a file in memory, so the program need not read it. A program that runs apart has
 * its own process group, and writes its errors to `output` too. */
static int start(pid_t *pid, char **argv, const char *input, size_t n, int output, bool is_apart)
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
    if (is_apart)
        posix_spawn_file_actions_adddup2(&files, output, STDERR_FILENO);
    posix_spawnattr_init(&attributes);
    sigemptyset(&set);
    posix_spawnattr_setsigmask(&attributes, &set);
    sigaddset(&set, SIGPIPE);
    posix_spawnattr_setsigdefault(&attributes, &set);
    posix_spawnattr_setflags(&attributes, POSIX_SPAWN_SETSIGMASK | POSIX_SPAWN_SETSIGDEF |
                                              (is_apart ? POSIX_SPAWN_SETPGROUP : 0));
    int err = posix_spawnp(pid, argv[0], &files, &attributes, argv, environ);
    posix_spawnattr_destroy(&attributes);
    posix_spawn_file_actions_destroy(&files);
    return err;
}

int program_start(pid_t *pid, char **argv, const char *input, size_t n, int output)
{
    return start(pid, argv, input, n, output, false);
}

static int as_shell(int status)
{
    return WIFEXITED(status) ? WEXITSTATUS(status) : 128 + WTERMSIG(status);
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
    return as_shell(status);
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

/* Takes what a pipe can hold. False at the end of the output. */
static bool take_output(struct pollfd *pipe, struct hs_output *out)
{
    static char bytes[1 << 16];
    ssize_t n = poll(pipe, 1, 0) > 0 ? read(pipe->fd, bytes, sizeof(bytes)) : -1;
    hs_output_add(out, bytes, (size_t)hs_max(n, 0));
    return n != 0;
}

/* The output ends with the program, because a child in the background may keep the pipe open. A
 * signal to stop kills the program, and then ends this process. */
static int await_output(pid_t pid, int output, int signals, int64_t until_ms, struct hs_output *out)
{
    struct pollfd fds[] = {{.fd = output, .events = POLLIN}, {.fd = signals, .events = POLLIN}};
    struct signalfd_siginfo got = {.ssi_signo = SIGCHLD};
    int status = 0;
    for (int64_t ms; waitpid(pid, &status, WNOHANG) != pid;) {
        if ((ms = until_ms - hs_clock().mono.ms) <= 0 || got.ssi_signo != SIGCHLD) {
            kill(-pid, SIGKILL);
            raise((int)got.ssi_signo);
            return -ETIMEDOUT;
        }
        poll(fds, 2, (int)hs_min(ms, INT32_MAX));
        fds[0].fd = take_output(&fds[0], out) ? fds[0].fd : -1;
        if (fds[1].revents != 0 && read(signals, &got, sizeof(got)) < 0)
            die(EXIT_CANNOT_ASK, "cannot wait for the program: %s", strerror(errno));
    }
    take_output(&fds[0], out);
    raise((int)got.ssi_signo);
    return as_shell(status);
}

/* A killed program may hang in the kernel, so only a later call collects it. */
int program_capture(char **argv, int64_t until_ms, struct hs_output *out)
{
    sigset_t signals = waited_signals();
    int ends[2];
    pid_t pid;
    while (waitpid(-1, NULL, WNOHANG) > 0)
        continue;
    sigprocmask(SIG_BLOCK, &signals, NULL);
    int fd = signalfd(-1, &signals, SFD_CLOEXEC);
    if (fd < 0 || pipe2(ends, O_CLOEXEC) != 0)
        die(EXIT_CANNOT_ASK, "cannot wait for a program: %s", strerror(errno));
    int err = start(&pid, argv, "", 0, ends[1], true);
    close(ends[1]);
    int status = err != 0 ? -err : await_output(pid, ends[0], fd, until_ms, out);
    close(ends[0]);
    close(fd);
    sigprocmask(SIG_UNBLOCK, &signals, NULL);
    return status;
}
