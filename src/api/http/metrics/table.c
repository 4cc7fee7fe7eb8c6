/* table.c - all metrics in one order, for /metrics and for docs/reference/metrics.md. */
#include "rows.h"

#include <string.h>

static const struct metrics_rows *const parts[] = {
    &metrics_rows_redis,
    &metrics_rows_node,
    &metrics_rows_plugins[HS_METRICS_CLUSTER],
    &metrics_rows_fleet,
    &metrics_rows_plugins[HS_METRICS_SERVICES],
    &metrics_rows_core,
    &metrics_rows_io,
};

uint32_t metrics_table_n(void)
{
    uint32_t n = 0;
    for (size_t p = 0; p < sizeof(parts) / sizeof(parts[0]); p++)
        n += parts[p]->n;
    return n;
}

const struct metrics_row *metrics_table_row(uint32_t i)
{
    HS_ASSERT(i < metrics_table_n());
    size_t p = 0;
    for (; i >= parts[p]->n; p++)
        i -= parts[p]->n;
    return &parts[p]->v[i];
}

bool metrics_row_is_first(uint32_t i)
{
    return i == 0 || strcmp(metrics_table_row(i)->name, metrics_table_row(i - 1)->name) != 0;
}
