/* report.h - what the commands that render a health report share. */
#ifndef COMMANDS_REPORT_H
#define COMMANDS_REPORT_H

#include "session/listing.h"

static inline void report_id(struct hs_resp_sink *out, const char *key, const struct hs_node_id *id)
{
    hs_resp_bulk_str(out, key);
    hs_resp_bulk(out, id != NULL ? id->hex : "", id != NULL ? HS_ID_LEN : 0);
}

/* The pair "tags". */
void report_tags(struct hs_resp_sink *out, const struct hs_topo_node *n);

/* Whether the node is in the zone. NULL stands for any zone, and an empty word for no zone. */
static inline bool report_is_in_zone(const struct hs_topo_node *n, const struct hs_arg *zone)
{
    const char *own = n->zone != NULL ? n->zone : "";
    return zone == NULL || (strlen(own) == zone->n && memcmp(own, zone->p, zone->n) == 0);
}

/* status_nodes.c: the arguments BRIEF <count> [<name> ...] */
enum { STATUS_BRIEF_MAX = 32 }; /* of the count and of the names; bounds the work per member */

struct status_brief {
    size_t count;
    const struct hs_arg *names;
    size_t names_n;
    bool uses_tls;
};

/* False if the listing has other arguments. */
bool status_brief_read(const struct listing *l, struct status_brief *b);
/* About the number of nodes that status_brief_choose() lists. */
size_t status_brief_size(const struct status_brief *b, const struct hs_topo *t);
/* is_listed starts zeroed, and has an element for each node. */
void status_brief_choose(const struct status_brief *b, const struct hs_topo *t, bool *is_listed);

/* services.c: whether the word is a member's name, its address, or the start of its ID. */
bool services_know_member(const struct hs_topo *t, const struct hs_arg *a);

/* why_services.c */
/* Whether the member has a problem in its own report or in this one, or a failing instance. */
bool why_has_faults(const struct hs_topo *t, const struct hs_topo_node *n,
                    const struct hs_health_report *r);
/* Appends sentences to an explanation. */
void why_services(struct hs_buffer *out, const struct hs_topo *t, uint32_t ix);

/* NULL after an error reply. End it with hs_status_end(). */
struct hs_status_report *report_begin(struct session *s, const struct hs_published *own);
/* The same for a caller that assesses the cluster itself, with a focus. */
struct hs_status_report *report_begin_own(struct session *s, const struct hs_published *own);
/* One pair: the problems of that node, or all if it is NULL. */
void report_problems(struct hs_resp_sink *out, const struct hs_health_report *r,
                     const struct hs_topo_node *subject);
enum { REPORT_PAIRS = 3 };
/* The pairs "health", "members" and "failovers". */
void report_put(struct hs_resp_sink *out, const struct hs_status_report *h);

#endif
