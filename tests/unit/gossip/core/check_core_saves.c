/* What waits for the disk: a new role is announced when it is saved, once. */
/* test: group=compute jobs=quick,asan-nightly */
#include "core_solo.h"
#include "hs_test.h"

static struct solo s;

static void setup(void)
{
    solo_init(&s);
}

static void teardown(void)
{
    solo_fini(&s);
}

TEST(a_takeover_is_announced_once)
{
    solo_start(&s, solo_replica());
    solo_connect(&s, 2);
    solo_saved(&s);
    solo_command(&s, (struct hs_cmd){.type = HS_CMD_FAILOVER, .failover = HS_FAILOVER_TAKEOVER});
    ck_assert_uint_eq(solo_sent(&s, HS_MSG_PONG), 0); /* not before it is on disk */
    solo_saved(&s);
    ck_assert_uint_eq(solo_sent(&s, HS_MSG_PONG), 1);
}

TEST(an_announcement_waits_until_the_header_says_it)
{
    static const uint8_t none[HS_ID_LEN];
    uint64_t won;

    solo_start(&s, solo_replica());
    solo_connect(&s, 2);
    solo_saved(&s);
    solo_command(&s, (struct hs_cmd){.type = HS_CMD_FAILOVER, .failover = HS_FAILOVER_TAKEOVER});
    won = s.core->saves.seq;
    core_want_sync(s.core); /* as for a vote: until it is on disk, the header stays as it is */
    solo_tick(&s, TICK_MS);
    solo_step(&s, &(struct hs_event){.type = HS_EV_SAVED, .saved_seq = won});
    ck_assert_uint_eq(solo_sent(&s, HS_MSG_PONG), 0);
    solo_saved(&s);
    ck_assert_uint_eq(solo_sent(&s, HS_MSG_PONG), 1);
    ck_assert_mem_eq(solo_msg(&s, HS_MSG_PONG, 0).frame + HS_OFF_SLAVEOF, none, HS_ID_LEN);
}

TEST(whom_we_follow_is_announced_once)
{
    solo_start(&s, solo_topo(3));
    solo_connect(&s, 1);
    solo_connect(&s, 2);
    ck_assert_int_eq(solo_command(&s, (struct hs_cmd){.type = HS_CMD_REPLICATE, .id = solo_id(1)}),
                     HS_CMD_OK);
    solo_saved(&s);
    ck_assert_uint_eq(solo_sent(&s, HS_MSG_PONG), 2);
    ck_assert_mem_eq(solo_msg(&s, HS_MSG_PONG, 1).frame + HS_OFF_SLAVEOF, solo_id(1).hex,
                     HS_ID_LEN);
    core_want_save(s.core);
    solo_tick(&s, TICK_MS);
    solo_saved(&s);
    ck_assert_uint_eq(solo_sent(&s, HS_MSG_PONG), 0);
}

TEST(nothing_is_announced_again_with_the_next_save)
{
    struct hs_cmd save = {.type = HS_CMD_SAVECONFIG, .token = 1};

    solo_start(&s, solo_replica());
    solo_connect(&s, 2);
    solo_command(&s, (struct hs_cmd){.type = HS_CMD_FAILOVER, .failover = HS_FAILOVER_TAKEOVER});
    solo_saved(&s);
    solo_step(&s, &(struct hs_event){.type = HS_EV_COMMAND, .cmd = &save});
    solo_saved(&s);
    ck_assert_uint_eq(solo_sent(&s, HS_MSG_PONG), 0);
}

FIXTURE(.setup = setup, .teardown = teardown);
