/* lease_status.c - tells the other threads, the log and the events what a lease is doing. */
#include "agent_int.h"

void lease_status_note(struct server *s, const struct hs_lease_action *n)
{
    const char *cause = hs_lease_cause_text(n->cause);
    hs_lock_take(s->agent->lock);
    s->lease = n->to;
    hs_lock_release(s->agent->lock);
    bool is_closing = n->to == HS_LEASE_LAPSED || n->to == HS_LEASE_DISARMING;
    if (atomic_exchange(&s->is_closing, is_closing) != is_closing) {
        hs_wake_force(&s->observer.wake);
        hs_wake_force(&s->agent->keeper.wake);
    }
    if (n->to == HS_LEASE_LAPSED) {
        AGENT_COUNT(s->agent, EXPIRIES);
        hs_log(HS_LOG_WARNING,
               "Agent: the lease of the master on port %u has expired: %s. Its client ports are "
               "closed.",
               s->port, cause);
    } else if (n->to == HS_LEASE_HELD) {
        hs_log(HS_LOG_NOTICE, "Agent: the master on port %u holds a lease%s.", s->port,
               n->from == HS_LEASE_LAPSED ? " again. Its client ports are open" : "");
    } else if (n->to == HS_LEASE_DISARMING && n->cause == HS_LEASE_CAUSE_UNGRANTED) {
        hs_log(HS_LOG_WARNING,
               "Agent: port %u stays closed, because its master may have been replaced. Restore "
               "the network and the guards, or restart this agent with 'agent-fence no'.",
               s->port);
    } else if (n->to == HS_LEASE_DISARMING) {
        hs_log(HS_LOG_NOTICE, "Agent: ending the lease of the server on port %u: %s.", s->port,
               cause);
    } else if (n->to == HS_LEASE_IDLE && n->from != HS_LEASE_OFFERING) {
        hs_log(HS_LOG_NOTICE, "Agent: the server on port %u has no lease and no fence now: %s.",
               s->port, cause);
    } else {
        hs_log(HS_LOG_VERBOSE, "Agent: the lease for port %u is %s: %s.", s->port,
               hs_lease_state_name(n->to), cause);
    }
}

/* A port also closes while a lease is ending, if the grantors do not answer. */
void lease_status_port(struct server *s, bool is_closed)
{
    if (is_closed == s->is_closed) /* only this thread writes it */
        return;
    hs_lock_take(s->agent->lock);
    s->is_closed = is_closed;
    hs_lock_release(s->agent->lock);
    if (is_closed && s->lease == HS_LEASE_DISARMING)
        hs_log(
            HS_LOG_WARNING,
            "Agent: the client ports of the master on port %u are closed until the guards or the "
            "replicas' agents confirm the end of its lease.",
            s->port);
    agent_tell(s, is_closed ? HS_EVENTS_AGENT_FENCED : HS_EVENTS_AGENT_FENCED_OVER);
}
