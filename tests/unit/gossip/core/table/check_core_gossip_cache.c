/* The gossip entries that we have of others. */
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

TEST(an_unreachable_node_that_lost_its_last_slot_is_not_gossiped)
{
    struct hs_slot_range r = {2, 2};

    solo_start(&s, solo_replica());
    ck_assert_uint_eq(s.core->cache.healthy_n, 2);
    solo_command(&s,
                 (struct hs_cmd){.type = HS_CMD_DELSLOTS, .slots.ranges = &r, .slots.ranges_n = 1});
    ck_assert_uint_eq(s.core->cache.healthy_n, 1);
}

TEST(a_pending_ping_is_gossiped_with_its_time)
{
    solo_start(&s, solo_topo(2));
    solo_connect(&s, 1);
    ck_assert_uint_eq(hs_get32(cache_of(s.core, 1) + HS_G_PING_SENT),
                      (uint32_t)(s.now.wall.ms / 1000));
}

FIXTURE(.setup = setup, .teardown = teardown);
