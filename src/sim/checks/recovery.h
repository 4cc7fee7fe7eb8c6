/* recovery.h - what a fault leaves behind: load and holds. */
#ifndef HEARSAY_SIM_RECOVERY_H
#define HEARSAY_SIM_RECOVERY_H

#include "hearsay/core.h"

struct hs_sim;
struct words;

struct recovery {
    int64_t measured_at, used_us; /* at the last `measure` */
    int64_t held_at;              /* the first hold, or 0 */
    uint32_t held;
};

void recovery_start(struct hs_sim *s);
void recovery_note(struct hs_sim *s, uint32_t i, const struct hs_action *a);
bool recovery_holds(const struct hs_sim *s, const struct words *w, bool *known, char *why,
                    size_t n);

#endif
