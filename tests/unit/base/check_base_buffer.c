/* A growing buffer cuts nothing, and a fixed buffer cuts as snprintf() does. */
/* test: group=waiting load=50 jobs=quick,asan */
#include "hs_test.h"

#include "hearsay/buffer.h"

TEST(a_growing_buffer_keeps_pieces_of_any_length)
{
    static char word[5001];
    for (size_t n = 900; n < sizeof(word); n += n < 1100 ? 1 : 41) {
        struct hs_buffer b = {0};
        memset(word, 'x', n);
        word[n] = '\0';
        hs_buffer_printf(&b, "a%s%d", word, 1);
        hs_buffer_printf(&b, "%s", "");
        hs_buffer_puts(&b, word);
        hs_buffer_put(&b, "c", 1);
        ck_assert(!b.failed && b.n == 2 * n + 3 && strlen(b.p) == b.n && b.n < b.max);
        ck_assert(b.p[0] == 'a' && b.p[n + 1] == '1' && b.p[n + 2] == 'x' && b.p[b.n - 1] == 'c');
        hs_buffer_free(&b);
    }
}

TEST(an_empty_piece_gives_an_empty_string)
{
    struct hs_buffer b = {0};
    hs_buffer_put(&b, NULL, 0);
    ck_assert_str_eq(b.p, "");
    hs_buffer_free(&b);
}

TEST(a_fixed_buffer_cuts_like_snprintf)
{
    static const char whole[] = "ab-12cd345";
    char wanted[sizeof(whole) + 1];
    for (size_t size = 1; size <= sizeof(wanted); size++) {
        char *p = malloc(size);
        struct hs_buffer b = hs_buffer_fixed(p, size);
        hs_buffer_puts(&b, "ab");
        hs_buffer_put_int(&b, -12);
        hs_buffer_printf(&b, "%s", "cd");
        hs_buffer_put_uint(&b, 345);
        ck_assert(b.failed == ((size_t)snprintf(wanted, size, "%s", whole) >= size));
        ck_assert_str_eq(p, wanted);
        ck_assert_uint_eq(b.n, strlen(wanted));
        free(p);
    }
}

TEST(numbers_have_their_whole_range)
{
    struct hs_buffer b = {0};
    hs_buffer_put_int(&b, 0);
    hs_buffer_put_int(&b, INT64_MIN);
    hs_buffer_puts(&b, " ");
    hs_buffer_put_uint(&b, UINT64_MAX);
    ck_assert_str_eq(b.p, "0-9223372036854775808 18446744073709551615");
    hs_buffer_free(&b);
}

static bool refuse(struct hs_quota *q, size_t bytes)
{
    (void)q;
    (void)bytes;
    return false;
}

TEST(a_refused_growth_keeps_the_text_and_drops_all_later_pieces, .loops = 2)
{
    static char large[5000];
    struct hs_buffer b = {0};
    hs_buffer_puts(&b, "kept");
    b.quota = &(struct hs_quota){refuse};
    if (_i == 0)
        hs_buffer_put(&b, large, sizeof(large));
    else
        hs_buffer_printf(&b, "%5000d", 1);
    hs_buffer_puts(&b, "x");
    hs_buffer_printf(&b, "y");
    ck_assert(b.failed && b.n == 4);
    ck_assert_str_eq(b.p, "kept");
    hs_buffer_free(&b);
}
