/* failover.h - the plug-in with the monitor, the guard and the agent. The server uses only
 * hs_failover_plugin; the rest is for the plug-in's own files, and for tests.
 *
 * Threads: hs_failover is constant while the server's threads run.
 */
#ifndef HEARSAY_FAILOVER_H
#define HEARSAY_FAILOVER_H

#include "hearsay/agent.h"
#include "hearsay/guard_io.h"
#include "hearsay/monitor.h"
#include "hearsay/plugin.h"

/* This node's roles. Each is NULL unless it is configured. */
extern struct hs_failover_roles {
    struct hs_monitor *monitor;
    struct hs_snapshot *monitored;
    struct hs_guard_io *guard;
    struct hs_agent *agent;
} hs_failover;

extern const struct hs_plugin hs_failover_plugin;
extern const struct hs_subcommand hs_failover_commands[];
extern const struct hs_metric_group hs_failover_metrics[];
hs_status_gather hs_failover_gather;

#endif
