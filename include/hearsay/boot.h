/* boot.h - dates a file by the clock of the host's boot, which nobody can set.
 *
 * Threads: none of this has state.
 * Errors:  none. Memory: never allocates.
 */
#ifndef HEARSAY_BOOT_H
#define HEARSAY_BOOT_H

#include "hearsay/base.h"

/* A moment in one boot of the host. */
struct hs_boot_time {
    uint64_t boot_id; /* a hash of the kernel's ID, or 0 if that ID cannot be read */
    int64_t uptime_ms, wall_ms;
};

struct hs_boot_time hs_boot_now(void);
/* The time between two moments, or -1 if it is unknown. `then` may come from a damaged file. */
int64_t hs_boot_age_ms(struct hs_boot_time then, struct hs_boot_time now);

#endif
