/* check_core_address_proof.c - a fleet member moves only where another member has reached it. */
/* test: group=compute jobs=quick,asan-nightly */
#include "scripted_fleet.h"

#define HOME "10.0.0.1" /* the local end of every link, unless a test changes that */
#define OTHER "10.0.0.5"

static void order(const char *ip, const char *routed_ip, bool is_proposal)
{
    struct hs_cmd cmd = {.type = HS_CMD_ADDRESS,
                         .address.source = HS_ADDRESS_ROUTED,
                         .address.is_proposal = is_proposal};

    snprintf(cmd.address.ip, HS_IP_LEN, "%s", ip);
    snprintf(cmd.address.routed_ip, HS_IP_LEN, "%s", routed_ip);
    command(cmd);
}

static const char *announced(void)
{
    run(FLUSH_MS);
    return script.own_ip;
}

/* Peer 1 has reached the core at HOME. With `agrees`, that peer agrees to test addresses. */
static void start_at_home(bool agrees)
{
    start_with(0);
    order(HOME, "", false);
    joins(1);
    peers[1].fleet |= agrees ? HS_FLEET_TEST : 0;
}

static void connects_to(uint32_t i, const char *ip)
{
    peers[i].local_ip = ip;
    joins(i);
}

static bool is_asked(void)
{
    return (peers[1].got_fleet & HS_FLEET_TEST) != 0;
}

TEST(a_proposal_is_announced_only_after_a_member_has_connected_there)
{
    start_at_home(true);
    order(OTHER, "", true);
    RUN_UNTIL(is_asked());
    ASSERT_AFTER(TIMEOUT_MS, published()->address_test == HS_TEST_UNREACHED);
    ck_assert_str_eq(published()->unproven_ip, OTHER);
    ck_assert_str_eq(announced(), HOME);
    peers[1].local_ip = OTHER;
    hello(connects(1), HS_MSG_PING);
    ck_assert_str_eq(view()->local_ip, OTHER);
    ck_assert_str_eq(published()->unproven_ip, "");
    ck_assert_int_eq(published()->address_test, HS_TEST_PENDING);
}

TEST(a_neighbour_is_asked_although_its_last_ping_lacked_the_fleets_mark)
{
    start_at_home(false);
    peers[1].fleet = 0;
    hello(peers[1].in, HS_MSG_PING);
    order(OTHER, "", true);
    run_past_beat(FLUSH_MS);
    ck_assert(is_asked());
}

enum { OUTBOUND, STRANGER, SAME_HOST, WITHDRAWN, NO_PROOFS };

TEST(other_connections_prove_nothing, .loops = NO_PROOFS)
{
    start_at_home(true);
    order(OTHER, "", true);
    peers[2].local_ip = OTHER;
    peers[2].link_ip = _i == SAME_HOST ? OTHER : NULL;
    if (_i == WITHDRAWN)
        order("", "", true);
    if (_i == OUTBOUND)
        set_seed(2);
    else if (_i == STRANGER)
        hello(connects(2), HS_MSG_PING);
    else
        joins(2);
    run(10 * TIMEOUT_MS);
    ck_assert_int_eq(is_listed(2), _i != STRANGER);
    ck_assert_str_eq(announced(), HOME);
}

TEST(the_pause_between_requests_grows_to_ten_timeouts)
{
    start_at_home(true);
    order(OTHER, "", true);
    RUN_UNTIL(is_asked());
    for (int k = 1; k <= 12; k++) {
        peers[1].got_fleet = 0;
        ASSERT_AFTER(sooner(k, 10) * TIMEOUT_MS, is_asked());
    }
}

TEST(without_a_tester_a_member_only_returns_to_the_address_that_it_has_lost, .loops = 3)
{
    bool agrees = _i == 0, returns = _i == 1;

    start_at_home(agrees);
    peers[1].local_ip = OTHER;
    order(OTHER, "", false);
    closes(peers[1].in);
    joins(1);
    order(_i == 2 ? "10.0.0.6" : HOME, "", true);
    run(4 * TIMEOUT_MS);
    ck_assert_str_eq(announced(), returns ? HOME : OTHER);
    ck_assert_int_eq(view()->address_test, agrees    ? HS_TEST_UNREACHED
                                           : returns ? HS_TEST_PENDING
                                                     : HS_TEST_UNHEARD);
}

/* The first choice stands in for the route's source, or is in the other family than the link. */
TEST(a_first_choice_that_nobody_reaches_gives_way_to_a_proven_source, .loops = 2)
{
    const char *source = _i == 0 ? HOME : "fd00::1";

    peers[1].local_ip = source;
    peers[1].link_ip = _i == 0 ? NULL : "fd00::9";
    peers[2].link_ip = peers[3].link_ip = peers[1].link_ip;
    peers[1].fleet |= HS_FLEET_TEST;
    start_with(0);
    order(OTHER, _i == 0 ? HOME : "", false);
    set_seed(1);
    connects_to(2, source);
    ck_assert_str_eq(announced(), OTHER);
    closes(peers[2].in);
    RUN_UNTIL(view()->address_test == HS_TEST_UNREACHED);
    ck_assert_str_eq(view()->unproven_ip, OTHER);
    ck_assert_str_eq(announced(), OTHER);
    connects_to(3, source);
    ck_assert_str_eq(announced(), source);
}

TEST(a_first_choice_that_a_member_reaches_is_tested_no_further)
{
    start_with(0);
    order(OTHER, HOME, false);
    set_seed(1);
    RUN_UNTIL(is_asked());
    connects_to(2, OTHER);
    peers[1].got_fleet = 0;
    run(10 * TIMEOUT_MS);
    ck_assert(!is_asked());
    ck_assert_str_eq(view()->unproven_ip, "");
    ck_assert_str_eq(announced(), OTHER);
}

/* The core has joined through peer 1 from HOME, and no member has connected to the core. */
static void start_with_candidates(uint32_t n)
{
    static const struct hs_seed candidates[] = {{.ip = HOME}, {.ip = "10.0.0.6"}, {.ip = OTHER}};

    peers[1].fleet |= HS_FLEET_TEST;
    start_with(0);
    command((struct hs_cmd){.type = HS_CMD_ADDRESS,
                            .address.source = HS_ADDRESS_ROUTED,
                            .address.ip = HOME,
                            .address.candidates = candidates,
                            .address.candidates_n = n});
    set_seed(1);
}

TEST(a_source_that_nobody_reaches_gives_way_to_a_proven_candidate)
{
    start_with_candidates(3);
    RUN_UNTIL(view()->address_test == HS_TEST_UNREACHED);
    ck_assert_str_eq(view()->unproven_ip, HOME);
    connects_to(2, "10.0.0.7");
    ck_assert_str_eq(announced(), HOME);
    connects_to(3, OTHER);
    ck_assert_str_eq(announced(), OTHER);
    ck_assert_str_eq(view()->unproven_ip, "");
}

enum { ONE_ADDRESS, ANNOUNCED, ONE_HOST, NO_DOUBTS };

TEST(a_member_without_a_choice_or_a_witness_asks_for_no_test, .loops = NO_DOUBTS)
{
    if (_i == ANNOUNCED)
        strcpy(s.conf.announce_ip, "192.0.2.1");
    peers[1].link_ip = _i == ONE_HOST ? HOME : NULL;
    start_with_candidates(_i == ONE_ADDRESS ? 1 : 3);
    for (int k = 0; k < 100; k++) {
        run(TIMEOUT_MS / 10);
        ck_assert(!is_asked());
    }
    ck_assert(is_listed(1));
    ck_assert_str_eq(view()->unproven_ip, "");
}

/* The peer announces another address than the one at which the core has dialled it. */
TEST(a_link_to_a_saved_address_corrects_a_guess, .loops = 2)
{
    peers[1].link_ip = "10.0.0.99";
    start_with(0);
    if (_i == 1)
        core_contact_put(s.core, &(struct contact){.ip = "10.0.0.99", .cport = 17001});
    order(OTHER, "", false);
    set_seed(1);
    ck_assert_str_eq(announced(), _i == 1 ? HOME : OTHER);
}

TEST(only_the_first_outbound_link_corrects_a_guess)
{
    start_with(0);
    order(OTHER, "", false);
    peers[1].host = HOST_SILENT;
    set_seed(1);
    hello(accepts(1), HS_MSG_PONG);
    ck_assert_str_eq(script.own_ip, HOME); /* in the first record */
    peers[1].host = HOST_ANSWERS;
    peers[2].local_ip = OTHER;
    set_seed(2);
    run(10 * TIMEOUT_MS);
    ck_assert(is_listed(2));
    ck_assert_str_eq(announced(), HOME);
}

TEST(with_a_configured_address_a_proposal_needs_no_proof)
{
    strcpy(s.conf.announce_ip, "192.0.2.1");
    start_at_home(true);
    order(OTHER, "", true);
    ck_assert_str_eq(view()->local_ip, OTHER);
    ck_assert_str_eq(announced(), "192.0.2.1");
}

TEST(a_node_tests_three_network_addresses_and_only_for_a_member, .loops = 2)
{
    static const struct hs_gossip entries[] = {
        {.ip = "127.0.0.1"}, {.ip = "junk"}, {.ip = "10.0.0.7"}, {.ip = "10.0.0.8"}};
    uint32_t asker = _i == 0 ? 1 : 2;

    start_calm(1);
    uint32_t dials_n = script.dials_n;

    peers[asker].fleet |= HS_FLEET_TEST;
    peers[asker].gossip = entries;
    peers[asker].gossip_n = ROWS(entries);
    hello(asker == 1 ? peers[1].in : connects(2), HS_MSG_PING);
    ck_assert_uint_eq(script.dials_n - dials_n, asker == 1);
    ck_assert_int_eq((peers[asker].got_fleet & HS_FLEET_TEST) != 0, asker == 1);
    ck_assert_str_eq(peers[asker].dialled_ip, asker == 1 ? "10.0.0.7" : "");
}

TEST(a_proof_counts_after_more_addresses_than_the_table_holds)
{
    char ip[HS_IP_LEN];

    start_at_home(true);
    for (int k = 0; k < 2 * LOCAL_IPS_MAX; k++) {
        snprintf(ip, sizeof(ip), "10.0.1.%d", k);
        order(ip, "", true);
        peers[1].local_ip = ip;
        hello(connects(1), HS_MSG_PING);
        ck_assert_str_eq(view()->local_ip, ip);
    }
}

FIXTURE(.setup = prepare_fleet, .teardown = stop);
