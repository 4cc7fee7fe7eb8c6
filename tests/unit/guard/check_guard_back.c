/* check_guard_back.c - a master that came back without its data gives way, and no other. */
#include "guard_int.h"
#include "guard_world.h"
#include "hs_test.h"

static struct world w;

/* All guards stood still when it died, and it is back before they look. */
static void come_back(bool with_data, int64_t guards_late_ms)
{
    for (int i = 0; i < 3; i++)
        w.guards[i].paused = w.now + guards_late_ms;
    world_restart(&w, 0, 50, with_data);
    world_run(&w, 10000);
    ck_assert_str_eq(w.broken, "");
}

START_TEST(a_master_that_came_back_empty_gives_its_place_to_who_has_the_data)
{
    for (int64_t late_ms = 60; late_ms <= 3000; late_ms += 70) {
        world_init(&w, (uint64_t)late_ms, 3, 2, 3);
        w.delay_max = 5;
        world_run(&w, 5000);
        come_back(false, late_ms);
        ck_assert_msg(w.emptied < 0 && w.replaced == 1, "guards %d ms late: %d orders",
                      (int)late_ms, w.orders);
        ck_assert_int_gt(w.servers[world_owner(&w, 0)].keys, 0);
        world_fini(&w);
    }
}
END_TEST

enum doubt { HAS_DATA, NEVER_HAD_ANY, NO_REPLICA, REPLICA_STALE, EMPTIED_SINCE, DOUBTS };

static void doubt(enum doubt what)
{
    struct server *master = &w.servers[0], *replica = &w.servers[3];
    world_init(&w, 1, 3, what != NO_REPLICA, 3);
    if (what == NEVER_HAD_ANY)
        master->keys = replica->keys = 0;
    world_run(&w, 5000);
    if (what == REPLICA_STALE) /* the master went on without it for a while */
        replica->parted = w.now - 8000;
    if (what != EMPTIED_SINCE) {
        come_back(what == HAS_DATA, 1000);
        return;
    }
    for (int i = 0; i < 3; i++) /* before its replica is with it */
        w.guards[i].paused = w.now + 1000;
    world_restart(&w, 0, 50, true);
    world_run(&w, 60);
    master->keys = 0;
    replica->copied = 0;
    replica->keys = 1000;
    world_run(&w, 10000);
}

START_TEST(a_master_that_came_back_keeps_its_place_in_any_doubt)
{
    for (int what = 0; what < DOUBTS; what++) {
        doubt((enum doubt)what);
        ck_assert_str_eq(w.broken, "");
        ck_assert_msg(w.orders == 0, "%d: %d orders", what, w.orders);
        world_fini(&w);
    }
}
END_TEST

static hs_ix first_master(const struct hs_guard *g)
{
    hs_ix ix = 0;
    while (g->nodes[ix].is.kind != HS_GUARD_MASTER)
        ix++;
    return ix;
}

/* It was empty after its start, when nobody looked into it, and has filled up since. */
START_TEST(what_it_had_long_ago_does_not_count_when_it_dies)
{
    static struct hs_guard_actions out;
    world_init(&w, 1, 3, 1, 3);
    world_run(&w, 5000);
    struct hs_guard *g = w.guards[0].g;
    struct node *n = &g->nodes[first_master(g)];
    n->gone = 0;
    n->reborn = n->data_at = g->now - GUARD_LOOK_MS - 1;
    n->info.keys = n->info.changes = 0;
    struct hs_guard_event e = {.type = HS_GUARD_EV_LOST, .node = first_master(g)};
    hs_guard_step(g, &e, (hs_mono){w.now}, &out);
    e.type = HS_GUARD_EV_ENDED;
    hs_guard_step(g, &e, (hs_mono){w.now}, &out);
    ck_assert(n->suspect != HS_NIL && !n->look.is_empty);
    world_fini(&w);
}
END_TEST

/* FAIL is for the dead: it would stop all shards for half a minute. */
START_TEST(a_living_master_is_not_called_failed_when_its_replica_cannot_be_told)
{
    static struct hs_guard_actions out;
    world_init(&w, 1, 3, 1, 3);
    world_run(&w, 5000);
    struct hs_guard *g = w.guards[0].g;
    hs_ix master = first_master(g), replica = g->nodes[master].replicas;
    for (int empty = 0; empty < 2; empty++) {
        out.n = 0;
        g->out = &out;
        guard_suspect(g, master);
        g->nodes[master].look.is_empty = empty;
        g->turn = (struct turn){.stage = TURN_ORDERED, .master = master, .replica = replica};
        guard_turn_ordered(g, replica, false);
        ck_assert_uint_eq(out.n, empty ? 0 : 1);
    }
    world_fini(&w);
}
END_TEST

/* The others do not agree, and its replica cannot copy from it: nobody asks for ever. */
START_TEST(a_master_may_stay_empty_after_a_minute)
{
    static struct hs_guard_actions out;
    world_init(&w, 1, 3, 1, 3);
    world_run(&w, 100000);
    struct hs_guard *g = w.guards[0].g;
    hs_ix master = first_master(g);
    struct node *n = &g->nodes[master], *replica = &g->nodes[n->replicas];
    for (int late = 0; late < 2; late++) {
        n->gone = n->reborn = g->now - GUARD_EMPTY_MS + (late ? -1 : 1000);
        n->info.keys = n->info.changes = 0;
        n->data_at = replica->data_at = replica->info_at = g->now;
        replica->info.link_up = replica->info.is_syncing = false;
        replica->info.down_s = (g->now - n->gone) / 1000;
        replica->info.keys = 5;
        guard_suspect(g, master);
        n->look.is_empty = true;
        n->look.ended = n->look.checked = n->look.known = g->now;
        out.n = 0;
        g->out = &out;
        guard_look(g);
        ck_assert_int_eq(n->suspect == HS_NIL, late);
    }
    world_fini(&w);
}
END_TEST

static Suite *suite(void)
{
    Suite *s = suite_create("guard back");
    TCase *t = tcase_create("back");
    tcase_add_test(t, a_master_that_came_back_empty_gives_its_place_to_who_has_the_data);
    tcase_add_test(t, a_master_that_came_back_keeps_its_place_in_any_doubt);
    tcase_add_test(t, what_it_had_long_ago_does_not_count_when_it_dies);
    tcase_add_test(t, a_living_master_is_not_called_failed_when_its_replica_cannot_be_told);
    tcase_add_test(t, a_master_may_stay_empty_after_a_minute);
    suite_add_tcase(s, t);
    return s;
}

int main(void)
{
    return hs_test_main(suite());
}
