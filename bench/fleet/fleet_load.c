/* fleet_load.c - one period of changes, queries and messages, and its figures. */
#include "fleet.h"

enum { KILL_AFTER_MS = 1000 }; /* of measuring, so that the plot shows a healthy fleet first */

static void crash_many(struct fleet *f)
{
    struct change c = {.kind = CHANGE_CRASH, .planned_ns = f->now_ns};

    for (c.place = 0; c.place < f->roster.places_n; c.place++) {
        if (c.place * f->o->kill_percent % 100 >= f->o->kill_percent ||
            !schedule_crash(&f->schedule, c.place, c.planned_ns))
            continue;
        f->result->killed_n++;
        f->counts[N_CHANGES]++;
        if (f->queries_began_ns != 0)
            judge_change(&f->judge, &c, false);
        neighbours_tell(f, &c);
    }
}

static void start(struct fleet *f)
{
    struct histogram *const histograms[] = {&f->judge.visible,  &f->replies,       &f->relay_times,
                                            &f->lateness,       &f->pulse.replies, &f->lag,
                                            &f->pulse.lateness, &f->watcher_lags};

    for (size_t i = 0; i < sizeof(histograms) / sizeof(histograms[0]); i++)
        histogram_clear(histograms[i]);
    f->result->fleet.watcher_replies_n = 0;
    schedule_set_rate(&f->schedule, f->load.churn);
    schedule_start(&f->schedule, f->now_ns, true);
    if (f->queries_began_ns != 0)
        queries_restart(f);
    if (f->tree != NULL)
        messages_start(f, f->load.rate);
}

static uint32_t count_neighbours(const struct fleet *f)
{
    uint32_t n = 0;

    for (const struct link *l = LIST_FIRST(&f->links); l != NULL; l = LIST_NEXT(l, all))
        n += l->is_neighbour && !l->is_closed;
    return n;
}

int load_measure(struct fleet *f, struct sampler *s)
{
    start(f);
    if (!period_pass(f, "warming up, s", f->o->warmup_ms))
        return 2;
    period_start(f, &f->measured);
    f->dropped_before_n = queries_dropped(f);
    period_sample_from(f, s, &f->measured);
    if (f->tree != NULL)
        messages_time(f);
    f->is_measuring = true;
    atomic_store(&f->pulse.is_measuring, true);
    for (uint32_t ms = SAMPLE_MS; ms < f->o->duration_ms + SAMPLE_MS; ms += SAMPLE_MS) {
        period_progress(f, "measuring, s", ms / 1000, f->o->duration_ms / 1000);
        if (!loop_until(f, f->measured.began_ns + ms * NS_PER_MS))
            return 2;
        period_sample(f, s);
        if (ms == KILL_AFTER_MS && f->o->kill_percent > 0)
            crash_many(f);
    }
    schedule_stop(&f->schedule);
    if (f->tree != NULL)
        messages_stop(f);
    f->is_measuring = false;
    atomic_store(&f->pulse.is_measuring, false);
    period_read(f, &f->measured, f->result);
    f->result->fleet.links_n = count_neighbours(f);
    if (f->tree != NULL)
        messages_settle(f, &f->result->relay);
    return must_stop(f) ? 2 : 0;
}

static double quantile_us(const struct histogram *h, double q)
{
    struct histogram_copy copy = histogram_read(h);

    return histogram_quantile(&copy, q) / 1000;
}

void load_collect(struct fleet *f)
{
    struct result *r = f->result;
    struct histogram_copy latencies = {0};

    queries_give_up(f);
    r->counts[N_UNANSWERED] = f->counts[N_UNANSWERED] - f->measured.counts[N_UNANSWERED];
    r->counts[N_OVERDUE] = f->counts[N_OVERDUE] - f->measured.counts[N_OVERDUE];
    histogram_add(&latencies, f->joiners != NULL ? &f->joins : &f->judge.visible);
    result_set_latencies(r, &latencies);
    r->fleet.timed_n = latencies.total;
    r->fleet.has_dns = f->dns_fd >= 0;
    r->fleet.reply_p50_us = quantile_us(&f->replies, 0.5);
    r->fleet.reply_p99_us = quantile_us(&f->replies, 0.99);
    r->fleet.heartbeat_p50_us = quantile_us(&f->pulse.replies, 0.5);
    r->fleet.heartbeat_p99_us = quantile_us(&f->pulse.replies, 0.99);
    r->fleet.heartbeat_max_us = quantile_us(&f->pulse.replies, 1);
    r->fleet.change_late_p99_us = quantile_us(&f->lateness, 0.99);
    r->fleet.lag_p99_us = quantile_us(&f->lag, 0.99);
    r->fleet.watcher_lags_n = histogram_read(&f->watcher_lags).total;
    r->fleet.watcher_p50_us = quantile_us(&f->watcher_lags, 0.5);
    r->fleet.watcher_p99_us = quantile_us(&f->watcher_lags, 0.99);
    r->late_p999_us = quantile_us(&f->pulse.lateness, 0.999);
    r->late_max_us = quantile_us(&f->pulse.lateness, 1);
    r->fleet.replies = histogram_read(&f->replies);
    r->relay.latency = histogram_read(&f->relay_times);
    r->relay.p50_us = quantile_us(&f->relay_times, 0.5);
    r->relay.p99_us = quantile_us(&f->relay_times, 0.99);
    r->relay.max_us = quantile_us(&f->relay_times, 1);
    r->fleet.dropped_n = queries_dropped(f) - f->dropped_before_n;
    if (f->joiners == NULL)
        limit_judge(f->o, r);
}
