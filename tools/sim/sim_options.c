/* The command line of hearsay-sim.
 */
#include "hearsay-sim.h"

#include "hearsay/text_file.h"

#include <errno.h>
#include <getopt.h>
#include <stdlib.h>
#include <string.h>

static void refuse(const char *option, const char *value, const char *wanted)
{
    char shown[256];

    snprintf(shown, sizeof(shown), "%s", value);
    hs_make_printable(shown);
    fprintf(stderr, "hearsay-sim: --%s %s: %s (see --help)\n", option, shown, wanted);
    exit(2);
}

/* As in the directive, a bare number means milliseconds. */
static long long node_timeout_ms(const char *value)
{
    int64_t us = 0;

    if (!hs_duration_parse(value, HS_US_PER_MS, &us) || us % HS_US_PER_MS != 0 ||
        us / HS_US_PER_MS > 3600000)
        refuse("node-timeout", value, "expected a duration of up to an hour, such as 2000 or 2s");
    return us / HS_US_PER_MS;
}

static uint64_t number(const char *option, const char *value, uint64_t max)
{
    char *end;
    unsigned long long n = strtoull(value, &end, 10);

    if (end == value || *end != '\0' || value[0] == '-' || n > max) {
        char wanted[64];
        snprintf(wanted, sizeof(wanted), "expected a number, 0 to %llu", (unsigned long long)max);
        refuse(option, value, wanted);
    }
    return n;
}

static const char *nul_error(const char *text, const char *nul)
{
    static char error[64];
    unsigned line = 1;

    for (; text < nul; text++)
        line += *text == '\n';
    snprintf(error, sizeof(error), "line %u contains a NUL byte", line);
    return error;
}

/* A scenario of only comments and blank lines would pass without testing anything. */
static bool has_statement(const char *text)
{
    for (text += strspn(text, " \t\n;"); *text == '#'; text += strspn(text, " \t\n;"))
        text += strcspn(text, "\n");
    return *text != '\0';
}

/* Returns NULL, or what is wrong. All line ends become newlines. */
static const char *read_story(const char *path, char *out, size_t n)
{
    struct hs_buffer text = hs_buffer_fixed(out, n);
    int err = hs_text_file_read(path, n - 2, &text);

    if (err != 0)
        return err == -EFBIG || text.failed ? "the file exceeds 64 KiB" : strerror(-err);
    const char *nul = memchr(out, '\0', text.n);
    if (nul != NULL)
        return nul_error(out, nul);
    for (char *p = out; *p != '\0'; p++)
        if (*p == '\r')
            *p = '\n';
    return has_statement(out) ? NULL : "the file contains no statement";
}

enum {
    O_NODES = 256,
    O_MASTERS,
    O_REPLICAS,
    O_TIMEOUT,
    O_SEED,
    O_FOR,
    O_KILL,
    O_AT,
    O_HEAL,
    O_SCENARIO,
    O_STORY,
    O_THEN,
    O_IN_TURN,
    O_CHECK,
    O_TRACE,
    O_NOTES,
    O_REPORT,
    O_JSON,
    O_QUIET,
    O_MANY,
    O_FROM,
    O_JOBS,
    O_SEEDS,
    O_WHOLE,
    O_HELP,
    O_VERSION
};

static const struct option options[] = {
    {"nodes", 1, NULL, O_NODES},
    {"masters", 1, NULL, O_MASTERS},
    {"replicas-per-master", 1, NULL, O_REPLICAS},
    {"node-timeout", 1, NULL, O_TIMEOUT},
    {"seed", 1, NULL, O_SEED},
    {"for", 1, NULL, O_FOR},
    {"kill", 1, NULL, O_KILL},
    {"at", 1, NULL, O_AT},
    {"heal-at", 1, NULL, O_HEAL},
    {"scenario", 1, NULL, O_SCENARIO},
    {"story", 1, NULL, O_STORY},
    {"then", 1, NULL, O_THEN},
    {"in-turn", 0, NULL, O_IN_TURN},
    {"check-every", 1, NULL, O_CHECK},
    {"trace", 1, NULL, O_TRACE},
    {"notes", 1, NULL, O_NOTES},
    {"report", 1, NULL, O_REPORT},
    {"json", 1, NULL, O_JSON},
    {"quiet", 0, NULL, O_QUIET},
    {"many", 1, NULL, O_MANY},
    {"seed-from", 1, NULL, O_FROM},
    {"jobs", 1, NULL, O_JOBS},
    {"seeds", 1, NULL, O_SEEDS},
    {"whole", 0, NULL, O_WHOLE},
    {"help", 0, NULL, O_HELP},
    {"version", 0, NULL, O_VERSION},
    {NULL, 0, NULL, 0},
};

static void append_story(struct tool *t, const char *text)
{
    size_t n = strlen(t->story);

    if (snprintf(t->story + n, sizeof(t->story) - n, "%s\n", text) >= (int)(sizeof(t->story) - n))
        refuse("story", "...", "the scenario exceeds 64 KiB");
}

/* Where things go, and what the story is. */
static void take_place(struct tool *t, int o, const char *value)
{
    const char *wrong;

    switch (o) {
    case O_SCENARIO:
        t->scenario = value;
        wrong = read_story(value, t->story, sizeof(t->story));
        if (wrong != NULL)
            refuse("scenario", value, wrong);
        break;
    case O_STORY:
        if (!has_statement(value))
            refuse("story", value, "the scenario contains no statement");
        append_story(t, value);
        break;
    case O_THEN:
        if (t->then_n == THEN_MAX)
            refuse("then", value, "at most 16 continuations are allowed");
        t->then[t->then_n++] = value;
        break;
    case O_IN_TURN:
        t->in_turn = true;
        break;
    case O_TRACE:
        t->trace = value;
        break;
    case O_NOTES:
        t->notes = value;
        break;
    case O_REPORT:
        t->report = value;
        break;
    case O_JSON:
        t->json = value;
        break;
    case O_SEEDS:
        t->seeds = value;
        break;
    case O_KILL:
        t->kill = value;
        break;
    case O_AT:
        t->kill_at = value;
        break;
    case O_HEAL:
        t->heal_at = value;
        break;
    default:
        break;
    }
}

/* An option as the line of a story that says the same, appended after the
 * story's own, so that the command line wins. */
static void say(struct tool *t, const char *what, const char *value)
{
    char line[HS_SIM_LINE_MAX];

    snprintf(line, sizeof(line), "%s %s", what, value);
    append_story(t, line);
}

static void take_value(struct tool *t, int o, const char *value)
{
    char ms[32];

    switch (o) {
    case O_NODES:
        say(t, "nodes", value);
        break;
    case O_MASTERS:
        say(t, "masters", value);
        break;
    case O_SEED:
        say(t, "seed", value);
        break;
    case O_FOR:
        say(t, "for", value);
        break;
    case O_TIMEOUT:
        snprintf(ms, sizeof(ms), "%lldms", node_timeout_ms(value));
        say(t, "timeout", ms);
        break;
    case O_REPLICAS:
        t->replicas_per_master = (int64_t)number("replicas-per-master", value, 100);
        break;
    case O_CHECK:
        t->sim.check_every = (uint32_t)number("check-every", value, UINT32_MAX);
        break;
    case O_MANY:
        t->many = number("many", value, 1000000000);
        break;
    case O_FROM:
        t->seed_from = number("seed-from", value, INT64_MAX / 256);
        break;
    case O_JOBS:
        t->jobs = (unsigned)number("jobs", value, 64);
        break;
    default:
        break;
    }
}

static void read_all(struct tool *t, int argc, char **argv,
                     void (*take)(struct tool *, int, const char *))
{
    int o;

    optind = 1;
    opterr = 0; /* getopt would print the word as it is */
    while ((o = getopt_long(argc, argv, "h", options, NULL)) != -1) {
        switch (o) {
        case O_HELP:
        case 'h':
            help_print();
            exit(0);
        case O_VERSION:
            printf("hearsay-sim %s\n", hs_build_version);
            exit(0);
        case O_QUIET:
            t->quiet = true;
            break;
        case O_WHOLE:
            t->whole = true;
            break;
        case '?':
            terminal_printf(stderr,
                            "hearsay-sim: unknown option, or missing value: %s (see --help)\n",
                            argv[optind - 1]);
            exit(2);
        default:
            take(t, o, optarg);
            break;
        }
    }
    if (optind < argc)
        refuse("", argv[optind], "no such argument");
}

static void kill_story(struct tool *t)
{
    char line[HS_SIM_LINE_MAX];

    if (t->kill == NULL && t->kill_at != NULL)
        refuse("at", t->kill_at, "this option needs --kill");
    if (t->kill != NULL) {
        bool part = strchr(t->kill, '%') != NULL;
        snprintf(line, sizeof(line), "at %s kill %s %s", t->kill_at == NULL ? "60s" : t->kill_at,
                 t->kill, part ? "of masters" : "masters");
        append_story(t, line);
    }
    if (t->heal_at != NULL) {
        snprintf(line, sizeof(line), "at %s heal", t->heal_at);
        append_story(t, line);
    }
}

/* A share of a few masters may be nobody, and then nothing is seen of a kill. */
static void check_kill(const struct tool *t)
{
    uint32_t masters = hs_sim_masters(&t->sim);
    char *end = NULL, text[64];
    unsigned long n = t->kill != NULL ? strtoul(t->kill, &end, 10) : 0;

    if (end != t->kill && (*end == '%' ? n * masters / 100 : n) == 0) {
        snprintf(text, sizeof(text), "this selects none of the %u masters", masters);
        refuse("kill", t->kill, text);
    }
}

void options_read(struct tool *t, int argc, char **argv)
{
    char err[HS_SIM_ERROR_MAX];

    t->program = argv[0];
    t->sim.nodes = 6;
    t->sim.seed = 1;
    t->seed_from = 1;
    t->jobs = 1;
    read_all(t, argc, argv, take_place);
    append_story(t, "");
    read_all(t, argc, argv, take_value);
    kill_story(t);
    if (!hs_sim_story_opts(t->story, &t->sim, err)) {
        hs_make_printable(err);
        fprintf(stderr, "hearsay-sim: %s\n", err);
        exit(2);
    }
    if (t->replicas_per_master > 0)
        t->sim.masters = t->sim.nodes / (1 + (uint32_t)t->replicas_per_master);
    check_kill(t);
    t->sim.forget_disks = t->sim.nodes > 256;
}
