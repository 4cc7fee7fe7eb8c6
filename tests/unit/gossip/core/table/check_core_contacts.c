/* A fleet member takes the other nodes of its nodes.conf as contacts. */
/* test: group=compute jobs=quick,asan-nightly */
#include "scripted_cluster.h"

static const struct contacts *start(struct hs_topo *boot)
{
    s.opts.mesh_nodes = HS_MESH_NODES;
    s.conf.reap_after_ms = 3600000;
    s.conf.cluster_name = 1;
    s.conf.watch_only = true;
    start_cluster(boot);
    return &s.core->contacts;
}

TEST(a_node_without_an_address_is_no_contact)
{
    struct hs_topo *boot = solo_topo(4);

    boot->nodes[1].ip[0] = '\0';
    boot->nodes[2].cport = 0;
    ck_assert_uint_eq(start(boot)->n, 1);
    ck_assert(core_is_contact(s.core, (const uint8_t *)solo_id(3).hex));
}

TEST(the_later_of_two_nodes_at_one_address_is_the_contact)
{
    struct hs_topo *boot = solo_topo(3);

    boot->nodes[2].cport = boot->nodes[1].cport;
    ck_assert_uint_eq(start(boot)->n, 1);
    ck_assert(core_is_contact(s.core, (const uint8_t *)solo_id(2).hex));
}

TEST(a_contact_of_a_tls_cluster_has_the_tls_port)
{
    struct hs_topo *boot = solo_topo(2);

    s.conf.tls_cluster = true;
    boot->nodes[1].tls_port = 7443;
    ck_assert_uint_eq(start(boot)->v[0].port, 7443);
}

TEST(only_a_node_that_was_alive_displaces_the_oldest_contact, .loops = 2)
{
    struct hs_topo *boot = solo_topo(HS_CONTACTS_MAX + 2);
    bool has_failed = _i == 1;

    boot->nodes[HS_CONTACTS_MAX + 1].flags |= has_failed ? HS_NODE_FAIL : 0;
    ck_assert_uint_eq(start(boot)->n, HS_CONTACTS_MAX);
    ck_assert_int_eq(core_is_contact(s.core, (const uint8_t *)solo_id(1).hex), has_failed);
}

FIXTURE(.setup = prepare_masters, .teardown = stop);
