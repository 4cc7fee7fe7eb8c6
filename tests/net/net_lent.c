/* Frames stay where they were received until the owner has read them. */
/* test: group=alone jobs=nightly,asan,tsan */
#include "net_fixture.h"

#include <dirent.h>
#include <netinet/tcp.h>
#include <stdio.h>

static uint8_t frame[8192];

static void start(void)
{
    fix_create();
    fix_start();
}

static int connect_and_wait(void)
{
    uint32_t up_n = seen.up_n;
    int fd = peer_connect(bus_port);

    FIX_UNTIL(seen.up_n == up_n + 1);
    return fd;
}

enum { KEPT_N = 1500, KEPT_LEN = 4000 };
static struct hs_in kept[KEPT_N + 1];

static void keep(struct hs_in *in)
{
    kept[seen.frames_n - 1] = *in;
}

/* Each frame would occupy a nearly empty buffer, so from some point on frames are copied out.
 * No frame is overwritten, and another connection finds buffers at once. */
TEST(small_frames_that_the_owner_keeps_leave_buffers_to_others)
{
    static uint8_t expected[KEPT_LEN];

    start();
    int one = connect_and_wait();
    int other = connect_and_wait();
    on_frame = keep;
    for (uint32_t round = 0; round < 3; round++) {
        seen.frames_n = 0;
        for (uint32_t i = 0; i < KEPT_N; i++) {
            peer_write(one, frame, peer_frame(frame, KEPT_LEN, i + round));
            if (i % 4 == 0)
                FIX_UNTIL(seen.frames_n == i + 1);
        }
        FIX_UNTIL(seen.frames_n == KEPT_N);
        ck_assert_uint_gt(fix_count("frame_bytes_now"), 0); /* the copies */
        /* A burst that meets a descheduled reactor may have used all buffers for a moment. */
        uint64_t empty_n = fix_count("enobufs");
        peer_write(other, frame, peer_frame(frame, KEPT_LEN, round));
        FIX_UNTIL(seen.frames_n == KEPT_N + 1);
        ck_assert_uint_eq(fix_count("enobufs"), empty_n);
        for (uint32_t i = 0; i < KEPT_N; i++) {
            peer_frame(expected, KEPT_LEN, i + round);
            ck_assert_uint_eq(kept[i].frame.view.len, KEPT_LEN);
            ck_assert_mem_eq(kept[i].frame.view.frame, expected, KEPT_LEN);
        }
        for (uint32_t i = 0; i <= KEPT_N; i++)
            fix_give_back(&kept[i]);
        FIX_UNTIL(fix_count("frame_bytes_now") == 0);
    }
    ck_assert_uint_eq(fix_count("parked"), 0);
    close(one);
    close(other);
    fix_stop();
}

enum { FULL_LEN = 40000, BUFFERS_N = 64 };
static uint8_t full[FULL_LEN];

/* The reactor's end of the connection. */
static int other_end(int fd)
{
    struct sockaddr_in own = {0}, peer = {0};

    ck_assert_int_eq(getsockname(fd, (struct sockaddr *)&own, &(socklen_t){sizeof(own)}), 0);
    for (int other = 0; other < FD_SETSIZE; other++)
        if (getpeername(other, (struct sockaddr *)&peer, &(socklen_t){sizeof(peer)}) == 0 &&
            memcmp(&own, &peer, sizeof(own)) == 0)
            return other;
    return -1;
}

/* Sends one more frame than there are receive buffers, to an owner that keeps every frame. */
static void lend_all_buffers(int fd)
{
    int own = other_end(fd), whole = FULL_LEN, window = 5 * FULL_LEN;

    /* Before Linux 6.15, the ring receives each segment even while the reactor is held. TCP ignores
     * the low-water mark while the window has room for only one more segment. */
    ck_assert_int_eq(setsockopt(own, SOL_SOCKET, SO_RCVBUF, &window, sizeof(window)), 0);
    ck_assert_int_eq(setsockopt(own, IPPROTO_TCP, TCP_WINDOW_CLAMP, &window, sizeof(window)), 0);
    ck_assert_int_eq(setsockopt(own, SOL_SOCKET, SO_RCVLOWAT, &whole, sizeof(whole)), 0);
    on_frame = keep;
    for (uint32_t i = 0; i <= BUFFERS_N; i++) {
        fix_hold(); /* a frame that arrives in two parts is copied */
        peer_write(fd, full, peer_frame(full, FULL_LEN, i));
        fix_let_go();
        FIX_UNTIL(seen.frames_n == i + 1 || i == BUFFERS_N);
    }
    FIX_UNTIL(atomic_load(ports[0].waits)); /* or else the owner would not wake the reactor */
    ck_assert_uint_eq(seen.frames_n, BUFFERS_N);
}

/* A copy would only move the backlog from the socket into our memory. */
TEST(frames_that_fill_their_buffers_wait_in_the_socket_for_a_slow_owner)
{
    net_ops.turn = fix_hold_up;
    start();
    int fd = connect_and_wait();
    lend_all_buffers(fd);
    ck_assert_uint_eq(fix_count("bytes_copied"), 0);
    fix_give_back(&kept[0]);
    FIX_UNTIL(seen.frames_n == BUFFERS_N + 1);
    for (uint32_t i = 1; i <= BUFFERS_N; i++) {
        peer_frame(full, FULL_LEN, i);
        ck_assert_mem_eq(kept[i].frame.view.frame, full, FULL_LEN);
        fix_give_back(&kept[i]);
    }
    close(fd);
    fix_stop();
    net_ops.turn = NULL;
}

/* The time limit for an unfinished frame is meant for slow peers, not for a slow owner. */
TEST(a_link_that_waits_for_a_buffer_is_not_closed_as_slow)
{
    net_ops.turn = fix_hold_up;
    start();
    int fd = connect_and_wait(), other = connect_and_wait();
    uint32_t len = peer_frame(frame, KEPT_LEN, 1);
    peer_write(other, frame, 100);
    FIX_UNTIL(fix_count("bytes_copied") == 100);
    lend_all_buffers(fd);
    peer_write(other, frame + 100, len - 100);
    struct hs_net_tune tune = net_conf.tune;
    tune.stall_timeout_ms = 50;
    hs_net_tune(net, &tune);
    fix_play_ms(400);
    ck_assert_uint_eq(fix_count("links_slow_frame"), 0);
    on_frame = NULL;
    hs_net_tune(net, &net_conf.tune);
    for (uint32_t i = 0; i < seen.frames_n; i++) /* epoll needs no buffer to finish a frame */
        fix_give_back(&kept[i]);
    FIX_UNTIL(seen.frames_n == BUFFERS_N + 2);
    close(fd);
    close(other);
    fix_stop();
    net_ops.turn = NULL;
}

/* On one connection, and with its end while frames of it are still read. */
TEST(a_frame_outlives_the_connection_it_came_on)
{
    static uint8_t expected[KEPT_LEN];

    start();
    on_frame = keep;
    int fd = connect_and_wait();
    peer_write(fd, frame, peer_frame(frame, KEPT_LEN, 1));
    FIX_UNTIL(seen.frames_n == 1);
    close(fd);
    FIX_UNTIL(seen.down_n == 1);
    on_frame = NULL;
    fd = connect_and_wait();
    for (uint32_t i = 0; i < KEPT_N; i++) /* once around the buffers */
        peer_write(fd, frame, peer_frame(frame, KEPT_LEN, 2));
    FIX_UNTIL(seen.frames_n == KEPT_N + 1);
    peer_frame(expected, KEPT_LEN, 1);
    ck_assert_mem_eq(kept[0].frame.view.frame, expected, KEPT_LEN);
    fix_give_back(&kept[0]);
    close(fd);
    fix_stop();
}

/* More than a buffer's worth of them has come before anything is received. */
TEST(frames_of_one_length_are_read_where_they_lie)
{
    enum { LEN = 20000, N = 5 };
    static uint8_t long_frame[LEN];

    net_conf.epoll = true; /* a multishot receive keeps the length with which it began */
    net_ops.turn = fix_hold_up;
    start();
    int fd = connect_and_wait();
    on_frame = keep;
    peer_write(fd, long_frame, peer_frame(long_frame, LEN, 0));
    FIX_UNTIL(seen.frames_n == 1);
    fix_hold();
    for (uint32_t i = 1; i <= N; i++)
        peer_write(fd, long_frame, peer_frame(long_frame, LEN, i));
    fix_let_go();
    FIX_UNTIL(seen.frames_n == N + 1);
    ck_assert_uint_eq(fix_count("frame_bytes_now"), 0); /* no copy */
    for (uint32_t i = 0; i <= N; i++) {
        peer_frame(long_frame, LEN, i);
        ck_assert_mem_eq(kept[i].frame.view.frame, long_frame, LEN);
        fix_give_back(&kept[i]);
    }
    net_ops.turn = NULL;
    close(fd);
    fix_stop();
}

enum { LARGE = 150000, LARGE_N = 20 };

/* But for what tells their length, and the first ones, which nobody expected to be large. */
TEST(frames_larger_than_a_buffer_are_received_where_they_are_read)
{
    static uint8_t large[LARGE];

    start();
    int fd = connect_and_wait();
    on_frame = keep;
    for (uint32_t i = 0; i < LARGE_N; i++) {
        peer_write(fd, large, peer_frame(large, LARGE, i));
        FIX_UNTIL(seen.frames_n == i + 1);
        ck_assert_mem_eq(kept[i].frame.view.frame, large, LARGE);
        fix_give_back(&kept[i]);
    }
    ck_assert_uint_le(fix_count("bytes_copied"), 2 * LARGE + LARGE_N * 64);
    /* Short ones among them, and several at once. */
    for (uint32_t i = 0; i < LARGE_N; i++) {
        uint32_t len = i % 3 == 0 ? 40 : LARGE - i;
        peer_write(fd, large, peer_frame(large, len, i));
    }
    FIX_UNTIL(seen.frames_n == 2 * LARGE_N);
    for (uint32_t i = 0; i < LARGE_N; i++) {
        const struct hs_view *v = &kept[LARGE_N + i].frame.view;
        uint32_t len = i % 3 == 0 ? 40 : LARGE - i;
        peer_frame(large, len, i);
        ck_assert_uint_eq(v->len, len);
        ck_assert_mem_eq(v->frame, large, len);
        fix_give_back(&kept[LARGE_N + i]);
    }
    close(fd);
    fix_stop();
}

/* Threads of this process that the kernel made to go on with what is asked of an io_uring. */
static uint32_t kernel_threads(void)
{
    DIR *tasks = opendir("/proc/self/task");
    uint32_t n = 0;

    ck_assert_ptr_nonnull(tasks);
    for (struct dirent *e; (e = readdir(tasks)) != NULL;) {
        char path[300], name[32] = "";
        snprintf(path, sizeof(path), "/proc/self/task/%s/comm", e->d_name);
        FILE *f = fopen(path, "r");
        if (f != NULL && fgets(name, sizeof(name), f) != NULL && strncmp(name, "iou-wrk", 7) == 0)
            n++;
        if (f != NULL)
            fclose(f);
    }
    closedir(tasks);
    return n;
}

/* As packets of a real network do. One thread for each link that is in the middle of a large frame
 * would be hundreds of them in a large cluster. */
TEST(a_large_frame_may_come_in_small_pieces_and_takes_no_thread)
{
    enum { LEN = 400000, PIECE = 2000 };
    static uint8_t large[LEN];

    start();
    int fd = connect_and_wait();
    on_frame = keep;
    for (uint32_t i = 0; i < 2; i++) {
        peer_frame(large, LEN, i);
        for (uint32_t off = 0; off < LEN; off += PIECE) {
            peer_write(fd, large + off, PIECE);
            usleep(20); /* so that it is received by itself, mostly */
        }
        FIX_UNTIL(seen.frames_n == i + 1);
        ck_assert_mem_eq(kept[i].frame.view.frame, large, LEN);
        fix_give_back(&kept[i]);
    }
    ck_assert_uint_eq(kernel_threads(), 0);
    close(fd);
    fix_stop();
}

/* The kernel may still write into their memory when they are closed. */
TEST(links_that_end_inside_a_large_frame_give_its_memory_back)
{
    enum { LINKS_N = 8 };
    static uint8_t large[LARGE];
    int fds[LINKS_N];

    start();
    for (int i = 0; i < LINKS_N; i++) {
        fds[i] = connect_and_wait();
        peer_write(fds[i], large, peer_frame(large, LARGE, 0));
    }
    FIX_UNTIL(seen.frames_n == LINKS_N);
    for (int i = 0; i < LINKS_N; i++)
        peer_write(fds[i], large, LARGE / 2);
    for (int i = 0; i < LINKS_N / 2; i++)
        peer_reset(fds[i]);
    struct hs_net_tune tune = net_conf.tune;
    tune.stall_timeout_ms = 50;
    hs_net_tune(net, &tune); /* the others are too slow */
    FIX_UNTIL(seen.down_n == LINKS_N);
    FIX_UNTIL(fix_count("frame_bytes_now") == 0);
    for (int i = LINKS_N / 2; i < LINKS_N; i++)
        close(fds[i]);
    fix_stop();
}

/* Which are in a cache then. A burst that needs most of them comes first, and lacks none. */
TEST(frames_that_come_one_by_one_use_the_same_few_buffers)
{
    enum { BURST = 40, SINGLE = 200, LOOKED_AT = 50 };
    int fds[BURST];
    uint32_t len = peer_frame(frame, KEPT_LEN, 1), buffers_n = 0;

    net_ops.turn = fix_hold_up;
    start();
    for (int i = 0; i < BURST; i++)
        fds[i] = connect_and_wait();
    fix_hold();
    for (int i = 0; i < BURST; i++)
        peer_write(fds[i], frame, len);
    fix_let_go();
    FIX_UNTIL(seen.frames_n == BURST);
    ck_assert_uint_eq(fix_count("enobufs"), 0);
    seen.frames_n = 0;
    on_frame = keep;
    for (uint32_t i = 0; i < SINGLE; i++) {
        peer_write(fds[i % BURST], frame, len);
        FIX_UNTIL(seen.frames_n == i + 1);
        fix_give_back(&kept[i]);
    }
    for (uint32_t i = SINGLE - LOOKED_AT, same; i < SINGLE; i++) {
        for (same = SINGLE - LOOKED_AT; kept[same].frame.memory != kept[i].frame.memory;)
            same++;
        buffers_n += same == i;
    }
    ck_assert_uint_le(buffers_n, 4);
    for (int i = 0; i < BURST; i++)
        close(fds[i]);
    fix_stop();
    net_ops.turn = NULL;
}

FIXTURE(.setup = fix_conf, .timeout_s = 120);
