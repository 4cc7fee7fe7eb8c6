/* linger.c - decides whether a published message waits, so that it shares a frame with others.
 *
 * A frame wakes every member. With broadcast-linger, a busy publisher therefore sends one frame per
 * that time. A node is busy once its messages have come more often than that for a few
 * milliseconds.
 */
#include "linger.h"

#include "hearsay/base.h"

enum {
    BUSY_CREDITS = 3, /* in units of broadcast-linger; a shorter burst never waits */
    CREDITS_MAX = 16, /* bridges the random gaps of a stream */
};

static bool is_busy(struct linger *l, int64_t now, int64_t linger_ms)
{
    if (now > l->offered_at) {
        int64_t left_ms = hs_max(l->credit_ms - (now - l->offered_at - 1), 0);
        l->credit_ms = hs_min(left_ms + linger_ms, CREDITS_MAX * linger_ms);
        l->offered_at = now;
    }
    return l->credit_ms > BUSY_CREDITS * linger_ms;
}

bool linger_holds(struct linger *l, int64_t now, int64_t linger_ms)
{
    return is_busy(l, now, linger_ms) && now < l->sent_at + linger_ms;
}
