/* tracking.c - turns what each look finds into the begin and the end of a condition. */
#include "events_int.h"

#include <stdio.h>
#include <string.h>

static bool has_trait(const struct tracked *c, enum hs_condition_trait trait)
{
    return (hs_condition_row(c->facts.kind)->traits & trait) != 0;
}

/* A token bucket, kept as time: each line takes its share of a second. */
static bool may_log(struct hs_events *w, int64_t now_ms)
{
    const int64_t line_ms = 1000 / EVENTS_LINES_PER_S;
    if (w->lines_ms < now_ms - EVENTS_LINES_BURST * line_ms)
        w->lines_ms = now_ms - EVENTS_LINES_BURST * line_ms;
    if (w->lines_ms + line_ms > now_ms) {
        EVENTS_COUNT(w, lines_dropped);
        return false;
    }
    w->lines_ms += line_ms;
    return true;
}

static const char *const log_keys[EVENTS_LOG_FIELDS][2] = {
    /* In the event, and in the log. */
    {"node", "node"}, {"name", "node_name"}, {"other", "other"}, {"other_name", "other_name"},
    {"ip", "peer"},
};

/* Prints the event now, because its nodes may be gone when the condition ends. */
static void print(struct tracked *c, const struct hs_condition_view *view)
{
    char key[32], scratch[HS_CONDITION_VALUE_LEN];
    line_begin(&c->line, hs_events_of_condition(c->facts.kind));
    for (const char *p = hs_events_row(c->line.kind)->fields; *p != '\0'; p += *p == ' ') {
        size_t n = strcspn(p, " ");
        snprintf(key, sizeof(key), "%.*s", (int)n, p);
        p += n;
        const char *value = hs_condition_value(view, key, scratch);
        line_text(&c->line, key, value);
        for (uint32_t i = 0; i < EVENTS_LOG_FIELDS; i++)
            if (strcmp(key, log_keys[i][0]) == 0)
                hs_percent_encode(value, c->log_values[i], sizeof(c->log_values[i]));
    }
}

/* Logs before it emits, so that a listener finds the line. */
static void announce(struct hs_events *w, const struct tracked *c, const struct line *l,
                     enum hs_log_level level, int64_t now_ms)
{
    const struct hs_events_row *row = hs_events_row(l->kind);
    struct hs_log_field fields[EVENTS_LOG_FIELDS];
    uint32_t n = 0;
    for (uint32_t i = 0; i < EVENTS_LOG_FIELDS; i++)
        if (c->log_values[i][0] != '\0')
            fields[n++] = (struct hs_log_field){log_keys[i][1], c->log_values[i]};
    if (!has_trait(c, HS_TRAIT_UNLOGGED) && may_log(w, now_ms))
        hs_log_with(level, fields, n, "%s %s: %s", row->name, l->text, row->help);
    events_tell(w, l);
}

static void begin(struct hs_events *w, struct tracked *c, int64_t now_ms)
{
    atomic_fetch_add_explicit(&w->begun[c->facts.kind], 1, memory_order_relaxed);
    atomic_fetch_add_explicit(&w->now[c->facts.kind], 1, memory_order_relaxed);
    announce(w, c, &c->line, HS_LOG_WARNING, now_ms);
}

static void end(struct hs_events *w, const struct tracked *c, int64_t now_ms)
{
    struct line l = c->line;
    l.kind = (enum hs_events_kind)(l.kind + 1);
    line_int(&l, "lasted_ms", now_ms - c->clock.from_ms);
    atomic_fetch_sub_explicit(&w->now[c->facts.kind], 1, memory_order_relaxed);
    announce(w, c, &l, HS_LOG_NOTICE, now_ms);
}

static struct tracked *get(struct hs_events *w, enum hs_condition_kind kind, uint64_t key)
{
    for (struct tracked *c = w->tracked; c < w->tracked + w->tracked_n; c++)
        if (c->facts.kind == kind && c->key == key)
            return c;
    if (w->tracked_n == EVENTS_CONDITIONS_MAX) {
        EVENTS_COUNT(w, conditions_refused);
        return NULL;
    }
    struct tracked *c = &w->tracked[w->tracked_n++];
    *c = (struct tracked){.key = key};
    return c;
}

static struct hs_problem_delays delays_of(const struct look *k, const struct tracked *c)
{
    return hs_problem_delays(hs_condition_row(c->facts.kind)->code, k->timeout_ms);
}

void events_found(struct hs_events *w, const struct look *k, const struct finding *found)
{
    w->found_n++;
    struct tracked *c = get(w, found->facts.kind, found->key);
    if (c == NULL)
        return;
    c->facts = found->facts;
    if (found->node != NULL)
        c->facts.node = found->node->id;
    if (found->other != NULL)
        c->facts.other = found->other->id;
    c->is_found = true;
    print(c, &(struct hs_condition_view){&c->facts, found->node, found->other});
    struct hs_problem_delays delays =
        found->is_certain ? (struct hs_problem_delays){0} : delays_of(k, c);
    if (hs_problem_step(&c->clock, true, k->now.mono.ms, delays))
        begin(w, c, k->now.mono.ms);
}

static void share_active(struct hs_events *w)
{
    hs_lock_take(w->journal.lock);
    w->active_n = 0;
    for (const struct tracked *c = w->tracked; c < w->tracked + w->tracked_n; c++)
        if (c->clock.is_shown)
            w->active[w->active_n++] = c->facts;
    hs_lock_release(w->journal.lock);
}

uint32_t hs_events_conditions(struct hs_events *w, struct hs_condition *out, uint32_t max)
{
    hs_lock_take(w->journal.lock);
    uint32_t n = w->active_n;
    for (uint32_t i = 0; i < n && i < max; i++)
        out[i] = w->active[i];
    hs_lock_release(w->journal.lock);
    return n;
}

void events_settle(struct hs_events *w, const struct look *k)
{
    for (uint32_t i = 0; i < w->tracked_n;) {
        struct tracked *c = &w->tracked[i];
        if (!c->is_found && hs_problem_step(&c->clock, false, k->now.mono.ms, delays_of(k, c)))
            end(w, c, k->now.mono.ms);
        c->is_found = false;
        if (c->clock.is_seen || c->clock.is_shown)
            i++;
        else
            *c = w->tracked[--w->tracked_n];
    }
    share_active(w);
}
