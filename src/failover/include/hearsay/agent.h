/* agent.h - the host agent: it watches the servers on this host, and holds their leases.
 *
 * The agent tells the guards when a local server exits. With a fence, it holds a lease for each
 * local master, and the kernel closes the master's client ports when that lease expires. It also
 * grants leases to the masters of local replicas. See docs/internals/lease.md.
 *
 * Threads: the agent starts its own threads. Create, start, stop and destroy belong to one thread;
 *          any thread may call the rest.
 * Errors:  a sentence at start-up; afterwards log lines, events and counters.
 */
#ifndef HEARSAY_AGENT_H
#define HEARSAY_AGENT_H

#include "hearsay/conf.h"
#include "hearsay/lease.h"
#include "hearsay/sync.h"

struct hs_agent;
struct hs_tls;
struct hs_events;

struct hs_agent_conf {
    const struct hs_conf *conf; /* start-up values; must outlive the agent */
    struct hs_node_id self;
    struct hs_snapshot *snapshot; /* holds a struct hs_published */
    uint32_t reader;              /* first of 1 + agent_for_n snapshot reader indexes */
    struct hs_tls *tls;           /* NULL without TLS */
    struct hs_events *watch;
    /* Passes a lease request to the guard in this process. Returns false if there is no guard. */
    bool (*ask_guard)(void *ctx, const struct hs_lease_request *q, struct hs_lease_reply *out);
    void *ask_guard_ctx;
};

/* Installs the fence, if configured. On failure, returns NULL with an error message in `why`. */
struct hs_agent *hs_agent_create(const struct hs_agent_conf *conf, char *why, size_t why_n);
/* Removes the fence, unless a lease could not be ended. NULL is allowed. */
void hs_agent_destroy(struct hs_agent *a);
/* 0 or a negative errno. Call hs_agent_stop() in either case. */
int hs_agent_start(struct hs_agent *a);
/* Ends all leases, which takes up to two seconds, and then the threads. The client port must
 * still be served meanwhile. */
void hs_agent_stop(struct hs_agent *a);

/* Answers an authenticated lease request. Returns false unless it is for a witness (lease.h). */
bool hs_agent_answer(struct hs_agent *a, const struct hs_lease_request *q,
                     struct hs_lease_reply *out);
/* Reports a `join` address that has answered. The agent's search for guards starts there. */
void hs_agent_seed(struct hs_agent *a, const char *ip, uint16_t port);

/* ---- status ---- */

enum { HS_AGENT_ERROR_LEN = 160 }; /* longer errors are cut */

struct hs_agent_server {
    uint16_t port;
    bool is_connected; /* the agent is logged in to the server */
    bool is_watched;   /* the agent sees the process, and would report its exit */
    struct hs_lease_server state;
    enum hs_lease_state lease;
    bool is_closed;                 /* the fence refuses the server's clients */
    int64_t silent_ms;              /* for how long a command has had no reply */
    char error[HS_AGENT_ERROR_LEN]; /* the server's last reply, if BUSY or LOADING */
};

/* Writes the status of each local server, in the order of agent-for, and returns the count. */
uint32_t hs_agent_servers(struct hs_agent *a, struct hs_agent_server out[HS_AGENT_FOR_MAX]);

enum hs_agent_value {
    HS_AGENT_EXITS,      /* process exits of local servers */
    HS_AGENT_RENEWALS,   /* lease renewals */
    HS_AGENT_EXPIRIES,   /* expired leases; each closed a master's ports */
    HS_AGENT_RULES_LOST, /* times the nftables table was found changed or missing */
    HS_AGENT_UNSENT,     /* messages dropped, because a connection was down or full */
    HS_AGENT_COUNTERS,
    HS_AGENT_SERVERS = HS_AGENT_COUNTERS, /* the gauges begin here */
    HS_AGENT_SERVERS_CONNECTED,
    HS_AGENT_SERVERS_WATCHED,
    HS_AGENT_MASTERS,
    HS_AGENT_MASTERS_LEASED,
    HS_AGENT_MASTERS_FENCED, /* masters whose client ports are closed now */
    HS_AGENT_GUARDS_UP,      /* guards that answer this agent */
    HS_AGENT_FENCE_READY,    /* 1: the nftables table is installed and intact */
    HS_AGENT_VALUES,
};

/* "exits", "masters_leased", ... */
const char *hs_agent_value_name(uint32_t i);
void hs_agent_values(struct hs_agent *a, uint64_t values[HS_AGENT_VALUES]);

#endif
