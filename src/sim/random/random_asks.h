/* random_asks.h - the randomized scenario for asks in a fleet. */
#ifndef HEARSAY_SIM_RANDOM_ASKS_H
#define HEARSAY_SIM_RANDOM_ASKS_H

#include "random.h"

void random_asks_scenario(struct writer *w, uint64_t seed);

#endif
