/* Names, shards and forgotten nodes in the extensions of a message. */
/* test: group=compute jobs=quick,asan-nightly */
#include "core_solo.h"
#include "hs_test.h"

static struct solo s;
static struct hs_link l; /* of node 1 */

static void setup(void)
{
    solo_init(&s);
    l = solo_members(&s);
}

static void teardown(void)
{
    solo_fini(&s);
}

static void extended(uint32_t from, const char *host, const char *node, const char *ip)
{
    uint32_t len = HS_HDR_LEN;
    struct hs_node_id shard = solo_id(7);

    solo_header(&s, from);
    hs_put16(s.frame + HS_OFF_FLAGS, HS_NODE_MASTER | HS_NODE_LIGHT);
    len += hs_wire_put_ext_string(s.frame + len, HS_EXT_HOSTNAME, host);
    len += hs_wire_put_ext_string(s.frame + len, HS_EXT_HUMAN_NODENAME, node);
    len += hs_wire_put_ext_string(s.frame + len, HS_EXT_CLIENT_IPV4, ip);
    len += hs_wire_put_ext_string(s.frame + len, HS_EXT_CLIENT_IPV6, "fd00::1");
    len += hs_wire_put_ext_string(s.frame + len, (enum hs_ext_type)77, "?");
    len += hs_wire_put_ext_shardid(s.frame + len, shard.hex);
    s.frame[HS_OFF_MFLAGS] = HS_MFLAG_EXT_DATA;
    hs_wire_finish(s.frame, HS_MSG_PING, 0, 6, len);
    solo_frame(&s, l, len);
}

TEST(names_come_and_go_with_the_extensions)
{
    struct names *n = &s.core->names[1];
    struct hs_hdr h = solo_hdr(1);

    extended(1, "one.example", "first", "10.0.0.1");
    ck_assert_str_eq(n->hostname, "one.example");
    ck_assert_str_eq(n->nodename, "first");
    ck_assert_str_eq(n->client_ipv4, "10.0.0.1");
    ck_assert_str_eq(n->client_ipv6, "fd00::1");
    ck_assert_int_eq(s.core->shards[1].hex[0], 'h');
    uint64_t version = hs_core_version(s.core);
    extended(1, "one.example", "first", "10.0.0.1");
    ck_assert_uint_eq(hs_core_version(s.core), version); /* no news */
    extended(1, "one.exam", "has space,", "no-ip");
    ck_assert_str_eq(n->hostname, "one.exam");
    ck_assert_str_eq(n->nodename, "");
    ck_assert_str_eq(n->client_ipv4, "");
    extended(1, "one.exam", "first", "2001:db8:1234:5678::1");
    ck_assert_str_eq(n->client_ipv4, "");
    solo_ping(&s, l, HS_MSG_PING, &h, NULL);
    ck_assert_str_eq(n->hostname, "");
    ck_assert_int_eq(s.core->shards[1].hex[0], 'h');
}

static void forgotten(uint32_t id, uint64_t ttl_s)
{
    struct hs_node_id who = solo_id(id);
    uint32_t len = HS_HDR_LEN;

    solo_header(&s, 1);
    len += hs_wire_put_ext_forgotten(s.frame + len, &who, ttl_s);
    s.frame[HS_OFF_MFLAGS] = HS_MFLAG_EXT_DATA;
    hs_wire_finish(s.frame, HS_MSG_PING, 0, 1, len);
    solo_frame(&s, l, len);
}

TEST(a_node_forgotten_elsewhere_is_forgotten_here_for_an_hour_at_most)
{
    forgotten(3, UINT64_MAX);
    ck_assert_uint_eq(core_index_find(s.core, solo_id(3).hex), NIL16);
    ck_assert_int_eq(s.core->blacklist.v[0].until, s.now.mono.ms + 3600 * 1000);
}

TEST(neither_we_nor_our_master_nor_the_sender_can_be_forgotten)
{
    solo_command(&s, (struct hs_cmd){.type = HS_CMD_FLUSHSLOTS});
    solo_command(&s, (struct hs_cmd){.type = HS_CMD_REPLICATE, .id = solo_id(2)});
    for (uint32_t i = 0; i < 3; i++)
        forgotten(i, 60);
    forgotten(9, 60); /* nobody we know */
    ck_assert_uint_eq(s.core->nodes_n, 4);
    ck_assert_uint_eq(s.core->blacklist.n, 0);
}

TEST(a_master_takes_its_replica_along_to_another_shard)
{
    solo_command(&s, (struct hs_cmd){.type = HS_CMD_FLUSHSLOTS});
    solo_command(&s, (struct hs_cmd){.type = HS_CMD_REPLICATE, .id = solo_id(1)});
    extended(1, "one.example", "first", "10.0.0.1");
    ck_assert_int_eq(s.core->shards[SELF].hex[0], 'h');
}

FIXTURE(.setup = setup, .teardown = teardown);
