/* Many seeds, a process for each, so that an assertion of a core is a finding
 * like any other; and what fails is made small before it is shown.
 */
#include "hearsay-sim.h"

#include <errno.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

enum {
    TEXT_MAX = 2048, /* of what a run says when it fails */
    RUN_S_MAX = 120, /* of a processor, however busy it is: more than any small cluster needs */
    TRIES_MAX = 120, /* to make one story smaller */
    LINES_MAX = 64,
    RUNS_MAX = 64, /* at a time */
};

enum outcome {
    RUN_PASSED,
    RUN_FAILED,
    RUN_MOVE_RACED = 10,
    RUN_SHARD_VOTED_TWICE
}; /* a run's exit status */

struct run {
    pid_t pid;
    int fd;
    uint64_t seed;
};

static enum outcome play(const char *story)
{
    static const char *const limits[] = {
        [HS_SIM_NO_LIMIT] = "",
        [HS_SIM_MOVE_RACED] = "known limit (a slot move raced with a new epoch): ",
        [HS_SIM_SHARD_VOTED_TWICE] = "known limit (a replaced master and its successor voted): ",
    };
    struct hs_sim_opts opts = {.nodes = 6, .seed = 1};
    char err[HS_SIM_ERROR_MAX];
    struct hs_sim *s;
    bool good;

    if (!hs_sim_story_opts(story, &opts, err)) {
        terminal_printf(stderr, "%s\n", err);
        return RUN_FAILED;
    }
    s = hs_sim_create(&opts);
    good = s != NULL && hs_sim_story(s, story) && hs_sim_run(s) && hs_sim_compare(s, story);
    enum hs_sim_limit limit = s == NULL ? HS_SIM_NO_LIMIT : hs_sim_result(s)->known_limit;
    if (!good)
        terminal_printf(stderr, "%s%s\n", limits[limit],
                        s == NULL ? "not enough memory" : hs_sim_error(s));
    hs_sim_destroy(s);
    if (good)
        return RUN_PASSED;
    if (limit == HS_SIM_NO_LIMIT)
        return RUN_FAILED;
    return limit == HS_SIM_MOVE_RACED ? RUN_MOVE_RACED : RUN_SHARD_VOTED_TWICE;
}

static bool start(struct run *r, const char *story)
{
    int ends[2];

    if (pipe(ends) != 0)
        return false;
    fflush(NULL);
    r->pid = fork();
    if (r->pid == 0) {
        dup2(ends[1], STDERR_FILENO);
        close(ends[0]);
        setrlimit(RLIMIT_CPU, &(struct rlimit){RUN_S_MAX, RLIM_INFINITY});
        _exit((int)play(story));
    }
    close(ends[1]);
    r->fd = ends[0];
    return r->pid > 0;
}

/* Waits for a run. Unless it passed, text says what went wrong. */
static enum outcome finish(struct run *r, char text[TEXT_MAX])
{
    size_t n = 0;
    ssize_t got;
    int status = 0;

    while (n < TEXT_MAX - 1 && (got = read(r->fd, text + n, TEXT_MAX - 1 - n)) > 0)
        n += (size_t)got;
    text[n] = '\0';
    close(r->fd);
    waitpid(r->pid, &status, 0);
    if (WIFSIGNALED(status) && WTERMSIG(status) == SIGXCPU)
        snprintf(text, TEXT_MAX, "did not end within %d s of CPU time\n", RUN_S_MAX);
    int code = WIFEXITED(status) ? WEXITSTATUS(status) : RUN_FAILED;
    return code == RUN_PASSED || code == RUN_MOVE_RACED || code == RUN_SHARD_VOTED_TWICE
               ? (enum outcome)code
               : RUN_FAILED;
}

static bool fails(const char *story, char text[TEXT_MAX])
{
    struct run r;

    return start(&r, story) && finish(&r, text) == RUN_FAILED;
}

/* ---- making it small ---- */

/* Two failures are of one kind if they read the same but for numbers. */
static bool same_kind(const char *a, const char *b)
{
    while (*a != '\0' && *b != '\0') {
        a += strspn(a, "0123456789");
        b += strspn(b, "0123456789");
        if (*a != *b)
            return false;
        if (*a == '\0' || *a == ';')
            return true;
        a++;
        b++;
    }
    return *a == *b;
}

static bool still_fails(const char *story, const char *kind, char *text, unsigned *tries)
{
    return (*tries)++ < TRIES_MAX && fails(story, text) && same_kind(kind, text);
}

/* The story without one of its lines. */
static void without(const char *story, unsigned line, char *out)
{
    for (unsigned k = 0; *story != '\0'; k++) {
        size_t len = strcspn(story, "\n") + 1;
        if (k != line) {
            memcpy(out, story, len);
            out += len;
        }
        story += len;
    }
    *out = '\0';
}

static bool expects(const char *line)
{
    const char *end = line + strcspn(line, "\n");

    return memmem(line, (size_t)(end - line), "expect ", strlen("expect ")) != NULL;
}

/* Not what is expected, nor the line before it: from there on it can be expected. */
static bool is_fault(const char *story, unsigned line)
{
    for (unsigned k = 0; k < line && *story != '\0'; k++)
        story += strcspn(story, "\n") + 1;
    return strncmp(story, "at ", 3) == 0 && !expects(story) &&
           !expects(story + strcspn(story, "\n") + 1);
}

static void drop_faults(char *story, const char *kind, unsigned *tries)
{
    char tried[STORY_MAX], text[TEXT_MAX];

    for (unsigned line = LINES_MAX; line-- > 0;) {
        unsigned lines = 0;
        for (const char *p = story; (p = strchr(p, '\n')) != NULL; p++)
            lines++;
        if (line < lines && is_fault(story, line)) {
            without(story, line, tried);
            if (still_fails(tried, kind, text, tries))
                memcpy(story, tried, strlen(tried) + 1);
        }
    }
}

static void drop_nodes(char *story, const char *kind, unsigned *tries)
{
    char tried[STORY_MAX], text[TEXT_MAX];
    const char *rest = story + strcspn(story, "\n");
    unsigned long n = strtoul(story + strlen("nodes "), NULL, 10);

    while (n > 3) {
        snprintf(tried, sizeof(tried), "nodes %lu%s", --n, rest);
        if (!still_fails(tried, kind, text, tries))
            return;
        memcpy(story, tried, strlen(tried) + 1);
        rest = story + strcspn(story, "\n");
    }
}

static void show(const struct tool *t, uint64_t seed, const char *kind)
{
    char story[STORY_MAX];
    unsigned tries = 0;

    hs_sim_random_story(seed, story, sizeof(story));
    if (!t->whole) {
        drop_faults(story, kind, &tries);
        drop_nodes(story, kind, &tries);
    }
    printf("seed %llu: %s", (unsigned long long)seed, kind);
    printf("  whole:   %s --many 1 --whole --seed-from %llu\n", t->program,
           (unsigned long long)seed);
    printf("  reduced: %s --story '", t->program);
    for (const char *p = story; *p != '\0'; p++)
        fputs(*p == '\n' ? "; " : (char[]){*p, '\0'}, stdout);
    printf("'\n");
    fflush(stdout);
}

/* ---- many ---- */

struct seeds {
    FILE *file;
    uint64_t next, end;
};

static bool next_seed(struct seeds *q, uint64_t *seed)
{
    char line[128];

    if (q->file == NULL) {
        *seed = q->next;
        return q->next++ < q->end;
    }
    while (fgets(line, sizeof(line), q->file) != NULL) {
        char *end;
        *seed = strtoull(line, &end, 10);
        if (end != line)
            return true;
    }
    return false;
}

struct totals {
    uint64_t runs_n, reshards_n, failed_n, raced_n, voted_twice_n;
};

static void count(const struct tool *t, struct run *r, struct totals *totals)
{
    char text[TEXT_MAX];
    enum outcome outcome = finish(r, text);

    totals->runs_n++;
    totals->failed_n += outcome == RUN_FAILED;
    totals->raced_n += outcome == RUN_MOVE_RACED;
    totals->voted_twice_n += outcome == RUN_SHARD_VOTED_TWICE;
    if (outcome == RUN_FAILED)
        show(t, r->seed, text);
    else if (outcome != RUN_PASSED)
        printf("seed %llu: %s", (unsigned long long)r->seed, text);
}

/* Prints the summary, and returns the exit status. */
static int conclude(const struct tool *t, const struct totals *totals)
{
    uint64_t known_n = totals->raced_n + totals->voted_twice_n;
    bool are_rare =
        hs_sim_limit_is_rare(HS_SIM_MOVE_RACED, totals->raced_n, totals->reshards_n) &&
        hs_sim_limit_is_rare(HS_SIM_SHARD_VOTED_TWICE, totals->voted_twice_n, totals->runs_n);

    printf("%llu seeds", (unsigned long long)totals->runs_n);
    if (t->seeds == NULL)
        printf(" from %llu", (unsigned long long)t->seed_from);
    if (known_n > 0)
        printf(", %llu hit a known limit", (unsigned long long)known_n);
    printf(", %llu failed\n", (unsigned long long)totals->failed_n);
    if (!are_rare)
        printf("Known limits exceed their documented rate: see docs/reference/limitations.md.\n");
    return totals->failed_n == 0 && are_rare ? 0 : 1;
}

int many_run(struct tool *t)
{
    struct seeds q = {.next = t->seed_from, .end = t->seed_from + t->many};
    struct run runs[RUNS_MAX];
    unsigned first = 0, under_way = 0, jobs = t->jobs == 0 ? 1 : t->jobs;
    struct totals totals = {0};
    uint64_t seed;
    char story[STORY_MAX];
    bool more = true;

    if (t->seeds != NULL && (q.file = fopen(t->seeds, "r")) == NULL) {
        terminal_printf(stderr, "%s: %s\n", t->seeds, strerror(errno));
        return 2;
    }
    while (more || under_way > 0) {
        while (more && under_way < jobs && (more = next_seed(&q, &seed))) {
            struct run *r = &runs[(first + under_way) % RUNS_MAX];
            hs_sim_random_story(seed, story, sizeof(story));
            r->seed = seed;
            totals.reshards_n += strstr(story, " reshard ") != NULL;
            if (!start(r, story)) {
                perror("hearsay-sim: a process for a run");
                return 2;
            }
            under_way++;
        }
        if (under_way > 0) {
            struct run *r = &runs[first];
            first = (first + 1) % RUNS_MAX;
            under_way--;
            count(t, r, &totals);
        }
    }
    return conclude(t, &totals);
}
