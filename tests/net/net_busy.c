/* Clients that have more to do than fits into a turn: they wait for their next one, in
 * order, lose nothing, and keep nobody else waiting. What they do is counted, not timed. */
/* test: group=alone jobs=rest,asan-nightly,tsan-nightly */
#include "net_toy.h"

enum {
    CROWD = 80,   /* more than a reactor has receive buffers for clients */
    TURN_MAX = 6, /* works of 2 ms: three for what comes, three for those who wait */
};

static int holder = -1;
static _Atomic int most_in_turn;           /* works between two turns */
static _Atomic int behind_until;           /* works */
static _Atomic uint64_t read_while_behind; /* bytes, as of the last turn before those were done */

static void count_turn(void *ctx, uint32_t reactor)
{
    static int before;
    int n = atomic_load(&worked_n);

    (void)ctx;
    (void)reactor;
    if (n - before > atomic_load(&most_in_turn))
        atomic_store(&most_in_turn, n - before);
    before = n;
    if (n > 0 && n < atomic_load(&behind_until))
        atomic_store(&read_while_behind, fix_count("bytes_in"));
}

/* What is said until go_on() comes to the reactor at once. */
static void start(void)
{
    fix_conf();
    net_conf.tune.clients_max = CROWD + 16;
    toy_clients();
    net_ops.turn = count_turn;
    fix_create();
    client_port = fix_free_port();
    fix_listen(HS_LISTEN_CLIENT, "127.0.0.1", client_port);
    fix_start();
}

static void hold(void)
{
    if (holder < 0)
        holder = peer_connect(client_port);
    say(holder, "hold\n");
    FIX_UNTIL(atomic_load(&holding));
}

static void go_on(void)
{
    atomic_store(&holding, false);
}

static void stop(void)
{
    close(holder);
    fix_stop();
    ck_assert_int_eq(atomic_load(&open_n), atomic_load(&closed_n));
}

/* One that is there, not in a queue of the kernel's. */
static int client(void)
{
    int fd = peer_connect(client_port);

    say(fd, "echo x\n");
    expect(fd, "x\n");
    return fd;
}

static void say_often(int fd, const char *line, int n)
{
    for (int i = 0; i < n; i++)
        say(fd, line);
}

static int read_number(int fd)
{
    char text[16] = "";

    for (size_t n = 0; n == 0 || text[n - 1] != '\n'; n++)
        ck_assert(n < sizeof(text) - 1 && peer_read(fd, text + n, 1));
    return atoi(text);
}

TEST(a_crowd_with_much_to_do_keeps_nobody_waiting)
{
    enum { WORKS = 5, MORE_THAN_A_BUFFER = 20000 };
    static char empty_lines[MORE_THAN_A_BUFFER + 1];
    int busy[CROWD];

    memset(empty_lines, '\n', MORE_THAN_A_BUFFER);
    start();
    int quiet = client();
    for (int i = 0; i < CROWD; i++)
        busy[i] = client();
    hold();
    for (int i = 0; i < CROWD; i++) {
        say(busy[i], "work\nwork\nwork\nwork\nwork\n");
        say(busy[i], empty_lines);
        say(busy[i], "echo end\n");
    }
    say(quiet, "worked\n");
    go_on();
    ck_assert_int_le(read_number(quiet), 2 * CROWD);
    for (int i = 0; i < CROWD; i++) {
        expect(busy[i], "end\n");
        close(busy[i]);
    }
    ck_assert_int_eq(atomic_load(&worked_n), WORKS * CROWD);
    ck_assert_int_le(atomic_load(&most_in_turn), TURN_MAX);
    close(quiet);
    stop();
}

TEST(everybody_has_a_turn_before_anybody_has_two)
{
    enum { BUSY = 12, WORKS = 20 };
    int busy[BUSY];

    start();
    for (int i = 0; i < BUSY; i++)
        busy[i] = client();
    hold();
    for (int i = 0; i < BUSY; i++)
        say_often(busy[i], "work\nworked\n", WORKS);
    go_on();
    for (int i = 0; i < BUSY; i++) {
        for (int k = 0, before = 0; k < WORKS; k++) {
            int n = read_number(busy[i]);
            ck_assert_int_gt(n, before);
            ck_assert_int_le(n - before, 3 * BUSY); /* the first is said in the second turn */
            before = n;
        }
        close(busy[i]);
    }
    stop();
}

TEST(what_is_sent_meanwhile_is_answered_in_order_also_after_the_end)
{
    enum { LINES = 100 };
    char line[32];

    start();
    int fd = client();
    for (int i = 0; i < LINES; i++) {
        snprintf(line, sizeof(line), "work\necho %d\n", i);
        say(fd, line);
    }
    shutdown(fd, SHUT_WR);
    for (int i = 0; i < LINES; i++)
        ck_assert_int_eq(read_number(fd), i);
    char c;
    ck_assert_int_eq(recv(fd, &c, 1, 0), 0);
    close(fd);
    stop();
}

TEST(a_client_that_is_behind_is_read_no_further)
{
    enum { WORKS = 200, FLOOD = 1 << 20, READ_MAX = 5 * 64 * 1024 }; /* one receive */
    static char flood[FLOOD];

    memset(flood, '\n', FLOOD);
    atomic_store(&behind_until, WORKS);
    start();
    int fd = client();
    hold();
    say_often(fd, "work\n", WORKS);
    go_on();
    FIX_UNTIL(atomic_load(&worked_n) > 0);
    ssize_t sent = 0;
    while (atomic_load(&worked_n) < WORKS / 2) {
        ssize_t n = send(fd, flood, FLOOD, MSG_DONTWAIT);
        sent += n > 0 ? n : 0;
        fix_play_ms(5);
    }
    ck_assert_int_gt(sent, READ_MAX);
    say(fd, "echo end\n");
    expect(fd, "end\n");
    ck_assert_uint_gt(atomic_load(&read_while_behind), 0);
    ck_assert_uint_lt(atomic_load(&read_while_behind), READ_MAX);
    close(fd);
    stop();
}

TEST(nothing_is_pushed_into_a_reply_that_takes_several_turns)
{
    start();
    int reader = client(), teller = client(); /* who connected first is told */
    hold();
    say(reader, "parts 5\necho 1\n");
    say(teller, "work\ntell\nwork\ntell\n"); /* the reader has begun by then */
    go_on();
    expect(reader, "part\npart\npart\npart\npart\nhello\nhello\n1\n");
    close(reader);
    close(teller);
    stop();
}

TEST(who_waits_for_its_turn_is_not_idle)
{
    enum { BUSY = 40, LIMIT_S = 3 };
    int busy[BUSY];

    start();
    struct hs_net_tune tune = net_conf.tune;
    tune.client_timeout_s = LIMIT_S;
    hs_net_tune(net, &tune);
    for (int i = 0; i < BUSY; i++)
        busy[i] = client();
    hold();
    for (int i = 0; i < BUSY; i++)
        say(busy[i], "work\nwork\nwork\nwork\nwork\necho end\n");
    go_on();
    hold(); /* with most of it to be done */
    fix_play_ms(LIMIT_S * 1000 + 500);
    go_on();
    for (int i = 0; i < BUSY; i++) {
        expect(busy[i], "end\n");
        close(busy[i]);
    }
    stop();
}

TEST(who_waits_for_its_turn_can_be_closed)
{
    start();
    int leaves = client(), killed = client(), stopped = client();
    hold();
    say_often(leaves, "work\necho x\n", 20); /* these still run after its reset */
    say(killed, "work\nkill\nwork\necho never\n");
    say_often(stopped, "work\n", 2000);
    go_on();
    FIX_UNTIL(atomic_load(&worked_n) > 3);
    peer_reset(leaves);
    char c;
    ck_assert_int_le(recv(killed, &c, 1, 0), 0);
    FIX_UNTIL(atomic_load(&closed_n) == 2);
    stop();
    ck_assert_int_lt(atomic_load(&worked_n), 2000);
    close(killed);
    close(stopped);
}

/* Each packet takes a receive buffer; there are 64 for all clients of a reactor. */
TEST(who_sends_on_while_its_request_is_out_keeps_nobody_from_being_served)
{
    enum { PACKETS_N = 100 };
    static const char LINE[] = "echo more\n";

    start();
    int asker = peer_connect(client_port);
    say(asker, "ask x\n");
    FIX_UNTIL(asked_n == 1);
    uint64_t before = fix_count("bytes_in");
    for (uint64_t i = 1; i <= PACKETS_N; i++) {
        say(asker, LINE);
        FIX_WAIT(fix_count("bytes_in") == before + i * strlen(LINE), usleep(100));
    }
    int other = peer_connect(client_port);
    say(other, "echo served\n");
    expect(other, "served\n");
    answer(&asked[0]);
    expect(asker, "x\n");
    for (int i = 0; i < PACKETS_N; i++)
        expect(asker, "more\n");
    close(asker);
    close(other);
    stop();
}

FIXTURE(.timeout_s = 120);
