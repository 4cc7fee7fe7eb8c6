/* Another product's name for a setting leads to the right directive, and no other name misleads. */
/* test: group=compute jobs=quick,asan */
#include "conf_files.h"
#include "hs_test.h"

#include <string.h>

static const struct {
    const char *option, *advice;
} refused[] = {
    {"--keyfile", "; hearsayd has 'cluster-key-file' for that"},
    {"--encrypt", "; hearsayd has 'cluster-key-file' for that"},
    {"--zone", "; hearsayd has 'availability-zone' for that"},
    {"--seeds", "; hearsayd has 'join' for that"},
    {"--node", "; hearsayd has 'name' for that"},
    {"--joinn", "; hearsayd has 'join' for that"},
    {"--tls-key", "; the nearest known name is 'tls-key-file'"},
    {"--cluster-key-fle", "; the nearest known name is 'cluster-key-file'"},
    {"--hash-seeed", "; the nearest known name is 'hash-seed'"},
    {"--host", "x'; hearsayd --help lists all"},
    {"--token", "x'; hearsayd --help lists all"},
};

TEST(a_refusal_names_the_right_directive_or_none, .loops = ROWS(refused))
{
    ck_assert_int_eq(LOAD((char *)refused[_i].option, "x"), -1);
    assert_why(refused[_i].advice);
}

TEST(the_key_of_another_product_is_not_printed)
{
    ck_assert_int_eq(LOAD("--encrypt", "czNjcmV0"), -1);
    ck_assert_ptr_null(strstr(result.why, "czNjcmV0"));
}

TEST(a_list_in_brackets_is_called_a_list)
{
    ck_assert_int_eq(LOAD((char *)file("main.conf", "join [\"a\", \"b\"]\n")), -1);
    assert_why("main.conf:1: write the values of 'join' with blanks between them, and without");
    ck_assert_int_eq(LOAD((char *)file("main.conf", "join [::1]:7380 \"b\n")), -1);
    assert_why("unbalanced quotes");
}

TEST(only_a_fleet_member_that_lacks_the_setting_keeps_the_ignored_name)
{
    char *both = (char *)file("main.conf", "retry_join a\ngossip-key czNjcmV0\nmy-secret\n");

    ck_assert_int_eq(LOAD(both, "--fleet", "f"), 0);
    ck_assert_str_eq(conf.ignored_join, "retry_join");
    ck_assert_str_eq(conf.ignored_key, "gossip-key");
    assert_warning(0, "'retry_join' is unknown and has no effect; it may belong to a newer server, "
                      "or you may want 'join'");
    ck_assert_int_eq(LOAD(both, "--fleet", "f", "--join", "a", "--cluster-key-file", "k"), 0);
    ck_assert(conf.ignored_join[0] == '\0' && conf.ignored_key[0] == '\0');
    ck_assert_int_eq(LOAD(both), 0);
    ck_assert(conf.ignored_join[0] == '\0' && conf.ignored_key[0] == '\0');
}

FIXTURE(.setup = conf_files_setup, .teardown = conf_files_teardown);
