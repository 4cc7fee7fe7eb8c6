/* check_core_healing.c - which missing members a fleet member dials to heal a partition. */
/* test: group=compute jobs=quick,asan-nightly */
#include "scripted_fleet.h"

enum { MEMBERS_MAX = 200 };

static void set_up(void)
{
    prepare_fleet();
    s.opts.nodes_max = 256;
    s.conf.keep_ms = 3600000;
    for (uint32_t i = 1; i <= MEMBERS_MAX; i++)
        peers[i].life.reap_after_ms = 3600000;
}

static uint32_t dials_of(uint32_t first, uint32_t last)
{
    uint32_t n = 0;

    for (uint32_t i = first; i <= last; i++)
        n += peers[i].dials_n;
    return n;
}

/* A scripted dial has no timeout, so this function ends the dials after each beat. */
static void run_beats(uint32_t n)
{
    for (; n > 0; n--) {
        run(BEAT_MS);
        for (uint32_t i = 1; i <= MEMBERS_MAX; i++)
            if (peers[i].host == HOST_SILENT && peers[i].dials_n > 0)
                dial_fails(i, (struct hs_event){0});
    }
}

/* The peers become members, and fall silent together. */
static void lose(uint32_t first, uint32_t last)
{
    silence(first, last);
    records_arrive(first, last);
    suspect(first, last);
    run_beats(30);
}

static const struct {
    uint32_t missing_n, round_beats;
} rounds[] = {{1, 3}, {96, 3}, {97, 4}, {190, 6}};

TEST(a_round_dials_each_missing_member_once_and_takes_three_beats_or_one_for_every_32,
     .loops = ROWS(rounds))
{
    uint32_t last = 1 + rounds[_i].missing_n, before[MEMBERS_MAX];

    s.skips_checks = true;
    start_calm(1);
    lose(2, last);
    for (uint32_t i = 2; i <= last; i++)
        before[i] = peers[i].dials_n;
    run_beats(2 * rounds[_i].round_beats);
    for (uint32_t i = 2; i <= last; i++)
        ck_assert_uint_eq(peers[i].dials_n - before[i], 2);
}

/* The core comes after peer 9 in ID order. */
TEST(a_node_dials_no_member_that_has_left_or_that_precedes_another_trusted_member)
{
    start_calm(1);
    for (uint32_t i = 2; i <= 9; i++) {
        peers[i].life.has_left = i == 8;
        if (i == 5)
            joins(i);
        else
            failed_record_arrives(i, 0);
    }
    run_beats(3);
    for (uint32_t i = 2; i <= 9; i++)
        if (i != 5)
            ck_assert_uint_eq(peers[i].dials_n, i > 5 && i != 8);
}

TEST(a_split_member_that_was_unstable_is_dialled_and_counts_as_a_missing_seed)
{
    enum { SEED = 2, LAST = 9 };

    for (uint32_t i = SEED; i <= LAST; i++)
        peers[i].life.hold_s = 60;
    start_calm(1);
    lose(SEED, LAST);
    ck_assert(shown(SEED)->is_unstable);
    uint32_t before = dials_of(SEED, LAST);
    uint64_t attempts_n = COUNTER(handshakes);

    run_beats(10);
    ck_assert_uint_ge(dials_of(SEED, LAST) - before, 5);
    set_seed(SEED);
    run_beats(10);
    ck_assert_uint_gt(COUNTER(handshakes), attempts_n);
}

FIXTURE(.setup = set_up, .teardown = stop);
