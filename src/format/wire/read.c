/* read.c - reads a checked frame in place, and validates its strings. */
#include "wire_int.h"

#include "hearsay/base.h"

#include <string.h>

/* IDs are validated with SIMD, because they account for half the cost of checking a frame. */
typedef uint8_t chars16 __attribute__((vector_size(16)));

static chars16 load16(const uint8_t *p)
{
    chars16 c;

    memcpy(&c, p, sizeof(c));
    return c;
}

/* Yields 0xff for each digit or lower-case letter, and 0 for other bytes. */
static chars16 good16(chars16 c)
{
    chars16 digit = (chars16)((c - (uint8_t)'0') < (uint8_t)10);
    chars16 letter = (chars16)((c - (uint8_t)'a') < (uint8_t)26);

    return digit | letter;
}

bool hs_wire_id_valid(const uint8_t *id)
{
    /* The last load overlaps the second: 40 is not a multiple of 16. */
    chars16 good =
        good16(load16(id)) & good16(load16(id + 16)) & good16(load16(id + HS_ID_LEN - 16));
    uint64_t halves[2];

    memcpy(halves, &good, sizeof(halves));
    return (halves[0] & halves[1]) == UINT64_MAX;
}

bool hs_wire_gossip_valid(const struct hs_view *v)
{
    for (uint32_t i = 0; i < v->gossip_n; i++)
        if (!hs_wire_id_valid(hs_view_gossip(v, i) + HS_G_ID))
            return false;
    return true;
}

size_t wire_text_len(const void *text, size_t max)
{
    const uint8_t *p = text;
    size_t n = 0;

    while (n < max && p[n] != 0)
        n++;
    return n;
}

void hs_wire_ip(const uint8_t src[HS_IP_LEN], char dst[HS_IP_LEN])
{
    size_t n = wire_text_len(src, HS_IP_LEN - 1);

    memcpy(dst, src, n);
    memset(dst + n, 0, HS_IP_LEN - n);
}

bool hs_wire_hostname_valid(const char *text)
{
    size_t n = wire_text_len(text, HS_HOSTNAME_MAX + 1);

    return n > 0 && n <= HS_HOSTNAME_MAX && hs_is_made_of(text, n, ".-");
}

/* Accepts 1 to HS_HOSTNAME_MAX bytes of printable text without spaces or any of `refused`. */
static bool is_name(const char *text, const char *refused)
{
    size_t n = wire_text_len(text, HS_HOSTNAME_MAX + 1);

    for (size_t i = 0; i < n; i++) {
        if (text[i] == ' ')
            return false;
        for (const char *r = refused; *r != '\0'; r++)
            if (text[i] == *r)
                return false;
    }
    return n > 0 && n <= HS_HOSTNAME_MAX && hs_is_printable(text, n);
}

bool hs_wire_nodename_valid(const char *text)
{
    /* The characters that Redis rejects in a name, and the delimiters of nodes.conf. */
    return is_name(text, "!#$%&()*+;<>?@[]^{|}~,=\"'\\");
}

bool hs_wire_zone_valid(const char *text)
{
    return is_name(text, ",=\"'\\");
}

/* Distinguishes Redis numbering from Valkey numbering. Every Valkey version with its own extensions
 * sets HS_NODE_LIGHT, and Redis never does. */
static uint32_t ext_type(uint16_t flags, uint32_t number)
{
    bool valkey = (flags & HS_NODE_LIGHT) != 0;

    return number <= HS_EXT_SHARDID || number == HS_EXT_DIGEST || valkey ? number
                                                                         : HS_EXT_REDIS | number;
}

uint32_t hs_wire_ext_digest_len(uint32_t members_n)
{
    return HS_X_DATA + (HS_X_DIGEST_ENTRIES + members_n * HS_DIGEST_ENTRY_LEN + 7) / 8 * 8;
}

static bool is_ext_good(const struct hs_ext *ext)
{
    if (wire_is_string_ext(ext->type)) {
        /* The string must be NUL-terminated, and at most HS_HOSTNAME_MAX bytes long. */
        size_t max = ext->len < HS_HOSTNAME_MAX + 1 ? ext->len : HS_HOSTNAME_MAX + 1;

        return wire_text_len(ext->data, max) < max;
    }
    switch (ext->type) {
    case HS_EXT_FORGOTTEN_NODE:
        return ext->len == HS_ID_LEN + 8 && hs_wire_id_valid(ext->data);
    case HS_EXT_SHARDID:
        return ext->len == HS_ID_LEN && hs_wire_id_valid(ext->data);
    case HS_EXT_CLIENT_PORT:
    case HS_EXT_CLIENT_TLS_PORT:
        return ext->len >= sizeof(uint16_t);
    case HS_EXT_DIGEST:
        return ext->len >= HS_X_DIGEST_ENTRIES &&
               hs_wire_ext_digest_len(hs_get16(ext->data + HS_X_DIGEST_COUNT)) ==
                   HS_X_DATA + ext->len;
    default:
        return true;
    }
}

struct hs_ext wire_ext_read(const uint8_t *p, uint16_t flags)
{
    struct hs_ext ext = {.type = ext_type(flags, hs_get16(p + HS_X_TYPE)),
                         .len = hs_get32(p + HS_X_LEN) - HS_X_DATA,
                         .data = p + HS_X_DATA};

    if (!is_ext_good(&ext))
        ext.type |= HS_EXT_MALFORMED;
    return ext;
}

struct hs_ext wire_ext_at(const struct hs_view *v, uint32_t off)
{
    return wire_ext_read(v->frame + off, hs_get16(v->frame + HS_OFF_FLAGS));
}

bool hs_wire_ext_next(const struct hs_view *v, uint32_t *off, struct hs_ext *ext)
{
    if (*off >= v->len)
        return false;
    *ext = wire_ext_at(v, *off);
    *off += HS_X_DATA + ext->len;
    return true;
}

uint32_t hs_wire_body_len(const struct hs_publish *p)
{
    return WIRE_PUBLISH_LENS + p->channel_len + p->message_len;
}

uint32_t hs_wire_read_body(const uint8_t *body, struct hs_publish *p)
{
    p->channel_len = hs_get32(body);
    p->message_len = hs_get32(body + 4);
    p->channel = body + WIRE_PUBLISH_LENS;
    p->message = p->channel + p->channel_len;
    return hs_wire_body_len(p);
}

void hs_wire_publish(const struct hs_view *v, struct hs_publish *out)
{
    const uint8_t *p = v->frame + wire_body_off(v);

    *out = (struct hs_publish){0};
    if (!wire_is_publish(v->type))
        return;
    hs_wire_read_body(p, out);
}

bool wire_id_is_zero(const uint8_t *id)
{
    static const uint8_t zero[HS_ID_LEN];

    return memcmp(id, zero, HS_ID_LEN) == 0;
}

void hs_wire_read_hdr(const struct hs_view *v, struct hs_hdr *h, struct hs_node_id *slaveof,
                      char ip[HS_IP_LEN])
{
    const uint8_t *p = v->frame;

    *h = (struct hs_hdr){.myip = ip};
    memset(ip, 0, HS_IP_LEN);
    if (v->marks & HS_VIEW_LIGHT)
        return;
    h->port = hs_get16(p + HS_OFF_PORT);
    h->current_epoch = hs_get64(p + HS_OFF_CURRENT_EPOCH);
    h->config_epoch = hs_get64(p + HS_OFF_CONFIG_EPOCH);
    h->offset = hs_get64(p + HS_OFF_OFFSET);
    memcpy(h->sender.hex, p + HS_OFF_SENDER, HS_ID_LEN);
    h->slots = p + HS_OFF_SLOTS;
    if (!wire_id_is_zero(p + HS_OFF_SLAVEOF)) {
        memcpy(slaveof->hex, p + HS_OFF_SLAVEOF, HS_ID_LEN);
        h->slaveof = slaveof;
    }
    hs_wire_ip(p + HS_OFF_MYIP, ip);
    h->pport = hs_get16(p + HS_OFF_PPORT);
    h->cport = hs_get16(p + HS_OFF_CPORT);
    h->flags = hs_get16(p + HS_OFF_FLAGS);
    h->state = p[HS_OFF_STATE];
    h->mflags = p[HS_OFF_MFLAGS];
}

bool hs_wire_id_is_anonymous(const uint8_t *id)
{
    size_t n = 0;

    while (n < HS_ID_LEN && id[n] == '0')
        n++;
    return n == HS_ID_LEN;
}
