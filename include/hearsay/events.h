/* events.h - what changes in the cluster, told: events, and conditions that
 * should not be.
 *
 * A thread of its own compares each published view with the one before it. Every
 * difference becomes an event: a name ("+fail") and one line of key=value pairs
 * with old and new values. The events go into a ring, the journal, from which
 * client sessions and the notification script take them at their own pace. So
 * nothing here is on the way of a frame, and nothing can hold up the owner.
 *
 * Events say how views differ. What came and went between two views was never
 * seen by a client either, and is not told.
 *
 * Threads: hs_events_run() and hs_script_run() on threads of their own; the
 *          journal and the counters may be read from any.
 * Bounds:  the journal has HS_JOURNAL_MAX events, the oldest give way and each
 *          reader is told how many it missed. A look at a view waits until
 *          twenty times what the last one took have passed.
 */
#ifndef HEARSAY_EVENTS_H
#define HEARSAY_EVENTS_H

#include "hearsay/base.h"
#include "hearsay/sync.h"
#include "hearsay/wire.h"

enum {
    HS_JOURNAL_MAX = 4096,
    HS_EVENTS_TEXT_MAX = 3328, /* +tags with the longest name and tags, every byte escaped */
};

/* One per row of the table in src/events/table.c. */
enum hs_events_kind {
    HS_EVENTS_NODE,
    HS_EVENTS_NODE_GONE,
    HS_EVENTS_PFAIL,
    HS_EVENTS_PFAIL_OVER,
    HS_EVENTS_FAIL,
    HS_EVENTS_FAIL_OVER,
    HS_EVENTS_LEFT,
    HS_EVENTS_LEFT_OVER,
    HS_EVENTS_SWITCH_MASTER,
    HS_EVENTS_ROLE,
    HS_EVENTS_SLOTS,
    HS_EVENTS_EPOCH,
    HS_EVENTS_STATE,
    HS_EVENTS_ADDRESS,
    HS_EVENTS_NAME,
    HS_EVENTS_TAGS,
    HS_EVENTS_LINK,
    HS_EVENTS_LINK_OVER,
    HS_EVENTS_VOTE,
    /* What a guard does, told by the guard thread. */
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
    /* What a host agent sees. */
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
    HS_EVENTS_MISSED, /* emitted by the owner */
    HS_EVENTS_LOST,   /* never in the journal: made for a reader that is late */
    /* Conditions: each has its end right after it. */
    HS_EVENTS_SPLIT,
    HS_EVENTS_SPLIT_OVER,
    HS_EVENTS_EQUAL_EPOCHS,
    HS_EVENTS_EQUAL_EPOCHS_OVER,
    HS_EVENTS_SUB_REPLICA,
    HS_EVENTS_SUB_REPLICA_OVER,
    HS_EVENTS_FOREIGN,
    HS_EVENTS_FOREIGN_OVER,
    HS_EVENTS_TWIN,
    HS_EVENTS_TWIN_OVER,
    HS_EVENTS_ONE_WAY,
    HS_EVENTS_ONE_WAY_OVER,
    HS_EVENTS_TLS_REFUSED,
    HS_EVENTS_TLS_REFUSED_OVER,
    HS_EVENTS_FOLLOWER,
    HS_EVENTS_FOLLOWER_OVER,
    HS_EVENTS_DISK,
    HS_EVENTS_DISK_OVER,
    HS_EVENTS_CERTIFICATE_ENDS,
    HS_EVENTS_CERTIFICATE_ENDS_OVER,
    HS_EVENTS_CERTIFICATE_EXPIRED,
    HS_EVENTS_CERTIFICATE_EXPIRED_OVER,
    HS_EVENTS_KINDS,
};

struct hs_events_row {
    const char *name;   /* "+fail" */
    const char *fields; /* the keys its line may have, in their order */
    bool urgent;        /* the notification script is called for it */
    const char *help;
};

const struct hs_events_row *hs_events_row(enum hs_events_kind kind);

/* An event. seq grows by one with each; a later run of the daemon begins above
 * all of an earlier one. */
struct hs_events_entry {
    uint64_t seq;
    int64_t at_ms; /* Unix ms */
    enum hs_events_kind kind;
    char text[HS_EVENTS_TEXT_MAX];
};

struct hs_events;
struct hs_tls;

struct hs_events_conf {
    struct hs_snapshot *snapshot;  /* of struct hs_published */
    struct hs_snapshot *monitored; /* the monitored cluster; NULL without `monitor` */
    struct hs_tls *tls;            /* NULL without TLS */
    uint32_t reader;               /* which of its readers the event thread is */
    uint32_t nodes_max;
    void (*told)(void *ctx); /* after events were added; on the event thread's thread */
    void *told_ctx;
};

/* NULL: no memory. */
struct hs_events *hs_events_create(const struct hs_events_conf *conf);
void hs_events_destroy(struct hs_events *w);
/* Until hs_events_stop(), which any thread may call. */
void hs_events_run(struct hs_events *w);
void hs_events_stop(struct hs_events *w);
/* To be posted after each publication, to either snapshot. */
struct hs_wake *hs_events_wake(struct hs_events *w);

/* Emits an event that another module detected, and wakes the listeners. The text is key=value
 * pairs, already escaped. Any thread. */
void hs_events_tell(struct hs_events *w, enum hs_events_kind kind, const char *text);
/* The same for values that need escaping, such as host names. Each key must be listed in the
 * event's row of src/events/table.c. */
void hs_events_tell_fields(struct hs_events *w, enum hs_events_kind kind,
                           const struct hs_log_field *fields, uint32_t n);

/* A server asked this node for its data, as a replica does: it has none to give. Any thread. */
void hs_events_asked_for_data(struct hs_events *w);

/* The newest event's seq; if there was none, where they begin. Any thread, no lock. */
uint64_t hs_events_newest(const struct hs_events *w);
/* After which seq those of this run begin. Any thread. */
uint64_t hs_events_first(const struct hs_events *w);
/* The oldest seq after which every event is still there. */
uint64_t hs_events_oldest(struct hs_events *w);
/* The first event after *seq, which moves to it. If older ones are gone, *lost
 * grows by how many were missed. False: there is none. */
bool hs_events_next(struct hs_events *w, uint64_t *seq, struct hs_events_entry *out,
                    uint64_t *lost);

/* The last +switch-master in which that node lost or took a master's place, if it is still there.
 * Any thread. */
struct hs_events_switch {
    int64_t at_ms;        /* Unix ms */
    int64_t no_master_ms; /* for how long the slots had had none that answered; -1: not known */
};
bool hs_events_last_switch(struct hs_events *w, const struct hs_node_id *id,
                           struct hs_events_switch *out);

/* Counters, for any thread. "_now" and "_max" values are gauges. */
uint32_t hs_events_counters_n(void);
const char *hs_events_counter_name(uint32_t i);
uint64_t hs_events_counter(const struct hs_events *w, uint32_t i);

/* ---- the notification script ---- */

struct hs_script;

struct hs_script_conf {
    const char *path;     /* outlives the script */
    uint32_t limit_ms;    /* then it is killed, with all it started */
    uint32_t retry_ms;    /* before the first retry; doubled before each further one */
    uint32_t tries_max;   /* of one event, the first included */
    uint32_t running_max; /* at one time */
    uint32_t queue_max;   /* waiting or running; the least of those waiting gives way */
};

/* As Sentinel has them. */
#define HS_SCRIPT_CONF(script) \
    (struct hs_script_conf) \
    { \
        .path = (script), .limit_ms = 60000, .retry_ms = 30000, .tries_max = 10, \
        .running_max = 16, .queue_max = 256 \
    }

/* "" or NULL path is not for here. NULL: no memory. */
struct hs_script *hs_script_create(struct hs_events *w, const struct hs_script_conf *conf);
void hs_script_destroy(struct hs_script *s);
/* Until hs_script_stop(): then what still runs is killed. */
void hs_script_run(struct hs_script *s);
void hs_script_stop(struct hs_script *s);
/* Processes that are nobody's may have ended as children of this one: it takes
 * their statuses, and leaves those of its own runs alone. Any thread. */
void hs_script_reap(struct hs_script *s);
/* To be posted after events were added. */
struct hs_wake *hs_script_wake(struct hs_script *s);

#endif
