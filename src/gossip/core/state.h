/* state.h - struct hs_core, its bounds, and the short questions to it.
 *
 * Memory: one block, carved once (memory.c).
 */
#ifndef HEARSAY_CORE_STATE_H
#define HEARSAY_CORE_STATE_H

#include "counters.h"
#include "fleet/fleet.h"
#include "heartbeat/prefilter_state.h"
#include "mesh/mesh.h"
#include "parts.h"

#include <string.h>

enum {
    SELF = 0,                     /* the local node's index */
    NIL16 = 0xffff,               /* no node, no row, no slot of the wheel */
    TICK_MS = 100,                /* the stock servers' cron */
    SLICE_FAILS_MAX = 2048,       /* FAIL messages in a part of a tick: milliseconds of work */
    BLACKLIST_MAX = 256,          /* the oldest entry gives way, counted */
    FAILED_HANDSHAKES_MAX = 1024, /* the oldest gives way */
    LOCAL_IPS_MAX = 32,
    /* A digest is smaller than the gossip it stands for, but in the smallest clusters. */
    EXT_BYTES_MAX = 5 * (8 + 256) + 2 * 16 + 48 + BLACKLIST_MAX * 56 + 64 + HS_EXT_TAGS_MAX +
                    HS_EXT_LIFE_MAX + HS_EXT_ROLL_CALL_MAX,
    NOTES_MAX = 256,       /* of one step; more are dropped, counted */
    REPORT_NOTES_MAX = 16, /* once a step has so many, who accuses whom is not noted */
    WALL_SLACK_MS = 100,   /* a smaller jump of the wall clock does not move what is shown */
    PAUSE_MS_MIN = 500,
    /* Standing still for this part of a node timeout puts suspicion off. */
    PAUSE_TIMEOUT_PART = 4,
};

/* A cluster that took a new epoch every microsecond would need 146,000 years
 * to get here. What claims more would soon wrap everybody's counter to 0. */
#define EPOCH_MAX ((uint64_t)1 << 62)

/* A moment that never comes, to which times can still be added. */
#define NEVER (INT64_MAX / 2)

struct hs_core {
    /* What nearly every step reads or writes comes first and side by side, up to
     * the header and extensions we send: see hs_core_expect(). */
    struct hs_core_opts opts;
    struct hs_prng prng;

    /* Of the step under way; see hs_core_step(). */
    struct hs_now now;
    int64_t wall_ahead_ms; /* of mono, for moments that are shown; see follow_wall() */
    struct hs_actions *out;
    uint32_t notes_n; /* so far in this step */
    struct pause pause;

    /* The nodes (nodes.c, removal.c): arrays by node, as node.h explains. */
    struct hot *hot;
    struct cold *cold;
    struct past *past;
    struct hs_node_id *shards; /* shard ids have the form of a node's */
    struct names *names;
    uint32_t nodes_n;    /* known, the local node included */
    uint16_t nodes_hi;   /* places ever used */
    bool own_ip_learned; /* in this life */
    uint16_t *free_nodes;
    uint32_t free_n;
    uint32_t handshakes_n;
    struct cache cache;
    struct order order;
    struct index index;
    struct members members;
    struct full_gossip full_gossip;
    uint16_t *
        found; /* the places, then the nodes, of the section that is being read (gossip_reader.c) */
    struct link *links;
    struct unbound_sender *unbound_senders; /* without gaps */
    uint32_t unbound_senders_n, local_ips_n;

    /* Counted as nodes change: core_node_account(). */
    uint32_t voters_n, voters_down_n; /* masters with slots; PFAIL or FAIL ones */
    uint32_t with_replicas_n;         /* masters that have any */
    uint32_t stock_n;                 /* of PEER_STOCK */
    uint32_t replaced_masters_n;      /* FAIL or replicas now, without slots, but with replicas */

    struct state state;
    uint64_t current_epoch;
    uint64_t sent_epoch; /* the current epoch of our last message: never less again */

    struct election election;
    struct manual manual;
    int64_t offset_at; /* mono ms of the fronted store's last report; 0 never */
    int64_t survey_at; /* mono ms before which no replica migration is considered
                          (replica_migration.c) */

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

    /* Our header as of the last durable change, and extensions (messages.c, ext.c). */
    bool hdr_due;
    uint32_t blacklist_n, strangers_n, second_addresses_n; /* the tables are below */
    uint32_t failed_handshakes_n;                          /* ever */
    _Alignas(64) uint8_t hdr[HS_HDR_LEN];
    struct ext ext;

    struct hs_core_conf conf;
    struct saves saves;
    struct parsing parsing;
    struct announcement announcement;
    struct wheel wheel;
    struct vote vote;
    struct member_tags *tags; /* by node */
    struct slotless slotless;
    struct roll_call roll;
    struct fleet fleet;
    char local_ips[LOCAL_IPS_MAX][HS_IP_LEN];
    struct hs_histogram histograms[HS_CORE_HISTOGRAMS];
    struct blacklisted blacklist[BLACKLIST_MAX];
    struct stranger strangers[HS_TOPO_FOREIGN_MAX];
    struct second_address second_addresses[HS_TOPO_SECOND_MAX];
    struct failed_handshake *failed_handshakes; /* a ring of FAILED_HANDSHAKES_MAX */
    struct slots slots;
};

/* Whether each link starts with a TLS handshake. */
static inline bool is_bus_secure(const struct hs_core *c)
{
    return c->conf.tls_cluster || c->conf.has_key;
}

static inline bool is_dialling(const struct hs_core *c, uint32_t ix)
{
    return c->cold[ix].link_state == LINK_CONNECTING || c->cold[ix].link_state == LINK_SECURING;
}

static inline bool is_voter(const struct hs_core *c, uint32_t ix)
{
    return (c->hot[ix].flags & HS_NODE_MASTER) != 0 && c->cold[ix].slots_n > 0;
}

/* Whether FAIL follows the rule of slotless.c. Guards and agents judge each other themselves. */
static inline bool is_slotless(const struct hs_core *c)
{
    return c->voters_n == 0 && c->state.size == 0 && !c->conf.is_monitor;
}

static inline bool has_flag(const struct hs_core *c, uint32_t ix, uint16_t flag)
{
    return (c->hot[ix].flags & flag) != 0;
}

static inline bool core_has_shard(const struct hs_core *c, uint32_t ix)
{
    return (c->cold[ix].name_bits & NAME_SHARD) != 0;
}

/* A peer may call somebody master and replica at once. The node's own header
 * will settle it; until then it is a master. */
static inline uint16_t one_role(uint16_t flags)
{
    return (uint16_t)((flags & HS_NODE_MASTER) != 0 ? flags & ~HS_NODE_SLAVE : flags);
}

static inline bool is_used(const struct hs_core *c, uint32_t ix)
{
    return c->hot[ix].gen % 2 == 1;
}

static inline bool i_am_master(const struct hs_core *c)
{
    return has_flag(c, SELF, HS_NODE_MASTER);
}

/* Is it of our own shard, as far as we know? */
static inline bool shares_our_master(const struct hs_core *c, uint32_t ix)
{
    uint16_t mine = c->cold[SELF].master, its = c->cold[ix].master;

    return (mine == NIL16 ? SELF : mine) == (its == NIL16 ? ix : its);
}

/* Our last attempt to connect there failed. */
static inline bool is_out_of_reach(const struct hs_core *c, uint32_t ix)
{
    return c->cold[ix].link_state != LINK_UP && c->cold[ix].dial_fails > 0;
}

/* The last sign of life on either link; mono ms. */
static inline int64_t last_data_received(const struct hs_core *c, uint32_t ix)
{
    const int64_t *at = c->cold[ix].data_received;

    return at[0] > at[1] ? at[0] : at[1];
}

/* Did its connections end at the other end, with no data from it since? */
static inline bool links_ended(const struct hs_core *c, uint32_t ix)
{
    int64_t ended_at = c->past[ix].ended_at;

    return ended_at != 0 && ended_at >= last_data_received(c, ix);
}

/* Four neighbours in one comparison. */
static inline uint64_t load_four(const uint16_t *p)
{
    uint64_t v;

    memcpy(&v, p, sizeof(v));
    return v;
}

static inline int64_t later(int64_t a, int64_t b)
{
    return a > b ? a : b;
}

static inline int64_t sooner(int64_t a, int64_t b)
{
    return a < b ? a : b;
}

/* Its last PONG, to us or in gossip; mono ms, 0 for never. */
static inline int64_t pong_at(const struct hs_core *c, uint32_t ix)
{
    uint32_t pong_s = c->cache.summaries[c->hot[ix].cache_pos].pong_s;
    int64_t at = pong_s == 0 ? 0 : (int64_t)pong_s * 1000 - c->wall_ahead_ms;

    return at > c->hot[ix].pong_received ? at : c->hot[ix].pong_received;
}

/* The gossip entry at a place of the gossip cache; the time of a PONG is added to copies. */
static inline uint8_t *cache_at(const struct hs_core *c, uint32_t pos)
{
    return c->cache.entries + (size_t)pos * HS_GOSSIP_LEN;
}

/* That of a node. */
static inline uint8_t *cache_of(const struct hs_core *c, uint32_t ix)
{
    return cache_at(c, c->hot[ix].cache_pos);
}

/* Do we send digests to other hearsayds (digest.c)? */
static inline bool core_digests(const struct hs_core *c)
{
    return c->conf.digest_nodes != 0 && c->members.n >= c->conf.digest_nodes;
}

static inline uint64_t core_members_hash(const struct hs_core *c)
{
    return core_digests(c) ? c->members.hash : 0;
}

/* Room for the messages of this step. */
static inline uint32_t core_bytes_left(const struct hs_core *c)
{
    return c->out->bytes_max - c->out->bytes_n;
}

/* What core_msg_begin() began is this long. Returns where it is. */
static inline uint32_t core_msg_end(struct hs_core *c, uint32_t len)
{
    uint32_t off = c->out->bytes_n;

    HS_ASSERT(len <= core_bytes_left(c));
    c->out->bytes_n += len;
    return off;
}

/* The 64 bits of a bitmap from bit `s` on. Written out, this is one load. */
static inline uint64_t core_slots_word(const uint8_t *bitmap, uint32_t s)
{
    const uint8_t *p = bitmap + s / 8;

    return (uint64_t)p[0] | (uint64_t)p[1] << 8 | (uint64_t)p[2] << 16 | (uint64_t)p[3] << 24 |
           (uint64_t)p[4] << 32 | (uint64_t)p[5] << 40 | (uint64_t)p[6] << 48 |
           (uint64_t)p[7] << 56;
}

/* Another master, another election: the last one's times do not bind it. */
static inline void core_election_reset(struct hs_core *c)
{
    c->election.phase = ELECTION_NONE;
    c->election.shard_wait_until = 0;
    c->election.held_until = 0;
}

/* Something a topology shows has changed; something saved has changed. */
static inline void core_changed(struct hs_core *c)
{
    c->version++;
}

static inline void core_want_save(struct hs_core *c)
{
    c->version++;
    c->saves.wanted = true;
}

/* The change must be durable before anything we send depends on it. */
static inline void core_want_sync(struct hs_core *c)
{
    core_want_save(c);
    c->saves.sync_wanted = true;
    c->hdr_due = true;
}

#endif
