/* check_core_own_address.c - which address a fleet member puts into its record. */
/* test: group=compute jobs=quick,asan-nightly */
#include "scripted_fleet.h"

static void choose(const char *ip, enum hs_address_source source)
{
    struct hs_cmd cmd = {.type = HS_CMD_ADDRESS, .address.source = source};

    snprintf(cmd.address.ip, HS_IP_LEN, "%s", ip);
    command(cmd);
}

static void start_at(const char *ip, enum hs_address_source source)
{
    start_with(0);
    choose(ip, source);
}

/* The address in the record that the neighbours get. */
static const char *announced(void)
{
    run(FLUSH_MS);
    return script.own_ip;
}

TEST(the_configured_address_overrides_the_chosen_address_until_it_is_unset)
{
    strcpy(s.conf.announce_ip, "192.0.2.1");
    start_at("10.0.0.5", HS_ADDRESS_BOUND);
    joins(1);
    ck_assert_str_eq(announced(), "192.0.2.1");
    ck_assert_int_eq(view()->address_source, HS_ADDRESS_ANNOUNCED);
    s.conf.announce_ip[0] = '\0';
    command((struct hs_cmd){.type = HS_CMD_CONF, .conf = &s.conf});
    ck_assert_str_eq(announced(), "10.0.0.5");
    ck_assert_int_eq(view()->address_source, HS_ADDRESS_BOUND);
}

TEST(a_configured_host_name_leaves_the_chosen_address)
{
    strcpy(s.conf.announce_ip, "node-1");
    start_at("10.0.0.5", HS_ADDRESS_BOUND);
    joins(1);
    ck_assert_str_eq(announced(), "10.0.0.5");
}

TEST(an_address_that_has_left_the_host_stays_until_a_link_shows_another, .loops = 2)
{
    start_at("10.0.0.5", HS_ADDRESS_BOUND);
    joins(1);
    choose("", HS_ADDRESS_NONE);
    peers[2].local_ip = _i == 0 ? "" : "fe80::1";
    joins(2);
    ck_assert_str_eq(announced(), "10.0.0.5");
    joins(3);
    ck_assert_str_eq(announced(), peers[3].local_ip);
    ck_assert_int_eq(view()->address_source, HS_ADDRESS_LINKED);
}

TEST(a_loopback_address_may_replace_another_loopback_address)
{
    start_at("127.0.0.1", HS_ADDRESS_BOUND);
    joins(1);
    choose("127.0.0.2", HS_ADDRESS_BOUND);
    ck_assert_str_eq(announced(), "127.0.0.2");
}

TEST(a_link_from_the_network_replaces_a_loopback_address_unless_that_is_bound, .loops = 2)
{
    start_at("127.0.0.1", _i == 0 ? HS_ADDRESS_ROUTED : HS_ADDRESS_BOUND);
    joins(1);
    ck_assert_str_eq(announced(), _i == 0 ? peers[1].local_ip : "127.0.0.1");
}

TEST(a_routed_loopback_address_needs_no_proof)
{
    peers[1].local_ip = "127.0.0.1";
    start_at("127.0.0.1", HS_ADDRESS_ROUTED);
    joins(1);
    run(4 * BEAT_MS);
    ck_assert_uint_eq(peers[1].dials_n, 0);
}

TEST(only_an_outbound_link_corrects_a_routed_address)
{
    start_at("10.0.0.5", HS_ADDRESS_ROUTED);
    joins(1);
    ck_assert_str_eq(announced(), "10.0.0.5");
    run(4 * BEAT_MS);
    ck_assert_uint_eq(peers[1].dials_n, 1);
    ck_assert_str_eq(announced(), peers[1].local_ip);
}

TEST(a_link_with_an_unknown_or_link_local_address_proves_nothing, .loops = 3)
{
    peers[1].local_ip = _i == 0 ? "" : _i == 1 ? "fe80::1" : "127.0.0.1";
    start_at("10.0.0.5", HS_ADDRESS_ROUTED);
    set_seed(1);
    ck_assert_str_eq(announced(), "10.0.0.5");
}

TEST(a_link_from_the_routed_address_leaves_the_chosen_address)
{
    struct hs_cmd cmd = {
        .type = HS_CMD_ADDRESS, .address.source = HS_ADDRESS_ROUTED, .address.ip = "10.0.0.5"};

    snprintf(cmd.address.routed_ip, HS_IP_LEN, "%s", peers[1].local_ip);
    start_with(0);
    command(cmd);
    set_seed(1);
    run(4 * BEAT_MS);
    ck_assert(is_listed(1));
    ck_assert_int_eq(s.core->fleet.address.standing, ADDRESS_ASSUMED);
    ck_assert_str_eq(announced(), "10.0.0.5");
}

TEST(only_a_link_to_the_announced_address_of_a_member_corrects_a_guess, .loops = 2)
{
    peers[1].ip = _i == 0 ? "fd00::9" : "10.0.0.9";
    peers[1].link_ip = "fd00::9";
    peers[1].local_ip = "fd00::1";
    start_at("10.0.0.5", HS_ADDRESS_ROUTED);
    set_seed(1);
    run(4 * TIMEOUT_MS);
    ck_assert(is_listed(1));
    ck_assert_str_eq(announced(), _i == 0 ? "fd00::1" : "10.0.0.5");
}

TEST(a_new_address_is_shown_and_saved_and_its_loss_is_published)
{
    start_with(0);
    uint32_t saves_n = script.saves_n;

    choose("10.0.0.5", HS_ADDRESS_BOUND);
    ck_assert_str_eq(core_known_address(s.core, SELF).ip, "10.0.0.5");
    ck_assert_uint_eq(script.saves_n, saves_n + 1);
    ck_assert_int_eq(published()->address_source, HS_ADDRESS_BOUND);
    choose("", HS_ADDRESS_NONE);
    ck_assert_int_eq(published()->address_source, HS_ADDRESS_NONE);
}

FIXTURE(.setup = prepare_fleet, .teardown = stop);
