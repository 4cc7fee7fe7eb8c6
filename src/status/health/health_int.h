/* health_int.h - what the files of rules share. Each file judges one subject. */
#ifndef HEALTH_INT_H
#define HEALTH_INT_H

#include "hearsay/buffer.h"
#include "hearsay/health.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

struct assessment {
    const struct hs_health_facts *facts;
    const struct hs_topo *topo;
    struct hs_health_report *report;
    bool tolerates_losses; /* the members that are down are a notice, and no problem */
};

/* The address as an argument of printf; valid until the end of the block. */
#define ADDRESS(node) hs_health_address((node), (char[HS_HEALTH_ADDRESS_LEN]){0})

static inline const char *health_plural(uint64_t n)
{
    return n == 1 ? "" : "s";
}

static inline bool health_is_brief(const struct assessment *a)
{
    return a->report->nodes == NULL;
}

static inline enum hs_health_state health_state(const struct assessment *a, uint32_t ix)
{
    return hs_health_entry(a->facts, a->report, ix).state;
}

#define health_add(a, ...) hs_health_add((a)->facts, (a)->report, __VA_ARGS__)
#define health_add_cause(a, ...) hs_health_add_cause((a)->facts, (a)->report, __VA_ARGS__)

/* problems.c */
/* Whether a further problem would get an entry. Otherwise the report only counts it. */
bool health_would_list(const struct assessment *a, enum hs_health_code code,
                       const struct hs_topo_node *subject);
/* Removes the problems that another problem of the report hides. */
void health_hide(struct hs_health_report *r);

/* fleet.c. A group names its first members, and counts all. */
void health_group_add(struct hs_census_group *g, uint32_t ix);
void health_put_examples(struct hs_buffer *out, const struct hs_topo *t,
                         const struct hs_census_group *g);
/* Append to a summary: the drained members, and a zone in which most members are down. */
void health_put_drains(const struct assessment *a, struct hs_buffer *out);
void health_put_lost_zone(const struct assessment *a, struct hs_buffer *out); /* losses.c */

/* nodes.c */
bool health_is_stale(const struct hs_health_facts *f);
void health_judge_nodes(struct assessment *a);

void health_judge_membership(struct assessment *a);   /* membership.c */
void health_judge_own_standing(struct assessment *a); /* a part of it that visits no other node */
void health_judge_fleet(struct assessment *a);        /* fleet.c */
void health_judge_services(struct assessment *a);
void health_judge_losses(struct assessment *a); /* losses.c; after the services, before the nodes */
void health_judge_placement(struct assessment *a); /* placement.c */
void health_judge_synonyms(struct assessment *a);  /* synonyms.c */
void health_judge_host(struct assessment *a);      /* host.c */

#endif
