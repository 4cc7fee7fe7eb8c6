/* check_guard_io_messages.c - the text of the messages between guards. */
/* test: group=waiting load=50 jobs=quick,asan */
#include "guard_io_int.h"
#include "hs_test.h"

#include <string.h>

static struct hs_node_id id(char c)
{
    struct hs_node_id v;
    memset(v.hex, c, sizeof(v.hex));
    return v;
}

TEST(a_question_is_understood_as_it_was_meant)
{
    struct hs_guard_question to, from = {
                                     .verb = HS_GUARD_GRANT,
                                     .asker = id('a'),
                                     .master = id('b'),
                                     .pause = {.number = 7, .left_ms = 1500, .reason = "new disks"},
                                 };
    static const char *const words[QUESTION_ARGS] = {"grant",
                                                     "aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa",
                                                     "bbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbb",
                                                     "-",
                                                     "7",
                                                     "1500",
                                                     "new disks"};
    char lines[2][HS_CHANNEL_TEXT_LEN];
    struct hs_arg args[QUESTION_ARGS], again[QUESTION_ARGS];
    ck_assert(guard_io_split(lines[0], guard_io_put_question(lines[0], &from), args));
    ck_assert(guard_io_get_question(args, QUESTION_ARGS, &to));
    ck_assert(guard_io_split(lines[1], guard_io_put_question(lines[1], &to), again));
    for (size_t i = 0; i < QUESTION_ARGS; i++) {
        ck_assert_uint_eq(args[i].n, strlen(words[i]));
        ck_assert_mem_eq(args[i].p, words[i], args[i].n);
        ck_assert_uint_eq(again[i].n, args[i].n);
        ck_assert_mem_eq(again[i].p, words[i], again[i].n);
    }
    ck_assert(!guard_io_get_question(args, QUESTION_ARGS - 1, &to));
    args[1].n--;
    ck_assert(!guard_io_get_question(args, QUESTION_ARGS, &to));
}

TEST(an_answer_is_understood_as_it_was_meant)
{
    char text[HS_CHANNEL_TEXT_LEN], again[HS_CHANNEL_TEXT_LEN];
    struct hs_guard_answer to, from = {
                                   .word = HS_GUARD_WORD_ALIVE,
                                   .id = id('c'),
                                   .acts = true,
                                   .guards = 5,
                                   .pause = {.number = 3, .left_ms = 9, .reason = "a b  c"},
                                   .zone = "eu-1a",
                               };
    guard_io_put_answer(text, &from);
    ck_assert_str_eq(text,
                     "alive cccccccccccccccccccccccccccccccccccccccc acts 5 3 9 a b  c\neu-1a");
    ck_assert(guard_io_get_answer(text, strlen(text), &to));
    guard_io_put_answer(again, &to);
    ck_assert_str_eq(again, text);
    for (size_t n = 0; n < 50; n++)
        ck_assert(!guard_io_get_answer(text, n, &to));
    from.is_hindered = true;
    guard_io_put_answer(text, &from);
    ck_assert_str_eq(strchr(text, '\n'), "\neu-1a hindered");
    ck_assert(!to.is_hindered && guard_io_get_answer(text, strlen(text), &to) && to.is_hindered);
    ck_assert_str_eq(to.zone, "eu-1a");
    *strchr(text, '\n') = '\0'; /* of a guard that does not tell its zone */
    ck_assert(guard_io_get_answer(text, strlen(text), &to));
    ck_assert_str_eq(to.zone, "");
    ck_assert_str_eq(to.pause.reason, "a b  c");
}

/* Release 1.10.0 compares all that follows the zone with " hindered". */
TEST(a_guard_names_its_grace_unless_it_is_hindered, .loops = 2)
{
    char text[HS_CHANNEL_TEXT_LEN];
    struct hs_guard_answer sent = {.restart_grace_ms = 3000, .is_hindered = _i, .zone = "a"}, got;
    memset(sent.id.hex, 'a', HS_ID_LEN);
    guard_io_put_answer(text, &sent);
    ck_assert_str_eq(strchr(text, '\n'), _i ? "\na hindered" : "\na grace=3000");
    ck_assert(guard_io_get_answer(text, strlen(text), &got));
    ck_assert_uint_eq(got.restart_grace_ms, _i ? 0 : 3000);
}
