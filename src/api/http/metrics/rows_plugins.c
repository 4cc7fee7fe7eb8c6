/* rows_plugins.c - the metrics that plug-ins have added, as rows of the server's table. */
#include "rows.h"

enum { SUBJECT_ROWS_MAX = 96 }; /* asserted */

static const struct hs_metric_group *groups[METRICS_SOURCES];
static struct metrics_row rows[HS_METRICS_SUBJECTS][SUBJECT_ROWS_MAX];
struct metrics_rows metrics_rows_plugins[HS_METRICS_SUBJECTS];

const struct hs_metric_group *metrics_group(enum metrics_source from)
{
    return groups[from];
}

static void put_series(struct hs_buffer *t, const struct metrics_row *row,
                       const struct metrics_now *now)
{
    row->origin->put(&(struct hs_series){t, row->name}, now->health);
}

static void add_row(const struct hs_metric *m, enum metrics_source from)
{
    enum hs_metrics_subject subject = groups[from]->subject;
    struct metrics_rows *part = &metrics_rows_plugins[subject];
    HS_ASSERT(part->n < SUBJECT_ROWS_MAX);
    part->v = rows[subject];
    rows[subject][part->n++] = (struct metrics_row){
        .name = m->name,
        .type = m->is_counter ? COUNTER : GAUGE,
        .unit = m->unit,
        .label = m->put == NULL ? m->label : "",
        .from = from,
        .key = m->key,
        .scale = m->scale,
        .where = m->label,
        .put = m->put != NULL ? put_series : NULL,
        .help = m->help,
        .origin = m,
    };
}

void hs_metrics_add(const struct hs_metric_group *table)
{
    static enum metrics_source next = FROM_PLUGINS;
    for (const struct hs_metric_group *g = table; g->rows != NULL; g++, next++) {
        HS_ASSERT(next < METRICS_SOURCES);
        HS_ASSERT(g->values_n <= VALUES_MAX);
        groups[next] = g;
        for (const struct hs_metric *m = g->rows; m->name != NULL; m++)
            add_row(m, next);
    }
}
