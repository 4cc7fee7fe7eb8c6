/* For what a reactor wakes the owner, which is not for memory that comes back, unless those
 * who publish wait for it; and that it wakes itself, to show that it can. */
/* test: group=alone jobs=nightly,asan,tsan */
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

TEST(the_owner_is_woken_for_memory_only_if_publishers_may_wait_for_it)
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

TEST(the_owner_is_woken_for_a_frame)
{
    static uint8_t frame[64];
    uint32_t len = peer_frame(frame, sizeof(frame), 1);

    fix_create();
    fix_start();
    int fd = peer_connect(bus_port);
    FIX_UNTIL(seen.up_n == 1);
    fix_play_ms(10);

    hs_doze_begin(&owner_wake.doze);
    peer_write(fd, frame, len);
    FIX_STAND_STILL_UNTIL(!sleeps(&owner_wake));
    FIX_UNTIL(seen.frames_n == 1);
    close(fd);
    fix_stop();
}

static const struct {
    bool is_batching;
    uint32_t flags, frames_n;
    bool wakes;
} mesh_frames[] = {
    {false, 0, 1, true},
    {true, 0, 15, false},
    {true, 0, 16, true},
    {true, HS_MESH_WANTS_REPLY, 1, true},
    {true, HS_MESH_REPLY, 1, true},
};

TEST(only_a_few_frames_of_news_wait_for_a_batching_owner, .loops = ROWS(mesh_frames))
{
    uint8_t frame[HS_MESH_HDR_LEN];
    uint32_t frames_n = mesh_frames[_i].frames_n;

    hs_wire_finish_mesh(frame, &(struct hs_mesh_hdr){.flags = mesh_frames[_i].flags},
                        sizeof(frame));
    fix_create();
    fix_start();
    int fd = peer_connect(bus_port);
    FIX_UNTIL(seen.up_n == 1);
    FIX_STAND_STILL_UNTIL(sleeps(ports[0].wake));

    atomic_store(&owner_wake.is_batching, mesh_frames[_i].is_batching);
    hs_doze_begin(&owner_wake.doze);
    for (uint32_t k = 0; k < frames_n; k++)
        peer_write(fd, frame, sizeof(frame));
    FIX_STAND_STILL_UNTIL(hs_in_ring_size(ports[0].in) == frames_n && sleeps(ports[0].wake));
    ck_assert_int_eq(!sleeps(&owner_wake), mesh_frames[_i].wakes);
    struct hs_in in;
    while (hs_in_ring_pop(ports[0].in, &in)) {
        ck_assert_uint_lt((uint32_t)hs_clock().mono.ms - in.frame.received_ms, FIX_WAIT_MS);
        ck_assert(
            hs_frame_ring_push(ports[0].frames, &(struct hs_frame_ref){.frame = in.frame.memory}));
    }
    close(fd);
    fix_stop();
}

static atomic_uint turns_n;

static void count_turn(void *ctx, uint32_t reactor)
{
    (void)ctx, (void)reactor;
    atomic_fetch_add(&turns_n, 1);
}

TEST(a_reactor_that_sleeps_is_told_of_new_limits)
{
    net_conf.tune.dial_timeout_ms = 100 * FIX_WAIT_MS;
    net_ops.turn = count_turn;
    fix_create();
    fix_start();
    fix_play_ms(100); /* the start causes turns of its own */
    FIX_STAND_STILL_UNTIL(sleeps(ports[0].wake));
    atomic_store(&turns_n, 0);
    hs_net_tune(net, &net_conf.tune);
    FIX_STAND_STILL_UNTIL(atomic_load(&turns_n) > 0);
    fix_stop();
    net_ops.turn = NULL;
}

/* By half a second the owner tells one that stands still from one without work. Of a few
 * turns one has to follow soon: a machine may be busy with something else. */
TEST(a_reactor_without_work_turns_a_few_times_a_second)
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

TEST(a_single_send_needs_no_second_turn)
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

FIXTURE(.setup = fix_conf, .timeout_s = 120);
