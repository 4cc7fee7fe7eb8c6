/* check_core_exclusion.c - whose rejection puts a member outside its fleet, and for how long. */
/* test: group=compute jobs=quick,asan-nightly */
#include "scripted_fleet.h"

enum { PEER = 1, OWN_ADDRESS = 9, STEP_MS = 100, REJECTION_MS = 120000, LONG_MS = 900000 };
enum seeds { NO_SEEDS, ONLY_ITSELF, THE_PEER, THE_PEER_TWICE, ITSELF_AND_THE_PEER, SEEDS_END };
enum last_seen { ALIVE, DEPARTED };

static uint32_t failed_n[OWN_ADDRESS + 1];

/* The node's nodes.conf has the peer as its only contact. */
static void start(enum seeds seeds, enum last_seen last_seen)
{
    prepare_fleet();
    struct hs_topo *boot = nodes_conf(PEER);
    bool is_seed = seeds == ONLY_ITSELF || seeds == ITSELF_AND_THE_PEER;
    struct hs_seed list[] = {seed_of(is_seed ? OWN_ADDRESS : PEER), seed_of(PEER)};

    failed_n[PEER] = failed_n[OWN_ADDRESS] = 0;
    s.conf.has_seeds = seeds != NO_SEEDS;
    if (last_seen == DEPARTED)
        boot->nodes[PEER].flags |= HS_NODE_FAIL;
    silence(PEER, OWN_ADDRESS);
    start_from(boot);
    if (seeds != NO_SEEDS)
        set_seeds(list, seeds >= THE_PEER_TWICE ? 2 : 1, true);
}

static void fail_new_dial(uint32_t i, enum hs_dial_outcome outcome)
{
    if (peers[i].dials_n == failed_n[i])
        return;
    failed_n[i] = peers[i].dials_n;
    dial_fails(i, (struct hs_event){.dial_failed.outcome = outcome});
}

/* Each dial of the peer ends with the outcome. Returns how often the exclusion has changed. */
static uint32_t changes_within(int ms, enum hs_dial_outcome outcome)
{
    uint32_t n = 0;

    for (; ms > 0; ms -= STEP_MS) {
        enum hs_exclusion before = hs_core_exclusion(s.core);

        fail_new_dial(PEER, outcome);
        fail_new_dial(OWN_ADDRESS, HS_DIAL_SELF);
        run(STEP_MS);
        n += hs_core_exclusion(s.core) != before;
    }
    return n;
}

TEST(a_rejection_lasts_while_the_peer_repeats_it, .loops = SEEDS_END)
{
    start((enum seeds)_i, ALIVE);
    ck_assert_uint_eq(changes_within(LONG_MS, HS_DIAL_REJECTED), 1);
    ck_assert_int_eq(view()->exclusion, HS_EXCLUDED_REJECTED);
}

TEST(a_departed_member_rejects_the_node_only_as_a_seed, .loops = SEEDS_END)
{
    start((enum seeds)_i, DEPARTED);
    ck_assert_uint_eq(changes_within(LONG_MS, HS_DIAL_REJECTED), _i >= THE_PEER);
}

TEST(a_rejection_outlasts_a_restart_of_the_peer_but_not_its_absence, .loops = 2 * SEEDS_END)
{
    start((enum seeds)(_i / 2), ALIVE);
    enum hs_dial_outcome absence = _i % 2 == 0 ? HS_DIAL_REFUSED : HS_DIAL_ERROR;

    ck_assert_uint_eq(changes_within(REJECTION_MS, HS_DIAL_REJECTED), 1);
    ck_assert_uint_eq(changes_within(REJECTION_MS * 3 / 4, absence), 0);
    ck_assert_uint_eq(changes_within(REJECTION_MS / 4 + BEAT_MS, absence), 1);
    ck_assert_int_eq(view()->exclusion, HS_INCLUDED);
}

FIXTURE(.teardown = stop);
