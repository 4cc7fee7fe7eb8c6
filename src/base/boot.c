/* boot.c - tells whether two moments lie in one boot of the host. */
#include "hearsay/boot.h"

#include "hearsay/file.h"

#include <stdlib.h>

enum { DRIFT_MAX_MS = 1000 }; /* between the two clocks; more shows a reboot or a step */

uint64_t hs_boot_id(void)
{
    char id[64];
    ssize_t n = hs_file_read("/proc/sys/kernel/random/boot_id", id, sizeof(id));
    return n > 0 ? hs_hash(id, (size_t)n) : 0;
}

/* A sandbox may hide the boot ID from either process, as the unit of version 1.8 does. Both clocks
 * then still have to show the same age. */
bool hs_boot_is_recent(struct hs_boot_time then, struct hs_boot_time now, int64_t age_max_ms)
{
    bool is_other_boot = then.boot_id != now.boot_id && then.boot_id != 0 && now.boot_id != 0;

    if (is_other_boot || then.uptime_ms < 0 || then.uptime_ms > now.uptime_ms || then.wall_ms < 0 ||
        then.wall_ms > INT64_MAX / 2)
        return false;
    int64_t age_ms = now.uptime_ms - then.uptime_ms;
    return age_ms <= age_max_ms && llabs(now.wall_ms - then.wall_ms - age_ms) <= DRIFT_MAX_MS;
}
