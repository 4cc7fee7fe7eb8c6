/* A failure counts as a known limit of the protocol only if a race explains it. */
/* test: group=compute jobs=quick,asan-nightly */
#include "hs_test.h"

#include "hearsay/sim.h"

static const struct {
    const char *story;
    bool is_known;
} failures[] = {
    /* Slots move within a minority, and the majority replaces both masters. */
    {"at 20s partition 2-9 | 0-1; at 21s reshard 2800-2819 to 0 in 100ms; at 120s heal;"
     "at 180s fix slots; expect settled within 3s",
     true},
    /* A moved slot is lost without any race. */
    {"at 20s reshard 2800-2819 to 0 in 100ms; at 25s try all delslots 2800-2800;"
     "at 26s expect covered",
     false},
    /* The same race, but another slot is lost as well. */
    {"at 20s partition 2-9 | 0-1; at 21s reshard 2800-2819 to 0 in 100ms; at 120s heal;"
     "at 179s try all delslots 16000-16000; at 180s fix slots; expect settled within 3s",
     false},
    /* No slot is wrong. */
    {"at 20s reshard 2800-2819 to 0 in 100ms; at 25s expect failed 0", false},
};

TEST(only_a_race_is_the_known_limit, .loops = ROWS(failures))
{
    struct hs_sim *s = hs_sim_create(&(struct hs_sim_opts){.nodes = 10, .masters = 6, .seed = 3});
    ck_assert_msg(hs_sim_story(s, failures[_i].story), "%s", hs_sim_error(s));
    ck_assert(!hs_sim_run(s));
    enum hs_sim_limit limit = failures[_i].is_known ? HS_SIM_MOVE_RACED : HS_SIM_NO_LIMIT;
    ck_assert_msg(hs_sim_result(s)->known_limit == limit, "%s", hs_sim_error(s));
    hs_sim_destroy(s);
}

/* Node 3 replaces node 0, and the partition keeps the news from nodes 0 and 2. */
TEST(a_replaced_master_and_its_successor_can_elect_two_replicas_in_one_epoch)
{
    struct hs_sim *s = hs_sim_create(&(struct hs_sim_opts){.nodes = 9, .masters = 3, .seed = 3});
    const char *story = "at 20s slow disk 3 1s; command 3 failover force;"
                        "at 21500ms partition 0,2,4; at 23s fix disk 3; command 7 failover force;"
                        "at 60s heal";
    ck_assert_msg(hs_sim_story(s, story), "%s", hs_sim_error(s));
    ck_assert(!hs_sim_run(s));
    ck_assert_msg(hs_sim_result(s)->known_limit == HS_SIM_SHARD_VOTED_TWICE, "%s", hs_sim_error(s));
    hs_sim_destroy(s);
}

TEST(known_limits_may_exceed_their_rate_only_by_chance)
{
    ck_assert(hs_sim_limit_is_rare(HS_SIM_MOVE_RACED, 1, 12));
    ck_assert(!hs_sim_limit_is_rare(HS_SIM_MOVE_RACED, 2, 12));
    ck_assert(hs_sim_limit_is_rare(HS_SIM_MOVE_RACED, 59, 10000));
    ck_assert(!hs_sim_limit_is_rare(HS_SIM_MOVE_RACED, 60, 10000));
    ck_assert(!hs_sim_limit_is_rare(HS_SIM_SHARD_VOTED_TWICE, 6, 10000));
}
