/* roles.c - creates the monitor, the agent and the guard, and connects them to each other. */
#include "roles.h"

#include <inttypes.h>
#include <stdio.h>

/* A command connection, a silent connection, and for a moment the silent connection's successor. */
enum { GUARD_FDS_PER_PEER = 3 };

struct hs_failover_roles hs_failover;

/* The monitor, the guard and the agent have a thread each, and so has each local server. */
void failover_add_needs(const struct hs_conf *c, struct hs_plugin_needs *sum)
{
    sum->readers += 3 + c->agent_for_n;
    sum->fds_per_peer += c->guard != HS_GUARD_NO ? GUARD_FDS_PER_PEER : 0;
}

static int no_memory(const struct hs_server *s, const char *role)
{
    return hs_server_fail(s, HS_EXIT_REFUSED,
                          "Not enough memory for the %s of a cluster of %" PRIu32
                          " nodes. Lower cluster-nodes-max or maxclients.",
                          role, s->conf->nodes_max);
}

/* On the monitor's thread. */
static void topology_changed(void *roles)
{
    const struct hs_failover_roles *f = roles;
    if (f->guard != NULL)
        hs_guard_io_changed(f->guard);
}

static int open_monitor(struct hs_server *s)
{
    static char file[HS_PATH_MAX + sizeof(".monitor")];
    snprintf(file, sizeof(file), "%s.monitor", s->conf->cluster_config_file);
    struct hs_monitor_conf conf = {
        .conf = s->conf,
        .snapshot = s->snapshot,
        .reader = hs_server_readers(s, 1),
        .monitored = s->monitored,
        .tls = s->tls,
        .watch = s->events,
        .state_file = file,
        .changed = topology_changed,
        .changed_ctx = &hs_failover,
    };
    hs_failover.monitored = s->monitored;
    hs_failover.monitor = hs_monitor_create(&conf);
    if (hs_failover.monitor == NULL)
        return no_memory(s, "monitor");
    s->on_snapshot = hs_monitor_wake(hs_failover.monitor);
    return HS_EXIT_OK;
}

static bool ask_guard(void *roles, const struct hs_lease_request *q, struct hs_lease_reply *out)
{
    const struct hs_failover_roles *f = roles;
    return f->guard != NULL && hs_guard_io_lease(f->guard, q, out);
}

static int open_agent(struct hs_server *s)
{
    char why[512];
    struct hs_agent_conf conf = {
        .conf = s->conf,
        .self = s->id,
        .snapshot = s->snapshot,
        .reader = hs_server_readers(s, 1 + s->conf->agent_for_n),
        .tls = s->tls,
        .watch = s->events,
        .ask_guard = ask_guard,
        .ask_guard_ctx = &hs_failover,
    };
    hs_failover.agent = hs_agent_create(&conf, why, sizeof(why));
    return hs_failover.agent != NULL ? HS_EXIT_OK : hs_server_fail(s, HS_EXIT_REFUSED, "%s", why);
}

static bool ask_agent(void *agent, const struct hs_lease_request *q, struct hs_lease_reply *out)
{
    return hs_agent_answer(agent, q, out);
}

/* On the guard's thread: a client waits to hear how its switchover ended. */
static void switched(void *server)
{
    const struct hs_server *s = server;
    for (uint32_t r = 0; r < s->reactors_n; r++)
        hs_net_wake(s->net, r);
}

static int open_guard(struct hs_server *s)
{
    static char file[HS_PATH_MAX + sizeof(".guard")];
    snprintf(file, sizeof(file), "%s.guard", s->conf->cluster_config_file);
    struct hs_guard_io_conf conf = {
        .snapshot = s->snapshot,
        .monitored = s->monitored,
        .monitor = hs_failover.monitor,
        .reader = hs_server_readers(s, 1),
        .nodes_max = s->conf->nodes_max,
        .tls = s->tls,
        .watch = s->events,
        .state_file = file,
        .is_write = hs_commands_is_write,
        .switched = switched,
        .switched_ctx = s,
        .witness = hs_failover.agent != NULL ? ask_agent : NULL,
        .witness_ctx = hs_failover.agent,
    };
    hs_failover.guard = hs_guard_io_create(&conf);
    return hs_failover.guard != NULL ? HS_EXIT_OK : no_memory(s, "guard");
}

int failover_open(struct hs_server *s)
{
    int code = s->conf->monitor_n > 0 ? open_monitor(s) : HS_EXIT_OK;
    if (code == HS_EXIT_OK && s->conf->agent_for_n > 0)
        code = open_agent(s);
    if (code == HS_EXIT_OK && s->conf->guard != HS_GUARD_NO)
        code = open_guard(s);
    return code;
}

void failover_close(struct hs_server *s)
{
    (void)s;
    hs_monitor_destroy(hs_failover.monitor);
    hs_agent_destroy(hs_failover.agent);
    hs_guard_io_destroy(hs_failover.guard);
}
