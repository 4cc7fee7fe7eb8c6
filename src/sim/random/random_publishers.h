/* random_publishers.h - the randomized scenario in which all members publish. */
#ifndef HEARSAY_SIM_RANDOM_PUBLISHERS_H
#define HEARSAY_SIM_RANDOM_PUBLISHERS_H

#include "random.h"

void random_publishers_scenario(struct writer *w, uint64_t seed);

#endif
