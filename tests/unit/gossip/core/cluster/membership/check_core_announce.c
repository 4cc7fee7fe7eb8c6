/* Who is told of our own slots, when, and how often. */
/* test: group=compute jobs=quick,asan-nightly */
#include "core_solo.h"
#include "hs_test.h"

enum { OTHER = 1, REPLICA = 3 };

static struct solo s;

static void setup(void)
{
    solo_init(&s);
}

static void teardown(void)
{
    solo_fini(&s);
}

/* We own a slot; of the three others, which are connected, one is a replica of `master`. */
static void start(uint16_t master)
{
    struct hs_topo *boot = solo_shards(master);

    boot->owner[0] = 0;
    solo_start(&s, boot);
    for (uint16_t i = 1; i <= REPLICA; i++)
        solo_connect(&s, i);
    solo_saved(&s);
}

static void order(enum hs_cmd_type type, uint16_t slot)
{
    struct hs_slot_range r = {slot, slot};

    ck_assert_int_eq(
        solo_command(&s, (struct hs_cmd){.type = type, .slots.ranges = &r, .slots.ranges_n = 1}),
        HS_CMD_OK);
}

static bool last_pong_has(uint16_t slot)
{
    return hs_slot_test(solo_msg(&s, HS_MSG_PONG, 0).frame + HS_OFF_SLOTS, slot);
}

TEST(new_slots_are_told_to_all_once_they_are_saved)
{
    start(2);
    order(HS_CMD_ADDSLOTS, 100);
    ck_assert_uint_eq(solo_sent(&s, HS_MSG_PONG), 0);
    solo_saved(&s);
    ck_assert_uint_eq(solo_sent(&s, HS_MSG_PONG), 3);
    ck_assert(last_pong_has(100));
    ck_assert_uint_eq(solo_msg(&s, HS_MSG_PONG, 0).gossip_n, 0);
}

TEST(slots_that_are_given_up_are_told_of_too)
{
    static const enum hs_cmd_type types[] = {HS_CMD_DELSLOTS, HS_CMD_FLUSHSLOTS};

    start(2);
    for (uint32_t i = 0; i < sizeof(types) / sizeof(types[0]); i++) {
        order(HS_CMD_ADDSLOTS, 100);
        solo_saved(&s);
        solo_ticks(&s, 2);
        order(types[i], 100);
        solo_saved(&s);
        ck_assert_uint_eq(solo_sent(&s, HS_MSG_PONG), 3);
        ck_assert(!last_pong_has(100));
        solo_ticks(&s, 2);
    }
}

TEST(changes_of_a_moment_are_told_together)
{
    uint32_t sent = 0;

    start(2);
    for (uint16_t slot = 100; slot < 150; slot++) {
        order(HS_CMD_ADDSLOTS, slot);
        solo_saved(&s);
        sent += solo_sent(&s, HS_MSG_PONG);
    }
    ck_assert_uint_eq(sent, 3); /* of the first */
    ck_assert_int_eq(hs_core_next_tick(s.core).ms, s.now.mono.ms + TICK_MS);
    solo_tick(&s, TICK_MS);
    ck_assert_uint_eq(solo_sent(&s, HS_MSG_PONG), 3);
    ck_assert(last_pong_has(149));
    solo_ticks(&s, 5);
    ck_assert_uint_eq(s.core->announcement.seq, 0);
}

TEST(replicas_are_told_of_each_change)
{
    start(SELF);
    for (uint16_t slot = 100; slot < 150; slot++) {
        order(HS_CMD_ADDSLOTS, slot);
        solo_saved(&s);
        ck_assert_uint_eq(solo_sent(&s, HS_MSG_PONG), slot == 100 ? 3 : 1);
        ck_assert(last_pong_has(slot));
    }
}

TEST(large_clusters_are_told_less_often)
{
    int64_t first_at;

    s.opts.nodes_max = 1024;
    s.opts.links_max = 2048;
    s.opts.connects_max = 1000;
    solo_start(&s, solo_voters(1000));
    solo_connect(&s, OTHER);
    solo_saved(&s);
    for (uint16_t slot = 2000; slot < 2002; slot++) {
        order(HS_CMD_ADDSLOTS, slot);
        solo_saved(&s);
        ck_assert_uint_eq(solo_sent(&s, HS_MSG_PONG), slot == 2000);
    }
    first_at = s.now.mono.ms;
    while (s.core->announcement.seq != 0)
        solo_tick(&s, TICK_MS);
    ck_assert_int_eq(s.now.mono.ms - first_at, 500); /* 2,000 PONGs a second */
}

TEST(a_new_role_does_not_wait)
{
    start(2);
    order(HS_CMD_ADDSLOTS, 100);
    solo_saved(&s);
    order(HS_CMD_FLUSHSLOTS, 0);
    ck_assert_int_eq(
        solo_command(&s, (struct hs_cmd){.type = HS_CMD_REPLICATE, .id = solo_id(OTHER)}),
        HS_CMD_OK);
    solo_saved(&s);
    ck_assert_uint_eq(solo_sent(&s, HS_MSG_PONG), 3);
}

TEST(what_is_not_our_own_is_not_announced)
{
    start(2);
    order(HS_CMD_DELSLOTS, 1); /* node 1's, and only here */
    solo_saved(&s);
    ck_assert_uint_eq(solo_sent(&s, HS_MSG_PONG), 0);
}

FIXTURE(.setup = setup, .teardown = teardown);
