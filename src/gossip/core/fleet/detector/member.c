/* member.c - the transition function of another member's state. */
#include "member.h"

enum member_state member_next(enum member_state state, enum member_event event)
{
    HS_ASSERT(state < MEMBER_STATES);
    HS_ASSERT(event <= MEMBER_IS_DROPPED || state != MEMBER_UNKNOWN); /* a record comes first */
    HS_ASSERT(event <= MEMBER_IS_DROPPED || !member_is_settled(state));
    HS_ASSERT(event <= MEMBER_IS_SUSPECTED || state != MEMBER_ALIVE); /* a suspicion comes first */
    switch (event) {
    case MEMBER_IS_STEADY:
        return MEMBER_ALIVE;
    case MEMBER_IS_UNSTEADY:
        return MEMBER_UNSTABLE;
    case MEMBER_WAS_DOWN:
        return member_is_in_service(state) ? state : MEMBER_SILENT;
    case MEMBER_LEAVES:
        return MEMBER_LEFT;
    case MEMBER_RESTARTS:
        return MEMBER_RESTARTING;
    case MEMBER_IS_DROPPED:
        return MEMBER_UNKNOWN;
    case MEMBER_IS_SUSPECTED:
        return state == MEMBER_ALIVE ? MEMBER_SUSPECT : state;
    case MEMBER_IS_OVERDUE:
        return MEMBER_SILENT;
    case MEMBER_IS_OUT_OF_SIGHT:
        if (state == MEMBER_UNSTABLE)
            return state; /* it stays in the reserve */
        return member_is_in_service(state) ? MEMBER_KEPT : MEMBER_SILENT;
    case MEMBER_MISSES_GRACE:
    case MEMBER_HAS_FAILED:
        return MEMBER_FAILED;
    }
    return state;
}
