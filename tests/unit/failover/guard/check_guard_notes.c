/* check_guard_notes.c - operators are told why nothing is done, when nothing is done. */
/* test: group=compute jobs=quick,asan-nightly */
#include "guard_world.h"
#include "hs_test.h"

static struct world w;

/* So many guards said that nothing is done about a master that died. */
static int held(uint64_t seed, int replicas)
{
    world_init(&w, seed, 3, replicas, 3);
    w.delay_max = 28;
    world_run(&w, 5000);
    world_kill(&w, 0);
    world_run(&w, 1000);
    ck_assert_str_eq(w.broken, "");
    ck_assert_int_eq(w.replaced, replicas > 0);
    world_fini(&w);
    return w.held;
}

/* Two of three see its replica win before they hear of it from the one that told it. */
TEST(what_another_guard_has_done_is_no_hindrance)
{
    for (uint64_t seed = 1; seed <= 200; seed++)
        ck_assert_msg(held(seed, 1) == 0, "seed %d: %d guards complain", (int)seed, w.held);
}

/* Its ports refuse after it was replaced, too, and the view may be behind. */
TEST(each_guard_says_once_that_a_master_is_dead)
{
    for (uint64_t seed = 1; seed <= 200; seed++) {
        held(seed, 1);
        ck_assert_msg(w.died >= 2 && w.died <= 3, "seed %d: told %d times", (int)seed, w.died);
    }
}

TEST(each_guard_says_once_why_nothing_can_be_done)
{
    ck_assert_int_eq(held(1, 0), 3);
}

/* Who does nothing does not keep the others from finding the same. */
TEST(observers_do_not_hinder_each_other)
{
    static struct hs_guard_actions actions;
    struct hs_guard_event conf = {.type = HS_GUARD_EV_CONF, .conf = &w.conf};
    for (uint64_t seed = 1; seed <= 20; seed++) {
        world_init(&w, seed, 3, 1, 3);
        w.conf.acts = false;
        for (int i = 0; i < 3; i++)
            hs_guard_step(w.guards[i].g, &conf, (hs_mono){w.now}, &actions);
        world_run(&w, 5000);
        world_kill(&w, 0);
        world_run(&w, 10000);
        ck_assert_int_eq(w.orders, 0);
        ck_assert_int_eq(w.held, 0);
        world_fini(&w);
    }
}

/* Seconds of a pause of ten that two guards know, and one was restarted with. */
TEST(a_pause_that_outlived_a_restart_ends_with_that_of_the_others)
{
    static const int64_t saved_ms[] = {0, 9000, INT64_MAX / 2}; /* by clocks that jumped, or not */
    static struct hs_guard_actions actions;
    struct hs_guard_pause pause = {.left_ms = 10000};
    struct hs_guard_event e = {.type = HS_GUARD_EV_PAUSE, .pause = &pause};
    struct hs_guard_state s;
    for (int i = 0; i < 3; i++) {
        world_init(&w, 1, 3, 1, 3);
        world_run(&w, 5000);
        pause = (struct hs_guard_pause){.number = 2, .left_ms = 10000};
        e.ok = false;
        hs_guard_step(w.guards[1].g, &e, (hs_mono){w.now}, &actions);
        world_run(&w, 1500);
        world_start_guard(&w, 0);
        /* The reader of the file lowers the number if only the wall clock has ended the pause. */
        pause = (struct hs_guard_pause){.number = i == 0 ? 1 : 2, .left_ms = saved_ms[i]};
        e.ok = true;
        hs_guard_step(w.guards[0].g, &e, (hs_mono){w.now}, &actions);
        for (int late = 0; late < 2; late++) {
            world_run(&w, late ? 8000 : 4000);
            hs_guard_state(w.guards[0].g, (hs_mono){w.now}, &s);
            ck_assert_msg((s.pause.left_ms > 0) != late, "%d: %lld ms left", i,
                          (long long)s.pause.left_ms);
        }
        world_fini(&w);
    }
}
