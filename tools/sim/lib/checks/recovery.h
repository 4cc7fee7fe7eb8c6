/* recovery.h - what a fault leaves behind: load and holds. */
#ifndef HEARSAY_SIM_RECOVERY_H
#define HEARSAY_SIM_RECOVERY_H

#include "hearsay/core.h"

struct hs_sim;
struct words;

struct recovery {
    int64_t measured_at, used_us; /* at the last `measure` */
    uint32_t throttles_n;
};

void recovery_start(struct hs_sim *s);
void recovery_note(struct hs_sim *s, uint32_t i, const struct hs_action *a);
bool recovery_holds(struct hs_sim *s, const struct words *w, uint8_t *set, bool *known, char *why,
                    size_t n);

#endif
