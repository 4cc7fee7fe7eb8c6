/* ramp.c - finds the highest rate of one load that keeps the latency of --within.
 *
 * The rate doubles until a step fails. The last steps then halve the distance between the highest
 * rate that held and the lowest rate that failed.
 */
#include "fleet.h"

#include <math.h>

enum { HALVINGS = 2 }; /* the result is then within a quarter of the limit */

static double *rate_of(struct load *load, enum ramp ramp)
{
    return ramp == RAMP_CHURN ? &load->churn : ramp == RAMP_QUERIES ? &load->queries : &load->rate;
}

/* Measures one step, and returns its entry in the list of steps. NULL if the run must stop. */
static const struct ramp_step *take_step(struct fleet *f, struct ramp_result *ramp, uint32_t rate,
                                         struct sampler *s)
{
    struct ramp_step *step = &ramp->steps[ramp->steps_n++];

    *rate_of(&f->load, f->o->ramp) = rate;
    if (load_measure(f, s) != 0)
        return NULL;
    /* Replies that come later than --within fail the step in any case. */
    if (!loop_until(f, f->now_ns + f->o->within_ms * NS_PER_MS))
        return NULL;
    load_collect(f);
    *step = (struct ramp_step){.rate = rate,
                               .p99_us = f->result->fleet.worst_p99_us,
                               .cpu_cores = f->result->target_cpu_s / f->result->measured_s,
                               .limit = f->result->fleet.limit};
    /* The backlog of a failed step must not burden the next step. */
    *rate_of(&f->load, f->o->ramp) = f->o->ramp == RAMP_QUERIES ? f->o->queries : 0;
    bool has_queries = f->queries_began_ns != 0;

    if (has_queries)
        queries_restart(f);
    if (step->limit != LIMIT_NONE)
        audit_run(f);
    if (has_queries)
        queries_restart(f);
    return must_stop(f) ? NULL : step;
}

int ramp_run(struct fleet *f, struct sampler *s)
{
    uint32_t rate = (uint32_t)ceil(*rate_of(&f->load, f->o->ramp)), max = ramp_max(f->o->ramp);
    uint32_t failed_rate = 0, halvings_n = 0;
    struct ramp_result ramp = {0};
    struct result shown = *f->result;

    while (rate > ramp.highest_rate && halvings_n <= HALVINGS && ramp.steps_n < RAMP_STEPS_MAX) {
        const struct ramp_step *step = take_step(f, &ramp, rate, s);
        if (step == NULL)
            return 2;
        if (step->limit == LIMIT_NONE || ramp.highest_rate == 0)
            shown = *f->result;
        if (step->limit == LIMIT_NONE) {
            ramp.highest_rate = rate;
        } else {
            failed_rate = rate;
            ramp.limited_by = step->limit;
        }
        halvings_n += failed_rate != 0;
        rate = failed_rate != 0 ? (ramp.highest_rate + failed_rate) / 2
                                : (uint32_t)hs_min(2 * (int64_t)rate, max);
    }
    shown.samples_n = f->result->samples_n;
    shown.relay.lost_n = f->result->relay.lost_n;
    shown.relay.out_of_order_n = f->result->relay.out_of_order_n;
    shown.ramp = ramp;
    *f->result = shown;
    return 0;
}
