/* check_core_member.c - the transition function of another member's state. */
/* test: group=compute jobs=quick,asan-nightly */
#include "fleet/detector/member.h"
#include "hs_test.h"

#include <signal.h>

TEST(a_suspicion_alone_takes_no_member_out_of_service)
{
    enum member_state state = member_next(MEMBER_ALIVE, MEMBER_IS_SUSPECTED);

    ck_assert(member_is_in_service(state));
    ck_assert(member_is_in_service(member_next(state, MEMBER_IS_OUT_OF_SIGHT)));
    ck_assert(!member_is_in_service(member_next(state, MEMBER_IS_OVERDUE)));
    ck_assert_int_eq(member_next(state, MEMBER_HAS_FAILED), MEMBER_FAILED);
}

TEST(only_a_steady_or_restarting_member_returns_to_service, .loops = MEMBER_STATES)
{
    enum member_state state = (enum member_state)_i;
    int last =
        state == MEMBER_UNKNOWN || member_is_settled(state) ? MEMBER_IS_DROPPED : MEMBER_HAS_FAILED;

    for (int event = MEMBER_IS_STEADY; event <= last && !member_is_in_service(state); event++)
        ck_assert_int_eq(member_is_in_service(member_next(state, (enum member_event)event)),
                         event == MEMBER_IS_STEADY || event == MEMBER_RESTARTS);
    ck_assert_int_eq(member_next(state, MEMBER_IS_STEADY), MEMBER_ALIVE);
    ck_assert_int_eq(member_next(state, MEMBER_LEAVES), MEMBER_LEFT);
}

TEST(a_verdict_without_a_suspicion_is_a_bug, .signal = SIGABRT)
{
    member_next(MEMBER_ALIVE, MEMBER_HAS_FAILED);
}
