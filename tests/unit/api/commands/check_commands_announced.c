/* What nodes announce for clients: addresses, ports and their zone. */
/* test: group=waiting load=50 jobs=quick,asan */
#include "commands_fake.h"

#define A "aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa"
#define B "bbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbb"
#define D "dddddddddddddddddddddddddddddddddddddddd"
#define BULK_ID(id) "$40\r\n" id "\r\n"

/* As Valkey does: whoever comes over IPv4 or IPv6 is shown the address announced for
 * clients of that family, or else the address of the bus. */
static void announce_for_clients(void)
{
    fake.topo->nodes[0].client_ipv4 = "10.0.0.1";
    fake.topo->nodes[1].client_ipv4 = "10.0.0.2";
    fake.topo->nodes[1].client_ipv6 = "cafe::2";
    fake.topo->client_ips = true;
    fake.view.version++;
}

static void reopen_over_ipv6(void)
{
    static const struct hs_client_info info = {
        .peer = "[::1]:5000", .local = "[::1]:7000", .loopback = true, .ipv6 = true};
    fake.ops.close(fake.session);
    fake.session = fake.ops.open(fake.ops.ctx, &info, &fake.out);
}

static void check_shown(const char *ip_a, const char *ip_b)
{
    char wanted[128];
    snprintf(wanted, sizeof(wanted), A " %s:7000@17000 ", ip_a);
    ck_assert_ptr_nonnull(strstr(fake_run("cluster nodes"), wanted));
    snprintf(wanted, sizeof(wanted), B " %s:7001@17001 ", ip_b);
    ck_assert_ptr_nonnull(strstr(fake_run("cluster nodes"), wanted));
    snprintf(wanted, sizeof(wanted), "$%zu\r\n%s\r\n:7001\r\n", strlen(ip_b), ip_b);
    ck_assert_ptr_nonnull(strstr(fake_run("cluster slots"), wanted));
    snprintf(wanted, sizeof(wanted), "$2\r\nip\r\n$%zu\r\n%s\r\n$8\r\nendpoint\r\n$%zu\r\n%s\r\n",
             strlen(ip_b), ip_b, strlen(ip_b), ip_b);
    ck_assert_ptr_nonnull(strstr(fake_run("cluster shards"), wanted));
    snprintf(wanted, sizeof(wanted), "-MOVED 191 %s:7001\r\n", ip_b);
    ck_reply("get afn", wanted);
    ck_assert_ptr_nonnull(strstr(fake_run("cluster replicas " B), D " 127.0.0.1:7003@17003 "));
}

TEST(addresses_for_clients_are_of_the_readers_family)
{
    announce_for_clients();
    check_shown("10.0.0.1", "10.0.0.2");
    reopen_over_ipv6();
    check_shown("127.0.0.1", "cafe::2");
}

TEST(a_name_is_preferred_to_an_address_for_clients)
{
    announce_for_clients();
    fake.topo->nodes[1].hostname = "h.example";
    fake.view.conf.endpoint_type = HS_ENDPOINT_HOSTNAME;
    ck_assert_ptr_nonnull(strstr(
        fake_run("cluster slots"),
        "*4\r\n$9\r\nh.example\r\n:7001\r\n" BULK_ID(B) "*2\r\n$2\r\nip\r\n$8\r\n10.0.0.2\r\n"));
    ck_reply("get afn", "-MOVED 191 h.example:7001\r\n");
}

TEST(both_families_share_a_reply_where_nobody_announces_addresses_for_clients)
{
    fake_run("cluster nodes");
    fake.topo->nodes[1].port = 9999;
    reopen_over_ipv6();
    ck_assert_ptr_null(strstr(fake_run("cluster nodes"), "9999"));
}

static void ck_has(const char *command, const char *part)
{
    const char *reply = fake_run(command);
    ck_assert_msg(strstr(reply, part) != NULL, "%s: no %s in %s", command, part, reply);
}

TEST(ports_for_clients_are_what_clients_are_told)
{
    fake.topo->nodes[1].client_port = 6390;
    fake.topo->nodes[1].client_tls_port = 6391;
    ck_reply("get afn", "-MOVED 191 127.0.0.1:6390\r\n");
    ck_has("cluster slots", ":6390\r\n" BULK_ID(B));
    ck_has("cluster shards", BULK_ID(B) "$4\r\nport\r\n:6390\r\n$8\r\ntls-port\r\n:6391\r\n");
    ck_has("cluster nodes", B " 127.0.0.1:6390@17001 ");
    fake.topo->nodes[0].master = 1; /* replicas are told the port for replicas */
    fake.topo->nodes[0].flags = HS_NODE_MYSELF | HS_NODE_SLAVE;
    ck_has("info replication", "master_port:7001\r\n");
}

TEST(the_zone_stands_where_valkey_9_has_it)
{
    static const char zone[] = "$17\r\navailability-zone\r\n$4\r\naz-1\r\n";
    char part[128];
    fake.topo->nodes[1].zone = "az-1";
    fake.topo->nodes[1].hostname = "h";
    snprintf(part, sizeof(part), BULK_ID(B) "*4\r\n$8\r\nhostname\r\n$1\r\nh\r\n%s", zone);
    ck_has("cluster slots", part);
    snprintf(part, sizeof(part), "health\r\n$6\r\nonline\r\n%s", zone);
    ck_has("cluster shards", part);
    snprintf(fake.view.conf.availability_zone, sizeof(fake.view.conf.availability_zone), "az-2");
    ck_has("hello 3", "$17\r\navailability_zone\r\n$4\r\naz-2\r\n");
    ck_has("info server", "\r\navailability_zone:az-2\r\n");
}

FIXTURE(.setup = fake_setup, .teardown = fake_teardown);
