/* reactor.h - reactors: event loops over io_uring or epoll that own all connections.
 *
 * A reactor validates received frames and passes them to the owner thread, sends the owner's
 * output, and feeds client input to struct hs_client_ops. A "link" is a cluster bus connection, and
 * a "turn" is one iteration of the loop.
 *
 * Threads: create, listen and destroy on one thread while no reactor runs. Each reactor runs on its
 * own thread, and talks to the owner through four bounded SPSC rings (struct hs_port).
 *
 * Backpressure: while the `in` ring is full, links are parked (not read), so TCP slows the peers.
 * The `out` ring is consumed in every iteration.
 *
 * Errors are negative errno values. The process must ignore SIGPIPE.
 *
 * Length: both directions of one contract, with the owner and with the client port.
 */
#ifndef HEARSAY_REACTOR_H
#define HEARSAY_REACTOR_H

#include "hearsay/base.h"
#include "hearsay/delivery.h"
#include "hearsay/prefilter.h"
#include "hearsay/reactor_in.h"
#include "hearsay/reactor_out.h"
#include "hearsay/sync.h"
#include "hearsay/wire.h"

struct hs_net;
struct hs_reactor;
struct hs_tls;

enum { HS_REACTORS_MAX = 64 };

/* The memory of a received frame: a slab block, or a receive buffer shared by several frames. The
 * owner returns it through the `frames` ring, once per frame. */
struct hs_frame;

/* A send buffer that the owner encodes into. Entries of the `out` ring reference its bytes. Each
 * reference returns through the `chunks` ring exactly once, even if the connection has closed. */
struct hs_chunk {
    uint8_t *bytes;
    uint32_t size, used;
    uint32_t refs; /* references handed out; owner thread only */
    uint32_t done; /* references returned; owner thread only */
    bool cache;    /* not pooled: a gossip cache copy, or a block of the repair buffer */
    struct hs_chunk *next;
};

/* The number of local clients that received one message of an HS_REQ_PUBLISH. */
struct hs_receivers {
    struct hs_request *of;
    uint32_t n;
    bool has_count;                   /* `n` is the result of a count */
    bool is_taken;                    /* owner only: the count has begun */
    bool ends_command;                /* session only: the last channel of a PUBSUB NUMSUB */
    struct hs_ask_result *result;     /* with cmd.ask, instead of n. The session frees the result */
    struct hs_receivers *next_sharer; /* owner only: another count that gets this result in n */
};

/* A PUBLISH that the reactor answers after the delivery, which saves a wake-up of both threads. Its
 * messages end the batch. This struct is valid for as long as their entries. */
struct hs_delegated_reply {
    struct hs_conn_id conn;
    void *request;
    struct hs_receivers *receivers;
    uint32_t first, n; /* the entries */
};

HS_RING(hs_in_ring, hs_in)
HS_RING(hs_out_ring, hs_out)

struct hs_frame_ref {
    struct hs_frame *frame;
};
struct hs_chunk_ref {
    struct hs_chunk *chunk;
    struct hs_chunk *lender; /* the gossip cache copy that the sent frame pointed into */
};
HS_RING(hs_frame_ring, hs_frame_ref)
HS_RING(hs_chunk_ring, hs_chunk_ref)

/* The backpressure of pub/sub between a reactor and the owner. */
struct hs_pubsub_flow {
    /* The reactor writes these fields. */
    _Atomic uint64_t taken;         /* total pub/sub bytes queued on links */
    _Atomic uint32_t links, behind; /* links that carry pub/sub; those with a backlog */
    _Atomic uint32_t delivered_n;   /* total log entries delivered; wraps around */
    /* The owner sets these fields. */
    _Atomic uint32_t skipped_n;    /* total log entries for which the reactor had no subscriber */
    atomic_bool lacks_chunks;      /* slow links must give up their queues; the reactor clears it */
    atomic_bool is_log_filling;    /* the log will lose messages if deliveries pause any longer */
    _Atomic int64_t busy_until_ms; /* see hs_core_busy_until() */
};

/* The owner's interface to one reactor. */
struct hs_port {
    struct hs_in_ring *in;        /* owner pops */
    struct hs_out_ring *out;      /* owner pushes */
    struct hs_frame_ring *frames; /* owner pushes the frames that it has processed */
    struct hs_chunk_ring *chunks; /* owner pops released chunk references */
    struct hs_wake *wake;         /* owner posts after pushing to `out` */
    const atomic_bool *waits;     /* if set, owner also posts after pushing to `frames` */
    struct hs_pubsub_flow *flow;
    _Atomic uint32_t *log_end; /* the end of the delivery log; all reactors share this position */
    /* Monotonic start time of the reactor's last iteration. An idle reactor also iterates
     * periodically, so an old value means that the reactor has stalled. */
    const atomic_int_least64_t *turned_ms;
    uint32_t lent_max; /* limit on chunk references not yet returned through `chunks` */
};

/* A client's output buffer, which grows up to a limit. After an overflow, the earlier output is
 * sent and the connection is closed. */
struct hs_outbuf;
void hs_outbuf_put(struct hs_outbuf *b, const void *p, size_t n);

/* Immutable, reference-counted bytes that are sent to many clients without copying. The creator and
 * each unsent reply hold a reference. Releasing the final reference calls `last`. Only one
 * reactor's thread may use the object, so the counts are not atomic. */
struct hs_shared {
    const void *bytes; /* NULL if the bytes are scattered */
    /* Describes scattered bytes from `off` onwards in 1 to `max` iovecs, and returns the count. */
    uint32_t (*parts)(const struct hs_shared *s, uint32_t off, struct iovec *iov, uint32_t max);
    uint32_t len, refs;
    bool has_own_limit; /* its reader is exempt from maxmemory-clients and client_outbuf_max */
    void (*last)(struct hs_shared *s);
};
void hs_shared_retain(struct hs_shared *s);
void hs_shared_release(struct hs_shared *s);
/* Appends the bytes by reference. They count towards the buffer's limit as a copy would. */
void hs_outbuf_share(struct hs_outbuf *b, struct hs_shared *s);

struct hs_client_info {
    struct hs_conn_id conn;
    uint32_t reactor;
    char peer[64], local[64]; /* ip:port, or the unix socket's path */
    bool unix_socket, loopback, tls, ipv6;
};

enum hs_client_verdict {
    HS_CLIENT_OK,   /* all complete commands have run */
    HS_CLIENT_MORE, /* the time slice ended with input left; call feed() later with n = 0 */
    HS_CLIENT_AMID, /* like HS_CLIENT_MORE, but inside a multi-part reply, so pushes must wait */
    HS_CLIENT_WAIT, /* pass *request to the owner, and only buffer input until reply(); if *request
                       is NULL, hs_client_answer() supplies the reply */
    HS_CLIENT_BEHIND, /* like HS_CLIENT_WAIT without a request, but the client waits for pushes */
    HS_CLIENT_CLOSE,  /* send what is queued, then close */
};

/* The notices and commands that wait for their position in the delivery log. */
enum hs_settlement {
    HS_SETTLED,      /* nothing waits */
    HS_SETTLE_LATER, /* something waits for a later position */
    HS_SETTLE_AGAIN, /* the time slice has ended, and the next series must not start yet */
};

enum hs_client_presence {
    HS_CLIENT_PRESENT,
    HS_CLIENT_HALF_CLOSED, /* a full close looks the same, until a send fails */
    HS_CLIENT_GONE,
};

/* The client protocol's callbacks. All run on the connection's reactor thread. */
struct hs_client_ops {
    void *ctx;
    /* Creates a session for a new connection, or writes an error to `out` and returns NULL. */
    void *(*open)(void *ctx, const struct hs_client_info *info, struct hs_outbuf *out);
    /* Processes n new bytes, or resumes buffered input if n is 0. The session buffers incomplete
     * commands, and starts no command after `ns` nanoseconds. With ns = 0, it only buffers. */
    enum hs_client_verdict (*feed)(void *session, const uint8_t *p, size_t n, int64_t ns,
                                   struct hs_outbuf *out, void **request);
    /* Returns an answered request to the session; feed() with n = 0 follows. A false result means
     * that feed() must finish the reply, and pushes wait until then. */
    bool (*reply)(void *session, void *request, struct hs_outbuf *out);
    /* Whether the session awaits pushes, which exempts it from the idle timeout. May be NULL. */
    bool (*listens)(void *session);
    /* Tells a session that awaits the owner whether the client has closed. Returns whether
     * the reactor must keep reading to notice a close. May be NULL. */
    bool (*watch_input)(void *session, enum hs_client_presence presence);
    /* Whether a push may precede the reply to the pending request. May be NULL, for never. */
    bool (*may_overtake)(void *session);
    /* Report the memory of input. *missing_n is what the current argument still lacks. A request's
     * size must not change while the owner has the request. Both callbacks may be NULL. */
    size_t (*session_bytes)(void *session, size_t *missing_n);
    size_t (*request_bytes)(void *request);
    /* Whether the reply follows the delivery of messages at once. May be NULL, for never. */
    bool (*publishes)(void *request);
    /* Whether the request stops the process. May be NULL, for never. */
    bool (*stops)(void *request);
    /* close() ends a session. If a request was pending, drop() receives it once it is answered. */
    void (*close)(void *session);
    void (*drop)(void *ctx, void *request);
    /* Delivers a series of n messages to the reactor's subscribers. Each subscriber or pattern
     * takes one of *steps_n. Returns false if the steps ran out; the next call continues the
     * series. */
    bool (*deliver)(void *ctx, uint32_t reactor, struct hs_delivery *series, uint32_t n,
                    int32_t *steps_n);
    /* Applies what is due at the reactor's position. Runs between any two series, and in each
     * iteration outside a series. May be NULL. */
    enum hs_settlement (*settle)(void *ctx, uint32_t reactor);
    /* Announces a new snapshot. Called only on reactors that have subscribers. */
    void (*changed)(void *ctx, uint32_t reactor);
    /* Runs once per iteration, before output is flushed. May be NULL. Other threads can trigger a
     * call with hs_net_wake(). */
    void (*turn)(void *ctx, uint32_t reactor);
};

/* Call the hs_client_*() functions only on the thread of the client's reactor. */

/* Queues an unsolicited message, behind any incomplete reply. Returns false if the
 * client is gone. A client that exceeds the limit hs_net_tune.push is closed. */
bool hs_client_push(struct hs_net *n, struct hs_conn_id conn, const void *p, size_t len);
/* Like hs_client_push(), but references the bytes instead of copying them. */
bool hs_client_push_shared(struct hs_net *n, struct hs_conn_id conn, struct hs_shared *s);
/* Counts the memory of a struct hs_shared towards maxmemory-clients. A negative number takes it
 * back, on any reactor. */
void hs_client_charge(struct hs_net *n, uint32_t reactor, int64_t bytes);
/* Answers a waiting client in place of the owner. Call only from turn() or settle(). */
void hs_client_answer(struct hs_net *n, struct hs_conn_id conn, void *request);
/* Schedules a client to be closed after the caller returns. A session may kill its own client. */
bool hs_client_kill(struct hs_net *n, struct hs_conn_id conn);
/* Closes a subscriber behind its present output. False if the client is ending already. */
bool hs_client_end_at_gap(struct hs_net *n, struct hs_conn_id conn);
/* Schedules every client whose unsent output references s to be closed, and returns their number.
 * Scans all of the reactor's connections that have output. */
uint32_t hs_client_cut(struct hs_net *n, uint32_t reactor, const struct hs_shared *s);

/* Tells the owner whether a reactor needs pub/sub deliveries. Call on that reactor's thread. */
void hs_net_set_subscribers(struct hs_net *n, uint32_t reactor, bool any);
bool hs_net_has_subscribers(const struct hs_net *n, uint32_t reactor);
/* Positions in the delivery log: its end, and the reactor's next entry. Call on that reactor. */
struct hs_log_positions {
    uint32_t end, reached;
};
struct hs_log_positions hs_net_log_positions(const struct hs_net *n, uint32_t reactor);
/* Makes the reactor start a new iteration. Thread-safe. */
void hs_net_wake(struct hs_net *n, uint32_t reactor);

/* Returns a link's queued and in-flight bytes, or 0 if the link is gone. Thread-safe. */
uint64_t hs_net_unsent(const struct hs_net *n, struct hs_conn_id id);

/* Limits a client's unsent output to `hard` bytes at any time, and to `soft` bytes for soft_s
 * consecutive seconds. 0 means no limit. */
struct hs_net_limit {
    uint64_t hard, soft;
    uint32_t soft_s;
};

/* The connection limit per IP address. Loopback addresses are exempt unless `loopback` is set. */
struct hs_net_share {
    uint32_t max;
    bool loopback;
};

/* Settings that may change while reactors run. */
struct hs_net_tune {
    uint64_t sendbuf_limit;      /* cluster-link-sendbuf-limit; 0 for none. A link above it at two
                                    checks, 100 ms apart, is closed. */
    uint64_t clients_memory_max; /* maxmemory-clients; 0 for no limit */
    uint32_t clients_max;        /* across all reactors; lowering it closes no client */
    uint32_t dial_timeout_ms;    /* must be positive */
    uint32_t stall_timeout_ms;   /* closes a link whose send makes no progress; positive */
    uint32_t client_timeout_s;   /* closes idle clients; 0 for never */
    uint32_t tcp_keepalive_s;    /* TCP keepalive idle time of new clients; 0 disables it */
    uint32_t link_keepalive_s;   /* TCP keepalive idle time of links. An unresponsive link closes
                                    after about twice this time, even during a send. */
    uint32_t read_pause_ms;      /* between two reads of a busy member's broadcasts; 0 for none */
    bool verify_senders;         /* with TLS: a peer's certificate must hold its node id */
    struct hs_net_share links_per_ip, clients_per_ip; /* only inbound links count */
    struct hs_net_limit reply;                        /* output limit for replies */
    struct hs_net_limit push;                         /* output limit for pushes */
};

/* When a link to another zone uses BBR. HS_BBR_NEVER also resets no lossy link. */
enum hs_net_bbr { HS_BBR_AFTER_LOSS, HS_BBR_AT_ONCE, HS_BBR_NEVER };

struct hs_net_conf {
    struct hs_links *links;      /* link_facts.h; may be NULL */
    struct hs_net_tune tune;     /* initial values */
    uint32_t reactors;           /* 1..HS_REACTORS_MAX */
    uint32_t conns_max;          /* per reactor, bus and clients together */
    uint32_t client_places;      /* the part of conns_max for clients; links get the rest */
    uint32_t frame_max;          /* hs_wire_frame_max() */
    uint32_t frame_bytes_max;    /* frame memory per reactor; links pause at the limit */
    uint32_t send_pending_max;   /* queued control entries per link; more close the link */
    uint32_t pubsub_pending_max; /* queued pub/sub entries per link; more are dropped */
    uint32_t pubsub_bytes_max;   /* queued pub/sub bytes per link; more are dropped */
    uint32_t client_outbuf_max;  /* cap on a client's output buffer, regardless of `tune` */
    uint32_t
        cqes_max; /* completion queue size, or 0 for the default; the kernel buffers any overflow */
    bool epoll;   /* use epoll instead of io_uring */
    bool may_use_epoll; /* if the kernel has no memory for the rings of all reactors */
    enum hs_net_bbr bbr;
    int backlog;
    struct hs_tls *tls;         /* borrowed; NULL if TLS is unused */
    bool bus_tls;               /* inbound and outbound links use TLS */
    struct hs_keyring *keyring; /* borrowed; if not NULL, links use it instead of `tls` */
};

struct hs_net *hs_net_create(const struct hs_net_conf *conf, const struct hs_client_ops *ops,
                             struct hs_wake *owner_wake);
void hs_net_destroy(struct hs_net *n);
/* Call both before the reactors run. They return 0 or a negative errno. The first takes over a
 * blocking socket that listens. A shared socket keeps listening after hs_net_destroy(). */
int hs_net_listen(struct hs_net *n, int fd, enum hs_listen kind, bool is_shared);
int hs_net_listen_unix(struct hs_net *n, const char *path, unsigned mode);
/* Leaves new clients in the kernel's queue, from the first call until the second. Make the first
 * call before the reactors run. */
void hs_net_hold_clients(struct hs_net *n);
void hs_net_admit_clients(struct hs_net *n);
/* Makes the reactors end their stop before the deadline. Call before HS_OUT_STOP. Thread-safe. */
void hs_net_limit_stop(struct hs_net *n, hs_mono deadline);
/* For a node that stops: accepts no further client, and closes each client once it is idle.
 * Subscribers that have never published stay. Thread-safe. */
void hs_net_dismiss_clients(struct hs_net *n);
/* Sets the source address of outbound connections; "" for any. Call before the reactors run. */
void hs_net_dial_from(struct hs_net *n, const char *ip);
struct hs_port hs_net_port(struct hs_net *n, uint32_t reactor);
/* Replaces the table that reactors compare gossip with; no wake-up is needed. Takes ownership of t,
 * which hs_free() must accept. Call from one thread only. Returns false if out of memory. */
bool hs_net_publish_table(struct hs_net *n, struct hs_prefilter_table *t);
/* Wakes the reactors, which apply the settings by their next iteration. Calls must not overlap. */
void hs_net_tune(struct hs_net *n, const struct hs_net_tune *tune);
uint32_t hs_net_reactor_of(const struct hs_net *n, struct hs_conn_id conn);
/* Chooses the reactor for a new link. A peer's two links usually share a thread. A reactor that has
 * over a quarter more links than another gets none, because a few links can carry a whole
 * broadcast. */
uint32_t hs_net_reactor_for(struct hs_net *n, const char *ip);

/* Tests the required io_uring features. Returns 0, or a negative errno with the cause and a remedy
 * in `why`. After a failure, `step` names what failed. */
int hs_net_probe(char *why, size_t why_n, const char **step);
/* Returns "io_uring" or "epoll". */
const char *hs_net_backend(const struct hs_net *n);

/* Runs until HS_OUT_STOP. Returns at once if it cannot create the io_uring or epoll instance, which
 * must happen on the reactor's own thread. */
void hs_reactor_run(struct hs_net *n, uint32_t reactor);
/* The two parts of hs_reactor_run(), for one thread. Call the second only if the first succeeds. */
bool hs_reactor_open(struct hs_net *n, uint32_t reactor);
void hs_reactor_finish(struct hs_net *n, uint32_t reactor);
/* Between those two calls, the owner may run the only reactor on its own thread. The first function
 * does a bounded amount of work. The second sleeps until I/O, a post to hs_port.wake or a
 * timeout. */
void hs_inline_work(struct hs_net *n);
void hs_inline_wait(struct hs_net *n, int64_t max_ms);
/* Waits until every reactor thread has initialized. Call once, after starting the threads. Returns
 * 0, or the negative errno of a reactor that failed. */
int hs_net_await_open(struct hs_net *n);

/* Any thread. Sets how many stalled peers the broadcast trees have found. The counter pubsub_stuck
 * includes them, because a send window can fill up before the socket does. */
void hs_net_set_tree_stalls(struct hs_net *n, uint64_t total);
/* Any thread. Calls hs_keyring_renew() if the bus has a key. */
void hs_net_renew_keyring(struct hs_net *n, const void *unique, size_t len);

struct hs_reactor_load {
    int64_t busy_ns; /* see hs_thread_busy_ns() */
    uint64_t links_n, clients_n;
};

/* Any thread. Returns the number of reactors. */
uint32_t hs_net_loads(const struct hs_net *n, struct hs_reactor_load loads[HS_REACTORS_MAX]);

/* When cluster-links-per-address last refused a connection: monotonic, or 0. For any thread. */
int64_t hs_net_links_limited_ms(const struct hs_net *n);

/* Counters of all reactors, summed with relaxed loads; names are static. */
uint32_t hs_net_counters(const struct hs_net *n, const char *const **names, uint64_t *values,
                         uint32_t max);

#endif
