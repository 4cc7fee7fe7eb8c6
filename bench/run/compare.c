/* compare.c - measures two servers alternately (A B A B), because a machine's speed drifts. Each
 * run has its own process. */
#include <dirent.h>
#include <errno.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "bench.h"

enum {
    PORT_FIRST = 21000, /* below the ephemeral ports, bus ports included */
    PORTS_N = 1000,
    START_MS = 15000, /* for a server to answer, and to stop */
    STEP_MS = 50,
};

struct figures { /* of one run */
    double rate, cost_us, core, p50_us, p99_us, p999_us, rss_mb, peak_mb, joined_s, failed_s;
};

/* Expands the command's placeholders. Returns false if the result is too long. */
static bool fill_in(const char *from, uint16_t port, const char *dir, char *to, size_t n)
{
    size_t used = 0;

    while (*from != '\0' && used + 1 < n) {
        if (strncmp(from, "{port}", 6) == 0) {
            used += (size_t)snprintf(to + used, n - used, "%u", port);
            from += 6;
        } else if (strncmp(from, "{dir}", 5) == 0) {
            used += (size_t)snprintf(to + used, n - used, "%s", dir);
            from += 5;
        } else {
            to[used++] = *from++;
        }
    }
    to[used < n ? used : n - 1] = '\0';
    return *from == '\0';
}

static pid_t start(const char *command, uint16_t port, const char *dir)
{
    char line[4096] = "exec ";
    char log[600];
    pid_t pid;

    if (!fill_in(command, port, dir, line + 5, sizeof(line) - 5))
        return -1;
    snprintf(log, sizeof(log), "%s/log", dir);
    (void)proc_raise_files(1u << 16); /* the server inherits the limit */
    (void)fflush(stdout);             /* or the child would print it again */
    pid = fork();
    if (pid == 0) {
        if (freopen(log, "w", stdout) == NULL || dup2(1, 2) < 0 || chdir(dir) != 0)
            _exit(127);
        execl("/bin/sh", "sh", "-c", line, (char *)NULL);
        _exit(127);
    }
    return pid;
}

static bool answers(const struct options *o, pid_t pid)
{
    siginfo_t exited = {0};
    bool has_replied = false;

    for (uint32_t ms = 0; ms < START_MS && !has_replied && !is_interrupted; ms += STEP_MS) {
        struct target t;
        sleep_ms(STEP_MS);
        if (waitid(P_PID, (id_t)pid, &exited, WEXITED | WNOHANG | WNOWAIT) != 0 ||
            exited.si_pid != 0)
            return false;
        /* The echo server only has to listen. The run reports a missing password itself. */
        has_replied =
            target_open(&t, o) && (o->mode == MODE_ECHO || TARGET_CALL(&t, "PING") != NULL ||
                                   strncmp(t.error, "NOAUTH", 6) == 0);
        target_close(&t);
    }
    return has_replied;
}

static void stop(pid_t pid)
{
    int status;

    kill(pid, SIGTERM);
    for (uint32_t ms = 0; ms < START_MS; ms += STEP_MS) {
        if (waitpid(pid, &status, WNOHANG) != 0)
            return;
        sleep_ms(STEP_MS);
    }
    kill(pid, SIGKILL);
    (void)waitpid(pid, &status, 0);
}

static struct figures figures_of(const struct options *o, const struct result *r)
{
    bool has_relayed = r->is_fleet && r->counts[N_MESSAGES] > 0;

    return (struct figures){
        .rate = result_rate(o, r),
        .cost_us = result_cost_us(o, r),
        .core = r->measured_s > 0 ? r->target_cpu_s / r->measured_s * 100 : 0,
        .p50_us = has_relayed ? r->relay.p50_us : r->p50_us,
        .p99_us = has_relayed ? r->relay.p99_us : r->p99_us,
        .p999_us = has_relayed ? r->relay.p999_us : r->p999_us,
        .rss_mb = (double)r->rss_kb / 1024,
        .peak_mb = (double)r->peak_kb / 1024,
        .joined_s = r->form_s,
        .failed_s = r->last_fail_s,
    };
}

/* Runs in a child process, which prints its report and returns the figures. */
static int measure(const struct options *o, struct figures *out)
{
    int ends[2], status = 2;
    pid_t pid;

    if (pipe(ends) != 0 || fflush(stdout) != 0 || (pid = fork()) < 0)
        return 2;
    if (pid == 0) {
        struct sample *samples = calloc(SAMPLES_MAX, sizeof(*samples));
        struct result r;
        int code = samples == NULL ? 2 : dispatch_run(o, &r, samples);
        if (code != 2) {
            struct figures f = figures_of(o, &r);
            report_text(stdout, o, &r);
            fflush(stdout);
            code = write(ends[1], &f, sizeof(f)) == sizeof(f) ? code : 2;
        }
        _exit(code);
    }
    close(ends[1]);
    ssize_t got = read(ends[0], out, sizeof(*out));
    close(ends[0]);
    if (is_interrupted)
        kill(pid, SIGTERM);
    if (TEMP_FAILURE_RETRY(waitpid(pid, &status, 0)) != pid || !WIFEXITED(status) ||
        got != sizeof(*out))
        return 2;
    return WEXITSTATUS(status);
}

/* Removes a server's directory, unless it has subdirectories. */
static void clear(const char *dir)
{
    struct dirent *e;
    DIR *d = opendir(dir);

    while (d != NULL && (e = readdir(d)) != NULL)
        (void)unlinkat(dirfd(d), e->d_name, 0);
    if (d != NULL)
        closedir(d);
    (void)rmdir(dir);
}

static int one(const struct options *given, uint32_t which, uint32_t n, struct figures *out)
{
    char dir[] = "/tmp/hearsay-bench-XXXXXX";
    struct options o = *given;
    int status = 2;
    pid_t pid;

    if (mkdtemp(dir) == NULL) {
        fprintf(stderr, "hearsay-bench: cannot create a directory for the server: %s\n",
                strerror(errno));
        return 2;
    }
    o.port = PORT_FIRST + ((uint32_t)getpid() * 16 + n) % PORTS_N;
    o.bus_port = 0;
    memcpy(o.host, "127.0.0.1", 10);
    printf("--- %c, run %u: %s\n", 'A' + (int)which, n / 2 + 1, given->compare[which]);
    pid = start(given->compare[which], (uint16_t)o.port, dir);
    if (pid > 0 && answers(&o, pid)) {
        o.target_pid = (uint32_t)pid;
        status = measure(&o, out);
    } else if (!is_interrupted) {
        (void)refuse("the server did not answer PING. See %s/log", dir);
    }
    if (pid > 0)
        stop(pid);
    if (status == 0 || is_interrupted) /* otherwise the server's log is needed */
        clear(dir);
    return status;
}

static int by_size(const void *a, const void *b)
{
    double x = *(const double *)a, y = *(const double *)b;

    return (x > y) - (x < y);
}

/* Prints both medians, and the ratio of A to B with its spread over the rounds. */
static void line(const char *name, const struct figures *f, uint32_t rounds, size_t off)
{
    double v[2][ROUNDS_MAX], ratio[ROUNDS_MAX];

    for (uint32_t i = 0; i < rounds; i++) {
        for (uint32_t which = 0; which < 2; which++) {
            const char *at = (const char *)&f[2 * i + which] + off;
            memcpy(&v[which][i], at, sizeof(double));
        }
        ratio[i] = v[1][i] > 0 ? v[0][i] / v[1][i] : 0;
    }
    qsort(v[0], rounds, sizeof(double), by_size);
    qsort(v[1], rounds, sizeof(double), by_size);
    qsort(ratio, rounds, sizeof(double), by_size);
    double a = v[0][rounds / 2], b = v[1][rounds / 2];
    printf("%-16s %12.*f %12.*f   %8.3f (%.3f to %.3f)\n", name, units_decimals(a), a,
           units_decimals(b), b, ratio[rounds / 2], ratio[0], ratio[rounds - 1]);
}

int compare_run(const struct options *o)
{
    struct figures f[2 * ROUNDS_MAX];
    int status = 0;

    for (uint32_t i = 0; i < 2 * o->rounds; i++) {
        int s = one(o, i % 2, i, &f[i]);
        if (s == 2 || is_interrupted)
            return 2;
        status = s > status ? s : status;
    }
    printf("--- medians of %u rounds\n%-16s %12s %12s   %8s\n", o->rounds, "", "A", "B", "A/B");
    line("rate/s", f, o->rounds, offsetof(struct figures, rate));
    line("CPU us each", f, o->rounds, offsetof(struct figures, cost_us));
    line("CPU % of core", f, o->rounds, offsetof(struct figures, core));
    line("p50 us", f, o->rounds, offsetof(struct figures, p50_us));
    line("p99 us", f, o->rounds, offsetof(struct figures, p99_us));
    line("p99.9 us", f, o->rounds, offsetof(struct figures, p999_us));
    line("memory MiB", f, o->rounds, offsetof(struct figures, rss_mb));
    line("peak MiB", f, o->rounds, offsetof(struct figures, peak_mb));
    line("joined s", f, o->rounds, offsetof(struct figures, joined_s));
    if (o->mode == MODE_STORM)
        line("last FAIL s", f, o->rounds, offsetof(struct figures, failed_s));
    if (status != 0)
        puts("Warning: a run has failed, so these ratios are not valid. See its report above.");
    return status;
}
