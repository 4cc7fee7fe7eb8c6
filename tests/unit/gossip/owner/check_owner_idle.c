/* What the owner thread does after it has slept. */
/* test: group=waiting load=25 jobs=quick,asan,tsan */
#include "owner_world.h"

static uint64_t views(void)
{
    const struct hs_published *p = hs_snapshot_begin(snapshot, 0);
    uint64_t n = p->version;
    hs_snapshot_end(snapshot, 0);
    return n;
}

TEST(an_idle_owner_wakes_up_to_refresh_the_snapshot)
{
    begin(NULL);
    WAIT_UNTIL(atomic_load(&owner_wake.doze.asleep));
    uint64_t before = views();
    WAIT_UNTIL(views() > before);
    end();
}

static atomic_int_least64_t deaf_ms = -1; /* at the last tick */

static void note_tick(const struct hs_event *ev, struct hs_actions *out)
{
    (void)out;
    if (ev->type == HS_EV_TICK)
        atomic_store(&deaf_ms, ev->tick.deaf_ms);
}

/* It slept as long as it might until now. */
TEST(a_reactor_has_not_stood_still_by_a_timeout_it_was_not_told_of)
{
    enum { SLEPT_MS = 1000000 };
    static struct hs_conf conf;
    struct hs_request req = {.kind = HS_REQ_CONF, .conn = {1, 1}, .conf = &conf};
    struct hs_in in = {.kind = HS_IN_REQUEST, .request.conn = {1, 1}, .request.ptr = &req};

    hs_conf_defaults(&conf);
    atomic_store(&reactor_turned_ms, hs_clock().mono.ms - SLEPT_MS);
    ck_assert(hs_in_ring_push(&in_ring, &in));
    atomic_store(&next_tick_ms, 0);
    begin(note_tick);
    WAIT_UNTIL(atomic_load(&deaf_ms) >= 0);
    ck_assert_int_lt(atomic_load(&deaf_ms), SLEPT_MS);
    end();
}

static atomic_uint waited_ms;

static void note_frame(const struct hs_event *ev, struct hs_actions *out)
{
    (void)out;
    if (ev->type == HS_EV_RECV)
        atomic_store(&waited_ms, ev->recv.waited_ms);
}

TEST(a_batching_owner_reads_news_without_a_post_and_reports_its_age)
{
    enum { AGE_MS = 1000000 };
    int64_t now_ms = hs_clock().mono.ms;
    struct hs_in in = {.kind = HS_IN_FRAME,
                       .frame.conn = {1, 1},
                       .frame.received_ms = (uint32_t)(now_ms - AGE_MS)};

    atomic_store(&news_at_ms, now_ms + AGE_MS);
    begin(note_frame);
    WAIT_UNTIL(atomic_load(&owner_wake.is_batching));
    atomic_store(&news_at_ms, 0);
    ck_assert(hs_in_ring_push(&in_ring, &in));
    WAIT_UNTIL(atomic_load(&waited_ms) > 0 && !atomic_load(&owner_wake.is_batching));
    ck_assert_uint_eq(atomic_load(&waited_ms) / AGE_MS, 1);
    end();
}

FIXTURE(.setup = setup, .teardown = teardown);
