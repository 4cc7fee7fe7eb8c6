/* report_int.h - the register of problems, and the parts of a report that are no rules of health.
 */
#ifndef HEARSAY_REPORT_INT_H
#define HEARSAY_REPORT_INT_H

#include "hearsay/link_facts.h"
#include "hearsay/status.h"

/* The problems that need a survey, as the last whole report of a large fleet had them. */
struct survey {
    int64_t taken_ms; /* monotonic; 0 for never */
    uint32_t counts[HS_HEALTH_CODES], n;
    struct {
        struct hs_health_problem problem; /* without its subject */
        struct hs_node_id subject;        /* zeros for none */
    } v[HS_HEALTH_PROBLEMS_MAX];
};

struct hs_status {
    struct hs_status_conf conf;
    struct hs_health_announced announced; /* belongs to the thread of hs_status_review() */
    struct hs_lock *lock;                 /* of the rest */
    _Atomic int64_t node_timeout_ms;      /* as of the last report, for the delays */
    char join_error[HS_STATUS_TEXT_LEN];
    struct hs_problem_clock clocks[HS_HEALTH_CODES];
    struct hs_sighting sightings[HS_HEALTH_CODES];
    struct survey survey;
};

/* register.c: adds the register's problems to the facts. */
void register_read(struct hs_status *s, struct hs_status_report *h);
/* register.c: advances s->announced, and emits the events of its changes. */
void register_announce(struct hs_status *s, const struct hs_status_report *h);

/* survey.c */
void survey_keep(struct hs_status *s, const struct hs_status_report *h);
bool survey_is_fresh(struct hs_status *s);
void survey_add(struct hs_status *s, struct hs_status_report *h);

/* These two extend the facts, and return false if out of memory. */
bool report_gather_conditions(struct hs_events *w, struct hs_health_facts *f); /* active.c */
bool report_gather_trouble(struct hs_events *w, struct hs_health_facts *f); /* recent_trouble.c */

/* inbound.c: writes h->inbound_remedy, unless this node knows no cause. */
bool report_inbound_remedy(const struct hs_status_conf *conf, struct hs_status_report *h);
/* inbound.c: a fleet member that is up, and that bus-allow keeps from this node; or NULL. */
const struct hs_topo_node *report_excluded_member(const struct hs_published *own);

#endif
