/* owner_int.h - shared inside the owner's module.
 *
 * All of struct hs_owner but `stop` and `beat_ms` belongs to who holds its `state`: the
 * owner's thread, or while that sleeps a reactor, for a turn.
 */
#ifndef HEARSAY_OWNER_INT_H
#define HEARSAY_OWNER_INT_H

#include "hearsay/owner.h"

enum {
    OWNER_BATCH = 256,           /* entries of one reactor per turn: no reactor starves another */
    OWNER_CHUNK_MIN = 64 * 1024, /* a few dozen heartbeats */
    /* A chunk with so much in it is given up for another, however large it is: its
     * pages stay, and one slow link keeps all of them from being used again. */
    OWNER_CHUNK_FILL = 512 * 1024,
    OWNER_CHUNK_ALIGN = 16, /* where the next step or body begins */
    OWNER_CHUNKS_BYTES =
        HS_OWNER_SEND_BYTES,       /* in all chunks together, unless OWNER_CHUNKS_MIN need more */
    OWNER_MEETS_MAX = 16,          /* CLUSTER MEETs of which the end is told */
    OWNER_CHUNKS_MIN = 8,          /* one being filled, others on their way */
    OWNER_CHUNKS_MAX = 1024,       /* = OWNER_CHUNKS_BYTES / OWNER_CHUNK_MIN */
    OWNER_LARGE_MAX = 32,          /* chunks of a single large message, 2 MiB and a bit each */
    OWNER_CACHES = 4,              /* one in use, others on their way; else gossip is copied */
    OWNER_VIEWS = 4,               /* the published one, the event thread's two, one to fill */
    OWNER_PACE = 20,               /* copies of the state take this part of the time at most */
    OWNER_RETRY_MS = 100,          /* after there was no memory for one */
    OWNER_REFRESH_MS = 1000,       /* between two views, if only times move */
    OWNER_SMALL_NODES = 64,        /* above, saves are deferred and views are made on demand */
    OWNER_QUEUE_MAX = 4096,        /* entries that wait for room in one reactor's ring */
    OWNER_PUBLISH_MAX = 64,        /* messages of one client in a step */
    OWNER_PUBSUB_N = 4096,         /* entries in one reactor's ring: publishes wait */
    OWNER_PUBSUB_BYTES = 8 << 20,  /* of pub/sub in it, the same: some ms of sending */
    OWNER_NOTE_BURST = 32,         /* log lines of one kind at once */
    OWNER_NOTE_PER_S = 10,         /* and per second after that */
    OWNER_STARVED_MS = 1,          /* how soon to look again for room nobody announces */
    OWNER_TICK_WAIT_MS = 200,      /* for reactors with full ways out; then it ticks anyway */
    OWNER_REST_MS = 2000,          /* longest sleep: a view is due before, once a second */
    OWNER_FORGET_MS = 10 * 1000,   /* between two times that unused memory is given back */
    OWNER_QUIET_MS = 2000,         /* without a change: the view has settled */
    OWNER_BURST_MAX_MS = 600000,   /* one that never settles is counted so often */
    OWNER_FLUSH_MS = 2000,         /* how long a stop waits for other nodes to fetch our messages */
    OWNER_BACKLOG_BYTES = 2 << 20, /* undelivered in one reactor: our parents must wait */
    OWNER_STOP_MS = 2000,          /* how long a stop waits for the reactors */
};

/* Wide, so that products are. */
static const int64_t OWNER_NS_PER_MS = 1000000;

/* ---- chunks.c: memory the core encodes into ---- */

struct owner_chunks {
    struct hs_chunk *current; /* being filled; NULL before the first step */
    struct hs_chunk *free;    /* last returned first, so that cold ones stay cold */
    struct hs_chunk *all[OWNER_CHUNKS_MAX];
    struct hs_chunk *large[OWNER_LARGE_MAX]; /* of messages too large for the others */
    uint32_t n, max, free_n, large_n;
    uint32_t size; /* bytes of a chunk */
    uint64_t held; /* bytes in chunks that are neither current nor free */
};

/* False if there is no memory for the first one. */
bool owner_chunks_init(struct owner_chunks *p, uint32_t step_max);
void owner_chunks_fini(struct owner_chunks *p);
/* A chunk with room for need bytes, or NULL: the bound is reached, or memory is. */
struct hs_chunk *owner_chunks_take(struct owner_chunks *p, uint32_t need);
/* The same for a message of pub/sub, which may be of any size but must leave
 * chunks for the rest. If nothing was borrowed from it: owner_chunks_unused(). */
struct hs_chunk *owner_chunks_take_for_publish(struct owner_chunks *p, uint32_t need);
/* Whether pub/sub may take `need` more bytes. */
bool owner_chunks_have_room(const struct owner_chunks *p, uint32_t need);
void owner_chunks_unused(struct owner_chunks *p, struct hs_chunk *c);
/* Points `out` at a copy of out->len bytes of pub/sub. False: no room. */
bool owner_chunks_copy(struct owner_chunks *p, const uint8_t *bytes, struct hs_out *out);
/* n bytes at the chunk's end were filled. */
void owner_chunks_filled(struct hs_chunk *c, uint32_t n);
/* One entry that borrowed from the chunk, or from a gossip cache, is done. */
void owner_chunks_done(struct owner_chunks *p, struct hs_chunk *c);
/* Gives back the memory of those that nobody reads. */
void owner_chunks_forget(struct owner_chunks *p);
/* Entries that were pushed and have not come back. */
uint64_t owner_chunks_out(const struct owner_chunks *p);

/* ---- cache_copies.c: frozen gossip caches, which many messages share ---- */

struct owner_caches {
    struct hs_chunk v[OWNER_CACHES];
    struct hs_chunk *current; /* windows the core names are of this one */
    uint32_t size;
};

void owner_caches_init(struct owner_caches *p, uint32_t size);
void owner_caches_fini(struct owner_caches *p);
/* Entries that were pushed and have not come back. */
uint64_t owner_caches_out(const struct owner_caches *p);

/* ---- runs.c: the core's repair buffer, lent to reactors ---- */

struct owner_runs {
    struct hs_chunk blocks[HS_REPAIR_MIB + HS_LENT_BLOCKS_MAX];
    size_t size;        /* without the spare blocks */
    uint32_t store_off; /* of the last HS_ACT_STORE */
    bool is_store_due, has_huge_pages;
};

/* Carries out HS_ACT_STORE. True if that has returned the frame to its reactor. */
bool owner_runs_store(struct hs_owner *o, const struct hs_in *in);
/* Points `out` at out->len bytes from this offset in the buffer. False: no memory. */
bool owner_runs_borrow(struct hs_owner *o, uint32_t off, struct hs_out *out);
void owner_runs_take_back(struct hs_owner *o);

/* ---- ports.c: the way to one reactor ---- */

struct owner_port {
    struct hs_port ends;
    struct hs_out *queue; /* a circle: what found no room in ends.out */
    uint32_t queue_at, queue_n, queue_max, reserve;
    struct hs_request *replies, **replies_end; /* need no room: a list through the requests */
    uint64_t pubsub_in;                        /* bytes of pub/sub pushed, ever */
    uint32_t lent_n;                           /* entries with a chunk that are not back */
    bool dirty;                                /* its wake is to be posted, */
    bool gave_back;                            /* or only if it waits for frames */
    bool stop_told;                            /* HS_OUT_STOP was pushed, after all answers */
};

void owner_port_init(struct owner_port *p, struct hs_port ends, uint32_t conns_max);
void owner_port_fini(struct owner_port *p);
/* False: no room, and the caller has a policy. Never for CLOSE and STOP. */
bool owner_port_push(struct owner_port *p, const struct hs_out *out);
void owner_port_reply(struct owner_port *p, struct hs_request *req);
/* Moves what waits into the ring as far as there is room. */
void owner_port_flush(struct owner_port *p);
/* An entry with a chunk came back. */
void owner_port_took_back(struct owner_port *p);
/* Whether more of pub/sub may be pushed: the reactor has taken most of what was, and
 * most has come back. */
bool owner_port_takes_pubsub(const struct owner_port *p);
/* Bytes of pub/sub that the reactor has not queued on a link or delivered yet. */
uint64_t owner_port_backlog(const struct owner_port *p);
/* Something waits: take nothing more from this reactor. */
bool owner_port_is_blocked(const struct owner_port *p);

/* ---- the owner ---- */

struct owner_bucket { /* log lines of one kind */
    uint32_t left;
    uint32_t dropped;
    int64_t filled_ms;
};

struct owner_burst { /* changes of the view that follow each other closely */
    uint64_t version;
    int64_t first_ms, last_ms; /* first_ms 0: there is none */
};

/* A CLUSTER MEET of which the end is not known. */
struct owner_meet {
    char ip[HS_IP_LEN];
    uint16_t port, cport; /* port 0: a free place */
    hs_ix node;           /* the core's, once it dials */
    int err;              /* of its last dial */
};

struct hs_owner {
    struct hs_core *core;
    struct hs_net *net;
    struct hs_tls *tls;
    struct hs_store *store;
    struct hs_snapshot *snapshot;
    struct hs_wake *wake, *published;
    struct hs_now now;  /* sampled once per batch */
    hs_mono ticked_at;  /* the last tick the core was given */
    int64_t now_ns;     /* the same moment */
    int64_t forgot_ms;  /* when unused memory was given back */
    int64_t stepped_ns; /* when the last step ended */
    bool in_frames;     /* one frame follows another: its step is timed from stepped_ns */
    struct hs_actions acts;
    struct owner_chunks chunks;
    struct owner_caches caches;
    struct owner_runs runs;
    struct owner_port *ports;
    uint32_t ports_n;
    uint32_t adopt_next;      /* clients go round robin */
    uint32_t *closed;         /* per link place: generation + 1 of what was cut off here */
    struct hs_dial *undialed; /* found no room; the core has to be told */
    uint32_t undialed_n, undialed_max;

    struct hs_request *answers, **answers_end;     /* wait for their publication, */
    bool answers_show;                             /* unless that has nothing of theirs */
    struct hs_request *asked;                      /* of the core: most for no longer than a step */
    struct hs_request *shutdowns;                  /* wait for the end */
    struct hs_request *publishes, **publishes_end; /* wait for a chunk or a reactor, in order */
    bool publishes_starved;                        /* the first of them waits for a chunk */
    uint32_t publish_sends;                        /* of the last step that published */
    uint32_t deliveries_n;                         /* of theirs, that reactors have not told of */
    struct hs_request *rewrites, **rewrites_end;   /* the first is with the store */
    uint64_t rewrites_n;                           /* answered */
    bool deliver, deliver_sharded;                 /* the frame of this step is for our clients */
    uint32_t deliver_skipped_n;                    /* but for its first messages */
    uint32_t relays_n;                             /* HS_ACT_RELAY of this step, not sent yet */
    void (*shutdown)(void *ctx);
    void *shutdown_ctx;
    void (*missed)(void *ctx, const char *publisher, uint64_t n);
    void *missed_ctx;
    uint64_t undelivered_n; /* lost messages that were not reported yet */
    int64_t undelivered_ms; /* when the last ones were reported */
    bool has_backlog;       /* as the core was last told */
    bool is_flushing;       /* the owner stops, and refuses PUBLISH */

    struct hs_conf conf;
    uint64_t conf_n;  /* how often it was changed, */
    int64_t tuned_ms; /* and when last: reactors were woken for that */
    int64_t started_ms;
    struct hs_published *views[OWNER_VIEWS];
    struct hs_published *shown; /* the published one */
    const struct hs_topo *seen; /* its topology: names for the log */
    uint64_t published_version;
    bool published_stale; /* something outside the core's version changed */
    int64_t published_ns, publish_cost_ns;
    int64_t shown_ns; /* when those who wait for views were last woken */

    uint64_t save_seq, saved_seq;
    bool save_pending, save_sync;
    int64_t save_ns, save_cost_ns;
    int64_t save_deferred_ns; /* until when the pending save may wait; 0: it is not deferred */
    int64_t save_latest_ns;   /* the limit of that time */
    uint64_t save_failures;   /* of the store, when it was last given the whole topology */
    uint64_t failures_told;   /* of the store, that the core has heard of */
    uint32_t saved_nodes_n;   /* in the last topology that the store was given */

    struct owner_bucket notes[HS_NOTES];
    struct owner_meet meets[OWNER_MEETS_MAX];
    uint32_t meets_n;
    struct owner_bucket denied; /* lines about addresses that bus-allow does not name */
    uint64_t counters[HS_OWNER_COUNTERS];
    struct hs_histogram histograms[HS_OWNER_HISTOGRAMS];
    struct owner_burst burst;
    uint64_t save_given_seq; /* the newest that the store was given */
    uint64_t saves_ended;    /* well or not, when it was last looked at */
    int64_t save_waits_ms;   /* since when the store is at the same save; 0: at none */
    bool starved;            /* no chunk is free */
    struct hs_cmd order;     /* of another thread, while order_state says so */
    atomic_int order_state;
    _Atomic uint32_t leaves_n; /* completed leaves of this node */
    atomic_bool stop;
    atomic_int_least64_t beat_ms; /* ticked_at, for other threads */
};

/* step.c */
/* One event through the core. A turn of the loop takes an event only when it is
 * certain that a chunk has room for its step. */
void owner_step(struct hs_owner *o, const struct hs_event *ev);
/* The same, but the caller then calls owner_relay(). */
void owner_step_unrelayed(struct hs_owner *o, const struct hs_event *ev);
/* The same with a chunk that the caller took. The caller then calls owner_relay(). */
void owner_step_into(struct hs_owner *o, struct hs_chunk *chunk, const struct hs_event *ev);
/* True if one step can be taken. */
bool owner_may_step(struct hs_owner *o);

/* iteration.c */
void owner_look_at_clocks(struct hs_owner *o);
void owner_turn(struct hs_owner *o);
void owner_take_back_chunks(struct hs_owner *o);
void owner_give_back_frame(struct owner_port *p, struct hs_frame *frame);
/* Moves what waits for room, and rings every reactor that was given something. */
void owner_post_wakes(struct hs_owner *o);

/* idle.c */
/* Until something is due or there. Others may take turns meanwhile. */
void owner_idle(struct hs_owner *o);

/* cache_copies.c: freezes the core's gossip cache anew if that is due and a place for it is free.
 */
void owner_cache_renew(struct hs_owner *o);
/* Publishes a new table for the parsing stage if that is due. */
void owner_table_renew(struct hs_owner *o);

/* own_commands.c */
bool owner_order_waits(struct hs_owner *o);
/* Only if one waits, and a step can be taken. */
void owner_order_take(struct hs_owner *o);

/* stop.c */
/* Keeps the node running until other nodes hold its acknowledged messages. */
void owner_flush_stream(struct hs_owner *o);
void owner_wind_down(struct hs_owner *o);

/* dispatch.c: actions of the step that was just encoded into chunk. */
void owner_dispatch(struct hs_owner *o, struct hs_chunk *chunk);
/* Sends the runs of that step, once its bytes are accounted for. */
void owner_relay(struct hs_owner *o);
/* A connection that was just accepted goes to the reactor that shall hold it. */
void owner_adopt(struct hs_owner *o, const struct hs_in *in);

/* requests.c */
void owner_request(struct hs_owner *o, struct hs_request *req);

/* answers.c */
void owner_answer(struct hs_owner *o, struct hs_request *req);
/* The core has answered: it asks for that with the token of a command. */
void owner_command_answered(struct hs_owner *o, struct hs_request *req);
/* The owner stops: what waits in the core is refused. */
void owner_commands_abandon(struct hs_owner *o);
/* What of it is not done yet never will be: the owner stops. Does not answer it. */
void owner_request_refuse(struct hs_request *req);
/* Hands all finished requests back; what they did is published by then. */
void owner_answers_flush(struct hs_owner *o);

/* pubsub.c */
void owner_publish(struct hs_owner *o, struct hs_request *req);
/* Publishes that waited, as far as they need not any more. */
void owner_publishes_resume(struct hs_owner *o);
/* Some waited for a reactor that has taken enough meanwhile. */
bool owner_publishes_ready(const struct hs_owner *o);
/* The first of them waits for other nodes, which only a step can change. */
bool owner_publishes_await_cluster(const struct hs_owner *o);
/* Gives up those that still wait: the owner stops. */
void owner_publishes_abandon(struct hs_owner *o);
/* A reactor has handed a client's message to n of its clients. */
void owner_delivered(struct hs_owner *o, struct hs_receivers *to, uint32_t n);
/* Tells the core about waiting publishers and about a backlog of deliveries. */
void owner_pubsub_report(struct hs_owner *o);
/* Whether owner_keep_frame() will find room for a frame of this length after the next step. */
bool owner_can_deliver(struct hs_owner *o, uint32_t len);
/* After the step of a frame: stores it and hands it to our clients, as the core has asked. True if
 * the frame was returned to its reactor. */
bool owner_keep_frame(struct hs_owner *o, const struct hs_in *in);
/* Subscribers may have to go where their slots went. */
void owner_tell_changed(struct hs_owner *o);

/* rewrite.c */
void owner_rewrite(struct hs_owner *o, struct hs_request *req);
/* Answers the one that the store has ended, if it has. */
void owner_rewrites_take(struct hs_owner *o);
bool owner_rewrites_ready(const struct hs_owner *o);
/* Gives up those that the store was not asked for yet: the owner stops. */
void owner_rewrites_abandon(struct hs_owner *o);

/* saves.c */
void owner_save_wanted(struct hs_owner *o, const struct hs_action *a);
int64_t owner_save_due_ns(const struct hs_owner *o); /* INT64_MAX: nothing is pending */
void owner_save_if_due(struct hs_owner *o);
/* False: no memory. */
bool owner_save_first(struct hs_owner *o);
void owner_save_last(struct hs_owner *o);

/* publish.c */
void owner_publish_if_due(struct hs_owner *o);
/* When this or owner_save_if_due() wants to be called next. */
int64_t owner_publish_next_ns(const struct hs_owner *o);

/* views.c */
/* One with the topology of now, which nobody reads; NULL: no memory, counted. */
struct hs_published *owner_view_renew(struct hs_owner *o);
void owner_views_fini(struct hs_owner *o);
/* How long who waits for views is left alone while only times move. */
int64_t owner_show_after_ms(const struct hs_owner *o);

/* measure.c */
/* At the end of a turn that began at o->now_ns. */
void owner_measure(struct hs_owner *o);

/* meets.c: a client's CLUSTER MEET; a connection that is tried for it; that this failed; and
 * whether a note was of its end, and has its line in the log. */
void owner_meet_asked(struct hs_owner *o, const struct hs_cmd *cmd);
void owner_meet_dialed(struct hs_owner *o, const char *ip, uint16_t cport, hs_ix node);
void owner_meet_failed(struct hs_owner *o, hs_ix node, int err);
bool owner_meet_told(struct hs_owner *o, const struct hs_action *a);

/* log_lines.c */
void owner_note(struct hs_owner *o, const struct hs_action *a);
/* Reports messages that our subscribers will never get. The ID is zeros if it is unknown. */
void owner_missed(struct hs_owner *o, const struct hs_node_id *publisher, uint64_t n);
/* Now and then: tells how many lines were left out, of kinds that have room again. */
void owner_notes_flush(struct hs_owner *o);
/* The line of a note: its level, and its text in buf. */
struct owner_note_args {
    const struct hs_node_id *node, *other; /* NULL for none */
    const char *node_name, *other_name;    /* "" for none */
    const char *ip;                        /* of MEET_UNANSWERED, as port */
    uint16_t port;
    int64_t number, offset;
    uint32_t rank;
};
enum hs_log_level owner_note_text(enum hs_note note, const struct owner_note_args *args, char *buf,
                                  size_t n);
/* True if a line may be written now; *dropped is how many were not before it. */
bool owner_bucket_take(struct owner_bucket *b, int64_t now_ms, uint32_t *dropped);

#endif
