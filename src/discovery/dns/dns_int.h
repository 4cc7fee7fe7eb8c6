/* dns_int.h - the DNS server's state. A query flows from udp.c or tcp.c through query.c, which
 * has parse.c read it, and asks zone.c for targets and records.c for their records. */
#ifndef DNS_INT_H
#define DNS_INT_H

#include "zone.h"

#include "hearsay/dns.h"

#include <ldns/ldns.h> /* after <stdbool.h>, or ldns defines a bool of its own */
#include <netinet/in.h>
#include <poll.h>

enum {
    QUERY_MAX = 1232,
    REPLY_PLAIN_MAX = 512,    /* over UDP without EDNS */
    REPLY_PUBLIC_MAX = 1232,  /* avoids IP fragmentation, and limits amplification */
    REPLY_PRIVATE_MAX = 8192, /* the most that HAProxy accepts */
    REPLY_TCP_MAX = 65535,
    TCP_PREFIX_LEN = 2,
    OPT_LEN = 11, /* without options */
    EDNS_DO = 0x8000,
};

union peer {
    struct sockaddr any;
    struct sockaddr_in v4;
    struct sockaddr_in6 v6;
};

enum client_state { CLIENT_FREE, CLIENT_READING, CLIENT_WAITING, CLIENT_WRITING };

struct client {
    enum client_state state;
    int fd;
    union peer peer;
    bool has_asked;    /* it has completed a query */
    int64_t active_ns; /* when it connected, or last completed a query */
    uint8_t *reply;    /* with its length prefix */
    size_t reply_n;
    size_t done_n; /* bytes read of the query, or written of the reply */
    uint8_t query[TCP_PREFIX_LEN + QUERY_MAX];
};

enum { UDP_RECEIVE_BUFFER = 2 << 20 }; /* about 5,000 queries, which wait there during a restart */

struct listener {
    int udp, tcp;
    struct udp_batch *batch;
};

enum {
    HOSTS_MAX = 256,         /* host names; a further name gets no address until one is outdated */
    HOST_ADDRESSES_MAX = 16, /* of one name; further addresses are left out */
    HOST_WAIT_MS = 2000,     /* below the 5 s after which resolvers ask again */
    WAITING_MAX = 256,       /* UDP queries; a further query is answered at once */
};

struct host_addresses {
    uint32_t n;
    struct host_address {
        uint8_t len, bytes[LDNS_IP6ADDRLEN];
    } v[HOST_ADDRESSES_MAX];
};

struct host {
    char name[LDNS_MAX_DOMAINLEN + 1];
    struct host_lookup *running, *answered; /* either may be NULL */
    int64_t begun_ms, ended_ms;             /* mono, of the last look-up */
};

struct udp_figures {
    uint64_t drops_n;
    uint32_t buffer_bytes;
};

struct hs_dns {
    bool is_closed;                  /* the sockets; written under `lock` */
    struct udp_figures last_figures; /* from just before that */
    struct hs_wake stop;
    struct hs_wake news; /* for the TCP thread: a look-up has ended, or a UDP query waits */
    atomic_uint waiting_n;
    atomic_bool is_stopping;
    hs_mono deadline;      /* written before `is_stopping` */
    atomic_uint running_n; /* calls of hs_dns_run() */
    _Atomic uint64_t counters[HS_DNS_COUNTERS];
    _Atomic uint64_t noticed_drops_n;
    _Atomic int64_t overflow_until_ms; /* the end of the warning about those drops */
    uint64_t restored_drops_n;         /* of the previous process, whose sockets may be gone */
    struct listener listeners[HS_DNS_BIND_MAX];
    uint32_t listeners_n;
    ldns_rdf *domain; /* in lower case */
    /* All threads answer under this lock, so they share one memory of the zones. */
    struct hs_lock *lock;
    struct hs_snapshot *snapshot;
    uint32_t reader;
    const struct hs_published *view; /* from query_begin() to query_end(); may be NULL */
    hs_mono now;                     /* at query_begin() */
    struct hs_prng prng;
    ldns_buffer *reply; /* the last reply */
    struct hs_zone_memory zone_memories[ZONE_MEMORIES];
    struct waiting_query *waiting;
    uint32_t hosts_n;
    struct host hosts[HOSTS_MAX];
    /* Of the TCP thread. */
    uint32_t clients_end; /* no client has this index or a higher index */
    struct client clients[HS_DNS_CLIENTS_MAX];
};

static inline void dns_count(struct hs_dns *d, enum hs_dns_counter i)
{
    atomic_fetch_add_explicit(&d->counters[i], 1, memory_order_relaxed);
}

/* ---- parse.c. A message has at least a header. ---- */

struct query {
    bool is_question; /* it has one question, and at most one additional record */
    const uint8_t *name;
    size_t name_n;
    uint16_t type, class;
    bool has_edns, wants_dnssec;
    uint8_t version;
    uint16_t udp_size;
};

/* False unless the message has the form that resolvers send. The name lies in the message. */
bool parse_in_place(const uint8_t *p, size_t n, struct query *q);
/* The name lies in the result, which the caller frees. NULL, with *q empty, if malformed. */
ldns_pkt *parse_with_ldns(const uint8_t *p, size_t n, struct query *q);

/* ---- records.c ---- */

struct reply {
    struct hs_dns *dns;
    ldns_buffer *out;  /* has the header and the question */
    ldns_rr_type type; /* of the question */
    size_t name_off;   /* where the name starts that is being answered */
    size_t alias_off;  /* where a CNAME's target starts that is still to be answered, or 0 */
    size_t domain_off; /* where the domain starts in the question */
    size_t size_max;   /* of the reply without its OPT record */
    struct hs_zone_memory *zone_memories; /* NULL without service-prefer-zone */
    uint32_t ttl_s;
    bool may_wait, waits; /* for the look-up of a host name */
    bool lacks_address;   /* of a host name */
};

/* Answers the question from the entry, or with the SOA record if that gives no answer. */
void records_add(struct reply *r, struct zone_entry *e, bool is_apex);

/* ---- hosts.c: under the lock ---- */

/* The addresses of an instance's host name, or NULL. May begin a look-up, and set r->waits. */
const struct host_addresses *hosts_find(struct reply *r, const char *name);
/* Does not wait for running look-ups. */
void hosts_fini(struct hs_dns *d);

/* ---- query.c ---- */

/* The queries between these two calls share the lock, one snapshot and one reading of the clock.
 * The caller must not block meanwhile. */
void query_begin(struct hs_dns *d);
void query_end(struct hs_dns *d);
/* Writes the reply to d->reply and returns its length, or 0 if the message gets no reply.
 * reply_max is the transport's REPLY_*_MAX. Reads only the header if n exceeds QUERY_MAX.
 * Call query_begin() first. */
size_t query_answer(struct hs_dns *d, const union peer *from, const uint8_t *query, size_t n,
                    size_t reply_max);

#define QUERY_WAITS SIZE_MAX
/* The same for a query that has arrived at the mono ms `since_ms`, and may wait for look-ups.
 * After QUERY_WAITS, ask again once `news` is posted, and also soon. */
size_t query_try(struct hs_dns *d, const union peer *from, const uint8_t *query, size_t n,
                 size_t reply_max, int64_t since_ms);

/* ---- udp.c ---- */

struct udp_batch *udp_batch_create(void); /* NULL: no memory. hs_free() frees it */
/* The largest reply that this peer may get. */
size_t udp_reply_max(const union peer *p);
/* Answers the waiting queries that can be answered now. Any thread. */
void udp_resume(struct hs_dns *d);
/* Returns after hs_dns_stop(). */
void udp_run(struct hs_dns *d, const struct listener *l);

/* ---- tcp.c. Each call does a bounded amount of work. ---- */

void tcp_accept(struct hs_dns *d, int fd);
void tcp_serve(struct hs_dns *d, struct client *c);
/* Whether a client is new, or is in the middle of a query or of its reply. */
bool tcp_owes_reply(const struct hs_dns *d);
/* Closes idle clients, and fills fds up to d->clients_end. Returns whether a client waits. */
bool tcp_prepare(struct hs_dns *d, struct pollfd *fds);
void tcp_close(struct client *c);

/* overflow.c */
void overflow_inherit(struct hs_dns *d, int udp);
/* Call before the sockets close, because other threads still ask for their figures. */
void overflow_finish(struct hs_dns *d);
uint64_t overflow_count(const struct hs_dns *d);

#endif
