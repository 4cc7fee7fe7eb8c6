/* worst_case.c - the last part of --explain: resident memory when every buffer is at its limit.
 */
#include "daemon_int.h"

#include <stdio.h>

enum {
    PROCESS_MIB = 14,       /* code, stacks and a full event journal */
    NODE_BYTES = 12 << 10,  /* its table entry, links, streams and part of the snapshots */
    REACTOR_MIB = 20,       /* 8 of receive buffers, 10 of unfinished frames, and its rings */
    RUN_INDEX_MIB = 2,      /* of the repair buffer */
    CLIENT_BYTES = 4 << 10, /* of an idle connection */
    TLS_BYTES = 50 << 10,   /* of a busy session */
    DNS_MIB = 8,            /* the pending replies of TCP clients and UDP sockets, and the index */
    CONSUL_MIB = 180,       /* 4,096 connections, the cached replies and unfinished bodies */
    HTTP_MIB = 32,          /* 128 connections with the largest request */
};

static double print_part(const char *name, double mib)
{
    printf("  %-28s %.0f MiB\n", name, mib);
    return mib;
}

void daemon_print_worst_case(const struct daemon *d)
{
    const struct hs_conf *c = &d->conf;
    const double mib = 1 << 20, nodes = d->loaded.explain_nodes, clients = c->maxclients;
    double sessions = (c->tls_cluster ? 2 * nodes : 0) + (c->tls_port != 0 ? clients : 0), sum = 0;

    printf(
        "\nWith every buffer at its limit at once, and without the kernel's socket buffers:\n\n");
    sum += print_part("process and member tables", PROCESS_MIB + nodes * NODE_BYTES / mib);
    sum += print_part("receive buffers (reactors)", (double)d->reactors_n * REACTOR_MIB);
    sum += print_part("send buffers of the bus", HS_OWNER_SEND_BYTES / mib);
    sum +=
        print_part("repair buffer of PUBLISH", HS_REPAIR_MIB + HS_LENT_BLOCKS_MAX + RUN_INDEX_MIB);
    sum += print_part("idle clients (maxclients)", clients * CLIENT_BYTES / mib);
    if (sessions > 0)
        sum += print_part("TLS sessions", sessions * TLS_BYTES / mib);
    if (c->metrics_port != 0)
        sum += print_part("HTTP requests", HTTP_MIB);
    if (c->dns_port != 0)
        sum += print_part("DNS replies", DNS_MIB);
    if (c->consul_port != 0)
        sum += print_part("Consul API", CONSUL_MIB);
    if (c->maxmemory_clients == 0) {
        printf("  %-28s unlimited, because maxmemory-clients is 0\n", "worst case");
        return;
    }
    /* An estimate of what the allocator keeps of buffers that have grown or were freed. */
    sum += print_part("maxmemory-clients, and slack", (double)c->maxmemory_clients / mib * 5 / 3);
    print_part("worst case", sum);
}
