/* monitor_int.h - the state of the monitor's thread.
 *
 * Data flows one way in each iteration: sources deliver views (server_conn.c), follow.c decides
 * which cluster they describe and combines them, poll_set.c chooses whom to poll next, and the
 * result goes to the snapshot (publish.c), the status (problems.c) and the disk (state_file.c).
 */
#ifndef HEARSAY_MONITOR_INT_H
#define HEARSAY_MONITOR_INT_H

#include "resolver.h"
#include "shared.h"
#include "view.h"

#include "hearsay/published.h"
#include "hearsay/saved_file.h"
#include "hearsay/session.h"

enum {
    SEATS = VIEWS_MAX, /* servers that are polled at one time: the panel */
    SOURCES = SEATS + HS_JOIN_MAX,
    VIEWS_ENOUGH = 3,    /* to outvote one server; with fewer, the seeds vote too */
    FOREIGNERS_MAX = 32, /* further addresses are still ignored, but not reported */
    AVOIDED_MAX = 32,    /* the oldest is evicted */
    LOGGED_MAX = 32,     /* different problems within ten seconds; more are not logged */
    WHY_LEN = 256,
    ADDRESS_LEN = HS_ENDPOINT_TEXT_LEN,
};

/* ---- a server that is polled: a seed, or a member on the panel ---- */

enum source_state {
    SOURCE_CLOSED,
    SOURCE_VERIFYING, /* asks the bus port for its node ID, before any password is sent */
    SOURCE_ASKING,    /* connects, or waits for replies */
    SOURCE_IDLE,
};

enum request { ASK_PING, ASK_AUTH, ASK_INFO, ASK_CONFIG, ASK_TLS_CLUSTER, ASK_SHARDS, ASK_NODES };

/* What one connection has learned. */
struct facts {
    struct hs_server_info info;
    hs_mono config_at;
    uint32_t node_timeout_ms; /* 0: not known */
    bool allows_partial_coverage;
    bool lists_plain_ports; /* even to a TLS client */
};

struct source {
    const struct hs_conf_host *seed; /* NULL for a seat */
    struct hs_node_id id;            /* of a seat */
    char ip[HS_IP_LEN];
    uint16_t port;
    bool is_tls;
    enum source_state state;
    struct facts facts;
    hs_mono opened_at, asked_at;
    bool is_wanted,
        is_urgent;     /* to be polled ahead of its turn; at the request of the guard thread */
    struct view *view; /* the newest, while the connection lasts */
    bool is_ours;      /* the view describes the monitored cluster */
    char why[WHY_LEN]; /* it is of no use at present; "" otherwise */
    bool is_refusal;   /* the reason lies in credentials, permissions or TLS */
    /* Seeds only. */
    uint32_t attempts; /* selects one of a name's addresses */
    bool has_spoken_tls, tries_plain;
    hs_mono failed_at;
    struct hs_session session;
};

/* An address at which a server of another cluster answers. */
struct foreigner {
    char ip[HS_IP_LEN];
    uint16_t port;
    struct hs_node_id member; /* the previous member there, or zeros */
    hs_mono since;
};

/* The servers' configuration, and what keeps the monitor from reading it. */
struct settings {
    uint32_t node_timeout_ms; /* 0: not known */
    uint64_t changes;
    bool allows_partial_coverage;
    struct view *zones;
    hs_mono zones_at, denied_at;
    char config_error[HS_SESSION_ERROR_LEN];
};

struct panel {
    hs_mono polled_at, filled_at, rotated_at, credited_at, failed_at;
    int64_t credit; /* lines that polls ahead of their turn may still read */
    struct {
        struct hs_node_id id;
        hs_mono at;
    } avoided[AVOIDED_MAX];
    uint32_t avoided_n;
    char why[ADDRESS_LEN + WHY_LEN + 2]; /* of the last member that failed */
    hs_mono refused_at;                  /* if that was a refusal */
    struct hs_prng random;
};

/* A problem that was logged. */
struct logged {
    char text[HS_MONITOR_PROBLEM_LEN];
    hs_mono seen_at;
};

struct hs_monitor {
    struct shared shared;
    struct hs_monitor_conf wiring;
    atomic_bool stop;
    hs_mono deadline; /* written before `stop` */
    struct hs_now now;
    struct hs_published own; /* a copy of the node's own snapshot, without its topology */
    struct resolver resolver;
    struct source sources[SOURCES]; /* the seats, then the seeds */
    uint32_t sources_n;
    struct panel panel;
    struct settings settings;

    enum hs_monitor_state state;
    struct view *known; /* the cluster: combined, or remembered; NULL for none */
    bool uses_tls;      /* known's ports are TLS ports */
    bool has_news;      /* a view has changed since the last combination */
    uint32_t views_n, shard_members_n;
    hs_mono started_at, found_at, answered_at, combined_at;
    char answered_by[ADDRESS_LEN];
    struct foreigner foreigners[FOREIGNERS_MAX];
    uint32_t foreigners_n;

    bool is_stale; /* the snapshot or the status needs an update */
    hs_mono published_at;
    uint64_t publications, topo_version, topo_digest;
    struct logged logged[LOGGED_MAX];
    struct hs_saved_file file;
    uint64_t saved_digest; /* of the view in the last save */
};

static inline void monitor_count(struct hs_monitor *m, enum hs_monitor_counter counter)
{
    atomic_fetch_add_explicit(&m->shared.counters[counter], 1, memory_order_relaxed);
}

/* A moment of 0 is long ago. */
static inline int64_t monitor_since(const struct hs_monitor *m, hs_mono then)
{
    return then.ms == 0 ? INT64_MAX : hs_mono_since(m->now.mono, then);
}

static inline uint32_t monitor_node_timeout_ms(const struct hs_monitor *m)
{
    uint32_t ms = m->settings.node_timeout_ms;
    return ms != 0 ? ms : m->own.conf.node_timeout_ms;
}

/* ---- address.c ---- */

/* Whether answering servers are connected to the node at its address right now. */
bool address_is_vouched(const struct hs_monitor *m, const struct hs_topo_node *n);
/* A member's numeric address; "" if it has none, or its name is not resolved. */
void address_resolve(struct hs_monitor *m, const struct hs_topo_node *n, char ip[HS_IP_LEN]);
/* Resolves a member's name again, although the servers may be connected to it. */
void address_doubt(struct hs_monitor *m, const struct hs_node_id *id);

/* ---- server_conn.c ---- */

enum outcome { OUTCOME_NONE, OUTCOME_VIEW, OUTCOME_FAILED };

/* These return false after a failure: s->why says which, and the caller closes the source. */

/* Connects to s->ip and s->port and polls. With a bus port, the node there must have s->id. */
bool source_open(struct hs_monitor *m, struct source *s, uint16_t verify_cport);
bool source_poll(struct hs_monitor *m, struct source *s);
/* Handles what poll() reported, and the timeout. With OUTCOME_VIEW, *view is the caller's. */
enum outcome source_step(struct hs_monitor *m, struct source *s, short revents, struct view **view);
void source_close(struct source *s);
bool source_sends_password(const struct hs_monitor *m, const char *ip);

/* ---- replies.c ---- */

/* Records why the source is of no use. */
void source_fail(struct source *s, bool is_refusal, const char *fmt, ...)
    __attribute__((format(printf, 3, 4)));
/* Interprets the reply to one request. */
enum outcome replies_take(struct hs_monitor *m, struct source *s, enum request request,
                          const struct hs_reply *reply, struct view **view);

/* ---- follow.c ---- */

bool source_has_other_cluster(const struct source *s);
/* Takes over a source's new view. False: the source is of no use, see s->why. */
bool follow_view(struct hs_monitor *m, struct source *s, struct view *v);
/* Combines the views, and moves between the states. */
void follow_step(struct hs_monitor *m);

/* ---- foreign.c ---- */

void foreign_seen(struct hs_monitor *m, const struct source *s, const struct hs_node_id *found);
void foreign_gone(struct hs_monitor *m, const char *ip, uint16_t port);
/* After a combination: finds the addresses that members lost, and drops outdated entries. */
void foreign_review(struct hs_monitor *m, const struct view *before);
void foreign_clear(struct hs_monitor *m);
bool foreign_is(const struct hs_monitor *m, const char *ip, uint16_t port);

/* ---- poll_set.c ---- */

void panel_step(struct hs_monitor *m, const struct refreshes *refreshes);
void panel_failed(struct hs_monitor *m, struct source *s);
/* Polls a source if it is wanted and the budget allows. False: the poll failed. */
bool panel_poll_wanted(struct hs_monitor *m, struct source *s);
/* Polls the other sources soon: this one has seen a change. */
void panel_confirm(struct hs_monitor *m, const struct source *s);
int64_t panel_interval_ms(const struct hs_monitor *m);
/* Whether the members on the panel are too few to decide without the seeds. */
bool panel_needs_seeds(const struct hs_monitor *m);

/* ---- seeds.c ---- */

void seeds_step(struct hs_monitor *m);
void seeds_failed(struct hs_monitor *m, struct source *s);

/* ---- publish.c, problems.c ---- */

/* Copies everything but the reference count and the topology. */
void publish_copy(struct hs_published *to, const struct hs_published *from);
/* False: no memory. */
bool publish_snapshot(struct hs_monitor *m);
/* Rebuilds the status, and logs the problems that are new. */
void problems_update(struct hs_monitor *m);

/* ---- state_file.c ---- */

void state_file_load(struct hs_monitor *m);
void state_file_step(struct hs_monitor *m);
/* Saves what is unsaved, but waits for the disk only briefly. */
void state_file_finish(struct hs_monitor *m);

#endif
