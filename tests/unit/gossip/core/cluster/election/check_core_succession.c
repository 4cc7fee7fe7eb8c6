/* A won election stays won, on the side of the old master and on the side of the winner. */
/* test: group=compute jobs=quick,asan-nightly */
#include "hs_test.h"
#include "scripted_cluster.h"

enum { OLD = 1, SOURCE = 2, HEIR = 3, WON_EPOCH = 4 };

static uint64_t own_epoch(void)
{
    return cold_of(s.core, SELF)->config_epoch;
}

static enum hs_cmd_err setslot(enum hs_cmd_type type, uint16_t slot, uint16_t node)
{
    return solo_command(
        &s, (struct hs_cmd){.type = type, .setslot.slot = slot, .setslot.id = solo_id(node)});
}

/* ---- the old master ---- */

/* This master has the replica HEIR, and imports the slot of SOURCE. */
static void start_importing(void)
{
    struct hs_topo *boot = three_voters_among(4);

    boot->nodes[HEIR].flags = HS_NODE_SLAVE;
    boot->nodes[HEIR].master = SELF;
    start_cluster(boot);
    ck_assert_int_eq(setslot(HS_CMD_SETSLOT_IMPORTING, SOURCE, SOURCE), HS_CMD_OK);
}

enum { BY_SWITCHOVER, BY_REFUSED_REQUEST, BY_EQUAL_EPOCH, CHALLENGES };

static void is_challenged(int how)
{
    struct hs_hdr h = claim_of(HEIR, 1, SELF, SELF);

    if (how != BY_EQUAL_EPOCH)
        h = as_replica(h, SELF);
    if (how == BY_EQUAL_EPOCH)
        pings(h);
    else
        solo_plain(&s, connects(HEIR), how == BY_SWITCHOVER ? HS_MSG_MFSTART : HS_MSG_AUTH_REQUEST,
                   &h);
}

TEST(a_master_whose_replica_takes_over_moves_no_slot, .loops = CHALLENGES)
{
    start_importing();
    is_challenged(_i);
    ck_assert_int_eq(setslot(HS_CMD_SETSLOT_NODE, SOURCE, SELF), HS_CMD_ERR_CUT_OFF);
    ck_assert_int_eq(setslot(HS_CMD_SETSLOT_IMPORTING, OLD, OLD), HS_CMD_ERR_CUT_OFF);
    ck_assert_int_eq(setslot(HS_CMD_SETSLOT_MIGRATING, SELF, OLD), HS_CMD_ERR_CUT_OFF);
    ck_assert_uint_eq(own_epoch(), 1);
    ck_assert_int_eq(setslot(HS_CMD_SETSLOT_STABLE, SOURCE, SELF), HS_CMD_OK);
}

TEST(a_failed_attempt_blocks_moves_only_for_a_time, .loops = CHALLENGES)
{
    start_importing();
    is_challenged(_i);
    pass_ms(_i == BY_SWITCHOVER ? 5000 : T - TICK_MS);
    ck_assert(core_is_switching_over(s.core));
    pass_ms(TICK_MS);
    ck_assert(!core_is_switching_over(s.core));
}

TEST(a_released_slot_gets_an_owner_but_no_new_epoch)
{
    start_importing();
    is_challenged(BY_SWITCHOVER);
    struct hs_hdr h = claim_of(SOURCE, 3, 9, 9);

    h.flags |= HS_NODE_LIGHT;
    pings(h);
    ck_assert_uint_eq(s.core->slots.owner[SOURCE], SELF);
    ck_assert_uint_eq(own_epoch(), 1);
}

/* ---- the winner ---- */

static void start_as_replica(enum hs_failover how)
{
    struct hs_topo *boot = three_voters_among(4);

    boot->nodes[SELF].flags = HS_NODE_MYSELF | HS_NODE_SLAVE;
    boot->nodes[SELF].master = OLD;
    boot->owner[SELF] = HEIR;
    s.conf.node_timeout_ms = T;
    start_cluster(boot);
    ck_assert_int_eq(solo_command(&s, (struct hs_cmd){.type = HS_CMD_FAILOVER, .failover = how}),
                     HS_CMD_OK);
}

/* The old master also claims the slot that it has imported from SOURCE. */
static void old_master_claims(uint64_t epoch)
{
    pings(claim_of(OLD, epoch, OLD, SOURCE));
}

static const struct {
    uint64_t epoch;
    int64_t after_ms;
    bool stays;
} claims[] = {
    {WON_EPOCH, 0, true},      {WON_EPOCH + 5, 0, true}, {WON_EPOCH + 5, T - 1, true},
    {WON_EPOCH + 5, T, false}, /* that master may have won a later election */
    {WON_EPOCH, 2 * T, true},
};

TEST(the_winner_outbids_its_predecessor_and_takes_its_import, .loops = ROWS(claims))
{
    start_as_replica(HS_FAILOVER_TAKEOVER);
    ck_assert_uint_eq(own_epoch(), WON_EPOCH);
    s.core->succession.promoted_at -= claims[_i].after_ms;
    old_master_claims(claims[_i].epoch);
    ck_assert(i_am_master(s.core) == claims[_i].stays);
    ck_assert_uint_eq(s.core->slots.owner[OLD], claims[_i].stays ? SELF : OLD);
    ck_assert_uint_eq(s.core->slots.owner[SOURCE], claims[_i].stays ? SELF : OLD);
    ck_assert((own_epoch() > claims[_i].epoch + 1) == claims[_i].stays);
}

TEST(a_predecessor_that_has_stepped_down_can_win_again, .loops = 2)
{
    struct hs_hdr replica = as_replica(claim_of(OLD, WON_EPOCH, OLD, OLD), SELF);

    start_as_replica(HS_FAILOVER_TAKEOVER);
    if (_i == 0)
        pings(replica);
    else
        solo_plain(&s, connects(OLD), HS_MSG_AUTH_REQUEST, &replica);
    old_master_claims(WON_EPOCH + 1);
    ck_assert_uint_eq(cold_of(s.core, SELF)->master, OLD);
}

TEST(a_forced_election_starts_again_after_its_masters_import)
{
    start_as_replica(HS_FAILOVER_FORCE);
    solo_saved(&s);
    pass_ms(TICK_MS);
    ck_assert_uint_eq(s.core->election.epoch, WON_EPOCH);
    old_master_claims(WON_EPOCH);
    pass_ms(TICK_MS);
    ck_assert_uint_eq(s.core->election.epoch, WON_EPOCH + 1);
}

FIXTURE(.setup = prepare_masters, .teardown = stop);
