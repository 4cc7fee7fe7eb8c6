/* local_servers.c - an agent's servers, and its way to the guards. */
#include "rules.h"

enum { SERVER_SILENT_MS = 2000 };

static void judge_local_server(struct assessment *a, const struct hs_agent_server *s)
{
    if (s->is_closed)
        health_add(a, HS_HEALTH_PORT_CLOSED, NULL,
                   "the fence has closed the client port %u, because its lease expired", s->port);
    else if (s->error[0] != '\0')
        health_add_cause(a, HS_HEALTH_SERVER_UNREACHABLE, NULL, health_remedy_for(s->error),
                         "the local server on port %u answers \"%s\"", s->port, s->error);
    else if (s->silent_ms > SERVER_SILENT_MS)
        health_add_cause(a, HS_HEALTH_SERVER_UNREACHABLE, NULL,
                         "Check its process and its slow log",
                         "the local server on port %u has not answered for %" PRId64 " s", s->port,
                         s->silent_ms / 1000);
    else if (!s->is_connected)
        health_add(a, HS_HEALTH_SERVER_UNREACHABLE, NULL,
                   "this agent is not logged in to the local server on port %u", s->port);
    if (s->state.fence == HS_LEASE_FENCE_BROKEN)
        health_add_cause(a, HS_HEALTH_FENCE_BROKEN, NULL, "",
                         "the server on port %u can get no lease: %s", s->port,
                         hs_lease_flaw_text(s->state.flaw));
}

void health_judge_agent(struct assessment *a)
{
    const struct hs_health_agent *agent = a->agent;
    for (uint32_t i = 0; i < agent->servers_n; i++)
        judge_local_server(a, &agent->servers[i]);
    if (agent->guards_up == 0 && a->guard == NULL)
        health_add(a, HS_HEALTH_AGENT_ALONE, NULL, "no guard answers this agent");
}
