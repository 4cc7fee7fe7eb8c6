/* Which tags a node starts with, given its nodes.conf and its configuration. */
/* test: group=waiting load=50 jobs=quick,asan */
#include "hs_test.h"
#include "store_int.h"

#include <stdio.h>
#include <string.h>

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

/* Starts with those lines, and then again from the file that this start saves. */
static void expect_tags(const char *vars, const char *configured, const char *expected)
{
    char saved[NODESCONF_TAGS_MAX];

    snprintf(saved, sizeof(saved), "%s", vars);
    for (int start = 0; start < 2; start++) {
        struct hs_topo *boot = parse(saved);
        ck_assert_ptr_nonnull(boot);
        hs_tag_layers_configure(&boot->tag_layers, configured, "");
        struct hs_tag_sum sum = hs_tag_layers_sum(&boot->tag_layers);
        ck_assert_str_eq(sum.all, expected);
        saved[nodesconf_tags_text(saved, boot)] = '\0';
        hs_topo_destroy(boot);
    }
}

TEST(the_changes_of_commands_are_told_from_the_lines)
{
    static const char changed[] = "hearsayTags a%3D2%0A hearsayConfiguredTags a%3D1%0A";

    expect_tags("", "a=1\n", "a=1\n");
    expect_tags(changed, "a=1\n", "a=2\n");
    expect_tags(changed, "a=3\n", "a=2\n");
    expect_tags(changed, "a=1\nb=1\n", "a=2\nb=1\n");
    expect_tags("hearsayTags a%3D1%0A hearsayConfiguredTags a%3D1%0A", "a=3\n", "a=3\n");
    expect_tags("hearsayConfiguredTags a%3D1%0A", "a=1\n", "");
    expect_tags("hearsayConfiguredTags a%3D1%0A", "a=3\n", "a=3\n");
    expect_tags("hearsayConfiguredTags a%3D1%0A hearsayRepeatedTags a%3D1%0A", "a=1\n", "");
}

TEST(each_state_of_a_key_is_read_as_it_was_saved, .loops = 18)
{
    static const char *const sets[] = {"", "k=1\n", "k=2\n"};
    char vars[NODESCONF_TAGS_MAX];
    struct hs_topo *saved = parse("");
    struct hs_tag_layers *l = &saved->tag_layers;

    hs_tag_layers_configure(l, sets[_i % 3], "k=3\n");
    if (_i >= 9)
        hs_tag_layers_delete(l, "k=\n");
    hs_tag_layers_set(l, sets[_i / 3 % 3]);
    vars[nodesconf_tags_text(vars, saved)] = '\0';
    struct hs_topo *boot = parse(vars);
    ck_assert_str_eq(boot->tag_layers.commands, l->commands);
    ck_assert_str_eq(boot->tag_layers.deleted, l->deleted);
    hs_topo_destroy(boot);
    hs_topo_destroy(saved);
}

TEST(a_line_without_room_waits_for_room)
{
    char vars[NODESCONF_TAGS_MAX], configured[400], stored[400];

    snprintf(vars, sizeof(vars), "hearsayTags a%%3D%0300d%%0A", 1);
    snprintf(stored, sizeof(stored), "a=%0300d\n", 1);
    snprintf(configured, sizeof(configured), "b=%0300d\n", 2);
    expect_tags(vars, configured, stored);
    struct hs_topo *t = parse(vars);
    hs_tag_layers_configure(&t->tag_layers, configured, "");
    vars[nodesconf_tags_text(vars, t)] = '\0';
    ck_assert_ptr_null(strstr(vars, "hearsayConfiguredTags"));
    hs_topo_destroy(t);
}

TEST(malformed_tags_are_refused)
{
    char vars[200];

    snprintf(vars, sizeof(vars), "hearsayTags %0100d", 1);
    ck_assert_ptr_null(parse(vars));
}

TEST(tags_are_found_behind_variables_that_cannot_be_kept)
{
    expect_tags("a,b 1 c 2,3 hearsayTags a%3D2%0A", "", "a=2\n");
}
