/* tree_asks.c - passes the frames of asks to the caller, and describes the trees.
 *
 * The core keeps no state for an ask. The module src/gossip/asks does.
 */
#include "tree.h"

#include <hearsay/core_asks.h>

/* A new stream has its tree after this time. From then on, a peer that has announced no parent may
 * simply have had no reason to announce. */
enum { BUILDING_MS = 1000 };

void tree_ask_run(struct hs_core *c, const struct hs_view *v, uint32_t peer, bool is_new)
{
    struct hs_run run;

    if (hs_wire_ask_mark(v->frame).timeout_ms == 0)
        return;
    hs_wire_run(v, &run);
    if (run.messages_n == 1)
        core_act(c, is_new ? HS_ACT_ASK : HS_ACT_ASK_COPY)->ask_peer = peer;
}

/* Answers a tree frame for whose sender this node has no room. The sender would otherwise wait for
 * this node to choose a parent. */
void tree_ask_refuse(struct hs_core *c, struct hs_link l)
{
    if (__builtin_popcount(c->mesh.tree->open) < PEERS_MAX)
        return;
    struct hs_action *a = core_act(c, HS_ACT_SEND);

    hs_wire_finish_tree(c->out->bytes + c->out->bytes_n, 0, HS_TREE_FULL, HS_TREE_HDR_LEN);
    a->send.link = l;
    a->send.off = core_msg_end(c, HS_TREE_HDR_LEN);
    a->send.len = HS_TREE_HDR_LEN;
    a->send.control = true;
}

void core_recv_ask(struct hs_core *c, uint16_t sender)
{
    core_act(c, HS_ACT_ASK)->ask_peer = tree_peer_of(c->mesh.tree, sender);
}

struct hs_ask_item hs_core_own_item(const struct hs_core *c)
{
    return (struct hs_ask_item){.key = tree_key_of(c, SELF), .process = c->own.process};
}

static const struct stream *asking_stream(const struct hs_core *c, bool is_count)
{
    const struct tree *t = c->mesh.tree;

    return t == NULL ? NULL : source_of(t, is_count ? STREAM_COUNTS : STREAM_MESSAGES);
}

struct hs_ask_id hs_core_last_message(const struct hs_core *c, bool is_count)
{
    const struct stream *s = asking_stream(c, is_count);

    return s == NULL ? (struct hs_ask_id){0}
                     : (struct hs_ask_id){s->key, s->incarnation, s->next - 1};
}

uint64_t hs_core_own_incarnation(const struct hs_core *c, const struct hs_ask_id *id)
{
    const struct stream *s = asking_stream(c, hs_tree_has_counts(id->incarnation));

    return s != NULL && s->key == id->key &&
                   id->incarnation >= c->mesh.tree->sources[s->kind].first_incarnation
               ? s->incarnation
               : id->incarnation;
}

static const struct stream *stream_of(const struct hs_core *c, const struct hs_ask_id *id)
{
    return c->mesh.tree == NULL ? NULL
                                : tree_stream_find_exact(c->mesh.tree, id->key, id->incarnation);
}

bool hs_core_has_passed(const struct hs_core *c, const struct hs_ask_id *id)
{
    const struct stream *s = stream_of(c, id);

    return s != NULL && (s->has_ended || s->next > id->number);
}

uint32_t hs_core_ask_peers(const struct hs_core *c)
{
    return c->mesh.tree == NULL ? 0 : c->mesh.tree->open;
}

uint32_t hs_core_ask_children(const struct hs_core *c, const struct hs_ask_id *id)
{
    const struct stream *s = stream_of(c, id);

    if (s == NULL)
        return 0;
    bool is_building = c->now.mono.ms - s->born_at < BUILDING_MS;
    uint32_t peers = is_building ? tree_awaited_peers(c, s, ~c->mesh.tree->refusers) : 0;

    for (uint32_t left = s->children; left != 0;) {
        uint32_t peer = peers_pop(&left);
        peers |= s->edges[peer].adopted_at <= id->number ? peer_bit(peer) : 0;
    }
    return peers & hs_core_ask_peers(c);
}

struct hs_link hs_core_peer_link(const struct hs_core *c, uint32_t peer)
{
    HS_ASSERT((c->mesh.tree->open & peer_bit(peer)) != 0);
    return c->mesh.tree->peers[peer].link;
}

bool hs_core_link_is_up(const struct hs_core *c, struct hs_link l)
{
    return c->links[l.ix].up && c->links[l.ix].gen == l.gen;
}
