/* hearsay-sim - a cluster of any size in virtual time, on one thread.
 *
 * It runs the shipped core against a made-up network and tells what came of
 * it. Whatever goes wrong can be run again: everything follows from the seed
 * and the story.
 */
#include "hearsay-sim.h"

#include <errno.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

static char replay[COMMAND_MAX];

static double wall_seconds(void)
{
    struct timespec ts;

    clock_gettime(CLOCK_MONOTONIC, &ts);
    return (double)ts.tv_sec + (double)ts.tv_nsec * 1e-9;
}

/* An assertion of a core ends the process; the way to reproduce comes first. */
static void on_abort(int sig)
{
    static const char text[] = "A core's invariant was violated. To reproduce:\n  ";

    (void)!write(STDERR_FILENO, text, sizeof(text) - 1);
    (void)!write(STDERR_FILENO, replay, strlen(replay));
    (void)!write(STDERR_FILENO, "\n", 1);
    signal(sig, SIG_DFL);
}

static void remember_command(int argc, char **argv)
{
    size_t n = 0;

    for (int i = 0; i < argc && n < sizeof(replay); i++) {
        bool plain = strpbrk(argv[i], " ;|>#\n'") == NULL;
        n += (size_t)snprintf(replay + n, sizeof(replay) - n, plain ? "%s%s" : "%s'%s'",
                              i == 0 ? "" : " ", argv[i]);
    }
    terminal_clean(replay);
}

static void to_file(void *arg, const char *line)
{
    FILE *f = arg;

    fputs(line, f);
    fputc('\n', f);
}

static FILE *open_out(const char *path)
{
    FILE *f = strcmp(path, "-") == 0 ? stdout : fopen(path, "w");

    if (f == NULL) {
        terminal_printf(stderr, "%s: %s\n", path, strerror(errno));
        exit(2);
    }
    return f;
}

static void close_out(FILE *f)
{
    if (f != NULL && f != stdout)
        fclose(f);
}

static void refuse_story(const struct hs_sim *s)
{
    terminal_printf(stderr, "hearsay-sim: %s\n", hs_sim_error(s));
    exit(2);
}

static struct hs_sim *begin(struct tool *t, FILE *text)
{
    struct hs_sim *s;

    t->sim.sink_arg = text;
    t->sim.trace = t->trace != NULL ? to_file : NULL;
    t->sim.notes = t->notes != NULL ? to_file : NULL;
    s = hs_sim_create(&t->sim);
    if (s == NULL) {
        fprintf(stderr, "hearsay-sim: not enough memory for %u nodes\n", t->sim.nodes);
        exit(2);
    }
    if (!hs_sim_story(s, t->story))
        refuse_story(s);
    for (unsigned k = 0; k < t->then_n; k++)
        if (!hs_sim_story_check(s, t->then[k]))
            refuse_story(s);
    return s;
}

enum { FILM_STEP_MS = 100 };

static bool run(struct tool *t, struct hs_sim *s)
{
    bool tty = !t->quiet && isatty(STDERR_FILENO);
    int64_t at_ms = 0, step_ms = t->report != NULL ? FILM_STEP_MS : 1000;

    while (hs_sim_run_until(s, at_ms += step_ms)) {
        const struct hs_topo *view = t->report != NULL ? hs_sim_view(s, &t->watcher) : NULL;
        if (view != NULL)
            hs_dashboard_recording_take(t->film, view, hs_sim_result(s)->at_ms);
        if (tty && at_ms % 1000 == 0) {
            fprintf(stderr, "\r%lld s, %llu messages ", (long long)at_ms / 1000,
                    (unsigned long long)hs_sim_result(s)->messages);
        }
    }
    if (tty)
        fprintf(stderr, "\r\033[K");
    return hs_sim_error(s)[0] == '\0';
}

/* Where the figures and the page go: opened before a run that may take hours. */
struct outs {
    FILE *json, *report;
};

static struct outs open_outs(const struct tool *t)
{
    return (struct outs){.json = t->json != NULL ? open_out(t->json) : NULL,
                         .report = t->report != NULL ? open_out(t->report) : NULL};
}

/* What came of it, to wherever it is wanted; first what no file can be without. */
static void tell(const struct tool *t, struct hs_sim *s, struct outs to, double took)
{
    if (hs_sim_error(s)[0] != '\0') {
        terminal_printf(stderr, "hearsay-sim: %s\nseed %llu; to reproduce:\n  %s\n",
                        hs_sim_error(s), (unsigned long long)t->sim.seed, replay);
    }
    if (!t->quiet) {
        char why[HS_SIM_ERROR_MAX];
        print_result(stdout, t, hs_sim_result(s), took);
        if (!t->sim.alone && hs_sim_differs(s, why))
            printf("%-22s %s\n", "views differ", why);
    }
    if (to.json != NULL) {
        print_json(to.json, t, hs_sim_result(s), took);
        close_out(to.json);
    }
    if (to.report != NULL) {
        print_report(to.report, t, hs_sim_result(s), took);
        close_out(to.report);
    }
    fflush(NULL);
}

/* One story more, from where the run has ended. */
static bool go_on(const struct tool *of, struct hs_sim *s, unsigned k)
{
    struct tool mine = *of, *t = &mine;
    char json[COMMAND_MAX];
    double begun = wall_seconds();
    struct outs to;
    bool good;

    if (t->json != NULL && strcmp(t->json, "-") != 0) {
        snprintf(json, sizeof(json), "%s.%u", t->json, k + 1);
        t->json = json;
    }
    if (!hs_sim_story(s, t->then[k])) {
        terminal_printf(stderr, "hearsay-sim: %s\n", hs_sim_error(s));
        return false;
    }
    to = open_outs(t);
    good = run(t, s);
    if (!t->quiet)
        terminal_printf(stdout, "\nthen: %s\n", t->then[k]);
    tell(t, s, to, wall_seconds() - begun);
    return good;
}

/* One after the other in this cluster, for one that fits into memory only once. */
static bool in_turn(const struct tool *t, struct hs_sim *s)
{
    bool good = true;

    for (unsigned k = 0; k < t->then_n && good; k++) {
        hs_sim_forget_faults(s);
        good = go_on(t, s, k);
    }
    return good;
}

/* The stories that follow. Each but the last has a copy of this process: what it
 * took to get here is not done again. One at a time, for their memory. */
static bool branches(const struct tool *t, struct hs_sim *s)
{
    bool good = true;

    for (unsigned k = 0; k + 1 < t->then_n; k++) {
        int status = 1;
        pid_t pid = fork();
        if (pid == 0) {
            good = go_on(t, s, k);
            fflush(NULL);
            _exit(good ? 0 : 1);
        }
        if (pid < 0 || waitpid(pid, &status, 0) != pid)
            perror("hearsay-sim: a process for --then");
        good = status == 0 && good;
    }
    return (t->then_n == 0 || go_on(t, s, t->then_n - 1)) && good;
}

int main(int argc, char **argv)
{
    static struct hs_dashboard_recording film;
    static struct tool t = {.film = &film};
    FILE *text = NULL;
    double begun = wall_seconds();
    bool good;

    remember_command(argc, argv);
    options_read(&t, argc, argv);
    if (t.many > 0 || t.seeds != NULL)
        return many_run(&t);
    signal(SIGABRT, on_abort);
    t.watcher = t.sim.nodes - 1; /* a replica: masters are killed more often */
    if (t.trace != NULL && t.notes != NULL) {
        fprintf(stderr,
                "hearsay-sim: --trace includes the output of --notes: use only one of them\n");
        return 2;
    }
    if (t.trace != NULL || t.notes != NULL)
        text = open_out(t.trace != NULL ? t.trace : t.notes);
    struct hs_sim *s = begin(&t, text);
    struct outs to = open_outs(&t);
    good = run(&t, s) && hs_sim_compare(s, t.story);
    tell(&t, s, to, wall_seconds() - begun);
    if (good)
        good = t.in_turn ? in_turn(&t, s) : branches(&t, s);
    close_out(text);
    hs_sim_destroy(s);
    return good ? 0 : 1;
}
