/* Long windows of a frozen gossip cache: several messages have the same one, and none copies it. */
/* test: group=compute jobs=quick,asan-nightly */
#include "core_section.h"
#include "core_solo.h"
#include "hs_test.h"

enum { NODES = 1280, PICKS = NODES / 10, SHARED = 32, SHARED_MS = 50 };

static struct solo s;
static uint8_t frozen[HS_SLOTS_BYTES + NODES * HS_GOSSIP_LEN], copied[PICKS * HS_GOSSIP_LEN];

static void setup(void)
{
    solo_init(&s);
    s.opts.nodes_max = NODES;
    solo_start(&s, solo_voters(NODES));
    hs_core_cache_freeze(s.core, frozen);
}

static void teardown(void)
{
    solo_fini(&s);
}

static struct section section_for(uint16_t receiver)
{
    return core_cache_section(s.core, copied, PICKS, receiver, GOSSIP_FULL);
}

TEST(a_window_serves_so_many_messages)
{
    uint32_t first = section_for(NIL16).ranges[0].pos;

    for (int i = 1; i < SHARED; i++)
        ck_assert_uint_eq(section_for(NIL16).ranges[0].pos, first);
    ck_assert_uint_ne(section_for(NIL16).ranges[0].pos, first);
}

TEST(a_window_serves_for_so_long)
{
    uint32_t first = section_for(NIL16).ranges[0].pos;

    s.core->now.mono.ms += SHARED_MS - 1;
    ck_assert_uint_eq(section_for(NIL16).ranges[0].pos, first);
    s.core->now.mono.ms += 1;
    ck_assert_uint_ne(section_for(NIL16).ranges[0].pos, first);
}

/* At either end of the gossip cache, where windows wrap, and in its middle. */
static const uint16_t receivers[] = {1, NODES / 2, NODES - 1};

TEST(a_receiver_hears_of_all_others_alike_and_nothing_is_copied, .loops = 3)
{
    enum { ROUNDS = 10000, EXPECTED = ROUNDS * PICKS / (NODES - 2), DEVIATION = 30 };
    uint32_t named_n[NODES] = {0}, named_in[NODES] = {0}, wrong_n = 0;

    for (uint32_t round = 1; round <= ROUNDS; round++) {
        for (int i = 1; i < SHARED; i++)
            section_for(NIL16);
        struct section got = section_for(receivers[_i]);
        wrong_n += got.frozen_n != PICKS || got.copied_n != 0;
        for (uint32_t i = 0; i < PICKS; i++) {
            const uint8_t *entry = section_entry(&got, copied, frozen, i);
            uint16_t ix = core_index_find(s.core, entry);
            ix = ix == NIL16 ? SELF : ix;
            wrong_n += ix == SELF || ix == receivers[_i] || named_in[ix] == round;
            named_in[ix] = round;
            named_n[ix]++;
        }
    }
    ck_assert_uint_eq(wrong_n, 0);
    for (uint32_t ix = 1; ix < NODES; ix++)
        if (ix != receivers[_i])
            ck_assert_int_lt(abs((int)named_n[ix] - EXPECTED), 6 * DEVIATION);
}

static const struct {
    uint32_t percent, entries_n;
} shares[] = {{0, PICKS}, {1, 12}, {50, NODES / 2}, {100, NODES - 2}};

TEST(the_configured_share_sets_the_length_of_a_section, .loops = 4)
{
    s.core->conf.gossip_percent = shares[_i].percent;
    hs_core_cache_freeze(s.core, frozen);
    struct section got = core_cache_section(s.core, copied, NODES, 1, GOSSIP_FULL);

    ck_assert_uint_eq(got.frozen_n + got.copied_n, shares[_i].entries_n);
    ck_assert_uint_ge(hs_core_bytes_need(s.core), 5 * shares[_i].entries_n * HS_GOSSIP_LEN);
    ck_assert_uint_le(hs_core_bytes_need(s.core), hs_core_bytes_max(&s.opts));
}

FIXTURE(.setup = setup, .teardown = teardown);
