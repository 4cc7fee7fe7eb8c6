/* rows_agent.c - metrics of the host agent. */
#include "rows.h"

static const struct metrics_row rows[] = {
    GAUGE_OF(AGENT, "hearsay_agent_servers", "", "", "servers", 0, "Ports in agent-for."),
    GAUGE_OF(AGENT, "hearsay_agent_servers_connected", "", "", "servers_connected", 0,
             "Local servers to which the agent is logged in."),
    GAUGE_OF(AGENT, "hearsay_agent_servers_watched", "", "", "servers_watched", 0,
             "Local servers whose process the agent sees, and whose exit it would report."),
    GAUGE_OF(AGENT, "hearsay_agent_masters", "", "", "masters", 0,
             "Local servers that were masters when they last answered."),
    GAUGE_OF(AGENT, "hearsay_agent_masters_leased", "", "", "masters_leased", 0,
             "Local masters that hold a lease."),
    GAUGE_OF(AGENT, "hearsay_agent_masters_fenced", "", "", "masters_fenced", 0,
             "Local masters whose lease has expired, and whose client ports are closed."),
    GAUGE_OF(AGENT, "hearsay_agent_guards_up", "", "", "guards_up", 0,
             "Guards to which the agent is connected."),
    GAUGE_OF(AGENT, "hearsay_agent_fence_ready", "", "", "fence_ready", 0,
             "1 while the agent's nftables table is installed and intact."),
    COUNTER_OF(AGENT, "hearsay_agent_exits_total", "", "", "exits", 0,
               "Exits of local servers that the agent has seen."),
    COUNTER_OF(AGENT, "hearsay_agent_lease_renewals_total", "", "", "lease_renewals", 0,
               "Grants that kept a local master's ports open."),
    COUNTER_OF(AGENT, "hearsay_agent_lease_expiries_total", "", "", "lease_expiries", 0,
               "Times a lease expired and closed a local master's ports."),
    COUNTER_OF(AGENT, "hearsay_agent_rules_lost_total", "", "", "rules_lost", 0,
               "Times another program changed or removed the agent's nftables table."),
    COUNTER_OF(AGENT, "hearsay_agent_messages_unsent_total", "", "", "messages_unsent", 0,
               "Messages to guards and other agents that were dropped for lack of a connection."),
};

const struct metrics_rows metrics_rows_agent = ROWS(rows);
