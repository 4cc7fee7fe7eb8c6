/* tree_solo.h - the tree frames and runs of scripted peers that are neighbours in a sparse mesh.
 *
 * Peer k is node k + 1. The stream belongs to a publisher that is no member.
 */
#ifndef TREE_SOLO_H
#define TREE_SOLO_H

#include "overlay/tree/tree.h"
#include "scripted_cluster.h"

enum { KEY = 77, INCARNATION = 5, PEERS = 3, NODES = PEERS_MAX + 2 };

static uint64_t stable; /* of the runs that arrive from now on */
static uint8_t run_frame[HS_FRAME_FLOOR];

static inline struct tree *tree(void)
{
    return s.core->mesh.tree;
}

static inline uint64_t counted(enum counter which)
{
    return s.core->counters[which];
}

static inline struct hs_link link_of(uint32_t k)
{
    return peers[k + 1].in;
}

/* The member opens a link with a header, but does not ask to be a neighbour. */
static inline void connect_without_greeting(uint32_t k)
{
    peers[k + 1].mesh = HS_MESH_SPARSE;
    pings(header_of(k + 1));
}

static inline void connect_peer(uint32_t k)
{
    connect_without_greeting(k);
    mesh_frame(link_of(k), HS_MESH_NEIGHBOUR);
}

static inline void close_peer(uint32_t k)
{
    closes(link_of(k));
}

/* Sets the options of setup(), which a test may change before start_with_peers(). */
static inline void configure(void)
{
    prepare_masters();
    s.opts.mesh_nodes = 2;
    s.opts.nodes_max = 2 * NODES;
    s.opts.links_max = 4 * NODES;
    s.opts.repair_mib = 8;
}

static inline void start_with_peers(struct hs_topo *boot, uint32_t peers_n)
{
    start_cluster(boot);
    for (uint32_t k = 0; k < peers_n; k++)
        connect_peer(k);
}

static inline void setup(void)
{
    configure();
    start_with_peers(solo_topo(NODES), PEERS);
}

static inline void teardown(void)
{
    stop();
    stable = 0;
}

/* Time passes without a late timer, which would stretch the periods. */
static inline void pass_calm_ms(int64_t ms)
{
    for (; ms > 0; ms -= 10)
        solo_tick(&s, 10);
}

/* The flags of every tree frame of a peer that has read a tree frame of the core. */
enum { USUAL_FLAGS = HS_TREE_KEY_SUMS | HS_TREE_PATHS };

static inline uint32_t put_announcement(uint8_t *dst, struct hs_announcement a)
{
    a.key = a.key == 0 ? KEY : a.key;
    a.incarnation = a.incarnation == 0 ? INCARNATION : a.incarnation;
    a.has_path = a.has_key_sum = true;
    return hs_wire_put_announcement(dst, &a);
}

static inline void announces(uint32_t k, struct hs_announcement a, uint32_t received)
{
    uint32_t len = HS_TREE_HDR_LEN + put_announcement(s.frame + HS_TREE_HDR_LEN, a);

    hs_wire_finish_tree(s.frame, received, USUAL_FLAGS, len);
    solo_frame(&s, link_of(k), len);
}

/* The peer has the core's own stream up to its end, from another parent. */
static inline void gets_elsewhere(uint32_t k, const struct stream *own)
{
    announces(k,
              (struct hs_announcement){
                  .key = own->key, .incarnation = own->incarnation, .next = own->next},
              0);
}

/* The core's last ticket reaches the first n peers, which are its children. */
static inline void ticket_spreads(uint32_t peers_n)
{
    const struct stream *own = source_of(tree(), true);

    for (uint32_t k = 0; own != NULL && k < peers_n; k++)
        announces(k,
                  (struct hs_announcement){.flags = HS_TREE_PARENT | HS_TREE_TICKETS,
                                           .key = own->key,
                                           .incarnation = own->incarnation,
                                           .next = own->next,
                                           .lows = {own->next, own->next, own->next, own->next}},
                  0);
}

static inline void holds(uint32_t k, uint64_t oldest, uint64_t next)
{
    announces(k, (struct hs_announcement){.next = next, .held_n = (uint32_t)(next - oldest)}, 0);
}

static inline void grafts(uint32_t k, uint64_t next)
{
    announces(k, (struct hs_announcement){.flags = HS_TREE_PARENT | HS_TREE_RESEND, .next = next},
              0);
}

/* A run of n messages of `len` bytes. Returns how many of them the core delivers. */
static inline uint32_t run_arrives(uint32_t k, uint64_t first, uint16_t n, uint32_t len)
{
    static const uint8_t payload[HS_PUBLISH_MAX];
    struct hs_run run = {
        .key = KEY, .incarnation = INCARNATION, .first = first, .stable = stable, .messages_n = n};
    struct hs_publish messages[8];
    struct hs_view v;

    for (uint32_t i = 0; i < n; i++)
        messages[i] = (struct hs_publish){payload, payload, 0, len};
    ck_assert_int_eq(hs_wire_check(run_frame, hs_wire_build_run(run_frame, &run, messages), &v),
                     HS_WIRE_OK);
    solo_step(&s, &(struct hs_event){.type = HS_EV_RECV, .recv.link = link_of(k), .recv.msg = &v});
    for (uint32_t i = 0; i < s.acts.n; i++)
        if (s.acts.v[i].type == HS_ACT_DELIVER)
            return n - (uint32_t)s.acts.v[i].deliver.skipped_n;
    return 0;
}

/* Messages that the last step relayed to the peer. */
static inline uint32_t relayed_to(uint32_t k)
{
    uint32_t n = 0;

    for (uint32_t i = 0; i < s.acts.n; i++)
        if (s.acts.v[i].type == HS_ACT_RELAY && s.acts.v[i].relay.link.ix == link_of(k).ix)
            n += (uint32_t)s.acts.v[i].relay.messages_n;
    return n;
}

/* The first announcement of a stream that the last step sent to the peer, and that has none of the
 * flags. Its key is 0 if there was none. */
static inline struct hs_announcement announced_without(uint32_t k, uint8_t flags)
{
    struct hs_announcement found = {0};

    for (uint32_t i = 0; i < s.acts.n && found.key == 0; i++) {
        const struct hs_action *a = &s.acts.v[i];
        uint32_t off = HS_TREE_HDR_LEN;
        struct hs_view v;
        if (a->type == HS_ACT_SEND && a->send.link.ix == link_of(k).ix &&
            hs_wire_check(s.acts.bytes + a->send.off, a->send.len, &v) == HS_WIRE_OK &&
            v.type == HS_MSG_TREE)
            while (found.key == 0 && hs_wire_announcement_next(&v, &off, &found))
                if (found.flags == HS_TREE_DIGEST || found.flags == HS_TREE_DIGEST_PART ||
                    (found.flags & flags) != 0)
                    found = (struct hs_announcement){0};
    }
    return found;
}

static inline struct hs_announcement announced_to(uint32_t k)
{
    return announced_without(k, 0);
}

static inline struct stream *stream(void)
{
    struct stream *found = tree_stream_find(tree(), KEY);

    ck_assert_ptr_nonnull(found);
    return found;
}

#endif
