/* Reactors compare gossip with the table that the owner published last. */
/* test: group=alone jobs=nightly,asan,tsan */
#include "net_fixture.h"

enum { ENTRIES = 3, LEN = HS_HDR_LEN + ENTRIES * HS_GOSSIP_LEN, NOW_S = 1700000000, PEERS = 8 };

static uint8_t frame[LEN];
static uint32_t newest; /* generation */

static const uint8_t *id_at(uint32_t i)
{
    return frame + HS_HDR_LEN + (size_t)i * HS_GOSSIP_LEN;
}

static void build_ping(void)
{
    hs_wire_build_hdr(frame, &(struct hs_hdr){.myip = ""});
    for (size_t i = 0; i < ENTRIES; i++) {
        struct hs_gossip g = {.pong_received = NOW_S, .ip = "", .flags = HS_NODE_MASTER};
        memset(g.id.hex, (int)('a' + i), HS_ID_LEN);
        hs_wire_put_gossip(frame + HS_HDR_LEN + i * HS_GOSSIP_LEN, &g);
    }
    hs_wire_finish(frame, HS_MSG_PING, ENTRIES, 0, LEN);
}

/* Each generation lacks another node. */
static void publish(void)
{
    struct hs_prefilter_table *t = hs_alloc(hs_prefilter_table_size(ENTRIES));

    newest++;
    hs_prefilter_table_init(t, &(struct hs_prefilter_table_opts){ENTRIES, newest, NOW_S, newest});
    for (uint32_t i = 0; i < ENTRIES; i++)
        if (i != newest % ENTRIES)
            hs_prefilter_table_add(t, hs_prefilter_id_hash(newest, id_at(i)), NOW_S);
    ck_assert(hs_net_publish_table(net, t));
}

static uint32_t oldest; /* generation that a frame may have been parsed with */

static void check_parsed(struct hs_in *in)
{
    uint32_t generation = in->frame.parsed.generation;

    ck_assert(generation >= oldest && generation <= newest);
    ck_assert_uint_eq(in->frame.parsed.marks[0], generation == 0 ? 0 : 1U << generation % ENTRIES);
    fix_give_back(in);
}

TEST(tables_are_replaced_while_reactors_read_them)
{
    int fds[PEERS];

    build_ping();
    net_conf.reactors = 2;
    fix_create();
    fix_start();
    on_frame = check_parsed;
    for (int i = 0; i < PEERS; i++)
        fds[i] = peer_connect_from(i % 2 == 0 ? "127.0.0.1" : "127.0.0.2", bus_port);
    for (uint32_t round = 1; round <= 200; round++) {
        oldest = newest;
        for (int i = 0; i < PEERS; i++) {
            peer_write(fds[i], frame, LEN);
            if (round > 1) /* the first round has no table */
                publish();
        }
        FIX_UNTIL(seen.frames_n == round * PEERS);
    }
    for (int i = 0; i < PEERS; i++)
        close(fds[i]);
    fix_stop();
}

/* The reactor has no timer for minutes, so a batch that it kept to itself would stay unnoticed. */
TEST(the_owner_is_woken_when_a_burst_of_heartbeats_ends)
{
    enum { BURST = 10 };

    build_ping();
    net_conf.tune.dial_timeout_ms = 1000 * 1000;
    net_ops.turn = fix_hold_up;
    fix_create();
    fix_start();
    int fd = peer_connect(bus_port);
    FIX_UNTIL(seen.up_n == 1);
    fix_hold();
    fix_let_go();
    fix_hold(); /* the wake-up for the link has been posted */
    for (int i = 0; i < BURST; i++)
        peer_write(fd, frame, LEN);
    hs_wake_clear(&owner_wake);
    hs_doze_begin(&owner_wake.doze);
    fix_let_go();
    ck_assert_int_eq(poll(&(struct pollfd){.fd = owner_wake.fd, .events = POLLIN}, 1, 10000), 1);
    hs_doze_end(&owner_wake.doze);
    FIX_UNTIL(seen.frames_n == BURST);
    close(fd);
    fix_stop();
}

FIXTURE(.setup = fix_conf, .timeout_s = 120);
