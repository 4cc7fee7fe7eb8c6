/* worst_case.c - a part of --explain: the memory that a cgroup is charged when every buffer is at
 * its limit. */
#include "daemon_int.h"

#include "hearsay/explain.h"
#include "hearsay/renderer.h"
#include "hearsay/topo_builder.h"

#include <math.h>

enum {
    PROCESS_MIB = 14,       /* code, stacks and a full event journal */
    NODE_BYTES = 12 << 10,  /* its table entry, links, streams and part of the snapshots */
    REACTOR_MIB = 20,       /* 8 of receive buffers, 10 of unfinished frames, and its rings */
    RUN_INDEX_MIB = 2,      /* of the repair buffer */
    CLIENT_BYTES = 4 << 10, /* of an idle connection */
    TLS_BYTES = 50 << 10,   /* of a busy session */
    RUN_CIPHER_MIB = 6,     /* an encrypted run for each tree neighbour */
    DNS_MIB = 8,            /* the pending replies of TCP clients and UDP sockets, and the index */
    CONSUL_MIB = 180,       /* 4,096 connections, the cached replies and unfinished bodies */
    HTTP_MIB = 37,          /* 128 connections with the largest request; the dashboard's cache */
};

/* These depend on the workload. Any instance may be a registered one, with TAGS_MIN tags or more.
 */
enum {
    TAGS_MIN = 3,
    TAG_BYTES = 35,
    CATALOG_BYTES = 300,    /* per instance, in the owner's four snapshots */
    DEFINITION_BYTES = 300, /* per instance, without tags */
    COPY_NODE_BYTES = 800,  /* a renderer's copy of the snapshot */
    COPY_INSTANCE_BYTES = 40,
    REPLY_BYTES = 500, /* per member and per instance in the longest listing, without tags */
};

static double print_part(struct hs_sheet *s, const char *key, const char *name, double mib)
{
    hs_sheet_figure(s, key, mib, name, "%.0f MiB", mib);
    return mib;
}

static double tag_bytes_of(const struct hs_conf_workload *w)
{
    return (w->tags > TAGS_MIN ? w->tags : TAGS_MIN) * TAG_BYTES + w->extra_bytes;
}

struct daemon_listings daemon_listings(const struct daemon *d)
{
    const struct hs_conf *c = &d->conf;
    const struct hs_conf_workload *w = &d->loaded.workload;
    double nodes = d->loaded.explain_nodes,
           instances = hs_conf_is_fleet(c) ? nodes * hs_conf_instances_each(w) : 0;
    if (nodes + instances <= HS_RENDER_INLINE_MAX)
        return (struct daemon_listings){0};
    return (struct daemon_listings){
        .ports_n = 1U + (c->metrics_port != 0) + (c->consul_port != 0),
        .reply_bytes = nodes * REPLY_BYTES + instances * (REPLY_BYTES + tag_bytes_of(w)),
        .copy_bytes = nodes * COPY_NODE_BYTES + instances * COPY_INSTANCE_BYTES};
}

/* Returns the MiB of a fleet's instances, and of the listings that the renderers write. */
static double print_instances(struct hs_sheet *s, const struct daemon *d)
{
    const struct hs_conf_workload *w = &d->loaded.workload;
    const double mib = 1 << 20;
    double instances =
               hs_conf_is_fleet(&d->conf) ? d->loaded.explain_nodes * hs_conf_instances_each(w) : 0,
           sum = 0;
    /* Replaced definitions stay for a few seconds. */
    double definitions = 2 * instances * (DEFINITION_BYTES + tag_bytes_of(w));
    if (definitions > HS_FETCHER_BYTES_MAX)
        definitions = HS_FETCHER_BYTES_MAX;
    if (instances > 0)
        sum += print_part(s, "instances_mib", "instances and definitions",
                          (instances * CATALOG_BYTES + definitions) / mib);
    struct daemon_listings l = daemon_listings(d);
    double port_bytes = (double)hs_render_allowance((size_t)l.reply_bytes) + l.copy_bytes;
    if (l.ports_n > 0)
        sum +=
            print_part(s, "listings_mib", "readers of long listings", l.ports_n * port_bytes / mib);
    return sum;
}

/* The servers of HTTP and DNS read all input at once, so only their output stays in a socket. */
static double print_sockets(struct hs_sheet *s, const struct hs_conf *c)
{
    enum {
        BUS_MIB = 32, /* 1 MiB of unacknowledged runs from and to each of 16 neighbours */
        HTTP_CLIENTS = 128,
        DNS_CLIENTS = 64,
        CONSUL_CLIENTS = 4096,
    };
    const double mib = 1 << 20;
    double readers = (c->metrics_port != 0) * HTTP_CLIENTS + (c->dns_port != 0) * DNS_CLIENTS +
                     (c->consul_port != 0) * CONSUL_CLIENTS;
    double bytes = (double)c->maxclients * (HS_SOCKET_SEND_BYTES + HS_SOCKET_BUFFER_BYTES) +
                   readers * HS_SOCKET_SEND_BYTES;
    double sum = print_part(s, "client_sockets_mib", "sockets of clients", bytes / mib);

    return sum + print_part(s, "bus_sockets_mib", "sockets of the bus", BUS_MIB);
}

double daemon_explain_worst_case(struct hs_sheet *s, const struct daemon *d)
{
    const struct hs_conf *c = &d->conf;
    const double mib = 1 << 20, nodes = d->loaded.explain_nodes, clients = c->maxclients;
    double sessions = (c->tls_cluster ? 2 * nodes : 0) + (c->tls_port != 0 ? clients : 0), sum = 0;
    bool is_secure = c->tls_cluster || hs_conf_has_key(c);

    hs_sheet_section(s, "worst_case");
    hs_sheet_prose(
        s, "\nWith every buffer at its limit at once, including the kernel's socket buffers:\n\n");
    sum += print_part(s, "process_mib", "process and member tables",
                      PROCESS_MIB + nodes * NODE_BYTES / mib);
    sum += print_instances(s, d);
    sum += print_part(s, "receive_buffers_mib", "receive buffers (reactors)",
                      (double)d->reactors_n * REACTOR_MIB);
    sum += print_part(s, "send_buffers_mib", "send buffers of the bus",
                      HS_OWNER_SEND_BYTES / mib + (is_secure ? RUN_CIPHER_MIB : 0));
    sum += print_part(s, "repair_buffer_mib", "repair buffer of PUBLISH",
                      HS_REPAIR_MIB + HS_LENT_BLOCKS_MAX + RUN_INDEX_MIB);
    /* The log's messages, and their encoded copies while one reactor is ahead of another. */
    sum += print_part(s, "deliveries_mib", "messages for subscribers",
                      (d->reactors_n > 1 ? 2 : 1) * HS_DELIVERIES_BYTES / mib);
    sum += print_part(s, "idle_clients_mib", "idle clients (maxclients)",
                      clients * CLIENT_BYTES / mib);
    if (sessions > 0)
        sum += print_part(s, "tls_sessions_mib", "TLS sessions", sessions * TLS_BYTES / mib);
    if (c->metrics_port != 0)
        sum += print_part(s, "http_mib", "HTTP requests", HTTP_MIB);
    if (c->dns_port != 0)
        sum += print_part(s, "dns_mib", "DNS replies", DNS_MIB);
    if (c->consul_port != 0)
        sum += print_part(s, "consul_mib", "Consul API", CONSUL_MIB);
    sum += print_sockets(s, c);
    if (c->maxmemory_clients == 0) {
        hs_sheet_figure(s, "total_mib", INFINITY, "worst case",
                        "unlimited, because maxmemory-clients is 0");
        return INFINITY;
    }
    sum += print_part(s, "subscriptions_mib", "subscriptions",
                      ((double)c->maxmemory_clients + clients * HS_COMMANDS_SUBSCRIPTIONS_BYTES) /
                          mib);
    /* An estimate of what the allocator keeps of buffers that have grown or were freed. */
    sum += print_part(s, "client_buffers_mib", "maxmemory-clients, and slack",
                      (double)c->maxmemory_clients / mib * 5 / 3);
    return print_part(s, "total_mib", "worst case", sum);
}
