/* check_topo_tags.c - a set of tags keeps its form and its limits through every change. */
/* test: group=compute jobs=quick,asan */
#include "hearsay/tags.h"
#include "hs_test.h"

#include <stdio.h>
#include <string.h>

static enum hs_tags_err put(char *tags, const char *key, const char *value)
{
    return hs_tags_put(tags, &(struct hs_tag){key, value, strlen(key), strlen(value)});
}

static const char *letters(size_t n)
{
    static char text[HS_TAGS_SIZE];
    memset(text, 'x', n);
    text[n] = '\0';
    return text;
}

TEST(tags_are_sorted_and_a_key_has_one_value)
{
    char tags[HS_TAGS_SIZE] = "";
    ck_assert_int_eq(put(tags, "b", "1"), HS_TAGS_OK);
    ck_assert_int_eq(put(tags, "a.b", "x = y, z"), HS_TAGS_OK);
    ck_assert_int_eq(put(tags, "a", ""), HS_TAGS_OK);
    ck_assert_int_eq(put(tags, "b", "Z\xc3\xbcrich"), HS_TAGS_OK);
    ck_assert_str_eq(tags, "a=\na.b=x = y, z\nb=Z\xc3\xbcrich\n");
    ck_assert(hs_tags_valid(tags, sizeof(tags)));
    ck_assert(hs_tags_have(tags, &(struct hs_tag){"a.b", "x = y, z", 3, 8}));
    ck_assert(!hs_tags_have(tags, &(struct hs_tag){"a.b", "x", 3, 1}));
    hs_tags_drop_all(tags, "a=other\nc=\n");
    ck_assert_str_eq(tags, "a.b=x = y, z\nb=Z\xc3\xbcrich\n");
}

TEST(a_default_needs_a_free_key_and_room)
{
    char tags[HS_TAGS_SIZE] = "other=1\nsame=1\n", defaults[HS_TAGS_SIZE];

    snprintf(defaults, sizeof(defaults), "a=%0*d\nb=\nother=\nsame=1\n", HS_TAGS_BYTES_MAX - 12, 0);
    ck_assert_uint_eq(hs_tags_add_defaults(tags, defaults), 1);
    ck_assert_str_eq(tags + strcspn(tags, "\n"), "\nother=1\nsame=1\n");
}

TEST(bad_keys_and_values_are_refused)
{
    static const char *const keys[] = {"", "a b", "a=b", "a\n", "a,b", "\xc3\xbc", "<"};
    static const char *const values[] = {"a\nb=c", "\033[2J",  "\x7f",        "\xff",
                                         "\xc3",   "\xc2\x9b", "\xe2\x80\xa8"};
    char tags[HS_TAGS_SIZE] = "k=v\n";
    for (size_t i = 0; i < sizeof(keys) / sizeof(keys[0]); i++)
        ck_assert_int_eq(put(tags, keys[i], "v"), HS_TAGS_BAD_KEY);
    for (size_t i = 0; i < sizeof(values) / sizeof(values[0]); i++)
        ck_assert_int_eq(put(tags, "k", values[i]), HS_TAGS_BAD_VALUE);
    ck_assert_int_eq(hs_tags_put(tags, &(struct hs_tag){"k\0", "v", 2, 1}), HS_TAGS_BAD_KEY);
    ck_assert_int_eq(hs_tags_put(tags, &(struct hs_tag){"k", "v\0", 1, 2}), HS_TAGS_BAD_VALUE);
    ck_assert_str_eq(tags, "k=v\n");
}

TEST(keys_and_values_may_have_512_bytes)
{
    char tags[HS_TAGS_SIZE] = "";
    ck_assert_int_eq(put(tags, "k", letters(512)), HS_TAGS_TOO_LARGE);
    ck_assert_int_eq(put(tags, "k", letters(511)), HS_TAGS_OK);
    ck_assert_int_eq(put(tags, "a", ""), HS_TAGS_TOO_LARGE);
    ck_assert_int_eq(put(tags, "k", letters(510)), HS_TAGS_OK);
    ck_assert_int_eq(hs_tags_put_all(tags, "a=\nb=\n"), HS_TAGS_TOO_LARGE);
    ck_assert_uint_eq(hs_tags_count(tags), 1);
    ck_assert_int_eq(hs_tags_put_all(tags, "a=longer\nk=\n"), HS_TAGS_OK);
    ck_assert_str_eq(tags, "a=longer\nk=\n");
}

TEST(the_largest_set_fills_its_buffer)
{
    char tags[HS_TAGS_SIZE] = "", key[16];
    for (int i = 0; i < HS_TAGS_MAX; i++) {
        snprintf(key, sizeof(key), "%03d", i);
        ck_assert_int_eq(put(tags, key, ""), HS_TAGS_OK);
    }
    ck_assert_int_eq(put(tags, "a", ""), HS_TAGS_TOO_MANY);
    ck_assert_int_eq(put(tags, "000", letters(128)), HS_TAGS_OK);
    ck_assert_uint_eq(strlen(tags), HS_TAGS_SIZE - 1);
    ck_assert(hs_tags_valid(tags, sizeof(tags)));
}

TEST(malformed_texts_are_no_sets)
{
    static const char *const texts[] = {"a=1",        "a\n",        "=1\n",   "\n",
                                        "b=1\na=1\n", "a=1\na=2\n", "a=\t\n", "a=1\nb"};
    char large[HS_TAGS_SIZE];
    for (size_t i = 0; i < sizeof(texts) / sizeof(texts[0]); i++)
        ck_assert_msg(!hs_tags_valid(texts[i], strlen(texts[i]) + 1), "text %zu", i);
    ck_assert(!hs_tags_valid("a=1\n", 4));
    ck_assert(hs_tags_valid("", 1));
    snprintf(large, sizeof(large), "k=%.512s\n", letters(512));
    ck_assert(!hs_tags_valid(large, sizeof(large)));
}

/* One key: its entry of node_meta, its line, the last command, and then both files again. */
TEST(the_layers_have_a_fixed_order, .loops = 324)
{
    static const char *const sets[] = {"", "k=1\n", "k=2\n"};
    enum { NO_COMMAND, DELETED = 3 };
    int meta = _i % 3, line = _i / 3 % 3, new_meta = _i / 9 % 3, new_line = _i / 27 % 3;
    int command = _i / 81;
    struct hs_tag_layers l = {0};
    hs_tag_layers_configure(&l, sets[line], sets[meta]);
    if (command == DELETED)
        hs_tag_layers_delete(&l, "k=\n");
    else
        ck_assert_int_eq(hs_tag_layers_set(&l, sets[command]), HS_TAGS_OK);
    int shown = command == DELETED ? 0 : command != NO_COMMAND ? command : line != 0 ? line : meta;
    struct hs_tag_sum sum = hs_tag_layers_sum(&l);
    ck_assert_str_eq(sum.all, sets[shown]);
    hs_tag_layers_configure(&l, sets[new_line], sets[new_meta]);
    shown = new_line == 0 || (command == DELETED && new_line == line) ? new_meta : new_line;
    sum = hs_tag_layers_sum(&l);
    ck_assert_str_eq(sum.all, sets[command == NO_COMMAND || command == DELETED ? shown : command]);
}

TEST(a_key_may_have_any_letter_or_digit_and_five_signs)
{
    static const char allowed[] =
        "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_.:/";
    for (int c = 1; c < 256; c++) {
        char tags[HS_TAGS_SIZE] = "";
        ck_assert_int_eq(put(tags, (char[]){(char)c, '\0'}, "v"),
                         strchr(allowed, c) != NULL ? HS_TAGS_OK : HS_TAGS_BAD_KEY);
    }
}
