/* check_wire_check_ext.c - extensions cost themselves at most, never the frame.
 *
 * As in check_wire_check.c, a frame lives in memory of its length, and is walked.
 */
/* test: group=compute jobs=quick,asan */
#include "golden.h"
#include "hs_test.h"
#include "wire_walk.h"

static uint8_t base[GOLDEN_MAX]; /* redis-7.2-PING-ext: 2 gossip entries, 3 extensions */
static uint32_t base_len;
static struct hs_view v;

static void setup(void)
{
    base_len = golden_load("redis-7.2-PING-ext", base);
}

static void load(const char *name)
{
    base_len = golden_load(name, base);
}

/* The verdict on the first len bytes of base; v is left for the test to look at. */
static enum hs_wire_err verdict(uint32_t len)
{
    return wire_verdict(base, len, &v);
}

/* base with totlen set to len, and zeros where it grew. */
static enum hs_wire_err resized(uint32_t len)
{
    hs_put32(base + HS_OFF_TOTLEN, len);
    return verdict(len);
}

/* The frame passes; what is wrong with its extensions. */
static enum hs_wire_err ext_verdict(uint32_t len)
{
    ck_assert_int_eq(verdict(len), HS_WIRE_OK);
    return hs_view_ext_err(&v);
}

/* The frame passes with so many extensions that are read. */
static void passes(uint32_t len, uint32_t ext_n, enum hs_wire_err ext_err)
{
    ck_assert_int_eq(ext_verdict(len), ext_err);
    ck_assert_uint_eq(v.ext_n, ext_n);
}

static uint32_t first_ext(void)
{
    return HS_HDR_LEN + (uint32_t)hs_get16(base + HS_OFF_COUNT) * HS_GOSSIP_LEN;
}

TEST(bytes_after_the_gossip_are_read_with_the_flag_only)
{
    load("redis-6.2-PING");
    ck_assert_int_eq(resized(base_len + 8), HS_WIRE_OK);
    passes(base_len + 8, 0, HS_WIRE_EXTENSION);
    setup();
    base[HS_OFF_MFLAGS] = 0;
    passes(base_len, 0, HS_WIRE_EXTENSION);
}

TEST(without_the_flag_the_extension_count_is_not_believed)
{
    load("redis-6.2-PING");
    hs_put16(base + HS_OFF_EXTENSIONS, 7);
    ck_assert_int_eq(verdict(base_len), HS_WIRE_OK);
    ck_assert_uint_eq(v.ext_n, 0);
    ck_assert_uint_eq(v.ext_off, v.len);
}

TEST(the_flag_without_extensions_is_fine)
{
    load("redis-6.2-PING");
    base[HS_OFF_MFLAGS] = HS_MFLAG_EXT_DATA;
    ck_assert_int_eq(verdict(base_len), HS_WIRE_OK);
    ck_assert_uint_eq(v.ext_n, 0);
}

TEST(extensions_are_read_that_are_there_and_told_of)
{
    hs_put16(base + HS_OFF_EXTENSIONS, 2);
    passes(base_len, 2, HS_WIRE_EXTENSION);
    hs_put16(base + HS_OFF_EXTENSIONS, 4);
    passes(base_len, 3, HS_WIRE_EXTENSION);
    hs_put16(base + HS_OFF_EXTENSIONS, UINT16_MAX);
    passes(base_len, 3, HS_WIRE_EXTENSION);
}

TEST(an_extension_length_is_a_multiple_of_eight_within_the_frame)
{
    uint32_t off = first_ext();

    for (uint32_t len = 0; len < 1024; len++) {
        hs_put32(base + off, len);
        if (len < 8 || len % 8 != 0 || len > base_len - off) {
            passes(base_len, 0, HS_WIRE_EXTENSION);
        } else {
            ck_assert_int_eq(verdict(base_len), HS_WIRE_OK);
            ck_assert_int_eq(hs_view_ext_err(&v) == HS_WIRE_OK, len == 32);
        }
    }
    hs_put32(base + off, UINT32_MAX - 7);
    passes(base_len, 0, HS_WIRE_EXTENSION);
    hs_put32(base + off, 0x10000 + 32); /* stock servers look at 16 bits of it only */
    passes(base_len, 0, HS_WIRE_EXTENSION);
}

TEST(an_unknown_extension_is_skipped_by_its_length)
{
    uint32_t off = first_ext();

    hs_put16(base + off + HS_X_TYPE, 77);
    memset(base + off + HS_X_DATA, 0xff, 24);
    passes(base_len, 3, HS_WIRE_OK);
}

/* Valkey's fourth is an address, a text; that of Redis a secret of 40 bytes without NUL. */
TEST(a_number_means_what_the_family_of_its_sender_means)
{
    uint32_t off = first_ext() + 32 + 16; /* the shard id: 40 bytes too */
    struct hs_ext ext;

    hs_put16(base + off + HS_X_TYPE, 4);
    passes(base_len, 3, HS_WIRE_OK);
    v.frame = base;
    ck_assert(hs_wire_ext_next(&v, &off, &ext));
    ck_assert_uint_eq(ext.type, HS_EXT_SECRET);

    hs_put16(base + HS_OFF_FLAGS, HS_NODE_MASTER | HS_NODE_LIGHT);
    passes(base_len, 3, HS_WIRE_EXT_DATA);
}

TEST(a_string_extension_holds_its_nul)
{
    static const uint16_t strings[] = {HS_EXT_HOSTNAME, HS_EXT_HUMAN_NODENAME, HS_EXT_CLIENT_IPV4,
                                       HS_EXT_CLIENT_IPV6};
    uint32_t off = first_ext();

    hs_put16(base + HS_OFF_FLAGS, HS_NODE_MASTER | HS_NODE_LIGHT);
    for (size_t i = 0; i < sizeof(strings) / sizeof(strings[0]); i++) {
        hs_put16(base + off + HS_X_TYPE, strings[i]);
        memset(base + off + HS_X_DATA, 'x', 24);
        passes(base_len, 3, HS_WIRE_EXT_DATA);
        base[off + 31] = '\0';
        passes(base_len, 3, HS_WIRE_OK);
    }
}

TEST(a_string_extension_without_data_is_malformed)
{
    load("redis-6.2-PING");
    base[HS_OFF_MFLAGS] = HS_MFLAG_EXT_DATA;
    hs_put16(base + HS_OFF_EXTENSIONS, 1);
    hs_put32(base + base_len, 8);
    ck_assert_int_eq(resized(base_len + 8), HS_WIRE_OK);
    passes(base_len + 8, 1, HS_WIRE_EXT_DATA);
}

TEST(a_string_extension_is_at_most_255_characters)
{
    load("redis-6.2-PING");
    base[HS_OFF_MFLAGS] = HS_MFLAG_EXT_DATA;
    hs_put16(base + HS_OFF_EXTENSIONS, 1);
    hs_put32(base + base_len, 8 + 264);
    memset(base + base_len + 8, 'x', HS_HOSTNAME_MAX);
    ck_assert_int_eq(resized(base_len + 8 + 264), HS_WIRE_OK);
    base[base_len + 8 + HS_HOSTNAME_MAX] = 'x';
    passes(base_len + 8 + 264, 1, HS_WIRE_EXT_DATA);
}

TEST(ids_in_extensions_are_whole_and_valid)
{
    uint32_t shard = first_ext() + 32 + 16, forgotten;

    base[shard + 8 + 39] = 'A';
    ck_assert_int_eq(ext_verdict(base_len), HS_WIRE_EXT_DATA);
    hs_put16(base + shard + HS_X_TYPE, HS_EXT_FORGOTTEN_NODE); /* 40 bytes, not 48 */
    base[shard + 8 + 39] = 'a';
    ck_assert_int_eq(ext_verdict(base_len), HS_WIRE_EXT_DATA);

    load("redis-7.2-PING-forget");
    forgotten = 2408;
    ck_assert_uint_eq(hs_get16(base + forgotten + HS_X_TYPE), HS_EXT_FORGOTTEN_NODE);
    base[forgotten + 8] = '_';
    ck_assert_int_eq(ext_verdict(base_len), HS_WIRE_EXT_DATA);
    base[forgotten + 8] = '0';
    ck_assert_int_eq(verdict(base_len), HS_WIRE_OK);
    hs_put16(base + forgotten + HS_X_TYPE, HS_EXT_SHARDID); /* 48 bytes, not 40 */
    ck_assert_int_eq(ext_verdict(base_len), HS_WIRE_EXT_DATA);
}

FIXTURE(.setup = setup);
