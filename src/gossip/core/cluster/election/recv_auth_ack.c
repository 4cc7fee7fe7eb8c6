/* recv_auth_ack.c - AUTH_ACK: a vote for this node. */
#include "cluster/calls.h"

/* Counts each voter once, and only for the election's epoch or a later epoch. */
void core_recv_auth_ack(struct hs_core *c, uint16_t sender, const struct message *m)
{
    if (c->election.phase != ELECTION_ASKED || !is_voter(c, sender) ||
        m->current_epoch < c->election.epoch || past_of(c, sender)->ack_epoch == c->election.epoch)
        return;
    edit_past(c, sender)->ack_epoch = c->election.epoch;
    core_election_got_vote(c);
}
