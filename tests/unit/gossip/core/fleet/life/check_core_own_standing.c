/* check_core_own_standing.c - the standing follows from the process's history alone. */
/* test: group=compute jobs=quick,asan-nightly */
#include "scripted_fleet.h"

enum { PEER = 1, OWN_ADDRESS = 9, STEP_MS = 100, LONG_MS = KEEP_MS + 20000 };
enum seeds { NO_SEEDS, ONLY_ITSELF, THE_PEER, ITSELF_AND_THE_PEER, SEEDS_END };
enum last_seen { ALIVE, DEPARTED, NEVER_SEEN, LAST_SEEN_END };

static uint32_t failed_n[OWN_ADDRESS + 1];

/* The node's nodes.conf has the peer as its only contact, or has no contact. */
static void start(enum seeds seeds, enum last_seen last_seen)
{
    prepare_fleet();
    struct hs_topo *boot = nodes_conf(last_seen == NEVER_SEEN ? 0 : PEER);
    bool is_seed = seeds == ONLY_ITSELF || seeds == ITSELF_AND_THE_PEER;
    struct hs_seed list[] = {seed_of(is_seed ? OWN_ADDRESS : PEER), seed_of(PEER)};

    failed_n[PEER] = failed_n[OWN_ADDRESS] = 0;
    s.conf.has_seeds = seeds != NO_SEEDS;
    if (last_seen == DEPARTED)
        boot->nodes[PEER].flags |= HS_NODE_FAIL;
    silence(PEER, OWN_ADDRESS);
    start_from(boot);
    if (seeds != NO_SEEDS)
        set_seeds(list, seeds == ITSELF_AND_THE_PEER ? 2 : 1, true);
}

static void fail_new_dial(uint32_t i, enum hs_dial_outcome outcome)
{
    if (peers[i].dials_n == failed_n[i])
        return;
    failed_n[i] = peers[i].dials_n;
    dial_fails(i, (struct hs_event){.dial_failed.outcome = outcome});
}

static const enum hs_dial_outcome outcomes[] = {HS_DIAL_REJECTED, HS_DIAL_REFUSED, HS_DIAL_SHED,
                                                HS_DIAL_ERROR};
enum { OUTCOMES = sizeof(outcomes) / sizeof(outcomes[0]) };

TEST(only_a_new_seed_founds_a_fleet_however_its_dials_fail,
     .loops = SEEDS_END * LAST_SEEN_END * OUTCOMES)
{
    enum seeds seeds = (enum seeds)(_i % SEEDS_END);
    enum last_seen last_seen = (enum last_seen)(_i / SEEDS_END % LAST_SEEN_END);

    start(seeds, last_seen);
    for (int ms = 0; ms < LONG_MS; ms += STEP_MS) {
        if (ms < 5000)
            ck_assert_int_eq(hs_core_standing(s.core), HS_OWN_STARTING);
        fail_new_dial(PEER, outcomes[_i / SEEDS_END / LAST_SEEN_END]);
        fail_new_dial(OWN_ADDRESS, HS_DIAL_SELF);
        run(STEP_MS);
    }
    ck_assert_int_eq(view()->standing, last_seen == NEVER_SEEN && seeds != THE_PEER
                                           ? HS_OWN_MEMBER
                                           : HS_OWN_UNJOINED);
}

TEST(a_list_of_its_own_makes_no_member_before_the_table_of_the_first_link)
{
    start(THE_PEER, NEVER_SEEN);
    run(LONG_MS);
    ck_assert(view()->has_list);
    peers[2].flags = 0;
    joins(2);
    run(STEP_MS);
    ck_assert_int_eq(view()->standing, HS_OWN_UNJOINED);
    mesh_frame(peers[2].in, HS_MESH_TABLE_END);
    run(STEP_MS);
    ck_assert_int_eq(view()->standing, HS_OWN_MEMBER);
}

FIXTURE(.teardown = stop);
