/* check.c - validates a complete frame, so that the readers need no bounds checks.
 *
 * An error drops the frame but keeps the link, as in Redis, because the frame's end is known.
 * Unknown types pass. A bad extension never drops the frame: newer servers may define any
 * extension, and dropped PINGs would make their sender look dead.
 */
#include "wire_int.h"

static enum hs_wire_err check_publish(const struct hs_view *v)
{
    uint32_t off = wire_body_off(v);

    if (v->len < off + WIRE_PUBLISH_LENS)
        return HS_WIRE_PAYLOAD;
    uint64_t channel_len = hs_get32(v->frame + off);
    uint64_t message_len = hs_get32(v->frame + off + 4);

    if (off + WIRE_PUBLISH_LENS + channel_len + message_len != v->len)
        return HS_WIRE_PAYLOAD;
    return HS_WIRE_OK;
}

static enum hs_wire_err check_module(const struct hs_view *v)
{
    if (v->len < HS_OFF_MODULE_DATA)
        return HS_WIRE_PAYLOAD;
    uint64_t payload_len = hs_get32(v->frame + HS_OFF_MODULE_LEN);

    return HS_OFF_MODULE_DATA + payload_len == v->len ? HS_WIRE_OK : HS_WIRE_PAYLOAD;
}

/* Reads the declared number of extensions, and stops at the first that does not fit. */
static void check_extensions(struct hs_view *v, uint32_t told_n)
{
    uint32_t off = v->ext_off, len;

    while (v->ext_n < told_n && (len = wire_ext_len(v->frame + off, v->len - off)) != 0) {
        if (wire_ext_at(v, off).type & HS_EXT_MALFORMED)
            v->marks |= HS_VIEW_EXT_BAD;
        off += len;
        v->ext_n++;
    }
    if (v->ext_n < told_n || off < v->len)
        v->marks |= HS_VIEW_EXT_CUT;
    v->len = off;
}

/* Ignores the extension count unless EXT_DATA is set: the field was reserved before Redis 7.0. */
static enum hs_wire_err check_ping(struct hs_view *v)
{
    uint32_t count = hs_get16(v->frame + HS_OFF_COUNT);
    uint32_t end = HS_HDR_LEN + count * HS_GOSSIP_LEN;

    if (end > v->len)
        return HS_WIRE_COUNT;
    v->gossip_n = (uint16_t)count;
    v->ext_off = end;
    bool has_ext = (v->frame[HS_OFF_MFLAGS] & HS_MFLAG_EXT_DATA) != 0;

    check_extensions(v, has_ext ? hs_get16(v->frame + HS_OFF_EXTENSIONS) : 0);
    return HS_WIRE_OK;
}

static enum hs_wire_err check_fixed(const struct hs_view *v, uint32_t len)
{
    return v->len == len ? HS_WIRE_OK : HS_WIRE_LENGTH;
}

static enum hs_wire_err check_body(struct hs_view *v)
{
    switch (v->type) {
    case HS_MSG_PING:
    case HS_MSG_PONG:
    case HS_MSG_MEET:
        return check_ping(v);
    case HS_MSG_FAIL:
        return check_fixed(v, HS_FAIL_LEN);
    case HS_MSG_UPDATE:
        return check_fixed(v, HS_UPDATE_LEN);
    case HS_MSG_AUTH_REQUEST:
    case HS_MSG_AUTH_ACK:
    case HS_MSG_MFSTART:
        return check_fixed(v, HS_HDR_LEN);
    case HS_MSG_PUBLISH:
    case HS_MSG_PUBLISHSHARD:
        return check_publish(v);
    case HS_MSG_MODULE:
        return check_module(v);
    default:
        v->marks |= HS_VIEW_UNKNOWN;
        return HS_WIRE_OK;
    }
}

enum hs_wire_err hs_wire_check(const uint8_t *p, uint32_t len, struct hs_view *v)
{
    *v = (struct hs_view){.frame = p, .len = len, .ext_off = len};
    if (len < HS_LIGHT_HDR_LEN)
        return HS_WIRE_SHORT;
    uint16_t type = hs_get16(p + HS_OFF_TYPE);

    v->type = (uint16_t)(type & ~WIRE_LIGHT_BIT);
    if (hs_get16(p + HS_OFF_VER) != WIRE_VERSION)
        return HS_WIRE_VERSION;
    if (type & WIRE_LIGHT_BIT) {
        v->marks = HS_VIEW_LIGHT;
        if (v->type == HS_MSG_MESH)
            return wire_mesh_valid(v) ? HS_WIRE_OK : HS_WIRE_PAYLOAD;
        if (v->type == HS_MSG_RUN)
            return wire_run_valid(v) ? HS_WIRE_OK : HS_WIRE_PAYLOAD;
        if (v->type == HS_MSG_TREE)
            return wire_tree_valid(v) ? HS_WIRE_OK : HS_WIRE_PAYLOAD;
        if (v->type == HS_MSG_ASK)
            return wire_ask_valid(v) ? HS_WIRE_OK : HS_WIRE_PAYLOAD;
        return wire_is_publish(v->type) ? check_publish(v) : HS_WIRE_LIGHT_TYPE;
    }
    if (len < HS_HDR_LEN)
        return HS_WIRE_SHORT;
    enum hs_wire_err e = check_body(v);

    if (e == HS_WIRE_OK)
        v->slots_hash = hs_wire_slots_hash(p + HS_OFF_SLOTS);
    return e;
}
