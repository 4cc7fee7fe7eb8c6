/* Records that arrive out of order or are unusable, and the limits on records and votes. */
/* test: group=compute jobs=quick,asan-nightly */
#include "scripted_cluster.h"

enum { VOTER = 2, MEMBER = 3, LATE = 4, ALL_REAPPLIED_MS = 5 * BEAT_MS_MAX };

static void start(void)
{
    start_sparse(three_voters_among(4));
}

TEST(a_replica_is_attached_once_its_masters_record_arrives)
{
    start();
    add_record_with(as_replica(header_of(MEMBER), LATE), VERSION,
                    (struct hs_record){.ask_epoch = 9});
    relays();
    ck_assert_uint_eq(cold_of(s.core, MEMBER)->master, NIL16);
    ck_assert_uint_eq(s.core->vote.last_epoch, 0);
    relays_record(header_of(LATE), VERSION);
    pass_ms(500);
    ck_assert_uint_eq(cold_of(s.core, MEMBER)->master, LATE);
}

TEST(a_record_with_an_impossible_epoch_never_wins_a_slot)
{
    start();
    relays_record(claim_of(MEMBER, EPOCH_MAX + 1, 100, 100), VERSION);
    pass_ms(ALL_REAPPLIED_MS);
    ck_assert_uint_eq(s.core->counters[COUNT_epochs_refused], 1);
    ck_assert_uint_eq(s.core->slots.owner[100], NIL16);
}

TEST(a_master_without_slots_can_become_a_replica_with_a_lower_epoch)
{
    struct hs_hdr h = header_of(MEMBER);

    start();
    h.config_epoch = 9;
    relays_record(h, VERSION);
    relays_record(as_replica(header_of(MEMBER), VOTER), VERSION + 2);
    ck_assert_uint_eq(cold_of(s.core, MEMBER)->master, VOTER);
}

TEST(a_record_without_slots_abandons_the_members_slots)
{
    struct hs_hdr h = header_of(VOTER);

    start();
    h.config_epoch = 3;
    relays_record(h, VERSION);
    relays_record(claim_of(MEMBER, 0, VOTER, VOTER), VERSION); /* the lowest epoch suffices */
    ck_assert_uint_eq(s.core->slots.owner[VOTER], MEMBER);
}

TEST(the_promoted_replica_of_an_empty_shard_is_followed_only_if_it_behaves_like_valkey, .loops = 2)
{
    struct hs_topo *boot = three_voters_among(5);
    struct hs_hdr promoted = header_of(LATE);
    bool is_valkey = _i == 1;

    boot->owner[0] = HS_TOPO_NONE;
    for (uint16_t replica = 0; replica <= LATE; replica += LATE) {
        boot->nodes[replica].flags ^= HS_NODE_MASTER | HS_NODE_SLAVE;
        boot->nodes[replica].master = MEMBER;
        memcpy(boot->nodes[replica].shard_id, boot->nodes[MEMBER].shard_id, HS_ID_LEN);
    }
    start_sparse(boot);
    promoted.config_epoch = 9;
    promoted.flags |= is_valkey ? HS_NODE_LIGHT : 0;
    relays_record(promoted, VERSION);
    ck_assert_uint_eq(cold_of(s.core, SELF)->master, is_valkey ? LATE : MEMBER);
}

TEST(a_record_cannot_make_this_node_forget_a_member)
{
    start();
    extend(hs_wire_put_ext_forgotten(next_extension(), &s.core->hot[VOTER].id, 60));
    relays_record(header_of(MEMBER), VERSION);
    ck_assert(is_listed(VOTER));
}

TEST(a_member_that_was_forgotten_without_a_record_may_return_after_the_ban)
{
    s.conf.blacklist_ttl_s = 1;
    start();
    forget_node(MEMBER);
    relays_record(header_of(MEMBER), VERSION);
    ck_assert(!is_listed(MEMBER));
    pass_ms(1000);
    relays_record(header_of(MEMBER), VERSION);
    ck_assert(is_listed(MEMBER));
}

/* Lets time pass, and counts the items of a type that the core sends to its neighbour. */
static uint32_t items_within(int64_t ms, uint16_t type)
{
    uint32_t n = 0;

    for (; ms > 0; ms -= TICK_MS) {
        solo_tick(&s, TICK_MS);
        for (const struct hs_action *a = s.acts.v; a < s.acts.v + s.acts.n; a++) {
            struct hs_item item;
            struct hs_view v;
            if (a->type != HS_ACT_SEND || a->send.link.ix != peers[PEER].in.ix ||
                hs_wire_check(s.acts.bytes + a->send.off, a->send.len, &v) != HS_WIRE_OK ||
                v.type != HS_MSG_MESH)
                continue;
            for (uint32_t off = HS_MESH_HDR_LEN; hs_wire_item_next(&v, &off, &item);)
                n += item.type == type;
        }
    }
    return n;
}

TEST(an_expired_ban_is_not_passed_on)
{
    s.conf.blacklist_ttl_s = 2;
    start();
    relays_status(VOTER, HS_MESH_ALIVE, 0); /* the peer becomes a neighbour */
    forget_node(MEMBER);
    ck_assert_uint_eq(items_within(2000, HS_ITEM_FORGET), 1);
    forget_node(VOTER);
    ck_assert_uint_eq(items_within(1000, HS_ITEM_FORGET), 1);
}

TEST(a_table_larger_than_one_flush_reaches_the_neighbour_completely)
{
    enum { MEMBERS = 700 };
    static const uint8_t empty[HS_MESH_BUCKETS * 4];

    s.opts.nodes_max = MEMBERS;
    start_sparse(solo_voters(MEMBERS));
    relays_item((struct hs_item){.type = HS_ITEM_SUMMARY, .data = empty});
    ck_assert_uint_ge(items_within(1000, HS_ITEM_MEMBER), MEMBERS);
    ck_assert_uint_eq(core_neighbour_of(s.core, PEER)->owed_n, 0);
}

TEST(a_full_arena_keeps_the_old_record_until_another_record_shrinks)
{
    enum { MEMBERS = 200 };
    static uint8_t record[HS_RECORD_MAX];
    uint16_t ix = 2;

    s.opts.nodes_max = MEMBERS;
    start_sparse(solo_voters(MEMBERS));
    ck_assert(core_entry_store(s.core, PEER, record, HS_RECORD_FIXED_LEN));
    while (ix < MEMBERS &&
           core_entry_store(s.core, ix, memset(record, ix, sizeof(record)), sizeof(record)))
        ix++;
    ck_assert(!core_entry_store(s.core, PEER, record, sizeof(record)));
    ck_assert_uint_eq(s.core->mesh.entries[PEER].record_len, HS_RECORD_FIXED_LEN);
    for (uint16_t shrunk = 2; shrunk < 4; shrunk++)
        ck_assert(core_entry_store(s.core, shrunk, record, HS_RECORD_FIXED_LEN));
    ck_assert(core_entry_store(s.core, PEER, record, sizeof(record)));
    for (uint16_t moved = 4; moved < ix; moved++)
        ck_assert_uint_eq(core_entry_record(s.core, moved)[HS_RECORD_MAX - 1], moved);
}

TEST(a_voter_never_reuses_an_epoch_that_its_memory_has_dropped)
{
    const uint64_t highest = 4 * (uint64_t)VOTED_MAX;

    start();
    for (uint64_t epoch = highest; epoch >= highest - VOTED_MAX - 1; epoch--)
        core_mesh_voted(s.core, VOTER, epoch);
    ck_assert(!core_mesh_may_vote(s.core, NIL16, highest));
    ck_assert(!core_mesh_may_vote(s.core, NIL16, highest - 1));
    ck_assert(core_mesh_may_vote(s.core, NIL16, highest + 1));
}

TEST(a_monitor_never_joins_the_sparse_mesh)
{
    s.conf.is_monitor = true;
    s.opts.mesh_nodes = 2;
    start_cluster(solo_topo(4));
    ck_assert(!s.core->mesh.is_sparse);
}

TEST(a_reset_member_without_a_record_becomes_direct_until_it_joins)
{
    start();
    relays_status(MEMBER, HS_MESH_SUSPECT, 0); /* a voter dials a suspect */
    peers[MEMBER].mesh = HS_MESH_CAPABLE;
    answers(MEMBER, header_of(MEMBER));
    ck_assert(!is_overlay(s.core, MEMBER));
    ck_assert_uint_eq(s.core->mesh.entries[MEMBER].version, 0);
}

FIXTURE(.setup = prepare_masters, .teardown = stop);
