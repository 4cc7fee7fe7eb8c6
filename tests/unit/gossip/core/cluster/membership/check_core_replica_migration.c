/* Which spare replica moves to a master that has none, and when. */
/* test: group=compute jobs=quick,asan-nightly */
#include "core_solo.h"
#include "hs_test.h"

/* Masters with slots; GIVER has us and two more, ORPHAN lost its only replica. */
enum { FELLOW = 1, GIVER = 2, ORPHAN = 3, DEAD = 4, LAST = 5, NODES = 6 };

static struct solo s;

static void setup(void)
{
    solo_init(&s);
    s.conf.node_timeout_ms = 60000; /* nobody else is suspected meanwhile */
}

static void teardown(void)
{
    solo_fini(&s);
}

/* Of GIVER's replicas we have the smallest id; DEAD's is smaller. */
static struct hs_topo *topo(void)
{
    struct hs_topo *t = solo_topo(NODES);

    t->nodes[0].id = solo_id(10);
    t->nodes[FELLOW].id = solo_id(11);
    t->nodes[LAST].id = solo_id(12);
    t->nodes[0].flags = HS_NODE_MYSELF | HS_NODE_SLAVE;
    t->nodes[FELLOW].flags = t->nodes[LAST].flags = t->nodes[DEAD].flags = HS_NODE_SLAVE;
    t->nodes[DEAD].flags |= HS_NODE_FAIL;
    t->nodes[0].master = t->nodes[FELLOW].master = t->nodes[LAST].master = GIVER;
    t->nodes[DEAD].master = ORPHAN;
    for (uint32_t i = 0; i < HS_SLOTS; i++)
        t->owner[i] = (uint16_t)(GIVER + i % 2);
    return t;
}

/* Ticks as they are asked for; how long until we follow node `to`, or -1. */
static int64_t moved_after(uint16_t to, int64_t most_ms)
{
    int64_t start = s.now.mono.ms;

    while (s.now.mono.ms - start <= most_ms) {
        int64_t wait_ms = hs_core_next_tick(s.core).ms - s.now.mono.ms;
        solo_tick(&s, wait_ms < 1 ? 1 : wait_ms);
        if (cold_of(s.core, SELF)->master == to)
            return s.now.mono.ms - start;
    }
    return -1;
}

TEST(an_orphan_waits_five_seconds_and_no_longer)
{
    solo_start(&s, topo());
    int64_t ms = moved_after(ORPHAN, 8000);
    ck_assert_int_gt(ms, 5000);
    ck_assert_int_le(ms, 5300);
}

TEST(a_failed_replica_with_a_smaller_id_keeps_its_turn)
{
    struct hs_topo *boot = topo();

    boot->nodes[FELLOW].id = solo_id(9);
    boot->nodes[FELLOW].flags |= HS_NODE_FAIL;
    solo_start(&s, boot);
    ck_assert_int_eq(moved_after(ORPHAN, 8000), -1);
}

/* Looking for orphans walks all nodes, so it must not go on while all is well. */
TEST(a_master_becomes_an_orphan_with_its_first_slot)
{
    solo_start(&s, topo());
    core_slots_move(s.core, ORPHAN, GIVER);
    core_node_flags(s.core, ORPHAN, 0, HS_NODE_MIGRATE_TO); /* as one that never had any */
    ck_assert_int_eq(moved_after(ORPHAN, 8000), -1);
    ck_assert_int_eq(core_migrate_at(s.core), INT64_MAX);
    core_slot_set(s.core, 0, ORPHAN);
    ck_assert_int_gt(moved_after(ORPHAN, 8000), 5000);
}

/* ORPHAN's place taken by a master that has one replica more than ours. */
TEST(only_those_of_the_master_with_most_replicas_move)
{
    struct hs_topo *boot = solo_topo(9);

    boot->nodes[0].flags = HS_NODE_MYSELF | HS_NODE_SLAVE;
    for (uint16_t i = 4; i < 9; i++) {
        boot->nodes[i].flags = HS_NODE_SLAVE;
        boot->nodes[i].master = i == 4 ? 1 : i == 8 ? 3 : 2;
    }
    boot->nodes[0].master = 1;
    boot->nodes[8].flags |= HS_NODE_FAIL;
    for (uint32_t i = 0; i < HS_SLOTS; i++)
        boot->owner[i] = (uint16_t)(1 + i % 3);
    solo_start(&s, boot);
    ck_assert_int_eq(moved_after(3, 8000), -1);
}

TEST(nobody_moves_while_the_cluster_is_down)
{
    struct hs_topo *boot = topo();

    boot->owner[7] = HS_TOPO_NONE;
    solo_start(&s, boot);
    ck_assert_int_eq(moved_after(ORPHAN, 8000), -1);
}

TEST(suspected_fellows_do_not_count_as_staying_behind)
{
    solo_start(&s, topo());
    core_node_flags(s.core, FELLOW, HS_NODE_PFAIL, 0);
    core_node_flags(s.core, LAST, HS_NODE_PFAIL, 0);
    ck_assert_int_eq(moved_after(ORPHAN, 8000), -1);
}

TEST(an_only_replica_stays_whatever_the_barrier)
{
    s.conf.migration_barrier = 0;
    solo_start(&s, topo());
    for (uint32_t i = 11; i <= 12; i++) {
        struct hs_cmd forget = {.type = HS_CMD_FORGET, .id = solo_id(i)};
        ck_assert_int_eq(solo_command(&s, forget), HS_CMD_OK);
    }
    ck_assert_int_eq(moved_after(ORPHAN, 8000), -1);
}

/* Beside ORPHAN that master has lost its replicas; GIVER has two left. */
static void second_orphan(uint16_t ix, uint16_t owner_of_slot_1)
{
    struct hs_topo *boot = topo();

    boot->nodes[ix].flags = HS_NODE_MASTER;
    boot->nodes[ix].master = HS_TOPO_NONE;
    boot->owner[1] = owner_of_slot_1;
    solo_start(&s, boot);
    core_node_flags(s.core, ix, HS_NODE_MIGRATE_TO, 0);
}

TEST(the_first_of_two_orphans_is_helped)
{
    second_orphan(LAST, LAST);
    ck_assert_int_gt(moved_after(ORPHAN, 8000), 5000);
}

TEST(an_orphan_without_slots_is_passed_over)
{
    second_orphan(FELLOW, ORPHAN);
    ck_assert_int_gt(moved_after(ORPHAN, 8000), 5000);
}

TEST(an_orphan_in_the_first_place_of_the_table_is_helped_too)
{
    struct hs_topo *boot = solo_topo(5);

    boot->nodes[0].flags = HS_NODE_MYSELF | HS_NODE_SLAVE;
    boot->nodes[3].flags = HS_NODE_SLAVE;
    boot->nodes[4].flags = HS_NODE_SLAVE | HS_NODE_FAIL;
    boot->nodes[0].master = boot->nodes[3].master = 2;
    boot->nodes[4].master = 1;
    for (uint32_t i = 0; i < HS_SLOTS; i++)
        boot->owner[i] = (uint16_t)(1 + i % 2);
    solo_start(&s, boot);
    ck_assert_int_gt(moved_after(1, 8000), 5000);
}

FIXTURE(.setup = setup, .teardown = teardown);
