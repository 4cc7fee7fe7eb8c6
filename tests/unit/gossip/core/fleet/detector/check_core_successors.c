/* check_core_successors.c - which members a fleet member dials, and which links it gives up. */
/* test: group=compute jobs=quick,asan-nightly */
#include "scripted_fleet.h"

static void set_up(void)
{
    prepare_fleet();
    s.opts.nodes_max = 256;
    peers[SELF].id.hex[0] = '0'; /* with this ID, peer 1 is no successor */
}

/* Only peer 1 is a neighbour. The fleet has n members, with the core. */
static void start_among(uint32_t n)
{
    s.skips_checks = n > 40;
    start_from(nodes_conf(0));
    joins(1);
    records_arrive(2, n - 1);
}

/* The peer that follows `after` on the ring, whatever its state. */
static uint32_t next_on(uint32_t ring, uint32_t after)
{
    uint64_t from = fleet_distance(s.core, ix_of(after), ring), best = UINT64_MAX;
    uint32_t found = SELF;

    for (uint16_t ix = 1; ix < s.core->nodes_hi; ix++) {
        uint64_t distance = fleet_distance(s.core, ix, ring);
        if (is_used(s.core, ix) && distance > from && distance < best) {
            best = distance;
            found = peer_with(&s.core->hot[ix].id);
        }
    }
    return found;
}

static void settle(void)
{
    run_past_beat((int64_t)4 * BEAT_MS + 100);
}

TEST(the_successors_are_dialled_one_at_a_time_from_a_beat_after_the_table)
{
    silence(2, 8);
    start_among(9);
    ck_assert_uint_eq(next_dial(), next_on(0, SELF));
    ck_assert_int_eq(script.waited_ms, 1000);
    run(500);
    ck_assert_uint_eq(script.dials_n, 1);
    for (uint32_t i = 2; i <= 8; i++)
        peers[i].host = HOST_ANSWERS;
    accepts(script.dialled);
    run(10);
    for (uint32_t ring = 0; ring < RINGS; ring++)
        ck_assert_uint_eq(successor(ring), next_on(ring, SELF));
}

static const struct {
    uint32_t members_n;
    enum hs_mesh_status status;
    bool at_once, within_beat; /* on the rings 1 and 2 */
} returns[] = {{17, HS_MESH_FAIL, true, true},
               {17, HS_MESH_SUSPECT, false, false},
               {16, HS_MESH_SUSPECT, false, true}};

TEST(a_nearer_member_takes_ring_0_and_others_after_a_failure_or_in_a_small_fleet,
     .loops = RINGS * ROWS(returns))
{
    uint32_t ring = (uint32_t)_i % RINGS, row = (uint32_t)_i / RINGS;

    start_among(returns[row].members_n);
    uint32_t nearest = next_on(ring, SELF);

    status_arrives(nearest, returns[row].status);
    settle();
    ck_assert_uint_eq(successor(ring), next_on(ring, nearest));
    refute(nearest, nearest);
    run(0);
    ck_assert_int_eq(successor(ring) == nearest, ring == 0 || returns[row].at_once);
    run(BEAT_MS);
    ck_assert_int_eq(successor(ring) == nearest, ring == 0 || returns[row].within_beat);
}

enum { SUSPECTED, UNANSWERED, LEFT, FORGOTTEN, FAULTS };

TEST(a_suspect_stays_a_successor_unless_it_misses_a_reply_on_the_first_ring,
     .loops = RINGS * FAULTS)
{
    uint32_t ring = (uint32_t)_i % RINGS, fault = (uint32_t)_i / RINGS;

    start_among(20);
    settle();
    uint32_t old = successor(ring), next = next_on(ring, old);

    if (fault == SUSPECTED) {
        suspect(old, old);
    } else if (fault == UNANSWERED) {
        silence(old, old);
        RUN_UNTIL(COUNTER(mesh_suspicions) > 0);
    } else {
        (fault == LEFT ? leaves : forget)(old);
    }
    run(10);
    ck_assert_uint_eq(successor(ring),
                      fault == SUSPECTED || (fault == UNANSWERED && ring != 0) ? old : next);
}

TEST(from_the_third_silent_member_on_a_node_dials_eight_members_at_once)
{
    static const uint32_t dialled_n[] = {1, 2, 10, 18};
    uint32_t order[32];

    start_among(150);
    settle();
    for (uint32_t k = 0; k < ROWS(order); k++) {
        order[k] = next_on(0, k == 0 ? SELF : order[k - 1]);
        peers[order[k]].host = HOST_SILENT;
    }
    for (int round = 0; round < ROWS(dialled_n); round++) {
        uint32_t old = successor(0);
        RUN_UNTIL(successor(0) != old);
        for (uint32_t k = 1; k < ROWS(order); k++)
            ck_assert_int_eq(peers[order[k]].dials_n > 0, k <= dialled_n[round]);
    }
}

TEST(a_successor_that_has_crashed_is_replaced_with_one_dial)
{
    start_among(20);
    settle();
    uint32_t dials_n = script.dials_n;

    crashes(successor(0));
    run(10);
    ck_assert_uint_eq(script.dials_n, dials_n + 2); /* the first dial is refused */
}

/* ---- links that are no longer needed ---- */

/* Returns the former successor on ring 1, at the beat that has replaced it. */
static uint32_t replace_a_successor(void)
{
    start_among(16);
    uint32_t nearest = next_on(1, SELF);

    suspect(nearest, nearest);
    settle();
    uint32_t old = successor(1);

    refute(nearest, nearest);
    RUN_UNTIL(successor(1) == nearest);
    ck_assert(is_up(peers[old].out) && !fleet_is_successor(s.core, ix_of(old)));
    mesh_frame(peers[old].out, 0); /* no heartbeat is due for three beats */
    return old;
}

TEST(a_replaced_link_lingers_for_two_beats_and_its_peer_gets_one_beat_to_close_it, .loops = 2)
{
    uint32_t old = replace_a_successor(), dials_n = peers[old].dials_n;

    ASSERT_AFTER(2000, peers[old].closings_n == 1);
    if (_i == 0)
        ASSERT_AFTER(1000, !is_up(peers[old].out));
    closes(peers[old].out);
    run(TIMEOUT_MS);
    ck_assert_uint_eq(peers[old].dials_n, dials_n);
    ck_assert_ptr_null(fleet_watch_of(s.core, ix_of(old)));
}

enum { IS_SUSPECT, HAS_LEFT, OWES_REPLY, RING_LACKS_LINK, EXCUSES };

TEST(a_replaced_link_stays_while_its_member_is_down_or_a_reply_or_a_successor_is_missing,
     .loops = EXCUSES)
{
    uint32_t old = replace_a_successor();

    run(1900);
    if (_i == IS_SUSPECT)
        suspect(old, old);
    if (_i == HAS_LEFT)
        leaves(old);
    if (_i == OWES_REPLY) {
        silence(old, old);
        suspect(1, 1); /* a suspicion tests all links */
    }
    if (_i == RING_LACKS_LINK) {
        silence(successor(0), successor(0));
        closes(peers[successor(0)].out);
    }
    run(500);
    ck_assert_uint_eq(peers[old].closings_n, 0);
    ck_assert(is_up(peers[old].out));
}

/* ---- rebalancing ---- */

static uint32_t outdated_rings(void)
{
    return (uint32_t)(successor(1) != next_on(1, SELF)) + (successor(2) != next_on(2, SELF));
}

/* A fleet of 32 members, in which the nearest members on the rings 1 and 2 are no successors. */
static void start_unbalanced(void)
{
    start_among(32);
    uint32_t first = next_on(1, SELF), second = next_on(2, SELF);

    suspect(first, first);
    suspect(second, second);
    settle();
    refute(first, first);
    refute(second, second);
    run(BEAT_MS);
    ck_assert_uint_eq(outdated_rings(), 2);
}

TEST(one_working_link_is_replaced_every_30_to_90_seconds, .loops = 4)
{
    s.opts.seed = (uint64_t)_i;
    start_unbalanced();
    run(s.core->fleet.rebalance_at - s.now.mono.ms - 1);
    struct hs_prng dice = s.core->prng;

    ck_assert_uint_eq(outdated_rings(), 2);
    run_past_beat(0);
    ck_assert_uint_eq(outdated_rings(), 1);
    ck_assert(was_drawn(dice, s.core->fleet.rebalance_at - s.now.mono.ms - 30000, 60000));
    if (_i == 0)
        RUN_UNTIL(outdated_rings() == 0);
}

TEST(no_working_link_is_replaced_during_a_join_burst, .loops = 2)
{
    start_unbalanced();
    records_arrive(32, 31 + 3 + (uint32_t)_i);
    s.core->fleet.rebalance_at = s.core->mesh.beat_at;
    run_past_beat(0);
    ck_assert_uint_eq(outdated_rings(), _i == 0 ? 1 : 2);
}

TEST(no_working_link_is_replaced_while_cpu_time_is_short)
{
    start_unbalanced();
    core_fleet_lagged(s.core, 100);
    s.core->fleet.rebalance_at = s.core->mesh.beat_at;
    run_past_beat(0);
    ck_assert_uint_eq(outdated_rings(), 2);
}

FIXTURE(.setup = set_up, .teardown = stop);
