/* The end of the owner: what is saved, who is told, and that nobody is left without an answer. */
/* test: group=waiting load=50 jobs=quick,asan,tsan */
#include "owner_world.h"

TEST(a_stop_saves_once_more_and_tells_the_reactors)
{
    begin(NULL);
    wait_for(&submitted, 1);
    end();
    ck_assert_uint_eq(atomic_load(&submitted), 2);
    ck_assert(atomic_load(&submitted_sync));
    ck_assert_int_eq(get().kind, HS_OUT_STOP);
}

TEST(a_shutdown_is_passed_on_and_answered_at_the_stop)
{
    begin(NULL);
    struct hs_request req = {.kind = HS_REQ_SHUTDOWN, .conn = {1, 1}};
    struct hs_in in = {.kind = HS_IN_REQUEST, .request.conn = {1, 1}, .request.ptr = &req};
    give(&in);
    WAIT_UNTIL(atomic_load(&shutdowns) > 0);
    ck_assert_uint_eq(hs_out_ring_size(&out_ring), 0);
    end();
    ck_assert_int_eq(get().kind, HS_OUT_REPLY);
    ck_assert_int_eq(get().kind, HS_OUT_STOP);
}

/* None of them is answered within its step, and the ring is too short for all answers. */
TEST(what_waits_in_the_core_is_refused_before_the_stop_is_told)
{
    enum { ASKED = 3 * SLOTS };
    static struct hs_request reqs[ASKED];
    begin(NULL);
    for (uint32_t i = 0; i < ASKED; i++) {
        reqs[i] = (struct hs_request){.kind = HS_REQ_COMMAND, .conn = {1, 1}};
        struct hs_in in = {.kind = HS_IN_REQUEST, .request.conn = {1, 1}, .request.ptr = &reqs[i]};
        give(&in);
    }
    wait_for(&steps[HS_EV_COMMAND], ASKED);
    hs_owner_stop(owner);
    for (uint32_t i = 0; i < ASKED; i++) {
        struct hs_out out = get();
        ck_assert_int_eq(out.kind, HS_OUT_REPLY);
        ck_assert_int_eq(((struct hs_request *)out.reply.request)->err, HS_CMD_ERR_STOPPING);
    }
    for (uint32_t i = 0; i < ASKED; i++)
        ck_assert_int_eq(reqs[i].err, HS_CMD_ERR_STOPPING);
    ck_assert_int_eq(get().kind, HS_OUT_STOP);
    end();
}

FIXTURE(.setup = setup, .teardown = teardown, .timeout_s = 120);
