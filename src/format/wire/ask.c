/* ask.c - encodes and decodes the frames of asks: reports and reminders. */
#include "wire_int.h"

#include <string.h>

enum {
    /* A run's mark uses the two fields that a light header leaves zero. */
    MARK_TIMEOUT = HS_OFF_PORT,
    MARK_FLAGS = HS_OFF_COUNT,
    MARK_REPLIES = 1,
    H_KEY = 16,
    H_INCARNATION = 24,
    H_NUMBER = 32,
    H_ROUND = 40,
    H_FLAGS = 41,
    H_VALUES = 42,
    FLAG_REMINDER = 1,
    FLAG_LAST = 2,
    V_IS_CUT = 1 << 30, /* in the length */
    V_HASH = 4,
    I_PROCESS = 8,
    I_NUMBER = 12,
    I_VALUE = 16,
};

void hs_wire_mark_ask(uint8_t *run, struct hs_ask_mark mark)
{
    hs_put16(run + MARK_TIMEOUT, mark.timeout_ms);
    hs_put16(run + MARK_FLAGS, mark.wants_replies ? MARK_REPLIES : 0);
}

struct hs_ask_mark hs_wire_ask_mark(const uint8_t *run)
{
    return (struct hs_ask_mark){.timeout_ms = hs_get16(run + MARK_TIMEOUT),
                                .wants_replies = (hs_get16(run + MARK_FLAGS) & MARK_REPLIES) != 0,
                                .is_count =
                                    hs_tree_has_counts(hs_get64(run + HS_OFF_RUN_INCARNATION))};
}

struct hs_ask_header hs_wire_ask_header(const struct hs_view *v)
{
    const uint8_t *p = v->frame;

    return (struct hs_ask_header){
        .id = {hs_get64(p + H_KEY), hs_get64(p + H_INCARNATION), hs_get64(p + H_NUMBER)},
        .round = p[H_ROUND],
        .is_reminder = (p[H_FLAGS] & FLAG_REMINDER) != 0,
        .is_last = (p[H_FLAGS] & FLAG_LAST) != 0,
        .values_n = hs_get16(p + H_VALUES)};
}

void hs_wire_finish_ask(uint8_t *dst, const struct hs_ask_header *h, uint32_t totlen)
{
    wire_put_light(dst, HS_MSG_ASK, totlen);
    hs_put64(dst + H_KEY, h->id.key);
    hs_put64(dst + H_INCARNATION, h->id.incarnation);
    hs_put64(dst + H_NUMBER, h->id.number);
    dst[H_ROUND] = h->round;
    dst[H_FLAGS] = (uint8_t)((h->is_reminder ? FLAG_REMINDER : 0) | (h->is_last ? FLAG_LAST : 0));
    hs_put16(dst + H_VALUES, h->values_n);
}

uint32_t hs_wire_read_ask_value(const uint8_t *p, struct hs_ask_value *value)
{
    bool is_cut = (hs_get32(p) & V_IS_CUT) != 0;

    *value = (struct hs_ask_value){.bytes = is_cut ? NULL : p + HS_ASK_VALUE_HDR_LEN,
                                   .hash = hs_get64(p + V_HASH),
                                   .len = hs_get32(p) & ~(uint32_t)V_IS_CUT};
    return HS_ASK_VALUE_HDR_LEN + (is_cut ? 0 : value->len);
}

uint32_t hs_wire_put_ask_value(uint8_t *dst, const struct hs_ask_value *value)
{
    hs_put32(dst, value->len | (value->bytes == NULL ? V_IS_CUT : 0));
    hs_put64(dst + V_HASH, value->hash);
    if (value->bytes == NULL)
        return HS_ASK_VALUE_HDR_LEN;
    memcpy(dst + HS_ASK_VALUE_HDR_LEN, value->bytes, value->len);
    return HS_ASK_VALUE_HDR_LEN + value->len;
}

struct hs_ask_item hs_wire_ask_item(const uint8_t *p)
{
    return (struct hs_ask_item){.key = hs_get64(p),
                                .process = hs_get32(p + I_PROCESS),
                                .number = hs_get32(p + I_NUMBER),
                                .value = hs_get16(p + I_VALUE)};
}

void hs_wire_put_ask_item(uint8_t *dst, const struct hs_ask_item *item)
{
    hs_put64(dst, item->key);
    hs_put32(dst + I_PROCESS, item->process);
    hs_put32(dst + I_NUMBER, item->number);
    hs_put16(dst + I_VALUE, item->value);
}

void hs_wire_ask_want(uint8_t wanted[HS_ASK_WANTED_LEN], uint64_t key)
{
    wanted[key / 8 % HS_ASK_WANTED_LEN] |= (uint8_t)(1U << key % 8);
}

bool hs_wire_ask_wants(const uint8_t wanted[HS_ASK_WANTED_LEN], uint64_t key)
{
    return (wanted[key / 8 % HS_ASK_WANTED_LEN] & 1U << key % 8) != 0;
}

static bool report_valid(const struct hs_view *v, uint32_t values_n)
{
    uint32_t off = HS_ASK_HDR_LEN;
    struct hs_ask_value value;

    for (uint32_t i = 0; i < values_n; i++) {
        if (v->len - off < HS_ASK_VALUE_HDR_LEN)
            return false;
        off += hs_wire_read_ask_value(v->frame + off, &value);
        if (value.len > HS_ASK_VALUE_MAX || off > v->len)
            return false;
    }
    for (; v->len - off >= HS_ASK_ITEM_LEN; off += HS_ASK_ITEM_LEN) {
        uint16_t index = hs_wire_ask_item(v->frame + off).value;
        if (index >= values_n && index < HS_ASK_SKIPPED)
            return false;
    }
    return off == v->len;
}

bool wire_ask_valid(const struct hs_view *v)
{
    if (v->len < HS_ASK_HDR_LEN || v->len > HS_FRAME_FLOOR)
        return false;
    struct hs_ask_header h = hs_wire_ask_header(v);

    if (h.is_reminder)
        return v->len == HS_ASK_REMINDER_LEN;
    return h.values_n <= HS_ASK_VALUES_MAX && report_valid(v, h.values_n);
}
