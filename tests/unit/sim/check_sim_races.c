/* A failed expectation counts as the known resharding limit only if a race explains it. */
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

START_TEST(only_a_race_is_the_known_limit)
{
    struct hs_sim *s = hs_sim_create(&(struct hs_sim_opts){.nodes = 10, .masters = 6, .seed = 3});
    ck_assert_msg(hs_sim_story(s, failures[_i].story), "%s", hs_sim_error(s));
    ck_assert(!hs_sim_run(s));
    ck_assert_msg(hs_sim_result(s)->hit_known_limit == failures[_i].is_known, "%s",
                  hs_sim_error(s));
    hs_sim_destroy(s);
}
END_TEST

int main(void)
{
    Suite *suite = suite_create("sim races");
    TCase *tc = tcase_create("races");
    tcase_add_loop_test(tc, only_a_race_is_the_known_limit, 0,
                        sizeof(failures) / sizeof(failures[0]));
    suite_add_tcase(suite, tc);
    return hs_test_main(suite);
}
