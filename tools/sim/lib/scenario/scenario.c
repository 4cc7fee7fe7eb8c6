/* scenario.c - what is to happen, as a person would write it down.
 *
 * A story is lines, or phrases between semicolons. Some set options, the rest
 * are steps: "at TIME" and what happens then, or what is expected. A line is
 * only split here, and refused if it can mean nothing (phrases.c); what it means
 * is settled when its moment comes, because "33% of masters" depends on who is one.
 */
#include "sim_int.h"

/* Copies the next phrase and returns what follows it; NULL at the end. */
static const char *next_phrase(const char *p, char out[HS_SIM_LINE_MAX])
{
    if (*p == '\0')
        return NULL;
    size_t len = strcspn(p, "\n;#");
    snprintf(out, HS_SIM_LINE_MAX, "%.*s", (int)len, p);
    p += len;
    if (*p == '#') /* a remark goes to the end of its line, semicolons and all */
        p += strcspn(p, "\n");
    return *p == '\0' ? p : p + 1;
}

_Static_assert(HS_SIM_NODES_MAX == 8192, "as the options say");

enum option_kind { NUMBER, TIME_US, TIME_MS, PERCENT, BANDWIDTH };

#define FIELD(name) offsetof(struct hs_sim_opts, name)
#define ANY_MS ((int64_t)UINT32_MAX * MS + MS - 1)

/* The options with a field of 32 bits. The limits of a time are in microseconds. */
static const struct option {
    const char *name;
    enum option_kind kind;
    size_t off;
    int64_t min, max;
    const char *wanted;
} options[] = {
    {"nodes", NUMBER, FIELD(nodes), 1, HS_SIM_NODES_MAX, "a number, 1 to 8192"},
    {"masters", NUMBER, FIELD(masters), 1, HS_SIM_NODES_MAX, "a number, 1 to 8192"},
    {"digests", NUMBER, FIELD(digest_nodes), 1, UINT32_MAX,
     "the smallest cluster with digests, a number"},
    {"frozen", NUMBER, FIELD(frozen_min), 1, UINT32_MAX,
     "the fewest gossip entries that come from a frozen board, a number"},
    {"mesh", NUMBER, FIELD(mesh_nodes), 2, HS_SIM_NODES_MAX,
     "the smallest cluster with a sparse mesh, 2 to 8192"},
    {"full", PERCENT, FIELD(full_percent), 0, 100, "a share of the nodes, 0% to 100%"},
    {"redis", PERCENT, FIELD(redis_percent), 0, 100, "a share of the nodes, 0% to 100%"},
    {"timeout", TIME_MS, FIELD(node_timeout_ms), 10 * MS, NEVER, "10ms or more, such as 15s"},
    {"fleet", TIME_MS, FIELD(reap_after_ms), SECOND, ANY_MS, "the reap time, such as 1h"},
    {"handshake", TIME_US, FIELD(handshake_us), 1, SECOND,
     "the CPU time of a TLS handshake, at most 1s"},
    {"keep", TIME_MS, FIELD(keep_ms), SECOND, ANY_MS, "the service-hold-time, such as 40s"},
    {"zones", NUMBER, FIELD(zones_n), 1, HS_SIM_NODES_MAX, "a number, 1 to 8192"},
    {"skew", PERCENT, FIELD(skew_percent), 0, 100, "a share of the nodes, 0% to 100%"},
    {"distance", TIME_US, FIELD(distance_us), 0, 10 * SECOND,
     "the delay between two zones, at most 10s"},
    {"interval", TIME_MS, FIELD(interval_ms), MS, SECOND, "the gossip-interval, 1ms to 1s"},
    {"linger", TIME_MS, FIELD(linger_ms), 0, 100 * MS, "the broadcast-linger, 0ms to 100ms"},
    {"buffer", NUMBER, FIELD(repair_mib), 2, HS_REPAIR_MIB,
     "the repair buffer in MiB: 2, 4, 8, 16 or 32"},
    {"uplink", BANDWIDTH, FIELD(uplink_kb_s), 1, UINT32_MAX,
     "a host's bandwidth, such as 125000KB/s"},
    {"bottleneck", BANDWIDTH, FIELD(bottleneck_kb_s), 1, UINT32_MAX,
     "the bandwidth between two zones, such as 2500KB/s"},
    {"queue", TIME_US, FIELD(queue_us), 0, 10 * SECOND, "the queue of the bottleneck, at most 10s"},
    {0},
};

static bool set_option(const struct option *row, const char *value, struct hs_sim_opts *o)
{
    enum rule_kind kind;
    int64_t n = 0;
    bool good = row->kind == NUMBER      ? words_number(value, &n)
                : row->kind == PERCENT   ? hs_number_shift(&value, 100, &n) && is(value, "%")
                : row->kind == BANDWIDTH ? paths_amount("clog", value, &kind, &n)
                                         : words_time(value, &n);

    *(uint32_t *)(void *)((char *)o + row->off) = (uint32_t)(row->kind == TIME_MS ? n / MS : n);
    o->is_slotless |= is(row->name, "fleet");
    return good && n >= row->min && n <= row->max &&
           (!is(row->name, "buffer") || (n & (n - 1)) == 0);
}

/* An option's line. False if it is none; *wanted is what its value has to be where
 * it is not, or NULL. */
static bool option(const struct words *w, struct hs_sim_opts *o, const char **wanted)
{
    const char *name = w->w[0], *value = w->w[1];
    const struct option *row = options;
    bool *flag = is(name, "alone")          ? &o->alone
                 : is(name, "slotless")     ? &o->is_slotless
                 : is(name, "differential") ? &o->is_differential
                                            : NULL;
    int64_t n = 0;

    while (row->name != NULL && !is(row->name, name))
        row++;
    *wanted = NULL;
    if (flag != NULL) {
        *flag = true;
    } else if (row->name != NULL) {
        *wanted = set_option(row, value, o) ? NULL : row->wanted;
    } else if (is(name, "seed")) {
        *wanted = words_number(value, &n) ? NULL : "a number";
        o->seed = (uint64_t)n;
    } else if (is(name, "for")) {
        *wanted = words_time(value, &n) ? NULL : "a time such as 200ms, 20s, 10m or 1h";
        o->run_ms = n / MS;
    } else {
        return false;
    }
    if (*wanted == NULL && w->n > (flag != NULL ? 1 : 2))
        *wanted = "one option a phrase";
    return true;
}

bool hs_sim_story_opts(const char *story, struct hs_sim_opts *opts, char err[HS_SIM_ERROR_MAX])
{
    char phrase[HS_SIM_LINE_MAX];
    struct words w;
    const char *wanted;

    while ((story = next_phrase(story, phrase)) != NULL) {
        words_split(phrase, &w);
        if (w.n > 0 && option(&w, opts, &wanted) && wanted != NULL) {
            snprintf(err, HS_SIM_ERROR_MAX, "\"%s\": expected %s", phrase, wanted);
            return false;
        }
    }
    return true;
}

/* "at TIME", "every TIME": takes both words off the phrase. False if there is no time, or
 * nothing after it. */
static bool take_time(const char **rest, struct words *w, int64_t *us)
{
    if (!words_time(w->w[1], us) || w->n < 3)
        return false;
    for (int k = 0; k < 2; k++) {
        *rest += strcspn(*rest, " \t");
        *rest += strspn(*rest, " \t");
    }
    words_split(*rest, w);
    return true;
}

/* A step, if that phrase is one. What it cannot mean is refused here. */
static bool add(struct hs_sim *s, const char *phrase, int64_t *at)
{
    struct words w;
    struct hs_sim_opts ignored = s->opts;
    const char *rest = phrase + strspn(phrase, " \t\r");
    struct step *step = &s->steps[s->steps_n];
    const char *wanted;
    char why[HS_SIM_LINE_MAX];
    int64_t every = 0, until = NEVER;

    words_split(phrase, &w);
    if (w.n == 0 || option(&w, &ignored, &wanted))
        return true;
    bool timed = strcmp(w.w[0], "at") != 0 || take_time(&rest, &w, at);
    if (timed && strcmp(w.w[0], "every") == 0)
        timed = take_time(&rest, &w, &every) && every > 0;
    if (timed && every > 0 && is(w.w[0], "until"))
        timed = take_time(&rest, &w, &until);
    if (!timed) {
        return hs_refuse(s->error, sizeof(s->error), "\"%s\": \"%s\" needs a time such as 90s",
                         phrase, w.w[0]);
    }
    if (s->steps_n == HS_SIM_STEPS_MAX) {
        return hs_refuse(s->error, sizeof(s->error), "a scenario has at most %d steps",
                         HS_SIM_STEPS_MAX);
    }
    *step = (struct step){
        .at = *at, .every = every, .until = until, .expect = strcmp(w.w[0], "expect") == 0};
    if (step->expect) {
        if (w.n > 3 && strcmp(w.w[w.n - 2], "within") == 0 &&
            words_time(w.w[w.n - 1], &step->within))
            w.n -= 2;
        rest += strlen("expect");
    }
    snprintf(step->text, sizeof(step->text), "%s", rest + strspn(rest, " \t"));
    char *within = step->expect ? strstr(step->text, " within ") : NULL;
    if (within != NULL)
        *within = '\0';
    if (!phrase_means(s, &w, why, sizeof(why)))
        return hs_refuse(s->error, sizeof(s->error), "\"%s\": %s", phrase, why);
    s->steps_n++;
    return true;
}

static bool add_all(struct hs_sim *s, const char *story, int64_t at)
{
    char phrase[HS_SIM_LINE_MAX];

    while ((story = next_phrase(story, phrase)) != NULL)
        if (!add(s, phrase, &at))
            return false;
    return true;
}

bool hs_sim_story_check(struct hs_sim *s, const char *story)
{
    uint32_t n = s->steps_n;
    bool good = add_all(s, story, 0);

    s->steps_n = n;
    return good;
}

/* How long a story takes: a second more than what it expects; where it expects
 * nothing, long enough to see what becomes of its last fault. */
static int64_t end_of(const struct hs_sim *s, uint32_t first)
{
    int64_t end = 0;
    bool expects = false;

    for (uint32_t k = first; k < s->steps_n; k++) {
        const struct step *p = &s->steps[k];
        expects = expects || p->expect;
        end = p->at + p->within > end ? p->at + p->within : end;
    }
    return end + (expects || s->steps_n == first ? SECOND : 4 * s->opts.node_timeout_ms * MS);
}

static void post_step(struct hs_sim *s, uint32_t step_ix, int64_t at)
{
    uint32_t ev = event_take(s, EV_STORY, HS_NIL);

    event_at(s, ev)->number = step_ix;
    event_push(s, ev, at);
}

bool hs_sim_story(struct hs_sim *s, const char *story)
{
    uint32_t first = s->steps_n;

    if (!add_all(s, story, first == 0 ? 0 : s->steps[first - 1].at))
        return false;
    for (uint32_t k = first; k < s->steps_n; k++) {
        struct step *p = &s->steps[k];
        post_step(s, k, p->at > s->now ? p->at : s->now); /* what is late happens now */
    }
    if (s->opts.run_ms == 0 || s->now >= s->end_at) {
        int64_t end = end_of(s, first);
        s->end_at = end > s->end_at ? end : s->end_at;
    }
    return true;
}

static void expect_step(struct hs_sim *s, uint32_t step_ix)
{
    struct step *p = &s->steps[step_ix];
    char why[HS_SIM_LINE_MAX] = "";

    if (expect_holds(s, p->text, why, sizeof(why))) {
        trace_step(s, p->text);
    } else if (s->now >= p->at + p->within + s->postponed_us) {
        if (!s->failed && races_explain(s))
            s->r.known_limit = HS_SIM_MOVE_RACED;
        violation(s, HS_NIL, "expected: %s%s%s", p->text, why[0] == '\0' ? "" : "; but ", why);
    } else {
        post_step(s, step_ix, s->now + 50 * MS);
    }
}

void story_step(struct hs_sim *s, uint32_t step_ix)
{
    struct step *p = &s->steps[step_ix];
    struct words w;

    if (s->now < p->at + s->postponed_us) {
        post_step(s, step_ix, p->at + s->postponed_us);
        return;
    }
    if (p->expect) {
        expect_step(s, step_ix);
        return;
    }
    trace_step(s, p->text);
    if (p->every > 0 && s->now + p->every <= p->until)
        post_step(s, step_ix, s->now + p->every);
    words_split(p->text, &w);
    if (!faults_apply(s, &w) && !s->failed)
        violation(s, HS_NIL, "cannot carry out \"%s\" (see --help)", p->text);
}
