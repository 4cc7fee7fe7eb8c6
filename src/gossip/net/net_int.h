/* net_int.h - a reactor and its connections, shared by the files of net.
 *
 * Everything here belongs to one reactor's thread but for what is said to be
 * set up before it starts. A connection is a place in a table; it is on at
 * most one list of each kind, and the lists are what the reactor walks, never
 * the table.
 * Length: one place to look up what the module's files share.
 */
#ifndef NET_INT_H
#define NET_INT_H

#include "bufs.h"
#include "count.h"
#include "framer.h"
#include "io.h"
#include "outbuf.h"
#include "secure.h"
#include "share.h"
#include "slab.h"

#include "hearsay/net.h"

#include <netinet/in.h>
#include <semaphore.h>
#include <stdio.h>
#include <sys/socket.h>

enum {
    BUS_BUF = 64 * 1024,       /* bytes: most frames lie whole in one, and stay there */
    CLIENT_BUF = 64 * 1024,    /* bytes: a whole batch of pipelined PUBLISH commands */
    BUS_BUFS = 64,             /* powers of two; a group each, so that parked links, */
    CLIENT_BUFS = 64,          /* which keep their buffers, never starve a client */
    LENT_MAX = 2048,           /* frames with the owner that lie in receive buffers */
    LENT_PART = 4,             /* of a group's buffers, what small frames must leave free */
    FLIGHT_MAX = 256 * 1024,   /* bytes in one send, but for a single larger entry */
    FRAMES_PER_TURN = 64,      /* of one connection, then the others have their turn */
    CLIENT_NS = 1000000,       /* the same of a client, each time it is fed */
    CLIENTS_NS = 5000000,      /* of all for what comes in a turn, and again for what was left */
    PUBSUB_FLIGHT = 64 * 1024, /* from here on no pub/sub joins a send: control would wait */
    OUT_PER_TURN = 4096,       /* entries of `out` looked at in a turn */
    BURST_MIN = 4,             /* heartbeats in one turn: more are likely to follow at once */
    NEWS_MAX = 16,             /* frames of mesh news that wake an owner which is batching */
    BATCH_MAX = 128,           /* heartbeats that are collected before the owner is woken */
    IN_SLOTS = 4096,
    OUT_SLOTS_MIN = 1024, /* or one per connection */
    NODES_PER_SLOT = 4,   /* entries of `out` that may wait on all connections together */
    HELD_MAX = 4,         /* buffers a waiting connection keeps before its receive is stopped */
    KEPT_MAX = 32 * 1024, /* bytes of a client that waits for the owner; the same */
    PENDING_GATE = 256,   /* entries waiting for room in `in`: refuse strangers from here on */
    LISTENERS_MAX = 64,
    ACCEPT_BACKOFF_MS = 1000,  /* after running out of descriptors or memory */
    STOP_FLUSH_MS = 1000,      /* how long a stop waits for replies to leave */
    STOP_CLOSE_MS = 1000,      /* and then for the kernel to let go */
    WAIT_MIN_MS = 250,         /* a turn at least this often, */
    WAIT_TIMEOUT_PART = 8,     /* or in this part of a node timeout: turned_ms of hs_port */
    BLOCK_WAIT_MS = 100,       /* a large frame, for memory that the owner has */
    RESERVE_MS = 1000,         /* for which an unfinished frame may keep others from the reserve */
    LOOK_AGAIN_MS = 5,         /* while somebody waits for the owner to make room */
    SLOW_FRAME_STALLS = 4,     /* stall timeouts an unfinished frame may take */
    SHAKES_MAX = 256,          /* TLS handshakes under way, some 50 KiB each */
    SHAKES_PER_TURN = 8,       /* steps of them, the others wait for the next turn */
    SHAKE_STARTS_PER_TURN = 2, /* first steps of inbound ones; a join causes three more steps */
    SHAKE_QUEUE_MS = 5 * 1000, /* before that step; the peer's own time limit is running */
    SHAKE_BYTES_MAX = 64 * 1024, /* received by one: a long chain of certificates fits */
    SHAKE_MS_MAX = 10 * 1000,    /* a shorter limit wastes the work of an overloaded host */
    SHAKE_OLD_MS = 1000,         /* from here on one makes room for another */
    SECURE_FLIGHT = 64 * 1024,   /* ciphertext in one send, and up to a record more */
    FORGET_MS = 10 * 1000,       /* between two times that unused memory is given back */
    TELL_MS = 1000,              /* between two log lines about what anybody can provoke */
    DROPPERS_MAX = 64,           /* peers remembered for dropped frames */
};

enum phase { RUNNING, STOPPING, FLUSHING, CLOSING };

enum conn_kind { CONN_FREE, CONN_DIALING, CONN_BUS, CONN_CLIENT };

/* What a connection waits for, each a list of the reactor. */
enum run_state {
    RUN_NONE,   /* armed, or waiting for somebody else */
    RUN_REARM,  /* wants its receive armed */
    RUN_READY,  /* has bytes to work on, its budget was used up */
    RUN_PARKED, /* has bytes, but there is no room in `in` or in the slab */
    RUN_QUEUED, /* a client whose time was over: what it sent waits in its session */
};

/* The lists a connection may be on at the same time. */
enum link_kind {
    LINK_RUN,    /* enum run_state says which */
    LINK_CLOCK,  /* dialing, shaking, unfinished frames, or clients by idleness */
    LINK_SEND,   /* sends in flight, by when they last moved */
    LINK_SILENT, /* accepted links that have not sent a frame yet */
    LINK_FLUSH,  /* something to send, or to end, at the end of the turn */
    LINK_BULK,   /* bulk.c: only pub/sub to send */
    LINK_IO,     /* io_epoll.c: a receive has begun, and there is something */
    LINKS_N
};

struct link {
    hs_ix prev, next;
};

struct list {
    hs_ix head, tail;
    uint32_t n;
    enum link_kind kind;
};

/* One entry of `out` that waits or flies. */
struct send_node {
    struct hs_chunk *chunk;
    const struct hs_outline *outline; /* in the chunk, or NULL */
    uint32_t off, len;                /* what is unsent: of the outline's frame, or of the chunk */
    hs_ix next;
    bool control;
};

struct send_queue {
    hs_ix head, tail;
};

struct client {
    void *session;
    size_t session_bytes, unread_n; /* as the session last reported them */
    size_t evicted_bytes;           /* that its end will free, if it was evicted */
    struct hs_outbuf out;           /* collects while fly is in the kernel's hands */
    struct hs_outbuf fly;
    struct hs_outbuf held;               /* pushes that wait for the end of a reply */
    bool waiting;                        /* for the owner's answer: its session only keeps */
    uint32_t kept_n;                     /* what has come since, so many bytes */
    bool amid;                           /* a reply of several parts: pushes are held */
    int64_t reply_soft_ms, push_soft_ms; /* since when more than that limit is unread, or 0 */
};

/* Log lines of one kind. */
struct log_limit {
    int64_t at_ms; /* the last one */
    uint32_t more; /* not written since */
};

/* The memory of one reactor's clients (client_memory.c). */
struct client_memory {
    uint64_t used;               /* output buffers, sessions and requests */
    uint64_t requests;           /* the part of `used` that is with the owner */
    uint64_t evicted;            /* the part of `used` that belongs to evicted clients */
    uint64_t reported;           /* this reactor's part of net->clients_memory */
    const struct client *reader; /* may finish a large command while memory is short; or NULL */
    int64_t reader_ms;           /* since when */
    struct log_limit log;
};

/* A peer of which the log says that its frames are dropped. */
struct dropper {
    char ip[HS_IP_LEN], id[HS_ID_LEN + 1];
    uint32_t reasons; /* those that were said: 1 << enum hs_wire_err */
};

struct conn {
    int fd;
    hs_ix ix;            /* its place */
    uint32_t gen;        /* 1..GEN_MAX, of this use of the place */
    uint8_t kind;        /* enum conn_kind */
    uint8_t run;         /* enum run_state */
    bool armed : 1;      /* a receive is with the kernel */
    bool limited : 1;    /* io_uring.c: with a byte limit, which older kernels refuse */
    bool straight : 1;   /* io_uring.c: into its framer, and no buffer */
    bool watched : 1;    /* io_epoll.c: edges are told */
    bool readable : 1;   /* and one of them was that there is something to receive, */
    bool hung_up : 1;    /* or that nothing comes behind what is there */
    bool cancelled : 1;  /* and asked to end */
    bool sending : 1;    /* a send is with the kernel */
    bool connecting : 1; /* a connect is with the kernel */
    bool closing : 1;    /* shut down, waits for the kernel */
    bool ending : 1;     /* close when everything is sent */
    bool doomed : 1;     /* close at the end of the turn */
    bool outbound : 1;
    bool shaking : 1; /* the TLS handshake is not over: nobody knows it yet */
    bool told : 1;    /* the owner knows it: it is up */
    bool stuck : 1;   /* was counted as parked, and has not moved since */
    bool eof : 1;     /* the peer has sent its last byte */
    bool over : 1;    /* had more than sendbuf_limit waiting at the last look */
    bool paced : 1;   /* it has been sent pub/sub: pace.c */
    bool wide : 1;    /* its receive window was widened: window.c */
    bool bulk : 1;    /* nothing but pub/sub was added since bulk.c served it */
    bool behind : 1;
    bool stuck_send : 1; /* its send has not ended for long at the last look */
    uint32_t listed;     /* bit per link_kind */
    hs_ix share;         /* where its address is counted, or HS_NIL */
    int err;             /* why it was closed */
    uint32_t dial;
    uint16_t held_head, held_tail, held_n; /* received buffers not worked off */
    uint32_t held_off;                     /* bytes used of the first */
    uint32_t frame_len;                    /* of the last one */
    struct link link[LINKS_N];
    int64_t clock_ms; /* since when it is on its LINK_CLOCK list */
    int64_t moved_ms; /* when its send last moved */
    uint64_t acked;   /* what the peer had acknowledged then */
    union {
        struct framer framer;     /* bus */
        struct client *client;    /* client */
        struct sockaddr_in6 addr; /* dialing; an IPv4 address fits too */
    };
    struct secure *secure; /* NULL without TLS */
    struct send_queue control, normal, flight;
    uint32_t queued_n, pubsub_n;         /* control entries, others */
    uint64_t queued_bytes, pubsub_bytes; /* all; of pub/sub */
};

_Static_assert(sizeof(struct conn) <= 256, "ten thousand of them are to fit into the cache");

enum { SEND_LOOK_MS = 100 };

enum { GEN_MAX = 0xffffff };

struct listener {
    int fd;
    enum hs_listen kind;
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
    hs_ix *free_places;        /* a stack of those that were used; others were not touched yet, */
    uint32_t free_n, places_n; /* from places_n on */
    struct send_node *nodes;
    hs_ix nodes_free;       /* the same as a list, */
    uint32_t nodes_touched; /* and from here on */
    uint32_t nodes_n, nodes_free_n;
    struct hs_in *pending; /* entries that may not be lost, while `in` is full */
    uint32_t pending_head, pending_n, pending_max;
    struct hs_out *deliveries; /* a circle of chunk_slots: messages that wait for their clients */
    uint32_t deliveries_at, deliveries_n;
    uint32_t in_slots, out_slots, frame_slots, chunk_slots;
    void *ring_mem; /* the slots of the four rings */
    struct slab slab;
    int64_t reserve_ms;  /* when the slab's reserve was last taken */
    uint32_t frames_out; /* with the owner, those in receive buffers included; or of links that
                          * are closed, while the kernel may still write into them */
    uint32_t lent_n;     /* which are so many */

    _Atomic uint64_t *queued; /* per place, for hs_net_unsent() */

    /* The thread's own. */
    const struct io *io;
    union {
        struct uring *uring;   /* io_uring.c's own */
        struct poller *poller; /* io_epoll.c's own */
    };
    struct buf_group bufs[2]; /* bus, client */
    int64_t now_ms;
    int64_t look_ms;        /* when send_look() is due */
    int64_t forgot_ms;      /* when unused memory was given back */
    bool wake_owner;        /* at the end of this turn */
    bool has_news;          /* of the sparse mesh, handed over in this turn */
    uint32_t heartbeats_n;  /* handed over in this turn, */
    uint32_t unannounced_n; /* and since the owner was last woken */
    enum phase phase;
    int64_t phase_ms;                 /* since when */
    int64_t accept_ms[LISTENERS_MAX]; /* not before */
    bool accept_armed[LISTENERS_MAX];
    bool accept_logged[LISTENERS_MAX];           /* this burst of errors is in the log */
    struct list rearm[2];                        /* LINK_RUN: bus, client */
    struct list ready, parked, queued_clients;   /* LINK_RUN */
    struct list dialing, shaking, partial, idle; /* LINK_CLOCK, oldest first */
    struct list bulk[2];                         /* LINK_BULK: bus, client */
    int64_t delivered_ns;                        /* of the current phase: see bulk.c */
    struct list sends, silent, flush, readable;
    uint32_t conns_n, clients_n, inbound_n;  /* inbound_n: links that peers dialed */
    uint8_t plain[HS_TLS_RECORD_MAX];        /* one record, of whom we are working for */
    uint32_t shakes_left, shake_starts_left; /* steps of handshakes in this turn */
    int64_t clients_ns;                      /* what clients had of CLIENTS_NS */
    struct revocation revocation;
    struct log_limit secure_limit, links_limit, clients_limit, dropped_limit;
    struct client_memory memory;
    struct dropper droppers[DROPPERS_MAX];
    uint32_t droppers_next;

    alignas(HS_CACHE_LINE) net_count counts[COUNTERS_N];
    net_count verdicts[HS_WIRE_ERRS];
    atomic_bool has_subscribers;
    atomic_bool waits; /* as struct hs_port says */
    struct hs_pubsub_flow flow;
    atomic_int_least64_t turned_ms; /* also that */
};

/* struct hs_net_tune as reactors read it: each value for itself. */
struct net_tune {
    _Atomic uint64_t sendbuf_limit, clients_memory_max;
    _Atomic uint32_t clients_max, dial_timeout_ms, stall_timeout_ms, client_timeout_s,
        tcp_keepalive_s, link_keepalive_s;
    atomic_bool verify_senders;
    _Atomic struct hs_net_share links_per_ip, clients_per_ip;
    struct net_limit {
        _Atomic uint64_t hard, soft;
        _Atomic uint32_t soft_s;
    } reply, push;
};

struct hs_net {
    struct hs_net_conf conf;
    struct net_tune tune;
    struct hs_client_ops ops;
    struct hs_wake *owner_wake;
    struct listener listeners[LISTENERS_MAX];
    uint32_t listeners_n;
    _Atomic uint32_t clients_n;      /* of all reactors */
    _Atomic uint64_t clients_memory; /* of all reactors */
    _Atomic uint32_t *shares;        /* connections, by a hash of the peer's address */
    uint64_t share_key;
    struct hs_snapshot *tables; /* of struct hs_prefilter_table; each reactor is a reader */
    struct hs_reactor *reactors;
    sem_t opened; /* posted by each reactor once it runs, or cannot: open_error */
    atomic_int open_error;
};

#define NET_TUNE(r, field) atomic_load_explicit(&(r)->net->tune.field, memory_order_relaxed)

/* ---- count.c ---- */
/* Whether a line may be written now. Then more is "", or how many were not before it. */
bool net_may_log(const struct hs_reactor *r, struct log_limit *t, char *more, size_t n);

/* ---- dropped.c ---- */
/* A frame is not handed over: counts it, and says so in the log if it is the first of its
 * peer and reason. n bytes of it are there. */
void dropped(struct hs_reactor *r, const struct conn *c, const uint8_t *frame, size_t n,
             enum hs_wire_err why, bool closes);

/* ---- list.c ---- */
void list_init(struct list *l, enum link_kind kind);
void list_append(struct hs_reactor *r, struct list *l, struct conn *c);
void list_remove(struct hs_reactor *r, struct list *l, struct conn *c);
bool list_has(const struct conn *c, enum link_kind kind);
struct conn *list_first(struct hs_reactor *r, const struct list *l);
struct conn *list_next(struct hs_reactor *r, const struct list *l, const struct conn *c);

/* ---- conn.c ---- */
/* A place for fd, or NULL when there is none; fd stays the caller's then. */
struct conn *conn_open(struct hs_reactor *r, int fd, enum conn_kind kind);
struct conn *conn_find(struct hs_reactor *r, struct hs_conn_id id);
struct hs_conn_id conn_id(const struct hs_reactor *r, const struct conn *c);
/* Its place is free for another. */
void conn_give_back(struct hs_reactor *r, struct conn *c);
void conn_set_run(struct hs_reactor *r, struct conn *c, enum run_state run);
void conn_want_flush(struct hs_reactor *r, struct conn *c);
/* As conn_want_flush() for pub/sub, which may wait for some turns. */
void conn_want_bulk(struct hs_reactor *r, struct conn *c);
/* TCP_NODELAY and keepalive, by the connection's kind. */
void conn_tune(const struct hs_reactor *r, const struct conn *c);
void conn_address(int fd, bool peer, char *ip, size_t n, uint16_t *port);
/* Whether there is a place for a client; for a link; for one that a peer dialed. */
bool conn_client_room(const struct hs_reactor *r);
bool conn_link_room(const struct hs_reactor *r);
bool conn_inbound_room(const struct hs_reactor *r);

/* ---- window.c ---- */
/* Widens the receive window of a link with its first large heartbeat. */
void window_fit(struct conn *c, const struct hs_view *frame);

/* ---- life.c ---- */
/* A bus link is up: tells the owner and starts to receive. */
void conn_up(struct hs_reactor *r, struct conn *c);
/* Starts the end of a connection; it may be freed before this returns. */
void conn_close(struct hs_reactor *r, struct conn *c, int err);
/* A completion came: frees a closing connection once the kernel has let go. */
void conn_settle(struct hs_reactor *r, struct conn *c);

/* ---- push.c ---- */
/* Entries that may not be lost; kept here while `in` is full. */
void push_in(struct hs_reactor *r, const struct hs_in *in);
/* Whether a frame can be handed over now. */
bool push_room(struct hs_reactor *r);
void push_frame(struct hs_reactor *r, struct hs_in *in);
void push_pending(struct hs_reactor *r);
/* An entry that is done with; control as in struct hs_out. */
void push_chunk(struct hs_reactor *r, struct hs_chunk *chunk, const struct hs_outline *outline,
                bool control);
void push_delivered(struct hs_reactor *r, const struct hs_out *out, uint32_t clients_n);
void push_dial_failed(struct hs_reactor *r, uint32_t dial, int err);

/* ---- accept.c ---- */
void accept_arm_due(struct hs_reactor *r);
/* Whether a listener of its is still to be armed. */
bool accept_waits(const struct hs_reactor *r);
/* A descriptor or a negative errno; more may come without another accept. */
void accept_done(struct hs_reactor *r, uint32_t listener, int res, bool more);
void accept_adopt(struct hs_reactor *r, int fd, enum hs_listen kind);

/* ---- dial.c ---- */
void dial_start(struct hs_reactor *r, const struct hs_out *out);
void dial_done(struct hs_reactor *r, struct conn *c, int res);
void dial_expire(struct hs_reactor *r);

/* ---- recv.c ---- */
struct recv_wanted {
    uint8_t *to;  /* NULL: a buffer of the connection's group */
    uint32_t len; /* at once */
    bool once;    /* what comes next is to go elsewhere */
    bool large;   /* its frames do not fit into a buffer */
};

/* Begins receives. True: more could be begun at once. */
bool recv_lacks_buffers(const struct hs_reactor *r);
bool recv_arm_due(struct hs_reactor *r);
/* res bytes are in buf, or where recv_wanted() wanted them without one; or it is 0 for the peer's
 * FIN, or a negative errno: EAGAIN, ENOBUFS and ECANCELED say no more than that it has to be begun
 * again. buf may be BUF_NIL then. */
void recv_done(struct hs_reactor *r, struct conn *c, int res, uint16_t buf, bool more);
/* What to ask for. A peer's frames on a link are mostly of one length, so as many whole ones as a
 * buffer holds: they are read where they lie. Of a frame that is larger than that, only what tells
 * its length: the rest goes straight into the block in which it is handed on. */
struct recv_wanted recv_wanted(struct hs_reactor *r, struct conn *c);
/* Works off what was received, as far as there is room and budget. */
void recv_work(struct hs_reactor *r, struct conn *c);
/* A frame nobody reads any more. */
void recv_frame_done(struct hs_reactor *r, struct hs_frame *frame);

/* ---- held.c ---- */
struct buf_group *recv_group(struct hs_reactor *r, const struct conn *c);
/* The kernel has put len bytes for c into a buffer. */
void recv_hold(struct hs_reactor *r, struct conn *c, uint16_t buf, uint32_t len);
void recv_drop_held(struct hs_reactor *r, struct conn *c);
/* The first received bytes that are not worked off, as they came; NULL for none. */
const uint8_t *recv_held(struct hs_reactor *r, const struct conn *c, size_t *n);
/* n of them are done with. */
void recv_used(struct hs_reactor *r, struct conn *c, size_t n);

/* ---- pace.c ---- */
/* Bytes of pub/sub now wait for a link; and do so no longer. */
void pace_queued(struct hs_reactor *r, struct conn *c, uint32_t bytes);
void pace_gone(struct hs_reactor *r, struct conn *c, uint32_t bytes);
/* Now and then, and when a send of its has ended. */
void pace_look(struct hs_reactor *r, struct conn *c);
void pace_end(struct hs_reactor *r, struct conn *c);

/* ---- bulk.c ---- */
/* Once per turn each: before the other sends, and after them. */
void bulk_deliver(struct hs_reactor *r);
void bulk_send(struct hs_reactor *r);

/* ---- send_queue.c ---- */
/* NULL if the entry has none. */
const struct hs_outline *send_outline(const struct hs_out *out);
void send_append(struct hs_reactor *r, struct conn *c, const struct hs_out *out);
/* Puts what is to be sent next into c->flight. */
void send_fill_flight(struct hs_reactor *r, struct conn *c);
/* Lists its bytes, as far as IOV_MAX_N pieces go. Returns the number of pieces. */
uint32_t send_pieces(const struct hs_reactor *r, const struct conn *c, struct iovec *iov);
/* Copies it, at most max bytes; send_advance() when that was sent. */
size_t send_gather(struct hs_reactor *r, struct conn *c, uint8_t *to, size_t max);
void send_advance(struct hs_reactor *r, struct conn *c, uint32_t sent);
/* Sends n pieces; c may be gone then. */
void send_begin(struct hs_reactor *r, struct conn *c, struct scratch *s, uint32_t n);
void send_drop_all(struct hs_reactor *r, struct conn *c);

/* ---- send.c ---- */
void send_queue_entry(struct hs_reactor *r, const struct hs_out *out);
void send_flush(struct hs_reactor *r, struct conn *c);
/* So many bytes are sent, maybe none or not all, or a negative errno. */
void send_done(struct hs_reactor *r, struct conn *c, int res);
void send_expire(struct hs_reactor *r);
/* Ten times a second: closes what holds more than sendbuf_limit for the second time. */
void send_look(struct hs_reactor *r);

/* ---- session.c ---- */
bool client_has_output(const struct conn *c);
/* Who was answered more than it may leave unread gets no more, and goes when it has the rest, or
 * does not take it. */
void client_end_if_over(struct hs_reactor *r, struct conn *c);
/* Whether something is to be sent; it is in fly then. */
bool client_unsent(struct conn *c);
void client_sent(struct hs_reactor *r, struct conn *c, int res);
/* It is not idle. */
void client_touch(struct hs_reactor *r, struct conn *c);
/* What was held for the end of a reply, if that is there. */
void client_let_pushes_go(struct client *cl);
void client_closed(struct hs_reactor *r, struct conn *c);

/* ---- client_memory.c ---- */
/* After the session has run. Like client_memory_enforce(), it may doom any client. */
void client_memory_update(struct hs_reactor *r, struct client *cl);
void client_memory_enforce(struct hs_reactor *r);
/* A request goes to the owner, or has come back. */
void client_memory_request(struct hs_reactor *r, void *request, bool is_out);
/* False if the rest of the client's command has to stay in its socket for now. */
bool client_memory_admits(struct hs_reactor *r, const struct client *cl);
void client_memory_release(struct hs_reactor *r, const struct client *cl);

/* ---- client.c ---- */
bool client_open(struct hs_reactor *r, struct conn *c, enum hs_listen kind);
/* n bytes, or 0 to go on after an answer or with what is left. */
void client_feed(struct hs_reactor *r, struct conn *c, const uint8_t *p, size_t n);
/* The same while it waits for the owner. */
void client_keep(struct hs_reactor *r, struct conn *c, const uint8_t *p, size_t n);
void client_flush(struct hs_reactor *r, struct conn *c);
void client_expire(struct hs_reactor *r);

/* ---- deliver.c ---- */
/* A message for clients waits for its turn. */
void deliver_later(struct hs_reactor *r, const struct hs_out *out);
/* Hands out those that came first, for so long. */
void deliver_some(struct hs_reactor *r, int64_t ns);
/* Whether a client leaves more unread than a limit allows, with so much more; since_ms
 * is when it began to. */
bool client_is_slow(const struct hs_reactor *r, const struct client *cl,
                    const struct net_limit *limit, int64_t *since_ms, size_t more);
/* Now and then: who is past a soft limit for too long goes, though nothing more is sent to it. */
void client_look(struct hs_reactor *r, struct conn *c);

/* ---- resume.c ---- */
/* Connections that waited for room or for their turn. */
void recv_resume(struct hs_reactor *r);
void recv_expire(struct hs_reactor *r);
void client_reply(struct hs_reactor *r, const struct hs_out *out);

#endif
