/* result.c - the figures that follow from the counters of a run. */
#include "result.h"

/* Threads also wait briefly at each wake-up, which limits no rate. */
static const double WAITING_THREADS_MIN = 0.5;

enum count result_counts(const struct options *o, const struct result *r)
{
    if (r->is_fleet)
        return o->mode == MODE_FLEET && o->rate > 0 ? N_MESSAGES : N_CHANGES;
    switch (o->mode) {
    case MODE_TOPOLOGY:
        return N_REPLIES;
    case MODE_PUBLISH:
    case MODE_BROADCAST:
    case MODE_SUBSCRIBERS:
        return N_PUBLISHED;
    case MODE_CHECK:
        return N_MESSAGES;
    default:
        return N_ANSWERED;
    }
}

const char *result_unit(const struct options *o, const struct result *r)
{
    static const char *const units[COUNTS] = {[N_MESSAGES] = "messages",
                                              [N_CHANGES] = "changes",
                                              [N_REPLIES] = "replies",
                                              [N_PUBLISHED] = "deliveries",
                                              [N_ANSWERED] = "PINGs answered"};

    return r->is_fleet && o->mode == MODE_JOIN ? "joins" : units[result_counts(o, r)];
}

static bool counts_relayed(const struct options *o, const struct result *r)
{
    return r->is_fleet && result_counts(o, r) == N_MESSAGES;
}

const struct histogram_copy *result_latency(const struct options *o, const struct result *r)
{
    return counts_relayed(o, r) ? &r->relay.latency : &r->latency;
}

const char *result_change_name(const struct result *r)
{
    return r->fleet.has_dns ? "change to DNS" : "change to list";
}

const char *result_latency_name(const struct options *o, const struct result *r)
{
    switch (o->mode) {
    case MODE_FLEET:
        return counts_relayed(o, r) ? "relayed" : result_change_name(r);
    case MODE_JOIN:
        return "time to join";
    case MODE_TOPOLOGY:
    case MODE_ECHO:
        return "reply time";
    case MODE_BROADCAST:
    case MODE_SUBSCRIBERS:
        return "to each";
    case MODE_CHECK:
        return "confirmed";
    default:
        return "PING to PONG";
    }
}

void result_set_usage(struct result *r, const struct usage *before, const struct usage *after,
                      double own_s, double busy_s)
{
    r->target_cpu_s = after->cpu_s - before->cpu_s;
    r->target_user_s = after->user_s - before->user_s;
    r->target_system_s = after->system_s - before->system_s;
    r->owner_cpu_s = after->owner_s - before->owner_s;
    r->own_cpu_s = own_s;
    r->others = (busy_s - own_s - (r->is_from_info ? 0 : r->target_cpu_s)) / r->measured_s;
    r->others = r->others < 0 ? 0 : r->others;
}

void result_set_latencies(struct result *r, const struct histogram_copy *h)
{
    r->latency = *h;
    r->p50_us = histogram_quantile(h, 0.5) / 1000;
    r->p90_us = histogram_quantile(h, 0.9) / 1000;
    r->p99_us = histogram_quantile(h, 0.99) / 1000;
    r->p999_us = histogram_quantile(h, 0.999) / 1000;
    r->max_us = histogram_quantile(h, 1) / 1000;
}

double result_per_s(const struct result *r, enum count c)
{
    return r->measured_s > 0 ? (double)r->counts[c] / r->measured_s : 0;
}

double result_rate(const struct options *o, const struct result *r)
{
    return result_per_s(r, result_counts(o, r));
}

double result_cost_each_us(const struct result *r, enum count c)
{
    double n = (double)r->counts[c];
    double cpu_s = r->target_cpu_s - r->fleet.rest_cores * r->measured_s;

    return n > 0 && cpu_s > 0 ? cpu_s * 1e6 / n : 0;
}

double result_cost_us(const struct options *o, const struct result *r)
{
    return result_cost_each_us(r, result_counts(o, r));
}

bool result_lacks_answers(const struct result *r)
{
    return 100 * r->counts[N_UNANSWERED] > r->counts[N_ASKED];
}

bool cores_are_starved(double others, double waiting)
{
    return others >= OTHER_CORES_MIN && waiting >= WAITING_THREADS_MIN;
}

bool result_misses_deadline(const struct options *o, const struct result *r)
{
    if (o->ramp != RAMP_NONE)
        return r->ramp.highest_rate == 0;
    return options_has(o, "within") && r->fleet.limit != LIMIT_NONE;
}
