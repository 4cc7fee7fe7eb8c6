/* deadlines.c - computes when a silent node is due for a PING, a reconnect or PFAIL. */
#include "cluster/calls.h"

enum {
    SECURE_HANDSHAKE_MS_MAX = 5 * 60 * 1000,
    DIGEST_PING_MS = 7500,   /* half the default node timeout */
    TURN_MS_MAX = 1000,      /* the interval of the random PING in Redis */
    TURN_PART = 5,           /* probe intervals per node timeout */
    TIGHT_MAJORITY_PART = 4, /* the majority is tight if over 1/4 of the voters are down */
    NO_ANSWER_TIMEOUTS = 2,  /* node timeouts after which an unanswered link is replaced */
};

static int64_t timeout_ms(const struct hs_core *c)
{
    return c->conf.node_timeout_ms;
}

/* The age of a node's last PONG at which a PING is due, as in Redis. */
int64_t core_ping_after_ms(const struct hs_core *c)
{
    return c->conf.ping_interval_ms != 0 ? c->conf.ping_interval_ms : timeout_ms(c) / 2;
}

/* With digests, the probe rotation detects silent nodes, so a short node timeout need not shorten
 * the ping interval. */
static int64_t digest_ping_after_ms(const struct hs_core *c)
{
    int64_t ms = core_ping_after_ms(c);

    return core_digests(c) && c->conf.ping_interval_ms == 0 ? later(ms, DIGEST_PING_MS) : ms;
}

/* PFAIL and FAIL nodes keep the short interval, because only a direct PONG clears those flags. */
int64_t core_node_ping_after_ms(const struct hs_core *c, uint16_t ix)
{
    bool is_short =
        cold_of(c, ix)->peer == PEER_STOCK || has_flag(c, ix, HS_NODE_PFAIL | HS_NODE_FAIL);

    return is_short ? core_ping_after_ms(c) : digest_ping_after_ms(c);
}

/* The shortest ping interval of any healthy node. */
int64_t core_shortest_ping_after_ms(const struct hs_core *c)
{
    return c->stock_n > 0 ? core_ping_after_ms(c) : digest_ping_after_ms(c);
}

/* The interval between background probes (probe_rotation.c). */
int64_t core_turn_ms(const struct hs_core *c)
{
    int64_t part = timeout_ms(c) / TURN_PART;

    return core_digests(c) ? later(sooner(part, TURN_MS_MAX), TICK_MS) : TURN_MS_MAX;
}

enum { BUSY_PEER_MS = 60000 }; /* spans several dials, as not all show that a peer is busy */

/* The MEET handshake's deadline with TLS. A seed needs much CPU time for hundreds of TLS
 * handshakes, and sends nothing before they end, so the timeout restarts while the peer is busy.
 * The dialling side finishes first, so the peer may need as long again to read the frame. */
static int64_t secure_handshake_ends_at(const struct hs_core *c, uint16_t ix)
{
    const struct cold *n = cold_of(c, ix);
    int64_t busy_at = later(n->link_up_at, n->data_received[true]);
    int64_t wait_ms = n->data_received[true] != 0 ? BUSY_PEER_MS : HS_HANDSHAKE_PEER_MS;
    int64_t at = busy_at == 0 ? 0 : busy_at + later(timeout_ms(c), wait_ms);

    return sooner(n->link_state == LINK_SECURING ? NEVER : at,
                  n->created_at + SECURE_HANDSHAKE_MS_MAX);
}

/* A local stall extends the timeout, because the reply may be unread. An overloaded seed would
 * otherwise abandon most joining nodes. */
int64_t core_handshake_ends_at(const struct hs_core *c, uint16_t ix)
{
    int64_t at = cold_of(c, ix)->created_at + core_handshake_timeout_ms(c);

    if (is_bus_secure(c))
        at = later(at, secure_handshake_ends_at(c, ix));
    return later(at + 1, c->pause.pfail_after);
}

/* The time that a probe spent connecting. In a full mesh, the link would already be open. */
static int64_t connect_ms(const struct hs_core *c, uint16_t ix)
{
    const struct cold *n = cold_of(c, ix);

    if (n->link_state != LINK_UP || n->link_up_at < later(n->reconnect_at, c->hot[ix].ping_sent))
        return 0;
    return sooner(n->link_up_at - later(n->reconnect_at, c->hot[ix].ping_sent), timeout_ms(c));
}

/* The silence that causes PFAIL. A sparse mesh probe gets extra time, as its new connection waits
 * for the CPU four times (rule 19), and much longer with TLS (rule 30). */
static int64_t silence_ms(const struct hs_core *c, uint16_t ix)
{
    return timeout_ms(c) +
           (is_overlay(c, ix) ? later(core_lag_margin_ms(c), connect_ms(c, ix)) : 0);
}

/* Whether the silence may come from a TLS handshake with a member that nobody suspects. */
static bool is_being_introduced(const struct hs_core *c, uint16_t ix)
{
    const struct cold *n = cold_of(c, ix);

    if (is_overlay(c, ix))
        return n->link_state == LINK_SECURING && core_mesh_is_alive(c, ix);
    return is_bus_secure(c) && !n->has_rtt && n->dial_fails == 0;
}

/* When a node with an unanswered PING becomes PFAIL. */
int64_t core_pfail_at(const struct hs_core *c, uint16_t ix)
{
    int64_t ms = later(silence_ms(c, ix), is_being_introduced(c, ix) ? HS_HANDSHAKE_PEER_MS : 0);
    int64_t since = later(c->hot[ix].ping_sent, last_data_received(c, ix));

    return later(since + ms + 1, core_silence_guard_until(c, since));
}

/* Whether a heartbeat on the outbound link has been unanswered for so long that the member cannot
 * be receiving this node's frames, even if it keeps sending changes on that link. */
bool core_is_deaf(const struct hs_core *c, uint16_t ix)
{
    int64_t asked = later(c->hot[ix].ping_sent, cold_of(c, ix)->link_up_at);

    return c->hot[ix].ping_sent != 0 && c->now.mono.ms - asked > NO_ANSWER_TIMEOUTS * timeout_ms(c);
}

/* When to replace an outbound link with an unanswered PING. Redis does so only if the node is
 * entirely silent. We also do so, later, if the node still sends on its own link: after a reboot of
 * its host, our link may be half-open. */
int64_t core_reconnect_at(const struct hs_core *c, uint16_t ix)
{
    const struct cold *n = cold_of(c, ix);
    int64_t asked = later(c->hot[ix].ping_sent, n->link_up_at);
    int64_t silent = later(c->hot[ix].ping_sent, last_data_received(c, ix)) + timeout_ms(c) / 2;
    int64_t no_answer = later(asked, n->data_received[true]) + NO_ANSWER_TIMEOUTS * timeout_ms(c);
    int64_t at = sooner(later(silent, n->link_up_at + silence_ms(c, ix)), no_answer);

    /* Replacing a young TLS link would only add a handshake to the load that delays the reply. */
    return later(at, is_bus_secure(c) ? n->link_up_at + HS_HANDSHAKE_PEER_MS : 0) + 1;
}

/* Whether a node is PFAIL while so many voters are down that FAIL needs most of the others. */
bool core_majority_is_tight(const struct hs_core *c)
{
    return c->cache.pfail_n > 0 && TIGHT_MAJORITY_PART * c->voters_down_n > c->voters_n &&
           is_voter(c, SELF);
}

/* Whether the node's master was replaced. Redis replicas do not broadcast their new master. */
static bool follows_replaced_master(const struct hs_core *c, uint16_t ix)
{
    uint16_t master = cold_of(c, ix)->master;

    return master != NIL16 && has_flag(c, master, HS_NODE_SLAVE | HS_NODE_FAIL) &&
           cold_of(c, master)->slots_n == 0;
}

/* The time from which the ping interval counts. As in Redis, a gossiped PONG normally counts, so
 * two nodes may not talk for minutes. Only direct replies count for:
 * - voters, while the majority is tight, because reports expire after two node timeouts;
 * - replicas of a replaced master, because gossip does not name their new master;
 * - our own shard, because gossip lacks the replication offsets that rank candidates. */
int64_t core_last_pong_at(const struct hs_core *c, uint16_t ix)
{
    bool only_to_us = (core_majority_is_tight(c) && is_voter(c, ix)) ||
                      follows_replaced_master(c, ix) ||
                      (core_digests(c) && shares_our_master(c, ix));

    return only_to_us ? cold_of(c, ix)->data_received[true] : pong_at(c, ix);
}

/* Sets the node's timer to its next deadline. Healthy nodes have no timer: see run_pass(). */
void core_reschedule(struct hs_core *c, uint16_t ix)
{
    const struct cold *n = cold_of(c, ix);
    const struct hot *h = &c->hot[ix];
    int64_t due = NEVER;

    bool no_address = has_flag(c, ix, HS_NODE_NOADDR);
    bool down = has_flag(c, ix, HS_NODE_PFAIL | HS_NODE_FAIL);

    if (ix == SELF || is_indirect(c, ix) || (no_address && (down || h->ping_sent == 0))) {
        core_wheel_remove(c, ix); /* nothing to do until the node is heard from */
        return;
    }
    if (n->link_state == LINK_NONE && !no_address)
        due = n->reconnect_at;
    if (has_flag(c, ix, HS_NODE_HANDSHAKE)) {
        due = sooner(due, core_handshake_ends_at(c, ix));
    } else if (h->ping_sent != 0) {
        due = down ? due : sooner(due, core_pfail_at(c, ix));
        due = n->link_state == LINK_UP ? sooner(due, core_reconnect_at(c, ix)) : due;
    } else if (!is_overlay(c, ix)) {
        c->tick.pass_at =
            sooner(c->tick.pass_at, core_last_pong_at(c, ix) + core_node_ping_after_ms(c, ix) + 1);
    }
    if (due == NEVER)
        core_wheel_remove(c, ix);
    else
        core_wheel_set(c, ix, due);
}
