/* tree_stable.c - proves that every member has a message, so that relays can reuse its memory.
 *
 * A report to the parent carries the sum of the ID hashes of the subtree's nodes. The publisher
 * compares the total with the sum over all members. Unlike a count, the sum cannot hide a missing
 * node behind a node that two parents report.
 */
#include "tree.h"

/* Sums the ID hashes of this node and of all nodes in subtrees that have reached `position`. */
uint64_t tree_key_sum(const struct hs_core *c, const struct stream *s, uint64_t position)
{
    uint64_t sum = tree_key_of(c, SELF);

    for (uint32_t left = s->children; left != 0;) {
        const struct edge *e = &s->edges[peers_pop(&left)];
        sum += e->lows[0] >= position ? e->key_sum : 0;
    }
    return sum;
}

static uint64_t members_sum(struct hs_core *c)
{
    struct tree *t = c->mesh.tree;

    if (t->summed_version != c->version + 1) {
        t->summed_version = c->version + 1;
        t->members_sum = 0;
        for (uint32_t i = 0; i < c->members.n; i++)
            t->members_sum += tree_key_of(c, c->members.nodes[i]);
    }
    return t->members_sum;
}

/* Advances s->stable in this node's own stream. A lone node waits, as it may be about to join. */
void tree_stable_update(struct hs_core *c, struct stream *s)
{
    uint64_t lows[HS_TREE_LOWS];

    tree_pace_lows(c, s, lows);
    if (s->children != 0 && lows[0] > s->stable && tree_key_sum(c, s, lows[0]) == members_sum(c))
        s->stable = lows[0];
}
