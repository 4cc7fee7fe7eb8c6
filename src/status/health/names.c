/* names.c - the words by which every view shows a report. */
#include "health_int.h"

const char *hs_health_verdict_name(enum hs_health_verdict v)
{
    static const char *const names[] = {"healthy", "degraded", "down", "unknown"};
    HS_ASSERT(v < HS_HEALTH_VERDICTS);
    return names[v];
}

const char *hs_health_scope_name(enum hs_health_scope s)
{
    static const char *const names[] = {"slots", "membership", "host"};
    HS_ASSERT(s <= HS_HEALTH_HOST);
    return names[s];
}

const char *hs_health_state_name(enum hs_health_state s)
{
    static const char *const names[] = {"ok",    "refusing", "unreachable", "unknown",
                                        "pfail", "crashed",  "fail",        "left"};
    HS_ASSERT(s < HS_HEALTH_STATES);
    return names[s];
}

const char *hs_health_state_label(enum hs_health_state s)
{
    return s == HS_HEALTH_NODE_UNREACHABLE ? "disconnected" : hs_health_state_name(s);
}

const char *hs_health_replication_name(enum hs_health_replication r)
{
    static const char *const names[] = {"", "streaming", "syncing", "stalled", "down"};
    HS_ASSERT(r <= HS_HEALTH_LINK_DOWN);
    return names[r];
}

const char *hs_health_address(const struct hs_topo_node *n, char out[HS_HEALTH_ADDRESS_LEN])
{
    if (n->ip[0] == '\0')
        snprintf(out, HS_HEALTH_ADDRESS_LEN, "%.*s", HS_ID_LEN, n->id.hex);
    else
        snprintf(out, HS_HEALTH_ADDRESS_LEN, "%s:%u", n->ip, n->port != 0 ? n->port : n->tls_port);
    return out;
}

const char *hs_monitor_state_name(enum hs_monitor_state state)
{
    static const char *const names[] = {
        [HS_MONITOR_SEARCHING] = "searching",
        [HS_MONITOR_FOLLOWING] = "following",
        [HS_MONITOR_LOST] = "lost",
        [HS_MONITOR_AMBIGUOUS] = "ambiguous",
    };
    HS_ASSERT((size_t)state < sizeof(names) / sizeof(names[0]));
    return names[state];
}
