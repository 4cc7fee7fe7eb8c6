/* Links that do not keep up with pub/sub: what publishers are told of them, and that
 * control messages need not wait behind it. */
/* test: group=alone jobs=nightly,asan,tsan */
#include "net_fixture.h"

enum { ENTRY = 16 * 1024, RECV_BUF = 64 * 1024 };

/* A peer whose socket holds little; nothing is read from it yet. */
static int connect_small(void)
{
    uint32_t up_n = seen.up_n;
    struct sockaddr_in a = {.sin_family = AF_INET,
                            .sin_port = htons(bus_port),
                            .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    struct timeval t = {.tv_sec = FIX_WAIT_MS / 1000};
    int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0), size = RECV_BUF;

    ck_assert_int_ge(fd, 0);
    setsockopt(fd, SOL_SOCKET, SO_RCVBUF, &size, sizeof(size));
    setsockopt(fd, SOL_SOCKET, SO_RCVTIMEO, &t, sizeof(t));
    ck_assert_int_eq(connect(fd, (struct sockaddr *)&a, sizeof(a)), 0);
    FIX_UNTIL(seen.up_n == up_n + 1);
    return fd;
}

/* n entries of the same bytes to the connection that came last. */
static void send_entries(uint32_t n, uint8_t byte, bool control)
{
    struct hs_chunk *chunk = fix_chunk();

    memset(chunk->bytes, byte, ENTRY);
    for (uint32_t i = 0; i < n; i++) {
        struct hs_out out = {.send = {.kind = HS_OUT_SEND,
                                      .conn = seen.last_up,
                                      .chunk = chunk,
                                      .len = ENTRY,
                                      .messages = control ? 0 : 1,
                                      .control = control}};
        chunk->refs++;
        fix_push(0, &out);
    }
}

static uint32_t links(void)
{
    return atomic_load(&ports[0].flow->links);
}

static uint32_t behind(void)
{
    return atomic_load(&ports[0].flow->behind);
}

static void read_all(int fd, uint32_t n)
{
    static uint8_t bytes[ENTRY];

    for (uint32_t i = 0; i < n; i++)
        ck_assert(peer_read(fd, bytes, ENTRY));
}

TEST(a_link_is_behind_until_its_peer_has_read)
{
    enum { N = 64 };
    fix_create();
    fix_start();
    int fd = connect_small();

    ck_assert_uint_eq(links(), 0);
    send_entries(N, 'p', false);
    FIX_UNTIL(fix_count("pubsub_behind") > 0);
    ck_assert_uint_eq(links(), 1);
    FIX_UNTIL(atomic_load(&ports[0].flow->taken) == N * ENTRY);
    read_all(fd, N);
    FIX_UNTIL(behind() == 0);
    uint64_t times = fix_count("pubsub_behind"); /* once more for each time it was stuck */
    send_entries(N, 'p', false);
    FIX_UNTIL(fix_count("pubsub_behind") > times);
    close(fd);
    FIX_UNTIL(seen.down_n == 1);
    ck_assert_uint_eq(links() + behind(), 0);
    fix_stop();
}

TEST(a_link_whose_peer_catches_up_is_not_waited_for)
{
    enum { N = 64 };
    fix_create();
    fix_start();
    int fd = connect_small();
    struct hs_out run = {
        .send = {.kind = HS_OUT_SEND, .conn = seen.last_up, .chunk = fix_chunk(), .len = ENTRY}};

    for (uint32_t i = 0; i < N; i++) {
        run.send.is_backlog = i < N * 3 / 4; /* new runs wait behind the old runs */
        run.send.chunk->refs++;
        fix_push(0, &run);
    }
    FIX_UNTIL(atomic_load(&ports[0].flow->taken) == N * ENTRY);
    read_all(fd, N);
    ck_assert_uint_eq(fix_count("pubsub_behind"), 0);
    send_entries(N, 'p', false);
    FIX_UNTIL(fix_count("pubsub_behind") > 0);
    close(fd);
    fix_stop();
}

TEST(a_link_that_takes_nothing_is_not_waited_for)
{
    enum { N = 64 };
    fix_create();
    fix_start();
    int fd = connect_small();

    send_entries(N, 'p', false);
    FIX_UNTIL(fix_count("pubsub_stuck") > 0);
    FIX_UNTIL(behind() == 0);
    ck_assert_uint_eq(links(), 1);
    ck_assert_uint_eq(seen.down_n, 0);
    read_all(fd, N);
    close(fd);
    fix_stop();
}

TEST(control_goes_before_pubsub_that_the_peer_has_no_room_for)
{
    enum { N = 256, MOST = 1024 * 1024 };
    static uint8_t bytes[ENTRY];
    uint32_t before = 0;
    fix_create();
    fix_start();
    int fd = connect_small();

    send_entries(N, 'p', false);
    FIX_UNTIL(fix_count("pubsub_behind") > 0);
    send_entries(1, 'c', true);
    do {
        ck_assert(peer_read(fd, bytes, ENTRY));
        before += ENTRY;
    } while (bytes[0] != 'c');
    ck_assert_uint_le(before, MOST);
    read_all(fd, N + 1 - before / ENTRY);
    close(fd);
    fix_stop();
}

/* Past entries, or past bytes. What is in the socket waits no longer. */
TEST(what_is_dropped_is_counted_in_messages, .loops = 2)
{
    enum { N = 64, EACH = 5, MOST = 3 };
    if (_i == 0)
        net_conf.pubsub_pending_max = MOST;
    else
        net_conf.pubsub_bytes_max = MOST * ENTRY + ENTRY - 1;
    fix_create();
    fix_start();
    int fd = connect_small();
    struct hs_chunk *chunk = fix_chunk();
    struct hs_out out = {.send = {.kind = HS_OUT_SEND,
                                  .conn = seen.last_up,
                                  .chunk = chunk,
                                  .len = ENTRY,
                                  .messages = EACH}};

    chunk->refs = N;
    for (int i = 0; i < N; i++)
        fix_push(0, &out);
    FIX_UNTIL(atomic_load(&ports[0].flow->taken) == N * ENTRY);
    uint64_t dropped = fix_count("pubsub_dropped");
    ck_assert_uint_gt(dropped, 0);
    ck_assert_uint_eq(dropped % EACH, 0);
    ck_assert_uint_le(dropped, (N - MOST) * EACH);
    read_all(fd, N - (uint32_t)dropped / EACH);
    close(fd);
    fix_stop();
}

static atomic_bool crawls;
static atomic_uint delivered;

/* As if each message were for thousands of clients. */
static bool deliver_slowly(void *ctx, uint32_t reactor, struct hs_delivery *series, uint32_t n,
                           int32_t *steps_n)
{
    (void)ctx, (void)reactor, (void)series;
    *steps_n = 0;
    for (int i = 0; i < 20 && atomic_load(&crawls); i++)
        usleep(1000);
    atomic_fetch_add(&delivered, n);
    return true;
}

TEST(what_links_are_sent_does_not_wait_for_messages_to_clients)
{
    enum { N = 1000 };
    static uint8_t frame[64], got[64];

    net_ops.deliver = deliver_slowly;
    fix_create();
    fix_start();
    int fd = connect_small();
    atomic_store(&crawls, true);
    fix_deliver(N, 1);
    fix_send(seen.last_up, frame, peer_frame(frame, sizeof(frame), 1), true, fix_chunk());
    ck_assert(peer_read(fd, got, sizeof(got)));
    ck_assert_uint_lt(atomic_load(&delivered), N);
    atomic_store(&crawls, false);
    FIX_UNTIL(atomic_load(&delivered) == N);
    close(fd);
    fix_stop();
}

FIXTURE(.setup = fix_conf, .timeout_s = 120);
