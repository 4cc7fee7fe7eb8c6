/* docs.c - docs/reference/metrics.md, from the table. */
#include "http_int.h"

#include <string.h>

static const char *const intro =
    "# Metrics\n"
    "\n"
    "`tools/dev docs` generates this page from the tables in the source. The\n"
    "[monitoring guide](../guides/monitoring.md) explains how to scrape and protect the port.\n"
    "\n"
    "- Metrics that redis_exporter also has keep its names, so existing dashboards still work.\n"
    "- `hearsay_guard_*` exist only on guards, `hearsay_agent_*` only on agents, and\n"
    "  `hearsay_monitor_*` only with `monitor`.\n"
    "- With `monitor`, the cluster's state, slots, nodes, size and current epoch describe the\n"
    "  monitored cluster. Bus traffic and `redis_cluster_my_epoch` are the node's own.\n"
    "- `CONFIG RESETSTAT` resets the counters that `CLUSTER INFO` and `INFO` also show.\n"
    "- The last column names the source, which is usually a field of `INFO hearsay`.\n"
    "\n"
    "| metric | type | description | source |\n"
    "|---|---|---|---|\n";

static const char *const type_names[] = {
    [GAUGE] = "gauge", [COUNTER] = "counter", [HISTOGRAM] = "histogram"};

/* What INFO or CLUSTER INFO call it, as far as they have it. */
static void print_source(FILE *out, const struct metrics_row *row)
{
    static const char *const prefixes[METRICS_SOURCES] = {
        [FROM_CLUSTER] = "",     [FROM_CLIENTS] = "",     [FROM_PROCESS] = "",
        [FROM_NET] = "net_",     [FROM_OWNER] = "owner_", [FROM_CORE] = "core_",
        [FROM_WATCH] = "watch_",
    };
    const struct hs_metric_group *group = metrics_group(row->from);
    if (row->histogram != NULL)
        fprintf(out, "histogram of %s", row->where);
    else if (row->put != NULL)
        fprintf(out, "labels: %s", row->where);
    else
        fprintf(out, strchr(row->key, ' ') != NULL ? "%s%s" : "`%s%s`",
                group != NULL ? group->key_prefix : prefixes[row->from], row->key);
}

static void print_description(FILE *out, const struct metrics_row *row)
{
    fputs(row->help, out);
    if (strstr(row->name, row->unit) == NULL) /* most names have their unit */
        fprintf(out, " The unit is %s.", row->unit);
}

void hs_http_print_metrics_page(FILE *out)
{
    fputs(intro, out);
    for (uint32_t i = 0; i < metrics_table_n(); i++) {
        const struct metrics_row *row = metrics_table_row(i);
        const char *open = row->label[0] != 0 ? "{" : "", *close = row->label[0] != 0 ? "}" : "";
        fprintf(out, "| `%s%s%s%s` | %s | ", row->name, open, row->label, close,
                type_names[row->type]);
        if (metrics_row_is_first(i))
            print_description(out, row);
        fputs(" | ", out);
        print_source(out, row);
        fputs(" |\n", out);
    }
}
