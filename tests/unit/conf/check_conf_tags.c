/* check_conf_tags.c - the lines of cluster-announce-tag add up, and survive CONFIG REWRITE. */
/* test: group=compute jobs=quick,asan */
#include "conf_int.h"
#include "hs_test.h"

#include <string.h>

static struct hs_conf conf;
static struct hs_conf_result result;

static bool load(const char *text)
{
    struct conf_loader l = {.c = &conf, .r = &result, .place = "file"};
    hs_conf_defaults(&conf);
    return conf_load_text(&l, text, strlen(text));
}

TEST(lines_add_up_and_the_last_value_of_a_key_wins)
{
    char text[256];
    ck_assert(load("cluster-announce-tag b 1\nCLUSTER-ANNOUNCE-TAG a \"x y\" # why\n"
                   "cluster-announce-tag b \"\"\n"));
    ck_assert_str_eq(conf.announce_tags, "a=x y\nb=\n");
    ck_assert_uint_eq(result.warnings_n, 0);
    hs_conf_get(&conf, hs_conf_find("cluster-announce-tag", 20), text, sizeof(text));
    ck_assert_str_eq(text, "a \"x y\" b \"\"");
}

TEST(an_error_names_the_line)
{
    char text[1024];
    ck_assert(!load("\ncluster-announce-tag a x y\n"));
    ck_assert_ptr_nonnull(strstr(result.why, "file:2: 'cluster-announce-tag a': it takes a key"));
    ck_assert(!load("cluster-announce-tag\n"));
    snprintf(text, sizeof(text), "cluster-announce-tag a %0300d\ncluster-announce-tag b %0211d\n",
             0, 0);
    ck_assert(!load(text));
    ck_assert_ptr_nonnull(strstr(result.why, "file:2"));
    ck_assert_ptr_nonnull(strstr(result.why, "512 bytes"));
}

TEST(a_path_is_a_value_on_the_command_line)
{
    char name[] = "hearsayd", option[] = "--cluster-announce-tag", key[] = "url", value[] = "/up";
    char *argv[] = {name, option, key, value};
    ck_assert_msg(hs_conf_load(&conf, 4, argv, &result) == 0, "%s", result.why);
    ck_assert_str_eq(conf.announce_tags, "url=/up\n");
}

TEST(a_rewritten_file_gives_the_same_tags)
{
    static const char file[] = "cluster-announce-tag a 1 # stays\ncluster-announce-tag b 1\n";
    static const char tags[] = "a=1\nb=2\nc=#\"it's\" \\ \xc2\xa0\nd=\n";
    static struct hs_conf_files disk;
    size_t n, again_n;
    hs_conf_defaults(&conf);
    memcpy(disk.conf.announce_tags, tags, sizeof(tags));
    char *text = hs_conf_rewrite_text(&conf, &disk, file, strlen(file), &n, NULL, 0);
    ck_assert_mem_eq(text, file, strlen(file));
    ck_assert(load(text));
    ck_assert_str_eq(conf.announce_tags, tags);
    hs_free(hs_conf_rewrite_text(&conf, &disk, text, n, &again_n, NULL, 0));
    ck_assert_uint_eq(again_n, n);
    hs_free(text);
}
