/* The JSON writer places its commas, and makes a valid string of any bytes. */
/* test: group=waiting load=50 jobs=quick,asan */
#include "hs_test.h"

#include "hearsay/json.h"

static struct hs_buffer out;

static void teardown(void)
{
    hs_buffer_free(&out);
}

TEST(commas_separate_values_at_each_depth)
{
    hs_json_open(&out, NULL, '{');
    hs_json_open(&out, "a", '[');
    hs_json_int(&out, NULL, -1);
    hs_json_string(&out, NULL, "[");
    hs_json_open(&out, NULL, '{');
    hs_json_close(&out, '}');
    hs_json_string(&out, NULL, NULL);
    hs_json_plain_text(&out, "<\"", 2);
    hs_json_close(&out, ']');
    hs_json_key(&out, "b");
    hs_buffer_printf(&out, "%.1f", 0.5);
    hs_json_uint(&out, "\"", UINT64_MAX);
    hs_json_key(&out, "");
    hs_json_bool(&out, NULL, false);
    hs_json_text(&out, "e", "\0", 1);
    hs_json_close(&out, '}');
    ck_assert_str_eq(out.p, "{\"a\":[-1,\"[\",{},null,\"<\\\"\"],\"b\":0.5,"
                            "\"\\\"\":18446744073709551615,\"\":false,\"e\":\"\\u0000\"}");
}

static const struct {
    const char *text, *json;
} strings[] = {
    {"", "\"\""},
    {"plain", "\"plain\""},
    {"\"\\", "\"\\\"\\\\\""},
    {"</script>&", "\"\\u003c/script\\u003e\\u0026\""},
    {"a\n\x01\x7f", "\"a\\u000a\\u0001\\u007f\""},
    {"\xc3\xbc\xff\xc3", "\"\xc3\xbc\\ufffd\\ufffd\""},
    {"\xed\xa0\x80z", "\"\\ufffd\\ufffd\\ufffdz\""},
};

TEST(a_string_is_escaped_and_invalid_utf8_is_replaced, .loops = ROWS(strings))
{
    hs_json_string(&out, NULL, strings[_i].text);
    ck_assert_str_eq(out.p, strings[_i].json);
}

/* By RFC 8259, and without markup. */
static bool is_string(const char *p, size_t n)
{
    size_t i = 1;
    for (size_t len; i < n - 1; i += len) {
        len = hs_utf8_len(p + i, n - 1 - i);
        if (len == 0 || (uint8_t)p[i] < ' ' || strchr("\"<>&", p[i]) != NULL)
            return false;
        if (p[i] == '\\' && p[i + 1] == 'u' && strspn(p + i + 2, "0123456789abcdef") >= 4)
            len = 6;
        else if (p[i] == '\\' && (p[i + 1] == '"' || p[i + 1] == '\\'))
            len = 2;
        else if (p[i] == '\\')
            return false;
    }
    return p[0] == '"' && i == n - 1 && p[i] == '"';
}

TEST(any_bytes_give_a_valid_string)
{
    struct hs_prng random;
    char bytes[24];
    hs_prng_seed(&random, 1);
    for (int round = 0; round < 20000; round++) {
        size_t n = hs_prng_below(&random, sizeof(bytes) + 1);
        for (size_t i = 0; i < n; i++)
            bytes[i] = (char)hs_prng_next(&random);
        out.n = 0;
        hs_json_text(&out, NULL, bytes, n);
        if (!is_string(out.p, out.n))
            ck_abort_msg("%s", out.p);
    }
}

TEST(a_full_buffer_fails)
{
    for (size_t size = 1; size <= sizeof("[\"a\\\\\",1]"); size++) {
        struct hs_buffer b = hs_buffer_fixed(malloc(size), size);
        hs_json_open(&b, NULL, '[');
        hs_json_string(&b, NULL, "a\\");
        hs_json_int(&b, NULL, 1);
        hs_json_close(&b, ']');
        ck_assert(b.failed == (size < sizeof("[\"a\\\\\",1]")));
        free(b.p);
    }
}

FIXTURE(.teardown = teardown);
