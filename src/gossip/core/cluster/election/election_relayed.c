/* election_relayed.c - the candidate's side of an election over the sparse mesh.
 *
 * Voters accept relayed requests in any order, so candidates need no time slots. Each shard has its
 * own epochs instead (docs/internals/mesh.md, rules 25 to 28).
 */
#include "cluster/calls.h"

/* Whether enough voters accept requests in any order. */
bool core_election_is_relayed(const struct hs_core *c)
{
    return c->mesh.is_sparse && 4 * (c->mesh.overlay_n + 1) > 3 * c->members.n;
}

/* The extra time allowed for relaying a request or a vote; 0 in a full mesh. */
int64_t core_relayed_delay_ms(const struct hs_core *c)
{
    return core_election_is_relayed(c) ? core_mesh_timeout_ms(c) : 0;
}

/* Advances to an epoch that no other shard takes, if other candidates are likely (rule 27). Nothing
 * announces the switchovers of other shards, so every switchover expects them. */
void core_relayed_take_epoch(struct hs_core *c)
{
    struct election *e = &c->election;
    uint64_t slot = 0;

    HS_ASSERT(cold_of(c, SELF)->master != NIL16);
    e->has_shard_epoch =
        core_election_is_relayed(c) && (c->voters_down_n > 1 || c->manual.end_at != 0);
    if (!e->has_shard_epoch)
        return;
    while (slot < HS_SLOTS - 1 && c->slots.owner[slot] != cold_of(c, SELF)->master)
        slot++;
    e->epoch += (slot - e->epoch) % HS_SLOTS;
}

/* Handles a vote request from another replica of this shard. If both are asking, the worse one
 * withdraws to free its voters (rule 28). Returns whether this node's request stands. */
bool core_relayed_outranks(struct hs_core *c, uint16_t rival)
{
    if (!core_election_is_relayed(c) || c->election.phase != ELECTION_ASKED)
        return false;
    if (c->manual.end_at != 0 || !core_ranks_before_us(c, rival))
        return true;
    c->election.phase = ELECTION_PLANNED;
    c->election.votes_n = 0;
    return false;
}
