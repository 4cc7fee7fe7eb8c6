/* wire_mesh.h - the frames of the sparse mesh (docs/internals/mesh.md).
 * Part of wire.h, which states the rules for threads, errors and memory. */
#ifndef HEARSAY_WIRE_MESH_H
#define HEARSAY_WIRE_MESH_H

#include "hearsay/wire_read.h"
#include "hearsay/wire_write.h"

enum hs_wire_mesh { HS_MESH_NONE, HS_MESH_CAPABLE, HS_MESH_SPARSE };

enum hs_mesh_status { HS_MESH_ALIVE, HS_MESH_SUSPECT, HS_MESH_GONE, HS_MESH_FAIL };

/* The flags of a mesh frame. The other 56 bits of their field are a hash of the sender's members.
 */
enum {
    HS_MESH_WANTS_REPLY = 1,
    HS_MESH_REPLY = 2,
    HS_MESH_NEIGHBOUR = 4,
    HS_MESH_NO_LIST = 8,      /* the sender's member list may be incomplete or outdated */
    HS_MESH_MISSES_MOST = 16, /* the sender can reach only a few of the members that it knows */
    HS_MESH_UNHEALTHY = 32,   /* the sender misses many replies, or lacks CPU time */
    HS_MESH_TABLE_END = 64,   /* the frame completes the reply to the receiver's summary */
    HS_MESH_CLOSING = 128,    /* the sender needs its link no more, and the receiver closes it */
    HS_MESH_FLAGS = 0xff,
};

enum hs_tally_form { HS_TALLY_BITMAP, HS_TALLY_IDS };

enum {
    HS_OFF_MESH_FLAGS = 16,
    HS_OFF_MESH_HASH = 24,
    HS_OFF_MESH_EPOCH = 32,
    HS_OFF_MESH_OFFSET = 40,
    HS_MESH_HDR_LEN = 48,
    HS_MESH_BUCKETS = 512,
    HS_MESH_NODES = 64,       /* cluster size at which `cluster-mesh auto` turns sparse */
    HS_RECORD_OFFSET_LEN = 8, /* a record starts with the replication offset */
    HS_RECORD_FIXED_LEN = 78,
    HS_RECORD_EXT_MAX = 2304, /* five names at their longest, two ports, a shard ID and tags */
    HS_RECORD_MAX = HS_RECORD_FIXED_LEN + HS_SLOTS_BYTES + HS_RECORD_EXT_MAX,
    HS_ITEM_MAX = 128 + HS_RECORD_MAX, /* also bounds a tally in bitmap form */
    HS_TALLY_IDS_MAX = 512,
    HS_TALLY_MAX = 64 + HS_TALLY_IDS_MAX * HS_ID_LEN,
};

enum hs_item_type {
    HS_ITEM_MEMBER = 1,  /* id, number: version, ip, ports, data: the record */
    HS_ITEM_STATUS,      /* id, number: version, small: status, age_ms, other: FAIL's author */
    HS_ITEM_FORGET,      /* id, number: seconds */
    HS_ITEM_SUMMARY = 6, /* data: HS_MESH_BUCKETS hashes of 4 bytes */
    HS_ITEM_TALLY,       /* id, number: round, small: form, age_ms, data: who reports the member */
    HS_ITEM_VOTES,       /* like HS_ITEM_TALLY, but lists the member's voters in an epoch */
    HS_ITEM_DEFINITIONS_WANTED, /* id, number: the hash in that member's summary (services.h) */
    HS_ITEM_DEFINITIONS,        /* the same, and data: the definitions with that hash */
    HS_ITEM_TOMBSTONE, /* id, number: last version, small: the sender has unassigned slots */
    /* The sender's place in the tree of changes. id: the root, number: 1 + the distance to the
     * root, or 0 for no place, small: the receiver is the sender's parent. */
    HS_ITEM_PLACE,
};

/* One item of a mesh frame. The pointers are borrowed. */
struct hs_item {
    const uint8_t *id, *other, *data;
    uint64_t number;
    uint32_t data_len, age_ms;
    uint32_t down_ms; /* HS_ITEM_STATUS: how long a fleet member has been down, or 0 */
    uint16_t type, port, pport, cport;
    uint8_t small;
    char ip[HS_IP_LEN];
};

struct hs_mesh_hdr {
    uint64_t flags, hash, current_epoch, offset;
    uint32_t wall_s; /* the sender's Unix time, modulo 2^32; 0 shows a release before 1.10.0 */
};

/* The fields of a member record (a compacted PONG) that an ordinary header lacks. */
struct hs_record {
    uint64_t own_epoch, ask_epoch;
    bool is_forced;
};

/* Completes a mesh frame of totlen bytes whose items follow HS_MESH_HDR_LEN bytes after dst. */
void hs_wire_finish_mesh(uint8_t *dst, const struct hs_mesh_hdr *h, uint32_t totlen);
uint32_t hs_wire_mesh_wall_s(const uint8_t *frame);
/* Writes one item and returns its length: at most HS_ITEM_MAX, or HS_TALLY_MAX for a tally.
 * Definitions add their own length. */
uint32_t hs_wire_put_item(uint8_t *dst, const struct hs_item *item);
/* Walks the items of a checked mesh frame; *off starts as HS_MESH_HDR_LEN. False after the last. */
bool hs_wire_item_next(const struct hs_view *v, uint32_t *off, struct hs_item *item);
/* A mesh frame that may wait for the next batch: no heartbeat, no request for definitions, and no
 * reply to either. */
bool hs_view_is_news(const struct hs_view *v);

/* Condenses a PONG without gossip into a record and returns the record's length. The PONG has at
 * most HS_RECORD_EXT_MAX bytes of extensions. A replica's slots are kept only if it asks for votes.
 */
uint32_t hs_wire_record_pack(uint8_t dst[HS_RECORD_MAX], const uint8_t *pong,
                             const struct hs_record *r);
/* Expands a record of a checked frame into a PONG. `pong` has room for HS_HDR_LEN +
 * HS_RECORD_EXT_MAX bytes, and gets no address. Returns the length of the PONG. */
uint32_t hs_wire_record_unpack(uint8_t *pong, const struct hs_node_id *id, const uint8_t *record,
                               uint32_t len, struct hs_record *r);

/* What a record says about its member. The pointers are borrowed from the record. */
struct hs_record_fields {
    const char *hostname, *nodename, *client_ipv4, *client_ipv6,
        *zone;               /* "" if absent or invalid */
    const char *self_report; /* unchecked; "" if absent */
    const uint8_t *shard_id; /* or NULL */
    const char *tags;        /* the unchecked data of HS_EXT_TAGS, or NULL */
    uint32_t tags_len;
    uint16_t client_port, client_tls_port;
    uint16_t flags;
    struct hs_life_ext life;
};

/* Reads a record of a checked frame in place. */
void hs_wire_record_read(const uint8_t *record, uint32_t len, struct hs_record_fields *f);

#endif
