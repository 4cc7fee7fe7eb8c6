/* plugin.c - failover as a plug-in: its hooks, and the threads of its roles. */
#include "roles.h"

#include <string.h>
#include <time.h>

static struct hs_thread guard_thread, monitor_thread;

static void *run_guard(void *p)
{
    hs_guard_io_run(p);
    return NULL;
}

static void *run_monitor(void *p)
{
    hs_monitor_run(p);
    return NULL;
}

static int start_threads(struct hs_server *s)
{
    int code = HS_EXIT_OK;
    if (hs_failover.guard != NULL)
        code = hs_server_start_thread(s, &guard_thread, "guard", run_guard, hs_failover.guard);
    if (code == HS_EXIT_OK && hs_failover.monitor != NULL) {
        code =
            hs_server_start_thread(s, &monitor_thread, "monitor", run_monitor, hs_failover.monitor);
    }
    int err =
        code == HS_EXIT_OK && hs_failover.agent != NULL ? hs_agent_start(hs_failover.agent) : 0;
    if (err != 0)
        return hs_server_fail(s, HS_EXIT_REFUSED, "Cannot start the agent's threads: %s.",
                              strerror(-err));
    return code;
}

/* Ending the leases needs the client port, and the guard's thread. */
static void finish(struct hs_server *s)
{
    (void)s;
    if (hs_failover.agent != NULL)
        hs_agent_stop(hs_failover.agent);
    if (guard_thread.is_started)
        nanosleep(&(struct timespec){.tv_nsec = hs_guard_io_leave(hs_failover.guard) * 1000000},
                  NULL);
}

/* Both threads save their files side by side. */
static void join_threads(struct hs_server *s)
{
    if (monitor_thread.is_started)
        hs_monitor_stop(hs_failover.monitor, s->deadline);
    if (guard_thread.is_started)
        hs_guard_io_stop(hs_failover.guard, s->deadline);
    hs_server_join_thread(&monitor_thread);
    hs_server_join_thread(&guard_thread);
}

static void seed_answered(const struct hs_server *s, const char *ip, uint16_t port)
{
    (void)s;
    if (hs_failover.guard != NULL)
        hs_guard_io_seed(hs_failover.guard, ip, port);
    if (hs_failover.agent != NULL)
        hs_agent_seed(hs_failover.agent, ip, port);
}

/* Without a quorum, this guard may be the node that is cut off. */
static bool may_forget(const struct hs_server *s, const struct hs_node_id *id)
{
    uint64_t values[HS_GUARD_IO_VALUES];
    if (hs_failover.guard == NULL || s->conf->monitor_n == 0 ||
        !hs_guard_io_is_no_guard(hs_failover.guard, id))
        return false;
    hs_guard_io_values(hs_failover.guard, values);
    return values[HS_GUARD_IO_QUORUM] != 0;
}

const struct hs_plugin hs_failover_plugin = {
    .commands = hs_failover_commands,
    .metrics = hs_failover_metrics,
    .health = hs_failover_gather,
    .add_needs = failover_add_needs,
    .start[HS_START_OPEN] = failover_open,
    .start[HS_START_RUN] = start_threads,
    .stop[HS_STOP_FINISH] = finish,
    .stop[HS_STOP_JOIN] = join_threads,
    .stop[HS_STOP_CLOSE] = failover_close,
    .seed_answered = seed_answered,
    .may_forget = may_forget,
};
