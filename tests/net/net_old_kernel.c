/* A kernel before 6.17, which refuses a byte limit of a receive: all that arm one at once
 * are refused, and none of them is closed for it.
 *
 * The kernel also refuses to sleep without I/O wait, as before 6.15.
 *
 * This program stands between the reactor and liburing, and makes such receives wrong in
 * a way that every kernel refuses with the same error.
 */
/* test: group=alone jobs=nightly,asan,tsan */
#include "net_fixture.h"

#include <dlfcn.h>
#include <liburing.h>

enum { LINKS_N = 30, FRAME_LEN = 100, NO_SUCH_FLAG = 1 << 15 };

static _Atomic uint32_t refused_n;

static void refuse_limits(struct io_uring *ring)
{
    for (unsigned i = ring->sq.sqe_head; i != ring->sq.sqe_tail; i++) {
        struct io_uring_sqe *sqe = &ring->sq.sqes[i & ring->sq.ring_mask];
        if (sqe->opcode != IORING_OP_RECV || sqe->file_index == 0)
            continue;
        sqe->ioprio |= NO_SUCH_FLAG;
        atomic_fetch_add(&refused_n, 1);
    }
}

#define NEXT(name) ((__typeof__(&(name)))(uintptr_t)dlsym(RTLD_NEXT, #name))

int io_uring_submit(struct io_uring *ring)
{
    refuse_limits(ring);
    return NEXT(io_uring_submit)(ring);
}

int io_uring_submit_and_get_events(struct io_uring *ring)
{
    refuse_limits(ring);
    return NEXT(io_uring_submit_and_get_events)(ring);
}

/* The reactor calls this only to try the flag of Linux 6.15. */
int io_uring_enter(unsigned fd, unsigned to_submit, unsigned min_complete, unsigned flags,
                   sigset_t *sig)
{
    return NEXT(io_uring_enter)(fd, to_submit, min_complete, flags | NO_SUCH_FLAG, sig);
}

TEST(who_comes_at_once_on_an_older_kernel_stays)
{
    uint8_t frame[FRAME_LEN];
    int peers[LINKS_N];

    net_conf.epoll = false;
    net_ops.turn = fix_hold_up;
    fix_create();
    fix_start();
    for (int i = 0; i < LINKS_N; i++)
        peers[i] = peer_connect(bus_port);
    FIX_STAND_STILL_UNTIL(fix_count("accepted") == LINKS_N);
    fix_hold(); /* until all are given back to it: it receives on them from one turn on */
    FIX_UNTIL(seen.accepted_n == LINKS_N);
    fix_let_go();
    peer_frame(frame, FRAME_LEN, 1);
    FIX_UNTIL(seen.up_n == LINKS_N);
    for (int i = 0; i < LINKS_N; i++)
        peer_write(peers[i], frame, FRAME_LEN);
    FIX_UNTIL(seen.frames_n + seen.down_n >= LINKS_N);
    ck_assert_uint_eq(seen.down_n, 0);
    ck_assert_uint_gt(atomic_load(&refused_n), 1);
    for (int i = 0; i < LINKS_N; i++)
        close(peers[i]);
    fix_stop();
}

static _Atomic uint64_t most_in_turn;

static void count_turn(void *ctx, uint32_t reactor)
{
    static uint64_t before;
    uint64_t bytes = fix_count("bytes_in");

    if (bytes - before > most_in_turn)
        most_in_turn = bytes - before;
    before = bytes;
    fix_hold_up(ctx, reactor);
}

TEST(a_link_with_a_backlog_takes_one_buffer_per_turn)
{
    enum { LEN = 16 * 1024, BURST = 16, ROUNDS = 20, BUFFER = 64 * 1024 };
    static uint8_t frame[LEN];

    net_conf.epoll = false;
    net_ops.turn = count_turn;
    fix_create();
    fix_start();
    int fd = peer_connect(bus_port);
    FIX_UNTIL(seen.up_n == 1);
    for (uint32_t round = 1; round <= ROUNDS; round++) {
        fix_hold();
        for (uint32_t i = 0; i < BURST; i++)
            peer_write(fd, frame, peer_frame(frame, LEN, i));
        fix_let_go();
        FIX_UNTIL(seen.frames_n == round * BURST);
    }
    ck_assert_uint_le(most_in_turn, BUFFER);
    close(fd);
    fix_stop();
}

FIXTURE(.prepare = fix_skip_without_uring, .setup = fix_conf, .timeout_s = 120);
