/* check_core_gossip_writer_frozen.c - gossip as windows of a frozen gossip cache.
 *
 * Whoever sends for the core puts the message together; here the tests do.
 */
/* test: group=compute jobs=quick,asan-nightly */
#include "core_section.h"
#include "core_world.h"
#include "hs_test.h"

enum {
    PEERS = 400,
    PICKS = (PEERS + 1) / 10,
    ROOM = 64,
    CACHE_BYTES = (PEERS + PICKS) * HS_GOSSIP_LEN,
};

static struct world w;
static struct hs_core *c;
static uint8_t *frozen;
static uint8_t copied[ROOM * HS_GOSSIP_LEN];

static uint16_t add_connected(uint32_t n)
{
    struct hs_node_id id;

    for (uint32_t i = 0; i < HS_ID_LEN; i++) {
        id.hex[i] = "0123456789abcdef"[i < 8 ? n >> (4 * i) & 15
                                             : (n * 2654435761U + i * 40503U) >> 8 & 15];
    }
    uint16_t ix = core_node_add(c, &id, HS_NODE_MASTER);
    ck_assert_uint_ne(ix, NIL16);
    core_node_address(c, ix, "10.0.0.1", 7000, 0, 17000);
    core_reschedule(c, ix);
    edit_cold(c, ix)->link_state = LINK_UP;
    c->links[cold_of(c, ix)->outbound.ix].is_admitted = true;
    core_cache_move(c, ix);
    return ix;
}

static struct section section_for(uint16_t except)
{
    return core_cache_section(c, copied, ROOM, except, GOSSIP_FULL);
}

/* Entry i of it, wherever it is. */
static const uint8_t *entry_of(const struct section *s, uint32_t i)
{
    return section_entry(s, copied, frozen, i);
}

/* As the owner does once in a while. True if it was due. */
static bool renew(void)
{
    if (!hs_core_cache_due(c))
        return false;
    ck_assert_uint_le(hs_core_cache_freeze(c, frozen), hs_core_cache_max(&c->opts));
    return true;
}

static void make_due(void)
{
    for (uint32_t i = 0; !hs_core_cache_due(c); i++) {
        ck_assert_uint_le(i, PEERS);
        section_for(NIL16);
    }
}

static void setup(void)
{
    world_init(&w, 2000);
    w.nodes_max = PEERS + 10;
    world_add(&w);
    c = w.node[0].core;
    c->out = &w.acts;
    w.acts.n = 0;
    w.acts.bytes_n = 0;
    for (uint32_t i = 0; i < PEERS; i++)
        add_connected(i);
    frozen = malloc(hs_core_cache_max(&c->opts)); /* a sanitizer sees what is read past it */
    ck_assert_ptr_nonnull(frozen);
}

static void teardown(void)
{
    free(frozen);
    world_fini(&w);
}

TEST(a_lent_section_has_the_stock_size_and_every_node_the_same_chance)
{
    enum { ROUNDS = 40000, EXPECTED = ROUNDS * PICKS / PEERS, DEVIATION = 60 };
    static uint32_t seen[PEERS + 1];
    uint32_t lent = 0, wrong = 0;

    memset(seen, 0, sizeof(seen));
    for (int r = 0; r < ROUNDS; r++) {
        bool in_this[PEERS + 1] = {false};
        uint16_t except = (uint16_t)(1 + r % PEERS);
        c->now.mono.ms += r % 4 == 0; /* a copy serves 400 */
        renew();
        struct section s = section_for(except);
        lent += s.frozen_n > 0;
        ck_assert_uint_eq(s.frozen_n + s.copied_n, PICKS);
        for (uint32_t i = 0; i < PICKS; i++) {
            uint16_t ix = core_index_find(c, entry_of(&s, i));
            wrong += ix == NIL16 || ix == SELF || ix == except || in_this[ix % (PEERS + 1)];
            in_this[ix % (PEERS + 1)] = true;
            seen[ix % (PEERS + 1)]++;
        }
    }
    ck_assert_uint_eq(wrong, 0);
    ck_assert_uint_gt(lent, ROUNDS / 100 * 99);
    for (uint32_t i = 1; i <= PEERS; i++) {
        ck_assert_uint_gt(seen[i], EXPECTED - 6 * DEVIATION);
        ck_assert_uint_lt(seen[i], EXPECTED + 6 * DEVIATION);
    }
}

/* Those that a peer may miss stand before the picks, which are chosen by chance. */
TEST(a_section_names_nobody_twice)
{
    enum { ROUNDS = 5000, DEAD = 5 };

    for (uint32_t i = 0; i < DEAD; i++) { /* never reached: in no window */
        uint16_t ix = add_connected(PEERS + i);
        edit_cold(c, ix)->link_state = LINK_NONE;
        core_cache_move(c, ix);
    }
    for (int r = 0; r < ROUNDS; r++) {
        static const enum gossip_mode besides[] = {GOSSIP_WITH_DIGEST, GOSSIP_MEMBERS_DIFFER,
                                                   GOSSIP_SHORT};
        bool in_this[PEERS + DEAD + 1] = {false};
        uint16_t except = (uint16_t)(1 + (uint32_t)r * 7 % (PEERS + DEAD));
        uint16_t last = (uint16_t)(PEERS + DEAD - (except == PEERS + DEAD));
        c->now.mono.ms += r % 4 == 0;
        renew();
        struct section s = core_cache_section(c, copied, ROOM, except, besides[r % 3]);
        ck_assert_uint_eq(s.frozen_n + s.copied_n, r % 3 == 1 ? PICKS : r % 3 == 0 ? 4 : 3);
        for (uint32_t i = 0; i < s.frozen_n + s.copied_n; i++) {
            uint16_t ix = core_index_find(c, entry_of(&s, i));
            ck_assert_uint_le(ix, PEERS + DEAD);
            ck_assert(ix != SELF && ix != except && !in_this[ix]);
            in_this[ix] = true;
        }
        ck_assert(in_this[last]); /* who came last is told to all */
    }
}

TEST(what_is_lent_is_in_the_order_of_ids)
{
    make_due();
    ck_assert(renew());
    for (int r = 0; r < 1000; r++) {
        uint32_t back = 0;
        struct section s = section_for(NIL16);
        ck_assert_uint_eq(s.frozen_n, PICKS);
        for (uint32_t i = 1; i < PICKS; i++)
            back += memcmp(entry_of(&s, i - 1), entry_of(&s, i), HS_ID_LEN) > 0;
        ck_assert_uint_le(back, 1); /* from the last one to the first */
    }
}

TEST(nothing_is_lent_that_the_cache_does_not_say_any_more)
{
    for (int change = 0; change < 6; change++) {
        make_due();
        ck_assert(renew());
        ck_assert_uint_eq(section_for(NIL16).frozen_n, PICKS);
        switch (change) {
        case 0:
            core_node_flags(c, 7, HS_NODE_PFAIL, 0);
            break;
        case 1:
            core_node_flags(c, 7, 0, HS_NODE_PFAIL);
            break;
        case 2:
            core_node_flags(c, 8, HS_NODE_FAIL, 0);
            break;
        case 3:
            core_node_address(c, 9, "10.0.0.2", 7000, 0, 17000);
            break;
        case 4:
            add_connected(PEERS);
            break;
        default:
            edit_cold(c, 10)->link_state = LINK_NONE; /* there is no link behind it */
            core_node_remove(c, 10);
            break;
        }
        struct section s = section_for(NIL16);
        ck_assert_uint_eq(s.frozen_n, 0);
        ck_assert_uint_ge(s.copied_n, PICKS);
        w.acts.n = 0;
        c->notes_n = 0;
    }
}

TEST(times_may_be_behind_but_not_for_long)
{
    make_due();
    ck_assert(renew());
    c->hot[7].pong_received = c->now.mono.ms;
    core_cache_sync(c, 7);
    c->now.mono.ms += 199;
    ck_assert_uint_eq(section_for(NIL16).frozen_n, PICKS);
    c->now.mono.ms += 1;
    ck_assert_uint_eq(section_for(NIL16).frozen_n, 0);
}

TEST(a_copy_is_made_when_as_much_was_copied_without_one)
{
    for (uint32_t i = 0; i < PEERS / PICKS; i++) {
        ck_assert(!hs_core_cache_due(c));
        section_for(NIL16);
    }
    ck_assert(renew());
    c->now.mono.ms += 1000;
    ck_assert(!hs_core_cache_due(c)); /* nobody has wanted one since */
}

TEST(a_copy_that_is_wanted_is_renewed_before_it_is_too_old)
{
    make_due();
    ck_assert(renew());
    c->cache.frozen.wanted_n = PEERS;
    c->now.mono.ms += 99;
    ck_assert(!hs_core_cache_due(c));
    c->now.mono.ms += 1;
    ck_assert_uint_eq(section_for(NIL16).frozen_n, PICKS);
    ck_assert(renew());
}

/* All are due at once, and the last frozen copy is too old. */
TEST(a_step_copies_no_more_gossip_than_there_is)
{
    enum { AT_ONCE = PEERS / PICKS + 1 };
    struct hs_event tick = {.type = HS_EV_TICK};
    struct hs_now now = {{c->now.mono.ms + 10000}, {c->now.wall.ms + 10000}};
    uint32_t sent_n = 0;

    make_due();
    ck_assert(renew());
    c->conf.node_timeout_ms = 500; /* a slice of a tick would have 40 */
    for (uint16_t ix = 1; ix <= PEERS; ix++)
        edit_cold(c, ix)->link_up_at = now.mono.ms;
    for (int steps = 0; sent_n < PEERS / 2; steps++) { /* there may be no memory for a new one */
        uint32_t n = 0;
        ck_assert_int_lt(steps, PEERS);
        hs_core_step(c, &tick, now, &w.acts);
        for (uint32_t i = 0; i < w.acts.n; i++)
            n += w.acts.v[i].type == HS_ACT_SEND;
        ck_assert_uint_le(n, AT_ONCE);
        sent_n += n;
        now.mono.ms = hs_core_next_tick(c).ms;
    }
    c->out = &w.acts;
}

/* Its network was away for a node timeout: there is nothing to copy, and everybody to call. */
TEST(who_lost_everybody_connects_to_all_again)
{
    struct hs_event tick = {.type = HS_EV_TICK};
    struct hs_now now = {{c->now.mono.ms + 200}, {c->now.wall.ms + 200}};
    uint32_t dials_n = 0;

    make_due();
    ck_assert(renew());
    for (uint16_t ix = 1; ix <= PEERS; ix++) {
        w.acts.n = 0;
        w.acts.bytes_n = 0;
        c->notes_n = 0;
        edit_cold(c, ix)->link_state = LINK_NONE;
        c->hot[ix].ping_sent = c->now.mono.ms;
        core_mark_pfail(c, ix);
        core_cache_sync(c, ix);
        core_reschedule(c, ix);
    }
    ck_assert_uint_eq(c->cache.healthy_n, 0);
    for (int steps = 0; dials_n < PEERS; steps++) {
        ck_assert_int_lt(steps, 10 * PEERS);
        hs_core_step(c, &tick, now, &w.acts);
        for (uint32_t i = 0; i < w.acts.n; i++)
            dials_n += w.acts.v[i].type == HS_ACT_CONNECT;
        now.mono.ms = hs_core_next_tick(c).ms;
    }
    c->out = &w.acts;
}

TEST(suspects_are_lent_behind_the_picks)
{
    core_slot_set(c, 0, SELF); /* a voter: its suspicions are told */
    for (uint16_t ix = 1; ix <= 5; ix++)
        core_node_flags(c, ix, HS_NODE_PFAIL, 0);
    make_due();
    ck_assert(renew());
    struct section s = section_for(NIL16);
    ck_assert_uint_eq(s.frozen_n, PICKS + 5);
    ck_assert_uint_eq(s.copied_n, 0);
    for (uint32_t i = 0; i < 5; i++)
        ck_assert_uint_le(core_index_find(c, entry_of(&s, PICKS + i)), 5);
}

/* Put together as its action says, it is a message like any other. */
TEST(an_answer_around_a_window_is_a_whole_message)
{
    struct hs_link_up up = {.peer_ip = "10.0.0.1", .local_ip = "10.0.0.9"};
    struct hs_event ev = {.type = HS_EV_LINK_UP, .link_up.link = {1, 1}, .link_up.up = &up};
    struct hs_now now = {{c->now.mono.ms + 1}, {c->now.wall.ms + 1}};
    static uint8_t ping[HS_HDR_LEN], pong[HS_HDR_LEN + CACHE_BYTES];
    struct hs_hdr h = {
        .sender = c->hot[1].id, .myip = "", .port = 7000, .cport = 17000, .flags = HS_NODE_MASTER};
    struct hs_view v;
    uint32_t lent = 0;

    hs_core_step(c, &ev, now, &w.acts);
    hs_wire_build_hdr(ping, &h);
    hs_wire_finish(ping, HS_MSG_PING, 0, 0, HS_HDR_LEN);
    ck_assert_int_eq(hs_wire_check(ping, HS_HDR_LEN, &v), HS_WIRE_OK);
    ev = (struct hs_event){.type = HS_EV_RECV, .recv.link = {1, 1}, .recv.msg = &v};
    for (int i = 0; i < 100; i++) {
        struct hs_view answer;
        renew();
        hs_core_step(c, &ev, now, &w.acts);
        const struct hs_action *a = w.acts.v;
        while (a->type != HS_ACT_SEND && a < w.acts.v + w.acts.n)
            a++;
        ck_assert(a < w.acts.v + w.acts.n);
        if (a->send.outline != NULL)
            hs_prefilter_assemble(a->send.outline->pieces, a->send.outline->pieces_n, pong,
                                  sizeof(pong));
        else
            memcpy(pong, w.acts.bytes + a->send.off, a->send.len);
        ck_assert_int_eq(hs_wire_check(pong, a->send.len, &answer), HS_WIRE_OK);
        ck_assert_int_eq(hs_view_ext_err(&answer), HS_WIRE_OK);
        ck_assert_uint_eq(hs_get32(pong + HS_OFF_TOTLEN), a->send.len);
        ck_assert_mem_eq(pong + HS_OFF_SENDER, c->hdr + HS_OFF_SENDER,
                         HS_OFF_EXTENSIONS - HS_OFF_SENDER);
        if (i == 50) { /* the frozen copy has the bitmap of before */
            core_slot_set(c, 77, SELF);
            core_hdr_build(c);
        }
        ck_assert_int_eq(answer.type, HS_MSG_PONG);
        ck_assert_uint_eq(answer.gossip_n, PICKS);
        ck_assert(hs_wire_gossip_valid(&answer));
        lent += a->send.outline != NULL;
    }
    ck_assert_uint_gt(lent, 50);
    c->out = &w.acts;
}

FIXTURE(.setup = setup, .teardown = teardown);
