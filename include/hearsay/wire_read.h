/* wire_read.h - delimits, validates and reads frames.
 * Part of wire.h, which states the rules for threads, errors and memory. */
#ifndef HEARSAY_WIRE_READ_H
#define HEARSAY_WIRE_READ_H

#include "hearsay/wire_layout.h"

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
    uint32_t len;        /* frame length, up to the last readable extension */
    uint32_t ext_off;    /* first extension; len if there is none */
    uint64_t slots_hash; /* hash of the slots bitmap; 0 for a light frame */
    uint16_t type;       /* enum hs_msg_type or unknown, without the light bit */
    uint16_t gossip_n;
    uint16_t ext_n;
    uint16_t marks;
};

/* Validates a frame that hs_wire_frame_len() delimited. After OK, all readers are safe on *v. */
enum hs_wire_err hs_wire_check(const uint8_t *p, uint32_t len, struct hs_view *v);

/* The hash in hs_view.slots_hash. Never 0. */
uint64_t hs_wire_slots_hash(const uint8_t slots[HS_SLOTS_BYTES]);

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
bool hs_wire_ip_is_loopback(const char *ip);

struct hs_ext {
    uint32_t type; /* enum hs_ext_type with its flags, or an unknown number */
    uint32_t len;  /* length of `data`, including padding */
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

#endif
