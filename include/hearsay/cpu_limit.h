/* cpu_limit.h - the CPU limit of this process's cgroup, and whether that limit throttles it.
 *
 * Both versions of cgroups are read, at their usual mount points.
 *
 * Threads: the caller owns every struct. A read can block while the kernel changes cgroups.
 */
#ifndef HEARSAY_CPU_LIMIT_H
#define HEARSAY_CPU_LIMIT_H

#include <stdbool.h>
#include <stdint.h>

enum {
    HS_CPU_GROUP_LEN = 256, /* a group with a longer path is not found */
    HS_CPU_LOOK_MS = 10000, /* between two reads */
    HS_CPU_SHOWN_MS = 60000,
    HS_CPU_PERCENT_MIN = 5, /* of the time; a brief burst reaches any limit */
};

struct hs_cpu_limit {
    char group[HS_CPU_GROUP_LEN];
    int64_t millicores;   /* 0 if there is no limit */
    int64_t throttled_ms; /* in total */
};

/* Finds the lowest limit of the group and its ancestors. `root` is "", except in tests. */
struct hs_cpu_limit hs_cpu_limit_read(const char *root);

/* Starts as zeros. */
struct hs_cpu_throttling {
    struct hs_cpu_limit limit; /* at the last read */
    int64_t read_at;
    int64_t seen_at;
    uint32_t percent; /* of the last interval with throttling; 0 after HS_CPU_SHOWN_MS */
};

/* Pure. */
void hs_cpu_throttling_step(struct hs_cpu_throttling *t, const struct hs_cpu_limit *limit,
                            int64_t now_ms);

#endif
