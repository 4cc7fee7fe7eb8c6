/* figures.h - the figures that a comparison takes from the JSON of a run. */
#ifndef HEARSAY_BENCH_FIGURES_H
#define HEARSAY_BENCH_FIGURES_H

#include "json_read.h"

enum figure {
    FIGURE_RATE,
    FIGURE_COST,
    FIGURE_CPU,
    FIGURE_MEMORY,
    FIGURE_PEAK,
    FIGURE_RECEIVED,
    FIGURE_SENT,
    FIGURE_P50,
    FIGURE_P99,
    FIGURE_P999,
    FIGURE_LAST_P99,
    FIGURE_CONFIRMED_P99,
    FIGURE_CHANGE_P50,
    FIGURE_CHANGE_P99,
    FIGURE_QUERY_P50,
    FIGURE_QUERY_P99,
    FIGURE_WATCHER_P50,
    FIGURE_WATCHER_P99,
    FIGURE_RELAY_P50,
    FIGURE_RELAY_P99,
    FIGURE_SUBSCRIBER_P50,
    FIGURE_SUBSCRIBER_P99,
    FIGURE_HEARTBEAT_MAX,
    FIGURE_JOINED,
    FIGURE_LAST_FAIL,
    FIGURES
};

enum { FIGURE_LABEL_SIZE = 64 };

/* In the unit of the label, which is us for a latency. NAN if the run has not measured it. */
double figure_value(enum figure f, struct json run);
/* The figure's name in JSON. */
const char *figure_key(enum figure f);
/* Returns `label`. The run names some of the latencies. */
const char *figure_label(enum figure f, struct json run, char label[FIGURE_LABEL_SIZE]);
#define FIGURE_LABEL(f, run) figure_label(f, run, (char[FIGURE_LABEL_SIZE]){0})

#endif
