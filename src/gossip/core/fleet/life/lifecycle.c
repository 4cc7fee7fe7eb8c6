/* lifecycle.c - the decisions of the life cycle. fleet.c and recv_life.c carry them out. */
#include "lifecycle.h"

enum {
    SKEW_TIMEOUTS = 2,  /* the largest disagreement about when a member went down */
    YOUNG_TIMEOUTS = 2, /* node timeouts of uptime after which a process keeps a contested ID */
};

enum hs_life life_next(enum hs_life life, enum life_event event)
{
    HS_ASSERT(life < HS_LIVES);
    switch (event) {
    case LIFE_LINKED:
        return life == HS_LIFE_JOINING ? HS_LIFE_MEMBER : life;
    case LIFE_ISOLATED:
        return life == HS_LIFE_MEMBER ? HS_LIFE_JOINING : life;
    case LIFE_LEAVE:
        return life == HS_LIFE_LEAVING || life == HS_LIFE_LEFT ? HS_LIFE_LEAVING : HS_LIFE_DRAINING;
    case LIFE_DRAINED:
        return life == HS_LIFE_DRAINING ? HS_LIFE_LEAVING : life;
    case LIFE_RELEASED:
        return life == HS_LIFE_LEAVING ? HS_LIFE_LEFT : life;
    case LIFE_RESET:
        return HS_LIFE_LEFT;
    case LIFE_MEET:
        return life == HS_LIFE_LEFT ? HS_LIFE_JOINING : life;
    }
    return life;
}

/* A rival that is down is no clone, but an earlier run of this node whose clock was ahead. */
bool life_yields(const struct life_rival *rival)
{
    return !rival->is_down &&
           (rival->was_outbid || rival->uptime_ms < YOUNG_TIMEOUTS * rival->timeout_ms);
}

int64_t life_skew_ms(int64_t reap_after_ms, int64_t timeout_ms)
{
    int64_t ms = SKEW_TIMEOUTS * timeout_ms;

    return ms < reap_after_ms / 2 ? ms : reap_after_ms / 2;
}

bool life_admits_down(int64_t down_ms, int64_t reap_after_ms, int64_t timeout_ms)
{
    return down_ms + life_skew_ms(reap_after_ms, timeout_ms) < reap_after_ms;
}

bool life_outlasts(int64_t stall_ms, int64_t reap_after_ms, int64_t timeout_ms)
{
    return stall_ms >= timeout_ms && !life_admits_down(stall_ms, reap_after_ms, timeout_ms);
}
