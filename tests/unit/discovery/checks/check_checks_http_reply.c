/* The end and the result of an HTTP reply do not depend on how the bytes arrive. */
#include "checks_int.h"
#include "hs_test.h"

#define OK "HTTP/1.1 200 OK\r\n"
#define CHUNKED OK "transfer-encoding: Chunked\r\nContent-Length: 1\r\n\r\n"

static const struct {
    const char *reply;
    bool needs_close;
    uint16_t result;
} cases[] = {
    {OK "Content-Length: 2\r\n\r\nok", false, HS_CHECK_PASSED},
    {OK "content-length:0\n\n", false, HS_CHECK_PASSED},
    {"HTTP/1.0 299\r\n\r\nbody", true, HS_CHECK_PASSED},
    {"HTTP/1.1 103 Hints\r\n\r\nHTTP/1.1 204 None\r\n\r\n", false, HS_CHECK_PASSED},
    {CHUNKED "a;x=y\r\n0123456789\r\n0\r\n\r\n", false, HS_CHECK_PASSED},
    {CHUNKED "5\r\n0\r\n\r\n", true, HS_CHECK_CLOSED},
    {CHUNKED "x\r\n", false, HS_CHECK_NOT_HTTP},
    {OK "Content-Length: 3\r\n\r\nok", true, HS_CHECK_CLOSED},
    {OK "Content-Length: 4194305\r\n", false, HS_CHECK_TOO_LONG},
    {OK, true, HS_CHECK_CLOSED},
    {"HTTP/1.1 301 Moved\r\nContent-Length: 0\r\n\r\n", false, 301},
    {"HTTP/1.1 000 Zero\r\n\r\n", false, HS_CHECK_NOT_HTTP},
    {"HTTP/1.1 2000\r\n\r\n", false, HS_CHECK_NOT_HTTP},
    {"SSH-2.0", false, HS_CHECK_NOT_HTTP},
};

START_TEST(a_reply_is_read_in_pieces_of_any_size)
{
    size_t n = strlen(cases[_i].reply);
    for (size_t piece = 1; piece <= n; piece++) {
        struct http_reply r = {0};
        uint16_t result = CHECK_RUNS;
        for (size_t at = 0; at < n && result == CHECK_RUNS; at += piece)
            result = http_reply_read(&r, cases[_i].reply + at, piece < n - at ? piece : n - at);
        ck_assert((result == CHECK_RUNS) == cases[_i].needs_close);
        if (cases[_i].needs_close)
            result = http_reply_read(&r, "", 0);
        ck_assert_uint_eq(result, cases[_i].result);
    }
}
END_TEST

int main(void)
{
    Suite *s = suite_create("http_reply");
    TCase *t = tcase_create("all");
    tcase_add_loop_test(t, a_reply_is_read_in_pieces_of_any_size, 0,
                        sizeof(cases) / sizeof(cases[0]));
    suite_add_tcase(s, t);
    return hs_test_main(s);
}
