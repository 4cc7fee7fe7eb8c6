/* limit.c - whether a measured load has kept the latency of --within, and who has missed it. */
#include "fleet.h"

#include <math.h>

static double message_p99_us(const struct result *r)
{
    return fmax(r->relay.p99_us, histogram_quantile(&r->relay.subscribed, 0.99) / 1000);
}

/* A ramp is judged by the load that it raises, and any other run by all its loads. */
static double load_p99_us(const struct options *o, const struct result *r)
{
    switch (o->ramp) {
    case RAMP_CHURN:
        return r->p99_us;
    case RAMP_QUERIES:
        return r->fleet.reply_p99_us;
    case RAMP_RATE:
        return message_p99_us(r);
    default:
        return fmax(fmax(mode_times_changes(o) ? r->p99_us : 0, r->fleet.watcher_p99_us),
                    fmax(r->fleet.reply_p99_us, message_p99_us(r)));
    }
}

void limit_judge(const struct options *o, struct result *r)
{
    struct fleet_result *f = &r->fleet;
    double within_us = o->within_ms * 1000.0;
    uint64_t sent_n = r->counts[N_CHANGES] + r->counts[N_ASKED] + r->counts[N_MESSAGES];
    bool is_saturated = r->busiest > NEAR_LIMIT && r->own_cpu_s > r->target_cpu_s;
    bool has_dropped_replies =
        result_lacks_answers(r) && 2 * f->dropped_n > r->counts[N_UNANSWERED];
    bool has_served_all = 100 * r->counts[N_UNSENT] <= sent_n && !result_lacks_answers(r);
    bool may_await_queries = o->ramp == RAMP_CHURN && !mode_times_changes(o) && has_served_all &&
                             fmax(f->heartbeat_p99_us, f->reply_p99_us) <= within_us;

    f->worst_p99_us = fmax(load_p99_us(o, r), fmax(f->heartbeat_p99_us, f->lag_p99_us));
    if (f->worst_p99_us <= within_us && has_served_all)
        f->limit = LIMIT_NONE;
    else if (cores_are_starved(r->others, r->waiting))
        f->limit = LIMIT_MACHINE;
    else if (is_saturated || has_dropped_replies || may_await_queries ||
             f->lag_p99_us > within_us / 2)
        f->limit = LIMIT_TOOL;
    else
        f->limit = LIMIT_TARGET;
}
