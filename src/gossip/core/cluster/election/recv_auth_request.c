/* recv_auth_request.c - decides on a vote request. saves.c sends the vote once it is on disk. */
#include "cluster/calls.h"

/* An owner of a requested slot with a higher config epoch than the candidate claims, or NIL16. */
static uint16_t newer_owner(const struct hs_core *c, const struct message *m)
{
    for (uint32_t s = 0; s < HS_SLOTS; s += 64) {
        uint64_t wanted = core_slots_word(m->slots, s);
        if (wanted != 0)
            wanted &= ~core_slots_word(c->slots.abandoned, s);
        for (; wanted != 0; wanted &= wanted - 1) {
            uint16_t owner = c->slots.owner[s + (uint32_t)__builtin_ctzll(wanted)];
            if (owner != NIL16 && cold_of(c, owner)->config_epoch > m->config_epoch)
                return owner;
        }
    }
    return NIL16;
}

/* How long a vote for one hearsayd blocks the other replicas of its shard. Relayed votes can be
 * under way for seconds, so a candidate may still win until its record says otherwise (rule 28). */
static int64_t binding_ms(const struct hs_core *c, const struct past *p)
{
    uint16_t candidate = (uint16_t)(p->voted_for - 1);
    bool may_win = p->voted_for != 0 && is_overlay(c, candidate) &&
                   c->mesh.entries[candidate].tally[TALLY_VOTES] != 0 &&
                   core_mesh_is_alive(c, candidate);

    return may_win ? c->conf.node_timeout_ms + core_lag_margin_ms(c) : core_shard_wait_ms(c);
}

/* Whether an earlier vote for this shard blocks the request. Redis pauses for two node timeouts, so
 * that the replicas of a shard do not win one after another. A hearsayd candidate may get another
 * vote when it retries: it has not won, or it would be a master. Valkey 8.1 has no pause, and
 * Valkey 8.0 has none for a manual failover. In every case, a voter votes once per epoch. */
static bool is_bound(const struct hs_core *c, uint16_t master, uint16_t ix, const struct message *m)
{
    const struct past *p = past_of(c, master);
    bool is_hearsayd = m->is_relayed || core_gossip_mode(c, m->members_hash) != GOSSIP_FULL;
    uint16_t flags = m->flags;
    bool forced = (m->mflags & HS_MFLAG_FORCEACK) != 0;
    int64_t pause_ms = is_hearsayd ? binding_ms(c, p) : 2 * (int64_t)c->conf.node_timeout_ms;

    if ((flags & HS_NODE_MULTI_MEET) != 0 || (forced && (flags & HS_NODE_LIGHT) != 0))
        return false;
    return p->voted_at != 0 && !(is_hearsayd && p->voted_for == ix + 1) &&
           c->now.mono.ms - p->voted_at < pause_ms;
}

/* Runs the checks in the same order as Redis. */
static enum hs_refusal refusal_of(const struct hs_core *c, uint16_t ix, const struct message *m)
{
    bool forced = (m->mflags & HS_MFLAG_FORCEACK) != 0;
    uint16_t master = cold_of(c, ix)->master;

    if (!is_voter(c, SELF))
        return HS_REFUSAL_NOT_A_VOTER;
    if (m->is_relayed ? m->current_epoch <= m->config_epoch : m->current_epoch < c->current_epoch)
        return HS_REFUSAL_OLD_EPOCH;
    if (m->is_relayed ? !core_mesh_may_vote(c, master, m->current_epoch)
                      : c->vote.last_epoch == c->current_epoch)
        return HS_REFUSAL_VOTED_IN_EPOCH;
    if (has_flag(c, ix, HS_NODE_MASTER) || master == NIL16)
        return HS_REFUSAL_NOT_A_REPLICA;
    if (!has_flag(c, master, HS_NODE_FAIL) && !forced)
        return HS_REFUSAL_MASTER_NOT_FAILED;
    if (is_bound(c, master, ix, m))
        return HS_REFUSAL_VOTED_FOR_SHARD;
    if (newer_owner(c, m) != NIL16)
        return HS_REFUSAL_SLOT_EPOCH;
    return !m->is_relayed && c->vote.pending_n == VOTES_PENDING_MAX ? HS_REFUSAL_BUSY
                                                                    : HS_REFUSAL_NONE;
}

static void grant(struct hs_core *c, uint16_t sender, const struct message *m)
{
    uint64_t epoch = m->current_epoch;
    uint16_t master = cold_of(c, sender)->master;

    HS_ASSERT(is_voter(c, SELF));
    HS_ASSERT(!has_flag(c, sender, HS_NODE_MASTER));
    HS_ASSERT(master != NIL16);
    HS_ASSERT(m->is_relayed ? epoch <= c->current_epoch : epoch == c->current_epoch);
    HS_ASSERT(m->is_relayed || c->vote.pending_n < VOTES_PENDING_MAX);
    c->vote.last_epoch = epoch > c->vote.last_epoch ? epoch : c->vote.last_epoch;
    edit_past(c, master)->voted_at = c->now.mono.ms;
    edit_past(c, master)->voted_for = (uint16_t)(sender + 1);
    edit_past(c, sender)->is_referenced = true;
    core_mesh_voted(c, master, epoch);
    core_want_sync(c);
    uint64_t seq = c->saves.seq + 1;
    if (m->is_relayed) {
        core_mesh_vote(c, sender, epoch, seq);
    } else {
        c->vote.pending[c->vote.pending_n++] = (struct vote_pending){
            .seq = seq, .epoch = epoch, .node = sender, .gen = c->hot[sender].gen};
    }
    core_note(c, HS_NOTE_VOTE_GRANTED, sender, HS_NIL, (int64_t)epoch);
}

void core_recv_auth_request(struct hs_core *c, uint16_t sender, const struct message *m)
{
    HS_ASSERT(sender != SELF);
    enum hs_refusal why = refusal_of(c, sender, m);

    core_election_rival(c, sender, m->current_epoch);
    if (why != HS_REFUSAL_NONE) {
        COUNT(c, votes_refused);
        core_note(c, HS_NOTE_VOTE_REFUSED, sender, HS_NIL, (int64_t)why);
        /* As in Valkey. No heartbeat corrects a replica that has its dead master's slots right. */
        if (why == HS_REFUSAL_SLOT_EPOCH)
            core_send_update(c, sender, newer_owner(c, m));
        return;
    }
    grant(c, sender, m);
}
