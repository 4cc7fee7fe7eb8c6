/* fleet.h - fleet mode, and join mode with a fleet: hollow members against one real member.
 *
 * One thread runs all but the timed heartbeats. The members share one roster, and only those that
 * talk to the target have sockets. The sections below are in call order. Functions that return an
 * int return 0, or the exit status 2 after printing the reason.
 */
#ifndef HEARSAY_BENCH_FLEET_H
#define HEARSAY_BENCH_FLEET_H

#include "bench.h"
#include "judge.h"
#include "pulse.h"
#include "streams.h"

enum {
    RELAYS = HS_MESH_RINGS,
    DNS_IDS = 1 << 16,
};

struct hearer;

enum link_role {
    LINK_ACCEPTED, /* the target has dialled the member */
    LINK_RELAY,    /* a predecessor of the target on a ring */
    LINK_JOIN,     /* a joiner introduces itself */
};

struct bytes {
    uint8_t *p;
    size_t off, n, max; /* the content lies between off and n */
};

struct link {
    struct handle handle;
    LIST_ENTRY(link) all;
    struct stream stream;
    enum link_role role;
    uint32_t place, process;
    bool is_connecting, is_blocked, is_closed;
    bool is_neighbour; /* mesh frames flow in both directions */
    struct bytes in, out;
    bool is_asking; /* a heartbeat is unanswered */
    /* The answer to the target's summary: the buckets that differ, and the next place to send. */
    uint8_t owed[HS_MESH_BUCKETS / 8];
    uint32_t owed_place; /* HS_NIL: nothing is owed */
    struct link **user;  /* a tree peer's pointer to the link, which link_close() clears */
};

enum joiner_state { JOINER_WAITING, JOINER_MEETING, JOINER_JOINED };

struct joiner {
    enum joiner_state state;
    struct link *link; /* the one that it has dialled, or NULL */
    int64_t began_ns, retry_ns;
};

struct query {
    int64_t planned_ns, asked_ns; /* asked_ns is 0 once it is answered */
    struct question question;
    bool is_measured;
    uint8_t generation; /* tells apart the queries that have had this DNS ID */
};

struct load { /* per second */
    double churn, queries, rate;
};

/* The counters at the start of a period. */
struct period {
    int64_t began_ns;
    struct usage target;
    double own_s, busy_s, waited_s;
    int64_t thread_ns; /* the CPU time of the main thread */
    uint64_t counts[COUNTS];
};

struct fleet {
    const struct options *o;
    struct target target;
    struct endpoints endpoints;
    struct roster roster;
    struct schedule schedule;
    struct judge judge;
    struct result *result;
    int epoll_fd;
    int64_t now_ns;
    bool is_measuring;
    bool is_aborted; /* the reason has been printed */
    uint64_t counts[COUNTS], faults;
    struct load load;
    uint32_t dropped_before_n; /* queries_dropped() when the measurement began */
    struct period measured;
    struct histogram lag; /* of this thread, behind the planned times of all loads */
    int64_t unblocked_ns; /* when the last query on the client port returned */
    int64_t awake_ns;     /* of the last stalls_notice() */
    int64_t progress_ns;  /* of the last line of progress in a pipe */

    LIST_HEAD(, link) links;
    struct link *relays[RELAYS];
    uint32_t relay_places[RELAYS], relays_n;
    uint32_t connecting_n; /* links whose TCP or TLS handshake is under way */
    uint64_t target_hash;  /* in its last frame */
    int64_t beat_ns, beat_gap_ns, summary_ns, flush_ns;
    uint64_t beats_n;
    struct pulse pulse;
    struct histogram lateness; /* of the changes */

    struct tree *tree; /* NULL until members publish */
    struct histogram relay_times;
    struct audience *audience; /* NULL without --subscribers */

    struct joiner *joiners; /* by place; NULL in fleet mode */
    uint32_t joiners_begun, joined_n;
    int64_t retry_ns;
    struct histogram joins;

    struct handle dns;
    int dns_fd; /* -1: the client port answers the queries */
    char domain[HOST_MAX];
    struct query *queries; /* by DNS ID */
    uint16_t query_id;
    int64_t queries_began_ns; /* 0: stopped */
    uint64_t queries_planned, queries_ahead;
    struct hs_prng prng;
    struct histogram replies;

    struct watcher *watchers;
    uint32_t watchers_n;
    int64_t *turned_ns; /* by place: the planned time of a timed join or leave, or 0 */
    struct histogram watcher_lags;
};

static inline bool must_stop(const struct fleet *f)
{
    return is_interrupted || f->is_aborted;
}

/* Call when planned work begins. The wait for a blocking query is the target's delay. */
static inline void fleet_record_lag(struct fleet *f, int64_t planned_ns)
{
    if (f->is_measuring)
        histogram_record(&f->lag,
                         (uint64_t)hs_max(f->now_ns - hs_max(planned_ns, f->unblocked_ns), 0));
}

/* ---- stalls.c ---- */

/* Call in every turn of the loop, and before an answer is judged. */
void stalls_notice(struct fleet *f, int64_t now_ns);

static inline uint32_t stalls_n(const struct fleet *f)
{
    return f->result->fleet.stalls_n;
}

/* ---- links.c ---- */

/* Counts a wrong answer, and prints the first few. */
void fleet_fault(struct fleet *f, const char *fmt, ...) __attribute__((format(printf, 2, 3)));
/* Aborts the run if the target's client port has closed. Blocks while the target stalls. */
void fleet_check_target(struct fleet *f);
struct link *link_dial(struct fleet *f, uint32_t place, enum link_role role);
void links_accept(struct fleet *f, const struct listener *l);
void link_close(struct fleet *f, struct link *l);
/* Room for n bytes at the end of the output, or NULL if the link is closed. */
uint8_t *link_room(struct fleet *f, struct link *l, size_t n);
/* Queues the frame that was written into the room. */
void link_send(struct fleet *f, struct link *l, uint32_t len);
/* Handles an epoll event, and reads what has arrived. */
void link_ready(struct fleet *f, struct link *l, uint32_t events);
/* The next frame, valid until link_ready(). False if there is none. */
bool link_next_frame(struct fleet *f, struct link *l, struct hs_view *v);
/* Sends all queued frames, and frees closed links. */
void links_flush(struct fleet *f);

/* ---- frames.c ---- */

/* The link for news of the members, or NULL if there is none. */
struct link *first_relay(const struct fleet *f);
void send_header(struct fleet *f, struct link *l, uint16_t type);
void send_heartbeat(struct fleet *f, struct link *l, uint64_t flags);
/* Tells the member's place in the tree of changes. */
void send_place(struct fleet *f, struct link *l);
void send_entry(struct fleet *f, struct link *l, uint32_t place, bool has_record);
void send_verdict(struct fleet *f, struct link *l, uint32_t place);
/* Fails the member of this record, whom the roster has reaped already. */
void send_late_verdict(struct fleet *f, struct link *l, const struct hs_item *record);
/* Answers a request for definitions, if the roster has them. */
void send_definitions(struct fleet *f, struct link *l, const struct hs_item *request);
void send_summary(struct fleet *f, struct link *l, const uint32_t buckets[HS_MESH_BUCKETS]);
/* Answers one round of an ask. One relay confirms for all members, which have no subscribers. */
void send_confirmations(struct fleet *f, struct link *l, struct hs_ask_header reminder);
/* Continues the answers to summaries, at the pace of a real neighbour. */
void send_owed(struct fleet *f);

/* ---- joiners.c ---- */

void joiners_tick(struct fleet *f);
void joiner_heard_pong(struct fleet *f, struct link *l, const struct hs_view *v);
/* The joiner and the target have become neighbours on this link. */
void joiner_greeted(struct fleet *f, struct link *l);
void joiner_heard_table_end(struct fleet *f, uint32_t place);

/* ---- tree_peers.c, with the files of tree.h ---- */

/* False: out of memory. Call tree_close() in either case. */
bool tree_open(struct fleet *f);
void tree_close(struct fleet *f);
/* Takes a tree frame or a run. */
void tree_receive(struct fleet *f, struct link *l, const struct hs_view *v);
/* Sends the due messages and announcements, and returns the time of the next. */
int64_t tree_tick(struct fleet *f);

/* ---- neighbours.c ---- */

void neighbours_receive(struct fleet *f, struct link *l);
/* Sends a change that the schedule has made. */
void neighbours_tell(struct fleet *f, const struct change *c);
/* Keeps the relays linked, and sends their heartbeats. */
void neighbours_tick(struct fleet *f);

/* ---- queries.c ---- */

int queries_open(struct fleet *f);
void queries_close(struct fleet *f);
/* The replies that the tool's own socket has dropped since it was opened. */
uint32_t queries_dropped(const struct fleet *f);
/* Asks for one service. The answer is judged now or in queries_receive(). */
void queries_ask(struct fleet *f, struct question question, int64_t planned_ns);
void queries_receive(struct fleet *f);
/* Counts the queries that are still pending as unanswered. */
void queries_give_up(struct fleet *f);
/* Restarts the query schedule at the rate in f->load. */
void queries_restart(struct fleet *f);
/* Sends the due queries, and returns the time of the next one. */
int64_t queries_tick(struct fleet *f);

/* ---- watchers.c ---- */

/* Call watchers_close() in either case. */
int watchers_open(struct fleet *f);
void watchers_close(struct fleet *f);
/* Takes a change that the schedule has made. */
void watchers_note(struct fleet *f, const struct change *c);
void watchers_receive(struct fleet *f, struct watcher *w);
/* Writes the first difference between a last reply and the roster, unless `why` has a text. */
void watchers_compare(const struct fleet *f, char why[ERROR_TEXT_MAX]);

/* ---- audience.c ---- */

/* Call audience_close() in either case. */
int audience_open(struct fleet *f);
/* Connects one of the --subscribers, before the first message. */
int audience_add(struct fleet *f);
void audience_close(struct fleet *f);
void audience_receive(struct fleet *f, struct hearer *h);
/* Only the latencies of further deliveries count. */
void audience_time(struct fleet *f);
/* The deliveries that have arrived or were skipped, and those that are still awaited. */
uint64_t audience_passed_n(const struct fleet *f);
uint64_t audience_awaited_n(const struct fleet *f);
/* Adds the faults and the latencies to the result. Awaited deliveries count as lost. */
void audience_settle(const struct fleet *f, struct relay_result *r);

/* ---- loop.c ---- */

/* Runs the members until the time has come. False if the run must stop. */
bool loop_until(struct fleet *f, int64_t until_ns);
/* Waits for one round of events, at most until that time. */
void loop_once(struct fleet *f, int64_t until_ns);

/* ---- periods.c ---- */

void period_start(struct fleet *f, struct period *m);
/* Sets the counts and the CPU times of the period so far. */
void period_read(struct fleet *f, const struct period *m, struct result *r);
void period_progress(struct fleet *f, const char *phase, uint64_t n, uint64_t of);
/* False if the run must stop. */
bool period_pass(struct fleet *f, const char *phase, uint32_t ms);
/* Call at the start of a period, when the sampler's histogram is empty. */
void period_sample_from(struct fleet *f, struct sampler *s, const struct period *m);
void period_sample(struct fleet *f, struct sampler *s);

/* ---- messages.c ---- */

/* Every stream publishes its first message, which builds the stream's tree. */
int messages_open(struct fleet *f);
void messages_start(struct fleet *f, double rate);
/* The latencies of all further messages count. */
void messages_time(struct fleet *f);
/* Counts the messages that the send windows have held back as unsent. */
void messages_stop(struct fleet *f);
/* Waits for the messages under way, and sets the counts of the result. */
void messages_settle(struct fleet *f, struct relay_result *r);

/* ---- audit.c ---- */

/* Waits until the target's members, hash and services equal the roster, or counts a fault. */
void audit_run(struct fleet *f);

/* ---- fleet_load.c ---- */

/* Warms up and measures under f->load. Only the queries continue afterwards. */
int load_measure(struct fleet *f, struct sampler *s);
/* Completes the result with the latencies, once the last replies have had their time. */
void load_collect(struct fleet *f);

/* ---- limit.c ---- */

/* Sets r->fleet.limit and r->fleet.worst_p99_us from the other figures. */
void limit_judge(const struct options *o, struct result *r);

/* ---- ramp.c ---- */

/* The result is that of the highest step that held, or else of the last step. */
int ramp_run(struct fleet *f, struct sampler *s);

/* ---- phases.c ---- */

/* `joiners` has an element for each place in join mode, and is NULL in fleet mode. */
int phases_run(struct fleet *f, struct joiner *joiners, struct sample *samples);

#endif
