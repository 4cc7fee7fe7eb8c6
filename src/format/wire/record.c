/* record.c - a member's record: its PONG without the gossip, the address and the empty bytes.
 *
 * A receiver expands a record into a PONG again, so records and headers share all their readers.
 */
#include "wire_int.h"

#include <string.h>

enum {
    R_OFFSET = 0,
    R_FLAGS = 8,
    R_MFLAGS = 10,
    R_CONFIG_EPOCH = 11,
    R_OWN_EPOCH = 19,
    R_ASK_EPOCH = 27,
    R_MASTER = 35,
    R_EXT_N = 75,
    R_SLOTS_LEN = 76,
    R_SLOTS = 78,
    RANGE_LEN = 4,
};

_Static_assert((int)R_SLOTS == (int)HS_RECORD_FIXED_LEN, "the slots follow the fixed fields");

/* The ranges must ascend, which bounds the work of expanding them. */
static bool ranges_valid(const uint8_t *p, uint32_t len)
{
    uint32_t next = 0;

    for (uint32_t off = 0; off + RANGE_LEN <= len; off += RANGE_LEN) {
        uint32_t first = hs_get16(p + off), last = hs_get16(p + off + 2);
        if (first < next || last < first || last >= HS_SLOTS)
            return false;
        next = last + 1;
    }
    return len % RANGE_LEN == 0;
}

bool wire_record_valid(const uint8_t *record, uint32_t len)
{
    if (len < R_SLOTS)
        return false;
    uint32_t slots_len = hs_get16(record + R_SLOTS_LEN);

    if (slots_len > HS_SLOTS_BYTES || R_SLOTS + slots_len > len ||
        len - R_SLOTS - slots_len > HS_RECORD_EXT_MAX)
        return false;
    return slots_len == HS_SLOTS_BYTES || ranges_valid(record + R_SLOTS, slots_len);
}

/* The first slot at or after `s` whose bit equals `value`; HS_SLOTS if there is none. */
static uint32_t find_slot(const uint8_t *bitmap, uint32_t s, bool value)
{
    while (s < HS_SLOTS && hs_slot_test(bitmap, s) != value)
        s += s % 8 == 0 && bitmap[s / 8] == (value ? 0 : 0xff) ? 8 : 1;
    return s;
}

/* Writes the slots as ranges, or as a bitmap if ranges save no space. Returns the length. */
static uint32_t pack_slots(uint8_t *dst, const uint8_t *bitmap)
{
    uint32_t len = 0;

    for (uint32_t s = find_slot(bitmap, 0, true); s < HS_SLOTS; s = find_slot(bitmap, s, true)) {
        if (len + RANGE_LEN == HS_SLOTS_BYTES) {
            memcpy(dst, bitmap, HS_SLOTS_BYTES);
            return HS_SLOTS_BYTES;
        }
        hs_put16(dst + len, (uint16_t)s);
        s = find_slot(bitmap, s, false);
        hs_put16(dst + len + 2, (uint16_t)(s - 1));
        len += RANGE_LEN;
    }
    return len;
}

static void unpack_slots(uint8_t *bitmap, const uint8_t *p, uint32_t len)
{
    if (len == HS_SLOTS_BYTES) {
        memcpy(bitmap, p, HS_SLOTS_BYTES);
        return;
    }
    for (uint32_t off = 0; off < len; off += RANGE_LEN) {
        uint32_t s = hs_get16(p + off), end = hs_get16(p + off + 2) + 1U;
        for (; s < end && s % 8 != 0; s++)
            hs_slot_set(bitmap, s);
        for (; end > s && end % 8 != 0; end--)
            hs_slot_set(bitmap, end - 1);
        memset(bitmap + s / 8, 0xff, (end - s) / 8);
    }
}

uint32_t hs_wire_record_pack(uint8_t dst[HS_RECORD_MAX], const uint8_t *pong,
                             const struct hs_record *r)
{
    bool has_slots = r->ask_epoch != 0 || wire_id_is_zero(pong + HS_OFF_SLAVEOF);
    uint32_t slots_len = has_slots ? pack_slots(dst + R_SLOTS, pong + HS_OFF_SLOTS) : 0;
    uint32_t ext_len = hs_get32(pong + HS_OFF_TOTLEN) - HS_HDR_LEN;

    hs_put64(dst + R_OFFSET, hs_get64(pong + HS_OFF_OFFSET));
    hs_put16(dst + R_FLAGS, hs_get16(pong + HS_OFF_FLAGS));
    dst[R_MFLAGS] = r->is_forced ? HS_MFLAG_FORCEACK : 0;
    hs_put64(dst + R_CONFIG_EPOCH, hs_get64(pong + HS_OFF_CONFIG_EPOCH));
    hs_put64(dst + R_OWN_EPOCH, r->own_epoch);
    hs_put64(dst + R_ASK_EPOCH, r->ask_epoch);
    memcpy(dst + R_MASTER, pong + HS_OFF_SLAVEOF, HS_ID_LEN);
    dst[R_EXT_N] = (uint8_t)hs_get16(pong + HS_OFF_EXTENSIONS);
    hs_put16(dst + R_SLOTS_LEN, (uint16_t)slots_len);
    memcpy(dst + R_SLOTS + slots_len, pong + HS_HDR_LEN, ext_len);
    return R_SLOTS + slots_len + ext_len;
}

uint32_t hs_wire_record_unpack(uint8_t *pong, const struct hs_node_id *id, const uint8_t *record,
                               uint32_t len, struct hs_record *r)
{
    uint32_t slots_len = hs_get16(record + R_SLOTS_LEN), ext_len = len - R_SLOTS - slots_len;

    *r = (struct hs_record){.own_epoch = hs_get64(record + R_OWN_EPOCH),
                            .ask_epoch = hs_get64(record + R_ASK_EPOCH),
                            .is_forced = (record[R_MFLAGS] & HS_MFLAG_FORCEACK) != 0};
    hs_wire_build_hdr(pong, &(struct hs_hdr){
                                .current_epoch = r->ask_epoch,
                                .config_epoch = hs_get64(record + R_CONFIG_EPOCH),
                                .offset = hs_get64(record + R_OFFSET),
                                .sender = *id,
                                .myip = "",
                                .flags = hs_get16(record + R_FLAGS),
                                .mflags = r->is_forced ? HS_MFLAG_FORCEACK : 0,
                            });
    memcpy(pong + HS_OFF_SLAVEOF, record + R_MASTER, HS_ID_LEN);
    unpack_slots(pong + HS_OFF_SLOTS, record + R_SLOTS, slots_len);
    memcpy(pong + HS_HDR_LEN, record + R_SLOTS + slots_len, ext_len);
    hs_wire_finish(pong, HS_MSG_PONG, 0, record[R_EXT_N], HS_HDR_LEN + ext_len);
    return HS_HDR_LEN + ext_len;
}

static const char *text_if(bool (*is_valid)(const char *text), const struct hs_ext *ext)
{
    return is_valid((const char *)ext->data) ? (const char *)ext->data : "";
}

static void read_field(const struct hs_ext *ext, struct hs_record_fields *f)
{
    switch (ext->type) {
    case HS_EXT_HOSTNAME:
        f->hostname = text_if(hs_wire_hostname_valid, ext);
        break;
    case HS_EXT_HUMAN_NODENAME:
        f->nodename = text_if(hs_wire_nodename_valid, ext);
        break;
    case HS_EXT_CLIENT_IPV4:
        f->client_ipv4 = text_if(hs_wire_ip_valid, ext);
        break;
    case HS_EXT_CLIENT_IPV6:
        f->client_ipv6 = text_if(hs_wire_ip_valid, ext);
        break;
    case HS_EXT_ZONE:
        f->zone = text_if(hs_wire_zone_valid, ext);
        break;
    case HS_EXT_SELF_REPORT:
        f->self_report = (const char *)ext->data;
        break;
    case HS_EXT_CLIENT_PORT:
        f->client_port = hs_get16(ext->data);
        break;
    case HS_EXT_CLIENT_TLS_PORT:
        f->client_tls_port = hs_get16(ext->data);
        break;
    case HS_EXT_SHARDID:
        f->shard_id = ext->data;
        break;
    case HS_EXT_TAGS:
        f->tags = (const char *)ext->data;
        f->tags_len = ext->len;
        break;
    case HS_EXT_LIFE:
        f->life = wire_life_of(*ext);
        break;
    default:
        break; /* unknown or malformed */
    }
}

void hs_wire_record_read(const uint8_t *record, uint32_t len, struct hs_record_fields *f)
{
    uint32_t off = R_SLOTS + (uint32_t)hs_get16(record + R_SLOTS_LEN), ext_len;

    *f = (struct hs_record_fields){.flags = hs_get16(record + R_FLAGS)};
    f->hostname = f->nodename = f->client_ipv4 = f->client_ipv6 = f->zone = f->self_report = "";
    for (uint32_t n = record[R_EXT_N];
         n > 0 && (ext_len = wire_ext_len(record + off, len - off)) != 0; n--, off += ext_len) {
        struct hs_ext ext = wire_ext_read(record + off, f->flags);
        read_field(&ext, f);
    }
}
