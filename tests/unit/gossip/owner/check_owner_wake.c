/* For what the owner wakes a reactor: each wake-up costs a switch of threads, and in a
 * calm cluster those are a good part of what a heartbeat costs. */
/* test: group=waiting load=50 jobs=quick,asan,tsan */
#include "owner_world.h"

static bool sleeps(struct hs_wake *w)
{
    return atomic_load(&w->doze.asleep);
}

/* A frame was read and given back, and the turn in which that was is over. */
static void have_read(const struct hs_in *in)
{
    give(in);
    ck_assert_ptr_eq(get_frame(), in->frame.memory);
    WAIT_UNTIL(sleeps(&owner_wake));
}

TEST(a_reactor_is_woken_for_frames_only_while_connections_wait_for_them)
{
    struct hs_in in = frame_in();

    begin(NULL);
    hs_doze_begin(&reactor_wake.doze);
    have_read(&in);
    ck_assert(sleeps(&reactor_wake));
    atomic_store(&reactor_waits, true);
    have_read(&in);
    ck_assert(!sleeps(&reactor_wake));
    end();
}

static void send_one(const struct hs_event *ev, struct hs_actions *out)
{
    if (ev->type == HS_EV_RECV)
        add_send(out, 1, 100);
}

TEST(a_reactor_is_woken_for_what_it_is_to_send)
{
    struct hs_in in = frame_in();

    begin(send_one);
    hs_doze_begin(&reactor_wake.doze);
    have_read(&in);
    ck_assert(!sleeps(&reactor_wake));
    struct hs_out out = get();
    give_back(&out);
    end();
}

FIXTURE(.setup = setup, .teardown = teardown);
