/* attempts.c - one connection that finds out who runs at an address, and joins that node.
 *
 * The connection belongs to a placeholder until the peer's record arrives. It then becomes the
 * member's link, and carries the table. A failed attempt ends at once, except that CLUSTER MEET
 * keeps dialling for a node timeout, as in Redis.
 *
 * Attempts beyond ATTEMPTS_MAX count in hearsay_core_handshakes_refused_total. A MEET waits
 * instead.
 */
#include "fleet/fleet_calls.h"

enum {
    ADMISSION_MS = 10000, /* from the peer's reply to its record; the peer may be overloaded */
    RETRY_MS = 15000,     /* longer than the pause between an isolated node's rounds */
    MEET_PAUSE_MS = 200,
    MEET_BUSY_MS = 5 * 60 * 1000, /* for a peer that accepts connections, but is overloaded */
    SHED_PAUSE_FACTOR = 3,        /* so a joiner spends a quarter of its time in queues */
};

enum outcome { FOUND_MEMBER, FOUND_SELF, FOUND_NOTHING, FOUND_BUSY, FOUND_HUNG, FOUND_GONE };

static bool has_answered(const struct attempt *a)
{
    return a->peer.hex[0] != '\0';
}

static struct attempt *attempt_of(struct hs_core *c, uint16_t node)
{
    for (uint32_t i = 0; i < ATTEMPTS_MAX; i++)
        if (c->fleet.join.attempts[i].node == node)
            return &c->fleet.join.attempts[i];
    return NULL;
}

static bool is_target(const struct hs_seed *target, const char *ip, uint16_t cport)
{
    return target->cport == cport && strcmp(target->ip, ip) == 0;
}

static void begin(struct hs_core *c, struct attempt *a, uint16_t ix, const struct hs_seed *target,
                  enum target_kind kind)
{
    *a =
        (struct attempt){.node = ix, .kind = kind, .target = *target, .started_at = c->now.mono.ms};
    edit_past(c, ix)->meet = MEET_JOIN;
    core_node_address(c, ix, target->ip, target->port, 0, target->cport);
    core_dial(c, ix);
}

/* Returns false if there is no room, or if an attempt at that address is under way. */
bool fleet_attempt_start(struct hs_core *c, const struct hs_seed *target, enum target_kind kind)
{
    struct attempt *a = attempt_of(c, SELF), *all = c->fleet.join.attempts;
    struct hs_node_id id;

    for (uint32_t i = 0; i < ATTEMPTS_MAX; i++)
        if (all[i].node != SELF && is_target(&all[i].target, target->ip, target->cport))
            a = NULL;
    core_random_id(c, &id);
    uint16_t ix = a == NULL ? NIL16 : core_node_add(c, &id, HS_NODE_HANDSHAKE);

    COUNT(c, handshakes);
    if (ix == NIL16) {
        COUNT(c, handshakes_refused);
        return false;
    }
    begin(c, a, ix, target, kind);
    return true;
}

/* Gives the free attempts to the placeholders that CLUSTER MEET has added. */
void fleet_start_meets(struct hs_core *c)
{
    uint32_t waiting_n = c->handshakes_n;

    for (uint32_t i = 0; i < ATTEMPTS_MAX; i++)
        waiting_n -= c->fleet.join.attempts[i].node != SELF;
    for (uint16_t ix = 1; waiting_n > 0 && attempt_of(c, SELF) != NULL; ix++) {
        if (!is_used(c, ix) || !has_flag(c, ix, HS_NODE_HANDSHAKE) || is_join_attempt(c, ix))
            continue;
        struct address address = core_known_address(c, ix);
        struct hs_seed target = {.port = address.port, .cport = address.cport};

        memcpy(target.ip, address.ip, HS_IP_LEN);
        begin(c, attempt_of(c, SELF), ix, &target, TARGET_MEET);
        waiting_n--;
    }
}

/* Whether the last member that this node knew at the address has left, or is down. A member
 * of the checkpoint is still awaited, as it was by the previous process. */
bool fleet_has_departed(const struct hs_core *c, const struct hs_seed *target)
{
    bool is_known = false;

    for (uint32_t i = 0; i < c->contacts.n; i++) {
        if (!is_target(target, c->contacts.v[i].ip, c->contacts.v[i].cport))
            continue;
        uint16_t ix = core_index_find(c, c->contacts.v[i].id.hex);
        if (c->contacts.v[i].is_awaited || (ix != NIL16 && c->fleet.members[ix].is_inherited &&
                                            c->fleet.members[ix].state != MEMBER_LEFT))
            return false;
        is_known = true;
    }
    return is_known;
}

static void end(struct hs_core *c, struct attempt *a, enum outcome outcome)
{
    struct join *j = &c->fleet.join;
    bool has_failed = outcome == FOUND_NOTHING || outcome == FOUND_HUNG || outcome == FOUND_GONE;
    bool is_gone = outcome == FOUND_GONE || (outcome == FOUND_NOTHING && !has_answered(a) &&
                                             fleet_has_departed(c, &a->target));

    if (a->kind <= TARGET_REFERRAL && outcome == FOUND_SELF)
        j->is_seed = true;
    else if (a->kind <= TARGET_REFERRAL && !is_gone)
        j->has_other_seed = true;
    for (uint32_t i = 0; i < j->seeds_n && has_failed; i++) {
        if (is_target(&j->seeds[i], a->target.ip, a->target.cport)) {
            j->results.has_failed[i] = true;
            j->results.failures_n++;
        }
    }
    if (a->kind == TARGET_MEET && has_failed)
        core_handshake_give_up(c, a->node); /* which logs the failure */
    else
        core_node_remove(c, a->node);
}

/* Call when a placeholder is removed, for whatever reason. */
void fleet_attempt_removed(struct hs_core *c, uint16_t ix)
{
    attempt_of(c, ix)->node = SELF;
    fleet_review_soon(c);
}

/* The address has shown that its former member does not run there. */
static void stop_awaiting(struct hs_core *c, const struct attempt *a)
{
    for (uint32_t i = 0; i < c->contacts.n; i++)
        if (is_target(&a->target, c->contacts.v[i].ip, c->contacts.v[i].cport))
            c->contacts.v[i].is_awaited = false;
}

static void repeat_meet(struct hs_core *c, struct attempt *a, int64_t limit_ms)
{
    if (c->now.mono.ms - a->started_at >= limit_ms) {
        end(c, a, FOUND_NOTHING);
        return;
    }
    a->is_repeated = true;
    core_close_outbound(c, a->node, c->now.mono.ms + MEET_PAUSE_MS);
    fleet_review_soon(c);
}

/* A seed that sheds a handshake is overloaded, and so are probably the others. Each retry costs
 * both ends CPU time, so the joiner pauses in proportion to its wait. */
void core_fleet_attempt_failed(struct hs_core *c, uint16_t ix, enum hs_dial_outcome outcome)
{
    struct attempt *a = attempt_of(c, ix);
    int64_t waited_ms = sooner(c->now.mono.ms - a->started_at, HS_HANDSHAKE_START_MS);

    if (a->kind == TARGET_MEET) {
        repeat_meet(c, a,
                    hs_dial_lacked_time(outcome) ? MEET_BUSY_MS : core_handshake_timeout_ms(c));
        return;
    }
    if (outcome == HS_DIAL_REFUSED)
        stop_awaiting(c, a);
    if (outcome == HS_DIAL_SHED && a->kind == TARGET_SEED)
        c->fleet.join.seeds_at =
            c->now.mono.ms + fleet_jitter(c, SHED_PAUSE_FACTOR * waited_ms + 1);
    if (hs_dial_lacked_time(outcome))
        end(c, a, outcome == HS_DIAL_HUNG ? FOUND_HUNG : FOUND_BUSY);
    else
        end(c, a, outcome == HS_DIAL_REFUSED ? FOUND_GONE : FOUND_NOTHING);
}

/* With a key, a node refuses its own handshake, so no header shows that the seed is this node. */
void core_fleet_attempt_found_self(struct hs_core *c, uint16_t ix)
{
    end(c, attempt_of(c, ix), FOUND_SELF);
}

/* Only a seed may refer this node, so a join takes at most two connections. */
void fleet_attempt_connected(struct hs_core *c, struct hs_link l, uint16_t ix)
{
    enum target_kind kind = attempt_of(c, ix)->kind;
    bool may_refer = kind == TARGET_SEED && c->own.life == HS_LIFE_JOINING;

    fleet_send_hello(c, l, kind == TARGET_MEET ? HS_MSG_MEET : HS_MSG_PING,
                     may_refer ? HS_FLEET_REFERRAL : 0, 0);
}

/* Gives the connection to the member that has answered, unless the member has a link already. */
static void adopt(struct hs_core *c, struct attempt *a, uint16_t ix)
{
    if (c->fleet.members[ix].state != MEMBER_UNKNOWN &&
        cold_of(c, a->node)->link_state == LINK_UP && cold_of(c, ix)->link_state != LINK_UP) {
        core_close_outbound(c, ix, c->now.mono.ms);
        core_outbound_transfer(c, a->node, ix);
        fleet_greet(c, ix);
        if (a->kind == TARGET_REFERRAL) /* a random member is as good a neighbour as any */
            c->fleet.rings[RINGS - 1] = (struct successor){.node = ix};
    }
    end(c, a, FOUND_MEMBER);
}

/* The record of the placeholder's peer has arrived on its link. */
void core_fleet_attempt_admitted(struct hs_core *c, uint16_t placeholder, uint16_t ix)
{
    core_note(c, HS_NOTE_HANDSHAKE_DONE, ix, HS_NIL, 0);
    adopt(c, attempt_of(c, placeholder), ix);
}

static void take_referrals(struct hs_core *c, const struct hs_view *v)
{
    struct join *j = &c->fleet.join;

    j->referrals_n = 0;
    for (uint32_t i = 0; i < v->gossip_n && j->referrals_n < REFERRALS_MAX; i++) {
        const uint8_t *g = hs_view_gossip(v, i);
        struct hs_seed *s = &j->referrals[j->referrals_n];
        *s = (struct hs_seed){.port = hs_get16(g + HS_G_PORT), .cport = hs_get16(g + HS_G_CPORT)};
        hs_wire_ip(g + HS_G_IP, s->ip);
        j->referrals_n += s->cport != 0 && hs_wire_ip_valid(s->ip);
    }
}

static void introduce(struct hs_core *c, struct hs_link l)
{
    uint8_t *frame = core_mesh_frame(c);

    if (frame != NULL)
        core_mesh_send(c, l, HS_MESH_WANTS_REPLY | HS_MESH_NEIGHBOUR,
                       HS_MESH_HDR_LEN + core_mesh_put_member(c, SELF, frame + HS_MESH_HDR_LEN));
}

/* Handles a PONG on the link of a placeholder. `sender` is NIL16 if the peer is no member. */
void fleet_attempt_answered(struct hs_core *c, struct hs_link l, uint16_t sender,
                            const struct message *m)
{
    struct attempt *a = attempt_of(c, c->links[l.ix].node);

    if (has_answered(a))
        return;
    memcpy(a->peer.hex, m->sender, HS_ID_LEN);
    edit_cold(c, a->node)->data_received[true] = c->now.mono.ms;
    if (!core_is_contact(c, m->sender))
        stop_awaiting(c, a);
    if (memcmp(m->sender, c->hot[SELF].id.hex, HS_ID_LEN) == 0) {
        end(c, a, FOUND_SELF);
    } else if (sender != NIL16 && fleet_is_trusted(c, sender) && c->own.life == HS_LIFE_MEMBER) {
        end(c, a, FOUND_MEMBER);
    } else if (sender != NIL16) {
        adopt(c, a, sender);
    } else if ((hs_wire_marks(m->view->frame).abilities & HS_NAMED_LEFT) != 0) {
        end(c, a, FOUND_GONE);
    } else if (!hs_wire_id_valid(m->sender) || core_is_departing(c)) {
        end(c, a, FOUND_NOTHING);
    } else if (m->view->gossip_n > 0) {
        take_referrals(c, m->view);
        end(c, a, FOUND_BUSY);
    } else {
        introduce(c, l);
    }
}

/* A peer that answers but does not admit this node may have the list that this node lacks. */
void fleet_review_attempts(struct hs_core *c)
{
    struct fleet *f = &c->fleet;

    for (struct attempt *a = f->join.attempts; a < f->join.attempts + ATTEMPTS_MAX; a++) {
        if (a->node == SELF)
            continue;
        const struct cold *n = cold_of(c, a->node);
        uint16_t ix = has_answered(a) ? core_index_find(c, a->peer.hex) : NIL16;
        int64_t wait_ms = is_bus_secure(c) ? ADMISSION_MS : core_handshake_timeout_ms(c);

        if (ix != NIL16 && f->members[ix].state != MEMBER_UNKNOWN) {
            adopt(c, a, ix);
        } else if (n->link_state == LINK_NONE && a->is_repeated) {
            a->is_repeated = !fleet_is_due(c, n->reconnect_at);
            if (!a->is_repeated)
                core_dial(c, a->node);
        } else if (n->link_state == LINK_NONE ||
                   (n->link_state == LINK_UP &&
                    fleet_is_due(c, later(n->link_up_at, n->data_received[true]) + wait_ms))) {
            c->counters[COUNT_handshake_timeouts] += n->link_state == LINK_UP;
            if (has_answered(a))
                f->list.peer_until = c->now.mono.ms + RETRY_MS;
            end(c, a, FOUND_NOTHING);
        } else if (has_answered(a)) {
            f->list.peer_until = later(f->list.peer_until, c->now.mono.ms + TICK_MS);
        }
    }
}
