/* loop.c - the lease thread. It never waits for a disk, a server or another program. */
#include "agent_int.h"

#include "hearsay/ledger.h"

enum {
    LEAVE_MS = 2000,
    LEAVE_STEP_MS = 10, /* the witness's clients answer on other threads */
};

static int64_t advance(struct hs_agent *a)
{
    bool has_news = atomic_exchange(&a->has_news, false);
    int64_t due = INT64_MAX;
    for (uint32_t i = 0; i < a->servers_n; i++)
        due = hs_min(due, holder_advance(a->holders[i], has_news));
    due = hs_min(due, peers_advance(a->peers, has_news));
    hs_lock_take(a->lock);
    hs_ledger_step(a->ledger, hs_clock().mono);
    a->ledger_error = hs_ledger_error(a->ledger);
    hs_lock_release(a->lock);
    return due;
}

/* One quorum's grant renews a lease. Waking up for each further reply would cost a third of the
 * agent's CPU time, so those replies wait until the next renewal is due. */
static bool may_doze(const struct hs_agent *a)
{
    uint32_t renewed = 0, idle = 0;
    for (uint32_t i = 0; i < a->servers_n; i++) {
        renewed += holder_is_renewed(a->holders[i]);
        idle += holder_state(a->holders[i]) == HS_LEASE_IDLE;
    }
    return renewed > 0 && renewed + idle == a->servers_n;
}

static void serve(struct hs_agent *a, int64_t until)
{
    struct hs_lease_reply reply;
    until = hs_min(advance(a), until);
    peers_wait(a->peers, &a->leases.wake, until, !may_doze(a));
    while (peers_next(a->peers, &reply))
        for (uint32_t i = 0; i < a->servers_n; i++)
            holder_reply(a->holders[i], &reply);
}

static bool is_needed(struct hs_agent *a)
{
    hs_lock_take(a->lock);
    bool is_needed = hs_lease_grantor_is_needed(a->grantor, hs_clock().mono);
    hs_lock_release(a->lock);
    for (uint32_t i = 0; i < a->servers_n; i++)
        is_needed = is_needed || !holder_is_done(a->holders[i]);
    return is_needed;
}

void *loop_run(void *agent)
{
    struct hs_agent *a = agent;
    while (!atomic_load(&a->is_leaving))
        serve(a, INT64_MAX);
    hs_lock_take(a->lock);
    hs_lease_grantor_leave(a->grantor);
    hs_lock_release(a->lock);
    /* A remote holder learns of the stop at its next renewal, so a long lease needs longer. */
    int64_t until = hs_clock().mono.ms + LEAVE_MS + a->conf.conf->agent_lease_ms / 5;
    do {
        serve(a, hs_clock().mono.ms + LEAVE_STEP_MS);
    } while (is_needed(a) && hs_clock().mono.ms < until);
    advance(a); /* the last reports */
    peers_wait(a->peers, &a->leases.wake, 0, true);
    return NULL;
}
