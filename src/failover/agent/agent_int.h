/* agent_int.h - what the files of this module share.
 *
 * Only the lease thread is on a deadline, so everything that may block has another thread:
 *
 *   observer (one per server) --facts--> lease thread --exemptions--> keeper --> nftables
 *   exit watcher              --facts-->      |--> peers, fence commands
 *   observer --masters--> route checker --reached--> the witness's replies
 *
 * Without the file of the last lease's terms, an agent cannot restore the fence after a reboot.
 *
 * What happens at the limits, besides those of address.h and replies.h:
 * - An agent refuses more than 16 servers.
 * - Each server has exemptions for 16 replicas and 16 guards. Further connections are fenced.
 * - Requests beyond 64 unanswered requests per peer are dropped and counted.
 * - A server may count as invisible if over 256 processes share its PID.
 * - If saving the terms takes over 2 s, the master gets no lease for 10 s.
 */
#ifndef HEARSAY_AGENT_INT_H
#define HEARSAY_AGENT_INT_H

#include "fence.h"
#include "replies.h"

#include "hearsay/agent.h"
#include "hearsay/events.h"

#include <poll.h>
#include <pthread.h>
#include <stdatomic.h>
#include <string.h>

enum {
    /* Every guard and witness, and room to ask further members whether they are guards. */
    PEERS_MAX = HS_LEASE_GUARDS_MAX + HS_AGENT_FOR_MAX * HS_LEASE_WITNESSES_MAX + 15,
    SEEDS_MAX = 32, /* addresses of `join` that are not members yet */
};

struct facts {                    /* about one local server */
    struct hs_node_id id;         /* zeros until the server has answered */
    struct hs_lease_server state; /* without `fence` */
    bool is_connected;
    pid_t pid;          /* 0: not visible */
    int64_t started_at; /* of the process, by this agent's clock */
    uint32_t listener;  /* the inode of the last listening socket; 0: none yet */
    struct ports ports;
    struct binds binds;
    struct addresses replicas;      /* as they announce themselves */
    struct connections replication; /* their connections, where known */
};

struct worker {
    pthread_t thread;
    struct hs_wake wake;
    bool has_wake, is_running;
};

struct server {
    struct hs_agent *agent;
    uint32_t ix;
    uint16_t port;
    /* An agent without a fence cannot see an earlier agent's. It connects only when that fence
     * would refuse it, because its first report makes the guards forget the lease. */
    int64_t connect_at;
    struct hs_node_id saved_id; /* of the last lease in the state file, or zeros */
    int64_t saved_until;        /* when the fence of that lease would have timed out */
    struct worker observer;
    atomic_bool is_closing;    /* the lease has expired or is ending */
    _Atomic int64_t closes_at; /* mono ms from which the fence may hold replies back; 0: no fence */
    atomic_bool wants_shard;   /* CLUSTER NODES should be read again */
    _Atomic int64_t asked_at;  /* when the unanswered command was sent; 0: there is none */
    /* Under the agent's lock. */
    struct facts facts;
    char error[HS_AGENT_ERROR_LEN]; /* only the observer writes it */
    struct connections guards;      /* their command connections; only the peer's side is set */
    enum hs_lease_state lease;
    enum hs_lease_fence fence;
    bool is_closed;
};

struct seed {
    char ip[HS_IP_LEN];
    uint16_t port;
};

struct hs_agent {
    struct hs_agent_conf conf;
    /* With agent-fence no: NULL, unless an earlier process has left a table. That fence retires:
     * the agent ends its leases, takes no new one, and removes the table. */
    struct fence *fence;
    bool wants_leases, has_found_table;
    struct server servers[HS_AGENT_FOR_MAX];
    uint32_t servers_n;
    struct worker leases, exits, keeper, routes;
    atomic_bool is_leaving; /* the lease thread ends its leases, and then itself */
    atomic_bool is_stopped; /* the other threads end */
    atomic_bool has_news;   /* facts or seeds */
    /* Odd while the rules are missing. Any thread makes it odd, and the keeper even. */
    _Atomic uint32_t rules_epoch;
    _Atomic uint32_t installs_n; /* of the table or its pin, after the first */
    _Atomic uint64_t counters[HS_AGENT_COUNTERS];
    _Atomic uint32_t guards_up;

    struct hs_lock *lock; /* never held during I/O */
    struct masters masters;
    int64_t reached_at; /* the start of the last check that reached most masters; 0: none */
    bool wants_check;
    struct seed seeds[SEEDS_MAX];
    uint32_t seeds_n;
    void *grantor_memory;
    struct hs_lease_grantor *grantor;
    struct hs_ledger *ledger;

    /* The lease thread's own. */
    struct holder *holders[HS_AGENT_FOR_MAX];
    struct peers *peers;
    int ledger_error;
};

#define AGENT_COUNT(a, name) \
    ((void)atomic_fetch_add_explicit(&(a)->counters[HS_AGENT_##name], 1, memory_order_relaxed))

static inline bool agent_is_same(const struct hs_node_id *a, const struct hs_node_id *b)
{
    return memcmp(a, b, sizeof(*a)) == 0;
}

/* ---- shared.c ---- */
struct facts agent_facts(struct server *s);
/* After a change of facts: wakes the threads that read them. */
void agent_announce(struct hs_agent *a);
void agent_tell(struct server *s, enum hs_events_kind kind);
/* Has the keeper repair the rules. */
void agent_lose_rules(struct hs_agent *a);

/* ---- the threads: server_poller.c, exits.c, fence_verifier.c, loop.c ---- */
void *observer_run(void *server);
void *exits_run(void *agent);
void *keeper_run(void *agent);
void *loop_run(void *agent);

/* ---- routes.c: whether a replica on this host could win an election ---- */
void *routes_run(void *agent);
void routes_set_masters(struct hs_agent *a, const struct masters *masters);
/* Under the agent's lock. Starts a check if the last one is old. False if it is not known. */
bool routes_is_cut_off(struct hs_agent *a, int64_t now);

/* ---- lease_status.c: for the lease thread ---- */
void lease_status_note(struct server *s, const struct hs_lease_action *n);
void lease_status_port(struct server *s, bool is_closed);

/* ---- holder.c: carries out the actions of one server's lease ---- */
/* Resumes a fence that an earlier process has left. NULL: out of memory. */
struct holder *holder_create(struct server *s);
void holder_destroy(struct holder *h);
/* Feeds the holder what has changed, and the time. Returns when to call again. */
int64_t holder_advance(struct holder *h, bool has_news);
void holder_reply(struct holder *h, const struct hs_lease_reply *r);
enum hs_lease_state holder_state(const struct holder *h);
/* Whether the lease has ended, and its file says so or cannot be written. */
bool holder_is_done(const struct holder *h);
/* Whether its last request is granted, so that no reply is urgent before the next request. */
bool holder_is_renewed(const struct holder *h);

/* ---- peers.c: guards and witnesses ---- */
struct peers *peers_create(struct hs_agent *a);
void peers_destroy(struct peers *all);
/* Follows the membership, dials and times out. Returns when to call again. */
int64_t peers_advance(struct peers *all, bool has_news);
/* To every guard. `server` is a position in agent-for. */
void peers_report(struct peers *all, uint32_t server, const struct hs_lease_request *q);
void peers_send(struct peers *all, uint32_t server, const struct hs_node_id *to,
                const struct hs_lease_request *q);
/* Sends what is queued, and waits until `until` or until `wake` is posted. With `is_eager`, the
 * wait also ends when something arrives. */
void peers_wait(struct peers *all, struct hs_wake *wake, int64_t until, bool is_eager);
/* The next reply that has arrived. */
bool peers_next(struct peers *all, struct hs_lease_reply *out);

#endif
