/* What a tombstone does to the member that it names, and how a MEET lifts a ban. */
/* test: group=compute jobs=quick,asan-nightly */
#include "scripted_cluster.h"

enum { VOTER = 2, MEMBER = 3, BAN_S = 60 };

static void start(void)
{
    start_sparse(three_voters_among(4));
    relays_record(header_of(MEMBER), VERSION);
}

static void relays_tombstone(uint32_t node, uint64_t version, bool lacks_slots)
{
    relays_item((struct hs_item){
        .type = HS_ITEM_TOMBSTONE, .id = id_of(node), .number = version, .small = lacks_slots});
}

static void relays_ban(uint32_t node, uint64_t ttl_s)
{
    relays_item((struct hs_item){.type = HS_ITEM_FORGET, .id = id_of(node), .number = ttl_s});
}

TEST(a_tombstone_removes_a_member_up_to_its_version)
{
    start();
    relays_tombstone(MEMBER, VERSION - 2, false);
    ck_assert(is_listed(MEMBER));
    relays_tombstone(MEMBER, VERSION, false);
    ck_assert(!is_listed(MEMBER));
    relays_record(header_of(MEMBER), VERSION);
    ck_assert(!is_listed(MEMBER));
    relays_record(header_of(MEMBER), VERSION + 2);
    ck_assert(is_listed(MEMBER));
}

TEST(a_tombstone_of_an_unknown_member_keeps_out_the_entry_from_a_stale_file)
{
    start_sparse(three_voters_among(3));
    relays_tombstone(MEMBER, VERSION, false);
    relays_item((struct hs_item){.type = HS_ITEM_MEMBER, .id = id_of(MEMBER)});
    ck_assert(!is_listed(MEMBER));
}

TEST(a_member_that_was_just_heard_is_asked_for_a_new_record)
{
    start();
    peers[MEMBER].mesh = HS_MESH_SPARSE;
    pings(header_of(MEMBER));
    relays_tombstone(MEMBER, VERSION, false);
    ck_assert(is_listed(MEMBER));
    ck_assert_uint_eq(s.core->mesh.entries[MEMBER].status, HS_MESH_SUSPECT);
}

TEST(a_tombstone_removes_neither_a_direct_member_nor_this_node_nor_its_sender)
{
    start();
    relays_item(
        (struct hs_item){.type = HS_ITEM_MEMBER, .id = id_of(MEMBER), .number = VERSION + 1});
    relays_tombstone(MEMBER, VERSION + 1, false);
    relays_tombstone(PEER, VERSION, false);
    relays_item((struct hs_item){.type = HS_ITEM_TOMBSTONE,
                                 .id = (const uint8_t *)s.core->hot[SELF].id.hex,
                                 .number = s.core->mesh.entries[SELF].version});
    ck_assert_uint_eq(s.core->nodes_n, 4);
}

TEST(a_replica_brings_its_lost_master_back_only_if_slots_lack_an_owner, .loops = 2)
{
    struct hs_topo *boot = three_voters_among(4);
    bool lacks_slots = _i == 1;

    boot->owner[0] = MEMBER;
    boot->nodes[SELF].flags ^= HS_NODE_MASTER | HS_NODE_SLAVE;
    boot->nodes[SELF].master = MEMBER;
    start_sparse(boot);
    relays_status(MEMBER, HS_MESH_SUSPECT, 0);
    relays_tombstone(MEMBER, VERSION, lacks_slots);
    ck_assert_uint_eq(cold_of(s.core, SELF)->master, MEMBER);
    ck_assert_uint_eq(s.core->mesh.entries[MEMBER].version, lacks_slots ? VERSION + 1 : 0);
}

TEST(a_meet_overrides_the_bans_that_began_before_it)
{
    start();
    forget_node(MEMBER);
    stall(2000);
    hello(connects(MEMBER), HS_MSG_MEET);
    ck_assert(core_blacklist_is_lifted(s.core, id_of(MEMBER), BAN_S * 1000));
    ck_assert(!core_blacklist_is_lifted(s.core, id_of(MEMBER), BAN_S * 1000 + 1));
    ck_assert_uint_eq(core_ban_left_s(s.core, core_blacklist_find(s.core, id_of(MEMBER))), 0);
}

TEST(a_meet_long_after_a_ban_does_not_protect_the_member)
{
    start();
    forget_node(MEMBER);
    run(BAN_S * 1000 + 10000);
    hello(connects(MEMBER), HS_MSG_MEET);
    relays_record(header_of(MEMBER), VERSION + 2);
    ck_assert(is_listed(MEMBER));
    relays_ban(MEMBER, BAN_S - 1);
    ck_assert(!is_listed(MEMBER));
}

TEST(the_blacklist_holds_as_many_bans_as_the_table_holds_nodes)
{
    enum { BANS = 700 };
    char hex[HS_ID_LEN + 1];
    uint8_t out[EXT_BYTES_MAX];
    uint16_t count;

    s.opts.nodes_max = BANS;
    start();
    for (int i = 0; i <= BANS; i++) {
        ck_assert_uint_eq(COUNTER(blacklist_full), 0);
        snprintf(hex, sizeof(hex), "%040d", i * 7919 % 1000);
        core_blacklist_add(s.core, hex, BAN_S * 1000 + i);
    }
    ck_assert_uint_eq(COUNTER(blacklist_full), 1);
    for (int i = 0; i <= BANS; i++) {
        snprintf(hex, sizeof(hex), "%040d", i * 7919 % 1000);
        ck_assert_int_eq(core_blacklisted(s.core, hex), i > 0);
    }
    for (uint32_t turn = 1; turn <= 3; turn++) {
        core_ext_put(s.core, EXT_FULL, false, out, &count);
        ck_assert_uint_eq(count, PING_BANS_MAX + 1); /* with the shard ID */
        ck_assert_uint_eq(s.core->blacklist.ping_ix, turn * PING_BANS_MAX % BANS);
    }
}

FIXTURE(.setup = prepare_masters, .teardown = stop);
