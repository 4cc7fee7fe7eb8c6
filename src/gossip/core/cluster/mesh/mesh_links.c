/* mesh_links.c - which overlay members we connect to, and the heartbeats (rules 11 to 16).
 *
 * The review computes the wanted links from the entries. A wanted member is dialled, pinged and
 * marked PFAIL by the same code as a direct member (tick.c).
 */
#include "cluster/calls.h"

enum {
    WIDTH_MAX = 256,       /* successors probed at once (rule 13) */
    HEAL_DIALS = 4,        /* cluster-wide dials to a down member per mesh timeout (rule 14) */
    TOGETHER_TIMEOUTS = 2, /* the probes of one fault fail within this time */
    PROBES_MAX = 128,      /* new probes per review */
    CUT_OFF_PROBES = 8,    /* new probes per heartbeat period on a node without a majority */
};

static uint64_t distance(const struct hs_core *c, uint16_t ix, uint32_t ring)
{
    return hs_wire_ring_distance(c->mesh.entries[SELF].key, c->mesh.entries[ix].key, ring);
}

static bool is_on_rings(const struct hs_core *c, uint16_t ix)
{
    const struct entry *e = &c->mesh.entries[ix];

    return e->is_overlay && e->status == HS_MESH_ALIVE && !e->is_unanswered;
}

/* On ring 0, a voter's successor must be a voter, so a voter watches each voter (rule 11). */
static bool may_succeed(const struct hs_core *c, uint16_t ix, uint32_t ring)
{
    return is_on_rings(c, ix) && (ring != 0 || !is_voter(c, SELF) || is_voter(c, ix));
}

static void set_successor(struct hs_core *c, struct ring *ring, uint16_t first)
{
    /* A slow process is no sign of a partition, and more probes would only add to the load. */
    if (cold_of(c, ring->first)->link_state >= LINK_SECURING)
        *ring = (struct ring){.first = ring->first, .is_reachable = true};
    if (first == ring->first)
        return;
    if (ring->first != SELF && !ring->is_reachable && !is_on_rings(c, ring->first) &&
        ring->misses < UINT8_MAX)
        ring->misses++;
    ring->first = first;
    ring->is_reachable = cold_of(c, first)->link_state == LINK_UP && c->hot[first].ping_sent == 0;
    ring->misses = ring->is_reachable ? 0 : ring->misses;
}

/* Finds the successors. Members up to reach[k] away on ring k are probed too; 0 for none. */
static void find_successors(struct hs_core *c, uint64_t reach[RINGS])
{
    uint16_t first[RINGS] = {SELF};
    uint64_t best[RINGS], step = UINT64_MAX / c->members.n;

    for (uint32_t k = 0; k < RINGS; k++)
        best[k] = UINT64_MAX;
    for (uint16_t i = 1; i < c->nodes_hi; i++) {
        for (uint32_t k = 0; k < RINGS; k++) {
            if (distance(c, i, k) < best[k] && may_succeed(c, i, k)) {
                first[k] = i;
                best[k] = distance(c, i, k);
            }
        }
    }
    for (uint32_t k = 0; k < RINGS; k++) {
        struct ring *ring = &c->mesh.rings[k];
        uint64_t width = 1;
        set_successor(c, ring, first[k]);
        for (uint32_t miss = 0; miss < ring->misses && width < WIDTH_MAX; miss++)
            width *= 4;
        bool wraps = width > (UINT64_MAX - best[k]) / step;
        reach[k] = width == 1 ? 0 : wraps ? UINT64_MAX : best[k] + width * step;
    }
}

/* The nearest member of this node's zone on one ring, or SELF. These links connect each zone for
 * the broadcast trees. Rings within zones would delay the failover after the loss of a zone. */
static uint16_t find_zone_successor(const struct hs_core *c)
{
    enum { RING = RINGS - 1 };
    uint64_t best = UINT64_MAX;
    uint16_t found = SELF;

    for (uint16_t i = 1; i < c->nodes_hi; i++) {
        if (distance(c, i, RING) < best && is_on_rings(c, i) && core_shares_zone(c, i)) {
            found = i;
            best = distance(c, i, RING);
        }
    }
    return found;
}

static uint32_t wants_of(struct hs_core *c, uint16_t ix, const uint64_t reach[RINGS])
{
    const struct entry *e = &c->mesh.entries[ix];
    uint32_t wants = c->mesh.healed == ix || e->has_moved ? WANT_HEAL : 0U;

    for (uint32_t k = 0; k < RINGS; k++)
        if (c->mesh.rings[k].first == ix)
            wants |= WANT_RING;
        else if (reach[k] != 0 && may_succeed(c, ix, k) && distance(c, ix, k) <= reach[k])
            wants |= WANT_PROBE;
    if (shares_our_master(c, ix) || core_same_shard(c, ix, SELF))
        wants |= WANT_SHARD;
    if (e->is_source && e->status == HS_MESH_ALIVE)
        wants |= WANT_SOURCE;
    return wants;
}

/* Sends a compact mesh heartbeat if the peer has sent a mesh frame on this link, else a PING. */
static void heartbeat(struct hs_core *c, uint16_t ix)
{
    const struct cold *n = cold_of(c, ix);

    if (ix == SELF || c->hot[ix].ping_sent != 0)
        return;
    if (n->link_state == LINK_UP && c->links[n->outbound.ix].is_meshed) {
        c->links[n->outbound.ix].was_greeted = false;
        core_mesh_greet(c, ix);
    } else if (n->link_state == LINK_UP) {
        if (!core_can_ping(c))
            return;
        core_ping_short(c, ix);
    }
    core_await_pong(c, ix);
}

static bool needs_neighbour(const struct hs_core *c, uint16_t ix)
{
    const struct entry *e = &c->mesh.entries[ix];

    return !e->is_overlay || (e->wants & (WANT_RING | WANT_HEAL | WANT_ZONE)) != 0;
}

/* Sends a mesh heartbeat, unless the link is already greeted. A capable member without a record
 * becomes a neighbour too, which lets a new node join. */
void core_mesh_greet(struct hs_core *c, uint16_t ix)
{
    const struct cold *n = cold_of(c, ix);

    if (!c->mesh.is_sparse || n->link_state != LINK_UP)
        return;
    struct link *link = &c->links[n->outbound.ix];
    bool is_needed = needs_neighbour(c, ix) || link->is_meshed ||
                     (c->mesh.entries[ix].wants & (WANT_SHARD | WANT_SOURCE)) != 0;

    if (!link->reads_mesh || link->was_greeted || !is_needed)
        return;
    link->was_greeted = true;
    core_mesh_send(c, n->outbound,
                   HS_MESH_WANTS_REPLY | (needs_neighbour(c, ix) ? HS_MESH_NEIGHBOUR : 0U),
                   HS_MESH_HDR_LEN);
}

/* Probes that have failed together have one likely cause, and a reply shows that it has ended.
 * Refutations then suffice for the other members, which saves a handshake with each (rule 22). */
static void end_failed_probes(struct hs_core *c, uint16_t replier)
{
    int64_t at = past_of(c, replier)->unanswered_at;
    int64_t span_ms = TOGETHER_TIMEOUTS * (int64_t)c->conf.node_timeout_ms;

    for (uint16_t i = 1; i < c->nodes_hi; i++) {
        struct entry *e = &c->mesh.entries[i];
        if (!e->is_unanswered || i == replier || past_of(c, i)->unanswered_at < at - span_ms ||
            past_of(c, i)->unanswered_at > at + span_ms)
            continue;
        e->is_unanswered = false;
        if (e->status == HS_MESH_ALIVE)
            core_mesh_refuted(c, i, HS_MESH_FAIL);
    }
}

/* Handles a reply from member ix on the outbound link. */
void core_mesh_answered(struct hs_core *c, uint16_t ix)
{
    struct mesh *m = &c->mesh;

    if (!is_overlay(c, ix))
        return;
    struct entry *e = &m->entries[ix];
    int64_t round_trip_ms =
        c->now.mono.ms - later(c->hot[ix].ping_sent, cold_of(c, ix)->link_up_at);

    /* Up to half a heartbeat period counts as network latency, not as lag. */
    if (c->hot[ix].ping_sent != 0 && e->status == HS_MESH_ALIVE)
        core_lag_observe(c, round_trip_ms - core_mesh_beat_ms(c) / 2);
    else if (e->is_unanswered && e->status == HS_MESH_SUSPECT) /* the timeout was too short */
        core_lag_observe(c, c->mesh.lag_ms + core_mesh_beat_ms(c) / 4);
    if (e->is_unanswered || e->tally[TALLY_REPORTS] != 0)
        m->is_review_due = true;
    if (e->is_unanswered)
        end_failed_probes(c, ix);
    e->is_unanswered = false;
    if (e->status == HS_MESH_SUSPECT || e->status == HS_MESH_GONE) {
        e->since = c->now.mono.ms + c->conf.node_timeout_ms; /* postpones the next probe */
        m->is_review_due = true;
    }
    for (int k = 0; k < RINGS; k++) {
        if (m->rings[k].first == ix) {
            m->is_review_due = m->is_review_due || m->rings[k].misses > 0;
            m->rings[k] = (struct ring){.first = ix, .is_reachable = true};
        }
    }
}

static void set_wants(struct hs_core *c, uint16_t ix, uint32_t wants)
{
    struct entry *e = &c->mesh.entries[ix];
    struct cold *n = edit_cold(c, ix);
    uint32_t added = wants & ~(uint32_t)e->wants;

    if (wants == e->wants)
        return;
    if (e->wants == 0) /* a PING sent while the link was not needed is not a probe */
        c->hot[ix].ping_sent = 0;
    if (e->wants == 0 && n->link_state == LINK_NONE)
        n->reconnect_at = c->now.mono.ms;
    if (added != 0 && n->link_state == LINK_UP)
        c->links[n->outbound.ix].was_greeted = false;
    e->wants = (uint8_t)wants;
    if (wants == 0) {
        e->keep_until = c->now.mono.ms + (e->status == HS_MESH_SUSPECT ? c->conf.node_timeout_ms
                                                                       : 2 * core_mesh_beat_ms(c));
        c->hot[ix].ping_sent = 0;
        core_cache_sync(c, ix);
    } else if ((added & WANT_PROBE) != 0) {
        heartbeat(c, ix);
    }
    core_reschedule(c, ix);
}

/* Closes an unwanted link after a delay, so that updates and PUBLISH always have a path. A
 * suspect member may only be slow, and needs its links to refute the suspicion. */
static void close_unwanted(struct hs_core *c, uint16_t ix, bool has_successor, struct review *r)
{
    const struct cold *n = cold_of(c, ix);
    int64_t until = c->mesh.entries[ix].keep_until;
    bool lingers = n->link_state == LINK_UP && c->links[n->outbound.ix].was_greeted &&
                   c->mesh.entries[ix].status <= HS_MESH_SUSPECT &&
                   !has_flag(c, ix, HS_NODE_PFAIL | HS_NODE_FAIL);

    if (lingers && c->now.mono.ms < until) {
        r->next_at = sooner(r->next_at, until);
    } else if (!lingers || has_successor) {
        core_close_outbound(c, ix, c->now.mono.ms);
        c->hot[ix].ping_sent = 0;
        core_cache_sync(c, ix);
    }
}

static void keep_link(struct hs_core *c, uint16_t ix, struct review *r)
{
    const struct entry *e = &c->mesh.entries[ix];

    if (cold_of(c, ix)->link_state != LINK_UP) {
        core_connect_due(c, ix);
        heartbeat(c, ix);
        core_reschedule(c, ix);
    } else if ((e->wants & WANT_SOURCE) != 0 &&
               c->links[cold_of(c, ix)->outbound.ix].pings_n == 0) {
        int64_t at = c->hot[ix].pong_received + core_mesh_beat_ms(c) / 2;
        if (c->now.mono.ms >= at)
            core_handover_ask(c, ix);
        r->next_at = sooner(r->next_at, at);
    } else if ((e->wants & WANT_SHARD) != 0 &&
               c->now.mono.ms - c->hot[ix].pong_received >= core_node_ping_after_ms(c, ix) / 2) {
        heartbeat(c, ix);
        return; /* no timer needed: the member's ring neighbours detect its silence */
    }
    core_mesh_greet(c, ix);
    r->next_at = sooner(r->next_at, core_mesh_suspect_at(c, ix));
}

static bool has_open_successor(const struct hs_core *c)
{
    for (int k = 0; k < RINGS; k++)
        if (c->mesh.entries[c->mesh.rings[k].first].neighbour != 0)
            return true;
    return false;
}

/* Updates flags and statuses. c->found then says which members this node probes. */
static void review_entries(struct hs_core *c, struct review *r)
{
    struct mesh *m = &c->mesh;

    r->waiting_n = m->waiting_n;
    m->down_n = m->waiting_n = 0;
    for (uint16_t i = 1; i < c->nodes_hi; i++) {
        struct entry *e = &m->entries[i];
        if (e->key == 0)
            continue;
        if (m->credits > 0 && e->is_overlay && e->version == 0 && e->status == HS_MESH_ALIVE) {
            m->credits--;
            core_entry_set_overlay(c, i, false);
        }
        e->has_moved = e->has_moved && e->neighbour == 0 && cold_of(c, i)->dial_fails == 0;
        c->found[i] = core_mesh_judge(c, i, r);
        m->waiting_n += c->found[i] != 0 && cold_of(c, i)->link_state >= LINK_SECURING;
        if (e->is_unsettled || e->asks)
            core_record_reapply(c, i);
        m->down_n += e->is_overlay && e->status != HS_MESH_ALIVE;
    }
    m->credits = 0;
}

void core_mesh_review(struct hs_core *c)
{
    struct mesh *m = &c->mesh;
    int64_t now = c->now.mono.ms;
    uint64_t reach[RINGS];
    struct review r = {
        .next_at = NEVER, .probes_max = PROBES_MAX, .own_rank = core_member_rank(c, SELF)};

    if (m->majority_suspect_at != 0) {
        r.probes_max = now >= m->probes_at ? CUT_OFF_PROBES : 0;
        m->probes_at = now >= m->probes_at ? now + core_mesh_beat_ms(c) : m->probes_at;
    }
    review_entries(c, &r);
    core_mesh_count_majority(c, &r);
    for (uint16_t i = 1; i < c->nodes_hi; i++)
        if (m->entries[i].tally[TALLY_REPORTS] != 0 ||
            (m->entries[i].key != 0 && has_flag(c, i, HS_NODE_PFAIL)))
            core_mesh_report(c, i, &r);
    find_successors(c, reach);
    m->is_review_due = false;
    bool has_successor = has_open_successor(c);
    uint16_t zone_successor = find_zone_successor(c);

    for (uint16_t i = 1; i < c->nodes_hi; i++) {
        if (!m->entries[i].is_overlay) {
            if (m->entries[i].key != 0)
                core_mesh_greet(c, i);
            continue;
        }
        set_wants(c, i,
                  wants_of(c, i, reach) | (c->found[i] != 0 ? WANT_PROBE : 0U) |
                      (i == zone_successor ? WANT_ZONE : 0U));
        if (m->entries[i].wants != 0)
            keep_link(c, i, &r);
        else if (cold_of(c, i)->link_state != LINK_NONE)
            close_unwanted(c, i, has_successor, &r);
    }
    m->reviewed_at = now;
    m->review_at = r.next_at;
}

/* Picks a down member to dial (rule 14). A running attempt first gets time to finish. */
static void pick_healed(struct hs_core *c)
{
    struct mesh *m = &c->mesh;
    uint16_t healed = SELF;

    if (cold_of(c, m->healed)->link_state == LINK_SECURING)
        m->healed_at = c->now.mono.ms;
    if (m->healed != SELF && c->now.mono.ms - m->healed_at < 2 * core_mesh_timeout_ms(c) &&
        cold_of(c, m->healed)->link_state != LINK_NONE &&
        m->entries[m->healed].status != HS_MESH_ALIVE)
        return;
    uint32_t beats = (uint32_t)(core_mesh_timeout_ms(c) / core_mesh_beat_ms(c));

    if (m->down_n > 0 && hs_prng_below(&c->prng, beats * c->members.n) < HEAL_DIALS * m->down_n) {
        uint32_t left = hs_prng_below(&c->prng, m->down_n);
        for (uint16_t i = 1; i < c->nodes_hi && healed == SELF; i++)
            if (m->entries[i].is_overlay && m->entries[i].status != HS_MESH_ALIVE && left-- == 0)
                healed = i;
    }
    m->is_review_due = m->is_review_due || healed != m->healed;
    m->healed = healed;
    m->healed_at = c->now.mono.ms;
}

void core_mesh_beat(struct hs_core *c)
{
    struct mesh *m = &c->mesh;
    int64_t shard_ms = later(core_shortest_ping_after_ms(c), core_mesh_beat_ms(c));

    m->beats_n++;
    for (int k = 0; k < RINGS; k++)
        if (c->hot[m->rings[k].first].ping_sent != 0)
            m->is_review_due = true;
    if (c->now.mono.ms - m->reviewed_at >= shard_ms)
        m->is_review_due = true; /* the review sends the heartbeats within this node's shard */
    uint16_t first = m->rings[m->beats_n % RINGS].first;
    if (is_overlay(c, first) && !is_indirect(c, first))
        heartbeat(c, first);
    pick_healed(c);
}
