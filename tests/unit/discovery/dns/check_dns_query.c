/* check_dns_query.c - a common query allocates nothing, tags select exactly in a large service, and
 * each datagram of a batch gets its own reply. */
/* test: group=waiting load=50 jobs=quick,asan,tsan */
#include "dns_int.h"
#include "hs_test.h"

#include "hearsay/published.h"

#include <netinet/in.h>
#include <pthread.h>
#include <unistd.h>

enum { MEMBERS = 2000, RARE = 1234, CLIENTS = 6, QUERIES = 90 };

static struct hs_published view;
static struct hs_dns *d;
static atomic_size_t allocations_n;

/* ldns allocates with malloc(). A sanitizer has its own malloc(), and calls a hook. */
/* NOLINTBEGIN(clang-diagnostic-reserved-identifier) */
#ifdef HS_SANITIZE
void __sanitizer_malloc_hook(const volatile void *p, size_t n);
void __sanitizer_malloc_hook(const volatile void *p, size_t n)
{
    (void)p, (void)n;
    allocations_n++;
}
#else
void *__libc_malloc(size_t n);
void *malloc(size_t size)
{
    allocations_n++;
    return __libc_malloc(size);
}
#endif
/* NOLINTEND(clang-diagnostic-reserved-identifier) */

static void add_member(struct hs_topo *t, uint32_t i)
{
    static struct hs_field_buffer b;
    struct hs_topo_node *n = &t->nodes[t->nodes_n++];
    char id[HS_ID_LEN + 1];

    snprintf(id, sizeof(id), "%012u%028u", i, 0U);
    memcpy(n->id.hex, id, HS_ID_LEN);
    snprintf(n->ip, sizeof(n->ip), "10.0.%u.%u", i / 256, i % 256);
    n->nodename = "";
    n->services = "#";
    hs_fields_clear(&b);
    hs_fields_put(&b, "service=web%cid=web%cport=80%ctag=common", 0, 0, 0);
    hs_fields_put(&b, "tag=Shard-%u", i);
    hs_fields_put(&b, "tag=%s", i == RARE ? "v2.canary.Example" : "stable");
    struct hs_definitions *definitions = hs_definitions_create(hs_fields_of(&b));
    t->listings[i] = hs_listing_create(definitions, &(uint16_t){0});
    hs_definitions_drop(definitions);
}

static void keep_view(void *p)
{
    (void)p;
}

static void start(void)
{
    struct hs_snapshot *snapshot = hs_snapshot_create(1, keep_view);
    struct hs_topo *t = view.topo = hs_topo_create(MEMBERS, 0, 0);

    ck_assert(hs_catalog_add_listings(t));
    for (uint32_t i = 0; i < MEMBERS; i++)
        add_member(t, i);
    t->has_list = true;
    ck_assert(hs_catalog_update(&t->catalog, NULL, t, true));
    ck_assert(hs_snapshot_publish(snapshot, &view));
    d = hs_dns_create("hearsay", snapshot, 0);
}

static void stop(void)
{
    hs_snapshot_destroy(d->snapshot);
    hs_dns_destroy(d);
    hs_topo_destroy(view.topo);
}

static size_t put_query(uint8_t *query, const char *name, ldns_rr_type type, uint16_t udp_size)
{
    uint8_t *wire;
    ldns_pkt *packet;
    size_t n;

    ck_assert(ldns_pkt_query_new_frm_str(&packet, name, type, LDNS_RR_CLASS_IN, 0) == 0);
    ldns_pkt_set_edns_udp_size(packet, udp_size);
    ck_assert(ldns_pkt2wire(&wire, packet, &n) == 0);
    memcpy(query, wire, n);
    free(wire);
    ldns_pkt_free(packet);
    return n;
}

/* Returns the reply, and leaves its allocations in allocations_n. */
static const uint8_t *ask(const char *name, ldns_rr_type type, uint16_t udp_size, size_t padding_n)
{
    uint8_t query[QUERY_MAX] = {0};
    size_t n = put_query(query, name, type, udp_size);

    view.published_ms = hs_clock().mono.ms;
    allocations_n = 0;
    query_begin(d);
    query_answer(d, &(union peer){.v6 = {AF_INET6, .sin6_addr = IN6ADDR_LOOPBACK_INIT}}, query,
                 n + padding_n, REPLY_PRIVATE_MAX);
    query_end(d);
    return ldns_buffer_begin(d->reply);
}

TEST(only_an_unusual_query_allocates)
{
    static const char *const names[] = {"web.service.hearsay", "stable.web.service.hearsay",
                                        "000000000007.node.hearsay", "none.hearsay", "example"};
    static const ldns_rr_type types[] = {LDNS_RR_TYPE_A, LDNS_RR_TYPE_AAAA, LDNS_RR_TYPE_SRV};
    size_t total = 0;

    for (size_t i = 0; i < sizeof(names) / sizeof(names[0]); i++) {
        for (size_t k = 0; k < 2 * sizeof(types) / sizeof(types[0]); k++) {
            ask(names[i], types[k / 2], k % 2 == 0 ? 0 : QUERY_MAX, 0);
            total += allocations_n;
        }
    }
    ck_assert_uint_eq(total, 0);
    const uint8_t *reply = ask("shard-7.web.service.hearsay", LDNS_RR_TYPE_A, 0, 1);
    total = allocations_n;
    ck_assert_uint_gt(total, 0);
    ck_assert_uint_eq(LDNS_ANCOUNT(reply), 1);
}

TEST(every_tag_finds_its_instance_and_no_other)
{
    char name[64];

    for (uint32_t i = 0; i < MEMBERS; i++) {
        snprintf(name, sizeof(name), "sHARD-%u.web.service.hearsay", i);
        const uint8_t *reply = ask(name, LDNS_RR_TYPE_A, 0, 0);
        ck_assert_uint_eq(LDNS_ANCOUNT(reply), 1);
        ck_assert_uint_eq(hs_get16(ldns_buffer_current(d->reply) - 2), i);
    }
    const uint8_t *reply = ask("v2.canary.example.web.service.hearsay", LDNS_RR_TYPE_A, 0, 0);
    ck_assert_uint_eq(LDNS_ANCOUNT(reply), 1);
    reply = ask("canary.example.web.service.hearsay", LDNS_RR_TYPE_A, 0, 0);
    ck_assert(LDNS_RCODE_WIRE(reply) == LDNS_RCODE_NOERROR && LDNS_ANCOUNT(reply) == 0);
    reply = ask("canary.web.service.hearsay", LDNS_RR_TYPE_A, 0, 0);
    ck_assert_uint_eq(LDNS_RCODE_WIRE(reply), LDNS_RCODE_NXDOMAIN);
}

TEST(a_rare_tag_rules_out_most_instances_unread)
{
    const struct hs_instances *all = &hs_catalog_find(view.topo, "web")->instances;
    char tag[32];

    for (uint32_t k = 0; k < 200; k++) {
        uint64_t key = hs_tag_key(tag, (size_t)snprintf(tag, sizeof(tag), "shard-%u", k));
        uint32_t read_n = 0;
        for (uint32_t i = 0; i < all->n; i++)
            read_n += hs_instance_may_have_tag(&all->v[i], key);
        ck_assert_uint_lt(read_n, MEMBERS / 20);
    }
}

static void *serve(void *arg)
{
    hs_dns_run(arg);
    return NULL;
}

static int connect_to(const struct listener *l)
{
    struct sockaddr_in address;
    socklen_t len = sizeof(address);
    int fd = socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0);

    ck_assert_int_eq(getsockname(l->udp, (struct sockaddr *)&address, &len), 0);
    ck_assert_int_eq(connect(fd, (struct sockaddr *)&address, len), 0);
    return fd;
}

static void listen_at(const char *ip)
{
    int udp = hs_socket_listen(&(struct hs_listening){ip, .is_datagram = true});
    int tcp = hs_socket_listen(&(struct hs_listening){ip, .backlog = 1});
    ck_assert_int_eq(hs_dns_listen(d, udp, tcp), 0);
}

/* The queries wait in the sockets before the threads start, so they arrive in full batches. */
TEST(replies_of_a_batch_skip_junk_and_reach_their_own_clients)
{
    pthread_t threads[HS_DNS_THREADS_MAX];
    uint8_t message[QUERY_MAX];
    char name[64];
    int fds[CLIENTS];

    listen_at("127.0.0.1");
    listen_at("127.0.0.2");
    for (uint32_t k = 0; k < CLIENTS; k++)
        fds[k] = connect_to(&d->listeners[k % 2]);
    for (uint32_t i = 0; i < QUERIES; i++) {
        snprintf(name, sizeof(name), "shard-%u.web.service.hearsay", i);
        size_t n = put_query(message, name, LDNS_RR_TYPE_A, 0);
        ck_assert_int_eq(send(fds[i % CLIENTS], message, i % 2, 0), i % 2);
        ck_assert_int_eq(send(fds[i % CLIENTS], message, n, 0), (ssize_t)n);
    }
    view.published_ms = hs_clock().mono.ms + 3600 * 1000; /* stays fresh on a slow machine */
    for (uint32_t k = 0; k < hs_dns_threads(d); k++)
        ck_assert_int_eq(pthread_create(&threads[k], NULL, serve, d), 0);
    for (uint32_t i = 0; i < QUERIES; i++) {
        ssize_t n = recv(fds[i % CLIENTS], message, sizeof(message), 0);
        ck_assert(n > LDNS_HEADER_SIZE && LDNS_ANCOUNT(message) == 1 && message[n - 1] == i);
    }
    hs_dns_stop(d, hs_clock().mono);
    for (uint32_t k = 0; k < hs_dns_threads(d); k++)
        pthread_join(threads[k], NULL);
    for (uint32_t k = 0; k < CLIENTS; k++)
        close(fds[k]);
    ck_assert_uint_eq(hs_dns_value(d, HS_DNS_DROPPED), QUERIES);
}

TEST(only_a_client_that_stays_on_udp_gets_trimmed_addresses_without_the_tc_bit, .loops = 5)
{
    static const uint16_t sizes[] = {0, 512, 1232, 4096, 8192};
    uint16_t size = sizes[_i];
    const uint8_t *reply = ask("web.service.hearsay", LDNS_RR_TYPE_A, size, 0);
    ck_assert_uint_ge(LDNS_ANCOUNT(reply), ((size > 0 ? size : 512U) - 64) / 16);
    ck_assert_int_eq(LDNS_TC_WIRE(reply) == 0, size == 512 || size == 8192);
    ck_assert_uint_ne(LDNS_TC_WIRE(ask("web.service.hearsay", LDNS_RR_TYPE_SRV, size, 0)), 0);
}

static const struct {
    const char *ip;
    bool is_private;
} peers[] = {{"127.0.0.1", true},   {"10.9.0.1", true},     {"172.31.0.1", true},
             {"192.168.0.1", true}, {"100.127.0.1", true},  {"169.254.0.1", true},
             {"::1", true},         {"fd00::1", true},      {"fe80::1", true},
             {"172.32.0.1", false}, {"100.128.0.1", false}, {"192.0.2.1", false},
             {"2001:db8::1", false}};

TEST(only_a_private_address_gets_a_large_datagram, .loops = ROWS(peers))
{
    union peer peer;
    ck_assert_uint_gt(hs_socket_address(peers[_i].ip, 1, &peer.v6), 0);
    ck_assert_uint_eq(udp_reply_max(&peer), peers[_i].is_private ? 8192 : 1232);
}

FIXTURE(.setup = start, .teardown = stop);
