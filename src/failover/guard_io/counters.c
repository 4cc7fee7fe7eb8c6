/* counters.c - the guard in numbers, once for HEARSAY GUARD and for metrics.
 */
#include "guard_io_int.h"

#include "hearsay/monitor.h"

static const char *const names[HS_PROBE_VALUES] = {
    [HS_PROBE_TOLD] = "told",
    [HS_PROBE_REPLACED] = "replaced",
    [HS_PROBE_LOST] = "lost",
    [HS_PROBE_WOULD] = "would_tell",
    [HS_PROBE_HOLDS] = "holds",
    [HS_PROBE_SWITCHED] = "switchovers",
    [HS_PROBE_NOT_SWITCHED] = "switchovers_failed",
    [HS_PROBE_DIALS] = "dials",
    [HS_PROBE_QUESTIONS] = "questions",
    [HS_PROBE_FULL] = "left_out",
    [HS_PROBE_DIALS_DEFERRED] = "dials_deferred",
    [HS_PROBE_LEASE_REQUESTS] = "lease_requests",
    [HS_PROBE_REVOKED] = "revocations",
    [HS_PROBE_EXITS_REPORTED] = "exits_reported",
    [HS_PROBE_DENIED] = "servers_denied",
    [HS_PROBE_GUARDS_KNOWN] = "guards_known",
    [HS_PROBE_GUARDS_UP] = "guards_up",
    [HS_PROBE_GUARDS_NEEDED] = "guards_needed",
    [HS_PROBE_QUORUM] = "quorum",
    [HS_PROBE_VOTERS_KNOWN] = "voters_known",
    [HS_PROBE_VOTERS_UP] = "voters_up",
    [HS_PROBE_SHARDS] = "shards",
    [HS_PROBE_SHARDS_BARE] = "shards_without_candidate",
    [HS_PROBE_PAUSED_S] = "paused_s",
    [HS_PROBE_ACTED] = "failovers_last_minute",
    [HS_PROBE_READY] = "can_act",
    [HS_PROBE_MASTERS_LEASED] = "masters_leased",
    [HS_PROBE_SERVERS_WITH_AGENT] = "servers_with_agent",
};

const char *hs_probe_value_name(uint32_t i)
{
    HS_ASSERT(i < HS_PROBE_VALUES);
    return names[i];
}

static void count_shards(const struct hs_guard *g, uint64_t *v)
{
    enum hs_guard_hold why;
    for (hs_ix ix = 0; ix < hs_guard_nodes(g); ix++) {
        enum hs_guard_kind kind = hs_guard_node(g, ix)->kind;
        struct hs_guard_cover c;
        if (!probe_is_server(kind))
            continue;
        hs_guard_cover(g, ix, &c);
        v[HS_PROBE_SERVERS_WITH_AGENT] += c.agent != HS_NIL;
        if (kind != HS_GUARD_MASTER)
            continue;
        v[HS_PROBE_MASTERS_LEASED] += c.cover == HS_LEASE_COVER_LEASED;
        v[HS_PROBE_SHARDS]++;
        v[HS_PROBE_SHARDS_BARE] += hs_guard_candidate(g, ix, &why) == HS_NIL;
    }
}

static bool has_current_view(struct hs_probe *p)
{
    struct hs_monitor_status status;
    if (p->conf.monitor == NULL)
        return true;
    hs_monitor_status(p->conf.monitor, &status);
    return status.state == HS_MONITOR_FOLLOWING;
}

void hs_probe_values(struct hs_probe *p, uint64_t values[HS_PROBE_VALUES])
{
    struct hs_guard_state s;
    memset(values, 0, HS_PROBE_VALUES * sizeof(values[0]));
    for (uint32_t i = 0; i < HS_PROBE_COUNTERS; i++)
        values[i] = atomic_load_explicit(&p->counters[i], memory_order_relaxed);
    values[HS_PROBE_DENIED] = atomic_load_explicit(&p->denied, memory_order_relaxed);
    const struct hs_guard *g = hs_probe_begin(p);
    hs_guard_state(g, hs_clock().mono, &s);
    count_shards(g, values);
    hs_probe_end(p);
    values[HS_PROBE_GUARDS_KNOWN] = s.guards;
    values[HS_PROBE_GUARDS_UP] = s.guards_up;
    values[HS_PROBE_GUARDS_NEEDED] = s.quorum;
    values[HS_PROBE_QUORUM] = s.guards_up >= s.quorum;
    values[HS_PROBE_VOTERS_KNOWN] = s.voters;
    values[HS_PROBE_VOTERS_UP] = s.voters_up;
    values[HS_PROBE_PAUSED_S] = (uint64_t)(s.pause.left_ms + 999) / 1000;
    values[HS_PROBE_ACTED] = s.acted;
    values[HS_PROBE_READY] = values[HS_PROBE_QUORUM] && s.voters >= 3 &&
                             s.voters_up > s.voters / 2 && s.pause.left_ms == 0 && !s.is_stalled &&
                             values[HS_PROBE_DENIED] == 0 && s.acted < s.conf.failovers_max &&
                             atomic_load_explicit(&p->outside, memory_order_relaxed) == 0 &&
                             has_current_view(p);
}
