/* meeting_state.h - an operator's MEET that has not taken effect yet (meeting.c). */
#ifndef HEARSAY_CORE_MEETING_STATE_H
#define HEARSAY_CORE_MEETING_STATE_H

#include "hearsay/wire.h"

struct meeting {
    struct hs_node_id partner;
    int64_t repeat_at; /* mono ms; 0 if no MEET is pending */
    int64_t poll_at;   /* mono ms before which the peers are not counted again */
    int64_t free_at;   /* mono ms of the MEET, or of the end of this node's known bans */
    bool knows_ban;
};

#endif
