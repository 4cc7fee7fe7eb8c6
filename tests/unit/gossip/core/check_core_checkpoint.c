/* check_core_checkpoint.c - what the next process takes from a checkpoint, and when it answers. */
/* test: group=compute jobs=quick,asan-nightly */
#include "scripted_fleet.h"

#include <hearsay/core_checkpoint.h>

enum { PEERS = 6, GRACE_MS = 10000 };

static uint8_t bytes[1 << 14];
static struct hs_checkpoint_writer written;

static bool write_checkpoint(size_t room)
{
    written = (struct hs_checkpoint_writer){.p = bytes, .max = room};
    return hs_core_checkpoint(s.core, &written);
}

/* The test may then change the settings and the peers of the next process. */
static void stop_for(int64_t pause_ms, uint32_t grace_ms)
{
    command((struct hs_cmd){.type = HS_CMD_RESTART, .restart.grace_ms = grace_ms});
    ck_assert(write_checkpoint(sizeof(bytes)));
    stall(pause_ms);
    struct hs_now now = s.now;

    stop();
    prepare_fleet();
    s.conf.has_seeds = true;
    s.now = now;
}

static bool resume_with(struct hs_topo *boot)
{
    start_from(boot);
    bool is_restored =
        hs_core_restore(s.core, (struct hs_checkpoint_reader){bytes, written.n}, &s.acts);

    hs_core_check(s.core);
    return is_restored;
}

static bool resume(void)
{
    return resume_with(nodes_conf(0));
}

static void joins_with_table(uint32_t i)
{
    joins(i);
    mesh_frame(peers[i].in, HS_MESH_NEIGHBOUR | HS_MESH_TABLE_END);
}

TEST(states_and_bans_return_without_being_counted_again)
{
    start_calm(PEERS);
    leaves(2);
    forget(3);
    failed_record_arrives(9, 5000);
    stop_for(1000, GRACE_MS);
    ck_assert(resume());
    ck_assert_int_eq(state_of(1), HS_MEMBER_OK);
    ck_assert_int_eq(state_of(2), HS_MEMBER_LEFT);
    ck_assert_int_eq(state_of(9), HS_MEMBER_FAIL);
    ck_assert(!is_listed(3) && core_blacklisted(s.core, id_of(3)));
    ck_assert_uint_eq(COUNTER(fail), 0);
    RUN_UNTIL(!is_listed(9));
    ck_assert_int_ge(script.waited_ms, REAP_MS - 6000);
    ck_assert_int_le(script.waited_ms, REAP_MS - 6000 + BEAT_MS); /* a sweep waits for a tick */
}

TEST(a_checkpoint_expires_with_its_grace, .loops = 2)
{
    start_calm(PEERS);
    stop_for(GRACE_MS + _i, GRACE_MS);
    ck_assert_int_eq(resume(), _i == 0);
    ck_assert_int_eq(is_listed(1), _i == 0);
}

TEST(another_fleet_another_id_and_a_cut_entry_restore_nothing, .loops = 3)
{
    enum { FIRST_ID_OFF = 6 };

    start_calm(PEERS);
    stop_for(0, GRACE_MS);
    s.conf.cluster_name = _i == 0 ? OTHER_NAME : NAME;
    if (_i == 1)
        memcpy(bytes + FIRST_ID_OFF, id_of(9), HS_ID_LEN);
    written.n -= _i == 2;
    ck_assert(!resume());
    ck_assert(!is_listed(1));
}

TEST(an_entry_of_a_later_version_is_skipped)
{
    start_calm(PEERS);
    stop_for(0, GRACE_MS);
    hs_wire_checkpoint_put(&written, &(struct hs_checkpoint_entry){.type = 200, .id = peers[1].id});
    ck_assert(resume());
}

TEST(a_checkpoint_needs_a_restart_and_room_for_every_member)
{
    start_calm(PEERS);
    ck_assert(!write_checkpoint(sizeof(bytes)));
    command((struct hs_cmd){.type = HS_CMD_RESTART, .restart.grace_ms = GRACE_MS});
    ck_assert(write_checkpoint(sizeof(bytes)));
    ck_assert(write_checkpoint(written.n));
    ck_assert(!write_checkpoint(written.n - 1));
    ck_assert_uint_eq(written.omitted_n, 1);
}

TEST(the_wait_for_a_table_lasts_the_downtime_and_at_most_a_timeout, .loops = 2)
{
    start_calm(PEERS);
    stop_for(_i == 0 ? 400 : 9000, GRACE_MS);
    silence(1, PEERS);
    ck_assert(resume());
    ASSERT_AFTER(_i == 0 ? 400 : TIMEOUT_MS, view()->has_list);
    ck_assert(view()->is_rejoining);
    joins_with_table(1);
    ck_assert(!view()->is_rejoining);
}

TEST(members_that_restart_together_do_not_prove_their_settings, .loops = 2)
{
    start_calm(PEERS);
    for (int restarts_n = 0; restarts_n < 2; restarts_n++) {
        stop_for(400, GRACE_MS);
        silence(2, PEERS);
        ck_assert(resume());
        peers[1].life.process++;
        peers[1].version += 2;
        joins_with_table(1);
        run(3 * (int64_t)TIMEOUT_MS);
        ck_assert(view()->is_rejoining);
    }
    if (_i == 0) {
        joins_with_table(2);
    } else { /* the whole fleet has the new settings */
        for (uint32_t i = 2; i <= PEERS; i++)
            peers[i].life.process++;
        refute(2, PEERS);
    }
    ck_assert(!view()->is_rejoining);
}

TEST(a_list_that_lacks_members_is_not_served, .loops = 2)
{
    start_calm(PEERS);
    stop_for(_i == 0 ? REAP_MS : 0, REAP_MS); /* the fleet may have reaped members */
    if (_i == 1)
        s.opts.nodes_max = PEERS;
    silence(1, PEERS);
    ck_assert(resume());
    run(2 * (int64_t)TIMEOUT_MS);
    ck_assert(!is_listed(PEERS) && !view()->has_list);
}

TEST(a_grace_that_ran_out_during_the_downtime_waits_for_a_table)
{
    start_calm(PEERS);
    peers[2].life.grace_ms = 1000;
    leaves(2);
    stop_for(5000, GRACE_MS);
    silence(1, PEERS);
    ck_assert(resume());
    ASSERT_AFTER(TIMEOUT_MS, state_of(2) == HS_MEMBER_FAIL);
}

TEST(a_seed_that_was_lost_before_the_restart_still_counts)
{
    start_calm(PEERS);
    stop_for(0, GRACE_MS);
    silence(1, PEERS);
    struct hs_topo *saved = nodes_conf(1);
    struct hs_seed seed = seed_of(1);

    saved->nodes[1].flags |= HS_NODE_FAIL;
    start_from(saved);
    ck_assert(fleet_has_departed(s.core, &seed));
    ck_assert(hs_core_restore(s.core, (struct hs_checkpoint_reader){bytes, written.n}, &s.acts));
    ck_assert(!fleet_has_departed(s.core, &seed));
}

TEST(a_hold_keeps_its_end)
{
    start_calm(PEERS);
    s.core->fleet.health.steady_at = s.now.mono.ms + 8000;
    stop_for(2000, GRACE_MS);
    s.conf.hold_down_ms = 30000;
    ck_assert(resume());
    ASSERT_AFTER(6000, !view()->nodes[0].is_unstable);
}

TEST(without_a_checkpoint_a_leave_waits_for_a_first_member)
{
    silence(1, PEERS);
    start_from(nodes_conf(PEERS));
    command((struct hs_cmd){.type = HS_CMD_LEAVE, .is_stopping = true});
    ASSERT_AFTER(2000, script.notes[HS_NOTE_LEFT] == 1);
}

TEST(a_restarted_member_keeps_publishing_beside_a_stale_seed)
{
    enum { SEED = 9 };
    uint32_t failed_n = 0;

    start_calm(1);
    stop_for(400, GRACE_MS);
    silence(1, SEED);
    ck_assert(resume());
    set_seed(SEED);
    for (int ms = 0; ms < 3 * TIMEOUT_MS; ms += FLUSH_MS) {
        if (peers[SEED].dials_n > failed_n) {
            failed_n = peers[SEED].dials_n;
            dial_fails(SEED, (struct hs_event){.dial_failed.outcome = HS_DIAL_REJECTED});
        }
        run(FLUSH_MS);
        ck_assert(hs_rights_of(view()->standing).publishes);
    }
}

TEST(a_node_that_drains_before_its_first_link_keeps_its_contacts)
{
    struct hs_publish p = {(const uint8_t *)"c", (const uint8_t *)"m", 1, 1};

    peers[1].abilities |= HS_ABLE_STREAMS;
    start_calm(1);
    stop_for(400, GRACE_MS);
    silence(1, 1);
    ck_assert(resume_with(nodes_conf(1)));
    command((struct hs_cmd){.type = HS_CMD_PUBLISH, .publish.v = &p, .publish.n = 1});
    command((struct hs_cmd){.type = HS_CMD_LEAVE, .is_stopping = true});
    run(3 * BEAT_MS / 2);
    ck_assert_int_eq(view()->life, HS_LIFE_DRAINING);
    ck_assert(core_is_contact(s.core, id_of(1)));
}

FIXTURE(.setup = prepare_fleet, .teardown = stop);
