/* The fence in the kernel, with real connections. Each test has a network namespace of its own.
 *
 * Length: short tests that share one fixture.
 */
/* test: group=waiting load=25 jobs=quick,asan */
#include "batch.h"
#include "fence.h"
#include "hs_test.h"
#include "sockets.h"

#include "hearsay/lease.h"

#include <errno.h>
#include <linux/netfilter.h>
#include <linux/netfilter/nf_tables.h>
#include <linux/netfilter/nfnetlink.h>
#include <net/if.h>
#include <poll.h>
#include <sched.h>
#include <stdio.h>
#include <sys/ioctl.h>
#include <sys/wait.h>
#include <unistd.h>

enum { PORT = 6379, TLS_PORT = 6380, OTHER_PORT = 7000, LEASE_MS = 400, LONG_MS = 60000 };
enum { TAG = 0xf345678 };

static const struct ports ports = {{PORT, TLS_PORT}, 2};
static struct fence *fence;
static int listeners[UINT16_MAX];
static char why[256];

static bool isolate(void)
{
    struct ifreq lo = {.ifr_name = "lo", .ifr_flags = IFF_UP};
    if (unshare(CLONE_NEWNET) != 0 && unshare(CLONE_NEWUSER | CLONE_NEWNET) != 0)
        return false;
    int fd = socket(AF_INET, SOCK_DGRAM, 0);
    return ioctl(fd, SIOCSIFFLAGS, &lo) == 0 && close(fd) == 0;
}

static struct sockaddr_in6 at(const char *ip, uint16_t port)
{
    struct sockaddr_in6 a = {.sin6_family = AF_INET6, .sin6_port = htons(port)};
    ck_assert(ip_parse(ip, strlen(ip), &a.sin6_addr));
    return a;
}

static int bound(const char *ip, uint16_t port)
{
    struct sockaddr_in6 a = at(ip, port);
    int fd = socket(AF_INET6, SOCK_STREAM, 0);
    setsockopt(fd, SOL_SOCKET, SO_REUSEPORT, &(int){1}, sizeof(int));
    ck_assert_int_eq(bind(fd, (struct sockaddr *)&a, sizeof(a)), 0);
    return fd;
}

/* -1: refused. */
static int dial(const char *ip, uint16_t source_port, uint16_t port)
{
    struct sockaddr_in6 to = at(strchr(ip, ':') != NULL ? "::1" : "127.0.0.1", port);
    int fd = bound(ip, source_port);
    if (connect(fd, (struct sockaddr *)&to, sizeof(to)) == 0)
        return fd;
    ck_assert_int_eq(errno, ECONNREFUSED);
    close(fd);
    return -1;
}

static bool passes(const char *ip, uint16_t port)
{
    int fd = dial(ip, 0, port);
    return fd >= 0 && close(fd) == 0 && close(accept(listeners[port], NULL, NULL)) == 0;
}

static bool is_open(void)
{
    return passes("127.0.0.1", PORT);
}

static struct fence *create(uint16_t port)
{
    return fence_create(&port, 1, LEASE_MS, why, sizeof(why));
}

static void setup(void)
{
    static const uint16_t all[] = {PORT, TLS_PORT, OTHER_PORT};
    ck_assert(isolate());
    for (size_t i = 0; i < 3; i++) {
        listeners[all[i]] = bound("::", all[i]);
        ck_assert_int_eq(listen(listeners[all[i]], 16), 0);
    }
    fence = create(PORT);
    ck_assert_msg(fence != NULL, "%s", why);
}

static void teardown(void)
{
    fence_destroy(fence);
}

static int64_t now_ms(void)
{
    return hs_clock().mono.ms;
}

static void sleep_until(int64_t ms)
{
    while (now_ms() < ms)
        usleep(1000);
}

static void enforce(uint32_t ms)
{
    ck_assert(fence_extend(fence, 0, ms, TAG, &ports));
}

TEST(an_enforced_fence_closes_all_ports_of_the_server_and_no_other)
{
    ck_assert(is_open());
    enforce(LONG_MS);
    ck_assert(!is_open() && !passes("::1", PORT) && !passes("127.0.0.1", TLS_PORT));
    ck_assert(passes("127.0.0.1", OTHER_PORT));
    ck_assert(fence_lift(fence, 0, TAG, &ports));
    ck_assert(is_open() && passes("::1", TLS_PORT));
    ck_assert(fence_lift(fence, 0, TAG, &ports));
}

/* The delay of the grant, in tenths of the lease. */
TEST(a_port_closes_one_lease_after_the_ticket_however_late_the_grant_is, .loops = 10)
{
    enforce(LONG_MS);
    int64_t before = now_ms();
    ck_assert(fence_ticket(fence, 0, 1));
    int64_t after = now_ms() + 1;
    sleep_until(before + _i * LEASE_MS / 10);
    ck_assert(fence_open(fence, 0, 1, &ports));
    bool was_open = is_open();
    ck_assert(was_open || now_ms() - before > LEASE_MS * 3 / 4);
    ck_assert(!was_open || _i < 9);
    sleep_until(after + LEASE_MS + 10); /* the kernel's clock ticks at least every 10 ms */
    ck_assert(!is_open());
}

TEST(a_ticket_of_another_server_or_number_opens_nothing)
{
    enforce(LONG_MS);
    ck_assert(fence_ticket(fence, 1, 1) && fence_ticket(fence, 0, 2));
    ck_assert(fence_open(fence, 0, 1, &ports));
    ck_assert(!is_open());
}

TEST(a_closed_port_delivers_neither_a_request_nor_a_late_reply)
{
    char byte;
    int asker = dial("127.0.0.1", 0, PORT), asked = accept(listeners[PORT], NULL, NULL);
    int waiter = dial("::1", 0, PORT), answerer = accept(listeners[PORT], NULL, NULL);
    enforce(LONG_MS);
    ck_assert_int_eq(send(asker, "q", 1, 0), 1);
    ck_assert(recv(asker, &byte, 1, 0) < 0 && errno == ECONNRESET);
    ck_assert(recv(asked, &byte, 1, MSG_DONTWAIT) < 0);
    ck_assert_int_eq(send(answerer, "a", 1, 0), 1);
    bool is_told = fence_resets_clients(fence); /* not in a user namespace */
    ck_assert(recv(is_told ? waiter : answerer, &byte, 1, 0) < 0 && errno == ECONNRESET);
    ck_assert(recv(waiter, &byte, 1, MSG_DONTWAIT) <= 0);
}

static bool spare_none(const struct connection *c, void *ctx)
{
    return c == ctx;
}

enum { RENEWED, DEMOTED, ABANDONED, ENDINGS };

TEST(a_short_lapse_delays_a_reply_and_a_demotion_resets_its_client, .loops = ENDINGS)
{
    char byte;
    int waiter = dial("127.0.0.1", 0, PORT), answerer = accept(listeners[PORT], NULL, NULL);
    int idler = dial("::1", 0, PORT), idle = accept(listeners[PORT], NULL, NULL);
    int64_t before = now_ms();
    ck_assert(fence_ticket(fence, 0, 1) && fence_open(fence, 0, 1, &ports));
    enforce(LONG_MS);
    sleep_until(now_ms() + LEASE_MS + 10);
    ck_assert(!is_open() && send(answerer, "a", 1, 0) == 1);
    bool is_held = fence_resets_clients(fence) && now_ms() - before < LEASE_MS * 3 / 2;
    if (_i == DEMOTED)
        ck_assert(sockets_reset_waiting(&ports, spare_none, NULL) == 1 || !is_held);
    if (_i != ABANDONED)
        ck_assert(fence_lift(fence, 0, TAG, &ports));
    is_held = is_held && now_ms() - before < LEASE_MS * 3 / 2;
    if (_i == RENEWED && is_held)
        ck_assert_int_eq(recv(waiter, &byte, 1, 0), 1);
    else if (_i != RENEWED && fence_resets_clients(fence))
        ck_assert(recv(waiter, &byte, 1, 0) < 0 && errno == ECONNRESET);
    ck_assert(fence_lift(fence, 0, TAG, &ports));
    ck_assert(send(idle, "i", 1, 0) == 1 && recv(idler, &byte, 1, 0) == 1);
}

TEST(only_the_servers_own_addresses_are_closed, .loops = 2)
{
    static struct exemption v[HS_AGENT_FOR_MAX] = {{.ports = {{PORT}, 1}}};
    v[0].binds = (struct binds){.is_narrow = {true, _i == 1},
                                .addresses = {{at("127.0.0.1", 0).sin6_addr}, 1}};
    ck_assert_int_eq(fence_exempt(fence, v), 0);
    enforce(LONG_MS);
    struct sockaddr_in6 other = at("127.0.0.2", PORT);
    ck_assert_int_eq(connect(bound("127.0.0.1", 0), (struct sockaddr *)&other, sizeof(other)), 0);
    ck_assert(!is_open() && !passes("127.0.0.2", PORT));
    ck_assert(passes("::1", PORT) == (_i == 1));
}

TEST(the_agent_passes_and_a_client_with_its_source_port_does_not, .loops = 2)
{
    const char *ip = _i == 0 ? "127.0.0.1" : "::1";
    struct sockaddr_in6 to = at(ip, PORT);
    char byte;
    enforce(LONG_MS);
    ck_assert_int_eq(dial(ip, fence_own_port(fence), PORT), -1);
    int agent = bound(ip, fence_own_port(fence));
    setsockopt(agent, SOL_SOCKET, SO_PRIORITY, &(int){RULESET_OWN_PRIORITY}, sizeof(int));
    ck_assert_int_eq(connect(agent, (struct sockaddr *)&to, sizeof(to)), 0);
    int server = accept(listeners[PORT], NULL, NULL);
    ck_assert(send(agent, "q", 1, 0) == 1 && recv(server, &byte, 1, 0) == 1);
    ck_assert(send(server, "a", 1, 0) == 1 && recv(agent, &byte, 1, 0) == 1);
}

TEST(an_exempt_connection_passes_and_its_neighbours_do_not, .loops = 2)
{
    static struct exemption v[HS_AGENT_FOR_MAX];
    const char *ip = _i == 0 ? "127.0.0.6" : "::1";
    struct in6_addr peer = at(ip, 0).sin6_addr;
    char byte;
    int replica = dial(ip, OTHER_PORT + 1, PORT), master = accept(listeners[PORT], NULL, NULL);
    ck_assert_uint_eq(sockets_from(&ports, &peer, 0, &v[0].connections), 1);
    ck_assert(sockets_has(&v[0].connections.v[0]));
    ck_assert_int_eq(fence_exempt(fence, v), 0);
    enforce(LONG_MS);
    ck_assert(send(master, "m", 1, 0) == 1 && recv(replica, &byte, 1, 0) == 1);
    ck_assert(send(replica, "r", 1, 0) == 1 && recv(master, &byte, 1, 0) == 1);
    ck_assert(!passes(ip, PORT));
    v[0].connections.v[0].peer_port++;
    ck_assert(!sockets_has(&v[0].connections.v[0]));
    setsockopt(replica, SOL_SOCKET, SO_LINGER, &(struct linger){1, 0}, sizeof(struct linger));
    close(replica);
    ck_assert_int_eq(dial(ip, OTHER_PORT + 1, PORT), -1);
}

TEST(the_largest_set_of_exemptions_fits)
{
    static struct exemption v[HS_AGENT_FOR_MAX];
    for (int i = 0; i < HS_AGENT_FOR_MAX; i++) {
        for (int k = 0; k < PORTS_MAX; k++)
            ports_add(&v[i].ports, 1000 + i * PORTS_MAX + k);
        v[i].binds = (struct binds){.is_narrow = {true, true}};
        for (uint8_t k = 0; k < BINDS_MAX; k++)
            addresses_add(&v[i].binds.addresses, &(struct in6_addr){.s6_addr = {0xfd, k}});
        for (uint8_t k = 0; k < HS_LEASE_GUARDS_MAX; k++)
            connections_add(&v[i].guards, &(struct connection){.peer.s6_addr = {0xfd, k}});
        for (uint16_t k = 0; k < CONNECTIONS_MAX; k++)
            connections_add(&v[i].connections,
                            &(struct connection){.port = v[i].ports.v[0], .peer_port = k});
    }
    ck_assert_int_eq(fence_exempt(fence, v), 0);
    fence_destroy(create(OTHER_PORT));
    ck_assert(fence_verify(fence));
}

TEST(the_fence_outlives_its_agent_and_then_opens_by_itself)
{
    enforce(LEASE_MS);
    int64_t after = now_ms() + 1;
    fence_destroy(fence);
    fence = NULL;
    ck_assert(!is_open() || now_ms() - after > LEASE_MS / 2);
    sleep_until(after + LEASE_MS + 10);
    ck_assert(is_open());
}

TEST(the_next_agent_takes_a_closed_fence_over)
{
    enforce(LONG_MS);
    ck_assert(fence_ticket(fence, 0, 1));
    fence_destroy(fence);
    fence = create(PORT);
    ck_assert_uint_gt(fence_enforced_ms(fence, PORT), LONG_MS / 2);
    ck_assert_uint_eq(fence_enforced_ms(fence, OTHER_PORT), 0);
    ck_assert(fence_open(fence, 0, 1, &ports));
    ck_assert(!is_open());
    ck_assert(fence_term_tag(fence, 0) == TAG && fence_term_tag(fence, 1) == 0);
    ck_assert(fence_extend(fence, 0, LONG_MS, TAG + 1, &ports) && fence_term_tag(fence, 0) == 0);
    ck_assert(fence_lift(fence, 0, TAG, &ports) && fence_term_tag(fence, 0) == TAG + 1);
    enforce(LONG_MS);
    ck_assert(fence_is_left(ports.v, ports.n));
    ck_assert(fence_is_left((const uint16_t[]){PORT - 1, PORT}, 2));
    ck_assert_int_eq(fence_remove(fence), 0);
    ck_assert(!fence_is_left(ports.v, ports.n));
    ck_assert(is_open());
}

TEST(agents_share_a_namespace_but_not_a_port)
{
    ck_assert_ptr_null(create(PORT));
    ck_assert_msg(strstr(why, "another agent already fences port 6379") != NULL, "%s", why);
    struct fence *other = create(OTHER_PORT);
    enforce(LONG_MS);
    ck_assert(fence_lift(other, 0, TAG, &ports) && fence_remove(other) == 0);
    ck_assert(!is_open() && fence_verify(fence));
    fence_destroy(other);
}

enum { DELETE_TABLE, FLUSH_RULES, ADD_RULE, ADD_EXEMPTION, REPLACE_SET, DAMAGES };

static void damage(int how)
{
    struct batch b;
    struct mnl_socket *nl = netlink_open(NETLINK_NETFILTER);
    batch_begin(&b, fence_table(fence));
    if (how == DELETE_TABLE || how == REPLACE_SET)
        batch_table(&b, NFT_MSG_DELTABLE);
    if (how == REPLACE_SET) {
        batch_table(&b, NFT_MSG_NEWTABLE);
        batch_set(&b, "open", 7, 4, 0);
    } else if (how == FLUSH_RULES) {
        batch_table(&b, NFT_MSG_DELRULE);
    } else if (how == ADD_RULE) {
        rule_begin(&b, "input");
        rule_verdict(&b, NF_ACCEPT, NULL);
    } else if (how == ADD_EXEMPTION) {
        batch_element(&b, "bound4", (uint8_t[8]){PORT >> 8, PORT & 0xff, 0, 0, 127, 0, 0, 1}, 8);
    }
    ck_assert_int_eq(batch_commit(&b, nl), 0);
    mnl_socket_close(nl);
}

TEST(damage_is_noticed_and_repaired, .loops = DAMAGES)
{
    static struct exemption v[HS_AGENT_FOR_MAX] = {{.ports = {{PORT}, 1}}};
    v[0].binds.is_narrow[1] = true; /* the server has no IPv6 address, so ::1 passes */
    ck_assert_int_eq(fence_exempt(fence, v), 0);
    enforce(LONG_MS);
    damage(_i);
    ck_assert(fence_ticket(fence, 0, 1) == (_i == ADD_RULE || _i == ADD_EXEMPTION));
    ck_assert(!fence_verify(fence));
    ck_assert_int_eq(fence_repair(fence), 0);
    ck_assert(fence_verify(fence));
    ck_assert(is_open() == (_i == DELETE_TABLE || _i == REPLACE_SET));
    enforce(LONG_MS);
    ck_assert(!is_open() && passes("::1", PORT));
}

/* As `nft flush ruleset` does. */
static void flush_ruleset(void)
{
    struct batch b;
    struct mnl_socket *nl = netlink_open(NETLINK_NETFILTER);
    batch_begin(&b, "");
    batch_table(&b, NFT_MSG_DELTABLE);
    struct nlmsghdr *h = (void *)(b.buf + ((struct nlmsghdr *)(void *)b.buf)->nlmsg_len);
    b.n -= h->nlmsg_len - NLMSG_LENGTH(sizeof(struct nfgenmsg)); /* no name: every table */
    h->nlmsg_len = NLMSG_LENGTH(sizeof(struct nfgenmsg));
    ck_assert_int_eq(batch_commit(&b, nl), 0);
    mnl_socket_close(nl);
}

TEST(a_pin_keeps_a_port_closed_through_a_flush_and_obeys_commands, .loops = 3)
{
    static struct exemption v[HS_AGENT_FOR_MAX] = {{.ports = {{PORT}, 1}}};
    v[0].binds.is_narrow[1] = true; /* the server has no IPv6 address, so ::1 passes */
    ck_assert_int_eq(fence_exempt(fence, v), 0);
    ck_assert(fence_pin(fence) && !fence_pin(fence));
    enforce(LONG_MS);
    flush_ruleset();
    ck_assert(!is_open() && passes("::1", PORT));
    ck_assert(!fence_ticket(fence, 0, 1) && !fence_verify(fence));
    ck_assert_int_eq(fence_repair(fence), 0);
    ck_assert(!is_open());
    if (_i == 0) {
        ck_assert(fence_lift(fence, 0, TAG, &ports));
    } else if (_i == 1) {
        fence_unpin(fence);
    } else {
        fence_destroy(fence);
        fence = NULL;
    }
    ck_assert(is_open());
}

TEST(a_new_listener_and_multipath_are_recognized)
{
    enum { MPTCP = 262, FREE_PORT = 7001 };
    struct sockaddr_in6 a = at("::1", FREE_PORT);
    struct listener found = {0};
    for (int i = 0; i < 3; i++) {
        uint32_t before = found.inode;
        int fd = socket(AF_INET6, SOCK_STREAM, i == 2 ? MPTCP : 0);
        if (fd < 0 && i == 2)
            break; /* the kernel lacks it */
        ck_assert(fd >= 0 && bind(fd, (struct sockaddr *)&a, sizeof(a)) == 0 && listen(fd, 1) == 0);
        ck_assert_int_eq(sockets_listener(FREE_PORT, "", &(struct addresses){0}, &found), 0);
        ck_assert(found.inode != 0 && found.inode != before);
        ck_assert_int_eq(found.is_multipath, i == 2);
        close(fd);
    }
}

TEST(unacknowledged_bytes_are_counted_by_replica)
{
    static const char block[65536];
    struct listener found;
    struct backlog b;
    struct addresses replicas = {{at("127.0.0.2", 0).sin6_addr}, 1};
    ck_assert_int_eq(sockets_listener(PORT, "", &(struct addresses){0}, &found), 0);
    ck_assert_str_eq(found.ip, "::1");
    ck_assert_int_eq(sockets_listener(1, "", &(struct addresses){0}, &found), -ECONNREFUSED);
    dial("127.0.0.2", 0, TLS_PORT);
    int fd = accept(listeners[TLS_PORT], NULL, NULL);
    ck_assert_int_eq(sockets_backlog(&ports, &replicas, &b), 0);
    ck_assert(b.is_found[0] && b.of[0] == 0);
    while (send(fd, block, sizeof(block), MSG_DONTWAIT) > 0)
        ;
    ck_assert_int_eq(sockets_backlog(&ports, &replicas, &b), 0);
    ck_assert(b.of[0] > 0 && b.others == 0);
}

/* Only the environment is a reason to skip. A kernel that refuses the rules fails the tests. */
static bool has_nftables(void)
{
    int status = 1;
    pid_t pid = fork();
    if (pid == 0) {
        uint32_t generation;
        struct mnl_socket *nl = isolate() ? netlink_open(NETLINK_NETFILTER) : NULL;
        _exit(nl == NULL || readback_generation(nl, &generation) != 0);
    }
    waitpid(pid, &status, 0);
    return status == 0;
}

static void prepare(void)
{
    if (!has_nftables())
        hs_test_skip_file("cannot create a network namespace with nftables");
}

FIXTURE(.prepare = prepare, .setup = setup, .teardown = teardown);
