/* guard_hosts.h - hosts with servers, agents and guards, in virtual time.
 *
 * The guards, holders and grantors are the real state machines. Kernels, disks, clocks, servers and
 * the network are simulated. The checkers read only the simulated kernels and servers.
 */
#ifndef GUARD_HOSTS_H
#define GUARD_HOSTS_H

#include "hearsay/guard.h"

enum {
    HOSTS_MAX = 16,
    HOSTS_SERVERS_MAX = 16,
    HOSTS_SHARDS = 3,
    HOSTS_TICKETS = 16,
    HOSTS_TIMEOUT_MS = 5000, /* the servers' node timeout */
    HOSTS_LEASE_MS = 500,
    HOSTS_REOPEN_MS = HOSTS_TIMEOUT_MS * 8 / 5 + 9000 + 2 * HOSTS_LEASE_MS,
};

/* The kernel's rules for one port. Times are true times. */
struct port {
    int64_t fenced_until;
    struct {
        uint64_t number;
        int64_t until;
    } tickets[HOSTS_TICKETS];
    uint64_t opened;
    uint32_t term_tag;
};

struct redis {
    int host, shard;
    bool up, is_master; /* by its own belief */
    uint64_t run;
    int64_t started_at, closes_at;  /* after an exit, its sockets stay open until closes_at */
    int64_t offset, heard_at;       /* heard_at: a replica, from its master */
    int64_t gossip_at, majority_at; /* its next exchange; its last with most masters */
    int64_t wins_at, order_until;   /* of the last CLUSTER FAILOVER FORCE */
    bool is_deposed;                /* a guard's order has replaced it, and it does not know */
    bool is_bus_cut;                /* it does not hear of its successor */
    bool is_frozen; /* its node timeout does not run, so only the fence stops its writes */
    bool refuses_orders;
    bool is_migrating;
    uint32_t outside_n; /* replicas outside the cluster that confirm its writes */
    int64_t busy_until;
    int64_t closed_ms; /* how long the fence has kept clients from it as the shard's master */

    struct port port;
    struct hs_lease_holder *holder;
    struct hs_lease_server told; /* to the holder */
    struct hs_lease_saved saved;
    bool has_saved;
    bool is_unsettled; /* the file shows a lease that has not ended, or a doubt */
};

struct host {
    bool has_power, has_agent, has_guard;
    bool is_member;    /* of the guards' cluster */
    bool drops_guards; /* its firewall, on the agent's client port */
    int64_t rate;      /* of its clock, in 1/1000 */
    int64_t clock_offset;
    enum hs_lease_fence fence;

    bool up; /* its hearsayd */
    uint32_t life;
    int64_t stalled_until, tick_at, stops_at;
    int64_t trap_ms; /* it stalls this long between a holder's next OPEN and the kernel */
    int trapped;     /* the server whose actions wait, or -1 */
    struct hs_lease_actions pending;
    struct hs_guard *guard;
    struct hs_lease_grantor *witness;
    bool is_connected[HOSTS_SERVERS_MAX];
    int64_t delivers_at[HOSTS_SERVERS_MAX][2]; /* TCP keeps each direction in order */
    int64_t trying_until[HOSTS_SERVERS_MAX];
    struct disk {
        struct hs_lease_promise promises[HS_LEASE_PROMISES_MAX], writing[HS_LEASE_PROMISES_MAX];
        uint32_t promises_n, writing_n;
        uint64_t version; /* that is being written, or 0 */
    } disks[2];           /* of the guard, of the witness */
};

struct hosts_layout {
    int replicas, guards;
    int masters_per_host; /* 0 counts as 1 */
    bool guards_share_hosts, has_no_agents;
    uint32_t silent_after_ms;
    int drift; /* of each clock, at most, in 1/1000 */
};

struct hosts {
    struct hs_prng prng;
    int64_t now;
    struct hs_guard_conf conf;
    int hosts_n, servers_n, first_guard;
    struct host hosts[HOSTS_MAX];
    struct redis servers[HOSTS_SERVERS_MAX]; /* server i belongs to shard i % HOSTS_SHARDS */
    int owners[HOSTS_SHARDS];
    bool cut[HOSTS_MAX][HOSTS_MAX];   /* all packets, from, to */
    bool muted[HOSTS_MAX][HOSTS_MAX]; /* only those between hearsayd processes */
    int delay_ms, jitter_ms;
    int loss, late, late_ms; /* of 1000 messages, so many are lost or are up to late_ms late */
    int disk_ms;
    int election_ms; /* at most; an election that takes over 5 s is lost */
    struct queue *queue;
    struct hs_topo *views[2]; /* of the servers, of the guards; rewritten for each look */

    int orders, failovers, lapses;
    int64_t promoted_at, lost_writes; /* of the last failover by an order */
    char broken[200];
    bool trace;
};

/* Starts everything. The leases are armed a few seconds later. */
void hosts_init(struct hosts *w, uint64_t seed, struct hosts_layout layout);
void hosts_fini(struct hosts *w);
void hosts_run(struct hosts *w, int64_t ms);
uint32_t hosts_random(struct hosts *w, uint32_t below);

void hosts_start(struct hosts *w, int host); /* its hearsayd, unless that is running */
void hosts_kill(struct hosts *w, int host);
void hosts_stop(struct hosts *w, int host); /* cleanly */
void hosts_power(struct hosts *w, int host, bool on);
/* The host's firewall is flushed, or loaded from a saved ruleset, and a running agent repairs it.
 */
void hosts_reload(struct hosts *w, int server, struct port saved);
void hosts_isolate(struct hosts *w, int host, bool is_isolated);
void hosts_heal(struct hosts *w);
void hosts_pause(struct hosts *w, int guard, int64_t ms);
void hosts_kill_server(struct hosts *w, int server, int64_t teardown_ms);
void hosts_start_server(struct hosts *w, int server);
void hosts_switch(struct hosts *w, int replica); /* a manual failover */

bool hosts_is_open(const struct hosts *w, int server);
struct hs_guard_cover hosts_cover(const struct hosts *w, int guard, int server);

#endif
