/* node.h - per-node and per-link state.
 *
 * A node is a 16-bit index into parallel arrays, which are split by access frequency. Each message
 * touches its sender's `hot` and `cold`. `cold` and `past` lie in pools (details.c). `names` is
 * written only when needed, so most of its pages stay untouched. The gossip cache is indexed by
 * hot.cache_pos, which can change.
 */
#ifndef HEARSAY_CORE_NODE_H
#define HEARSAY_CORE_NODE_H

#include "hearsay/core.h"
#include "hearsay/services.h"
#include "hearsay/tags.h"

/* The compact per-node state that incoming gossip and digests are compared with. */
struct summary {
    uint32_t pong_s;             /* Unix time of the last PONG, direct or gossiped, or 0 */
    uint16_t header_fingerprint; /* hash of the node's last header (recv_digest.c); 0 for none */
    uint16_t expected_flags;     /* flags for the gossip fast path; 0 forces the slow path */
};
_Static_assert(sizeof(struct summary) == 8, "eight to a cache line");

struct hot {
    struct hs_node_id id;
    int64_t pong_received; /* mono ms, or 0; pong_at() includes gossiped PONGs */
    int64_t ping_sent;     /* mono ms, 0 for none pending */
    uint16_t flags;        /* HS_NODE_* */
    uint16_t cache_pos;
    uint16_t row; /* index into reports.rows, or NIL16 */
    uint16_t gen; /* generation of this index; odd while in use */
};
_Static_assert(sizeof(struct hot) == 64, "one cache line");

/* Where the node's `cold` and `past` are, and what survives the reuse of its index. */
enum { SHARED_PLACE = 0 };
struct details {
    uint16_t cold, past; /* places in the pools */
    uint16_t dial_gen;   /* generation of the last connection attempt */
    bool fail_queued;    /* the index is in fails.queue */
};

/* The places of a pool. They count from 1, behind SHARED_PLACE. */
struct pool {
    uint16_t *free;
    uint16_t free_n, taken_n;
};

/* PEER_HEARSAY if the peer's last header had a members hash. PEER_STOCK is treated as Redis. */
enum peer { PEER_UNKNOWN, PEER_HEARSAY, PEER_STOCK };

/* LINK_SECURING: the peer's host has accepted the connection, and the TLS handshake is running. */
enum link_state { LINK_NONE, LINK_CONNECTING, LINK_SECURING, LINK_UP };

/* The PING extensions that a peer is known to support (ext.c). */
enum ext_level { EXT_NONE, EXT_HOSTNAME_ONLY, EXT_FULL };

/* Variants of a broadcast PONG: one per level, and one with Valkey's extensions. */
enum { PING_KINDS = EXT_FULL + 2 };

enum { /* bits of cold.name_bits: which optional attributes of a node are set */
       NAME_HOST = 1,
       NAME_NODE = 2,
       NAME_IPV4 = 4,
       NAME_IPV6 = 8,
       NAME_SHARD = 16, /* the shard ID is known */
       NAME_ZONE = 32,
       NAME_PORTS = 64, /* client_port, client_tls_port or both */
       NAME_TAGS = 128, /* the node's struct member_tags is in use */
       NAME_NAMES = NAME_HOST | NAME_NODE | NAME_IPV4 | NAME_IPV6 | NAME_ZONE | NAME_PORTS,
};

/* The evidence that a member exists. Only a slotless cluster uses it. */
enum standing {
    STANDING_HEARD,   /* a frame from the member, or its unsuspected mesh record, has arrived */
    STANDING_UNHEARD, /* a peer lists the member, but nothing shows that the member runs */
    STANDING_SAVED,   /* only nodes.conf lists the member */
    STANDING_MASK,
};

/* Who asked for a handshake. MEET_JOIN marks a placeholder that has no timer of its own. */
enum meet { MEET_BY_OPERATOR, MEET_SEED, MEET_JOIN };

struct cold {
    uint64_t config_epoch;
    int64_t repl_offset;
    int64_t data_received[2]; /* mono ms of the last frame: [0] inbound, [1] outbound link */
    int64_t created_at;       /* mono ms a handshake began; 0 for other nodes */
    int64_t link_up_at;       /* mono ms the outbound link came up */
    int64_t inbound_at;
    int64_t reconnect_at; /* mono ms of the next dial, or of the current link's dial */
    uint64_t claim_hash;  /* hash of the last slot bitmap that matched the local slot table */
    struct hs_link outbound, inbound;
    uint32_t claim_ver; /* the owner's slots_ver when claim_hash was stored */
    uint32_t slots_ver; /* slots.ver when the node last won or lost a slot */
    uint16_t master;    /* a replica's master; NIL16 if unknown */
    uint16_t slots_n;
    uint16_t replicas_n;
    uint16_t working_n; /* working replicas at the last survey (replica_migration.c) */
    bool is_split;      /* see past.split_with */
    uint8_t peer;       /* enum peer */
    /* PING round-trip times. rtt_smooth is in 1/8 ms. */
    uint32_t rtt_ms, rtt_min_ms, rtt_smooth;
    uint8_t link_state; /* enum link_state */
    uint8_t ext_level;  /* enum ext_level */
    uint8_t name_bits;
    uint8_t dial_fails; /* consecutive failures, for the backoff */
    bool has_inbound, has_rtt;
    unsigned standing : 2;               /* enum standing */
    bool light_ok : 1;                   /* light frames may be sent: see ping() */
    bool lacks_streams : 1;              /* the node's last header had no HS_ABLE_STREAMS */
    bool confirms : 1, needs_voters : 1; /* the last header had, or lacked, HS_ABLE_SLOTLESS */
    bool is_stock : 1;                   /* the last header came from Redis or Valkey */
    unsigned compared : 2;               /* enum compared */
};
_Static_assert(sizeof(struct cold) == 128, "two cache lines");

/* Rarely written state, which stays zero for most nodes. */
struct past {
    int64_t pfail_at;            /* mono ms PFAIL was set */
    int64_t unanswered_at;       /* mono ms entry.is_unanswered was set */
    int64_t fail_at;             /* mono ms FAIL was set */
    int64_t reported_healthy_at; /* mono ms a peer last gossiped this FAIL node as healthy */
    int64_t voted_at;            /* mono ms of the local node's last vote to replace this master */
    int64_t orphaned_at;         /* mono ms since when a master has no working replica */
    int64_t ended_at;            /* mono ms the peer closed its links; 0 after a reconnect */
    int64_t down_at;             /* mono ms an overlay member was last found down; 0 if unknown */
    int64_t absent_at;           /* mono ms a fleet member went down; starts the removal timer */
    int64_t suspect_at;          /* mono ms a fleet first suspected the current record, or 0 */
    int64_t lost_at;             /* mono ms the suspect's silence began, as far as is known */
    int64_t split_at;            /* mono ms the suspect was last part of a split, or 0 */
    int64_t keeps_until;         /* mono ms until which the silence may be this node's fault */
    int64_t shunned_until;       /* mono ms before which a fleet member is no successor */
    int64_t returns_by;          /* mono ms at which a restarting member's grace ends, or 0 */
    int64_t reset_at;            /* mono ms a new process last followed a silent failure, or 0 */
    struct hs_key_ids keys;      /* unused if the entry has_texts */
    uint64_t failed_version; /* the record of a fleet member's last verdict, or 0 once passed on */
    uint64_t voted_epoch;    /* epoch of the last local vote for a replica of this overlay member */
    uint64_t ack_epoch;      /* the epoch in which this voter last voted for the local node */
    uint16_t split_with;     /* index + 1 of a rival slot owner with the same epoch, or 0 */
    uint16_t split_slot;     /* the first contested slot */
    uint16_t voted_for;      /* index + 1 of the replica that got our vote, or 0 */
    uint16_t failed_by;      /* index + 1 of the node that decided FAIL; 0 if removed */
    bool failed_slotless;    /* the node became FAIL while no slots were known */
    bool awaits_release;     /* the node may still claim a slot imported from it (handover.c) */
    bool has_left;
    bool is_referenced; /* another node's split_with, voted_for or failed_by may name this node */
    bool was_saved;     /* the node was in nodes.conf at start-up */
    uint8_t unknown_n, saved_n; /* HS_ROLL_UNKNOWN and HS_ROLL_SAVED answers this round */
    uint8_t meet;               /* enum meet */
    bool has_services;          /* the node's struct member_services is in use */
};

/* A node's timer. Stored separately, so that relinking does not load other nodes' state. */
struct wheel_place {
    uint16_t next, prev, slot; /* NIL16 for none */
};

/* A node's address. Most IP addresses are short, so the rest of a longer one is stored apart. */
enum { IP_HEAD_LEN = 16 };
struct short_address {
    char ip_head[IP_HEAD_LEN]; /* padded with zeros; without a NUL if there is a tail */
    uint16_t port, pport, cport;
};

struct ip_tail {
    char text[HS_IP_LEN - IP_HEAD_LEN];
};

struct names {
    char client_ipv6[HS_IP_LEN];
    char client_ipv4[16];
    char hostname[HS_HOSTNAME_MAX + 1];
    char nodename[HS_HOSTNAME_MAX + 1];
    char zone[HS_HOSTNAME_MAX + 1];
    uint16_t client_port, client_tls_port;
};

struct member_tags {
    uint32_t stamp, size;
    char text[HS_TAGS_SIZE];
};

struct member_services {
    uint16_t size; /* size of `text`, including the NUL */
    bool is_drained;
    char text[HS_SERVICES_SIZE];
};

struct link {
    int64_t joined_at; /* mono ms the peer became a member; valid with reads_streams */
    uint32_t gen;
    uint32_t unbound_sender; /* index + 1 into unbound_senders, or 0 */
    uint32_t pings_n;        /* outbound: unanswered PINGs, excluding core_probe() */
    uint32_t asked_stamp;    /* outbound: the version of the peer's tags last requested */
    uint32_t process;        /* the peer's HS_OFF_PROCESS */
    uint16_t node;           /* the bound node, or NIL16 */
    uint8_t local;           /* index into local_ips */
    bool up, outbound;
    bool probed, reads_hostname; /* see core_probe() */
    bool has_header : 1;         /* the peer has sent a PING or PONG on this link */
    bool reads_mesh : 1;         /* the peer's last header showed sparse mesh support */
    bool reads_streams : 1;      /* the peer's last header had HS_ABLE_STREAMS */
    bool is_hearsay : 1;         /* the peer has shown that it is hearsayd (link_marks.c) */
    bool owes_marks : 1;         /* outbound: the peer needs what the folded PING lacked */
    bool has_sent_meet : 1;      /* outbound: a link carries one MEET at most (meeting.c) */
    bool is_meshed : 1;          /* a mesh frame has arrived */
    bool was_greeted : 1; /* first mesh frame sent (outbound), or received from a non-member */
    bool joins_neighbours : 1;
    bool is_admitted : 1; /* the peer passed the check of core_admit() */
    char peer_ip[HS_IP_LEN];
};

/* The last sender ID on a link that is not bound to a member yet. */
struct unbound_sender {
    struct hs_node_id id;
    uint32_t link;
};

#endif
