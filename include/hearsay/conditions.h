/* conditions.h - the problems that the event thread (events.h) tracks over time.
 *
 * A condition's events and its problem in the health report are both printed from one struct, by
 * the condition's entry in problems.def.
 *
 * Threads: any.
 * Memory:  a condition has no pointers, and a view borrows its memory.
 */
#ifndef HEARSAY_CONDITIONS_H
#define HEARSAY_CONDITIONS_H

#include "hearsay/problems.h"
#include "hearsay/topo.h"

struct hs_events;

/* The comments name the keys under which a field is printed. An unused ID is zeros. */
struct hs_condition {
    enum hs_condition_kind kind;
    enum hs_cause cause;          /* why, direction */
    struct hs_node_id node;       /* node, sender; name, address, role and zone are that node's */
    struct hs_node_id other;      /* other, master; other_name is that node's */
    struct hs_node_id above;      /* above */
    char address[HS_IP_LEN + 16]; /* ip, other_address; address if there is no node */
    char reason[256];             /* reason, error */
    int64_t epoch;                /* epoch */
    int64_t value;                /* any other key */
};

/* Copies up to `max` of the conditions that have begun and not ended. Returns how many exist. */
uint32_t hs_events_conditions(struct hs_events *w, struct hs_condition *out, uint32_t max);

/* A condition, and the entries of its two nodes in a topology. Each entry may be NULL. */
struct hs_condition_view {
    const struct hs_condition *facts;
    const struct hs_topo_node *node, *other;
};

/* The node whose ID is that key's value, or NULL. */
const struct hs_topo_node *hs_condition_node(const struct hs_condition_view *c, const char *key);

enum { HS_CONDITION_VALUE_LEN = HS_IP_LEN + 16 };
/* A key's unescaped value, or "". The result points into the view or into `scratch`. */
const char *hs_condition_value(const struct hs_condition_view *c, const char *key,
                               char scratch[HS_CONDITION_VALUE_LEN]);

#endif
