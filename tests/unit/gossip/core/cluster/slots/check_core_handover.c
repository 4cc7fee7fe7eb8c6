/* Imports, and the claims that compete with an import or take a shard's last slot. */
/* test: group=compute jobs=quick,asan-nightly */
#include "scripted_cluster.h"

/* As three_voters_among(): SOURCE owns the slot with its number, and so does PEER. */
enum { SOURCE = 2, SLOT = 2, REPLICA = 3, HIGH_EPOCH = 50 };

static struct hs_topo *with_replica_of(uint16_t master)
{
    struct hs_topo *boot = three_voters_among(4);

    boot->nodes[REPLICA].flags = HS_NODE_SLAVE;
    boot->nodes[REPLICA].master = master;
    memcpy(boot->nodes[REPLICA].shard_id, boot->nodes[master].shard_id, HS_ID_LEN);
    return boot;
}

static void set_slot(enum hs_cmd_type type, uint16_t slot, uint32_t node)
{
    command((struct hs_cmd){.type = type, .setslot.slot = slot, .setslot.id = solo_id(node)});
    solo_saved(&s);
}

static void import_slot(void)
{
    set_slot(HS_CMD_SETSLOT_IMPORTING, SLOT, SOURCE);
    set_slot(HS_CMD_SETSLOT_NODE, SLOT, SELF);
    ck_assert_uint_eq(s.core->slots.owner[SLOT], SELF);
}

static uint16_t import_source(uint16_t slot)
{
    return (uint16_t)(s.core->slots.importing[slot] - 1);
}

TEST(a_late_claim_from_the_sources_shard_is_outbid, .loops = 2)
{
    start_cluster(with_replica_of(SOURCE));
    forget_node(PEER);
    import_slot();
    pings(claim_of(_i == 0 ? SOURCE : REPLICA, HIGH_EPOCH, SLOT, SLOT));
    ck_assert_uint_eq(s.core->slots.owner[SLOT], SELF);
    ck_assert_uint_gt(cold_of(s.core, SELF)->config_epoch, HIGH_EPOCH);
}

TEST(a_claim_after_the_sources_release_wins)
{
    start_cluster(three_voters_among(3));
    forget_node(PEER);
    import_slot();
    struct hs_link l = answers(SOURCE, header_of(SOURCE));
    ck_assert(!s.core->slots.has_unreleased);
    hello_with(l, HS_MSG_PONG, claim_of(SOURCE, HIGH_EPOCH, SLOT, SLOT));
    ck_assert_uint_eq(s.core->slots.owner[SLOT], SOURCE);
}

TEST(an_importer_that_may_have_been_replaced_takes_no_new_epoch, .loops = 2)
{
    bool is_relayed = _i == 1;

    if (is_relayed)
        start_sparse(with_replica_of(SELF));
    else
        start_cluster(with_replica_of(SELF));
    import_slot();
    uint64_t epoch = cold_of(s.core, SELF)->config_epoch;
    solo_tick(&s, 2 * (int64_t)T); /* a stall */
    if (is_relayed)
        relays_record(claim_of(SOURCE, HIGH_EPOCH, SLOT, SLOT), VERSION);
    else
        pings(claim_of(SOURCE, HIGH_EPOCH, SLOT, SLOT));
    ck_assert_uint_eq(cold_of(s.core, SELF)->config_epoch, epoch);
    /* A relayed record may be old, so only a direct claim takes the slot back. */
    ck_assert_uint_eq(s.core->slots.owner[SLOT], is_relayed ? SELF : SOURCE);
}

TEST(an_import_continues_when_its_source_wins_the_slot)
{
    start_cluster(three_voters_among(3));
    set_slot(HS_CMD_SETSLOT_IMPORTING, PEER, SOURCE);
    pings(claim_of(SOURCE, HIGH_EPOCH, PEER, SLOT));
    ck_assert_uint_eq(s.core->slots.owner[PEER], SOURCE);
    ck_assert_uint_eq(import_source(PEER), SOURCE);
}

TEST(a_relayed_claim_of_a_third_shard_does_not_end_an_import)
{
    start_sparse(three_voters_among(4));
    set_slot(HS_CMD_SETSLOT_IMPORTING, SLOT, SOURCE);
    relays_record(claim_of(3, HIGH_EPOCH, SLOT, SLOT), VERSION);
    ck_assert_uint_eq(s.core->slots.owner[SLOT], 3);
    ck_assert_uint_eq(import_source(SLOT), SOURCE);
}

TEST(a_source_cannot_release_the_slot_of_another_owner)
{
    struct hs_hdr h = claim_of(SOURCE, 3, SLOT, SLOT);

    start_sparse(three_voters_among(3));
    set_slot(HS_CMD_SETSLOT_IMPORTING, PEER, SOURCE);
    h.flags |= HS_NODE_LIGHT;
    answers(SOURCE, h);
    ck_assert_uint_eq(s.core->slots.owner[PEER], PEER);
    ck_assert_uint_eq(import_source(PEER), SOURCE);
}

TEST(a_migration_follows_the_shard_of_a_demoted_target)
{
    start_cluster(with_replica_of(SOURCE));
    set_slot(HS_CMD_SETSLOT_MIGRATING, 0, SOURCE);
    pings(as_replica(claim_of(SOURCE, 2, SLOT, SLOT), REPLICA)); /* with an outdated epoch */
    pings(claim_of(REPLICA, 3, SLOT, SLOT));
    ck_assert_uint_eq(s.core->slots.migrating[0], REPLICA + 1);
}

TEST(without_replica_migration_a_master_does_not_follow_a_larger_shard)
{
    s.conf.allow_replica_migration = false;
    start_cluster(three_voters_among(3));
    pings(claim_of(PEER, HIGH_EPOCH, 0, PEER));
    ck_assert_uint_eq(s.core->slots.owner[0], PEER);
    ck_assert(i_am_master(s.core));
}

TEST(a_watch_only_master_may_keep_its_slot_and_follows_nobody_after_losing_it)
{
    s.conf.watch_only = true;
    start_cluster(three_voters_among(3));
    command_succeeds((struct hs_cmd){
        .type = HS_CMD_SETSLOT_NODE, .setslot.slot = 0, .setslot.id = solo_id(SELF)});
    pings(claim_of(PEER, HIGH_EPOCH, 0, PEER));
    ck_assert_uint_eq(s.core->slots.owner[0], PEER);
    ck_assert(i_am_master(s.core));
}

TEST(turning_watch_only_cancels_every_import)
{
    start_cluster(three_voters_among(3));
    set_slot(HS_CMD_SETSLOT_IMPORTING, SLOT, SOURCE);
    set_slot(HS_CMD_SETSLOT_IMPORTING, HS_SLOTS - 1, SOURCE);
    s.conf.watch_only = true;
    command_succeeds((struct hs_cmd){.type = HS_CMD_CONF, .conf = &s.conf});
    ck_assert_uint_eq(s.core->slots.importing_n, 0);
}

TEST(an_import_is_confirmed_at_once_if_too_many_replies_wait_for_the_disk)
{
    start_cluster(three_voters_among(3));
    for (int i = 0; i < SAVECONFIGS_MAX; i++)
        command((struct hs_cmd){.type = HS_CMD_SAVECONFIG});
    command((struct hs_cmd){
        .type = HS_CMD_SETSLOT_IMPORTING, .setslot.slot = SLOT, .setslot.id = solo_id(SOURCE)});
    ck_assert_uint_eq(solo_count(&s, HS_ACT_REPLY), 1);
    ck_assert_uint_eq(import_source(SLOT), SOURCE);
}

static const struct {
    uint64_t master_epoch, sender_epoch;
    bool resumes;
} promotions[] = {{2, 0, true}, {HIGH_EPOCH, 0, false}, {2, HIGH_EPOCH, false}};

TEST(a_replica_resumes_a_promotion_only_for_an_epoch_that_is_new, .loops = 3)
{
    struct hs_topo *boot = three_voters_among(4);

    boot->owner[0] = HS_TOPO_NONE;
    boot->nodes[0].flags = HS_NODE_MYSELF | HS_NODE_SLAVE;
    boot->nodes[0].master = PEER;
    boot->nodes[PEER].config_epoch = promotions[_i].master_epoch;
    boot->nodes[REPLICA].config_epoch = promotions[_i].sender_epoch;
    boot->nodes[SOURCE].config_epoch = HIGH_EPOCH + 1;
    start_cluster(boot);
    pings(as_replica(claim_of(REPLICA, HIGH_EPOCH, PEER, SLOT), SELF));
    ck_assert_int_eq(i_am_master(s.core), promotions[_i].resumes);
    ck_assert_uint_eq(s.core->slots.owner[PEER], promotions[_i].resumes ? SELF : PEER);
    ck_assert_uint_eq(s.core->slots.owner[SLOT], SOURCE); /* its epoch is higher */
}

TEST(an_update_about_a_handshake_is_ignored)
{
    start_cluster(three_voters_among(3));
    pings(claim_of(PEER, 2, PEER, PEER));
    uint16_t placeholder = meet_stranger(false);
    solo_frame(&s, peers[PEER].in,
               hs_wire_build_update(s.frame, HIGH_EPOCH, &s.core->hot[placeholder].id,
                                    claim_of(PEER, 0, SLOT, SLOT).slots));
    ck_assert_uint_eq(s.core->slots.owner[SLOT], SOURCE);
}

FIXTURE(.setup = prepare_masters, .teardown = stop);
