/* random_zones.h - the randomized scenario of full links between zones. */
#ifndef HEARSAY_SIM_RANDOM_ZONES_H
#define HEARSAY_SIM_RANDOM_ZONES_H

#include "random.h"

void random_zones_scenario(struct writer *w, uint64_t seed);

#endif
