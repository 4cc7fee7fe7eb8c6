/* One topology with room for 4 nodes, 2 open slots and 16 bytes of strings. */
/* test: group=compute jobs=quick,asan */
#include "hearsay/topo.h"
#include "hs_test.h"

#include <stdlib.h>
#include <string.h>

static struct hs_topo *t;

static void setup(void)
{
    t = hs_topo_create(4, 2, 16);
    ck_assert_ptr_nonnull(t);
    for (uint32_t i = 0; i < 4; i++) {
        memset(t->nodes[i].id.hex, 'a' + (int)i, HS_ID_LEN);
        t->nodes[i].master = HS_TOPO_NONE;
        t->nodes[i].config_epoch = 10 + i;
    }
    t->nodes_n = 3; /* the fourth is filled in but not there */
}

static void teardown(void)
{
    hs_topo_destroy(t);
}

static void give(uint16_t node, uint32_t first, uint32_t last)
{
    for (uint32_t slot = first; slot <= last; slot++) {
        t->owner[slot] = node;
        t->nodes[node].slots_n++;
    }
}

TEST(a_new_topology_owns_no_slot_and_is_otherwise_zero)
{
    for (uint32_t i = 0; i < HS_SLOTS; i++)
        ck_assert_uint_eq(t->owner[i], HS_TOPO_NONE);
    ck_assert_uint_eq(t->version, 0);
    ck_assert_uint_eq(t->migrating_n, 0);
    ck_assert_uint_eq(t->strings_n, 0);
    ck_assert(!t->ok);
}

TEST(the_arrays_do_not_overlap)
{
    memset(t->nodes, 1, 4 * sizeof(*t->nodes));
    memset(t->migrating, 2, 2 * sizeof(*t->migrating));
    memset(t->importing, 3, 2 * sizeof(*t->importing));
    memset(t->strings, 4, 16);
    ck_assert_uint_eq(t->nodes[3].reports_n, 0x01010101);
    ck_assert_uint_eq(t->migrating[1].node, 0x0202);
    ck_assert_uint_eq(t->importing[1].node, 0x0303);
    ck_assert_uint_eq(t->owner[HS_SLOTS - 1], HS_TOPO_NONE);
}

TEST(a_string_is_copied_until_the_area_is_full)
{
    char text[] = "host-one"; /* 9 bytes of 16 */
    const char *copy = hs_topo_string(t, text);
    text[0] = 'X';
    ck_assert_str_eq(copy, "host-one");
    ck_assert_ptr_null(hs_topo_string(t, "1234567")); /* 8 more: one too many */
    ck_assert_str_eq(hs_topo_string(t, "123456"), "123456");
    ck_assert_ptr_null(hs_topo_string(t, "x"));
    ck_assert_str_eq(copy, "host-one");
}

TEST(an_empty_string_costs_nothing)
{
    struct hs_topo *bare = hs_topo_create(1, 0, 0);
    ck_assert_str_eq(hs_topo_string(bare, ""), "");
    ck_assert_ptr_null(hs_topo_string(bare, "x"));
    hs_topo_destroy(bare);
}

TEST(find_sees_exactly_the_nodes_that_are_there)
{
    for (uint16_t i = 0; i < 3; i++) {
        struct hs_node_id id = t->nodes[i].id;
        ck_assert_uint_eq(hs_topo_find(t, &id), i);
        id.hex[HS_ID_LEN - 1] = '0';
        ck_assert_uint_eq(hs_topo_find(t, &id), HS_TOPO_NONE);
    }
    ck_assert_uint_eq(hs_topo_find(t, &t->nodes[3].id), HS_TOPO_NONE);
}

TEST(a_replica_shows_its_masters_epoch)
{
    t->nodes[2].master = 1;
    ck_assert_uint_eq(hs_topo_epoch(t, 0), 10);
    ck_assert_uint_eq(hs_topo_epoch(t, 1), 11);
    ck_assert_uint_eq(hs_topo_epoch(t, 2), 11);
}

/* What two observers of one cluster differ in does not show in the hash. */
TEST(the_hash_is_blind_to_what_is_one_observers)
{
    give(1, 6, 9);
    uint64_t hash = hs_topo_hash(t);
    t->nodes[1].flags |= HS_NODE_PFAIL | HS_NODE_MYSELF | HS_NODE_NOADDR;
    strcpy(t->nodes[1].ip, "10.9.9.9");
    t->nodes[1].pong_received_ms = t->nodes[1].link_to_ms = t->nodes[1].repl_offset = 5;
    t->nodes[1].reports_n = 3;
    t->current_epoch = 77;
    ck_assert_uint_eq(hs_topo_hash(t), hash);
    struct hs_topo_node n = t->nodes[1];
    t->nodes[1] = t->nodes[2];
    t->nodes[2] = n;
    for (uint32_t s = 6; s <= 9; s++)
        t->owner[s] = 2;
    ck_assert_uint_eq(hs_topo_hash(t), hash); /* nor is the order of nodes */
    t->nodes[3].flags = HS_NODE_HANDSHAKE;
    t->nodes_n = 4;
    ck_assert_uint_eq(hs_topo_hash(t), hash); /* nor who is no member yet */
}

TEST(the_hash_sees_what_nodes_must_agree_on)
{
    uint64_t seen[9] = {hs_topo_hash(t)};
    give(1, 6, 9);
    seen[1] = hs_topo_hash(t);
    t->owner[6] = 2;
    seen[2] = hs_topo_hash(t);
    t->nodes[1].flags |= HS_NODE_FAIL;
    seen[3] = hs_topo_hash(t);
    t->nodes[1].config_epoch++;
    seen[4] = hs_topo_hash(t);
    t->nodes[1].master = 2;
    seen[5] = hs_topo_hash(t);
    t->nodes[1].cport++;
    seen[6] = hs_topo_hash(t);
    t->nodes_n--;
    seen[7] = hs_topo_hash(t);
    t->nodes[0].config_epoch++;
    seen[8] = hs_topo_hash(t);
    for (int i = 0; i < 9; i++)
        for (int j = 0; j < i; j++)
            ck_assert_uint_ne(seen[i], seen[j]);
}

static const struct {
    int64_t heard_to, heard_from, ping_sent; /* ms ago; -1 never, or none */
    enum hs_one_way way;
} ways[] = {
    {10, 10, -1, HS_ONE_WAY_NO},       {2999, 10, 1600, HS_ONE_WAY_NO},
    {3000, 10, 1600, HS_ONE_WAY_TO},   {-1, 10, 1600, HS_ONE_WAY_TO},
    {3000, 10, 1500, HS_ONE_WAY_NO},   /* not for long enough */
    {3000, 3000, 9000, HS_ONE_WAY_NO}, /* it is down */
    {10, 5999, -1, HS_ONE_WAY_NO},     {10, 6000, -1, HS_ONE_WAY_FROM},
    {10, -1, -1, HS_ONE_WAY_FROM},     {3000, 10, 1501, HS_ONE_WAY_TO},
    {3000, 10, -1, HS_ONE_WAY_NO},
};

TEST(one_way_is_heard_in_one_direction_for_long_enough, .loops = ROWS(ways))
{
    int64_t now = 1000000;
    struct hs_topo_node n = {.flags = HS_NODE_MASTER};
    n.heard_to_ms = ways[_i].heard_to < 0 ? 0 : now - ways[_i].heard_to;
    n.heard_from_ms = ways[_i].heard_from < 0 ? 0 : now - ways[_i].heard_from;
    n.link_to_ms = now - 6000;
    n.ping_sent_ms = ways[_i].ping_sent < 0 ? 0 : now - ways[_i].ping_sent;
    ck_assert_int_eq(hs_topo_one_way(&n, now, 3000), ways[_i].way);
    if (ways[_i].way == HS_ONE_WAY_FROM) { /* it may not have had the time to connect */
        n.link_to_ms = now - 5999;
        ck_assert_int_eq(hs_topo_one_way(&n, now, 3000), HS_ONE_WAY_NO);
        n.link_to_ms = now - 6000;
        n.link_from_ms = 1; /* connected, and has nothing to say */
        ck_assert_int_eq(hs_topo_one_way(&n, now, 3000), HS_ONE_WAY_NO);
    }
    n.flags |= HS_NODE_NOADDR;
    ck_assert_int_eq(hs_topo_one_way(&n, now, 3000), HS_ONE_WAY_NO);
}

static const struct {
    struct hs_topo_node node;
    bool is_connected;
} connections[] = {
    {{.mesh = HS_TOPO_FULL_MESH, .link_from_ms = 1}, false},
    {{.mesh = HS_TOPO_FULL_MESH, .link_to_ms = 1, .flags = HS_NODE_FAIL}, true},
    {{.mesh = HS_TOPO_INDIRECT}, true},
    {{.mesh = HS_TOPO_INDIRECT, .flags = HS_NODE_PFAIL}, false},
    {{.mesh = HS_TOPO_INDIRECT, .flags = HS_NODE_FAIL}, false},
    {{.mesh = HS_TOPO_NEIGHBOUR, .link_from_ms = 1, .ping_sent_ms = 1}, true},
    {{.mesh = HS_TOPO_NEIGHBOUR, .ping_sent_ms = 1}, false},
    {{.mesh = HS_TOPO_NEIGHBOUR}, true},
    {{.mesh = HS_TOPO_INDIRECT, .ping_sent_ms = 1}, true},
    {{.mesh = HS_TOPO_FULL_MESH, .flags = HS_NODE_MYSELF}, true},
};

TEST(a_healthy_member_of_a_sparse_mesh_needs_no_link, .loops = ROWS(connections))
{
    ck_assert_int_eq(hs_topo_is_connected(&connections[_i].node), connections[_i].is_connected);
}

TEST(the_hash_tells_the_three_ports_apart)
{
    uint64_t seen[5] = {hs_topo_hash(t)};
    uint16_t *ports[] = {&t->nodes[0].port, &t->nodes[0].tls_port, &t->nodes[0].cport};
    for (int i = 0; i < 3; i++) {
        *ports[i] = 1;
        seen[i + 1] = hs_topo_hash(t);
        *ports[i] = 0;
    }
    give(0, 0, 0);
    seen[4] = hs_topo_hash(t);
    for (int i = 0; i < 5; i++)
        for (int j = 0; j < i; j++)
            ck_assert_uint_ne(seen[i], seen[j]);
}

TEST(each_direction_counts_as_a_link)
{
    ck_assert_uint_eq(hs_topo_links(t), 0);
    t->nodes[0].link_to_ms = t->nodes[2].link_to_ms = t->nodes[2].link_from_ms = 5;
    t->nodes[3].link_to_ms = 5;
    ck_assert_uint_eq(hs_topo_links(t), 3);
}

TEST(a_frame_is_recent_for_at_least_two_seconds)
{
    ck_assert_int_eq(hs_topo_recent_ms(1999), 2000);
    ck_assert_int_eq(hs_topo_recent_ms(2001), 2001);
}

TEST(a_follower_takes_only_the_changed_nodes_of_a_patch)
{
    struct hs_topo *to = hs_topo_create(4, 2, 16);
    t->nodes[0].zone = hs_topo_string(t, "eu");
    t->nodes[0].hostname = "";
    give(1, 5, 5);
    to->migrating_n = to->importing_n = 1;
    hs_topo_follow(to, t);
    ck_assert(to->nodes_n == 3 && to->owner[5] == 1 && to->nodes[3].config_epoch == 0);
    ck_assert(to->migrating_n == 0 && to->importing_n == 0);
    ck_assert_ptr_eq(to->nodes[0].zone, to->strings);
    ck_assert_ptr_eq(to->nodes[0].hostname, t->nodes[0].hostname);
    ck_assert_str_eq(to->nodes[0].zone, "eu");
    t->nodes[0].config_epoch = t->nodes[1].config_epoch = t->nodes[2].config_epoch = 99;
    t->nodes[1].services = hs_topo_string(t, "web 80 0\n");
    t->strings[0] = 'X';
    t->changed[t->changed_n++] = 1;
    t->changed[t->changed_n++] = 2;
    t->nodes_n = 2;
    t->is_patch = true;
    hs_topo_follow(to, t);
    ck_assert(to->nodes_n == 2 && to->strings_n == 13);
    ck_assert(to->nodes[0].config_epoch == 10 && to->nodes[2].config_epoch == 12);
    ck_assert_uint_eq(to->nodes[1].config_epoch, 99);
    ck_assert_str_eq(to->nodes[0].zone, "eu");
    ck_assert_ptr_eq(to->nodes[1].services, to->strings + 3);
    ck_assert_str_eq(to->nodes[1].services, "web 80 0\n");
    hs_topo_destroy(to);
}

TEST(a_clone_has_its_own_texts_and_is_no_patch)
{
    t->nodes[2].zone = hs_topo_string(t, "eu");
    t->nodes[2].kept = t->kept_vars = "kept";
    t->migrating[t->migrating_n++] = (struct hs_topo_open){5, 1};
    t->importing[t->importing_n++] = (struct hs_topo_open){6, 2};
    t->changed[t->changed_n++] = 2;
    t->is_patch = true;
    t->current_epoch = 77;
    struct hs_topo *copy = hs_topo_clone(t);
    t->strings[0] = 'X';
    ck_assert_str_eq(copy->nodes[2].zone, "eu");
    ck_assert(copy->nodes_n == 3 && copy->nodes_max == 3 && copy->current_epoch == 77);
    ck_assert_uint_eq(hs_topo_hash(copy), hs_topo_hash(t));
    ck_assert(copy->migrating[0].slot == 5 && copy->importing[0].slot == 6);
    ck_assert(!copy->is_patch && copy->changed_n == 0);
    ck_assert(copy->nodes[2].kept == NULL && copy->kept_vars == NULL);
    ck_assert(copy->catalog == NULL && copy->listings == NULL);
    hs_topo_destroy(copy);
}

TEST(a_replaced_node_keeps_the_texts_that_have_not_changed)
{
    struct hs_topo_node *n = &t->nodes[0];
    n->hostname = hs_topo_string(t, "h");
    n->zone = hs_topo_string(t, "eu");
    struct hs_topo_node old = *n;
    n->hostname = hs_topo_string(t, "h");
    n->zone = hs_topo_string(t, "us");
    n->services = hs_topo_string(t, "s");
    hs_topo_reuse_texts(t, n, old, 5);
    ck_assert_ptr_eq(n->hostname, old.hostname);
    ck_assert_str_eq(n->zone, "us");
    ck_assert_str_eq(n->services, "s");
    ck_assert_ptr_null(n->tags);
    ck_assert_uint_eq(t->strings_n, 10);
}

FIXTURE(.setup = setup, .teardown = teardown);
