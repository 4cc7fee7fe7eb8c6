/* monitored.h - how current a second-hand view of a cluster is.
 *
 * A monitor has such a view, and so has hearsayctl when it asks a Redis server.
 *
 * Threads: none of this has state.
 */
#ifndef HEARSAY_MONITORED_H
#define HEARSAY_MONITORED_H

#include "hearsay/wire.h"

enum hs_monitor_state {
    HS_MONITOR_SEARCHING, /* no server has described a cluster yet; the topology is empty */
    HS_MONITOR_FOLLOWING,
    HS_MONITOR_LOST,      /* no server answers; the topology is the last one known */
    HS_MONITOR_AMBIGUOUS, /* the seeds belong to different clusters; the topology is empty */
};

/* "searching", "following", "lost", "ambiguous". */
const char *hs_monitor_state_name(enum hs_monitor_state state);

enum { HS_MONITOR_PROBLEMS_MAX = 8, HS_MONITOR_PROBLEM_LEN = 384 };

struct hs_monitor_problem {
    bool is_blocking; /* the problem makes the topology missing or stale; otherwise advice */
    char text[HS_MONITOR_PROBLEM_LEN]; /* sentences with the remedy; one line */
};

struct hs_monitor_status {
    enum hs_monitor_state state;
    char source[HS_IP_LEN + 8]; /* "ip:port" of the server that answered last; "" for none */
    int64_t age_ms;             /* age of the newest CLUSTER NODES reply; -1 if none */
    uint32_t views_n;           /* servers whose views are combined now */
    uint32_t nodes_n;
    uint32_t foreign_n;  /* addresses that now belong to another cluster */
    uint32_t problems_n; /* blocking problems come first */
    struct hs_monitor_problem problems[HS_MONITOR_PROBLEMS_MAX];
};

#endif
