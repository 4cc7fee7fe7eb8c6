/* tree_introduction.c - tells a new peer which streams exist.
 *
 * A peer that was cut off learns from this how many messages it has missed. Two peers usually agree
 * on the idle streams, so they first compare a digest of those. Among many publishers, some stream
 * always differs. The digest then also has parts, which cover the active streams too.
 *
 * A stream is idle after 5 s without a message. From 16 streams, the digest has 64 parts, and the
 * idle and the minor streams are announced only if their part differs. A node with few streams
 * sends no parts, and gets all active streams.
 */
#include "tree.h"

enum {
    IDLE_MS = 5000,   /* after which all members have a stream's last message */
    ANSWER_MS = 1000, /* a peer that has sent no digest by then gets the streams anyway */
};

static bool is_idle(const struct hs_core *c, const struct stream *s)
{
    return c->now.mono.ms - s->active_at >= IDLE_MS;
}

static bool is_recent(const struct hs_core *c, const struct stream *s)
{
    return s->next > 0 && c->now.mono.ms - s->active_at < REMEMBER_MS;
}

/* A visit fills `digest`, and announces the streams of some parts to `peers`. */
struct visitor {
    struct stream_digest *digest;
    uint64_t idle_parts, active_parts; /* a bit for each part */
    uint32_t peers;
};

_Static_assert(HS_TREE_DIGEST_PARTS == 64, "a set of parts has 64 bits");

static void visit(struct hs_core *c, struct stream *s, struct visitor v)
{
    uint64_t part = s->key % HS_TREE_DIGEST_PARTS;
    uint64_t hash = hs_wire_mix(hs_wire_mix(s->key, s->incarnation), 2 * s->next + s->has_ended);
    uint64_t announced = is_idle(c, s) ? v.idle_parts : v.active_parts;

    if ((announced >> part & 1) != 0 && (v.peers & ~s->told) != 0)
        tree_owe_now(c, s, v.peers);
    v.digest->parts[part] += hash;
    v.digest->idle += is_idle(c, s) ? hash : 0;
}

/* A stream counts if it had a message recently, or if it is an idle stream of a member. */
static void visit_all(struct hs_core *c, struct visitor v)
{
    const struct tree *t = c->mesh.tree;

    *v.digest = (struct stream_digest){.has_parts = tree_has_many_streams(t)};
    for (struct stream *s = t->streams; s < t->streams + t->streams_n; s++)
        if (is_recent(c, s))
            visit(c, s, v);
    for (uint32_t i = 0; t->streams_n > 0 && i < c->members.n; i++) {
        struct stream *s = tree_stream_find(t, tree_key_of(c, c->members.nodes[i]));
        if (s != NULL && is_idle(c, s) && !is_recent(c, s))
            visit(c, s, v);
    }
}

void tree_digest(struct hs_core *c, struct stream_digest *digest)
{
    visit_all(c, (struct visitor){.digest = digest});
}

/* Announces what tree_introduce() has left out. */
static void introduce_parts(struct hs_core *c, uint32_t peer, uint64_t idle, uint64_t active)
{
    struct tree *t = c->mesh.tree;
    struct stream_digest unused;

    t->unintroduced &= ~peer_bit(peer);
    active = tree_has_many_streams(t) ? active : 0;
    if ((idle | active) != 0)
        visit_all(c, (struct visitor){&unused, idle, active, peer_bit(peer)});
}

static void introduce_all(struct hs_core *c, uint32_t peer)
{
    introduce_parts(c, peer, UINT64_MAX, UINT64_MAX);
}

/* Whether the stream is announced only if the peer's digest differs. An entry without a parent
 * needs an offer from another zone, and gets that offer only as a known orphan. */
static bool awaits_digest(const struct hs_core *c, const struct stream *s)
{
    bool is_orphan = s->parent == NO_PEER && !s->has_ended && is_recent(c, s);

    if (is_orphan && tree_path_crosses(s) && tree_crosses_at_once(c, s))
        return false;
    return is_idle(c, s) || (s->highest <= s->next && tree_is_one_of_many(c->mesh.tree, s));
}

/* Call when the state of an open peer has been cleared. */
void tree_introduce(struct hs_core *c, uint32_t peer)
{
    struct tree *t = c->mesh.tree;
    struct stream *own = own_stream(t);

    for (struct stream *s = t->streams; s < t->streams + t->streams_n; s++)
        if (!awaits_digest(c, s) && (s->next > 0 || s->highest > 0))
            tree_owe_now(c, s, peer_bit(peer));
    /* Only a peer's position opens the send window, and equal digests exchange no position. */
    if (own != NULL && (is_idle(c, own) || tree_has_many_streams(t)) && own->marks[0] > 0) {
        own->asked |= peer_bit(peer);
        tree_owe_now(c, own, peer_bit(peer));
    }
    t->peers[peer].owes_digest = t->is_streaming;
    t->peers[peer].introduces_at = c->now.mono.ms + ANSWER_MS;
    t->unintroduced |= t->streams_n > 0 ? peer_bit(peer) : 0;
}

/* Call for each tree frame, before its announcements. */
void tree_introduction_frame(struct hs_core *c, uint32_t peer)
{
    struct tree *t = c->mesh.tree;

    t->urgent |= t->peers[peer].owes_digest ? peer_bit(peer) : 0;
}

/* Peers with few streams send no parts, and so prove nothing about the active streams.
 * A part that the peer has left out is 0. */
void tree_introduction_digest(struct hs_core *c, uint32_t peer, const struct stream_digest *theirs)
{
    struct stream_digest own;
    uint64_t differing = 0;

    tree_digest(c, &own);
    for (uint32_t k = 0; k < HS_TREE_DIGEST_PARTS; k++)
        differing |= (uint64_t)(own.parts[k] != theirs->parts[k]) << k;
    if (theirs->has_parts)
        introduce_parts(c, peer, differing, differing);
    else
        introduce_parts(c, peer, own.idle != theirs->idle ? UINT64_MAX : 0, UINT64_MAX);
}

void tree_introduction_tick(struct hs_core *c)
{
    for (uint32_t left = c->mesh.tree->unintroduced; left != 0;) {
        uint32_t peer = peers_pop(&left);
        if (c->now.mono.ms >= c->mesh.tree->peers[peer].introduces_at)
            introduce_all(c, peer);
    }
}
