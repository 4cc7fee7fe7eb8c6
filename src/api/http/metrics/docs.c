/* docs.c - a row for each series of the table, from which docs/reference/metrics.md is made. */
#include "http_int.h"

#include <string.h>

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
