/* sim.h - a deterministic, single-threaded cluster simulator (docs/internals/simulator.md).
 *
 * The simulator runs many instances of the production core on a virtual clock, network and disks.
 * The same seed, options and story (a scenario script) give the same run with any compiler.
 * Checkers that share no code with the core verify the run.
 *
 * Threads: one at a time.
 * Errors:  false, with a sentence in hs_sim_error(). A broken invariant of a core asserts.
 * Memory:  from hs_alloc(), freed by hs_sim_destroy().
 */
#ifndef HEARSAY_SIM_H
#define HEARSAY_SIM_H

#include "hearsay/base.h"
#include "hearsay/topo.h"
#include "hearsay/wire.h"

struct hs_sim;

enum {
    HS_SIM_NODES_MAX = 8192,
    HS_SIM_STEPS_MAX = 512, /* lines in a scenario script */
    HS_SIM_LINE_MAX = 256,
    HS_SIM_ERROR_MAX = 2 * HS_SIM_LINE_MAX + 16, /* a quoted line and the reason */
};

typedef void hs_sim_sink(void *arg, const char *line);

struct hs_sim_opts {
    uint32_t nodes;   /* 1..HS_SIM_NODES_MAX */
    uint32_t masters; /* 0: a third of the nodes, at least three */
    uint64_t seed;
    int64_t run_ms;           /* total virtual time; 0: until the story ends */
    uint32_t node_timeout_ms; /* 0: 15000 */
    uint32_t digest_nodes;    /* cluster size at which digests start; 0: 32 */
    uint32_t frozen_min;      /* as in hs_core_opts, but 0 disables frozen gossip caches */
    uint32_t mesh_nodes;      /* cluster size for the sparse mesh; 0: as in hearsayd */
    uint32_t full_percent;    /* share of nodes with `cluster-mesh full` */
    uint32_t redis_percent;   /* share of nodes that emulate Redis */
    uint32_t check_every;     /* steps between invariant checks; 0: by cluster size */
    uint32_t reap_after_ms;   /* not 0: the nodes are a fleet */
    uint32_t keep_ms;         /* service-hold-time in a fleet; 0: as in hearsayd */
    uint32_t zones_n;         /* not 0: host i is in the availability zone i % zones_n */
    uint32_t skew_percent;    /* this share of the hosts, from host 0 on, is in zone 0 instead */
    uint32_t distance_us;     /* the delay between two zones, in each direction */
    uint32_t uplink_kb_s;     /* not 0: the bandwidth that a host's connections share for sending */
    uint32_t bottleneck_kb_s; /* not 0: the bandwidth from one zone into another */
    uint32_t queue_us;        /* the longest wait in the queue of that link */
    uint32_t repair_mib;      /* a node's repair buffer; 0: 8 */
    uint32_t interval_ms;     /* gossip-interval; 0: as in hearsayd */
    uint32_t linger_ms;       /* broadcast-linger */
    uint32_t handshake_us;    /* not 0: links use TLS, which costs each end this CPU time */
    bool is_slotless;         /* the nodes meet, and get no slots and no replicas */
    bool alone;               /* the nodes start without meeting each other */
    bool is_differential;     /* see hs_sim_compare() */
    bool forget_disks;        /* copy the saved state only at a crash, for large runs */
    hs_sim_sink *trace;       /* every event as text, or NULL */
    hs_sim_sink *notes;       /* only log lines and story steps, or NULL */
    void *sink_arg;
};

/* Cluster statistics for one interval of virtual time. */
struct hs_sim_sample {
    int64_t at_ms;
    uint64_t messages, bytes; /* traffic since the previous sample */
    uint32_t running;
    uint32_t suspicions; /* PFAIL marks set since the sample before */
    uint32_t verdicts;   /* FAIL marks set */
    uint32_t ok;         /* nodes whose cluster state is ok */
    bool agree;
};

/* Limits of the Redis Cluster protocol: see docs/reference/limitations.md. */
enum hs_sim_limit { HS_SIM_NO_LIMIT, HS_SIM_MOVE_RACED, HS_SIM_SHARD_VOTED_TWICE };

/* Whether hits_n in runs_n susceptible runs is within the limit's documented rate. */
bool hs_sim_limit_is_rare(enum hs_sim_limit limit, uint64_t hits_n, uint64_t runs_n);

/* The time until all members of a fleet have a record. */
struct hs_sim_spread {
    uint32_t records_n;
    int64_t median_ms, p99_ms;
};

/* The published messages. Times count until the last living member has a message. */
struct hs_sim_broadcast {
    uint32_t messages_n;
    double hops_mean, shortest_hops_mean; /* of the last message that reached all members */
    uint32_t hops_max, shortest_hops_max;
    double reach_p50_ms, reach_p99_ms, reach_max_ms;
    double copies;          /* received per message and member */
    double zone_copies_max; /* per message into one other zone, for the zone with the most */
    uint64_t zone_bytes;    /* of all frames between zones */
};

/* The asks that have ended. */
struct hs_sim_asks {
    uint32_t n;
    uint32_t reports_max; /* frames that reached the asker during one ask */
    double p50_ms, max_ms;
    double ratio_max; /* an ask's time, against the time until the last member had its message */
};

struct hs_sim_result {
    uint64_t hash; /* a hash of all delivered events */
    uint64_t events, steps;
    uint64_t messages, bytes, sent[HS_MSG_TYPES];
    uint64_t connections; /* established in the whole run */
    uint32_t links_peak;  /* the most links that one node had at any time */
    uint32_t links_max;   /* the most links of one node at the last sample */
    uint64_t links_n;     /* the links of all nodes at the last sample; each end counts */
    int64_t at_ms;
    int64_t joined_ms; /* when all nodes first agreed, with replicas in place; -1: never */
    int64_t fault_ms;  /* the first kill or unplug of the story; -1 none */
    int64_t first_fail_ms, all_fail_ms;  /* after fault_ms; -1 if never */
    int64_t last_won_ms, all_ok_ms;      /* last election won; all nodes ok; -1 if never */
    int64_t last_news_ms;                /* a node last learned of a join, a leave or a failure */
    struct hs_sim_spread changes, joins; /* since the statement `measure` */
    struct hs_sim_broadcast broadcast;   /* likewise */
    struct hs_sim_asks asks;             /* likewise */
    uint32_t false_fails;                /* FAIL verdicts about healthy nodes */
    uint32_t verdicts, suspicions, elections_won;
    enum hs_sim_limit known_limit; /* the protocol limit that explains a failed run */
    uint64_t bytes_max_in_flight;
    uint32_t samples_n;
    const struct hs_sim_sample *samples;
};

/* o->masters, or its default. */
uint32_t hs_sim_masters(const struct hs_sim_opts *o);
struct hs_sim *hs_sim_create(const struct hs_sim_opts *opts);
void hs_sim_destroy(struct hs_sim *s);

/* Applies a story's option lines ("nodes 5", "timeout 2s") to *opts. Returns false, with `err` set,
 * for an invalid line. */
bool hs_sim_story_opts(const char *story, struct hs_sim_opts *opts, char err[HS_SIM_ERROR_MAX]);

/* Appends story steps, separated by newlines or semicolons. This extends a finished run. */
bool hs_sim_story(struct hs_sim *s, const char *story);
/* Resets the fault timings, so that the next fault is measured independently. */
void hs_sim_forget_faults(struct hs_sim *s);
/* Validates a story without adding it. On failure, see hs_sim_error(). */
bool hs_sim_story_check(struct hs_sim *s, const char *story);

/* Runs to the end. False if a checker or an expectation failed. */
bool hs_sim_run(struct hs_sim *s);
/* After the run of a differential scenario: runs it with a full mesh too. False if either run
 * failed, or if the sparse mesh has a worse outcome. */
bool hs_sim_compare(struct hs_sim *s, const char *story);
/* Runs until at_ms at most. Returns whether the run can continue. */
bool hs_sim_run_until(struct hs_sim *s, int64_t at_ms);

/* The topology as *node sees it, valid until the next hs_sim call. If that node is down, *node
 * changes to a running node. Returns NULL if all nodes are down. */
const struct hs_topo *hs_sim_view(struct hs_sim *s, uint32_t *node);

const char *hs_sim_error(const struct hs_sim *s);
/* Whether the nodes' topologies differ. If so, `why` describes the difference. */
bool hs_sim_differs(struct hs_sim *s, char why[HS_SIM_ERROR_MAX]);
const struct hs_sim_result *hs_sim_result(const struct hs_sim *s);

/* Generates a random fault scenario for a small cluster, with options and steps. */
void hs_sim_random_story(uint64_t seed, char *out, size_t n);

#endif
