/* unknown_senders.c - records strangers, which are senders that are not members: forgotten nodes,
 * nodes of another cluster, or clones with our ID.
 *
 * Every joining node is briefly a stranger, so snapshot readers decide when to warn. A full table
 * evicts the least recently heard sender.
 */
#include "table/table.h"

static struct stranger *oldest(struct hs_core *c)
{
    struct stranger *s = &c->strangers[0];

    for (uint32_t i = 1; i < c->strangers_n; i++)
        if (c->strangers[i].last_at < s->last_at)
            s = &c->strangers[i];
    return s;
}

static struct stranger *find(struct hs_core *c, const uint8_t *id)
{
    for (uint32_t i = 0; i < c->strangers_n; i++)
        if (memcmp(c->strangers[i].id.hex, id, HS_ID_LEN) == 0)
            return &c->strangers[i];
    return NULL;
}

/* Records an unknown sender. Ignores MEET and handshake replies, which are part of joining. */
void core_stranger(struct hs_core *c, struct hs_link l, const struct message *m)
{
    const struct link *link = core_link(c, l);
    const uint8_t *id = m->sender;
    struct stranger *s;

    if (link->outbound || m->type == HS_MSG_MEET || !hs_wire_id_valid(id) ||
        hs_wire_id_is_anonymous(id))
        return;
    s = find(c, id);
    if (s == NULL) {
        COUNT(c, strangers);
        if (c->strangers_n < HS_TOPO_FOREIGN_MAX) {
            s = &c->strangers[c->strangers_n++];
        } else {
            COUNT(c, strangers_replaced);
            s = oldest(c);
        }
        *s = (struct stranger){.first_at = c->now.mono.ms};
        memcpy(s->id.hex, id, HS_ID_LEN);
    }
    memcpy(s->ip, link->peer_ip, HS_IP_LEN);
    s->last_at = c->now.mono.ms;
    s->frames_n++;
}

/* The address that this non-member's last frame came from, or NULL. */
const char *core_stranger_ip(struct hs_core *c, const uint8_t *id)
{
    const struct stranger *s = find(c, id);

    return s == NULL ? NULL : s->ip;
}
