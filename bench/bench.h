/* bench.h - what the parts of hearsay-bench share.
 *
 * One process emulates every node of a cluster except the target. The peers' identities (struct
 * world) are built once and then only read. The peers are divided among workers, each with its own
 * thread, epoll set and counters. The main thread moves the workers through the phases, takes
 * samples and talks to the target's client port.
 *
 * The sections below are in call order: a file calls only files of earlier sections.
 */
#ifndef HEARSAY_BENCH_H
#define HEARSAY_BENCH_H

#include <pthread.h>
#include <stdatomic.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <sys/queue.h>

#include "cli/options.h"
#include "hearsay/base.h"
#include "hearsay/resp.h"
#include "hearsay/wire.h"
#include "os/sys.h"
#include "output/result.h"
#include "target/target.h"

enum {
    OUT_MAX = 256,           /* messages queued on one link, beyond which it is closed */
    SEEDS_MAX = 8,           /* peers that MEET the target and gossip about the others */
    PEER_CLIENT_PORT = 6379, /* announced to the target; with --answer the peers listen there */
    FRAME_MAX = 4 << 20,     /* above a message that names every node */
};

enum handle_kind {
    HANDLE_LISTEN,
    HANDLE_CONN,
    HANDLE_CLIENT,
    HANDLE_PORT,
    HANDLE_SERVER,
    HANDLE_WATCHER,
    HANDLE_HEARER
};

struct handle { /* the first member of everything an epoll set points to */
    enum handle_kind kind;
};

/* ---- where the peers listen (endpoints.c) ---- */

struct listener {
    struct handle handle;
    int fd;
    uint16_t port;
};

struct endpoints {
    bool is_loopback; /* one address per peer and one listener, instead of one port per peer */
    union address local;
    uint32_t peers_n, listeners_n;
    struct listener *listeners;
    struct listener client; /* --answer: the client port of all peers; otherwise its port is 0 */
};

/* Returns 0, or 2 after printing the reason. Call endpoints_close() in either case. */
int endpoints_open(struct endpoints *e, const struct target *t, uint32_t peers_n);
void endpoints_close(struct endpoints *e);
union address endpoint_address(const struct endpoints *e, uint32_t peer); /* with port 0 */
uint16_t endpoint_port(const struct endpoints *e, uint32_t peer);
/* The peer for which the listener accepted fd, or HS_NIL. */
uint32_t endpoint_peer(const struct endpoints *e, const struct listener *l, int fd);
/* The peer with this loopback address, which is in host order, or HS_NIL. */
uint32_t endpoint_peer_at(const struct endpoints *e, uint32_t address);
/* Starts to connect the peer to the target's bus. Returns the socket, or -1. */
int endpoint_dial(const struct endpoints *e, uint32_t peer, const struct target *t);

/* ---- who the peers are (overlay.c, world.c); read-only once built ---- */

struct world {
    uint32_t peers_n;
    uint32_t wanted;  /* healthy gossip entries in a stock message */
    uint8_t *headers; /* HS_HDR_LEN for each peer */
    uint8_t *entries; /* HS_GOSSIP_LEN for each peer, as gossiped when healthy */
    uint32_t *order;  /* a permutation of the peers */
    uint64_t no_slots_hash;
    uint32_t killed_n;
    bool *doomed;         /* by peer: crashes in a storm, or for --suspect */
    uint32_t reporters_n; /* only the peers below this number report suspects */
    uint8_t *records;     /* hearsayd peers: mesh frames with the records of all peers */
    uint32_t records_len;
};

bool overlay_build(struct world *w);
/* The time between two heartbeats on one link of the sparse mesh. */
uint32_t overlay_interval_ms(const struct options *o);
bool world_create(struct world *w, const struct options *o, const struct endpoints *e);
void world_destroy(struct world *w);
/* The peer with this id, or HS_NIL. */
uint32_t peer_of_id(const struct world *w, const uint8_t *id);

/* ---- counters (counts.c): each has one writer, and any thread reads them ---- */

enum fault { /* kinds of wrong replies */
             BAD_FRAME,
             BAD_SENDER,
             BAD_SLOTS,
             BAD_EPOCH,
             BAD_PORTS,
             BAD_FLAGS,
             BAD_COUNT,
             BAD_ENTRY_ID,
             BAD_ENTRY_ADDRESS,
             BAD_ENTRY_FLAGS,
             BAD_ENTRY_TWICE,
             BAD_SUSPECT,
             BAD_PUBLISH,
             BAD_REPLY,
             BAD_END,
             FAULTS,
};

const char *fault_name(enum fault f);

enum phase { PHASE_FORM, PHASE_LINK, PHASE_WARM, PHASE_MEASURE, PHASE_STOP };

struct bench {
    const struct options *o;
    struct world world;
    struct target target;
    struct endpoints endpoints;
    /* In publish mode, a further worker has all links that the peers dial, and no other work. The
     * flood on the target's links then delays no heartbeat in this tool. */
    struct worker *workers;
    uint32_t workers_n;
    atomic_bool *formed; /* by peer: the target has connected to it */
    atomic_int phase;
    _Atomic int64_t killed_at_ns; /* storm: 0 until the crash */
    _Atomic int64_t last_fail_ns;
    _Atomic uint64_t mesh_hash; /* the latest one that the target sent */
    _Atomic uint8_t *suspected; /* by peer: enum suspicion */
};

enum suspicion { ALIVE, DEAD, REPORTED_FAIL }; /* FAIL comes from the target */

struct conn;
struct client;
struct server;

/* The gossip of all peers at one moment. A change of state creates a new board, because queued
 * messages still point into the old board. */
struct board {
    struct board *older;
    uint8_t *entries;  /* healthy or FAIL, shuffled, twice, so that no window wraps */
    uint8_t *suspects; /* PFAIL: at the end of every message */
    uint32_t *place;   /* by peer: where in entries, or HS_NIL */
    uint32_t n, window_n, suspects_n;
};

struct worker {
    struct bench *b;
    uint32_t ix;
    pthread_t thread;
    int epoll_fd;
    struct hs_prng prng;
    _Atomic uint64_t counts[COUNTS];
    _Atomic uint64_t faults[FAULTS];
    char fault_text[FAULTS][ERROR_TEXT_MAX]; /* the first of each kind; read after the join */
    struct histogram latency;
    struct histogram lateness; /* of heartbeats, from their planned time until they are sent */
    uint32_t dials_from, dials_step; /* the peers whose links it dials; none if the step is 0 */
    struct board *board;             /* the newest; older ones stay until the end */
    uint32_t *seen;                  /* by peer: serial of the message that named it last */
    uint32_t serial;
    uint8_t *buf;               /* what recv() fills */
    struct conn **out;          /* by peer: our link to the target, or NULL */
    LIST_HEAD(, conn) conns;    /* all links of its peers, in both directions */
    pthread_mutex_t conns_lock; /* on loopback, the first worker accepts links for all workers */
    bool *linked;               /* by peer */
    struct conn *dirty;         /* links with unsent messages */
    struct client **clients;
    uint32_t clients_n;
    struct server *servers; /* client ports' connections */
    int64_t now_ns, second_at_ns, beat_from_ns, gossip_at_ns, renew_at_ns;
    uint64_t fails_shown;
    uint64_t beats; /* heartbeats sent since beat_from_ns */
    uint32_t connect_from, seed_window;
    bool killed;
};

void count_add(struct worker *w, enum count c, uint64_t n);
uint64_t count_sum(const struct bench *b, enum count c);
void fault(struct worker *w, enum fault f, const char *fmt, ...)
    __attribute__((format(printf, 3, 4)));
uint64_t faults_sum(const struct bench *b);

static inline bool owns(const struct worker *w, uint32_t peer)
{
    return w->dials_step > 0 && peer % w->dials_step == w->dials_from;
}

/* ---- links (conn.c) ---- */

enum out_kind { OUT_GOSSIP, OUT_HEARTBEAT, OUT_RECORDS, OUT_TREE };

/* A peer's place in the target's broadcast trees: always a leaf below the target. */
struct leaf {
    struct hs_announcement
        streams[3];    /* messages, tickets and counts; the key is 0 until announced */
    uint32_t received; /* bytes of runs that are not acknowledged yet */
    uint8_t frames[OUT_MAX][HS_TREE_HDR_LEN + HS_ANNOUNCEMENT_MAX]; /* by place in conn.out */
};

struct out_msg {
    uint8_t own[HS_MESH_HDR_LEN]; /* a heartbeat, or the start of a full header */
    const struct board *board;
    uint32_t window, suspects_n, len;
    enum out_kind kind;
};

struct conn {
    struct handle handle;
    struct stream stream;
    uint32_t peer;
    bool inbound, connecting, blocked, is_dirty, closed, greeted;
    bool is_meshed; /* mesh frames may be sent, and on an inbound link have been sent */
    struct conn *next_dirty;
    LIST_ENTRY(conn) of_worker;
    struct leaf *leaf; /* NULL until the target announces its messages here */
    uint8_t *part;     /* an incomplete frame */
    uint32_t part_n, part_max;
    uint32_t out_head, out_n, out_sent; /* out_sent: bytes of the first message */
    uint32_t flight_head, flight_n;
    int64_t opened_at_ns;
    uint64_t epoch;             /* the target's last epoch on this link */
    int64_t flight[WINDOW_MAX]; /* when each unanswered PING was due */
    struct out_msg out[OUT_MAX];
};

struct conn *conn_dial(struct worker *w, uint32_t peer);
void conn_accept_all(struct worker *w, const struct listener *l);
void conn_close(struct worker *w, struct conn *c, bool reset);
/* Resets the worker's links: those of crashed peers, or all of them. */
void conn_close_crashed(struct worker *w);
void conn_close_all(struct worker *w);
/* Handles an epoll event. Returns true if the link is open and may have bytes to read. */
bool conn_ready(struct worker *w, struct conn *c, uint32_t events);
void conn_flush_all(struct worker *w);
/* Queues a PING, PONG or MEET with gossip; window is HS_NIL for a random one. */
void conn_send(struct worker *w, struct conn *c, uint16_t type, uint32_t window);
/* These two queue a heartbeat of the sparse mesh, and the records of all peers. */
void conn_send_heartbeat(struct worker *w, struct conn *c, uint64_t flags);
void conn_send_records(struct worker *w, struct conn *c);
/* Queues the leaf's announcement, and acknowledges its runs. */
void conn_send_leaf(struct worker *w, struct conn *c, struct hs_announcement *a);
/* The latency counts from planned_ns. False if WINDOW_MAX PINGs are in flight. */
bool conn_ping(struct worker *w, struct conn *c, int64_t planned_ns);

/* ---- what peers do by themselves (board.c, storm.c, beat.c) ---- */

void beat_tick(struct worker *w);
/* Sends the heartbeats that are due. They are spread evenly, as in a real cluster, so each
 * heartbeat wakes an idle target. */
void beat_due(struct worker *w);
/* The time until the next heartbeat, up to the given limit. */
int64_t beat_rest_ns(const struct worker *w, int64_t most_ns);
void storm_tick(struct worker *w);
void storm_heard_fail(struct worker *w, const struct hs_view *v);
bool board_renew(struct worker *w);   /* applies the peers' current states */
void board_refresh(struct worker *w); /* updates the timestamps */
void board_destroy(struct board *b);

/* ---- whether a message is right (check.c), and the reply to it (recv.c) ---- */

/* Counts the message's faults. Returns false if it is unreadable or not from the target. */
bool check_frame(struct worker *w, struct conn *c, const struct hs_view *v);
void recv_ready(struct worker *w, struct conn *c);

/* ---- clients of the target (clients.c) ---- */

void clients_start(struct worker *w);
void clients_stop(struct worker *w);
void client_ready(struct worker *w, struct client *c, uint32_t events);

/* ---- clients of the peers (servers.c) ---- */

void servers_accept(struct worker *w);
void server_ready(struct worker *w, struct server *s);
void servers_end(struct worker *w);

/* ---- the event loop (worker.c) ---- */

bool worker_init(struct bench *b, uint32_t ix);
bool worker_start(struct worker *w);
void worker_join(struct worker *w);
void worker_fini(struct worker *w); /* after all workers were joined */

/* ---- runs (measure.c, run.c, compare.c) ---- */

/* The phases of a run, with the workers running. Returns 0, or 2 after printing the reason. */
int measure_run(struct bench *b, struct result *r, struct sample *samples);
/* Checks what the target knows at the end of a run. */
void outcome_check(struct bench *b, struct result *r);
/* Returns the exit status: 0 all replies were correct, 1 some were wrong, 2 it could not run. */
int run(const struct options *o, struct result *r, struct sample *samples);
int fleet_run(const struct options *o, struct result *r, struct sample *samples);
int subscribers_run(const struct options *o, struct result *r, struct sample *samples);
/* Runs any mode but broadcast and check once, and returns the exit status. */
int dispatch_run(const struct options *o, struct result *r, struct sample *samples);
int broadcast_run(const struct options *o);
int check_run(const struct options *o);
int compare_run(const struct options *o);
int tune_run(const struct options *o);
int echo_serve(uint16_t port, uint32_t reply_len); /* returns only on failure */
int echo_run(const struct options *o, struct result *r);

#endif
