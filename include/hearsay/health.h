/* health.h - the one judgement of health: assess(facts) -> a verdict and a list of problems.
 *
 * HEARSAY STATUS, WHY and GUARD CHECK, hearsayctl, the dashboard, /readyz and the metrics only
 * render a report. See docs/reference/health.md.
 *
 * Pure: no clock, no allocation, no I/O.
 * Threads: any; nothing is shared.
 * Bounds:  linear in the number of nodes. A report counts every problem. It describes the first
 *          HS_HEALTH_ALIKE_MAX of each code, and the most severe HS_HEALTH_PROBLEMS_MAX of those.
 */
#ifndef HEARSAY_HEALTH_H
#define HEARSAY_HEALTH_H

#include "hearsay/catalog.h"
#include "hearsay/conf.h"
#include "hearsay/monitored.h"
#include "hearsay/problems.h"
#include "hearsay/self_report.h"
#include "hearsay/topo.h"

/* ---- facts ---- */

/* A node that is known to be gone, before the cluster flags it. */
struct hs_health_crash {
    struct hs_node_id id;
    int64_t at_ms; /* Unix ms of the first sign */
    enum hs_health_proof {
        HS_HEALTH_EXITED,
        HS_HEALTH_FENCED,   /* the process may still run, but serves no client */
        HS_HEALTH_GIVEN_UP, /* the process may still serve clients */
    } proof;
};

struct hs_health_peer {
    const struct hs_topo_node *node;
    const char *role, *state;
    uint32_t servers_n;
    bool is_guard;
};

struct hs_health_failover {
    struct hs_node_id guard, master, replica;
    int64_t at_ms; /* Unix ms */
};

/* The fields about guards in HEARSAY STATUS and /api/cluster. All builds have the same formats. */
struct hs_health_guards {
    bool acts, is_ready;
    uint32_t known_n, up_n;
    int64_t paused_s;
    const struct hs_health_peer *peers;
    const struct hs_health_failover *failovers;
    uint32_t peers_n, failovers_n;
};

enum { HS_HEALTH_TEXT_LEN = 448 };

/* A problem that some thread has found, and that needs no rule. */
struct hs_sighting {
    enum hs_health_code code;
    int error;          /* the errno that causes it, or 0 */
    const char *remedy; /* static; NULL for the remedy of `error`, or else of the code */
    char evidence[HS_HEALTH_TEXT_LEN];
};

struct hs_health_facts {
    const struct hs_topo *topo;   /* the monitored cluster, or else this node's own */
    const struct hs_links *links; /* of `topo`, for display (link_facts.h); may be NULL */
    const char *cluster_name;     /* for display; NULL or "" for none */
    int64_t node_timeout_ms;
    struct hs_conf_share tolerate_failed;
    bool expects_slots; /* this node is a guard or a sidecar */
    bool owes_list;     /* a fleet member or DNS server, which cannot answer without the list */
    int64_t silent_ms, save_waits_ms;   /* age of the snapshot; age of the pending save, or 0 */
    const char *save_file, *save_error; /* save_error is NULL while saves succeed */
    int save_errno;                     /* or 0 */
    const char *join_error;     /* why the last `join` attempt failed; NULL or "" for none */
    const char *inbound_remedy; /* for a known reason why no peer can connect; or NULL */
    uint16_t other_port; /* this node's port, if that is not 6379 but a seed's port is; or 0 */
    const char *ignored_join, *ignored_key; /* see struct hs_conf; NULL or "" for none */
    const struct hs_sighting *sightings;
    uint32_t sightings_n;
    const struct hs_health_crash *crashes;
    uint32_t crashes_n;
    const struct hs_topo_node *excluded; /* a member that is up, but outside bus-allow; or NULL */
    const char *file_loss; /* a deleted state file that cannot be written; NULL or "" for none */
    int log_error;         /* the errno of the last write to the log, or 0 */
    uint64_t log_lost_n;
    bool has_certificate, has_unfit_certificate;
    bool has_waiting_certificate;     /* a reload has found one that is not valid now */
    int64_t certificate_early_s;      /* until this node's chains are valid; positive if not yet */
    int64_t certificate_left_s;       /* until the earliest expiry in this node's chains */
    const struct hs_topo_node *focus; /* a node whose problems are always listed, or NULL */
    /* Each is NULL if the node does not have that role. */
    const struct hs_monitor_status *monitor;
    const struct hs_health_guards *guards;
    const char *host_summary;               /* of a healthy node that watches only its host */
    struct hs_health_extension *extensions; /* a list, or NULL */
};

/* ---- the report ---- */

enum hs_health_verdict {
    HS_HEALTH_HEALTHY,  /* no outage, and nothing impaired */
    HS_HEALTH_DEGRADED, /* a partial outage or an impairment */
    HS_HEALTH_DOWN,
    HS_HEALTH_UNKNOWN, /* the view is stale */
    HS_HEALTH_VERDICTS,
};

/* What the verdict is about. */
enum hs_health_scope {
    HS_HEALTH_SLOTS,      /* a cluster that serves slots */
    HS_HEALTH_MEMBERSHIP, /* a cluster of hearsayd nodes without slots */
    HS_HEALTH_HOST,       /* an agent's local servers; it watches no cluster */
};

/* A node's state. If several states apply, the last in this list wins. */
enum hs_health_state {
    HS_HEALTH_NODE_OK,
    HS_HEALTH_NODE_REFUSING,    /* the node runs, but its clients get errors */
    HS_HEALTH_NODE_UNREACHABLE, /* the node has no bus link, or does not answer this guard */
    HS_HEALTH_NODE_UNKNOWN,     /* the view is stale */
    HS_HEALTH_NODE_PFAIL,
    HS_HEALTH_NODE_CRASHED, /* this guard saw its process exit, or its lease revoked */
    HS_HEALTH_NODE_FAIL,
    HS_HEALTH_NODE_LEFT, /* the node has left its fleet deliberately */
    HS_HEALTH_STATES,
};

enum hs_health_replication {
    HS_HEALTH_UNREPORTED, /* a master, or this node has no guard to poll INFO */
    HS_HEALTH_STREAMING,
    HS_HEALTH_SYNCING,
    HS_HEALTH_STALLED, /* the link is up, but the master's writes are not applied */
    HS_HEALTH_LINK_DOWN,
};

struct hs_health_node {
    enum hs_health_state state;
    enum hs_health_replication replication;
    int64_t lag;                         /* bytes behind its master; -1: unknown */
    uint32_t working_n;                  /* a master: its replicas that work and replicate */
    const struct hs_health_crash *crash; /* points into the facts; or NULL */
    const char *lease, *lease_text;      /* static; NULL where leases do not apply */
    uint16_t bucket, next_in_bucket;     /* scratch: a hash table of the names, with indexes + 1 */
};

enum {
    HS_HEALTH_ALIKE_MAX = 8,
    HS_HEALTH_PROBLEMS_MAX = 96,
    HS_HEALTH_REMEDY_LEN = 384,
    HS_HEALTH_ADDRESS_LEN = HS_IP_LEN + 8,
};

struct hs_health_problem {
    enum hs_health_code code;
    const struct hs_topo_node *subject; /* points into the facts; NULL: no single node */
    char evidence[HS_HEALTH_TEXT_LEN];  /* what was observed; may quote a server */
    char remedy[HS_HEALTH_REMEDY_LEN];  /* "" if the evidence includes it */
};

struct hs_health_report {
    enum hs_health_verdict verdict;
    enum hs_health_scope scope;
    char summary[HS_HEALTH_TEXT_LEN];
    bool is_stale; /* the topology may be out of date */
    uint32_t slots_served, slots_unavailable;
    uint32_t masters_n, masters_up;    /* masters with slots; those in state OK or REFUSING */
    uint32_t bare_n;                   /* masters without a working replica */
    bool is_spread[HS_TOPO_ZONES + 1]; /* whether the servers span several hosts; several zones */
    uint32_t tolerated_max; /* fleet-tolerate-failed as a number of members; 0 outside a fleet */
    uint32_t counts[HS_HEALTH_CODES];
    struct hs_fleet_census census;
    struct hs_health_node *nodes; /* one for each node of the topology; NULL in a brief report */
    uint32_t problems_n;
    struct hs_health_problem problems[HS_HEALTH_PROBLEMS_MAX]; /* in the order of their codes */
};

/* `nodes` has room for every node of the topology, and becomes out->nodes. For a fleet without
 * slots, NULL gives a brief report: it visits only the notable members (topo.h), and has the same
 * verdict and summary, but no census and no problem that needs a survey. */
void hs_health_assess(const struct hs_health_facts *f, struct hs_health_node *nodes,
                      struct hs_health_report *out);

/* Assesses a single node, such as another guard, without the guard's facts about servers. */
struct hs_health_node hs_health_node(const struct hs_health_facts *f, uint32_t ix);

/* A node's entry in any report. */
static inline struct hs_health_node hs_health_entry(const struct hs_health_facts *f,
                                                    const struct hs_health_report *r, uint32_t ix)
{
    return r->nodes != NULL ? r->nodes[ix] : hs_health_node(f, ix);
}

/* ---- a fleet member's own problems (self_report.h) ---- */

/* Like hs_health_assess(), but applies only the rules that can find such a problem, and gives no
 * verdict. `nodes` must be zeroed, or NULL in a fleet. */
void hs_health_assess_own(const struct hs_health_facts *f, struct hs_health_node *nodes,
                          struct hs_health_report *out);

/* Starts zeroed, apart from `turn`. */
struct hs_health_announced {
    uint16_t turn; /* random; this member's place among members that change together */
    struct hs_problem_clock clocks[HS_HEALTH_CODES]; /* a shown problem is in the record */
};

/* Call every 10 s. */
void hs_health_announce(struct hs_health_announced *own, const struct hs_health_report *r,
                        uint32_t members_n, hs_mono now);
void hs_health_self_report(const struct hs_health_announced *own, const char *release,
                           uint32_t node_timeout_ms, char text[HS_SELF_REPORT_SIZE]);

/* ---- the rules of plug-ins ---- */

/* The first member of a plug-in's own facts. Only `judge` and `release` are required. */
struct hs_health_extension {
    struct hs_health_extension *next;
    /* May worsen the state of one node, before that state is reported. */
    void (*judge_node)(const struct hs_health_extension *x, const struct hs_health_facts *f,
                       struct hs_health_report *r, uint32_t ix);
    /* Returns whether a replica that is up is a working copy of its master. */
    bool (*judge_replica)(const struct hs_health_extension *x, const struct hs_health_facts *f,
                          struct hs_health_report *r, uint32_t ix);
    /* Runs after the server's rules, and before the verdict. */
    void (*judge)(const struct hs_health_extension *x, const struct hs_health_facts *f,
                  struct hs_health_report *r);
    void (*release)(void *x); /* for the owner of the facts */
};

static inline void hs_health_extend(struct hs_health_facts *f, struct hs_health_extension *x)
{
    x->next = f->extensions;
    f->extensions = x;
}

/* Reports a problem whose known cause has a remedy of its own. `fmt` gives the evidence. A remedy
 * of
 * "" means that the evidence includes it, and NULL stands for the remedy in problems.def. */
void hs_health_add_cause(const struct hs_health_facts *f, struct hs_health_report *r,
                         enum hs_health_code code, const struct hs_topo_node *subject,
                         const char *remedy, const char *fmt, ...)
    __attribute__((format(printf, 6, 7)));

/* Reports a problem, with its remedy in problems.def. */
#define hs_health_add(f, r, code, subject, ...) \
    hs_health_add_cause(f, r, code, subject, NULL, __VA_ARGS__)

/* ---- names ---- */

const char *hs_health_verdict_name(enum hs_health_verdict v);
const char *hs_health_scope_name(enum hs_health_scope s);
const char *hs_health_state_name(enum hs_health_state s);
/* The same, but "disconnected" for "unreachable", as HEARSAY WHY and hearsay_nodes spell it. */
const char *hs_health_state_label(enum hs_health_state s);
const char *hs_health_replication_name(enum hs_health_replication r); /* "" if unreported */
/* "ip:port", or the ID of a node without an address. Returns out. */
const char *hs_health_address(const struct hs_topo_node *n, char out[HS_HEALTH_ADDRESS_LEN]);

#endif
