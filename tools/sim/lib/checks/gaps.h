/* gaps.h - the checker of a fleet's reports of possible losses (gaps.c). */
#ifndef HEARSAY_SIM_GAPS_H
#define HEARSAY_SIM_GAPS_H

#include "hearsay/core.h"

struct hs_sim;
struct words;

/* A subscriber of +missed. It connects once its member has the member list. */
struct listener {
    bool is_connected;
    bool was_closed;    /* a subscriber without +missed, at a gap of this process */
    uint64_t counted_n; /* lost messages in the reports to this subscriber */
    uint32_t alarms_n;  /* reports to all subscribers of this host */
};

/* Call in each fleet step of a running node. */
void gaps_turn(struct hs_sim *s, uint32_t i);
void gaps_reported(struct hs_sim *s, uint32_t i, const struct hs_act_missed *m);
bool gaps_hold(struct hs_sim *s, const struct words *w, bool *known, char *why, size_t n);

#endif
