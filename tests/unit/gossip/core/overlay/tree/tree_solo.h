/* tree_solo.h - one sparse core whose neighbours are played by the test, in tree frames and runs.
 *
 * Peer k is node k + 1. The stream belongs to a publisher that is no member.
 */
#ifndef TREE_SOLO_H
#define TREE_SOLO_H

#include "core_solo.h"
#include "overlay/tree/tree.h"

enum { KEY = 77, INCARNATION = 5, PEERS = 3, NODES = PEERS_MAX + 2 };

static struct solo s;
static uint8_t abilities; /* of the peers that connect from now on; 0 for version 1.3 */
static uint64_t stable;   /* of the runs that arrive from now on */
static struct hs_link links[NODES];
static uint8_t run_frame[HS_FRAME_FLOOR];

static inline struct tree *tree(void)
{
    return s.core->mesh.tree;
}

static inline uint64_t counted(enum counter which)
{
    return s.core->counters[which];
}

static inline void connect_peer(uint32_t k)
{
    struct hs_hdr h = solo_hdr(k + 1);

    links[k] = solo_accept(&s);
    hs_wire_build_hdr(s.frame, &h);
    s.frame[HS_OFF_MESH] = HS_MESH_SPARSE;
    s.frame[HS_OFF_ABILITIES] = abilities;
    solo_frame(&s, links[k], hs_wire_build_plain(s.frame, HS_MSG_PING));
    hs_wire_finish_mesh(s.frame, &(struct hs_mesh_hdr){.flags = HS_MESH_NEIGHBOUR},
                        HS_MESH_HDR_LEN);
    solo_frame(&s, links[k], HS_MESH_HDR_LEN);
}

static inline void close_peer(uint32_t k)
{
    solo_step(&s, &(struct hs_event){.type = HS_EV_LINK_DOWN, .link = links[k]});
}

static inline void setup(void)
{
    solo_init(&s);
    s.opts.mesh_nodes = 2;
    s.opts.nodes_max = 2 * NODES;
    s.opts.links_max = 4 * NODES;
    s.opts.repair_mib = 8;
    s.conf.node_timeout_ms = 15000;
    solo_start(&s, solo_topo(NODES));
    solo_saved(&s);
    for (uint32_t k = 0; k < PEERS; k++)
        connect_peer(k);
}

static inline void teardown(void)
{
    solo_fini(&s);
    abilities = 0;
    stable = 0;
}

/* Time passes without a late timer, which would stretch the periods. */
static inline void pass_ms(int64_t ms)
{
    for (; ms > 0; ms -= 10)
        solo_tick(&s, 10);
}

static inline void announces(uint32_t k, struct hs_announcement a, uint32_t received)
{
    a.key = a.key == 0 ? KEY : a.key;
    a.incarnation = a.incarnation == 0 ? INCARNATION : a.incarnation;
    uint32_t len = HS_TREE_HDR_LEN + hs_wire_put_announcement(s.frame + HS_TREE_HDR_LEN, &a);

    hs_wire_finish_tree(s.frame, received, a.has_key_sum ? HS_TREE_KEY_SUMS : 0, len);
    solo_frame(&s, links[k], len);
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
    solo_step(&s, &(struct hs_event){.type = HS_EV_RECV, .link = links[k], .msg = &v});
    for (uint32_t i = 0; i < s.acts.n; i++)
        if (s.acts.v[i].type == HS_ACT_DELIVER)
            return n - (uint32_t)s.acts.v[i].number;
    return 0;
}

/* Messages that the last step relayed to the peer. */
static inline uint32_t relayed_to(uint32_t k)
{
    uint32_t n = 0;

    for (uint32_t i = 0; i < s.acts.n; i++)
        if (s.acts.v[i].type == HS_ACT_RELAY && s.acts.v[i].link.ix == links[k].ix)
            n += (uint32_t)s.acts.v[i].number;
    return n;
}

/* The first announcement that the last step sent to the peer; its key is 0 if there was none. */
static inline struct hs_announcement announced_to(uint32_t k)
{
    struct hs_announcement found = {0};

    for (uint32_t i = 0; i < s.acts.n && found.key == 0; i++) {
        const struct hs_action *a = &s.acts.v[i];
        uint32_t off = HS_TREE_HDR_LEN;
        struct hs_view v;
        if (a->type == HS_ACT_SEND && a->link.ix == links[k].ix &&
            hs_wire_check(s.acts.bytes + a->off, a->len, &v) == HS_WIRE_OK && v.type == HS_MSG_TREE)
            hs_wire_announcement_next(&v, &off, &found);
    }
    return found;
}

static inline struct stream *stream(void)
{
    struct stream *found = tree_stream_find(tree(), KEY);

    ck_assert_ptr_nonnull(found);
    return found;
}

#endif
