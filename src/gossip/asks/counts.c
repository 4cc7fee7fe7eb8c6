/* counts.c - decides whether a count replies, asks again or fails (counts.h). */
#include "hearsay/counts.h"

#include "hearsay/asks.h"

int64_t hs_count_patience_ms(int64_t node_timeout_ms)
{
    return hs_max(HS_COUNT_PATIENCE_MS, HS_COUNT_PATIENCE_TIMEOUTS * node_timeout_ms);
}

struct hs_count hs_count_begin(hs_mono now, int64_t node_timeout_ms)
{
    return (struct hs_count){.asks_at = now.ms,
                             .fails_at = now.ms + hs_count_patience_ms(node_timeout_ms),
                             .timeout_ms = HS_COUNT_TIMEOUT_MS};
}

/* An ask that has timed out doubles the timeout, so that a slow member's answer counts in the end.
 */
static uint16_t next_timeout_ms(const struct hs_count *count, hs_mono now)
{
    bool has_timed_out = now.ms >= count->asks_at + count->timeout_ms;
    int64_t ms =
        hs_min((has_timed_out ? 2 : 1) * (int64_t)count->timeout_ms, HS_ASK_TIMEOUT_MS_MAX);

    return (uint16_t)hs_max(hs_min(ms, count->fails_at - now.ms), HS_COUNT_TIMEOUT_MS);
}

enum hs_count_step hs_count_next(struct hs_count *count, hs_mono now,
                                 const struct hs_count_cover *cover)
{
    bool has_silent = cover->silent_n > 0;

    if (!has_silent && (cover->new_n == 0 || count->repeats_n == HS_COUNT_REPEATS_MAX))
        return HS_COUNT_REPLIES;
    if (has_silent && now.ms >= count->fails_at)
        return HS_COUNT_FAILS;
    count->repeats_n += !has_silent;
    count->timeout_ms = next_timeout_ms(count, now);
    count->asks_at = now.ms + (has_silent ? HS_COUNT_PAUSE_MS : 0);
    return HS_COUNT_ASKS_AGAIN;
}
