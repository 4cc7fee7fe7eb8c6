/* watches.c - a fleet member's links: dials, heartbeats, misses and closing (rules 2 and 7).
 *
 * A request is a dial or a heartbeat. hot.ping_sent is the time of the oldest unanswered request.
 */
#include "fleet/fleet_calls.h"

enum {
    SHUN_TIMEOUTS = 20, /* bounds the suspicions of a member that only this node cannot reach */
    LINGER_BEATS = 2,   /* an unwanted link first delivers what it carries */
    BACKOFF_STEPS_MAX = 5,
};

static void set_request(struct hs_core *c, struct watch *w, int64_t at)
{
    c->hot[w->node].ping_sent = at;
    w->has_missed = false;
    core_cache_sync(c, w->node);
}

void fleet_unwatch(struct hs_core *c, uint16_t ix)
{
    struct fleet *f = &c->fleet;
    struct watch *w = fleet_watch_of(c, ix);

    if (w == NULL)
        return;
    set_request(c, w, 0);
    *w = f->watches[--f->watches_n];
    f->members[w->node].watch = f->members[ix].watch;
    f->members[ix].watch = 0;
}

void fleet_linger(struct hs_core *c, uint16_t ix)
{
    if (cold_of(c, ix)->link_state == LINK_UP)
        fleet_want(c, ix, LINGER_BEATS * core_mesh_beat_ms(c));
}

/* Sends a heartbeat to a neighbour, unless a request is pending. */
void fleet_send_heartbeat(struct hs_core *c, uint16_t ix)
{
    struct neighbour *n = core_neighbour_of(c, ix);
    struct watch *w = fleet_watch_of(c, ix);

    if (n == NULL || w == NULL || c->hot[ix].ping_sent != 0 || w->closes_at != 0)
        return;
    core_receipt_expect(c, n);
    set_request(c, w, c->now.mono.ms);
    core_mesh_send_heartbeat(c, n->link, HS_MESH_WANTS_REPLY);
    c->fleet.review_at = sooner(c->fleet.review_at, c->now.mono.ms + core_mesh_timeout_ms(c));
}

/* The pending request may have been a dial, or may have been lost with another link. */
void fleet_repeat_heartbeat(struct hs_core *c, uint16_t ix)
{
    const struct neighbour *n = core_neighbour_of(c, ix);

    if (n != NULL && c->hot[ix].ping_sent != 0)
        core_mesh_send(c, n->link, HS_MESH_WANTS_REPLY, HS_MESH_HDR_LEN);
    else
        fleet_send_heartbeat(c, ix);
}

/* A member that opens a second link may have rebooted, so the outbound link may be half-open. */
void fleet_test_outbound_links(struct hs_core *c)
{
    while (c->ping_queue.n > 0) {
        uint16_t ix = c->ping_queue.nodes[--c->ping_queue.n];
        struct watch *w = fleet_watch_of(c, ix);

        if (w == NULL || cold_of(c, ix)->link_state != LINK_UP)
            continue;
        if (c->hot[ix].ping_sent == 0)
            set_request(c, w, c->now.mono.ms);
        fleet_send_hello(c, cold_of(c, ix)->outbound, HS_MSG_PING, 0, 0);
    }
}

/* Invites the peer of a new outbound link to become a neighbour. */
void fleet_greet(struct hs_core *c, uint16_t ix)
{
    struct watch *w = fleet_watch(c, ix);
    struct hs_link l = cold_of(c, ix)->outbound;

    if (w == NULL) {
        core_close_outbound(c, ix, c->now.mono.ms);
        return;
    }
    c->fleet.search.reached_n++;
    w->dials_at = c->now.mono.ms + TICK_MS;
    fleet_linger(c, ix);
    if (c->hot[ix].ping_sent == 0)
        set_request(c, w, c->now.mono.ms);
    c->links[l.ix].was_greeted = true;
    core_mesh_send(c, l, HS_MESH_WANTS_REPLY | HS_MESH_NEIGHBOUR, HS_MESH_HDR_LEN);
    fleet_review_soon(c);
}

void core_fleet_answered(struct hs_core *c, uint16_t ix)
{
    struct watch *w = fleet_watch(c, ix);
    int64_t ms = core_node_answered(c, ix);

    c->fleet.rings[0].is_due |= fleet_is_shunned(c, ix); /* it may be the nearest member */
    edit_past(c, ix)->shunned_until = 0;
    if (w != NULL) {
        w->has_missed = false;
        w->refused_at = 0;
    }
    if (fleet_is_doubted(c, ix))
        fleet_end_doubt(c, ix);
    bool is_timely = ms >= 0 && ms <= core_mesh_beat_ms(c) + core_delay_margin_ms(c);
    bool is_new_link =
        core_neighbour_of(c, ix) == NULL || (w != NULL && c->now.mono.ms - ms < w->dials_at);
    bool is_only_peer = fleet_trusted_n(c) <= 2;

    /* Among many dials, some succeed on any path. */
    if (is_timely)
        fleet_score(c, is_only_peer && !is_new_link ? SCORE_ANSWERED_BY_ALL : SCORE_ANSWERED);
}

/* Handles the peer's request to close its link. Closing it here shows that no process has ended. */
void core_fleet_closing(struct hs_core *c, uint16_t ix)
{
    struct watch *w = fleet_watch_of(c, ix);

    if (w != NULL)
        w->closes_at = c->now.mono.ms;
    core_close_inbound(c, ix);
}

/* A link that ends without notice may mean a crash, so this node dials the member. */
void core_fleet_link_lost(struct hs_core *c, uint16_t ix, bool was_neighbour)
{
    struct watch *w = fleet_watch_of(c, ix);

    fleet_review_soon(c);
    if (w == NULL || !was_neighbour)
        return;
    if (fleet_is_trusted(c, ix) || core_neighbour_of(c, ix) != NULL)
        set_request(c, w, 0); /* the request may have been lost with the link */
    if (fleet_is_trusted(c, ix) && core_neighbour_of(c, ix) == NULL && w->closes_at == 0)
        fleet_want(c, ix, c->conf.node_timeout_ms);
    w->closes_at = 0;
}

static void shun(struct hs_core *c, uint16_t ix)
{
    edit_past(c, ix)->shunned_until =
        c->now.mono.ms + SHUN_TIMEOUTS * (int64_t)c->conf.node_timeout_ms;
}

/* Concludes from a refused connection that the member's process has ended. */
void fleet_suspect_crash(struct hs_core *c, uint16_t ix)
{
    shun(c, ix);
    if (c->fleet.health.is_unhealthy)
        fleet_doubt(c, ix);
    else
        core_mesh_raise(c, ix, HS_MESH_GONE);
}

/* Ends the current dial. A refusal, or another node at the address, shows that no process runs. */
void core_fleet_dial_failed(struct hs_core *c, uint16_t ix, bool is_refused)
{
    struct cold *n = edit_cold(c, ix);
    struct watch *w = fleet_watch_of(c, ix);
    int64_t dialled_at = n->reconnect_at;

    n->dial_fails = (uint8_t)sooner(n->dial_fails + 1, BACKOFF_STEPS_MAX);
    core_close_outbound(c, ix, 0);
    n->reconnect_at = c->now.mono.ms + ((int64_t)TICK_MS / 2 << n->dial_fails);
    core_cache_sync(c, ix);
    is_refused = is_refused && c->conf.restart_timeout_ms != 0 && core_neighbour_of(c, ix) == NULL;
    if (w != NULL)
        w->refused_at = is_refused ? dialled_at : 0;
    if (w == NULL || !is_refused)
        return;
    w->wanted_until = 0;
    if (fleet_may_be_restarting(c, ix) && c->mesh.entries[ix].status == HS_MESH_ALIVE) {
        edit_past(c, ix)->shunned_until = c->fleet.restart.excuses_until;
        c->fleet.members[ix].is_excused = c->fleet.restart.has_excused = true;
        fleet_flag_health(c);
        return;
    }
    if (fleet_is_shunned(c, ix) && fleet_is_trusted(c, ix))
        return; /* the member has refuted, so a firewall refuses this node */
    fleet_suspect_crash(c, ix);
}

/* ---- the review ---- */

/* Only a member that no other node suspects tells this node something about its own health. */
static void miss(struct hs_core *c, struct watch *w, bool is_healthy)
{
    uint16_t ix = w->node;
    bool has_link = core_neighbour_of(c, ix) != NULL;

    w->has_missed = true;
    if (!has_link && fleet_is_shunned(c, ix) && fleet_is_trusted(c, ix))
        return; /* the member has refuted this node's last suspicion, so only the path is bad */
    if (!has_link)
        shun(c, ix);
    if (fleet_is_trusted(c, ix) || (fleet_is_doubted(c, ix) && has_link))
        fleet_score(c, SCORE_MISSED);
    fleet_search_missed(c, ix);
    if (fleet_is_doubted(c, ix)) {
        if (is_healthy && fleet_has_working_link(c))
            fleet_share_doubts(c);
    } else if (fleet_is_trusted(c, ix) && is_healthy) {
        COUNT(c, mesh_suspicions);
        core_mesh_raise(c, ix, HS_MESH_SUSPECT);
    } else {
        fleet_doubt(c, ix);
    }
}

/* A host that has accepted a connection is reachable. Its first reply takes a further round trip,
 * and its TLS handshake may need CPU time. A contended host still accepts at once, so the search
 * for living members keeps its pace. */
static void review_request(struct hs_core *c, struct watch *w, bool is_healthy)
{
    uint16_t ix = w->node;
    const struct cold *n = cold_of(c, ix);
    const struct neighbour *neighbour = core_neighbour_of(c, ix);
    int64_t since = c->hot[ix].ping_sent;
    bool is_accepted = neighbour != NULL || n->link_state >= LINK_SECURING;
    int64_t extra_ms = is_accepted ? fleet_patience_ms(c) : 0;

    if (neighbour != NULL)
        since = later(since, n->data_received[c->links[neighbour->link.ix].outbound]);
    else if (is_bus_secure(c) && n->link_state >= LINK_SECURING && n->dial_fails == 0)
        extra_ms = HS_HANDSHAKE_PEER_MS;
    else if (n->link_state == LINK_UP)
        since = later(since, n->link_up_at);
    int64_t guard = core_stall_guard_until(c, ix, since);

    if (!w->has_missed && fleet_is_due(c, later(since + core_mesh_timeout_ms(c) + extra_ms, guard)))
        miss(c, w, is_healthy);
    /* TCP's backoff would keep the link silent long after the path has recovered. */
    since = later(since, neighbour == NULL ? n->link_up_at : 0);
    if ((neighbour == NULL && n->link_state != LINK_UP) || !w->has_missed ||
        !fleet_is_due(c, later(since + c->conf.node_timeout_ms + core_fleet_margin_ms(c), guard)))
        return;
    COUNT(c, links_reset);
    core_close_outbound(c, ix, c->now.mono.ms);
    if (neighbour != NULL)
        core_close_inbound(c, ix);
}

/* Only an outbound link corrects a guess of this node's address. */
static bool needs_dial(const struct hs_core *c, uint16_t ix)
{
    return core_neighbour_of(c, ix) == NULL ||
           (fleet_is_successor(c, ix) && c->fleet.address.standing == ADDRESS_GUESSED);
}

/* Two processes with one node ID displace each other's link. Each link must last until the records
 * have shown the duplicate. */
static void dial(struct hs_core *c, struct watch *w)
{
    const struct cold *n = cold_of(c, w->node);
    bool has_link = core_neighbour_of(c, w->node) != NULL;
    bool is_refuted = w->has_missed && fleet_is_trusted(c, w->node); /* it may be missed again */

    if (!fleet_is_due(c, w->dials_at) || fleet_dial_must_wait(c))
        return;
    if (!has_link && (c->hot[w->node].ping_sent == 0 || is_refuted)) {
        /* A new inbound link becomes a neighbour's link with its next frame. */
        if (n->has_inbound && !fleet_is_due(c, n->inbound_at + core_mesh_beat_ms(c)))
            return;
        set_request(c, w, c->now.mono.ms);
        /* The pause after a failed dial spaces only the retries. Here it would count as a miss. */
        edit_cold(c, w->node)->reconnect_at = c->now.mono.ms;
    }
    if (fleet_is_due(c, cold_of(c, w->node)->reconnect_at) && !has_flag(c, w->node, HS_NODE_NOADDR))
        core_dial(c, w->node);
}

/* A link to a member that is down stays while it works, because it may be healing a partition. */
static void close_unwanted(struct hs_core *c, struct watch *w, bool has_successors)
{
    uint16_t ix = w->node;
    bool has_left = member_has_signed_off(c->fleet.members[ix].state);

    if (w->closes_at != 0) {
        if (fleet_is_due(c, w->closes_at))
            core_close_outbound(c, ix, c->now.mono.ms);
    } else if (!has_left && !fleet_is_trusted(c, ix)) {
        fleet_linger(c, ix);
    } else if (!has_left && has_successors && c->hot[ix].ping_sent == 0) {
        w->closes_at = c->now.mono.ms + core_mesh_beat_ms(c);
        core_mesh_send(c, cold_of(c, ix)->outbound, HS_MESH_CLOSING, HS_MESH_HDR_LEN);
    }
}

/* All misses of one review are judged by the health before it, as they have happened together.
 * Without a working link, nobody could refute a suspicion. */
void fleet_review_watches(struct hs_core *c, bool has_successors)
{
    struct fleet *f = &c->fleet;
    bool is_healthy = !f->health.is_unhealthy && fleet_has_working_link(c);

    for (uint32_t i = f->watches_n; i-- > 0;) {
        struct watch *w = &f->watches[i];
        uint16_t ix = w->node;
        const struct cold *n = cold_of(c, ix);
        bool is_wanted = fleet_is_successor(c, ix) || c->now.mono.ms < w->wanted_until;

        if (f->members[ix].state == MEMBER_UNKNOWN) {
            fleet_unwatch(c, ix);
            continue;
        }
        if (is_wanted && n->link_state == LINK_NONE && needs_dial(c, ix))
            dial(c, w);
        if (c->hot[ix].ping_sent != 0)
            review_request(c, w, is_healthy);
        if (n->link_state == LINK_UP && (!is_wanted || w->closes_at != 0))
            close_unwanted(c, w, has_successors);
        else if (!is_wanted && n->link_state == LINK_NONE && core_neighbour_of(c, ix) == NULL)
            fleet_unwatch(c, ix);
    }
}

/* The member talks, so its link is never reset. Without a reply, this node's score could not fall.
 * On a slow link, an earlier repetition would bring a second reply, which would look timely. */
static bool is_request_lost(const struct hs_core *c, uint16_t ix)
{
    int64_t requested_at = c->hot[ix].ping_sent;

    return requested_at != 0 && last_data_received(c, ix) > requested_at + c->conf.node_timeout_ms;
}

/* A link that has been silent for RINGS beats has missed its dialler's heartbeat. */
void fleet_send_heartbeats(struct hs_core *c, bool tests_all)
{
    int64_t silent_since = c->now.mono.ms - RINGS * core_mesh_beat_ms(c) - TICK_MS;

    for (uint32_t i = 0; i < c->fleet.watches_n; i++) {
        uint16_t ix = c->fleet.watches[i].node;
        if (tests_all && is_request_lost(c, ix))
            fleet_repeat_heartbeat(c, ix);
        else if (tests_all || last_data_received(c, ix) <= silent_since)
            fleet_send_heartbeat(c, ix);
    }
}
