/* random_restarts.h - the randomized scenario in which members restart beside busy publishers. */
#ifndef HEARSAY_SIM_RANDOM_RESTARTS_H
#define HEARSAY_SIM_RANDOM_RESTARTS_H

#include "random.h"

void random_restarts_scenario(struct writer *w, uint64_t seed);

#endif
