/* tree_choice.c - selects this node's broadcast peers among full-mesh members.
 *
 * A full mesh has a link to every member, and the trees use a few of those links. In a small
 * cluster all members are peers, so a message takes one hop. In a larger cluster a node chooses its
 * successors on three hash rings. Members of the sparse mesh use their mesh neighbours instead.
 */
#include "tree.h"

enum {
    ALL_PEERS_MAX = 12,       /* select all members up to this count; leaves room for joiners */
    SILENT_KEPT_MAX = 6,      /* unresponsive peers kept in addition to their replacements */
    CHOICE_MS = 500,          /* interval between peer selections while no link changes */
    CHOICE_NODES_PER_MS = 50, /* selection scans all members, so pause 1 ms per this many */
};

struct choice {
    uint16_t nodes[ALL_PEERS_MAX];
    uint32_t n;
};

_Static_assert(RINGS + SILENT_KEPT_MAX <= ALL_PEERS_MAX, "a choice on the rings fits");

static bool is_candidate(const struct hs_core *c, uint16_t ix)
{
    if (!is_used(c, ix) || has_flag(c, ix, HS_NODE_HANDSHAKE))
        return false;
    if (is_overlay(c, ix))
        return core_mesh_is_alive(c, ix);
    /* A master keeps its FAIL flag for a while after it has answered again. */
    if (has_flag(c, ix, HS_NODE_PFAIL | HS_NODE_FAIL) && c->hot[ix].ping_sent != 0)
        return false;
    return cold_of(c, ix)->link_state == LINK_UP &&
           c->links[cold_of(c, ix)->outbound.ix].reads_streams;
}

/* Whether a reply is overdue: the peer is stalled, cut off, full, or unaware of this node. */
static bool is_silent(const struct hs_core *c, uint16_t ix)
{
    const struct tree *t = c->mesh.tree;
    uint32_t peer = tree_peer_of(t, ix);

    return peer != NO_PEER && t->peers[peer].awaited_at != 0 &&
           c->now.mono.ms - t->peers[peer].awaited_at >= STUCK_MS + tree_slack_ms(c);
}

/* Selects every eligible member as a peer. Returns false if there are too many. */
static bool choose_all(const struct hs_core *c, struct choice *choice)
{
    for (uint16_t i = 1; i < c->nodes_hi; i++) {
        if (!is_candidate(c, i))
            continue;
        if (choice->n == ALL_PEERS_MAX)
            return false;
        choice->nodes[choice->n++] = i;
    }
    return true;
}

static void choose_successors(const struct hs_core *c, struct choice *choice)
{
    uint64_t own_key = tree_key_of(c, SELF), best[RINGS];

    *choice = (struct choice){.n = RINGS};
    memset(best, 0xff, sizeof(best));
    for (uint16_t i = 1; i < c->nodes_hi; i++) {
        if (!is_candidate(c, i))
            continue;
        if (is_silent(c, i)) {
            if (choice->n < RINGS + SILENT_KEPT_MAX)
                choice->nodes[choice->n++] = i;
            continue;
        }
        uint64_t key = tree_key_of(c, i);
        for (uint32_t k = 0; k < RINGS; k++) {
            uint64_t distance = hs_wire_ring_distance(own_key, key, k);
            choice->nodes[k] = distance < best[k] ? i : choice->nodes[k];
            best[k] = distance < best[k] ? distance : best[k];
        }
    }
}

/* Opens the selected peers. tree_send.c notifies and then closes the deselected peers. */
static void apply(struct hs_core *c, const struct choice *choice)
{
    struct tree *t = c->mesh.tree;
    uint32_t chosen = 0;

    for (uint32_t k = 0; k < choice->n; k++) {
        uint16_t ix = choice->nodes[k];
        if (ix == SELF || is_overlay(c, ix))
            continue;
        uint32_t peer = tree_peer_of(t, ix);
        if (peer == NO_PEER)
            peer = tree_peer_open(c, ix, cold_of(c, ix)->outbound);
        if (peer == NO_PEER)
            continue;
        chosen |= peer_bit(peer);
        if (t->peers[peer].awaited_at != 0 &&
            c->now.mono.ms - t->peers[peer].awaited_at >= CHOICE_MS)
            t->urgent |= peer_bit(peer); /* repeat the unanswered request to become peers */
    }
    t->urgent |= chosen ^ t->chosen;
    t->chosen = chosen;
}

/* Selects peers again if due. Returns true if the rate limit has postponed a needed selection. */
bool tree_choose_peers(struct hs_core *c)
{
    struct tree *t = c->mesh.tree;
    struct choice choice = {0};
    int64_t pause_ms = (t->is_choice_due ? 0 : CHOICE_MS) + c->nodes_n / CHOICE_NODES_PER_MS;

    if (!has_direct_members(c) && t->chosen == 0)
        return false;
    if (c->now.mono.ms - t->chosen_at < pause_ms)
        return t->is_choice_due;
    t->chosen_at = c->now.mono.ms;
    t->is_choice_due = false;
    if (!choose_all(c, &choice))
        choose_successors(c, &choice);
    apply(c, &choice);
    return false;
}
