/* The virtual world's own rules: order, time, blocked ways, crashes. */
/* test: group=compute jobs=quick,asan-nightly */
#include "hs_test.h"
#include "sim_int.h"

static struct hs_sim *s;

static void begin(const char *story)
{
    struct hs_sim_opts o = {.nodes = 6};
    char err[HS_SIM_ERROR_MAX];

    ck_assert(hs_sim_story_opts(story, &o, err));
    s = hs_sim_create(&o);
    ck_assert_ptr_nonnull(s);
    ck_assert_msg(hs_sim_story(s, story), "%s", hs_sim_error(s));
}

static void teardown(void)
{
    hs_sim_destroy(s);
    s = NULL;
}

TEST(events_come_in_order_of_time_and_then_of_posting)
{
    static const int64_t at[] = {50, 10, 50, 30, 10, 20};
    static const uint32_t order[] = {1, 4, 5, 3, 0, 2};
    struct heap_entry e;

    begin("nodes 1; alone");
    while (event_pop(s, &e)) {
    }
    for (uint64_t k = 0; k < 6; k++) {
        uint32_t ev = event_take(s, EV_STORY, HS_NIL);
        event_at(s, ev)->number = k;
        event_push(s, ev, at[k]);
    }
    for (int k = 0; k < 6; k++) {
        ck_assert(event_pop(s, &e));
        ck_assert_uint_eq(event_at(s, e.ev)->number, order[k]);
    }
    ck_assert(!event_pop(s, &e));
}

/* Against a search through all that wait. Few moments, so that many are equal. */
TEST(events_come_in_order_however_they_are_posted)
{
    enum { WAITING = 200, ROUNDS = 20000 };
    struct heap_entry waiting[WAITING], e;
    struct hs_prng prng;
    uint32_t n = 0;

    hs_prng_seed(&prng, 3);
    begin("nodes 1; alone");
    while (event_pop(s, &e)) {
    }
    for (int round = 0; round < ROUNDS; round++) {
        bool grows = round / 300 % 2 == 0;
        if (n < WAITING && (n == 0 || hs_prng_below(&prng, 5) < (grows ? 3 : 2))) {
            uint32_t ev = event_take(s, EV_STORY, HS_NIL);
            waiting[n++] =
                (struct heap_entry){.at = hs_prng_below(&prng, 100), .seq = s->heap.seq, .ev = ev};
            event_push(s, ev, waiting[n - 1].at);
            continue;
        }
        uint32_t first = 0;
        for (uint32_t i = 1; i < n; i++) {
            first = waiting[i].at < waiting[first].at || (waiting[i].at == waiting[first].at &&
                                                          waiting[i].seq < waiting[first].seq)
                        ? i
                        : first;
        }
        ck_assert(event_pop(s, &e));
        ck_assert_uint_eq(e.ev, waiting[first].ev);
        ck_assert_uint_eq(e.seq, waiting[first].seq);
        event_drop(s, e.ev);
        waiting[first] = waiting[--n];
    }
}

static uint64_t hash_of(const char *story)
{
    uint64_t hash;

    begin(story);
    ck_assert_msg(hs_sim_run(s), "%s", hs_sim_error(s));
    hash = hs_sim_result(s)->hash;
    teardown();
    return hash;
}

TEST(one_seed_is_one_run_and_another_seed_is_another)
{
    const char *story = "nodes 6; masters 3; timeout 1s; at 9s kill 0; at 15s heal; at 30s heal";

    ck_assert_uint_eq(hash_of(story), hash_of(story));
    ck_assert_uint_ne(hash_of(story),
                      hash_of("nodes 6; masters 3; timeout 1s; seed 2; at 9s kill 0;"
                              "at 15s heal; at 30s heal"));
}

/* Also clang's, which comes to the arguments of a call in another order than gcc. */
TEST(a_seed_tells_one_day_whatever_compiled_it)
{
    char story[4096];

    hs_sim_random_story(1, story, sizeof(story));
    ck_assert_ptr_nonnull(strstr(story, "\nat 27437ms slow 9 by 1894ms\n"));
}

TEST(a_clock_that_runs_fast_shows_more_time_and_never_goes_back)
{
    int64_t before;

    begin("nodes 1; alone; for 10s; at 5s clock 0 runs 100000 ppm");
    before = clocks_now(s, 0).mono.ms;
    hs_sim_run_until(s, 5000);
    ck_assert_int_eq(clocks_now(s, 0).mono.ms - before, 5000);
    hs_sim_run(s);
    ck_assert_int_eq(clocks_now(s, 0).mono.ms - before, 10500);
}

TEST(a_blocked_direction_is_blocked_until_it_is_healed)
{
    begin("nodes 4; alone; for 10s; at 1s cut 0-1 -> 2; at 5s heal network");
    hs_sim_run_until(s, 2000);
    ck_assert(net_blocked(s, 0, 2) && net_blocked(s, 1, 2));
    ck_assert(!net_blocked(s, 2, 0) && !net_blocked(s, 0, 3));
    hs_sim_run(s);
    ck_assert(!net_blocked(s, 0, 2));
}

TEST(a_phrase_acts_once_on_a_frame_and_the_smallest_bandwidth_holds)
{
    begin("nodes 4; alone; for 10s; at 1s slow all by 5ms; flaky all by 10%; clog all by 20KB/s;"
          "at 3s slow 0 -> 1 by 7ms; flaky 1 by 5%; clog 2 by 3KB/s; clog 0-1 by 30KB/s");
    hs_sim_run_until(s, 2000);
    ck_assert_int_eq(net_amount(s, RULE_SLOW, 0, 1), 5000);
    ck_assert_int_eq(net_amount(s, RULE_FLAKY, 0, 1), 100000);
    ck_assert_int_eq(net_amount(s, RULE_CLOG, 0, 1), 20);
    hs_sim_run(s);
    ck_assert_int_eq(net_amount(s, RULE_SLOW, 0, 1), 12000);
    ck_assert_int_eq(net_amount(s, RULE_SLOW, 1, 0), 5000);
    ck_assert_int_eq(net_amount(s, RULE_FLAKY, 0, 1), 150000);
    ck_assert_int_eq(net_amount(s, RULE_CLOG, 0, 1), 20);
    ck_assert_int_eq(net_amount(s, RULE_CLOG, 0, 2), 3);
}

static void ends_with(const char *story, const char *error)
{
    begin(story);
    hs_sim_run(s);
    ck_assert_str_eq(hs_sim_error(s), error);
    teardown();
}

TEST(what_a_node_does_not_do_ends_the_run_unless_it_was_only_tried)
{
    ends_with("at 9s command 0 failover",
              "at 9.000 s, node 0: refuses a command of the story: it is a master");
    ends_with("at 9s kill 3; command 3 reset", "at 9.000 s, node 3: is dead and hears no command");
    ends_with("at 9s kill 3; try 3 reset; try 0 failover", "");
    ends_with("at 9s move 3 to 4",
              "at 9.000 s, node 3: cannot move to the address of node 4, which runs");
}

TEST(one_fault_of_the_network_too_many_is_named)
{
    char story[8192] = "nodes 4; alone; at 1s ";

    for (int k = 0; k <= RULES_MAX; k++)
        strcat(story, "partition 0; ");
    begin(story);
    ck_assert(!hs_sim_run(s));
    ck_assert_str_eq(hs_sim_error(s),
                     "at 1.000 s, the network has 64 faults, and no more at a time");
}

TEST(what_a_crash_leaves_is_what_was_durable)
{
    begin("nodes 3; masters 3; timeout 1s; at 9s stick disk 1; at 10s command 1 bumpepoch; "
          "at 12s kill 1; at 13s restart 1; at 14s heal");
    hs_sim_run_until(s, 11000);
    ck_assert_uint_eq(view_of(s, 1)->nodes[0].config_epoch, 4);
    hs_sim_run_until(s, 13500);
    ck_assert_uint_eq(view_of(s, 1)->nodes[0].config_epoch, 2);
    ck_assert_msg(hs_sim_run(s), "%s", hs_sim_error(s));
}

TEST(what_cannot_happen_is_refused_before_anything_does)
{
    static const char *const bad[] = {"at 1s kill 9",
                                      "at 1s kill dancers",
                                      "at 1s pause 1",
                                      "at 1s partition 0 |",
                                      "at 1s slow 0 by 3%",
                                      "at 1s expect wonders",
                                      "at 1s kill 0-2,",
                                      "at 1s command 0 sing",
                                      "at 1s clock 0 jumps",
                                      "at 1s flaky 1 by 200%",
                                      "at 1s pause 1 for 5",
                                      "at 1s slow 0 -> by 5ms",
                                      "at 1s slow disk 0",
                                      "at 1s move 6",
                                      "at 1s kill dogs of 3",
                                      "at 1s command 0 meet 6",
                                      "at 1s command 0 addslots 9-20000",
                                      "at 1s clock 0 runs -4 ppm",
                                      "at 1s expect agree within 5x",
                                      "at 1s expect failed by 2",
                                      "at 1s expect owner 16384 0",
                                      "at 1s expect not",
                                      "at 1s expect",
                                      "at 1s heal 3",
                                      "at 1s kill",
                                      "at 1s kill -5%"};

    begin("alone");
    for (size_t k = 0; k < sizeof(bad) / sizeof(bad[0]); k++)
        ck_assert_msg(!hs_sim_story_check(s, bad[k]), "%s", bad[k]);
    ck_assert_uint_eq(s->steps_n, 0);
}

TEST(what_is_refused_is_named_with_what_it_has_to_be)
{
    static const char *const cases[][2] = {
        {"at 1s kill 0\nat 2s dance",
         "\"at 2s dance\": \"dance\" is not a known action (see --help)"},
        {"at 1s pause 9 for 5s", "\"at 1s pause 9 for 5s\": expected pause SET for TIME; there "
                                 "are nodes 0 to 5 (see --help)"},
        {"expect wonders",
         "\"expect wonders\": \"wonders\" is not a known expectation (see --help)"},
        {"command 0 sing", "\"command 0 sing\": \"sing\" is not a known command (see --help)"},
        {"expect not", "\"expect not\": the statement is incomplete (see --help)"},
    };

    begin("alone");
    for (size_t k = 0; k < sizeof(cases) / sizeof(cases[0]); k++) {
        ck_assert(!hs_sim_story(s, cases[k][0]));
        ck_assert_str_eq(hs_sim_error(s), cases[k][1]);
    }
}

TEST(everything_that_can_happen_is_taken)
{
    static const char *const good[] = {
        "unplug host 1; restart zone 2; break 1,3-4; kill 2 replicas; kill 33% of masters",
        "kill 50%; kill 1 node; pause replicas of 0 for 10s; pause master of 4 for 1ms",
        "partition 0-2 | 3-5; partition 1; cut host 0 -> zone 1; heal network; heal",
        "slow 1 by 5ms; slow 1 -> 2 by 5ms; clog 2 masters by 20KB/s; flaky 1 -> 2 by 5%",
        "slow disk all 5ms; stick disk host 1; fix disk 33% of nodes",
        "clock 1 jumps 5s; clock host 1 jumps 5s back; clock 1 runs 9 ppm; clock 1 runs 9 ppm slow",
        "move 1; move 1 to 2; command 0-2 meet 3; command all failover takeover",
        "command 1 addslots 5; command 1 delslots 0-16383; command 1 reset; command 2 bumpepoch",
        ("expect agree; expect replaced; expect not ok within 5s; expect no false failures within "
         "5s; expect sound"),
        "expect failed 0-1 by 2-4 within 1s; expect healthy host 1 by replicas of 0",
        "expect one master of 3,6-7; expect not master 2 masters; expect never failed all",
        "expect replica 1,2 of 4 within 8s; expect owner 16383 5; expect knows 0-3 5",
        "expect elections 3; expect epochs differ; expect forgotten 5; expect suspected 5",
    };

    begin("nodes 8; alone");
    for (size_t k = 0; k < sizeof(good) / sizeof(good[0]); k++)
        ck_assert_msg(hs_sim_story_check(s, good[k]), "%s", hs_sim_error(s));
}

TEST(sets_of_nodes_are_what_they_say)
{
    static const struct {
        const char *words[3];
        uint32_t n;
        const char *set;
    } cases[] = {
        {{"0-2,5"}, 1, "111001"},     {{"all"}, 1, "111111"},
        {{"host", "1"}, 2, "010100"}, {{"zone", "2"}, 2, "001010"},
        {{"100%"}, 1, "111111"},      {{"0%"}, 1, "000000"},
        {{"3"}, 1, "000100"},         {{"master", "of", "4"}, 3, "000010"},
    };
    uint8_t set[6];

    begin("alone");
    for (size_t k = 0; k < sizeof(cases) / sizeof(cases[0]); k++) {
        ck_assert(sets_read(s, cases[k].words, cases[k].n, set));
        for (int i = 0; i < 6; i++)
            ck_assert_int_eq(set[i], cases[k].set[i] - '0');
    }
}

/* Two of three copies are in other zones, and so on other hosts. */
TEST(copies_of_a_shard_live_apart)
{
    uint8_t set[18];

    begin("nodes 18; masters 6; alone");
    for (uint32_t place = 0; place < 9; place++) {
        char number[] = {(char)('0' + place % 6), '\0'};
        const char *const words[] = {place < 6 ? "host" : "zone", number};
        uint32_t n = 0;
        ck_assert(sets_read(s, words, 2, set));
        for (uint32_t i = 0; i < 18; i++) {
            n += set[i];
            ck_assert(set[i] == 0 || set[(i + 6) % 18] + set[(i + 12) % 18] == 0);
        }
        ck_assert_uint_eq(n, place < 6 ? 3 : 6);
    }
    ck_assert(!hs_sim_story_check(s, "at 1s kill host 6"));
    ck_assert(!hs_sim_story_check(s, "at 1s kill zone 3"));
}

TEST(an_expectation_that_is_not_met_ends_the_run)
{
    begin("nodes 3; alone; at 1s expect agree within 2s");
    ck_assert(!hs_sim_run(s));
    ck_assert_ptr_nonnull(strstr(hs_sim_error(s), "at 3.000 s, expected: agree"));
}

FIXTURE(.teardown = teardown, .timeout_s = 120);
