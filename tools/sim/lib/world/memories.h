/* memories.h - snapshots of a fleet member's memory (memories.c). */
#ifndef HEARSAY_SIM_MEMORIES_H
#define HEARSAY_SIM_MEMORIES_H

#include <stdint.h>

struct hs_sim;
struct memory;

/* Replaces the snapshot of host i, if that host runs. */
void memories_take(struct hs_sim *s, uint32_t i);
/* Host i loses its state, and continues from the snapshot at its own address. */
void memories_resume(struct hs_sim *s, uint32_t i, const struct memory *m);
void memories_destroy(struct memory *m);

#endif
