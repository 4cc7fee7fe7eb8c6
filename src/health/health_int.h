/* health_int.h - what the files of rules share. Each file judges one subject. */
#ifndef HEALTH_INT_H
#define HEALTH_INT_H

#include "hearsay/health.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

struct assessment {
    const struct hs_health_facts *facts;
    const struct hs_topo *topo;
    const struct hs_health_guard *guard; /* NULL unless this node is a guard */
    struct hs_health_report *report;
    bool tolerates_losses; /* the members that are down are a notice, and no problem */
};

/* The address as an argument of printf; valid until the end of the block. */
#define ADDRESS(node) hs_health_address((node), (char[HS_HEALTH_ADDRESS_LEN]){0})

static inline const char *health_plural(uint64_t n)
{
    return n == 1 ? "" : "s";
}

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

static inline uint32_t health_members(const struct hs_topo *t)
{
    uint32_t n = 0;
    for (uint32_t i = 0; i < t->nodes_n; i++)
        n += (t->nodes[i].flags & HS_NODE_HANDSHAKE) == 0;
    return n;
}

/* problems.c */
void health_add(struct assessment *a, enum hs_health_code code, const struct hs_topo_node *subject,
                const char *remedy, const char *fmt, ...) __attribute__((format(printf, 5, 6)));

/* nodes.c */
bool health_is_stale(const struct hs_health_facts *f);
void health_judge_nodes(struct assessment *a);

/* refusals.c. Whether that server gives its clients errors; if so, describes why. */
struct refusal {
    char evidence[HS_HEALTH_TEXT_LEN / 2];
    const char *remedy;
};
const char *health_remedy_for(const char *error);
bool health_refuses(const struct hs_health_server *s, bool is_master, struct refusal *out);

void health_judge_membership(struct assessment *a); /* membership.c */
void health_judge_services(struct assessment *a);
void health_judge_losses(struct assessment *a); /* losses.c; after the services, before the nodes */
void health_judge_placement(struct assessment *a); /* placement.c */
void health_judge_host(struct assessment *a);      /* host.c */

/* Only for a guard. */
void health_judge_guards(struct assessment *a);   /* guards.c */
void health_judge_shards(struct assessment *a);   /* shards.c */
void health_judge_leases(struct assessment *a);   /* leases.c */
void health_judge_settings(struct assessment *a); /* settings.c */

#endif
