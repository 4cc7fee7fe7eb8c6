/* What Redis 8 and Valkey 9 show that older servers did not, and what has to be
 * left alone because it comes from a version that is still to be written.
 */
/* test: group=compute jobs=quick,asan-nightly */
#include "core_solo.h"
#include "hs_test.h"

enum { PEER = 1 };

static struct solo s;
static struct hs_link l;

static void setup(void)
{
    struct hs_hdr h = solo_hdr(PEER);

    solo_init(&s);
    solo_start(&s, solo_topo(3));
    l = solo_accept(&s);
    solo_ping(&s, l, HS_MSG_PING, &h, NULL);
}

static void teardown(void)
{
    solo_fini(&s);
}

/* A PING of the peer with these flags and extensions, of which ext_n are told. */
static void extended(uint16_t flags, uint16_t ext_n, const uint8_t *ext, uint32_t len)
{
    struct hs_hdr h = solo_hdr(PEER);
    struct hs_view v;

    h.flags |= flags;
    h.mflags = HS_MFLAG_EXT_DATA;
    hs_wire_build_hdr(s.frame, &h);
    memcpy(s.frame + HS_HDR_LEN, ext, len);
    hs_wire_finish(s.frame, HS_MSG_PING, 0, ext_n, HS_HDR_LEN + len);
    ck_assert_int_eq(hs_wire_check(s.frame, HS_HDR_LEN + len, &v), HS_WIRE_OK);
    solo_step(&s, &(struct hs_event){.type = HS_EV_RECV, .recv.link = l, .recv.msg = &v});
    ck_assert_uint_eq(solo_sent(&s, HS_MSG_PONG), 1);
}

static uint32_t put_raw(uint8_t *dst, uint16_t type, uint8_t fill, uint32_t data_len)
{
    memset(dst, 0, HS_X_DATA);
    hs_put32(dst + HS_X_LEN, HS_X_DATA + data_len);
    hs_put16(dst + HS_X_TYPE, type);
    memset(dst + HS_X_DATA, fill, data_len);
    return HS_X_DATA + data_len;
}

TEST(the_secret_of_a_redis_8_is_no_address)
{
    uint8_t ext[512];
    uint32_t len = hs_wire_put_ext_string(ext, HS_EXT_HOSTNAME, "one.example");

    len += put_raw(ext + len, 4, 'x', 40);
    extended(0, 2, ext, len);
    ck_assert_str_eq(s.core->names[PEER].hostname, "one.example");
    ck_assert_str_eq(s.core->names[PEER].client_ipv4, "");
}

TEST(a_malformed_extension_costs_itself_and_no_other)
{
    uint8_t ext[512];
    uint32_t len = put_raw(ext, HS_EXT_HUMAN_NODENAME, 'x', 8); /* no NUL */

    len += hs_wire_put_ext_string(ext + len, HS_EXT_HOSTNAME, "one.example");
    extended(0, 2, ext, len);
    ck_assert_str_eq(s.core->names[PEER].hostname, "one.example");
    ck_assert_str_eq(s.core->names[PEER].nodename, "");
}

TEST(what_stands_behind_a_wrong_length_keeps_its_value)
{
    uint8_t ext[512];
    uint32_t len = hs_wire_put_ext_string(ext, HS_EXT_HOSTNAME, "one.example");

    len += hs_wire_put_ext_string(ext + len, HS_EXT_HUMAN_NODENAME, "first");
    extended(0, 2, ext, len);
    len = hs_wire_put_ext_string(ext, HS_EXT_HOSTNAME, "two.example");
    len += put_raw(ext + len, HS_EXT_HUMAN_NODENAME, 0, 4); /* not a multiple of 8 */
    extended(0, 2, ext, len);
    ck_assert_str_eq(s.core->names[PEER].hostname, "two.example");
    ck_assert_str_eq(s.core->names[PEER].nodename, "first");
}

TEST(what_valkey_9_tells_clients_is_in_the_view_and_goes_with_the_extensions)
{
    uint8_t ext[512];
    uint32_t len = hs_wire_put_ext_port(ext, HS_EXT_CLIENT_PORT, 7001);

    len += hs_wire_put_ext_port(ext + len, HS_EXT_CLIENT_TLS_PORT, 7101);
    len += hs_wire_put_ext_string(ext + len, HS_EXT_ZONE, "eu-1a");
    extended(HS_NODE_LIGHT, 3, ext, len);
    struct hs_topo *t = solo_view(&s);
    ck_assert_uint_eq(t->nodes[PEER].client_port, 7001);
    ck_assert_uint_eq(t->nodes[PEER].client_tls_port, 7101);
    ck_assert_str_eq(t->nodes[PEER].zone, "eu-1a");
    solo_fini(&s);
    solo_start(&s, t); /* what was saved is there after a restart */
    l = solo_accept(&s);
    t = solo_view(&s);
    ck_assert_uint_eq(t->nodes[PEER].client_port, 7001);
    ck_assert_str_eq(t->nodes[PEER].zone, "eu-1a");
    hs_topo_destroy(t);
    extended(HS_NODE_LIGHT, 1, ext, hs_wire_put_ext_shardid(ext, s.core->shards[PEER].hex));
    t = solo_view(&s);
    ck_assert_uint_eq(t->nodes[PEER].client_port, 0);
    ck_assert_str_eq(t->nodes[PEER].zone, "");
    hs_topo_destroy(t);
}

/* Its first PING on a new link may leave before our own flag has reached it, and arrive after
 * an answer that had its name. */
TEST(who_does_not_know_yet_that_we_read_extensions_keeps_its_name)
{
    uint8_t ext[512];
    uint32_t len = hs_wire_put_ext_string(ext, HS_EXT_HUMAN_NODENAME, "first");

    extended(0, 1, ext, len);
    extended(0, 0, ext, 0);
    ck_assert_str_eq(s.core->names[PEER].nodename, "first");
}

TEST(ours_are_told_to_valkey_and_not_to_redis)
{
    struct hs_core_conf conf = s.conf;
    uint8_t out[EXT_BYTES_MAX];
    uint16_t count;

    conf.client_port = 7001;
    conf.client_tls_port = 7101;
    memcpy(conf.zone, "eu-1a", 6);
    solo_command(&s, (struct hs_cmd){.type = HS_CMD_CONF, .conf = &conf});
    core_ext_put(s.core, EXT_FULL, false, out, &count);
    ck_assert_uint_eq(count, 1); /* the shard */
    core_ext_put(s.core, EXT_FULL, true, out, &count);
    ck_assert_uint_eq(count, 4);
}

TEST(flags_and_types_of_the_future_are_signs_of_life)
{
    struct hs_hdr h = solo_hdr(PEER);
    int64_t before = cold_of(s.core, PEER)->data_received[false];

    solo_tick(&s, 100);
    h.flags |= 0xf000;
    solo_plain(&s, l, HS_MSG_TYPES, &h);
    ck_assert_int_gt(cold_of(s.core, PEER)->data_received[false], before);
    ck_assert_uint_eq(s.core->counters[COUNT_unknown_type], 1);
    ck_assert_uint_eq(solo_count(&s, HS_ACT_CLOSE), 0);
    solo_ping(&s, l, HS_MSG_PING, &h, NULL);
    ck_assert_uint_eq(solo_sent(&s, HS_MSG_PONG), 1);
    ck_assert_uint_eq(s.core->hot[PEER].flags & 0xf000, 0);
}

FIXTURE(.setup = setup, .teardown = teardown);
