/* explain.h - what the parts of --explain share. All parts print to standard output. */
#ifndef HEARSAY_CONF_EXPLAIN_H
#define HEARSAY_CONF_EXPLAIN_H

#include "hearsay/explain.h"
#include "hearsay/services.h"

enum {
    TICK_MS = 100,              /* the period of a node's timers */
    BEAT_MS_MAX = 1500,         /* in a fleet or sparse mesh */
    REACTOR_BYTES = 1300 << 10, /* of resident memory, for each reactor after the first */
};

static inline double at_most(double v, double max)
{
    return v < max ? v : max;
}

static inline double at_least(double v, double min)
{
    return v > min ? v : min;
}

static inline bool conf_has_definitions(const struct hs_conf_workload *w)
{
    return w->has_definitions || w->tags > 0 || w->services > HS_SERVICES_MAX;
}

static inline double conf_publishers(const struct hs_conf_workload *w)
{
    return at_least(w->publishers, 1);
}

/* explain_fleet.c */
void conf_explain_fleet(const struct hs_conf *c, uint32_t nodes, const struct hs_conf_workload *w);
double conf_member_cores(const struct hs_conf *c, const struct hs_conf_workload *w);
double conf_fleet_bytes(const struct hs_conf *c, uint32_t nodes, const struct hs_conf_workload *w);
/* Per second, between the zones, without broadcasts. */
double conf_fleet_crossing_bytes(const struct hs_conf *c, uint32_t nodes,
                                 const struct hs_conf_workload *w);

/* explain_broadcast.c */
void conf_explain_broadcast(const struct hs_conf *c, uint32_t nodes,
                            const struct hs_conf_workload *w);
void conf_warn_of_bandwidth(const struct hs_conf *c, uint32_t nodes,
                            const struct hs_conf_workload *w);

/* explain_units.c. A rate ends the current line. A volume, which providers bill, has its own. */
void conf_print_rate(double bytes_per_s);
void conf_print_volume(double bytes_per_s);

/* explain_cpu.c. The cores that a fleet member uses without a broadcast, and the cores that the
 * broadcast adds on the busiest relay. */
double conf_fleet_cores(const struct hs_conf *c, const struct hs_conf_workload *w,
                        double heartbeats);
double conf_relay_cores(const struct hs_conf *c, const struct hs_conf_workload *w);
/* The cores that watchers add: if no watched answer changes, if each change alters one watched
 * answer with `instances_n` instances, and if all watchers follow that answer. */
struct conf_watcher_cores {
    double quiet, one, all;
};
struct conf_watcher_cores conf_watcher_cores(const struct hs_conf_workload *w, double instances_n);
/* Whether the runs are frequent enough for broadcast-linger to pause the relays. */
bool conf_relays_pause(const struct hs_conf *c, const struct hs_conf_workload *w);
void conf_print_speed(const struct hs_conf_workload *w);
void conf_warn_of_load(const struct hs_conf *c, const struct hs_conf_workload *w);

#endif
