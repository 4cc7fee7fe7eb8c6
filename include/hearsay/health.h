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
#include "hearsay/retry.h"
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

/* The saturated threads. A percentage is 0 for a thread that is not saturated. */
struct hs_health_threads {
    uint32_t owner_percent;
    uint32_t reactors_n, saturated_n, busiest, busiest_percent;
    bool is_inline;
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
    const char *join_error; /* why the last `join` attempt failed; NULL or "" for none */
    uint16_t other_port;    /* this node's port, if that is not 6379 but a seed's port is; or 0 */
    const char *reload_error, *restart_for; /* see struct hs_commands_reload; NULL or "" for none */
    const char *ignored_join, *ignored_key; /* see struct hs_conf; NULL or "" for none */
    struct hs_retry_failure failures[HS_RETRY_SERIES_MAX];
    uint32_t failures_n;
    const struct hs_health_crash *crashes;
    uint32_t crashes_n;
    struct hs_health_threads threads;
    const char *throttling; /* by a CPU limit; NULL or "" for none */
    const char *file_loss;  /* a deleted state file that cannot be written; NULL or "" for none */
    int log_error;          /* the errno of the last write to the log, or 0 */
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

/* Severities, named for their consequence. The worst comes first. */
enum hs_health_severity {
    HS_HEALTH_OUTAGE,      /* clients fail, or this node cannot tell whether they do */
    HS_HEALTH_IMPAIRED,    /* clients are served, but a node is down or does not replicate */
    HS_HEALTH_UNPROTECTED, /* the guards could not fail over now */
    HS_HEALTH_ADVICE,
};

/* X(constant, stable code, severity, title). A title continues the name of its subject, if any. */
#define HS_HEALTH_TABLE(X) \
    X(VIEW_STALE, "view-stale", OUTAGE, "This view is stale") \
    X(OWNER_STALLED, "owner-stalled", OUTAGE, "This node is stalled") \
    X(NOT_JOINED, "not-joined", OUTAGE, "This node is not a member") \
    X(CLUSTER_DOWN, "cluster-down", OUTAGE, "The cluster is down") \
    X(MASTER_FAILED, "master-failed", OUTAGE, "has failed") \
    X(MASTER_DOWN, "master-down", OUTAGE, "does not serve its slots") \
    X(MASTER_REFUSES, "master-refuses", OUTAGE, "refuses clients") \
    X(MASTER_EMPTY, "master-empty", OUTAGE, "has lost its data") \
    X(MASTER_STRANDED, "master-stranded", OUTAGE, "will not be replaced") \
    X(SLOT_UNSERVED, "slot-unserved", OUTAGE, "redirects clients to a dead end") \
    X(LEASE_EXPIRED, "lease-expired", OUTAGE, "is fenced") \
    X(PORT_CLOSED, "port-closed", OUTAGE, "A local server is fenced") \
    X(SERVICE_DOWN, "service-down", OUTAGE, "A service has no passing instance") \
    X(NO_LIST, "no-member-list", IMPAIRED, "This node lacks the member list") \
    X(OUTDATED_LIST, "outdated-instances", IMPAIRED, "This node lacks some instances") \
    X(CUT_OFF, "cut-off", IMPAIRED, "This node is cut off") \
    X(SLOTS_UNASSIGNED, "slots-unassigned", IMPAIRED, "Slots are not assigned") \
    X(NODE_DOWN, "node-down", IMPAIRED, "is down") \
    X(REPLICA_REFUSES, "replica-refuses", IMPAIRED, "refuses clients") \
    X(REPLICATION_DOWN, "replication-down", IMPAIRED, "does not replicate") \
    X(REPLICA_DIVERGED, "replica-diverged", IMPAIRED, "has diverged from its master") \
    X(SERVER_UNREACHABLE, "agent-server-unreachable", IMPAIRED, "A local server does not answer") \
    X(SAVE_HANGS, "save-hangs", IMPAIRED, "This node's disk hangs") \
    X(RELOAD_FAILED, "reload-failed", IMPAIRED, "The last reload failed") \
    X(CALL_FAILS, "system-call-fails", IMPAIRED, "A system call keeps failing") \
    X(CERTIFICATE_EXPIRED, "certificate-expired", IMPAIRED, "A certificate has expired") \
    X(CERTIFICATE_UNFIT, "certificate-unfit", IMPAIRED, "Peers would refuse a certificate") \
    X(CERTIFICATE_EARLY, "certificate-not-yet-valid", IMPAIRED, "A certificate is not valid yet") \
    X(SPLIT, "split", IMPAIRED, "claims another master's slot") \
    X(TWIN, "twin", IMPAIRED, "has a duplicate") \
    X(ONE_WAY, "one-way", IMPAIRED, "is linked in one direction only") \
    X(TLS_REFUSED, "tls-refused", IMPAIRED, "TLS handshakes keep failing") \
    X(FOLLOWER, "follower", IMPAIRED, "replicates a node without data") \
    X(BUS_UNREACHED, "bus-unreached", IMPAIRED, "No member can connect to this node") \
    X(PUBLISHERS_WAIT, "publishers-wait", IMPAIRED, "Publishers are waiting") \
    X(DELIVERIES_LAG, "deliveries-lag", IMPAIRED, "Broadcasts arrive late") \
    X(PROBES_UNSENT, "probes-unsent", IMPAIRED, "This node cannot check its instances") \
    X(GUARD_OFF, "guard-off", UNPROTECTED, "This guard is turned off") \
    X(GUARD_OBSERVES, "guard-observes", UNPROTECTED, "This guard only observes") \
    X(PAUSED, "guards-paused", UNPROTECTED, "The guards are paused") \
    X(NO_QUORUM, "no-quorum", UNPROTECTED, "The guards have no quorum") \
    X(GUARD_NEEDED, "guard-needed", UNPROTECTED, "is missing from the quorum") \
    X(GUARDS_DISAGREE, "guards-disagree", UNPROTECTED, "The guards know different guards") \
    X(GUARD_STALLED, "guard-stalled", UNPROTECTED, "This guard stalled") \
    X(RATE_LIMITED, "failover-limit", UNPROTECTED, "The failover limit is reached") \
    X(NO_VOTERS, "no-voters", UNPROTECTED, "Too few masters can vote") \
    X(FEW_MASTERS, "few-masters", UNPROTECTED, "There are too few masters") \
    X(MASTER_SILENT, "master-silent", UNPROTECTED, "does not answer this guard") \
    X(MASTER_REFUSED, "master-refused", UNPROTECTED, "refused clients recently") \
    X(DENIED, "guard-denied", UNPROTECTED, "Servers refuse this guard's user") \
    X(NO_CANDIDATE, "no-candidate", UNPROTECTED, "could not be replaced now") \
    X(NO_SHARD, "no-shard-protected", UNPROTECTED, "The guards protect no shard") \
    X(NO_ACCESS, "server-access", UNPROTECTED, "This guard cannot watch some servers") \
    X(AGENT_ALONE, "agent-without-guards", UNPROTECTED, "This agent reaches no guard") \
    X(CERTIFICATE_ENDS, "certificate-ends", ADVICE, "A certificate expires soon") \
    X(CERTIFICATE_WAITS, "certificate-waits", ADVICE, "A new certificate is not in use") \
    X(DNS_OVERFLOW, "dns-overflow", ADVICE, "The kernel has dropped DNS queries") \
    X(NO_REPLICA, "no-replica", ADVICE, "Shards without a replica") \
    X(LEFT_TO_SERVERS, "left-to-servers", ADVICE, "would be left to the servers") \
    X(FAILOVER_WAITS, "failover-waits", ADVICE, "would be replaced after a wait") \
    X(GUARD_DOWN, "guard-down", ADVICE, "is a guard that cannot take part") \
    X(AGENT_DOWN, "agent-down", ADVICE, "is an agent that does not report") \
    X(UNLEASED, "master-unleased", ADVICE, "has no lease") \
    X(FENCE_BROKEN, "fence-broken", ADVICE, "A local server has no working fence") \
    X(SHARED_HOST, "shared-host", ADVICE, "Too much depends on one host") \
    X(SHARED_ZONE, "shared-zone", ADVICE, "Too much depends on one zone") \
    X(THROTTLED, "member-throttled", ADVICE, "changes too often") \
    X(FLAPPING, "member-flapping", ADVICE, "keeps failing and returning") \
    X(LOSSY, "link-lossy", ADVICE, "is linked with heavy packet loss") \
    X(ADDRESS_UNPROVEN, "address-unproven", ADVICE, "An address of this node is unproven") \
    X(SAVE_FAILS, "save-fails", ADVICE, "This node cannot save its state") \
    X(FILES_LOST, "files-lost", ADVICE, "This node's state files are gone") \
    X(LOG_FAILS, "log-fails", ADVICE, "This node cannot write its log") \
    X(RESTART_NEEDED, "restart-needed", ADVICE, "Changed settings are not in effect") \
    X(SETTING_IGNORED, "setting-ignored", ADVICE, "A setting has no effect") \
    X(REFUSED, "registration-refused", ADVICE, "A registration was refused") \
    X(CONTESTED, "registration-contested", ADVICE, "A registration may lead to another program") \
    X(MONITOR, "monitor", ADVICE, "Monitor") \
    X(SERVER_LINK, "server-link", ADVICE, "Connections to servers") \
    X(GUARD_SETTING, "guard-setting", ADVICE, "Settings of the guards") \
    X(SERVER_SETTING, "server-setting", ADVICE, "Settings of the servers") \
    X(TOLERATED, "member-tolerated", ADVICE, "is down, which fleet-tolerate-failed allows") \
    X(EQUAL_EPOCHS, "equal-epochs", ADVICE, "has another master's config epoch") \
    X(SUB_REPLICA, "sub-replica", ADVICE, "replicates a replica") \
    X(FOREIGN, "foreign", ADVICE, "An unknown node keeps sending") \
    X(BUS_DENIED, "bus-denied", ADVICE, "This node's bus-allow refuses connections") \
    X(CLOCK_DIFFERS, "clock-differs", ADVICE, "A member's clock differs") \
    X(ZONE_MISSING, "zone-missing", ADVICE, "Members have no zone") \
    X(REACTOR_SATURATED, "reactor-saturated", ADVICE, "A reactor thread is saturated") \
    X(OWNER_SATURATED, "owner-saturated", ADVICE, "The owner thread is saturated") \
    X(CPU_THROTTLED, "cpu-throttled", ADVICE, "A CPU limit throttles this node")

enum hs_health_code {
#define X(constant, code, severity, title) HS_HEALTH_##constant,
    HS_HEALTH_TABLE(X)
#undef X
        HS_HEALTH_CODES
};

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
};

enum {
    HS_HEALTH_ALIKE_MAX = 8,
    HS_HEALTH_PROBLEMS_MAX = 96,
    HS_HEALTH_TEXT_LEN = 448,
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
    struct hs_health_node *nodes; /* one for each node of the topology */
    uint32_t problems_n;
    struct hs_health_problem problems[HS_HEALTH_PROBLEMS_MAX]; /* in the order of their codes */
};

/* `nodes` has room for every node of the topology, and becomes out->nodes. */
void hs_health_assess(const struct hs_health_facts *f, struct hs_health_node *nodes,
                      struct hs_health_report *out);

/* Assesses a single node, such as another guard, without the guard's facts about servers. */
struct hs_health_node hs_health_node(const struct hs_health_facts *f, uint32_t ix);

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

/* Reports a problem. `fmt` gives the evidence. In `remedy`, {node} becomes the subject, in a form
 * that hearsayctl takes. */
void hs_health_add(const struct hs_health_facts *f, struct hs_health_report *r,
                   enum hs_health_code code, const struct hs_topo_node *subject, const char *remedy,
                   const char *fmt, ...) __attribute__((format(printf, 6, 7)));

/* ---- names ---- */

const char *hs_health_code_name(enum hs_health_code c);
const char *hs_health_title(enum hs_health_code c);
enum hs_health_severity hs_health_severity(enum hs_health_code c);
const char *hs_health_severity_name(enum hs_health_severity s);
const char *hs_health_verdict_name(enum hs_health_verdict v);
const char *hs_health_scope_name(enum hs_health_scope s);
const char *hs_health_state_name(enum hs_health_state s);
/* The same, but "disconnected" for "unreachable", as HEARSAY WHY and hearsay_nodes spell it. */
const char *hs_health_state_label(enum hs_health_state s);
const char *hs_health_replication_name(enum hs_health_replication r); /* "" if unreported */
/* "ip:port", or the ID of a node without an address. Returns out. */
const char *hs_health_address(const struct hs_topo_node *n, char out[HS_HEALTH_ADDRESS_LEN]);

#endif
