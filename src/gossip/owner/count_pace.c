/* count_pace.c - the pause after a count grows with the fleet, and with the members that ask.
 *
 * Every member sees every ask. The members can thus share one budget without further messages.
 */
#include "count_pace.h"

#include <string.h>

enum {
    MEMBER_US = 20,  /* one member's counts cause at most 50,000 confirmations per second */
    ASKER_US = 2000, /* many members together start about 500 counts per second */
    BURST_MS = 1000, /* the pauses of this time are forgiven, so an occasional count never waits */
    WINDOW_MS_MIN = 1000,
};

/* A window spans two pauses, so it sees each member that polls. */
static void follow_window(struct count_pace *p, hs_mono now)
{
    int64_t window_ms = hs_max(WINDOW_MS_MIN, 2 * p->pause_us / HS_US_PER_MS);

    if (now.ms < p->window_ends_ms)
        return;
    p->earlier_askers_n = now.ms < p->window_ends_ms + window_ms ? p->askers_n : 0;
    p->askers_n = 0;
    p->window_ends_ms = now.ms + window_ms;
    memset(p->askers, 0, sizeof(p->askers));
}

void count_pace_note_asker(struct count_pace *p, hs_mono now, uint64_t key)
{
    uint8_t *byte = &p->askers[key / 8 % sizeof(p->askers)], bit = (uint8_t)(1U << key % 8);

    follow_window(p, now);
    p->askers_n += (*byte & bit) == 0;
    *byte |= bit;
}

bool count_pace_allows(const struct count_pace *p, hs_mono now)
{
    return p->paid_us <= (now.ms + BURST_MS) * HS_US_PER_MS;
}

void count_pace_charge(struct count_pace *p, hs_mono now, uint32_t members_n)
{
    follow_window(p, now);
    int64_t others_n = hs_max(p->askers_n, p->earlier_askers_n) - 1;

    p->pause_us = hs_max((int64_t)members_n * MEMBER_US, others_n * ASKER_US);
    p->paid_us = hs_max(p->paid_us, now.ms * HS_US_PER_MS) + p->pause_us;
}
