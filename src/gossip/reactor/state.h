/* state.h - the state of a reactor and of its connections.
 *
 * After set-up, only a reactor's own thread uses its state, apart from rings and atomics.
 * Connections live in a table, whose entries are called places. The event loop walks intrusive
 * lists instead of that table. A connection is on at most one list of each kind.
 *
 * Length: one state, which all files of the reactor share.
 */
#ifndef REACTOR_STATE_H
#define REACTOR_STATE_H

#include "backend/io.h"
#include "buffers/outbuf.h"
#include "buffers/recv_pool.h"
#include "buffers/slab.h"
#include "bus/framer.h"
#include "bus/read_pause.h"
#include "bus/zone_links.h"
#include "clients/end_rules.h"
#include "conn/address_limit.h"
#include "conn/counters.h"
#include "conn/life.h"
#include "constants.h"

#include "hearsay/handshake_order.h"
#include "hearsay/reactor.h"
#include "hearsay/tls.h"

#include <netinet/in.h>
#include <semaphore.h>
#include <stdio.h>
#include <sys/socket.h>

/* A reactor only moves forward, and passes through every phase (phases.c). */
enum phase {
    PHASE_HOLDING, /* new clients wait in the kernel's queue */
    PHASE_RUNNING,
    PHASE_DISMISSING, /* no client is accepted, and idle clients are closed */
    PHASE_FLUSHING,   /* the owner has stopped, and all connections drain */
    PHASE_CLOSING,    /* the remaining output is dropped, and pending I/O completes */
};

enum conn_kind { CONN_FREE, CONN_DIALING, CONN_BUS, CONN_CLIENT };

/* Progress of a connection's set-up. The state at the time of closing determines which event the
 * owner thread receives. */
enum setup_state {
    SETUP_NONE,       /* no step is in progress; also the final state of a client */
    SETUP_CONNECTING, /* a connect is pending */
    SETUP_HANDSHAKE,  /* the TLS handshake is in progress */
    SETUP_ANNOUNCED,  /* the owner was sent HS_IN_UP; the final state of a link */
};

/* A receive's last completion returns the connection to RECV_IDLE. */
enum recv_state { RECV_IDLE, RECV_ARMED, RECV_CANCELLING };

/* How io_uring.c submitted the latest receive. */
enum recv_mode {
    MODE_POOLED,  /* one read into a pooled buffer */
    MODE_LIMITED, /* multishot into pooled buffers, with a byte limit that older kernels refuse */
    MODE_DIRECT,  /* receives straight into the frame being assembled */
};

/* Whether the socket may have input, and whether io_epoll.c has registered the socket. */
enum poll_state { SOCKET_UNWATCHED, SOCKET_DRAINED, SOCKET_READABLE };

/* A connection's scheduling state. The reactor has a list for each state except RUN_NONE. */
enum run_state {
    RUN_NONE,      /* waits for the kernel or the owner */
    RUN_REARM,     /* needs a new receive operation */
    RUN_READY,     /* has input left after using up its budget */
    RUN_PARKED,    /* a link that is paused until the `in` ring or memory has room */
    RUN_THROTTLED, /* a client whose long command waits for memory */
    RUN_QUEUED,    /* a client that used up its time slice; its session buffers the input */
};

/* The lists a connection may be on at the same time. */
enum link_kind {
    LINK_RUN,    /* the list for the connection's enum run_state */
    LINK_CLOCK,  /* timeouts: connect, TLS handshake, incomplete frame or idle client */
    LINK_SEND,   /* sends in flight, ordered by last progress */
    LINK_SILENT, /* accepted links that have not sent a frame yet */
    LINK_FLUSH,  /* to be flushed or closed at the end of the iteration */
    LINK_BULK,   /* links with only pub/sub to send (flush.c) */
    LINK_IO,     /* io_epoll.c: readable sockets with an armed receive */
    LINKS_N,
    LINK_REQUEST = LINK_SILENT, /* for clients only: a request waits for room in the `in` ring */
    LINK_STALLED = LINK_BULK,   /* for clients only (slow_clients.c) */
};

struct link {
    hs_ix prev, next;
};

struct list {
    hs_ix head, tail;
    uint32_t n;
    enum link_kind kind;
};

/* An HS_OUT_SEND that is queued or in flight. */
struct send_node {
    struct hs_chunk *chunk;
    const struct hs_outline *outline; /* points into the chunk, or is NULL */
    uint32_t off, len;                /* the unsent range of the outlined frame or the chunk */
    hs_ix next;
    uint16_t messages;
    bool control;
};

struct send_queue {
    hs_ix head, tail;
};

/* Clients wait for the reactor's time in these queues, the most urgent first (flush.c). */
enum client_queue {
    QUEUE_CLOSES,
    QUEUE_PORTIONS, /* subscribers with a whole send of pushes; deliveries wait for this queue */
    QUEUE_REPLIES,
    QUEUE_PUSHES,
    QUEUES_N
};

/* The uses of maxmemory-clients (client_memory.c). */
enum memory_use {
    MEMORY_SHORT_INPUT, /* unfinished commands and transactions, which wait for their clients */
    MEMORY_LONG_INPUT,
    MEMORY_REQUESTS, /* requests and other input that wait for this node */
    MEMORY_OUTPUT,
    MEMORY_USES
};

struct client {
    struct hs_outbuf out;
    uint32_t pushed_bytes;  /* bytes pushed and not yet matched by sent bytes */
    uint32_t pushed_refs_n; /* references pushed since the last send */
    bool waiting;           /* a request is pending, so input is only buffered */
    bool amid;              /* a multi-part reply is incomplete */
    bool is_overtaken;      /* pushes no longer wait for the pending request */
    bool has_published;
    bool awaits_exit; /* the client has asked the process to stop */
    bool is_rationed; /* the pending receive has a small limit (read_throttle.c) */
    uint8_t probe;    /* the byte in flight while the socket is full (client_output.c) */
    int64_t push_soft_ms, reply_soft_ms; /* when each soft limit was exceeded, or 0 */
    struct hs_outbuf deferred;           /* pushes that wait for the end of a reply */
    void *session;
    void *request;                   /* while the client is on a LINK_REQUEST list */
    size_t session_bytes, missing_n; /* last results of hs_client_ops.session_bytes() */
    int64_t fed_ms;                  /* when the session last ran */
    enum memory_use session_use;     /* of session_bytes */
    uint32_t kept_n;                 /* bytes buffered during the pending request */
    uint32_t owed_n;                 /* the unsent part of the output that lag_ms refers to */
    int64_t lag_ms;     /* how long that output has waited for the client, in earlier stalls */
    int64_t stalled_ms; /* when the current stall began */
    int64_t idle_ms;    /* how long the client was idle before clock_ms (idle_clients.c) */
};

/* Rate limiter for one kind of log line. */
struct log_limit {
    int64_t at_ms; /* when the last line was written */
    uint32_t more; /* lines suppressed since at_ms */
};

/* read_throttle.c */
struct throttle {
    bool is_on;
    struct conn *uploader; /* the client that may finish its command, or NULL */
    size_t uploaded_n;     /* that client's bytes since moved_ms */
    int64_t moved_ms;
};

/* The entries of the delivery log that the reactor has yet to deliver (deliveries.c). */
struct deliveries {
    struct hs_delivery *log;
    const struct hs_delegated_reply *reply; /* due after its last entry, or NULL */
    uint32_t next, n;
    uint32_t delivered_n; /* the total, which flow.delivered_n gets after each slice */
    uint32_t awaited_n;   /* leading entries for which the owner waits */
    bool is_amid;         /* the first series has begun */
    enum hs_settlement settlement;
};

/* How long the oldest deliveries have waited for clients to free memory (slow_clients.c). */
struct pause {
    uint32_t until_n; /* deliveries.delivered_n at the end of those deliveries */
    int64_t total_ms;
    int64_t since_ms; /* the last iteration, if its deliveries waited; else 0 */
};

/* An admitted client on its way from reactor 0 to its own reactor (accept.c). */
struct arrival {
    int fd;
    enum hs_listen kind;
    hs_ix address;
};

HS_RING(arrival_ring, arrival)

/* The fields of a struct hs_in that is no frame. */
struct pending {
    uint8_t in[HS_IN_SHORT_SIZE]; /* the start of a struct hs_in */
};

/* A peer whose dropped frames have been logged. */
struct dropper {
    char ip[HS_IP_LEN], id[HS_ID_LEN + 1];
    uint32_t reasons; /* reasons already logged: 1 << enum hs_wire_err */
};

enum { REVOKE_PAUSE_MS = 20 };

struct revocation {
    uint32_t changes_n; /* of keys and certificates, when the scan began */
    uint32_t left_n;    /* connections that the scan has yet to visit */
    int64_t closed_ms;
};

struct conn {
    int fd;
    hs_ix ix;                    /* index in the connection table */
    uint32_t gen;                /* 1..GEN_MAX; advances when the table entry is reused */
    uint8_t kind;                /* enum conn_kind */
    uint8_t run;                 /* enum run_state */
    enum client_queue queue : 3; /* of a client that is on a LINK_FLUSH list */
    enum setup_state setup : 2;
    enum life_state life : 3;
    enum end_cause end_cause : 5; /* of a client */
    enum recv_state recv : 2;
    enum recv_mode recv_mode : 2;
    enum poll_state poll : 2;
    bool hung_up : 1; /* io_epoll.c: epoll reported a hang-up or an error */
    bool sending : 1; /* a send is in flight */
    bool outbound : 1;
    bool stuck : 1;      /* already counted in COUNT_parked; cleared by the next frame */
    bool eof : 1;        /* the peer has sent its last byte */
    bool over : 1;       /* exceeded sendbuf_limit at the last check */
    bool has_pubsub : 1; /* backpressure.c: the link has carried pub/sub */
    bool wide : 1;       /* tcp_window.c: the receive window was enlarged */
    bool has_tree : 1;   /* the link carries tree broadcasts, so large frames may follow */
    bool behind : 1;     /* has a pub/sub backlog, counted in flow.behind (backpressure.c) */
    bool stuck_send : 1; /* backpressure.c: the send was stalled at the last check */
    bool catches_up : 1; /* backpressure.c: the queued pub/sub began with old runs */
    bool has_bbr : 1, lacks_bbr : 1; /* the latter: the kernel has refused the last attempt */
    bool has_sole_copies : 1; /* zone_links.c: a reset could lose pub/sub that has no repair */
    unsigned checked_s : 4;   /* zone_links.c: low bits of the time of the last check */
    uint32_t listed;          /* list membership: one bit per enum link_kind */
    hs_ix address;            /* index of the per-address counter, or HS_NIL */
    int err;                  /* of a link: the errno passed to conn_close() */
    uint32_t dial;
    uint8_t outcome; /* of a link that was never announced: enum hs_dial_outcome */
    uint8_t clean_s; /* zone_links.c: the time without loss before checked_s, up to a limit */
    uint16_t input_head, input_tail, input_n; /* queue of unprocessed receive buffers */
    uint16_t lost_n;    /* zone_links.c: low bits of the lost segments at checked_s */
    uint32_t input_off; /* bytes consumed from the first queued buffer */
    uint32_t frame_len; /* length of the previous frame */
    struct link link[LINKS_N];
    int64_t clock_ms; /* when the connection joined its LINK_CLOCK list */
    int64_t moved_ms; /* when the current send began or last made progress */
    uint64_t acked;   /* bytes that TCP had acknowledged at the last stall check */
    union {
        struct framer framer;     /* CONN_BUS */
        struct client *client;    /* CONN_CLIENT */
        struct sockaddr_in6 addr; /* CONN_DIALING; also contains IPv4 addresses */
    };
    struct secure *secure; /* NULL without TLS */
    struct send_queue control, normal, flight;
    uint32_t backlog_ms;                 /* low bits of when the pub/sub backlog began */
    uint32_t queued_n, pubsub_n;         /* queued control entries; queued pub/sub entries */
    uint64_t queued_bytes, pubsub_bytes; /* all unsent bytes; the pub/sub part */
};

_Static_assert(sizeof(struct conn) <= 256, "ten thousand of them are to fit into the cache");

enum { SEND_LOOK_MS = 100, PROGRESS_MS = 100 };

enum { GEN_MAX = 0xffffff };

struct listener {
    int fd;
    enum hs_listen kind;
    bool is_shared; /* with the service manager, so the socket outlasts this process */
};

struct hs_reactor {
    /* Set up by hs_net_create(). */
    struct hs_net *net;
    uint32_t ix;
    struct hs_wake wake;
    struct hs_in_ring in;
    struct hs_out_ring out;
    struct hs_frame_ring frames;
    struct hs_chunk_ring chunks;
    struct conn *conns;
    hs_ix *free_places;        /* stack of freed indexes into `conns` */
    uint32_t free_n, places_n; /* stack depth; first index that was never used */
    struct send_node *nodes;
    hs_ix nodes_free;       /* head of the free list in `nodes` */
    uint32_t nodes_touched; /* first index in `nodes` that was never used */
    uint32_t nodes_n, nodes_free_n;
    struct pending *pending; /* overflow queue for the `in` ring */
    uint32_t pending_head, pending_n, pending_max;
    struct arrival_ring arrivals;
    uint8_t *gathered; /* GATHER_BYTES of scratch space for one send to a client */
    uint32_t in_slots, out_slots, frame_slots, chunk_slots;
    void *ring_mem; /* the slots of all rings */
    struct slab slab;
    int64_t reserve_ms;  /* when the slab's reserve was last taken */
    uint32_t frames_out; /* frames in use by the owner, or by a closed link's pending receive */
    uint32_t lent_n;     /* the part of frames_out that is in receive buffers */

    _Atomic uint64_t *queued; /* unsent bytes per connection, for hs_net_unsent() */

    /* Private to the reactor's thread. */
    const struct io *io;
    union {
        struct uring *uring;
        struct poller *poller;
    };
    struct buf_group bufs[2]; /* [0] for links, [1] for clients */
    int64_t now_ms;
    int64_t look_ms;        /* when send_look() is due */
    int64_t progress_ms;    /* when slow_frames_report() last ran */
    int64_t forgot_ms;      /* when unused memory was last released */
    bool wake_owner;        /* wake the owner at the end of this iteration */
    bool may_receive;       /* a receive could not be armed yet, so the reactor must not sleep */
    bool has_news;          /* this iteration passed a mesh update to the owner */
    uint32_t heartbeats_n;  /* heartbeats passed to the owner in this iteration */
    uint32_t unannounced_n; /* heartbeats passed since the owner was last woken */
    enum phase phase;
    int64_t phase_ms; /* when the phase began */
    int64_t flush_until_ms;
    int64_t accept_ms[LISTENERS_MAX]; /* end of the back-off after an accept error */
    bool accept_armed[LISTENERS_MAX];
    struct list rearm[2]; /* connections that need a new receive: [0] bus, [1] client */
    struct list ready, parked, queued_clients; /* one list per enum run_state value */
    struct list dialing, partial, idle;        /* timeout lists, oldest connection first */
    struct list handshakes[HS_HANDSHAKE_STAGES];
    struct list bulk; /* links with only pub/sub to send */
    struct list client_queues[QUEUES_N];
    struct list throttled, stalled; /* clients that wait for memory; clients that take no output */
    int64_t reviewed_ms;            /* when slow_clients_review() last ran */
    struct list sends, silent, requesting, flush, readable[2];
    uint32_t conns_n, clients_n, inbound_n; /* inbound_n counts accepted links */
    uint8_t plain[HS_TLS_RECORD_MAX];       /* scratch space for one TLS record */
    uint32_t handshake_yields_n; /* iterations that may still go before the next handshake step */
    int64_t clients_ns;          /* time spent so far from the CLIENTS_NS budget */
    struct revocation revocation;
    struct log_limit secure_limit, links_limit, clients_limit, dropped_limit;
    struct log_limit evicted_limit;
    int64_t unreported[MEMORY_USES]; /* changes that net->memory lacks */
    int64_t coalescing_until_ms;
    int32_t new_publishes_n; /* the change that net->publishes_n lacks */
    struct throttle throttle;
    struct deliveries deliveries;
    struct pause pause;
    struct zone_links zone_links;
    struct read_pause read_pause;
    struct dropper droppers[DROPPERS_MAX];
    uint32_t droppers_next;

    alignas(HS_CACHE_LINE) net_count counts[COUNTERS_N];
    net_count verdicts[HS_WIRE_ERRS];
    _Atomic uint32_t assigned_n;  /* its clients, including `arrivals` */
    _Atomic uint32_t offered_n;   /* links assigned since `out` was last empty */
    _Atomic int64_t worst_lag_ms; /* among its stalled clients */
    _Atomic(enum phase) ordered_phase;
    atomic_int tid;
    atomic_bool is_coalescing; /* QUEUE_PUSHES waits (coalescing.c) */
    atomic_bool has_subscribers;
    atomic_bool waits; /* the reactor waits for the owner thread to return frames */
    struct hs_pubsub_flow flow;
    atomic_int_least64_t turned_ms; /* when the latest loop iteration began */
};

/* The reactors' copy of struct hs_net_tune. Each field is atomic, but the whole is not. */
struct net_tune {
    _Atomic uint64_t sendbuf_limit, clients_memory_max;
    _Atomic uint32_t clients_max, dial_timeout_ms, stall_timeout_ms, client_timeout_s,
        tcp_keepalive_s, link_keepalive_s, read_pause_ms;
    atomic_bool verify_senders;
    _Atomic struct hs_net_share links_per_ip, clients_per_ip;
    struct net_limit {
        _Atomic uint64_t hard, soft;
        _Atomic uint32_t soft_s;
    } reply, push;
};

struct hs_net {
    struct hs_net_conf conf;
    char source_ip[HS_IP_LEN];
    struct net_tune tune;
    struct hs_client_ops ops;
    struct hs_wake *owner_wake;
    struct listener listeners[LISTENERS_MAX];
    uint32_t listeners_n;
    _Atomic int64_t deadline_ms;         /* see hs_net_limit_stop() */
    _Atomic int64_t strict_until_ms;     /* slow_clients.c */
    _Atomic int64_t handed_bytes;        /* see client_socket_hand_over() */
    _Atomic uint32_t clients_n;          /* total over all reactors */
    _Atomic int64_t memory[MEMORY_USES]; /* of the clients of all reactors */
    _Atomic int32_t publishes_n;         /* PUBLISH requests at the owner */
    _Atomic uint32_t log_end;            /* see hs_port */
    _Atomic uint64_t tree_stalls;
    _Atomic uint32_t
        *address_counts; /* connection counts, indexed by a hash of the peer's address */
    uint64_t address_key;
    struct hs_snapshot *tables; /* the current struct hs_prefilter_table, read by all reactors */
    struct hs_reactor *reactors;
    sem_t opened; /* posted by each reactor after its initialization, even a failed one */
    atomic_int open_error;
    bool shares_cores; /* there are more reactors than cores */
    _Atomic uint32_t rings_tried_n;
    atomic_bool uses_epoll, has_advised_bbr;
    _Atomic int64_t links_limited_ms;
};

#define NET_TUNE(r, field) atomic_load_explicit(&(r)->net->tune.field, memory_order_relaxed)

#endif
