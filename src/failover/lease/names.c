/* names.c - the names of runs, and the words that users read about leases.
 *
 * The names of states and of covers are a stable interface.
 */
#include "hearsay/lease.h"

const char *hs_lease_state_name(enum hs_lease_state s)
{
    static const char *const names[HS_LEASE_STATES] = {
        [HS_LEASE_IDLE] = "idle",     [HS_LEASE_OFFERING] = "offering",   [HS_LEASE_HELD] = "held",
        [HS_LEASE_LAPSED] = "lapsed", [HS_LEASE_DISARMING] = "disarming",
    };
    HS_ASSERT(s < HS_LEASE_STATES);
    return names[s];
}

const char *hs_lease_cause_text(enum hs_lease_cause c)
{
    static const char *const texts[HS_LEASE_CAUSES] = {
        [HS_LEASE_CAUSE_ADVISED] = "the guards asked for a lease",
        [HS_LEASE_CAUSE_GRANTED] = "the guards or the replicas' agents agreed",
        [HS_LEASE_CAUSE_UNGRANTED] = "too few guards and agents agreed in time",
        [HS_LEASE_CAUSE_UNADVISED] = "the guards no longer ask for this lease, or do not answer",
        [HS_LEASE_CAUSE_GRANTOR] =
            "a guard or a replica's agent is stopping, is paused, or refuses",
        [HS_LEASE_CAUSE_SILENT] = "a replica's agent or most guards do not answer",
        [HS_LEASE_CAUSE_RESTARTED] = "the server has restarted, and may have been replaced",
        [HS_LEASE_CAUSE_DEMOTED] = "the server is no longer a master",
        [HS_LEASE_CAUSE_BROKEN] = "the fence could not be verified",
        [HS_LEASE_CAUSE_STOP] = "the agent is stopping",
        [HS_LEASE_CAUSE_RESTORED] = "the previous agent process left its fence in force",
        [HS_LEASE_CAUSE_UNREPLACED] = "a guard confirmed that the master was not replaced",
        [HS_LEASE_CAUSE_DISABLED] = "the agent runs with agent-fence no",
    };
    HS_ASSERT(c < HS_LEASE_CAUSES);
    return texts[c];
}

static const struct {
    const char *name, *text;
} covers[HS_LEASE_COVERS] = {
    [HS_LEASE_COVER_LEASED] = {"leased", "the master holds a lease"},
    [HS_LEASE_COVER_NO_AGENT] = {"no-agent", "no agent reports on the master"},
    [HS_LEASE_COVER_NO_FENCE] = {"no-fence", "the master's agent has no fence (agent-fence no)"},
    [HS_LEASE_COVER_BROKEN] = {"fence-broken", "the master's agent cannot verify its fence"},
    [HS_LEASE_COVER_NO_FAILOVER] = {"no-failover", "the guards could not replace the master now"},
    [HS_LEASE_COVER_NO_WITNESS] =
        {"no-witness", "no replica on another host has a working agent that this guard reaches"},
    [HS_LEASE_COVER_SHARED_HOST] = {"shared-host", "too few masters run on other hosts to elect "
                                                   "a replica"},
    [HS_LEASE_COVER_ARMING] = {"arming", "the master's agent has not obtained the lease yet"},
    [HS_LEASE_COVER_EXPIRED] = {"expired", "the master's agent has stopped renewing the lease"},
};

const char *hs_lease_cover_name(enum hs_lease_cover c)
{
    HS_ASSERT(c < HS_LEASE_COVERS);
    return covers[c].name;
}

const char *hs_lease_cover_text(enum hs_lease_cover c)
{
    HS_ASSERT(c < HS_LEASE_COVERS);
    return covers[c].text;
}

const char *hs_lease_flaw_text(enum hs_lease_flaw f)
{
    static const char *const texts[HS_LEASE_FLAWS] = {
        [HS_LEASE_FLAW_NONE] = "the master's agent cannot verify its fence. See the agent's log",
        [HS_LEASE_FLAW_RULES] = "another program changed or removed the agent's nftables table. "
                                "The agent restores the table",
        [HS_LEASE_FLAW_DISK] = "the master's agent cannot write its state file. Check the agent's "
                               "disk and dir",
        [HS_LEASE_FLAW_ELSEWHERE] =
            "the server is behind a proxy or a published port, where the fence does not stop its "
            "clients. Run the agent in the server's network namespace, and give agent-for the "
            "server's own port",
        [HS_LEASE_FLAW_UNLOCATED] =
            "the agent has no proof that the server's sockets are in its network namespace. Grant "
            "+client|info to guard-auth-user, or share the server's PID namespace with the agent",
        [HS_LEASE_FLAW_REPLICA] =
            "the agent cannot tell a replica's connection from those of clients. Grant "
            "+client|list to guard-auth-user",
        [HS_LEASE_FLAW_TERMS] =
            "the master's agent has restarted without its state file. The agent "
            "asks the guards for the terms of its earlier lease",
        [HS_LEASE_FLAW_MPTCP] =
            "the master listens with Multipath TCP, whose connections the fence "
            "cannot end. Start the server with 'mptcp no'",
        [HS_LEASE_FLAW_LOGIN] =
            "the server refuses its agent. Check the agent's log, guard-auth-pass and TLS settings",
    };
    HS_ASSERT(f < HS_LEASE_FLAWS);
    return texts[f];
}
