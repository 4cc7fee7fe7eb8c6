/* Where the core's actions go when a reactor takes nothing, what becomes of dials, and who is let
 * in at the bus. */
/* test: group=waiting load=25 jobs=quick,asan,tsan */
#include "owner_world.h"

#include <fcntl.h>

static void send_many(const struct hs_event *ev, struct hs_actions *out)
{
    for (int i = 0; ev->type == HS_EV_RECV && i < ACTIONS; i++)
        add_send(out, 9, 16);
}

TEST(a_link_whose_reactor_takes_nothing_is_closed_once)
{
    /* While anything waits the owner takes nothing from this reactor: ticks and
     * other reactors' events are what fills the queue. So it is stepped by hand. */
    script = send_many;
    struct hs_event ev = {.type = HS_EV_RECV, .recv.link = {7, 3}};
    while (owner->counters[HS_OWNER_OVERFLOWS] == 0)
        owner_step(owner, &ev);
    owner_step(owner, &ev);
    ck_assert_uint_eq(owner->counters[HS_OWNER_OVERFLOWS], 1);
    uint32_t closes = 0;
    struct hs_out out;
    do {
        owner_port_flush(&owner->ports[0]);
        out.kind = HS_OUT_SEND;
        while (hs_out_ring_pop(&out_ring, &out)) {
            closes += out.kind == HS_OUT_CLOSE;
            ck_assert(out.kind != HS_OUT_CLOSE ||
                      (out.close.conn.ix == 9 && out.close.conn.gen == 1));
        }
    } while (owner_port_is_blocked(&owner->ports[0]));
    ck_assert_uint_eq(closes, 1);
}

static void dial_on_frame(const struct hs_event *ev, struct hs_actions *out)
{
    if (ev->type == HS_EV_DIAL_FAILED) {
        ck_assert_uint_eq(ev->dial_failed.dial.node, 11);
        ck_assert_uint_eq(ev->dial_failed.dial.gen, 513);
    }
    if (ev->type != HS_EV_RECV)
        return;
    struct hs_action *a = add(out, HS_ACT_CONNECT);
    a->connect.dial = (struct hs_dial){.node = 11, .gen = 513};
    a->connect.port = 17001;
    a->connect.ip_size = 10;
    memcpy(out->bytes, "127.0.0.1", 10);
    out->bytes_n = 10;
}

TEST(a_dial_carries_address_and_name_and_its_failure_brings_the_name_back)
{
    begin(dial_on_frame);
    struct hs_in in = frame_in();
    give(&in);
    struct hs_out out = get();
    ck_assert_int_eq(out.kind, HS_OUT_DIAL);
    ck_assert_str_eq((const char *)out.dial.chunk->bytes + out.dial.ip_off, "127.0.0.1");
    ck_assert_uint_eq(out.dial.port, 17001);
    give_back(&out);
    struct hs_in failed = {.kind = HS_IN_DIAL_FAILED, .dial_failed.id = out.dial.id};
    give(&failed);
    wait_for(&steps[HS_EV_DIAL_FAILED], 1);
    end();
}

TEST(while_entries_wait_for_a_reactor_nothing_is_taken_from_it)
{
    script = send_many;
    struct hs_event ev = {.type = HS_EV_RECV, .recv.link = {7, 3}};
    owner_step(owner, &ev);
    ck_assert(owner_port_is_blocked(&owner->ports[0]));
    uint64_t before = atomic_load(&steps[HS_EV_RECV]);
    begin(send_many);
    struct hs_in in = frame_in();
    give(&in);
    usleep(50000);
    ck_assert_uint_eq(atomic_load(&steps[HS_EV_RECV]), before);
    struct hs_out out;
    for (int ms = 0; atomic_load(&steps[HS_EV_RECV]) == before; ms++) {
        ck_assert_int_lt(ms, WAIT_MS);
        while (hs_out_ring_pop(&out_ring, &out))
            give_back(&out);
        usleep(1000);
    }
    end();
}

static void fill_then_dial(const struct hs_event *ev, struct hs_actions *out)
{
    if (ev->type == HS_EV_RECV)
        for (uint32_t i = 0; i < LINKS && out->n < ACTIONS; i++)
            add_send(out, i, 16);
    if (ev->type == HS_EV_COMMAND)
        dial_on_frame(&(struct hs_event){.type = HS_EV_RECV}, out);
    if (ev->type == HS_EV_DIAL_FAILED)
        dial_on_frame(ev, out);
}

TEST(a_dial_without_room_fails_and_the_core_hears_of_it)
{
    script = fill_then_dial;
    struct hs_event fill = {.type = HS_EV_RECV, .recv.link = {7, 3}},
                    dial = {.type = HS_EV_COMMAND, .cmd = &(struct hs_cmd){.type = HS_CMD_MEET}};
    while (owner->counters[HS_OWNER_OVERFLOWS] == 0)
        owner_step(owner, &fill);
    owner_step(owner, &dial);
    owner_step(owner, &dial);
    ck_assert_uint_eq(owner->counters[HS_OWNER_REFUSALS], 2);
    ck_assert_uint_eq(atomic_load(&steps[HS_EV_DIAL_FAILED]), 0);
    begin(fill_then_dial);
    struct hs_out out;
    for (int ms = 0; atomic_load(&steps[HS_EV_DIAL_FAILED]) < 2; ms++) {
        ck_assert_int_lt(ms, WAIT_MS);
        while (hs_out_ring_pop(&out_ring, &out))
            give_back(&out);
        usleep(1000);
    }
    while (hs_out_ring_pop(&out_ring, &out))
        give_back(&out);
    end();
}

TEST(an_accepted_connection_is_sent_to_its_reactor)
{
    begin(NULL);
    struct hs_conn_up *up = hs_alloc(sizeof(*up));
    strcpy(up->peer_ip, "127.0.0.1");
    struct hs_in in = {.kind = HS_IN_ACCEPTED,
                       .accepted.about = up,
                       .accepted.listener = HS_LISTEN_BUS,
                       .accepted.fd = 12345};
    give(&in);
    struct hs_out out = get();
    ck_assert_int_eq(out.kind, HS_OUT_ADOPT);
    ck_assert_int_eq(out.adopt.fd, 12345);
    ck_assert_uint_eq(out.adopt.listener, HS_LISTEN_BUS);
    end();
}

/* A descriptor that shows whether somebody closed it. */
static bool is_adopted(const char *peer_ip, const char *local_ip)
{
    int ends[2];
    ck_assert_int_eq(pipe(ends), 0);
    struct hs_conn_up *up = hs_alloc(sizeof(*up));
    snprintf(up->peer_ip, sizeof(up->peer_ip), "%s", peer_ip);
    snprintf(up->local_ip, sizeof(up->local_ip), "%s", local_ip);
    uint64_t denied = owner->counters[HS_OWNER_BUS_DENIED];
    struct hs_in in = {.kind = HS_IN_ACCEPTED,
                       .accepted.about = up,
                       .accepted.listener = HS_LISTEN_BUS,
                       .accepted.fd = ends[1]};
    owner_adopt(owner, &in);
    struct hs_out out;
    bool adopted = hs_out_ring_pop(&out_ring, &out);
    ck_assert_int_eq(fcntl(ends[1], F_GETFD) >= 0, adopted);
    ck_assert_uint_eq(owner->counters[HS_OWNER_BUS_DENIED] - denied, !adopted);
    if (adopted)
        close(ends[1]);
    close(ends[0]);
    return adopted;
}

TEST(a_bus_connection_is_adopted_only_from_where_bus_allow_says)
{
    static const char *const near[] = {"127.0.0.1",   "::1",        "10.1.2.3", "172.31.0.9",
                                       "192.168.1.1", "100.64.0.1", "fd00::7",  "fe80::1"};
    static const char *const far[] = {"8.8.8.8", "172.32.0.1", "2001:db8::1", ""};
    for (size_t i = 0; i < sizeof(near) / sizeof(near[0]); i++)
        ck_assert_msg(is_adopted(near[i], "9.9.9.9"), "%s", near[i]);
    for (size_t i = 0; i < sizeof(far) / sizeof(far[0]); i++)
        ck_assert_msg(!is_adopted(far[i], "9.9.9.9"), "%s", far[i]);
    ck_assert(is_adopted("9.9.9.9", "9.9.9.9")); /* from this very host */

    char why[256];
    const char *list = "8.8.8.0/24 2001:db8::/32";
    ck_assert_int_eq(hs_conf_set(&owner->conf, hs_conf_find("bus-allow", 9), list, strlen(list),
                                 why, sizeof(why)),
                     0);
    ck_assert(is_adopted("8.8.8.8", "9.9.9.9") && is_adopted("2001:db8::1", "9.9.9.9"));
    ck_assert(is_adopted("127.0.0.1", "9.9.9.9") && is_adopted("::1", "9.9.9.9"));
    ck_assert(!is_adopted("8.8.9.8", "9.9.9.9") && !is_adopted("10.1.2.3", "9.9.9.9"));
}

FIXTURE(.setup = setup, .teardown = teardown, .timeout_s = 120);
