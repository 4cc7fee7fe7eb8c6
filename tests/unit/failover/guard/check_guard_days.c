/* check_guard_days.c - guards beside a simulated cluster.
 *
 * Length: the random scenarios share their liveness checkers with the tests of those checkers.
 */
/* test: group=compute jobs=rest,asan-nightly */
#include "guard_world.h"
#include "guard_world_int.h"
#include "hs_test.h"

#include <stdio.h>
#include <string.h>

static struct world w;
static struct hs_guard_actions actions;

TEST(a_killed_master_is_replaced_within_milliseconds)
{
    world_init(&w, 1, 3, 1, 3);
    world_run(&w, 5000);
    ck_assert_int_eq(w.orders, 0);
    world_kill(&w, 0);
    world_run(&w, 1000);
    ck_assert_str_eq(w.broken, "");
    ck_assert_int_eq(w.replaced, 1);
    ck_assert_int_eq(w.orders, 1);
    ck_assert_int_le(w.slowest, 20);
    world_fini(&w);
}

TEST(ports_that_close_late_cost_no_more_than_that)
{
    for (int closing = 10; closing <= 50; closing++) {
        world_init(&w, (uint64_t)closing, 3, 1, 3);
        world_run(&w, 5000);
        world_kill(&w, 0);
        w.servers[0].closing = closing;
        world_run(&w, 1000);
        ck_assert_str_eq(w.broken, "");
        ck_assert_msg(w.slowest <= closing + 10, "told after %d ms, ports closed after %d",
                      (int)w.slowest, closing);
        world_fini(&w);
    }
}

/* Its connections get no core, and the thread that answers other guards does. */
TEST(a_guard_that_only_answers_knows_that_it_stalled)
{
    struct hs_guard_question q = {.verb = HS_GUARD_MEET};
    struct hs_guard_answer a;
    struct hs_guard_event asked = {.type = HS_GUARD_EV_ASKED, .question = &q, .answer = &a};
    struct hs_guard_state s;
    world_init(&w, 1, 3, 1, 3);
    world_run(&w, 5000);
    for (int ms = 0; ms <= 1000; ms += 100) {
        hs_guard_step(w.guards[0].g, &asked, (hs_mono){w.now + ms}, &actions);
        hs_guard_state(w.guards[0].g, (hs_mono){w.now + ms}, &s);
        ck_assert_msg(s.is_stalled == (ms > 500), "after %d ms", ms);
    }
    world_fini(&w);
}

/* Each guard finds out by itself, and most of them have to know it at one time. */
TEST(a_silent_master_is_given_up_after_the_time_that_was_set)
{
    for (uint64_t seed = 1; seed <= 50; seed++) {
        world_init(&w, seed, 3, 1, 3);
        w.delay_max = 5;
        w.conf.silent_after_ms = 3000;
        for (int i = 0; i < 3; i++)
            hs_guard_step(w.guards[i].g,
                          &(struct hs_guard_event){.type = HS_GUARD_EV_CONF, .conf = &w.conf},
                          (hs_mono){w.now}, &actions);
        world_run(&w, 5000);
        w.servers[0].unplugged = true;
        world_run(&w, 3000);
        ck_assert_int_eq(w.orders, 0);
        world_run(&w, 3000);
        ck_assert_msg(w.replaced == 1, "seed %d: not within 6 s", (int)seed);
        ck_assert_str_eq(w.broken, "");
        world_fini(&w);
    }
}

TEST(an_order_that_was_not_given_in_time_is_decided_anew)
{
    world_init(&w, 1, 3, 1, 3);
    w.late = 2;
    world_run(&w, 5000);
    world_kill(&w, 0);
    world_run(&w, 1000);
    ck_assert_str_eq(w.broken, "");
    ck_assert_int_eq(w.late, 0);
    ck_assert_int_eq(w.replaced, 1);
    world_fini(&w);
}

/* In a large cluster it takes seconds until a new guard knows everybody. */
TEST(a_replica_is_not_new_because_its_master_was_heard_of_later)
{
    for (int ms = 100; ms <= 4000; ms += 1300) {
        world_init(&w, 1, 3, 1, 3);
        w.strangers = true;
        world_run(&w, 4500);
        w.strangers = false;
        world_start(&w, 5, true); /* all are shown anew */
        world_run(&w, ms);
        world_kill(&w, 0);
        world_run(&w, 500);
        ck_assert_str_eq(w.broken, "");
        ck_assert_msg(w.replaced == 1, "known for %d ms", ms);
        world_fini(&w);
    }
}

TEST(five_of_twelve_masters_are_replaced_one_after_the_other)
{
    world_init(&w, 2, 12, 1, 3);
    world_run(&w, 5000);
    for (int i = 0; i < 5; i++)
        world_kill(&w, i);
    world_run(&w, 1500);
    ck_assert_str_eq(w.broken, "");
    ck_assert_int_eq(w.replaced, 5);
    world_fini(&w);
}

/* ---- the checkers, each seen to fire ---- */

enum wrong { NOTHING, HEALTHY, SILENT, TWO_AT_ONCE, NO_VOTERS, NO_GUARDS, VOTED, EMPTY, WRONGS };

static void do_wrong(enum wrong what)
{
    struct server *master = &w.servers[0], *replica = &w.servers[5];
    if (what != HEALTHY && what != SILENT)
        world_kill(&w, 0);
    master->unplugged = what == SILENT;
    master->voted = what == VOTED ? w.now - 1000 : 0;
    replica->synced = what != EMPTY;
    for (int i = 1; i < 5 && what == NO_VOTERS; i++)
        w.servers[i].paused = w.now + 60000;
    for (int i = 1; i < 3 && what == NO_GUARDS; i++)
        w.guards[i].up = false;
    for (int i = 0; i < 3; i++) /* nobody but this test gives orders */
        w.guards[i].paused = w.now + 60000 * (i > 0 || what != NO_GUARDS);
    world_run(&w, 1200);
    for (int i = 0; i < 3 && what != NO_GUARDS; i++)
        w.guards[i].paused = 0;
    world_run(&w, 1);
    if (what == TWO_AT_ONCE) {
        world_kill(&w, 1);
        world_order(&w, 0, 6);
    }
    world_order(&w, 0, 5);
}

TEST(each_checker_speaks_when_its_promise_is_broken)
{
    static const char *const words[WRONGS] = {
        [NOTHING] = "",
        [HEALTHY] = "a healthy master was given up",
        [SILENT] = "a silent master was given up",
        [TWO_AT_ONCE] = "two elections at one time",
        [NO_VOTERS] = "an order that voters could not grant",
        [NO_GUARDS] = "an order without a majority of guards",
        [VOTED] = "an order about a node that was voted about",
        [EMPTY] = "an empty replica was told",
    };
    for (int what = 0; what < WRONGS; what++) {
        world_init(&w, 1, 5, 1, 3);
        world_run(&w, 3000);
        do_wrong((enum wrong)what);
        ck_assert_msg(strncmp(w.broken, words[what], strlen(words[what])) == 0 &&
                          (w.broken[0] != '\0') == (what != NOTHING),
                      "%d: '%s' for '%s'", what, w.broken, words[what]);
        world_fini(&w);
    }
}

/* ---- made-up days ---- */

enum { DAY_MS = 120000, STEP_MS = 50, CALM_MS = 4000 };

/* For long enough, as far as guards could see: a new replica is known to one more member in
 * a second. */
static bool is_usable(const struct server *r)
{
    int64_t known_ms = WORLD_TIMEOUT_MS + 1000 * (w.servers_n + w.guards_n);
    return !r->is_flushed && w.now - r->known_at > WORLD_TIMEOUT_MS + known_ms * !w.lists &&
           w.now - r->cut_until > CALM_MS &&
           (r->stood == 0 || w.valkey || w.now - r->stood > 70000) && !r->settings.no_failover &&
           r->settings.min_replicas == 0 && r->up && r->synced && !r->is_strange && !r->rejects &&
           !r->unplugged && w.now - r->since > 2 * CALM_MS && w.now - r->changed > 2 * CALM_MS &&
           w.now - r->paused > CALM_MS && w.now - r->demoted > known_ms;
}

/* Guards cannot compare its data with the candidate's. */
static bool may_have_more(const struct server *r, const struct server *m)
{
    bool is_calm = r->up && !r->rejects && !r->unplugged && r->paused < m->died - CALM_MS &&
                   r->since < m->died - CALM_MS && r->changed < m->died - CALM_MS;
    return !is_calm && (r->confirmed > m->died - 2 * CALM_MS || m->paused > r->confirmed);
}

static bool can_stand_in(const struct server *r)
{
    for (const struct server *o = w.servers; o < w.servers + w.servers_n; o++)
        if ((o->master == r->master || o == &w.servers[r->master]) &&
            (o->version != r->version ||
             (o->master >= 0 && (o->offset > r->offset || o->is_flushed))))
            return false;
    return r->health.memory_max == 0 && !w.servers[r->master].is_migrating;
}

/* One whose host has just vanished may have been told, and nobody else then. */
static bool has_usable_replica(int master)
{
    bool usable = false;
    for (int i = 0; i < w.servers_n; i++) {
        const struct server *r = &w.servers[i];
        if (r->master == master && r->unplugged && w.now - r->changed < 2 * CALM_MS)
            return false;
        if (r->master == master && may_have_more(r, &w.servers[master]))
            return false;
        usable |= r->master == master && is_usable(r) && can_stand_in(r);
    }
    return usable;
}

/* Deaths that had to be answered, and were not. */
static void check_deaths(void)
{
    for (int i = 0; i < w.servers_n; i++) {
        const struct server *s = &w.servers[i];
        int64_t dead = w.now - s->since;
        if (s->up || !s->has_slots || dead < CALM_MS || dead > CALM_MS + 1000 || s->rejects ||
            s->unplugged)
            continue;
        if (s->since - w.voters_bad < CALM_MS || s->since - w.guards_bad < CALM_MS)
            continue; /* nobody could have acted */
        if (s->lived < CALM_MS || s->since - s->promoted < CALM_MS ||
            s->since - s->changed < CALM_MS || (s->voted != 0 && s->since - s->voted < 60000))
            continue; /* nobody saw it live, or voters would have refused */
        if (s->health.memory_max != 0)
            continue; /* a usable replica has no limit, so it differs and the guards wait */
        if (has_usable_replica(i) && w.orders < 15 && w.broken[0] == '\0')
            snprintf(w.broken, sizeof(w.broken), "a dead master was not replaced (node %d)", i);
    }
}

/* What a master had is gone, though a replica had it, and all that could save it was there. */
static void check_data(void)
{
    if (w.emptied < 0)
        return;
    const struct server *m = &w.servers[w.emptied];
    int64_t before = m->died - CALM_MS;
    if (has_usable_replica(w.emptied) && w.voters_bad < before && w.guards_bad < before &&
        m->changed < before && m->promoted < before && m->lived > CALM_MS && m->paused < m->died &&
        !m->rejects && !m->unplugged && (m->voted == 0 || m->died - m->voted > 60000) &&
        w.orders < 15 && w.broken[0] == '\0')
        snprintf(w.broken, sizeof(w.broken), "data was lost that a replica had (node %d)",
                 w.emptied);
    w.emptied = -1;
}

/* A supervisor restarts it at once, empty or from an old snapshot. */
static void crash_while_saving(int server, int64_t ms)
{
    world_kill_saving(&w, server, 1 + ms / 2, ms % 2 == 0);
    world_push(&w, (struct occurrence){.what = START, .node = server}, 100);
}

/* The replica loses its links to the voters, and its master crashes so much later. */
static void crash_while_cut_off(struct server *replica, int64_t ms)
{
    replica->cut_since = w.now;
    replica->cut_until = w.now + 8 * ms;
    world_run(&w, ms);
    if (replica->master >= 0 && w.servers[replica->master].up)
        world_kill(&w, replica->master);
}

static void configure_servers(struct hs_prng *r)
{
    for (int i = 0; i < w.servers_n; i++) {
        struct server *s = &w.servers[i];
        s->synced = s->has_slots || hs_prng_below(r, 12) != 0;
        s->has_proxy = hs_prng_below(r, 4) == 0;
        s->snapshot_keys = hs_prng_below(r, 4) == 0 ? 100 : 0;
        s->settings.no_failover = hs_prng_below(r, 12) == 0;
        s->settings.min_replicas = hs_prng_below(r, 12) == 0 ? WORLD_NODES : 0;
        s->version = 10 + (hs_prng_below(r, 12) == 0);
        s->hides_flush = hs_prng_below(r, 2) == 0;
        s->is_migrating = s->has_slots && hs_prng_below(r, 12) == 0;
        s->offset -= s->has_slots ? 0 : hs_prng_below(r, 3) * 100;
        if (hs_prng_below(r, 12) == 0)
            s->health = (struct hs_guard_health){.memory = 2, .memory_max = 1, .evicts = true};
    }
}

static void trouble(struct hs_prng *r)
{
    int server = (int)hs_prng_below(r, (uint32_t)w.servers_n);
    int guard = (int)hs_prng_below(r, (uint32_t)w.guards_n);
    int64_t ms = 1 + (int64_t)hs_prng_below(r, 3000);
    struct server *s = &w.servers[server];
    struct sentry *g = &w.guards[guard];
    switch (hs_prng_below(r, 16)) {
    case 15:
        if (is_usable(s) && world_is_linked(&w, s))
            crash_while_cut_off(s, ms);
        break;
    case 14:
        if (is_usable(s) && world_is_linked(&w, s) && !w.servers[s->master].unplugged)
            world_kill_syncing(&w, server);
        break;
    case 13:
        if (s->up && s->has_slots)
            crash_while_saving(server, ms);
        break;
    case 0:
    case 1:
        if (s->up)
            world_kill(&w, server);
        break;
    case 2:
    case 3:
        if (!s->up)
            world_start(&w, server, true);
        break;
    case 4:
        s->paused = w.now + ms;
        break;
    case 5:
        s->rejects = !s->rejects;
        s->changed = w.now;
        break;
    case 8:
        s->unplugged = !s->unplugged;
        s->changed = w.now;
        break;
    case 9:
    case 10:
        if (s->up && s->has_slots)
            world_restart(&w, server, 1 + ms / 60, false);
        break;
    case 11: {
        int to = (int)hs_prng_below(r, (uint32_t)w.servers_n);
        if (s->master >= 0 && s->master != to && s->up && !s->unplugged && w.servers[to].has_slots)
            world_move(&w, server, to, (uint32_t)ms);
        break;
    }
    case 12:
        if (is_usable(s) && s->master >= 0 && w.candidate < 0 && is_usable(&w.servers[s->master]))
            world_fail_over(&w, server, (uint32_t)ms);
        break;
    case 6:
        if (hs_prng_below(r, 2) == 0)
            g->paused = w.now + ms;
        else
            g->starved = w.now + ms;
        break;
    default:
        if (!g->up)
            world_start_guard(&w, guard);
        else if (hs_prng_below(r, 2) == 0)
            g->up = false;
        else
            g->cut = !g->cut;
    }
}

static void day(uint64_t seed)
{
    struct hs_prng r;
    hs_prng_seed(&r, seed);
    int masters = 3 + (int)hs_prng_below(&r, 8), guards = hs_prng_below(&r, 2) == 0 ? 3 : 5;
    uint32_t calm = 20 + hs_prng_below(&r, 400); /* steps between troubles, about */
    world_init(&w, seed, masters, 1 + (int)hs_prng_below(&r, 2), guards);
    w.delay_max = (int)hs_prng_below(&r, 12);
    w.loss = (int)hs_prng_below(&r, 50);
    w.valkey = seed % 2 == 0;
    w.monitors = seed / 2 % 2 == 0;
    w.lists = w.monitors || seed / 4 % 2 == 0;
    configure_servers(&r);
    world_run(&w, 5000);
    for (int ms = 0; ms < DAY_MS && w.broken[0] == '\0'; ms += STEP_MS) {
        world_run(&w, STEP_MS);
        if (hs_prng_below(&r, calm) == 0)
            trouble(&r);
        check_deaths();
        check_data();
    }
}

TEST(data_that_nobody_saves_is_noticed)
{
    world_init(&w, 1, 3, 1, 0);
    world_run(&w, 20000);
    world_restart(&w, 0, 50, false);
    for (int i = 0; i < 200; i++) {
        world_run(&w, STEP_MS);
        w.guards_bad = 0; /* as far as the checker knows, all is well */
        check_data();
    }
    ck_assert_str_eq(w.broken, "data was lost that a replica had (node 0)");
    world_fini(&w);
}

TEST(a_death_that_nobody_answers_is_noticed)
{
    world_init(&w, 1, 3, 1, 3);
    for (int i = 0; i < 3; i++)
        w.guards[i].up = false;
    w.guards_n = 0; /* as far as the checker knows, all is well */
    world_run(&w, 20000);
    w.guards_bad = 0;
    world_kill(&w, 0);
    for (int i = 0; i < 100; i++) {
        world_run(&w, STEP_MS);
        w.guards_bad = 0;
        check_deaths();
    }
    ck_assert_str_eq(w.broken, "a dead master was not replaced (node 0)");
    w.guards_n = 3;
    world_fini(&w);
}

TEST(no_day_breaks_a_promise, .tags = "random")
{
    const char *from = getenv("GUARD_SEED"), *many = getenv("GUARD_DAYS");
    uint64_t seed = from != NULL ? strtoull(from, NULL, 10) : 1;
    int replaced = 0, orders = 0;
    for (uint64_t end = seed + (many != NULL ? strtoull(many, NULL, 10) : 30); seed < end; seed++) {
        day(seed);
        replaced += w.replaced;
        orders += w.orders;
        ck_assert_msg(w.broken[0] == '\0', "GUARD_SEED=%llu GUARD_DAYS=1: %s",
                      (unsigned long long)seed, w.broken);
        world_fini(&w);
    }
    ck_assert_int_gt(replaced, 0);
    ck_assert_int_ge(orders, replaced);
}
