/* report.c - the metrics that render the health report. */
#include "http_int.h"

#include <inttypes.h>

enum { SERIES_MAX = 64 }; /* of a metric with a series for each node */

void metrics_put_health(struct metrics_text *t, const struct metrics_row *row,
                        const struct metrics_now *now)
{
    for (enum hs_health_verdict v = 0; v < HS_HEALTH_VERDICTS; v++)
        metrics_printf(t, "%s{verdict=\"%s\"} %d\n", row->name, hs_health_verdict_name(v),
                       v == now->health->report.verdict);
}

void metrics_put_problems(struct metrics_text *t, const struct metrics_row *row,
                          const struct metrics_now *now)
{
    for (enum hs_health_code c = 0; c < HS_HEALTH_CODES; c++)
        metrics_printf(t, "%s{code=\"%s\",impact=\"%s\"} %" PRIu32 "\n", row->name,
                       hs_health_code_name(c), hs_health_severity_name(hs_health_severity(c)),
                       now->health->report.counts[c]);
}

static void put_node(struct metrics_text *t, const struct metrics_row *row,
                     const struct hs_topo_node *n)
{
    metrics_printf(t, "%s{node=\"%.*s\",address=\"%s:%u\"", row->name, HS_ID_LEN, n->id.hex, n->ip,
                   n->port != 0 ? n->port : n->tls_port);
}

void metrics_put_unleased(struct metrics_text *t, const struct metrics_row *row,
                          const struct metrics_now *now)
{
    const struct hs_topo *topo = now->cluster->topo;
    for (uint32_t i = 0, n = 0; i < topo->nodes_n && n < SERIES_MAX; i++) {
        const struct hs_guard_cover *c = hs_health_lease(&now->health->facts, i);
        if (c == NULL || c->cover == HS_LEASE_COVER_LEASED)
            continue;
        put_node(t, row, &topo->nodes[i]);
        metrics_printf(t, ",reason=\"%s\"} 1\n", hs_lease_cover_name(c->cover));
        n++;
    }
}
