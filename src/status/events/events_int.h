/* events_int.h - what the files of this module share.
 *
 * All of struct hs_events but the journal, the timeline, the counters and `stop` belongs to the
 * holder of `look_lock`: the event thread, or the owner in hs_events_take_routine().
 */
#ifndef HEARSAY_EVENTS_INT_H
#define HEARSAY_EVENTS_INT_H

#include "hearsay/conditions.h"
#include "hearsay/events.h"
#include "hearsay/link_facts.h"
#include "hearsay/published.h"
#include "hearsay/tls.h"
#include "hearsay/topo.h"

enum {
    EVENTS_CONDITIONS_MAX = 256,   /* at one time; one more is not told, counted */
    EVENTS_MOVES_MAX = 128,        /* +slots events per snapshot; one event sums up the rest */
    EVENTS_LINES_BURST = 32,       /* log lines at once, since peers can provoke them */
    EVENTS_LINES_PER_S = 10,       /* and per second after that */
    EVENTS_PACE = 20,              /* a look costs a twentieth of the time at most */
    EVENTS_CHECK_NODES_PER_MS = 4, /* the pause between searches for conditions in a fleet */
    EVENTS_CHECK_NODES_MIN = 512,  /* a smaller fleet is searched in every look */
    EVENTS_REST_MS = 60 * 1000,    /* the owner wakes it before */
    EVENTS_FAILOVERS_MAX = 1024,   /* crashes, and also switches, that are remembered */
    EVENTS_ROUTINE_MAX = 8, /* changed members that the owner compares; more are worth a wake-up */
    EVENTS_LOG_FIELDS = 5,  /* of a condition's log line */
    EVENTS_ENDED_MAX = 256, /* ends of connections that are remembered; the oldest give way */
};

/* ---- table.c ---- */
bool events_has_field(enum hs_events_kind kind, const char *key);

/* ---- line.c: one line of key=value ---- */

struct line {
    enum hs_events_kind kind;
    size_t n;
    char text[HS_EVENTS_TEXT_MAX];
};

void line_begin(struct line *l, enum hs_events_kind kind);
/* Blanks, '=', '%', quotes, control and non-ASCII bytes become %XX; a value that
 * would be empty is '-'. A pair for which there is no room is left out. */
void line_text(struct line *l, const char *key, const char *value);
/* A pair tag.KEY=VALUE for each tag. An empty value stays empty, and a '-' becomes %2D. */
void line_tags(struct line *l, const char *tags);
void line_int(struct line *l, const char *key, int64_t value);
void line_id(struct line *l, const char *key, const struct hs_node_id *id); /* NULL: '-' */
/* node, name, address, role: what every line about a node begins with. */
void line_node(struct line *l, const struct hs_topo_node *n);
void line_address(struct line *l, const char *key, const struct hs_topo_node *n);

enum { LINE_ADDRESS_LEN = HS_CONDITION_VALUE_LEN };
/* Both write IP:PORT@BUS-PORT, and return `out`. */
const char *line_format_address(const char *ip, uint16_t port, uint16_t cport,
                                char out[LINE_ADDRESS_LEN]);
const char *line_node_address(const struct hs_topo_node *n, char out[LINE_ADDRESS_LEN]);
const char *line_node_role(const struct hs_topo_node *n);

/* ---- journal.c ---- */

struct journal {
    struct hs_lock *lock;
    struct journal_entry *v;         /* HS_JOURNAL_MAX, by seq */
    char *texts;                     /* a ring */
    uint32_t end;                    /* of the newest text */
    const _Atomic uint32_t *log_end; /* or NULL */
    uint64_t first;                  /* seq of the first event of this run */
    _Atomic uint64_t newest;         /* seq of the last one; first - 1 for none */
};

bool journal_init(struct journal *j, uint64_t before_first);
void journal_fini(struct journal *j);

/* ---- history.c ---- */

/* What this node's guard has reported about the latest crash of a master. */
struct crash {
    struct hs_node_id master;
    int64_t first_sign_ms;     /* Unix ms; 0 if there is no crash, or the master has recovered */
    int64_t replaced_after_ms; /* -1 unless this guard promoted the replica */
};

struct member_return {
    struct hs_node_id id;
    hs_mono at;
};

struct history {
    uint64_t crashes_n, switches_n, returns_n; /* ever */
    _Atomic int64_t crashed_ms;                /* Unix ms at which the last crash was noted */
    struct crash crashes[EVENTS_FAILOVERS_MAX];
    struct hs_events_switch switches[EVENTS_FAILOVERS_MAX];
    struct member_return returns[HS_EVENTS_RETURNS_MAX];
};

struct crash events_last_crash(struct hs_events *w, const struct hs_node_id *id);
void events_note_return(struct hs_events *w, const struct hs_node_id *id, hs_mono now);

/* ---- conditions/tracking.c ---- */

/* What a check has found in this look. */
struct finding {
    struct hs_condition facts;               /* without the IDs of the next two */
    const struct hs_topo_node *node, *other; /* each may be NULL */
    uint64_t key;                            /* distinguishes the conditions of one kind */
    bool is_certain;                         /* it begins at once, whatever its `shows_after` */
};

struct tracked {
    struct hs_condition facts;
    uint64_t key;
    bool is_found; /* in this look */
    struct hs_problem_clock clock;
    struct line line;
    char log_values[EVENTS_LOG_FIELDS][HS_ID_LEN + 24];
};

/* ---- the event thread ---- */

#define EVENTS_COUNTERS(X) \
    X(looks) \
    X(look_ms_max) \
    X(events) \
    X(switches)           /* +switch-master */ \
    X(no_master_ms)       /* of all of them */ \
    X(conditions_refused) /* more than EVENTS_CONDITIONS_MAX */ \
    X(lines_dropped)      /* log lines left out by their limit; the events were told */ \
    X(script_runs) \
    X(script_ok) \
    X(script_retries) \
    X(script_failures) /* events given up: a code of 2 or more, or too many tries */ \
    X(script_killed)   /* over the time limit */ \
    X(script_dropped)  /* events that found no room in the queue */ \
    X(script_running_now)

enum events_counter {
#define X(name) EVENTS_##name,
    EVENTS_COUNTERS(X)
#undef X
        EVENTS_COUNTERS_N
};

/* A node that was not suspected has ended its connection to us: until then it lived. */
struct ended {
    struct hs_node_id id;
    int64_t at_ms; /* Unix ms */
};

/* What one look compares. */
struct look {
    const struct hs_topo *old, *new;
    struct hs_now now;
    int64_t timeout_ms;              /* the node timeout of the compared cluster */
    bool has_dashboard, is_outdated; /* the second as in struct hs_published */
    bool watches_only;               /* this node: it is to have no replicas */
    int64_t asked_for_data_ms;       /* mono, when a replica wanted some last; 0 for never */
    int64_t certificate_end_s;       /* Unix seconds; 0 for none */
    const char *save_error;          /* "" if the last save worked */
    uint64_t save_failures;
    struct hs_tls_refusal refusals[HS_TLS_REFUSALS_MAX];
    uint32_t refusals_n;
    struct hs_troubles troubles;
};

struct hs_events {
    struct hs_events_conf conf;
    struct journal journal;
    struct hs_wake wake;
    struct hs_lock *look_lock;
    const struct hs_published *seen; /* kept, to compare the next one with */
    uint64_t looked_at;              /* publications() at the last look */
    _Atomic uint64_t announced;      /* the newest event that listeners were woken for */
    int64_t next_ms;                 /* no look before */
    int64_t check_ms; /* no search for conditions before this time, if the view is a patch */
    uint64_t sound;   /* version + 1 of the last view that had none of the
                         conditions which only a new version can bring; or 0 */
    /* Of the look under way. */
    uint16_t *was;     /* index in new -> in old, or HS_TOPO_NONE */
    uint16_t *is;      /* and back */
    uint16_t *buckets; /* index + 1, by hash */
    uint32_t buckets_n;
    struct tracked tracked[EVENTS_CONDITIONS_MAX];
    uint32_t tracked_n;
    uint32_t active_n; /* the journal's lock protects this copy for other threads */
    struct hs_condition active[EVENTS_CONDITIONS_MAX];
    uint64_t found_n;                     /* ever, told or not */
    struct ended ended[EVENTS_ENDED_MAX]; /* a ring */
    uint32_t ended_n;
    struct history history;
    struct timeline *timeline;
    int64_t lines_ms; /* mono; what is left of the log's limit, as time */
    _Atomic uint64_t counters[EVENTS_COUNTERS_N];
    _Atomic uint64_t begun[HS_CONDITIONS], now[HS_CONDITIONS];
    _Atomic int64_t asked_for_data_ms;
    atomic_bool stop;
};

#define EVENTS_COUNT(w, name) \
    ((void)atomic_fetch_add_explicit(&(w)->counters[EVENTS_##name], 1, memory_order_relaxed))

enum { EVENTS_DOWN = HS_NODE_PFAIL | HS_NODE_FAIL };

static inline bool is_member(const struct hs_topo_node *n)
{
    return (n->flags & HS_NODE_HANDSHAKE) == 0;
}

/* Adds an event to the journal. */
void events_tell(struct hs_events *w, const struct line *l);
/* Everything that differs, and every condition. */
void events_look(struct hs_events *w, const struct look *k);
void events_tell_differences(struct hs_events *w, const struct look *k);
void events_remember(struct hs_events *w, const struct hs_published *p);
void events_wake_listeners(struct hs_events *w);

/* diff.c, moves.c */
void events_diff(struct hs_events *w, const struct look *k);
struct hs_topo_changes events_changes(const struct look *k);
void events_moves(struct hs_events *w, const struct look *k);
/* Of two views of one version. */
void events_moving(struct hs_events *w, const struct look *k);
/* services.c. Compares the old and the new entry of one node; either may be NULL. */
void events_services(struct hs_events *w, const struct look *k, const struct hs_topo_node *o,
                     const struct hs_topo_node *n);
/* Empties w->buckets, and sizes it for n nodes. */
void events_clear_buckets(struct hs_events *w, uint32_t n);
/* Fills w->was and w->is, at least for the nodes that may have changed. */
void events_match(struct hs_events *w, const struct look *k);

/* timeline.c. NULL: no memory. */
struct timeline *timeline_create(uint32_t nodes_max);
void timeline_destroy(struct timeline *t);
/* On the owner's thread, for every snapshot. A long gap between two calls is a pause. */
void timeline_published(struct timeline *t, int64_t now_ms);
void timeline_look(struct hs_events *w, const struct look *k);

/* conditions/ */
void events_found(struct hs_events *w, const struct look *k, const struct finding *found);
/* Ends what was not found in this look, nor for its `clears_after`. */
void events_settle(struct hs_events *w, const struct look *k);
void events_check(struct hs_events *w, const struct look *k);
/* owner_checks.c */
void events_check_troubles(struct hs_events *w, const struct look *k);

/* hashes: of an id, of an address */
uint64_t events_hash(const void *p, size_t n, uint64_t seed);

#endif
