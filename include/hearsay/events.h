/* events.h - cluster events and warning conditions.
 *
 * The event thread compares each published snapshot with the previous snapshot. Each difference
 * becomes an event: a name ("+fail") and a line of key=value pairs. A change that is reverted
 * between two snapshots yields no event. Clients and the notification script read the events from a
 * ring buffer, the journal, so they never delay the owner thread.
 *
 * Threads: hs_events_run() and hs_script_run() each need a thread. Any thread may read the journal
 *          and the counters.
 * Bounds:  the journal keeps the last HS_JOURNAL_MAX events, and tells readers how many they
 *          missed. After a comparison, the thread waits for 20 times its duration.
 */
#ifndef HEARSAY_EVENTS_H
#define HEARSAY_EVENTS_H

#include "hearsay/base.h"
#include "hearsay/problems.h"
#include "hearsay/sync.h"
#include "hearsay/wire.h"

enum {
    HS_JOURNAL_MAX = 4096,
    HS_EVENTS_TEXT_MAX = 3328, /* fits a +tags event of maximum size with every byte escaped */
};

/* One per row of the table in src/status/events/table.c. */
enum hs_events_kind {
    HS_EVENTS_NODE,
    HS_EVENTS_NODE_GONE,
    HS_EVENTS_PFAIL,
    HS_EVENTS_PFAIL_OVER,
    HS_EVENTS_FAIL,
    HS_EVENTS_FAIL_OVER,
    HS_EVENTS_LEFT,
    HS_EVENTS_LEFT_OVER,
    HS_EVENTS_UNSTABLE,
    HS_EVENTS_UNSTABLE_OVER,
    HS_EVENTS_SWITCH_MASTER,
    HS_EVENTS_ROLE,
    HS_EVENTS_SLOTS,
    HS_EVENTS_EPOCH,
    HS_EVENTS_STATE,
    HS_EVENTS_CUT_OFF,
    HS_EVENTS_CUT_OFF_OVER,
    HS_EVENTS_ADDRESS,
    HS_EVENTS_NAME,
    HS_EVENTS_TAGS,
    HS_EVENTS_SERVICE,
    HS_EVENTS_SERVICE_GONE,
    HS_EVENTS_LINK,
    HS_EVENTS_LINK_OVER,
    HS_EVENTS_VOTE,
    /* Emitted by the guard thread. */
    HS_EVENTS_GUARD_DEAD,
    HS_EVENTS_GUARD_EMPTY,
    HS_EVENTS_GUARD_TOLD,
    HS_EVENTS_GUARD_REPLACED,
    HS_EVENTS_GUARD_LOST,
    HS_EVENTS_GUARD_HELD,
    HS_EVENTS_GUARD_STRANDED,
    HS_EVENTS_GUARD_BACK,
    HS_EVENTS_GUARD_PAUSE,
    HS_EVENTS_GUARD_PAUSE_OVER,
    HS_EVENTS_GUARD_SWITCHOVER,
    HS_EVENTS_GUARD_LEASED,
    HS_EVENTS_GUARD_LEASED_OVER,
    HS_EVENTS_GUARD_REVOKED,
    /* Emitted by the host agent. */
    HS_EVENTS_AGENT_EXIT,
    HS_EVENTS_AGENT_FENCED,
    HS_EVENTS_AGENT_FENCED_OVER,
    HS_EVENTS_AGENT_RULES_LOST,
    HS_EVENTS_AGENT_RULES_LOST_OVER,
    /* Emitted by the monitor and by `join`. */
    HS_EVENTS_MONITOR_LOST,
    HS_EVENTS_MONITOR_LOST_OVER,
    HS_EVENTS_MONITOR_FOREIGN,
    HS_EVENTS_MONITOR_FOREIGN_OVER,
    HS_EVENTS_MONITOR_RECREATED,
    HS_EVENTS_JOIN_REFUSED,
    HS_EVENTS_PROBLEM, /* emitted by the register of problems, as is the next */
    HS_EVENTS_PROBLEM_OVER,
    HS_EVENTS_MISSED, /* emitted by the owner */
    HS_EVENTS_LOST,   /* not journalled: generated for a reader that fell behind */
#define CONDITION(problem, ...) HS_EVENTS_##problem, HS_EVENTS_##problem##_OVER,
#include "hearsay/problems.def"
    HS_EVENTS_KINDS,
};

/* The event of a condition's begin. The next kind is the event of its end. */
static inline enum hs_events_kind hs_events_of_condition(enum hs_condition_kind kind)
{
    return (enum hs_events_kind)(HS_EVENTS_KINDS - 2 * (HS_CONDITIONS - kind));
}

struct hs_events_row {
    const char *name;   /* "+fail" */
    const char *fields; /* the keys that the event's line may have, in order */
    bool urgent;        /* the event triggers the notification script */
    const char *help;
};

const struct hs_events_row *hs_events_row(enum hs_events_kind kind);

/* seq increases by one per event. After a restart, it starts above all earlier values. */
struct hs_events_entry {
    uint64_t seq;
    int64_t at_ms; /* Unix ms */
    enum hs_events_kind kind;
    uint32_t position; /* the end of the delivery log when the event was recorded */
    char text[HS_EVENTS_TEXT_MAX];
};

struct hs_events;
struct hs_published;
struct hs_tls;

struct hs_events_conf {
    struct hs_snapshot *snapshot;  /* holds a struct hs_published */
    struct hs_snapshot *monitored; /* the monitored cluster; NULL without `monitor` */
    struct hs_tls *tls;            /* NULL without TLS */
    const struct hs_links *links;  /* link_facts.h; may be NULL */
    uint32_t reader;               /* the event thread's snapshot reader index */
    uint32_t nodes_max;
    void (*told)(void *ctx); /* called on the event thread or the owner after events were added */
    void *told_ctx;
};

/* NULL: no memory. */
struct hs_events *hs_events_create(const struct hs_events_conf *conf);
/* Gives events their positions (delivery.h). Call before other threads run. */
void hs_events_follow_log(struct hs_events *w, const _Atomic uint32_t *log_end);
void hs_events_destroy(struct hs_events *w);
/* Runs until any thread calls hs_events_stop(). */
void hs_events_run(struct hs_events *w);
void hs_events_stop(struct hs_events *w);
/* The event thread's wake-up. Post it after publishing `snapshot` or `monitored`. */
struct hs_wake *hs_events_wake(struct hs_events *w);

/* The owner calls this with each snapshot that it has just published. If the snapshot has only
 * routine changes, emits their events and returns true. Otherwise the event thread must be woken.
 */
bool hs_events_take_routine(struct hs_events *w, const struct hs_published *p);

/* Emits an event that another module detected, and wakes the listeners. The text is key=value
 * pairs, already escaped. Any thread. */
void hs_events_tell(struct hs_events *w, enum hs_events_kind kind, const char *text);
/* Like hs_events_tell(), for values that need escaping, such as host names. Each key must be listed
 * in the event's row of src/status/events/table.c. */
void hs_events_tell_fields(struct hs_events *w, enum hs_events_kind kind,
                           const struct hs_log_field *fields, uint32_t n);

/* Records that a server tried to replicate from this node, which has no data. Any thread. */
void hs_events_asked_for_data(struct hs_events *w);

/* The newest event's seq, or hs_events_first() if there is none. Any thread, lock-free. */
uint64_t hs_events_newest(const struct hs_events *w);
/* The seq that precedes this process's first event. Any thread. */
uint64_t hs_events_first(const struct hs_events *w);
/* The seq that precedes the oldest event in the journal. */
uint64_t hs_events_oldest(struct hs_events *w);
/* Reads the first event after *seq and advances *seq. Adds the number of overwritten events to
 * *lost. Returns false if there is no newer event. */
bool hs_events_next(struct hs_events *w, uint64_t *seq, struct hs_events_entry *out,
                    uint64_t *lost);

/* Whether the event has that pair. The value is compared as escaped, and without regard to case. */
bool hs_events_has(const struct hs_events_entry *e, const char *key, const char *value);

/* A guard's knowledge of a crash dates the outage in +switch-master. Any thread. */
void hs_events_note_crash(struct hs_events *w, const struct hs_node_id *master, int64_t known_ms);
void hs_events_note_replaced(struct hs_events *w, const struct hs_node_id *master,
                             int64_t after_ms);
void hs_events_note_alive(struct hs_events *w, const struct hs_node_id *id);

/* The last +switch-master with a given node as old or new master. Any thread. */
struct hs_events_switch {
    struct hs_node_id old, new;
    int64_t at_ms;        /* Unix ms */
    int64_t no_master_ms; /* how long the slots had no responsive master; -1 if unknown */
};
void hs_events_note_switch(struct hs_events *w, const struct hs_node_id *old,
                           const struct hs_node_id *new, int64_t no_master_ms);
bool hs_events_last_switch(struct hs_events *w, const struct hs_node_id *id,
                           struct hs_events_switch *out);

/* The recent returns of members from FAIL. The newest HS_EVENTS_RETURNS_MAX of all members count.
 */
enum { HS_EVENTS_RETURNS_MAX = 256, HS_EVENTS_RETURNS_MS = 10 * 60 * 1000 };
/* Writes the member of each return within that time before `now`, and returns their number. Any
 * thread. */
uint32_t hs_events_returns(struct hs_events *w, hs_mono now,
                           struct hs_node_id out[HS_EVENTS_RETURNS_MAX]);

/* ---- the timeline: the members that this node has seen down; only with a `metrics-port` ---- */

enum { HS_TIMELINE_MAX = 4096 /* intervals that have ended */, HS_MOMENT_DOWN_MAX = 100 };

enum hs_down_state {
    HS_DOWN_NO,
    HS_DOWN_SUSPECTED,
    HS_DOWN_UNSTABLE,
    HS_DOWN_FAILED,
    HS_DOWN_STATES
};

/* One member in one state. Its texts are those of the interval's start, and longer ones are cut. */
struct hs_down {
    struct hs_node_id id;
    enum hs_down_state state;
    int64_t from_ms, until_ms; /* Unix ms; until_ms is 0 while the state lasts */
    char name[64], zone[64], address[HS_IP_LEN + 16];
};

struct hs_moment {
    bool is_known;    /* this node was watching; otherwise only since_ms is valid */
    int64_t since_ms; /* all earlier moments are unknown */
    uint32_t counts[HS_DOWN_STATES];
    struct hs_down focus; /* its state is HS_DOWN_NO unless that member was down */
    uint32_t down_n;
    struct hs_down down[HS_MOMENT_DOWN_MAX]; /* as many as fit */
};

/* `focus` may be NULL. Any thread. */
void hs_events_moment(struct hs_events *w, int64_t at_ms, const struct hs_node_id *focus,
                      struct hs_moment *out);

/* Counters, for any thread. "_now" and "_max" values are gauges. */
uint32_t hs_events_counters_n(void);
const char *hs_events_counter_name(uint32_t i);
uint64_t hs_events_counter(const struct hs_events *w, uint32_t i);

/* ---- the notification script ---- */

struct hs_script;

struct hs_script_conf {
    const char *path;     /* must outlive the struct hs_script */
    uint32_t limit_ms;    /* timeout, which kills the script and its children */
    uint32_t retry_ms;    /* delay before the first retry; doubles with each retry */
    uint32_t tries_max;   /* attempts per event, including the first */
    uint32_t running_max; /* concurrent runs */
    uint32_t queue_max;   /* queued or running; overflow drops the least important */
};

/* The limits that Redis Sentinel uses. */
#define HS_SCRIPT_CONF(script) \
    (struct hs_script_conf) \
    { \
        .path = (script), .limit_ms = 60000, .retry_ms = 30000, .tries_max = 10, \
        .running_max = 16, .queue_max = 256 \
    }

/* The path must not be NULL or empty. Returns NULL if out of memory. */
struct hs_script *hs_script_create(struct hs_events *w, const struct hs_script_conf *conf);
void hs_script_destroy(struct hs_script *s);
/* Runs until hs_script_stop(), then kills the scripts that are still running. */
void hs_script_run(struct hs_script *s);
void hs_script_stop(struct hs_script *s);
/* Reaps orphans that were reparented to this process, but not its own scripts. Any thread. */
void hs_script_reap(struct hs_script *s);
/* The script thread's wake-up. Post it after adding events. */
struct hs_wake *hs_script_wake(struct hs_script *s);

#endif
