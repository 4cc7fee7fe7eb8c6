/* check_wire_check.c - every verdict, at its boundary, and no verdict too many.
 *
 * A frame under test lives in memory of exactly its length, so a sanitizer
 * sees the first byte read past it; whatever passes is walked by every reader.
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

TEST(a_view_says_what_the_frame_holds)
{
    ck_assert_int_eq(verdict(base_len), HS_WIRE_OK);
    ck_assert_uint_eq(v.type, HS_MSG_PING);
    ck_assert_uint_eq(v.gossip_n, 2);
    ck_assert_uint_eq(v.ext_n, 3);
    ck_assert_uint_eq(v.ext_off, 2464);
    ck_assert_uint_eq(v.marks, 0);
    ck_assert_uint_ne(v.slots_hash, 0);
}

TEST(less_than_a_header_is_short)
{
    for (uint32_t len = 0; len < HS_HDR_LEN; len++)
        ck_assert_int_eq(verdict(len), HS_WIRE_SHORT);
}

TEST(only_version_one_is_read)
{
    hs_put16(base + HS_OFF_VER, 0);
    ck_assert_int_eq(verdict(base_len), HS_WIRE_VERSION);
    hs_put16(base + HS_OFF_VER, 2);
    ck_assert_int_eq(verdict(base_len), HS_WIRE_VERSION);
    load("valkey-8.0-PUBLISH-LIGHT");
    hs_put16(base + HS_OFF_VER, 2);
    ck_assert_int_eq(verdict(base_len), HS_WIRE_VERSION);
}

TEST(only_publishes_may_be_light)
{
    load("valkey-8.0-PUBLISH-LIGHT");
    for (uint16_t type = 0; type < 0x7fff; type++) {
        bool publish = type == HS_MSG_PUBLISH || type == HS_MSG_PUBLISHSHARD;

        if (hs_wire_is_overlay(type))
            continue; /* they have other bodies, and tests of their own */
        hs_put16(base + HS_OFF_TYPE, (uint16_t)(type | 0x8000));
        ck_assert_int_eq(verdict(base_len), publish ? HS_WIRE_OK : HS_WIRE_LIGHT_TYPE);
        if (publish) {
            ck_assert_uint_eq(v.type, type);
            ck_assert_uint_eq(v.marks, HS_VIEW_LIGHT);
            ck_assert_uint_eq(v.slots_hash, 0);
        }
    }
}

TEST(a_light_frame_reads_as_no_header)
{
    struct hs_hdr hdr;
    struct hs_node_id slaveof;
    char ip[HS_IP_LEN];

    load("valkey-8.0-PUBLISH-LIGHT");
    ck_assert_int_eq(hs_wire_check(base, base_len, &v), HS_WIRE_OK);
    hs_wire_read_hdr(&v, &hdr, &slaveof, ip);
    ck_assert_ptr_null(hdr.slots);
    ck_assert_ptr_null(hdr.slaveof);
    ck_assert_str_eq(hdr.myip, "");
    ck_assert_uint_eq(hdr.flags, 0);
}

TEST(types_of_fixed_size_have_that_size)
{
    static const struct {
        const char *name;
        uint32_t len;
    } fixed[] = {
        {"redis-7.0-FAIL", HS_FAIL_LEN},        {"redis-7.0-UPDATE", HS_UPDATE_LEN},
        {"redis-7.0-AUTH_REQUEST", HS_HDR_LEN}, {"redis-7.0-AUTH_ACK", HS_HDR_LEN},
        {"valkey-8.0-MFSTART", HS_HDR_LEN},
    };

    for (size_t i = 0; i < sizeof(fixed) / sizeof(fixed[0]); i++) {
        load(fixed[i].name);
        ck_assert_uint_eq(base_len, fixed[i].len);
        ck_assert_int_eq(verdict(base_len), HS_WIRE_OK);
        ck_assert_int_eq(resized(base_len + 1), HS_WIRE_LENGTH);
        if (base_len > HS_HDR_LEN)
            ck_assert_int_eq(resized(base_len - 1), HS_WIRE_LENGTH);
    }
}

TEST(gossip_must_fit_the_frame)
{
    uint32_t room = (base_len - HS_HDR_LEN) / HS_GOSSIP_LEN;

    hs_put16(base + HS_OFF_COUNT, (uint16_t)(room + 1));
    ck_assert_int_eq(verdict(base_len), HS_WIRE_COUNT);
    hs_put16(base + HS_OFF_COUNT, UINT16_MAX);
    ck_assert_int_eq(verdict(base_len), HS_WIRE_COUNT);
    load("redis-6.2-PING");
    ck_assert_int_eq(verdict(base_len), HS_WIRE_OK);
    ck_assert_int_eq(resized(base_len - 1), HS_WIRE_COUNT);
}

TEST(an_invalid_gossip_id_keeps_the_frame_and_is_told_when_asked)
{
    for (uint32_t i = 0; i < 2; i++) {
        for (uint32_t k = 0; k < HS_ID_LEN; k++) {
            setup();
            base[HS_HDR_LEN + i * HS_GOSSIP_LEN + k] = 'G';
            ck_assert_int_eq(verdict(base_len), HS_WIRE_OK);
            ck_assert_uint_eq(v.marks, 0);
            v.frame = base; /* what was checked was a copy, gone by now */
            ck_assert(!hs_wire_gossip_valid(&v));
            ck_assert_uint_eq(v.gossip_n, 2);
        }
    }
}

TEST(the_lengths_of_a_publish_add_up)
{
    static const char *const frames[] = {"redis-7.0-PUBLISH", "redis-7.0-PUBLISHSHARD",
                                         "valkey-8.0-PUBLISH-LIGHT",
                                         "valkey-8.0-PUBLISHSHARD-LIGHT"};

    for (size_t i = 0; i < 4; i++) {
        load(frames[i]);
        uint32_t body = i < 2 ? HS_HDR_LEN : HS_LIGHT_HDR_LEN;

        ck_assert_int_eq(verdict(base_len), HS_WIRE_OK);
        ck_assert_int_eq(resized(base_len + 1), HS_WIRE_PAYLOAD);
        ck_assert_int_eq(resized(base_len - 1), HS_WIRE_PAYLOAD);
        ck_assert_int_eq(resized(body + 7), HS_WIRE_PAYLOAD);
        /* Sums that only match in 32 bits. */
        hs_put32(base + body, UINT32_MAX);
        hs_put32(base + body + 4, base_len - body - 8 + 1);
        ck_assert_int_eq(resized(base_len), HS_WIRE_PAYLOAD);
    }
}

TEST(an_empty_publish_is_good)
{
    struct hs_publish pub;

    load("valkey-8.0-PUBLISH-LIGHT");
    memset(base + HS_LIGHT_HDR_LEN, 0, 8);
    hs_put32(base + HS_OFF_TOTLEN, HS_LIGHT_HDR_LEN + 8);
    ck_assert_int_eq(hs_wire_check(base, HS_LIGHT_HDR_LEN + 8, &v), HS_WIRE_OK);
    hs_wire_publish(&v, &pub);
    ck_assert_uint_eq(pub.channel_len + pub.message_len, 0);
}

TEST(the_length_of_a_module_message_adds_up)
{
    load("redis-7.0-MODULE");
    ck_assert_int_eq(verdict(base_len), HS_WIRE_OK);
    ck_assert_int_eq(resized(base_len + 1), HS_WIRE_PAYLOAD);
    ck_assert_int_eq(resized(base_len - 1), HS_WIRE_PAYLOAD);
    ck_assert_int_eq(resized(HS_OFF_MODULE_DATA - 1), HS_WIRE_PAYLOAD);
    hs_put32(base + HS_OFF_MODULE_LEN, UINT32_MAX);
    ck_assert_int_eq(resized(base_len), HS_WIRE_PAYLOAD);
}

TEST(an_unknown_type_passes_with_its_header_only)
{
    static const uint16_t types[] = {HS_MSG_TYPES, 100, 0x7fff};

    for (size_t i = 0; i < 3; i++) {
        hs_put16(base + HS_OFF_TYPE, types[i]);
        ck_assert_int_eq(verdict(base_len), HS_WIRE_OK);
        ck_assert_uint_eq(v.marks, HS_VIEW_UNKNOWN);
        ck_assert_uint_eq(v.type, types[i]);
        ck_assert_uint_eq(v.gossip_n, 0);
        ck_assert_uint_eq(v.ext_n, 0);
        ck_assert_uint_ne(v.slots_hash, 0);
    }
}

FIXTURE(.setup = setup);
