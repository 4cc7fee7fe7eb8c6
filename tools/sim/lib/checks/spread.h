/* spread.h - how long the records of a fleet's members take to reach all members. */
#ifndef HEARSAY_SIM_SPREAD_H
#define HEARSAY_SIM_SPREAD_H

#include "hearsay/sim.h"

/* One record. */
struct news {
    uint64_t key; /* of the member's struct fleet_id */
    uint64_t version;
    int64_t written_at, known_at; /* known_at: the latest first arrival so far */
    uint32_t earlier;             /* the member's previous record: an index + 1, or 0 */
    bool is_join;                 /* the member has just started */
};

struct spread {
    struct news *news; /* NULL until the statement `measure` */
    uint32_t n;
    bool *knows; /* [news][host] */
    int64_t started_at;
    uint64_t frames_n; /* with records, except heartbeats and their replies */
};

void spread_start(struct hs_sim *s);
void spread_fini(struct spread *p);
void spread_frame(struct hs_sim *s, uint32_t host, const struct hs_view *frame);
struct hs_sim_spread spread_of(const struct hs_sim *s, bool of_joins);

#endif
