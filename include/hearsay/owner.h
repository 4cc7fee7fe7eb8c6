/* owner.h - the single thread that owns the cluster state.
 *
 * The owner feeds the reactors' input to the core, turns the core's actions into sends, saves and
 * log lines, and publishes snapshots ("views") for other threads. It never waits for a socket, a
 * file or a client. It waits for a lock only during a brief exchange.
 *
 * Threads: hs_owner_run() needs its own thread. Any thread may call hs_owner_stop().
 */
#ifndef HEARSAY_OWNER_H
#define HEARSAY_OWNER_H

#include "hearsay/base.h"
#include "hearsay/conf.h"
#include "hearsay/core.h"
#include "hearsay/published.h"
#include "hearsay/reactor.h"
#include "hearsay/store.h"
#include "hearsay/sync.h"
#include "hearsay/tls.h"
#include "hearsay/wire_checkpoint.h"

struct hs_owner;
struct hs_ask_result; /* asks.h */

/* A client session allocates a request, and lends it to the owner until the reply. */
enum hs_request_kind {
    HS_REQ_COMMAND,  /* runs `cmd`; the result is in `err` and `number` */
    HS_REQ_CONF,     /* applies `conf`, a complete and validated configuration */
    HS_REQ_SHUTDOWN, /* returns when the owner stops; the client gets no reply */
    HS_REQ_SLEEP,    /* DEBUG SLEEP: blocks the owner for `number` ms */
    HS_REQ_ACCUSERS, /* lists the nodes that report cmd.id as failing; `number` is their count */
    HS_REQ_PUBLISH,  /* publishes the messages left in `cmd`, and fills `receivers` */
    HS_REQ_REPLY,    /* cmd.publish has a question's token as its channel, and the reply */
    HS_REQ_REWRITE,  /* saves the configuration; if `number` is not 0, see `why` */
    HS_REQ_REFRESH,  /* answered once the published view is current; see refresh_at_ms */
};

enum { HS_WHY_MAX = 512 };
enum { HS_OWNER_SEND_BYTES = 64 << 20 }; /* limit on all send buffers together */

/* CONFIG REWRITE. `run` is a task of the store thread, and sets `why` if it fails. */
struct hs_rewriter {
    bool (*run)(void *ctx, char why[HS_WHY_MAX]);
    void *ctx;
};

struct hs_request {
    enum hs_request_kind kind;
    struct hs_conn_id conn; /* the client that gets the reply */
    struct hs_cmd cmd;
    struct hs_conf *conf;     /* HS_REQ_CONF: session-owned */
    uint64_t conf_n;          /* HS_REQ_CONF: the version that was edited; refused if outdated */
    struct hs_tls_keys *keys; /* HS_REQ_CONF: new TLS keys, which the owner takes over; or NULL */
    struct hs_accuser *accusers; /* HS_REQ_ACCUSERS: session-owned result array */
    uint32_t accusers_max;
    struct hs_rewriter rewrite; /* HS_REQ_REWRITE: owner only */
    char *why;                  /* HS_REQ_REWRITE: session-owned, HS_WHY_MAX bytes of error text */
    struct hs_receivers *receivers;           /* HS_REQ_PUBLISH: session-owned, one per message */
    _Atomic enum hs_client_presence presence; /* of the client of its asks; the session sets this */
    enum hs_cmd_err err;
    int64_t number;
    int64_t arrived_ms;      /* owner only: monotonic */
    int64_t expires_ms;      /* owner only: the monotonic time of an ask's timeout */
    size_t results_size;     /* owner only: the results that wait for the request's other asks */
    uint32_t waits;          /* owner only: deliveries that reactors have not confirmed */
    struct hs_request *next; /* owner only: list link */
};

/* The short, stable name of an enum hs_owner_counter: "batches", "step_ns_max", ... */
const char *hs_owner_counter_name(uint32_t i);

struct hs_owner_conf {
    const struct hs_conf *conf; /* is copied */
    struct hs_core_opts core;
    const struct hs_topo *boot;
    struct hs_checkpoint_reader checkpoint; /* of the previous process; may be empty */
    bool follows_restart;                   /* that process has left a checkpoint, valid or not */
    struct hs_net *net;
    struct hs_links *links; /* link_facts.h; may be NULL */
    struct hs_tls *tls;     /* NULL without TLS */
    uint32_t reactors;
    struct hs_store *store;
    struct hs_snapshot *snapshot;
    struct hs_wake *wake;      /* unused with conf.inline_reactor: the reactor's serves both */
    struct hs_wake *published; /* posted for new snapshots; may be NULL */
    /* If set, gets each new snapshot first. After true, `published` is posted only now and then. */
    bool (*take_routine)(void *ctx, const struct hs_published *p);
    void *take_routine_ctx;
    struct hs_wake *followed;    /* posted for snapshots with a change; may be NULL */
    void (*shutdown)(void *ctx); /* called for a client's SHUTDOWN */
    void *shutdown_ctx;
    struct hs_rewriter rewrite;
    /* Called when n pub/sub messages were lost. `publisher` is "" if unknown. May be NULL. */
    void (*missed)(void *ctx, const char *publisher, uint64_t n);
    void *missed_ctx;
    /* Called once a snapshot shows another announced or local address of this node. May be NULL. */
    void (*moved)(void *ctx);
    void *moved_ctx;
};

/* Submits the first save; call hs_store_flush() before starting the other threads. Returns NULL if
 * out of memory. */
struct hs_owner *hs_owner_create(const struct hs_owner_conf *conf);
void hs_owner_destroy(struct hs_owner *o);
/* Runs until hs_owner_stop(), then submits a final save and tells the reactors to stop. With
 * conf.inline_reactor, call it between hs_reactor_open() and hs_reactor_finish(). */
void hs_owner_run(struct hs_owner *o);
void hs_owner_stop(struct hs_owner *o);
/* Shortens the waits of the stop, so that they end before the deadline. Call before the stop. */
void hs_owner_limit_stop(struct hs_owner *o, hs_mono deadline);
/* Call after hs_owner_run() has returned. The result is that of hs_core_checkpoint(). */
bool hs_owner_checkpoint(struct hs_owner *o, struct hs_checkpoint_writer *w);
/* Queues an internal command, from any thread. cmd->token must be 0: there is no reply, and the
 * result appears in the snapshot. The copy is shallow, so referenced data must stay valid. Returns
 * false if an earlier command is still pending. */
bool hs_owner_order(struct hs_owner *o, const struct hs_cmd *cmd);
/* Queues a request of the kind HS_REQ_CONF without a client, from one thread. The owner borrows the
 * request while hs_owner_has_conf_order() is true. By then, the snapshot has the result. */
void hs_owner_order_conf(struct hs_owner *o, struct hs_request *req);
bool hs_owner_has_conf_order(const struct hs_owner *o);
/* How often this node has finished leaving its fleet. Any thread. */
uint32_t hs_owner_leaves(const struct hs_owner *o);
/* Returns the monotonic time of the last tick, which stops advancing if the owner hangs or runs out
 * of send buffers. Thread-safe. */
int64_t hs_owner_ticked_ms(const struct hs_owner *o);

void hs_owner_core_conf(const struct hs_conf *conf, struct hs_core_conf *out);
void hs_owner_net_tune(const struct hs_conf *conf, struct hs_net_tune *out);

#endif
