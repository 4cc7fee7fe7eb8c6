/* docs.c - docs/reference/metrics.md, from the table. */
#include "metrics_int.h"

#include <string.h>

static const char *const intro =
    "# Metrics\n"
    "\n"
    "Made by `tools/dev docs` from the table in `src/metrics/table.c`; a test compares the "
    "two.\n"
    "\n"
    "`metrics-port` turns them on, and with them a page that shows the cluster; "
    "`metrics-bind` says where (127.0.0.1 unless told\n"
    "otherwise).\n"
    "\n"
    "| path | answer |\n"
    "|---|---|\n"
    "| `/` | the page: shards, what is wrong with them, what happened and why; for a browser "
    "|\n"
    "| `/api/cluster`, `/api/events` | what the page is made of, [for "
    "programs](events.md#over-http) |\n"
    "| `/metrics` | Prometheus text format 0.0.4 |\n"
    "| `/healthz` | 200 while the process is alive; 503 and one line when only a restart "
    "helps: the owner thread has published nothing for 5 s, or the disk has been at one save "
    "for 30 s |\n"
    "| `/readyz` | 200 while the cluster state is ok as seen from here; else 503 and one "
    "line that says what is missing |\n"
    "\n"
    "GET and HEAD only. At most 64 connections at once, 32 of one address, 8 KiB per "
    "request; a connection without\n"
    "progress for 10 s is closed. All who ask within 100 ms share one rendering.\n"
    "\n"
    "## Who may read\n"
    "\n"
    "Nothing can be changed over this port, but it tells who is in the cluster and where. "
    "Beyond 127.0.0.1 set `metrics-user` and\n"
    "`metrics-password` (basic authentication, for all but `/healthz` and `/readyz`) and "
    "`metrics-tls yes`, which serves HTTPS with\n"
    "`tls-cert-file` and `tls-key-file`; SIGHUP and `CONFIG SET` of either read them again. "
    "Without them the log warns at start.\n"
    "\n"
    "Pages of other sites get nothing from it, also when their name is made to lead here: "
    "without a password the page and `/api/`\n"
    "answer only to an address, `localhost`, the host's name or `cluster-announce-hostname`; "
    "any other name gets 403.\n"
    "\n"
    "## Metrics\n"
    "\n"
    "Names of redis_exporter are kept where it has one, so boards and alerts made for it go "
    "on. Counters of\n"
    "`CLUSTER INFO` and `INFO` start again with CONFIG RESETSTAT, as the replies do. `INFO "
    "hearsay` shows the\n"
    "counters of the rooms under the names in the last column. The time of the owner thread "
    "is measured in\n"
    "nanoseconds, that of PONGs and failures in milliseconds, as the failure detector sees "
    "it.\n"
    "\n"
    "`deploy/prometheus-rules.yml` has alerts with what to do about each, "
    "`deploy/grafana-dashboard.json` a board.\n"
    "\n"
    "| metric | type | unit | what it says | from |\n"
    "|---|---|---|---|---|\n";

static const char *const type_names[] = {
    [GAUGE] = "gauge", [COUNTER] = "counter", [HISTOGRAM] = "histogram"};

/* What INFO or CLUSTER INFO call it, as far as they have it. */
static void print_source(FILE *out, const struct metrics_row *row)
{
    static const char *const prefixes[METRICS_SOURCES] = {
        [FROM_CLUSTER] = "",     [FROM_CLIENTS] = "",     [FROM_PROCESS] = "",
        [FROM_NET] = "net_",     [FROM_OWNER] = "owner_", [FROM_CORE] = "core_",
        [FROM_WATCH] = "watch_", [FROM_GUARD] = "guard_", [FROM_MONITOR] = "",
    };
    if (row->histogram != NULL)
        fprintf(out, "histogram of %s", row->where);
    else if (row->put != NULL)
        fprintf(out, "labels: %s", row->where);
    else
        fprintf(out, strchr(row->key, ' ') != NULL ? "%s%s" : "`%s%s`", prefixes[row->from],
                row->key);
}

void hs_metrics_print_page(FILE *out)
{
    fputs(intro, out);
    for (uint32_t i = 0; i < metrics_table_n; i++) {
        const struct metrics_row *row = &metrics_table[i];
        const char *open = row->label[0] != 0 ? "{" : "", *close = row->label[0] != 0 ? "}" : "";
        fprintf(out, "| `%s%s%s%s` | %s | %s | %s | ", row->name, open, row->label, close,
                type_names[row->type], row->unit, metrics_row_is_first(i) ? row->help : "");
        print_source(out, row);
        fputs(" |\n", out);
    }
}
