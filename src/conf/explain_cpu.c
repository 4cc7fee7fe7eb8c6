/* explain_cpu.c - predicts the CPU time of a fleet member.
 *
 * A rare event costs mostly the wake-ups of the threads. Frequent events share those wake-ups, so
 * the time per event falls as the rate rises. The figures are fitted to `hearsay-bench --mode
 * fleet` with 500 to 16,000 members, on the reference host: a virtual Xeon of 2 GHz. A small task
 * that runs on both hosts scales the wake-ups and the work to this host.
 *
 * The model was fitted on two virtual machines: that Xeon, and an EPYC.
 */
#include "explain.h"

#include "hearsay/linger.h"

#include <stdio.h>

static const struct hs_conf_speed REFERENCE = {.cold_us = 250, .warm_us = 80};

struct cost {
    double cold_us;               /* for refilling the caches after a long sleep */
    double batch_us, batches_max; /* a wake-up, and how many a second has at most */
    double event_us;
};

static const struct cost CHANGE = {420, 160, 1700, 30};
static const struct cost QUERY = {230, 14.5, 50000, 7.5};

/* The Consul port's thread wakes at each change, and compares a digest for each waiting query.
 * These figures are rough: they come from one busy EPYC among 5,000 emulated members. */
static const struct cost REVIEW = {80, 30, 1700, 5};
static const double COMPARE_US = 0.8, REPLY_US = 60; /* per watcher */
static const double RENDER_US = 10, SEND_US = 0.5;   /* per instance in a reply */
static const double RENDER_CORES_MAX = 0.25;         /* as in hs_render_resume_us() */

/* On a relay with five children. */
struct relay_cost {
    double cold_us; /* as above */
    double turn_us; /* a wake-up of both threads, with a read and five sends */
    double run_us, message_us, byte_us;
};

static const struct relay_cost PLAIN_RELAY = {150, 110, 6, 1.3, 0.002};
static const struct relay_cost ENCRYPTED_RELAY = {195, 135, 9, 1.3, 0.005};

/* A faster processor hardly shortens the interrupts of a turn. The turns approach a limit, because
 * runs share them. Both figures are fitted to the reference host and to a virtual EPYC. */
static const double TURN_FIXED_PART = 0.3, TURNS_CORES_MAX = 1.7;

enum {
    LONG_SLEEPS_MAX = 150, /* per second */
    IDLE_US = 300,         /* per second */
    HEARTBEAT_US = 100,
    INSTANCE_US = 2,   /* per change and instance of the changed member */
    DEFINITION_US = 7, /* the same for an instance with a definition */
    RUNS_MAX = 20000,  /* per second and publisher; further messages share runs without a wait */
    PARENT_LINKS = 3,  /* on which a relay gets the runs of many publishers */
};

/* In cores. Wake-ups use only the time that the work leaves free. */
struct use {
    double work, total;
};

static double cold_factor(const struct hs_conf_workload *w)
{
    return w->speed.cold_us > 0 ? w->speed.cold_us / REFERENCE.cold_us : 1;
}

static double warm_factor(const struct hs_conf_workload *w)
{
    return w->speed.warm_us > 0 ? w->speed.warm_us / REFERENCE.warm_us : 1;
}

static struct use use_of(const struct hs_conf_workload *w, const struct cost *cost, double rate,
                         double extra_us)
{
    double wakeup_us = cost->cold_us / (1 + rate / LONG_SLEEPS_MAX) +
                       cost->batch_us / (1 + rate / cost->batches_max);
    double work = warm_factor(w) * rate * (cost->event_us + extra_us) / 1e6;
    double wakeups = cold_factor(w) * rate * wakeup_us / 1e6;

    return (struct use){work, work + wakeups * at_least(1 - work, 0)};
}

static struct use use_of_changes(const struct hs_conf_workload *w)
{
    return use_of(w, &CHANGE, w->churn,
                  w->services * (conf_has_definitions(w) ? DEFINITION_US : INSTANCE_US));
}

static struct use use_of_queries(const struct hs_conf *c, const struct hs_conf_workload *w)
{
    return use_of(w, &QUERY, c->dns_port != 0 ? w->queries : 0, 0);
}

static double runs_per_s(const struct hs_conf *c, const struct hs_conf_workload *w)
{
    double rate = w->rate / conf_publishers(w);

    return conf_publishers(w) *
           at_most(rate / hs_run_messages(rate, w->payload, c->linger_ms), RUNS_MAX);
}

bool conf_relays_pause(const struct hs_conf *c, const struct hs_conf_workload *w)
{
    return conf_publishers(w) > 1 &&
           runs_per_s(c, w) * hs_read_pause_ms(c->linger_ms) * HS_BUSY_EVENT_US > 1e6;
}

static double turns_per_s(const struct hs_conf *c, const struct hs_conf_workload *w)
{
    if (!conf_relays_pause(c, w))
        return runs_per_s(c, w);
    return at_most(at_least(1000.0 / hs_read_pause_ms(c->linger_ms),
                            w->rate * w->payload / PARENT_LINKS / HS_READ_PAUSE_BYTES),
                   runs_per_s(c, w));
}

static struct use use_of_relay(const struct hs_conf *c, const struct hs_conf_workload *w)
{
    bool is_encrypted = hs_conf_has_key(c) || c->tls_cluster;
    const struct relay_cost *cost = is_encrypted ? &ENCRYPTED_RELAY : &PLAIN_RELAY;
    double turns_n = turns_per_s(c, w);
    double work_us =
        runs_per_s(c, w) * cost->run_us + w->rate * (cost->message_us + w->payload * cost->byte_us);
    double turn_us = cold_factor(w) * cost->cold_us / (1 + turns_n / LONG_SLEEPS_MAX) +
                     (TURN_FIXED_PART + (1 - TURN_FIXED_PART) * warm_factor(w)) * cost->turn_us;
    double work = warm_factor(w) * work_us / 1e6, turns = turns_n * turn_us / 1e6;

    return (struct use){work, work + turns / (1 + turns / TURNS_CORES_MAX) * at_least(1 - work, 0)};
}

double conf_fleet_cores(const struct hs_conf *c, const struct hs_conf_workload *w,
                        double heartbeats)
{
    return cold_factor(w) * (IDLE_US + heartbeats * HEARTBEAT_US) / 1e6 + use_of_changes(w).total +
           use_of_queries(c, w).total;
}

double conf_relay_cores(const struct hs_conf *c, const struct hs_conf_workload *w)
{
    return use_of_relay(c, w).total;
}

/* Beyond its share of a core, one reply covers several changes. One thread sends all replies. */
struct conf_watcher_cores conf_watcher_cores(const struct hs_conf_workload *w, double instances_n)
{
    double quiet = use_of(w, &REVIEW, w->churn, w->watchers * COMPARE_US).total;
    double render = warm_factor(w) * instances_n * RENDER_US / 1e6;
    double send = warm_factor(w) * (REPLY_US + instances_n * SEND_US) / 1e6;
    double replies = at_most(w->churn, RENDER_CORES_MAX / render);

    quiet = at_most(quiet, RENDER_CORES_MAX);
    return (struct conf_watcher_cores){.quiet = quiet,
                                       .one = quiet + replies * (render + send),
                                       .all = replies * render +
                                              at_most(quiet + replies * w->watchers * send, 1)};
}

void conf_print_speed(const struct hs_conf_workload *w)
{
    if (w->speed.cold_us > 0)
        printf("The CPU times are calibrated on this host: a wake-up takes %.2f times as long as\n"
               "on the reference host, and steady work %.2f times.\n",
               cold_factor(w), warm_factor(w));
    else
        printf("The CPU times are those of the reference host, because the calibration failed.\n");
}

/* One thread applies all changes and relays all messages, so further cores help little. */
void conf_warn_of_load(const struct hs_conf *c, const struct hs_conf_workload *w)
{
    double cores = use_of_relay(c, w).work;

    if (hs_conf_is_fleet(c))
        cores += use_of_changes(w).work + use_of_queries(c, w).work;
    if (cores > 1)
        printf("\nWarning: This load exceeds what a member can do on one core: the estimate is\n"
               "%.1f cores. A saturated member answers late. Lower --churn, --queries or --rate.\n"
               "'hearsay-bench --mode fleet --ramp LOAD' finds the limit on your hardware.\n",
               cores);
}
