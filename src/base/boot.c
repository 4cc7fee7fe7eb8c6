/* boot.c - tells whether two moments lie in one boot of the host. */
#include "hearsay/boot.h"

#include "hearsay/file.h"

#include <stdlib.h>
#include <time.h>

enum { DRIFT_MAX_MS = 1000 }; /* between the two clocks; more shows a reboot or a step */

struct hs_boot_time hs_boot_now(void)
{
    char id[64];
    struct timespec up;
    ssize_t n = hs_file_read("/proc/sys/kernel/random/boot_id", id, sizeof(id));

    clock_gettime(CLOCK_BOOTTIME, &up);
    return (struct hs_boot_time){.boot_id = n > 0 ? hs_hash(id, (size_t)n) : 0,
                                 .uptime_ms = (int64_t)up.tv_sec * 1000 + up.tv_nsec / 1000000,
                                 .wall_ms = hs_clock().wall.ms};
}

/* A sandbox may hide the boot ID from either process. Only then does the wall clock have to
 * confirm the age. */
int64_t hs_boot_age_ms(struct hs_boot_time then, struct hs_boot_time now)
{
    if (then.uptime_ms < 0 || then.uptime_ms > now.uptime_ms || then.wall_ms < 0 ||
        then.wall_ms > INT64_MAX / 2)
        return -1;
    int64_t age_ms = now.uptime_ms - then.uptime_ms;
    bool is_same_boot = then.boot_id != 0 && now.boot_id != 0
                            ? then.boot_id == now.boot_id
                            : llabs(now.wall_ms - then.wall_ms - age_ms) <= DRIFT_MAX_MS;

    return is_same_boot ? age_ms : -1;
}
