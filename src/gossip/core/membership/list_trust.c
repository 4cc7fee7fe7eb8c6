/* list_trust.c - decides how far service discovery may trust this node's member list.
 *
 * A consumer takes a short list for the truth, and removes working backends. This node therefore
 * gives no list until it has received the cluster's. While this node is cut off, it also keeps
 * silent members in service. Neither decision affects the protocol.
 */
#include "core_int.h"

enum {
    QUIET_MS = 2000,       /* in a full mesh: the list is complete after no growth for this long */
    TRANSFER_TIMEOUTS = 2, /* in the sparse mesh: the limit, if changes keep the hashes apart */
    LONE_SEED_MS = 5000,   /* for the members to find a seed that has lost its nodes.conf */
};

static bool is_complete(const struct hs_core *c)
{
    return c->now.mono.ms >= c->list.complete_at;
}

/* No seed can provide a list. Former members may still be behind a partition. */
void core_list_no_seed(struct hs_core *c)
{
    bool knows_members = c->members.n > 1 || c->fleet.contacts_n > 0;
    int64_t wait_ms = knows_members ? c->conf.hold_ms : c->conf.has_seeds ? LONE_SEED_MS : 0;

    if (c->list.complete_at == NEVER && !core_is_departing(c))
        c->list.complete_at = c->now.mono.ms + wait_ms;
}

/* At the start, and after this node has discarded its members. */
void core_list_reset(struct hs_core *c)
{
    c->list = (struct list_trust){.complete_at = NEVER};
    if (!c->conf.has_seeds)
        core_list_no_seed(c);
}

/* A member has answered a heartbeat. */
void core_list_answered(struct hs_core *c)
{
    struct list_trust *l = &c->list;

    if (is_complete(c) || l->members_n >= c->members.n || (c->mesh.is_sparse && l->members_n > 0))
        return;
    l->members_n = c->members.n;
    l->complete_at =
        c->now.mono.ms +
        (c->mesh.is_sparse ? TRANSFER_TIMEOUTS * (int64_t)c->conf.node_timeout_ms : QUIET_MS);
}

/* An equal hash proves that this node holds every record of the sender. */
void core_list_compare(struct hs_core *c, uint64_t hash)
{
    if (is_complete(c) || hash != c->mesh.hash)
        return;
    c->list.complete_at = c->now.mono.ms;
    core_changed(c);
}

/* Whether a verdict, a refused connection or another node at its address shows that it is down. */
static bool is_known_down(const struct hs_core *c, uint16_t ix)
{
    return has_flag(c, ix, HS_NODE_FAIL | HS_NODE_NOADDR) || core_is_refused(c, ix);
}

static bool is_within_hold(const struct hs_core *c, uint16_t ix, int64_t now)
{
    int64_t since = is_overlay(c, ix) ? c->mesh.entries[ix].since : c->hot[ix].ping_sent;

    return now - since < c->conf.hold_ms;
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
        } else if (is_within_hold(c, ix, now)) {
            silent_n++;
            dead_links_n += is_overlay(c, ix) && c->mesh.entries[ix].is_unanswered;
        } else {
            expired_n++;
        }
    }
    bool is_recovering = now < core_cut_off_until(c) && expired_n == 0;

    return silent_n >= others_n || dead_links_n > live_links_n || is_recovering;
}

/* `place` maps a node's index in the core to its index in t. */
void core_list_show(const struct hs_core *c, int64_t now, const uint16_t *place, struct hs_topo *t)
{
    t->has_list = now >= c->list.complete_at;
    t->held_n = 0;
    for (uint16_t ix = 1; t->has_services && ix < c->nodes_hi; ix++) {
        if (!is_used(c, ix) || hs_topo_member_state(&t->nodes[place[ix]]) != HS_MEMBER_PFAIL ||
            is_known_down(c, ix) || !is_within_hold(c, ix, now))
            continue;
        if (t->held_n == 0 && !is_cut_off(c, now))
            return;
        t->nodes[place[ix]].is_held = true;
        t->held_n++;
    }
}
