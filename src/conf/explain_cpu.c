/* explain_cpu.c - predicts the CPU time of a fleet member.
 *
 * A rare event costs mostly the wake-ups of the threads. Frequent events share those wake-ups, so
 * the time per event falls as the rate rises. The figures are fitted to `hearsay-bench --mode
 * fleet` with 500 to 16,000 members, on an AMD EPYC in a virtual machine.
 */
#include "explain.h"

#include <stdio.h>

struct cost {
    double batch_us, batches_max; /* a wake-up, and how many a second has at most */
    double event_us;
};

static const struct cost CHANGE = {240, 350, 30};
static const struct cost QUERY = {70, 900, 7};
static const struct cost MESSAGE = {100, 1000, 2.3}; /* on a relay with five children */

enum {
    IDLE_US = 300, /* per second */
    HEARTBEAT_US = 100,
    INSTANCE_US = 2,   /* per change and instance of the changed member */
    DEFINITION_US = 7, /* the same for an instance with a definition */
};

static const double BYTE_US = 0.002, ENCRYPTED_BYTE_US = 0.0065; /* of a relayed message */

static double cores_of(const struct cost *cost, double rate, double extra_us)
{
    double batches = rate / (1 + rate / cost->batches_max);

    return (batches * cost->batch_us + rate * (cost->event_us + extra_us)) / 1e6;
}

static double load_cores(const struct hs_conf *c, const struct hs_conf_workload *w)
{
    double instances_us = w->services * (conf_has_definitions(w) ? DEFINITION_US : INSTANCE_US);

    return cores_of(&CHANGE, w->churn, instances_us) +
           cores_of(&QUERY, c->dns_port != 0 ? w->queries : 0, 0);
}

double conf_fleet_cores(const struct hs_conf *c, const struct hs_conf_workload *w,
                        double heartbeats)
{
    return (IDLE_US + heartbeats * HEARTBEAT_US) / 1e6 + load_cores(c, w);
}

double conf_relay_cores(const struct hs_conf *c, const struct hs_conf_workload *w)
{
    bool is_encrypted = hs_conf_has_key(c) || c->tls_cluster;

    return cores_of(&MESSAGE, w->rate, w->payload * (is_encrypted ? ENCRYPTED_BYTE_US : BYTE_US));
}

/* One thread applies all changes and relays all messages, and one thread answers DNS. */
void conf_warn_of_load(const struct hs_conf *c, const struct hs_conf_workload *w)
{
    double cores = conf_relay_cores(c, w) + (hs_conf_is_fleet(c) ? load_cores(c, w) : 0);

    if (cores > 1)
        printf(
            "\nWarning: This load exceeds what a member can do. It needs about %.1f cores, and a\n"
            "member falls behind at about one core. Lower --churn, --queries or --rate.\n"
            "'hearsay-bench --mode fleet --ramp LOAD' finds the limit on your hardware.\n",
            cores);
}
