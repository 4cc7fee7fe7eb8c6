/* owner.h - the one thread that owns the cluster state.
 *
 * Takes what the reactors pushed, applies it to the core, turns the core's
 * actions into entries for the reactors, saves and log lines, and publishes
 * what readers may see. Never waits for a socket, a file or a client, and for a lock
 * only while another thread hands something over.
 *
 * Threads: hs_owner_run() on its own thread; hs_owner_stop() from any. The
 *          published view is read through the snapshot.
 */
#ifndef HEARSAY_OWNER_H
#define HEARSAY_OWNER_H

#include "hearsay/base.h"
#include "hearsay/conf.h"
#include "hearsay/core.h"
#include "hearsay/net.h"
#include "hearsay/published.h"
#include "hearsay/store.h"
#include "hearsay/sync.h"
#include "hearsay/tls.h"

struct hs_owner;

/* What a client session asks of the owner. Allocated by the session, opaque to
 * net, owned by the owner until it is answered. */
enum hs_request_kind {
    HS_REQ_COMMAND,  /* cmd; err and number are the outcome */
    HS_REQ_CONF,     /* conf: adopt these values (a validated whole) */
    HS_REQ_SHUTDOWN, /* answered when the owner stops: say nothing then */
    HS_REQ_SLEEP,    /* number: ms the owner is to stand still (DEBUG SLEEP) */
    HS_REQ_ACCUSERS, /* cmd.id; accusers, number: how many accuse that node */
    HS_REQ_PUBLISH,  /* cmd: what is left to publish; receivers */
    HS_REQ_REWRITE,  /* conf, path, why: write the newest values there; number 0, or else why */
    HS_REQ_REFRESH,  /* answered once the published view is current; see refresh_at_ms */
};

enum { HS_WHY_MAX = 512 };
enum { HS_OWNER_SEND_BYTES = 64 << 20 }; /* of all messages that wait for the reactors */

/* Of one message of HS_REQ_PUBLISH: how many of our own clients got it. */
struct hs_receivers {
    struct hs_request *of;
    uint32_t n;
};

struct hs_request {
    enum hs_request_kind kind;
    struct hs_conn_id conn; /* set by net: where the answer goes */
    struct hs_cmd cmd;
    struct hs_conf *conf;        /* HS_REQ_CONF; HS_REQ_REWRITE: room for it; stays the session's */
    uint64_t conf_n;             /* HS_REQ_CONF: of the view it changes; refused if not newest */
    struct hs_tls_keys *keys;    /* HS_REQ_CONF: to be adopted with it, the owner's then; or NULL */
    struct hs_accuser *accusers; /* HS_REQ_ACCUSERS: stays the session's; the first of them */
    uint32_t accusers_max;
    const char *path;               /* HS_REQ_REWRITE: of the file */
    char *why;                      /* HS_REQ_REWRITE: HS_WHY_MAX bytes, the session's */
    struct hs_receivers *receivers; /* HS_REQ_PUBLISH: one for each of cmd.publish, the session's */
    enum hs_cmd_err err;
    int64_t number;
    uint32_t waits;          /* the owner's: deliveries that reactors have not told it of yet */
    struct hs_request *next; /* the owner's, while it has the request */
};

/* The short, stable name of an enum hs_owner_counter: "batches", "step_ns_max", ... */
const char *hs_owner_counter_name(uint32_t i);

struct hs_owner_conf {
    struct hs_conf conf;
    struct hs_core_opts core;
    const struct hs_topo *boot;
    struct hs_net *net;
    struct hs_tls *tls; /* NULL without TLS */
    uint32_t reactors;
    struct hs_store *store;
    struct hs_snapshot *snapshot;
    struct hs_wake *wake;
    struct hs_wake *published;   /* posted after each publication; NULL: nobody waits for them */
    void (*shutdown)(void *ctx); /* a client asked for it */
    void *shutdown_ctx;
    /* This node has missed n messages of a publisher, whose ID is "" if unknown. May be NULL. */
    void (*missed)(void *ctx, const char *publisher, uint64_t n);
    void *missed_ctx;
};

/* Submits a first save: hs_store_flush() before anything else runs. NULL: no memory. */
struct hs_owner *hs_owner_create(const struct hs_owner_conf *conf);
void hs_owner_destroy(struct hs_owner *o);
/* Until hs_owner_stop(): then a last save is submitted, reactors are told to
 * stop, and it returns. */
void hs_owner_run(struct hs_owner *o);
void hs_owner_stop(struct hs_owner *o);
/* From any thread: has the owner carry out a command of this process's own, which has
 * no token: what comes of it shows in the view. Ranges and the like are not copied.
 * False: another one waits still. */
bool hs_owner_order(struct hs_owner *o, const struct hs_cmd *cmd);
/* How often this node has finished leaving its fleet. Any thread. */
uint32_t hs_owner_leaves(const struct hs_owner *o);
/* From any thread: the monotonic moment of the last tick. It stands still when
 * the owner hangs, or cannot go on for want of chunks. */
int64_t hs_owner_ticked_ms(const struct hs_owner *o);

/* What the core is to be told of a configuration. */
void hs_owner_core_conf(const struct hs_conf *conf, struct hs_core_conf *out);
/* And the reactors. */
void hs_owner_net_tune(const struct hs_conf *conf, struct hs_net_tune *out);

#endif
