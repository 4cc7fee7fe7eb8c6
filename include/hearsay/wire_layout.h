/* wire_layout.h - the sizes, offsets, message types and flags of the cluster bus.
 * Part of wire.h, which states the rules for threads, errors and memory. */
#ifndef HEARSAY_WIRE_LAYOUT_H
#define HEARSAY_WIRE_LAYOUT_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum {
    HS_ID_LEN = 40,
    HS_IP_LEN = 46, /* text with its NUL, as INET6_ADDRSTRLEN */
    HS_SLOTS = 16384,
    HS_SLOTS_BYTES = HS_SLOTS / 8,
    HS_HDR_LEN = 2256,
    HS_LIGHT_HDR_LEN = 16,
    HS_GOSSIP_LEN = 104,
    HS_FAIL_LEN = HS_HDR_LEN + HS_ID_LEN,
    HS_UPDATE_LEN = HS_HDR_LEN + 8 + HS_ID_LEN + HS_SLOTS_BYTES,
    HS_FRAME_PEEK = 14,    /* bytes hs_wire_frame_len() needs at most */
    HS_HOSTNAME_MAX = 255, /* characters of a host name or node name */
    /* hearsayd accepts frames up to this size in a cluster of any size. */
    HS_FRAME_FLOOR = 1024 * 1024,
    HS_PUBLISH_MAX = HS_FRAME_FLOOR - HS_HDR_LEN - 8, /* channel and message together */
};

/* Field offsets in a frame (HS_OFF_), a gossip entry (HS_G_) and an extension (HS_X_). */
enum {
    HS_OFF_SIG = 0,
    HS_OFF_TOTLEN = 4,
    HS_OFF_VER = 8,
    HS_OFF_PORT = 10,
    HS_OFF_TYPE = 12,
    HS_OFF_COUNT = 14,
    HS_OFF_CURRENT_EPOCH = 16,
    HS_OFF_CONFIG_EPOCH = 24,
    HS_OFF_OFFSET = 32,
    HS_OFF_SENDER = 40,
    HS_OFF_SLOTS = 80,
    HS_OFF_SLAVEOF = 2128,
    HS_OFF_MYIP = 2168,
    HS_OFF_EXTENSIONS = 2214,
    /* hearsay uses the middle of the reserved bytes, because Redis allocates from both ends. */
    HS_OFF_READS_FOLDED = 2216, /* hearsay only: 1; the sender reads HS_OFF_FOLDED */
    HS_OFF_FLEET = 2217,        /* hearsay only: HS_FLEET_* */
    HS_OFF_TAGS_STAMP = 2218,   /* hearsay only: 31-bit tags version, and HS_STAMP_ASKS */
    HS_OFF_ABILITIES = 2222,    /* hearsay only: HS_ABLE_* */
    HS_OFF_MESH = 2223,         /* hearsay only: enum hs_wire_mesh */
    HS_OFF_MEMBERS = 2224,      /* hearsay only: a hash of the member IDs, or 0 */
    HS_OFF_MODE = 2232,         /* hearsay only: enum hs_wire_mode */
    /* hearsay only, in a PUBLISH: its sequence number in a stream plus 1, or 0. */
    HS_OFF_PUBLISH_END = 2234,
    HS_OFF_PUBLISH_INCARNATION = HS_OFF_MEMBERS,
    /* hearsay only, except in PUBLISH: ms since the sender became a member, 32 bits. */
    HS_OFF_MEMBER_MS = HS_OFF_PUBLISH_END,
    /* hearsay only, if bytes 2216 to 2223 are zero: the marks in one byte (wire_marks.h). */
    HS_OFF_FOLDED = HS_OFF_PUBLISH_END,
    /* hearsay only, in a PING, PONG or MEET of a node that has a cluster name. */
    HS_OFF_CLUSTER_NAME = 2238, /* a hash of the name, 32 bits; 0 for none */
    HS_OFF_PROCESS = 2242,      /* 32 random bits that tell processes with one node ID apart */
    HS_OFF_PPORT = 2246,
    HS_OFF_CPORT = 2248,
    HS_OFF_FLAGS = 2250,
    HS_OFF_STATE = 2252,
    HS_OFF_MFLAGS = 2253,
    HS_OFF_READS_ASKS = 2255, /* hearsay only: 1; the sender takes part in asks */
    HS_G_ID = 0,
    HS_G_PING_SENT = 40,
    HS_G_PONG_RECEIVED = 44,
    HS_G_IP = 48,
    HS_G_PORT = 94,
    HS_G_CPORT = 96,
    HS_G_FLAGS = 98,
    HS_G_PPORT = 100,
    HS_OFF_FAIL_ID = 2256,
    HS_OFF_UPDATE_EPOCH = 2256,
    HS_OFF_UPDATE_ID = 2264,
    HS_OFF_UPDATE_SLOTS = 2304,
    HS_OFF_MODULE_ID = 2256, /* 8 opaque bytes, in the sender's byte order */
    HS_OFF_MODULE_LEN = 2264,
    HS_OFF_MODULE_TYPE = 2268,
    HS_OFF_MODULE_DATA = 2269,
    HS_X_LEN = 0, /* the length of the extension, including its header */
    HS_X_TYPE = 4,
    HS_X_DATA = 8,
    HS_X_FORGOTTEN_TTL = HS_ID_LEN, /* 64-bit seconds; the offset is relative to HS_X_DATA */
    HS_X_DIGEST_WALL = 0,           /* the sender's clock, seconds, 32 bits */
    HS_X_DIGEST_COUNT = 4,          /* members, 16 bits */
    HS_X_DIGEST_ENTRIES = 8,        /* one entry per member */
    HS_DIGEST_ENTRY_LEN = 4,        /* 16 bits each: PONG age in s (0xffff: none), fingerprint */
};

enum { HS_ABLE_SLOTLESS = 2 }; /* the sender knows no slots, and confirms failures without voters */

enum {
    HS_ABLE_STREAMS = 4,   /* the sender takes part in the broadcast trees in either mesh */
    HS_ABLE_STREAMING = 8, /* the sender has seen pub/sub, so the receiver needs tree peers */
};

/* Further bits of HS_OFF_ABILITIES, in a PING, PONG or MEET of a node that has a cluster name. */
enum {
    HS_NAMED_ADMITS = 0x10,    /* the sender accepts nodes without a cluster name */
    HS_NAMED_AUTOMATIC = 0x20, /* no operator asked for this MEET */
    HS_NAMED_UNLISTED = 0x40,  /* this PONG comes from a fleet that does not list its receiver */
    HS_NAMED_LEFT = 0x80,      /* the sender is leaving its cluster, or has left */
};

/* The bits of HS_OFF_FLEET, in a PING, PONG or MEET of a fleet member. */
enum {
    HS_FLEET_MEMBER = 1,   /* the sender admits a stranger by its record, without MEET */
    HS_FLEET_REFERRAL = 2, /* a PING accepts a referral; the gossip entries of a PONG are one */
    HS_FLEET_TEST = 4,     /* a PING asks for a connection to each gossip entry; a PONG agrees */
};

enum { HS_KEYS_MAX = 8 }; /* shared keys of one node; a rotation needs two */

/* The public IDs of a node's shared keys. The node connects with the first key. 0 ends the list. */
struct hs_key_ids {
    uint32_t v[HS_KEYS_MAX];
};

/* HS_OFF_TAGS_STAMP versions the sender's tags. In a PING, the top bit asks for the receiver's. */
#define HS_STAMP_MAX 0x7fffffffU
#define HS_STAMP_ASKS 0x80000000U

enum hs_wire_mode {
    HS_MODE_MEMBER,  /* a cluster member; Redis and Valkey send this value */
    HS_MODE_MONITOR, /* the sender runs with `monitor` */
    HS_MODE_HEARSAY, /* a member that is no data server; only in answer to an anonymous PING */
};

enum hs_msg_type {
    HS_MSG_PING,
    HS_MSG_PONG,
    HS_MSG_MEET,
    HS_MSG_FAIL,
    HS_MSG_PUBLISH,
    HS_MSG_AUTH_REQUEST,
    HS_MSG_AUTH_ACK,
    HS_MSG_UPDATE,
    HS_MSG_MFSTART,
    HS_MSG_MODULE,
    HS_MSG_PUBLISHSHARD,
    HS_MSG_TYPES, /* the number of known types; unknown types are tolerated */
    /* Light frames that only hearsayd nodes exchange. */
    HS_MSG_MESH = 0x6873, /* 0x6874 is reserved */
    HS_MSG_RUN = 0x6875,
    HS_MSG_TREE = 0x6876,
    HS_MSG_ASK = 0x6877,
};

static inline bool hs_wire_is_overlay(uint16_t type)
{
    return type >= HS_MSG_MESH && type <= HS_MSG_ASK;
}

/* The name of the type in CLUSTER INFO ("ping", "auth-req", ...), or NULL. */
const char *hs_wire_type_name(uint16_t type);

enum { /* node flags, as encoded in headers and gossip entries */
       HS_NODE_MASTER = 1,
       HS_NODE_SLAVE = 2,
       HS_NODE_PFAIL = 4,
       HS_NODE_FAIL = 8,
       HS_NODE_MYSELF = 16,
       HS_NODE_HANDSHAKE = 32,
       HS_NODE_NOADDR = 64,
       HS_NODE_MEET = 128,
       HS_NODE_MIGRATE_TO = 256,
       HS_NODE_NOFAILOVER = 512,
       HS_NODE_EXTENSIONS = 1024,
       HS_NODE_LIGHT = 2048,
       HS_NODE_MULTI_MEET = 4096, /* Valkey from 8.1 on */
       HS_NODE_OVERDUE = 32768, /* hearsay gossip only: the node's PONG to the sender is overdue */
};

enum { /* message flags, byte 0 */
       HS_MFLAG_PAUSED = 1,
       HS_MFLAG_FORCEACK = 2,
       HS_MFLAG_EXT_DATA = 4,
       /* hearsay only. A master's data is in doubt, or a replica awaits its store's offset. */
       HS_MFLAG_COMPARES = 128,
};

/* Redis and Valkey agree on the numbers up to SHARDID, and assign higher ones independently. */
enum hs_ext_type {
    HS_EXT_HOSTNAME,
    HS_EXT_HUMAN_NODENAME,
    HS_EXT_FORGOTTEN_NODE,
    HS_EXT_SHARDID,
    HS_EXT_CLIENT_IPV4,
    HS_EXT_CLIENT_IPV6,
    HS_EXT_CLIENT_PORT, /* sent if clients use a different port than nodes */
    HS_EXT_CLIENT_TLS_PORT,
    HS_EXT_ZONE, /* the availability zone */
    /* Each member's PONG age and header fingerprint, in ID order. Needs equal member hashes. */
    HS_EXT_DIGEST = 0x6873,
    HS_EXT_TAGS = 0x6874,        /* tags (tags.h); in member records, or after HS_STAMP_ASKS */
    HS_EXT_LIFE = 0x6880,        /* struct hs_life_ext */
    HS_EXT_ROLL_CALL = 0x6881,   /* node IDs, each followed by a byte of enum hs_roll_answer */
    HS_EXT_SELF_REPORT = 0x6882, /* the text of self_report.h; only in a fleet member's record */
    HS_EXT_REDIS = 0x10000,      /* flag: the type uses the numbering of Redis */
    HS_EXT_SECRET = HS_EXT_REDIS | 4, /* the 40-byte internal secret of Redis 8 */
    HS_EXT_MALFORMED = 0x20000,       /* flag: the data is invalid for the type */
};

/* 40 characters of [0-9a-z], no terminator. */
struct hs_node_id {
    char hex[HS_ID_LEN];
};

#endif
