/* check_host_choice.c - which address a fleet member announces while its host changes. */
/* test: group=waiting load=50 jobs=quick,asan */
#include "hearsay/host.h"
#include "hs_test.h"

#include <stdio.h>
#include <string.h>

#define SERVICE "10.9.0.4"
#define MANAGEMENT "10.8.0.4"

static struct hs_host_addresses host;
static struct hs_host_memory memory;
static struct hs_host_facts facts;
static struct hs_host_route route;
static struct hs_host_choice last;
static char current[HS_IP_LEN];
static bool is_provable; /* other members reach every address */
static const char *bound[] = {"0.0.0.0", "::"};

static struct hs_host_address *add(const char *ip, uint8_t prefix_n, uint32_t interface)
{
    struct hs_host_address *a = &host.v[host.n++];
    *a = (struct hs_host_address){
        .prefix_n = prefix_n, .interface = interface, .created_cs = (uint32_t)facts.now_ms / 10};
    snprintf(a->ip, HS_IP_LEN, "%s", ip);
    return a;
}

static struct hs_host_address *find(const char *ip)
{
    for (uint32_t i = 0; i < host.n; i++)
        if (strcmp(host.v[i].ip, ip) == 0)
            return &host.v[i];
    return NULL;
}

static void lose(const char *ip)
{
    struct hs_host_address *a = find(ip);
    *a = host.v[--host.n];
}

static void route_from(const char *source)
{
    snprintf(route.source, HS_IP_LEN, "%s", source);
}

static void link_shows(const char *ip, enum hs_address_source source)
{
    snprintf(current, HS_IP_LEN, "%s", ip);
    facts.current_source = source;
}

/* One step after that time. The member follows the choice, and the result is its address. */
static const char *after(int64_t ms)
{
    facts.now_ms += ms;
    facts.has_current = find(current) != NULL;
    last = hs_host_step(&memory, &facts);
    facts.has_new_seeds = false;
    bool follows = last.action == HS_HOST_TAKE || (last.action == HS_HOST_PROPOSE && is_provable);
    if (follows && last.ip[0] != '\0')
        link_shows(last.ip, last.source);
    else if (last.action == HS_HOST_TAKE)
        facts.current_source = HS_ADDRESS_NONE;
    return current;
}

static const char *in_the_end(void)
{
    for (int i = 0; i < 10; i++)
        after(HS_HOST_STEADY_MS);
    return current;
}

static void moves_after_ten_seconds(const char *from, const char *to)
{
    ck_assert_str_eq(after(0), from);
    ck_assert_str_eq(after(HS_HOST_STEADY_MS - 1), from);
    ck_assert_str_eq(after(1), to);
    ck_assert_int_eq(last.action, HS_HOST_PROPOSE);
    ck_assert_str_eq(in_the_end(), to);
}

/* The host has two networks, and reaches the seed through the service network. */
static void set_up(void)
{
    memory = (struct hs_host_memory){0};
    host.n = 0;
    route = (struct hs_host_route){.peer = "10.9.0.1", .source = SERVICE};
    facts = (struct hs_host_facts){.now_ms = 1000,
                                   .host = &host,
                                   .bound = bound,
                                   .bound_n = 2,
                                   .bind_source = "",
                                   .seeds = &route,
                                   .seeds_n = 1,
                                   .current = current};
    current[0] = '\0';
    is_provable = true;
    add(MANAGEMENT, 24, 1);
    add(SERVICE, 24, 2);
    facts.now_ms += 1000;
}

TEST(the_oldest_stable_address_stands_for_the_routed_address, .loops = 6)
{
    static const struct {
        const char *own;
        uint8_t own_prefix_n;
        const char *routed;
        uint8_t routed_prefix_n;
        uint32_t routed_interface;
        bool is_replaced;
    } rows[] = {
        {"fd00::2", 64, "fd00::99", 64, 3, true},    {"fd00::2", 128, "fd00::99", 128, 3, true},
        {"fd00::2", 64, "fd00:1::99", 64, 3, false}, {"10.1.0.2", 23, "10.1.1.99", 32, 4, true},
        {"10.1.0.2", 23, "10.1.2.99", 32, 4, false}, {"10.1.0.2", 24, "10.1.0.99", 24, 4, false},
    };
    add(rows[_i].own, rows[_i].own_prefix_n, 3);
    facts.now_ms += 1000;
    add(rows[_i].routed, rows[_i].routed_prefix_n, rows[_i].routed_interface);
    route_from(rows[_i].routed);
    bool is_replaced_at_once = rows[_i].is_replaced && rows[_i].routed_interface == 3;
    ck_assert_str_eq(after(0), is_replaced_at_once ? rows[_i].own : rows[_i].routed);
    ck_assert_str_eq(last.routed, is_replaced_at_once ? rows[_i].routed : "");
    ck_assert_str_eq(in_the_end(), rows[_i].is_replaced ? rows[_i].own : rows[_i].routed);
}

TEST(a_temporary_address_is_never_taken_and_is_left_at_once)
{
    add("fd00::77", 64, 3)->is_temporary = true;
    route_from("fd00::77");
    ck_assert_str_eq(after(0), "");
    add("fd00::2", 64, 3);
    link_shows("fd00::77", HS_ADDRESS_LINKED);
    ck_assert_str_eq(after(0), "fd00::2");
}

TEST(a_deprecated_address_gives_way)
{
    after(0);
    add("10.9.0.44", 24, 2);
    ck_assert_str_eq(in_the_end(), SERVICE);
    find(SERVICE)->is_deprecated = true;
    moves_after_ten_seconds(SERVICE, "10.9.0.44");
}

/* The host's other address is in another network, in the same one, or the member has no seeds. */
TEST(a_lost_address_is_replaced_at_once_and_returns_after_ten_seconds, .loops = 3)
{
    const char *other = _i == 1 ? "10.9.0.44" : MANAGEMENT;
    add("10.9.0.44", 24, _i == 1 ? 2 : 3);
    after(0);
    if (_i == 2) {
        facts.members = &route;
        facts.members_n = 1;
        facts.seeds_n = 0;
    }
    lose(SERVICE);
    route_from(other);
    ck_assert_str_eq(after(5000), other);
    ck_assert_int_eq(last.action, HS_HOST_TAKE);
    after(5000);
    add(SERVICE, 24, 2);
    route_from(_i == 1 ? other : SERVICE);
    moves_after_ten_seconds(other, SERVICE);
}

TEST(an_address_that_flaps_between_two_steps_starts_its_wait_again)
{
    lose(SERVICE);
    route_from(MANAGEMENT);
    after(0);
    add(SERVICE, 24, 2);
    route_from(SERVICE);
    after(0);
    after(HS_HOST_STEADY_MS - 1);
    lose(SERVICE);
    add(SERVICE, 24, 2);
    moves_after_ten_seconds(MANAGEMENT, SERVICE);
}

TEST(an_unproven_address_stays_a_proposal_until_the_working_address_is_lost)
{
    after(0);
    link_shows(MANAGEMENT, HS_ADDRESS_ROUTED);
    is_provable = false;
    ck_assert_str_eq(in_the_end(), MANAGEMENT);
    ck_assert(last.action == HS_HOST_PROPOSE && strcmp(last.ip, SERVICE) == 0);
    lose(MANAGEMENT);
    ck_assert_str_eq(after(0), SERVICE);
}

TEST(a_proposal_is_withdrawn_once_when_its_route_ends)
{
    after(0);
    is_provable = false;
    route_from(MANAGEMENT);
    in_the_end();
    route_from(SERVICE);
    after(0);
    ck_assert(last.action == HS_HOST_PROPOSE && last.ip[0] == '\0');
    after(0);
    ck_assert_int_eq(last.action, HS_HOST_KEEP);
}

TEST(other_seeds_do_not_move_a_member_but_other_routes_do, .loops = 2)
{
    after(0);
    after(0);
    route_from(MANAGEMENT);
    facts.has_new_seeds = _i == 0;
    ck_assert_str_eq(in_the_end(), _i == 0 ? SERVICE : MANAGEMENT);
}

TEST(the_virtual_address_of_the_seeds_does_not_move_the_member_that_holds_it)
{
    snprintf(route.peer, HS_IP_LEN, "192.0.2.1");
    after(0);
    add("192.0.2.1", 32, 9);
    route_from("192.0.2.1");
    ck_assert_str_eq(in_the_end(), SERVICE);
}

TEST(a_bound_address_is_taken_as_it_is)
{
    add("10.9.0.44", 24, 2);
    facts.bound = (const char *[]){"127.0.0.1", "fd00::2", "10.9.0.44"};
    facts.bound_n = 3;
    ck_assert_str_eq(in_the_end(), "10.9.0.44");
    ck_assert_int_eq(facts.current_source, HS_ADDRESS_BOUND);
}

TEST(a_host_without_a_route_reports_its_loss_once)
{
    after(0);
    lose(SERVICE);
    facts.seeds_n = 0;
    after(0);
    ck_assert(last.action == HS_HOST_TAKE && last.source == HS_ADDRESS_NONE);
    after(0);
    ck_assert_int_eq(last.action, HS_HOST_KEEP);
}

TEST(without_the_kernels_list_the_route_decides)
{
    host.n = 0;
    ck_assert_str_eq(after(0), SERVICE);
}

TEST(the_first_address_is_remembered_beyond_the_limit)
{
    char ip[HS_IP_LEN] = SERVICE;
    after(0);
    for (int i = 0; i < 2 * HS_HOST_USED_MAX; i++) {
        lose(ip);
        snprintf(ip, sizeof(ip), "10.9.0.%d", 100 + i);
        add(ip, 24, 2);
        route_from(ip);
        ck_assert_str_eq(after(1000), ip);
    }
    add(SERVICE, 24, 2);
    moves_after_ten_seconds(ip, SERVICE);
}

TEST(the_candidates_are_the_oldest_lasting_addresses_of_eight_networks)
{
    const char *ips[HS_HOST_CANDIDATES_MAX];
    char ip[HS_IP_LEN];
    after(0);
    add("10.9.0.5", 24, 2);
    add("192.0.2.1", 32, 3);
    add("fd00::7", 64, 2)->is_temporary = true;
    ck_assert_uint_eq(hs_host_candidates(&memory, &facts, ips), 2);
    for (int k = 20; k > 0; k--) {
        snprintf(ip, sizeof(ip), "172.16.%d.1", k);
        add(ip, 24, 4)->created_cs += (uint32_t)k;
    }
    ck_assert_uint_eq(hs_host_candidates(&memory, &facts, ips), 8);
    ck_assert_str_eq(ips[1], MANAGEMENT);
    ck_assert_str_eq(ips[7], "172.16.6.1");
    facts.bound_n = 0;
    ck_assert_uint_eq(hs_host_candidates(&memory, &facts, ips), 0);
}

FIXTURE(.setup = set_up);
