/* check_guard_choice.c - which replica is told, when, and how often. */
/* test: group=compute jobs=rest,asan-nightly */
#include "guard_world.h"
#include "hs_test.h"

static struct world w;

/* Three masters; 3, 4, 5 are their first replicas, 6, 7, 8 the second ones. */
static void start(uint64_t seed, int replicas)
{
    world_init(&w, seed, 3, replicas, 3);
    w.delay_max = 2;
    world_run(&w, 5000);
}

static void end(void)
{
    ck_assert_str_eq(w.broken, "");
    world_fini(&w);
}

/* Its link was down, and the master took writes. The servers may have more patience. */
TEST(a_replica_that_lost_its_master_before_it_died_is_not_told)
{
    start(1, 1);
    w.servers[3].parted = w.now;
    world_run(&w, 30000);
    world_kill(&w, 0);
    world_run(&w, 5000);
    ck_assert_int_eq(w.orders, 0);
    end();
}

TEST(a_short_break_before_the_death_does_not_matter)
{
    start(1, 1);
    w.servers[3].parted = w.now;
    world_run(&w, 500);
    world_kill(&w, 0);
    world_run(&w, 1000);
    ck_assert_int_eq(w.replaced, 1);
    end();
}

/* What it lacks may be on the master's disk, which a supervisor starts again. */
TEST(a_replica_that_copied_anew_when_its_master_died_is_not_told)
{
    start(1, 1);
    w.servers[3].parted = w.now;
    w.servers[3].copies = true;
    world_run(&w, 1200);
    world_kill(&w, 0);
    world_run(&w, 5000);
    ck_assert_int_eq(w.orders, 0);
    end();
}

TEST(a_busy_replica_with_more_data_is_waited_for)
{
    for (uint64_t seed = 1; seed <= 20; seed++) {
        start(seed, 2);
        w.servers[3].offset = 2000;
        w.servers[6].offset = 3000;
        world_run(&w, 2000);
        w.servers[6].paused = w.now + 900;
        world_kill(&w, 0);
        world_run(&w, 1500);
        ck_assert_msg(w.servers[6].has_slots, "seed %d: the worse one was told", (int)seed);
        end();
    }
}

/* Of a master that has data it has none, though it calls its link up. */
TEST(a_hearsayd_takes_the_place_of_none_but_another_one)
{
    for (int both = 0; both < 2; both++) {
        start(1, 1);
        w.servers[3].is_hearsayd = true;
        w.servers[0].is_hearsayd = both;
        world_run(&w, 2000);
        world_kill(&w, 0);
        world_run(&w, 5000);
        ck_assert_int_eq(w.replaced, both);
        end();
    }
}

TEST(one_that_never_answers_does_not_keep_the_other)
{
    start(1, 2);
    w.servers[6].paused = w.now + 60000;
    world_run(&w, 4500);
    world_kill(&w, 0);
    world_run(&w, 3000);
    ck_assert(w.servers[3].has_slots);
    ck_assert_int_lt(w.slowest, 2500);
    end();
}

/* It would take over the master that it follows now, which is well. */
TEST(a_replica_that_went_to_another_shard_is_not_told)
{
    for (int ms = 0; ms <= 4000; ms += 500) {
        start(1, 2);
        w.servers[3].master = 1;
        w.servers[3].parted = w.now;
        world_run(&w, ms);
        world_kill(&w, 0);
        world_run(&w, 1000);
        ck_assert_msg(w.servers[6].has_slots, "moved %d ms before", ms);
        end();
    }
}

TEST(its_link_to_its_new_master_says_nothing_about_the_old_one)
{
    start(1, 2);
    w.servers[3].master = 1;
    world_run(&w, 100);
    world_kill(&w, 0);
    world_run(&w, 1000);
    ck_assert(w.servers[6].has_slots);
    end();
}

/* What it brings from there would replace all that its new master had. */
TEST(a_replica_that_came_from_another_shard_is_told_when_it_has_copied)
{
    for (int ms = 0; ms <= 30000; ms += ms < 8000 ? 500 : 11000) {
        start(1, 2);
        w.servers[4].offset = 5000;
        world_move(&w, 4, 0, 50);
        world_run(&w, ms);
        world_kill(&w, 0);
        world_run(&w, 4000);
        if (ms < 5000 || ms == 30000) /* in between, it is ahead and too new for the voters */
            ck_assert_msg(w.servers[ms < 5000 ? 3 : 4].has_slots, "moved %d ms before", ms);
        end();
    }
}

/* Its clients are served while the guards get no answer, for which there may be many reasons. */
TEST(a_master_that_did_not_answer_guards_had_lived_all_the_same)
{
    start(1, 1);
    w.servers[0].paused = w.now + 60000;
    world_run(&w, 5000);
    w.servers[3].parted = w.now;
    world_run(&w, 10000);
    world_kill(&w, 0);
    world_run(&w, 5000);
    ck_assert_int_eq(w.orders, 0);
    end();
}

/* What the master wrote a moment before its death is lost in any failover; seconds are not. */
TEST(a_replica_that_cannot_keep_up_is_not_told)
{
    for (int is_short = 0; is_short < 2; is_short++) {
        start(1, 1);
        w.servers[0].offset = 9000;
        world_run(&w, is_short ? 1000 : 6000);
        world_kill(&w, 0);
        world_run(&w, 2000);
        ck_assert_int_eq(w.orders, is_short);
        end();
    }
}

/* Most voters stand still in the moment of the election. */
static void lose_the_first(void)
{
    world_init(&w, 1, 5, 1, 3);
    world_run(&w, 5000);
    world_kill(&w, 0);
    while (w.orders == 0)
        world_run(&w, 1);
    for (int i = 1; i <= 3; i++)
        w.servers[i].paused = w.now + 1000;
}

TEST(who_asks_for_votes_again_is_told_again)
{
    lose_the_first();
    w.valkey = true;
    world_run(&w, 12000);
    ck_assert_int_eq(w.lost, 1);
    ck_assert_int_eq(w.replaced, 1);
    end();
}

/* All guards hear of the lost one before they turn to the next master. */
TEST(a_lost_election_and_another_death_are_no_two_elections_at_once, .loops = 5)
{
    for (uint64_t seed = 1 + (uint64_t)_i; seed <= 300; seed += 5) {
        world_init(&w, seed, 7, 1, 3);
        w.valkey = true;
        w.delay_max = (int)seed % 3;
        world_run(&w, 5000);
        world_kill(&w, 0);
        while (w.orders == 0)
            world_run(&w, 1);
        for (int i = 1; i <= 4; i++)
            w.servers[i].paused = w.now + 200;
        world_run(&w, 500 + 3 * (int64_t)seed);
        world_kill(&w, 5);
        world_run(&w, 8000);
        end();
    }
}

TEST(who_would_not_is_left_alone)
{
    lose_the_first();
    world_run(&w, 12000);
    ck_assert_int_eq(w.lost, 1);
    ck_assert_int_eq(w.orders, 1);
    end();
}

/* ---- and by whom ---- */

static void configure(int guard, const struct hs_guard_conf *conf)
{
    static struct hs_guard_actions actions;
    hs_guard_step(w.guards[guard].g,
                  &(struct hs_guard_event){.type = HS_GUARD_EV_CONF, .conf = conf},
                  (hs_mono){w.now}, &actions);
}

/* They come to the same end first, do nothing, and agree when the one that acts is there. */
TEST(observers_are_not_in_the_way_of_the_one_that_acts)
{
    for (int late = 0; late <= 300; late += 25) {
        start(1, 1);
        struct hs_guard_conf conf = w.conf;
        conf.acts = false;
        configure(1, &conf);
        configure(2, &conf);
        world_run(&w, 5000);
        world_kill(&w, 0);
        w.guards[0].paused = w.now + late;
        world_run(&w, 2000);
        ck_assert_msg(w.replaced == 1, "it was %d ms late", late);
        end();
    }
}

TEST(a_quorum_of_one_does_not_let_a_guard_act_alone)
{
    start(1, 1);
    w.conf.quorum = 1;
    configure(0, &w.conf);
    w.guards[1].up = w.guards[2].up = false;
    world_run(&w, 5000);
    world_kill(&w, 0);
    world_run(&w, 5000);
    ck_assert_int_eq(w.orders, 0);
    end();
}

/* The third guard is away, the second stands still while the master's host is silent. */
TEST(guards_that_find_out_at_different_times_wait_for_each_other)
{
    for (int ms = 500; ms <= 4000; ms += 500) {
        start(1, 1);
        w.conf.silent_after_ms = 5000;
        for (int i = 0; i < 3; i++)
            configure(i, &w.conf);
        w.guards[2].up = false;
        w.servers[0].unplugged = true;
        world_run(&w, 1500);
        w.guards[1].paused = w.now + ms;
        world_run(&w, 10000);
        ck_assert_msg(w.replaced == 1, "it stood still for %d ms", ms);
        end();
    }
}

/* Its last answer was read when they went on, long after it had died. */
TEST(a_master_that_died_while_guards_stood_still_is_replaced)
{
    for (uint64_t seed = 1; seed <= 200; seed++) {
        world_init(&w, seed, 3, 1, 3);
        w.delay_max = 2;
        world_run(&w, 4999 + (int64_t)seed);
        for (int i = 0; i < 3; i++)
            w.guards[i].paused = w.now + 4000;
        world_run(&w, 500);
        world_kill(&w, 0);
        world_run(&w, 14000);
        ck_assert_msg(w.replaced == 1, "seed %d", (int)seed);
        end();
    }
}
