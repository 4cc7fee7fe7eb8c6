/* A known node appears with other ports, or at a second address while the table is full. */
/* test: group=compute jobs=quick,asan-nightly */
#include "scripted_cluster.h"

static struct hs_hdr elsewhere(uint32_t node)
{
    struct hs_hdr h = header_of(node);

    h.myip = "127.0.0.5";
    return h;
}

static struct hs_link start_connected(void)
{
    start_cluster(solo_topo(2));
    return answers(PEER, header_of(PEER));
}

TEST(a_new_client_port_is_taken_at_once_and_keeps_the_link)
{
    struct hs_hdr h = header_of(PEER);

    start_connected();
    h.pport = 7443;
    pings(h);
    ck_assert_uint_eq(shown(PEER)->tls_port, 7443);
    ck_assert_uint_eq(solo_count(&s, HS_ACT_CLOSE), 0);
}

TEST(a_new_bus_port_causes_a_probe_of_the_old_port)
{
    struct hs_hdr h = header_of(PEER);

    start_connected();
    h.cport++;
    pings(h);
    ck_assert_uint_eq(solo_pings_to(&s, PEER), 1);
    ck_assert_uint_eq(shown(PEER)->cport, header_of(PEER).cport);
}

TEST(a_reply_confirms_the_second_address_only_if_all_ports_match, .loops = 4)
{
    struct hs_link outbound = start_connected();
    struct hs_hdr reply = elsewhere(PEER);
    uint16_t *const ports[] = {&reply.port, &reply.pport, &reply.cport};
    bool matches = _i == 3;

    pings(elsewhere(PEER));
    if (!matches)
        ++*ports[_i];
    hello_with(outbound, HS_MSG_PONG, reply);
    ck_assert_str_eq(shown(PEER)->ip, matches ? "127.0.0.5" : "127.0.0.1");
}

TEST(a_second_address_that_gossip_has_confirmed_is_no_twin)
{
    struct hs_gossip entry = {.id = solo_id(PEER),
                              .ip = "127.0.0.5",
                              .port = 7000,
                              .cport = header_of(PEER).cport,
                              .flags = HS_NODE_MASTER};
    struct hs_hdr third = header_of(2);
    struct hs_topo *boot = solo_topo(3);

    boot->nodes[PEER].flags |= HS_NODE_FAIL; /* gossip may move a failed node */
    start_cluster(boot);
    pings(elsewhere(PEER));
    ck_assert_uint_eq(s.core->second_addresses_n, 1);
    solo_ping(&s, connects(2), HS_MSG_PING, &third, &entry);
    hello_with(peers[PEER].in, HS_MSG_PING, elsewhere(PEER));
    ck_assert_uint_eq(s.core->second_addresses_n, 0);
    ck_assert_str_eq(shown(PEER)->ip, "127.0.0.5");
}

/* The first process keeps its link, or loses its link. */
TEST(a_known_twin_displaces_no_link, .loops = 2)
{
    start_connected();
    pings(elsewhere(PEER));
    struct hs_link first = connects(PEER);

    hello_with(first, HS_MSG_PING, header_of(PEER));
    ck_assert(s.core->second_addresses[0].is_twin);
    if (_i == 1)
        core_link_down(s.core, first);
    struct hs_link second = connects(PEER);

    hello_with(second, HS_MSG_PING, elsewhere(PEER));
    ck_assert_uint_eq(core_link(s.core, second)->node, _i == 0 ? NIL16 : PEER);
    ck_assert(_i != 0 || core_link(s.core, first) != NULL);
}

TEST(a_full_table_accepts_a_move_without_a_probe)
{
    enum { LAST = HS_TOPO_SECOND_MAX + 1 };

    s.opts.nodes_max = s.opts.links_max = LAST + 1;
    start_cluster(solo_topo(LAST + 1));
    for (uint32_t node = 1; node <= LAST; node++)
        pings(elsewhere(node));
    ck_assert_str_eq(shown(LAST - 1)->ip, "127.0.0.1");
    ck_assert_str_eq(shown(LAST)->ip, "127.0.0.5");
    ck_assert_uint_eq(s.core->counters[COUNT_second_addresses_full], 1);
}

static void client_ports_arrive(uint16_t port, uint16_t tls_port)
{
    extend(hs_wire_put_ext_port(next_extension(), HS_EXT_CLIENT_PORT, port));
    extend(hs_wire_put_ext_port(next_extension(), HS_EXT_CLIENT_TLS_PORT, tls_port));
    hello(peers[PEER].in, HS_MSG_PING);
}

TEST(announced_client_ports_cause_a_save_only_when_they_change)
{
    start_cluster(solo_topo(2));
    connects(PEER);
    client_ports_arrive(0, 6380);
    ck_assert_uint_eq(shown(PEER)->client_tls_port, 6380);
    uint64_t version = hs_core_version(s.core);
    client_ports_arrive(0, 6380);
    ck_assert_uint_eq(hs_core_version(s.core), version);
    client_ports_arrive(0, 6381);
    ck_assert_uint_eq(shown(PEER)->client_tls_port, 6381);
}

TEST(gossip_moves_an_overlay_member_only_without_a_live_record, .loops = 3)
{
    enum { MEMBER = 2, NO_RECORD = 0, ALIVE = 1, SUSPECT = 2 };
    struct hs_gossip entry = {.id = solo_id(MEMBER),
                              .ip = "127.0.0.5",
                              .port = 7000,
                              .cport = 17002,
                              .flags = HS_NODE_MASTER};
    struct hs_topo *boot = three_voters_among(4);
    struct hs_hdr redis = header_of(3);

    boot->nodes[MEMBER].flags |= HS_NODE_FAIL; /* a voter keeps FAIL despite its record */
    start_sparse(boot);
    if (_i != NO_RECORD)
        relays_record(claim_of(MEMBER, 3, 2, 2), VERSION);
    if (_i == SUSPECT)
        relays_status(MEMBER, HS_MESH_SUSPECT, 0);
    solo_ping(&s, connects(3), HS_MSG_PING, &redis, &entry);
    ck_assert_str_eq(shown(MEMBER)->ip, _i == ALIVE ? "127.0.0.1" : "127.0.0.5");
}

FIXTURE(.setup = prepare_masters, .teardown = stop);
