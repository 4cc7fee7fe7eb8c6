/* The reply reader: the same replies however the bytes are split, within its limit. */
/* test: group=compute jobs=quick,asan */
#include "hearsay/resp.h"
#include "hs_test.h"

#include <stdio.h>
#include <string.h>

#define COUNT(a) ((int)(sizeof(a) / sizeof((a)[0])))
#define TEN "0123456789"

static char seen[4096];

static void describe(struct hs_reply r)
{
    struct hs_reply element;
    char *end = seen + strlen(seen);
    if (r.type == HS_REPLY_ARRAY) {
        strcat(seen, "[");
        while (hs_reply_shift(&r, &element))
            describe(element);
        strcat(seen, "]");
    } else if (r.type == HS_REPLY_INTEGER) {
        sprintf(end, ":%lld", (long long)r.number);
    } else {
        sprintf(end, "%c%.*s", r.type, (int)r.n, r.text);
    }
    strcat(seen, r.is_cut ? "... " : " ");
}

static const char *read_all(const char *bytes, size_t piece, size_t max)
{
    struct hs_reply_reader r;
    struct hs_reply reply;
    enum hs_reply_status status = HS_REPLY_MORE;
    seen[0] = '\0';
    hs_reply_init(&r, max);
    for (size_t left = strlen(bytes), n; left > 0 && status == HS_REPLY_MORE; left -= n) {
        char *room = hs_reply_room(&r, &n);
        ck_assert(n > 0 && r.cap <= max);
        n = n < piece ? n : piece;
        n = n < left ? n : left;
        memcpy(room, bytes, n);
        bytes += n;
        hs_reply_add(&r, n);
        while ((status = hs_reply_next(&r, &reply)) == HS_REPLY_OK)
            describe(reply);
    }
    if (status == HS_REPLY_INVALID) {
        ck_assert_int_eq(hs_reply_next(&r, &reply), HS_REPLY_INVALID);
        strcat(seen, "invalid");
    }
    hs_reply_fini(&r);
    return seen;
}

static const struct {
    const char *bytes, *replies;
} streams[] = {
    {"+OK\r\n-ERR no\r\n:-7\r\n+\r\n", "+OK -ERR no :-7 + "},
    {"$0\r\n\r\n$4\r\na\r\nb\r\n$-1\r\n*-1\r\n*0\r\n", "$ $a\r\nb _ _ [] "},
    {"*3\r\n$1\r\na\r\n*2\r\n:1\r\n*0\r\n$-1\r\n+x\r\n", "[$a [:1 [] ] _ ] +x "},
    {":9223372036854775807\r\n:-9223372036854775808\r\n",
     ":9223372036854775807 :-9223372036854775808 "},
    {"*2\r\n:1\r\n", ""},
    {"$536870912\r\nabc", ""},
    /* At the limit of 64 bytes, and past it. */
    {"$57\r\n" TEN TEN TEN TEN TEN "0123456\r\n", "$" TEN TEN TEN TEN TEN "0123456 "},
    {"$58\r\n" TEN TEN TEN TEN TEN "01234567\r\n:1\r\n", "$" TEN TEN TEN TEN TEN "01234567... :1 "},
    {"$70\r\n" TEN TEN TEN TEN TEN TEN TEN "\r\n:1\r\n",
     "$" TEN TEN TEN TEN TEN "012345678... :1 "},
    {"*2\r\n:5\r\n+" TEN TEN TEN TEN TEN TEN "\r\n:1\r\n", "[:5 ]... :1 "},
    {"+OK\r\nHTTP/1.1 400\r\n", "+OK invalid"},
    {"+a\n", "invalid"},
    {"+a\rb", "invalid"},
    {":\r\n", "invalid"},
    {":-\r\n", "invalid"},
    {":1x\r\n", "invalid"},
    {":9223372036854775808\r\n", "invalid"},
    {":000000000000000000001\r\n", "invalid"},
    {"$-2\r\n", "invalid"},
    {"$1\r\nab\r\n", "invalid"},
    {"$536870913\r\n", "invalid"},
    {"*2147483648\r\n", "invalid"},
    {"%1\r\n", "invalid"},
    {"*2147483647\r\n", ""},
    {":00000000000000000001\r\n:0\r\n", ":1 :0 "},
    {":-9223372036854775809\r\n", "invalid"},
    {":1\rx", "invalid"},
};

TEST(replies_do_not_depend_on_how_bytes_arrive, .loops = COUNT(streams))
{
    for (size_t piece = 1; piece <= 100; piece++)
        ck_assert_str_eq(read_all(streams[_i].bytes, piece, 64), streams[_i].replies);
}

TEST(the_buffer_grows_with_received_bytes_only)
{
    struct hs_reply_reader r;
    struct hs_reply reply;
    size_t n, left = 5000000;
    hs_reply_init(&r, 64 << 20);
    hs_reply_add(&r, (size_t)sprintf(hs_reply_room(&r, &n), "$%zu\r\n", left));
    for (; left > 0; left -= n) {
        ck_assert_int_eq(hs_reply_next(&r, &reply), HS_REPLY_MORE);
        ck_assert_uint_le(r.cap, 8192 + 2 * r.len);
        char *room = hs_reply_room(&r, &n);
        n = n < left ? n : left;
        memset(room, 'x', n);
        hs_reply_add(&r, n);
    }
    ck_assert_int_eq(hs_reply_next(&r, &reply), HS_REPLY_MORE);
    hs_reply_add(&r, (size_t)sprintf(hs_reply_room(&r, &n), "\r\n"));
    ck_assert_int_eq(hs_reply_next(&r, &reply), HS_REPLY_OK);
    ck_assert(reply.n == 5000000 && !reply.is_cut);
    ck_assert(hs_reply_starts(&reply, "xxx") && !hs_reply_equals(&reply, "xxx"));
    hs_reply_fini(&r);
}

TEST(an_endless_line_is_invalid)
{
    struct hs_reply_scan s = {0};
    size_t used;
    ck_assert_int_eq(hs_reply_scan(&s, "+", 1, &used), HS_REPLY_MORE);
    for (int i = 0; i < HS_RESP_INLINE_MAX; i++)
        ck_assert_int_eq(hs_reply_scan(&s, "x", 1, &used), HS_REPLY_MORE);
    ck_assert_int_eq(hs_reply_scan(&s, "x", 1, &used), HS_REPLY_INVALID);
}

TEST(the_scanner_stops_at_the_end_of_each_reply)
{
    struct hs_reply_scan s = {0};
    size_t used;
    ck_assert_int_eq(hs_reply_scan(&s, "*1\r\n:1\r\n+OK\r\n", 13, &used), HS_REPLY_OK);
    ck_assert(used == 8 && s.len == 8);
    ck_assert_int_eq(hs_reply_scan(&s, "+OK\r\n", 5, &used), HS_REPLY_OK);
    ck_assert(used == 5 && s.len == 5);
}

TEST(a_reader_keeps_at_least_64_bytes_and_its_limit_for_the_next_connection, .loops = 3)
{
    static const size_t limits[][2] = {{0, 64}, {65, 65}, {100000, 8192}};
    struct hs_reply_reader r;
    struct hs_reply reply, element;
    size_t n;
    hs_reply_init(&r, limits[_i][0]);
    for (int connection = 0; connection < 2; connection++) {
        ck_assert_int_eq(hs_reply_next(&r, &reply), HS_REPLY_MORE);
        memcpy(hs_reply_room(&r, &n), "$4\r\n:1\r\n\r\n*2\r\n", 14);
        ck_assert_uint_eq(n, limits[_i][1]);
        hs_reply_add(&r, 14);
        ck_assert_int_eq(hs_reply_next(&r, &reply), HS_REPLY_OK);
        ck_assert(hs_reply_equals(&reply, ":1\r\n") && !hs_reply_equals(&reply, ":2\r\n"));
        ck_assert(!hs_reply_starts(&reply, ":1\r\n\r") && !hs_reply_shift(&reply, &element));
        ck_assert_int_eq(hs_reply_next(&r, &reply), HS_REPLY_MORE);
        hs_reply_fini(&r);
    }
}
