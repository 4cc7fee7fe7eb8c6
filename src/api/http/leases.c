/* leases.c - which masters a lease protects, for the dashboard and for /metrics. */
#include "http_int.h"

static bool has_agents(struct hs_guard_io *p)
{
    uint64_t v[HS_GUARD_IO_VALUES];
    if (p == NULL)
        return false;
    hs_guard_io_values(p, v);
    return v[HS_GUARD_IO_SERVERS_WITH_AGENT] > 0;
}

static enum hs_lease_cover cover_of(const struct hs_guard *g, hs_ix ix)
{
    struct hs_guard_cover c;
    hs_guard_cover(g, ix, &c);
    return c.cover;
}

struct hs_dashboard_lease *metrics_leases(struct hs_guard_io *p, uint32_t *n)
{
    *n = 0;
    if (!has_agents(p))
        return NULL;
    const struct hs_guard *g = hs_guard_io_begin(p);
    struct hs_dashboard_lease *leases = hs_alloc((hs_guard_nodes(g) + 1) * sizeof(*leases));
    for (hs_ix ix = 0; leases != NULL && ix < hs_guard_nodes(g); ix++) {
        const struct hs_guard_node *node = hs_guard_node(g, ix);
        if (node->kind != HS_GUARD_MASTER)
            continue;
        enum hs_lease_cover c = cover_of(g, ix);
        leases[(*n)++] =
            (struct hs_dashboard_lease){node->id, hs_lease_cover_name(c), hs_lease_cover_text(c)};
    }
    hs_guard_io_end(p);
    return leases;
}

uint32_t metrics_unleased(struct hs_guard_io *p, struct metrics_unleased out[UNLEASED_MAX])
{
    uint32_t n = 0;
    if (!has_agents(p))
        return 0;
    const struct hs_guard *g = hs_guard_io_begin(p);
    for (hs_ix ix = 0; ix < hs_guard_nodes(g) && n < UNLEASED_MAX; ix++) {
        const struct hs_guard_node *node = hs_guard_node(g, ix);
        if (node->kind != HS_GUARD_MASTER)
            continue;
        enum hs_lease_cover c = cover_of(g, ix);
        if (c != HS_LEASE_COVER_LEASED)
            out[n++] = (struct metrics_unleased){*node, hs_lease_cover_name(c)};
    }
    hs_guard_io_end(p);
    return n;
}

void metrics_put_unleased(struct metrics_text *t, const struct metrics_row *row,
                          const struct metrics_now *now)
{
    for (uint32_t i = 0; i < now->unleased_n; i++) {
        const struct hs_guard_node *node = &now->unleased[i].node;
        metrics_printf(t, "%s{node=\"%.*s\",address=\"%s:%u\",reason=\"%s\"} 1\n", row->name,
                       HS_ID_LEN, node->id.hex, node->ip,
                       node->port != 0 ? node->port : node->tls_port, now->unleased[i].reason);
    }
}
