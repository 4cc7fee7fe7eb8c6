/* names.c - the stable names of the monitor's states and counters. */
#include "hearsay/monitor.h"

const char *hs_monitor_counter_name(uint32_t i)
{
    static const char *const names[HS_MONITOR_COUNTERS] = {
        [HS_MONITOR_POLLS] = "polls",
        [HS_MONITOR_POLL_ERRORS] = "poll_errors",
        [HS_MONITOR_REFRESHES] = "refreshes",
        [HS_MONITOR_CHANGES] = "changes",
        [HS_MONITOR_FOREIGN] = "foreign_replies",
        [HS_MONITOR_RECREATED] = "recreated",
        [HS_MONITOR_SAVE_ERRORS] = "save_errors",
    };
    HS_ASSERT(i < HS_MONITOR_COUNTERS);
    return names[i];
}
