/* A record expands to the PONG that it was made from, and a damaged record is refused. */
/* test: group=compute jobs=quick,asan */
#include "wire_int.h"
#include "wire_walk.h"

enum { SLOTS_LEN_OFF = HS_RECORD_FIXED_LEN - 2 };

static uint8_t pong[HS_HDR_LEN + HS_RECORD_EXT_MAX], again[sizeof(pong)];
static uint8_t record[HS_RECORD_MAX + 1], slots[HS_SLOTS_BYTES];
static struct hs_node_id id;

/* Builds the PONG, and returns the length of its record. */
static uint32_t pack(const struct hs_node_id *master, const struct hs_record *r)
{
    memset(id.hex, 'a', HS_ID_LEN);
    hs_wire_build_hdr(pong, &(struct hs_hdr){.current_epoch = r->ask_epoch,
                                             .config_epoch = 5,
                                             .offset = 77,
                                             .sender = id,
                                             .slots = slots,
                                             .slaveof = master,
                                             .myip = "",
                                             .flags = master ? HS_NODE_SLAVE : HS_NODE_MASTER,
                                             .mflags = r->is_forced ? HS_MFLAG_FORCEACK : 0});
    uint32_t ext_len = hs_wire_put_ext_string(pong + HS_HDR_LEN, HS_EXT_HOSTNAME, "db1");
    hs_wire_finish(pong, HS_MSG_PONG, 0, 1, HS_HDR_LEN + ext_len);
    uint32_t len = hs_wire_record_pack(record, pong, r);
    ck_assert(wire_record_valid(record, len));
    return len;
}

static void assert_expands_to_the_pong(uint32_t len, const struct hs_record *sent)
{
    struct hs_record got;
    uint32_t pong_len = hs_wire_record_unpack(again, &id, record, len, &got);

    ck_assert_uint_eq(pong_len, hs_get32(pong + HS_OFF_TOTLEN));
    ck_assert_mem_eq(again, pong, pong_len);
    ck_assert(got.own_epoch == sent->own_epoch && got.ask_epoch == sent->ask_epoch);
    ck_assert(got.is_forced == sent->is_forced);
}

TEST(slots_are_ranges_unless_the_bitmap_is_as_short)
{
    static const struct {
        uint32_t first, end, step, slots_len;
    } CASES[] = {
        {0, 0, 1, 0},       {0, HS_SLOTS, 1, 4}, {HS_SLOTS - 1, HS_SLOTS, 1, 4}, {7, 17, 1, 4},
        {0, 1022, 2, 2044}, {0, 1024, 2, 2048},  {1, HS_SLOTS, 2, 2048},
    };
    const struct hs_record r = {.own_epoch = 5};

    for (size_t i = 0; i < sizeof(CASES) / sizeof(CASES[0]); i++) {
        memset(slots, 0, sizeof(slots));
        for (uint32_t s = CASES[i].first; s < CASES[i].end; s += CASES[i].step)
            hs_slot_set(slots, s);
        assert_expands_to_the_pong(pack(NULL, &r), &r);
        ck_assert_uint_eq(hs_get16(record + SLOTS_LEN_OFF), CASES[i].slots_len);
    }
}

TEST(a_replica_sends_slots_only_with_a_request_for_votes)
{
    const struct hs_record asking = {.own_epoch = 2, .ask_epoch = 9, .is_forced = true};
    struct hs_node_id master;

    memset(master.hex, 'b', HS_ID_LEN);
    hs_slot_set(slots, 100);
    assert_expands_to_the_pong(pack(&master, &asking), &asking);
    pack(&master, &(struct hs_record){.own_epoch = 2});
    ck_assert_uint_eq(hs_get16(record + SLOTS_LEN_OFF), 0);
}

TEST(ranges_must_ascend_within_the_slots)
{
    static const struct {
        uint16_t words[4], len;
        bool is_valid;
    } CASES[] = {
        {{0, 5, 6, HS_SLOTS - 1}, 8, true}, {{0, 5, 5, 9}, 8, false}, {{6, 5}, 4, false},
        {{0, HS_SLOTS}, 4, false},          {{0, 5, 6}, 6, false},
    };

    for (size_t i = 0; i < sizeof(CASES) / sizeof(CASES[0]); i++) {
        hs_put16(record + SLOTS_LEN_OFF, CASES[i].len);
        for (size_t k = 0; k < 4; k++)
            hs_put16(record + HS_RECORD_FIXED_LEN + 2 * k, CASES[i].words[k]);
        ck_assert_msg(wire_record_valid(record, HS_RECORD_FIXED_LEN + (uint32_t)CASES[i].len) ==
                          CASES[i].is_valid,
                      "case %zu", i);
    }
}

TEST(lengths_have_limits)
{
    hs_put16(record + SLOTS_LEN_OFF, HS_SLOTS_BYTES);
    ck_assert(wire_record_valid(record, HS_RECORD_MAX));
    ck_assert(!wire_record_valid(record, HS_RECORD_MAX + 1));
    ck_assert(!wire_record_valid(record, HS_RECORD_FIXED_LEN + HS_SLOTS_BYTES - 1));
    ck_assert(!wire_record_valid(record, HS_RECORD_FIXED_LEN - 1));
    hs_put16(record + SLOTS_LEN_OFF, HS_SLOTS_BYTES + 4);
    ck_assert(!wire_record_valid(record, HS_RECORD_MAX));
}
