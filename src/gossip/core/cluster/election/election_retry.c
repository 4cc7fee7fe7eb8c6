/* election_retry.c - early retries after a collision with another candidate.
 *
 * A voter has one vote per epoch, so simultaneous candidates can all lose. Redis retries after four
 * node timeouts, when its voters are free again. hearsayd voters may vote for the same replica in a
 * later epoch, so a candidate retries with exponential backoff and jitter.
 *
 * Early retries apply where digests are in use, and to a switchover in every cluster. A voter gives
 * another replica of the same shard its vote only after 5 s, or after the node timeout if that is
 * shorter. When several masters are down, a replica that sees a request from its own shard waits
 * equally long, to avoid a split vote. For a Redis or Valkey candidate, a voter keeps the pause
 * that this server expects (recv_auth_request.c).
 */
#include "cluster/calls.h"

enum {
    RETRY_MS = 1000,      /* the first backoff: time for the rival's election */
    ROUND_RETRY_MS = 250, /* the first backoff in a mass failure, which expects collisions */
    JITTER_PART = 30,     /* the jitter is at most 1/30 of the node timeout */
    ROUND_JITTER_MS = 300,
    SHARD_MS = 5000, /* long enough for several retries of one replica */
};

/* How long a shard is reserved for the replica that requested votes last, so that two replicas do
 * not split the votes. The backoff grows beyond this time, so each replica gets a chance. */
int64_t core_shard_wait_ms(const struct hs_core *c)
{
    return sooner(SHARD_MS, c->conf.node_timeout_ms) + core_lag_margin_ms(c);
}

/* Adds jitter to `at`, after moving it past the time slots of any election round. */
int64_t core_retry_at(struct hs_core *c, int64_t at)
{
    int64_t round_ends_at = core_round_ends_at(c);
    int64_t jitter_ms =
        round_ends_at != 0 ? ROUND_JITTER_MS : c->conf.node_timeout_ms / JITTER_PART;

    return later(at, round_ends_at) + hs_prng_below(&c->prng, (uint32_t)jitter_ms + 1);
}

/* Doubles with each request, so that a candidate eventually waits long enough for slow voters. */
int64_t core_retry_backoff_ms(const struct hs_core *c, int64_t max_ms)
{
    int64_t ms = core_round_ends_at(c) != 0 ? ROUND_RETRY_MS : RETRY_MS;

    for (uint32_t k = 0; k < c->election.asks_n && ms < max_ms; k++)
        ms *= 2;
    return sooner(ms, max_ms);
}

/* Handles another candidate's vote request. If it closely follows this node's request, in the same
 * or a later epoch, it takes some of this node's votes. */
void core_election_rival(struct hs_core *c, uint16_t ix, uint64_t epoch)
{
    uint16_t master = cold_of(c, SELF)->master;

    HS_ASSERT(ix != SELF);
    core_succession_request(c, ix);
    c->election.rival_epoch = epoch > c->election.rival_epoch ? epoch : c->election.rival_epoch;
    /* A small cluster keeps the timing of Redis, but a switchover would time out before a retry. */
    if (!c->mesh.is_sparse && !core_digests(c) && c->manual.end_at == 0)
        return;
    if (c->election.phase == ELECTION_ASKED && epoch >= c->election.epoch &&
        c->now.mono.ms - c->election.sent_at < RETRY_MS / 2)
        c->election.is_contested = true;
    if (master == NIL16 || cold_of(c, ix)->master != master || core_relayed_outranks(c, ix))
        return;
    if (core_election_is_relayed(c) || c->voters_down_n > 1)
        c->election.shard_wait_until = c->now.mono.ms + core_shard_wait_ms(c) +

                                       core_rank_delay_ms(c, core_our_rank(c));
}
