/* names.c - the stable names of the monitor's states and counters. */
#include "hearsay/monitor.h"

const char *hs_monitor_state_name(enum hs_monitor_state state)
{
    static const char *const names[] = {
        [HS_MONITOR_SEARCHING] = "searching",
        [HS_MONITOR_FOLLOWING] = "following",
        [HS_MONITOR_LOST] = "lost",
        [HS_MONITOR_AMBIGUOUS] = "ambiguous",
    };
    HS_ASSERT((size_t)state < sizeof(names) / sizeof(names[0]));
    return names[state];
}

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
