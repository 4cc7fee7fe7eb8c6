/* boot.h - dates a file that is valid only for a short time, and only within one boot of the host.
 *
 * Threads: none of this has state.
 * Errors:  none. Memory: never allocates.
 */
#ifndef HEARSAY_BOOT_H
#define HEARSAY_BOOT_H

#include "hearsay/base.h"

/* A moment in one boot of the host. */
struct hs_boot_time {
    uint64_t boot_id;
    int64_t uptime_ms, wall_ms;
};

/* A hash of the kernel's ID, or 0 if that ID cannot be read. */
uint64_t hs_boot_id(void);
/* `then` may come from a damaged file. */
bool hs_boot_is_recent(struct hs_boot_time then, struct hs_boot_time now, int64_t age_max_ms);

#endif
