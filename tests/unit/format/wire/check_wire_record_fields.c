/* The fields of a record are read in place. An invalid name reads as absent. */
/* test: group=compute jobs=quick,asan */
#include "wire_walk.h"

static uint8_t pong[HS_HDR_LEN + HS_RECORD_EXT_MAX], record[HS_RECORD_MAX];
static uint8_t *const extensions = pong + HS_HDR_LEN;
static struct hs_record_fields fields;

static void read_record(uint16_t flags, uint16_t ext_n, uint32_t ext_len)
{
    hs_wire_build_hdr(pong, &(struct hs_hdr){.myip = "", .flags = HS_NODE_MASTER | flags});
    hs_wire_finish(pong, HS_MSG_PONG, 0, ext_n, HS_HDR_LEN + ext_len);
    hs_wire_record_read(record, hs_wire_record_pack(record, pong, &(struct hs_record){0}), &fields);
}

static uint32_t put_names(const char *const names[5])
{
    static const enum hs_ext_type types[] = {HS_EXT_HOSTNAME, HS_EXT_HUMAN_NODENAME,
                                             HS_EXT_CLIENT_IPV4, HS_EXT_CLIENT_IPV6, HS_EXT_ZONE};
    uint32_t len = 0;

    for (int i = 0; i < 5; i++)
        len += hs_wire_put_ext_string(extensions + len, types[i], names[i]);
    return len;
}

static void assert_names(const char *const names[5])
{
    ck_assert_str_eq(fields.hostname, names[0]);
    ck_assert_str_eq(fields.nodename, names[1]);
    ck_assert_str_eq(fields.client_ipv4, names[2]);
    ck_assert_str_eq(fields.client_ipv6, names[3]);
    ck_assert_str_eq(fields.zone, names[4]);
}

static const char *const valid[] = {"db1.example", "db1", "10.0.0.1", "2001:db8::1", "eu-west"};

TEST(names_and_client_ports_reach_their_fields)
{
    uint32_t len = put_names(valid);

    len += hs_wire_put_ext_port(extensions + len, HS_EXT_CLIENT_PORT, 6379);
    len += hs_wire_put_ext_port(extensions + len, HS_EXT_CLIENT_TLS_PORT, 6380);
    read_record(HS_NODE_LIGHT, 7, len);
    assert_names(valid);
    ck_assert_uint_eq(fields.client_port, 6379);
    ck_assert_uint_eq(fields.client_tls_port, 6380);
}

TEST(invalid_names_read_as_empty)
{
    read_record(HS_NODE_LIGHT, 5,
                put_names((const char *[]){"db_1", "db 1", "10.0.0", "db1", "eu,west"}));
    assert_names((const char *[]){"", "", "", "", ""});
}

TEST(the_extension_numbers_of_valkey_are_ignored_without_its_flag)
{
    read_record(0, 5, put_names(valid));
    assert_names((const char *[]){valid[0], valid[1], "", "", ""});
}

TEST(reading_stops_at_an_extension_that_overruns_the_record)
{
    read_record(HS_NODE_LIGHT, 5, put_names(valid) - 8);
    assert_names((const char *[]){valid[0], valid[1], valid[2], valid[3], ""});
}

TEST(a_life_extension_holds_the_most_keys)
{
    struct hs_life_ext life = {.is_invited = true, .hold_s = 30};

    for (uint32_t i = 0; i < HS_KEYS_MAX; i++)
        life.keys.v[i] = 100 + i;
    ck_assert_uint_eq(hs_wire_put_ext_life(extensions, &life), HS_EXT_LIFE_MAX);
    read_record(HS_NODE_LIGHT, 1, HS_EXT_LIFE_MAX);
    ck_assert(fields.life.is_invited && !fields.life.has_left);
    ck_assert_uint_eq(fields.life.hold_s, 30);
    ck_assert_mem_eq(&fields.life.keys, &life.keys, sizeof(life.keys));
}

TEST(a_short_life_extension_reads_as_absent)
{
    hs_wire_put_ext_life(extensions, &(struct hs_life_ext){.reap_after_ms = 5, .process = 6});
    hs_put32(extensions + HS_X_LEN, HS_X_DATA + 8);
    read_record(HS_NODE_LIGHT, 1, HS_X_DATA + 8);
    ck_assert_uint_eq(fields.life.reap_after_ms, 0);
    ck_assert_uint_eq(fields.life.process, 0);
}
