/* member.h - the state of another fleet member, as a pure function (docs/internals/fleet.md). */
#ifndef HEARSAY_CORE_MEMBER_H
#define HEARSAY_CORE_MEMBER_H

#include "hearsay/base.h"

/* Checkpoints store these values, so a new state goes last. */
enum member_state {
    MEMBER_UNKNOWN,  /* no record has arrived, so the fleet's detector does not cover the member */
    MEMBER_ALIVE,    /* shown as ok */
    MEMBER_SUSPECT,  /* shown as ok: a reply is missing, but nothing confirms a failure */
    MEMBER_KEPT,     /* shown as pfail, but kept in service, because this node may be at fault */
    MEMBER_SILENT,   /* shown as pfail: the suspicion has lasted, and no verdict has come */
    MEMBER_UNSTABLE, /* shown as pfail: the member runs, but holds itself down */
    MEMBER_FAILED,
    MEMBER_LEFT,
    MEMBER_RESTARTING, /* shown as ok: the process has ended, and its services keep running */
    MEMBER_STATES
};

enum member_event {
    MEMBER_IS_STEADY,    /* a new record, or a reply that ends this node's own doubt */
    MEMBER_IS_UNSTEADY,  /* the same, and the record announces a hold */
    MEMBER_WAS_DOWN,     /* a new record, whose member has been suspected for long already */
    MEMBER_LEAVES,       /* a final record */
    MEMBER_RESTARTS,     /* a final record with a grace */
    MEMBER_MISSES_GRACE, /* that grace has ended, and the member counts as lost */
    MEMBER_IS_DROPPED,   /* the member was removed, or a stub has replaced its record */
    MEMBER_IS_SUSPECTED,
    MEMBER_IS_OVERDUE,      /* no verdict can be expected */
    MEMBER_IS_OUT_OF_SIGHT, /* the same, while this node is cut off or unhealthy */
    MEMBER_HAS_FAILED,      /* the observers' verdict */
};

enum member_state member_next(enum member_state state, enum member_event event);

/* Whether the member's instances get traffic. */
static inline bool member_is_in_service(enum member_state state)
{
    return state == MEMBER_ALIVE || state == MEMBER_SUSPECT || state == MEMBER_KEPT ||
           state == MEMBER_RESTARTING;
}

/* Whether an answer may have the member's instances, if only as a reserve. */
static inline bool member_may_be_listed(enum member_state state)
{
    return member_is_in_service(state) || state == MEMBER_UNSTABLE;
}

/* Whether only a new record can change the state. */
static inline bool member_has_ended(enum member_state state)
{
    return state == MEMBER_FAILED || state == MEMBER_LEFT;
}

/* Whether the member has said that its process ends. */
static inline bool member_has_signed_off(enum member_state state)
{
    return state == MEMBER_LEFT || state == MEMBER_RESTARTING;
}

/* Whether the detector has nothing to find out about the member's current record. */
static inline bool member_is_settled(enum member_state state)
{
    return member_has_ended(state) || state == MEMBER_RESTARTING;
}

#endif
