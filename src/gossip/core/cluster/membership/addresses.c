/* addresses.c - handles a known node ID that appears at a second address.
 *
 * Either the node has moved, or a second process runs with a copy of its nodes.conf. In the second
 * case, the original process reconnects to us, because the new link displaced its link. We
 * therefore probe the first address, and switch only on a timeout. Redis flaps between the two.
 *
 * Once both processes are known, the second no longer displaces the link of the first, as long as
 * the first answers those probes. The second process then takes no part in the cluster.
 */
#include "cluster/calls.h"

enum {
    ANSWER_MS = 1000,    /* timeout for the first address; at most half a node timeout */
    FORGET_TIMEOUTS = 2, /* node timeouts of silence that expire a second address */
};

void core_address_of(struct hs_core *c, struct hs_link l, const struct message *m,
                     struct address *a)
{
    hs_wire_ip(m->view->frame + HS_OFF_MYIP, a->ip);
    if (a->ip[0] == '\0' || !hs_wire_ip_valid(a->ip))
        memcpy(a->ip, core_link(c, l)->peer_ip, HS_IP_LEN);
    a->port = hs_get16(m->view->frame + HS_OFF_PORT);
    a->pport = hs_get16(m->view->frame + HS_OFF_PPORT);
    a->cport = hs_get16(m->view->frame + HS_OFF_CPORT);
}

static bool is_at(const struct hs_core *c, uint16_t ix, const struct address *a)
{
    return core_node_address_is(c, ix, a->ip, a->port, a->pport, a->cport);
}

static bool is_same(const struct address *a, const struct address *b)
{
    return a->port == b->port && a->pport == b->pport && a->cport == b->cport &&
           strcmp(a->ip, b->ip) == 0;
}

/* A linear search suffices, because the table is small and usually empty. */
static struct second_address *find(struct hs_core *c, uint16_t ix)
{
    for (uint32_t i = 0; i < c->second_addresses_n; i++)
        if (c->second_addresses[i].node == ix)
            return &c->second_addresses[i];
    return NULL;
}

static void forget(struct hs_core *c, struct second_address *s)
{
    *s = c->second_addresses[--c->second_addresses_n];
    core_changed(c);
}

void core_address_forget(struct hs_core *c, uint16_t ix)
{
    struct second_address *s = find(c, ix);

    if (s != NULL)
        forget(c, s);
}

static void follow(struct hs_core *c, struct second_address *s)
{
    struct address a = s->address;
    uint16_t ix = s->node;

    forget(c, s);
    core_address_move(c, ix, &a);
}

/* Whether no probe is needed: the old address is missing, unreachable or the same bus endpoint. */
static bool is_free_to_move(struct hs_core *c, uint16_t ix, const struct address *a)
{
    return has_flag(c, ix, HS_NODE_NOADDR) || core_known_address(c, ix).ip[0] == '\0' ||
           is_out_of_reach(c, ix) || core_has_bus_at(c, ix, a);
}

static void ask_first(struct hs_core *c, struct second_address *s)
{
    s->asked_at = c->now.mono.ms;
    s->has_answered = false;
    if (cold_of(c, s->node)->link_state == LINK_UP && core_can_ping(c))
        core_ping_short(c, s->node);
    else
        core_reconnect_now(c, s->node);
}

static void first_is_there(struct hs_core *c, struct second_address *s)
{
    s->asked_at = 0;
    if (!s->is_twin)
        core_changed(c);
    s->is_twin = true;
}

/* The fast path for an unchanged address. A connected address needs no validation. */
static bool is_where_we_reach_it(struct hs_core *c, struct hs_link l, uint16_t ix,
                                 const uint8_t *frame)
{
    struct address known = core_known_address(c, ix);
    const uint8_t *announced = frame + HS_OFF_MYIP;
    const void *ip = announced[0] != '\0' ? (const void *)announced : core_link(c, l)->peer_ip;

    return cold_of(c, ix)->link_state == LINK_UP && memcmp(known.ip, ip, HS_IP_LEN) == 0 &&
           known.port == hs_get16(frame + HS_OFF_PORT) &&
           known.pport == hs_get16(frame + HS_OFF_PPORT) &&
           known.cport == hs_get16(frame + HS_OFF_CPORT);
}

void core_address_heard(struct hs_core *c, struct hs_link l, uint16_t ix, const struct message *m)
{
    struct second_address *s = find(c, ix);
    struct address a;

    if (s == NULL && is_where_we_reach_it(c, l, ix, m->view->frame))
        return;
    core_address_of(c, l, m, &a);
    if (a.cport == 0)
        return;
    if (is_at(c, ix, &a)) {
        if (s != NULL && is_same(&a, &s->address))
            forget(c, s); /* gossip has already updated the address */
        else if (s != NULL)
            first_is_there(c, s);
        return;
    }
    bool is_full = s == NULL && c->second_addresses_n == HS_TOPO_SECOND_MAX;
    if (is_full)
        COUNT(c, second_addresses_full);
    if (is_full || is_free_to_move(c, ix, &a)) {
        core_address_forget(c, ix);
        core_address_move(c, ix, &a);
        return;
    }
    if (s == NULL) {
        s = &c->second_addresses[c->second_addresses_n++];
        *s = (struct second_address){.node = ix};
    }
    s->address = a;
    s->heard_at = c->now.mono.ms;
    if (s->asked_at == 0)
        ask_first(c, s);
}

bool core_address_refuses_twin(struct hs_core *c, struct hs_link l, const struct message *m)
{
    struct address a;

    if (c->second_addresses_n == 0 || core_link(c, l)->node != NIL16 ||
        (m->view->marks & HS_VIEW_LIGHT) != 0 || !hs_wire_id_valid(m->sender))
        return false;
    struct second_address *s = find(c, core_index_find(c, m->sender));

    if (s == NULL || !s->is_twin)
        return false;
    core_address_of(c, l, m, &a);
    if (!is_same(&a, &s->address) || is_free_to_move(c, s->node, &a) ||
        !cold_of(c, s->node)->has_inbound)
        return false;
    s->heard_at = c->now.mono.ms;
    if (s->asked_at == 0)
        ask_first(c, s);
    return true;
}

void core_address_answered(struct hs_core *c, struct hs_link l, uint16_t ix,
                           const struct message *m)
{
    struct second_address *s = find(c, ix);
    struct address a;

    if (s == NULL)
        return;
    core_address_of(c, l, m, &a);
    if (is_same(&a, &s->address))
        follow(c, s); /* the same process now announces the second address */
    else if (s->is_twin && cold_of(c, ix)->has_inbound)
        first_is_there(c, s); /* its link is not displaced, so it has no reason to reconnect */
    else
        s->has_answered = true;
}

void core_address_lost(struct hs_core *c, uint16_t ix)
{
    struct second_address *s = find(c, ix);

    if (s != NULL)
        follow(c, s);
}

/* Allows more time if the first address answers but has not reconnected to us. That may be a single
 * process with a different source address. */
static int64_t patience_ms(const struct hs_core *c, const struct second_address *s)
{
    int64_t half_ms = c->conf.node_timeout_ms / 2;

    return s->has_answered ? half_ms : sooner(ANSWER_MS, half_ms);
}

void core_addresses(struct hs_core *c)
{
    for (uint32_t i = c->second_addresses_n; i > 0; i--) {
        struct second_address *s = &c->second_addresses[i - 1];
        int64_t quiet_ms = c->now.mono.ms - s->heard_at;
        if (s->asked_at != 0 && (is_free_to_move(c, s->node, &s->address) ||
                                 c->now.mono.ms - s->asked_at >= patience_ms(c, s)))
            follow(c, s);
        else if (quiet_ms > FORGET_TIMEOUTS * (int64_t)c->conf.node_timeout_ms)
            forget(c, s);
    }
}
