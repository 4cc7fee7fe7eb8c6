/* The two limits of a busy member's pause: the unread bytes of a link, and the number of links.
 * The period is longer than any test, so only a limit can make the reactor read. */
/* test: group=alone jobs=nightly,asan,tsan */
#include "net_fixture.h"

#include "hearsay/linger.h"
#include "hearsay/wire_tree.h"

enum {
    PERIOD_MS = 3600 * 1000,
    LINKS_MAX = 32,
    RUN_LEN = 8192, /* few segments, because the kernel also wakes a reader for its own memory */
    UNREAD_MS = 100,
};

static uint8_t frame[RUN_LEN];

static void start_busy(void)
{
    static const uint8_t PAYLOAD[RUN_LEN];
    struct hs_publish message = {.channel = PAYLOAD, .message = PAYLOAD, .channel_len = 1};
    const struct hs_run run = {.key = 1, .first = 1, .messages_n = 1};

    message.message_len = RUN_LEN - hs_wire_build_run(frame, &run, &message);
    ck_assert_uint_eq(hs_wire_build_run(frame, &run, &message), RUN_LEN);
    net_conf.tune.read_pause_ms = PERIOD_MS;
    fix_create();
    fix_start();
    atomic_store(&ports[0].flow->busy_until_ms, hs_clock().mono.ms + PERIOD_MS);
}

static void send_run_and_await(int fd)
{
    uint32_t before = seen.frames_n;

    peer_write(fd, frame, RUN_LEN);
    FIX_UNTIL(seen.frames_n > before);
}

/* A link's first run is read at once. */
static int link_with_run(void)
{
    int fd = peer_connect(bus_port);

    send_run_and_await(fd);
    FIX_UNTIL(fix_count("read_pauses") == 1);
    return fd;
}

TEST(enough_unread_bytes_end_the_pause_of_a_link)
{
    start_busy();
    int fd = link_with_run();
    for (int i = 1; i < HS_READ_PAUSE_BYTES / RUN_LEN; i++)
        peer_write(fd, frame, RUN_LEN);
    peer_write(fd, frame, RUN_LEN - 1);
    fix_play_ms(UNREAD_MS);
    ck_assert_uint_eq(seen.frames_n, 1);
    peer_write(fd, frame + RUN_LEN - 1, 1);
    FIX_UNTIL(seen.frames_n == 1 + HS_READ_PAUSE_BYTES / RUN_LEN);
    close(fd);
    fix_stop();
}

TEST(a_link_beyond_the_limit_is_read_at_once_and_counted)
{
    int paused[LINKS_MAX];

    start_busy();
    for (int i = 0; i < LINKS_MAX; i++)
        paused[i] = link_with_run();
    ck_assert_uint_eq(fix_count("runs_unpaused"), 0);
    int further = link_with_run();
    for (int i = 0; i < LINKS_MAX; i++)
        peer_write(paused[i], frame, RUN_LEN);
    send_run_and_await(further);
    fix_play_ms(UNREAD_MS);
    ck_assert_uint_eq(seen.frames_n, LINKS_MAX + 2);
    ck_assert_uint_eq(fix_count("runs_unpaused"), 2);

    for (int i = 0; i < LINKS_MAX; i++)
        close(paused[i]);
    FIX_UNTIL(seen.down_n == LINKS_MAX);
    ck_assert_uint_eq(seen.frames_n, 2 * LINKS_MAX + 2); /* a close loses no unread run */
    close(further);
    fix_stop();
}

FIXTURE(.setup = fix_conf, .timeout_s = 120);
