/* guard_invariants.h - checks the guard's state between two steps. */
#ifndef GUARD_INVARIANTS_H
#define GUARD_INVARIANTS_H

#include "hearsay/guard.h"

/* Asserts every invariant, in time linear in the number of nodes. */
void guard_check(const struct hs_guard *g);

#endif
