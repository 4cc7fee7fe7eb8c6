/* core.h - the gossip protocol as a function of (state, event, now).
 *
 * hs_core_step() takes one event and the current time, updates the state, and returns a list of
 * actions. It does no I/O, reads no clock, draws no entropy, allocates no memory and never blocks,
 * so the daemon (src/gossip/owner) and the simulator (tools/sim/lib) run the same code.
 *
 * This node's epochs, slot claims and votes must be on disk before a message depends on them. The
 * core therefore requests a save (HS_ACT_SAVE with sync), and keeps sending its old header until
 * HS_EV_SAVED arrives. Only then does it send the new header or the vote.
 *
 * Threads: a struct hs_core belongs to one thread at a time. There are no locks.
 * Errors:  invalid input from a peer is counted and ignored. A broken invariant asserts.
 * Memory:  the caller owns every object. Pointers in an event are borrowed for the call. Offsets in
 *          an action index the caller's hs_actions.
 */
#ifndef HEARSAY_CORE_H
#define HEARSAY_CORE_H

#include "hearsay/base.h"
#include "hearsay/core_action.h"
#include "hearsay/core_cmd.h"
#include "hearsay/core_event.h"
#include "hearsay/handshake_order.h"
#include "hearsay/topo.h"
#include "hearsay/wire.h"

struct hs_core;            /* src/gossip/core/state.h */
struct hs_prefilter_table; /* prefilter.h */

#define HS_NODES_MAX 16384   /* the largest table: a node is a 16-bit index */
#define HS_GOSSIP_PERCENT 10 /* fixed in Redis, and the default in Valkey */

/* Holds the member records of many cores in one process, so that equal records are stored once. */
struct hs_record_store {
    const uint8_t *bytes;
    /* Returns the offset in `bytes` of a lasting copy of the record. */
    uint32_t (*put)(struct hs_record_store *store, const uint8_t *record, uint32_t len);
};

/* Fixed at start; every bound in the core derives from these. */
struct hs_core_opts {
    uint32_t nodes_max;    /* 2..HS_NODES_MAX, the local node included */
    uint32_t links_max;    /* exclusive upper bound of hs_link.ix */
    uint32_t connects_max; /* connection attempts per tick; 256 suffices */
    uint32_t frozen_min;   /* fewest gossip entries to send without copying; 0: 32 */
    uint32_t mesh_nodes;   /* cluster size at which the sparse mesh starts; 0: never */
    /* Size of the pub/sub retransmission buffer: a power of two, 2 to 32. 0 selects 2 if the sparse
     * mesh is enabled; otherwise 0 sends each message directly, as Redis does. */
    uint32_t repair_mib;
    uint64_t seed;                   /* the core's only source of randomness */
    struct hs_record_store *records; /* outlives the core; NULL: the core stores its own records */
    /* Makes a part of the core's memory writable, or returns false. NULL: all is writable. */
    bool (*commit)(void *p, size_t n);
};

/* Settings that CONFIG SET may change. The names follow redis.conf. */
struct hs_core_conf {
    uint32_t node_timeout_ms;
    uint32_t ping_interval_ms;   /* 0: half the node timeout */
    uint32_t digest_nodes;       /* cluster size at which digests start; 0: never */
    uint32_t restart_timeout_ms; /* PFAIL after refusing connections this long; 0: off */
    uint32_t gossip_percent;     /* of the nodes, per gossip section; 0: HS_GOSSIP_PERCENT */
    uint32_t blacklist_ttl_s;
    uint32_t migration_barrier;
    uint32_t replica_validity_factor;
    bool require_full_coverage;
    bool replica_no_failover, no_failover_if_empty;
    bool allow_replica_migration;
    bool watch_only; /* this node never takes slots or a master */
    bool is_monitor; /* this node peers only with other monitors, never with the servers */
    bool tls_cluster;
    bool has_key;                   /* the bus uses TLS with a shared key */
    bool has_seeds;                 /* `join` is set */
    uint32_t keep_ms;               /* service-hold-time */
    uint32_t hold_down_ms;          /* fleet-hold-down */
    uint32_t linger_ms;             /* broadcast-linger */
    uint32_t gossip_interval_ms;    /* between two batches of news; 0: the default */
    uint32_t change_rate;           /* fleet-change-rate; 0 outside a fleet */
    bool admits_unnamed;            /* also accept peers that have no cluster name */
    uint32_t cluster_name;          /* hash of the name, or 0; constant, like reap_after_ms */
    uint32_t reap_after_ms;         /* delay before down members are removed; 0 outside a fleet */
    uint16_t port, tls_port, cport; /* as announced to others */
    char announce_ip[HS_IP_LEN];    /* "": peers use our source address */
    char hostname[HS_HOSTNAME_MAX + 1];
    char nodename[HS_HOSTNAME_MAX + 1];
    /* Announced in Valkey's extensions: separate addresses for clients, and the zone. */
    char client_ipv4[16], client_ipv6[HS_IP_LEN];
    uint16_t client_port, client_tls_port; /* 0: none */
    char zone[HS_HOSTNAME_MAX + 1];
};

/* The output buffer of one step. hs_core_actions_max() entries and hs_core_bytes_max() bytes
 * suffice for any step. */
struct hs_actions {
    struct hs_action *v;
    uint32_t n, max;
    uint8_t *bytes;
    uint32_t bytes_n, bytes_max;
    uint64_t lent_blocks; /* set by the caller: bitmap of repair buffer blocks still in use */
};

uint32_t hs_core_actions_max(const struct hs_core_opts *opts);
/* The output bytes that the next step may need; at most hs_core_bytes_max(). */
uint32_t hs_core_bytes_need(const struct hs_core *c);
uint32_t hs_core_bytes_max(const struct hs_core_opts *opts);
/* The additional output bytes that HS_CMD_PUBLISH needs for each message. */
uint32_t hs_core_publish_need(const struct hs_publish *p);
/* False if an unsharded HS_CMD_PUBLISH with bodies of `len` bytes should wait, because the cluster
 * is behind. The caller then repeats HS_CMD_PUBLISH_WAITS. Only a step changes the answer. */
bool hs_core_may_publish(const struct hs_core *c, uint32_t len);
/* The pub/sub bytes that this node may have in flight. Split a batch that is longer. */
uint32_t hs_core_publish_window(const struct hs_core *c);
/* How often a peer has stopped taking this node's messages. */
uint64_t hs_core_publish_stalls(const struct hs_core *c);
/* Until this time, the caller should read links with runs only once per period (linger.h). */
hs_mono hs_core_busy_until(const struct hs_core *c);
/* Whether this node and the link's peer both have a zone, and those zones differ. */
bool hs_core_link_crosses_zones(const struct hs_core *c, struct hs_link l);
/* Whether other nodes hold all that this node has published. */
bool hs_core_is_flushed(const struct hs_core *c);
/* The final position of this node's pub/sub stream, for the last save before shutdown. */
struct hs_topo_stream hs_core_last_stream(const struct hs_core *c);

/* Whether the node is leaving its fleet. Its caller must then refuse PUBLISH. */
bool hs_core_is_leaving(const struct hs_core *c);
/* The caller must hold or fail a PUBLISH as hs_rights_of() says, or no member might get it. */
enum hs_own_standing hs_core_standing(const struct hs_core *c);
/* Pub/sub retransmission buffer: HS_FRAME_FLOOR-byte blocks, plus spares for blocks being sent. */
enum { HS_REPAIR_MIB = 32, HS_LENT_BLOCKS_MAX = 8 };
uint8_t *hs_core_runs(const struct hs_core *c);

/* ---- the lent gossip cache ----
 *
 * A gossip section is a range of the gossip cache. A caller with scatter-gather I/O can
 * periodically freeze an immutable copy of that cache, and SEND actions then point into the copy.
 * Without a recent copy, the core copies the entries into each message.
 */

/* The buffer size that hs_core_cache_freeze() needs. */
uint32_t hs_core_cache_max(const struct hs_core_opts *opts);
/* Whether a new copy would save more than it costs. */
bool hs_core_cache_due(const struct hs_core *c);
/* Copies the cache to `to` and returns the length. SENDs use this copy until the next call. */
uint32_t hs_core_cache_freeze(struct hs_core *c, uint8_t *to);

/* Publishes the table for hs_prefilter_gossip(). The core tolerates results from an old table. */
bool hs_core_table_due(const struct hs_core *c);
size_t hs_core_table_size(const struct hs_core *c);
void hs_core_table_write(struct hs_core *c, struct hs_prefilter_table *t);

/* ---- creating and running a core ---- */

size_t hs_core_size(const struct hs_core_opts *opts);

/* Builds a core in `mem`, which must be zeroed, 64-byte aligned and hs_core_size() long. `boot` is
 * the content of nodes.conf, with the local node first, and must fit nodes_max. A new node passes
 * only its ID and shard ID. To destroy the core, free the memory. Returns NULL if
 * opts->commit fails. */
struct hs_core *hs_core_init(void *mem, const struct hs_core_opts *opts,
                             const struct hs_core_conf *conf, const struct hs_topo *boot,
                             struct hs_now now);

/* Applies one event; *out is emptied first. Cost is linear in the message,
 * never in nodes_max. */
void hs_core_step(struct hs_core *c, const struct hs_event *ev, struct hs_now now,
                  struct hs_actions *out);

/* Prefetches the state for a frame that will be processed after `ahead` other events. Call it with
 * ahead = 2, 1 and 0 in turn. `frame` is NULL for a tick. Changes no state. */
void hs_core_expect(const struct hs_core *c, struct hs_link link, const uint8_t *frame,
                    uint32_t len, uint32_t ahead);

/* When the next HS_EV_TICK is due. A late tick is safe. */
hs_mono hs_core_next_tick(const struct hs_core *c);

/* ---- queries ---- */

/* Increases with every change of the topology, except timestamps and new inbound links. */
uint64_t hs_core_version(const struct hs_core *c);
bool hs_core_has_member(struct hs_core *c, const struct hs_node_id *id);
/* Counts the closed links to neighbours. A request for definitions may be lost with such a link. */
uint32_t hs_core_links_lost(const struct hs_core *c);

/* Whether this member of a large cluster has recently been short of CPU time. The caller should
 * then postpone the work that nothing waits for. */
bool hs_core_is_overloaded(const struct hs_core *c);

/* The time until which the caller may batch mesh updates, because this node would not relay them
 * earlier. They must be delivered before the next tick. Heartbeats never wait. */
hs_mono hs_core_news_at(const struct hs_core *c);

/* The vars line of nodes.conf. */
void hs_core_epochs(const struct hs_core *c, uint64_t *current, uint64_t *last_vote);

/* Takes a snapshot of the core. The caller allocates t with the sizes of hs_core_topo_need(). */
void hs_core_topo_need(const struct hs_core *c, uint32_t *nodes, uint32_t *open, uint32_t *strings);
void hs_core_topology(const struct hs_core *c, struct hs_now now, struct hs_topo *t);
/* Refreshes only the unversioned fields of t, at a fifth of the cost. This core must have filled t
 * at its current version. */
void hs_core_topology_again(const struct hs_core *c, struct hs_now now, struct hs_topo *t);

/* Where a fleet's nodes lie in its snapshots. Starts zeroed, and belongs to one core. */
struct hs_core_places {
    uint32_t n, refresh_ix;
    hs_mono refreshed_at;
    uint16_t place[HS_NODES_MAX]; /* by node; valid if `node` points back */
    uint16_t node[HS_NODES_MAX];  /* by place */
    uint8_t marks[HS_NODES_MAX];  /* by place */
};

/* Whether the next two functions apply: in a fleet without slots. */
bool hs_core_has_places(const struct hs_core *c);
/* Like hs_core_topology(), but nodes keep their places from the last call of either function. */
void hs_core_topology_placed(struct hs_core *c, struct hs_now now, struct hs_core_places *v,
                             struct hs_topo *t);
/* Updates t, which has the nodes of that last call, at a cost that depends on the changes. The
 * unversioned fields of other nodes may be a second old. Returns false if t lacks room or too much
 * has changed. The caller must then use hs_core_topology_placed(). */
bool hs_core_topology_patch(struct hs_core *c, struct hs_now now, struct hs_core_places *v,
                            struct hs_topo *t);

/* The topology to write to nodes.conf. A fleet member saves only itself and a few contacts. t has
 * room for hs_core_topo_need(), and for HS_CONTACTS_MAX further nodes. */
enum { HS_CONTACTS_MAX = 32 };
void hs_core_saved_topology(const struct hs_core *c, struct hs_now now, struct hs_topo *t);

/* The id of a node named in a note. */
const struct hs_node_id *hs_core_node_id(const struct hs_core *c, hs_ix node);

/* A node with a valid failure report about a suspect. */
struct hs_accuser {
    struct hs_node_id id;
    int64_t since_ms; /* first report: Unix ms, to the second; 0 if many hours ago */
    int64_t last_ms;  /* latest report: Unix ms, to 1/32 of the node timeout */
};

/* Returns how many nodes report the suspect, and writes up to `max` of them. O(nodes). */
uint32_t hs_core_accusers(const struct hs_core *c, const struct hs_node_id *suspect,
                          struct hs_now now, struct hs_accuser *out, uint32_t max);

/* Counters for metrics and tests, in the order of hs_core_counter_name(). */
uint32_t hs_core_counters(const struct hs_core *c, const uint64_t **values);
const char *hs_core_counter_name(uint32_t i);
uint32_t hs_core_counters_n(void);

enum hs_core_histogram {
    HS_CORE_PONG_MS,       /* time from a PING to its PONG */
    HS_CORE_AGREE_MS,      /* time from the local PFAIL to FAIL, whichever node decides */
    HS_CORE_CHANGE_AGE_MS, /* from the writing of a listed fleet member's record to its arrival */
    HS_CORE_HISTOGRAMS,
};
const struct hs_histogram *hs_core_histogram(const struct hs_core *c, enum hs_core_histogram which);

/* Asserts every invariant. For tests and the simulator. */
void hs_core_check(const struct hs_core *c);
/* Asserts that `copy` equals c's memory, apart from the prefilter's state. Changes `copy`. */
void hs_core_check_same(const struct hs_core *c, void *copy);

#endif
