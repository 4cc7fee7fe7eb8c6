/* life.c - encodes and decodes the heartbeat extensions that track members joining and leaving. */
#include "wire_int.h"

#include <string.h>

enum { L_REAP_AFTER = 0, L_PROCESS = 4, L_FLAGS = 8, L_NAME = 12, L_KEYS = 16 };
enum { KEY_LEN = 4, FLAG_LEFT = 1, FLAG_INVITED = 2, FLAG_THROTTLED = 4, HOLD_SHIFT = 16 };
enum { FLAG_LEAVES_AFTER_GRACE = 8, GRACE_SHIFT = 4, GRACE_MASK = 0xfff, GRACE_UNIT_MS = 100 };
_Static_assert(HS_GRACE_MS_MAX / GRACE_UNIT_MS <= GRACE_MASK, "the longest grace fits its bits");

/* Writes the header and the padding of an extension. Returns its whole length. */
static uint32_t finish(uint8_t *dst, uint16_t type, uint32_t data_len)
{
    uint32_t len = HS_X_DATA + (data_len + 7) / 8 * 8;

    memset(dst, 0, HS_X_DATA);
    memset(dst + HS_X_DATA + data_len, 0, len - HS_X_DATA - data_len);
    hs_put32(dst + HS_X_LEN, len);
    hs_put16(dst + HS_X_TYPE, type);
    return len;
}

static bool find(const struct hs_view *v, uint32_t type, struct hs_ext *ext)
{
    for (uint32_t off = v->ext_off; hs_wire_ext_next(v, &off, ext);)
        if (ext->type == type)
            return true;
    return false;
}

static uint32_t flags_of(const struct hs_life_ext *life)
{
    uint32_t grace =
        life->has_left ? (life->grace_ms + GRACE_UNIT_MS - 1) / GRACE_UNIT_MS : life->predecessor;

    return (life->has_left ? FLAG_LEFT : 0U) | (life->is_invited ? FLAG_INVITED : 0U) |
           (life->is_throttled ? FLAG_THROTTLED : 0U) |
           (life->leaves_after_grace ? FLAG_LEAVES_AFTER_GRACE : 0U) |
           (grace & GRACE_MASK) << GRACE_SHIFT | (uint32_t)life->hold_s << HOLD_SHIFT;
}

uint32_t hs_wire_put_ext_life(uint8_t *dst, const struct hs_life_ext *life)
{
    uint8_t *data = dst + HS_X_DATA;
    uint32_t len = L_KEYS;

    hs_put32(data + L_REAP_AFTER, life->reap_after_ms);
    hs_put32(data + L_PROCESS, life->process);
    hs_put32(data + L_NAME, life->cluster_name);
    hs_put32(data + L_FLAGS, flags_of(life));
    for (uint32_t i = 0; i < HS_KEYS_MAX && life->keys.v[i] != 0; i++, len += KEY_LEN)
        hs_put32(data + len, life->keys.v[i]);
    return finish(dst, HS_EXT_LIFE, len);
}

struct hs_life_ext wire_life_of(struct hs_ext ext)
{
    struct hs_life_ext life = {0};

    if (ext.len < L_KEYS)
        return life;
    life.reap_after_ms = hs_get32(ext.data + L_REAP_AFTER);
    life.process = hs_get32(ext.data + L_PROCESS);
    life.cluster_name = hs_get32(ext.data + L_NAME);
    life.is_invited = (hs_get32(ext.data + L_FLAGS) & FLAG_INVITED) != 0;
    life.has_left = (hs_get32(ext.data + L_FLAGS) & FLAG_LEFT) != 0;
    life.is_throttled = (hs_get32(ext.data + L_FLAGS) & FLAG_THROTTLED) != 0;
    life.leaves_after_grace = (hs_get32(ext.data + L_FLAGS) & FLAG_LEAVES_AFTER_GRACE) != 0;
    uint32_t grace = hs_get32(ext.data + L_FLAGS) >> GRACE_SHIFT & GRACE_MASK;

    if (life.has_left)
        life.grace_ms = grace * GRACE_UNIT_MS;
    else if (grace <= HS_PREDECESSOR_INTERRUPTED)
        life.predecessor = (enum hs_predecessor)grace;
    life.hold_s = (uint16_t)(hs_get32(ext.data + L_FLAGS) >> HOLD_SHIFT);
    for (size_t i = 0; i < HS_KEYS_MAX && L_KEYS + (i + 1) * KEY_LEN <= ext.len; i++)
        life.keys.v[i] = hs_get32(ext.data + L_KEYS + i * KEY_LEN);
    return life;
}

struct hs_life_ext hs_wire_life(const struct hs_view *v)
{
    struct hs_ext ext;

    return find(v, HS_EXT_LIFE, &ext) ? wire_life_of(ext) : (struct hs_life_ext){0};
}

uint32_t hs_wire_finish_roll_call(uint8_t *dst, uint32_t n)
{
    return finish(dst, HS_EXT_ROLL_CALL, n * HS_ROLL_ENTRY_LEN);
}

uint32_t hs_wire_roll_call(const struct hs_view *v, const uint8_t **entries)
{
    struct hs_ext ext;

    if (!find(v, HS_EXT_ROLL_CALL, &ext))
        return 0;
    uint32_t n = ext.len / HS_ROLL_ENTRY_LEN;

    *entries = ext.data;
    return n < HS_ROLL_IDS_MAX ? n : HS_ROLL_IDS_MAX;
}
