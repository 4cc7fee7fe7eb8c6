/* figures.c - see figures.h. A result has 0 for a figure that its run has not measured. */
#include "figures.h"

#include <math.h>
#include <stdio.h>
#include <string.h>

static const struct row {
    const char *key, *name, *unit;
    const char *field; /* of a run, if that differs from the key */
    double factor;
    const char *name_field; /* of a run; overrides the name */
} rows[FIGURES] = {
    [FIGURE_RATE] = {"rate_per_s", "rate/s", "", NULL, 1, NULL},
    [FIGURE_COST] = {"cpu_us_each", "CPU", " us each", NULL, 1, NULL},
    [FIGURE_CPU] = {"cpu_percent", "CPU", " % of core", "target_cpu_s", 100, NULL},
    [FIGURE_MEMORY] = {"memory_mib", "memory", " MiB", "target_rss_kb", 1.0 / 1024, NULL},
    [FIGURE_PEAK] = {"peak_mib", "peak", " MiB", "target_peak_kb", 1.0 / 1024, NULL},
    [FIGURE_RECEIVED] = {"received_kb_per_s", "received", " kB/s", "bytes_to_target_per_s", 1e-3,
                         NULL},
    [FIGURE_SENT] = {"sent_kb_per_s", "sent", " kB/s", "bytes_from_target_per_s", 1e-3, NULL},
    [FIGURE_P50] = {"latency_p50_us", "latency", " p50 us", NULL, 1, "latency_name"},
    [FIGURE_P99] = {"latency_p99_us", "latency", " p99 us", NULL, 1, "latency_name"},
    [FIGURE_P999] = {"latency_p999_us", "latency", " p99.9 us", NULL, 1, "latency_name"},
    [FIGURE_LAST_P99] = {"reach_all_p99_us", "to the last", " p99 us", NULL, 1, NULL},
    [FIGURE_CONFIRMED_P99] = {"confirmed_p99_us", "confirmed", " p99 us", NULL, 1, NULL},
    [FIGURE_CHANGE_P50] = {"visible_p50_us", "change to answer", " p50 us", "visible_p50_ms", 1e3,
                           "visible_name"},
    [FIGURE_CHANGE_P99] = {"visible_p99_us", "change to answer", " p99 us", "visible_p99_ms", 1e3,
                           "visible_name"},
    [FIGURE_QUERY_P50] = {"reply_p50_us", "query", " p50 us", NULL, 1, NULL},
    [FIGURE_QUERY_P99] = {"reply_p99_us", "query", " p99 us", NULL, 1, NULL},
    [FIGURE_WATCHER_P50] = {"watcher_lag_p50_us", "watchers", " p50 us", "watcher_lag_p50_ms", 1e3,
                            NULL},
    [FIGURE_WATCHER_P99] = {"watcher_lag_p99_us", "watchers", " p99 us", "watcher_lag_p99_ms", 1e3,
                            NULL},
    [FIGURE_RELAY_P50] = {"relay_p50_us", "relayed", " p50 us", NULL, 1, NULL},
    [FIGURE_RELAY_P99] = {"relay_p99_us", "relayed", " p99 us", NULL, 1, NULL},
    [FIGURE_SUBSCRIBER_P50] = {"subscriber_p50_us", "subscribers", " p50 us", NULL, 1, NULL},
    [FIGURE_SUBSCRIBER_P99] = {"subscriber_p99_us", "subscribers", " p99 us", NULL, 1, NULL},
    [FIGURE_HEARTBEAT_MAX] = {"heartbeat_max_us", "heartbeats", " max us", "heartbeat_max_ms", 1e3,
                              NULL},
    [FIGURE_JOINED] = {"joined_s", "joined", " s", NULL, 1, NULL},
    [FIGURE_LAST_FAIL] = {"last_fail_s", "last FAIL", " s", NULL, 1, NULL},
};

/* Fleet mode has a row for each of its latencies. Join mode has its times in both places. */
static bool is_repeated(enum figure f, bool is_fleet_mode)
{
    return is_fleet_mode ? f >= FIGURE_P50 && f <= FIGURE_P999
                         : f == FIGURE_CHANGE_P50 || f == FIGURE_CHANGE_P99;
}

double figure_value(enum figure f, struct json run)
{
    const struct row *row = &rows[f];
    bool is_fleet_mode = strcmp(JSON_TEXT(json_member(run, "mode")), "fleet") == 0;
    const char *field = row->field != NULL ? row->field : row->key;

    if (f == FIGURE_SENT && is_fleet_mode) /* as in the report, without the replies of DNS */
        field = "bus_bytes_from_target_per_s";
    double v = json_number(run, field) * row->factor;

    if (f == FIGURE_CPU)
        v /= json_number(run, "measured_s");
    return v > 0 && isfinite(v) && !is_repeated(f, is_fleet_mode) ? v : (double)NAN;
}

const char *figure_key(enum figure f)
{
    return rows[f].key;
}

const char *figure_label(enum figure f, struct json run, char label[FIGURE_LABEL_SIZE])
{
    const struct row *row = &rows[f];
    char name[FIGURE_LABEL_SIZE / 2] = "";

    if (row->name_field != NULL)
        json_text(json_member(run, row->name_field), name, sizeof(name));
    snprintf(label, FIGURE_LABEL_SIZE, "%s%s", name[0] != '\0' ? name : row->name, row->unit);
    return label;
}
