/* state.h - struct hs_core, its limits and inline accessors. memory.c lays out its memory.
 *
 * At cluster-nodes-max, a new node is not added, and a line is logged. Connection attempts, PINGs
 * and FAIL messages are limited per 10 ms, and the rest is postponed.
 */
#ifndef HEARSAY_CORE_STATE_H
#define HEARSAY_CORE_STATE_H

#include "cluster/election/election_state.h"
#include "cluster/membership/meeting_state.h"
#include "cluster/restart/restart_state.h"
#include "counters.h"
#include "fleet/fleet.h"
#include "overlay/mesh.h"
#include "parts.h"
#include "table/growing.h"
#include "table/prefilter_state.h"

#include <string.h>

enum {
    SELF = 0,                     /* the local node's index */
    NIL16 = 0xffff,               /* no node, no row, no slot of the wheel */
    TICK_MS = 100,                /* the period of clusterCron() in Redis */
    SLICE_FAILS_MAX = 2048,       /* FAIL messages per tick slice: milliseconds of work */
    BLACKLIST_MIN = 256,          /* entries of the blacklist, if nodes_max is smaller */
    PING_BANS_MAX = 256,          /* further bans take turns */
    FAILED_HANDSHAKES_MAX = 1024, /* overflow evicts the oldest entry */
    LOCAL_IPS_MAX = 32,
    GOSSIP_ENTRIES_MIN = 3, /* per gossip section, as in Redis */
    /* A digest uses the space of the gossip that it replaces, plus a margin for tiny clusters. */
    EXT_BYTES_MAX = 5 * (8 + 256) + 2 * 16 + 48 + PING_BANS_MAX * 56 + 64 + HS_EXT_TAGS_MAX +
                    HS_EXT_LIFE_MAX + HS_EXT_ROLL_CALL_MAX,
    NOTES_MAX = 256,       /* per step; further notes are dropped and counted */
    REPORT_NOTES_MAX = 16, /* a step with this many notes logs no more failure reports */
    WALL_SLACK_MS = 100,   /* smaller wall clock jumps are ignored */
};

/* Higher epochs are rejected, because they could make the counter wrap. One epoch per microsecond
 * would take 146,000 years to reach this limit. */
#define EPOCH_MAX ((uint64_t)1 << 62)

/* An infinite deadline, with headroom so that adding a duration cannot overflow. */
#define NEVER (INT64_MAX / 2)

/* A ring of the nodes that have changed since the last snapshot. After an overflow, the next
 * snapshot shows every node again. */
enum { CHANGES_MAX = 8192 };

struct changes {
    uint64_t n, read_n;
    uint16_t nodes[CHANGES_MAX];
};

/* load/lateness.c */
struct delay {
    int64_t ms, decays_at;
    int64_t series_until; /* a wait before this time continues the series */
    int64_t series_n;     /* waits in that series */
    int64_t contended_until;
};

struct hs_core {
    /* The fields up to `ext` are used by most steps, and hs_core_expect() prefetches them. */
    struct hs_core_opts opts;
    struct hs_prng prng;
    const struct protocol *protocol; /* common.h */
    const struct above *above;       /* table.h */

    /* The current step. */
    struct hs_now now;
    int64_t wall_ahead_ms; /* wall minus monotonic time: see follow_wall() */
    struct hs_actions *out;
    uint32_t notes_n; /* log notes emitted so far in this step */
    struct pause pause;
    struct delay delay;

    /* The nodes (nodes.c, removal.c): arrays by node, as node.h explains. */
    struct hot *hot;
    struct details *details;
    struct cold *colds; /* by place: use cold_of() and edit_cold() */
    struct past *pasts; /* by place: use past_of() and edit_past() */
    struct pool cold_pool, past_pool;
    struct short_address *addresses;
    struct ip_tail *ip_tails;
    struct hs_node_id *shards; /* shard IDs have the format of node IDs */
    struct names *names;
    uint32_t nodes_n;    /* known nodes, including the local node */
    uint16_t nodes_hi;   /* the highest index ever used, plus 1 */
    bool own_ip_learned; /* this process has learned its own IP address */
    uint16_t *free_nodes;
    uint32_t free_n;
    uint32_t handshakes_n;
    struct cache cache;
    struct order order;
    struct index index;
    struct members members;
    struct full_gossip full_gossip;
    uint16_t *found; /* scratch space of gossip_reader.c: one element per entry */
    struct link *links;
    struct unbound_sender *unbound_senders; /* a dense array */
    uint32_t unbound_senders_n, local_ips_n;

    /* Totals that are maintained incrementally (nodes.c). */
    uint32_t voters_n, voters_down_n; /* masters with slots; PFAIL or FAIL ones */
    uint32_t with_replicas_n;         /* nodes that have replicas */
    uint32_t stock_n;                 /* nodes with PEER_STOCK */
    uint32_t replaced_masters_n;      /* failed or demoted, with no slots but still with replicas */

    struct state state;
    uint64_t current_epoch;
    uint64_t sent_epoch; /* the current epoch in the last message sent */

    struct election election;
    struct manual manual;
    struct comparison comparison;
    struct withholding withholding;
    int64_t offset_at; /* mono ms of the data store's last offset report, or 0 */
    int64_t survey_at; /* mono ms of the next survey in replica_migration.c */

    struct reports reports;
    struct fails fails;
    struct tick tick;
    struct turn turn;
    struct overdue overdue[OVERDUE_MAX];
    struct ping_queue ping_queue;

    struct drop drop;
    struct mesh mesh;
    uint64_t version;
    uint64_t sent[HS_MSG_TYPES], received[HS_MSG_TYPES];
    uint64_t counters[COUNTERS_N];

    /* This node's encoded header (durable state only) and extensions (messages.c, ext.c). */
    bool hdr_due;
    uint32_t strangers_n, second_addresses_n; /* entries in use in the tables below */
    uint32_t failed_handshakes_n;             /* total ever added */
    struct blacklist blacklist;
    _Alignas(64) uint8_t hdr[HS_HDR_LEN];
    struct ext ext;

    struct hs_core_conf conf;
    struct saves saves;
    struct parsing parsing;
    struct announcement announcement;
    struct wheel wheel;
    struct vote vote;
    struct succession succession;
    struct meeting meeting;
    struct member_tags *tags;         /* indexed by node */
    struct member_services *services; /* indexed by node */
    struct list_trust list;
    struct slotless slotless;
    struct roll_call roll;
    struct own own;
    struct contacts contacts;
    struct fleet fleet;
    char local_ips[LOCAL_IPS_MAX][HS_IP_LEN];
    struct hs_histogram histograms[HS_CORE_HISTOGRAMS];
    struct stranger strangers[HS_TOPO_FOREIGN_MAX];
    struct second_address second_addresses[HS_TOPO_SECOND_MAX];
    struct failed_handshake *failed_handshakes; /* a ring of FAILED_HANDSHAKES_MAX */
    struct slots slots;
    struct changes changes;
    struct growing growing[GROWING_TABLES];
};

/* The result may be the shared copy, which does not show later edits. Only a fleet member without
 * a watch can have the shared `cold`. */
static inline const struct cold *cold_of(const struct hs_core *c, uint32_t ix)
{
    return &c->colds[c->details[ix].cold];
}

static inline const struct past *past_of(const struct hs_core *c, uint32_t ix)
{
    return &c->pasts[c->details[ix].past];
}

/* details.c */
void core_cold_unshare(struct hs_core *c, uint32_t ix);
void core_past_unshare(struct hs_core *c, uint32_t ix);

/* The result is valid until the node's next record, or its removal. */
static inline struct cold *edit_cold(struct hs_core *c, uint32_t ix)
{
    if (c->details[ix].cold == SHARED_PLACE)
        core_cold_unshare(c, ix);
    return &c->colds[c->details[ix].cold];
}

static inline struct past *edit_past(struct hs_core *c, uint32_t ix)
{
    if (c->details[ix].past == SHARED_PLACE)
        core_past_unshare(c, ix);
    return &c->pasts[c->details[ix].past];
}

/* Whether each link starts with a TLS handshake. */
static inline bool is_bus_secure(const struct hs_core *c)
{
    return c->conf.tls_cluster || c->conf.has_key;
}

static inline bool is_dialling(const struct hs_core *c, uint32_t ix)
{
    return cold_of(c, ix)->link_state == LINK_CONNECTING ||
           cold_of(c, ix)->link_state == LINK_SECURING;
}

static inline bool is_voter(const struct hs_core *c, uint32_t ix)
{
    return (c->hot[ix].flags & HS_NODE_MASTER) != 0 && cold_of(c, ix)->slots_n > 0;
}

/* Whether slotless.c decides FAIL, as in a cluster without slots. Never for guards and agents. */
static inline bool is_slotless(const struct hs_core *c)
{
    return c->voters_n == 0 && c->state.size == 0 && !c->conf.is_monitor;
}

static inline bool has_flag(const struct hs_core *c, uint32_t ix, uint16_t flag)
{
    return (c->hot[ix].flags & flag) != 0;
}

/* Treats a node with both role flags as a master, until its own header arrives. */
static inline uint16_t one_role(uint16_t flags)
{
    return (uint16_t)((flags & HS_NODE_MASTER) != 0 ? flags & ~HS_NODE_SLAVE : flags);
}

static inline bool is_used(const struct hs_core *c, uint32_t ix)
{
    return c->hot[ix].gen % 2 == 1;
}

static inline bool core_is_filtered(const struct hs_core *c, uint16_t type)
{
    return c->drop.type == type || c->drop.type == -2;
}

static inline bool i_am_master(const struct hs_core *c)
{
    return has_flag(c, SELF, HS_NODE_MASTER);
}

/* Whether node ix is in the local node's shard, judged by replication rather than by shard ID. */
static inline bool shares_our_master(const struct hs_core *c, uint32_t ix)
{
    uint16_t mine = cold_of(c, SELF)->master, its = cold_of(c, ix)->master;

    return (mine == NIL16 ? SELF : mine) == (its == NIL16 ? ix : its);
}

/* Whether the last attempt to connect to the node failed. */
static inline bool is_out_of_reach(const struct hs_core *c, uint32_t ix)
{
    return cold_of(c, ix)->link_state != LINK_UP && cold_of(c, ix)->dial_fails > 0;
}

/* The last sign of life on either link; mono ms. */
static inline int64_t last_data_received(const struct hs_core *c, uint32_t ix)
{
    const int64_t *at = cold_of(c, ix)->data_received;

    return at[0] > at[1] ? at[0] : at[1];
}

/* Whether the peer has closed a link, and has sent nothing since. */
static inline bool links_ended(const struct hs_core *c, uint32_t ix)
{
    int64_t ended_at = past_of(c, ix)->ended_at;

    return ended_at != 0 && ended_at >= last_data_received(c, ix);
}

static inline int64_t later(int64_t a, int64_t b)
{
    return a > b ? a : b;
}

static inline int64_t sooner(int64_t a, int64_t b)
{
    return a < b ? a : b;
}

/* The node's last PONG, direct or gossiped, in mono ms; 0 for never. */
static inline int64_t pong_at(const struct hs_core *c, uint32_t ix)
{
    uint32_t pong_s = c->cache.summaries[c->hot[ix].cache_pos].pong_s;
    int64_t at = pong_s == 0 ? 0 : (int64_t)pong_s * 1000 - c->wall_ahead_ms;

    return at > c->hot[ix].pong_received ? at : c->hot[ix].pong_received;
}

/* The cached gossip entry at a position, without its PONG time. A fleet member has no entries. */
static inline uint8_t *cache_at(const struct hs_core *c, uint32_t pos)
{
    return c->cache.entries + (size_t)pos * HS_GOSSIP_LEN;
}

static inline uint8_t *cache_of(const struct hs_core *c, uint32_t ix)
{
    return cache_at(c, c->hot[ix].cache_pos);
}

/* Whether the cluster is large enough for digests (digest.c). In a sparse mesh, they serve the
 * members that have direct links. */
static inline bool core_digests(const struct hs_core *c)
{
    return c->conf.digest_nodes != 0 && c->members.n >= c->conf.digest_nodes;
}

static inline uint64_t core_members_hash(const struct hs_core *c)
{
    return core_digests(c) ? c->members.hash : 0;
}

/* The free space in this step's output buffer. */
static inline uint32_t core_bytes_left(const struct hs_core *c)
{
    return c->out->bytes_max - c->out->bytes_n;
}

/* Commits the message that core_msg_begin() started. Returns its offset in the output. */
static inline uint32_t core_msg_end(struct hs_core *c, uint32_t len)
{
    uint32_t off = c->out->bytes_n;

    HS_ASSERT(len <= core_bytes_left(c));
    c->out->bytes_n += len;
    return off;
}

/* Reads 64 bits of a bitmap from bit `s` on. Compilers reduce this to one load. */
static inline uint64_t core_slots_word(const uint8_t *bitmap, uint32_t s)
{
    const uint8_t *p = bitmap + s / 8;

    return (uint64_t)p[0] | (uint64_t)p[1] << 8 | (uint64_t)p[2] << 16 | (uint64_t)p[3] << 24 |
           (uint64_t)p[4] << 32 | (uint64_t)p[5] << 40 | (uint64_t)p[6] << 48 |
           (uint64_t)p[7] << 56;
}

/* Clears the election's timers after a change of role or master. */
static inline void core_election_reset(struct hs_core *c)
{
    c->election.phase = ELECTION_NONE;
    c->election.shard_wait_until = 0;
    c->election.held_until = 0;
}

/* Marks the topology as changed. Use core_want_save() if nodes.conf is also affected. */
static inline void core_changed(struct hs_core *c)
{
    c->version++;
}

/* Marks a change of what a snapshot shows of one node: its presence, or a versioned field. Without
 * this mark, a fleet's snapshots keep the old value. */
static inline void core_node_changed(struct hs_core *c, uint32_t ix)
{
    struct changes *j = &c->changes;

    c->version++;
    if (j->n == j->read_n || j->nodes[(j->n - 1) % CHANGES_MAX] != ix)
        j->nodes[j->n++ % CHANGES_MAX] = (uint16_t)ix;
}

static inline void core_all_nodes_changed(struct hs_core *c)
{
    c->version++;
    c->changes.n += CHANGES_MAX + 1;
}

static inline void core_want_save(struct hs_core *c)
{
    c->version++;
    c->saves.wanted = true;
}

/* Requests a save that must be durable before any outgoing message reflects the change. */
static inline void core_want_sync(struct hs_core *c)
{
    core_want_save(c);
    c->saves.sync_wanted = true;
    c->hdr_due = true;
}

/* Converts monotonic ms to Unix ms. 0, which means "never", stays 0. */
static inline int64_t wall_of(const struct hs_core *c, int64_t mono_ms)
{
    return mono_ms == 0 ? 0 : mono_ms + c->wall_ahead_ms;
}

#endif
