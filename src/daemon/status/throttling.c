/* throttling.c - watches for a CPU limit that throttles this process. */
#include "daemon_int.h"

#include <inttypes.h>
#include <stdio.h>

int64_t daemon_throttling_review(struct daemon *d)
{
    struct hs_cpu_throttling *t = &d->throttling;
    struct hs_cpu_limit limit = hs_cpu_limit_read("");
    char text[HS_STATUS_TEXT_LEN] = "";
    bool was_throttled = t->percent != 0;

    hs_cpu_throttling_step(t, &limit, hs_clock().mono.ms);
    if (t->percent != 0)
        snprintf(text, sizeof(text),
                 "a limit of %" PRId64 " millicores has throttled this node for %u %% of the time, "
                 "in the cgroup %s",
                 limit.millicores, t->percent, limit.group);
    if (t->percent != 0 && !was_throttled)
        hs_log(HS_LOG_WARNING, "Failures are detected later, because %s.", text);
    hs_problem_observe(
        d->status,
        (struct hs_observation){.code = HS_HEALTH_CPU_THROTTLED, .is_seen = t->percent != 0}, "%s",
        text);
    return t->read_at + HS_CPU_LOOK_MS;
}
