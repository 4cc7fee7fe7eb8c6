/* check_guard_doubts.c - what a guard must not take for granted: of a replica that said all is
 * well a while ago, and of a host that only it cannot reach. */
/* test: group=compute jobs=quick,asan-nightly */
#include "guard_int.h"
#include "guard_invariants.h"
#include "guard_world.h"
#include "guard_world_int.h"
#include "hs_test.h"

#include <stdio.h>

static struct world w;
static struct hs_guard_actions out;
static bool fenced; /* somebody was asked whether a host is off, who may turn it off */

static void step(int guard, const struct hs_guard_event *e)
{
    hs_guard_step(w.guards[guard].g, e, (hs_mono){w.now}, &out);
    guard_check(w.guards[guard].g);
    for (uint32_t i = 0; i < out.n; i++)
        fenced |= out.v[i].type == HS_GUARD_ACT_FENCE;
}

/* A server, by its number in the world. */
static hs_ix place(int guard, int server)
{
    char text[HS_ID_LEN + 1];
    struct hs_node_id id;
    snprintf(text, sizeof(text), "a%039d", server);
    memcpy(id.hex, text, HS_ID_LEN);
    return hs_guard_find(w.guards[guard].g, &id);
}

static void tell(int guard, enum hs_guard_event_type type, int server,
                 const struct hs_guard_info *info)
{
    step(guard, &(struct hs_guard_event){.type = type, .node = place(guard, server), .info = info});
}

static void end(void)
{
    ck_assert_str_eq(w.broken, "");
    world_fini(&w);
}

/* ---- replicas ---- */

/* It answers when its master dies, and stands still when the guards can agree at last. The
 * order would wait in its socket until its master is back, and in use. */
static void stand_still(int replicas, int which)
{
    world_init(&w, 1, 3, replicas, 3);
    w.servers[which].offset = 5000;
    world_run(&w, 5000);
    for (int i = 0; i < 3; i++)
        w.guards[i].cut = true;
    world_kill(&w, 0);
    world_run(&w, 1500);
    w.servers[which].paused = w.now + 12000;
    world_run(&w, 1200);
    for (int i = 0; i < 3; i++) {
        tell(i, HS_GUARD_EV_QUIET, which, NULL);
        w.guards[i].cut = false;
    }
    world_run(&w, 2000);
}

TEST(a_replica_that_stands_still_gets_no_order_that_it_would_follow_later)
{
    stand_still(1, 3);
    world_start(&w, 0, true);
    world_run(&w, 15000);
    end();
}

TEST(the_other_replica_waits_because_it_may_have_less)
{
    stand_still(2, 6);
    ck_assert_int_eq(w.orders, 0);
    end();
}

/* Its link is up as long as there is something left to read from its dead master. */
TEST(a_replica_reads_first_what_its_master_has_sent)
{
    enum hs_guard_hold why;
    world_init(&w, 1, 3, 1, 3);
    world_run(&w, 5000);
    const struct hs_guard *g = w.guards[0].g;
    struct hs_guard_info info = g->nodes[place(0, 3)].report.info;
    w.servers[3].paused = w.now + 1000;
    world_kill(&w, 0);
    world_run(&w, 60);
    ck_assert(is_proven(&g->nodes[place(0, 0)]));
    info.link_up = true;
    tell(0, HS_GUARD_EV_INFO, 3, &info);
    ck_assert_uint_eq(hs_guard_candidate(g, place(0, 0), &why), HS_NIL);
    ck_assert_int_eq(why, HS_GUARD_LATE);
    info.link_up = false;
    info.down_s = 0;
    info.was_synced = true;
    tell(0, HS_GUARD_EV_INFO, 3, &info);
    ck_assert_uint_eq(hs_guard_candidate(g, place(0, 0), &why), place(0, 3));
    end();
}

/* The other one, which has read all, was sent less before the master ended. */
TEST(a_replica_that_has_more_may_read_it_first)
{
    enum hs_guard_hold why;
    world_init(&w, 1, 3, 2, 3);
    world_run(&w, 5000);
    const struct hs_guard *g = w.guards[0].g;
    struct hs_guard_info info = g->nodes[place(0, 6)].report.info;
    for (int i = 0; i < 3; i++)
        w.guards[i].cut = true;
    w.servers[6].paused = w.now + 1000;
    world_kill(&w, 0);
    world_run(&w, 60);
    ck_assert(is_proven(&g->nodes[place(0, 0)]));
    ck_assert_uint_eq(hs_guard_candidate(g, place(0, 0), &why), HS_NIL);
    ck_assert_int_eq(why, HS_GUARD_LATE);
    info.link_up = true;
    info.offset = g->nodes[place(0, 3)].report.info.offset + 100;
    tell(0, HS_GUARD_EV_INFO, 6, &info);
    ck_assert_uint_eq(hs_guard_candidate(g, place(0, 0), &why), HS_NIL);
    ck_assert_int_eq(why, HS_GUARD_LATE);
    info.link_up = false;
    info.down_s = 0;
    info.was_synced = true;
    tell(0, HS_GUARD_EV_INFO, 6, &info);
    ck_assert_uint_eq(hs_guard_candidate(g, place(0, 0), &why), place(0, 6));
    end();
}

/* It may have started again without its data, and has said nothing about that yet. */
TEST(what_a_replica_said_before_its_connection_ended_does_not_count)
{
    enum hs_guard_hold why;
    world_init(&w, 1, 3, 1, 3);
    world_run(&w, 5000);
    for (int i = 0; i < 3; i++)
        w.guards[i].cut = true;
    world_kill(&w, 0);
    world_run(&w, 500);
    const struct hs_guard *g = w.guards[0].g;
    ck_assert_uint_eq(hs_guard_candidate(g, place(0, 0), &why), place(0, 3));
    tell(0, HS_GUARD_EV_LOST, 3, NULL);
    w.now += 1;
    tell(0, HS_GUARD_EV_ALIVE, 3, NULL);
    ck_assert_uint_eq(hs_guard_candidate(g, place(0, 0), &why), HS_NIL);
    ck_assert_int_eq(why, HS_GUARD_NO_ANSWER);
    end();
}

/* Without rights to give an order, guards call the master failed, and the servers choose. */
TEST(another_replica_than_the_one_that_was_named_may_win)
{
    struct hs_guard_event tick = {.type = HS_GUARD_EV_TICK};
    world_init(&w, 1, 3, 2, 3);
    world_run(&w, 5000);
    world_kill(&w, 0);
    world_fail_over(&w, 6, 1);
    world_run(&w, 1);
    struct hs_guard *g = w.guards[0].g;
    g->failover = (struct failover){.state = FAILOVER_PROMOTING,
                                    .master = place(0, 0),
                                    .replica = place(0, 3),
                                    .ordered_at = g->now};
    step(0, &tick);
    ck_assert_uint_gt(out.n, 0);
    ck_assert_int_eq(out.v[0].type, HS_GUARD_ACT_NOTE);
    ck_assert_int_eq(out.v[0].note, HS_GUARD_NOTE_REPLACED);
    ck_assert_uint_eq(out.v[0].replica, place(0, 6));
    end();
}

/* The kernel ends a process's connections first, its listeners last, and on a busy host there
 * is time between. */
TEST(ports_that_outlast_the_process_are_no_life)
{
    for (int closing = 60; closing <= 1000; closing += 47) {
        world_init(&w, (uint64_t)closing, 3, 1, 3);
        world_run(&w, 5000);
        world_kill(&w, 0);
        w.servers[0].closing = closing;
        world_run(&w, closing + 2000);
        ck_assert_msg(w.replaced == 1, "ports closed after %d ms", closing);
        end();
    }
}

/* ---- hosts ---- */

enum cut {
    FROM_ALL,
    FROM_US,
    FROM_US_AND_IDLE,
    FROM_US_AND_THEN_WE_FROM_ALL,
    OBSERVING,
    PAUSED,
    NO_REPLICA,
    CUTS
};

static void answer(int peer, enum hs_guard_word word)
{
    struct hs_node_id id;
    char text[HS_ID_LEN + 1];
    snprintf(text, sizeof(text), "f%039d", peer);
    memcpy(id.hex, text, HS_ID_LEN);
    struct hs_guard_answer a = {.word = word, .id = id, .acts = true, .guards = 3};
    step(0, &(struct hs_guard_event){.type = HS_GUARD_EV_ANSWER,
                                     .node = hs_guard_find(w.guards[0].g, &id),
                                     .verb = HS_GUARD_GRANT,
                                     .master = place(0, 0),
                                     .answer = &a});
}

/* All that the first guard hears in a moment: nothing of the master, and of the others what
 * is so. */
static void moment(enum cut cut, int ms)
{
    struct hs_guard_info replica = {.is_replica = true,
                                    .link_up = true,
                                    .offset = 1000000000,
                                    .heard_s = cut == FROM_US ? 0 : 8 + ms / 1000,
                                    .up_s = 100,
                                    .keys = -1,
                                    .changes = -1};
    struct hs_guard_event tried = {
        .type = HS_GUARD_EV_TRIED, .node = place(0, 0), .tried = HS_GUARD_UNANSWERED};
    for (int bus = 0; bus < 2 && ms % 300 == 0; bus++, tried.bus = true)
        step(0, &tried);
    if (cut != NO_REPLICA)
        tell(0, HS_GUARD_EV_INFO, 3, &replica);
    tell(0, HS_GUARD_EV_ALIVE, 1, NULL);
    tell(0, HS_GUARD_EV_ALIVE, 2, NULL);
    /* Who has to look first is unsure for a moment each time. */
    bool sees = (cut == FROM_US || cut == FROM_US_AND_IDLE) && ms % 200 > 100;
    answer(1, HS_GUARD_WORD_UNSURE);
    answer(2, sees ? HS_GUARD_WORD_ALIVE : HS_GUARD_WORD_UNSURE);
}

static bool fences(enum cut cut)
{
    struct hs_guard_pause pause = {.left_ms = cut == PAUSED ? 60000 : 0};
    world_init(&w, 1, 3, cut != NO_REPLICA, 3);
    world_run(&w, 5000);
    w.conf.has_fence = true;
    w.conf.acts = cut != OBSERVING;
    step(0, &(struct hs_guard_event){.type = HS_GUARD_EV_CONF, .conf = &w.conf});
    step(0, &(struct hs_guard_event){.type = HS_GUARD_EV_PAUSE, .pause = &pause});
    fenced = false;
    tell(0, HS_GUARD_EV_QUIET, 0, NULL);
    for (int ms = 0; ms < 6000; ms += 10, w.now += 10)
        if (cut != FROM_US_AND_THEN_WE_FROM_ALL || ms <= 350)
            moment(cut, ms);
        else
            step(0, &(struct hs_guard_event){.type = HS_GUARD_EV_TICK});
    world_fini(&w);
    return fenced;
}

TEST(a_host_is_not_turned_off_because_one_guard_does_not_reach_it)
{
    for (int cut = 0; cut < CUTS; cut++)
        ck_assert_msg(fences((enum cut)cut) == (cut == FROM_ALL), "case %d", cut);
}

/* What the second guard says of the first master to one that asks before its script. */
static enum hs_guard_word ask_second(void)
{
    struct hs_guard_answer a;
    struct hs_guard_question q = {.verb = HS_GUARD_GRANT,
                                  .asker = w.guards[0].g->nodes[w.guards[0].g->self].is.id,
                                  .master = w.guards[0].g->nodes[place(0, 0)].is.id};
    world_step(&w, 1,
               &(struct hs_guard_event){.type = HS_GUARD_EV_ASKED, .question = &q, .answer = &a});
    return a.word;
}

enum stands { RUNS, STANDS_STILL, GETS_NO_CORE };

/* One guard hears nothing of the master, one is down, and one has to look first. */
static bool fences_beside(enum stands how, int64_t for_ms, bool is_off)
{
    struct hs_guard_info replica = {
        .is_replica = true, .link_up = true, .offset = 1000000000, .up_s = 100};
    world_init(&w, 1, 3, 1, 3);
    w.conf.has_fence = true;
    for (int i = 0; i < 2; i++)
        world_step(&w, i, &(struct hs_guard_event){.type = HS_GUARD_EV_CONF, .conf = &w.conf});
    world_run(&w, 5000);
    w.guards[0].up = w.guards[2].up = false; /* what the first one hears is told below */
    w.servers[0].unplugged = is_off;
    if (how == STANDS_STILL)
        w.guards[1].paused = w.now + for_ms;
    else if (how == GETS_NO_CORE)
        w.guards[1].starved = w.now + for_ms;
    fenced = false;
    tell(0, HS_GUARD_EV_QUIET, 0, NULL);
    for (int ms = 0; ms < 6000; ms += 10) {
        struct hs_guard_event tried = {
            .type = HS_GUARD_EV_TRIED, .node = place(0, 0), .tried = HS_GUARD_UNANSWERED};
        for (int bus = 0; bus < 2 && ms % 300 == 0; bus++, tried.bus = true)
            step(0, &tried);
        replica.heard_s = 8 + ms / 1000;
        tell(0, HS_GUARD_EV_INFO, 3, &replica);
        tell(0, HS_GUARD_EV_ALIVE, 1, NULL);
        tell(0, HS_GUARD_EV_ALIVE, 2, NULL);
        if (world_guard_works(&w, 1))
            answer(1, ask_second());
        world_run(&w, 10);
    }
    world_fini(&w);
    return fenced;
}

TEST(a_guard_that_has_to_look_first_is_no_witness_of_silence)
{
    for (int64_t ms = 100; ms <= 3000; ms += 290)
        for (int how = RUNS; how <= GETS_NO_CORE; how++)
            ck_assert_msg(!fences_beside((enum stands)how, ms, false), "case %d, %d ms", how,
                          (int)ms);
    ck_assert(fences_beside(RUNS, 0, true));
    ck_assert(fences_beside(STANDS_STILL, 1000, true));
}

/* Two of five guards go on asking the others, whose scripts have said that the host is off. */
TEST(a_script_that_fails_for_some_guards_keeps_nobody_from_acting)
{
    world_init(&w, 1, 3, 1, 5);
    w.conf.has_fence = true;
    for (int i = 0; i < 5; i++)
        world_step(&w, i, &(struct hs_guard_event){.type = HS_GUARD_EV_CONF, .conf = &w.conf});
    world_run(&w, 5000);
    w.servers[0].unplugged = true;
    w.servers[0].up = false;
    w.servers[0].since = w.servers[0].died = w.now;
    world_run(&w, 3000);
    struct hs_guard_event off = {.type = HS_GUARD_EV_FENCED, .ok = true};
    for (int i = 2; i < 5; i++) {
        off.node = place(i, 0);
        world_step(&w, i, &off);
    }
    world_run(&w, 1000);
    ck_assert_int_eq(w.replaced, 1);
    end();
}
