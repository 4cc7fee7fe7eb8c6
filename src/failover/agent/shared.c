/* shared.c - the state that the agent's threads exchange, and that other modules read. */
#include "agent_int.h"

#include "hearsay/ledger.h"

#include <stdio.h>

struct facts agent_facts(struct server *s)
{
    hs_lock_take(s->agent->lock);
    struct facts f = s->facts;
    hs_lock_release(s->agent->lock);
    return f;
}

void agent_announce(struct hs_agent *a)
{
    atomic_store(&a->has_news, true);
    hs_wake_force(&a->leases.wake);
    hs_wake_force(&a->exits.wake);
    hs_wake_force(&a->keeper.wake);
}

void agent_tell(struct server *s, enum hs_events_kind kind)
{
    char text[HS_ID_LEN + 32];
    struct hs_node_id id = agent_facts(s).id;
    snprintf(text, sizeof(text), "port=%u node=%.*s", s->port, HS_ID_LEN,
             id.hex[0] != '\0' ? id.hex : "-");
    hs_events_tell(s->agent->conf.watch, kind, text);
}

void agent_lose_rules(struct hs_agent *a)
{
    if ((atomic_fetch_or(&a->rules_epoch, 1) & 1) == 0)
        agent_announce(a);
}

bool hs_agent_answer(struct hs_agent *a, const struct hs_lease_request *q,
                     struct hs_lease_reply *out)
{
    if (!q->is_for_witness || (q->verb == HS_LEASE_REPORT && q->term != 0))
        return false;
    hs_lock_take(a->lock);
    hs_mono now = hs_clock().mono;
    hs_lease_grantor_ask(a->grantor, &a->conf.self, q, now, out);
    out->is_cut_off = q->verb == HS_LEASE_REVOKE && routes_is_cut_off(a, now.ms);
    if (hs_lease_grantor_unsaved(a->grantor) != 0)
        hs_ledger_step(a->ledger, now);
    hs_lock_release(a->lock);
    return true;
}

void hs_agent_seed(struct hs_agent *a, const char *ip, uint16_t port)
{
    hs_lock_take(a->lock);
    a->seeds_n %= SEEDS_MAX; /* none of them became a member; `join` repeats those that answer */
    struct seed *s = &a->seeds[a->seeds_n++];
    snprintf(s->ip, sizeof(s->ip), "%s", ip);
    s->port = port;
    hs_lock_release(a->lock);
    atomic_store(&a->has_news, true);
    hs_wake_force(&a->leases.wake);
}

uint32_t hs_agent_servers(struct hs_agent *a, struct hs_agent_server out[HS_AGENT_FOR_MAX])
{
    hs_lock_take(a->lock);
    for (uint32_t i = 0; i < a->servers_n; i++) {
        const struct server *s = &a->servers[i];
        out[i] = (struct hs_agent_server){
            .port = s->port,
            .is_connected = s->facts.is_connected,
            .is_watched = s->facts.pid != 0 && s->facts.state.process == HS_LEASE_RUNNING,
            .state = s->facts.state,
            .lease = s->lease,
            .is_closed = s->is_closed,
        };
        out[i].state.fence = s->fence;
        int64_t asked_at = atomic_load(&s->asked_at);
        out[i].silent_ms = asked_at != 0 ? hs_clock().mono.ms - asked_at : 0;
        memcpy(out[i].error, s->error, sizeof(s->error));
    }
    hs_lock_release(a->lock);
    return a->servers_n;
}

const char *hs_agent_value_name(uint32_t i)
{
    static const char *const names[HS_AGENT_VALUES] = {
        [HS_AGENT_EXITS] = "exits",
        [HS_AGENT_RENEWALS] = "lease_renewals",
        [HS_AGENT_EXPIRIES] = "lease_expiries",
        [HS_AGENT_RULES_LOST] = "rules_lost",
        [HS_AGENT_UNSENT] = "messages_unsent",
        [HS_AGENT_SERVERS] = "servers",
        [HS_AGENT_SERVERS_CONNECTED] = "servers_connected",
        [HS_AGENT_SERVERS_WATCHED] = "servers_watched",
        [HS_AGENT_MASTERS] = "masters",
        [HS_AGENT_MASTERS_LEASED] = "masters_leased",
        [HS_AGENT_MASTERS_FENCED] = "masters_fenced",
        [HS_AGENT_GUARDS_UP] = "guards_up",
        [HS_AGENT_FENCE_READY] = "fence_ready",
    };
    HS_ASSERT(i < HS_AGENT_VALUES);
    return names[i];
}

void hs_agent_values(struct hs_agent *a, uint64_t values[HS_AGENT_VALUES])
{
    struct hs_agent_server servers[HS_AGENT_FOR_MAX];
    uint32_t n = hs_agent_servers(a, servers);
    for (uint32_t i = 0; i < HS_AGENT_VALUES; i++)
        values[i] = i < HS_AGENT_COUNTERS ? atomic_load(&a->counters[i]) : 0;
    for (const struct hs_agent_server *s = servers; s < servers + n; s++) {
        values[HS_AGENT_SERVERS]++;
        values[HS_AGENT_SERVERS_CONNECTED] += s->is_connected;
        values[HS_AGENT_SERVERS_WATCHED] += s->is_watched;
        values[HS_AGENT_MASTERS] += s->state.role == HS_LEASE_MASTER;
        values[HS_AGENT_MASTERS_LEASED] += s->lease == HS_LEASE_HELD;
        values[HS_AGENT_MASTERS_FENCED] += s->is_closed;
    }
    values[HS_AGENT_GUARDS_UP] = atomic_load(&a->guards_up);
    values[HS_AGENT_FENCE_READY] = a->wants_leases && (atomic_load(&a->rules_epoch) & 1) == 0;
}
