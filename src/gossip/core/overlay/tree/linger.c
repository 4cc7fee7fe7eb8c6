/* linger.c - decides whether a member is busy, so that broadcast-linger applies.
 *
 * A wait pays only if it joins several events. A member is therefore busy with a kind of event
 * while such events come more often than once per period. The measure is a leaky bucket, whose
 * level is a time. Own messages and received runs have a bucket each, because a crash loses an own
 * message that waits, and other members' traffic must not cause that.
 *
 * A busy member takes in its work once per period. Its own messages wait in tree_batch.c, until the
 * period ends or the batch is full. The runs of other members wait in their sockets
 * (reactor/bus/read_pause.c). Each process has its own phase, because members with the same phase
 * would make each hop wait a whole period instead of half a period on average.
 */
#include "linger.h"

#include "hearsay/base.h"

enum {
    US_PER_MS = 1000,
    EVENTS_PER_MS_MAX = 3, /* with BUSY_PERIODS: a burst of up to 3 ms never makes a member busy */
    BUSY_PERIODS = 8,
    LEVEL_PERIODS_MAX = 24, /* bridges the random gaps of a stream */
};

void linger_count(struct linger *l, int64_t now, int64_t period_ms, uint32_t phase)
{
    int64_t now_us = now * US_PER_MS;

    l->counted_n = now == l->counted_at ? l->counted_n + 1 : 1;
    l->counted_at = now;
    if (period_ms == 0 || l->counted_n > EVENTS_PER_MS_MAX)
        return;
    l->drained_at_us = hs_min(hs_max(l->drained_at_us, now_us) + period_ms * HS_BUSY_EVENT_US,
                              now_us + LEVEL_PERIODS_MAX * period_ms * US_PER_MS);
    int64_t idle_at = l->drained_at_us / US_PER_MS - BUSY_PERIODS * period_ms;

    l->busy_until = idle_at > now ? idle_at + period_ms - 1 - (idle_at - 1 + phase) % period_ms : 0;
}
