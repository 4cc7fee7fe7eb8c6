/* replies.h - compares what nodes tell their clients about the cluster. */
#ifndef HEARSAY_SIM_REPLIES_H
#define HEARSAY_SIM_REPLIES_H

#include "hearsay/base.h"

struct hs_sim;

/* Whether all running nodes give the same replies. If so, s->replies keeps those replies. */
bool replies_alike(struct hs_sim *s, char *why, size_t n);
/* Reports a violation if the kept replies differ from those of the run with a full mesh. */
void replies_compare(struct hs_sim *s, const struct hs_sim *full);

#endif
