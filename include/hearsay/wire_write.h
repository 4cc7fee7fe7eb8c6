/* wire_write.h - writes frames and extensions, and decodes those that have a struct here.
 * Part of wire.h, which states the rules for threads, errors and memory. */
#ifndef HEARSAY_WIRE_WRITE_H
#define HEARSAY_WIRE_WRITE_H

#include "hearsay/wire_read.h"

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
enum { HS_EXT_TAGS_MAX = 1280 }; /* includes the service list that follows the tags */
uint32_t hs_wire_put_ext_tags(uint8_t *dst, const char *text, uint32_t size); /* NUL included */
uint32_t hs_wire_ext_digest_len(uint32_t members_n);
/* Writes the digest's header, and returns where the caller must write the entries. */
uint8_t *hs_wire_put_ext_digest(uint8_t *dst, uint32_t wall_s, uint16_t members_n);
/* What hs_wire_put_ext_string() would return. */
uint32_t hs_wire_ext_string_len(const char *text);

/* How the previous process with a member's ID has ended, as far as the next process knows. */
enum hs_predecessor {
    HS_PREDECESSOR_UNKNOWN,
    HS_PREDECESSOR_STOPPED,     /* cleanly */
    HS_PREDECESSOR_INTERRUPTED, /* with an open stream, whose last messages may be lost */
};

/* What a member says about its life cycle and its keys (docs/internals/fleet.md). */
struct hs_life_ext {
    uint32_t reap_after_ms; /* 0: the member is never reaped */
    uint32_t process;       /* as at HS_OFF_PROCESS */
    uint32_t cluster_name;  /* as at HS_OFF_CLUSTER_NAME */
    bool is_invited;        /* the member was invited by a cluster with slots */
    bool has_left;
    bool is_throttled; /* the member's changes wait for its fleet-change-rate */
    uint16_t hold_s;   /* the member is unstable, and stays so for at least this long; or 0 */
    /* With has_left: the member restarts, and stays in service for this long.
     * The wire rounds up to 100 ms, and has room for HS_GRACE_MS_MAX. */
    uint32_t grace_ms;
    bool leaves_after_grace;         /* a member that does not return has left, instead of failed */
    enum hs_predecessor predecessor; /* only without has_left, as it has the bits of the grace */
    struct hs_key_ids keys;
};

enum { HS_EXT_LIFE_MAX = 56, HS_GRACE_MS_MAX = 300000 };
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

#endif
