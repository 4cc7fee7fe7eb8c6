/* ballot.h - the working state of view_combine(): every node's line in every view, side by side. */
#ifndef HEARSAY_MONITOR_BALLOT_H
#define HEARSAY_MONITOR_BALLOT_H

#include "view.h"

enum { LAST = VIEWS_MAX }; /* the column of the previous result */

/* One node. */
struct row {
    uint16_t at[VIEWS_MAX + 1]; /* its index in each column, or HS_TOPO_NONE */
    uint16_t out;               /* its index in the result, or HS_TOPO_NONE */
    uint8_t own;                /* the column of its own view, or LAST */
};

struct ballot {
    const struct view *views[VIEWS_MAX + 1]; /* views[LAST] may be NULL */
    uint32_t views_n;
    bool votes[VIEWS_MAX]; /* isolated servers vote only if all servers are isolated */
    uint32_t voters_n, connected_n;
    bool is_held; /* the only voter cannot overrule the previous result yet */
    struct row *rows;
    uint32_t rows_n;
    uint32_t *row_of[VIEWS_MAX + 1]; /* by column and node index */
    struct hs_now now;
    struct view *out;
};

/* NULL if that column does not list the node. */
static inline const struct hs_topo_node *ballot_line(const struct ballot *b, const struct row *r,
                                                     uint32_t column)
{
    return r->at[column] == HS_TOPO_NONE ? NULL : &b->views[column]->topo->nodes[r->at[column]];
}

/* The row of a column's node index; NULL for HS_TOPO_NONE and for a node that is no member. */
static inline const struct row *ballot_member(const struct ballot *b, uint32_t column, uint16_t ix)
{
    const struct row *r = ix == HS_TOPO_NONE ? NULL : &b->rows[b->row_of[column][ix]];
    return r != NULL && r->out != HS_TOPO_NONE ? r : NULL;
}

/* A strict majority decides; a tie keeps what was. */
static inline bool ballot_carries(uint32_t yes, uint32_t no, bool was)
{
    return yes == no ? was : yes > no;
}

/* owners.c: fills in the result's slot owners, slot counts and open slots. */
void owners_decide(struct ballot *b);
/* nodes.c: fills in the rest of one member, after owners_decide(). */
void nodes_decide(const struct ballot *b, const struct row *r);

#endif
