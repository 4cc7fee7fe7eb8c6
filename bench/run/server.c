/* server.c - see server.h. */
#include "server.h"

#include "bench.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

enum {
    PORT_FIRST = 21000, /* below the ephemeral ports, bus ports included */
    PORTS_EACH = 4,
    PORT_GROUPS = 250,
    START_MS = 15000, /* for a server to answer, and to stop */
    STEP_MS = 20,
    FILES = 1 << 16,
};

int scratch_create(char path[SCRATCH_PATH_SIZE])
{
    const char *base = getenv("TMPDIR");

    base = base != NULL && base[0] == '/' ? base : "/tmp";
    snprintf(path, SCRATCH_PATH_SIZE, "%s/hearsay-bench-XXXXXX", base);
    if (mkdtemp(path) != NULL)
        return 0;
    path[0] = '\0';
    return refuse("cannot create a directory in %s: %s", base, strerror(errno));
}

void scratch_remove(const char *path)
{
    DIR *d = opendir(path);

    if (d == NULL)
        return;
    for (struct dirent *e; (e = readdir(d)) != NULL;)
        (void)unlinkat(dirfd(d), e->d_name, 0);
    closedir(d);
    (void)rmdir(path);
}

static bool is_free(uint32_t port, int type)
{
    struct sockaddr_in at = {.sin_family = AF_INET,
                             .sin_port = htons((uint16_t)port),
                             .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    int fd = socket(AF_INET, type | SOCK_CLOEXEC, 0), one = 1;

    if (fd < 0)
        return false;
    if (type == SOCK_STREAM) /* the closed connections of an earlier run are no obstacle */
        (void)setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &one, sizeof(one));
    bool is_bound = bind(fd, (struct sockaddr *)&at, sizeof(at)) == 0;

    close(fd);
    return is_bound;
}

/* The first of PORTS_EACH free ports, or 0. Tools that run side by side start at other places. */
static uint32_t find_ports(void)
{
    uint32_t start = (uint32_t)(mono_ns() / 1000);

    for (uint32_t group = 0; group < PORT_GROUPS; group++) {
        uint32_t first = PORT_FIRST + (start % PORT_GROUPS + group) % PORT_GROUPS * PORTS_EACH;
        bool are_free = is_free(first + HS_BUS_PORT_OFFSET, SOCK_STREAM);

        for (uint32_t port = first; are_free && port < first + PORTS_EACH; port++)
            are_free = is_free(port, SOCK_STREAM) && is_free(port, SOCK_DGRAM);
        if (are_free)
            return first;
    }
    return 0;
}

/* Expands the placeholders. NULL: out of memory. */
static char *fill_in(const char *from, uint32_t port, const char *dir)
{
    static const char *const names[] = {"{port}", "{port+1}", "{port+2}", "{port+3}", "{dir}"};
    struct hs_buffer to = {0};

    hs_buffer_puts(&to, "");
    while (*from != '\0') {
        uint32_t i = 0;
        while (i <= PORTS_EACH && strncmp(from, names[i], strlen(names[i])) != 0)
            i++;
        if (i < PORTS_EACH)
            hs_buffer_put_uint(&to, port + i);
        else if (i == PORTS_EACH)
            hs_buffer_puts(&to, dir);
        else
            hs_buffer_put(&to, from, 1);
        from += i <= PORTS_EACH ? strlen(names[i]) : 1;
    }
    return to.failed ? NULL : to.p;
}

void child_follow(pid_t parent)
{
    if (prctl(PR_SET_PDEATHSIG, SIGKILL) != 0 || getppid() != parent)
        _exit(2);
}

/* The server has its own process group, so that Ctrl-C reaches only the tool, which then stops it.
 * It must not talk to the supervisor of the tool. */
static _Noreturn void become_server(const char *const *words, uint32_t port, const char *dir)
{
    char *argv[SERVER_WORDS_MAX] = {0};

    if (chdir(dir) != 0 || freopen("log", "w", stdout) == NULL || dup2(1, 2) < 0 ||
        freopen("/dev/null", "r", stdin) == NULL || setpgid(0, 0) != 0)
        _exit(127);
    (void)unsetenv("NOTIFY_SOCKET");
    for (size_t i = 0; words[i] != NULL; i++)
        if ((argv[i] = fill_in(words[i], port, dir)) == NULL)
            _exit(127);
    if (argv[0] != NULL)
        execvp(argv[0], argv);
    fprintf(stderr, "cannot run %s: %s\n", words[0], strerror(errno));
    _exit(127);
}

/* The echo server only has to listen. The run reports a missing password itself. --tune must never
 * load another server that has taken the port meanwhile. */
static bool replies(const struct options *o, pid_t pid)
{
    struct target t;
    bool has_replied = target_open(&t, o);

    if (has_replied && o->tune != NULL)
        has_replied = TARGET_CALL(&t, "INFO", "server") != NULL &&
                      (pid_t)info_number(t.reply, "process_id") == pid;
    else if (has_replied && o->mode != MODE_ECHO)
        has_replied = TARGET_CALL(&t, "PING") != NULL || strncmp(t.error, "NOAUTH", 6) == 0;
    target_close(&t);
    return has_replied;
}

static bool await_reply(const struct options *o, pid_t pid)
{
    siginfo_t exited = {0};

    for (int64_t end_ns = mono_ns() + START_MS * NS_PER_MS; mono_ns() < end_ns;) {
        sleep_ms(STEP_MS);
        if (is_interrupted || waitid(P_PID, (id_t)pid, &exited, WEXITED | WNOHANG | WNOWAIT) != 0 ||
            exited.si_pid != 0)
            return false;
        if (replies(o, pid))
            return true;
    }
    return false;
}

static int refuse_start(const struct scratch_server *s)
{
    char path[SCRATCH_PATH_SIZE + sizeof("/log")], line[512] = "";

    snprintf(path, sizeof(path), "%s/log", s->dir);
    FILE *log = fopen(path, "r");

    for (char next[sizeof(line)]; log != NULL && fgets(next, sizeof(next), log) != NULL;)
        if (next[0] != '\n')
            memcpy(line, next, sizeof(line));
    if (log != NULL)
        fclose(log);
    return refuse("the server did not answer PING%s%.*s", line[0] != '\0' ? ". It wrote: " : "",
                  (int)strcspn(line, "\n"), line);
}

int server_start(struct scratch_server *s, const char *const *words, struct options *o)
{
    *s = (struct scratch_server){0};
    o->port = find_ports();
    if (o->port == 0)
        return refuse("no port is free for the server. It needs %d ports of 127.0.0.1 between %d "
                      "and %d, and a bus port %d above them",
                      PORTS_EACH, PORT_FIRST, PORT_FIRST + PORT_GROUPS * PORTS_EACH - 1,
                      HS_BUS_PORT_OFFSET);
    if (scratch_create(s->dir) != 0)
        return 2;
    (void)proc_raise_files(FILES); /* the server inherits the limit */
    (void)fflush(NULL);            /* or the child would print it again */
    pid_t parent = getpid(), pid = fork();

    if (pid < 0)
        return refuse("cannot start the server: %s", strerror(errno));
    if (pid == 0) {
        child_follow(parent);
        become_server(words, o->port, s->dir);
    }
    s->pid = pid;
    o->target_pid = (uint32_t)pid;
    o->bus_port = 0;
    snprintf(o->host, sizeof(o->host), "127.0.0.1");
    if (await_reply(o, pid))
        return 0;
    return is_interrupted ? 2 : refuse_start(s);
}

void server_stop(struct scratch_server *s, int signal)
{
    if (s->pid == 0)
        return;
    if (kill(-s->pid, signal) != 0) /* it has no group yet */
        kill(s->pid, signal);
    for (uint32_t ms = 0; ms < START_MS; ms += STEP_MS) {
        if (waitpid(s->pid, NULL, WNOHANG) != 0)
            return;
        sleep_ms(STEP_MS);
    }
    kill(s->pid, SIGKILL);
    (void)TEMP_FAILURE_RETRY(waitpid(s->pid, NULL, 0));
}
