/* rows.h - how the files rows_*.c declare metrics.
 *
 * A metric that redis_exporter has for a cluster keeps its name. Other names begin with hearsay_
 * and the module. Every counter of a module needs a row; a test checks this.
 */
#ifndef METRICS_ROWS_H
#define METRICS_ROWS_H

#include "http_int.h"

struct metrics_rows {
    const struct metrics_row *v;
    uint32_t n;
};

extern const struct metrics_rows metrics_rows_redis, metrics_rows_node, metrics_rows_fleet,
    metrics_rows_core, metrics_rows_io;
extern struct metrics_rows metrics_rows_plugins[HS_METRICS_SUBJECTS];

#define ROWS(array) \
    { \
        (array), sizeof(array) / sizeof((array)[0]) \
    }
#define VALUE(t, source, n, u, l, k, s, h) \
    { \
        .name = (n), .type = (t), .unit = (u), .label = (l), .from = FROM_##source, .key = (k), \
        .scale = (s), .help = (h) \
    }
#define GAUGE_OF(source, n, u, l, k, s, h) VALUE(GAUGE, source, n, u, l, k, s, h)
#define COUNTER_OF(source, n, u, l, k, s, h) VALUE(COUNTER, source, n, u, l, k, s, h)
#define FAMILY(t, n, f, labels, h) \
    { \
        .name = (n), .type = (t), .unit = "", .label = "", .where = (labels), .put = (f), \
        .help = (h) \
    }
#define DISTRIBUTION(n, u, f, first, last, s, w, h) \
    { \
        .name = (n), .type = HISTOGRAM, .unit = (u), .label = "", .where = (w), .histogram = (f), \
        .bucket_first = (first), .bucket_last = (last), .scale = (s), .help = (h) \
    }

#endif
