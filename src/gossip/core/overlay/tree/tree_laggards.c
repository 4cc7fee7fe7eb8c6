/* tree_laggards.c - names the peers that delay broadcasts, for the health report. */
#include "tree.h"

#include "hearsay/core_diagnosis.h"

static const struct hs_node_id *id_of(const struct hs_core *c, uint32_t peer)
{
    return peer != NO_PEER ? &c->hot[c->mesh.tree->peers[peer].node].id : NULL;
}

const struct hs_node_id *hs_core_slowest_peer(const struct hs_core *c, bool *is_relay)
{
    const struct stream *s = c->mesh.tree != NULL ? own_stream(c->mesh.tree) : NULL;
    uint32_t slowest = NO_PEER;

    if (s == NULL)
        return NULL;
    uint64_t lowest = s->next;

    for (uint32_t left = s->children; left != 0;) {
        uint32_t peer = peers_pop(&left);
        const struct edge *e = &s->edges[peer];
        if (e->lows[0] >= lowest)
            continue;
        slowest = peer;
        lowest = e->lows[0];
        *is_relay = e->next > lowest && e->next >= s->marks[1];
    }
    return id_of(c, slowest);
}

/* A peer need not confirm the messages between two checkpoints. */
static uint32_t lagging_child(const struct hs_core *c, const struct stream *s, int64_t ms)
{
    for (uint32_t left = s != NULL && s->kind != STREAM_TICKETS ? s->children : 0; left != 0;) {
        uint32_t peer = peers_pop(&left), missed_n = 0;
        while (missed_n < MARKS && s->edges[peer].next < s->marks[missed_n])
            missed_n++;
        if (missed_n == 0)
            continue;
        uint64_t owed = missed_n < MARKS ? s->marks[missed_n - 1] : s->edges[peer].next + 1;
        if (owed <= tree_buffer_position_at(c, s, c->now.mono.ms - ms))
            return peer;
    }
    return NO_PEER;
}

const struct hs_node_id *hs_core_lagging_peer(const struct hs_core *c, int64_t ms)
{
    const struct tree *t = c->mesh.tree;

    if (t == NULL)
        return NULL;
    uint32_t peer = lagging_child(c, own_stream(t), ms);

    for (uint32_t i = 0; i < t->listed_n && peer == NO_PEER; i++)
        peer = lagging_child(c, &t->streams[t->listed[i]], ms);
    return id_of(c, peer);
}

uint32_t hs_core_receivers(const struct hs_core *c, struct hs_receiver out[HS_RECEIVERS_MAX])
{
    _Static_assert((int)PEERS_MAX <= HS_RECEIVERS_MAX, "all peers fit");
    const struct tree *t = c->mesh.tree;
    uint32_t n = 0;

    for (uint32_t left = t != NULL && t->listed_n > 0 ? t->open : 0; left != 0;) {
        uint32_t peer = peers_pop(&left);
        if (t->peers[peer].in_flight > 0)
            out[n++] = (struct hs_receiver){id_of(c, peer), t->peers[peer].link};
    }
    return n;
}
