/* ramp.c - finds the highest rate of one load that keeps the latency of --within. */
#include "fleet.h"
#include "run/search.h"

#include <math.h>

enum { TRIES = 3 }; /* of the rate that ends the ramp */

static double *rate_of(struct load *load, enum ramp ramp)
{
    return ramp == RAMP_CHURN ? &load->churn : ramp == RAMP_QUERIES ? &load->queries : &load->rate;
}

/* Measures one step. False if the run must stop. */
static bool take_step(struct fleet *f, struct ramp_step *step, uint32_t rate, struct sampler *s)
{
    *rate_of(&f->load, f->o->ramp) = rate;
    if (load_measure(f, s) != 0)
        return false;
    /* Replies that come later than --within fail the step in any case. */
    if (!loop_until(f, f->now_ns + f->o->within_ms * NS_PER_MS))
        return false;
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
    return !must_stop(f);
}

int ramp_run(struct fleet *f, struct sampler *s)
{
    uint32_t rate = (uint32_t)ceil(*rate_of(&f->load, f->o->ramp)), max = ramp_max(f->o->ramp);
    struct ramp_result ramp = {0};
    struct result shown = *f->result;

    while (rate != 0) {
        struct ramp_step step;
        if (!take_step(f, &step, rate, s))
            return 2;
        if (step.limit == LIMIT_NONE || ramp.highest_rate == 0)
            shown = *f->result;
        rate = search_next(&ramp, step, max, TRIES);
    }
    shown.samples_n = f->result->samples_n;
    shown.relay.lost_n = f->result->relay.lost_n;
    shown.relay.out_of_order_n = f->result->relay.out_of_order_n;
    shown.ramp = ramp;
    *f->result = shown;
    return 0;
}
