/* In a large cluster, saves are deferred and views are made on demand. */
/* test: group=waiting load=50 jobs=quick,asan */
#include "owner_world.h"

enum { LARGE = 1000 };

static void want(uint64_t seq, bool sync, bool is_deferrable)
{
    struct hs_action a = {.save.seq = seq, .save.sync = sync, .save.is_deferrable = is_deferrable};
    owner_look_at_clocks(owner);
    owner_save_wanted(owner, &a);
}

static void save_now(uint64_t seq, bool sync, bool is_deferrable)
{
    want(seq, sync, is_deferrable);
    owner->save_cost_ns = 0;
    owner_save_if_due(owner);
}

static void grow(uint32_t nodes)
{
    atomic_store(&known_nodes, nodes);
    atomic_fetch_add(&version, 1);
    save_now(1, false, true);
    ck_assert_uint_eq(atomic_load(&submitted_seq), 1); /* a joining node saves at once */
    owner->published_ns = 0;
    owner_snapshot_if_due(owner);
}

static int64_t in_ms(int64_t at_ns)
{
    return (at_ns - owner->now_ns) / OWNER_NS_PER_MS;
}

static const struct {
    uint32_t nodes;
    int64_t soonest_ms, latest_ms;
} deferrals[] = {
    {OWNER_SMALL_NODES + 1, 325, 975}, {LARGE, 5000, 15000}, {5 * LARGE, 10000, 30000}};

TEST(changes_extend_a_deferral_up_to_a_limit, .loops = 3)
{
    grow(deferrals[_i].nodes);
    save_now(2, false, true);
    int64_t due_ns = owner_save_due_ns(owner);
    ck_assert_int_ge(in_ms(due_ns), deferrals[_i].soonest_ms);
    ck_assert_int_le(in_ms(due_ns), deferrals[_i].latest_ms);
    int64_t first_ns = owner->now_ns;
    for (uint64_t seq = 3; seq < 14; seq++) {
        owner->now_ns = owner_save_due_ns(owner) - 1;
        owner_save_wanted(owner, &(struct hs_action){.save.seq = seq, .save.is_deferrable = true});
    }
    ck_assert_int_eq(owner_save_due_ns(owner) - first_ns, 8 * (due_ns - first_ns));
    ck_assert_uint_eq(atomic_load(&submitted_seq), 1);
}

TEST(a_small_cluster_saves_a_vote_with_the_whole_topology)
{
    grow(OWNER_SMALL_NODES);
    save_now(2, true, true);
    ck_assert_uint_eq(atomic_load(&submitted_seq), 2);
    ck_assert_uint_eq(atomic_load(&epochs_seq), 0);
}

TEST(a_vote_saves_only_the_epochs_and_an_own_change_everything)
{
    grow(LARGE);
    save_now(2, true, true);
    ck_assert_uint_eq(atomic_load(&epochs_seq), 2);
    ck_assert_uint_eq(atomic_load(&submitted_seq), 1);
    save_now(3, false, false);
    ck_assert_uint_eq(atomic_load(&submitted_seq), 3);
    ck_assert_int_eq(owner_save_due_ns(owner), INT64_MAX);
}

TEST(a_vote_behind_an_unsaved_own_change_saves_everything)
{
    grow(LARGE);
    want(2, false, false);
    save_now(3, true, true);
    ck_assert_uint_eq(atomic_load(&epochs_seq), 0);
    ck_assert_uint_eq(atomic_load(&submitted_seq), 3);
    ck_assert(atomic_load(&submitted_sync));
}

TEST(overload_postpones_news_but_no_vote_and_no_own_change)
{
    grow(LARGE);
    save_now(2, false, true);
    int64_t due_ns = owner_save_due_ns(owner);
    atomic_store(&is_overloaded, true);
    ck_assert_int_eq(owner_save_due_ns(owner) - due_ns, 600000 * OWNER_NS_PER_MS);
    save_now(3, true, true);
    ck_assert_uint_eq(atomic_load(&epochs_seq), 3);
    save_now(4, false, false);
    ck_assert_uint_eq(atomic_load(&submitted_seq), 4);
    atomic_store(&is_overloaded, false);
}

/* The store cannot put epochs into a file that another program has edited. */
TEST(a_failed_save_of_a_vote_ends_the_deferral, .loops = 2)
{
    grow(LARGE);
    atomic_store(&is_overloaded, _i == 1);
    save_now(2, true, true);
    ck_assert_uint_eq(atomic_load(&submitted_seq), 1);
    atomic_fetch_add(&failures, 1);
    owner_save_if_due(owner);
    ck_assert_uint_eq(atomic_load(&submitted_seq), 2);
    save_now(3, false, true);
    ck_assert_uint_eq(atomic_load(&submitted_seq), 2);
    atomic_store(&is_overloaded, false);
}

/* The last view is half a second old, and the state has changed since. */
static void change_later(void)
{
    owner->published_ns -= 500 * OWNER_NS_PER_MS;
    owner->publish_cost_ns = OWNER_NS_PER_MS;
    atomic_fetch_add(&version, 1);
    owner_snapshot_if_due(owner);
}

TEST(without_readers_a_change_is_published_on_request)
{
    grow(LARGE);
    ck_assert_int_gt(atomic_load(&owner->shown->refresh_at_ms), hs_clock().mono.ms);
    ck_assert_int_ge(in_ms(owner_snapshot_next_ns(owner)), 15000);
    change_later();
    ck_assert_uint_ne(owner->seen->version, atomic_load(&version));
    ck_assert_int_le(atomic_load(&owner->shown->refresh_at_ms), hs_clock().mono.ms);
    ck_assert_int_eq(owner_snapshot_next_ns(owner) - owner->published_ns, 5000 * OWNER_NS_PER_MS);
    struct hs_request req = {.kind = HS_REQ_REFRESH, .conn = {1, 1}};
    owner_request(owner, &req);
    owner_snapshot_if_due(owner);
    owner_answers_flush(owner);
    ck_assert_uint_eq(owner->seen->version, atomic_load(&version));
}

TEST(a_followed_view_is_kept_current, .loops = 4)
{
    grow(LARGE);
    atomic_store(&has_subscribers, _i == 0);
    owner->conf.metrics_port = _i == 1;
    owner->conf.guard = _i == 2 ? HS_GUARD_YES : HS_GUARD_NO;
    owner->conf.notification_script[0] = _i == 3 ? 'x' : '\0';
    change_later();
    ck_assert_uint_eq(owner->seen->version, atomic_load(&version));
    ck_assert_int_eq(atomic_load(&owner->shown->refresh_at_ms), 0);
}

TEST(arrived_definitions_do_not_wait_for_the_next_batch_of_news)
{
    enum { BATCH_MS = 20, SOON_MS = 5 };

    owner->conf.metrics_port = 1;
    atomic_store(&news_at_ms, hs_clock().mono.ms + 1000000);
    grow(LARGE);
    atomic_store(&news_at_ms, 0);
    owner->shown->topo->is_fleet = true;
    has_places = true;
    owner->publish_cost_ns = 2 * OWNER_NS_PER_MS; /* a costly snapshot delays no later snapshot */
    atomic_fetch_add(&version, 1);
    ck_assert_int_ge(owner_snapshot_next_ns(owner) - owner->published_ns,
                     BATCH_MS * OWNER_NS_PER_MS);
    owner_snapshot_soon(owner);
    ck_assert_int_eq(owner_snapshot_next_ns(owner) - owner->published_ns,
                     SOON_MS * OWNER_NS_PER_MS);
    has_places = false;
}

FIXTURE(.setup = setup, .teardown = teardown);
