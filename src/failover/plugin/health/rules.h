/* rules.h - what the health rules of guards and agents share. Each file judges one subject. */
#ifndef FAILOVER_RULES_H
#define FAILOVER_RULES_H

#include "facts.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

struct assessment {
    const struct hs_health_facts *facts;
    const struct hs_topo *topo;
    const struct hs_health_guard *guard; /* NULL unless this node is a guard */
    const struct hs_health_agent *agent; /* NULL unless this node is an agent */
    struct hs_health_report *report;
};

#define health_add(a, ...) hs_health_add((a)->facts, (a)->report, __VA_ARGS__)
#define health_add_cause(a, ...) hs_health_add_cause((a)->facts, (a)->report, __VA_ARGS__)

/* The address as an argument of printf; valid until the end of the block. */
#define ADDRESS(node) hs_health_address((node), (char[HS_HEALTH_ADDRESS_LEN]){0})

/* NULL unless a guard that is turned on watches that node. */
static inline const struct hs_health_server *health_server(const struct assessment *a, uint32_t ix)
{
    bool is_on = a->guard != NULL && a->guard->mode != HS_GUARD_NO;
    return is_on && ix < a->topo->nodes_n && a->guard->servers[ix].is_watched
               ? &a->guard->servers[ix]
               : NULL;
}

/* The same, for masters with slots only. */
static inline const struct hs_health_server *health_master(const struct assessment *a, uint32_t ix)
{
    return a->topo->nodes[ix].slots_n > 0 ? health_server(a, ix) : NULL;
}

/* A guard's own connection passes the fence. */
static inline bool health_is_fenced(const struct hs_health_server *s)
{
    return s->cover.cover == HS_LEASE_COVER_EXPIRED && s->cover.opens_in_ms > 0;
}

/* refusals.c. Whether that server gives its clients errors; if so, describes why. */
struct refusal {
    char evidence[HS_HEALTH_TEXT_LEN / 2];
    const char *remedy;
};
const char *health_remedy_for(const char *error);
bool health_refuses(const struct hs_health_server *s, bool is_master, struct refusal *out);

/* servers.c. The second returns whether the replica is a working copy. */
void health_judge_server(struct assessment *a, uint32_t ix);
bool health_judge_replica(struct assessment *a, uint32_t ix);

void health_judge_agent(struct assessment *a); /* local_servers.c */

/* Only for a guard. */
void health_judge_guards(struct assessment *a);    /* guards.c */
void health_judge_shards(struct assessment *a);    /* shards.c */
void health_judge_leases(struct assessment *a);    /* leases.c */
void health_judge_settings(struct assessment *a);  /* settings.c */
void health_judge_redirects(struct assessment *a); /* servers.c */

#endif
