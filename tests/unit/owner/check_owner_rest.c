/* Who takes the owner's turns while its thread sleeps: a reactor, for its few frames, and the
 * first one for what is due. The test is that reactor. */
#include "owner_world.h"

static bool sleeps(void)
{
    return atomic_load(&owner_wake.doze.asleep);
}

static void send_one(const struct hs_event *ev, struct hs_actions *out)
{
    if (ev->type == HS_EV_RECV)
        add_send(out, 1, 100);
}

START_TEST(a_frame_is_read_on_the_reactors_thread_while_the_owner_sleeps)
{
    struct hs_in in = frame_in();
    struct hs_frame_ref read;
    struct hs_out sent;

    begin(send_one);
    WAIT_UNTIL(sleeps());
    ck_assert(hs_in_ring_push(&in_ring, &in));
    WAIT_UNTIL(hs_owner_turn(owner, 0)); /* it has raised its flag, and is about to let go */
    ck_assert(hs_frame_ring_pop(&frame_ring, &read)); /* all is there, without any waiting */
    ck_assert_ptr_eq(read.frame, in.frame);
    ck_assert(hs_out_ring_pop(&out_ring, &sent));
    ck_assert(sleeps());
    give_back(&sent);
    end();
}
END_TEST

/* Or else a busy reactor could take one turn after the other before it. */
START_TEST(the_owners_thread_is_next_once_it_was_woken)
{
    begin(NULL);
    /* somebody is about to ring */
    WAIT_UNTIL(hs_owner_turn(owner, 0) && hs_doze_must_wake(&owner_wake.doze));
    ck_assert(!hs_owner_turn(owner, 0));
    hs_wake_force(&owner_wake);
    WAIT_UNTIL(hs_owner_turn(owner, 0));
    end();
}
END_TEST

/* A node whose owner hangs is to be seen to have failed, not to go on by halves. */
START_TEST(without_the_owners_thread_no_reactor_takes_a_turn)
{
    struct hs_in in = frame_in();

    ck_assert(hs_in_ring_push(&in_ring, &in));
    ck_assert(!hs_owner_turn(owner, 0));
    begin(NULL);
    ck_assert_ptr_eq(get_frame(), in.frame);
    end();
    ck_assert(!hs_owner_turn(owner, 0));
}
END_TEST

static uint64_t views(void)
{
    const struct hs_published *p = hs_snapshot_begin(snapshot, 0);
    uint64_t n = p->version;
    hs_snapshot_end(snapshot, 0);
    return n;
}

/* When the first reactor is to turn, and how much later the owner's thread wakes. False if it told
 * nobody: on a busy machine copies take too long for a reactor, under a sanitizer each of them. So
 * it is to forget how long the last one took, and to look once more. */
static bool is_told(int64_t *due_ms, int64_t *relief_ms)
{
    hs_lock_take(owner->state);
    *due_ms = atomic_load(&reactor_due_ms);
    *relief_ms = owner->rests_until_ms - *due_ms;
    bool told = *due_ms > 0 && *due_ms < INT64_MAX;
    if (!told)
        owner->publish_cost_ns = 0;
    hs_lock_release(owner->state);
    if (!told)
        hs_wake_force(&owner_wake);
    return told;
}

START_TEST(what_is_due_is_the_first_reactors_to_do_and_the_owners_if_it_was_not_done)
{
    int64_t due_ms, relief_ms;

    atomic_store(&reactor_turns_ms, hs_clock().mono.ms); /* it promises to be there in time, */
    begin(NULL);
    WAIT_UNTIL(is_told(&due_ms, &relief_ms));
    uint64_t before = views();
    WAIT_UNTIL(hs_clock().mono.ms >= due_ms);
    if (hs_owner_turn(owner, 0)) /* not if this thread was held up for longer than it may be */
        ck_assert_uint_gt(views(), before);
    before = views();
    WAIT_UNTIL(views() > before); /* and then is not */
    end();
}
END_TEST

START_TEST(a_reactor_that_hangs_is_not_relied_on)
{
    int64_t due_ms, relief_ms;

    atomic_store(&reactor_turns_ms, 1); /* that was long ago, and it has not said more since */
    begin(NULL);
    WAIT_UNTIL(is_told(&due_ms, &relief_ms));
    ck_assert_int_eq(relief_ms, 0);
    end();
}
END_TEST

static atomic_int_least64_t deaf_ms = -1; /* at the last tick */

static void note_tick(const struct hs_event *ev, struct hs_actions *out)
{
    (void)out;
    if (ev->type == HS_EV_TICK)
        atomic_store(&deaf_ms, ev->deaf_ms);
}

/* It slept as long as it might until now. */
START_TEST(a_reactor_has_not_stood_still_by_a_timeout_it_was_not_told_of)
{
    enum { SLEPT_MS = 1000000 };
    static struct hs_conf conf;
    struct hs_request req = {.kind = HS_REQ_CONF, .conn = {1, 1}, .conf = &conf};
    struct hs_in in = {.kind = HS_IN_REQUEST, .conn = {1, 1}, .ptr = &req};

    hs_conf_defaults(&conf);
    atomic_store(&reactor_turned_ms, hs_clock().mono.ms - SLEPT_MS);
    ck_assert(hs_in_ring_push(&in_ring, &in));
    atomic_store(&next_tick_ms, 0);
    begin(note_tick);
    WAIT_UNTIL(atomic_load(&deaf_ms) >= 0);
    ck_assert_int_lt(atomic_load(&deaf_ms), SLEPT_MS);
    end();
}
END_TEST

/* When the owner's thread wakes, if it rests with the first reactor told of due_ms; else 0. */
static int64_t rests_until(int64_t due_ms)
{
    hs_lock_take(owner->state);
    int64_t ms = atomic_load(&reactor_due_ms) == due_ms ? owner->rests_until_ms : 0;
    hs_lock_release(owner->state);
    return ms;
}

START_TEST(in_a_large_cluster_ticks_are_the_first_reactors_and_copies_the_owners)
{
    int64_t tick_ms = hs_clock().mono.ms + OWNER_REST_MS;

    owner->conf.node_timeout_ms = 100 * WAIT_MS;
    owner->publish_cost_ns = WAIT_MS * OWNER_NS_PER_MS;
    int64_t copy_ms = (owner_publish_next_ns(owner) + OWNER_NS_PER_MS - 1) / OWNER_NS_PER_MS;
    atomic_store(&next_tick_ms, tick_ms);
    atomic_store(&reactor_turns_ms, tick_ms);
    begin(NULL);
    WAIT_UNTIL(rests_until(tick_ms) == copy_ms);

    uint64_t before = views();
    hs_lock_take(owner->state);
    owner->published_ns -= (copy_ms - tick_ms - 1) * OWNER_NS_PER_MS; /* due right after the tick */
    hs_lock_release(owner->state);
    WAIT_UNTIL(hs_owner_turn(owner, 0));
    WAIT_UNTIL(views() > before);
    end();
}
END_TEST

int main(void)
{
    Suite *s = suite_create("owner rest");
    TCase *t = tcase_create("rest");
    tcase_add_checked_fixture(t, setup, teardown);
    tcase_add_test(t, a_frame_is_read_on_the_reactors_thread_while_the_owner_sleeps);
    tcase_add_test(t, the_owners_thread_is_next_once_it_was_woken);
    tcase_add_test(t, without_the_owners_thread_no_reactor_takes_a_turn);
    tcase_add_test(t, what_is_due_is_the_first_reactors_to_do_and_the_owners_if_it_was_not_done);
    tcase_add_test(t, a_reactor_that_hangs_is_not_relied_on);
    tcase_add_test(t, a_reactor_has_not_stood_still_by_a_timeout_it_was_not_told_of);
    tcase_add_test(t, in_a_large_cluster_ticks_are_the_first_reactors_and_copies_the_owners);
    suite_add_tcase(s, t);
    return hs_test_main(s);
}
