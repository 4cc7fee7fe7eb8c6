/* More completions at once than the reactor's ring has room for: the kernel keeps them
 * back, ends receives for it, and nothing that was sent is lost.
 */
/* test: group=alone jobs=nightly,asan,tsan */
#include "net_toy.h"

enum { ROOM = 8, CLIENTS_N = 100, LINKS_N = 50, ROUNDS = 5, FRAME_LEN = 1000 };

static uint8_t frames[LINKS_N][FRAME_LEN];
static uint32_t frames_of[LINKS_N];

static void take_frame(struct hs_in *in)
{
    for (uint32_t i = 0; i < LINKS_N; i++)
        frames_of[i] += memcmp(in->frame.view.frame, frames[i], FRAME_LEN) == 0;
    fix_give_back(in);
}

/* The reactor has them all waiting for it when it is let go. */
static void send_at_once(int holder, const int *clients, const int *links)
{
    char line[32];

    say(holder, "hold\n");
    FIX_UNTIL(atomic_load(&holding));
    for (int i = 0; i < CLIENTS_N; i++) {
        snprintf(line, sizeof(line), "echo %d\n", i);
        say(clients[i], line);
    }
    for (int i = 0; i < LINKS_N; i++)
        peer_write(links[i], frames[i], FRAME_LEN);
    atomic_store(&holding, false);
    for (int i = 0; i < CLIENTS_N; i++) {
        snprintf(line, sizeof(line), "%d\n", i);
        expect(clients[i], line);
    }
}

static void setup(void)
{
    fix_conf();
    toy_clients();
    net_conf.epoll = false; /* it has no such ring */
    net_conf.cqes_max = ROOM;
    net_conf.tune.clients_max = CLIENTS_N + 1;
    on_frame = take_frame;
}

TEST(more_completions_than_the_ring_holds_lose_nothing)
{
    int clients[CLIENTS_N], links[LINKS_N];

    fix_create();
    client_port = fix_free_port();
    fix_listen(HS_LISTEN_CLIENT, "127.0.0.1", client_port);
    fix_start();
    int holder = peer_connect(client_port);
    for (int i = 0; i < CLIENTS_N; i++)
        clients[i] = peer_connect(client_port);
    for (uint32_t i = 0; i < LINKS_N; i++) {
        links[i] = peer_connect(bus_port);
        peer_frame(frames[i], FRAME_LEN, i);
    }
    FIX_UNTIL(seen.up_n == LINKS_N && atomic_load(&open_n) == CLIENTS_N + 1);

    uint64_t before = fix_count("cq_overflow");
    for (int i = 0; i < ROUNDS; i++)
        send_at_once(holder, clients, links);
    FIX_UNTIL(seen.frames_n == LINKS_N * ROUNDS);
    for (int i = 0; i < LINKS_N; i++)
        ck_assert_uint_eq(frames_of[i], ROUNDS);
    ck_assert_uint_gt(fix_count("cq_overflow"), before);
    ck_assert_uint_eq(seen.down_n, 0);

    for (int i = 0; i < CLIENTS_N; i++)
        close(clients[i]);
    for (int i = 0; i < LINKS_N; i++)
        close(links[i]);
    close(holder);
    fix_stop();
}

FIXTURE(.prepare = fix_skip_without_uring, .setup = setup, .timeout_s = 120);
