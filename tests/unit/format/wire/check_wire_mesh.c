/* Mesh and relay frames have the layout of docs/internals/protocol.md, and damage is refused. */
/* test: group=compute jobs=quick,asan */
#include "wire_int.h"
#include "wire_walk.h"

#define ID_A "aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa"
#define ID_B "bbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbb"
#define BYTES(text) ((const uint8_t *)(text))

static uint8_t frame[HS_MESH_HDR_LEN + 2 * HS_ITEM_MAX];
static uint8_t *const first = frame + HS_MESH_HDR_LEN;
static const uint8_t empty_record[HS_RECORD_FIXED_LEN], buckets[HS_MESH_BUCKETS * 4] = {1, 2, 3};

static const struct {
    struct hs_item item;
    uint32_t len;
} ITEMS[] = {
    {{.type = HS_ITEM_MEMBER, .id = BYTES(ID_A), .number = 7, .ip = "10.0.0.1", .port = 1}, 67},
    {{.type = HS_ITEM_MEMBER,
      .id = BYTES(ID_A),
      .number = UINT64_MAX - 1,
      .ip = "::1",
      .port = 1,
      .pport = 2,
      .cport = 3,
      .data = empty_record,
      .data_len = sizeof(empty_record)},
     140},
    {{.type = HS_ITEM_STATUS, .id = BYTES(ID_A), .small = HS_MESH_SUSPECT, .age_ms = 65535}, 95},
    {{.type = HS_ITEM_STATUS, .id = BYTES(ID_A), .small = HS_MESH_FAIL, .other = BYTES(ID_B)}, 95},
    {{.type = HS_ITEM_FORGET, .id = BYTES(ID_A), .number = 60}, 48},
    {{.type = HS_ITEM_TOMBSTONE, .id = BYTES(ID_A), .number = UINT64_MAX, .small = 1}, 53},
    {{.type = HS_ITEM_PLACE, .id = BYTES(ID_A), .number = 3, .small = 1}, 53},
    {{.type = HS_ITEM_TALLY, .id = BYTES(ID_A), .number = 8, .age_ms = 70000, .data = buckets}, 57},
    {{.type = HS_ITEM_VOTES, .id = BYTES(ID_A), .number = 8, .age_ms = 70000, .data = buckets}, 57},
    {{.type = HS_ITEM_SUMMARY, .data = buckets, .data_len = sizeof(buckets)}, 2052},
};

enum { STUB, MEMBER, STATUS, ITEMS_N = sizeof(ITEMS) / sizeof(ITEMS[0]) };

static enum hs_wire_err verdict(uint32_t items_len)
{
    struct hs_view v;

    hs_wire_finish_mesh(frame, &(struct hs_mesh_hdr){0}, HS_MESH_HDR_LEN + items_len);
    return wire_verdict(frame, HS_MESH_HDR_LEN + items_len, &v);
}

static void assert_same_bytes(const uint8_t *a, const uint8_t *b, size_t n)
{
    ck_assert((a == NULL) == (b == NULL));
    if (a != NULL)
        ck_assert_mem_eq(a, b, n);
}

TEST(a_heartbeat_has_48_bytes)
{
    struct hs_view v;
    char text[128];

    hs_wire_finish_mesh(
        frame,
        &(struct hs_mesh_hdr){HS_MESH_WANTS_REPLY | HS_MESH_NEIGHBOUR, 0xab, 3, 4, 0x01020304},
        HS_MESH_HDR_LEN);
    ck_assert_mem_eq(frame, "RCmb\0\0\0\x30\0\1\1\2\xe8\x73\3\4", 16);
    ck_assert_uint_eq(hs_wire_mesh_wall_s(frame), 0x01020304);
    ck_assert_int_eq(hs_wire_check(frame, 48, &v), HS_WIRE_OK);
    hs_wire_text(&v, text, sizeof(text));
    ck_assert_str_eq(text, "type=mesh light len=48 flags=ask,neighbour hash=00000000000000ab "
                           "current_epoch=3 offset=4 items=0");
    ck_assert_int_eq(wire_verdict(frame, 47, &v), HS_WIRE_PAYLOAD);
}

TEST(an_item_is_read_as_it_was_written, .loops = ITEMS_N)
{
    const struct hs_item *sent = &ITEMS[_i].item;
    uint32_t len = hs_wire_put_item(first, sent), off = HS_MESH_HDR_LEN;
    struct hs_item got;
    struct hs_view v;

    ck_assert_uint_eq(len, ITEMS[_i].len);
    ck_assert_int_eq(verdict(len), HS_WIRE_OK);
    ck_assert_int_eq(hs_wire_check(frame, off + len, &v), HS_WIRE_OK);
    ck_assert(hs_wire_item_next(&v, &off, &got));
    ck_assert(got.type == sent->type && got.number == sent->number && got.small == sent->small);
    ck_assert(got.port == sent->port && got.pport == sent->pport && got.cport == sent->cport);
    ck_assert(got.age_ms == sent->age_ms && got.data_len == sent->data_len);
    ck_assert_str_eq(got.ip, sent->ip);
    assert_same_bytes(got.id, sent->id, HS_ID_LEN);
    assert_same_bytes(got.other, sent->other, HS_ID_LEN);
    if (sent->data_len > 0)
        ck_assert_mem_eq(got.data, sent->data, sent->data_len);
    ck_assert(!hs_wire_item_next(&v, &off, &got));
}

TEST(a_shortened_item_is_refused, .loops = ITEMS_N)
{
    uint32_t len = hs_wire_put_item(first, &ITEMS[_i].item);

    for (uint32_t cut = 1; cut < len; cut++) {
        hs_put16(first + 2, (uint16_t)len);
        ck_assert_int_eq(verdict(cut), HS_WIRE_PAYLOAD);
        hs_put16(first + 2, (uint16_t)cut);
        ck_assert_int_eq(verdict(cut), HS_WIRE_PAYLOAD);
    }
}

TEST(a_field_out_of_range_is_refused)
{
    static const struct {
        uint32_t item, off;
        uint8_t value;
    } CASES[] = {
        {STATUS, 4, '!'},               /* the ID */
        {STATUS, 52, HS_MESH_FAIL + 1}, /* the status */
        {STUB, 51, 8},                  /* an even version without a record */
        {MEMBER, 51, 1},                /* an odd version with a record */
        {MEMBER, 58, HS_IP_LEN},        /* the length of the address */
    };

    for (size_t i = 0; i < sizeof(CASES) / sizeof(CASES[0]); i++) {
        uint32_t len = hs_wire_put_item(first, &ITEMS[CASES[i].item].item);
        first[CASES[i].off] = CASES[i].value;
        ck_assert_msg(verdict(len) == HS_WIRE_PAYLOAD, "case %zu", i);
    }
}

TEST(an_unknown_item_is_skipped_unless_it_has_no_length)
{
    memcpy(first, "\0\x63\0\x06xy", 6);
    uint32_t len = 6 + hs_wire_put_item(first + 6, &ITEMS[STATUS].item);

    ck_assert_int_eq(verdict(len), HS_WIRE_OK);
    hs_put16(first + 2, 0);
    ck_assert_int_eq(verdict(len), HS_WIRE_PAYLOAD);
}

static const struct {
    uint8_t form;
    uint32_t len;
    bool is_valid;
} TALLIES[] = {{HS_TALLY_BITMAP, 3, true},
               {HS_TALLY_IDS, 80, true},
               {HS_TALLY_IDS, 79, false},
               {2, 40, false}};

TEST(a_tally_is_a_bitmap_or_a_list_of_whole_ids, .loops = 4)
{
    struct hs_item item = {.type = HS_ITEM_TALLY,
                           .id = BYTES(ID_A),
                           .small = TALLIES[_i].form,
                           .data = buckets,
                           .data_len = TALLIES[_i].len};

    ck_assert_int_eq(verdict(hs_wire_put_item(first, &item)) == HS_WIRE_OK, TALLIES[_i].is_valid);
}
