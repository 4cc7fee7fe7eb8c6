/* dns.h - an authoritative DNS server for the cluster's services and members, over UDP and TCP.
 *
 * Threads: one for each UDP socket, and one for TCP. They only read the snapshot, and take turns as
 *          one reader. hs_dns_stop() and hs_dns_value() may be called from any thread.
 * Bounds:  queries of 1,232 bytes; HS_DNS_CLIENTS_MAX TCP clients, each with one pending reply;
 *          256 host names, each with a thread during its look-up, and 256 UDP queries that wait.
 * Errors:  negative errno.
 */
#ifndef HEARSAY_DNS_H
#define HEARSAY_DNS_H

#include "hearsay/conf.h"
#include "hearsay/sync.h"
#include "hearsay/wire_checkpoint.h"

enum { HS_DNS_CLIENTS_MAX = 64 }; /* a further client displaces the longest-idle client */

enum { HS_DNS_THREADS_MAX = HS_DNS_BIND_MAX + 1 };

enum hs_dns_counter {
    HS_DNS_NOERROR, /* the first six count replies; each value equals its DNS RCODE */
    HS_DNS_FORMERR,
    HS_DNS_SERVFAIL,
    HS_DNS_NXDOMAIN,
    HS_DNS_NOTIMP, /* includes BADVERS */
    HS_DNS_REFUSED,
    HS_DNS_DROPPED, /* messages that got no reply */
    HS_DNS_TRUNCATED,
    HS_DNS_EVICTED,    /* TCP clients that timed out or were displaced */
    HS_DNS_OVERFLOWED, /* UDP queries that the kernel has dropped since the sockets were opened */
    HS_DNS_UNRESOLVED, /* replies that lack the address of a registered host name */
    HS_DNS_COUNTERS,
};

struct hs_dns;

/* `domain` is a valid dns-domain. NULL: no memory or no file descriptor. */
struct hs_dns *hs_dns_create(const char *domain, struct hs_snapshot *snapshot, uint32_t reader);
void hs_dns_destroy(struct hs_dns *d);
/* Takes over the two sockets of one address, also after an error. A stop leaves their queues to any
 * other process that has them. Call it up to HS_DNS_BIND_MAX times, before hs_dns_run(). */
int hs_dns_listen(struct hs_dns *d, int udp, int tcp);
/* The number of threads that must call hs_dns_run(). Each call returns after hs_dns_stop(). */
uint32_t hs_dns_threads(const struct hs_dns *d);
void hs_dns_run(struct hs_dns *d);
/* TCP clients that await a reply are served at most until the deadline. */
void hs_dns_stop(struct hs_dns *d, hs_mono deadline);
/* After the threads have ended: closes all sockets. The counters and the checkpoint stay usable. */
void hs_dns_close(struct hs_dns *d);

uint64_t hs_dns_value(const struct hs_dns *d, enum hs_dns_counter i);
const char *hs_dns_counter_name(enum hs_dns_counter i);
/* Describes recent drops by the kernel and their remedy, or writes "". Any thread. */
void hs_dns_describe_overflow(struct hs_dns *d, char *text, size_t size);
/* Carry that warning across a planned restart. Restore before any other thread uses `d`. */
void hs_dns_checkpoint(struct hs_dns *d, const struct hs_node_id *self,
                       struct hs_checkpoint_writer *w);
void hs_dns_restore(struct hs_dns *d, struct hs_checkpoint_reader r);

#endif
