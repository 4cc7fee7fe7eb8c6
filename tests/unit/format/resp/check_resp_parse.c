/* Client bytes into commands: the same however they are cut, within the limits,
 * with the stock server's words for what is wrong. */
/* test: group=compute jobs=quick,asan */
#include "hearsay/resp.h"
#include "hs_test.h"

#include <stdio.h>
#include <string.h>

static struct hs_resp_parser parser;
static char seen[4096];

static void setup(void)
{
    hs_resp_init(&parser);
    seen[0] = '\0';
}

static void teardown(void)
{
    hs_resp_fini(&parser);
}

/* Takes all whole commands and writes them down as [a][b];  */
static enum hs_resp_err take(void)
{
    enum hs_resp_err e;
    while ((e = hs_resp_next(&parser)) == HS_RESP_OK) {
        for (size_t i = 0; i < parser.args_n; i++) {
            size_t n = strlen(seen);
            snprintf(seen + n, sizeof(seen) - n, "[%.*s]", (int)parser.args[i].n, parser.args[i].p);
        }
        strcat(seen, ";");
    }
    return e;
}

static enum hs_resp_err feed(const char *p, size_t n)
{
    ck_assert(hs_resp_feed(&parser, p, n));
    return take();
}

static enum hs_resp_err feed_text(const char *text)
{
    return feed(text, strlen(text));
}

static const char pipeline[] =
    "*2\r\n$4\r\nECHO\r\n$3\r\na\r\n\r\nping  \"x y\" 'z'\r\n\r\n*0\r\n*-1\r\n"
    "*3\r\n$0\r\n\r\n$1\r\n*\r\n$12\r\n0123456789ab\r\nquit\n";
static const char commands[] = "[ECHO][a\r\n];[ping][x y][z];[][*][0123456789ab];[quit];";

TEST(every_cut_in_three_gives_the_same_commands)
{
    size_t n = sizeof(pipeline) - 1;
    for (size_t a = 0; a <= n; a++) {
        for (size_t b = a; b <= n; b++) {
            seen[0] = '\0';
            feed(pipeline, a);
            feed(pipeline + a, b - a);
            ck_assert_int_eq(feed(pipeline + b, n - b), HS_RESP_MORE);
            ck_assert_str_eq(seen, commands);
        }
    }
}

TEST(single_bytes_give_the_same_commands)
{
    for (size_t i = 0; i < sizeof(pipeline) - 1; i++)
        ck_assert_int_eq(feed(pipeline + i, 1), HS_RESP_MORE);
    ck_assert_str_eq(seen, commands);
}

/* The buffer fills up while a line is incomplete, so what is left of it moves to
 * the start, and how far it was searched must move with it. */
TEST(moving_an_incomplete_line_loses_nothing)
{
    ck_assert(hs_resp_feed(&parser, "p", 1));
    for (int i = 0; i < 2000; i++) {
        ck_assert_int_eq(hs_resp_next(&parser), HS_RESP_MORE);
        ck_assert(hs_resp_feed(&parser, "ing\np", 5));
        ck_assert_int_eq(hs_resp_next(&parser), HS_RESP_OK);
        ck_assert_uint_eq(parser.args_n, 1);
        ck_assert_str_eq(parser.args[0].p, "ping");
    }
    ck_assert_uint_le(parser.cap, 512);
}

TEST(an_idle_parser_holds_no_memory)
{
    feed_text("*1\r\n$4\r\nping\r\n");
    ck_assert_ptr_null(parser.buf);
    ck_assert_ptr_null(parser.args);
    feed_text("*1\r\n$4\r\npi");
    ck_assert_ptr_nonnull(parser.buf);
}

TEST(what_is_announced_takes_no_memory)
{
    ck_assert_int_eq(feed_text("*1048576\r\n$536870912\r\nx"), HS_RESP_MORE);
    ck_assert_uint_lt(parser.cap, 4096);
    ck_assert_uint_lt(parser.args_cap, 64);
}

static const struct {
    const char *bytes, *text;
    bool limited;
} bad[] = {
    {"*a\r\n", "Protocol error: invalid multibulk length", false},
    {"*1048577\r\n", "Protocol error: invalid multibulk length", false},
    {"*01\r\n", "Protocol error: invalid multibulk length", false},
    {"*\r\n", "Protocol error: invalid multibulk length", false},
    {"*1/\r\n", "Protocol error: invalid multibulk length", false},
    {"*1\r\nxyz\r\n", "Protocol error: expected '$', got 'x'", false},
    {"*1\r\n$-1\r\n", "Protocol error: invalid bulk length", false},
    {"*1\r\n$536870913\r\n", "Protocol error: invalid bulk length", false},
    {"*1\r\n$99999999999999999999\r\n", "Protocol error: invalid bulk length", false},
    {"*-\r\n", "Protocol error: invalid multibulk length", false},
    {"*-0\r\n", "Protocol error: invalid multibulk length", false},
    {"*-1000000000000000000\r\n", "Protocol error: invalid multibulk length", false},
    {"*11\r\n", "Protocol error: unauthenticated multibulk length", true},
    {"*1\r\n$16385\r\n", "Protocol error: unauthenticated bulk length", true},
    {"ping \"a\r\n", "Protocol error: unbalanced quotes in request", false},
    {"ping \"a\"b\r\n", "Protocol error: unbalanced quotes in request", false},
};

TEST(bad_bytes_are_named, .loops = ROWS(bad))
{
    char text[128];
    parser.limited = bad[_i].limited;
    enum hs_resp_err e = feed_text(bad[_i].bytes);
    size_t n = hs_resp_err_text(&parser, e, text, sizeof(text));
    ck_assert_str_eq(text, bad[_i].text);
    ck_assert_uint_eq(n, strlen(text));
}

TEST(limits_hold_to_the_byte)
{
    ck_assert_int_eq(feed_text("*1048576\r\n$536870912\r\n"), HS_RESP_MORE);
    hs_resp_fini(&parser);
    parser.limited = true;
    ck_assert_int_eq(feed_text("*10\r\n$16384\r\n"), HS_RESP_MORE);
}

static enum hs_resp_err feed_run(const char *before, size_t n)
{
    char *run = malloc(n);
    memset(run, '1', n);
    feed_text(before);
    enum hs_resp_err e = feed(run, n);
    free(run);
    return e;
}

TEST(endless_lines_are_refused)
{
    ck_assert_int_eq(feed_run("", HS_RESP_INLINE_MAX), HS_RESP_MORE);
    ck_assert_int_eq(feed_text("1"), HS_RESP_ERR_TOO_BIG_INLINE);
    hs_resp_fini(&parser);
    ck_assert_int_eq(feed_run("*", HS_RESP_INLINE_MAX), HS_RESP_ERR_TOO_BIG_COUNT_STRING);
    hs_resp_fini(&parser);
    ck_assert_int_eq(feed_run("*1\r\n$", HS_RESP_INLINE_MAX), HS_RESP_ERR_TOO_BIG_BULK_STRING);
}

TEST(a_big_argument_in_small_pieces_arrives_whole)
{
    enum { N = 300000 };
    char piece[100];
    memset(piece, 'v', sizeof(piece));
    feed_text("*2\r\n$3\r\nkey\r\n$300000\r\n");
    for (size_t i = 0; i < N / sizeof(piece); i++) {
        ck_assert(hs_resp_feed(&parser, piece, sizeof(piece)));
        ck_assert_int_eq(hs_resp_next(&parser), HS_RESP_MORE);
    }
    ck_assert(hs_resp_feed(&parser, "\r\n", 2));
    ck_assert_int_eq(hs_resp_next(&parser), HS_RESP_OK);
    ck_assert_uint_eq(parser.args_n, 2);
    ck_assert_mem_eq(parser.args[0].p, "key", 3);
    ck_assert_uint_eq(parser.args[1].n, N);
    ck_assert_int_eq(parser.args[1].p[N - 1], 'v');
}

TEST(what_is_no_error_has_no_text)
{
    const enum hs_resp_err none[] = {HS_RESP_OK, HS_RESP_MORE, HS_RESP_ERR_QUERY_LIMIT + 1,
                                     (enum hs_resp_err)99};
    char text[8] = "old";

    for (size_t i = 0; i < sizeof(none) / sizeof(none[0]); i++) {
        ck_assert_uint_eq(hs_resp_err_text(&parser, none[i], text, sizeof(text)), 0);
        ck_assert_str_eq(text, "");
    }
    ck_assert_uint_eq(hs_resp_err_text(&parser, HS_RESP_OK, NULL, 0), 0);
}

TEST(a_line_may_end_without_a_carriage_return_and_may_be_nothing_else)
{
    ck_assert_int_eq(feed_text("\n\r\nping\n"), HS_RESP_MORE);
    ck_assert_str_eq(seen, "[ping];");
}

TEST(more_than_a_query_may_hold_is_not_taken)
{
    ck_assert(hs_resp_feed(&parser, "x", 1));
    ck_assert(!hs_resp_feed(&parser, "y", HS_RESP_QUERY_MAX));
    ck_assert(hs_resp_feed(&parser, "", 0));
}

TEST(limited_survives_being_idle)
{
    parser.limited = true;
    feed_text("ping\r\n");
    ck_assert(parser.limited);
}

/* Every command is put back when it comes for the first time, and what is fed next
 * makes the buffer grow and move. */
TEST(a_command_that_was_put_back_comes_again_whatever_is_fed_meanwhile)
{
    static const char *const cases[] = {"one \"t w o\"\n", "*2\r\n$5\r\nthree\r\n$0\r\n\r\n"};
    static char big[1200];

    memset(big, 'b', sizeof(big));
    for (size_t i = 0; i < 2; i++) {
        seen[0] = '\0';
        ck_assert(hs_resp_feed(&parser, cases[i], strlen(cases[i])));
        for (int k = 0; k < 3; k++) {
            ck_assert_int_eq(hs_resp_next(&parser), HS_RESP_OK);
            hs_resp_put_back(&parser);
            ck_assert(hs_resp_feed(&parser, big, sizeof(big)));
        }
        ck_assert_int_eq(hs_resp_next(&parser), HS_RESP_OK);
        ck_assert_uint_eq(parser.args_n, 2);
        ck_assert_mem_eq(parser.args[0].p, i == 0 ? "one" : "three", i == 0 ? 3 : 5);
        ck_assert_mem_eq(parser.args[1].p, "t w o", i == 0 ? 5 : 0);
        ck_assert_uint_eq(parser.args[1].n, i == 0 ? 5 : 0);
        ck_assert_int_eq(feed_text("\n"), HS_RESP_MORE);
        ck_assert_uint_eq(parser.len, 0);
    }
}

TEST(an_error_is_given_again_and_nothing_after_it)
{
    feed_text("ping\n*x\r\nping\n");
    ck_assert_str_eq(seen, "[ping];");
    ck_assert_int_eq(hs_resp_next(&parser), HS_RESP_ERR_MULTIBULK_LENGTH);
    ck_assert_int_eq(feed_text("*1\r\n$4\r\nping\r\n"), HS_RESP_ERR_MULTIBULK_LENGTH);
}

TEST(a_command_may_reach_the_query_limit)
{
    parser.query_max = 4 + 7 + 9; /* two lines and the last argument */
    ck_assert_int_eq(
        feed_text("*-999999999999999999\r\nping\n*2\r\n$1\r\na\r\n$9\r\n123456789\r\n"),
        HS_RESP_MORE);
    ck_assert_str_eq(seen, "[ping];[a][123456789];");
    ck_assert_int_eq(feed_text("*2\r\n$1\r\na\r\n$10\r\n"), HS_RESP_ERR_QUERY_LIMIT);
}

TEST(the_buffer_doubles_only_when_the_kept_bytes_do_not_fit)
{
    static const size_t steps[][2] = {{512, 512}, {1, 1024}, {1535, 2048}};
    static char line[2048];
    memset(line, 'x', sizeof(line));
    ck_assert(hs_resp_feed(&parser, "", 0) && parser.buf == NULL);
    ck_assert_int_eq(feed_text("ping\nx"), HS_RESP_MORE);
    const char *first = parser.buf;
    ck_assert_int_eq(feed(line, 511), HS_RESP_MORE);
    ck_assert(parser.buf == first && parser.len == 512);
    hs_resp_fini(&parser);
    for (size_t i = 0; i < 3; i++) {
        ck_assert_int_eq(feed(line, steps[i][0]), HS_RESP_MORE);
        ck_assert_uint_eq(parser.cap, steps[i][1]);
    }
}

/* A buffer of 4096 bytes shrinks if the kept bytes and 512 more need less than a quarter. */
TEST(trimming_frees_or_shrinks_a_mostly_consumed_buffer, .loops = 4)
{
    static const size_t cases[][2] = {{0, 0}, {1, 513}, {511, 1023}, {512, 4096}};
    static char line[3000];
    memset(line, 'x', sizeof(line));
    ck_assert(hs_resp_feed(&parser, line, sizeof(line)) && hs_resp_feed(&parser, "\n", 1));
    ck_assert(hs_resp_feed(&parser, line, cases[_i][0]));
    ck_assert_int_eq(hs_resp_next(&parser), HS_RESP_OK);
    hs_resp_trim(&parser);
    ck_assert_uint_eq(parser.cap, cases[_i][1]);
    feed_text("y\n");
    ck_assert_uint_eq(strlen(seen), cases[_i][0] + strlen("[y];"));
}

TEST(trimming_keeps_an_error)
{
    ck_assert(hs_resp_feed(&parser, "ping\n", 5));
    ck_assert_int_eq(hs_resp_next(&parser), HS_RESP_OK);
    parser.err = HS_RESP_ERR_MEMORY;
    hs_resp_trim(&parser);
    ck_assert_int_eq(hs_resp_next(&parser), HS_RESP_ERR_MEMORY);
}

TEST(a_command_may_have_any_number_of_one_letter_words, .loops = 2)
{
    for (size_t n = 1; n <= 40; n++) {
        char head[16];
        snprintf(head, sizeof(head), "*%zu\r\n", n);
        feed_text(_i == 0 ? "" : head);
        for (size_t k = 1; k < n; k++)
            feed_text(_i == 0 ? "a " : "$1\r\na\r\n");
        ck_assert(hs_resp_feed(&parser, _i == 0 ? "z\n" : "$1\r\nz\r\n", _i == 0 ? 2 : 7));
        ck_assert_int_eq(hs_resp_next(&parser), HS_RESP_OK);
        ck_assert(parser.args_n == n && parser.args[n - 1].p[0] == 'z');
        ck_assert(parser.args_cap >= n && parser.args_cap <= (n <= 8 ? 8 : 2 * n - 2));
        ck_assert_int_eq(hs_resp_next(&parser), HS_RESP_MORE);
    }
}

FIXTURE(.setup = setup, .teardown = teardown);
