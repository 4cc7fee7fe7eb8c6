/* links.c - maps connections to nodes.
 *
 * We ping a node on the outbound link, and answer its PINGs on the inbound link. Events with a
 * stale link handle are ignored, so closing a link needs no synchronisation with the caller.
 */
#include "table/table.h"

/* A TLS peer that closes the link after this time was busy, and did not reject our certificate. */
#define EVICTED_AFTER_MS 1000
/* A peer that connects after this much silence may have rebooted: see core_link_bind(). */
#define IDLE_MS 1000

struct link *core_link(struct hs_core *c, struct hs_link l)
{
    HS_ASSERT(l.ix < c->opts.links_max);
    struct link *link = &c->links[l.ix];

    return link->up && link->gen == l.gen ? link : NULL;
}

/* ---- links that are not bound to a node ---- */

/* The sender ID of the link's last message, or NULL. */
const uint8_t *core_link_last_sender(const struct hs_core *c, const struct link *link)
{
    return link->unbound_sender == 0
               ? NULL
               : (const uint8_t *)c->unbound_senders[link->unbound_sender - 1].id.hex;
}

void core_link_set_last_sender(struct hs_core *c, struct hs_link l, const uint8_t *id)
{
    struct link *link = core_link(c, l);

    if (link->unbound_sender == 0) {
        HS_ASSERT(c->unbound_senders_n < c->opts.links_max);
        c->unbound_senders[c->unbound_senders_n].link = l.ix;
        link->unbound_sender = ++c->unbound_senders_n;
    }
    memcpy(c->unbound_senders[link->unbound_sender - 1].id.hex, id, HS_ID_LEN);
}

/* Fills the gap with the array's last element. */
static void forget_unbound_sender(struct hs_core *c, struct link *link)
{
    if (link->unbound_sender != 0) {
        struct unbound_sender *place = &c->unbound_senders[link->unbound_sender - 1];
        *place = c->unbound_senders[--c->unbound_senders_n];
        c->links[place->link].unbound_sender = link->unbound_sender;
        link->unbound_sender = 0;
    }
}

/* ---- opening and closing links ---- */

void core_close(struct hs_core *c, struct hs_link l)
{
    struct link *link = core_link(c, l);

    HS_ASSERT(link != NULL);
    forget_unbound_sender(c, link);
    link->up = false;
    core_act(c, HS_ACT_CLOSE)->close = l;
}

void core_outbound_lost(struct hs_core *c, uint16_t ix, int64_t reconnect_at)
{
    struct cold *n = edit_cold(c, ix);

    n->link_state = LINK_NONE;
    n->link_up_at = 0;
    n->reconnect_at = reconnect_at;
    core_cache_move(c, ix);
    c->above->link_lost(c, ix);
    c->above->timer_changed(c, ix);
}

/* Makes the link the node's outbound link. */
void core_outbound_up(struct hs_core *c, struct hs_link l, uint16_t ix)
{
    struct cold *n = edit_cold(c, ix);

    c->links[l.ix].node = ix;
    n->outbound = l;
    n->link_state = LINK_UP;
    n->light_ok = false;
    if (past_of(c, ix)->ended_at != 0)
        edit_past(c, ix)->ended_at = 0; /* the connection cancels the evidence of a crash */
    n->link_up_at = c->now.mono.ms;
    n->dial_fails = 0;
    core_cache_sync(c, ix);
    core_cache_move(c, ix);
}

/* Records that the peer closed a link. Keeps the first time unless data has arrived since. */
static void link_ended(struct hs_core *c, uint16_t ix)
{
    if (!links_ended(c, ix))
        edit_past(c, ix)->ended_at = c->now.mono.ms;
}

void core_link_down(struct hs_core *c, struct hs_link l)
{
    struct link *link = core_link(c, l);

    if (link == NULL)
        return; /* the core has already closed this link */
    uint16_t ix = link->node;
    forget_unbound_sender(c, link);
    link->up = false;
    if (ix == NIL16)
        return;
    link_ended(c, ix);
    if (link->outbound && is_bus_secure(c) && has_flag(c, ix, HS_NODE_HANDSHAKE) &&
        c->now.mono.ms - cold_of(c, ix)->link_up_at >= EVICTED_AFTER_MS)
        edit_cold(c, ix)->data_received[true] = c->now.mono.ms; /* see core_handshake_ends_at() */
    if (link->outbound) {
        core_outbound_lost(c, ix, c->now.mono.ms);
    } else {
        edit_cold(c, ix)->has_inbound = false;
        edit_cold(c, ix)->inbound_at = 0;
        c->above->link_lost(c, ix);
    }
}

/* Cancels the reconnect backoff, as when a frame shows that the node is alive. */
void core_reconnect_now(struct hs_core *c, uint16_t ix)
{
    struct cold *n = edit_cold(c, ix);

    if (n->link_state == LINK_NONE && n->reconnect_at > c->now.mono.ms) {
        n->reconnect_at = c->now.mono.ms;
        c->above->timer_changed(c, ix);
    }
}

void core_dial(struct hs_core *c, uint16_t ix)
{
    struct address address = core_known_address(c, ix);
    struct hs_action *a;

    HS_ASSERT(cold_of(c, ix)->link_state == LINK_NONE);
    edit_cold(c, ix)->link_state = LINK_CONNECTING;
    edit_cold(c, ix)->reconnect_at = c->now.mono.ms;
    COUNT(c, dials);
    a = core_act(c, HS_ACT_CONNECT);
    a->connect.dial = (struct hs_dial){.node = ix, .gen = ++c->details[ix].dial_gen};
    a->connect.port = address.cport;
    a->connect.ip_off = c->out->bytes_n;
    a->connect.ip_size = HS_IP_LEN;
    memcpy((char *)c->out->bytes + c->out->bytes_n, address.ip, HS_IP_LEN);
    c->out->bytes_n += HS_IP_LEN;
}

/* Queues a PING, to deliver local failure reports or to fetch the node's header and gossip. Returns
 * false if `max` PINGs are already queued. */
bool core_queue_ping(struct hs_core *c, uint16_t ix, uint32_t max)
{
    for (uint32_t k = 0; k < c->ping_queue.n; k++)
        if (c->ping_queue.nodes[k] == ix)
            return true;
    if (c->ping_queue.n >= max)
        return false;
    c->ping_queue.nodes[c->ping_queue.n++] = ix;
    return true;
}

/* Binds an inbound link to its node, replacing any older link, which the peer has abandoned. Does
 * not bump the topology version: thousands of connecting peers would each cause a snapshot. */
void core_link_bind(struct hs_core *c, struct hs_link l, uint16_t ix)
{
    struct link *link = core_link(c, l);

    HS_ASSERT(link != NULL && link->node == NIL16 && !link->outbound);
    const struct cold *n = cold_of(c, ix);
    bool is_idle = n->link_state == LINK_UP && !is_overlay(c, ix) && c->hot[ix].ping_sent == 0 &&
                   c->now.mono.ms - n->data_received[true] >= IDLE_MS;

    /* After a reboot of the peer's host, our outbound link is half-open and would lose the next
     * broadcast. A PING detects that. */
    if (n->has_inbound || is_idle)
        core_queue_ping(c, ix, PING_QUEUE_MAX);
    if (n->has_inbound) {
        COUNT(c, links_replaced);
        core_close_inbound(c, ix);
    }
    forget_unbound_sender(c, link);
    link->node = ix;
    edit_cold(c, ix)->inbound = l;
    edit_cold(c, ix)->has_inbound = true;
    edit_cold(c, ix)->inbound_at = c->now.mono.ms;
}

/* Binds a link that the node opened before we knew its ID, because its next frame may be minutes
 * away. Among several such links, the lowest index wins. */
void core_link_bind_waiting(struct hs_core *c, uint16_t ix)
{
    uint32_t found = c->opts.links_max;

    for (uint32_t i = 0; i < c->unbound_senders_n; i++) {
        const struct unbound_sender *k = &c->unbound_senders[i];
        if (memcmp(&k->id, &c->hot[ix].id, sizeof(k->id)) == 0 && c->links[k->link].node == NIL16 &&
            k->link < found)
            found = k->link;
    }
    if (found < c->opts.links_max)
        core_link_bind(c, (struct hs_link){.ix = found, .gen = c->links[found].gen}, ix);
}

void core_close_outbound(struct hs_core *c, uint16_t ix, int64_t reconnect_at)
{
    if (cold_of(c, ix)->link_state == LINK_UP)
        core_close(c, cold_of(c, ix)->outbound);
    if (cold_of(c, ix)->link_state != LINK_NONE)
        core_outbound_lost(c, ix, reconnect_at);
}

/* Gives a placeholder's outbound link to the member that has answered on that link. */
void core_outbound_transfer(struct hs_core *c, uint16_t from, uint16_t to)
{
    struct hs_link l = cold_of(c, from)->outbound;

    HS_ASSERT(cold_of(c, from)->link_state == LINK_UP && cold_of(c, to)->link_state == LINK_NONE);
    edit_cold(c, from)->link_state = LINK_NONE;
    forget_unbound_sender(c, &c->links[l.ix]);
    core_outbound_up(c, l, to);
}

void core_close_inbound(struct hs_core *c, uint16_t ix)
{
    if (cold_of(c, ix)->has_inbound) {
        core_close(c, cold_of(c, ix)->inbound);
        edit_cold(c, ix)->has_inbound = false;
        edit_cold(c, ix)->inbound_at = 0;
        c->above->link_lost(c, ix);
    }
}

/* Dials the node if an attempt is due. Returns false if the per-tick limit defers the attempt. */
bool core_connect_due(struct hs_core *c, uint16_t ix)
{
    if (cold_of(c, ix)->link_state != LINK_NONE || c->now.mono.ms < cold_of(c, ix)->reconnect_at ||
        has_flag(c, ix, HS_NODE_NOADDR))
        return true;
    if (c->tick.dials_n == c->opts.connects_max)
        return false;
    c->tick.dials_n++;
    c->tick.slice_dials_n++;
    core_dial(c, ix);
    return true;
}
