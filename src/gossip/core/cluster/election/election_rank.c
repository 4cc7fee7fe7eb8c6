/* election_rank.c - whether this replica may be a candidate, and its rank within its shard.
 *
 * As in Redis, the replica with the newest data has rank 0 and requests votes first.
 */
#include "cluster/calls.h"

enum { REPL_PING_MS = 10000 }; /* the default repl-ping-replica-period of Redis */

/* Applies cluster-replica-validity-factor to the local data store's last report of its offset.
 * Without any report, this replica has no data. That suffices only if the master is known to have
 * none. A server's offset cannot show that, because it stays 0 until a real replica connects. */
static bool data_is_fresh(const struct hs_core *c)
{
    uint16_t master = cold_of(c, SELF)->master;
    int64_t t = c->conf.node_timeout_ms;
    int64_t age_ms = c->now.mono.ms - c->offset_at;

    if (c->conf.no_failover_if_empty && cold_of(c, SELF)->repl_offset == 0)
        return false;
    if (c->conf.replica_validity_factor == 0)
        return true;
    if (c->offset_at == 0)
        return last_data_received(c, master) != 0 && cold_of(c, master)->repl_offset == 0 &&
               !cold_of(c, master)->is_stock;
    age_ms -= age_ms > t ? t : 0;
    return age_ms <= REPL_PING_MS + t * c->conf.replica_validity_factor;
}

/* Whether replica ix has newer data than this node, or equal data and a smaller ID. */
bool core_ranks_before_us(const struct hs_core *c, uint16_t ix)
{
    int64_t theirs = cold_of(c, ix)->repl_offset, ours = cold_of(c, SELF)->repl_offset;

    return theirs > ours ||
           (theirs == ours && memcmp(c->hot[ix].id.hex, c->hot[SELF].id.hex, HS_ID_LEN) < 0);
}

/* How many other replicas of the same master rank before this one. */
uint32_t core_our_rank(const struct hs_core *c)
{
    uint16_t master = cold_of(c, SELF)->master;
    uint32_t rank = 0;

    for (uint16_t i = 1; i < c->nodes_hi; i++)
        rank += cold_of(c, i)->master == master && is_used(c, i) &&
                !has_flag(c, i, HS_NODE_NOFAILOVER) && core_ranks_before_us(c, i);
    return rank;
}

bool core_may_be_candidate(const struct hs_core *c)
{
    uint16_t master = cold_of(c, SELF)->master;
    bool manual = c->manual.end_at != 0 && c->manual.can_start;

    if (i_am_master(c) || master == NIL16 || (cold_of(c, master)->slots_n == 0 && !manual))
        return false; /* only an operator replaces a master without slots */
    return manual ||
           (has_flag(c, master, HS_NODE_FAIL) && !c->conf.replica_no_failover && data_is_fresh(c));
}

/* The jitter keeps replicas from requesting votes simultaneously. */
int64_t core_rank_delay_ms(struct hs_core *c, uint32_t rank)
{
    return ELECTION_DELAY_MS + hs_prng_below(&c->prng, ELECTION_JITTER_MS) +
           (int64_t)rank * ELECTION_RANK_MS;
}
