/* tree_stable.c - proves that every member has a message, so that relays can reuse its memory.
 *
 * A report to the parent carries the sum of the ID hashes of the subtree's nodes. The publisher
 * compares the total with the sum over all members. Unlike a count, the sum cannot hide a missing
 * node behind a node that two parents report.
 *
 * A member that has left does not count. A failed member may only be cut off, so it counts while
 * it could still return without a loss.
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

/* For a failed member. */
static int64_t counts_until(const struct hs_core *c, uint16_t ix)
{
    return past_of(c, ix)->has_left ? 0 : past_of(c, ix)->fail_at + RETENTION_MS;
}

const struct receivers *tree_receivers(const struct hs_core *c)
{
    struct receivers *r = &c->mesh.tree->receivers;

    if (r->version == c->version + 1 && c->now.mono.ms < r->valid_until)
        return r;
    *r = (struct receivers){
        .key_sum = c->members.hash, .version = c->version + 1, .valid_until = NEVER};
    for (uint32_t i = 0; i < c->members.n; i++) {
        uint16_t ix = c->members.nodes[i];
        if (!has_flag(c, ix, HS_NODE_FAIL))
            continue;
        int64_t until = counts_until(c, ix);
        if (c->now.mono.ms >= until) {
            r->gone_n += is_overlay(c, ix);
            r->key_sum -= tree_key_of(c, ix);
            continue;
        }
        r->valid_until = sooner(r->valid_until, until);
    }
    return r;
}

/* Advances s->stable in this node's own stream. A lone node waits, as it may be about to join. */
void tree_stable_update(struct hs_core *c, struct stream *s)
{
    uint64_t lows[HS_TREE_LOWS];

    tree_pace_lows(c, s, lows);
    if (s->children != 0 && lows[0] > s->stable &&
        tree_key_sum(c, s, lows[0]) == tree_receivers(c)->key_sum)
        s->stable = lows[0];
}
