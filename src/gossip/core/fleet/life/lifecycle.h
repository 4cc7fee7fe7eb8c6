/* lifecycle.h - the life cycle of a fleet member, as pure functions (docs/internals/fleet.md). */
#ifndef HEARSAY_CORE_LIFECYCLE_H
#define HEARSAY_CORE_LIFECYCLE_H

#include "hearsay/topo.h"

enum life_event {
    LIFE_LINKED,   /* a member exchanges records with this node */
    LIFE_ISOLATED, /* no member exchanges records with this node */
    LIFE_LEAVE,    /* SIGTERM or HEARSAY LEAVE */
    LIFE_DRAINED,  /* other nodes have the published messages, or the wait is over */
    LIFE_RELEASED, /* a remaining member has acknowledged the leave, or the wait is over */
    LIFE_RESET,    /* CLUSTER RESET */
    LIFE_MEET,     /* an operator's CLUSTER MEET, from either side */
};

enum hs_life life_next(enum hs_life life, enum life_event event);

/* The evidence that another process has written a record with this node's ID. */
struct life_rival {
    bool is_down;      /* the record announces a leave, or has a suspect or failed status */
    bool was_outbid;   /* this node has already replaced a record of that process */
    int64_t uptime_ms; /* at the present address */
    int64_t timeout_ms;
};

/* Whether this node takes a new ID. */
bool life_yields(const struct life_rival *rival);

/* The most by which nodes disagree on when a member went down. */
int64_t life_skew_ms(int64_t reap_after_ms, int64_t timeout_ms);

/* Whether an unknown member that has been down for down_ms may still be added. */
bool life_admits_down(int64_t down_ms, int64_t reap_after_ms, int64_t timeout_ms);

/* Whether the fleet may have reaped a member during a stall of this node. */
bool life_outlasts(int64_t stall_ms, int64_t reap_after_ms, int64_t timeout_ms);

#endif
