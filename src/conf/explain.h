/* explain.h - what the parts of --explain share. */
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
    return w->has_definitions || w->tags > 0 || w->host_services > 0 ||
           hs_conf_instances_each(w) > HS_SERVICES_MAX;
}

static inline double conf_publishers(const struct hs_conf_workload *w)
{
    return at_least(w->publishers, 1);
}

/* explain_sheet.c. Large numbers in readable units. A volume, which providers bill, has its own
 * line. */
enum { BYTES_TEXT_SIZE = 32 };
const char *conf_bytes_text(double bytes, char text[BYTES_TEXT_SIZE]);
#define BYTES_TEXT(bytes) conf_bytes_text(bytes, (char[BYTES_TEXT_SIZE]){0})
void conf_explain_volume(struct hs_sheet *s, double bytes_per_s);

/* explain_fleet.c */
void conf_explain_fleet(struct hs_sheet *s, const struct hs_conf *c, uint32_t nodes,
                        const struct hs_conf_workload *w);
double conf_fleet_bytes(const struct hs_conf *c, uint32_t nodes, const struct hs_conf_workload *w);
/* Per second, between the zones, without broadcasts. */
double conf_fleet_crossing_bytes(const struct hs_conf *c, uint32_t nodes,
                                 const struct hs_conf_workload *w);

/* explain_broadcast.c */
void conf_explain_broadcast(struct hs_sheet *s, const struct hs_conf *c, uint32_t nodes,
                            const struct hs_conf_workload *w);
void conf_warn_of_bandwidth(struct hs_sheet *s, const struct hs_conf *c, uint32_t nodes,
                            const struct hs_conf_workload *w);

#endif
