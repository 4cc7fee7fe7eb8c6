/* svg.c - plots a run's rate, latency, CPU time and memory, as a self-contained SVG file. */
#include <errno.h>
#include <math.h>
#include <string.h>

#include "bench.h"

enum { WIDTH = 900, LEFT = 80, RIGHT = 20, TOP = 60, PANEL = 140, GAP = 50, PANELS = 4 };

enum curve { CURVE_RATE, CURVE_P50, CURVE_P99, CURVE_CPU, CURVE_MEMORY };

static const char *const colours[] = {"#093", "#06c", "#c30", "#609", "#960"};

struct panel {
    FILE *f;
    const struct sample *samples;
    uint32_t samples_n;
    double y, end_s;
    double from, to; /* the range of the vertical axis */
    bool logarithmic;
};

/* NAN if the sample lacks the figure. */
static double value(const struct sample *s, enum curve c)
{
    const float all[] = {s->rate, s->p50_us, s->p99_us, s->cpu_percent, s->memory_mib};

    return (double)((c == CURVE_P50 || c == CURVE_P99) && all[c] == 0 ? NAN : all[c]);
}

static double y_of(const struct panel *p, double v)
{
    double from = p->from, to = p->to;

    if (p->logarithmic) {
        v = log10(v < p->from ? p->from : v);
        from = log10(from);
        to = log10(to);
    }
    return p->y + PANEL - PANEL * (v - from) / (to - from);
}

static void rule(const struct panel *p, double v)
{
    fprintf(p->f,
            "<path d='M%d %.1fH%d' stroke='#ddd'/><text x='%d' y='%.1f' text-anchor='end'>%.10g"
            "</text>\n",
            LEFT, y_of(p, v), WIDTH - RIGHT, LEFT - 6, y_of(p, v) + 4, v);
}

static void linear_axis(struct panel *p, double highest)
{
    double top = fmax(highest, 1), unit = pow(10, floor(log10(top)));

    p->logarithmic = false;
    p->from = 0;
    p->to = ceil(top / unit) * unit;
    for (uint32_t i = 0; i <= 4; i++)
        rule(p, p->to * i / 4);
}

static void logarithmic_axis(struct panel *p, double highest)
{
    int decades = (int)ceil(log10(fmax(highest, 1) * 1.01));

    p->logarithmic = true;
    p->from = 1;
    p->to = pow(10, decades);
    for (int decade = 0; decade <= decades; decade++)
        rule(p, pow(10, decade));
}

static void curve(const struct panel *p, enum curve c)
{
    fprintf(p->f, "<polyline fill='none' stroke='%s' stroke-width='1.5' points='", colours[c]);
    for (const struct sample *s = p->samples; s < p->samples + p->samples_n; s++)
        if (!isnan(value(s, c)))
            fprintf(p->f, "%.1f,%.1f ", LEFT + (WIDTH - LEFT - RIGHT) * (double)s->at_s / p->end_s,
                    y_of(p, value(s, c)));
    fputs("'/>\n", p->f);
}

/* NAN if no sample has the figure. */
static double largest(const struct panel *p, enum curve c)
{
    double v = NAN;

    for (uint32_t i = 0; i < p->samples_n; i++)
        v = fmax(v, value(&p->samples[i], c));
    return v;
}

static void begin_panel(struct panel *p, const char *name, const char *more)
{
    p->y += PANEL + GAP;
    fprintf(p->f, "<text x='%d' y='%.0f'>%s%s</text>\n", LEFT, p->y - 8, name, more);
}

/* A target on another machine has no samples, but may have one figure for the whole run. */
static void usage_panel(struct panel *p, const char *name, enum curve c, double whole)
{
    double highest = largest(p, c);

    if (!isnan(highest)) {
        begin_panel(p, name, "");
        linear_axis(p, highest);
        curve(p, c);
    } else if (isfinite(whole)) {
        begin_panel(p, name, c == CURVE_CPU ? ": the mean of the run" : ": at the end of the run");
        linear_axis(p, whole);
        fprintf(p->f, "<path d='M%d %.1fH%d' stroke='%s' stroke-dasharray='6'/>\n", LEFT,
                y_of(p, whole), WIDTH - RIGHT, colours[c]);
    } else {
        begin_panel(p, name, ": not measured");
    }
}

static void head(FILE *f, const struct options *o, const struct result *r)
{
    bool has_members = r->is_fleet || o->mode == MODE_BROADCAST || o->mode == MODE_CHECK;
    bool has_clients = o->mode == MODE_SUBSCRIBERS;
    const struct histogram_copy *latency = result_latency(o, r);

    fprintf(f,
            "<svg xmlns='http://www.w3.org/2000/svg' width='%d' height='%d' "
            "font-family='sans-serif' font-size='12'>\n"
            "<rect width='100%%' height='100%%' fill='white'/>\n"
            "<text x='%d' y='22' font-size='15'>%s, %u %s: %.0f %s/s",
            WIDTH, TOP + PANELS * (PANEL + GAP), LEFT, mode_name(o->mode),
            has_clients ? o->subscribers : o->peers,
            has_clients   ? "subscribers"
            : has_members ? "members"
                          : "peers",
            result_rate(o, r), result_unit(o, r));
    if (latency->total > 0)
        fprintf(f, ", p99 %s (%s)", TIME_TEXT(histogram_quantile(latency, 0.99) / 1000),
                result_latency_name(o, r));
    fputs("</text>\n", f);
}

static void draw(FILE *f, const struct options *o, const struct result *r,
                 const struct sample *samples)
{
    struct panel p = {.f = f,
                      .samples = samples,
                      .samples_n = r->samples_n,
                      .y = TOP - PANEL - GAP,
                      .end_s = r->samples_n > 0 ? (double)samples[r->samples_n - 1].at_s : 1};

    head(f, o, r);
    begin_panel(&p, result_unit(o, r), " per second");
    linear_axis(&p, largest(&p, CURVE_RATE));
    curve(&p, CURVE_RATE);
    begin_panel(&p, result_latency_name(o, r),
                ", microseconds: <tspan fill='#06c'>p50</tspan> <tspan fill='#c30'>p99</tspan>");
    logarithmic_axis(&p, largest(&p, CURVE_P99));
    curve(&p, CURVE_P50);
    curve(&p, CURVE_P99);
    usage_panel(&p, "target CPU, % of a core", CURVE_CPU,
                r->target_known ? 100 * r->target_cpu_s / r->measured_s : (double)NAN);
    usage_panel(&p, "target memory, MiB", CURVE_MEMORY,
                r->target_known ? (double)r->rss_kb / 1024 : (double)NAN);
    fprintf(f, "<text x='%d' y='%.0f' text-anchor='end'>%.1f s</text>\n</svg>\n", WIDTH - RIGHT,
            p.y + PANEL + 18, p.end_s);
}

bool report_svg(const struct options *o, const struct result *r, const struct sample *samples)
{
    FILE *f = fopen(o->plot, "w");

    if (f != NULL)
        draw(f, o, r, samples);
    if (f != NULL && fclose(f) == 0)
        return true;
    (void)refuse("cannot write %s: %s", o->plot, strerror(errno));
    return false;
}
