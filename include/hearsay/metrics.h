/* metrics.h - how a plug-in adds metrics to /metrics and to docs/reference/metrics.md.
 *
 * Threads: the callbacks run on the HTTP thread, once per rendering.
 * Errors:  a row with an unknown key, or too many rows, fail an assertion at the start.
 */
#ifndef HEARSAY_METRICS_H
#define HEARSAY_METRICS_H

#include "hearsay/commands.h"

struct hs_series;

/* Consecutive rows with the same name are the series of one metric. */
struct hs_metric {
    const char *name;  /* NULL ends a table */
    const char *unit;  /* for the manual; "" for a plain number */
    const char *label; /* such as code="refused", or ""; with `put`, the names of the labels */
    const char *key;   /* the name of one of the group's values */
    double scale;      /* 0 shows the value as an integer */
    const char *help;
    bool is_counter;
    /* Instead of `key`: adds a bounded number of series, whose labels are not known beforehand. */
    void (*put)(struct hs_series *out, const struct hs_status_report *h);
};

/* These take the fields from `name` to `help`. */
#define HS_GAUGE(...) \
    { \
        __VA_ARGS__, false, NULL \
    }
#define HS_COUNTER(...) \
    { \
        __VA_ARGS__, true, NULL \
    }

/* A group follows the server's own metrics on that subject. */
enum hs_metrics_subject { HS_METRICS_CLUSTER, HS_METRICS_SERVICES, HS_METRICS_SUBJECTS };

struct hs_metric_group {
    const struct hs_metric *rows; /* NULL ends a table */
    enum hs_metrics_subject subject;
    const char *key_prefix; /* for the manual */
    uint32_t values_n;
    const char *(*name_of)(uint32_t value);
    /* `values` begins as zeros. Returns false to omit the group, where zeros would mislead. */
    bool (*read)(const struct hs_status_report *h, uint64_t *values);
};

/* Call before any thread starts. The table must stay valid. */
void hs_metrics_add(const struct hs_metric_group *table);
/* `labels` is the text between the braces. */
void hs_metrics_put(struct hs_series *out, const char *labels, uint64_t value);

#endif
