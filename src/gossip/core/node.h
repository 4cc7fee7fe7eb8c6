/* node.h - what is known of each node, and of each connection.
 *
 * A node is a 16-bit index into six parallel arrays, split by how often a message touches
 * them: `hot` and `cold` for its own messages, `wheel.places` by the timer wheel, `shards`
 * when roles change, `past` and `names` only when it has any: pages that would be all zeros
 * are never touched. Gossip about it is read against `gossip cache.summaries`, and our own gossip
 * is copied from `gossip cache.entries`; in these two it has a place that may change.
 */
#ifndef HEARSAY_CORE_NODE_H
#define HEARSAY_CORE_NODE_H

#include "hearsay/core.h"
#include "hearsay/tags.h"

/* What is new all the time of each place of the gossip cache, apart from its gossip entry. In
 * numbers, and what gossip and digests are read against. */
struct summary {
    uint32_t pong_s;             /* wall s of the last PONG, to us or in gossip; 0 for none */
    uint16_t header_fingerprint; /* of its last PING or PONG (recv_digest.c); 0 for none */
    uint16_t expected_flags;     /* that gossip of a usual node has; 0: look at its entries */
};
_Static_assert(sizeof(struct summary) == 8, "eight to a cache line");

/* One cache line. */
struct hot {
    struct hs_node_id id;
    int64_t pong_received; /* mono ms, 0 for never; pong_at() knows of later ones */
    int64_t ping_sent;     /* mono ms, 0 for none pending */
    uint16_t flags;        /* HS_NODE_* */
    uint16_t cache_pos;
    uint16_t row; /* its failure reports, or NIL16 */
    uint16_t gen; /* of this place; odd while it is used */
};
_Static_assert(sizeof(struct hot) == 64, "one cache line");

/* By its last PING or PONG on this connection: hearsayds show a number for their members. */
enum peer { PEER_UNKNOWN, PEER_HEARSAY, PEER_STOCK };

/* LINK_SECURING: the peer's host has accepted the connection, and the TLS handshake is running. */
enum link_state { LINK_NONE, LINK_CONNECTING, LINK_SECURING, LINK_UP };

/* What a peer understands beyond the base protocol; what it has not shown is
 * never sent to it (a 6.2 drops such a PING, a 7.0 logs a line for each). */
enum ext_level { EXT_NONE, EXT_HOSTNAME_ONLY, EXT_FULL };

/* So many PINGs of one step differ: a level each, and Valkey's own extensions. */
enum { PING_KINDS = EXT_FULL + 2 };

enum { /* cold.name_bits: which of struct names, and of `shards`, are set */
       NAME_HOST = 1,
       NAME_NODE = 2,
       NAME_IPV4 = 4,
       NAME_IPV6 = 8,
       NAME_SHARD = 16, /* sent by the node itself, not derived */
       NAME_ZONE = 32,
       NAME_PORTS = 64, /* one of both, or both */
       NAME_TAGS = 128, /* its struct member_tags */
       NAME_NAMES = NAME_HOST | NAME_NODE | NAME_IPV4 | NAME_IPV6 | NAME_ZONE | NAME_PORTS,
};

/* What shows that a member exists. Only a cluster without slots acts on this. */
enum standing {
    STANDING_HEARD,   /* its own frame, or a record that came without an accusation */
    STANDING_UNHEARD, /* another node lists it, but nothing shows that it runs */
    STANDING_SAVED,   /* only nodes.conf lists it */
    STANDING_MASK,
};

/* Who asked for a handshake with HS_NODE_MEET. */
enum meet { MEET_BY_OPERATOR, MEET_SEED, MEET_CONTACT };

struct cold {
    uint64_t config_epoch;
    int64_t repl_offset;
    int64_t data_received[2]; /* mono ms of the last frame: on their link, on ours */
    int64_t created_at;       /* mono ms; handshakes expire by it */
    int64_t link_up_at;       /* mono ms the outbound link came up */
    int64_t inbound_at;
    int64_t reconnect_at; /* mono ms before which we do not connect again; when we last did */
    uint64_t claim_hash;  /* of the last bitmap found equal to our view */
    struct hs_link outbound, inbound;
    uint32_t claim_ver; /* slots_ver of the claimed owner at that time */
    uint32_t slots_ver; /* changes with every slot won or lost */
    uint16_t master;    /* of a replica; NIL16 if unknown */
    uint16_t slots_n;
    uint16_t dial_gen; /* of the last wish to connect, whoever had this place */
    uint16_t replicas_n;
    uint16_t working_n; /* of them, as of the last survey (replica_migration.c) */
    bool is_split;      /* see past.split_with */
    uint8_t peer;       /* enum peer */
    /* Of its pongs; smooth in eighths of a ms. */
    uint32_t rtt_ms, rtt_min_ms, rtt_smooth;
    uint8_t link_state; /* enum link_state */
    uint8_t ext_level;  /* enum ext_level */
    uint8_t name_bits;
    uint8_t dial_fails; /* in a row, for the pause before the next attempt */
    bool has_inbound, has_rtt;
    unsigned standing : 2;               /* enum standing */
    bool light_ok : 1;                   /* see core_ping() */
    bool lacks_streams : 1;              /* its last header had no HS_ABLE_STREAMS */
    bool fail_queued : 1;                /* this place is in fails.queue, whoever has it */
    bool confirms : 1, needs_voters : 1; /* its last header had HS_ABLE_SLOTLESS, or lacked it */
};
_Static_assert(sizeof(struct cold) == 128, "two cache lines");

/* What most nodes never went through. */
struct past {
    int64_t pfail_at;            /* mono ms PFAIL was set */
    int64_t fail_at;             /* mono ms FAIL was set */
    int64_t reported_healthy_at; /* mono ms a peer last gossiped it as healthy while it was FAIL */
    int64_t voted_at;            /* mono ms we last voted for a replica of it */
    int64_t orphaned_at;         /* mono ms since when a master has no working replica */
    int64_t ended_at;            /* mono ms its links ended; 0 if one has come about since */
    int64_t down_at;             /* mono ms an overlay member was last found down; 0 if unknown */
    int64_t absent_at;           /* mono ms from which a fleet member's reap time counts */
    uint32_t reap_after_ms, process; /* from its record */
    struct hs_key_ids keys;
    uint64_t ack_epoch;   /* of its last vote for us */
    uint16_t split_with;  /* node + 1 that owns what it claims, with the same epoch; 0 none */
    uint16_t split_slot;  /* the first such slot */
    uint16_t voted_for;   /* that replica + 1; 0 none */
    uint16_t failed_by;   /* who counted the reports, we or the sender of FAIL, + 1; 0 if it left */
    bool failed_slotless; /* it became FAIL while we knew no slots */
    bool awaits_release;  /* it may still claim a slot that we have imported (handover.c) */
    bool has_left;
    bool was_saved;             /* it was in nodes.conf at the start */
    uint8_t unknown_n, saved_n; /* such answers in this round of the roll call */
    uint8_t meet;               /* enum meet */
    uint8_t padding;            /* explicit, because nodes.c compares the bytes */
};

/* Where a node stands in the timer wheel. Apart from the rest, since to put it in or take it
 * out touches its neighbours there, of which nothing else is wanted then. */
struct wheel_place {
    uint16_t next, prev, slot; /* NIL16 for none */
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

/* What the core knows of a connection. */
struct link {
    int64_t joined_at; /* mono ms since when the peer is a member, with reads_streams */
    uint32_t gen;
    uint32_t unbound_sender; /* its place among them + 1, 0 for none */
    uint32_t pings_n;        /* outbound: those that wait for a PONG, but for a probe */
    uint32_t asked_stamp;    /* outbound: of the tags that we last asked for */
    uint32_t process;        /* of a named peer */
    uint16_t node;           /* bound to, or NIL16 */
    uint8_t local;           /* index into local_ips */
    bool up, outbound;
    bool probed, reads_hostname; /* see core_probe() */
    bool has_header : 1;         /* the peer has sent a PING or PONG on this link */
    bool reads_mesh : 1;         /* by the peer's last header on this link */
    bool reads_streams : 1;      /* that header had HS_ABLE_STREAMS */
    bool is_meshed : 1;          /* a mesh frame has arrived */
    bool was_greeted : 1; /* outbound: we sent the first mesh frame; inbound: a stranger did */
    bool joins_neighbours : 1;
    bool is_admitted : 1; /* cluster_name.c */
    bool owes_meet : 1;   /* once the peer has shown its ID */
    char peer_ip[HS_IP_LEN];
};

/* The sender in the last message of a connection that is not bound to a member: few are, and
 * not for long. */
struct unbound_sender {
    struct hs_node_id id;
    uint32_t link;
};

#endif
