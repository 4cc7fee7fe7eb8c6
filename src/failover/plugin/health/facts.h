/* facts.h - what a guard and an agent contribute to one health report. */
#ifndef FAILOVER_FACTS_H
#define FAILOVER_FACTS_H

#include "hearsay/agent.h"
#include "hearsay/guard_io.h"
#include "hearsay/health.h"

/* What a guard knows about one node of the watched cluster. */
struct hs_health_server {
    bool is_watched; /* a master with slots, or a replica; otherwise all fields are zero */
    bool answers;
    bool is_empty;           /* the server restarted without data that a replica still has */
    bool has_refused;        /* the server has replied CLUSTERDOWN to clients */
    int64_t refused_ms;      /* time since the server last replied CLUSTERDOWN */
    enum hs_guard_hold hold; /* a master: why no replica would be promoted at once */
    int64_t wait_ms;         /* the delay, if the outcome of `hold` is HS_GUARD_WAIT */
    char difference[HS_GUARD_IO_DIFFERENCE_LEN];
    struct hs_guard_divergence divergence; /* how a replica's data differs from its master's */
    uint16_t survivor; /* hs_guard_survivor() as an index of the topology, or HS_TOPO_NONE */
    struct hs_guard_cover cover;
    struct hs_guard_io_server io;
};

/* A guard or an agent, this node included; with `monitor`, any member of the guards' cluster. */
struct hs_health_member {
    const struct hs_topo_node *node;
    bool is_self, is_guard;
    struct hs_guard_peer peer; /* valid if is_guard */
    enum hs_guard_io_link link;
    uint32_t servers_n, reported_n; /* servers that this agent has reported: ever, and recently */
};

struct hs_health_guard {
    enum hs_guard_mode mode;
    struct hs_guard_state state;
    uint64_t values[HS_GUARD_IO_VALUES];
    bool has_key, shares_key; /* requirepass is set; it equals guard-auth-pass */
    bool is_spread;           /* the guards are spread over zones; see `zones` */
    char zones[HS_GUARD_IO_ZONES_LEN];
    char refusal[HS_GUARD_IO_REFUSAL_LEN];
    const char *save_error, *promises_error; /* NULL for none */
    const struct hs_health_server *servers;  /* one for each node of the topology */
    const struct hs_health_member *members;
    uint32_t members_n;
};

struct hs_health_agent {
    struct hs_agent_server servers[HS_AGENT_FOR_MAX];
    uint32_t servers_n, guards_up;
};

struct failover_facts {
    struct hs_health_extension extension;
    const struct hs_health_guard *guard; /* NULL unless this node is a guard */
    const struct hs_health_agent *agent; /* NULL unless this node is an agent */
    struct hs_health_guards shown;
    char host_summary[HS_HEALTH_TEXT_LEN];
};

/* Adds `own` and its rules to `f`. */
void failover_extend(struct hs_health_facts *f, struct failover_facts *own);
/* NULL unless this node is a guard. */
const struct hs_health_guard *failover_guard_of(const struct hs_health_facts *f);
/* The lease of a master. NULL for other nodes, and in a cluster without agents. */
const struct hs_guard_cover *failover_lease(const struct hs_health_guard *g,
                                            const struct hs_topo *t, uint32_t ix);

#endif
