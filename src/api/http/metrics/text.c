/* text.c - the Prometheus text format, version 0.0.4. */
#include "http_int.h"

#include <inttypes.h>
#include <string.h>

void metrics_put_escaped(struct hs_buffer *t, const char *s)
{
    for (size_t left = strlen(s); left > 0;) {
        size_t n = hs_utf8_len(s, left);
        if (n == 0)
            hs_buffer_printf(t, "\xef\xbf\xbd"); /* U+FFFD */
        else if (*s == '\n')
            hs_buffer_printf(t, "\\n");
        else if (*s == '\\' || *s == '"')
            hs_buffer_printf(t, "\\%c", *s);
        else
            hs_buffer_printf(t, "%.*s", (int)n, s);
        s += n == 0 ? 1 : n;
        left -= n == 0 ? 1 : n;
    }
}

static const char *const type_names[] = {
    [GAUGE] = "gauge", [COUNTER] = "counter", [HISTOGRAM] = "histogram"};

static void put_head(struct hs_buffer *t, const struct metrics_row *row)
{
    hs_buffer_printf(t, "# HELP %s %s\n# TYPE %s %s\n", row->name, row->help, row->name,
                     type_names[row->type]);
}

static void put_value(struct hs_buffer *t, const struct metrics_row *row, uint64_t v)
{
    const char *open = row->label[0] != 0 ? "{" : "", *close = row->label[0] != 0 ? "}" : "";
    if (row->scale == 0)
        hs_buffer_printf(t, "%s%s%s%s %" PRIu64 "\n", row->name, open, row->label, close, v);
    else
        hs_buffer_printf(t, "%s%s%s%s %.9g\n", row->name, open, row->label, close,
                         (double)v * row->scale);
}

void hs_metrics_put(struct hs_series *out, const char *labels, uint64_t value)
{
    hs_buffer_printf(out->text, "%s{%s} %" PRIu64 "\n", out->name, labels, value);
}

void metrics_put_histogram(struct hs_buffer *t, const struct metrics_row *row,
                           const struct hs_histogram *h)
{
    uint64_t n = 0;
    for (uint32_t i = 0; i < HS_HISTOGRAM_BUCKETS; i++) {
        n += h->buckets[i];
        if (i >= row->bucket_first && i <= row->bucket_last)
            hs_buffer_printf(t, "%s_bucket{le=\"%.9g\"} %" PRIu64 "\n", row->name,
                             (double)((uint64_t)1 << i) * row->scale, n);
    }
    hs_buffer_printf(t, "%s_bucket{le=\"+Inf\"} %" PRIu64 "\n%s_sum %.9g\n%s_count %" PRIu64 "\n",
                     row->name, n, row->name, (double)h->sum * row->scale, row->name, n);
}

void metrics_put_all(struct hs_buffer *t, const uint16_t *ix, const struct metrics_now *now)
{
    for (uint32_t i = 0; i < metrics_table_n(); i++) {
        const struct metrics_row *row = metrics_table_row(i);
        if (now->is_omitted[row->from])
            continue;
        if (metrics_row_is_first(i))
            put_head(t, row);
        if (row->put != NULL)
            row->put(t, row, now);
        else if (row->histogram != NULL)
            metrics_put_histogram(t, row, row->histogram(now->view));
        else
            put_value(t, row, now->values[row->from][ix[i]]);
    }
}

void metrics_resolve(const struct hs_http_conf *conf, uint16_t *ix)
{
    const char *names[METRICS_SOURCES][VALUES_MAX];
    uint32_t names_n[METRICS_SOURCES];
    for (int from = 0; from < METRICS_SOURCES; from++)
        names_n[from] = metrics_names(conf, (enum metrics_source)from, names[from]);
    for (uint32_t i = 0; i < metrics_table_n(); i++) {
        const struct metrics_row *row = metrics_table_row(i);
        if (row->key == NULL)
            continue;
        uint32_t k = 0;
        while (k < names_n[row->from] && strcmp(names[row->from][k], row->key) != 0)
            k++;
        HS_ASSERT(k < names_n[row->from]);
        ix[i] = (uint16_t)k;
    }
}
