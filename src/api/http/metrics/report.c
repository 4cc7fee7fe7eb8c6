/* report.c - the metrics that render the health report. */
#include "http_int.h"

#include <inttypes.h>

void metrics_put_health(struct hs_buffer *t, const struct metrics_row *row,
                        const struct metrics_now *now)
{
    for (enum hs_health_verdict v = 0; v < HS_HEALTH_VERDICTS; v++)
        hs_buffer_printf(t, "%s{verdict=\"%s\"} %d\n", row->name, hs_health_verdict_name(v),
                         v == now->health->report.verdict);
}

void metrics_put_problems(struct hs_buffer *t, const struct metrics_row *row,
                          const struct metrics_now *now)
{
    for (enum hs_health_code c = 0; c < HS_HEALTH_CODES; c++)
        hs_buffer_printf(t, "%s{code=\"%s\",impact=\"%s\"} %" PRIu32 "\n", row->name,
                         hs_health_code_name(c), hs_health_severity_name(hs_health_severity(c)),
                         now->health->report.counts[c]);
}
