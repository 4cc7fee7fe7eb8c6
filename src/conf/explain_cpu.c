/* explain_cpu.c - predicts the CPU time of a fleet member.
 *
 * A rare event costs mostly the wake-ups of the threads. Frequent events share those wake-ups, so
 * the time per event falls as the rate rises. The figures are fitted to `hearsay-bench --mode
 * fleet` with 500 to 16,000 members, on the reference host: a virtual Xeon of 2 GHz. A small task
 * that runs on both hosts scales the wake-ups and the work to this host.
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
/* On a relay with five children. */
static const struct cost MESSAGE = {150, 120, 3900, 1.3};
static const struct cost ENCRYPTED_MESSAGE = {195, 160, 3900, 1.3};

enum {
    LONG_SLEEPS_MAX = 150, /* per second */
    IDLE_US = 300,         /* per second */
    HEARTBEAT_US = 100,
    INSTANCE_US = 2,   /* per change and instance of the changed member */
    DEFINITION_US = 7, /* the same for an instance with a definition */
};

static const double BYTE_US = 0.002, ENCRYPTED_BYTE_US = 0.005; /* of a relayed message */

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

static struct use use_of_relay(const struct hs_conf *c, const struct hs_conf_workload *w)
{
    bool is_encrypted = hs_conf_has_key(c) || c->tls_cluster;
    const struct cost *cost = is_encrypted ? &ENCRYPTED_MESSAGE : &MESSAGE;
    double batch_n = hs_run_messages(w->rate / conf_publishers(w), w->payload, c->linger_ms);
    double bytes_us = w->payload * (is_encrypted ? ENCRYPTED_BYTE_US : BYTE_US);

    return use_of(w, cost, w->rate / batch_n, batch_n * bytes_us + (batch_n - 1) * cost->event_us);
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
