/* explain.c - --explain: what to provision, the estimate, the worst case, and the warnings. */
#include "daemon_int.h"

#include "hearsay/explain.h"
#include "hearsay/topo_builder.h"

#include <inttypes.h>
#include <math.h>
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

static void print_spare_cpu(struct hs_sheet *s, const struct daemon *d)
{
    int64_t handshake_us = measure_handshake_us(&d->conf);
    double us = hs_conf_recovery_us(&d->conf, d->loaded.explain_nodes, (double)handshake_us);
    int64_t millicores = ((int64_t)us + 999) / 1000;
    bool has_failed = handshake_us == 0 && (hs_conf_has_key(&d->conf) || d->conf.tls_cluster);
    hs_sheet_figure(s, "spare_millicores", (double)millicores, "spare CPU time for recovery",
                    "at least %" PRId64 " millicores%s", millicores,
                    has_failed ? ", and more for handshakes, which failed here" : "");
    if (handshake_us != 0)
        hs_sheet_figure(s, "handshake_ms", (double)handshake_us / 1000, "a handshake takes",
                        "%.1f ms on this host", (double)handshake_us / 1000);
    else if (has_failed)
        hs_sheet_number(s, "handshake_ms", NAN);
    hs_sheet_prose(
        s, "\nA CPU limit must leave that time beyond the measured use.%s\n",
        hs_conf_is_fleet(&d->conf)
            ? " Add service checks to that\nlimit. Each probe with TLS costs a handshake."
            : "");
}

static void print_provision(struct hs_sheet *s, const struct daemon *d)
{
    struct hs_sheet unseen = {0};
    uint64_t mib = provision_mib(d, daemon_explain_worst_case(&unseen, d));
    uint64_t files = daemon_fds_needed(d, d->loaded.explain_nodes);
    hs_buffer_free(&unseen.out);
    hs_sheet_section(s, "provision");
    hs_sheet_prose(s, "Provision this for each node:\n\n");
    hs_sheet_figure(s, "memory_mib", (double)mib, "memory to provision", "%" PRIu64 " MiB", mib);
    hs_sheet_figure(s, "open_files", (double)files, "open files (ulimit -n)", "%" PRIu64, files);
    hs_sheet_figure(s, "cluster_nodes_max", places_needed(d), "cluster-nodes-max",
                    "at least %u; the configuration has %u", places_needed(d), d->conf.nodes_max);
    if (!hs_conf_is_outside(&d->conf))
        print_spare_cpu(s, d);
}

static void warn_of_size(struct hs_sheet *s, const struct daemon *d)
{
    uint32_t nodes = d->loaded.explain_nodes, nodes_max = d->conf.nodes_max;
    double definitions = hs_conf_definitions_bytes(nodes, &d->loaded.workload);
    if (nodes > nodes_max)
        hs_sheet_warn(s, "Warning: This node cannot hold that many nodes: cluster-nodes-max is %u.",
                      nodes_max);
    else if (places_needed(d) > nodes_max)
        hs_sheet_warn(
            s,
            "Warning: With cluster-nodes-max %u, the member table is nearly full. Failed\n"
            "members are reaped early, and few members can be added.",
            nodes_max);
    if (hs_conf_is_fleet(&d->conf) && definitions > HS_FETCHER_BYTES_MAX)
        hs_sheet_warn(
            s,
            "Warning: This node cannot hold that many instances: their definitions take about\n"
            "%.0f MiB, and the limit is %d MiB. Use fewer instances or tags, or several fleets.",
            definitions / (1 << 20), HS_FETCHER_BYTES_MAX >> 20);
}

bool daemon_explain(struct daemon *d)
{
    struct hs_sheet s = {.is_json = d->loaded.workload.is_json};
    char omitted[2 * DAEMON_WHY_SIZE] = "";
    hs_log_set_level(HS_LOG_NOTHING); /* --check-config gives the warnings about files */
    d->server.is_in_dir = chdir(d->conf.dir) == 0;
    DAEMON_EACH_PLUGIN (p)
        if (p->explain != NULL)
            p->explain(&d->server, &d->loaded.workload, omitted, sizeof(omitted));
    print_provision(&s, d);
    hs_conf_explain_load(&s, &d->conf, &d->loaded);
    hs_conf_explain(&s, &d->conf, d->loaded.explain_nodes, &d->loaded.workload);
    (void)daemon_explain_worst_case(&s, d);
    hs_sheet_prose(
        &s,
        "\nThe memory to provision covers bursts of changes, messages and listings. The worst\n"
        "case arises only with many slow clients and peers at once. It omits socket memory\n"
        "that only the kernel bounds: output in flight to a client, up to net.ipv4.tcp_wmem,\n"
        "and the unread input of a client that is at least 3 ms away, up to net.ipv4.tcp_rmem.\n");
    hs_conf_explain_warnings(&s, &d->conf, d->loaded.explain_nodes, &d->loaded.workload);
    if (omitted[0] != '\0')
        hs_sheet_warn(&s, "Warning: This estimate omits %s.", omitted);
    warn_of_size(&s, d);
    return hs_sheet_print(&s);
}
