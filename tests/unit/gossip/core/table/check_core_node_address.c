/* check_core_node_address.c - addresses on both sides of the length that is stored in place. */
/* test: group=compute jobs=quick,asan-nightly */
#include "core_world.h"

static const char *const ips[] = {
    "",
    "10.0.0.1",
    "255.255.255.255",
    "2001:db8:0:1::10",
    "2001:db8:0:1::100",
    "ffff:ffff:ffff:ffff:ffff:ffff:255.255.255.255",
};

enum { IPS_N = sizeof(ips) / sizeof(ips[0]) };

/* The second half of the cases uses a fleet member, which has no cached gossip entries. */
TEST(an_address_replaces_any_other_in_the_table_and_in_gossip, .loops = 2 * IPS_N)
{
    static struct world w;
    char padded[HS_IP_LEN] = {0};
    uint8_t entry[HS_GOSSIP_LEN];

    world_init(&w, 3000);
    if (_i >= IPS_N) {
        w.mesh_nodes = HS_MESH_NODES;
        w.conf.reap_after_ms = w.conf.cluster_name = 1;
        w.conf.watch_only = true;
    }
    struct hs_core *c = w.node[world_add(&w)].core;

    snprintf(padded, sizeof(padded), "%s", ips[_i % IPS_N]);
    for (int before = 0; before < IPS_N; before++) {
        core_node_address(c, SELF, ips[before], 1, 2, 3);
        core_node_address(c, SELF, padded, 4, 5, 6);
        struct address a = core_known_address(c, SELF);

        ck_assert_mem_eq(a.ip, padded, HS_IP_LEN);
        ck_assert_int_eq(core_node_address_is(c, SELF, ips[before], 4, 5, 6), before == _i % IPS_N);
        core_cache_copy(c, entry, c->hot[SELF].cache_pos, 1);
        ck_assert_mem_eq(entry + HS_G_IP, padded, HS_IP_LEN);
        ck_assert_uint_eq(hs_get16(entry + HS_G_PORT), 4);
        ck_assert_uint_eq(hs_get16(entry + HS_G_PPORT), 5);
        ck_assert_uint_eq(hs_get16(entry + HS_G_CPORT), 6);
    }
    world_fini(&w);
}
