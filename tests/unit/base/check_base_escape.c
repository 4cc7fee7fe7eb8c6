/* Foreign text in a terminal, in JSON and in an event line. */
/* test: group=waiting load=50 jobs=quick,asan */
#include "hs_test.h"

#include "hearsay/base.h"

#include <string.h>

static const struct {
    const char *text, *terminal, *json, *percent;
} cases[] = {
    {"a-1.b:2", "a-1.b:2", "\"a-1.b:2\"", "a-1.b:2"},
    {"f\xc3\xbcr <5%>", "f\xc3\xbcr <5%>", "\"f\xc3\xbcr <5%>\"", "f%C3%BCr%20%3C5%25%3E"},
    {"\xf0\x9f\x94\xa7", "\xf0\x9f\x94\xa7", "\"\xf0\x9f\x94\xa7\"", "%F0%9F%94%A7"},
    {"\"\\=", "\"\\=", "\"\\\"\\\\=\"", "%22%5C%3D"},
    {"\x1b[2J\n\x7f", "?[2J??", "\"\\u001b[2J\\u000a\\u007f\"", "%1B[2J%0A%7F"},
    {"\xc2\x9b", "??", "\"\\u009b\"", "%C2%9B"},
    {"\xe2\x80\xaex\xe2\x80\xac", "???x???", "\"\\u202ex\\u202c\"", "%E2%80%AEx%E2%80%AC"},
    {"\xffx\xc3", "?x?", "\"\\ufffdx\\ufffd\"", "%FFx%C3"},
};

TEST(each_destination_gets_its_own_form, .loops = ROWS(cases))
{
    char out[64], back[64];
    const char *text = cases[_i].text;
    snprintf(out, sizeof(out), "%s", text);
    hs_make_printable(out);
    ck_assert_str_eq(out, cases[_i].terminal);

    FILE *f = fmemopen(out, sizeof(out), "w");
    hs_json_print(f, text, strlen(text));
    fclose(f);
    ck_assert_str_eq(out, cases[_i].json);

    size_t n = hs_percent_encode(text, out, sizeof(out));
    ck_assert_str_eq(out, cases[_i].percent);
    hs_percent_decode(out, n, back, sizeof(back));
    ck_assert_str_eq(back, text);
}

TEST(a_small_buffer_never_holds_half_an_escape)
{
    char out[4];
    ck_assert_uint_eq(hs_percent_encode("a b", out, sizeof(out)), 1);
    ck_assert_uint_eq(hs_percent_encode(" b", out, sizeof(out)), 3);
    ck_assert_uint_eq(hs_percent_decode("%41", 2, out, sizeof(out)), 2);
    ck_assert_str_eq(out, "%4");
}
