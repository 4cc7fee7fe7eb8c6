/* list_trust.c - decides how far service discovery may trust this node's member list.
 *
 * A consumer takes a short list for the truth, and removes working backends. This node therefore
 * gives no list until it has received the cluster's. While this node is cut off, it also keeps
 * silent members in service. Neither decision affects the protocol.
 */
#include "cluster/calls.h"

/* Waits used when no peer can confirm the member list: in a full mesh, and in a new cluster. */
enum {
    QUIET_MS = 2000,       /* the list is complete after this long without a new member */
    GROWTH_MS_MAX = 30000, /* a cluster that keeps growing gets a list after this time */
    FOUNDING_MS = 5000, /* time for an existing cluster to find seeds that have lost their files */
};

/* Whether FAIL, a refused connection or another ID at its address proves the member down. */
static bool is_known_down(const struct hs_core *c, uint16_t ix)
{
    return has_flag(c, ix, HS_NODE_FAIL | HS_NODE_NOADDR) || core_is_refused(c, ix);
}

static void complete(struct hs_core *c)
{
    c->list.complete_at = c->now.mono.ms;
    core_changed(c);
}

/* Called when no seed can supply the member list. Waits for members that may be partitioned. */
void core_list_no_seed(struct hs_core *c)
{
    bool knows_members = c->members.n > 1 || c->contacts.n > 0;
    int64_t wait_ms = knows_members ? c->conf.keep_ms : c->conf.has_seeds ? FOUNDING_MS : 0;

    if (c->list.complete_at == NEVER && !core_is_departing(c))
        c->list.complete_at = c->now.mono.ms + wait_ms;
}

/* Marks the member list incomplete: at start-up, and after this node has dropped its members. */
void core_list_reset(struct hs_core *c, bool may_stay_alone)
{
    c->list = (struct list_trust){.complete_at = NEVER, .started_at = c->now.mono.ms};
    if (may_stay_alone)
        core_list_no_seed(c);
}

/* An equal hash proves that this node holds every record of the sender. A new node remembers no
 * members, so it waits as long as a neighbour misses most of them. */
void core_list_compare(struct hs_core *c, const uint8_t *frame)
{
    uint64_t flags = hs_get64(frame + HS_OFF_MESH_FLAGS);

    if (core_list_is_complete(c))
        return;
    if ((flags & HS_MESH_NO_LIST) == 0 && hs_get64(frame + HS_OFF_MESH_HASH) == c->mesh.hash)
        complete(c);
    else if ((flags & HS_MESH_NO_LIST) == 0)
        c->list.peer_until = c->now.mono.ms + 2 * (int64_t)c->conf.node_timeout_ms;
    else if ((flags & HS_MESH_MISSES_MOST) != 0 && c->list.reach == REACHES_MOST)
        c->list.reach_at = c->now.mono.ms;
}

/* Compares the members that this process has heard of with the members that it expects. */
static enum reach measure_reach(const struct hs_core *c)
{
    uint32_t heard_n = 1, unheard_n = 0;
    bool is_linked = false;

    for (uint32_t i = 0; i < c->members.n; i++) {
        uint16_t ix = c->members.nodes[i];
        if (ix == SELF || is_known_down(c, ix))
            continue;
        int64_t at = last_data_received(c, ix);
        bool is_heard = is_overlay(c, ix) ? c->mesh.entries[ix].record_len > 0 : at != 0;
        heard_n += is_heard;
        unheard_n += !is_heard;
        is_linked = is_linked || (at != 0 && c->now.mono.ms - at < c->conf.node_timeout_ms);
    }
    if (!is_linked)
        return REACHES_NONE;
    return heard_n > unheard_n ? REACHES_MOST : REACHES_FEW;
}

void core_list_step_end(struct hs_core *c)
{
    struct list_trust *l = &c->list;
    int64_t now = c->now.mono.ms;

    if (core_list_is_complete(c) || now < l->review_at)
        return;
    enum reach reach = measure_reach(c);

    l->review_at = now + TICK_MS;
    if (reach != l->reach)
        l->reach_at = now;
    if (reach != l->reach || c->members.n > l->members_n)
        l->grew_at = now;
    l->reach = reach;
    l->members_n = c->members.n;
    int64_t lasted_ms = now - l->reach_at;
    bool is_overdue = now - l->started_at >= later(c->conf.keep_ms, FOUNDING_MS);
    bool is_settled = reach == REACHES_MOST && (!c->mesh.is_sparse || lasted_ms >= FOUNDING_MS) &&
                      (now - l->grew_at >= QUIET_MS || lasted_ms >= GROWTH_MS_MAX);

    if ((is_overdue || is_settled) && now >= l->peer_until && !core_is_departing(c))
        complete(c);
}

static bool may_be_kept(const struct hs_core *c, uint16_t ix, int64_t now)
{
    int64_t since = is_overlay(c, ix) ? c->mesh.entries[ix].since : c->hot[ix].ping_sent;

    return now - since < c->conf.keep_ms;
}

/* In the sparse mesh, a node needs many seconds to try most members. Its few links are a random
 * sample of them, and show a partition sooner. */
static bool is_cut_off(const struct hs_core *c, int64_t now)
{
    uint32_t silent_n = 0, expired_n = 0, others_n = 0, dead_links_n = 0, live_links_n = 0;
    int64_t recently = now - 2 * (int64_t)c->conf.node_timeout_ms / 3;

    for (uint32_t i = 0; i < c->members.n; i++) {
        uint16_t ix = c->members.nodes[i];
        if (is_known_down(c, ix))
            continue;
        if (ix == SELF || !core_is_silent(c, ix)) {
            others_n++;
            live_links_n += ix != SELF && last_data_received(c, ix) > recently;
        } else if (may_be_kept(c, ix, now)) {
            silent_n++;
            dead_links_n += is_overlay(c, ix) && c->mesh.entries[ix].is_unanswered;
        } else {
            expired_n++;
        }
    }
    bool is_recovering = is_slotless(c) && now < c->slotless.keeps_until && expired_n == 0;

    return silent_n > others_n || dead_links_n > live_links_n || is_recovering;
}

/* `place` maps a node's index in the core to its index in t. */
void core_list_show(const struct hs_core *c, int64_t now, const uint16_t *place, struct hs_topo *t)
{
    t->has_list = now >= c->list.complete_at;
    t->kept_n = 0;
    for (uint16_t ix = 1; t->has_services && ix < c->nodes_hi; ix++) {
        if (!is_used(c, ix) || hs_topo_member_state(&t->nodes[place[ix]]) != HS_MEMBER_PFAIL ||
            is_known_down(c, ix) || !may_be_kept(c, ix, now))
            continue;
        if (t->kept_n == 0 && !is_cut_off(c, now))
            return;
        t->nodes[place[ix]].is_kept = true;
        t->kept_n++;
    }
}
