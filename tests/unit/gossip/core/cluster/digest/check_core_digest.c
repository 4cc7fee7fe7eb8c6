/* What a core tells of all members at once, and whom. */
/* test: group=compute jobs=quick,asan-nightly */
#include "core_solo.h"
#include "hs_test.h"

#include <stdio.h>

enum { NODES = 6, NONE = 0xffff };

static struct solo s;

static void setup(void)
{
    solo_init(&s);
    s.conf.digest_nodes = 1;
    s.conf.node_timeout_ms = 10000;
}

static void teardown(void)
{
    solo_fini(&s);
}

static bool digest_of(const struct hs_view *v, struct hs_ext *ext)
{
    uint32_t off = v->ext_off;

    while (hs_wire_ext_next(v, &off, ext))
        if (ext->type == HS_EXT_DIGEST)
            return true;
    return false;
}

/* Node 1 shows that number for its members in a PING with a digest; the answer to the next one that
 * is the same, since the first on a connection is answered with little. */
static struct hs_view answer_to(uint64_t shown, struct hs_link from)
{
    struct hs_hdr h = solo_hdr(1);

    solo_digest(&s, &h, NULL);
    hs_put64(s.frame + HS_OFF_MEMBERS, shown);
    s.frame[HS_OFF_READS_FOLDED] = s.frame[HS_OFF_READS_ASKS] = shown != 0;
    solo_digest_arrives(&s, from);
    s.now.mono.ms++;
    solo_digest_arrives(&s, from);
    return solo_msg(&s, HS_MSG_PONG, 0);
}

/* ---- to whom ---- */

enum shown { NOTHING, OTHERS, THE_SAME };

static const struct {
    uint32_t digest_nodes;
    enum shown shown;
    bool number, digest;
} peers[] = {
    {0, NOTHING, false, false},         {0, THE_SAME, false, false},
    {NODES + 1, NOTHING, false, false}, {NODES + 1, THE_SAME, false, false},
    {NODES, NOTHING, true, false},      {NODES, OTHERS, true, false},
    {NODES, THE_SAME, true, true},      {1, THE_SAME, true, true},
};

/* Copied, since the next core's answer overwrites it. */
static uint32_t answer_with(uint32_t digest_nodes, enum shown shown, uint8_t *frame)
{
    struct hs_view v;

    s.conf.digest_nodes = digest_nodes;
    solo_start(&s, solo_topo(NODES));
    uint64_t same = s.core->members.hash;
    v = answer_to(shown == THE_SAME ? same : shown == OTHERS ? same + 1 : 0, solo_accept(&s));
    memcpy(frame, v.frame, v.len);
    return v.len;
}

TEST(only_who_shows_the_same_members_in_a_large_cluster_gets_a_digest, .loops = ROWS(peers))
{
    static uint8_t plain[SOLO_FRAME_MAX], frame[SOLO_FRAME_MAX];
    uint32_t plain_len = answer_with(0, NOTHING, plain);
    struct hs_view v;
    struct hs_ext ext;

    solo_fini(&s);
    setup();
    uint32_t len = answer_with(peers[_i].digest_nodes, peers[_i].shown, frame);
    ck_assert_int_eq(hs_wire_check(frame, len, &v), HS_WIRE_OK);
    ck_assert_int_eq(digest_of(&v, &ext), peers[_i].digest);
    ck_assert_uint_eq(hs_get64(frame + HS_OFF_MEMBERS),
                      peers[_i].number ? s.core->members.hash : 0);
    if (peers[_i].number && peers[_i].shown == OTHERS) {
        /* It may miss one whom no section names, dead and without slots. */
        ck_assert(len == plain_len || len == plain_len + HS_GOSSIP_LEN);
    } else if (!peers[_i].digest) { /* and nothing else in it is different */
        memset(frame + HS_OFF_MEMBERS, 0, 8);
        if (peers[_i].shown != NOTHING) /* the hash has shown that the peer is hearsayd */
            hs_wire_fold_marks(frame);
        ck_assert_uint_eq(len, plain_len);
        ck_assert_mem_eq(frame, plain, len);
    }
}

TEST(who_shows_other_members_hears_of_a_dead_node_that_no_section_names)
{
    const uint16_t dead = 3;
    static uint8_t frame[SOLO_FRAME_MAX];
    uint32_t named[3] = {0};

    s.conf.digest_nodes = 1;
    solo_start(&s, solo_topo(NODES));
    s.core->out = &s.acts;
    core_node_flags(s.core, dead, HS_NODE_FAIL, 0);
    ck_assert_uint_ge(s.core->hot[dead].cache_pos, s.core->cache.healthy_n + s.core->cache.pfail_n);
    for (enum gossip_mode b = GOSSIP_FULL; b <= GOSSIP_MEMBERS_DIFFER; b++) {
        for (int i = 0; i < 200; i++) {
            struct section sec = core_cache_section(s.core, frame, NODES, NIL16, b);
            for (uint32_t k = 0; k < sec.copied_n; k++) {
                named[b] +=
                    memcmp(frame + k * HS_GOSSIP_LEN, s.core->hot[dead].id.hex, HS_ID_LEN) == 0;
            }
        }
    }
    ck_assert_uint_eq(named[GOSSIP_FULL] + named[GOSSIP_WITH_DIGEST], 0);
    ck_assert_uint_gt(named[GOSSIP_MEMBERS_DIFFER], 0);
}

static bool ping_has_digest(void)
{
    struct hs_view v = solo_msg(&s, HS_MSG_PING, 0);
    struct hs_ext ext;

    return digest_of(&v, &ext);
}

/* The host may run another version since the last connection ended. */
TEST(on_a_new_connection_a_peer_has_to_show_its_members_first)
{
    struct hs_hdr h = solo_hdr(1);

    solo_start(&s, solo_topo(2));
    answer_to(s.core->members.hash, solo_accept(&s));
    struct hs_link to = solo_connect(&s, 1);
    ck_assert(!ping_has_digest());
    solo_digest(&s, &h, NULL);
    hs_put16(s.frame + HS_OFF_TYPE, HS_MSG_PONG);
    solo_digest_arrives(&s, to);
    for (int i = 0; i < 60 && solo_sent(&s, HS_MSG_PING) == 0; i++)
        solo_tick(&s, TICK_MS);
    ck_assert(ping_has_digest());
    solo_step(&s, &(struct hs_event){.type = HS_EV_LINK_DOWN, .link_down = to});
    solo_connect(&s, 1);
    ck_assert(!ping_has_digest());
}

/* ---- what ---- */

TEST(a_digest_says_when_each_answered_last_and_nothing_of_who_is_not_well)
{
    static const uint16_t ages[NODES] = {NONE, 3, NONE, NONE, NONE, 8};
    struct hs_topo *boot = solo_topo(NODES);
    struct hs_ext ext;

    boot->nodes[5].flags = HS_NODE_SLAVE; /* of ours: looked at, but well */
    boot->nodes[5].master = SELF;
    solo_start(&s, boot);
    for (uint16_t i = 1; i < NODES; i++) {
        s.core->hot[i].pong_received = s.now.mono.ms - (i == 1 ? 3000 : 8000);
        core_cache_sync(s.core, i);
    }
    s.core->out = &s.acts;
    core_node_flags(s.core, 2, HS_NODE_PFAIL, 0);
    core_node_flags(s.core, 3, HS_NODE_FAIL, 0);
    core_node_flags(s.core, 4, HS_NODE_NOADDR, 0);
    struct hs_view v = answer_to(s.core->members.hash, solo_accept(&s));
    ck_assert(digest_of(&v, &ext));
    ck_assert_uint_eq(hs_get16(ext.data + HS_X_DIGEST_COUNT), NODES);
    ck_assert_int_eq(hs_get32(ext.data + HS_X_DIGEST_WALL), s.now.wall.ms / 1000);
    for (uint32_t i = 0; i < NODES; i++) {
        ck_assert_uint_eq(hs_get16(ext.data + HS_X_DIGEST_ENTRIES + i * HS_DIGEST_ENTRY_LEN),
                          ages[i]);
    }
}

TEST(who_never_answered_or_not_for_a_day_is_not_told_of)
{
    uint8_t digest[SOLO_FRAME_MAX];

    solo_start(&s, solo_topo(3));
    s.now.mono.ms += INT64_C(100000000); /* or there is no such moment */
    s.now.wall.ms += INT64_C(100000000);
    solo_tick(&s, 0);
    s.core->hot[1].pong_received = s.now.mono.ms - INT64_C(86400000);
    s.core->hot[2].pong_received = 0;
    core_cache_sync(s.core, 1);
    core_cache_sync(s.core, 2);
    core_digest_put(s.core, digest);
    ck_assert_uint_eq(hs_get16(digest + HS_X_DATA + HS_X_DIGEST_ENTRIES + 4), NONE);
    ck_assert_uint_eq(hs_get16(digest + HS_X_DATA + HS_X_DIGEST_ENTRIES + 8), NONE);
}

TEST(a_digest_ends_with_the_last_member)
{
    const uint32_t len = HS_X_DATA + HS_X_DIGEST_ENTRIES + 4 * HS_DIGEST_ENTRY_LEN;
    uint8_t digest[SOLO_FRAME_MAX] = {0};

    solo_start(&s, solo_topo(4));
    digest[len] = 77;
    core_digest_put(s.core, digest);
    ck_assert_uint_eq(hs_wire_ext_digest_len(4), len);
    ck_assert_uint_eq(digest[len], 77);
}

/* What a PONG with that header makes of the number for node 1. */
static uint16_t said(const struct hs_hdr *h, struct hs_link l)
{
    solo_ping(&s, l, HS_MSG_PONG, h, NULL);
    return s.core->cache.summaries[s.core->hot[1].cache_pos].header_fingerprint;
}

TEST(role_epoch_and_slots_have_a_number_that_time_does_not_change)
{
    struct hs_hdr h = solo_hdr(1);
    struct hs_node_id master = solo_id(2);
    uint8_t slots[HS_SLOTS_BYTES] = {0};
    uint16_t numbers[5];

    solo_start(&s, solo_topo(4));
    struct hs_link to = solo_connect(&s, 1);
    numbers[0] = said(&h, to);
    h.config_epoch = 5;
    numbers[1] = said(&h, to);
    hs_slot_set(slots, 77);
    h.slots = slots;
    numbers[2] = said(&h, to);
    h.slots = NULL;
    h.slaveof = &master;
    h.flags = HS_NODE_MYSELF | HS_NODE_SLAVE;
    numbers[3] = said(&h, to);
    master.hex[HS_ID_LEN - 1] = 'd';
    numbers[4] = said(&h, to);
    for (uint32_t i = 0; i < 5; i++) {
        ck_assert_uint_ne(numbers[i], 0);
        for (uint32_t k = 0; k < i; k++)
            ck_assert_uint_ne(numbers[i], numbers[k]);
    }
    h.offset = 1234;
    h.current_epoch = 9;
    h.state = 1;
    ck_assert_uint_eq(said(&h, to), numbers[4]);
}

/* ---- in whatever order the gossip cache is ---- */

enum { MANY = 305 }; /* read in runs, the last of which is no multiple of four */

static struct hs_topo *many(void)
{
    struct hs_topo *boot = solo_topo(MANY);

    for (uint32_t i = 0; i < MANY; i++) {
        char text[HS_ID_LEN + 1];
        snprintf(text, sizeof(text), "%040u", (i * 7919U + 1) % 10007U);
        memcpy(boot->nodes[i].id.hex, text, HS_ID_LEN);
    }
    return boot;
}

TEST(a_cache_in_disorder_says_the_same_as_one_in_order)
{
    static uint8_t before[HS_X_DATA + 8 + (MANY + 1) * HS_DIGEST_ENTRY_LEN], after[sizeof(before)];

    s.opts.nodes_max = MANY;
    solo_start(&s, many());
    s.core->out = &s.acts;
    for (uint16_t i = 1; i < MANY; i++) {
        s.core->hot[i].pong_received = s.now.mono.ms - 10 * i;
        edit_cold(s.core, i)->link_state = i % 7 == 0 ? LINK_NONE : LINK_UP;
        core_cache_sync(s.core, i);
        core_cache_move(s.core, i);
        s.core->cache.summaries[s.core->hot[i].cache_pos].header_fingerprint = i;
    }
    ck_assert_uint_eq(hs_wire_ext_digest_len(MANY), sizeof(before));
    core_digest_put(s.core, before);
    s.core->order.unsorted_n = MANY;
    core_cache_sort(s.core);
    core_digest_put(s.core, after);
    ck_assert_mem_eq(before, after, sizeof(after));
    for (uint32_t rank = 0; rank < MANY; rank++) {
        uint16_t ix = s.core->members.nodes[rank];
        const uint8_t *entry = after + HS_X_DATA + HS_X_DIGEST_ENTRIES + rank * HS_DIGEST_ENTRY_LEN;
        ck_assert_uint_eq(hs_get16(entry + 2), ix);
    }
}

/* A digest in which everybody answered, each another time ago; in order the gossip cache is read
 * in long runs, in disorder member by member. Returns its entries. */
static uint8_t *told_of_many(bool in_order)
{
    struct hs_hdr h = solo_hdr(0);
    uint8_t *entries;

    s.opts.nodes_max = MANY;
    solo_start(&s, many());
    s.core->out = &s.acts;
    for (uint16_t i = 1; i < MANY; i++) {
        edit_cold(s.core, i)->link_state = !in_order && i % 7 == 0 ? LINK_NONE : LINK_UP;
        core_cache_move(s.core, i);
        s.core->cache.summaries[s.core->hot[i].cache_pos].header_fingerprint = i;
    }
    s.core->order.unsorted_n = in_order ? MANY : 0;
    core_cache_sort(s.core);
    h.sender = s.core->hot[1].id;
    entries = solo_digest(&s, &h, NULL);
    for (uint32_t rank = 0; rank < MANY; rank++) {
        hs_put16(entries + rank * HS_DIGEST_ENTRY_LEN,
                 s.core->members.nodes[rank]); /* seconds ago */
        hs_put16(entries + rank * HS_DIGEST_ENTRY_LEN + 2, s.core->members.nodes[rank]);
    }
    return entries;
}

static void read_it(void)
{
    struct hs_view v;
    struct hs_ext ext;

    ck_assert_int_eq(hs_wire_check(s.frame, hs_get32(s.frame + HS_OFF_TOTLEN), &v), HS_WIRE_OK);
    ck_assert(digest_of(&v, &ext));
    struct message m = core_read_header(&v);
    core_digest_read(s.core, 1, &m, &ext);
}

TEST(everybodys_news_are_taken_in_whatever_order_the_cache_is, .loops = 2)
{
    told_of_many(_i != 0);
    read_it();
    for (uint16_t i = 2; i < MANY; i++)
        ck_assert_int_eq(pong_at(s.core, i), s.now.mono.ms - 1000 * i);
}

TEST(one_that_changed_is_found_at_any_place_of_a_run, .from = 100, .loops = 104)
{
    uint8_t *entries = told_of_many(true);
    uint16_t ix = s.core->members.nodes[_i];

    hs_put16(entries + _i * HS_DIGEST_ENTRY_LEN + 2, (uint16_t)(ix + 1));
    read_it();
    ck_assert_uint_eq(s.core->ping_queue.n, 1);
    ck_assert_uint_eq(s.core->ping_queue.nodes[0], ix);
}

FIXTURE(.setup = setup, .teardown = teardown);
