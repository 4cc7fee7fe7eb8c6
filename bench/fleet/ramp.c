/* ramp.c - finds the highest rate of one load that keeps the latency of --within.
 *
 * The rate doubles until a step fails. The last steps then halve the distance between the highest
 * rate that held and the lowest rate that failed.
 */
#include "fleet.h"

#include <math.h>

enum { HALVINGS = 2 }; /* the result is then within a quarter of the limit */

static uint32_t *rate_of(struct load *load, enum ramp ramp)
{
    return ramp == RAMP_CHURN ? &load->churn : ramp == RAMP_QUERIES ? &load->queries : &load->rate;
}

/* The latency of the ramp's load, or of the heartbeats or the tool itself if that is higher. */
static double worst_p99_us(const struct result *r, enum ramp ramp)
{
    double load_us = ramp == RAMP_CHURN     ? r->p99_us
                     : ramp == RAMP_QUERIES ? r->fleet.reply_p99_us
                                            : r->relay.p99_us;

    return fmax(load_us, fmax(r->fleet.heartbeat_p99_us, r->fleet.lag_p99_us));
}

static enum limit limit_of(const struct options *o, const struct result *r)
{
    double within_us = o->within_ms * 1000.0;
    uint64_t sent_n = r->counts[N_CHANGES] + r->counts[N_ASKED] + r->counts[N_MESSAGES];
    bool is_saturated = r->busiest > NEAR_LIMIT && r->own_cpu_s > r->target_cpu_s;

    if (worst_p99_us(r, o->ramp) <= within_us && 100 * r->counts[N_UNSENT] <= sent_n &&
        !result_lacks_answers(r))
        return LIMIT_NONE;
    return is_saturated || r->fleet.lag_p99_us > within_us / 2 ? LIMIT_TOOL : LIMIT_TARGET;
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
                               .p99_us = worst_p99_us(f->result, f->o->ramp),
                               .cpu_cores = f->result->target_cpu_s / f->result->measured_s,
                               .limit = limit_of(f->o, f->result)};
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
    uint32_t rate = *rate_of(&f->load, f->o->ramp), max = ramp_max(f->o->ramp);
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
