/* sim.h - thousands of nodes in one thread and in no time.
 *
 * A struct hs_sim runs the shipped core, many times over, against a virtual
 * clock, a virtual network and virtual disks. All that could differ between
 * two runs is drawn from one seed, so a run is repeated by its options and its
 * story, byte for byte, with any compiler. Checkers that share no code with
 * the core watch what it does (docs/internals/simulator.md).
 *
 * Threads: one at a time. Errors: false with a sentence in hs_sim_error(); a
 *          broken invariant of a core stops the process, as everywhere.
 * Memory:  everything is taken from hs_alloc() and dropped by destroy.
 */
#ifndef HEARSAY_SIM_H
#define HEARSAY_SIM_H

#include "hearsay/base.h"
#include "hearsay/topo.h"
#include "hearsay/wire.h"

struct hs_sim;

enum {
    HS_SIM_NODES_MAX = 8192,
    HS_SIM_STEPS_MAX = 512, /* lines of a story */
    HS_SIM_LINE_MAX = 256,
    HS_SIM_ERROR_MAX = 2 * HS_SIM_LINE_MAX + 16, /* a line, quoted, and why not */
};

typedef void hs_sim_sink(void *arg, const char *line);

struct hs_sim_opts {
    uint32_t nodes;   /* 1..HS_SIM_NODES_MAX */
    uint32_t masters; /* of them; 0: a third, at least three; the rest are replicas */
    uint64_t seed;
    int64_t run_ms;           /* virtual time in all; 0: as the story needs */
    uint32_t node_timeout_ms; /* 0: 15000 */
    uint32_t digest_nodes;    /* digests in clusters of so many and more; 0: 32 */
    uint32_t
        frozen_min; /* so many gossip entries come from a frozen gossip cache; 0: all are copied */
    uint32_t mesh_nodes;    /* the sparse mesh starts at so many nodes; 0: as in hearsayd */
    uint32_t full_percent;  /* of the nodes start with `cluster-mesh full` */
    uint32_t redis_percent; /* of the nodes start as stand-ins for Redis */
    uint32_t check_every;   /* walk a core's invariants every so many steps; 0: by size */
    uint32_t reap_after_ms; /* not 0: the nodes are a fleet */
    bool is_slotless;       /* the nodes meet, and get no slots and no replicas */
    bool alone;             /* no joining: every node is for itself at first */
    bool is_differential;   /* see hs_sim_compare() */
    bool forget_disks;      /* take no copy of what is saved until a crash: for large runs */
    hs_sim_sink *trace;     /* every event as text, or NULL */
    hs_sim_sink *notes;     /* only what nodes note, and the story's steps, or NULL */
    void *sink_arg;
};

/* What was seen of the cluster in one span of virtual time. */
struct hs_sim_sample {
    int64_t at_ms;
    uint64_t messages, bytes; /* since the sample before */
    uint32_t running;
    uint32_t suspicions; /* PFAIL marks set since the sample before */
    uint32_t verdicts;   /* FAIL marks set */
    uint32_t ok;         /* nodes whose cluster state is ok */
    bool agree;
};

/* Limits of the Redis Cluster protocol: see docs/reference/limitations.md. */
enum hs_sim_limit { HS_SIM_NO_LIMIT, HS_SIM_MOVE_RACED, HS_SIM_SHARD_VOTED_TWICE };

/* Whether so many hits, in so many runs that could hit the limit, are within its documented rate.
 */
bool hs_sim_limit_is_rare(enum hs_sim_limit limit, uint64_t hits_n, uint64_t runs_n);

struct hs_sim_result {
    uint64_t hash; /* of every event delivered */
    uint64_t events, steps;
    uint64_t messages, bytes, sent[HS_MSG_TYPES];
    uint64_t connections; /* established in the whole run */
    uint32_t links_peak;  /* the most links that one node had at any time */
    uint32_t links_max;   /* the most links of one node at the last sample */
    uint64_t links_n;     /* the links of all nodes at the last sample; each end counts */
    int64_t at_ms;
    int64_t joined_ms; /* first equal views, with all replicas in place; -1 never */
    int64_t fault_ms;  /* the first kill or unplug of the story; -1 none */
    int64_t first_fail_ms, all_fail_ms; /* after it; -1 not seen */
    int64_t last_won_ms, all_ok_ms;     /* last election won, every node ok again; -1 */
    uint32_t false_fails;               /* verdicts about nodes nothing was wrong with */
    uint32_t verdicts, suspicions, elections_won;
    enum hs_sim_limit known_limit; /* that explains the failure */
    uint64_t bytes_max_in_flight;
    uint32_t samples_n;
    const struct hs_sim_sample *samples;
};

/* How many masters there will be: what is asked for, or a third and three at least. */
uint32_t hs_sim_masters(const struct hs_sim_opts *o);
struct hs_sim *hs_sim_create(const struct hs_sim_opts *opts);
void hs_sim_destroy(struct hs_sim *s);

/* Options that lines of a story set ("nodes 5", "timeout 2s"); what is not
 * named stays. False for a bad line, which is then in err. */
bool hs_sim_story_opts(const char *story, struct hs_sim_opts *opts, char err[HS_SIM_ERROR_MAX]);

/* Adds a story: lines, or phrases between semicolons. After the end of a run it
 * makes the run longer. */
bool hs_sim_story(struct hs_sim *s, const char *story);
/* The next fault is measured by itself, whatever there was before it. */
void hs_sim_forget_faults(struct hs_sim *s);
/* Could it be added? If not, hs_sim_error() says why. Nothing changes. */
bool hs_sim_story_check(struct hs_sim *s, const char *story);

/* Runs to the end. False if a checker or an expectation was not content. */
bool hs_sim_run(struct hs_sim *s);
/* After the run of a differential scenario: runs it with a full mesh too. False if either run
 * failed, or if the sparse mesh has a worse outcome. */
bool hs_sim_compare(struct hs_sim *s, const char *story);
/* Runs until then at most; true while there is no reason to stop. */
bool hs_sim_run_until(struct hs_sim *s, int64_t at_ms);

/* What *node sees; if it does not run, *node becomes one that does. NULL: none does. Valid until
 * the next call of any of these. */
const struct hs_topo *hs_sim_view(struct hs_sim *s, uint32_t *node);

const char *hs_sim_error(const struct hs_sim *s);
/* Do the nodes' views differ now? Then why says where, for a person. */
bool hs_sim_differs(struct hs_sim *s, char why[HS_SIM_ERROR_MAX]);
const struct hs_sim_result *hs_sim_result(const struct hs_sim *s);

/* A story of faults for a small cluster, from a seed: options and steps. */
void hs_sim_random_story(uint64_t seed, char *out, size_t n);

#endif
