/* check_core_recv_fleet.c - how a member learns that it was removed, or that it has a clone. */
/* test: group=compute jobs=quick,asan-nightly */
#include "scripted_fleet.h"

/* Makes the core dial a neighbour that has answered its heartbeats. */
static struct hs_link reconnect(uint32_t i)
{
    run(4 * BEAT_MS);
    silence(i, i);
    closes(peers[i].in);
    run(FLUSH_MS);
    return accepts(i);
}

enum { SAME_PROCESS, RESTARTED, SUSPECT, UNLISTERS };

TEST(a_node_starts_over_if_a_trusted_process_that_listed_it_no_longer_does, .loops = UNLISTERS)
{
    start_with(3);
    struct hs_link l = reconnect(2);
    uint64_t version = peers[SELF].version;

    if (_i == RESTARTED)
        peers[2].life.process++;
    if (_i == SUSPECT)
        status_arrives(2, HS_MESH_SUSPECT);
    peers[2].abilities |= HS_NAMED_UNLISTED;
    hello(l, HS_MSG_PONG);
    ck_assert_int_eq(view()->was_removed, _i == SAME_PROCESS);
    ck_assert_uint_eq(view()->nodes_n, _i == SAME_PROCESS ? 1 : 4);
    peers[2].abilities = HS_ABLE_SLOTLESS;
    run(BEAT_MS);
    ck_assert_int_eq(view()->life, HS_LIFE_MEMBER);
    ck_assert(!view()->was_removed);
    ck_assert_uint_gt(peers[SELF].version, version);
}

TEST(an_unsolicited_pong_does_not_unlist_this_node)
{
    start_with(1);
    run(4 * BEAT_MS);
    peers[1].abilities |= HS_NAMED_UNLISTED;
    hello(peers[1].in, HS_MSG_PONG);
    ck_assert(is_listed(1));
    ck_assert_uint_eq(solo_count(&s, HS_ACT_SEND), 0);
}

TEST(a_record_without_a_reap_time_adds_no_member_and_ends_a_known_one)
{
    start_with(2);
    for (uint32_t i = 2; i <= 3; i++) {
        peers[i].life.reap_after_ms = 0;
        peers[i].version += 2;
        record_arrives(i);
    }
    run((UNCONFIRMED_TIMEOUTS + 1) * TIMEOUT_MS);
    ck_assert_int_eq(state_of(2), HS_MEMBER_FAIL);
    ck_assert(!is_listed(3));
}

/* ---- clones ---- */

enum { RIVAL = 4242 };

/* Writes a record of another process with this node's ID, newer than this node's record. */
static void write_rival_record(void)
{
    peers[SELF].life.process = RIVAL;
    peers[SELF].version += 1000000;
}

static bool has_new_id(void)
{
    ck_assert_uint_eq(view()->clones_n, !is_listed(SELF));
    return !is_listed(SELF);
}

enum { LIVING, HAS_LEFT, IS_SUSPECT, NEVER_EXPIRES, OWN_PROCESS, WE_LEAVE, RIVALS };

TEST(a_young_process_yields_its_id_only_to_a_living_fleet_member, .loops = RIVALS)
{
    start_with(1);
    uint32_t own_process = peers[SELF].life.process;

    if (_i == WE_LEAVE)
        command((struct hs_cmd){.type = HS_CMD_LEAVE});
    write_rival_record();
    peers[SELF].life.has_left = _i == HAS_LEFT;
    if (_i == NEVER_EXPIRES)
        peers[SELF].life.reap_after_ms = 0;
    if (_i == OWN_PROCESS)
        peers[SELF].life.process = own_process;
    add_record(SELF);
    if (_i == IS_SUSPECT)
        add_status(SELF, HS_MESH_SUSPECT, 0);
    mesh_frame(peers[1].in, 0);
    /* A record of its own process, with another address, comes from a clone of its memory. */
    ck_assert_int_eq(has_new_id(), _i == LIVING || _i == OWN_PROCESS);
}

TEST(an_old_process_outbids_a_rival_once_and_then_yields)
{
    start_with(1);
    run(2 * TIMEOUT_MS);
    write_rival_record();
    uint64_t rival_version = peers[SELF].version;

    record_arrives(SELF);
    record_arrives(SELF); /* a duplicate is no reply to the new record */
    run(FLUSH_MS);
    ck_assert(!has_new_id());
    ck_assert_uint_gt(peers[SELF].version, rival_version);
    write_rival_record();
    record_arrives(SELF);
    ck_assert(has_new_id());
}

TEST(an_older_record_of_another_process_is_no_clone)
{
    start_with(1);
    peers[SELF].life.process = RIVAL;
    peers[SELF].version -= 2;
    record_arrives(SELF);
    ck_assert(!has_new_id());
}

TEST(two_records_of_a_rival_in_one_frame_cost_one_id)
{
    start_with(1);
    write_rival_record();
    add_record(SELF);
    write_rival_record();
    peers[SELF].life.has_left = true;
    record_arrives(SELF);
    ck_assert(has_new_id());
}

TEST(two_different_records_with_one_version_make_the_member_suspect)
{
    start_with(2);
    peers[2].services = "web 80 0\n";
    record_arrives(2);
    run(FLUSH_MS);
    ck_assert_int_eq(peers[2].told_status, HS_MESH_SUSPECT);
    ck_assert_str_eq(hs_topo_services(shown(2)), "");
}

TEST(a_seed_with_the_same_id_is_a_clone_only_if_it_is_another_process, .loops = 2)
{
    enum { SEED = 2 };
    bool is_other_process = _i == 1;

    start_with(1);
    peers[SEED].id = peers[SELF].id;
    peers[SEED].life.process = is_other_process ? RIVAL : peers[SELF].life.process;
    set_seed(SEED);
    ck_assert_uint_eq(peers[SEED].got[HS_MSG_PING], 1);
    ck_assert(!is_up(peers[SEED].out));
    ck_assert_int_eq(has_new_id(), is_other_process);
}

TEST(a_clone_closes_all_links_and_saves_its_new_id_and_shard_at_once)
{
    start_with(0);
    struct hs_link stranger = connects(2);
    struct hs_topo_node old = view()->nodes[0];
    uint64_t key = s.core->mesh.entries[SELF].key;

    joins(1);
    run(FLUSH_MS);
    uint64_t syncs_n = COUNTER(saves_sync);

    write_rival_record();
    record_arrives(SELF);
    ck_assert(!is_up(stranger));
    ck_assert_mem_ne(view()->nodes[0].shard_id, old.shard_id, HS_ID_LEN);
    ck_assert(hs_wire_id_valid((const uint8_t *)snapshot->nodes[0].shard_id));
    ck_assert_uint_eq(COUNTER(saves_sync), syncs_n + 1);
    ck_assert_uint_ne(s.core->mesh.entries[SELF].key, key); /* a new place on the rings */
    hello(connects(2), HS_MSG_PING);
    ck_assert_mem_eq(solo_msg(&s, HS_MSG_PONG, 0).frame + HS_OFF_SENDER, &snapshot->nodes[0].id,
                     HS_ID_LEN);
}

TEST(an_old_process_outbids_a_rival_record_with_its_own_version)
{
    start_calm(1);
    uint64_t version = peers[SELF].version;

    peers[SELF].life.process = RIVAL;
    record_arrives(SELF);
    run(FLUSH_MS);
    ck_assert_uint_gt(peers[SELF].version, version);
}

/* ---- refutations ---- */

static const struct {
    uint32_t hold_down_ms;
    int64_t calm_ms, wait_ms;
} refutations[] = {{5000, 5999, 1000}, {5000, 6000, 0}, {0, 1000, 0}};

TEST(for_two_timeouts_after_a_stall_a_refutation_waits_a_beat_for_the_verdict,
     .loops = ROWS(refutations))
{
    s.conf.hold_down_ms = refutations[_i].hold_down_ms;
    start_with(3);
    stall_past_tick(2500);
    run(refutations[_i].calm_ms);
    uint64_t version = peers[SELF].version;

    status_arrives(SELF, HS_MESH_SUSPECT);
    stall(refutations[_i].wait_ms / 100);
    status_arrives(SELF, HS_MESH_SUSPECT); /* a repetition does not extend the wait */
    ASSERT_AFTER(refutations[_i].wait_ms / 100 * 99, peers[SELF].version > version);
}

/* ---- relayed records ---- */

TEST(a_member_without_a_record_is_not_added, .loops = 2)
{
    start_with(1);
    peers[2].version = (uint64_t)_i;
    record_arrives(2);
    ck_assert(!is_listed(2));
}

TEST(the_lowest_hash_of_a_name_is_a_name_like_any_other)
{
    s.conf.cluster_name = peers[1].life.cluster_name = peers[2].life.cluster_name = 1;
    s.conf.admits_unnamed = true;
    start_with(1);
    ck_assert_int_eq(view()->life, HS_LIFE_MEMBER);
    failed_record_arrives(2, REAP_MS - 2 * TIMEOUT_MS);
    record_arrives(3);
    ck_assert(!is_listed(2) && !is_listed(3));
}

TEST(a_verdict_that_a_record_has_overtaken_is_repeated_to_a_new_neighbour_for_a_timeout, .loops = 2)
{
    bool is_late = _i == 1;

    start_calm(3);
    records_arrive(9, 9);
    silence(9, 9);
    status_arrives(9, HS_MESH_FAIL);
    run(2 * BEAT_MS);
    refute(9, 9);
    s.core->mesh.entries[ix_of(9)].since -= TIMEOUT_MS - 1 + is_late;
    peers[9].told_status = HS_MESH_ALIVE;
    hello(connects(9), HS_MSG_PING);
    mesh_frame(peers[9].in, 0);
    ck_assert_int_eq(peers[9].told_status, is_late ? HS_MESH_ALIVE : HS_MESH_FAIL);
    peers[9].told_status = HS_MESH_ALIVE;
    mesh_frame(peers[9].in, 0);
    ck_assert_int_eq(peers[9].told_status, HS_MESH_ALIVE);
}

FIXTURE(.setup = prepare_fleet, .teardown = stop);
