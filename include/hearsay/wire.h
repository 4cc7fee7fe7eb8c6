/* wire.h - the cluster bus byte format. Depends on no other module.
 *
 * hs_wire_frame_len() delimits a frame, and hs_wire_check() validates it into a struct hs_view for
 * the readers. The format is that of Redis 4.0 to 8.0 and Valkey 8.0 to 9.1
 * (docs/internals/protocol.md).
 *
 * Length:  one format, whose offsets, readers and writers are looked up together.
 *
 * Threads: none of this has state.
 * Errors:  enum values. External input never triggers an assertion.
 * Memory:  borrows, never allocates.
 */
#ifndef HEARSAY_WIRE_H
#define HEARSAY_WIRE_H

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
    HS_OFF_TAGS_STAMP = 2218, /* hearsay only: 31 bits, and HS_STAMP_ASKS */
    HS_OFF_ABILITIES = 2222,  /* hearsay only: HS_ABLE_* */
    HS_OFF_MESH = 2223,       /* hearsay only: enum hs_wire_mesh */
    HS_OFF_MEMBERS = 2224,    /* hearsay only: a hash of the member IDs, or 0 */
    HS_OFF_MODE = 2232,       /* hearsay only: enum hs_wire_mode */
    /* Byte 2233 must stay 0: it announces the incompatible sparse mesh of version 1.2. */
    /* hearsay only, in a PUBLISH: its sequence number in a stream plus 1, or 0. */
    HS_OFF_PUBLISH_END = 2234,
    HS_OFF_PUBLISH_INCARNATION = HS_OFF_MEMBERS,
    /* hearsay only, in other types: for how many ms the sender has been a member, 32 bits. */
    HS_OFF_MEMBER_MS = HS_OFF_PUBLISH_END,
    /* hearsay only, in a PING, PONG or MEET of a named node. */
    HS_OFF_CLUSTER_NAME = 2238, /* a hash of the name, 32 bits; 0 for none */
    HS_OFF_PROCESS = 2242,      /* 32 random bits, which distinguish clones */
    HS_OFF_PPORT = 2246,
    HS_OFF_CPORT = 2248,
    HS_OFF_FLAGS = 2250,
    HS_OFF_STATE = 2252,
    HS_OFF_MFLAGS = 2253,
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
    HS_ABLE_STREAMING = 8, /* the sender knows a stream, so the receiver needs tree peers */
};

/* Further bits of HS_OFF_ABILITIES, in a PING, PONG or MEET of a named node. */
enum {
    HS_NAMED_ADMITS = 0x10,    /* the sender admits unnamed nodes */
    HS_NAMED_AUTOMATIC = 0x20, /* no operator asked for this MEET */
    HS_NAMED_UNLISTED = 0x40,  /* this PONG comes from a fleet that does not list its receiver */
    HS_NAMED_LEFT = 0x80,      /* the sender is leaving its cluster, or has left */
};

enum { HS_KEYS_MAX = 8 }; /* shared keys of one node; a rotation needs two */

/* The public IDs of a node's shared keys. The node connects with the first key. 0 ends the list. */
struct hs_key_ids {
    uint32_t v[HS_KEYS_MAX];
};

/* HS_OFF_TAGS_STAMP versions the sender's tags. In a PING, its top bit requests our tags. */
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
    HS_MSG_MESH = 0x6873,
    HS_MSG_RELAY = 0x6874, /* of version 1.2; it is only decoded */
    HS_MSG_RUN = 0x6875,
    HS_MSG_TREE = 0x6876,
};

static inline bool hs_wire_is_overlay(uint16_t type)
{
    return type >= HS_MSG_MESH && type <= HS_MSG_TREE;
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
    HS_EXT_TAGS = 0x6874,      /* a text of tags.h; in records, and in answer to HS_STAMP_ASKS */
    HS_EXT_LIFE = 0x6880,      /* struct hs_life_ext */
    HS_EXT_ROLL_CALL = 0x6881, /* node IDs, each followed by a byte of enum hs_roll_answer */
    HS_EXT_REDIS = 0x10000,    /* flag: the type uses the numbering of Redis */
    HS_EXT_SECRET = HS_EXT_REDIS | 4, /* the 40-byte internal secret of Redis 8 */
    HS_EXT_MALFORMED = 0x20000,       /* flag: the data is invalid for the type */
};

/* 40 characters of [0-9a-z], no terminator. */
struct hs_node_id {
    char hex[HS_ID_LEN];
};

/* ---- frames ---- */

/* Frame errors. The order is fixed, because the values index counters. */
enum hs_wire_err {
    HS_WIRE_OK,
    HS_WIRE_MORE,       /* hs_wire_frame_len() only: not enough bytes yet */
    HS_WIRE_SIGNATURE,  /* does not start with RCmb; the link must be closed */
    HS_WIRE_SHORT,      /* totlen below a header; the link must be closed */
    HS_WIRE_TOO_LONG,   /* totlen over the limit; close unless hs_wire_has_payload() */
    HS_WIRE_VERSION,    /* this and the following errors keep the link open */
    HS_WIRE_LIGHT_TYPE, /* light header on a type that must not be light */
    HS_WIRE_LENGTH,     /* wrong totlen for a fixed-size type */
    HS_WIRE_COUNT,      /* gossip entries do not fit the length */
    HS_WIRE_EXTENSION,  /* hs_view_ext_err() only: bad extension length or count */
    HS_WIRE_EXT_DATA,   /* hs_view_ext_err() only: malformed extension data */
    HS_WIRE_PAYLOAD,    /* lengths of a publish or module body do not add up */
    HS_WIRE_ERRS,
};

/* Short and stable, for metrics and logs: "signature", "too-long", ... */
const char *hs_wire_err_str(enum hs_wire_err e);

/* The longest frame to accept in a cluster of at most nodes_max nodes: every
 * node gossiped, one extension per node, a margin; never below HS_FRAME_FLOOR. */
uint32_t hs_wire_frame_max(uint32_t nodes_max);

/* Sets *len to the length of the frame at p. Returns OK, MORE or a framing error. Reads at most
 * HS_FRAME_PEEK bytes. len_max comes from hs_wire_frame_max(). */
enum hs_wire_err hs_wire_frame_len(const uint8_t *p, size_t n, uint32_t len_max, uint32_t *len);

/* Whether these first bytes begin a PUBLISH, PUBLISHSHARD or MODULE message. */
bool hs_wire_has_payload(const uint8_t p[HS_FRAME_PEEK]);

enum {                      /* hs_view.marks */
       HS_VIEW_LIGHT = 1,   /* a 16-byte header, without a sender */
       HS_VIEW_UNKNOWN = 2, /* unknown type: only the header is valid */
       /* A bad extension never invalidates its frame. */
       HS_VIEW_EXT_CUT = 4, /* bad length or count: later extensions are ignored */
       HS_VIEW_EXT_BAD = 8, /* there is an HS_EXT_MALFORMED */
};

/* What hs_wire_check() learned about one frame. Borrows the bytes. */
struct hs_view {
    const uint8_t *frame;
    uint32_t len;        /* up to the last extension that can be read */
    uint32_t ext_off;    /* first extension; len if there is none */
    uint64_t slots_hash; /* of the slots bitmap; 0 for a light frame */
    uint16_t type;       /* enum hs_msg_type or unknown, without the light bit */
    uint16_t gossip_n;
    uint16_t ext_n;
    uint16_t marks;
};

/* Validates a frame that hs_wire_frame_len() delimited. After OK, all readers are safe on *v. */
enum hs_wire_err hs_wire_check(const uint8_t *p, uint32_t len, struct hs_view *v);

/* The hash in hs_view.slots_hash. Never 0. */
uint64_t hs_wire_slots_hash(const uint8_t slots[HS_SLOTS_BYTES]);

/* ---- reading ---- */

static inline uint16_t hs_get16(const uint8_t *p)
{
    return (uint16_t)((uint32_t)p[0] << 8 | p[1]);
}

static inline uint32_t hs_get32(const uint8_t *p)
{
    return (uint32_t)p[0] << 24 | (uint32_t)p[1] << 16 | (uint32_t)p[2] << 8 | p[3];
}

static inline uint64_t hs_get64(const uint8_t *p)
{
    return (uint64_t)hs_get32(p) << 32 | hs_get32(p + 4);
}

static inline void hs_put16(uint8_t *p, uint16_t v)
{
    p[0] = (uint8_t)(v >> 8);
    p[1] = (uint8_t)v;
}

static inline void hs_put32(uint8_t *p, uint32_t v)
{
    hs_put16(p, (uint16_t)(v >> 16));
    hs_put16(p + 2, (uint16_t)v);
}

static inline void hs_put64(uint8_t *p, uint64_t v)
{
    hs_put32(p, (uint32_t)(v >> 32));
    hs_put32(p + 4, (uint32_t)v);
}

/* The extension error of an accepted frame, or OK. */
static inline enum hs_wire_err hs_view_ext_err(const struct hs_view *v)
{
    if (v->marks & HS_VIEW_EXT_CUT)
        return HS_WIRE_EXTENSION;
    return v->marks & HS_VIEW_EXT_BAD ? HS_WIRE_EXT_DATA : HS_WIRE_OK;
}

static inline const uint8_t *hs_view_gossip(const struct hs_view *v, uint32_t i)
{
    return v->frame + HS_HDR_LEN + (size_t)i * HS_GOSSIP_LEN;
}

static inline bool hs_slot_test(const uint8_t *bitmap, uint32_t slot)
{
    return (bitmap[slot >> 3] & 1u << (slot & 7)) != 0;
}

static inline void hs_slot_set(uint8_t *bitmap, uint32_t slot)
{
    bitmap[slot >> 3] = (uint8_t)(bitmap[slot >> 3] | 1u << (slot & 7));
}

/* Exactly 40 characters of [0-9a-z]. */
bool hs_wire_id_valid(const uint8_t *id);
/* Whether the ID is 40 '0' characters, which marks a probe from a non-member. */
bool hs_wire_id_is_anonymous(const uint8_t *id);
/* Whether all IDs in the gossip section are valid. If not, ignore the whole section.
 * hs_wire_check() omits this check, because a receiver that knows all the IDs does not need it. */
bool hs_wire_gossip_valid(const struct hs_view *v);

/* Copies an address field, and always NUL-terminates the copy. */
void hs_wire_ip(const uint8_t src[HS_IP_LEN], char dst[HS_IP_LEN]);

/* A numeric IPv4 or IPv6 address, NUL-terminated within HS_IP_LEN. */
bool hs_wire_ip_valid(const char *ip);

struct hs_ext {
    uint32_t type; /* enum hs_ext_type with its flags, or an unknown number */
    uint32_t len;  /* of data, padding included */
    const uint8_t *data;
};

/* Accepts 1 to HS_HOSTNAME_MAX of [A-Za-z0-9.-]. A bad name does not invalidate its frame. */
bool hs_wire_hostname_valid(const char *text);

/* Accepts non-ASCII names, but no spaces and no delimiters of nodes.conf or of addresses. */
bool hs_wire_nodename_valid(const char *text);

/* Rejects spaces and the delimiters of nodes.conf. */
bool hs_wire_zone_valid(const char *text);

/* Walks the extensions; *off starts as v->ext_off. False after the last. */
bool hs_wire_ext_next(const struct hs_view *v, uint32_t *off, struct hs_ext *ext);

struct hs_publish {
    const uint8_t *channel, *message;
    uint32_t channel_len, message_len;
};

/* The body of a PUBLISH or PUBLISHSHARD, light or not. */
void hs_wire_publish(const struct hs_view *v, struct hs_publish *out);

/* Formats a frame as one line of name=value fields in wire order. Always NUL-terminates, and
 * returns the length, at most n - 1. */
size_t hs_wire_text(const struct hs_view *v, char *buf, size_t n);
/* Like hs_wire_text(), for gossip entry i and for an extension. */
size_t hs_wire_gossip_text(const struct hs_view *v, uint32_t i, char *buf, size_t n);
size_t hs_wire_ext_text(const struct hs_ext *ext, char *buf, size_t n);

/* ---- writing ---- */

/* Everything in a header but signature, length, type and count. */
struct hs_hdr {
    uint64_t current_epoch, config_epoch, offset;
    struct hs_node_id sender;
    const uint8_t *slots;             /* HS_SLOTS_BYTES, or NULL for none */
    const struct hs_node_id *slaveof; /* NULL: a master */
    const char *myip;                 /* "" or an announced address */
    uint16_t port, pport, cport, flags;
    uint8_t state, mflags;
};

/* Writes all HS_HDR_LEN bytes. type, totlen and count are then set by
 * hs_wire_finish(). */
void hs_wire_build_hdr(uint8_t dst[HS_HDR_LEN], const struct hs_hdr *h);

/* Reads a header back; slots and slaveof point into the frame (slaveof NULL if
 * zero), myip is copied to ip. */
void hs_wire_read_hdr(const struct hs_view *v, struct hs_hdr *h, struct hs_node_id *slaveof,
                      char ip[HS_IP_LEN]);

/* Completes a frame of totlen bytes whose header is at dst. */
void hs_wire_finish(uint8_t *dst, uint16_t type, uint16_t count, uint16_t ext_n, uint32_t totlen);

struct hs_gossip {
    struct hs_node_id id;
    uint32_t ping_sent, pong_received; /* Unix seconds, 0 for none */
    const char *ip;
    uint16_t port, cport, pport, flags;
};

void hs_wire_put_gossip(uint8_t dst[HS_GOSSIP_LEN], const struct hs_gossip *g);

/* Each writes one extension and returns its whole length, a multiple of 8. */
uint32_t hs_wire_put_ext_string(uint8_t *dst, enum hs_ext_type type, const char *text);
uint32_t hs_wire_put_ext_shardid(uint8_t *dst, const char shard_id[HS_ID_LEN]);
uint32_t hs_wire_put_ext_forgotten(uint8_t *dst, const struct hs_node_id *id, uint64_t ttl_s);
uint32_t hs_wire_put_ext_port(uint8_t *dst, enum hs_ext_type type, uint16_t port);
enum { HS_EXT_TAGS_MAX = 784 };
uint32_t hs_wire_put_ext_tags(uint8_t *dst, const char *text, uint32_t size); /* NUL included */
uint32_t hs_wire_ext_digest_len(uint32_t members_n);
/* Writes the digest's header, and returns where the caller must write the entries. */
uint8_t *hs_wire_put_ext_digest(uint8_t *dst, uint32_t wall_s, uint16_t members_n);
/* What hs_wire_put_ext_string() would return. */
uint32_t hs_wire_ext_string_len(const char *text);

/* What a member says about its life cycle and its keys (docs/internals/fleet.md). */
struct hs_life_ext {
    uint32_t reap_after_ms; /* 0: the member is never reaped */
    uint32_t process;       /* as at HS_OFF_PROCESS */
    uint32_t cluster_name;  /* as at HS_OFF_CLUSTER_NAME */
    bool is_invited;        /* the member was invited by a cluster with slots */
    bool has_left;
    struct hs_key_ids keys;
};

enum { HS_EXT_LIFE_MAX = 56 };
uint32_t hs_wire_put_ext_life(uint8_t *dst, const struct hs_life_ext *life);
/* All fields are zero if the frame has no such extension. */
struct hs_life_ext hs_wire_life(const struct hs_view *v);

enum hs_roll_answer { HS_ROLL_ASKED, HS_ROLL_LISTED, HS_ROLL_SAVED, HS_ROLL_UNKNOWN };
enum { HS_ROLL_IDS_MAX = 32, HS_ROLL_ENTRY_LEN = HS_ID_LEN + 1 };
enum { HS_EXT_ROLL_CALL_MAX = HS_X_DATA + HS_ROLL_IDS_MAX * HS_ROLL_ENTRY_LEN };
/* Completes the extension whose n entries follow HS_X_DATA bytes after dst. Returns its length. */
uint32_t hs_wire_finish_roll_call(uint8_t *dst, uint32_t n);
/* Returns the number of entries, at most HS_ROLL_IDS_MAX; 0 if the frame has no roll call. */
uint32_t hs_wire_roll_call(const struct hs_view *v, const uint8_t **entries);

/* These complete a frame whose header is already at dst, and return totlen. */
uint32_t hs_wire_build_plain(uint8_t *dst, uint16_t type); /* AUTH_*, MFSTART */
uint32_t hs_wire_build_fail(uint8_t *dst, const struct hs_node_id *about);
uint32_t hs_wire_build_update(uint8_t *dst, uint64_t config_epoch, const struct hs_node_id *owner,
                              const uint8_t slots[HS_SLOTS_BYTES]);
/* type is HS_MSG_PUBLISH or HS_MSG_PUBLISHSHARD; the light form needs no header. */
uint32_t hs_wire_publish_len(const struct hs_publish *p, bool light);
uint32_t hs_wire_build_publish(uint8_t *dst, uint16_t type, const struct hs_publish *p, bool light);
uint32_t hs_wire_build_module(uint8_t *dst, const uint8_t module_id[8], uint8_t type,
                              const uint8_t *payload, uint32_t payload_len);

/* ---- the sparse mesh (docs/internals/mesh.md) ---- */

enum hs_wire_mesh { HS_MESH_NONE, HS_MESH_CAPABLE, HS_MESH_SPARSE };

enum hs_mesh_status { HS_MESH_ALIVE, HS_MESH_SUSPECT, HS_MESH_GONE, HS_MESH_FAIL };

/* The flags of a mesh frame. The other 56 bits of their field are a hash of the sender's members.
 */
enum { HS_MESH_ASK = 1, HS_MESH_REPLY = 2, HS_MESH_NEIGHBOUR = 4, HS_MESH_FLAGS = 0xff };

enum hs_tally_form { HS_TALLY_BITMAP, HS_TALLY_IDS };

enum {
    HS_OFF_MESH_FLAGS = 16,
    HS_OFF_MESH_HASH = 24,
    HS_OFF_MESH_EPOCH = 32,
    HS_OFF_MESH_OFFSET = 40,
    HS_MESH_HDR_LEN = 48,
    HS_OFF_RELAY_ID = 16,
    HS_OFF_RELAY_NUMBER = 56,
    HS_RELAY_HDR_LEN = 64,
    HS_MESH_BUCKETS = 512,
    HS_MESH_NODES = 64, /* `cluster-mesh auto` is sparse from this size; below, full is cheap */
    HS_RECORD_OFFSET_LEN = 8, /* a record starts with the replication offset */
    HS_RECORD_FIXED_LEN = 78,
    HS_RECORD_EXT_MAX = 2304, /* five names at their longest, two ports, a shard ID and tags */
    HS_RECORD_MAX = HS_RECORD_FIXED_LEN + HS_SLOTS_BYTES + HS_RECORD_EXT_MAX,
    HS_ITEM_MAX = 128 + HS_RECORD_MAX, /* also bounds a tally in bitmap form */
    HS_TALLY_IDS_MAX = 512,
    HS_TALLY_MAX = 64 + HS_TALLY_IDS_MAX * HS_ID_LEN,
};

/* A mesh frame that is neither a heartbeat nor its reply. */
static inline bool hs_view_is_news(const struct hs_view *v)
{
    return v->type == HS_MSG_MESH && (v->marks & HS_VIEW_LIGHT) != 0 &&
           (hs_get64(v->frame + HS_OFF_MESH_FLAGS) & (HS_MESH_ASK | HS_MESH_REPLY)) == 0;
}

enum hs_item_type {
    HS_ITEM_MEMBER = 1,  /* id, number: version, ip, ports, data: the record */
    HS_ITEM_STATUS,      /* id, number: version, small: status, age_ms, other: FAIL's author */
    HS_ITEM_FORGET,      /* id, number: seconds */
    HS_ITEM_SUMMARY = 6, /* data: HS_MESH_BUCKETS hashes of 4 bytes */
    HS_ITEM_TALLY,       /* id, number: round, small: form, age_ms, data: who reports the member */
    HS_ITEM_VOTES,       /* a tally whose round is an epoch: who votes for the member */
};

/* One item of a mesh frame. The pointers are borrowed. */
struct hs_item {
    const uint8_t *id, *other, *data;
    uint64_t number;
    uint32_t data_len, age_ms;
    uint32_t down_ms; /* of a status: for how long a fleet member has been down, or else 0 */
    uint16_t type, port, pport, cport;
    uint8_t small;
    char ip[HS_IP_LEN];
};

struct hs_mesh_hdr {
    uint64_t flags, hash, current_epoch, offset;
};

/* What a record holds besides the fields of an ordinary header. */
struct hs_record {
    uint64_t own_epoch, ask_epoch;
    bool is_forced;
};

/* Completes a mesh frame of totlen bytes whose items follow HS_MESH_HDR_LEN bytes after dst. */
void hs_wire_finish_mesh(uint8_t *dst, const struct hs_mesh_hdr *h, uint32_t totlen);
/* Writes one item and returns its length: at most HS_ITEM_MAX, or HS_TALLY_MAX for a tally. */
uint32_t hs_wire_put_item(uint8_t *dst, const struct hs_item *item);
/* Walks the items of a checked mesh frame; *off starts as HS_MESH_HDR_LEN. False after the last. */
bool hs_wire_item_next(const struct hs_view *v, uint32_t *off, struct hs_item *item);

/* Condenses a PONG without gossip into a record and returns the record's length. The PONG has at
 * most HS_RECORD_EXT_MAX bytes of extensions. A replica's slots are kept only if it asks for votes.
 */
uint32_t hs_wire_record_pack(uint8_t dst[HS_RECORD_MAX], const uint8_t *pong,
                             const struct hs_record *r);
/* Expands a record of a checked frame into a PONG. `pong` has room for HS_HDR_LEN +
 * HS_RECORD_EXT_MAX bytes, and gets no address. Returns the length of the PONG. */
uint32_t hs_wire_record_unpack(uint8_t *pong, const struct hs_node_id *id, const uint8_t *record,
                               uint32_t len, struct hs_record *r);

/* ---- the broadcast trees (docs/internals/mesh.md) ---- */

#define HS_TREE_NUMBER_MAX ((uint64_t)1 << 62) /* bounds positions and incarnations */

enum {
    HS_OFF_RUN_INCARNATION = 24,
    HS_RUN_HDR_LEN = 44,
    HS_RUN_COST = 512, /* bytes charged per run, which bounds the entries in a queue */
    HS_OFF_TREE_RECEIVED = 16,
    HS_OFF_TREE_FLAGS = 20,
    HS_TREE_HDR_LEN = 21,
    HS_TREE_LOWS = 4,
    HS_ANNOUNCEMENT_MAX = 65,
};

/* The flags of a tree frame. */
enum {
    HS_TREE_RESET = 1,  /* the sender has forgotten the state of this link */
    HS_TREE_WANTED = 2, /* the sender has chosen the receiver, a direct member, as a peer */
};

/* The flags of an announcement. Only nodes with HS_ABLE_STREAMS know those from 8 on. */
enum {
    HS_TREE_PARENT = 1,
    HS_TREE_RESEND = 2,
    HS_TREE_ORPHAN = 4,
    HS_TREE_ENDED = 8,       /* a later incarnation has replaced the stream */
    HS_TREE_TICKETS = 16,    /* the stream carries tickets instead of clients' messages */
    HS_TREE_SINCE_JOIN = 32, /* held_n counts the messages since the receiver became a member */
    HS_TREE_ASK = 64,        /* the sender wants the receiver's position at once */
};

struct hs_run {
    uint64_t key, incarnation, first;
    uint16_t messages_n;
    bool is_marked;
    bool is_sole_copy; /* direct members with HS_ABLE_STREAMS get these messages in no other way */
};

struct hs_announcement {
    uint64_t key, incarnation, next;
    uint64_t lows[HS_TREE_LOWS]; /* only with HS_TREE_PARENT */
    uint32_t held_n, age_ms;
    uint8_t flags;
};

/* A body is a message as frames carry it: two lengths, the channel and the message. */
uint32_t hs_wire_body_len(const struct hs_publish *p);
/* Reads a body of a checked frame, and returns its length. */
uint32_t hs_wire_read_body(const uint8_t *body, struct hs_publish *p);
/* The offset and the number of the bodies that fill the rest of a checked PUBLISH, PUBLISHSHARD or
 * run. The first skipped_n messages of a run are left out. */
uint32_t hs_wire_bodies(const struct hs_view *v, uint32_t skipped_n, uint32_t *messages_n);

void hs_wire_run(const struct hs_view *v, struct hs_run *run);
uint32_t hs_wire_build_run(uint8_t *dst, const struct hs_run *run,
                           const struct hs_publish *messages);

/* Walks a checked tree frame; *off starts as HS_TREE_HDR_LEN. False after the last announcement. */
bool hs_wire_announcement_next(const struct hs_view *v, uint32_t *off, struct hs_announcement *a);
uint32_t hs_wire_put_announcement(uint8_t *dst, const struct hs_announcement *a);
/* Completes a tree frame whose announcements follow HS_TREE_HDR_LEN bytes after dst. */
void hs_wire_finish_tree(uint8_t *dst, uint32_t received, uint8_t flags, uint32_t totlen);

#endif
