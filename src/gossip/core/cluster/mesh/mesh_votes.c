/* mesh_votes.c - elections over the overlay: which epochs a voter has used, and the tallies
 * that carry the votes (rules 25 and 26).
 */
#include "cluster/calls.h"

/* Whether this voter may still vote in `epoch` for a replica of `master` (rule 26). */
bool core_mesh_may_vote(const struct hs_core *c, uint16_t master, uint64_t epoch)
{
    const struct mesh *m = &c->mesh;

    if (epoch <= m->vote_floor || (master != NIL16 && epoch <= past_of(c, master)->voted_epoch))
        return false;
    for (uint32_t i = 0; i < m->voted_n && i < VOTED_MAX; i++)
        if (m->voted[i] == epoch)
            return false;
    return true;
}

/* Records a vote cast in sparse mode, even if the candidate is outside the mesh. */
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
    edit_past(c, master)->voted_epoch = epoch;
}

/* A tally of votes lasts for as long as the member's record requests its epoch. */
void core_mesh_request(struct hs_core *c, uint16_t candidate, uint64_t epoch)
{
    const struct tally *t = core_tally_of(c, candidate, TALLY_VOTES);

    if (epoch == 0)
        core_tally_drop(c, candidate, TALLY_VOTES);
    else if (t == NULL || t->round != epoch)
        core_tally_open(c, candidate, TALLY_VOTES, epoch);
}

/* Adds this node's vote to the tally only once the save `seq` is durable (invariant I3). */
void core_mesh_vote(struct hs_core *c, uint16_t candidate, uint64_t epoch, uint64_t seq)
{
    struct tally *t = core_tally_of(c, candidate, TALLY_VOTES);

    HS_ASSERT(candidate != SELF && t != NULL);
    t->own_seq = t->round == epoch ? seq : 0;
}

void core_mesh_votes_saved(struct hs_core *c)
{
    for (uint32_t i = 0; i < c->mesh.tallies_n; i++) {
        struct tally *t = &c->mesh.tallies[i];
        if (t->own_seq == 0 || t->own_seq > c->saves.done_seq)
            continue;
        HS_ASSERT(t->kind == TALLY_VOTES && t->round <= c->vote.last_epoch);
        t->own_seq = 0;
        core_tally_join(c, t, core_member_rank(c, SELF));
        COUNT(c, votes_granted);
        c->sent[HS_MSG_AUTH_ACK]++;
    }
}
