/* counters.c - the guard in numbers, once for HEARSAY GUARD and for metrics. */
#include "guard_io_int.h"

#include "hearsay/monitor.h"

static const char *const names[HS_GUARD_IO_VALUES] = {
    [HS_GUARD_IO_TOLD] = "told",
    [HS_GUARD_IO_REPLACED] = "replaced",
    [HS_GUARD_IO_LOST] = "lost",
    [HS_GUARD_IO_WOULD] = "would_tell",
    [HS_GUARD_IO_HOLDS] = "holds",
    [HS_GUARD_IO_SWITCHED] = "switchovers",
    [HS_GUARD_IO_NOT_SWITCHED] = "switchovers_failed",
    [HS_GUARD_IO_DIALS] = "dials",
    [HS_GUARD_IO_QUESTIONS] = "questions",
    [HS_GUARD_IO_FULL] = "left_out",
    [HS_GUARD_IO_DIALS_DEFERRED] = "dials_deferred",
    [HS_GUARD_IO_LEASE_REQUESTS] = "lease_requests",
    [HS_GUARD_IO_REVOKED] = "revocations",
    [HS_GUARD_IO_EXITS_REPORTED] = "exits_reported",
    [HS_GUARD_IO_DENIED] = "servers_denied",
    [HS_GUARD_IO_GUARDS_KNOWN] = "guards_known",
    [HS_GUARD_IO_GUARDS_UP] = "guards_up",
    [HS_GUARD_IO_GUARDS_NEEDED] = "guards_needed",
    [HS_GUARD_IO_QUORUM] = "quorum",
    [HS_GUARD_IO_VOTERS_KNOWN] = "voters_known",
    [HS_GUARD_IO_VOTERS_UP] = "voters_up",
    [HS_GUARD_IO_SHARDS] = "shards",
    [HS_GUARD_IO_SHARDS_BARE] = "shards_without_candidate",
    [HS_GUARD_IO_PAUSED_S] = "paused_s",
    [HS_GUARD_IO_ACTED] = "failovers_last_minute",
    [HS_GUARD_IO_READY] = "can_act",
    [HS_GUARD_IO_MASTERS_LEASED] = "masters_leased",
    [HS_GUARD_IO_SERVERS_WITH_AGENT] = "servers_with_agent",
};

const char *hs_guard_io_value_name(uint32_t i)
{
    HS_ASSERT(i < HS_GUARD_IO_VALUES);
    return names[i];
}

static void count_shards(const struct hs_guard *g, uint64_t *v)
{
    enum hs_guard_hold why;
    for (hs_ix ix = 0; ix < hs_guard_nodes(g); ix++) {
        enum hs_guard_kind kind = hs_guard_node(g, ix)->kind;
        struct hs_guard_cover c;
        if (!guard_io_is_server(kind))
            continue;
        hs_guard_cover(g, ix, &c);
        v[HS_GUARD_IO_SERVERS_WITH_AGENT] += c.agent != HS_NIL;
        if (kind != HS_GUARD_MASTER)
            continue;
        v[HS_GUARD_IO_MASTERS_LEASED] += c.cover == HS_LEASE_COVER_LEASED;
        v[HS_GUARD_IO_SHARDS]++;
        v[HS_GUARD_IO_SHARDS_BARE] += hs_guard_candidate(g, ix, &why) == HS_NIL;
    }
}

static bool has_current_view(struct hs_guard_io *p)
{
    struct hs_monitor_status status;
    if (p->conf.monitor == NULL)
        return true;
    hs_monitor_status(p->conf.monitor, &status);
    return status.state == HS_MONITOR_FOLLOWING;
}

void hs_guard_io_values(struct hs_guard_io *p, uint64_t values[HS_GUARD_IO_VALUES])
{
    struct hs_guard_state s;
    memset(values, 0, HS_GUARD_IO_VALUES * sizeof(values[0]));
    for (uint32_t i = 0; i < HS_GUARD_IO_COUNTERS; i++)
        values[i] = atomic_load_explicit(&p->counters[i], memory_order_relaxed);
    values[HS_GUARD_IO_DENIED] = atomic_load_explicit(&p->denied, memory_order_relaxed);
    const struct hs_guard *g = hs_guard_io_begin(p);
    hs_guard_state(g, hs_clock().mono, &s);
    count_shards(g, values);
    hs_guard_io_end(p);
    values[HS_GUARD_IO_GUARDS_KNOWN] = s.guards;
    values[HS_GUARD_IO_GUARDS_UP] = s.guards_up;
    values[HS_GUARD_IO_GUARDS_NEEDED] = s.quorum;
    values[HS_GUARD_IO_QUORUM] = s.guards_up >= s.quorum;
    values[HS_GUARD_IO_VOTERS_KNOWN] = s.voters;
    values[HS_GUARD_IO_VOTERS_UP] = s.voters_up;
    values[HS_GUARD_IO_PAUSED_S] = (uint64_t)(s.pause.left_ms + 999) / 1000;
    values[HS_GUARD_IO_ACTED] = s.acted;
    values[HS_GUARD_IO_READY] = values[HS_GUARD_IO_QUORUM] && s.voters >= 3 &&
                                s.voters_up > s.voters / 2 && s.pause.left_ms == 0 &&
                                !s.is_stalled && !hs_guard_io_lacks_access(p) &&
                                s.acted < s.conf.failovers_max && has_current_view(p);
}
