/* mesh_votes.c - elections over the overlay: which epochs a voter has used, and the way of a vote
 * to its candidate (rules 25 and 26).
 */
#include "core_int.h"

enum { VOTE_ITEM_MAX = 128 };

/* Rule 26. */
bool core_mesh_may_vote(const struct hs_core *c, uint16_t master, uint64_t epoch)
{
    const struct mesh *m = &c->mesh;

    if (epoch <= m->vote_floor || (master != NIL16 && epoch <= m->entries[master].voted_epoch))
        return false;
    for (uint32_t i = 0; i < m->voted_n && i < VOTED_MAX; i++)
        if (m->voted[i] == epoch)
            return false;
    return true;
}

/* Every vote of a sparse node is remembered, also one for a direct candidate. */
void core_mesh_voted(struct hs_core *c, uint16_t master, uint64_t epoch)
{
    struct mesh *m = &c->mesh;

    HS_ASSERT(master != NIL16);
    HS_ASSERT(epoch > 0);
    if (!m->is_sparse)
        return;
    uint64_t *place = &m->voted[m->voted_n % VOTED_MAX];

    if (m->voted_n >= VOTED_MAX && *place > m->vote_floor)
        m->vote_floor = *place;
    *place = epoch;
    m->voted_n = m->voted_n + 1 == 2 * VOTED_MAX ? VOTED_MAX : m->voted_n + 1;
    m->entries[master].voted_epoch = epoch;
}

/* The candidate, or the neighbour that sent the candidate's request. If that link has closed, the
 * vote goes to another neighbour. That neighbour may send the vote back, so the choice depends on
 * the hop count. Returns NULL if this node has no neighbour. */
static struct neighbour *next_hop(const struct hs_core *c, const struct ballot *b)
{
    const struct mesh *m = &c->mesh;
    struct neighbour *n = core_neighbour_of(c, b->candidate);

    if (n == NULL)
        n = core_neighbour_of(c, m->entries[b->candidate].via);
    if (n != NULL || m->neighbours_hi == 0)
        return n;
    n = &m->neighbours[core_mesh_mix(b->epoch, b->hops) % m->neighbours_hi];
    while (n->node == SELF) /* the last place is never free */
        n++;
    return n;
}

void core_ballot_add(struct hs_core *c, struct ballot b)
{
    HS_ASSERT(b.candidate != SELF);
    HS_ASSERT((b.voter == SELF) == (b.seq != 0)); /* exactly our own votes wait for our disk */
    if (c->mesh.ballots_n == BALLOTS_MAX || b.hops >= HOPS_MAX) {
        COUNT(c, mesh_votes_dropped);
        return;
    }
    c->mesh.ballots[c->mesh.ballots_n++] = b;
    if (b.seq == 0)
        core_hurry(c, next_hop(c, &b));
    c->mesh.routine.is_due = true; /* which sweeps a vote without a next hop */
}

/* Writes the durable votes that go to this neighbour. Returns their length. */
uint32_t core_ballots_put(struct hs_core *c, const struct neighbour *n, uint8_t *dst, uint32_t room)
{
    struct mesh *m = &c->mesh;
    uint32_t len = 0, kept = 0;

    for (uint32_t i = 0; i < m->ballots_n; i++) {
        struct ballot b = m->ballots[i];
        if (b.seq > c->saves.done_seq || next_hop(c, &b) != n || len + VOTE_ITEM_MAX > room) {
            m->ballots[kept++] = b;
            continue;
        }
        HS_ASSERT(b.voter != SELF || b.epoch <= c->vote.last_epoch);
        struct hs_item item = {.type = HS_ITEM_VOTE,
                               .id = (const uint8_t *)c->hot[b.candidate].id.hex,
                               .number = b.epoch,
                               .small = b.hops,
                               .other = (const uint8_t *)c->hot[b.voter].id.hex};
        len += hs_wire_put_item(dst + len, &item);
        c->counters[COUNT_votes_granted] += b.voter == SELF;
        c->sent[HS_MSG_AUTH_ACK] += b.voter == SELF;
    }
    m->ballots_n = kept;
    return len;
}

/* Drops the votes that name a removed member, or that have no next hop. */
void core_ballots_sweep(struct hs_core *c, uint16_t removed)
{
    struct mesh *m = &c->mesh;
    uint32_t kept = 0;

    for (uint32_t i = 0; i < m->ballots_n; i++) {
        struct ballot b = m->ballots[i];
        bool is_ready = b.seq <= c->saves.done_seq;
        if (b.candidate == removed || b.voter == removed || (is_ready && next_hop(c, &b) == NULL)) {
            COUNT(c, mesh_votes_dropped);
            continue;
        }
        m->ballots[kept++] = b;
        if (is_ready)
            core_hurry(c, next_hop(c, &b));
    }
    m->ballots_n = kept;
}
