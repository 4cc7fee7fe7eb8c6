/* phases.c - the phases of a run against a fleet member.
 *
 *     fleet mode:  form, start the streams, measure without changes and messages, warm up,
 *                  measure once or in the steps of a ramp, audit
 *     join mode:   form with one member, measure the rush, audit
 */
#include "fleet.h"

enum {
    POLL_MS = 20,
    REST_MS = 1000,     /* for the work that follows the formation */
    CALM_MS_MAX = 5000, /* of the measurement without changes */
};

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
    struct period m;

    for (uint32_t place = 0; place < members_n; place++) {
        roster_start(&f->roster, place);
        roster_renew(&f->roster, place);
    }
    snprintf(port, sizeof(port), "%d", ROSTER_CLIENT_PORT);
    snprintf(bus_port, sizeof(bus_port), "%u", f->roster.members[0].bus_port);
    period_start(f, &m);
    if (TARGET_CALL(&f->target, "CLUSTER", "MEET", f->roster.members[0].ip, port, bus_port) == NULL)
        return refuse("CLUSTER MEET failed: %s", f->target.error);
    schedule_start(&f->schedule, m.began_ns, false);
    while ((r->formed = count_listed(f)) <= members_n || !gives_answers(f)) {
        period_progress(f, "listed", r->formed, members_n + 1);
        if (f->now_ns - m.began_ns > f->o->form_ms * NS_PER_MS ||
            !loop_until(f, mono_ns() + POLL_MS * NS_PER_MS))
            return refuse_unformed(f);
    }
    schedule_stop(&f->schedule);
    period_read(f, &m, r);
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
        f->judge.is_suspended = false; /* only a stall after the agreement matters */
        if (!period_pass(f, "settling, s", REST_MS))
            return 2;
        if (f->now_ns > limit_ns)
            return refuse("the target's hash of all entries still differs after --form-timeout");
    } while (f->target_hash != f->roster.hash);
    return 0;
}

/* ---- measuring ---- */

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
    queries_restart(f);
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
    struct period m;

    if (f->o->queries > 0 && f->o->services > 0 && start_queries(f) != 0)
        return 2;
    if (f->o->tune != NULL) /* it reports only the whole CPU time */
        return 0;
    period_start(f, &m);
    if (!period_pass(f, "no changes, s", (uint32_t)hs_min(f->o->duration_ms / 2, CALM_MS_MAX)))
        return 2;
    period_read(f, &m, &rest);
    f->result->fleet.rest_s = rest.measured_s;
    f->result->fleet.rest_cores = rest.target_cpu_s / rest.measured_s;
    return 0;
}

static int measure_rush(struct fleet *f, struct joiner *joiners, struct sample *samples)
{
    struct result *r = f->result;
    struct sampler s = {.samples = samples};
    struct period m;

    joiners[0].state = JOINER_JOINED;
    f->joiners = joiners;
    f->joiners_begun = f->joined_n = 1;
    f->is_measuring = true;
    period_start(f, &m);
    period_sample_from(f, &s, &m);
    while (f->joined_n < f->o->peers) {
        r->formed = f->joined_n + 1;
        if (must_stop(f) || f->now_ns - m.began_ns > f->o->form_ms * NS_PER_MS)
            return refuse_unformed(f);
        loop_once(f, INT64_MAX);
        if (f->now_ns - s.last_ns >= SAMPLE_MS * NS_PER_MS) {
            period_sample(f, &s);
            period_progress(f, "joined", f->joined_n, f->o->peers);
        }
    }
    period_sample(f, &s);
    period_read(f, &m, r);
    r->form_s = r->measured_s;
    r->form_cpu_s = r->target_cpu_s;
    return 0;
}

static bool has_streams(const struct options *o)
{
    return o->mode == MODE_FLEET && (o->rate > 0 || o->idle_streams > 0);
}

static int measure_fleet(struct fleet *f, struct sample *samples)
{
    struct sampler s = {.samples = samples};

    if (start_pulse(f) != 0 || watchers_open(f) != 0 ||
        (has_streams(f->o) && messages_open(f) != 0) || measure_rest(f) != 0)
        return 2;
    return f->o->ramp != RAMP_NONE ? ramp_run(f, &s) : load_measure(f, &s);
}

int phases_run(struct fleet *f, struct joiner *joiners, struct sample *samples)
{
    const struct relay_result *relay = &f->result->relay;

    if (form(f, joiners != NULL ? 1 : f->o->peers) != 0)
        return 2;
    choose_relays(f);
    if (await_agreement(f) != 0)
        return 2;
    if ((joiners != NULL ? measure_rush(f, joiners, samples) : measure_fleet(f, samples)) != 0)
        return 2;
    f->is_measuring = false;
    if (relay->lost_n + relay->out_of_order_n > 0)
        fleet_fault(f, "the target has lost or reordered messages");
    period_progress(f, "checking members", f->o->peers, f->o->peers);
    audit_run(f);
    pulse_stop(&f->pulse);
    if (f->o->ramp == RAMP_NONE)
        load_collect(f);
    if (joiners != NULL)
        f->result->formed = count_listed(f);
    return must_stop(f) ? 2 : 0;
}
