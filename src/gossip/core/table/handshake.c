/* handshake.c - tracks a node that is known only by address, until its first PONG gives its ID.
 *
 * A network fault can fail the handshake on one side only, which in Redis needs an operator. We
 * remember the addresses of failed handshakes, and retry when an unknown node pings from there.
 */
#include "table/table.h"

#define FAILED_HANDSHAKE_MS (10 * 60 * 1000) /* afterwards, another cluster may own the address */

enum { HANDSHAKE_MS_MIN = 1000 };

int64_t core_handshake_timeout_ms(const struct hs_core *c)
{
    return c->conf.node_timeout_ms < HANDSHAKE_MS_MIN ? HANDSHAKE_MS_MIN : c->conf.node_timeout_ms;
}

static bool handshake_under_way(const struct hs_core *c, const char *ip, uint16_t cport)
{
    if (c->handshakes_n == 0)
        return false;
    for (uint16_t i = 0; i < c->nodes_hi; i++) {
        if (is_used(c, i) && has_flag(c, i, HS_NODE_HANDSHAKE) && !is_join_attempt(c, i)) {
            struct address address = core_known_address(c, i);
            if (core_node_address_is(c, i, ip, address.port, address.pport, cport))
                return true;
        }
    }
    return false;
}

/* Adds a placeholder node with a random ID. Inbound handshakes may fill only half of the table, and
 * MEET commands all of it. Returns NIL16 if there is no room or the handshake is a duplicate. */
uint16_t core_handshake_start(struct hs_core *c, const char *ip, uint16_t port, uint16_t cport,
                              uint16_t flags)
{
    struct hs_node_id id;
    uint16_t ix;

    bool room = (flags & HS_NODE_MEET) != 0 || c->handshakes_n < c->opts.nodes_max / 2;

    if (!room || handshake_under_way(c, ip, cport)) {
        COUNT(c, handshakes_refused);
        return NIL16;
    }
    core_random_id(c, &id);
    ix = core_node_add(c, &id, (uint16_t)(HS_NODE_HANDSHAKE | flags));
    if (ix == NIL16)
        return NIL16;
    COUNT(c, handshakes);
    core_node_address(c, ix, ip, port, 0, cport);
    c->above->timer_changed(c, ix);
    return ix;
}

/* Logs the timeout, because CLUSTER MEET has already replied OK. */
static void note_unanswered_meet(struct hs_core *c, const struct failed_handshake *g)
{
    struct hs_action *a =
        core_note(c, HS_NOTE_MEET_UNANSWERED, HS_NIL, HS_NIL, core_handshake_timeout_ms(c));

    if (a != NULL && c->out->bytes_max - c->out->bytes_n >= HS_IP_LEN) {
        a->note.port = g->cport;
        a->note.ip_off = c->out->bytes_n;
        a->note.ip_size = HS_IP_LEN;
        memcpy(c->out->bytes + a->note.ip_off, g->ip, HS_IP_LEN);
        c->out->bytes_n += HS_IP_LEN;
    }
}

/* Removes a handshake that has timed out, and remembers its address. */
void core_handshake_give_up(struct hs_core *c, uint16_t ix)
{
    struct failed_handshake *g =
        &c->failed_handshakes[c->failed_handshakes_n++ % FAILED_HANDSHAKES_MAX];
    struct address address = core_known_address(c, ix);

    *g = (struct failed_handshake){.cport = address.cport, .at = c->now.mono.ms};
    memcpy(g->ip, address.ip, HS_IP_LEN);
    COUNT(c, handshake_timeouts);
    if (has_flag(c, ix, HS_NODE_MEET))
        note_unanswered_meet(c, g);
    else
        core_note(c, HS_NOTE_HANDSHAKE_TIMEOUT, ix, HS_NIL, 0);
    core_node_remove(c, ix);
}

/* Whether a handshake with this address failed recently. Consumes the entry. */
bool core_handshake_failed_before(struct hs_core *c, const char *ip, uint16_t cport)
{
    for (uint32_t i = 0; i < c->failed_handshakes_n && i < FAILED_HANDSHAKES_MAX; i++) {
        struct failed_handshake *g = &c->failed_handshakes[i];
        if (g->cport == cport && cport != 0 && memcmp(g->ip, ip, HS_IP_LEN) == 0) {
            g->cport = 0;
            return c->now.mono.ms - g->at <= FAILED_HANDSHAKE_MS;
        }
    }
    return false;
}
