/* register.c - the problems that any thread has seen, and this node's own problems over time.
 *
 * A detector only says what it sees. The delays of problems.def decide when a report has the
 * problem. The review then turns a lasting problem into an event, and into a word of the member's
 * record.
 */
#include "report_int.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

static void step(struct hs_status *s, enum hs_health_code code, bool is_seen, int64_t now_ms)
{
    hs_problem_step(&s->clocks[code], is_seen, now_ms,
                    hs_problem_delays(code, atomic_load(&s->node_timeout_ms)));
}

void hs_problem_observe(struct hs_status *s, struct hs_observation o, const char *evidence, ...)
{
    struct hs_sighting *sighting = &s->sightings[o.code];
    va_list args;

    hs_lock_take(s->lock);
    step(s, o.code, o.is_seen, hs_clock().mono.ms);
    if (o.is_over)
        step(s, o.code, false, hs_clock().mono.ms);
    if (o.is_seen) {
        *sighting = (struct hs_sighting){.code = o.code, .error = o.error, .remedy = o.remedy};
        va_start(args, evidence);
        vsnprintf(sighting->evidence, sizeof(sighting->evidence), evidence, args);
        va_end(args);
    }
    hs_lock_release(s->lock);
}

void hs_status_set_join_error(struct hs_status *s, const char *text)
{
    hs_lock_take(s->lock);
    snprintf(s->join_error, sizeof(s->join_error), "%s", text);
    hs_lock_release(s->lock);
}

/* Any module may retry a call, so that table is below the register. */
static uint32_t read_retries(struct hs_sighting *out)
{
    struct hs_retry_failure failures[HS_RETRY_SERIES_MAX];
    uint32_t n = hs_retry_lasting(failures);

    for (uint32_t i = 0; i < n; i++) {
        out[i] = (struct hs_sighting){.code = HS_HEALTH_CALL_FAILS, .error = failures[i].error};
        snprintf(out[i].evidence, sizeof(out[i].evidence), "this node cannot %s: %s",
                 failures[i].task, strerror(failures[i].error));
    }
    return n;
}

void register_read(struct hs_status *s, struct hs_status_report *h)
{
    int64_t now_ms = hs_clock().mono.ms;
    uint32_t n = read_retries(h->sightings);

    atomic_store(&s->node_timeout_ms, h->own->conf.node_timeout_ms);
    hs_lock_take(s->lock);
    for (enum hs_health_code code = 0; code < HS_HEALTH_CODES; code++) {
        const struct hs_problem_clock *c = &s->clocks[code];
        if (c->is_seen != c->is_shown) /* a delay is running */
            step(s, code, c->is_seen, now_ms);
        if (c->is_shown && n < HS_STATUS_SIGHTINGS_MAX)
            h->sightings[n++] = s->sightings[code];
    }
    memcpy(h->join_error, s->join_error, sizeof(h->join_error));
    hs_lock_release(s->lock);
    h->facts.sightings = h->sightings;
    h->facts.sightings_n = n;
    h->facts.join_error = h->join_error;
}

static void emit(struct hs_events *w, enum hs_health_code code, const struct hs_problem_clock *c)
{
    char lasted_ms[24];

    snprintf(lasted_ms, sizeof(lasted_ms), "%" PRId64, c->seen_ms - c->from_ms);
    const struct hs_log_field fields[] = {
        {"code", hs_health_code_name(code)},
        {"severity", hs_health_severity_name(hs_health_severity(code))},
        {"lasted_ms", lasted_ms}};

    hs_events_tell_fields(w, c->is_shown ? HS_EVENTS_PROBLEM : HS_EVENTS_PROBLEM_OVER, fields,
                          c->is_shown ? 2 : 3);
}

void register_announce(struct hs_status *s, const struct hs_status_report *h)
{
    const struct hs_topo *t = h->own->topo;
    const struct hs_health_announced before = s->announced;

    s->announced.turn = (uint16_t)hs_hash(t->nodes[0].id.hex, HS_ID_LEN);
    hs_health_announce(&s->announced, &h->report, t->is_fleet ? t->nodes_n : 0, hs_clock().mono);
    for (enum hs_health_code code = 0; code < HS_HEALTH_CODES; code++) {
        const struct hs_problem_clock *c = &s->announced.clocks[code];
        if (c->is_shown != before.clocks[code].is_shown && !hs_health_is_condition(code))
            emit(s->conf.events, code, c);
    }
}
