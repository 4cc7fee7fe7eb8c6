/* explain.c - --explain: the estimate, the worst case, what to provision, and the warnings. */
#include "daemon_int.h"

#include "hearsay/explain.h"
#include "hearsay/topo_builder.h"

#include <inttypes.h>
#include <stdio.h>
#include <unistd.h>

enum {
    BURST_FACTOR = 2,         /* a flood of changes nearly doubles the expected memory */
    SESSION_BYTES = 50 << 10, /* of a busy TLS link */
    STEP_MIB = 32,            /* the figure is rounded up to a multiple of this */
    CROWD_PART = 64,  /* a fleet reaps early once less than this part of the table is free, */
    CROWD_PLACES = 2, /* plus these places */
};

/* Covers a flood of changes, a full repair buffer, and one longest listing on each port. */
static uint64_t provision_mib(const struct daemon *d, double worst_mib)
{
    const struct hs_conf *c = &d->conf;
    uint32_t nodes = d->loaded.explain_nodes;
    struct daemon_listings l = daemon_listings(d);
    double sessions = c->tls_cluster && !hs_conf_is_fleet(c) ? 2.0 * nodes : 0;
    double bytes = BURST_FACTOR * hs_conf_expected_bytes(c, nodes, &d->loaded.workload) +
                   sessions * SESSION_BYTES + l.ports_n * (l.reply_bytes + l.copy_bytes);
    uint64_t mib = (uint64_t)(bytes / (1 << 20)) + HS_REPAIR_MIB + HS_LENT_BLOCKS_MAX;
    mib = (mib / STEP_MIB + 1) * STEP_MIB;
    return (double)mib < worst_mib ? mib : (uint64_t)worst_mib;
}

/* The lowest cluster-nodes-max with which a failed member stays listed. */
static uint32_t places_needed(const struct daemon *d)
{
    uint32_t nodes = d->loaded.explain_nodes, places = nodes;
    while (hs_conf_is_fleet(&d->conf) && places - nodes < CROWD_PLACES + places / CROWD_PART)
        places++;
    return places;
}

/* Returns 0 if the bus is not encrypted, or if its certificates are unusable. */
static int64_t measure_handshake_us(const struct hs_conf *c)
{
    char why[DAEMON_WHY_SIZE];
    if (hs_conf_has_key(c))
        return hs_tls_handshake_us(NULL);
    struct hs_tls *tls = c->tls_cluster ? hs_tls_create() : NULL;
    struct hs_tls_keys *keys = tls != NULL ? hs_tls_load(c, why, sizeof(why)) : NULL;
    if (keys != NULL)
        hs_tls_adopt(tls, keys);
    int64_t us = keys != NULL ? hs_tls_handshake_us(tls) : 0;
    if (tls != NULL)
        hs_tls_destroy(tls);
    return us;
}

static void print_cpu_limit(const struct daemon *d)
{
    int64_t handshake_us = measure_handshake_us(&d->conf);
    double us = hs_conf_recovery_us(&d->conf, d->loaded.explain_nodes, &d->loaded.workload,
                                    (double)handshake_us);
    printf("  CPU limit, if there is one   at least %" PRId64 " millicores",
           ((int64_t)us + 999) / 1000);
    if (handshake_us != 0)
        printf("; a handshake takes %.1f ms on this host", (double)handshake_us / 1000);
    else if (hs_conf_has_key(&d->conf) || d->conf.tls_cluster)
        printf(", and more for handshakes, which failed here");
    printf("\n");
    if (hs_conf_is_fleet(&d->conf))
        printf("  Add service checks to that limit. Each probe with TLS costs a handshake.\n");
}

static void print_provision(const struct daemon *d, double worst_mib)
{
    printf("\nProvision this for each node:\n\n");
    printf("  memory to provision          %" PRIu64 " MiB\n", provision_mib(d, worst_mib));
    printf("  open files (ulimit -n)       %" PRIu64 "\n",
           daemon_fds_needed(d, d->loaded.explain_nodes));
    printf("  cluster-nodes-max            at least %u; the configuration has %u\n",
           places_needed(d), d->conf.nodes_max);
    if (!hs_conf_is_outside(&d->conf))
        print_cpu_limit(d);
    printf("\nThat memory covers bursts of changes, messages and listings. The worst case\n"
           "arises only with many slow clients and peers at once.\n"
           "The worst case omits socket memory that only the kernel bounds: output in flight\n"
           "to a client, up to net.ipv4.tcp_wmem, and the unread input of a client that is\n"
           "at least 3 ms away, up to net.ipv4.tcp_rmem.\n");
}

static void warn_of_size(const struct daemon *d)
{
    uint32_t nodes = d->loaded.explain_nodes, nodes_max = d->conf.nodes_max;
    double definitions = hs_conf_definitions_bytes(nodes, &d->loaded.workload);
    if (nodes > nodes_max)
        printf("\nWarning: This node cannot hold that many nodes: cluster-nodes-max is %u.\n",
               nodes_max);
    else if (places_needed(d) > nodes_max)
        printf("\nWarning: With cluster-nodes-max %u, the member table is nearly full. Failed\n"
               "members are reaped early, and few members can be added.\n",
               nodes_max);
    if (hs_conf_is_fleet(&d->conf) && definitions > HS_FETCHER_BYTES_MAX)
        printf(
            "\nWarning: This node cannot hold that many instances: their definitions take about\n"
            "%.0f MiB, and the limit is %d MiB. Use fewer instances or tags, or several fleets.\n",
            definitions / (1 << 20), HS_FETCHER_BYTES_MAX >> 20);
}

void daemon_explain(struct daemon *d)
{
    char omitted[2 * DAEMON_WHY_SIZE] = "";
    hs_log_set_level(HS_LOG_NOTHING); /* --check-config gives the warnings about files */
    d->server.is_in_dir = chdir(d->conf.dir) == 0;
    DAEMON_EACH_PLUGIN (p)
        if (p->explain != NULL)
            p->explain(&d->server, &d->loaded.workload, omitted, sizeof(omitted));
    if (hs_conf_is_fleet(&d->conf) || d->loaded.workload.rate > 0)
        d->loaded.workload.speed = daemon_measure_speed();
    hs_conf_print_explain(&d->conf, d->loaded.explain_nodes, &d->loaded.workload);
    print_provision(d, daemon_print_worst_case(d));
    hs_conf_print_explain_warnings(&d->conf, d->loaded.explain_nodes, &d->loaded.workload);
    if (omitted[0] != '\0')
        printf("\nWarning: This estimate omits %s.\n", omitted);
    warn_of_size(d);
}
