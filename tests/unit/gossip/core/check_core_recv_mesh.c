/* The merge rules of the sparse mesh, with one neighbour played item by item.
 *
 * Length: short cases that all need the same scripted neighbour.
 */
/* test: group=compute jobs=quick,asan-nightly */
#include "core_solo.h"
#include "hs_test.h"

/* As solo_members(): we, node 1 and node 2 own a slot each, and node 3 is a replica of node 2. */
enum { PEER = 1, MASTER = 2, REPLICA = 3, NEW = 9, V = 100 };

static struct solo s;
static struct hs_link peer;
static struct hs_node_id ids[NEW + 1];
static uint64_t other_members; /* changes the members hash of the peer */
static uint64_t offset;        /* in the records of replicas */

static const uint8_t *id_of(uint32_t i)
{
    ids[i] = solo_id(i);
    return (const uint8_t *)ids[i].hex;
}

static void item_arrives(struct hs_item item)
{
    uint32_t len = HS_MESH_HDR_LEN + hs_wire_put_item(s.frame + HS_MESH_HDR_LEN, &item);

    hs_wire_finish_mesh(s.frame,
                        &(struct hs_mesh_hdr){.flags = HS_MESH_NEIGHBOUR |
                                                       (core_mesh_members(s.core) ^ other_members)},
                        len);
    solo_frame(&s, peer, len);
}

static void record_arrives(uint32_t i, uint64_t version, const struct hs_hdr *h, struct hs_record r)
{
    uint8_t pong[HS_HDR_LEN], record[HS_RECORD_MAX];
    struct hs_item item = {.type = HS_ITEM_MEMBER,
                           .id = id_of(i),
                           .number = version,
                           .ip = "127.0.0.1",
                           .port = 7000,
                           .cport = (uint16_t)(17000 + i),
                           .data = record};

    hs_wire_build_hdr(pong, h);
    hs_wire_finish(pong, HS_MSG_PONG, 0, 0, HS_HDR_LEN);
    item.data_len = hs_wire_record_pack(record, pong, &r);
    item_arrives(item);
}

static void master_record(uint32_t i, uint64_t version, uint64_t epoch, uint32_t slot)
{
    uint8_t slots[HS_SLOTS_BYTES] = {0};
    struct hs_hdr h = solo_hdr(i);

    hs_slot_set(slots, slot);
    h.slots = slots;
    h.config_epoch = epoch;
    record_arrives(i, version, &h, (struct hs_record){.own_epoch = epoch});
}

static void replica_record(uint32_t i, uint64_t version, uint32_t master, uint64_t ask_epoch)
{
    struct hs_node_id id = solo_id(master);
    struct hs_hdr h = solo_hdr(i);

    h.flags = HS_NODE_MYSELF | HS_NODE_SLAVE;
    h.slaveof = &id;
    h.offset = offset;
    record_arrives(i, version, &h, (struct hs_record){.ask_epoch = ask_epoch});
}

static void status_arrives(uint32_t i, uint64_t version, enum hs_mesh_status status, uint16_t age)
{
    item_arrives((struct hs_item){.type = HS_ITEM_STATUS,
                                  .id = id_of(i),
                                  .number = version,
                                  .small = (uint8_t)status,
                                  .age_ms = age});
}

static void start(struct hs_topo *boot)
{
    struct hs_hdr h = solo_hdr(PEER);

    solo_init(&s);
    s.opts.mesh_nodes = 2;
    solo_start(&s, boot);
    solo_saved(&s);
    peer = solo_accept(&s);
    h.cport = 17000 + PEER;
    hs_wire_build_hdr(s.frame, &h);
    s.frame[HS_OFF_MESH] = HS_MESH_SPARSE;
    s.frame[HS_OFF_ABILITIES] = HS_ABLE_STREAMS;
    solo_complete_marks(s.frame);
    solo_frame(&s, peer, hs_wire_build_plain(s.frame, HS_MSG_PING));
}

static void setup(void)
{
    struct hs_topo *boot = solo_shards(MASTER);

    boot->owner[0] = 0;
    offset = other_members = 0;
    start(boot);
    master_record(PEER, V, 5, PEER);
    master_record(MASTER, V, 6, MASTER);
    replica_record(REPLICA, V, MASTER, 0);
}

static void teardown(void)
{
    solo_fini(&s);
}

/* How many items of that type the last step sent, without empty sets of votes. */
static uint32_t items_sent(uint16_t type)
{
    uint32_t n = 0;

    for (uint32_t i = 0; i < s.acts.n; i++) {
        const struct hs_action *a = &s.acts.v[i];
        struct hs_view v;
        struct hs_item item;
        if (a->type != HS_ACT_SEND || a->send.len >= HS_HDR_LEN + 4096 ||
            hs_wire_check(s.acts.bytes + a->send.off, a->send.len, &v) != HS_WIRE_OK ||
            v.type != HS_MSG_MESH)
            continue;
        for (uint32_t off = HS_MESH_HDR_LEN; hs_wire_item_next(&v, &off, &item);)
            n += item.type == type && (type != HS_ITEM_VOTES || item.data[0] != 0);
    }
    return n;
}

TEST(an_older_record_never_overrules_a_newer_one)
{
    replica_record(MASTER, V - 2, PEER, 0);
    ck_assert(is_voter(s.core, MASTER));
    ck_assert_uint_eq(s.core->mesh.entries[MASTER].version, V);
}

TEST(a_record_from_before_a_known_promotion_does_not_demote)
{
    replica_record(MASTER, V + 2, PEER, 0);
    ck_assert(is_voter(s.core, MASTER));
}

/* A replica's record has no slots, so only its header shows what this node had taken over. */
TEST(a_header_after_the_record_restores_a_forgotten_promotion)
{
    uint8_t slots[HS_SLOTS_BYTES] = {0};
    struct hs_node_id self = solo_id(0);
    struct hs_hdr h = solo_hdr(PEER);

    solo_fini(&s);
    start(solo_replica());
    replica_record(PEER, V, 0, 0);
    hs_slot_set(slots, PEER);
    h.cport = 17000 + PEER;
    h.flags = HS_NODE_MYSELF | HS_NODE_SLAVE;
    h.slaveof = &self;
    h.slots = slots;
    h.config_epoch = h.current_epoch = 50;
    hs_wire_build_hdr(s.frame, &h);
    s.frame[HS_OFF_MESH] = HS_MESH_SPARSE;
    s.frame[HS_OFF_ABILITIES] = HS_ABLE_STREAMS;
    solo_complete_marks(s.frame);
    solo_frame(&s, peer, hs_wire_build_plain(s.frame, HS_MSG_PING));
    ck_assert(is_voter(s.core, SELF));
}

TEST(only_a_newer_record_lifts_fail)
{
    status_arrives(REPLICA, V, HS_MESH_FAIL, 0);
    replica_record(REPLICA, V, MASTER, 0);
    status_arrives(REPLICA, V, HS_MESH_ALIVE, 0);
    solo_ticks(&s, 2);
    ck_assert(has_flag(s.core, REPLICA, HS_NODE_FAIL));
    replica_record(REPLICA, V + 2, MASTER, 0);
    status_arrives(REPLICA, V, HS_MESH_FAIL, 0);
    solo_ticks(&s, 1);
    ck_assert(!has_flag(s.core, REPLICA, HS_NODE_FAIL));
}

TEST(an_old_verdict_waits_for_a_refutation, .loops = 2)
{
    status_arrives(MASTER, V, HS_MESH_FAIL, UINT16_MAX);
    ck_assert(!has_flag(s.core, MASTER, HS_NODE_FAIL));
    if (_i == 1)
        master_record(MASTER, V + 2, 6, MASTER);
    for (int i = 0; i < 30; i++)
        solo_tick(&s, 20);
    ck_assert_int_eq(has_flag(s.core, MASTER, HS_NODE_FAIL), _i == 0);
}

TEST(a_verdict_ages_while_its_frame_waits, .loops = 2)
{
    struct hs_view v;

    status_arrives(MASTER, V + 2, HS_MESH_FAIL, 0); /* ignored, because the version is unknown */
    uint8_t frame[256];
    memcpy(frame, s.frame, sizeof(frame));
    master_record(MASTER, V + 2, 6, MASTER);
    ck_assert_int_eq(hs_wire_check(frame, hs_get32(frame + HS_OFF_TOTLEN), &v), HS_WIRE_OK);
    solo_step(&s, &(struct hs_event){.type = HS_EV_RECV,
                                     .recv.link = peer,
                                     .recv.msg = &v,
                                     .recv.waited_ms = _i == 0 ? 0 : 5000});
    ck_assert_int_eq(has_flag(s.core, MASTER, HS_NODE_FAIL), _i == 0);
}

TEST(a_replica_finds_a_master_whose_record_came_later)
{
    replica_record(REPLICA, V + 2, NEW, 0);
    master_record(NEW, V, 7, NEW);
    solo_ticks(&s, 1);
    ck_assert_uint_eq(cold_of(s.core, REPLICA)->master, core_index_find(s.core, id_of(NEW)));
}

TEST(a_claim_that_lost_wins_when_the_owner_gives_up_the_slot)
{
    master_record(PEER, V + 2, 5, MASTER);
    ck_assert_uint_eq(s.core->slots.owner[MASTER], MASTER);
    master_record(MASTER, V + 2, 6, NEW);
    solo_ticks(&s, 1);
    ck_assert_uint_eq(s.core->slots.owner[MASTER], PEER);
}

TEST(a_request_waits_for_fail_and_the_vote_for_the_disk)
{
    replica_record(REPLICA, V + 2, MASTER, 50);
    solo_tick(&s, 20);
    ck_assert_uint_eq(s.core->vote.last_epoch, 0);
    status_arrives(MASTER, V, HS_MESH_FAIL, 0);
    for (int i = 0; i < 3; i++) {
        solo_tick(&s, 20);
        ck_assert_uint_eq(items_sent(HS_ITEM_VOTES), 0);
    }
    ck_assert_uint_eq(s.core->vote.last_epoch, 50);
    solo_saved(&s);
    solo_ticks(&s, 1);
    ck_assert_uint_eq(items_sent(HS_ITEM_VOTES), 1);
}

static const struct {
    uint32_t master;
    uint64_t epoch;
    bool is_granted;
} seconds[] = {{PEER, 40, true}, {PEER, 50, false}, {MASTER, 40, false}, {MASTER, 60, true}};

TEST(a_lower_epoch_gets_a_vote_only_if_it_is_unused_and_for_another_shard, .loops = 4)
{
    status_arrives(MASTER, V, HS_MESH_FAIL, 0);
    status_arrives(PEER, V, HS_MESH_FAIL, 0);
    replica_record(REPLICA, V + 2, MASTER, 50);
    replica_record(REPLICA, V + 4, seconds[_i].master, seconds[_i].epoch);
    ck_assert_uint_eq(s.core->mesh.voted_n, 1 + seconds[_i].is_granted);
    ck_assert_uint_ge(s.core->vote.last_epoch, 50);
}

static const struct {
    uint64_t still_asks;
    int64_t after_ms, delay_ms;
    bool is_granted;
} rivals[] = {{50, 6000, 0, false}, {50, 16000, 0, true}, {50, 16000, 1000, false},
              {0, 4000, 0, false},  {0, 6000, 0, true},   {0, 6000, 1000, false}};

/* The votes for the first replica may still be under way, and then both replicas would win. */
TEST(a_voter_is_bound_to_a_candidate_for_as_long_as_its_record_asks, .loops = 6)
{
    struct hs_core_conf conf = s.core->conf;

    conf.node_timeout_ms = 15000;
    solo_command(&s, (struct hs_cmd){.type = HS_CMD_CONF, .conf = &conf});
    status_arrives(MASTER, V, HS_MESH_FAIL, 0);
    replica_record(REPLICA, V + 2, MASTER, 50);
    ck_assert_uint_eq(s.core->vote.last_epoch, 50);
    s.core->mesh.lag_ms = rivals[_i].delay_ms;
    edit_past(s.core, MASTER)->voted_at -= rivals[_i].after_ms;
    replica_record(REPLICA, V + 4, MASTER, rivals[_i].still_asks);
    replica_record(NEW, V, MASTER, 60);
    ck_assert_uint_eq(s.core->vote.last_epoch, rivals[_i].is_granted ? 60 : 50);
}

TEST(a_candidate_withdraws_only_for_a_better_replica, .loops = 2)
{
    struct hs_topo *boot = solo_replica();
    bool is_better = _i == 1;

    solo_fini(&s);
    start(boot);
    master_record(PEER, V, 5, PEER);
    uint16_t master = cold_of(s.core, SELF)->master;

    s.core->conf.replica_validity_factor = 0;
    edit_cold(s.core, SELF)->repl_offset = 5;
    master_record(master, V, 6, master);
    status_arrives(master, V, HS_MESH_FAIL, 0);
    while (core_election_asks(s.core) == 0) {
        solo_ticks(&s, 1);
        solo_saved(&s);
    }
    offset = is_better ? 6 : 4;
    replica_record(NEW, V, master, 60);
    ck_assert_int_eq(core_election_asks(s.core) == 0, is_better);
}

TEST(a_vote_counts_only_while_the_record_requests_its_epoch, .loops = 3)
{
    static const uint64_t asks[] = {50, 0, 49};

    status_arrives(MASTER, V, HS_MESH_FAIL, 0);
    replica_record(REPLICA, V + 2, MASTER, 50);
    solo_tick(&s, 20);
    replica_record(REPLICA, V + 4, MASTER, asks[_i]);
    solo_saved(&s);
    solo_ticks(&s, 1);
    ck_assert_uint_eq(items_sent(HS_ITEM_VOTES), _i == 0);
}

TEST(epochs_that_the_voter_forgot_stay_used)
{
    for (uint64_t epoch = 10; epoch < 10 + 2 * 3 * VOTED_MAX; epoch += 2)
        core_mesh_voted(s.core, MASTER, epoch);
    for (uint64_t epoch = 10; epoch < 10 + 2 * 3 * VOTED_MAX; epoch += 2)
        ck_assert(!core_mesh_may_vote(s.core, PEER, epoch));
    ck_assert(core_mesh_may_vote(s.core, PEER, 9 + 2 * 3 * VOTED_MAX - 2));
}

/* A tally about REPLICA with the report of one node, or of none for NIL16. */
static void tally_arrives(uint64_t round, uint16_t by, enum hs_tally_form form, uint32_t age_ms)
{
    uint8_t bitmap = by == NIL16 ? 0 : (uint8_t)(1U << core_member_rank(s.core, by));

    item_arrives((struct hs_item){.type = HS_ITEM_TALLY,
                                  .id = id_of(REPLICA),
                                  .number = round,
                                  .small = (uint8_t)form,
                                  .age_ms = age_ms,
                                  .data = form == HS_TALLY_IDS ? id_of(by) : &bitmap,
                                  .data_len = form == HS_TALLY_IDS ? HS_ID_LEN : 1});
}

TEST(the_reports_of_a_round_merge_and_a_higher_round_replaces_them)
{
    struct hs_node_id id = solo_id(REPLICA);
    struct hs_accuser first;

    tally_arrives(5, PEER, HS_TALLY_BITMAP, 0);
    tally_arrives(5, PEER, HS_TALLY_IDS, 0);
    ck_assert_uint_eq(core_reports_n(s.core, REPLICA), 1);
    tally_arrives(5, MASTER, HS_TALLY_IDS, 0);
    core_report_add(s.core, REPLICA, MASTER);
    ck_assert_uint_eq(core_reports_n(s.core, REPLICA), 2);
    ck_assert_uint_eq(hs_core_accusers(s.core, &id, s.now, &first, 1), 2);
    core_report_drop(s.core, REPLICA, MASTER);
    tally_arrives(6, NIL16, HS_TALLY_BITMAP, 0);
    tally_arrives(5, PEER, HS_TALLY_BITMAP, 0);
    ck_assert_uint_eq(core_reports_n(s.core, REPLICA), 0);
}

TEST(a_round_expires_two_timeouts_after_it_was_opened)
{
    tally_arrives(1, PEER, HS_TALLY_BITMAP, 2 * s.conf.node_timeout_ms - 50);
    ck_assert_uint_eq(core_reports_n(s.core, REPLICA), 1);
    for (int i = 0; i < 10; i++)
        solo_tick(&s, 20);
    ck_assert_uint_eq(s.core->mesh.tallies_n, 0);
}

TEST(a_bitmap_over_other_members_is_not_counted)
{
    other_members = 0x100;
    tally_arrives(1, PEER, HS_TALLY_BITMAP, 0);
    ck_assert_uint_eq(core_reports_n(s.core, REPLICA), 0);
    tally_arrives(1, PEER, HS_TALLY_IDS, 0);
    ck_assert_uint_eq(core_reports_n(s.core, REPLICA), 1);
}

TEST(reports_stay_with_their_voters_when_a_member_leaves_or_joins)
{
    uint32_t rank = 0;

    tally_arrives(1, MASTER, HS_TALLY_BITMAP, 0);
    core_member_remove(s.core, SELF);
    ck_assert_uint_eq(core_tally_next(s.core, REPLICA, &rank), MASTER);
    core_member_add(s.core, SELF);
    rank = 0;
    ck_assert_uint_eq(core_tally_next(s.core, REPLICA, &rank), MASTER);
    ck_assert_uint_eq(core_tally_count(s.core, REPLICA), 1);
}

TEST(a_report_of_ours_without_a_failed_probe_is_withdrawn)
{
    tally_arrives(7, SELF, HS_TALLY_BITMAP, 0);
    solo_ticks(&s, 1);
    ck_assert_uint_eq(s.core->mesh.tallies[0].round, 8);
    ck_assert_uint_eq(core_tally_size(s.core, REPLICA), 0);
}

TEST(the_stall_guard_ends_after_a_timeout_and_four_stalls)
{
    int64_t stall_ms = s.conf.node_timeout_ms * 3 / 4, since = s.now.mono.ms;

    for (int i = 0; i < 10; i++)
        solo_tick(&s, stall_ms);
    ck_assert_int_gt(s.core->pause.pfail_after, s.now.mono.ms);
    ck_assert_int_le(core_stall_guard_until(s.core, MASTER, since),
                     since + s.conf.node_timeout_ms + 4 * stall_ms);
    solo_tick(&s, 20 * stall_ms);
    ck_assert_int_gt(core_stall_guard_until(s.core, MASTER, since), s.now.mono.ms);
}

TEST(a_forgotten_member_returns_only_with_a_new_record_after_the_ban)
{
    item_arrives((struct hs_item){.type = HS_ITEM_FORGET, .id = id_of(REPLICA), .number = 2});
    replica_record(REPLICA, V + 2, MASTER, 0);
    ck_assert_uint_eq(s.core->nodes_n, 3);
    solo_tick(&s, 20);
    ck_assert_uint_eq(items_sent(HS_ITEM_FORGET), 1);
    solo_ticks(&s, 21);
    replica_record(REPLICA, V, MASTER, 0);
    ck_assert_uint_eq(s.core->nodes_n, 3);
    replica_record(REPLICA, V + 2, MASTER, 0);
    ck_assert_uint_eq(s.core->nodes_n, 4);
}

TEST(records_survive_the_compaction_of_their_arena)
{
    for (uint64_t version = V + 2; version < V + 400; version += 4) {
        master_record(NEW, version, 0, MASTER);
        replica_record(NEW, version + 2, PEER, 0);
    }
    ck_assert_uint_lt(s.core->mesh.arena_n, 8192);
    core_record_reapply(s.core, REPLICA);
    ck_assert_uint_eq(cold_of(s.core, REPLICA)->master, MASTER);
    ck_assert(!s.core->mesh.entries[REPLICA].is_unsettled);
}

TEST(implausible_versions_and_epochs_change_nothing)
{
    master_record(MASTER, UINT64_MAX - 1, 9, PEER);
    status_arrives(SELF, UINT64_MAX, HS_MESH_FAIL, 0);
    master_record(MASTER, V + 2, UINT64_MAX, PEER);
    ck_assert_uint_eq(s.core->slots.owner[PEER], PEER);
    ck_assert_uint_eq(s.core->mesh.heard_version, 0);
}

static void import_from_master(void)
{
    struct hs_cmd cmd = {
        .type = HS_CMD_SETSLOT_IMPORTING, .setslot.slot = MASTER, .setslot.id = solo_id(MASTER)};

    solo_command(&s, cmd);
    cmd.type = HS_CMD_SETSLOT_NODE;
    cmd.setslot.id = solo_id(SELF);
    solo_step(&s, &(struct hs_event){.type = HS_EV_COMMAND, .cmd = &cmd});
    solo_saved(&s);
}

TEST(an_imported_slot_is_kept_against_a_late_claim_of_its_source)
{
    import_from_master();
    master_record(MASTER, V + 2, 90, MASTER);
    ck_assert_uint_eq(s.core->slots.owner[MASTER], SELF);
    ck_assert_uint_gt(cold_of(s.core, SELF)->config_epoch, 90);
}

TEST(an_imported_slot_is_not_kept_against_a_member_that_cannot_reply)
{
    import_from_master();
    master_record(PEER, V + 2, 90, MASTER);
    ck_assert_uint_eq(s.core->slots.owner[MASTER], SELF);
    ck_assert_uint_lt(cold_of(s.core, SELF)->config_epoch, 90);
    status_arrives(PEER, V + 2, HS_MESH_FAIL, 0);
    master_record(PEER, V + 4, 90, MASTER);
    ck_assert_uint_eq(s.core->slots.owner[MASTER], PEER);
}

TEST(an_importer_outbids_its_source_at_most_16_times)
{
    import_from_master();
    for (uint64_t k = 1; k <= 17; k++) {
        ck_assert_uint_eq(s.core->slots.owner[MASTER], SELF);
        master_record(MASTER, V + 2 * k, 100 * k, MASTER);
    }
    ck_assert_uint_eq(s.core->slots.owner[MASTER], MASTER);
    ck_assert_uint_eq(s.core->counters[COUNT_mesh_outbids_refused], 1);
}

static void vote_arrives(uint32_t candidate, uint64_t epoch, enum hs_tally_form form)
{
    uint8_t bitmap = (uint8_t)(1U << core_member_rank(s.core, PEER));

    item_arrives((struct hs_item){.type = HS_ITEM_VOTES,
                                  .id = id_of(candidate),
                                  .number = epoch,
                                  .small = (uint8_t)form,
                                  .data = form == HS_TALLY_IDS ? id_of(PEER) : &bitmap,
                                  .data_len = form == HS_TALLY_IDS ? HS_ID_LEN : 1});
}

TEST(votes_merge_only_for_a_known_request_and_known_voters, .loops = 2)
{
    replica_record(REPLICA, V + 2, MASTER, 50);
    const struct tally *t = core_tally_of(s.core, REPLICA, TALLY_VOTES);

    vote_arrives(NEW, 50, HS_TALLY_BITMAP);
    vote_arrives(MASTER, 50, HS_TALLY_BITMAP);
    vote_arrives(REPLICA, 49, HS_TALLY_BITMAP);
    vote_arrives(REPLICA, 51, HS_TALLY_BITMAP);
    other_members = 0x100;
    vote_arrives(REPLICA, 50, HS_TALLY_BITMAP);
    ck_assert_uint_eq(t->bits_n, 0);
    ck_assert_uint_eq(s.core->counters[COUNT_mesh_votes_dropped], 1);
    other_members = _i == HS_TALLY_IDS ? other_members : 0;
    vote_arrives(REPLICA, 50, (enum hs_tally_form)_i);
    ck_assert(core_tally_has(s.core, t, core_member_rank(s.core, PEER)));
    ck_assert_uint_eq(core_tally_size(s.core, REPLICA), 0); /* a vote is no failure report */
    solo_command(&s, (struct hs_cmd){.type = HS_CMD_FORGET, .id = solo_id(REPLICA)});
    ck_assert_uint_eq(s.core->mesh.tallies_n, 0);
}

TEST(a_relayed_member_without_an_address_is_added_as_noaddr, .loops = 2)
{
    item_arrives((struct hs_item){.type = HS_ITEM_MEMBER, .id = id_of(NEW), .cport = (uint16_t)_i});
    uint16_t ix = core_index_find(s.core, id_of(NEW));
    ck_assert_uint_ne(ix, NIL16);
    ck_assert(has_flag(s.core, ix, HS_NODE_NOADDR));
}

FIXTURE(.setup = setup, .teardown = teardown);
