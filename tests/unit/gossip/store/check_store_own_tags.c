/* Which tags a node starts with, given its nodes.conf and its configuration. */
/* test: group=waiting load=50 jobs=quick,asan */
#include "hs_test.h"
#include "store_int.h"

#include <stdio.h>
#include <string.h>

static struct hs_store store;

static struct hs_topo *parse(const char *vars)
{
    char text[2048];
    struct hs_conf_error err;
    int n = snprintf(text, sizeof(text),
                     "%040d 127.0.0.1:7000@17000 myself,master - 0 0 1 connected\n"
                     "vars currentEpoch 1 lastVoteEpoch 0 %s\n",
                     1, vars);

    return hs_nodesconf_parse(text, (size_t)n, 1, &err);
}

static void expect_tags(const char *vars, const char *configured, const char *expected)
{
    struct hs_topo *boot = parse(vars);

    ck_assert_ptr_nonnull(boot);
    hs_store_configure_tags(&store, boot, configured);
    ck_assert_str_eq(boot->nodes[0].tags, expected);
    hs_topo_destroy(boot);
}

START_TEST(a_change_by_command_stays_until_the_configuration_is_edited)
{
    static const char changed[] = "hearsayTags a%3D2%0A hearsayConfiguredTags a%3D1%0A";

    expect_tags("", "a=1\n", "a=1\n");
    expect_tags(changed, "a=1\n", "a=2\n");
    expect_tags(changed, "a=3\n", "a=3\n");
    expect_tags(changed, "a=1\nb=1\n", "a=2\nb=1\n");
}
END_TEST

START_TEST(the_configuration_wins_if_both_sets_exceed_the_limit)
{
    char vars[400], configured[400];

    hs_log_set_level(HS_LOG_NOTHING);
    snprintf(vars, sizeof(vars), "hearsayTags a%%3D%0300d%%0A", 1);
    snprintf(configured, sizeof(configured), "b=%0300d\n", 2);
    expect_tags(vars, configured, configured);
}
END_TEST

START_TEST(malformed_tags_are_refused)
{
    char vars[200];

    snprintf(vars, sizeof(vars), "hearsayTags %0100d", 1);
    ck_assert_ptr_null(parse(vars));
}
END_TEST

START_TEST(tags_are_found_behind_variables_that_cannot_be_kept)
{
    expect_tags("a,b 1 c 2,3 hearsayTags a%3D2%0A", "", "a=2\n");
}
END_TEST

int main(void)
{
    Suite *suite = suite_create("store/own_tags");
    TCase *tc = tcase_create("start");

    tcase_add_test(tc, a_change_by_command_stays_until_the_configuration_is_edited);
    tcase_add_test(tc, the_configuration_wins_if_both_sets_exceed_the_limit);
    tcase_add_test(tc, malformed_tags_are_refused);
    tcase_add_test(tc, tags_are_found_behind_variables_that_cannot_be_kept);
    suite_add_tcase(suite, tc);
    return hs_test_main(suite);
}
