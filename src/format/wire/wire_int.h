/* wire_int.h - private declarations of the wire module. */
#ifndef HS_WIRE_INT_H
#define HS_WIRE_INT_H

#include "hearsay/wire.h"

enum {
    WIRE_SIGNATURE = 0x52436d62, /* "RCmb" in ASCII */
    WIRE_VERSION = 1,
    WIRE_LIGHT_BIT = 0x8000, /* in the type field: the header has only 16 bytes */
    WIRE_PUBLISH_LENS = 8,   /* two 32-bit lengths before the channel's bytes */
    WIRE_GOSSIP_MAX = UINT16_MAX,
};

static inline uint32_t wire_publish_off(bool light)
{
    return light ? HS_LIGHT_HDR_LEN : HS_HDR_LEN;
}

static inline bool wire_is_publish(uint16_t type)
{
    return type == HS_MSG_PUBLISH || type == HS_MSG_PUBLISHSHARD;
}

/* Decodes the extension at off. Its length must already be validated. */
struct hs_ext wire_ext_at(const struct hs_view *v, uint32_t off);

static inline bool wire_is_string_ext(uint32_t type)
{
    return type == HS_EXT_HOSTNAME || type == HS_EXT_HUMAN_NODENAME || type == HS_EXT_CLIENT_IPV4 ||
           type == HS_EXT_CLIENT_IPV6 || type == HS_EXT_ZONE || type == HS_EXT_SELF_REPORT;
}

/* Writes the 16 bytes of a light header. */
void wire_put_light(uint8_t *dst, uint16_t type, uint32_t totlen);

/* Writes the two lengths, the channel and the message. */
void wire_put_publish_body(uint8_t *body, const struct hs_publish *p);

/* The length of the extension at p, where `left` bytes remain, or 0 if that length is invalid. */
static inline uint32_t wire_ext_len(const uint8_t *p, uint32_t left)
{
    uint32_t len = left < HS_X_DATA ? 0 : hs_get32(p + HS_X_LEN);

    return len >= HS_X_DATA && len % 8 == 0 && len <= left ? len : 0;
}

/* Reads an extension of valid length. The sender's node flags select the numbering of the types. */
struct hs_ext wire_ext_read(const uint8_t *p, uint16_t flags);
struct hs_life_ext wire_life_of(struct hs_ext ext);

bool wire_mesh_valid(const struct hs_view *v);

bool wire_run_valid(const struct hs_view *v);
bool wire_tree_valid(const struct hs_view *v);
bool wire_ask_valid(const struct hs_view *v);

bool wire_record_valid(const uint8_t *record, uint32_t len);

/* Where the publish body of this frame starts. */
static inline uint32_t wire_body_off(const struct hs_view *v)
{
    return wire_publish_off((v->marks & HS_VIEW_LIGHT) != 0);
}

/* Equivalent to strnlen(). */
size_t wire_text_len(const void *text, size_t max);

/* Whether all bytes are 0, as in a master's slaveof field. */
bool wire_id_is_zero(const uint8_t *id);

#endif
