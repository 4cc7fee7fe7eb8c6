/* guard_world.h - a cluster of simulated servers with guards beside it, in virtual time.
 *
 * Servers die, stand still, come back and elect; guards see of them what real connections
 * would show, late and in any order. What the guards do is judged by checkers that know
 * the truth and share no code with them.
 */
#ifndef GUARD_WORLD_H
#define GUARD_WORLD_H

#include "hearsay/guard.h"

#include <stdbool.h>
#include <stdint.h>

enum {
    WORLD_NODES = 64,
    WORLD_GUARDS = 7,
    WORLD_EVENTS = 1 << 16,
    WORLD_TIMEOUT_MS = 15000,
    WORLD_PING_MS = 1000, /* until a server has sent a PING on a link */
};

struct server {
    bool up, rejects; /* rejects: resets whatever guards send, and lives */
    int64_t since;    /* when it began, or ended */
    int64_t died;     /* the last time */
    int64_t lived;    /* so long, until then */
    uint64_t run;     /* another one after each start */
    bool unplugged;   /* its host: nobody hears anything of it */
    int64_t paused;   /* until then it accepts and says nothing */
    int master;       /* or -1 */
    bool has_slots, synced;
    uint16_t more_slots;  /* beyond the first */
    int64_t keys, loaded; /* of them from its disk */
    uint64_t copied;      /* a replica: the run of its master that it follows */
    int64_t copied_at;
    uint64_t former_run; /* the run that it followed until a reset, up to former_offset */
    int64_t former_offset;
    int64_t parted;   /* a replica: since then its link is down, for a reason of its own */
    bool is_hearsayd; /* which keeps no data */
    bool copies;      /* it copies anew since then, as long as its master lives */
    bool hides_flush; /* it keeps its offset when a failed full sync has emptied it */
    int64_t reloaded; /* a replica: the offset that it restored at its start, or 0 */
    bool is_loading;  /* a replica: it calls itself a master meanwhile */
    int64_t unloaded; /* a master: so many of its keys are still in the file that it loads */
    bool is_flushed;  /* for a full sync that its master did not finish */
    bool is_strange;  /* it came from another shard, and has copied nothing here yet */
    int64_t closing;  /* so long its ports go on accepting when it dies */
    int64_t offset;
    int64_t voted; /* a vote was asked about it, */
    int voted_for; /* by this replica */
    int64_t could_vote;
    int64_t confirmed; /* a replica: when it last acknowledged data to its master */
    int64_t demoted;   /* became a replica */
    int64_t promoted;
    int64_t changed; /* began or ceased to reject */
    struct hs_guard_health health;
    uint64_t version;
    bool is_failed;               /* the servers have marked it so, although it may run */
    bool is_busy;                 /* it answers BUSY, and does not vote */
    bool is_migrating;            /* a slot, which only Valkey replicas know */
    bool is_redis;                /* although the others run Valkey */
    bool missed_setslot;          /* a Valkey replica that does not know its master's migration */
    uint32_t outside_n;           /* replicas outside the cluster that confirm its writes */
    uint64_t owners;              /* stands for the owners of the slots, as it knows them */
    bool lists_newcomer;          /* an empty master that the guards' view lacks */
    bool imports;                 /* a slot from server 0 */
    bool closes_in_order;         /* its idle connections end with a FIN */
    int64_t known_at;             /* a replica: the voters know it under its master from then on */
    int64_t cut_since, cut_until; /* a replica: it reaches no voter in that time */
    int64_t stood;                /* for election, in this process */
    bool is_displaced;            /* another node answers at its address while it is down */
    bool has_proxy;               /* its ports accept and close while it is down */
    int64_t child_until;   /* the child of its last process holds the old sockets until then */
    int64_t snapshot_keys; /* what a start without its data loads */
    int64_t writes;        /* since it started */
    bool denies;           /* it refuses INFO */
    bool refuses_orders;
    struct hs_guard_settings settings; /* gossip never shows them */
};

struct lane { /* a guard's connections to a server */
    bool stands, asks;
    bool is_orphaned;    /* only the child of a dead process holds the command connection */
    int64_t waits_since; /* for a reply; 0 if it does not */
    int64_t trying;      /* until then new ones wait for an answer, and no others are made */
};

struct sentry {
    struct hs_guard *g;
    bool up;
    int64_t paused, tick_at, stepped_at;
    int64_t starved; /* until then only the thread that answers other guards gets a core */
    int cluster;     /* in monitor mode: 0 for these servers, 1 for others */
    bool cut;        /* from the other guards */
    struct lane lanes[WORLD_NODES];
};

struct occurrence;

struct world {
    struct hs_prng prng;
    int64_t now;
    int servers_n, guards_n;
    struct server servers[WORLD_NODES];
    struct sentry guards[WORLD_GUARDS];
    struct occurrence **heap, *spare;
    uint32_t heap_n;
    uint64_t seq;
    int delay_max;         /* ms, of each message */
    int loss;              /* of 1000 messages between guards */
    bool valkey;           /* from 8.1 on: a replica that is told again asks for votes again */
    bool lists;            /* guards may read CLUSTER NODES */
    bool monitors;         /* guards are outside the cluster, and their views lag */
    int64_t sync_delay_ms; /* repl-diskless-sync-delay */
    bool strangers;        /* guards are not told yet whose replicas there are */
    int late;              /* so many orders are decided too late to be given */
    struct hs_guard_conf conf;
    /* an election under way */
    int candidate, orderer;
    int64_t stands_at;
    /* When most voters and guards worked last, and when they did not. */
    int64_t voters_bad, guards_good, guards_bad;
    /* the outcome */
    int orders, replaced, lost;
    int emptied;             /* the last master whose replica copied that it had nothing; or -1 */
    int warned;              /* about the guards' zones */
    int died;                /* a master's process has ended: so often told */
    int held;                /* nothing is done about a master: so often told */
    enum hs_guard_hold hold; /* the reason of the last of those */
    hs_ix awaited;           /* the better copy that a rescue last named */
    int stranded;            /* a survivor was named: so often */
    int fails;               /* FAIL messages sent */
    int64_t slowest;         /* from a death to the order */
    char broken[256];        /* the first promise that was not kept */
    bool trace;
};

/* masters with `replicas` each, and guards; all connected and known to each other. */
void world_init(struct world *w, uint64_t seed, int masters, int replicas, int guards);
void world_fini(struct world *w);
void world_run(struct world *w, int64_t ms);
void world_kill(struct world *w, int server);
/* Its child keeps the old connections open for child_ms. An idle connection that is younger than
 * the fork closes at once. */
void world_kill_saving(struct world *w, int server, int64_t child_ms, bool is_idle_younger);
/* The replica discards its data for a full sync, and its master dies at that moment. */
void world_kill_syncing(struct world *w, int replica);
void world_start(struct world *w, int server, bool with_data);
/* Kills it; a supervisor starts it again so much later. */
void world_restart(struct world *w, int server, int64_t after_ms, bool with_data);
/* A replica goes to another shard. Guards see that after up to so long, and it has the data of
 * its new master some seconds later. */
void world_move(struct world *w, int replica, int master, uint32_t seen_ms);
/* An operator's CLUSTER FAILOVER: it and its master change places. */
void world_fail_over(struct world *w, int replica, uint32_t seen_ms);
/* An order has come to a replica: it stands for election, and the checkers judge it. */
void world_order(struct world *w, int guard, int replica);
/* For the first time, or anew: it knows nothing. */
void world_start_guard(struct world *w, int guard);
/* The master of a shard, by the shard's first master. */
int world_owner(const struct world *w, int master);

#endif
