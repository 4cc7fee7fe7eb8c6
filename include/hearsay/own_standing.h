/* own_standing.h - a node's standing in its fleet, and what each standing allows. */
#ifndef HEARSAY_OWN_STANDING_H
#define HEARSAY_OWN_STANDING_H

#include <stdbool.h>

/* core/fleet/life/own_standing.c has the transitions. Outside a fleet, a node is a member. */
enum hs_own_standing {
    HS_OWN_MEMBER,   /* it has had a link, or has founded the fleet */
    HS_OWN_STARTING, /* neither has happened in its first seconds */
    HS_OWN_UNJOINED, /* neither has happened since */
    HS_OWN_CUT_OFF,  /* a member that may not hear half or more of its fleet */
    HS_OWN_LEFT,     /* after a leave or a reset, while the process keeps running */
};

/* What a standing allows. All but a PUBLISH also needs the member list. */
struct hs_rights {
    bool publishes, asks;
    bool denies; /* it may say that a service has no instance */
    bool is_ready;
    bool is_apart; /* it tells its clients that it may miss messages and changes */
};

static inline struct hs_rights hs_rights_of(enum hs_own_standing standing)
{
    static const struct hs_rights rights[] = {
        [HS_OWN_MEMBER] = {.publishes = true, .asks = true, .denies = true, .is_ready = true},
        [HS_OWN_STARTING] = {0}, /* a PUBLISH waits for the next standing */
        [HS_OWN_UNJOINED] = {.is_apart = true},
        [HS_OWN_CUT_OFF] =
            {.publishes = true, .asks = true, .denies = true, .is_ready = true, .is_apart = true},
        [HS_OWN_LEFT] = {0},
    };

    return rights[standing];
}

#endif
