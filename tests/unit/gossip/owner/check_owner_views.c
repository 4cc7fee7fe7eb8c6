/* The memory of published views: used again, but never while somebody has it. */
/* test: group=waiting load=50 jobs=quick,asan */
#include "owner_world.h"

static const struct hs_published *publish(void)
{
    owner->published_ns = 0; /* due */
    owner_snapshot_if_due(owner);
    const struct hs_published *p = hs_snapshot_begin(snapshot, 0);
    hs_snapshot_end(snapshot, 0);
    return p;
}

TEST(two_views_take_turns_if_nobody_keeps_one)
{
    const struct hs_published *a = publish(), *b = publish();
    ck_assert_ptr_ne(a, b);
    for (int i = 0; i < 10; i++)
        ck_assert_ptr_eq(publish(), i % 2 == 0 ? a : b);
}

TEST(while_the_version_stands_only_what_moves_is_written)
{
    (void)publish();
    (void)publish();
    uint64_t before = atomic_load(&renewals);
    (void)publish();
    ck_assert_uint_eq(atomic_load(&renewals), before + 1);
    atomic_fetch_add(&version, 1);
    ck_assert_uint_eq(publish()->topo->version, atomic_load(&version));
    ck_assert_uint_eq(atomic_load(&renewals), before + 1);
}

/* As the event thread does, which looks again after half a node timeout. New memory costs more than
 * what is written to it. */
static const struct {
    uint32_t node_timeout_ms;
    int every; /* publication */
} watches[] = {{5000, 4}, {15000, 9}, {60000, 34}};

TEST(a_reader_that_has_one_view_after_the_other_costs_no_new_ones, .loops = ROWS(watches))
{
    enum { LOOKS = 6 };
    const int every = watches[_i].every;
    owner->conf.node_timeout_ms = watches[_i].node_timeout_ms;
    const struct hs_published *kept = hs_published_keep(publish());
    uint64_t before = 0;
    for (int i = 0; i < LOOKS * every; i++) {
        if (i == every) /* each view was written once */
            before = atomic_load(&renewals);
        const struct hs_published *p = publish();
        if (i % every == every - 1) {
            hs_published_keep(p);
            hs_published_drop(kept);
            kept = p;
        }
    }
    ck_assert_uint_eq(atomic_load(&renewals), before + (uint64_t)((LOOKS - 1) * every));
    hs_published_drop(kept);
}

TEST(kept_views_stay_as_they_are_however_many)
{
    enum { KEPT = 3 * OWNER_VIEWS };
    const struct hs_published *kept[KEPT];
    uint64_t first = publish()->version + 1;
    for (int i = 0; i < KEPT; i++)
        kept[i] = hs_published_keep(publish());
    for (int i = 0; i < OWNER_VIEWS; i++)
        (void)publish();
    for (int i = 0; i < KEPT; i++)
        ck_assert_uint_eq(kept[i]->version, first + (uint64_t)i);
    for (int i = 0; i < KEPT; i++)
        hs_published_drop(kept[i]);
    for (int i = 0; i < 3 * OWNER_VIEWS; i++)
        (void)publish();
    uint32_t left = 0; /* the published one, and the one to fill next */
    for (int i = 0; i < OWNER_VIEWS; i++)
        left += owner->views[i] != NULL;
    ck_assert_uint_le(left, 2);
}

TEST(all_slots_may_be_on_the_move)
{
    atomic_store(&open_slots, HS_SLOTS);
    atomic_fetch_add(&version, 1);
    ck_assert_uint_ge(publish()->topo->open_max, HS_SLOTS);
}

FIXTURE(.setup = setup, .teardown = teardown);
