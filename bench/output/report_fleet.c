/* report_fleet.c - the lines and fields that only the report of a fleet has. */
#include "bench.h"

#include <math.h>

enum { QUEUEING_US = 50000 }; /* a median heartbeat this slow has waited behind other work */

static const double COST_FACTOR_MIN = 1.25; /* of the CPU use at rest; anything less is noise */

static const char *const outcomes[] = {"held", "missed by the target", "missed by the tool",
                                       "missed on a busy machine"};

static int rate_decimals(const struct result *r, enum count c)
{
    return r->counts[c] > 0 && result_per_s(r, c) < 1 ? 2 : 0;
}

static void text_churn(FILE *f, const struct options *o, const struct result *r)
{
    fprintf(f, "changes        %llu in %.1f s, %.*f/s\n", (unsigned long long)r->counts[N_CHANGES],
            r->measured_s, rate_decimals(r, N_CHANGES), result_per_s(r, N_CHANGES));
    if (r->fleet.timed_n > 0)
        report_latency(f, result_change_name(r), r);
    if (r->counts[N_OVERDUE] > 0) {
        fprintf(f, "overdue        %llu changes that no answer showed within --loss-timeout\n",
                (unsigned long long)r->counts[N_OVERDUE]);
    }
    if (r->fleet.has_dns) {
        fprintf(f, "DNS            %.0f queries/s, %.0f replies/s, p50 %s  p99 %s\n",
                result_per_s(r, N_ASKED), result_per_s(r, N_REPLIES),
                TIME_TEXT(r->fleet.reply_p50_us), TIME_TEXT(r->fleet.reply_p99_us));
    }
    if (r->fleet.watcher_lags_n > 0) {
        fprintf(f, "watchers       %u got %llu replies, lag p50 %s  p99 %s\n", o->watchers,
                (unsigned long long)r->fleet.watcher_replies_n, TIME_TEXT(r->fleet.watcher_p50_us),
                TIME_TEXT(r->fleet.watcher_p99_us));
    }
    if (r->counts[N_UNANSWERED] > 0) {
        fprintf(f, "unanswered     %llu queries, each of which counts as --loss-timeout\n",
                (unsigned long long)r->counts[N_UNANSWERED]);
    }
    if (r->fleet.dropped_n > 0) {
        fprintf(f,
                "               The tool's own socket dropped %llu replies. Raise "
                "net.core.rmem_max.\n",
                (unsigned long long)r->fleet.dropped_n);
    }
    if (result_lacks_answers(r))
        fputs("               The run has failed, because that is more than 1 % of them.\n", f);
    if (r->fleet.heartbeat_max_us > 0) {
        fprintf(f, "heartbeats     p50 %s  max %s\n", TIME_TEXT(r->fleet.heartbeat_p50_us),
                TIME_TEXT(r->fleet.heartbeat_max_us));
    }
    if (r->fleet.heartbeat_p50_us > QUEUEING_US)
        fputs("               Warning: the target is overloaded, because most heartbeats wait.\n",
              f);
    if (r->counts[N_DEFINITIONS] > 0) {
        fprintf(f, "definitions    %llu fetched by the target, with %u tags per instance\n",
                (unsigned long long)r->counts[N_DEFINITIONS], o->instance_tags);
    }
    if (r->killed_n > 0) {
        fprintf(f, "mass failure   %llu members; the slowest heartbeat took %.1f ms\n",
                (unsigned long long)r->killed_n, r->fleet.heartbeat_max_us / 1000);
    }
    fprintf(f, "bus traffic    %.1f kB/s to the target, %.1f kB/s from it\n",
            result_per_s(r, N_TX_BYTES) / 1000, result_per_s(r, N_RX_BYTES) / 1000);
}

/* A ramp of queries has another rate of queries than the period at rest. */
static void text_cpu(FILE *f, const struct options *o, const struct result *r)
{
    double cores = r->target_cpu_s / r->measured_s, cost_us = result_cost_us(o, r);
    const char *event = o->rate > 0 ? "message" : "change";

    fprintf(f, "target CPU     %.2f %% of a core", cores * 100);
    if (o->ramp == RAMP_QUERIES) {
        fputs("\n", f);
        return;
    }
    fprintf(f, ", %.2f %% in %.1f s without changes%s", r->fleet.rest_cores * 100, r->fleet.rest_s,
            o->rate > 0 ? " and messages" : "");
    if (cost_us > 0 && cores >= COST_FACTOR_MIN * r->fleet.rest_cores)
        fprintf(f, ", %.*f us per %s%s", units_decimals(cost_us), cost_us, event,
                o->rate > 0 && r->counts[N_CHANGES] > 0 ? ", which includes the changes" : "");
    else if (r->counts[result_counts(o, r)] > 0)
        fprintf(f, "; too few %ss to measure their cost", event);
    fputs("\n", f);
}

/* The latency does not explain every miss. */
static const char *other_cause(const struct options *o, enum limit limit, double p99_us)
{
    bool is_in_time = p99_us <= o->within_ms * 1000.0;

    return limit != LIMIT_NONE && is_in_time ? " (over 1 % unsent or unanswered)" : "";
}

static void text_load(FILE *f, const struct options *o, const struct result *r)
{
    fprintf(f, "load           %s%s: the highest p99 is %s, and --within is %s\n",
            outcomes[r->fleet.limit], other_cause(o, r->fleet.limit, r->fleet.worst_p99_us),
            TIME_TEXT(r->fleet.worst_p99_us), TIME_TEXT(o->within_ms * 1000.0));
    if (result_misses_deadline(o, r))
        fputs("               The run has failed. --ramp finds the highest rate that holds.\n", f);
    else if (r->fleet.limit != LIMIT_NONE)
        fputs("               Warning: this load is too high. --ramp finds the highest rate that "
              "holds.\n",
              f);
}

static void text_relay(FILE *f, const struct options *o, const struct result *r)
{
    fprintf(
        f, "published      %.*f messages/s of %u bytes by %u publisher%s, beside %u idle streams\n",
        rate_decimals(r, N_MESSAGES), result_per_s(r, N_MESSAGES), o->payload_len, o->publishers,
        o->publishers == 1 ? "" : "s", o->idle_streams);
    fprintf(f, "relayed        %llu messages to %u children, p50 %s  p99 %s  max %s\n",
            (unsigned long long)r->relay.relayed_n, r->relay.children_n, TIME_TEXT(r->relay.p50_us),
            TIME_TEXT(r->relay.p99_us), TIME_TEXT(r->relay.max_us));
    if (r->relay.subscribed.total > 0) {
        fprintf(f, "subscribers    %u got %llu deliveries, p50 %s  p99 %s\n", o->subscribers,
                (unsigned long long)r->relay.subscribed.total,
                TIME_TEXT(histogram_quantile(&r->relay.subscribed, 0.5) / 1000),
                TIME_TEXT(histogram_quantile(&r->relay.subscribed, 0.99) / 1000));
    }
    fprintf(f, "lost           %llu\n", (unsigned long long)r->relay.lost_n);
    fprintf(f, "out of order   %llu\n", (unsigned long long)r->relay.out_of_order_n);
}

static void text_ramp(FILE *f, const struct options *o, const struct ramp_result *ramp)
{
    static const char *const units[] = {
        [RAMP_CHURN] = "changes", [RAMP_QUERIES] = "queries", [RAMP_RATE] = "messages"};
    static const char *const causes[] = {
        "the highest rate of this tool", "limited by the target",
        "limited by the tool, so the target may be faster",
        "limited by other processes, so repeat the run on an idle machine"};

    for (const struct ramp_step *s = ramp->steps; s < ramp->steps + ramp->steps_n; s++)
        fprintf(f, "step           %u %s/s: p99 %s, target CPU %.0f %% of a core, %s%s\n", s->rate,
                units[o->ramp], TIME_TEXT(s->p99_us), s->cpu_cores * 100, outcomes[s->limit],
                other_cause(o, s->limit, s->p99_us));
    fprintf(f, "highest rate   %u %s/s within %s, %s\n", ramp->highest_rate, units[o->ramp],
            TIME_TEXT(o->within_ms * 1000.0), causes[ramp->limited_by]);
    if (o->ramp == RAMP_CHURN && !mode_times_changes(o))
        fputs("               Warning: each change waits for a query. Raise --queries.\n", f);
    if (ramp->highest_rate == 0)
        fputs("               The run has failed, because no step has held.\n", f);
    fprintf(f, "               The following lines describe %s.\n",
            ramp->highest_rate > 0 ? "that step" : "the last step");
}

static void text_rush(FILE *f, const struct options *o, const struct result *r)
{
    double joins = (double)r->counts[N_CHANGES];

    report_latency(f, "time to join", r);
    fprintf(f, "per joiner     %.1f connections, %.1f kB from the target, %.0f us of target CPU\n",
            (double)r->counts[N_ACCEPTED] / joins, (double)r->counts[N_RX_BYTES] / joins / 1000,
            result_cost_us(o, r));
    fprintf(f, "referred       %llu joiners to other members\n",
            (unsigned long long)r->counts[N_REFERRED]);
    fprintf(f, "retries        %llu\n", (unsigned long long)r->counts[N_RETRIES]);
}

static void text_stalls(FILE *f, const struct fleet_result *r)
{
    fprintf(f, "stalls         %u of the emulated members, for up to %s\n", r->stalls_n,
            TIME_TEXT(r->stall_max_ms * 1000.0));
    fputs("               Warning: this tool did not run, or waited for the target. Later answers\n"
          "               were compared with the schedule only at the end.\n",
          f);
}

void report_fleet_text(FILE *f, const struct options *o, const struct result *r)
{
    if (r->fleet.stalls_n > 0)
        text_stalls(f, &r->fleet);
    if (o->mode == MODE_JOIN) {
        text_rush(f, o, r);
        return;
    }
    if (o->ramp != RAMP_NONE)
        text_ramp(f, o, &r->ramp);
    else
        text_load(f, o, r);
    if (o->rate > 0 || o->idle_streams > 0)
        text_relay(f, o, r);
    text_churn(f, o, r);
    if (r->target_known)
        text_cpu(f, o, r);
}

static void json_relay(struct hs_buffer *out, const struct options *o, const struct result *r)
{
    report_json_number(out, "publishers", o->publishers);
    report_json_number(out, "idle_streams", o->idle_streams);
    report_json_number(out, "payload", o->payload_len);
    report_json_number(out, "children", r->relay.children_n);
    report_json_number(out, "published", (double)r->counts[N_MESSAGES]);
    report_json_number(out, "relayed", (double)r->relay.relayed_n);
    report_json_number(out, "relay_p50_us", r->relay.p50_us);
    report_json_number(out, "relay_p99_us", r->relay.p99_us);
    report_json_histogram(out, "relay", &r->relay.latency);
    report_json_number(out, "subscribers", o->subscribers);
    report_json_latency(out, "subscriber", &r->relay.subscribed);
    report_json_number(out, "cpu_per_message_us", result_cost_each_us(r, N_MESSAGES));
    report_json_number(out, "lost", (double)r->relay.lost_n);
    report_json_number(out, "out_of_order", (double)r->relay.out_of_order_n);
}

static void json_limit(struct hs_buffer *out, const struct options *o, const struct result *r)
{
    report_json_number(out, "within_ms", o->within_ms);
    if (o->ramp != RAMP_NONE)
        report_json_ramp(out, &r->ramp);
    else
        report_json_limit(out, r->fleet.limit);
}

/* NAN if the run also had messages, because the target reports one CPU time for both loads. */
static double cost_of_change_us(const struct result *r)
{
    bool is_mixed = r->counts[N_MESSAGES] > 0 && r->counts[N_CHANGES] > 0;

    return is_mixed ? (double)NAN : result_cost_each_us(r, N_CHANGES);
}

void report_fleet_json(struct hs_buffer *out, const struct options *o, const struct result *r)
{
    report_json_number(out, "members", (double)r->formed);
    report_json_number(out, "services", o->services);
    report_json_number(out, "service_size", o->service_size);
    report_json_number(out, "zones", o->zones);
    report_json_number(out, "host_services", o->host_services);
    report_json_number(out, "instance_tags", o->instance_tags);
    report_json_number(out, "definitions_sent", (double)r->counts[N_DEFINITIONS]);
    report_json_number(out, "changes", (double)r->counts[N_CHANGES]);
    report_json_number(out, "cpu_per_change_us", cost_of_change_us(r));
    report_json_number(out, "cpu_cores", r->target_cpu_s / r->measured_s);
    report_json_number(out, "cpu_cores_without_changes", r->fleet.rest_cores);
    report_json_number(out, "visible_changes", (double)r->fleet.timed_n);
    report_json_number(out, "visible_p50_ms", r->p50_us / 1000);
    report_json_number(out, "visible_p99_ms", r->p99_us / 1000);
    hs_json_string(out, "visible_name", result_change_name(r));
    report_json_histogram(out, "visible", &r->latency);
    report_json_number(out, "watchers", o->watchers);
    report_json_number(out, "watcher_replies", (double)r->fleet.watcher_replies_n);
    report_json_number(out, "watcher_lag_p50_ms", r->fleet.watcher_p50_us / 1000);
    report_json_number(out, "watcher_lag_p99_ms", r->fleet.watcher_p99_us / 1000);
    report_json_number(out, "queries", (double)r->counts[N_ASKED]);
    report_json_number(out, "replies", (double)r->counts[N_REPLIES]);
    report_json_number(out, "unanswered", (double)r->counts[N_UNANSWERED]);
    report_json_number(out, "reply_p50_us", r->fleet.reply_p50_us);
    report_json_number(out, "reply_p99_us", r->fleet.reply_p99_us);
    report_json_histogram(out, "reply", &r->fleet.replies);
    report_json_number(out, "heartbeat_max_ms", r->fleet.heartbeat_max_us / 1000);
    report_json_number(out, "own_change_lateness_p99_us", r->fleet.change_late_p99_us);
    report_json_number(out, "bus_bytes_from_target_per_s", result_per_s(r, N_RX_BYTES));
    report_json_number(out, "connections", (double)r->counts[N_ACCEPTED]);
    report_json_number(out, "referred", (double)r->counts[N_REFERRED]);
    report_json_number(out, "retries", (double)r->counts[N_RETRIES]);
    report_json_number(out, "accused", (double)r->counts[N_ACCUSED]);
    report_json_number(out, "overdue", (double)r->counts[N_OVERDUE]);
    if (o->mode == MODE_FLEET) {
        json_relay(out, o, r);
        json_limit(out, o, r);
    }
    report_json_number(out, "waiting_threads", r->waiting);
    report_json_number(out, "stalls", r->fleet.stalls_n);
}
