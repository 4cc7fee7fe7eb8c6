/* For what a reactor wakes the owner, which is not for memory that comes back, unless those
 * who publish wait for it; and that it wakes itself, to show that it can. */
#include "net_fixture.h"

static bool sleeps(struct hs_wake *w)
{
    return atomic_load(&w->doze.asleep);
}

/* Sends an entry while the owner sleeps; over once its memory is back and the reactor
 * has nothing more to do. */
static void send_and_wait(int fd, bool control)
{
    static uint8_t frame[64], got[64];
    uint32_t len = peer_frame(frame, sizeof(frame), 1);

    hs_doze_begin(&owner_wake.doze);
    fix_send(seen.last_up, frame, len, control, fix_chunk());
    ck_assert(peer_read(fd, got, len));
    FIX_STAND_STILL_UNTIL(hs_chunk_ring_size(ports[0].chunks) == 1 && sleeps(ports[0].wake));
}

START_TEST(the_owner_is_woken_for_memory_only_if_publishers_may_wait_for_it)
{
    fix_create();
    fix_start();
    int fd = peer_connect(bus_port);
    FIX_UNTIL(seen.up_n == 1);
    fix_play_ms(10); /* whatever it has to say besides */

    send_and_wait(fd, true);
    ck_assert(sleeps(&owner_wake));
    hs_doze_end(&owner_wake.doze);
    fix_play_ms(10);
    send_and_wait(fd, false);
    ck_assert(!sleeps(&owner_wake));
    close(fd);
    fix_stop();
}
END_TEST

static atomic_bool takes;
static atomic_uint taken;

/* The owner's turn on the reactor's thread, if there is to be one. */
static bool take_turn(void *ctx, uint32_t reactor)
{
    struct hs_in in;

    (void)ctx, (void)reactor;
    if (!atomic_load(&takes))
        return false;
    ck_assert(hs_in_ring_pop(ports[0].in, &in));
    ck_assert(hs_frame_ring_push(ports[0].frames, &(struct hs_frame_ref){in.frame}));
    atomic_fetch_add(&taken, 1);
    return true;
}

START_TEST(the_owner_is_woken_for_a_frame_only_if_its_turn_was_not_taken)
{
    static uint8_t frame[64];
    uint32_t len = peer_frame(frame, sizeof(frame), 1);

    fix_create();
    hs_net_relieve(net, take_turn, NULL);
    fix_start();
    int fd = peer_connect(bus_port);
    FIX_UNTIL(seen.up_n == 1);
    fix_play_ms(10);

    hs_doze_begin(&owner_wake.doze);
    atomic_store(&takes, true);
    peer_write(fd, frame, len);
    FIX_STAND_STILL_UNTIL(atomic_load(&taken) == 1 && sleeps(ports[0].wake));
    ck_assert(sleeps(&owner_wake));
    atomic_store(&takes, false);
    peer_write(fd, frame, len);
    FIX_STAND_STILL_UNTIL(!sleeps(&owner_wake));
    FIX_UNTIL(seen.frames_n == 1);
    close(fd);
    fix_stop();
}
END_TEST

/* It told the reactor of that turn, and may be about to rely on it. */
START_TEST(the_owner_is_woken_for_what_is_due_if_its_turn_was_not_taken)
{
    fix_create();
    hs_net_relieve(net, take_turn, NULL);
    fix_start();
    fix_play_ms(10);
    atomic_store(&takes, false);
    hs_doze_begin(&owner_wake.doze);
    int64_t due_ms = hs_clock().mono.ms + 20;
    atomic_store(ports[0].due_ms, due_ms);
    hs_wake_post(ports[0].wake);
    FIX_STAND_STILL_UNTIL(!sleeps(&owner_wake));
    ck_assert_int_ge(hs_clock().mono.ms, due_ms);
    hs_doze_end(&owner_wake.doze);
    fix_stop();
}
END_TEST

static atomic_int link_to_adopt = -1;

/* A turn that brings a link which another reactor accepted. */
static bool give_link(void *ctx, uint32_t reactor)
{
    int fd = atomic_exchange(&link_to_adopt, -1);
    struct hs_out out = {.kind = HS_OUT_ADOPT, .len = (uint32_t)fd, .dial = HS_LISTEN_BUS};

    return fd >= 0 && take_turn(ctx, reactor) && hs_out_ring_push(ports[0].out, &out);
}

static void connect_pair(int fds[2])
{
    struct sockaddr_in a = {.sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    socklen_t len = sizeof(a);
    int at = socket(AF_INET, SOCK_STREAM, 0);

    ck_assert_int_eq(bind(at, (struct sockaddr *)&a, sizeof(a)), 0);
    ck_assert_int_eq(listen(at, 1), 0);
    ck_assert_int_eq(getsockname(at, (struct sockaddr *)&a, &len), 0);
    fds[0] = peer_connect(ntohs(a.sin_port));
    fds[1] = accept(at, NULL, NULL);
    ck_assert_int_ge(fds[1], 0);
    close(at);
}

START_TEST(what_comes_of_the_owners_turn_does_not_wait_for_the_next)
{
    static uint8_t frame[64];
    uint32_t len = peer_frame(frame, sizeof(frame), 1);
    int other[2];

    net_conf.tune.dial_timeout_ms = 100 * FIX_WAIT_MS; /* it has no other reason to turn */
    fix_create();
    hs_net_relieve(net, give_link, NULL);
    fix_start();
    int fd = peer_connect(bus_port);
    FIX_UNTIL(seen.up_n == 1);
    fix_play_ms(10);

    connect_pair(other);
    atomic_store(&link_to_adopt, other[1]);
    atomic_store(&takes, true);
    peer_write(fd, frame, len);
    FIX_STAND_STILL_UNTIL(atomic_load(&taken) == 1); /* the frame is not for this thread */
    FIX_UNTIL(seen.up_n == 2);
    FIX_STAND_STILL_UNTIL(sleeps(ports[0].wake));
    peer_write(other[0], frame, len);
    FIX_UNTIL(seen.frames_n == 1);
    close(fd);
    close(other[0]);
    fix_stop();
}
END_TEST

static bool stop_in_turn(void *ctx, uint32_t reactor)
{
    struct hs_out out = {.kind = HS_OUT_STOP};

    return take_turn(ctx, reactor) && hs_out_ring_push(ports[0].out, &out);
}

/* Its end says whether it was let go, or cut off after a second. */
START_TEST(a_stop_that_comes_with_the_owners_turn_ends_links_as_any_other)
{
    static uint8_t frame[64];
    uint32_t len = peer_frame(frame, sizeof(frame), 1);

    fix_create();
    hs_net_relieve(net, stop_in_turn, NULL);
    fix_start();
    int fd = peer_connect(bus_port);
    FIX_UNTIL(seen.up_n == 1);
    fix_play_ms(10);

    atomic_store(&takes, true);
    peer_write(fd, frame, len);
    FIX_STAND_STILL_UNTIL(atomic_load(&taken) == 1); /* the frame is not for this thread */
    FIX_UNTIL(seen.down_n == 1);
    ck_assert_int_eq(seen.last_number, 0);
    close(fd);
    fix_stop();
}
END_TEST

START_TEST(a_reactor_that_sleeps_is_told_of_new_limits)
{
    net_conf.tune.dial_timeout_ms = 100 * FIX_WAIT_MS;
    fix_create();
    fix_start();
    fix_play_ms(10);
    int64_t before_ms = atomic_load(ports[0].turned_ms);
    hs_net_tune(net, &net_conf.tune);
    FIX_STAND_STILL_UNTIL(atomic_load(ports[0].turned_ms) != before_ms);
    fix_stop();
}
END_TEST

/* By half a second the owner tells one that stands still from one without work. Of a few
 * turns one has to follow soon: a machine may be busy with something else. */
START_TEST(a_reactor_without_work_turns_a_few_times_a_second)
{
    int64_t least_ms = INT64_MAX;

    fix_create();
    fix_start();
    for (int i = 0; i < 10 && least_ms >= 400; i++) {
        int64_t before_ms = atomic_load(ports[0].turned_ms);
        FIX_STAND_STILL_UNTIL(atomic_load(ports[0].turned_ms) != before_ms);
        int64_t ms = atomic_load(ports[0].turned_ms) - before_ms;
        least_ms = i > 0 && ms < least_ms ? ms : least_ms; /* the first may be its second turn */
    }
    ck_assert_int_lt(least_ms, 400);
    fix_stop();
}
END_TEST

static atomic_uint turns_n;

static void count_turn(void *ctx, uint32_t reactor)
{
    (void)ctx, (void)reactor;
    atomic_fetch_add(&turns_n, 1);
}

START_TEST(a_single_send_needs_no_second_turn)
{
    enum { SENDS = 100 };

    net_conf.tune.dial_timeout_ms = 100 * FIX_WAIT_MS; /* it has no other reason to turn */
    net_ops.turn = count_turn;
    fix_create();
    fix_start();
    int fd = peer_connect(bus_port);
    FIX_UNTIL(seen.up_n == 1);
    atomic_store(&turns_n, 0);
    for (int i = 0; i < SENDS; i++) {
        send_and_wait(fd, true);
        hs_doze_end(&owner_wake.doze);
        fix_play_ms(2);
    }
    ck_assert_uint_lt(atomic_load(&turns_n), SENDS * 3 / 2);
    close(fd);
    fix_stop();
    net_ops.turn = NULL;
}
END_TEST

int main(void)
{
    Suite *s = suite_create("net wake");
    TCase *tc = tcase_create("wake");

    tcase_set_timeout(tc, 120);
    tcase_add_checked_fixture(tc, fix_conf, NULL);
    tcase_add_test(tc, the_owner_is_woken_for_memory_only_if_publishers_may_wait_for_it);
    tcase_add_test(tc, the_owner_is_woken_for_a_frame_only_if_its_turn_was_not_taken);
    tcase_add_test(tc, the_owner_is_woken_for_what_is_due_if_its_turn_was_not_taken);
    tcase_add_test(tc, what_comes_of_the_owners_turn_does_not_wait_for_the_next);
    tcase_add_test(tc, a_stop_that_comes_with_the_owners_turn_ends_links_as_any_other);
    tcase_add_test(tc, a_reactor_that_sleeps_is_told_of_new_limits);
    tcase_add_test(tc, a_reactor_without_work_turns_a_few_times_a_second);
    tcase_add_test(tc, a_single_send_needs_no_second_turn);
    suite_add_tcase(s, tc);
    return hs_test_main(s);
}
