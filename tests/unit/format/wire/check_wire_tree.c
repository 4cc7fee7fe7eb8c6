/* Runs and tree frames have the layout of docs/internals/protocol.md, and damage is refused. */
/* test: group=compute jobs=quick,asan */
#include "wire_walk.h"

#define BYTES(text) ((const uint8_t *)(text))

static uint8_t frame[256];
static struct hs_view v;

static uint32_t build_run(uint64_t first, uint16_t n)
{
    const struct hs_publish messages[] = {{BYTES("a"), BYTES("one"), 1, 3},
                                          {BYTES("bc"), BYTES("two!"), 2, 4}};
    const struct hs_run run = {
        .key = 7, .incarnation = 8, .first = first, .messages_n = n, .is_marked = true};

    return hs_wire_build_run(frame, &run, messages);
}

static uint32_t build_tree(struct hs_announcement a)
{
    uint32_t len = HS_TREE_HDR_LEN + hs_wire_put_announcement(frame + HS_TREE_HDR_LEN, &a);

    hs_wire_finish_tree(frame, 600, HS_TREE_RESET | (a.has_path ? HS_TREE_PATHS : 0), len);
    return len;
}

static void ck_text(uint32_t len, const char *expected)
{
    char text[256];

    ck_assert_int_eq(hs_wire_check(frame, len, &v), HS_WIRE_OK);
    hs_wire_text(&v, text, sizeof(text));
    ck_assert_str_eq(text, expected);
}

TEST(a_run_has_a_header_and_bodies)
{
    uint32_t len = build_run(9, 2), n;
    struct hs_publish p;

    ck_assert_mem_eq(frame + 16, "\0\0\0\0\0\0\0\7\0\0\0\0\0\0\0\10\0\0\0\0\0\0\0\11\0\2\0\1", 28);
    ck_text(len, "type=run light len=70 stream=7 incarnation=8 first=9 messages=2");
    hs_wire_read_body(frame + hs_wire_bodies(&v, 1, &n), &p);
    ck_assert_uint_eq(n, 1);
    ck_assert_mem_eq(p.message, "two!", p.message_len);
    for (uint32_t cut = HS_LIGHT_HDR_LEN; cut <= len + 1; cut++)
        ck_assert_int_eq(wire_verdict(frame, cut, &v) == HS_WIRE_OK, cut == len);
}

TEST(a_run_that_is_empty_or_beyond_the_last_number_is_refused)
{
    ck_assert_int_eq(wire_verdict(frame, build_run(0, 0), &v), HS_WIRE_PAYLOAD);
    ck_assert_int_eq(wire_verdict(frame, build_run(UINT64_MAX, 2), &v), HS_WIRE_PAYLOAD);
    ck_assert_int_eq(wire_verdict(frame, build_run(HS_TREE_NUMBER_MAX - 2, 2), &v),
                     HS_WIRE_PAYLOAD);
    ck_assert_int_eq(wire_verdict(frame, build_run(HS_TREE_NUMBER_MAX - 3, 2), &v), HS_WIRE_OK);
}

TEST(only_an_announcement_to_the_parent_has_positions)
{
    struct hs_announcement got, a = {.key = 1, .incarnation = 2, .next = 4, .held_n = 3};
    uint32_t off = HS_TREE_HDR_LEN;

    a.age_ms = 5;
    ck_text(build_tree(a), "type=tree light len=54 flags=reset received=600 announcements=1");
    ck_assert_mem_eq(frame + off,
                     "\0\0\0\0\0\0\0\0\1\0\0\0\0\0\0\0\2\0\0\0\0\0\0\0\4\0\0\0\3\0\0\0\5", 33);
    a.flags = HS_TREE_PARENT;
    a.lows[3] = 6;
    uint32_t len = build_tree(a);

    ck_assert_int_eq(hs_wire_check(frame, len, &v), HS_WIRE_OK);
    ck_assert(hs_wire_announcement_next(&v, &off, &got));
    ck_assert_uint_eq(got.lows[3], 6);
    for (uint32_t cut = HS_LIGHT_HDR_LEN; cut < len; cut++)
        ck_assert_int_eq(wire_verdict(frame, cut, &v) == HS_WIRE_OK, cut == HS_TREE_HDR_LEN);
}

static const struct {
    struct hs_announcement a;
    uint32_t len;
} WITH_PATHS[] = {
    {{.flags = HS_TREE_STANDBY, .incarnation = 2, .path = 0x01020304}, 37},
    {{.flags = HS_TREE_PARENT, .incarnation = 2, .path = 9, .lows = {1, 2, 3, 4}}, 69},
    {{.flags = HS_TREE_BRIEF}, 17},
    {{.flags = HS_TREE_DIGEST}, 17},
    {{.flags = HS_TREE_NOTICE}, 17},
};

TEST(with_paths_an_announcement_ends_with_its_path_or_is_short, .loops = 4)
{
    struct hs_announcement got, a = WITH_PATHS[_i].a;
    uint32_t off = HS_TREE_HDR_LEN;

    a.key = 1;
    a.next = 4;
    a.has_path = true;
    uint32_t len = build_tree(a);

    ck_assert_uint_eq(len, HS_TREE_HDR_LEN + WITH_PATHS[_i].len);
    ck_assert_uint_eq(hs_get32(frame + len - 4), hs_announcement_is_short(&a) ? a.next : a.path);
    ck_assert_int_eq(hs_wire_check(frame, len, &v), HS_WIRE_OK);
    ck_assert(hs_wire_announcement_next(&v, &off, &got));
    ck_assert(got.flags == a.flags && got.key == a.key && got.next == a.next);
    ck_assert(got.incarnation == a.incarnation && got.path == a.path && got.lows[3] == a.lows[3]);
    for (uint32_t cut = HS_LIGHT_HDR_LEN; cut < len; cut++)
        ck_assert_int_eq(wire_verdict(frame, cut, &v) == HS_WIRE_OK, cut == HS_TREE_HDR_LEN);
}

static const struct hs_announcement IMPOSSIBLE[] = {
    {.next = 3, .held_n = 4}, {.next = HS_TREE_NUMBER_MAX}, {.incarnation = HS_TREE_NUMBER_MAX}};

TEST(an_impossible_announcement_is_refused, .loops = 3)
{
    ck_assert_int_eq(wire_verdict(frame, build_tree(IMPOSSIBLE[_i]), &v), HS_WIRE_PAYLOAD);
}
