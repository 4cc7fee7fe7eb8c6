/* owners.c - who owns each slot.
 *
 * A view that gives a slot to a node claims it with that node's config epoch, and the highest claim
 * wins. So one server is enough to show a failover. But slots also move without a new epoch, or to
 * a node with a lower one, and then the highest claim is the stale one. Therefore a view that knows
 * the node at that epoch or later, and does not give it the slot, refutes the claim. A claim falls
 * if the node refutes it, or if more voters refute it than support it.
 */
#include "ballot.h"

#include <string.h>

enum { REMEMBER_MS = 5000 }; /* for a move to reach the other servers */

struct claim {
    const struct row *owner; /* NULL: the slot is unassigned */
    uint64_t epoch;
    uint32_t support;
    bool is_denied; /* by the owner's own view */
    bool stands;
};

/* Who each column says owns the slot. */
struct opinions {
    const struct row *of[VIEWS_MAX + 1];
};

/* The previous result claims its owners too, so that a failover is not undone when the only server
 * that showed it is lost. It gives way to a newer view from the owner, and in time to several
 * connected servers, because an epoch can vanish with its node. */
static bool is_remembered(const struct ballot *b, const struct row *owner)
{
    hs_mono moved_at = b->views[LAST]->moved_at;
    if (owner->own != LAST && b->views[owner->own]->asked_at.ms > moved_at.ms)
        return false;
    return b->connected_n < 2 || hs_mono_since(b->now.mono, moved_at) < REMEMBER_MS;
}

static struct claim weigh(const struct ballot *b, const struct opinions *o, const struct row *owner)
{
    struct claim claim = {.owner = owner};
    uint32_t refuters = 0;
    bool is_claimed = false;
    for (uint32_t c = 0; c <= LAST; c++) {
        if (b->views[c] == NULL || o->of[c] != owner)
            continue;
        claim.support += c != LAST && b->votes[c];
        if (owner == NULL || (c == LAST && !is_remembered(b, owner)))
            continue;
        is_claimed = true;
        if (ballot_line(b, owner, c)->config_epoch > claim.epoch)
            claim.epoch = ballot_line(b, owner, c)->config_epoch;
    }
    for (uint32_t c = 0; is_claimed && c < b->views_n; c++) {
        const struct hs_topo_node *line = ballot_line(b, owner, c);
        if (o->of[c] == owner || line == NULL || line->config_epoch < claim.epoch)
            continue;
        refuters += b->votes[c];
        claim.is_denied = claim.is_denied || c == owner->own;
    }
    bool is_upheld = refuters == 0 || ballot_carries(claim.support, refuters, o->of[LAST] == owner);
    claim.stands = is_claimed && !claim.is_denied && is_upheld;
    return claim;
}

static bool beats(const struct claim *a, const struct claim *b)
{
    if (a->stands != b->stands)
        return a->stands;
    if (a->stands && a->epoch != b->epoch)
        return a->epoch > b->epoch;
    return a->support > b->support;
}

/* If no claim stands, the most common opinion does, unless that owner knows better. */
static struct claim decide(const struct ballot *b, const struct opinions *o)
{
    struct claim best = weigh(b, o, o->of[b->views[LAST] != NULL ? LAST : 0]);
    for (uint32_t c = 0; c < b->views_n; c++) {
        if (o->of[c] == best.owner)
            continue;
        struct claim claim = weigh(b, o, o->of[c]);
        if (beats(&claim, &best))
            best = claim;
    }
    return best.is_denied ? weigh(b, o, o->of[best.owner->own]) : best;
}

/* Where the run of slots ends in which no column changes its opinion. */
static uint32_t run_end(const struct ballot *b, uint32_t first, uint32_t ends[VIEWS_MAX + 1])
{
    uint32_t end = HS_SLOTS;
    for (uint32_t c = 0; c <= LAST; c++) {
        if (b->views[c] == NULL)
            continue;
        const uint16_t *owner = b->views[c]->topo->owner;
        if (ends[c] == first)
            while (ends[c] < HS_SLOTS && owner[ends[c]] == owner[first])
                ends[c]++;
        if (ends[c] < end)
            end = ends[c];
    }
    return end;
}

static void decide_run(struct ballot *b, uint32_t first, uint32_t end)
{
    struct hs_topo *t = b->out->topo;
    struct opinions o = {{NULL}};
    for (uint32_t c = 0; c <= LAST; c++)
        if (b->views[c] != NULL)
            o.of[c] = ballot_member(b, c, b->views[c]->topo->owner[first]);
    struct claim claim = decide(b, &o);
    if (claim.owner != o.of[LAST])
        b->out->moved_at = b->now.mono;
    if (claim.owner == NULL)
        return;
    struct hs_topo_node *n = &t->nodes[claim.owner->out];
    for (uint32_t slot = first; slot < end; slot++)
        t->owner[slot] = claim.owner->out;
    n->slots_n = (uint16_t)(n->slots_n + end - first);
    if (claim.epoch > n->config_epoch)
        n->config_epoch = claim.epoch;
}

/* A server lists only its own open slots, so these are complete only if both ends were polled. */
static uint32_t merge_open(const struct ballot *b, bool is_migrating, struct hs_topo_open *out)
{
    uint16_t other_end[HS_SLOTS];
    uint32_t n = 0;
    memset(other_end, 0xff, sizeof(other_end));
    for (uint32_t c = 0; c < b->views_n; c++) {
        const struct hs_topo *t = b->views[c]->topo;
        const struct hs_topo_open *list = is_migrating ? t->migrating : t->importing;
        for (uint32_t i = 0; i < (is_migrating ? t->migrating_n : t->importing_n); i++) {
            const struct row *r = ballot_member(b, c, list[i].node);
            if (r != NULL && b->votes[c])
                other_end[list[i].slot] = r->out;
        }
    }
    for (uint32_t slot = 0; slot < HS_SLOTS; slot++)
        if (other_end[slot] != HS_TOPO_NONE)
            out[n++] = (struct hs_topo_open){(uint16_t)slot, other_end[slot]};
    return n;
}

void owners_decide(struct ballot *b)
{
    struct hs_topo *t = b->out->topo;
    uint32_t ends[VIEWS_MAX + 1] = {0};
    for (uint32_t first = 0; first < HS_SLOTS;) {
        uint32_t end = run_end(b, first, ends);
        decide_run(b, first, end);
        first = end;
    }
    t->migrating_n = merge_open(b, true, t->migrating);
    t->importing_n = merge_open(b, false, t->importing);
}
