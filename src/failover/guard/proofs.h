/* proofs.h - the proofs that a promotion needs. proofs.c lists them.
 */
#ifndef HEARSAY_GUARD_PROOFS_H
#define HEARSAY_GUARD_PROOFS_H

#include "guard_int.h"

struct promotion {
    const struct hs_guard *g;
    const struct node *master, *replica;
    bool is_forecast; /* the master is assumed to be gone */
};

/* HS_GUARD_FREE if every proof is given, or else the reason for the first that is missing. */
enum hs_guard_hold guard_prove(const struct promotion *p);

enum hs_guard_hold guard_prove_fence(const struct promotion *p);
enum hs_guard_hold guard_prove_data(const struct promotion *p);
enum hs_guard_hold guard_prove_stand_in(const struct promotion *p);
enum hs_guard_hold guard_prove_election(const struct promotion *p);

/* Whether the master has restarted without most of its data. Saving that data then matters more
 * than a longer outage. */
bool guard_is_rescue(const struct promotion *p);
/* The part of the stand-in proof that a rescue waives. */
enum hs_guard_hold guard_judge_fitness(const struct promotion *p);

/* ---- the parts that also apply to a switchover ---- */

/* The replica answers, and holds a complete and recent copy. */
enum hs_guard_hold guard_prove_copy(const struct promotion *p);
/* As a master, the replica would keep all keys within its maxmemory. */
bool guard_has_memory(const struct promotion *p);
/* The replica would stand for election, and a majority of the masters knows it in its role. */
enum hs_guard_hold guard_prove_standing(const struct promotion *p);

#endif
