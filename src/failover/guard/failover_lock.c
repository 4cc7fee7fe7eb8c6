/* failover_lock.c - the lease that permits a failover, and the limits on failovers.
 *
 * The lease covers the whole cluster, because two replicas that start elections in the same epoch
 * can both lose.
 */
#include "guard_int.h"

enum {
    LEASE_MS = 500,    /* a lease expires by itself, because its holder may crash */
    VOTE_TIMEOUTS = 2, /* node timeouts until Redis masters vote again about the same node */
    RETRY_MS = 3000,   /* after a lost election; restarted voters abstain for two seconds */
    RATE_WINDOW_MS = 60000,
};

bool guard_lease_is_taken(struct hs_guard *g, hs_ix who)
{
    struct lease *l = &g->lease;
    if (l->holder != HS_NIL && g->now >= l->expires_at) {
        l->holder = HS_NIL;
        l->freed_at = l->expires_at;
    }
    return l->holder != HS_NIL && l->holder != who;
}

void guard_lease_grant(struct hs_guard *g, hs_ix who, hs_ix master)
{
    g->lease.holder = who;
    g->lease.master = master;
    g->lease.expires_at = g->now + LEASE_MS;
}

void guard_lease_free(struct hs_guard *g, hs_ix who)
{
    if (g->lease.holder != who)
        return;
    g->lease.holder = HS_NIL;
    g->lease.freed_at = g->now;
}

/* ---- limits ---- */

int64_t guard_block_ms(const struct hs_guard *g)
{
    return hs_max(g->conf.block_ms, VOTE_TIMEOUTS * g->node_timeout_ms);
}

uint32_t guard_recent_failovers(const struct hs_guard *g)
{
    uint32_t n = 0;
    while (n < g->acts_n && n < GUARD_ACTS_MAX &&
           g->now - g->acts[(g->acts_n - 1 - n) % GUARD_ACTS_MAX] < RATE_WINDOW_MS)
        n++;
    return n;
}

bool guard_is_rate_limited(const struct hs_guard *g)
{
    return guard_recent_failovers(g) >= hs_min(g->conf.failovers_max, GUARD_ACTS_MAX);
}

static void count_failover(struct hs_guard *g)
{
    g->acts[g->acts_n++ % GUARD_ACTS_MAX] = g->now;
}

void guard_record_retry(struct hs_guard *g, hs_ix master)
{
    count_failover(g);
    g->nodes[master].suspect.next_failover_at = g->now + RETRY_MS;
    g->nodes[master].master.awaits_retry = true;
}

void guard_record_failover(struct hs_guard *g, hs_ix master, int64_t block_ms)
{
    struct node *n = &g->nodes[master];
    count_failover(g);
    guard_block(g, n, block_ms);
    n->master.is_restart_pending = false;
    guard_dismiss(g, master);
}
