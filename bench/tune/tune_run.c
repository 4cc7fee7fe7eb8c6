/* tune_run.c - the steps of --tune: read the file, plan the variants, measure them, and answer. */
#include "tune.h"

#include <math.h>
#include <stdlib.h>
#include <unistd.h>

enum {
    ROUNDS_MIN = 2,
    RUN_REST_MS =
        6000, /* of a run, besides its measurement: the start, the warm-up and the audit */
    RUN_MS_MIN = 1000,
    RUN_MS_MAX = 8000,
    CLEANUP_MS = 500,
};

static const double PLANNED_PART = 0.8; /* of the budget; the rest covers slow runs */

/* The server of the same release lies beside the tool. */
static void find_hearsayd(struct tune *t)
{
    static const char name[] = "hearsayd";
    ssize_t n = readlink("/proc/self/exe", t->hearsayd, sizeof(t->hearsayd) - sizeof(name));
    char *slash = n > 0 ? memrchr(t->hearsayd, '/', (size_t)n) : NULL;

    if (slash != NULL)
        memcpy(slash + 1, name, sizeof(name));
    if (slash == NULL || access(t->hearsayd, X_OK) != 0)
        memcpy(t->hearsayd, name, sizeof(name));
}

/* The tool adds as little load of its own as it can, and takes nothing that names another node. */
static void settle_options(struct tune *t)
{
    struct options *o = &t->o;

    o->user = o->sni = o->key_file = NULL;
    o->use_tls = o->allows_restarts = o->progress = false;
    o->tls = (struct hs_remote_tls_conf){0};
    o->heartbeats = 1;
    o->zones = o->zones > 1 ? o->zones : 0;
    o->queries = t->has_dns ? o->queries : 0;
    o->linger_ms = t->file.conf.linger_ms;
}

static void add_option(struct side *s, const char *option, const char *value)
{
    size_t n = 0;

    while (s->words[n] != NULL)
        n++;
    HS_ASSERT(n + 2 < SERVER_WORDS_MAX);
    s->words[n] = option;
    s->words[n + 1] = value;
}

/* The variant has the flags whose bits are set. */
static void plan_variant(struct tune *t, const struct flag *const *flags, uint32_t bits)
{
    struct variant *v = &t->variants[bits];
    struct hs_buffer name = hs_buffer_fixed(v->name, sizeof(v->name));
    struct side *s = &v->side;

    s->options = t->o;
    add_option(s, t->hearsayd, t->copy);
    add_option(s, "--port", "{port}");
    if (t->has_dns)
        add_option(s, "--dns-port", "{port+1}");
    if (t->has_consul)
        add_option(s, "--consul-port", "{port+2}");
    if (t->file.conf.metrics_port != 0)
        add_option(s, "--metrics-port", "{port+3}");
    if (t->o.key_file != NULL)
        add_option(s, "--cluster-key-file", t->key);
    for (uint32_t k = 0; k < FLAGS_MAX; k++) {
        if ((bits >> k & 1) == 0)
            continue;
        v->flags[v->flags_n++] = flags[k];
        add_option(s, flags[k]->option, flags[k]->value);
        hs_buffer_printf(&name, "%s%s %s", name.n > 0 ? ", " : "with ", flag_name(flags[k]),
                         flags[k]->value);
        if (flags[k]->linger_ms != UNSET) /* the emulated publishers have the same file */
            s->options.linger_ms = flags[k]->linger_ms;
    }
    if (bits == 0)
        hs_buffer_puts(&name, "the file as it is");
}

static void plan(struct tune *t)
{
    const struct flag *flags[FLAGS_MAX];
    struct options *o = &t->o;

    t->variants_n =
        1U << flags_for(&t->file.conf, o, t->hops, (uint32_t)sysconf(_SC_NPROCESSORS_ONLN), flags);
    double run_ms = PLANNED_PART * o->budget_ms / (t->variants_n * o->rounds) - RUN_REST_MS;

    if (!options_has(o, "duration"))
        o->duration_ms = (uint32_t)fmin(fmax(run_ms, RUN_MS_MIN), RUN_MS_MAX);
    for (uint32_t bits = 0; bits < t->variants_n; bits++)
        plan_variant(t, flags, bits);
}

/* A member that falls behind is a result. A wrong reply ends the search with the status 1. */
static int measure_round(struct tune *t, int64_t began_ns, int64_t deadline_ns)
{
    for (uint32_t i = 0; i < t->variants_n; i++) {
        struct side *s = &t->variants[i].side;

        fprintf(stderr, "round %u of %u, after %.0f s of at most %.0f s: %c, %s\n", t->rounds_n + 1,
                t->o.rounds, (double)(mono_ns() - began_ns) / 1e9, t->o.budget_ms / 1000.0,
                'A' + (int)i, t->variants[i].name);
        int status = side_run(s, deadline_ns);

        if (status > 1)
            return status;
        if (json_number(s->runs[s->runs_n - 1], "wrong_answers") > 0) {
            (void)refuse("the member gave wrong replies, so its figures are not valid");
            return 1;
        }
    }
    t->rounds_n++;
    return 0;
}

/* Once the spread is known, a round begins only if it can end in time. */
static int measure(struct tune *t, int64_t began_ns, int64_t deadline_ns)
{
    int64_t first_ns = mono_ns();
    int status = 0;

    while (status == 0 && t->rounds_n < t->o.rounds &&
           (t->rounds_n < ROUNDS_MIN ||
            mono_ns() + (mono_ns() - first_ns) / t->rounds_n < deadline_ns))
        status = measure_round(t, began_ns, deadline_ns);
    weigh_machine(t);
    if (status != 0 && status != SIDE_LATE)
        return status;
    if (t->rounds_n < ROUNDS_MIN)
        return refuse("%s%d rounds did not fit into the --budget of %s. Raise it, or lower --nodes "
                      "or --duration",
                      t->machine != MACHINE_QUIET ? "this machine is too busy to tell: " : "",
                      ROUNDS_MIN, TIME_TEXT(t->o.budget_ms * 1000.0));
    for (uint32_t i = 0; i < t->variants_n; i++)
        t->variants[i].side.runs_n = t->rounds_n;
    return 0;
}

static int answer(struct tune *t)
{
    int64_t began_ns = mono_ns();
    int64_t deadline_ns = began_ns + ((int64_t)t->o.budget_ms - CLEANUP_MS) * NS_PER_MS;

    find_hearsayd(t);
    if (copy_read(t) != 0)
        return 2;
    settle_options(t);
    if (scratch_create(t->dir) != 0 || estimate_read(t, deadline_ns) != 0 || copy_write(t) != 0)
        return 2;
    plan(t);
    answer_print_plan(report_stream(&t->o), t);
    int status = measure(t, began_ns, deadline_ns);

    if (status != 0)
        return status;
    weigh_variants(t);
    answer_print(report_stream(&t->o), t);
    if (t->o.json != NULL && !answer_save(t))
        return 2;
    return t->choice.answer == ANSWER_TOO_HIGH;
}

int tune_run(const struct options *o)
{
    struct tune *t = calloc(1, sizeof(*t));

    if (t == NULL)
        return refuse("not enough memory");
    t->o = *o;
    int status = answer(t);

    scratch_remove(t->dir);
    if (is_interrupted)
        status = refuse("interrupted. The member is stopped, and its files are removed.");
    for (uint32_t i = 0; i < t->variants_n; i++)
        side_free(&t->variants[i].side);
    hs_buffer_free(&t->estimate_text);
    free(t);
    return status;
}
