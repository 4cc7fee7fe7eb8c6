/* phases.c - the phases of a run against a fleet member.
 *
 *     fleet mode:  form, measure without changes, warm up, measure, audit
 *     join mode:   form with one member, measure the rush, audit
 */
#include "fleet.h"

#include <string.h>

enum {
    POLL_MS = 20,
    REST_MS = 1000,       /* for the work that follows the formation */
    KILL_AFTER_MS = 1000, /* of measuring, so that the plot shows a healthy fleet first */
    CALM_MS_MAX = 5000,   /* of the measurement without changes */
};

/* The counters at the start of a period. */
struct meter {
    int64_t began_ns;
    struct usage target;
    double own_s, busy_s;
    uint64_t counts[COUNTS];
};

static void meter_start(struct fleet *f, struct meter *m)
{
    (void)target_usage(&f->target, &m->target);
    m->began_ns = mono_ns();
    m->own_s = proc_own_cpu_s();
    m->busy_s = proc_busy_s();
    memcpy(m->counts, f->counts, sizeof(m->counts));
}

static void meter_read(struct fleet *f, const struct meter *m, struct result *r)
{
    struct usage u = m->target;

    r->target_known = target_usage(&f->target, &u);
    r->measured_s = (double)(mono_ns() - m->began_ns) / 1e9;
    for (uint32_t c = 0; c < COUNTS; c++)
        r->counts[c] = f->counts[c] - m->counts[c];
    result_set_usage(r, &m->target, &u, proc_own_cpu_s() - m->own_s, proc_busy_s() - m->busy_s);
    r->busiest = r->own_cpu_s / r->measured_s;
    r->rss_kb = u.rss_kb;
    r->peak_kb = u.peak_kb;
}

static void progress(const struct fleet *f, const char *phase, uint64_t n, uint64_t of)
{
    if (f->o->progress)
        fprintf(stderr, "\r%-16s %8llu of %-8llu", phase, (unsigned long long)n,
                (unsigned long long)of);
}

static bool pass_time(struct fleet *f, const char *phase, uint32_t ms)
{
    int64_t began_ns = f->now_ns;

    for (uint32_t done = 0; done < ms && !must_stop(f);) {
        progress(f, phase, done / 1000, ms / 1000);
        done += ms - done < SAMPLE_MS ? ms - done : SAMPLE_MS;
        loop_until(f, began_ns + done * NS_PER_MS);
    }
    return !must_stop(f);
}

/* ---- forming ---- */

static bool gives_answers(struct fleet *f)
{
    return TARGET_CALL(&f->target, "HEARSAY", "SERVICES", "none") != NULL;
}

static uint32_t count_listed(struct fleet *f)
{
    const char *info = TARGET_CALL(&f->target, "CLUSTER", "INFO");

    if (info == NULL)
        fleet_check_target(f);
    return info == NULL ? 0 : (uint32_t)info_number(info, "cluster_known_nodes");
}

static int refuse_unformed(struct fleet *f)
{
    if (must_stop(f))
        return 2;
    if (f->counts[N_RX] == 0) {
        return refuse("the target did not connect to %s port %u. Check firewalls and its log.",
                      f->roster.members[0].ip, f->roster.members[0].bus_port);
    }
    return refuse("the target listed %llu of %u members within --form-timeout. Check its log.",
                  (unsigned long long)f->result->formed, f->o->peers + 1);
}

/* The target joins through the first member, while check results and tags keep changing. */
static int form(struct fleet *f, uint32_t members_n)
{
    struct result *r = f->result;
    char port[8], bus_port[8];
    struct meter m;

    for (uint32_t place = 0; place < members_n; place++) {
        roster_start(&f->roster, place);
        roster_renew(&f->roster, place);
    }
    snprintf(port, sizeof(port), "%d", ROSTER_CLIENT_PORT);
    snprintf(bus_port, sizeof(bus_port), "%u", f->roster.members[0].bus_port);
    meter_start(f, &m);
    if (TARGET_CALL(&f->target, "CLUSTER", "MEET", f->roster.members[0].ip, port, bus_port) == NULL)
        return refuse("CLUSTER MEET failed: %s", f->target.error);
    schedule_start(&f->schedule, m.began_ns, false);
    while ((r->formed = count_listed(f)) <= members_n || !gives_answers(f)) {
        progress(f, "listed", r->formed, members_n + 1);
        if (f->now_ns - m.began_ns > f->o->form_ms * NS_PER_MS ||
            !loop_until(f, mono_ns() + POLL_MS * NS_PER_MS))
            return refuse_unformed(f);
    }
    schedule_stop(&f->schedule);
    meter_read(f, &m, r);
    r->form_s = r->measured_s;
    r->form_cpu_s = r->target_cpu_s;
    return 0;
}

static void choose_relays(struct fleet *f)
{
    for (uint32_t place;
         f->relays_n < RELAYS && (place = roster_predecessor(&f->roster, f->relays_n)) != HS_NIL;) {
        f->roster.members[place].is_relay = true;
        f->relay_places[f->relays_n++] = place;
    }
    f->beat_ns = f->now_ns;
}

/* A second link of a relay would replace its first link, so the smallest fleets have no pulse. */
static int start_pulse(struct fleet *f)
{
    struct pulse *p = &f->pulse;

    p->place = roster_predecessor(&f->roster, 0);
    if (p->place == HS_NIL)
        return 0;
    f->roster.members[p->place].is_relay = true;
    p->target = &f->target;
    p->endpoints = &f->endpoints;
    p->gap_ns = 1000 * NS_PER_MS / f->o->heartbeats;
    roster_put_header(&f->roster, p->place, HS_MSG_PING, p->greeting);
    return pulse_start(p) ? 0 : refuse("cannot start a thread");
}

/* The changes made while the relays had no links reach the target through summaries. */
static int await_agreement(struct fleet *f)
{
    int64_t limit_ns = f->now_ns + f->o->form_ms * NS_PER_MS;

    do {
        if (!pass_time(f, "settling, s", REST_MS))
            return 2;
        if (f->now_ns > limit_ns)
            return refuse("the target's hash of all entries still differs after --form-timeout");
    } while (f->target_hash != f->roster.hash);
    return 0;
}

/* ---- measuring ---- */

struct sampler {
    const struct histogram *histogram;
    struct sample *samples;
    struct histogram_copy last;
    int64_t began_ns, last_ns;
    uint64_t last_n;
};

static void take_sample(struct fleet *f, struct sampler *s)
{
    struct histogram_copy all = {0}, recent;

    if (f->result->samples_n == SAMPLES_MAX)
        return;
    histogram_add(&all, s->histogram);
    recent = all;
    histogram_subtract(&recent, &s->last);
    s->samples[f->result->samples_n++] = (struct sample){
        .at_s = (float)(f->now_ns - s->began_ns) / 1e9f,
        .rate = (float)(f->counts[N_CHANGES] - s->last_n) * 1e9f / (float)(f->now_ns - s->last_ns),
        .p50_us = (float)histogram_quantile(&recent, 0.5) / 1000,
        .p99_us = (float)histogram_quantile(&recent, 0.99) / 1000,
    };
    s->last = all;
    s->last_ns = f->now_ns;
    s->last_n = f->counts[N_CHANGES];
}

static double quantile_us(const struct histogram *h, double q)
{
    struct histogram_copy copy = {0};

    histogram_add(&copy, h);
    return histogram_quantile(&copy, q) / 1000;
}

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

/* Answers can lag behind the target's entries. Once they show one further change, they have all
 * earlier changes too. */
static int start_queries(struct fleet *f)
{
    struct change c = {CHANGE_CHECK, f->relay_places[0], f->now_ns};
    struct member *m = &f->roster.members[c.place];
    int64_t limit_ns = f->now_ns + f->o->loss_ms * NS_PER_MS / 2;

    m->is_failing = !m->is_failing;
    roster_renew(&f->roster, c.place);
    judge_change(&f->judge, &c, false);
    neighbours_tell(f, &c);
    f->queries_began_ns = f->now_ns;
    while (f->judge.awaited_n > 0 && !must_stop(f)) {
        if (f->dns_fd >= 0 && f->counts[N_REPLY_BYTES] == 0 && f->now_ns > limit_ns)
            return refuse("the target's DNS does not answer. Check dns-bind, or use --queries 0.");
        loop_once(f, INT64_MAX);
    }
    judge_settle(&f->judge, f->now_ns);
    return must_stop(f) ? 2 : 0;
}

/* What the target spends on queries and heartbeats alone. */
static int measure_rest(struct fleet *f)
{
    struct result rest = {.is_from_info = f->result->is_from_info};
    struct meter m;

    if (f->o->queries > 0 && f->o->services > 0 && start_queries(f) != 0)
        return 2;
    meter_start(f, &m);
    if (!pass_time(f, "no changes, s", (uint32_t)hs_min(f->o->duration_ms / 2, CALM_MS_MAX)))
        return 2;
    meter_read(f, &m, &rest);
    f->result->fleet.rest_s = rest.measured_s;
    f->result->fleet.rest_cores = rest.target_cpu_s / rest.measured_s;
    return 0;
}

static int measure_churn(struct fleet *f, struct sample *samples)
{
    struct meter m;

    schedule_start(&f->schedule, f->now_ns, true);
    if (!pass_time(f, "warming up, s", f->o->warmup_ms))
        return 2;
    meter_start(f, &m);
    struct sampler s = {&f->judge.visible, samples, .began_ns = m.began_ns, .last_ns = m.began_ns,
                        .last_n = f->counts[N_CHANGES]};
    f->is_measuring = true;
    atomic_store(&f->pulse.is_measuring, true);
    for (uint32_t ms = SAMPLE_MS; ms < f->o->duration_ms + SAMPLE_MS; ms += SAMPLE_MS) {
        progress(f, "measuring, s", ms / 1000, f->o->duration_ms / 1000);
        if (!loop_until(f, m.began_ns + ms * NS_PER_MS))
            return 2;
        take_sample(f, &s);
        if (ms == KILL_AFTER_MS && f->o->kill_percent > 0)
            crash_many(f);
    }
    meter_read(f, &m, f->result);
    atomic_store(&f->pulse.is_measuring, false);
    return 0;
}

static int measure_rush(struct fleet *f, struct joiner *joiners, struct sample *samples)
{
    struct result *r = f->result;
    struct meter m;

    joiners[0].state = JOINER_JOINED;
    f->joiners = joiners;
    f->joiners_begun = f->joined_n = 1;
    f->is_measuring = true;
    meter_start(f, &m);
    struct sampler s = {&f->joins, samples, .began_ns = m.began_ns, .last_ns = m.began_ns,
                        .last_n = f->counts[N_CHANGES]};
    while (f->joined_n < f->o->peers) {
        r->formed = f->joined_n + 1;
        if (must_stop(f) || f->now_ns - m.began_ns > f->o->form_ms * NS_PER_MS)
            return refuse_unformed(f);
        loop_once(f, INT64_MAX);
        if (f->now_ns - s.last_ns >= SAMPLE_MS * NS_PER_MS) {
            take_sample(f, &s);
            progress(f, "joined", f->joined_n, f->o->peers);
        }
    }
    take_sample(f, &s);
    meter_read(f, &m, r);
    r->form_s = r->measured_s;
    r->form_cpu_s = r->target_cpu_s;
    return 0;
}

int phases_run(struct fleet *f, struct joiner *joiners, struct sample *samples)
{
    struct result *r = f->result;
    struct histogram_copy latencies = {0};

    if (form(f, joiners != NULL ? 1 : f->o->peers) != 0)
        return 2;
    choose_relays(f);
    if (await_agreement(f) != 0)
        return 2;
    if (joiners != NULL
            ? measure_rush(f, joiners, samples) != 0
            : start_pulse(f) != 0 || measure_rest(f) != 0 || measure_churn(f, samples) != 0)
        return 2;
    f->is_measuring = false;
    progress(f, "checking members", f->o->peers, f->o->peers);
    audit_run(f);
    queries_give_up(f);
    pulse_stop(&f->pulse);
    r->counts[N_UNANSWERED] = f->counts[N_UNANSWERED];
    if (joiners != NULL)
        r->formed = count_listed(f);
    histogram_add(&latencies, joiners != NULL ? &f->joins : &f->judge.visible);
    result_set_latencies(r, &latencies);
    r->fleet.timed_n = latencies.total;
    r->fleet.has_dns = f->dns_fd >= 0;
    r->fleet.reply_p50_us = quantile_us(&f->replies, 0.5);
    r->fleet.reply_p99_us = quantile_us(&f->replies, 0.99);
    r->fleet.heartbeat_p50_us = quantile_us(&f->pulse.replies, 0.5);
    r->fleet.heartbeat_max_us = quantile_us(&f->pulse.replies, 1);
    r->fleet.change_late_p99_us = quantile_us(&f->lateness, 0.99);
    r->late_p999_us = quantile_us(&f->pulse.lateness, 0.999);
    r->late_max_us = quantile_us(&f->pulse.lateness, 1);
    return must_stop(f) ? 2 : 0;
}
