/* survey.c - keeps the advice that needs a visit to every member, for the brief reports.
 *
 * Advice changes neither the verdict nor the summary, so only those problems can be late.
 */
#include "report_int.h"

#include <string.h>

void survey_keep(struct hs_status *s, const struct hs_status_report *h)
{
    const struct hs_health_report *r = &h->report;
    struct survey *kept = &s->survey;

    hs_lock_take(s->lock);
    kept->taken_ms = hs_clock().mono.ms;
    kept->n = 0;
    memcpy(kept->counts, r->counts, sizeof(kept->counts));
    for (const struct hs_health_problem *p = r->problems; p < r->problems + r->problems_n; p++) {
        if (!hs_health_needs_survey(p->code))
            continue;
        kept->v[kept->n].problem = *p;
        kept->v[kept->n].problem.subject = NULL;
        kept->v[kept->n++].subject = p->subject != NULL ? p->subject->id : (struct hs_node_id){{0}};
    }
    hs_lock_release(s->lock);
}

bool survey_is_fresh(struct hs_status *s)
{
    hs_lock_take(s->lock);
    int64_t taken_ms = s->survey.taken_ms;

    hs_lock_release(s->lock);
    return taken_ms != 0 && hs_clock().mono.ms - taken_ms < HS_STATUS_SURVEY_MS;
}

void survey_add(struct hs_status *s, struct hs_status_report *h)
{
    const struct survey *kept = &s->survey;
    const struct hs_topo *t = h->facts.topo;

    hs_lock_take(s->lock);
    for (uint32_t i = 0; i < kept->n; i++) {
        const struct hs_health_problem *p = &kept->v[i].problem;
        const struct hs_node_id *id = &kept->v[i].subject;
        uint16_t ix = id->hex[0] != '\0' ? hs_topo_find(t, id) : HS_TOPO_NONE;
        hs_health_add_cause(&h->facts, &h->report, p->code,
                            ix != HS_TOPO_NONE ? &t->nodes[ix] : NULL, p->remedy, "%s",
                            p->evidence);
    }
    for (uint32_t i = 0; i < kept->n; i++)
        h->report.counts[kept->v[i].problem.code] = kept->counts[kept->v[i].problem.code];
    hs_lock_release(s->lock);
}
