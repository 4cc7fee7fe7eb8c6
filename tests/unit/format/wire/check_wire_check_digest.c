/* check_wire_check_digest.c - the extension about all members: what is written of it passes
 * the check, and nothing passes whose entries would be read past their end.
 */
/* test: group=compute jobs=quick,asan */
#include "hearsay/wire.h"
#include "hs_test.h"
#include "wire_walk.h"

enum { DIRT = 0xa5, MEMBERS_MAX = 40 };

static uint8_t buf[HS_HDR_LEN + 16 + (MEMBERS_MAX + 2) * HS_DIGEST_ENTRY_LEN];
static struct hs_view v;

/* The only extension of a good frame in buf. */
static struct hs_ext digest(uint32_t len)
{
    struct hs_ext ext;

    ck_assert_int_eq(wire_verdict(buf, len, &v), HS_WIRE_OK);
    ck_assert_int_eq(hs_wire_check(buf, len, &v), HS_WIRE_OK); /* the other view was of a copy */
    ck_assert_uint_eq(v.ext_n, 1);
    uint32_t off = v.ext_off;
    ck_assert(hs_wire_ext_next(&v, &off, &ext));
    return ext;
}

/* A PING with a digest of n members; its length. */
static uint32_t build(uint16_t n)
{
    struct hs_hdr h = {.myip = "", .port = 7000, .cport = 17000, .flags = HS_NODE_MASTER};
    uint32_t len = HS_HDR_LEN + hs_wire_ext_digest_len(n);

    memset(buf, DIRT, sizeof(buf));
    memset(h.sender.hex, 'a', HS_ID_LEN);
    hs_wire_build_hdr(buf, &h);
    uint8_t *entries = hs_wire_put_ext_digest(buf + HS_HDR_LEN, 1700000000, n);
    ck_assert_ptr_eq(entries, buf + HS_HDR_LEN + HS_X_DATA + HS_X_DIGEST_ENTRIES);
    for (uint32_t i = 0; i < n; i++)
        hs_put32(entries + i * HS_DIGEST_ENTRY_LEN, 0x00010000U + i);
    hs_wire_finish(buf, HS_MSG_PING, 0, 1, len);
    return len;
}

TEST(a_digest_of_any_number_is_whole_and_passes_the_check, .loops = MEMBERS_MAX)
{
    uint32_t len = build((uint16_t)_i);
    uint32_t padding = _i % 2 == 0 ? 0 : HS_DIGEST_ENTRY_LEN;
    struct hs_ext ext = digest(len);

    ck_assert_uint_eq(ext.type, HS_EXT_DIGEST);
    ck_assert_uint_eq(ext.len, HS_X_DIGEST_ENTRIES + (uint32_t)_i * HS_DIGEST_ENTRY_LEN + padding);
    ck_assert_uint_eq(hs_get32(ext.data + HS_X_DIGEST_WALL), 1700000000);
    ck_assert_int_eq(hs_get16(ext.data + HS_X_DIGEST_COUNT), _i);
    for (uint32_t i = ext.len - padding; i < ext.len; i++)
        ck_assert_uint_eq(ext.data[i], 0); /* and not what was there before */
    ck_assert_uint_eq(buf[len], DIRT);
}

TEST(a_digest_of_another_count_than_its_length_is_malformed)
{
    uint32_t len = build(8), count = HS_HDR_LEN + HS_X_DATA + HS_X_DIGEST_COUNT;

    for (uint32_t n = 0; n <= UINT16_MAX; n += n < 20 ? 1 : 97) {
        hs_put16(buf + count, (uint16_t)n);
        /* Of an odd number there is a gap at the end, where another would be. */
        ck_assert_int_eq(wire_verdict(buf, len, &v), HS_WIRE_OK);
        ck_assert_int_eq(hs_view_ext_err(&v), n == 7 || n == 8 ? HS_WIRE_OK : HS_WIRE_EXT_DATA);
    }
}

TEST(a_digest_that_is_cut_is_malformed)
{
    for (uint32_t len = build(8) - 8; len > HS_HDR_LEN; len -= 8) {
        hs_put32(buf + HS_OFF_TOTLEN, len);
        ck_assert_int_eq(wire_verdict(buf, len, &v), HS_WIRE_OK);
        ck_assert_int_eq(hs_view_ext_err(&v), HS_WIRE_EXTENSION);
        hs_put32(buf + HS_HDR_LEN + HS_X_LEN, len - HS_HDR_LEN); /* down to no data at all */
        ck_assert_int_eq(wire_verdict(buf, len, &v), HS_WIRE_OK);
        ck_assert_int_eq(hs_view_ext_err(&v), HS_WIRE_EXT_DATA);
        build(8);
    }
}

TEST(a_digest_shows_its_clock_and_how_many_it_speaks_of)
{
    struct hs_ext ext = digest(build(5));
    char text[200];

    hs_wire_ext_text(&ext, text, sizeof(text));
    ck_assert_str_eq(text, "ext=digest len=32 wall=1700000000 members=5");
}
