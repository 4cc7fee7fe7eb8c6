/* slack.h - how much longer than until something is due a reactor may sleep.
 *
 * Where a frame comes every few milliseconds, what is due can be done in the turn of the next one.
 * That spares a wake-up; and a timer that ends before the kernel's own tick is written to the
 * hardware for every sleep, which is dear in a virtual machine.
 *
 * Bound: if frames stop coming, something is done SLACK_MS late.
 */
#ifndef NET_SLACK_H
#define NET_SLACK_H

#include <stdint.h>

enum {
    SLACK_MS = 5,       /* more than a tick of a kernel with 250 Hz */
    SLACK_PAST_MS = 32, /* of so many milliseconds, */
    SLACK_BUSY_MS = 12, /* so many must have had a frame */
};

struct slack {
    int64_t frame_ms; /* when the last one came */
    uint32_t busy;    /* bit n: one came n ms before that */
};

static inline uint32_t slack_busy(const struct slack *s, int64_t now_ms)
{
    int64_t ms = now_ms - s->frame_ms;

    return ms < SLACK_PAST_MS ? s->busy << ms : 0;
}

static inline void slack_frame_came(struct slack *s, int64_t now_ms)
{
    *s = (struct slack){.frame_ms = now_ms, .busy = slack_busy(s, now_ms) | 1};
}

static inline int64_t slack_ms(const struct slack *s, int64_t now_ms)
{
    return __builtin_popcount(slack_busy(s, now_ms)) >= SLACK_BUSY_MS ? SLACK_MS : 0;
}

#endif
