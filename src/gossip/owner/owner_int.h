/* owner_int.h - the owner module's internal types and functions.
 *
 * Only the owner's thread uses struct hs_owner, except for `order`, `wake` and the atomic fields.
 *
 * With 64 MiB of send buffers in use, the owner stops reading all `in` rings. PUBLISH already waits
 * when pub/sub fills half of the send buffers, or when most links have a backlog. If the send
 * buffers are the cause, links with a backlog of 0.5 s drop and count their queued messages.
 *
 * Length: one thread's state, which all files of the module share.
 */
#ifndef HEARSAY_OWNER_INT_H
#define HEARSAY_OWNER_INT_H

#include "delivery_log.h"
#include "hearsay/owner.h"
#include "hearsay/topo_builder.h"
#include "load_log.h"
#include "owner_asks.h"
#include "troubles.h"

enum {
    OWNER_BATCH = 256,           /* entries per reactor and iteration, for fairness */
    OWNER_CHUNK_MIN = 64 * 1024, /* bytes; holds a few dozen heartbeats */
    /* A new chunk is started at this fill level, whatever the capacity. Touched pages stay
     * resident, and one slow link prevents the reuse of the whole chunk. */
    OWNER_CHUNK_FILL = 512 * 1024,
    OWNER_CHUNK_ALIGN = 16, /* alignment of each step's output and each message body */
    OWNER_CHUNKS_BYTES =
        HS_OWNER_SEND_BYTES,       /* total size limit, unless OWNER_CHUNKS_MIN chunks exceed it */
    OWNER_MEETS_MAX = 16,          /* CLUSTER MEET commands tracked for failure logging */
    OWNER_CHUNKS_MIN = 8,          /* one chunk is filled while the others are being sent */
    OWNER_CHUNKS_MAX = 1024,       /* = OWNER_CHUNKS_BYTES / OWNER_CHUNK_MIN */
    OWNER_LARGE_MAX = 32,          /* dedicated chunks for large messages, about 2 MiB each */
    OWNER_CACHES = 4,              /* shared copies of the gossip cache */
    OWNER_VIEWS = 4,               /* snapshots: 1 current, 2 for the event thread, 1 to fill */
    OWNER_PACE = 20,               /* after a snapshot or save, pause this many times its cost */
    OWNER_RETRY_MS = 100,          /* retry delay after an allocation failure */
    OWNER_REFRESH_MS = 1000,       /* snapshot interval if only timestamps change */
    OWNER_SMALL_NODES = 64,        /* larger clusters defer saves and make snapshots on demand */
    OWNER_QUEUE_MAX = 4096,        /* entries that wait for room in one reactor's ring */
    OWNER_PUBLISH_MAX = 256,       /* most messages of one client published per core step */
    OWNER_PUBSUB_N = 4096,         /* entries in an `out` ring at which PUBLISH waits */
    OWNER_PUBSUB_BYTES = 8 << 20,  /* reactor backlog (a few ms of work) that blocks PUBLISH */
    OWNER_NOTE_BURST = 32,         /* burst limit for each kind of log line */
    OWNER_NOTE_PER_S = 10,         /* sustained rate for each kind of log line */
    OWNER_STARVED_MS = 1,          /* poll interval while waiting for chunks or ring space */
    OWNER_TICK_WAIT_MS = 200,      /* longest delay of a tick while an `out` ring is full */
    OWNER_REST_MS = 2000,          /* longest sleep */
    OWNER_FORGET_MS = 10 * 1000,   /* interval for returning unused memory to the kernel */
    OWNER_QUIET_MS = 2000,         /* time without changes after which the state has converged */
    OWNER_BURST_MAX_MS = 600000,   /* a longer burst of changes is recorded in parts */
    OWNER_FLUSH_MS = 2000,         /* how long shutdown waits for peers to fetch messages */
    OWNER_BACKLOG_BYTES = 2 << 20, /* size of the delivery log at which publishers pause */
    OWNER_STOP_MS = 2000,          /* how long shutdown waits for the reactors */
};

/* 64 bits wide, so that products do not overflow. */
static const int64_t OWNER_NS_PER_MS = 1000000;

/* ---- chunks.c: memory the core encodes into ---- */

struct owner_chunks {
    struct hs_chunk *current; /* the chunk being filled */
    struct hs_chunk *free;    /* LIFO, so that surplus chunks stay untouched */
    struct hs_chunk *all[OWNER_CHUNKS_MAX];
    struct hs_chunk *large[OWNER_LARGE_MAX]; /* each holds one oversized message */
    uint32_t n, max, free_n, large_n;
    uint32_t size; /* capacity of a pooled chunk */
    bool is_short; /* pub/sub found no room since the last owner_demand_chunks() */
    uint64_t held; /* bytes in chunks that are neither current nor free */
};

/* Returns false if the first chunk cannot be allocated. */
bool owner_chunks_init(struct owner_chunks *p, uint32_t step_max);
void owner_chunks_fini(struct owner_chunks *p);
/* Returns a chunk with `need` free bytes, or NULL at the pool's limit or if out of memory. */
struct hs_chunk *owner_chunks_take(struct owner_chunks *p, uint32_t need);
/* Like owner_chunks_take(), for pub/sub: allows any size, but only half of the pool. Call
 * owner_chunks_unused() if the chunk ends up without a reference. */
struct hs_chunk *owner_chunks_take_for_publish(struct owner_chunks *p, uint32_t need);
void owner_chunks_unused(struct owner_chunks *p, struct hs_chunk *c);
/* Points `out` at a copy of out->len bytes of pub/sub. Returns false if the pool has no room. */
bool owner_chunks_copy(struct owner_chunks *p, const uint8_t *bytes, struct hs_out_send *out);
/* Marks n more bytes of the chunk as used. */
void owner_chunks_filled(struct hs_chunk *c, uint32_t n);
/* Releases one reference, and recycles a pooled chunk after its last reference. */
void owner_chunks_done(struct owner_chunks *p, struct hs_chunk *c);
/* Returns the pages of unreferenced chunks to the kernel. */
void owner_chunks_forget(struct owner_chunks *p);
/* Returns the number of references that reactors still hold. */
uint64_t owner_chunks_out(const struct owner_chunks *p);

/* ---- cache_copies.c: frozen gossip caches, which many messages share ---- */

struct owner_caches {
    struct hs_chunk v[OWNER_CACHES];
    struct hs_chunk *current; /* the copy that new outgoing messages refer to */
    uint32_t size;
};

void owner_caches_init(struct owner_caches *p, uint32_t size);
void owner_caches_fini(struct owner_caches *p);
/* Returns the number of references that reactors still hold. */
uint64_t owner_caches_out(const struct owner_caches *p);

/* ---- runs.c: lets reactors send directly from the core's retransmission buffer ---- */

struct owner_runs {
    struct hs_chunk blocks[HS_REPAIR_MIB + HS_LENT_BLOCKS_MAX];
    uint32_t touched_off; /* the end of the highest batch that was ever stored */
};

/* Copies a received batch to the repair buffer. True if the frame went back to its reactor. */
bool owner_runs_store(struct hs_owner *o, const struct hs_in *in, uint32_t off);
/* Points `out` at out->len bytes from this offset in the buffer. False: no memory. */
bool owner_runs_borrow(struct hs_owner *o, uint32_t off, struct hs_out_send *out);
/* Lends the block that contains this offset. Returns NULL if too many blocks are lent. */
struct hs_chunk *owner_runs_lend(struct hs_owner *o, uint32_t off);
void owner_runs_take_back(struct hs_owner *o);

/* ---- ports.c: the owner's output to one reactor ---- */

struct owner_port {
    struct hs_port ends;
    struct hs_out *queue; /* circular overflow queue for ends.out */
    uint32_t queue_at, queue_n, queue_max, reserve;
    struct hs_request *replies, **replies_end; /* intrusive list of replies that await ring space */
    uint64_t pubsub_in;                        /* total pub/sub bytes pushed */
    uint32_t lent_n;                           /* chunk references not yet returned */
    uint32_t log_next;    /* the first log position that was neither announced nor skipped */
    uint32_t announced_n; /* total log entries announced; wraps around */
    bool dirty;           /* the reactor must be woken */
    bool gave_back;       /* frames were returned: wake the reactor if it waits */
    bool stop_told;       /* HS_OUT_STOP was pushed, after all answers */
};

void owner_port_init(struct owner_port *p, struct hs_port ends, uint32_t conns_max);
void owner_port_fini(struct owner_port *p);
/* Returns false if there is no room. HS_OUT_CLOSE and HS_OUT_STOP always succeed. */
bool owner_port_push(struct owner_port *p, const struct hs_out *out);
void owner_port_reply(struct owner_port *p, struct hs_request *req);
/* Moves queued entries and replies into the ring until it is full. */
void owner_port_flush(struct owner_port *p);
/* Flushes the overflow queues, and wakes every reactor that has new work. */
void owner_post_wakes(struct hs_owner *o);
/* Records that the reactor returned a chunk reference. */
void owner_port_took_back(struct owner_port *p);
/* Whether the reactor's backlog and outstanding references are low enough for more pub/sub. */
bool owner_port_takes_pubsub(const struct owner_port *p);
/* Makes slow links give up their queued pub/sub, if pub/sub has found no chunk. */
void owner_demand_chunks(struct hs_owner *o);
/* Whether output waits for ring space. The owner then takes no input from this reactor. */
bool owner_port_is_blocked(const struct owner_port *p);

struct owner_bucket { /* token bucket for one kind of log line */
    uint32_t left;
    uint32_t dropped;
    int64_t filled_ms;
};

struct owner_burst { /* a series of state changes in quick succession */
    uint64_t version;
    int64_t first_ms, last_ms; /* first_ms is 0 outside a burst */
};

/* A CLUSTER MEET whose handshake is still pending. */
struct owner_meet {
    char ip[HS_IP_LEN];
    uint16_t port, cport; /* port is 0 in an unused entry */
    hs_ix node;           /* the core's node index; HS_NIL before the first connect */
    const char *error;    /* of the last attempt, or NULL */
    bool is_stalled;      /* that attempt has ended in the TLS handshake */
};

/* The actions of a step that need the event's frame, or must follow its delivery. They are valid
 * until the next step. A pointer is NULL if the step has no such action. */
struct step_result {
    const struct hs_action *deliver, *store, *ask;
    uint32_t relays_n;
    bool has_definitions; /* the frame is for the fetcher */
};

struct hs_owner {
    struct hs_core *core;
    struct hs_net *net;
    struct hs_tls *tls;
    struct hs_store *store;
    struct hs_snapshot *snapshot;
    struct hs_wake *wake, *published, *followed;
    void (*moved)(void *ctx);
    void *moved_ctx;
    char announced_ip[HS_IP_LEN], local_ip[HS_IP_LEN]; /* in the last snapshot */
    struct hs_fetcher *fetcher;
    struct hs_topo_builder *builder;
    struct hs_asks *asks;
    struct ask_admission admission;
    size_t results_size; /* the sum over all requests */
    struct hs_now now;   /* sampled once per batch */
    hs_mono ticked_at;   /* time of the core's last tick */
    int64_t now_ns;      /* now.mono in nanoseconds */
    int64_t forgot_ms;   /* when unused memory was last released */
    int64_t stepped_ns;  /* when the last step ended */
    bool in_frames;      /* consecutive frames reuse stepped_ns, which saves a clock read */
    struct hs_actions acts;
    struct owner_chunks chunks;
    struct owner_caches caches;
    struct owner_runs runs;
    struct owner_deliveries log;
    struct owner_port *ports;
    uint32_t ports_n;
    uint32_t *closed;         /* per link index: 1 + the generation last sent HS_OUT_CLOSE */
    struct hs_dial *undialed; /* connects that could not be queued, to be reported as failed */
    uint32_t undialed_n, undialed_max;

    struct hs_request *answers, **answers_end;     /* replies held until the snapshot is current */
    bool answers_show;                             /* some held reply needs a current snapshot */
    struct hs_request *asked;                      /* commands that the core has not answered yet */
    struct hs_request *shutdowns;                  /* answered when the owner stops */
    struct hs_request *publishes, **publishes_end; /* FIFO of delayed PUBLISH requests */
    int64_t expires_ms;     /* the earliest timeout among those requests, or 0 */
    bool publishes_starved; /* the first delayed PUBLISH waits for a chunk */
    uint32_t publish_sends; /* number of actions of the last PUBLISH step */
    struct hs_request *rewrites, **rewrites_end; /* FIFO; the store thread runs the first */
    uint64_t rewrites_n;                         /* completed CONFIG REWRITE requests */
    void (*shutdown)(void *ctx);
    void *shutdown_ctx;
    struct hs_rewriter rewrite;
    void (*missed)(void *ctx, const char *publisher, uint64_t n);
    void *missed_ctx;
    uint64_t undelivered_n; /* lost messages that were not reported yet */
    int64_t undelivered_ms; /* when lost messages were last reported */
    int64_t busy_until_ms;  /* as the reactors know it */
    bool has_backlog;       /* the value last sent with HS_CMD_BACKLOG */
    bool is_flushing;       /* shutting down: PUBLISH waits */

    struct hs_conf conf;
    uint64_t conf_n;  /* configuration version */
    int64_t tuned_ms; /* when the reactors were last reconfigured */
    struct hs_now started;
    struct hs_published *views[OWNER_VIEWS];
    struct hs_published *shown; /* the current snapshot */
    const struct hs_topo *seen; /* shown->topo, which supplies node names for the log */
    uint64_t published_version;
    bool published_stale; /* the snapshot is outdated although the core's version is unchanged */
    int64_t published_ns, publish_cost_ns;
    int64_t postponed_ns; /* since when a due snapshot has waited for its memory, or 0 */
    int64_t gap_ns;       /* the pause after a large fleet's last snapshot */
    int64_t shown_ns;     /* when snapshot consumers were last woken */

    bool (*take_routine)(void *ctx, const struct hs_published *p);
    void *take_routine_ctx;
    uint64_t save_seq, saved_seq;
    uint64_t drain_seq; /* of the save that has the last HS_CMD_DRAIN */
    bool save_pending, save_sync;
    int64_t save_ns, save_cost_ns;
    int64_t save_deferred_ns; /* until when the pending save may wait; 0: it is not deferred */
    int64_t save_latest_ns;   /* upper bound of save_deferred_ns */
    uint64_t save_failures;   /* hs_store_failures() at the last full save */
    uint64_t failures_told;   /* hs_store_failures() as last reported to the core */
    uint32_t saved_nodes_n;   /* node count of the last full save */

    struct owner_bucket notes[HS_NOTES];
    struct load_log load_log;
    struct troubles troubles;
    struct owner_meet meets[OWNER_MEETS_MAX];
    uint32_t meets_n;
    struct owner_bucket denied; /* rate limit for logging bus-allow refusals */
    uint64_t counters[HS_OWNER_COUNTERS];
    struct hs_histogram histograms[HS_OWNER_HISTOGRAMS];
    struct owner_burst burst;
    uint64_t save_given_seq; /* sequence number of the last submitted save */
    uint64_t saves_ended;    /* saved sequence number plus failures, at the last check */
    int64_t save_waits_ms;   /* when the store began its current save; 0 if idle */
    bool starved;            /* no chunk is free */
    struct hs_cmd order;     /* mailbox of hs_owner_order(), guarded by order_state */
    atomic_int order_state;
    _Atomic(struct hs_request *) conf_order; /* or NULL */
    bool has_taken_conf_order;
    _Atomic uint32_t leaves_n; /* times that this node has left its fleet */
    atomic_bool stop;
    _Atomic int64_t deadline_ms;  /* of the stop, or 0 */
    atomic_int_least64_t beat_ms; /* ticked_at, for other threads */
};

/* step.c */
/* Runs one event through the core and dispatches the actions. Requires owner_may_step(). */
void owner_step(struct hs_owner *o, const struct hs_event *ev);
/* Like owner_step(), but the caller must do the result's work, and end with owner_relay(). */
struct step_result owner_step_unrelayed(struct hs_owner *o, const struct hs_event *ev);
/* Like owner_step_unrelayed(), but encodes into the given chunk. */
struct step_result owner_step_into(struct hs_owner *o, struct hs_chunk *chunk,
                                   const struct hs_event *ev);
/* Whether a chunk has room for the output of one step. */
bool owner_may_step(struct hs_owner *o);

/* iteration.c */
void owner_look_at_clocks(struct hs_owner *o);
void owner_turn(struct hs_owner *o);
void owner_take_back_chunks(struct hs_owner *o);
void owner_give_back_frame(struct owner_port *p, struct hs_frame *frame);

/* idle.c */
/* Sleeps until work arrives or a deadline is due. */
void owner_idle(struct hs_owner *o);
void owner_await_reactors(struct hs_owner *o); /* briefly, without taking a turn */

/* cache_copies.c: makes a new copy of the gossip cache if one is due and a buffer is free. */
void owner_cache_renew(struct hs_owner *o);
/* Publishes a new prefilter table to the reactors if one is due. */
void owner_table_renew(struct hs_owner *o);

/* own_commands.c */
bool owner_order_waits(struct hs_owner *o);
/* Runs the pending internal command. Requires owner_order_waits() and owner_may_step(). */
void owner_order_take(struct hs_owner *o);
/* Call after each iteration's snapshot. */
void owner_order_finish(struct hs_owner *o);

/* stop.c */
/* Delays shutdown until other nodes hold every message whose PUBLISH was acknowledged. */
void owner_flush_stream(struct hs_owner *o);
void owner_wind_down(struct hs_owner *o);

/* dispatch.c: executes the actions of the step that was just encoded into `chunk`. */
struct step_result owner_dispatch(struct hs_owner *o, struct hs_chunk *chunk);
/* Executes the last step's HS_ACT_RELAY actions. Call after owner_chunks_filled(). */
void owner_relay(struct hs_owner *o, const struct step_result *r);
void owner_close(struct hs_owner *o, struct hs_conn_id conn);
/* Closes the link with this index, if the link is up and bus-allow excludes its peer. */
void owner_review_link(struct hs_owner *o, uint32_t ix);
void owner_review_links(struct hs_owner *o);

/* bus_access.c */
/* Assigns an accepted connection to a reactor, or closes it if bus-allow excludes the peer. */
void owner_adopt(struct hs_owner *o, const struct hs_in *in);
/* Both count and log a refusal. */
bool owner_may_dial(struct hs_owner *o, const char *ip);
bool owner_may_keep(struct hs_owner *o, const struct hs_link_up *ends);

/* requests.c */
void owner_request(struct hs_owner *o, struct hs_request *req);
void owner_adopt_conf(struct hs_owner *o, struct hs_request *req); /* without an answer */

/* answers.c */
void owner_answer(struct hs_owner *o, struct hs_request *req);
/* Queues the reply to a command for which the core has emitted HS_ACT_REPLY. */
void owner_command_answered(struct hs_owner *o, struct hs_request *req);
/* At shutdown, refuses the commands that the core has not answered. */
void owner_commands_abandon(struct hs_owner *o);
/* Marks the rest of a request as refused because of shutdown. The caller sends the reply. */
void owner_request_refuse(struct hs_request *req);
/* Returns finished requests to their reactors. Call after publishing their effects. */
void owner_answers_flush(struct hs_owner *o);

/* pubsub.c */
void owner_publish(struct hs_owner *o, struct hs_request *req);
/* Resumes delayed PUBLISH requests in order, until one has to wait again. */
void owner_publishes_resume(struct hs_owner *o);
/* Whether a delayed PUBLISH can now proceed. */
bool owner_publishes_ready(const struct hs_owner *o);
/* Whether the first delayed PUBLISH waits for other nodes, so polling cannot help. */
bool owner_publishes_await_cluster(const struct hs_owner *o);
/* Whether most links with pub/sub have a backlog, which also delays publishers. */
bool owner_links_are_behind(const struct hs_owner *o);
/* At shutdown, refuses the delayed PUBLISH requests. */
void owner_publishes_abandon(struct hs_owner *o);
/* Tells the core about waiting publishers and about a backlog of deliveries. */
void owner_pubsub_report(struct hs_owner *o);
/* Stores a frame that the core has just processed, and delivers it to local subscribers, as the
 * core requested. Returns true if the frame was returned to its reactor. */
bool owner_keep_frame(struct hs_owner *o, const struct hs_in *in, const struct hs_event *ev,
                      const struct step_result *r);
/* Announces a new snapshot to reactors with subscribers, whose shard channels may have moved. */
void owner_tell_changed(struct hs_owner *o);

/* rewrite.c */
void owner_rewrite(struct hs_owner *o, struct hs_request *req);
/* Replies to a CONFIG REWRITE that the store thread has finished, and starts the next. */
void owner_rewrites_take(struct hs_owner *o);
bool owner_rewrites_ready(const struct hs_owner *o);
/* At shutdown, refuses the rewrites that have not started. */
void owner_rewrites_abandon(struct hs_owner *o);

/* saves.c */
void owner_save_wanted(struct hs_owner *o, const struct hs_action *a);
int64_t owner_save_due_ns(const struct hs_owner *o); /* INT64_MAX: nothing is pending */
void owner_save_if_due(struct hs_owner *o);
bool owner_drain_is_unsaved(const struct hs_owner *o);
/* Returns false if out of memory. */
bool owner_save_first(struct hs_owner *o);
void owner_save_last(struct hs_owner *o);

/* snapshots.c */
void owner_snapshot_if_due(struct hs_owner *o);
/* Lets a large fleet's next snapshot precede the next batch of news. */
void owner_snapshot_soon(struct hs_owner *o);
/* Returns when the next snapshot or save is due. */
int64_t owner_snapshot_next_ns(const struct hs_owner *o);

/* views.c */
/* Whether a snapshot would need new memory only because a reader still has the last but one. */
bool owner_views_are_busy(struct hs_owner *o);
/* Returns an unpublished snapshot with the current topology. If out of memory, counts the failure
 * and returns NULL. */
struct hs_published *owner_view_renew(struct hs_owner *o);
void owner_views_fini(struct hs_owner *o);
/* The interval for waking snapshot consumers while only timestamps change. */
int64_t owner_show_after_ms(const struct hs_owner *o);

/* measure.c */
/* Records the metrics of the iteration that began at o->now_ns. */
void owner_measure(struct hs_owner *o);

/* meets.c: tracks each CLUSTER MEET through its connection attempts. owner_meet_told() returns true
 * if it has logged the note, which the caller then skips. */
void owner_meet_asked(struct hs_owner *o, const struct hs_cmd *cmd);
void owner_meet_dialed(struct hs_owner *o, const char *ip, uint16_t cport, hs_ix node);
void owner_meet_failed(struct hs_owner *o, hs_ix node, const struct hs_in_dial_failed *failure);
bool owner_meet_told(struct hs_owner *o, const struct hs_action *a);

/* log_lines.c */
void owner_note(struct hs_owner *o, const struct hs_action *a);
static inline bool owner_has_subscribers(const struct hs_owner *o)
{
    for (uint32_t r = 0; r < o->ports_n; r++)
        if (hs_net_has_subscribers(o->net, r))
            return true;
    return false;
}

/* Reports n messages that local subscribers will never get. An unknown publisher is all zeros. */
void owner_missed(struct hs_owner *o, const struct hs_node_id *publisher, uint64_t n);
/* Logs how many lines were suppressed, where the rate limit allows. Call periodically. */
void owner_notes_flush(struct hs_owner *o);
/* The values that owner_note_text() substitutes into a log template. */
struct owner_note_args {
    const struct hs_node_id *node, *other; /* NULL for none */
    const char *node_name, *other_name;    /* "" for none */
    const char *ip;                        /* ip and port are set for HS_NOTE_MEET_UNANSWERED */
    uint16_t port;
    int64_t number, offset;
    uint32_t rank;
};
enum hs_log_level owner_note_text(enum hs_note note, const struct owner_note_args *args, char *buf,
                                  size_t n);
/* Whether the rate limit allows a line. If so, *dropped gets the number of suppressed lines. */
bool owner_bucket_take(struct owner_bucket *b, int64_t now_ms, uint32_t *dropped);

/* ---- checkpoint.c ---- */

/* False if out of memory. */
bool owner_restore(struct hs_owner *o, const struct hs_owner_conf *conf);

#endif
