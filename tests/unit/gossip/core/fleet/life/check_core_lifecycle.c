/* check_core_lifecycle.c - the decisions of the life cycle, at their boundaries. */
/* test: group=compute jobs=quick,asan-nightly */
#include "fleet/life/lifecycle.h"
#include "hs_test.h"

TEST(only_a_meet_brings_a_departed_node_back)
{
    for (int event = LIFE_LINKED; event <= LIFE_MEET; event++) {
        enum hs_life after_left = life_next(HS_LIFE_LEFT, (enum life_event)event);
        ck_assert_int_eq(after_left < HS_LIFE_LEAVING, event == LIFE_MEET);
        ck_assert_int_ge(life_next(HS_LIFE_LEAVING, (enum life_event)event), HS_LIFE_LEAVING);
    }
}

TEST(the_younger_clone_yields_unless_its_rival_is_down)
{
    struct life_rival rival = {.uptime_ms = 5999, .timeout_ms = 3000};
    ck_assert(life_yields(&rival));
    rival.uptime_ms++;
    ck_assert(!life_yields(&rival));
    rival.was_outbid = true;
    ck_assert(life_yields(&rival));
    rival.is_down = true;
    ck_assert(!life_yields(&rival));
}

TEST(a_member_that_others_may_have_reaped_is_not_trusted)
{
    ck_assert(life_admits_down(53999, 60000, 3000) && !life_admits_down(54000, 60000, 3000));
    ck_assert(life_admits_down(499, 1000, 3000) && !life_admits_down(500, 1000, 3000));
    ck_assert(!life_outlasts(53999, 60000, 3000) && life_outlasts(54000, 60000, 3000));
    ck_assert(!life_outlasts(2999, 1000, 3000) && life_outlasts(3000, 1000, 3000));
    ck_assert(life_admits_down(8999, 15000, 3000) && !life_admits_down(9000, 15000, 3000));
}
