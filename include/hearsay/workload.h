/* workload.h - the load that the command line of --explain describes. */
#ifndef HEARSAY_WORKLOAD_H
#define HEARSAY_WORKLOAD_H

#include "hearsay/definitions.h"

/* What --explain assumes of a fleet. The defaults are those of hearsay-bench --tune. */
struct hs_conf_workload {
    double services, tags; /* instances per member, and tags per instance */
    double churn, queries; /* changes in the fleet, and DNS queries to this member, per second */
    double watchers;       /* blocking queries that clients repeat on this member's consul-port */
    double host_services;  /* further instances per member, of services that run on every member */
    double service_size;   /* only passed on to hearsay-bench; 0: not given */
    bool is_given;         /* on the command line: any of the above */
    bool has_services, has_tags, has_queries, has_host_services; /* on the command line */
    bool is_configured;              /* `services` counts the instances of the configuration */
    bool has_definitions;            /* the configured instances need more than a plain list */
    double extra_bytes;              /* per configured instance, beyond the usual size */
    double rate, payload, zones;     /* of a broadcast; messages per second, or 0 for none */
    double publishers;               /* members that share `rate`; 0 counts as 1 */
    double subscribers;              /* on this member */
    bool has_broadcast, has_payload; /* on the command line: any of these five, and `payload` */
    bool is_json;                    /* the form of the answer */
};

static inline double hs_conf_instances_each(const struct hs_conf_workload *w)
{
    return w->services + w->host_services;
}

/* Takes the size of an instance from `instances`. Also takes the numbers of instances and tags,
 * unless the command line has them. */
void hs_conf_count_instances(struct hs_conf_workload *w, struct hs_fields instances);

#endif
