/* Whoever sends and is no member. */
/* test: group=compute jobs=quick,asan-nightly */
#include "core_solo.h"
#include "hs_test.h"

static struct solo s;

static void setup(void)
{
    solo_init(&s);
}

static void teardown(void)
{
    solo_fini(&s);
}

TEST(of_too_many_strangers_the_quietest_is_forgotten)
{
    uint32_t most = sizeof(s.core->strangers) / sizeof(s.core->strangers[0]);
    struct hs_hdr h = solo_hdr(1);

    solo_start(&s, solo_topo(1));
    struct hs_link l = solo_accept(&s);
    for (uint32_t i = 0; i <= most; i++) {
        if (i == most) { /* the first one is heard again: the second is the quietest now */
            memset(h.sender.hex, 'a', HS_ID_LEN);
            memcpy(h.sender.hex, "00", 2);
            solo_ping(&s, l, HS_MSG_PING, &h, NULL);
        }
        memset(h.sender.hex, 'a', HS_ID_LEN);
        h.sender.hex[0] = (char)('0' + i / 10);
        h.sender.hex[1] = (char)('0' + i % 10);
        s.now.mono.ms += 10;
        solo_ping(&s, l, HS_MSG_PING, &h, NULL);
    }
    ck_assert_uint_eq(s.core->strangers_n, most);
    for (uint32_t i = 0; i < most; i++)
        ck_assert(memcmp(s.core->strangers[i].id.hex, "01", 2) != 0);
}

TEST(a_stranger_without_a_bus_port_is_answered_and_not_dialed)
{
    struct hs_hdr h = solo_hdr(9);

    solo_start(&s, solo_topo(1));
    h.cport = 0;
    solo_ping(&s, solo_accept(&s), HS_MSG_MEET, &h, NULL);
    ck_assert_uint_eq(solo_sent(&s, HS_MSG_PONG), 1);
    ck_assert_uint_eq(s.core->nodes_n, 1);
    h.cport = 1;
    solo_ping(&s, solo_accept(&s), HS_MSG_MEET, &h, NULL);
    ck_assert_uint_eq(s.core->nodes_n, 2);
}

FIXTURE(.setup = setup, .teardown = teardown);
