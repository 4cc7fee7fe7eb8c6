/* tree_introduction.c - tells a new peer which streams exist.
 *
 * A peer that was cut off learns from this how many messages it has missed. Two peers usually agree
 * on the idle streams, so they first compare a digest of those. Among many publishers, some stream
 * always differs, so a large digest comes in parts.
 */
#include "tree.h"

enum {
    IDLE_MS = 5000,   /* after which all members have a stream's last message */
    ANSWER_MS = 1000, /* a peer that has sent no digest by then gets the idle streams anyway */
};

static bool is_idle(const struct hs_core *c, const struct stream *s)
{
    return c->now.mono.ms - s->active_at >= IDLE_MS;
}

static bool is_recent(const struct hs_core *c, const struct stream *s)
{
    return s->next > 0 && c->now.mono.ms - s->active_at < REMEMBER_MS;
}

/* The streams whose parts have a bit in `parts` are announced to `peers`. */
struct visitor {
    struct idle_digest *digest;
    uint64_t parts;
    uint32_t peers;
};

_Static_assert(HS_TREE_DIGEST_PARTS == 64, "a set of parts has 64 bits");

static void visit(struct hs_core *c, struct stream *s, struct visitor v)
{
    uint64_t part = s->key % HS_TREE_DIGEST_PARTS;

    if ((v.parts >> part & 1) != 0 && (v.peers & ~s->told) != 0)
        tree_owe_now(c, s, v.peers);
    v.digest->parts[part] +=
        hs_wire_mix(hs_wire_mix(s->key, s->incarnation), 2 * s->next + s->has_ended);
    v.digest->streams_n++;
}

/* An idle stream counts if its publisher is a member, or if it had a message recently. */
static void visit_idle(struct hs_core *c, struct visitor v)
{
    const struct tree *t = c->mesh.tree;

    *v.digest = (struct idle_digest){0};
    for (struct stream *s = t->streams; s < t->streams + t->streams_n; s++)
        if (is_idle(c, s) && is_recent(c, s))
            visit(c, s, v);
    for (uint32_t i = 0; t->streams_n > 0 && i < c->members.n; i++) {
        struct stream *s = tree_stream_find(t, tree_key_of(c, c->members.nodes[i]));
        if (s != NULL && is_idle(c, s) && !is_recent(c, s))
            visit(c, s, v);
    }
}

/* Fills `digest`, and returns the sum of its parts. */
uint64_t tree_idle_digest(struct hs_core *c, struct idle_digest *digest)
{
    uint64_t whole = 0;

    visit_idle(c, (struct visitor){.digest = digest});
    for (uint32_t k = 0; k < HS_TREE_DIGEST_PARTS; k++)
        whole += digest->parts[k];
    return whole;
}

static void introduce_idle(struct hs_core *c, uint32_t peer, uint64_t parts)
{
    struct idle_digest unused;

    c->mesh.tree->unintroduced &= ~peer_bit(peer);
    visit_idle(c, (struct visitor){&unused, parts, peer_bit(peer)});
}

/* Call when the state of an open peer has been cleared. */
void tree_introduce(struct hs_core *c, uint32_t peer)
{
    struct tree *t = c->mesh.tree;
    struct stream *own = own_stream(t);

    for (struct stream *s = t->streams; s < t->streams + t->streams_n; s++)
        if (!is_idle(c, s) && (s->next > 0 || s->highest > 0))
            tree_owe_now(c, s, peer_bit(peer));
    /* Only a peer's position opens the send window, and equal digests exchange no position. */
    if (own != NULL && is_idle(c, own) && own->marks[0] > 0) {
        own->asked |= peer_bit(peer);
        tree_owe_now(c, own, peer_bit(peer));
    }
    t->peers[peer].owes_digest = t->is_streaming;
    t->peers[peer].introduces_at = c->now.mono.ms + ANSWER_MS;
    t->unintroduced |= t->streams_n > 0 ? peer_bit(peer) : 0;
    if ((t->modern & peer_bit(peer)) == 0)
        introduce_idle(c, peer, UINT64_MAX);
}

/* Call for each tree frame, before its announcements. */
void tree_introduction_frame(struct hs_core *c, uint32_t peer)
{
    struct tree *t = c->mesh.tree;

    if ((t->reads_paths & peer_bit(peer)) != 0)
        t->urgent |= t->peers[peer].owes_digest ? peer_bit(peer) : 0;
    else if ((t->unintroduced & peer_bit(peer)) != 0)
        introduce_idle(c, peer, UINT64_MAX);
}

/* `theirs` has the parts that preceded the whole digest in its frame. A part that the peer has not
 * sent is 0, and so differs unless this node has no stream in that part. */
void tree_introduction_digest(struct hs_core *c, uint32_t peer, uint64_t whole,
                              const struct idle_digest *theirs)
{
    struct idle_digest own;
    uint64_t parts = 0;

    c->mesh.tree->unintroduced &= ~peer_bit(peer);
    if (whole == tree_idle_digest(c, &own))
        return;
    for (uint32_t k = 0; k < HS_TREE_DIGEST_PARTS; k++)
        parts |= (uint64_t)(own.parts[k] != theirs->parts[k]) << k;
    introduce_idle(c, peer, parts);
}

void tree_introduction_tick(struct hs_core *c)
{
    for (uint32_t left = c->mesh.tree->unintroduced; left != 0;) {
        uint32_t peer = peers_pop(&left);
        if (c->now.mono.ms >= c->mesh.tree->peers[peer].introduces_at)
            introduce_idle(c, peer, UINT64_MAX);
    }
}
