/* ext.c - writes the PING extensions: names, shard ID and forgotten nodes.
 *
 * The extensions are encoded once per change. A peer gets only those that it is known to support:
 * Redis 6.2 drops a PING with any extension, and 7.0 logs every type except the host name.
 */
#include "table/table.h"

static uint32_t put_string(uint8_t *dst, enum hs_ext_type type, const char *text)
{
    return text[0] == '\0' ? 0 : hs_wire_put_ext_string(dst, type, text);
}

static uint32_t put_port(uint8_t *dst, enum hs_ext_type type, uint16_t port)
{
    return port == 0 ? 0 : hs_wire_put_ext_port(dst, type, port);
}

/* Writes the Valkey-only extensions. Valkey 8 logs a line for each type that 9 introduced. */
static uint32_t put_valkeys(const struct names *mine, uint8_t *dst, uint16_t *count)
{
    uint32_t len = put_string(dst, HS_EXT_CLIENT_IPV4, mine->client_ipv4);

    len += put_string(dst + len, HS_EXT_CLIENT_IPV6, mine->client_ipv6);
    len += put_port(dst + len, HS_EXT_CLIENT_PORT, mine->client_port);
    len += put_port(dst + len, HS_EXT_CLIENT_TLS_PORT, mine->client_tls_port);
    len += put_string(dst + len, HS_EXT_ZONE, mine->zone);
    *count = (uint16_t)((mine->client_ipv4[0] != '\0') + (mine->client_ipv6[0] != '\0') +
                        (mine->client_port != 0) + (mine->client_tls_port != 0) +
                        (mine->zone[0] != '\0'));
    return len;
}

void core_ext_build(struct hs_core *c)
{
    const struct names *mine = &c->names[SELF];
    uint8_t *p = c->ext.bytes;

    c->mesh.is_own_due = true;

    c->ext.hostname_len = put_string(p, HS_EXT_HOSTNAME, mine->hostname);
    p += c->ext.hostname_len;
    c->ext.common_len = c->ext.hostname_len + put_string(p, HS_EXT_HUMAN_NODENAME, mine->nodename);
    p = c->ext.bytes + c->ext.common_len;
    c->ext.client_len = put_valkeys(mine, p, &c->ext.client_n);
    p += c->ext.client_len;
    c->ext.common_n = (uint16_t)((mine->hostname[0] != '\0') + (mine->nodename[0] != '\0'));
    c->ext.shard_len = hs_wire_put_ext_shardid(p, c->shards[SELF].hex);
}

/* Writes the life-cycle extension, at most HS_EXT_LIFE_MAX bytes, and returns its length. */
uint32_t core_life_put(const struct hs_core *c, uint8_t *dst)
{
    return hs_wire_put_ext_life(
        dst, &(struct hs_life_ext){
                 .reap_after_ms = c->conf.reap_after_ms,
                 .process = c->own.process,
                 .cluster_name = c->conf.cluster_name,
                 .has_left = c->conf.reap_after_ms != 0 && core_is_departing(c),
                 .is_invited = is_slotless(c) && c->now.mono.ms < c->own.invited_until,
                 .is_throttled = c->own.is_throttled,
                 .hold_s = c->own.hold_s,
                 .grace_ms = core_is_departing(c) ? c->own.grace_ms : 0,
                 .leaves_after_grace = core_is_departing(c) && c->own.leaves_after_grace,
                 .predecessor = c->own.predecessor,
                 .keys = past_of(c, SELF)->keys,
             });
}

static uint32_t put_forgotten(struct hs_core *c, uint8_t *dst, uint16_t *count)
{
    struct blacklist *l = &c->blacklist;
    uint32_t len = 0, put_n = 0;

    for (uint32_t k = 0; k < l->n && put_n < PING_BANS_MAX && c->now.mono.ms < l->until; k++) {
        const struct blacklisted *b = &l->v[l->ping_ix];
        uint32_t left_s = core_ban_left_s(c, b);
        l->ping_ix = (l->ping_ix + 1) % l->n;
        if (left_s > 0) {
            len += hs_wire_put_ext_forgotten(dst + len, &b->id, left_s);
            put_n++;
        }
    }
    *count = (uint16_t)(*count + put_n);
    return len;
}

/* Writes the extensions for a peer of that level, at most EXT_BYTES_MAX bytes. */
uint32_t core_ext_put(struct hs_core *c, enum ext_level level, bool valkey, uint8_t *dst,
                      uint16_t *count)
{
    uint32_t len;

    *count = 0;
    if (level == EXT_NONE)
        return 0;
    if (level == EXT_HOSTNAME_ONLY) {
        memcpy(dst, c->ext.bytes, c->ext.hostname_len);
        *count = c->ext.hostname_len != 0;
        return c->ext.hostname_len;
    }
    len = c->ext.common_len + (valkey ? c->ext.client_len : 0);
    memcpy(dst, c->ext.bytes, len);
    *count = (uint16_t)(c->ext.common_n + (valkey ? c->ext.client_n : 0));
    len += put_forgotten(c, dst + len, count);
    if (c->conf.has_key || c->conf.cluster_name != 0) {
        len += core_life_put(c, dst + len);
        ++*count;
    }
    memcpy(dst + len, c->ext.bytes + c->ext.common_len + c->ext.client_len, c->ext.shard_len);
    ++*count;
    return len + c->ext.shard_len;
}

/* Infers the sender's extension support. Redis 7.0 sets EXT_DATA only with a host name. The flag
 * without extensions, or with any other type, therefore implies full support. */
enum ext_level core_ext_level(const struct message *m)
{
    struct hs_ext ext;
    uint32_t off = m->view->ext_off;
    bool full = m->view->ext_n == 0;

    if ((m->mflags & HS_MFLAG_EXT_DATA) == 0)
        return EXT_NONE;
    while (!full && hs_wire_ext_next(m->view, &off, &ext))
        full = (ext.type & ~(uint32_t)HS_EXT_MALFORMED) != HS_EXT_HOSTNAME;
    return full ? EXT_FULL : EXT_HOSTNAME_ONLY;
}
