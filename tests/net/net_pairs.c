/* Heartbeats of many links are taken two at a time, unless somebody may be in a hurry. */
#include "net_toy.h"

#include <sys/resource.h>

enum {
    LINKS = 2100, /* one frame a millisecond: on each, more than two seconds apart */
    BEATS = 400,
    OTHER_EVERY = 10, /* heartbeats */
    REST_MS = 2100,
    LARGE = 500, /* entries: the third such frame ends a link's first receive */
};

static int links[LINKS];
static atomic_uint taken, taken_in_pairs;

/* As the owner's turn on the reactor's thread. */
static bool take_turn(void *ctx, uint32_t reactor)
{
    struct hs_in in;
    uint32_t n = 0;

    (void)ctx;
    for (; hs_in_ring_pop(ports[reactor].in, &in); n++)
        if (!hs_frame_ring_push(ports[reactor].frames, &(struct hs_frame_ref){in.frame}))
            abort();
    atomic_fetch_add(&taken_in_pairs, n > 1 ? n : 0);
    atomic_fetch_add(&taken, n);
    return true;
}

static void gossip(int fd, uint16_t entries)
{
    static uint8_t frame[HS_HDR_LEN + LARGE * HS_GOSSIP_LEN], slots[HS_SLOTS_BYTES];
    uint32_t len = HS_HDR_LEN + (uint32_t)entries * HS_GOSSIP_LEN;
    struct hs_hdr h = {.slots = slots, .myip = ""};

    memset(h.sender.hex, 'a', HS_ID_LEN);
    hs_wire_build_hdr(frame, &h);
    hs_wire_finish(frame, HS_MSG_PING, entries, 0, len);
    peer_write(fd, frame, len);
}

static void ping(int fd)
{
    gossip(fd, 0);
}

static void publish(int fd)
{
    uint8_t frame[64];

    peer_write(fd, frame, peer_frame(frame, sizeof(frame), 1));
}

static int client;

static void setup(void)
{
    struct rlimit files;

    ck_assert_int_eq(getrlimit(RLIMIT_NOFILE, &files), 0);
    files.rlim_cur = files.rlim_max;
    ck_assert_int_eq(setrlimit(RLIMIT_NOFILE, &files), 0);
    ck_assert_msg(files.rlim_max > 2 * LINKS + 100, "raise the hard limit of open files");
    fix_conf();
    toy_clients();
    net_conf.conns_max = 2 * LINKS;
    net_conf.tune.dial_timeout_ms = 100 * FIX_WAIT_MS; /* it has no other reason to turn */
    fix_create();
    client_port = fix_free_port();
    ck_assert_int_eq(hs_net_listen_client(net, "127.0.0.1", client_port), 0);
    hs_net_relieve(net, take_turn, NULL);
    fix_start();
    for (uint32_t i = 0; i < LINKS; i++) {
        links[i] = peer_connect(bus_port);
        FIX_UNTIL(seen.up_n == i + 1);
    }
    client = peer_connect(client_port);
    say(client, "echo x\n");
    expect(client, "x\n");
    fix_play_ms(REST_MS);
}

static void teardown(void)
{
    for (int i = 0; i < LINKS; i++)
        close(links[i]);
    close(client);
    fix_stop();
}

/* A heartbeat each millisecond on links from `first` on, and now and then something else. */
static void beat(int first, void (*other)(int ix))
{
    struct timespec at;

    clock_gettime(CLOCK_MONOTONIC, &at);
    for (int i = first; i < first + BEATS; i++) {
        if (other != NULL && i % OTHER_EVERY == 0)
            other(i);
        ping(links[i]);
        at.tv_nsec += 1000000;
        at.tv_sec += at.tv_nsec / 1000000000;
        at.tv_nsec %= 1000000000;
        clock_nanosleep(CLOCK_MONOTONIC, TIMER_ABSTIME, &at, NULL);
    }
}

START_TEST(two_heartbeats_have_one_turn_and_the_last_needs_no_second)
{
    unsigned sent = 0;

    for (int round = 0; round < 4; round++) {
        beat(round * (BEATS + 1), NULL);
        sent += BEATS;
        if (round % 2 == 1) { /* one of both is the first of a pair */
            ping(links[round * (BEATS + 1) + BEATS]);
            sent++;
        }
        FIX_STAND_STILL_UNTIL(atomic_load(&taken) == sent);
    }
    ck_assert_uint_gt(fix_count("pairs_awaited"), 0);
    ck_assert_uint_gt(atomic_load(&taken_in_pairs), sent / 2);
}
END_TEST

static void ask(int ix)
{
    char got[2];

    (void)ix;
    say(client, "echo x\n");
    ck_assert(peer_read(client, got, sizeof(got)));
}

static void connect_anew(int ix)
{
    (void)ix;
    close(peer_connect(client_port));
}

static void publish_on_a_quiet_link(int ix)
{
    publish(links[LINKS - 1 - ix / OTHER_EVERY]);
}

static void ping_again(int ix)
{
    ping(links[ix - 1]);
}

START_TEST(nothing_waits_while_there_is_more_than_rare_heartbeats)
{
    void (*const others[])(int ix) = {connect_anew, ask, publish_on_a_quiet_link, ping_again};

    for (int i = 0; i < 4; i++) {
        beat(i * BEATS, others[i]);
        ck_assert_msg(fix_count("pairs_awaited") == 0, "beside the traffic of others[%d]", i);
    }
    FIX_STAND_STILL_UNTIL(atomic_load(&taken) == 4 * BEATS + 2 * BEATS / OTHER_EVERY);
}
END_TEST

static void large_pings(unsigned n)
{
    for (unsigned end = atomic_load(&taken) + n; atomic_load(&taken) < end;) {
        unsigned before = atomic_load(&taken);
        gossip(links[0], LARGE);
        FIX_STAND_STILL_UNTIL(atomic_load(&taken) > before);
    }
}

START_TEST(after_a_rare_heartbeat_one_receive_lasts_for_many)
{
    large_pings(2);
    fix_play_ms(REST_MS);
    large_pings(2); /* the second shows that its next receive was begun */
    uint64_t begun = fix_count("rearmed");
    large_pings(12);
    ck_assert_uint_eq(fix_count("rearmed"), begun);
}
END_TEST

int main(void)
{
    Suite *s = suite_create("net pairs");
    TCase *tc = tcase_create("pairs");

    fix_conf();
    if (net_conf.epoll)
        return FIX_SKIPPED;
    tcase_set_timeout(tc, 120);
    tcase_add_checked_fixture(tc, setup, teardown);
    tcase_add_test(tc, two_heartbeats_have_one_turn_and_the_last_needs_no_second);
    tcase_add_test(tc, nothing_waits_while_there_is_more_than_rare_heartbeats);
    tcase_add_test(tc, after_a_rare_heartbeat_one_receive_lasts_for_many);
    suite_add_tcase(s, tc);
    return hs_test_main(s);
}
