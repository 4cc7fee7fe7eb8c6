/* side.c - see side.h. */
#include "side.h"

#include "bench.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

enum { READ_BYTES = 16 << 10, POLL_MS = 100 };

int text_read(int fd, struct hs_buffer *text, int64_t deadline_ns)
{
    while (!is_interrupted) {
        if (mono_ns() >= deadline_ns)
            return -ETIMEDOUT;
        if (poll(&(struct pollfd){.fd = fd, .events = POLLIN}, 1, POLL_MS) <= 0)
            continue;
        if (text->n > TEXT_BYTES_MAX)
            return -EFBIG;
        if (!hs_buffer_reserve(text, READ_BYTES))
            return -ENOMEM;
        ssize_t n = read(fd, text->p + text->n, READ_BYTES);

        if (n < 0)
            return -errno;
        hs_buffer_advance(text, (size_t)n);
        if (n == 0)
            return 0;
    }
    return -EINTR;
}

static _Noreturn void measure_in_child(const struct options *o, int fd)
{
    struct sample *samples = calloc(SAMPLES_MAX, sizeof(*samples));
    struct hs_buffer out = {0};
    struct result r;
    int status = samples == NULL ? refuse("not enough memory") : dispatch_run(o, &r, samples);

    if (status == 2)
        _exit(status);
    if (o->tune == NULL)
        report_text(report_stream(o), o, &r);
    (void)fflush(stdout);
    report_json(&out, o, &r);
    if (out.failed || write(fd, out.p, out.n) != (ssize_t)out.n)
        _exit(refuse("cannot pass on the result of a run"));
    _exit(status);
}

static int measure(const struct options *o, struct hs_buffer *text, int64_t deadline_ns)
{
    int ends[2], status = 0;

    if (pipe(ends) != 0)
        return refuse("cannot start a run: %s", strerror(errno));
    (void)fflush(NULL);
    pid_t parent = getpid(), pid = fork();

    if (pid == 0) {
        child_follow(parent);
        measure_in_child(o, ends[1]);
    }
    close(ends[1]);
    int err = pid < 0 ? -errno : text_read(ends[0], text, deadline_ns);

    close(ends[0]);
    if (pid > 0 && err != 0)
        kill(pid, SIGKILL);
    if (pid > 0)
        (void)TEMP_FAILURE_RETRY(waitpid(pid, &status, 0));
    if (err == -ETIMEDOUT || is_interrupted)
        return is_interrupted ? 2 : SIDE_LATE;
    if (err != 0 || !WIFEXITED(status))
        return refuse("a run has failed: %s",
                      err != 0 ? strerror(-err) : strsignal(WTERMSIG(status)));
    return WEXITSTATUS(status);
}

int side_run(struct side *s, int64_t deadline_ns)
{
    struct hs_buffer *text = &s->texts[s->runs_n];
    struct options o = s->options;
    struct scratch_server server;
    int status = server_start(&server, s->words, &o);

    if (status == 0)
        status = measure(&o, text, deadline_ns);
    server_stop(&server, o.tune != NULL ? SIGKILL : SIGTERM);
    if (status == 0 || is_interrupted || o.tune != NULL)
        scratch_remove(server.dir);
    else if (server.dir[0] != '\0')
        fprintf(stderr, "hearsay-bench: the server's log is %s/log\n", server.dir);
    if (status > 1)
        hs_buffer_free(text);
    else
        s->runs[s->runs_n++] = json_parse(text->p);
    return status;
}

int side_load(struct side *s, const char *path)
{
    struct hs_buffer *text = &s->texts[s->runs_n];
    int fd = open(path, O_RDONLY | O_CLOEXEC);
    int err = fd < 0 ? -errno : text_read(fd, text, INT64_MAX);

    if (fd >= 0)
        close(fd);
    if (err != 0)
        return refuse("cannot read %s: %s", path, strerror(-err));
    struct json run = json_parse(text->p);

    if (run.n == 0)
        return refuse("%s is not valid JSON", path);
    if (json_member(run, "measured_s").n == 0)
        return refuse("%s is not the result of a single run of hearsay-bench --json", path);
    s->runs[s->runs_n++] = run;
    return 0;
}

void side_free(struct side *s)
{
    for (uint32_t i = 0; i < ROUNDS_MAX; i++)
        hs_buffer_free(&s->texts[i]);
}

struct spread side_spread(const struct side *s, enum figure f)
{
    double values[ROUNDS_MAX];

    for (uint32_t i = 0; i < s->runs_n; i++)
        values[i] = figure_value(f, s->runs[i]);
    return spread_of(values, s->runs_n);
}

void side_json(struct hs_buffer *out, const struct side *s)
{
    static const char *const keys[] = {"target_version", "target_flags"};

    for (size_t i = 0; i < sizeof(keys) / sizeof(keys[0]); i++) {
        struct json value = json_member(s->runs[0], keys[i]);
        report_json_copy(out, keys[i], value.p, value.n);
    }
}
