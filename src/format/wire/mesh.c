/* mesh.c - the frames of the sparse mesh and their items (docs/internals/protocol.md).
 *
 * All items about a member start with its ID and a number, so they share their first offsets.
 */
#include "wire_int.h"

#include <string.h>

enum {
    I_TYPE = 0,
    I_LEN = 2,
    I_DATA = 4,
    I_ID = 4,
    I_NUMBER = 44,
    I_SMALL = 52,
    DEFINITIONS_FIELDS = 53,
    MEMBER_PORT = 52,
    MEMBER_PPORT = 54,
    MEMBER_CPORT = 56,
    MEMBER_IP_LEN = 58,
    MEMBER_IP = 59,
    STATUS_AGE = 53,
    STATUS_JUDGE = 55,
    STATUS_DOWN = 95, /* offset of an optional trailing field */
    TALLY_AGE = 53,
    TALLY_SET = 57,
};

/* The length of the fixed part of an item of this type, without any variable-length fields. */
static uint32_t fixed_len(uint16_t type)
{
    switch (type) {
    case HS_ITEM_MEMBER:
        return MEMBER_IP;
    case HS_ITEM_STATUS:
        return STATUS_JUDGE + HS_ID_LEN;
    case HS_ITEM_FORGET:
        return I_NUMBER + 4;
    case HS_ITEM_TOMBSTONE:
    case HS_ITEM_PLACE:
        return I_SMALL + 1;
    case HS_ITEM_TALLY:
    case HS_ITEM_VOTES:
        return TALLY_SET;
    case HS_ITEM_DEFINITIONS_WANTED:
    case HS_ITEM_DEFINITIONS:
        return DEFINITIONS_FIELDS;
    case HS_ITEM_SUMMARY:
        return I_DATA + HS_MESH_BUCKETS * 4;
    default:
        return I_DATA;
    }
}

static bool is_tally(uint16_t type)
{
    return type == HS_ITEM_TALLY || type == HS_ITEM_VOTES;
}

static bool is_about_definitions(uint16_t type)
{
    return type == HS_ITEM_DEFINITIONS_WANTED || type == HS_ITEM_DEFINITIONS;
}

static bool has_id(uint16_t type)
{
    return (type >= HS_ITEM_MEMBER && type <= HS_ITEM_FORGET) || is_tally(type) ||
           is_about_definitions(type) || type == HS_ITEM_TOMBSTONE || type == HS_ITEM_PLACE;
}

static bool member_valid(const uint8_t *p, uint32_t len)
{
    uint32_t record_off = MEMBER_IP + (uint32_t)p[MEMBER_IP_LEN];
    uint64_t version = hs_get64(p + I_NUMBER);

    if (p[MEMBER_IP_LEN] >= HS_IP_LEN || record_off > len)
        return false;
    if (version == 0 || version % 2 == 1)
        return record_off == len;
    return wire_record_valid(p + record_off, len - record_off);
}

static bool item_valid(const uint8_t *p, uint32_t len)
{
    uint16_t type = hs_get16(p + I_TYPE);

    if (len < fixed_len(type) || (has_id(type) && !hs_wire_id_valid(p + I_ID)))
        return false;
    if (type == HS_ITEM_STATUS)
        return p[I_SMALL] <= HS_MESH_FAIL;
    if (is_tally(type))
        return len <= HS_TALLY_MAX &&
               (p[I_SMALL] == HS_TALLY_BITMAP ||
                (p[I_SMALL] == HS_TALLY_IDS && (len - TALLY_SET) % HS_ID_LEN == 0));
    return type != HS_ITEM_MEMBER || member_valid(p, len);
}

bool wire_mesh_valid(const struct hs_view *v)
{
    uint32_t off = HS_MESH_HDR_LEN;

    while (off + I_DATA <= v->len) {
        uint32_t len = hs_get16(v->frame + off + I_LEN);
        if (len > v->len - off || !item_valid(v->frame + off, len))
            return false;
        off += len;
    }
    return off == v->len;
}

static void read_member(const uint8_t *p, uint32_t len, struct hs_item *item)
{
    uint32_t ip_len = p[MEMBER_IP_LEN];

    item->port = hs_get16(p + MEMBER_PORT);
    item->pport = hs_get16(p + MEMBER_PPORT);
    item->cport = hs_get16(p + MEMBER_CPORT);
    memcpy(item->ip, p + MEMBER_IP, ip_len);
    item->data = p + MEMBER_IP + ip_len;
    item->data_len = len - MEMBER_IP - ip_len;
}

bool hs_wire_item_next(const struct hs_view *v, uint32_t *off, struct hs_item *item)
{
    if (*off >= v->len)
        return false;
    const uint8_t *p = v->frame + *off;
    uint32_t len = hs_get16(p + I_LEN);

    *off += len;
    *item = (struct hs_item){.type = hs_get16(p + I_TYPE)};
    if (!has_id(item->type)) {
        item->data = p + I_DATA;
        item->data_len = len - I_DATA;
        return true;
    }
    item->id = p + I_ID;
    if (item->type == HS_ITEM_FORGET) {
        item->number = hs_get32(p + I_NUMBER);
        return true;
    }
    item->number = hs_get64(p + I_NUMBER);
    if (item->type == HS_ITEM_MEMBER) {
        read_member(p, len, item);
        return true;
    }
    item->small = p[I_SMALL];
    if (item->type == HS_ITEM_STATUS) {
        item->age_ms = hs_get16(p + STATUS_AGE);
        item->down_ms = len >= STATUS_DOWN + 4 ? hs_get32(p + STATUS_DOWN) : 0;
        item->other = wire_id_is_zero(p + STATUS_JUDGE) ? NULL : p + STATUS_JUDGE;
    } else if (is_about_definitions(item->type)) {
        item->data = p + DEFINITIONS_FIELDS;
        item->data_len = len - DEFINITIONS_FIELDS;
    } else if (is_tally(item->type)) {
        item->age_ms = hs_get32(p + TALLY_AGE);
        item->data = p + TALLY_SET;
        item->data_len = len - TALLY_SET;
    }
    return true;
}

/* Writes a member's ports, address and record. Returns the length of the last two. */
static uint32_t put_member(uint8_t *dst, const struct hs_item *item)
{
    uint32_t ip_len = (uint32_t)wire_text_len(item->ip, HS_IP_LEN - 1);

    hs_put16(dst + MEMBER_PORT, item->port);
    hs_put16(dst + MEMBER_PPORT, item->pport);
    hs_put16(dst + MEMBER_CPORT, item->cport);
    dst[MEMBER_IP_LEN] = (uint8_t)ip_len;
    memcpy(dst + MEMBER_IP, item->ip, ip_len);
    if (item->data_len > 0)
        memcpy(dst + MEMBER_IP + ip_len, item->data, item->data_len);
    return ip_len + item->data_len;
}

bool hs_view_is_news(const struct hs_view *v)
{
    if (v->type != HS_MSG_MESH || (v->marks & HS_VIEW_LIGHT) == 0 ||
        (hs_get64(v->frame + HS_OFF_MESH_FLAGS) & (HS_MESH_WANTS_REPLY | HS_MESH_REPLY)) != 0)
        return false;
    uint16_t type = v->len > HS_MESH_HDR_LEN ? hs_get16(v->frame + HS_MESH_HDR_LEN + I_TYPE) : 0;

    return type != HS_ITEM_DEFINITIONS_WANTED && type != HS_ITEM_DEFINITIONS;
}

uint32_t hs_wire_put_item(uint8_t *dst, const struct hs_item *item)
{
    uint32_t len = fixed_len(item->type);

    memset(dst, 0, len);
    if (has_id(item->type))
        memcpy(dst + I_ID, item->id, HS_ID_LEN);
    if (item->type == HS_ITEM_SUMMARY) {
        memcpy(dst + I_DATA, item->data, len - I_DATA);
    } else if (item->type == HS_ITEM_FORGET) {
        hs_put32(dst + I_NUMBER, (uint32_t)item->number);
    } else if (has_id(item->type)) {
        hs_put64(dst + I_NUMBER, item->number);
        dst[I_SMALL] = item->small;
    }
    if (item->type == HS_ITEM_MEMBER)
        len += put_member(dst, item);
    if (item->type == HS_ITEM_STATUS)
        hs_put16(dst + STATUS_AGE, (uint16_t)item->age_ms);
    if (is_tally(item->type)) {
        hs_put32(dst + TALLY_AGE, item->age_ms);
        memcpy(dst + TALLY_SET, item->data, item->data_len);
        len += item->data_len;
    }
    if (is_about_definitions(item->type) && item->data_len > 0) {
        memcpy(dst + DEFINITIONS_FIELDS, item->data, item->data_len);
        len += item->data_len;
    }
    if (item->other != NULL)
        memcpy(dst + len - HS_ID_LEN, item->other, HS_ID_LEN);
    if (item->type == HS_ITEM_STATUS && item->down_ms != 0) {
        hs_put32(dst + STATUS_DOWN, item->down_ms);
        len += 4;
    }
    hs_put16(dst + I_TYPE, item->type);
    hs_put16(dst + I_LEN, (uint16_t)len);
    return len;
}

void hs_wire_finish_mesh(uint8_t *dst, const struct hs_mesh_hdr *h, uint32_t totlen)
{
    wire_put_light(dst, HS_MSG_MESH, totlen);
    hs_put64(dst + HS_OFF_MESH_FLAGS, h->flags);
    hs_put64(dst + HS_OFF_MESH_HASH, h->hash);
    hs_put64(dst + HS_OFF_MESH_EPOCH, h->current_epoch);
    hs_put64(dst + HS_OFF_MESH_OFFSET, h->offset);
    hs_put16(dst + HS_OFF_PORT, (uint16_t)(h->wall_s >> 16));
    hs_put16(dst + HS_OFF_COUNT, (uint16_t)h->wall_s);
}

/* The clock takes the two fields of the light header that are otherwise unused. */
uint32_t hs_wire_mesh_wall_s(const uint8_t *frame)
{
    return (uint32_t)hs_get16(frame + HS_OFF_PORT) << 16 | hs_get16(frame + HS_OFF_COUNT);
}
