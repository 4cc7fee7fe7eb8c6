/* Handshakes that failed here and not there: the other end takes itself for a member. */
/* test: group=compute jobs=quick,asan-nightly */
#include "core_solo.h"
#include "hs_test.h"

static struct solo s;

static void setup(void)
{
    solo_init(&s);
    solo_start(&s, solo_topo(1));
}

static void teardown(void)
{
    solo_fini(&s);
}

/* At 127.0.0.9, from where solo_accept()'s connections come. */
static void meet_many_in_vain(uint16_t first_cport, uint16_t n)
{
    struct hs_cmd cmd = {.type = HS_CMD_MEET, .meet.ip = "127.0.0.9", .meet.port = 7000};

    for (cmd.meet.cport = first_cport; cmd.meet.cport < first_cport + n; cmd.meet.cport++)
        ck_assert_int_eq(solo_command(&s, cmd), HS_CMD_OK);
    for (int64_t ms = 0; ms <= s.conf.node_timeout_ms + 2 * TICK_MS; ms += TICK_MS)
        solo_tick(&s, TICK_MS);
    ck_assert_uint_eq(s.core->nodes_n, 1);
}

static void meet_in_vain(uint16_t cport)
{
    meet_many_in_vain(cport, 1);
}

/* Node i, which is no member, pings us. Is it connected to? */
static bool is_met(uint32_t i)
{
    struct hs_hdr h = solo_hdr(i);
    uint32_t before = s.core->handshakes_n;

    solo_ping(&s, solo_accept(&s), HS_MSG_PING, &h, NULL);
    return s.core->handshakes_n > before;
}

TEST(a_stranger_where_a_handshake_failed_gets_another_one)
{
    ck_assert(!is_met(3)); /* nobody asked for it */
    meet_in_vain(17003);
    ck_assert(!is_met(4)); /* on another port */
    ck_assert(is_met(3));
    ck_assert(!is_met(3)); /* one is under way */
}

TEST(not_for_ever_since_another_cluster_may_be_there)
{
    meet_in_vain(17003);
    solo_tick(&s, 10 * 60 * 1000 + 1);
    ck_assert(!is_met(3));
}

TEST(not_if_it_was_forgotten_meanwhile)
{
    meet_in_vain(17003);
    core_blacklist_add(s.core, solo_id(3).hex, 60000);
    ck_assert(!is_met(3));
}

TEST(not_after_a_reset)
{
    meet_in_vain(17003);
    ck_assert_int_eq(solo_command(&s, (struct hs_cmd){.type = HS_CMD_RESET}), HS_CMD_OK);
    ck_assert(!is_met(3));
}

TEST(of_many_failed_handshakes_the_last_ones_are_kept)
{
    s.core->conf.node_timeout_ms = s.conf.node_timeout_ms = 1000; /* all within ten minutes */
    meet_in_vain(17001);
    for (uint16_t i = 0; i < FAILED_HANDSHAKES_MAX; i += 16)
        meet_many_in_vain((uint16_t)(17002 + i), 16);
    ck_assert(!is_met(1));
    ck_assert(is_met(2));
    ck_assert(is_met(FAILED_HANDSHAKES_MAX + 1));
}

FIXTURE(.setup = setup, .teardown = teardown);
