/* What the agent reads from INFO, CLUSTER NODES, CONFIG GET and CLIENT INFO. */
/* test: group=waiting load=50 jobs=quick,asan */
#include "hs_test.h"
#include "replies.h"

#include <stdio.h>
#include <string.h>

#define A "aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa"
#define B "bbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbb"
#define C "cccccccccccccccccccccccccccccccccccccccc"
#define D "dddddddddddddddddddddddddddddddddddddddd"
#define BULK(s) (&(struct hs_reply){.type = HS_REPLY_BULK, .text = (s), .n = strlen(s)})
#define ARRAY(s) \
    (&(struct hs_reply){.type = HS_REPLY_ARRAY, .text = (s), .n = strlen(s), .number = 2})

static bool has(const struct addresses *set, const char *ip)
{
    struct in6_addr a;
    ck_assert(ip_parse(ip, strlen(ip), &a));
    return addresses_find(set, &a) != HS_NIL;
}

TEST(info_names_the_process_and_every_port)
{
    struct info info;
    replies_info(BULK("# Server\r\nprocess_id:17\r\nrun_id:" A "\r\ntcp_port:6379\r\n"
                      "listener0:name=tcp,bind=*,bind=-::*,port=6379\r\n"
                      "listener1:name=unix,bind=/run/s\r\nlistener2:name=tls,bind=*,port=6380\r\n"
                      "listener3:name=rdma,bind=*,port=6381\r\nused_cpu_sys:1.000002\r\n"
                      "used_cpu_user:0.500000\r\nused_cpu_sys_children:9.000000\r\n"),
                 &info);
    ck_assert_int_eq(info.is.pid, 17);
    ck_assert(info.is.run == hs_hash(A, HS_ID_LEN));
    ck_assert_int_eq(info.is.cpu_us, 1500002);
    ck_assert_uint_eq(info.ports.n, 2);
    ck_assert_uint_eq(info.ports.v[1], 6380);
    ck_assert(info.has_listeners && info.has_unix_socket && info.has_rdma);
    ck_assert_int_eq(info.role, HS_LEASE_ROLE_UNKNOWN);
}

TEST(info_lists_the_replicas_that_have_a_numeric_address)
{
    struct info info;
    replies_info(BULK("role:master\r\nslave0:ip=10.0.0.2,port=1\r\nslave1:ip=fd00::2,port=1\r\n"
                      "slave2:ip=name.test,port=1\r\nslave3:ip=::ffff:10.0.0.2,port=2\r\n"
                      "slave_priority:ip=10.0.0.9\r\n"),
                 &info);
    ck_assert_int_eq(info.role, HS_LEASE_MASTER);
    ck_assert_uint_eq(info.replicas.n, 2);
    ck_assert(info.replicas_n == 4 && info.replicas_at[0] == 2 && info.replicas_at[1] == 1);
    ck_assert(has(&info.replicas, "10.0.0.2") && has(&info.replicas, "fd00::2"));
}

/* A role that is taken for "replica" lifts the fence. */
TEST(only_a_known_word_is_a_role)
{
    struct info info;
    replies_info(BULK("role:slave\r\n"), &info);
    ck_assert_int_eq(info.role, HS_LEASE_REPLICA);
    replies_info(BULK("role:replica\r\n"), &info);
    ck_assert_int_eq(info.role, HS_LEASE_REPLICA);
    replies_info(BULK("role:mas"), &info);
    ck_assert_int_eq(info.role, HS_LEASE_ROLE_UNKNOWN);
}

TEST(cluster_nodes_names_the_server_and_counts_the_nodes)
{
    struct shard shard;
    ck_assert(replies_shard(BULK(A " fd00::1:6379@16379,host master - 0 0 1 connected 0-9\n"   //
                                 B " 10.0.0.2:6379@16379 myself,slave " A " 0 0 1 connected\n" //
                                 C " 10.0.0.3:6379@16379 slave,fail " A " 0 0 1 connected\n"   //
                                 D " 10.0.0.4:6379@16379 master - 0 0 2 connected 10-99\n"),
                            &shard));
    ck_assert_mem_eq(shard.self.hex, B, HS_ID_LEN);
    ck_assert_uint_eq(shard.nodes_n, 4);
    ck_assert_uint_eq(shard.masters.n, 2);
    ck_assert_str_eq(shard.masters.v[0].ip, "fd00::1");
    ck_assert_uint_eq(shard.masters.v[1].bus_port, 16379);
    ck_assert(!replies_shard(BULK(A " :0@0 master - 0 0 1 connected\n"), &shard));
    ck_assert(!replies_shard(BULK("aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa= :0@0 myself"), &shard));
}

TEST(config_adds_ports_that_are_in_use)
{
    struct ports ports = {0};
    bool has_socket = false;
    ck_assert(replies_config(ARRAY("$4\r\nport\r\n$1\r\n0\r\n"), &ports, &has_socket));
    ck_assert(replies_config(ARRAY("$8\r\ntls-port\r\n$4\r\n6380\r\n"), &ports, &has_socket));
    ck_assert(replies_config(ARRAY("$10\r\nunixsocket\r\n$1\r\n7\r\n"), &ports, &has_socket));
    ck_assert(replies_config(ARRAY("$12\r\ncluster-port\r\n$1\r\n9\r\n"), &ports, &has_socket));
    ck_assert(ports.n == 1 && ports.v[0] == 6380 && has_socket);
    ck_assert(!replies_config(&(struct hs_reply){.type = HS_REPLY_ERROR}, &ports, &has_socket));
}

static const struct {
    const char *bind;
    bool is_narrow[2];
    uint32_t addresses_n;
} binds[] = {
    {"10.0.0.1 -::1", {true, true}, 2},
    {"10.0.0.1 -::*", {true, false}, 1},
    {"* fd00::1", {false, true}, 1},
    {"10.0.0.1 localhost", {false, false}, 1},
    {"", {false, false}, 0},
    {"::1 ::2 ::3 ::4 ::5 ::6 ::7 ::8 ::8", {true, true}, BINDS_MAX},
    {"::1 ::2 ::3 ::4 ::5 ::6 ::7 ::8 ::9", {false, false}, BINDS_MAX},
};

TEST(only_numeric_addresses_narrow_the_fence, .loops = ROWS(binds))
{
    char text[128];
    struct binds b = {.is_narrow = {true, true}};
    snprintf(text, sizeof(text), "$4\r\nbind\r\n$%zu\r\n%s\r\n", strlen(binds[_i].bind),
             binds[_i].bind);
    replies_binds(ARRAY(text), &b);
    ck_assert_mem_eq(b.is_narrow, binds[_i].is_narrow, sizeof(b.is_narrow));
    ck_assert_uint_eq(b.addresses.n, binds[_i].addresses_n);
    replies_binds(&(struct hs_reply){.type = HS_REPLY_ERROR}, &b);
    ck_assert(!b.is_narrow[0] && !b.is_narrow[1]);
}

TEST(a_client_list_shows_both_ends_of_each_tcp_connection)
{
    struct connections c;
    ck_assert(replies_clients(BULK("id=3 laddr=[fd00::1]:6379 addr=[::1]:4242 fd=8\n"
                                   "id=4 addr=/run/s:0 laddr=/run/s:0\nid=5\n"
                                   "id=6 addr=10.0.0.2:65536 laddr=10.0.0.1:6379\n"
                                   "id=7 addr=127.0.0.6:5 laddr=10.0.0.1:6380\n"),
                              &c));
    ck_assert_uint_eq(c.n, 2);
    ck_assert(c.v[0].port == 6379 && c.v[0].peer_port == 4242 && c.v[1].port == 6380);
    ck_assert(ip_is_loopback(&c.v[0].peer) && !ip_is_loopback(&c.v[0].local));
    ck_assert(!replies_clients(&(struct hs_reply){.type = HS_REPLY_ERROR}, &c));
}
