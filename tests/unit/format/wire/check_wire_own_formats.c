/* Edge cases of the marks, extensions and items that only hearsayd nodes exchange. */
/* test: group=compute jobs=quick,asan */
#include "wire_walk.h"

#define ID_A ((const uint8_t *)"aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa")

static uint8_t frame[HS_MESH_HDR_LEN + HS_TALLY_MAX + HS_ID_LEN];
static struct hs_view view;

static enum hs_wire_err check_item(const struct hs_item *item)
{
    uint32_t len = HS_MESH_HDR_LEN + hs_wire_put_item(frame + HS_MESH_HDR_LEN, item);

    hs_wire_finish_mesh(frame, &(struct hs_mesh_hdr){0}, len);
    return hs_wire_check(frame, len, &view);
}

static void check_pong(uint16_t ext_n, uint32_t ext_len)
{
    hs_wire_build_hdr(frame, &(struct hs_hdr){.myip = "", .flags = HS_NODE_LIGHT});
    frame[HS_OFF_MFLAGS] = HS_MFLAG_EXT_DATA;
    hs_wire_finish(frame, HS_MSG_PONG, 0, ext_n, HS_HDR_LEN + ext_len);
    ck_assert_int_eq(hs_wire_check(frame, HS_HDR_LEN + ext_len, &view), HS_WIRE_OK);
}

TEST(definitions_and_their_request_carry_the_member_and_the_hash, .loops = 2)
{
    struct hs_item got, sent = {.type = _i == 0 ? HS_ITEM_DEFINITIONS_WANTED : HS_ITEM_DEFINITIONS,
                                .id = ID_A,
                                .number = 77,
                                .data = (const uint8_t *)"web",
                                .data_len = _i == 0 ? 0 : 3};
    uint32_t off = HS_MESH_HDR_LEN;

    ck_assert_int_eq(check_item(&sent), HS_WIRE_OK);
    ck_assert(hs_wire_item_next(&view, &off, &got));
    ck_assert_uint_eq(got.type, sent.type);
    ck_assert_mem_eq(got.id, ID_A, HS_ID_LEN);
    ck_assert_uint_eq(got.number, 77);
    ck_assert_uint_eq(got.data_len, sent.data_len);
    ck_assert_mem_eq(got.data, sent.data, sent.data_len);
    sent.id = (const uint8_t *)"!aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa";
    ck_assert_int_eq(check_item(&sent), HS_WIRE_PAYLOAD);
}

TEST(a_tally_with_too_many_ids_is_refused)
{
    static const uint8_t ids[(HS_TALLY_IDS_MAX + 1) * HS_ID_LEN];
    struct hs_item tally = {.type = HS_ITEM_TALLY, .id = ID_A, .small = HS_TALLY_IDS, .data = ids};

    tally.data_len = HS_TALLY_IDS_MAX * HS_ID_LEN;
    ck_assert_int_eq(check_item(&tally), HS_WIRE_OK);
    tally.data_len += HS_ID_LEN;
    ck_assert_int_eq(check_item(&tally), HS_WIRE_PAYLOAD);
}

TEST(a_roll_call_is_cut_to_its_limit)
{
    const uint8_t *entries;

    check_pong(1, hs_wire_finish_roll_call(frame + HS_HDR_LEN, HS_ROLL_IDS_MAX + 1));
    ck_assert_uint_eq(hs_wire_roll_call(&view, &entries), HS_ROLL_IDS_MAX);
    ck_assert_ptr_eq(entries, frame + HS_HDR_LEN + HS_X_DATA);
}

TEST(a_frame_without_a_life_extension_reads_as_zero)
{
    check_pong(1,
               hs_wire_put_ext_string(frame + HS_HDR_LEN, HS_EXT_HOSTNAME, "a-rather-long-name"));
    ck_assert_uint_eq(hs_wire_life(&view).process, 0);
}

static void assert_ext_text(uint32_t ext_len, const char *expected)
{
    struct hs_ext ext;
    char text[128];

    check_pong(1, ext_len);
    uint32_t off = view.ext_off;
    ck_assert(hs_wire_ext_next(&view, &off, &ext));
    hs_wire_ext_text(&ext, text, sizeof(text));
    ck_assert_str_eq(text, expected);
}

TEST(tags_and_client_ports_are_shown_with_their_values)
{
    uint8_t *ext = frame + HS_HDR_LEN;

    assert_ext_text(hs_wire_put_ext_tags(ext, "a=1", 4), "ext=tags len=8 value=\"a=1\"");
    assert_ext_text(hs_wire_put_ext_port(ext, HS_EXT_CLIENT_PORT, 6379),
                    "ext=client-port len=8 port=6379");
    assert_ext_text(hs_wire_put_ext_port(ext, HS_EXT_CLIENT_TLS_PORT, 6380),
                    "ext=client-tls-port len=8 port=6380");
}

static const struct {
    uint32_t off;
    uint8_t value;
} checksum_bytes[] = {
    {HS_OFF_FLEET, 1}, {HS_OFF_ABILITIES, 0x10}, {HS_OFF_MESH, HS_MESH_SPARSE + 1}};

TEST(a_checksum_that_resembles_marks_is_not_taken_for_marks, .loops = 3)
{
    frame[HS_OFF_READS_FOLDED] = 1;
    ck_assert(hs_wire_marks(frame).is_hearsay);
    frame[checksum_bytes[_i].off] = checksum_bytes[_i].value;
    ck_assert(!hs_wire_marks(frame).is_hearsay);
}

TEST(the_top_bit_of_an_unfolded_member_age_is_not_taken_for_folded_marks)
{
    frame[HS_OFF_READS_FOLDED] = 1;
    hs_put32(frame + HS_OFF_MEMBER_MS, 0x80000001);
    ck_assert_uint_eq(hs_wire_member_ms(frame), 0x80000001);
}

static uint64_t stable_after_transfer(uint64_t stable)
{
    const struct hs_publish message = {ID_A, ID_A, 1, 1};
    struct hs_run run = {.first = 100000, .messages_n = 1, .stable = stable};

    ck_assert_int_eq(hs_wire_check(frame, hs_wire_build_run(frame, &run, &message), &view),
                     HS_WIRE_OK);
    hs_wire_run(&view, &run);
    return run.stable;
}

TEST(a_stable_position_far_behind_its_run_is_sent_as_unknown)
{
    ck_assert_uint_eq(stable_after_transfer(99000), 99000);
    ck_assert_uint_eq(stable_after_transfer(1), 0);
}
