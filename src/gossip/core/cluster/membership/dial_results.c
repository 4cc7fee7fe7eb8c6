/* dial_results.c - what the outcome of a connection attempt means for heartbeats and failures. */
#include "cluster/calls.h"

/* The reconnect backoff doubles from 200 ms up to this limit. Redis retries every 100 ms, which is
 * costly with hundreds of dead nodes. An inbound frame cancels the backoff. After a partition both
 * ends back off, so the backoff is also capped at half a node timeout to avoid a false FAIL. */
#define RECONNECT_MS_MAX 4000

void core_dial_securing(struct hs_core *c, uint16_t ix)
{
    edit_cold(c, ix)->link_state = LINK_SECURING;
    for (int k = 0; k < RINGS; k++)
        if (c->mesh.rings[k].first == ix)
            c->mesh.rings[k].is_reachable = true;
    core_reschedule(c, ix);
}

void core_dial_succeeded(struct hs_core *c, struct hs_link l, uint16_t ix)
{
    if (cold_of(c, ix)->link_state == LINK_SECURING)
        core_mesh_secured(c, ix);
    core_node_peer(c, ix, PEER_UNKNOWN); /* the peer's version may have changed */
    core_outbound_up(c, l, ix);
    if (has_standing_link(c, ix))
        core_node_changed(c, ix);
    core_ping(c, ix, has_flag(c, ix, HS_NODE_MEET) ? HS_MSG_MEET : HS_MSG_PING);
    core_resend_recent_fails(c, ix);
    core_resend_auth_request(c, ix);
    core_reschedule(c, ix);
}

void core_dial_failed(struct hs_core *c, const struct hs_ev_dial_failed *failure)
{
    struct hs_dial d = failure->dial;
    struct cold *n = edit_cold(c, d.node);
    int64_t pause_ms = TICK_MS, max_ms = sooner(RECONNECT_MS_MAX, c->conf.node_timeout_ms / 2);

    if (n->dial_fails < 8)
        n->dial_fails++;
    core_cache_sync(c, d.node); /* gossip may have another address */
    int64_t again_at = c->now.mono.ms + sooner(pause_ms << n->dial_fails, max_ms);
    if (is_overlay(c, d.node) && hs_core_is_overloaded(c)) /* the next review may end the probe */
        again_at += 2 * core_mesh_batch_ms(c);
    if (hs_dial_lacked_time(failure->outcome) && has_flag(c, d.node, HS_NODE_HANDSHAKE))
        n->data_received[true] = c->now.mono.ms; /* see core_handshake_ends_at() */
    if (failure->outcome == HS_DIAL_REFUSED)
        again_at = sooner(again_at, core_link_refused(c, d.node, n->reconnect_at));
    core_outbound_lost(c, d.node, again_at);
}
