/* check_guard_pause.c - an operator's last word holds on all guards, whoever was cut off when it
 * was given. */
/* test: group=compute jobs=quick,asan-nightly */
#include "guard_world.h"
#include "guard_world_int.h"
#include "hs_test.h"

static struct world w;

/* As the probe gives it: numbered by the clock on the wall. */
static void order(int guard, int64_t seconds)
{
    struct hs_guard_pause p = {.number = (uint64_t)w.now, .left_ms = seconds * 1000};
    world_step(&w, guard, &(struct hs_guard_event){.type = HS_GUARD_EV_PAUSE, .pause = &p});
}

static bool is_paused(int guard)
{
    struct hs_guard_state s;
    hs_guard_state(w.guards[guard].g, (hs_mono){w.now}, &s);
    return s.pause.left_ms > 0;
}

static void ck_all(bool paused)
{
    for (int i = 0; i < w.guards_n; i++)
        ck_assert_msg(is_paused(i) == paused, "guard %d", i);
}

static void begin(void)
{
    world_init(&w, 1, 3, 1, 3);
    world_run(&w, 5000);
}

TEST(a_pause_and_its_end_reach_all_guards)
{
    begin();
    order(0, 600);
    world_run(&w, 2500);
    ck_all(true);
    order(2, 0);
    world_run(&w, 2500);
    ck_all(false);
    world_fini(&w);
}

/* The others were given more orders meanwhile, but none since. */
TEST(a_guard_that_was_cut_off_keeps_the_last_word_it_was_given)
{
    begin();
    w.guards[0].cut = true;
    for (int i = 0; i < 3; i++, w.now++)
        order(1, 600);
    order(1, 0);
    world_run(&w, 5000);
    order(0, 600);
    world_run(&w, 5000);
    ck_assert(is_paused(0) && !is_paused(1) && !is_paused(2));
    w.guards[0].cut = false;
    world_run(&w, 5000);
    ck_all(true);
    world_fini(&w);
}

TEST(an_older_word_gives_way_to_what_the_others_were_told_since)
{
    begin();
    w.guards[0].cut = true;
    for (int i = 0; i < 3; i++, w.now++)
        order(0, 600);
    world_run(&w, 5000);
    order(1, 600);
    world_run(&w, 5000);
    order(2, 0);
    world_run(&w, 5000);
    w.guards[0].cut = false;
    world_run(&w, 5000);
    ck_all(false);
    world_fini(&w);
}

/* A guard whose clock is slow has heard the word before, and its own comes after that. */
TEST(a_slow_clock_makes_no_word_older_than_what_it_answers)
{
    begin();
    order(0, 600);
    world_run(&w, 2500);
    struct hs_guard_pause end = {.number = 5};
    world_step(&w, 1, &(struct hs_guard_event){.type = HS_GUARD_EV_PAUSE, .pause = &end});
    world_run(&w, 2500);
    ck_all(false);
    world_fini(&w);
}

static struct hs_guard_pause pause_of(int guard)
{
    struct hs_guard_state s;
    hs_guard_state(w.guards[guard].g, (hs_mono){w.now}, &s);
    return s.pause;
}

static void restart_with(int guard, struct hs_guard_pause saved)
{
    world_start_guard(&w, guard);
    world_step(&w, guard,
               &(struct hs_guard_event){.type = HS_GUARD_EV_PAUSE, .pause = &saved, .ok = true});
}

/* A guard whose file lacks the boot's clock says so after a boot with a clock that is ahead. */
TEST(a_guard_that_thinks_the_pause_over_ends_it_nowhere_else)
{
    begin();
    order(0, 600);
    world_run(&w, 15000);
    restart_with(1, pause_of(1));
    world_run(&w, 15000);
    restart_with(2, (struct hs_guard_pause){.number = pause_of(2).number});
    world_run(&w, 15000);
    ck_assert(is_paused(0) && is_paused(1));
    world_fini(&w);
}

/* One guard at a time reboots, with or without its file. Its downtime is unknown to it. */
TEST(random_reboots_and_lost_files_neither_end_nor_revive_a_pause, .loops = 10)
{
    struct hs_prng r;
    hs_prng_seed(&r, (uint64_t)_i);
    begin();
    int64_t seconds = 30 + hs_prng_below(&r, 90), end = w.now + seconds * 1000;
    order(0, seconds);
    world_run(&w, 3000);
    while (w.now < end + 30000) {
        int guard = (int)hs_prng_below(&r, 3);
        struct hs_guard_pause saved = pause_of(guard);
        w.guards[guard].up = false;
        world_run(&w, hs_prng_below(&r, 30000));
        if (hs_prng_below(&r, 3) == 0)
            world_start_guard(&w, guard);
        else
            restart_with(guard, saved);
        world_run(&w, 5000);
        if (w.now < end - 1000 || w.now > end + 1000)
            ck_all(w.now < end);
    }
    world_fini(&w);
}
