/* scenario.c - what is to happen, as a person would write it down.
 *
 * A story is lines, or phrases between semicolons. Some set options, the rest
 * are steps: "at TIME" and what happens then, or what is expected. A line is
 * only split here, and refused if it can mean nothing (phrases.c); what it means
 * is settled when its moment comes, because "33% of masters" depends on who is one.
 */
#include "sim_int.h"

#include <stdlib.h>

/* Copies the next phrase and returns what follows it; NULL at the end. */
static const char *next_phrase(const char *p, char out[HS_SIM_LINE_MAX])
{
    size_t len;

    if (*p == '\0')
        return NULL;
    len = strcspn(p, "\n;");
    const char *hash = memchr(p, '#', len);
    if (hash != NULL) { /* a remark goes to the end of its line, semicolons and all */
        size_t rest = strcspn(hash, "\n");
        len = (size_t)(hash - p);
        snprintf(out, HS_SIM_LINE_MAX, "%.*s", (int)len, p);
        p = hash + rest;
        return *p == '\0' ? p : p + 1;
    }
    snprintf(out, HS_SIM_LINE_MAX, "%.*s", (int)len, p);
    p += len;
    return *p == '\0' ? p : p + 1;
}

_Static_assert(HS_SIM_NODES_MAX == 8192, "as option() says");

static bool read_percent(const char *word, uint32_t *percent)
{
    char *end;
    unsigned long n = strtoul(word, &end, 10);

    *percent = (uint32_t)n;
    return end != word && is(end, "%") && n <= 100;
}

/* The part of option() for the options of a fleet. */
static bool fleet_option(const struct words *w, struct hs_sim_opts *o, const char **wanted,
                         bool *good)
{
    const char *name = w->w[0], *value = w->w[1];
    int64_t n = 0;

    if (is(name, "fleet")) {
        *good = words_time(value, &n) && n >= SECOND && n / MS <= UINT32_MAX;
        *wanted = "the reap time, such as 1h";
        o->reap_after_ms = (uint32_t)(n / MS);
        o->is_slotless = true;
    } else if (is(name, "handshake")) {
        *good = words_time(value, &n) && n >= 1 && n <= SECOND;
        *wanted = "the CPU time of a TLS handshake, at most 1s";
        o->handshake_us = (uint32_t)n;
    } else if (is(name, "keep")) {
        *good = words_time(value, &n) && n >= SECOND && n / MS <= UINT32_MAX;
        *wanted = "the service-hold-time, such as 40s";
        o->keep_ms = (uint32_t)(n / MS);
    } else {
        return false;
    }
    return true;
}

/* The part of option() for zones and traffic. */
static bool network_option(const struct words *w, struct hs_sim_opts *o, const char **wanted,
                           bool *good)
{
    const char *name = w->w[0], *value = w->w[1];
    enum rule_kind kind;
    int64_t n = 0;

    if (is(name, "zones")) {
        *good = words_number(value, &n) && n >= 1 && n <= HS_SIM_NODES_MAX;
        *wanted = "a number, 1 to 8192";
        o->zones_n = (uint32_t)n;
    } else if (is(name, "skew")) {
        *good = read_percent(value, &o->skew_percent);
        *wanted = "a share of the nodes, 0% to 100%";
    } else if (is(name, "distance")) {
        *good = words_time(value, &n) && n <= 10 * SECOND;
        *wanted = "the delay between two zones, at most 10s";
        o->distance_us = (uint32_t)n;
    } else if (is(name, "interval")) {
        *good = words_time(value, &n) && n >= MS && n <= SECOND;
        *wanted = "the gossip-interval, 1ms to 1s";
        o->interval_ms = (uint32_t)(n / MS);
    } else if (is(name, "linger")) {
        *good = words_time(value, &n) && n <= 100 * MS;
        *wanted = "the broadcast-linger, 0ms to 100ms";
        o->linger_ms = (uint32_t)(n / MS);
    } else if (is(name, "buffer")) {
        *good = words_number(value, &n) && n >= 2 && n <= HS_REPAIR_MIB && (n & (n - 1)) == 0;
        *wanted = "the repair buffer in MiB: 2, 4, 8, 16 or 32";
        o->repair_mib = (uint32_t)n;
    } else if (is(name, "uplink")) {
        *good = paths_amount("clog", value, &kind, &n) && n <= UINT32_MAX;
        *wanted = "a host's bandwidth, such as 125000KB/s";
        o->uplink_kb_s = (uint32_t)n;
    } else if (is(name, "bottleneck")) {
        *good = paths_amount("clog", value, &kind, &n) && n <= UINT32_MAX;
        *wanted = "the bandwidth between two zones, such as 2500KB/s";
        o->bottleneck_kb_s = (uint32_t)n;
    } else if (is(name, "queue")) {
        *good = words_time(value, &n) && n <= 10 * SECOND;
        *wanted = "the queue of the bottleneck, at most 10s";
        o->queue_us = (uint32_t)n;
    } else {
        return false;
    }
    return true;
}

/* An option's line. False if it is none; *wanted is what its value has to be where
 * it is not, or NULL. */
static bool option(const struct words *w, struct hs_sim_opts *o, const char **wanted)
{
    const char *name = w->w[0], *value = w->w[1];
    bool good = true;
    int64_t n = 0;

    if (strcmp(name, "nodes") == 0 || strcmp(name, "masters") == 0) {
        good = words_number(value, &n) && n >= 1 && n <= HS_SIM_NODES_MAX;
        *wanted = "a number, 1 to 8192";
        *(name[0] == 'n' ? &o->nodes : &o->masters) = (uint32_t)n;
    } else if (strcmp(name, "seed") == 0) {
        good = words_number(value, &n);
        *wanted = "a number";
        o->seed = (uint64_t)n;
    } else if (strcmp(name, "digests") == 0) {
        good = words_number(value, &n) && n >= 1 && n <= UINT32_MAX;
        *wanted = "the smallest cluster with digests, a number";
        o->digest_nodes = (uint32_t)n;
    } else if (strcmp(name, "frozen") == 0) {
        good = words_number(value, &n) && n >= 1 && n <= UINT32_MAX;
        *wanted = "the fewest gossip entries that come from a frozen board, a number";
        o->frozen_min = (uint32_t)n;
    } else if (is(name, "mesh")) {
        good = words_number(value, &n) && n >= 2 && n <= HS_SIM_NODES_MAX;
        *wanted = "the smallest cluster with a sparse mesh, 2 to 8192";
        o->mesh_nodes = (uint32_t)n;
    } else if (is(name, "full") || is(name, "redis")) {
        good = read_percent(value, is(name, "full") ? &o->full_percent : &o->redis_percent);
        *wanted = "a share of the nodes, 0% to 100%";
    } else if (strcmp(name, "timeout") == 0) {
        good = words_time(value, &n) && n >= 10 * MS;
        *wanted = "10ms or more, such as 15s";
        o->node_timeout_ms = (uint32_t)(n / MS);
    } else if (strcmp(name, "for") == 0) {
        good = words_time(value, &n);
        *wanted = "a time such as 200ms, 20s, 10m or 1h";
        o->run_ms = n / MS;
    } else if (strcmp(name, "alone") == 0) {
        o->alone = true;
    } else if (is(name, "slotless")) {
        o->is_slotless = true;
    } else if (is(name, "differential")) {
        o->is_differential = true;
    } else if (!fleet_option(w, o, wanted, &good) && !network_option(w, o, wanted, &good)) {
        return false;
    }
    if (good) {
        bool is_flag = is(name, "alone") || is(name, "slotless") || is(name, "differential");
        bool more = w->n > (is_flag ? 1 : 2);
        *wanted = more ? "one option a phrase" : NULL;
    }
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
        snprintf(s->error, sizeof(s->error), "\"%s\": \"%s\" needs a time such as 90s", phrase,
                 w.w[0]);
        return false;
    }
    if (s->steps_n == HS_SIM_STEPS_MAX) {
        snprintf(s->error, sizeof(s->error), "a scenario has at most %d steps", HS_SIM_STEPS_MAX);
        return false;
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
    if (!phrase_means(s, &w, why, sizeof(why))) {
        snprintf(s->error, sizeof(s->error), "\"%s\": %s", phrase, why);
        return false;
    }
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
        p->done = true;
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
    p->done = true;
    trace_step(s, p->text);
    if (p->every > 0 && s->now + p->every <= p->until)
        post_step(s, step_ix, s->now + p->every);
    words_split(p->text, &w);
    if (!faults_apply(s, &w) && !s->failed)
        violation(s, HS_NIL, "cannot carry out \"%s\" (see --help)", p->text);
}
