/* report_int.h - the problems that come from the event thread.
 *
 * Each function extends the facts, and returns false if out of memory.
 */
#ifndef HEARSAY_REPORT_INT_H
#define HEARSAY_REPORT_INT_H

#include "hearsay/link_facts.h"
#include "hearsay/status.h"

bool report_gather_conditions(struct hs_events *w, struct hs_health_facts *f); /* active.c */
bool report_gather_trouble(struct hs_events *w, struct hs_health_facts *f); /* recent_trouble.c */

/* inbound.c: writes h->inbound_remedy, unless this node knows no cause. */
bool report_inbound_remedy(const struct hs_status_conf *conf, struct hs_status_report *h);
/* inbound.c: a fleet member that is up, and that bus-allow keeps from this node; or NULL. */
const struct hs_topo_node *report_excluded_member(const struct hs_published *own);

#endif
