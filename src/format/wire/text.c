/* text.c - formats a frame, a gossip entry or an extension as one line for logs and traces.
 *
 * Text from a peer is always escaped, and long payloads are truncated.
 */
#include "text_buffer.h"

static void field_flags(struct text *t, uint16_t flags)
{
    static const char *const names[] = {
        "master", "slave",      "pfail",      "fail",       "myself", "handshake",  "noaddr",
        "meet",   "migrate-to", "nofailover", "extensions", "light",  "multi-meet", "master-failed",
    };

    field_bits(t, "flags", flags, names, sizeof(names) / sizeof(names[0]));
}

static void field_mflags(struct text *t, uint8_t mflags)
{
    static const char *const names[] = {"paused", "forceack", "ext-data"};

    field_bits(t, "mflags", mflags, names, sizeof(names) / sizeof(names[0]));
}

/* Writes the slots as ranges, such as "0-5460,6000", or "-" if there are none. */
static void field_slots(struct text *t, const char *name, const uint8_t *bitmap)
{
    bool first = true;

    field(t, name);
    for (uint32_t slot = 0; slot < HS_SLOTS; slot++) {
        if (!hs_slot_test(bitmap, slot))
            continue;
        uint32_t last = slot;

        while (last + 1 < HS_SLOTS && hs_slot_test(bitmap, last + 1))
            last++;
        if (!first)
            put_char(t, ',');
        put_num(t, slot);
        if (last > slot) {
            put_char(t, '-');
            put_num(t, last);
        }
        slot = last;
        first = false;
    }
    if (first)
        put_char(t, '-');
}

static bool is_mesh(const struct hs_view *v, uint16_t type)
{
    return v->type == type && (v->marks & HS_VIEW_LIGHT) != 0;
}

static void put_type(struct text *t, const struct hs_view *v)
{
    static const char *const overlay_names[] = {"mesh", NULL, "run", "tree", "ask"};
    const char *name = hs_wire_type_name(v->type);

    if (hs_wire_is_overlay(v->type) && (v->marks & HS_VIEW_LIGHT) != 0)
        name = overlay_names[v->type - HS_MSG_MESH];
    field(t, "type");
    if (name)
        put_str(t, name);
    else
        put_num(t, v->type);
    if (v->marks & HS_VIEW_LIGHT)
        put_str(t, " light");
}

static void put_header(struct text *t, const struct hs_view *v)
{
    const uint8_t *p = v->frame;

    field_num(t, "port", hs_get16(p + HS_OFF_PORT));
    field_num(t, "count", hs_get16(p + HS_OFF_COUNT));
    field_num(t, "current_epoch", hs_get64(p + HS_OFF_CURRENT_EPOCH));
    field_num(t, "config_epoch", hs_get64(p + HS_OFF_CONFIG_EPOCH));
    field_num(t, "offset", hs_get64(p + HS_OFF_OFFSET));
    field_id(t, "sender", p + HS_OFF_SENDER);
    field_slots(t, "slots", p + HS_OFF_SLOTS);
    field_id(t, "slaveof", p + HS_OFF_SLAVEOF);
    field_ip(t, "myip", p + HS_OFF_MYIP);
    field_num(t, "extensions", hs_get16(p + HS_OFF_EXTENSIONS));
    field_num(t, "pport", hs_get16(p + HS_OFF_PPORT));
    field_num(t, "cport", hs_get16(p + HS_OFF_CPORT));
    field_flags(t, hs_get16(p + HS_OFF_FLAGS));
    field_num(t, "state", p[HS_OFF_STATE]);
    field_mflags(t, p[HS_OFF_MFLAGS]);
}

static void put_publish(struct text *t, const struct hs_view *v)
{
    struct hs_publish pub;

    hs_wire_publish(v, &pub);
    field_num(t, "channel_len", pub.channel_len);
    field_num(t, "message_len", pub.message_len);
    field(t, "channel");
    put_quoted(t, pub.channel, pub.channel_len);
    field(t, "message");
    put_quoted(t, pub.message, pub.message_len);
}

static void put_module(struct text *t, const struct hs_view *v)
{
    const uint8_t *p = v->frame;
    uint32_t len = hs_get32(p + HS_OFF_MODULE_LEN);

    field(t, "module");
    put_hex(t, p + HS_OFF_MODULE_ID, 8);
    field_num(t, "payload_len", len);
    field_num(t, "module_type", p[HS_OFF_MODULE_TYPE]);
    field(t, "payload");
    put_quoted(t, p + HS_OFF_MODULE_DATA, len);
}

static void put_mesh(struct text *t, const struct hs_view *v)
{
    static const char *const names[] = {"ask", "reply", "neighbour", "no-list", "misses-most"};
    uint32_t off = HS_MESH_HDR_LEN, items = 0;
    struct hs_item item;

    while (hs_wire_item_next(v, &off, &item))
        items++;
    field_bits(t, "flags", hs_get64(v->frame + HS_OFF_MESH_FLAGS) & HS_MESH_FLAGS, names, 5);
    field(t, "hash");
    put_hex(t, v->frame + HS_OFF_MESH_HASH, 8);
    field_num(t, "current_epoch", hs_get64(v->frame + HS_OFF_MESH_EPOCH));
    field_num(t, "offset", hs_get64(v->frame + HS_OFF_MESH_OFFSET));
    field_num(t, "items", items);
}

static void put_run(struct text *t, const struct hs_view *v)
{
    struct hs_run run;

    hs_wire_run(v, &run);
    field_num(t, "stream", run.key);
    field_num(t, "incarnation", run.incarnation);
    field_num(t, "first", run.first);
    field_num(t, "messages", run.messages_n);
}

static void put_tree(struct text *t, const struct hs_view *v)
{
    static const char *const names[] = {"reset", "wanted"};
    uint32_t off = HS_TREE_HDR_LEN, n = 0;
    struct hs_announcement a;

    while (hs_wire_announcement_next(v, &off, &a))
        n++;
    field_bits(t, "flags", v->frame[HS_OFF_TREE_FLAGS], names, 2);
    field_num(t, "received", hs_get32(v->frame + HS_OFF_TREE_RECEIVED));
    field_num(t, "announcements", n);
}

static void put_body(struct text *t, const struct hs_view *v)
{
    const uint8_t *p = v->frame;

    if (wire_is_publish(v->type)) {
        put_publish(t, v);
    } else if (is_mesh(v, HS_MSG_MESH)) {
        put_mesh(t, v);
    } else if (is_mesh(v, HS_MSG_RUN)) {
        put_run(t, v);
    } else if (is_mesh(v, HS_MSG_TREE)) {
        put_tree(t, v);
    } else if (v->type == HS_MSG_MODULE) {
        put_module(t, v);
    } else if (v->type == HS_MSG_FAIL) {
        field_id(t, "about", p + HS_OFF_FAIL_ID);
    } else if (v->type == HS_MSG_UPDATE) {
        field_num(t, "update_epoch", hs_get64(p + HS_OFF_UPDATE_EPOCH));
        field_id(t, "update_id", p + HS_OFF_UPDATE_ID);
        field_slots(t, "update_slots", p + HS_OFF_UPDATE_SLOTS);
    }
}

size_t hs_wire_text(const struct hs_view *v, char *buf, size_t n)
{
    struct text t = text_begin(buf, n);

    put_type(&t, v);
    field_num(&t, "len", hs_get32(v->frame + HS_OFF_TOTLEN));
    if (!(v->marks & HS_VIEW_LIGHT))
        put_header(&t, v);
    put_body(&t, v);
    if (!hs_wire_gossip_valid(v))
        put_str(&t, " bad-gossip");
    if (hs_view_ext_err(v) != HS_WIRE_OK)
        put_str(&t, " bad-extension");
    return text_end(&t, n);
}

size_t hs_wire_gossip_text(const struct hs_view *v, uint32_t i, char *buf, size_t n)
{
    struct text t = text_begin(buf, n);
    const uint8_t *g = hs_view_gossip(v, i);

    field_num(&t, "gossip", i);
    field_id(&t, "id", g + HS_G_ID);
    field_num(&t, "ping_sent", hs_get32(g + HS_G_PING_SENT));
    field_num(&t, "pong_received", hs_get32(g + HS_G_PONG_RECEIVED));
    field_ip(&t, "ip", g + HS_G_IP);
    field_num(&t, "port", hs_get16(g + HS_G_PORT));
    field_num(&t, "cport", hs_get16(g + HS_G_CPORT));
    field_flags(&t, hs_get16(g + HS_G_FLAGS));
    field_num(&t, "pport", hs_get16(g + HS_G_PPORT));
    return text_end(&t, n);
}

static void put_ext_type(struct text *t, uint32_t type)
{
    static const char *const names[] = {
        [HS_EXT_HOSTNAME] = "hostname",
        [HS_EXT_HUMAN_NODENAME] = "nodename",
        [HS_EXT_FORGOTTEN_NODE] = "forgotten",
        [HS_EXT_SHARDID] = "shardid",
        [HS_EXT_CLIENT_IPV4] = "client-ipv4",
        [HS_EXT_CLIENT_IPV6] = "client-ipv6",
        [HS_EXT_CLIENT_PORT] = "client-port",
        [HS_EXT_CLIENT_TLS_PORT] = "client-tls-port",
        [HS_EXT_ZONE] = "zone",
    };

    field(t, "ext");
    if (type < sizeof(names) / sizeof(names[0]))
        put_str(t, names[type]);
    else if (type == HS_EXT_DIGEST)
        put_str(t, "digest");
    else if (type == HS_EXT_TAGS)
        put_str(t, "tags");
    else if (type == HS_EXT_SECRET)
        put_str(t, "secret");
    else
        put_num(t, type & UINT16_MAX);
}

size_t hs_wire_ext_text(const struct hs_ext *ext, char *buf, size_t n)
{
    struct text t = text_begin(buf, n);

    put_ext_type(&t, ext->type & ~(uint32_t)HS_EXT_MALFORMED);
    field_num(&t, "len", ext->len);
    if (ext->type & HS_EXT_MALFORMED) {
        put_str(&t, " malformed");
    } else if (wire_is_string_ext(ext->type) || ext->type == HS_EXT_TAGS) {
        field(&t, "value");
        put_quoted(&t, ext->data, wire_text_len(ext->data, ext->len));
    } else if (ext->type == HS_EXT_SHARDID) {
        field_id(&t, "id", ext->data);
    } else if (ext->type == HS_EXT_FORGOTTEN_NODE) {
        field_id(&t, "id", ext->data);
        field_num(&t, "ttl", hs_get64(ext->data + HS_X_FORGOTTEN_TTL));
    } else if (ext->type == HS_EXT_CLIENT_PORT || ext->type == HS_EXT_CLIENT_TLS_PORT) {
        field_num(&t, "port", hs_get16(ext->data));
    } else if (ext->type == HS_EXT_DIGEST) {
        field_num(&t, "wall", hs_get32(ext->data + HS_X_DIGEST_WALL));
        field_num(&t, "members", hs_get16(ext->data + HS_X_DIGEST_COUNT));
    }
    return text_end(&t, n);
}
