/* agent.c - builds the host agent, and connects it to a guard in the same process. */
#include "daemon_int.h"

static bool ask_guard(void *daemon, const struct hs_lease_request *q, struct hs_lease_reply *out)
{
    const struct daemon *d = daemon;
    return d->guard_io != NULL && hs_guard_io_lease(d->guard_io, q, out);
}

bool daemon_witness(void *agent, const struct hs_lease_request *q, struct hs_lease_reply *out)
{
    return hs_agent_answer(agent, q, out);
}

int daemon_build_agent(struct daemon *d, uint32_t reader)
{
    char why[512];
    if (d->conf.agent_for_n == 0)
        return DAEMON_OK;
    struct hs_agent_conf conf = {
        .conf = &d->conf,
        .self = d->boot->nodes[0].id,
        .snapshot = d->snapshot,
        .reader = reader,
        .tls = d->tls,
        .watch = d->watch,
        .ask_guard = ask_guard,
        .ask_guard_ctx = d,
    };
    d->agent = hs_agent_create(&conf, why, sizeof(why));
    return d->agent != NULL ? DAEMON_OK : daemon_fail(d, DAEMON_REFUSED, "%s", why);
}

void daemon_tell_seed(const struct daemon *d, const char *ip, uint16_t port)
{
    if (d->guard_io != NULL)
        hs_guard_io_seed(d->guard_io, ip, port);
    if (d->agent != NULL)
        hs_agent_seed(d->agent, ip, port);
}

/* Without a quorum, this guard may be the node that is cut off. */
bool daemon_may_forget(const struct daemon *d, const struct hs_node_id *id)
{
    uint64_t values[HS_GUARD_IO_VALUES];
    if (d->guard_io == NULL || d->conf.monitor_n == 0 || !hs_guard_io_is_no_guard(d->guard_io, id))
        return false;
    hs_guard_io_values(d->guard_io, values);
    return values[HS_GUARD_IO_QUORUM] != 0;
}
