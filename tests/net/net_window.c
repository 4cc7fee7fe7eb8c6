/* Links have a wide receive window once heartbeats are large, and not before. A large frame
 * that arrives slowly is reported. */
/* test: group=alone jobs=nightly,asan,tsan */
#include "net_fixture.h"

enum { LARGE = 200, WIDE = 1 << 20 };

static int open_link(void)
{
    uint32_t before = seen.up_n;
    int fd = peer_connect(bus_port);

    FIX_UNTIL(seen.up_n > before);
    return fd;
}

static void ping(int fd, uint16_t entries)
{
    static uint8_t frame[HS_HDR_LEN + LARGE * HS_GOSSIP_LEN], slots[HS_SLOTS_BYTES];
    uint32_t len = HS_HDR_LEN + (uint32_t)entries * HS_GOSSIP_LEN, before = seen.frames_n;
    struct hs_hdr h = {.slots = slots, .myip = ""};

    memset(h.sender.hex, 'a', HS_ID_LEN);
    hs_wire_build_hdr(frame, &h);
    hs_wire_finish(frame, HS_MSG_PING, entries, 0, len);
    peer_write(fd, frame, len);
    FIX_UNTIL(seen.frames_n > before);
}

static int room_of(int fd)
{
    int room = 0;
    socklen_t len = sizeof(room);

    ck_assert_int_eq(getsockopt(fix_far_end(fd), SOL_SOCKET, SO_RCVBUF, &room, &len), 0);
    return room;
}

TEST(a_large_heartbeat_widens_its_link_and_no_other)
{
    fix_create();
    fix_start();
    int fd = open_link(), usual = room_of(fd);
    ping(fd, LARGE - 1);
    ck_assert_int_lt(room_of(fd), usual + WIDE / 2); /* the kernel may add some */
    ping(fd, LARGE);
    ck_assert_int_ge(room_of(fd), WIDE);
    ping(fd, 0); /* a short frame does not wait for more */
    int other = open_link();
    ck_assert_int_eq(room_of(other), usual);
    close(fd);
    close(other);
    fix_stop();
}

TEST(a_slow_frame_on_a_tree_link_reports_progress)
{
    uint8_t frame[HS_TREE_HDR_LEN];

    fix_create();
    fix_start();
    int fd = open_link();
    hs_wire_finish_tree(frame, 0, 0, sizeof(frame));
    peer_write(fd, frame, sizeof(frame));
    hs_wire_finish_tree(frame, 0, 0, 60000);
    peer_write(fd, frame, sizeof(frame));
    FIX_WAIT(seen.receiving_n > 0, (peer_write(fd, frame, 1), fix_poll(10)));
    ck_assert_uint_eq(seen.frames_n, 1);
    close(fd);
    fix_stop();
}

FIXTURE(.setup = fix_conf, .timeout_s = 120);
