/* peers.c - the other guards: membership, quorum, rank and zones.
 *
 * A peer is a node without slots that has answered as a guard of the same cluster. It counts
 * toward the quorum until it leaves the view, even while it is down. A partitioned guard therefore
 * never becomes a majority.
 */
#include "guard_int.h"

enum {
    MEET_MS = 1000,
    MEET_OTHERS_MS = 10000, /* a member without slots may become a guard later */
    MEET_OTHERS_MAX = 64,   /* per round */
    PEER_DOWN_MS = 3500,
    ZONING_ROUNDS = 5, /* guards meet one by one, so an early zoning is incomplete */
};

static uint32_t peer_ix(const struct hs_guard *g, hs_ix node)
{
    uint32_t i = 0;
    while (i < g->peers_n && g->peers[i].is.node != node)
        i++;
    return i;
}

struct peer *guard_peer(struct hs_guard *g, hs_ix node)
{
    uint32_t i = peer_ix(g, node);
    return i < g->peers_n ? &g->peers[i] : NULL;
}

struct peer *guard_peer_add(struct hs_guard *g, hs_ix node)
{
    if (g->peers_n == HS_GUARDS_MAX)
        return NULL;
    g->peers[g->peers_n] = (struct peer){.is.node = node, .heard_at = NEVER};
    return &g->peers[g->peers_n++];
}

void hs_guard_know(struct hs_guard *g, const struct hs_node_id *id)
{
    if (g->remembered_n < HS_GUARDS_MAX)
        g->remembered[g->remembered_n++] = *id;
}

void guard_peer_restore(struct hs_guard *g, hs_ix node)
{
    for (uint32_t i = 0; i < g->remembered_n; i++)
        if (hs_guard_find(g, &g->remembered[i]) == node && guard_peer(g, node) == NULL)
            guard_peer_add(g, node);
}

uint32_t guard_guards_up(const struct hs_guard *g)
{
    uint32_t n = 1;
    for (uint32_t i = 0; i < g->peers_n; i++)
        n += g->peers[i].is.up;
    return n;
}

/* A peer may know more guards than this one does. A single guard is never a quorum. */
uint32_t guard_quorum(const struct hs_guard *g)
{
    uint32_t known = 1 + g->peers_n;
    for (uint32_t i = 0; i < g->peers_n; i++)
        if (g->peers[i].is.up && g->peers[i].is.guards_n > known)
            known = g->peers[i].is.guards_n;
    uint32_t majority = known < 3 ? 2 : known / 2 + 1;
    return g->conf.quorum > majority ? g->conf.quorum : majority;
}

/* Guards that act precede observers. The node ID breaks ties. */
bool guard_precedes_us(const struct hs_guard *g, const struct peer *p)
{
    HS_ASSERT(g->self != HS_NIL);
    if (p->is.acts != g->conf.acts)
        return p->is.acts;
    return memcmp(&g->nodes[p->is.node].is.id, &g->nodes[g->self].is.id, HS_ID_LEN) < 0;
}

uint32_t guard_rank(const struct hs_guard *g)
{
    uint32_t n = 0;
    for (uint32_t i = 0; i < g->peers_n; i++)
        n += g->peers[i].is.up && guard_precedes_us(g, &g->peers[i]);
    return n;
}

void guard_ask(struct hs_guard *g, const struct peer *p, enum hs_guard_verb verb, hs_ix master,
               hs_ix replica)
{
    if (!p->is.up)
        return;
    struct hs_guard_action *a = guard_act(g, HS_GUARD_ACT_ASK, p->is.node);
    a->verb = verb;
    a->master = master;
    a->replica = replica;
}

void hs_guard_question(const struct hs_guard *g, hs_ix master, hs_ix replica,
                       struct hs_guard_question *out)
{
    if (g->self != HS_NIL)
        out->asker = g->nodes[g->self].is.id;
    if (master != HS_NIL)
        out->master = g->nodes[master].is.id;
    if (replica != HS_NIL)
        out->replica = g->nodes[replica].is.id;
    guard_pause_get(g, &out->pause);
}

bool hs_guard_is_guard(const struct hs_guard *g, hs_ix ix)
{
    return peer_ix(g, ix) < g->peers_n;
}

uint32_t hs_guard_peers(const struct hs_guard *g, struct hs_guard_peer out[HS_GUARDS_MAX])
{
    for (uint32_t i = 0; i < g->peers_n; i++)
        out[i] = g->peers[i].is;
    return g->peers_n;
}

/* ---- zones: a majority of the guards must survive the loss of any one zone ---- */

static void count_zone(const struct hs_guard *g, const char *zone, struct hs_guard_zones *z)
{
    uint32_t n = strcmp(zone, g->conf.zone) == 0;
    if (zone[0] == '\0') {
        z->unsaid++;
        return;
    }
    for (uint32_t i = 0; i < g->peers_n; i++)
        n += strcmp(zone, g->peers[i].zone) == 0;
    if (n <= z->crowd)
        return;
    z->crowd = n;
    memcpy(z->fullest, zone, sizeof(z->fullest));
}

void hs_guard_zones(const struct hs_guard *g, struct hs_guard_zones *out)
{
    *out = (struct hs_guard_zones){0};
    count_zone(g, g->conf.zone, out);
    for (uint32_t i = 0; i < g->peers_n; i++)
        if (g->peers[i].heard_at != NEVER)
            count_zone(g, g->peers[i].zone, out);
    if (out->unsaid > 0)
        out->verdict = HS_GUARD_ZONES_UNSAID;
    else if (g->peers_n > 0 && out->crowd > (1 + g->peers_n) / 2)
        out->verdict = HS_GUARD_ZONES_CROWDED;
}

static void report_zoning(struct hs_guard *g)
{
    struct hs_guard_zones z = {0};
    if (g->conf.acts)
        hs_guard_zones(g, &z);
    g->zoning_rounds_n = z.verdict == g->zoning ? g->zoning_rounds_n + 1 : 0;
    g->zoning = z.verdict;
    if (g->zoning_rounds_n < ZONING_ROUNDS || z.verdict == g->zoning_reported || !has_room(g, 1))
        return;
    g->zoning_reported = z.verdict;
    if (z.verdict != HS_GUARD_ZONES_FINE)
        guard_note(g, HS_GUARD_NOTE_ZONES, HS_NIL, HS_GUARD_FREE);
}

/* ---- discovery ---- */

/* A server that identifies the monitored cluster. Low indexes tend to be the oldest nodes. */
static hs_ix witness(const struct hs_guard *g)
{
    for (hs_ix ix = 0; ix < g->nodes_n && g->is_monitoring; ix++)
        if (g->nodes[ix].is.kind == HS_GUARD_MASTER)
            return ix;
    return HS_NIL;
}

static void meet(struct hs_guard *g, hs_ix ix, hs_ix server, hs_ix damaged)
{
    struct hs_guard_action *a = guard_act(g, HS_GUARD_ACT_ASK, ix);
    g->nodes[ix].met_at = g->now;
    a->verb = HS_GUARD_MEET;
    a->master = server;
    a->replica = damaged;
}

/* Every peer is asked in every round. The other nodes, mostly agents, take turns. */
static void meet_all(struct hs_guard *g)
{
    hs_ix server = witness(g), damaged = guard_next_damaged(g);
    for (uint32_t i = 0; i < g->peers_n && has_room(g, 1); i++)
        if (g->nodes[g->peers[i].is.node].contact != CONTACT_DOWN)
            meet(g, g->peers[i].is.node, server, damaged);
    uint32_t left = MEET_OTHERS_MAX;
    for (uint32_t i = 0; i < g->nodes_n && left > 0 && has_room(g, 1); i++) {
        hs_ix ix = g->meet_cursor % g->nodes_n;
        const struct node *n = guard_node(g, ix, HS_GUARD_OTHER);
        g->meet_cursor = ix + 1;
        if (n == NULL || n->contact == CONTACT_DOWN || guard_peer(g, ix) != NULL ||
            (!g->is_monitoring && g->now - n->met_at < MEET_OTHERS_MS))
            continue;
        meet(g, ix, server, HS_NIL);
        left--;
    }
}

void guard_meet(struct hs_guard *g)
{
    for (uint32_t i = 0; i < g->peers_n; i++)
        if (g->now - g->peers[i].heard_at > PEER_DOWN_MS)
            g->peers[i].is.up = false;
    if (g->now >= g->next_meet_at) {
        g->next_meet_at = g->now + MEET_MS;
        report_zoning(g);
        meet_all(g);
    }
    wake_at(g, g->next_meet_at);
}
