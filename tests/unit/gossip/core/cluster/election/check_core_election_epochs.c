/* An epoch stands for what was decided under it: an election, a vote. */
/* test: group=compute jobs=quick,asan-nightly */
#include "core_solo.h"
#include "hs_test.h"

static struct solo s;

static void setup(void)
{
    solo_init(&s);
}

static void teardown(void)
{
    solo_fini(&s);
}

/* Nodes 1 and 2 are masters with a slot, 3 and 4 their replicas; so are we. */
static struct hs_topo *voters(void)
{
    struct hs_topo *boot = solo_topo(5);

    for (uint16_t i = 0; i < 3; i++)
        boot->owner[i] = i;
    for (uint16_t i = 3; i < 5; i++) {
        boot->nodes[i].flags = HS_NODE_SLAVE;
        boot->nodes[i].master = (uint16_t)(i - 2);
        boot->nodes[i - 2].flags |= HS_NODE_FAIL;
    }
    return boot;
}

TEST(each_of_two_votes_names_the_epoch_it_was_given_in)
{
    struct hs_hdr h[2] = {solo_hdr(3), solo_hdr(4)};
    struct hs_node_id master[2] = {solo_id(1), solo_id(2)};

    solo_start(&s, voters());
    for (uint16_t i = 0; i < 2; i++)
        solo_connect(&s, (uint16_t)(3 + i));
    solo_saved(&s);
    for (uint32_t i = 0; i < 2; i++) { /* both before the disk answers */
        h[i].slaveof = &master[i];
        h[i].flags = HS_NODE_MYSELF | HS_NODE_SLAVE;
        h[i].current_epoch = 8 + i;
        solo_plain(&s, solo_accept(&s), HS_MSG_AUTH_REQUEST, &h[i]);
    }
    solo_saved(&s);
    ck_assert_uint_eq(solo_sent(&s, HS_MSG_AUTH_ACK), 2);
    for (uint32_t i = 0; i < 2; i++) {
        struct hs_view v = solo_msg(&s, HS_MSG_AUTH_ACK, i);
        ck_assert_uint_eq(hs_get64(v.frame + HS_OFF_CURRENT_EPOCH), 8 + i);
    }
}

TEST(a_request_names_the_epoch_of_its_election)
{
    struct hs_topo *boot = voters();
    struct hs_hdr h = solo_hdr(2);

    boot->nodes[0].flags = HS_NODE_MYSELF | HS_NODE_SLAVE;
    boot->nodes[0].master = 1;
    boot->owner[0] = HS_TOPO_NONE;
    solo_start(&s, boot);
    solo_connect(&s, 2);
    solo_saved(&s);
    struct hs_link l = solo_accept(&s);
    for (int i = 0; i < 60 && s.core->election.phase < ELECTION_SAVING; i++)
        solo_tick(&s, TICK_MS);
    ck_assert_int_eq(s.core->election.phase, ELECTION_SAVING);
    h.myip = "127.0.0.1";
    h.current_epoch = s.core->election.epoch + 5; /* while the disk takes its time */
    solo_ping(&s, l, HS_MSG_PING, &h, NULL);
    solo_saved(&s);
    ck_assert_uint_eq(solo_sent(&s, HS_MSG_AUTH_REQUEST), 0); /* it is behind: another one */
    for (int i = 0; i < 60 && s.core->election.phase < ELECTION_SAVING; i++)
        solo_tick(&s, TICK_MS);
    solo_saved(&s);
    struct hs_view v = solo_msg(&s, HS_MSG_AUTH_REQUEST, 0);
    ck_assert_uint_eq(s.core->election.epoch, h.current_epoch + 1);
    ck_assert_uint_eq(hs_get64(v.frame + HS_OFF_CURRENT_EPOCH), s.core->election.epoch);
    /* Not forced. The replica has not heard its master since its start. */
    ck_assert_uint_eq(v.frame[HS_OFF_MFLAGS], HS_MFLAG_COMPARES);
}

TEST(one_slot_is_enough_to_stand_for)
{
    struct hs_topo *boot = solo_replica();

    boot->nodes[1].flags |= HS_NODE_FAIL;
    solo_start(&s, boot);
    for (int i = 0; i < 40 && s.core->election.phase < ELECTION_SAVING; i++)
        solo_tick(&s, TICK_MS);
    ck_assert(s.core->election.phase >= ELECTION_SAVING);
}

static const struct {
    uint16_t replicated; /* the master of node 3 */
    bool has_slot, is_starting, is_paused, was_stalled;
    int64_t asked_ago_ms; /* our own replica, for votes; 0 for never */
    bool waits;
} collisions[] = {
    {.has_slot = true},
    {.has_slot = true, .is_starting = true, .waits = true},
    {.has_slot = true, .is_paused = true, .waits = true},
    {.has_slot = true, .was_stalled = true, .waits = true},
    {.has_slot = true, .asked_ago_ms = 999, .waits = true},
    {.has_slot = true, .asked_ago_ms = 1000},
    {.has_slot = true, .is_starting = true, .replicated = 2},
    {.is_starting = true},
};

TEST(a_collision_waits_while_a_replica_may_be_promoted, .loops = ROWS(collisions))
{
    struct hs_topo *boot = solo_shards(collisions[_i].replicated);
    int64_t now = s.now.mono.ms, ago_ms = collisions[_i].asked_ago_ms;

    boot->owner[0] = collisions[_i].has_slot ? 0 : HS_TOPO_NONE;
    solo_start(&s, boot);
    struct hs_core *c = s.core;
    uint64_t epoch = cold_of(c, SELF)->config_epoch;

    c->out = &s.acts;
    c->state.ok = !collisions[_i].is_starting;
    c->manual.end_at = collisions[_i].is_paused ? now + 5000 : 0;
    c->pause.absent_until = collisions[_i].was_stalled ? now : 0;
    c->succession.challenged_at = ago_ms == 0 ? 0 : now - ago_ms;
    ck_assert(core_epoch_collision(c, 1, epoch + 1));
    ck_assert_int_eq(core_epoch_collision(c, 1, epoch), !collisions[_i].waits);
    ck_assert_int_eq(cold_of(c, SELF)->config_epoch == epoch, collisions[_i].waits);
    ck_assert_int_eq(c->announcement.seq != 0, collisions[_i].has_slot && !collisions[_i].waits);
}

FIXTURE(.setup = setup, .teardown = teardown);
